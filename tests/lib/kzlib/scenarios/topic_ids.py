"""Scenarios: topics get, lose and change their ids (KIP-516). Used with kz's and Apache's brokers."""

import contextlib
import json
import re
import shutil

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import make_controller
from kzlib.kafka.load import Load
from kzlib.scenarios.lossy_restart import produce

OLD_PROTOCOL = "inter.broker.protocol.version=2.7\n"
NEW_PROTOCOL = "inter.broker.protocol.version=3.9\n"


def zk(cluster, *command):
    """Returns the last line of the output."""
    return kzlib.run(cluster.kz, "zk-cli", "-server", cluster.zookeeper, *command, check=0).stdout.splitlines()[-1]


def id_in_zookeeper(cluster):
    return json.loads(zk(cluster, "get", "/brokers/topics/t")).get("topic_id")


def id_in_log(broker, partition=0):
    with contextlib.suppress(FileNotFoundError):
        return (broker.data / f"t-{partition}" / "partition.metadata").read_text().rpartition(" ")[2]


def metadata(broker):
    with contextlib.closing(kafkawire.Connection(broker.port)) as c:
        return c.ask("Metadata", 10, Topics=None)


def create(cluster):
    """Creates the topic t on all brokers, with a few records. Returns the logs."""
    assignment = ":".join(str(b.id) for b in cluster.brokers)
    cluster.tool("topics", "--create", "--topic", "t", "--replica-assignment", assignment, check=0)
    cluster.wait_in_sync("t")
    produce(cluster, 5)
    return cluster.logs("t", 0)


def rewrite_without_id(cluster, partitions=1):
    """Writes the topic's znode as CMAK and the tools of Kafka 2.7 do."""
    assignment = {str(p): [b.id for b in cluster.brokers] for p in range(partitions)}
    zk(cluster, "set", "/brokers/topics/t", json.dumps({"version": 1, "partitions": assignment}).replace(" ", ""))


def recreate_while_down(cluster, absent):
    """Deletes t and creates it again, so that `absent` returns with a log of the deleted topic. Returns that log."""
    old = create(cluster)[absent.id]
    absent.stop()
    shutil.copytree(absent.data, cluster.dir / "backup")
    absent.start()  # a deletion waits for every replica
    cluster.tool("topics", "--delete", "--topic", "t", check=0)
    kzlib.wait_for("the deletion", lambda: not re.search(r"\bt\b", zk(cluster, "ls", "/brokers/topics")))
    create(cluster)
    produce(cluster, 5, "new")
    absent.stop()
    shutil.rmtree(absent.data)
    (cluster.dir / "backup").rename(absent.data)
    absent.start()
    return old


def upgrade_and_roll_back(cluster):
    """Raises the protocol version of three brokers that have OLD_PROTOCOL, and lowers it again, under load.

    The controller is on a broker with the old version whenever it can be, once the topic has an id."""
    first, second, third = cluster.brokers

    def settle():
        cluster.wait_in_sync("t")
        kzlib.wait_for(
            "a leader on every broker",
            lambda: (
                cluster.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions")
                and len({leader for leader, _, _ in cluster.partitions("t").values()}) == 3
            ),
        )
        load.wait_for_progress(30)

    def restart(broker, protocol):
        broker.stop()
        broker.extra = protocol
        broker.start()
        settle()

    def control(broker):
        """A client may fetch by id from any broker, so all of them or none must report the topic's id."""
        make_controller(cluster, broker)
        expected = {(broker.id, broker.extra == OLD_PROTOCOL)}
        report = lambda m: (m["ControllerId"], m["Topics"][0]["TopicId"].int == 0)  # noqa: E731
        kzlib.wait_for("the new metadata", lambda: {report(metadata(b)) for b in cluster.brokers} == expected)
        load.wait_for_progress(30)

    cluster.create_topic("t", 3, 3, "--config", "min.insync.replicas=2")
    cluster.wait_in_sync("t")
    load = Load(cluster.bootstrap, "t", 3, pause=0.02, tolerate_fatal_from=cluster.apache)
    try:
        restart(first, NEW_PROTOCOL)
        control(first)
        topic_id = id_in_zookeeper(cluster)
        assert topic_id
        ours = [b for b in cluster.brokers if b.implementation == "kz"]  # Apache's writes no id with the old version
        kzlib.wait_for("the id in every log", lambda: {id_in_log(b, p) for b in ours for p in range(3)} == {topic_id})
        control(third)
        restart(second, NEW_PROTOCOL)
        restart(first, NEW_PROTOCOL)  # rejoins the ISR of a leader that has the new version
        restart(third, NEW_PROTOCOL)

        restart(third, OLD_PROTOCOL)
        control(third)
        restart(first, OLD_PROTOCOL)
        restart(second, OLD_PROTOCOL)
    finally:
        load.stop()
    load.check(cluster.bootstrap)
    assert id_in_zookeeper(cluster) == topic_id
