"""Replication and leader failover in a cluster of three brokers. No acknowledged record may be lost, duplicated or
reordered."""

import contextlib
import os
import pathlib
import random
import signal
import time

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Cluster, controller_id
from kzlib.kafka.load import Load


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    c = Cluster(kz, tmp_path_factory.mktemp("cluster"))
    yield c
    c.close()


def equal_logs(cluster, topic, partitions, replicas=3):
    for p in range(partitions):
        kzlib.wait_for(
            f"equal replicas of {topic}-{p}",
            lambda: len(logs := cluster.logs(topic, p)) == replicas and len(set(logs.values())) == 1,
        )


def test_replicas_are_identical(cluster, topic):
    cluster.create_topic(topic, 6)
    leaders = [leader for leader, _, _ in cluster.partitions(topic).values()]
    assert sorted(leaders) == [0, 0, 1, 1, 2, 2]
    text = "".join(f"{i}\n" for i in range(3000))
    cluster.tool("console-producer", "--topic", topic, "--request-required-acks", "all", input=text, check=0)
    read = cluster.tool(
        "console-consumer", "--topic", topic, "--from-beginning", "--max-messages", 3000, "--group", topic, check=0
    ).stdout
    assert sorted(map(int, read.split())) == list(range(3000))
    equal_logs(cluster, topic, 6)
    assert any(cluster.logs(topic, p)[0] for p in range(6))


@pytest.mark.parametrize("version", [0, 6])
def test_a_follower_lists_its_offsets_only_for_the_debugging_replica(cluster, topic, version):
    cluster.create_topic(topic)
    kzlib.run("kcat", "-b", cluster.bootstrap, "-P", "-t", topic, "-X", "acks=all", input="a\nb\nc\n", check=0)
    follower = cluster.brokers[cluster.partitions(topic)[0][0] - 1]
    with contextlib.closing(kafkawire.Connection(follower.port)) as connection:

        def ask(replica, timestamp):
            partitions = [dict(Timestamp=timestamp, MaxNumOffsets=1)]
            topics = [dict(Name=topic, Partitions=partitions)]
            response = connection.ask("ListOffsets", version, ReplicaId=replica, Topics=topics)
            found = response["Topics"][0]["Partitions"][0]
            return found["ErrorCode"], found["OldStyleOffsets"] if version == 0 else [found["Offset"]]

        assert [ask(-2, -2), ask(-2, -1)] == [(0, [0]), (0, [3])]
        not_leader_or_follower = 6
        assert ask(-1, -1)[0] == ask(1, -1)[0] == not_leader_or_follower


def test_any_broker_auto_creates_topics(cluster, topic):
    """A client bootstraps from one broker and uses a topic and a group that do not exist yet. That broker need not be
    the controller."""
    for b in cluster.brokers:
        new_topic = f"{topic}-{b.id}"
        address = f"127.0.0.1:{b.port}"
        kzlib.run(
            "kcat", "-b", address, "-P", "-t", new_topic, "-X", "topic.metadata.refresh.fast.interval.ms=100",
            input="x\n", check=0,
        )  # fmt: skip
        read = kzlib.run(
            cluster.kz, "console-consumer", "--bootstrap-server", address, "--topic", new_topic, "--from-beginning",
            "--max-messages", 1,
        )  # fmt: skip
        assert read.stdout == "x\n", read


def test_min_insync_replicas_is_capped_at_the_replication_factor(cluster, topic):
    """As in Apache Kafka 3.9.1. The leader warns once for each topic, whether the setting came first or later."""
    later, fitting = f"{topic}-later", f"{topic}-fitting"
    for name, min_isr in (fitting, 2), (topic, 3), (later, 1):
        cluster.tool(
            "topics", "create", name, "--replica-assignment", "0:1,0:2", "--config", f"min.insync.replicas={min_isr}",
            check=0,
        )  # fmt: skip
    kzlib.run("kcat", "-b", cluster.bootstrap, "-P", "-t", topic, "-X", "acks=all", "-X", "message.timeout.ms=30000",
              input="x\n", check=0)  # fmt: skip
    for name in topic, later:
        cluster.tool("configs", "set", name, "min.insync.replicas=4", check=0)

    def warnings(name):
        return cluster.brokers[0].process.output().count(f"Topic {name} has a replication factor of 2")

    kzlib.wait_for("the warning", lambda: warnings(later))
    assert [warnings(name) for name in (fitting, topic, later)] == [0, 1, 1]
    assert f"assigned fewer replicas than min.insync.replicas: {topic}-0" in cluster.tool("status").stdout


def test_controlled_shutdown_and_restart(cluster, topic):
    """Leadership moves before the broker exits, so the producer sees no error. The broker rejoins the ISR after the
    restart."""
    cluster.create_topic(topic, 3)
    writer = Load(cluster.bootstrap, topic, 3)
    kzlib.wait_for("records", lambda: writer.count() > 200)
    broker = cluster.brokers[1]
    assert broker.stop() == 143
    assert "Controlled shutdown succeeded" in broker.process.output()
    cluster.wait_everywhere(
        "leadership to move to the other brokers",
        topic,
        lambda found: all(leader != 1 and isr == [0, 2] for leader, _, isr in found.values()),
    )
    seen = writer.count()
    kzlib.wait_for("more records", lambda: writer.count() > seen + 200)
    broker.start()
    cluster.wait_in_sync(topic)
    writer.stop()
    writer.check(cluster.bootstrap)
    equal_logs(cluster, topic, 3)


def test_controlled_shutdown_of_an_idle_leader_does_not_block_acks_all(cluster, topic):
    """The old leader fetches from the new one until it exits, and is fully caught up. The new leader must not wait for
    it as it would for a lagging follower."""
    cluster.create_topic(topic, 1)
    cluster.wait_in_sync(topic)
    broker = cluster.brokers[cluster.partitions(topic)[0][0]]
    assert broker.stop() == 143
    kzlib.run(
        "kcat", "-b", cluster.bootstrap, "-P", "-t", topic, "-X", "acks=all", "-X", "message.timeout.ms=20000",
        input="x\n", check=0,
    )  # fmt: skip
    broker.start()
    cluster.wait_in_sync(topic)


def test_controlled_shutdown_reports_an_unreachable_controller(kz, tmp_path):
    extra = "controller.socket.timeout.ms=500\ncontrolled.shutdown.max.retries=0\n"
    with contextlib.closing(Cluster(kz, tmp_path, ("kz", "kz"), extra)) as cluster:
        with contextlib.closing(kafkawire.Connection(cluster.brokers[0].port)) as connection:
            controller = cluster.brokers[connection.ask("Metadata", 1, Topics=[])["ControllerId"]]
        other = cluster.brokers[1 - controller.id]
        controller.process.kill(signal.SIGSTOP)
        other.stop()
        log = other.process.output()
        assert f"the controller could not be reached (broker {controller.id})" in log, log
        assert "the controller returned" not in log, log


@pytest.mark.slow
def test_controlled_shutdown_leaves_time_to_close_the_logs(kz, tmp_path):
    extra = "controller.socket.timeout.ms=500\ncontrolled.shutdown.max.retries=1000\nkz.shutdown.timeout.ms=24000\n"
    with contextlib.closing(Cluster(kz, tmp_path, ("kz", "kz"), extra)) as cluster:
        controller = cluster.brokers[controller_id(cluster)]
        other = cluster.brokers[1 - controller.id]
        controller.process.kill(signal.SIGSTOP)
        assert other.stop() == 143
        assert (other.data / ".kafka_cleanshutdown").exists()


def test_a_stopping_controller_gives_up_its_role_before_it_syncs_its_logs(kz, tmp_path):
    kzlib.require("strace")
    with contextlib.closing(Cluster(kz, tmp_path, ("kz",))) as cluster:
        [broker] = cluster.brokers
        cluster.create_topic("t", 1, 1)
        broker.stop()
        segment, calls = broker.data / "t-0" / f"{0:020}.log", tmp_path / "calls"
        broker.launcher = [
            "strace", "-D", "-f", "-o", calls, "-P", segment, "-e", "inject=fsync,fdatasync:delay_enter=600s",
        ]  # fmt: skip
        broker.start()
        cluster.tool("console-producer", "--topic", "t", input="x\n", check=0)
        broker.process.p.terminate()
        try:
            kzlib.wait_for("the sync", lambda: "sync(" in calls.read_text())
            listed = kzlib.run(kz, "zk-cli", "-server", cluster.zookeeper, "ls", "/", check=0).stdout
            assert "controller_epoch" in listed and "controller," not in listed, listed
        finally:
            status = pathlib.Path(f"/proc/{broker.process.pid}/status").read_text()
            if tracer := int(status.split("TracerPid:")[1].split()[0]):
                os.kill(tracer, signal.SIGKILL)


def test_killed_broker_is_deregistered_immediately(cluster, topic):
    """After SIGKILL, the session watchdog closes the leader's ZooKeeper session, so the session does not have to
    expire."""
    cluster.create_topic(topic, 1)
    cluster.wait_in_sync(topic)
    leader = cluster.partitions(topic)[0][0]
    cluster.brokers[leader].kill()
    others = ",".join(f"127.0.0.1:{b.port}" for b in cluster.brokers if b.id != leader)
    broker_ids = lambda: kzlib.run(cluster.kz, "zk-cli", "-server", cluster.zookeeper, "ls", "/brokers/ids").stdout
    expired = cluster.zk.output().count("Expiring session")
    kzlib.wait_for("the broker registration to be removed", lambda: str(leader) not in broker_ids().splitlines()[-1])
    assert cluster.zk.output().count("Expiring session") == expired
    kzlib.run("kcat", "-b", others, "-P", "-t", topic, "-X", "acks=all", input="z\n", check=0)
    cluster.brokers[leader].start()
    cluster.wait_in_sync(topic)


@pytest.mark.slow
def test_kills_under_load(cluster, topic):
    """Brokers are killed one after another, the controller among them, while an idempotent producer writes with
    acks=all."""
    cluster.create_topic(topic, 3, 3, "--config", "min.insync.replicas=2")
    seed = random.randrange(1 << 30)
    rng = random.Random(seed)
    writer = Load(cluster.bootstrap, topic, 3)
    for _ in range(8):
        time.sleep(rng.uniform(0.1, 1))
        broker = rng.choice(cluster.brokers)
        broker.kill()
        time.sleep(rng.uniform(0, 1.5))
        broker.start()
        cluster.wait_in_sync(topic)
    kzlib.wait_for("the producer to write 500 records", lambda: writer.failures or writer.count() > 500)
    writer.stop()
    try:
        writer.check(cluster.bootstrap)
    except AssertionError as e:
        raise AssertionError(f"seed {seed}: {e}") from e
    equal_logs(cluster, topic, 3)


def test_unclean_leader_election_per_topic(cluster, topic):
    """The only in-sync replica fails, and one record is lost with it. Another replica becomes leader if the topic
    allows unclean election. For the other topics that happens only after a configuration change or an explicit
    election."""
    allows = "unclean.leader.election.enable=true"
    willing, waiting, forced = topics = [f"{topic}-{name}" for name in ("willing", "waiting", "forced")]
    for name in topics:
        cluster.tool(
            "topics", "--create", "--topic", name, "--replica-assignment", "0:1",
            *(["--config", allows] if name == willing else []), check=0,
        )  # fmt: skip
        cluster.wait_in_sync(name)
        cluster.tool("console-producer", "--topic", name, "--request-required-acks", "all", input="kept\n", check=0)
    first, second, _ = cluster.brokers
    second.kill()
    for name in topics:
        cluster.wait_everywhere("one replica in sync", name, lambda found: found[0] == (0, [0, 1], [0]))
        cluster.tool("console-producer", "--topic", name, "--request-required-acks", "all", input="lost\n", check=0)
    first.kill()
    second.start()

    def leads(name, leader):
        cluster.wait_everywhere(f"leader {leader}", name, lambda found: found[0][0] == leader)

    leads(willing, 1)
    leads(waiting, -1)
    leads(forced, -1)
    cluster.tool("configs", "--alter", "--topic", waiting, "--add-config", allows, check=0)
    leads(waiting, 1)
    leads(forced, -1)
    cluster.tool("leader-election", "--election-type", "unclean", "--topic", forced, "--partition", 0, check=0)
    leads(forced, 1)
    first.start()
    for name in topics:
        cluster.wait_in_sync(name)
        cluster.tool("console-producer", "--topic", name, "--request-required-acks", "all", input="new\n", check=0)
        read = cluster.tool(
            "console-consumer", "--topic", name, "--from-beginning", "--max-messages", 2, check=0
        ).stdout
        assert read == "kept\nnew\n", name
        equal_logs(cluster, name, 1, 2)


def test_committed_offsets_survive_coordinator_failover(cluster, topic):
    """Every broker is killed once, so the group coordinator fails over at least once."""
    cluster.create_topic(topic, 1)
    cluster.tool("console-producer", "--topic", topic, "--request-required-acks", "all", input="1\n2\n3\n", check=0)
    read = ["console-consumer", "--topic", topic, "--group", topic, "--from-beginning", "--max-messages"]
    assert cluster.tool(*read, 2, check=0).stdout.split() == ["1", "2"]
    for broker in cluster.brokers:
        broker.kill()
        broker.start()
        cluster.wait_in_sync("__consumer_offsets")
    assert cluster.tool(*read, 1, check=0).stdout.split() == ["3"]
