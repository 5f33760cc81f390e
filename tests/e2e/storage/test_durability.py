"""Acknowledged records survive full disks, power cuts and crashes. tests/soak/kafka.py combines such faults at
random."""

import contextlib
import os
import shutil
import signal
import time

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Cluster
from kzlib.kafka.reassignments import reassign, reassignments_in_progress
from kzlib.scenarios import lossy_restart
from kzlib.system import ext4, slow_disk

CONFIG = "controlled.shutdown.max.retries=0\nlog.cleaner.backoff.ms=100\n"
KAFKA_STORAGE_ERROR = 56


@pytest.fixture
def start_cluster(kz, tmp_path):
    """start_cluster(brokers) returns a Cluster. With on_ext4, each broker has a `disk` of its own."""
    with contextlib.ExitStack() as stack:

        def start(brokers, on_ext4=False, extra=""):
            try:
                disks = [
                    stack.enter_context(ext4.mounted(tmp_path / f"broker-{i}", 32)) for i in range(brokers) if on_ext4
                ]
            except slow_disk.Unsupported as reason:
                pytest.skip(str(reason))
            cluster = stack.enter_context(contextlib.closing(Cluster(kz, tmp_path, ["kz"] * brokers, CONFIG + extra)))
            for broker, disk in zip(cluster.brokers, disks):
                broker.disk = disk
            return cluster

        yield start


def create(cluster, assignment, *configs):
    cluster.tool(
        "topics", "--create", "--topic", "t", "--replica-assignment", assignment, *(f"--config={c}" for c in configs),
        check=0,
    )  # fmt: skip
    cluster.wait_in_sync("t")


def produce(broker, value, key=None):
    """Sends one record with acks=all. Returns the partition's response."""
    records = kafkawire.batch((key, value.encode(), int(time.time() * 1000)))
    with contextlib.closing(kafkawire.Connection(broker.port)) as connection:
        return connection.ask(
            "Produce",
            7,
            Acks=-1,
            TimeoutMs=kzlib.LIMIT * 1000,
            TopicData=[dict(Name="t", PartitionData=[dict(Index=0, Records=records)])],
        )["Responses"][0]["PartitionResponses"][0]


def append(broker, values, key=lambda i: None):
    """Returns the acknowledged records as {offset: value}."""
    responses = {value: produce(broker, value, key(i)) for i, value in enumerate(values)}
    assert {r["ErrorCode"] for r in responses.values()} == {0}
    return {r["BaseOffset"]: value for value, r in responses.items()}


def numbered(prefix, count):
    return [f"{prefix}{i}".ljust(100, ".") for i in range(count)]


def consume(cluster):
    bootstrap = ",".join(f"127.0.0.1:{b.port}" for b in cluster.running())
    out = kzlib.run(
        "kcat", "-b", bootstrap, "-C", "-t", "t", "-p", 0, "-o", "beginning", "-e", "-q", "-X", "check.crcs=true",
        "-f", "%o %s\n", check=0,
    ).stdout  # fmt: skip
    return {int(offset): value for offset, value in map(str.split, out.splitlines())}


def cut_power(cluster):
    """All brokers lose power at the same moment. ZooKeeper keeps running."""
    for b in cluster.brokers:
        b.process.kill(signal.SIGSTOP)
    for b in cluster.brokers:
        watchdog = lossy_restart.watchdog(b)
        b.kill()  # the watchdog closes the session, which spares the test its timeout
        kzlib.wait_for("the watchdog to exit", lambda: not os.path.exists(f"/proc/{watchdog}/exe"))
        b.disk.cut_power()
        b.launcher = ext4.after_reboot(cluster.dir)


@pytest.mark.root
@pytest.mark.parametrize("then", ["restart", "roll"])
def test_a_batch_that_a_full_disk_cuts_short_leaves_no_trace(start_cluster, then):
    cluster = start_cluster(1, on_ext4=True)
    (broker,) = cluster.brokers
    create(cluster, "0", "segment.bytes=50000")
    acknowledged = append(broker, numbered("before", 10))
    before = cluster.logs("t", 0)
    broker.disk.fill()
    assert (
        produce(broker, "x" * 16000)["ErrorCode"] == KAFKA_STORAGE_ERROR
    )  # its start fits into the segment's last block
    after_failure = cluster.logs("t", 0)
    broker.disk.free()
    if then == "restart":
        broker.stop()
        broker.start()
        cluster.wait_in_sync("t")
    else:
        acknowledged |= append(broker, ["y" * 49000])
    acknowledged |= append(broker, numbered("after", 20))
    broker.kill()
    broker.start()
    cluster.wait_in_sync("t")
    assert consume(cluster) == acknowledged
    assert after_failure == before


@pytest.mark.root
def test_a_follower_that_returns_on_a_full_disk_waits_for_retention(start_cluster):
    """The follower has no checkpoint of its high watermark, so retention depends on the leader's responses."""
    cluster = start_cluster(
        2,
        on_ext4=True,
        extra="log.retention.check.interval.ms=500\nreplica.high.watermark.checkpoint.interval.ms=3600000\n",
    )
    leader, follower = cluster.brokers
    create(cluster, "0:1", "segment.bytes=500000", "file.delete.delay.ms=0")
    append(leader, [str(i).ljust(200000, ".") for i in range(20)])
    follower.disk.fill()
    produce(leader, "x" * 200000)
    assert follower.process.wait_for_exit() == 1  # so that the leader does not wait for an in-sync replica
    cluster.wait_everywhere("a smaller ISR", "t", lambda found: found[0][2] == [0])
    cluster.tool("configs", "--alter", "--topic", "t", "--add-config", "retention.bytes=1000000", check=0)
    follower.disk.fill()
    follower.start()
    kzlib.wait_for("a failed append", lambda: "Failed to append the records" in follower.process.output())
    cluster.wait_in_sync("t", 30 + kzlib.LIMIT)  # retention first runs 30 s after the start
    assert follower.process.alive()


@pytest.mark.root
@pytest.mark.parametrize(
    "topic_configs, broker_config",
    [(["flush.messages=1"], ""), ([], "log.flush.interval.messages=1\n")],
    ids=["topic", "broker"],
)
def test_every_replica_syncs_before_it_acknowledges(start_cluster, topic_configs, broker_config):
    cluster = start_cluster(3, on_ext4=True, extra=broker_config)
    create(cluster, "0:1:2", "min.insync.replicas=3", *topic_configs)
    acknowledged = append(cluster.brokers[0], numbered("r", 20))
    before = cluster.logs("t", 0)
    cut_power(cluster)
    assert cluster.logs("t", 0) == before
    for b in cluster.brokers[::-1]:
        b.start()
    cluster.wait_in_sync("t")
    kzlib.wait_for("the acknowledged records", lambda: consume(cluster) == acknowledged)


def test_an_added_replica_that_was_last_in_sync_does_not_lead_without_its_log(start_cluster):
    """A controller that resumes a reassignment calls the added replicas new, whether or not they were in sync."""
    cluster = start_cluster(4)
    bystander = lossy_restart.controller(cluster)
    old, added, absent = (b for b in cluster.brokers if b is not bystander)
    create(cluster, old.id)
    acknowledged = append(old, numbered("r", 20))
    log = cluster.logs("t", 0)[old.id]
    absent.process.kill(signal.SIGSTOP)  # keeps the reassignment in progress
    assert reassign(cluster, "t", p0=[added.id, absent.id]) == {0: (0, None)}
    absent.kill()

    def wait_for_state(leader, isr):
        kzlib.wait_for(
            f"leader {leader} and ISR {isr}", lambda: cluster.partitions("t", bystander)[0][::2] == (leader, isr)
        )

    wait_for_state(old.id, sorted([old.id, added.id]))
    old.stop()
    wait_for_state(added.id, [added.id])
    added.kill()
    wait_for_state(-1, [added.id])
    shutil.rmtree(added.data)
    old.start()
    added.start()
    kzlib.run(cluster.kz, "zk-cli", "-server", cluster.zookeeper, "delete", "/controller", check=0)
    reassignments_in_progress(cluster, "t")  # the next controller responds after it has resumed the reassignment
    # Each broker handles the controller's requests in order, so it has then handled those for topic t.
    cluster.create_topic("later", 1, 3)
    cluster.wait_everywhere("no leader", "t", lambda found: found[0][0] == -1)
    assert cluster.logs("t", 0)[old.id] == log

    cluster.tool("leader-election", "--election-type", "unclean", "--all-topic-partitions", check=0)
    kzlib.wait_for("the acknowledged records", lambda: consume(cluster) == acknowledged)


@pytest.mark.slow
@pytest.mark.parametrize("then", ["policy changed", "moved", "checkpoint lost"])
def test_gaps_from_an_earlier_compaction_are_no_lost_tail(start_cluster, then):
    cluster = start_cluster(2 if then == "moved" else 1)
    broker = cluster.brokers[0]
    create(cluster, "0", "cleanup.policy=compact", "segment.bytes=2000", "min.cleanable.dirty.ratio=0.01")
    # Only every third record has a key of its own, so segments also start and end with gaps.
    acknowledged = append(broker, numbered("r", 100), key=lambda i: b"%d" % (0 if i % 3 else i))
    kzlib.wait_for("the compaction", lambda: len(consume(cluster)) < 50)
    cluster.tool("configs", "--alter", "--topic", "t", "--add-config", "cleanup.policy=delete", check=0)
    kzlib.wait_for("the broker to accept records without a key", lambda: produce(broker, "last")["ErrorCode"] == 0)
    acknowledged[100] = "last"
    if then == "moved":
        broker = cluster.brokers[1]
        reassign(cluster, "t", p0=[broker.id])
        cluster.wait_everywhere("the new replica alone", "t", lambda found: found[0] == (1, [1], [1]))
    broker.kill()
    if then == "checkpoint lost":
        (broker.data / "recovery-point-offset-checkpoint").unlink(missing_ok=True)
    broker.start()
    cluster.wait_in_sync("t")
    found = consume(cluster)
    assert found.items() <= acknowledged.items() and found.keys() >= {*range(3, 100, 3), 100}
