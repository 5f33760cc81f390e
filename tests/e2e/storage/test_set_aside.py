"""`kz set-aside --replay` restores the records that a partition lacks, and no others."""

import contextlib
import fcntl
import gzip
import itertools
import json
import os
import shutil
import signal
import struct
import time

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Cluster

START_MS = int(time.time() * 1000)
NUMBERS = itertools.count()
BATCH_HEADER_BYTES = 61
GZIP, TRANSACTIONAL = 1, 16  # batch attributes


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    with contextlib.closing(
        Cluster(kz, tmp_path_factory.mktemp("cluster"), ["kz"], "log.cleaner.backoff.ms=100\n")
    ) as created:
        yield created


def batch(text):
    """Encodes "key=value@ms" as a batch of one record."""
    key, value, ms = text.replace("@", "=").split("=")
    return kafkawire.batch((key.encode(), value.encode(), START_MS + int(ms)))


def prepare(cluster, stored, saved, *configs, first_saved=0):
    """Creates a topic with the `stored` records and a set-aside tail with the `saved` ones. Returns the topic and the
    directory."""
    topic = f"t{next(NUMBERS)}"
    cluster.create_topic(topic, 1, 1, *(f"--config={c}" for c in configs))
    (broker,) = cluster.brokers
    with contextlib.closing(kafkawire.Connection(broker.port)) as connection:
        for text in stored.split():
            connection.ask(
                "Produce",
                7,
                Acks=-1,
                TimeoutMs=kzlib.LIMIT * 1000,
                TopicData=[dict(Name=topic, PartitionData=[dict(Index=0, Records=batch(text))])],
            )
    directory = broker.data / f"{topic}-0" / f"set-aside-tail-{first_saved}-{first_saved + len(saved.split())}"
    directory.mkdir()
    (directory / f"{0:020}.log").write_bytes(
        b"".join(struct.pack(">q", offset) + batch(text)[8:] for offset, text in enumerate(saved.split(), first_saved))
    )
    return topic, directory


def copy_of(directory):
    """Returns a second directory with these records, as another replica has."""
    return shutil.copytree(directory, directory.with_name(directory.name + "-2"))


@pytest.mark.parametrize(
    "stored, saved, policy, first_saved, missing",
    [
        ("a=1@0 x=0@5 b=2@1", "a=1@0 b=2@1 c=3@2", "delete", 0, "3"),
        ("a=1@0", "a=1@0 a=1@0 a=1@1", "delete", 0, "1 1"),
        ("a=1@0", "b=2@1 c=3@2", "delete", 50, "2 3"),
        ("x=0@0 a=new@9 b=2@1", "a=old@0 b=1@1 b=2@1 c=3@2", "compact", 0, "3"),
        ("a=older@0", "a=old@1", "compact", 1, "old"),
        ("a=older@0 b=new@0 c=1@0", "a=old@0 b=old@0 c=1@0 c=2@0", "compact", 1, "old 2"),
        ("x=0@0 a=new@-9", "a=old@1 b=1@2", "compact", 1, "1"),
    ],
    ids=[
        "retried at another offset",
        "equal records",
        "beyond the end",
        "superseded keys",
        "older key",
        "same time",
        "later with an older time",
    ],
)
def test_replay_produces_each_missing_record_once(cluster, stored, saved, policy, first_saved, missing):
    topic, directory = prepare(cluster, stored, saved, f"cleanup.policy={policy}", first_saved=first_saved)
    before = cluster.tool("consume", topic, check=0).stdout.split()
    assert cluster.tool("set-aside", directory, "--missing", "-o", "value", check=0).stdout.split() == missing.split()
    for each in (directory, copy_of(directory), directory):
        cluster.tool("set-aside", each, "--replay", check=0)
        assert cluster.tool("consume", topic, check=0).stdout.split() == before + missing.split()


def test_replay_leaves_out_an_expired_record_until_the_retention_is_raised(cluster):
    topic, directory = prepare(cluster, "", f"a=old@{-8 * 86_400_000} b=new@0")
    assert "leaving out 1 record that" in cluster.tool("set-aside", directory, "--replay", check=0).stderr
    assert cluster.tool("consume", topic, check=0).stdout.split() == ["new"]
    cluster.tool("configs", "set", topic, "retention.ms=-1", check=0)
    cluster.tool("set-aside", directory, "--replay", check=0)
    assert cluster.tool("consume", topic, check=0).stdout.split() == ["new", "old"]


def test_replay_recognizes_records_whose_time_the_broker_has_set(cluster):
    topic, directory = prepare(cluster, "a=1@0", "a=1@0 a=1@1 b=2@2", "message.timestamp.type=LogAppendTime")
    for each in (directory, copy_of(directory)):
        cluster.tool("set-aside", each, "--replay", check=0)
        assert cluster.tool("consume", topic, check=0).stdout.split() == ["1", "1", "2"]


def delete_records(cluster, topic, offset):
    request = cluster.dir / "delete.json"
    request.write_text(json.dumps({"version": 1, "partitions": [dict(topic=topic, partition=0, offset=offset)]}))
    cluster.tool("delete-records", "--offset-json-file", request, check=0)


@pytest.mark.parametrize("first_saved", [1, 50])
def test_replay_does_not_bring_back_what_was_replayed_and_then_deleted(cluster, first_saved):
    topic, directory = prepare(cluster, "a=1@0", "b=2@1 c=3@2", first_saved=first_saved)
    cluster.tool("set-aside", directory, "--replay", check=0)
    delete_records(cluster, topic, -1)
    assert "Produced 0 records" in cluster.tool("set-aside", directory, "--replay", check=0).stdout


@pytest.mark.parametrize("deleted_before, values", [(1, "new 2 3"), (2, "")])
def test_replay_leaves_out_records_that_are_older_than_deleted_ones(cluster, deleted_before, values):
    topic, tail = prepare(cluster, "a=1@0 x=new@5", "b=2@1 c=3@2", first_saved=1)
    directory = tail.rename(tail.with_name("set-aside-offsets-1-3"))
    delete_records(cluster, topic, deleted_before)
    cluster.tool("set-aside", directory, "--replay", check=0)
    assert cluster.tool("consume", topic, check=0).stdout.split() == values.split()
    assert directory.exists() == (not values)  # what was left out stays reported


def test_replay_leaves_out_records_that_were_deleted_before_they_were_saved(cluster):
    topic, tail = prepare(cluster, "", "a=1@0 b=2@1")
    cluster.tool("set-aside", tail.rename(tail.with_name("set-aside-tail-1-2")), "--replay", check=0)
    assert cluster.tool("consume", topic, check=0).stdout == "2\n"


def test_replay_does_not_bring_back_a_key_whose_tombstone_has_expired(cluster):
    compacted = "cleanup.policy=compact", "delete.retention.ms=0", "segment.ms=1", "min.cleanable.dirty.ratio=0"
    topic, directory = prepare(cluster, "kept=0@0", "gone=1@1 kept=2@2", *compacted, first_saved=1)
    cluster.tool("produce", topic, "--key", "gone", "--tombstone", check=0)

    def tombstone_is_gone():
        cluster.tool("produce", topic, "--key", "filler", input="x\n", check=0)
        return "gone" not in cluster.tool("consume", topic, "-o", "jsonl", check=0).stdout

    kzlib.wait_for("the tombstone to expire", tombstone_is_gone)
    assert cluster.tool("set-aside", directory, "--missing", "-o", "value", check=0).stdout == "2\n"


def test_only_one_process_replays_a_directory(cluster):
    topic, directory = prepare(cluster, "", "a=1@0")
    other = os.open(directory, os.O_RDONLY)
    fcntl.flock(other, fcntl.LOCK_EX)
    assert "another process is replaying" in cluster.tool("set-aside", directory, "--replay", check=1).stderr
    os.close(other)
    assert cluster.tool("consume", topic, check=0).stdout == ""


@pytest.mark.slow
def test_the_copies_of_two_replicas_are_not_replayed_at_once(kz, tmp_path):
    with contextlib.closing(Cluster(kz, tmp_path, extra="offsets.topic.num.partitions=1\n")) as three:
        leader, follower, _ = three.brokers
        three.tool("topics", "--create", "--topic", "__consumer_offsets", "--replica-assignment", "2", check=0)
        three.tool("topics", "--create", "--topic", "t", "--replica-assignment", "0:1", check=0)
        three.wait_in_sync("t")
        copies = [tmp_path / host / "t-0" / "set-aside-tail-0-1" for host in ("first", "second")]
        for copy in copies:
            copy.mkdir(parents=True)
            (copy / f"{0:020}.log").write_bytes(batch("a=1@0"))
        follower.process.kill(signal.SIGSTOP)

        replay = [kz, "set-aside", "--replay", "-b", f"127.0.0.1:{leader.port}"]
        first = kzlib.Process([*replay, copies[0]], tmp_path / "first.log")
        kzlib.wait_for("the leader to store the record", lambda: three.logs("t", 0)[0])
        assert "another process is replaying records of t-0" in kzlib.run(*replay, copies[1], check=1).stderr
        follower.process.kill(signal.SIGCONT)
        assert first.wait_for_exit() == 0
        assert "Produced 0 records" in kzlib.run(*replay, copies[1], check=0).stdout


@pytest.mark.slow
def test_replay_waits_for_the_records_of_an_interrupted_one(kz, tmp_path):
    with contextlib.closing(Cluster(kz, tmp_path, ["kz", "kz"])) as pair:
        leader, follower = pair.brokers
        pair.tool("topics", "--create", "--topic", "t", "--replica-assignment", "0:1", check=0)
        pair.wait_in_sync("t")
        directory = leader.data / "t-0" / "set-aside-tail-0-1"
        directory.mkdir()
        (directory / f"{0:020}.log").write_bytes(batch("a=1@0"))
        follower.process.kill(signal.SIGSTOP)

        replay = [kz, "set-aside", directory, "--replay", "-b", f"127.0.0.1:{leader.port}"]
        first = kzlib.Process(replay, tmp_path / "first.log")
        kzlib.wait_for("the leader to store the record", lambda: pair.logs("t", 0)[0])
        first.stop(signal.SIGKILL)
        second = kzlib.Process(replay, tmp_path / "second.log")
        kzlib.wait_for("the second replay to wait", lambda: "waiting until the replicas" in second.output())
        follower.process.kill(signal.SIGCONT)
        assert second.wait_for_exit() == 0
        assert pair.tool("consume", "t", check=0).stdout == "1\n"


def test_replay_compresses_a_record_that_fits_the_topic_only_then(cluster):
    topic, directory = prepare(cluster, "", "", "max.message.bytes=1000")
    record = None, b"x" * 5000, START_MS
    body = gzip.compress(kafkawire.batch(record)[BATCH_HEADER_BYTES:])
    (directory / f"{0:020}.log").write_bytes(kafkawire.batch(record, attributes=GZIP, body=body))
    cluster.tool("set-aside", directory, "--replay", check=0)
    assert cluster.tool("consume", topic, check=0).stdout == "x" * 5000 + "\n"


def test_replay_does_not_dismiss_records_that_it_left_out(cluster):
    _, tail = prepare(cluster, "", "")
    directory = tail.rename(tail.with_name("set-aside-offsets-0-0"))
    (directory / f"{0:020}.log").write_bytes(
        kafkawire.batch((None, b"x", START_MS), producer=1, epoch=0, sequence=0, attributes=TRANSACTIONAL)
    )
    assert "left out" in cluster.tool("set-aside", directory, "--replay", check=0).stdout
    assert (
        "Produced 1 record"
        in cluster.tool("set-aside", directory, "--replay", "--isolation-level", "read_uncommitted", check=0).stdout
    )
    assert tail.exists() and not directory.exists()


def test_status_reports_committed_records_until_they_are_replayed_or_dismissed(cluster):
    (broker,) = cluster.brokers
    tails = {action: prepare(cluster, "", "a=1@0")[1] for action in ("--replay", "--dismiss")}
    broker.stop()
    directories = {action: tail.rename(tail.with_name("set-aside-offsets-0-1")) for action, tail in tails.items()}
    broker.start()
    for action, directory in directories.items():
        assert f"`kz set-aside {directory} --missing" in cluster.tool("status").stdout
        assert str(tails[action]) in cluster.tool("set-aside", directory, action, check=0).stdout
        kzlib.wait_for("the report to end", lambda: str(directory.parent) not in cluster.tool("status").stdout)


def test_replay_rejects_a_topic_of_the_same_name_in_another_cluster(cluster, kz, tmp_path):
    topic, directory = prepare(cluster, "", "a=1@0")
    with contextlib.closing(Cluster(kz, tmp_path, ["kz"])) as other:
        other.create_topic(topic, 1, 1)
        assert "another cluster" in other.tool("set-aside", directory, "--replay", check=1).stderr
        assert other.tool("consume", topic, check=0).stdout == ""
        copy = shutil.copytree(directory, tmp_path / f"{topic}-0" / directory.name)  # as the hint says
        other.tool("set-aside", copy, "--replay", check=0)
        assert other.tool("consume", topic, check=0).stdout == "1\n"
