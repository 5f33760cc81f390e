"""Nothing disappears unnoticed, and nothing comes back: missing files, deleted records and retried batches."""

import contextlib
import json
import re
import shlex
import time

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Cluster
from kzlib.scenarios import replica_repair

CONFIG = replica_repair.CONFIG + "producer.id.expiration.check.interval.ms=5\noffsets.topic.num.partitions=1\n"
COORDINATOR_LOAD_IN_PROGRESS = 14


@pytest.fixture
def single(kz, tmp_path):
    offsets = "offsets.topic.replication.factor=1\noffsets.topic.segment.bytes=200\nlog.cleaner.enable=false\n"
    with contextlib.closing(Cluster(kz, tmp_path, ["kz"], CONFIG + offsets)) as created:
        yield created


@pytest.fixture
def pair(kz, tmp_path):
    with contextlib.closing(Cluster(kz, tmp_path, ["kz", "kz"], CONFIG)) as created:
        yield created


def ask(broker, api, version, **fields):
    with contextlib.closing(kafkawire.Connection(broker.port)) as connection:
        return connection.ask(api, version, **fields)


def produce(broker, batch):
    """Returns the offset of the batch."""
    data = [dict(Name="t", PartitionData=[dict(Index=0, Records=batch)])]

    def accepted():
        response = ask(broker, "Produce", 7, Acks=-1, TimeoutMs=kzlib.LIMIT * 1000, TopicData=data)
        [result] = response["Responses"][0]["PartitionResponses"]
        return result["ErrorCode"] == 0 and result

    return kzlib.wait_for("the batch to be accepted", accepted)["BaseOffset"]


def fill(cluster, policy="delete"):
    """Creates the topic t, which broker 0 leads, with the values 0 to 4 in one segment each."""
    assignment = ":".join(str(broker.id) for broker in cluster.brokers)
    configs = "--config=segment.bytes=100", f"--config=cleanup.policy={policy}", "--config=min.cleanable.dirty.ratio=1"
    cluster.tool("topics", "--create", "--topic=t", "--replica-assignment", assignment, *configs, check=0)
    cluster.wait_in_sync("t")
    for i in range(5):
        produce(cluster.brokers[0], kafkawire.batch((b"%d" % i, b"%d" % i, int(time.time() * 1000))))


def test_a_broker_stops_appending_to_a_segment_that_was_deleted(single):
    [broker] = single.brokers
    single.create_topic("t", 1, 1)
    record = kafkawire.batch((b"k", b"v", int(time.time() * 1000)))
    produce(broker, record)
    (broker.data / "t-0" / f"{0:020}.log").unlink()
    with contextlib.suppress(OSError, EOFError):
        ask(broker, "Produce", 7, Acks=1, TopicData=[dict(Name="t", PartitionData=[dict(Index=0, Records=record)])])
    assert broker.process.p.wait(kzlib.LIMIT) == 1
    assert "Error while checking that the active segment still exists for t-0" in broker.process.output()


def accept_loss(cluster):
    """Follows the advice of kz status."""
    [broker] = cluster.brokers
    command = re.search(r"accept the loss: stop this broker, run `(rm .*?)`", cluster.tool("status").stdout)[1]
    broker.stop()
    kzlib.run(*shlex.split(command), check=0)
    broker.start()


@pytest.mark.parametrize("policy, lost", [("delete", 0), ("delete", 4), ("compact", 2)])
def test_a_missing_segment_is_not_skipped_until_the_loss_is_accepted(single, policy, lost):
    [broker] = single.brokers
    fill(single, policy)
    broker.stop()
    for file in broker.data.glob(f"t-0/{lost:020}.*"):
        file.unlink()
    broker.start()
    assert produce(broker, kafkawire.batch((b"5", b"5", int(time.time() * 1000)))) == 5
    assert single.tool("consume", "t", f"--timeout={10 * kzlib.SLOW}s", check=1).stdout.split() == [
        str(i) for i in range(lost)
    ]

    accept_loss(single)
    single.wait_in_sync("t")
    assert single.tool("consume", "t", check=0).stdout.split() == [str(i) for i in range(6) if i != lost]


@pytest.mark.parametrize("policy", ["delete", "compact"])
def test_a_replica_fetches_its_missing_segments(pair, policy):
    fill(pair, policy)
    complete = pair.logs("t", 0)
    damaged = pair.brokers[0]
    damaged.stop()
    for lost in (0, 2, 4):
        (damaged.data / f"t-0/{lost:020}.log").unlink()
    damaged.start()
    pair.wait_in_sync("t")
    assert pair.logs("t", 0) == complete
    assert "has a gap" not in pair.tool("status").stdout


def test_a_coordinator_does_not_serve_the_offsets_before_a_missing_segment(single):
    [broker] = single.brokers
    fill(single)

    def commit(offset):
        ask(broker, "FindCoordinator", 0, Key="g")
        topics = [dict(Name="t", Partitions=[dict(PartitionIndex=0, CommittedOffset=offset)])]
        response = ask(broker, "OffsetCommit", 5, GroupId="g", Topics=topics)
        return response["Topics"][0]["Partitions"][0]["ErrorCode"] == 0

    def fetch():
        return ask(broker, "OffsetFetch", 5, GroupId="g", Topics=[dict(Name="t", PartitionIndexes=[0])])

    for offset in (1, 2, 3):
        kzlib.wait_for("the commit", lambda: commit(offset))
    broker.stop()
    max(broker.data.glob("__consumer_offsets-0/*.log")).unlink()
    broker.start()
    kzlib.wait_for("the report", lambda: "Cannot load __consumer_offsets-0: a segment is" in broker.process.output())
    assert fetch()["ErrorCode"] == COORDINATOR_LOAD_IN_PROGRESS

    accept_loss(single)
    kzlib.wait_for("the coordinator", lambda: fetch()["ErrorCode"] == 0)
    assert fetch()["Topics"][0]["Partitions"][0]["CommittedOffset"] == 2


def test_deleted_records_stay_deleted_on_every_replica_after_a_crash(pair):
    fill(pair)
    plan = pair.dir / "plan.json"
    plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "t", "partition": 0, "offset": 3}]}))
    pair.tool("delete-records", "--offset-json-file", plan, check=0)
    for broker in pair.brokers:
        broker.kill()
    for broker in pair.brokers:
        assert "\nt 0 3\n" in (broker.data / "log-start-offset-checkpoint").read_text()
        broker.start()
    pair.wait_in_sync("t")
    assert pair.tool("consume", "t", check=0).stdout.split() == ["3", "4"]


def test_a_retry_with_an_old_timestamp_is_detected_after_a_failover_and_a_restart(pair):
    fill(pair)
    first, second = pair.brokers
    batch = kafkawire.batch((b"k", b"v", int(time.time() - 2 * 86400) * 1000), producer=7, epoch=0, sequence=0)
    assert produce(first, batch) == 5
    first.stop()
    assert produce(second, batch) == 5
    second.stop()
    second.start()
    assert produce(second, batch) == 5
