"""Mixed clusters of kz and Apache Kafka brokers, with either implementation as controller, leader and follower.

Includes a rolling replacement in both directions under load. No acknowledged record may be lost, duplicated or
reordered, and consumer groups must resume from their committed offsets."""

import re
import threading

import confluent_kafka
import pytest

import kzlib
from kzlib.kafka.cluster import Cluster, make_controller
from kzlib.kafka.load import Load, poll_records

# The 2.7.1 cluster also has a 3.4.0 broker, as during an upgrade, and uses Apache ZooKeeper.
CLUSTERS = {
    "3.9.1": (("kz", "3.9.1", "kz"), "", "kz"),
    "3.4.0": (("kz", "3.4.0", "kz"), "", "kz"),
    "2.7.1": (("kz", "2.7.1", "3.4.0"), "inter.broker.protocol.version=2.7\n", "apache"),
}
OFFSETS_PARTITIONS = 5


@pytest.fixture(scope="module", params=CLUSTERS)
def cluster(kz, tmp_path_factory, request):
    implementations, extra, zookeeper = CLUSTERS[request.param]
    c = Cluster(kz, tmp_path_factory.mktemp("mixed"), implementations, extra, zookeeper=zookeeper)
    yield c
    c.close()
    # Search the logs for control requests or responses that were rejected or could not be parsed. Rejections for a
    # stale broker or controller epoch are expected.
    late = re.compile(r"STALE_(CONTROLLER|BROKER)_EPOCH|errorCode=(11|77)\b")
    rejected = [
        f"{log.parent.name}: {line[:300]}"
        for log in c.dir.glob("run-*/*.log")
        for line in log.read_text(errors="replace").splitlines()
        if re.search(r"Received error|UnsupportedVersion|SchemaException|InvalidRequest|INVALID_REQUEST| FATAL ", line)
        and not late.search(line)
    ]
    assert not rejected, "\n".join(rejected[:10])


def group_on(cluster, broker, prefix):
    """Returns a group id whose coordinator is `broker`, the leader of the group's __consumer_offsets partition."""
    leaders = {p: leader for p, (leader, _, _) in cluster.partitions("__consumer_offsets").items()}
    for i in range(1000):
        name, code = f"{prefix}-{i}", 0
        for c in name:
            code = (31 * code + ord(c)) & 0xFFFFFFFF
        if leaders[(code & 0x7FFFFFFF) % OFFSETS_PARTITIONS] == broker.id:
            return name
    raise AssertionError(f"broker {broker.id} leads no partition of __consumer_offsets: {leaders}")


def read(cluster, topic, group, count):
    """Consumes the group's next `count` records. A killed coordinator may not have recorded that the previous member
    left, so the new member may have to wait for that member's session timeout."""
    return cluster.tool(
        "console-consumer", "--topic", topic, "--group", group, "--from-beginning", "--max-messages", count,
        "--timeout-ms", 40000, "--consumer-property", "session.timeout.ms=6000", check=0,
    ).stdout.split()  # fmt: skip


def equal_logs(cluster, topic, partitions):
    for p in range(partitions):
        kzlib.wait_for(
            f"equal replicas of {topic}-{p}",
            lambda: len(logs := cluster.logs(topic, p)) == 3 and len(set(logs.values())) == 1,
        )


@pytest.mark.parametrize("leader", [0, 1], ids=["kz-controller", "apache-controller"])
def test_replicas_are_identical(cluster, topic, leader):
    make_controller(cluster, cluster.brokers[leader])
    cluster.create_topic(topic, 6)
    cluster.wait_in_sync(topic)
    assert sorted(leader for leader, _, _ in cluster.partitions(topic).values()) == [0, 0, 1, 1, 2, 2]
    for codec in "none", "gzip", "snappy", "lz4", "zstd":
        for p in range(6):
            kzlib.run(
                "kcat", "-b", cluster.bootstrap, "-P", "-t", topic, "-p", p, "-z", codec, "-X", "acks=all",
                "-X", "enable.idempotence=true", input="".join(f"{codec} {i}\n" for i in range(100)), check=0,
            )  # fmt: skip
    equal_logs(cluster, topic, 6)
    for p in range(6):
        out = kzlib.run(
            "kcat", "-b", cluster.bootstrap, "-C", "-t", topic, "-p", p, "-o", "beginning", "-e", "-q", check=0
        ).stdout
        assert len(out.splitlines()) == 500
    cluster.tool("topics", "--alter", "--topic", topic, "--partitions", 8, check=0)
    kzlib.wait_for("new partitions", lambda: len(cluster.partitions(topic)) == 8)
    cluster.wait_in_sync(topic)
    cluster.tool("topics", "--delete", "--topic", topic, check=0)
    kzlib.wait_for("every broker to drop its replicas", lambda: not any(cluster.logs(topic, p) for p in range(8)))


@pytest.mark.parametrize("how", ["stopped", "killed"])
def test_controller_failover_between_implementations(cluster, topic, how):
    """Under load, the controller stops and another broker takes over as controller, partition leader and group
    coordinator."""
    cluster.create_topic(topic, 3, 3, "--config", "min.insync.replicas=2")
    cluster.wait_in_sync(topic)
    writer = Load(cluster.bootstrap, topic, 3, tolerate_fatal_from=cluster.apache)
    kzlib.wait_for("records", lambda: writer.count() > 200)
    read(cluster, topic, "first", 1)  # creates __consumer_offsets
    cluster.wait_in_sync("__consumer_offsets")
    for broker in cluster.brokers[:2]:
        make_controller(cluster, broker)
        group = group_on(cluster, broker, f"{topic}-{broker.id}")
        seen = read(cluster, topic, group, 50)
        if how == "stopped":
            broker.stop()
            assert re.search("ontrolled shutdown (succeeded|request returned successfully)", broker.process.output())
        else:
            broker.kill()
        rest = [b.id for b in cluster.brokers if b is not broker]
        kzlib.wait_for(
            f"leaders without broker {broker.id}",
            lambda: all(leader in rest and isr == rest for leader, _, isr in cluster.partitions(topic).values()),
        )
        before = writer.count()
        kzlib.wait_for("records while the broker is down", lambda: writer.count() > before + 200)
        seen += read(cluster, topic, group, 50)
        assert len(set(seen)) == 100, "the group did not resume from its committed offsets"
        broker.start()
        cluster.wait_in_sync(topic)
        cluster.wait_in_sync("__consumer_offsets")
    writer.stop()
    writer.check(cluster.bootstrap)
    equal_logs(cluster, topic, 3)


@pytest.mark.parametrize("protocol", ["2.6", "2.8", "3.0", "3.1", "3.2", "3.3"])
def test_older_inter_broker_protocols(kz, tmp_path, topic, protocol):
    """With 2.6, leaders write ISR changes to ZooKeeper and the controller propagates them. Topic ids were added to
    control requests in 2.8, to Fetch in 3.1 and to AlterPartition in 3.3."""
    c = Cluster(
        kz,
        tmp_path,
        ("kz", "2.7.1" if protocol == "2.6" else "3.4.0", "kz"),
        f"inter.broker.protocol.version={protocol}\n",
    )
    try:
        c.create_topic(topic, 3)
        c.wait_in_sync(topic)
        follower = c.brokers[2]
        for broker in c.brokers[:2]:
            make_controller(c, broker)
            kzlib.wait_for(
                "leaders on both implementations",
                lambda: (
                    c.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions", check=0)
                    and {leader for leader, _, _ in c.partitions(topic).values()} >= {0, 1}
                ),
            )
            follower.stop()
            kzlib.wait_for(
                "the ISR to shrink", lambda: all(isr == [0, 1] for _, _, isr in c.partitions(topic).values())
            )
            kzlib.run("kcat", "-b", c.bootstrap, "-P", "-t", topic, "-X", "acks=all", input="x\n" * 100, check=0)
            follower.start()
            c.wait_in_sync(topic)
        untouched = (
            "cversion = 0"
            in kzlib.run(c.kz, "zk-cli", "-server", c.zookeeper, "stat", "/isr_change_notification").stdout
        )
        assert untouched == (protocol != "2.6")
        equal_logs(c, topic, 3)
    finally:
        c.close()


class CommittingReader:
    """A group member that consumes and commits continuously. It records any committed record that is delivered
    again."""

    def __init__(self, bootstrap, topic, partitions):
        self.seen = {p: {} for p in range(partitions)}
        self.committed = dict.fromkeys(range(partitions), 0)
        self.again = []
        self.end = threading.Event()
        self.consumer = confluent_kafka.Consumer(
            {
                "bootstrap.servers": bootstrap,
                "group.id": f"{topic}-readers",
                "auto.offset.reset": "earliest",
                "enable.auto.commit": False,
                "session.timeout.ms": 10000,
                "reconnect.backoff.max.ms": 300,
                "topic.metadata.refresh.interval.ms": 1000,
                "error_cb": lambda error: None,
            }
        )
        self.consumer.subscribe([topic])
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        while not self.end.is_set():
            for m in poll_records(self.consumer, 0.1):
                if m.offset() < self.committed[m.partition()]:
                    self.again.append((m.partition(), m.offset()))
                self.seen[m.partition()][m.offset()] = m.value()
            try:
                for p in self.consumer.commit(asynchronous=False):
                    if not p.error:
                        self.committed[p.partition] = max(p.offset, self.committed[p.partition])
            except confluent_kafka.KafkaException:
                pass  # nothing to commit, or the coordinator is moving
        self.consumer.close()

    def count(self):
        return sum(map(len, self.seen.values()))

    def stop(self):
        self.end.set()
        self.thread.join(kzlib.LIMIT)
        assert not self.thread.is_alive()


@pytest.mark.parametrize("release", CLUSTERS)
def test_rolling_replacement(kz, tmp_path, topic, release):
    """Under load, replaces three Apache brokers with kz one at a time on the same data directories, then switches
    back."""
    c = Cluster(kz, tmp_path, (release,) * 3, CLUSTERS[release][1])
    try:
        c.create_topic(topic, 3, 3, "--config", "min.insync.replicas=2")
        c.wait_in_sync(topic)
        writer = Load(c.bootstrap, topic, 3, tolerate_fatal_from=c.apache)
        reader = CommittingReader(c.bootstrap, topic, 3)
        kzlib.wait_for(
            "the group to consume and commit", lambda: reader.count() > 200 and any(reader.committed.values())
        )
        for implementation in "kz", release:
            for broker in c.brokers:
                broker.stop()
                broker.implementation = implementation
                broker.start()
                c.wait_in_sync(topic)
                c.wait_in_sync("__consumer_offsets")
                written, read = writer.count(), reader.count()
                kzlib.wait_for("more records", lambda: writer.count() > written + 200 and reader.count() > read + 200)
        writer.stop()
        writer.check(c.bootstrap)
        acknowledged = {p: dict(records) for p, records in writer.acknowledged.items()}
        kzlib.wait_for(
            "the group to consume all records",
            lambda: all(acknowledged[p].items() <= reader.seen[p].items() for p in range(3)),
        )
        reader.stop()
        assert not reader.again, f"committed records were delivered again: {reader.again[:5]}"
        equal_logs(c, topic, 3)
    finally:
        c.close()
