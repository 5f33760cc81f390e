"""Common operator mistakes. Each produces one log line with the cause and the fix, and none loses data."""

import contextlib
import re
import shutil
import signal
import socket

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import SHORT_SESSION, Cluster


@pytest.fixture
def cluster(kz, tmp_path, request):
    c = Cluster(kz, tmp_path, implementations=("kz", "kz"), extra=getattr(request, "param", ""), log_dirs=2)
    yield c
    c.close()


def lines(broker, text):
    return [line for line in broker.process.output().splitlines() if text in line]


def startup_error(cluster, broker_id, **keys):
    """Starts an additional broker that must fail, and returns its standard error."""
    path = cluster.dir / f"refused-{broker_id}.properties"
    keys = {
        "broker_id": broker_id,
        "log_dirs": cluster.dir / f"refused-{broker_id}",
        "zookeeper_connect": cluster.zookeeper,
        **keys,
    }
    path.write_text("".join(f"{key.replace('_', '.')}={value}\n" for key, value in keys.items()))
    return kzlib.run(cluster.kz, "kafka-server-start", path, check=1).stderr


def test_duplicate_advertised_listener_is_rejected(cluster):
    """For example, localhost:9092 on every host would send the clients of both brokers to the same one."""
    first = f"127.0.0.1:{cluster.brokers[0].port}"
    error = startup_error(
        cluster, 7, listeners=f"PLAINTEXT://127.0.0.1:{kzlib.free_port()}", advertised_listeners=f"PLAINTEXT://{first}"
    )
    assert (
        f"Configured end points {first} in advertised listeners are already registered by broker 0: give each broker"
        in error
    )


def test_dynamic_listeners_that_cannot_be_bound_fail_the_next_start(cluster):
    """The running broker keeps its port. The next start reports that the value comes from ZooKeeper and prints a
    command that removes it."""
    broker = cluster.brokers[1]
    kzlib.run(
        cluster.kz, "configs", "--bootstrap-server", f"127.0.0.1:{broker.port}", "--alter", "--broker", "1",
        "--add-config", "listeners=PLAINTEXT://192.0.2.1:9092", check=0,
    )  # fmt: skip
    broker.stop()
    broker.start(wait=False)
    assert broker.process.wait_for_exit() == 1
    logged = lines(broker, "listeners=PLAINTEXT://192.0.2.1:9092 comes from ZooKeeper")[-1]
    kzlib.run(cluster.kz, *logged.split("To remove it: kz ")[1].split(), check=0)
    broker.start()


def test_mismatched_inter_broker_listener_names_are_logged(cluster):
    """inter.broker.listener.name differs between the brokers."""
    cluster.create_topic("t", 4, 2)
    first, second = cluster.brokers
    inside = f"INSIDE://127.0.0.1:{kzlib.free_port()}"
    names = "inter.broker.listener.name=INSIDE\nlistener.security.protocol.map=INSIDE:PLAINTEXT,PLAINTEXT:PLAINTEXT\n"
    missing = "which this broker uses to reach other brokers (inter.broker.listener.name"
    second.stop()
    second.extra = f"listeners=PLAINTEXT://127.0.0.1:{second.port},{inside}\n{names}"
    second.start()
    kzlib.wait_for(
        "the follower to log the missing listener", lambda: lines(second, f"Broker 0 has no listener INSIDE, {missing}")
    )
    second.stop()
    second.extra = f"listeners=INSIDE://127.0.0.1:{second.port}\n{names}"
    second.start(wait=False)
    kzlib.wait_for(
        "the controller to log the missing listener",
        lambda: lines(first, f"Broker 1 has no listener PLAINTEXT, {missing}"),
    )


def test_unreachable_advertised_listener_is_logged(cluster):
    first, second = cluster.brokers
    nowhere = f"127.0.0.1:{kzlib.free_port()}"
    second.stop()
    second.extra = f"advertised.listeners=PLAINTEXT://{nowhere}\n"
    second.start(wait=False)
    [line] = kzlib.wait_for(
        "the controller to log the unreachable address",
        lambda: lines(first, f"Failed to send a control request to broker 1 at {nowhere}: "),
    )
    assert "its advertised.listeners must be reachable from this host" in line


@pytest.mark.slow
def test_removed_log_directory_is_reported_and_can_be_restored(cluster):
    """The directory holds the only replica of a partition. Its records are available again after the directory is
    restored."""
    cluster.create_topic("t", 4, 1)
    out = []
    for partition in range(4):
        kzlib.run("kcat", "-b", cluster.bootstrap, "-P", "-t", "t", "-p", partition, input=f"{partition}\n", check=0)
        out.append(f"{partition}\n")

    def read():
        return [
            kzlib.run(
                "kcat", "-b", cluster.bootstrap, "-C", "-t", "t", "-p", p, "-o", "beginning", "-e", "-q", check=0
            ).stdout
            for p in range(4)
        ]

    assert read() == out
    broker = cluster.brokers[1]
    broker.stop()
    away = broker.dirs.pop()
    [lost] = [d.name for d in away.iterdir() if re.fullmatch(r"t-\d", d.name)]
    broker.start()
    [line] = lines(broker, f"This broker has lost the logs of 1 partitions for which it was in sync: {lost}.")
    assert str(broker.data) in line
    broker.stop()
    broker.dirs.append(away)
    broker.start()
    kzlib.wait_for("all records", lambda: read() == out)


# The restored data has the old session of the first broker, which must expire.
@pytest.mark.slow
@pytest.mark.parametrize("cluster", [SHORT_SESSION], indirect=True, ids=["short sessions"])
def test_broker_does_not_start_on_an_empty_zookeeper(cluster):
    """A broker restarts after ZooKeeper has lost its data. It must not create a new cluster, because the running
    brokers would join it. Restoring the old dataDir restores the cluster."""
    first = cluster.brokers[0]
    cluster.create_topic("t", 2, 2)
    data, kept = cluster.dir / "zookeeper", cluster.dir / "kept"

    def restart_zookeeper(change):
        cluster.zk.stop()
        change()
        cluster.zk = kzlib.Process(cluster.zk.p.args, cluster.zk.log)
        kzlib.wait_for("ZooKeeper", lambda: kzlib.can_connect(int(cluster.zookeeper.split(":")[1])))

    restart_zookeeper(lambda: data.rename(kept))
    for broker in cluster.brokers:
        kzlib.wait_for("the brokers to log the data loss", lambda: lines(broker, "put back ZooKeeper's latest dataDir"))
    first.stop()
    first.start(wait=False)
    assert first.process.wait_for_exit() == 1
    assert lines(first, "The Cluster ID (none: ZooKeeper is empty) doesn't match stored clusterId Some(")
    assert kzlib.run(cluster.kz, "zk-cli", "-server", cluster.zookeeper, "ls", "/", check=0).stdout.endswith(
        "[zookeeper]\n"
    )

    def put_back():
        shutil.rmtree(data)
        kept.rename(data)

    restart_zookeeper(put_back)
    first.start()
    cluster.wait_in_sync("t")


def test_failed_start_does_not_cause_log_recovery(cluster):
    cluster.create_topic("t", 2, 2)
    broker = cluster.brokers[1]
    broker.stop()
    with socket.create_server(("127.0.0.1", broker.port)):
        assert broker.start(wait=False).process.wait_for_exit() == 1
    assert lines(broker, "Loading 1 logs") and lines(broker, "failed to bind")
    broker.start()
    assert len(lines(broker, "after clean shutdown")) == 2


@pytest.mark.parametrize("length, what", [(-1, "batch header"), (1 << 30, "incomplete batch")])
def test_corruption_found_by_a_fetch_is_logged_once(own_dev, length, what):
    dev, batch = own_dev, kafkawire.batch((None, b"v" * 900, 1))
    dev.create_topic("t", 1, "--config", f"segment.bytes={30 * len(batch)}", "--config", "retention.ms=-1")
    with contextlib.closing(kafkawire.Connection(dev.port)) as client:
        for _ in range(60):
            client.ask(
                "Produce",
                8,
                Acks=1,
                TimeoutMs=5000,
                TopicData=[{"Name": "t", "PartitionData": [{"Index": 0, "Records": batch}]}],
            )
    dev.stop()
    segments = [dev.data / f"kafka/t-0/{base:020}.log" for base in (0, 30)]
    for segment in segments:
        with segment.open("r+b") as file:
            file.seek(2 * len(batch) + 8)
            file.write(length.to_bytes(4, "big", signed=True))
    dev.start()
    with contextlib.closing(kafkawire.Connection(dev.port)) as client:

        def read(offset):
            return client.ask(
                "Fetch",
                4,
                ReplicaId=-1,
                MaxBytes=1 << 20,
                Topics=[
                    {
                        "Topic": "t",
                        "Partitions": [{"Partition": 0, "FetchOffset": offset, "PartitionMaxBytes": 1 << 20}],
                    }
                ],
            )["Responses"][0]["Partitions"][0]

        kzlib.wait_for("the records after the corruption", lambda: read(20)["Records"])
        assert [read(offset)["ErrorCode"] for offset in (2, 32) * 3] == [2] * 6  # CORRUPT_MESSAGE
    dev.stop()
    for segment in segments:
        assert (dev.data / "kz-dev.log").read_text().count(f"{segment} is corrupt: {what} at {2 * len(batch)};") == 1
    assert "remove the segment's .index file" in (dev.data / "kz-dev.log").read_text()
    segments[0].with_suffix(".index").unlink()
    dev.start()
    with contextlib.closing(kafkawire.Connection(dev.port)) as client:
        assert int.from_bytes(kzlib.wait_for("the next segment", lambda: read(2)["Records"])[:8], "big") == 30
    assert list(dev.data.glob("kafka/t-0/set-aside-tail-3-30-recovery"))


@pytest.mark.parametrize("length", [-1, 1 << 30])
@pytest.mark.parametrize("segment_bytes", [10000, 1 << 20])
def test_offsets_committed_after_a_corrupt_batch_are_loaded(kz, tmp_path, length, segment_bytes):
    def ask(api, version, **fields):
        with contextlib.closing(kafkawire.Connection(broker.port)) as client:
            return client.ask(api, version, **fields)

    def commit(offset):
        topics = [{"Name": "t", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": offset}]}]
        return (
            ask("OffsetCommit", 5, GroupId="g", GenerationIdOrMemberEpoch=-1, Topics=topics)["Topics"][0]["Partitions"][
                0
            ]["ErrorCode"]
            == 0
        )

    def committed():
        found = ask("OffsetFetch", 1, GroupId="g", Topics=[{"Name": "t", "PartitionIndexes": [0]}])["Topics"][0][
            "Partitions"
        ][0]
        return found["ErrorCode"] == 0 and found

    extra = (
        "offsets.topic.replication.factor=1\noffsets.topic.num.partitions=1\n"
        f"offsets.topic.segment.bytes={segment_bytes}\nlog.cleaner.enable=false\n"
    )
    with contextlib.closing(Cluster(kz, tmp_path, implementations=("kz",), extra=extra)) as c:
        (broker,) = c.brokers
        c.create_topic("t", 1, 1)
        kzlib.wait_for("the coordinator", lambda: ask("FindCoordinator", 0, Key="g")["ErrorCode"] == 0 and commit(0))
        assert all(commit(offset) for offset in range(1, 201))
        broker.stop()
        with (broker.data / f"__consumer_offsets-0/{0:020}.log").open("r+b") as file:
            file.seek(12 + int.from_bytes(file.read(12)[8:], "big") + 8)
            file.write(length.to_bytes(4, "big", signed=True))
        broker.start()
        assert kzlib.wait_for("the load", committed)["CommittedOffset"] == 200
        assert len(lines(broker, "Skipping offsets 1 to ")) == 1


@pytest.mark.slow
def test_session_expiry_logs_at_most_one_warning(kz, tmp_path):
    c = Cluster(kz, tmp_path, implementations=("kz",), extra=SHORT_SESSION)
    try:
        c.create_topic("t", 440, 1)
        broker = c.brokers[0]
        before = len(broker.process.output())
        broker.process.kill(signal.SIGSTOP)
        kzlib.wait_for(
            "the broker's session to expire",
            lambda: "[]" in kzlib.run(kz, "zk-cli", "-server", c.zookeeper, "ls", "/brokers/ids").stdout,
        )
        broker.process.kill(signal.SIGCONT)
        kzlib.wait_for(
            "a new topic", lambda: c.tool("topics", "--create", "--if-not-exists", "--topic", "after", check=0)
        )
        logged = [
            line
            for line in broker.process.output()[before:].splitlines()
            if " INFO " not in line and "replication.factor" not in line
        ]
        assert len(logged) <= 1 and all("session" in line.lower() and "WARN" in line for line in logged), logged
    finally:
        c.close()
