"""kz and Apache Kafka brokers in one cluster: either is the controller, leads and follows; a cluster changes from one to the other
and back while it is in use. Nothing acknowledged is lost, doubled or reordered, and groups go on where they were."""
import re
import signal
import threading

import confluent_kafka
import pytest

import kzlib
from kafka_cluster import Cluster, Writer

# With 2.7.1 there is also a 3.4.0 in the cluster, as in the middle of an upgrade, and ZooKeeper is Apache's.
CLUSTERS = {"3.4.0": (("kz", "3.4.0", "kz"), "", "kz"), "2.7.1": (("kz", "2.7.1", "3.4.0"), "inter.broker.protocol.version=2.7\n", "apache")}
OFFSETS_PARTITIONS = 5


@pytest.fixture(scope="module", params=CLUSTERS)
def cluster(kz, tmp_path_factory, request):
    makes, extra, zookeeper = CLUSTERS[request.param]
    c = Cluster(kz, tmp_path_factory.mktemp("mixed"), makes, extra, zookeeper=zookeeper)
    yield c
    c.close()
    # What controllers and brokers say when an order or its answer was not understood or not accepted. An order that was for the broker's
    # last life, or came from the last controller, is refused with right.
    late = re.compile(r"STALE_(CONTROLLER|BROKER)_EPOCH|errorCode=(11|77)\b")
    refused = [f"{log.parent.name}: {line[:300]}" for log in c.dir.glob("run-*/*.log") for line in log.read_text(errors="replace").splitlines()
               if re.search(r"Received error|UnsupportedVersion|SchemaException|InvalidRequest|INVALID_REQUEST| FATAL ", line) and not late.search(line)]
    assert not refused, "\n".join(refused[:10])


def controller(cluster):
    node = kzlib.run(cluster.kz, "zk-cli", "-server", cluster.zookeeper, "get", "/controller").stdout
    found = re.search(r'"brokerid":(\d+)', node)
    return int(found[1]) if found else None


def make_controller(cluster, broker):
    """The others stand still while it is elected; they learn of it afterwards."""
    others = [b for b in cluster.brokers if b is not broker and b.process.alive()]
    for b in others:
        b.process.kill(signal.SIGSTOP)
    if controller(cluster) != broker.id:
        kzlib.run(cluster.kz, "zk-cli", "-server", cluster.zookeeper, "delete", "/controller", check=0)
    kzlib.wait_for(f"broker {broker.id} to be the controller", lambda: controller(cluster) == broker.id)
    for b in others:
        b.process.kill(signal.SIGCONT)
    for b in others:
        b.wait_known()  # anew, if that took longer than their sessions


def group_on(cluster, broker, prefix):
    """A group whose coordinator is this broker: it leads the group's partition of __consumer_offsets."""
    leaders = {p: leader for p, (leader, _, _) in cluster.partitions("__consumer_offsets").items()}
    for i in range(1000):
        name, code = f"{prefix}-{i}", 0
        for c in name:
            code = (31 * code + ord(c)) & 0xffffffff
        if leaders[(code & 0x7fffffff) % OFFSETS_PARTITIONS] == broker.id:
            return name
    raise AssertionError(f"broker {broker.id} leads no partition of __consumer_offsets: {leaders}")


def read(cluster, topic, group, count):
    """The next records of the group, as many as asked for. A coordinator that was killed may not have recorded that the last member left:
    the next one then waits for that member's session to end."""
    return cluster.tool("console-consumer", "--topic", topic, "--group", group, "--from-beginning", "--max-messages", count,
                        "--timeout-ms", 40000, "--consumer-property", "session.timeout.ms=6000", check=0).stdout.split()


def equal_logs(cluster, topic, partitions):
    for p in range(partitions):
        kzlib.wait_for(f"equal replicas of {topic}-{p}",
                       lambda: len(logs := cluster.logs(topic, p)) == 3 and len(set(logs.values())) == 1)


@pytest.mark.parametrize("leader", [0, 1], ids=["kz-controls", "apache-controls"])
def test_replicas_are_copies(cluster, topic, leader):
    make_controller(cluster, cluster.brokers[leader])
    cluster.create_topic(topic, 6)
    cluster.wait_in_sync(topic)
    assert sorted(leader for leader, _, _ in cluster.partitions(topic).values()) == [0, 0, 1, 1, 2, 2]
    for codec in "none", "gzip", "snappy", "lz4", "zstd":
        for p in range(6):
            kzlib.run("kcat", "-b", cluster.bootstrap, "-P", "-t", topic, "-p", p, "-z", codec, "-X", "acks=all",
                      "-X", "enable.idempotence=true", input="".join(f"{codec} {i}\n" for i in range(100)), check=0)
    equal_logs(cluster, topic, 6)
    for p in range(6):
        out = kzlib.run("kcat", "-b", cluster.bootstrap, "-C", "-t", topic, "-p", p, "-o", "beginning", "-e", "-q", check=0).stdout
        assert len(out.splitlines()) == 500
    cluster.tool("topics", "--alter", "--topic", topic, "--partitions", 8, check=0)
    kzlib.wait_for("new partitions", lambda: len(cluster.partitions(topic)) == 8)
    cluster.wait_in_sync(topic)
    cluster.tool("topics", "--delete", "--topic", topic, check=0)
    kzlib.wait_for("every broker to drop its replicas", lambda: not any(cluster.logs(topic, p) for p in range(8)))


@pytest.mark.parametrize("how", ["stopped", "killed"])
def test_either_goes_and_comes_back(cluster, topic, how):
    """Under load: the make that is the controller leaves, and the other one takes over; with it the groups."""
    cluster.create_topic(topic, 3, 3, "--config", "min.insync.replicas=2")
    cluster.wait_in_sync(topic)
    writer = Writer(cluster.bootstrap, topic, 3, may_end_it=cluster.apache)
    kzlib.wait_for("records", lambda: writer.count() > 200)
    read(cluster, topic, "first", 1)  # makes __consumer_offsets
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
        kzlib.wait_for(f"leaders without broker {broker.id}", lambda: all(
            leader in rest and isr == rest for leader, _, isr in cluster.partitions(topic).values()))
        before = writer.count()
        kzlib.wait_for("records without it", lambda: writer.count() > before + 200)
        seen += read(cluster, topic, group, 50)
        assert len(set(seen)) == 100, "the group did not go on where it was"
        broker.start()
        cluster.wait_in_sync(topic)
        cluster.wait_in_sync("__consumer_offsets")
    writer.stop()
    writer.check(cluster.bootstrap)
    equal_logs(cluster, topic, 3)


@pytest.mark.parametrize("protocol", ["2.6", "2.8", "3.0", "3.1", "3.2", "3.3"])
def test_older_protocols_between_brokers(kz, tmp_path, topic, protocol):
    """With 2.6 leaders record in ZooKeeper who is in sync, and the controller tells the others; 2.8 has topics' ids in orders, 3.1 in
    fetches, 3.3 in AlterPartition."""
    c = Cluster(kz, tmp_path, ("kz", "2.7.1" if protocol == "2.6" else "3.4.0", "kz"), f"inter.broker.protocol.version={protocol}\n")
    try:
        c.create_topic(topic, 3)
        c.wait_in_sync(topic)
        follower = c.brokers[2]
        for broker in c.brokers[:2]:
            make_controller(c, broker)
            kzlib.wait_for("both makes to lead", lambda: c.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions", check=0)
                           and {leader for leader, _, _ in c.partitions(topic).values()} >= {0, 1})
            follower.stop()
            kzlib.wait_for("leaders without it", lambda: all(isr == [0, 1] for _, _, isr in c.partitions(topic).values()))
            kzlib.run("kcat", "-b", c.bootstrap, "-P", "-t", topic, "-X", "acks=all", input="x\n" * 100, check=0)
            follower.start()
            c.wait_in_sync(topic)
        untouched = "cversion = 0" in kzlib.run(c.kz, "zk-cli", "-server", c.zookeeper, "stat", "/isr_change_notification").stdout
        assert untouched == (protocol != "2.6")
        equal_logs(c, topic, 3)
    finally:
        c.close()


class Reader:
    """A member of a group that reads and commits all the time: nothing may come again once it is committed."""

    def __init__(self, bootstrap, topic, partitions):
        self.seen = {p: {} for p in range(partitions)}
        self.committed = dict.fromkeys(range(partitions), 0)
        self.again = []
        self.end = threading.Event()
        self.consumer = confluent_kafka.Consumer({
            "bootstrap.servers": bootstrap, "group.id": f"{topic}-readers", "auto.offset.reset": "earliest", "enable.auto.commit": False,
            "session.timeout.ms": 10000, "reconnect.backoff.max.ms": 300, "topic.metadata.refresh.interval.ms": 1000,
            "error_cb": lambda error: None})
        self.consumer.subscribe([topic])
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        while not self.end.is_set():
            for m in self.consumer.consume(500, 0.1):
                if m.error():
                    continue
                if m.offset() < self.committed[m.partition()]:
                    self.again.append((m.partition(), m.offset()))
                self.seen[m.partition()][m.offset()] = m.value()
            try:
                for p in self.consumer.commit(asynchronous=False):
                    if not p.error:
                        self.committed[p.partition] = max(p.offset, self.committed[p.partition])
            except confluent_kafka.KafkaException:
                pass  # nothing new, or the coordinator is moving
        self.consumer.close()

    def count(self):
        return sum(map(len, self.seen.values()))

    def stop(self):
        self.end.set()
        self.thread.join(kzlib.LIMIT)
        assert not self.thread.is_alive()


@pytest.mark.parametrize("release", CLUSTERS)
def test_rolling_replacement(kz, tmp_path, topic, release):
    """Three Apache brokers become kz, one at a time on their own data directories, and Apache again, while they are in use."""
    c = Cluster(kz, tmp_path, (release,) * 3, CLUSTERS[release][1])
    try:
        c.create_topic(topic, 3, 3, "--config", "min.insync.replicas=2")
        c.wait_in_sync(topic)
        writer = Writer(c.bootstrap, topic, 3, may_end_it=c.apache)
        reader = Reader(c.bootstrap, topic, 3)
        kzlib.wait_for("a group that reads", lambda: reader.count() > 200 and any(reader.committed.values()))
        for make in "kz", release:
            for broker in c.brokers:
                broker.stop()
                broker.make = make
                broker.start()
                c.wait_in_sync(topic)
                c.wait_in_sync("__consumer_offsets")
                written, read = writer.count(), reader.count()
                kzlib.wait_for("more records", lambda: writer.count() > written + 200 and reader.count() > read + 200)
        writer.stop()
        writer.check(c.bootstrap)
        acknowledged = {p: dict(records) for p, records in writer.acknowledged.items()}
        kzlib.wait_for("the group to read all", lambda: all(acknowledged[p].items() <= reader.seen[p].items() for p in range(3)))
        reader.stop()
        assert not reader.again, f"read again although committed: {reader.again[:5]}"
        equal_logs(c, topic, 3)
    finally:
        c.close()
