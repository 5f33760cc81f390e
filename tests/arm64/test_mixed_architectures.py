"""Servers for arm64 under qemu: alone, together with servers for x86-64, and on each other's data directories."""

import contextlib
import json
import os
import re

import pytest

import kzlib
from kzlib.kafka import transactions
from kzlib.kafka.cluster import Cluster
from kzlib.kafka.load import Load
from kzlib.zookeeper import zklib
from kzlib.zookeeper.ensemble import Ensemble
from kzlib.zookeeper.load import ZkLoad, equal_trees

ARM64 = ["arm64_4k", "arm64_16k", "arm64_64k"]
CODECS = ["none", "gzip", "snappy", "lz4", "zstd"]
# Bytes above 127 show the sign of char. The values have the sizes of each loop of the CRC.
RECORDS = [f"schlüssel-{n}-ÿ\t{'é' * size}" for n, size in enumerate([1, 5, 200, 4000, 9000, 30] * 3)]


def is_emulated(server):
    return "qemu" in os.readlink(f"/proc/{server.process.pid}/exe")


def test_brokers_change_architecture_one_by_one_under_load(binaries, tmp_path):
    """The cluster begins on arm64. Each broker is killed and returns as x86-64, and then again as arm64."""
    extra = "min.insync.replicas=2\n"
    with contextlib.closing(Cluster(binaries["arm64_4k"], tmp_path, extra=extra)) as cluster:
        cluster.create_topic("t", 3)
        load = Load(cluster.bootstrap, "t", 3, pause=0.02, in_flight_max=100)
        load.wait_for_progress()
        for broker, name in zip(cluster.brokers * 2, ["x86_64"] * 3 + ARM64):
            broker.kill()
            load.wait_for_progress()
            cluster.kz = binaries[name]
            assert is_emulated(broker.start()) == (name in ARM64)
            cluster.wait_in_sync("t")
        load.wait_for_progress()
        load.stop()
        load.check(cluster.bootstrap)
        for partition in range(3):
            kzlib.wait_for("identical replicas", lambda: len(set(cluster.logs("t", partition).values())) == 1)


def test_ensemble_changes_architecture_one_by_one_under_load(binaries, tmp_path):
    """As above. A snapshot is taken every few transactions, so a server that returns reads the other's snapshots."""
    with Ensemble(binaries["arm64_4k"], tmp_path, dict.fromkeys((1, 2, 3), "kz"), extra="snapCount=50\n") as ensemble:
        ensemble.start().wait_serving()
        load = ZkLoad(ensemble.addresses, pause=0.02)
        load.wait_for_progress(50)
        for member, name in zip([*ensemble.members.values()] * 2, ["x86_64"] * 3 + ARM64):
            member.kill()
            load.wait_for_progress()
            ensemble.kz = binaries[name]
            member.start()
            ensemble.wait_serving()
            assert is_emulated(member) == (name in ARM64)
            load.wait_for_progress()
        load.stop().assert_kept(equal_trees(ensemble))
        digests = [
            re.search(r"(?m)^zk_digest_mismatches_count\t(\d+)$", kzlib.four_letter(member.port, "mntr"))[1]
            for member in ensemble.members.values()
        ]
        assert digests == ["0"] * 3


def produce_with_each_codec(dev):
    for codec in CODECS:
        options = ["--property", "parse.key=true", "--compression-codec", codec]
        dev.tool("console-producer", "--topic", "t", *options, input="\n".join(RECORDS), check=0)


@pytest.mark.parametrize("writer, reader", [("x86_64", "arm64_64k"), ("arm64_16k", "x86_64")])
def test_data_directory_of_the_other_architecture(binaries, tmp_path, writer, reader):
    """After a clean shutdown, the reader uses the writer's indexes, checkpoints and producer snapshots as they are."""
    dev = kzlib.Dev(binaries[writer], tmp_path, properties="offsets.topic.num.partitions=1\n")
    try:
        dev.start().create_topic("t", 3)
        dev.create_topic("txn")
        produce_with_each_codec(dev)
        producer = transactions.producer(dev.bootstrap, "größe")
        for value, end in (b"aborted", producer.abort_transaction), (b"committed", producer.commit_transaction):
            producer.begin_transaction()
            producer.produce("txn", value)
            assert producer.flush(kzlib.LIMIT) == 0
            end(kzlib.LIMIT)
        zookeeper = zklib.client(dev.zookeeper)
        zookeeper.create("/größe", bytes(range(256)))
        zookeeper.stop()
        consume = ["--topic", "t", "--group", "größe", "--from-beginning", "--max-messages", len(RECORDS) * len(CODECS)]
        consume += ["--property", "print.key=true", "--property", "print.partition=true"]
        written = sorted(dev.tool("console-consumer", *consume, check=0).stdout.splitlines())
        assert sorted(line.split("\t", 1)[1] for line in written) == sorted(RECORDS * len(CODECS))
        dev.stop()

        files = ",".join(map(str, [*dev.data.rglob("t-?"), *dev.data.rglob("txn-0")]))
        dumps = [
            kzlib.run(binaries[name], "dump-log", "--files", files, "--print-data-log", check=0)
            for name in (writer, reader)
        ]
        assert "isvalid: true" in dumps[0].stdout and "isvalid: false" not in dumps[0].stdout
        assert (dumps[0].stdout, dumps[0].stderr) == (dumps[1].stdout, dumps[1].stderr)

        dev.kz = binaries[reader]
        assert is_emulated(dev.start()) == (reader in ARM64)
        assert zklib.client(dev.zookeeper).get("/größe")[0] == bytes(range(256))
        assert [m.value() for m in transactions.committed_records(dev.bootstrap, "txn", 0)] == [b"committed"]
        for partition in range(3):
            records = transactions.committed_records(dev.bootstrap, "t", partition)
            found = [f"Partition:{partition}\t{m.key().decode()}\t{m.value().decode()}" for m in records]
            assert sorted(found) == [line for line in written if line.startswith(f"Partition:{partition}")]
        # The group continues after its committed offsets, and each key goes to the same partition as before.
        produce_with_each_codec(dev)
        assert sorted(dev.tool("console-consumer", *consume, check=0).stdout.splitlines()) == written
        assert json.loads(dev.tool("lag", "--group", "größe", "-o", "json", check=0).stdout)[0]["lag"] == 0
    finally:
        dev.stop()
