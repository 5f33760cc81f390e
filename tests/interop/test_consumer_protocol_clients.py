"""Java 4.4 and a current librdkafka with group.protocol=consumer (KIP-848). The scenarios that need only one broker
also run on Apache Kafka 4.4, with the same assertions.

All members of a group append their events to one file, which orders the events without a clock."""

import collections
import contextlib
import json
import pathlib
import signal
import sys

import pytest

import kzlib
from kzlib.kafka.cluster import Cluster
from kzlib.kafka.load import Load
from kzlib.plugins import client_cleanup
from kzlib.scenarios import consumer_protocol

PROGRAMS = pathlib.Path(__file__).parent / "group_members"
CLIENTS = ["librdkafka", "java"]
SHORT_SESSION_MS, LONG_SESSION_MS = 10000 * kzlib.SLOW, 600000


def settings(session_ms):
    return (
        f"group.consumer.session.timeout.ms={session_ms}\ngroup.consumer.min.session.timeout.ms={session_ms}\n"
        f"group.consumer.max.session.timeout.ms={session_ms}\ngroup.consumer.heartbeat.interval.ms=300\n"
        "group.consumer.min.heartbeat.interval.ms=300\nauto.create.topics.enable=false\n"
    )


@pytest.fixture(scope="module")
def java_program(tmp_path_factory):
    """Returns the command line of a class in PROGRAMS. It compiles them on first use."""
    classes, jars = tmp_path_factory.mktemp("classes"), f"{kzlib.peers()}/kafka-4.4.0/libs/*"

    def command(name):
        if not any(classes.iterdir()):
            kzlib.run(
                "javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-cp", jars, "-d", classes,
                *PROGRAMS.glob("*.java"), check=0,
            )  # fmt: skip
        return [
            *kzlib.Jvm.command("128M"),
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
            "-cp",
            f"{classes}:{jars}",
            name,
        ]

    return command


@pytest.fixture(scope="module")
def single_broker(kz, tmp_path_factory):
    """Returns the running broker of an implementation with a session timeout."""
    brokers = {}

    def broker(implementation, session_ms):
        if (implementation, session_ms) not in brokers:
            directory = tmp_path_factory.mktemp(implementation)
            if implementation == "kz":
                brokers[implementation, session_ms] = kzlib.Dev(kz, directory, properties=settings(session_ms)).start()
            else:
                brokers[implementation, session_ms] = kzlib.KraftBroker("4.4.0", directory, extra=settings(session_ms))
                brokers[implementation, session_ms].wait_ready()
        return brokers[implementation, session_ms]

    yield broker
    for running in brokers.values():
        running.kill()


class Group:
    """A consumer group, and a producer for each of its topics."""

    def __init__(self, kz, bootstrap, name, program, client, directory):
        self.kz, self.bootstrap, self.name, self.program, self.client, self.dir = (
            kz,
            bootstrap,
            name,
            program,
            client,
            directory,
        )
        self.events = directory / "events"
        self.events.touch()
        self.members, self.writers = {}, []

    def tool(self, name, *args):
        return kzlib.run(self.kz, name, "--bootstrap-server", self.bootstrap, *args, check=0).stdout

    def describe(self, *what):
        return json.loads(self.tool("consumer-groups", "--describe", "--group", self.name, *what, "-o", "json"))

    def add_topic(self, topic, partitions, replicas=1):
        self.tool("topics", "--create", "--topic", topic, "--partitions", partitions, "--replication-factor", replicas)
        kzlib.wait_for(f"topic {topic}", lambda: self.tool("get-offsets", "--topic", topic).count(":0\n") == partitions)
        self.writers.append(Load(self.bootstrap, topic, partitions, pause=0.1))

    def add_partitions(self, total):
        """Extends the first topic, and lets its producer use the new partitions."""
        writer = self.writers[0]
        self.tool("topics", "--alter", "--topic", writer.topic, "--partitions", total)
        kzlib.wait_for(
            "the new partitions", lambda: len(self.tool("get-offsets", "--topic", writer.topic).split()) == total
        )
        kzlib.wait_for(
            "the producer's metadata",
            lambda: len(writer.producer.list_topics(writer.topic).topics[writer.topic].partitions) == total,
        )
        for partition in range(writer.partitions, total):
            writer.acknowledged[partition], writer.acknowledged_without_offset[partition] = [], []
        writer.partitions = total

    def start(self, member, subscription=None, protocol="consumer", client=None, **more):
        """Starts a member. `more` has further settings, with _ in place of dots."""
        given = dict(
            bootstrap_servers=self.bootstrap,
            group_id=self.name,
            group_protocol=protocol,
            client_id=member,
            auto_offset_reset="earliest",
            **more,
        )
        self.members[member] = kzlib.Process(
            [
                *self.program(client or self.client),
                self.events,
                member,
                subscription or self.name,
                *(f"{k.replace('_', '.')}={v}" for k, v in given.items()),
            ],
            self.dir / f"{member}.log",
        )

    def leave(self, member):
        process = self.members.pop(member)
        assert process.stop() == 0, process.output()

    def crash(self, member):
        process = self.members.pop(member)
        process.kill()
        process.wait_for_exit()
        self.report(member, "crashed")

    def pause(self, member):
        self.members[member].kill(signal.SIGSTOP)
        self.report(member, "paused")

    def report(self, member, event):
        with self.events.open("a") as file:
            file.write(f"{member} {event}\n")

    def rejection(self, member, *subscription, **more):
        """Starts a member that must fail, and returns what `kz doctor` says about its output."""
        self.start(member, *subscription, **more)
        assert self.members[member].wait_for_exit() == 1
        return explanation(self.kz, self.members.pop(member).log)

    def replay(self):
        """Returns the partitions of each member, how often each record was consumed, and the changes of ownership.

        Fails at once if a partition ever had two owners, if a member consumed one that it did not own, or if a member
        was fenced without a pause."""
        for process in self.members.values():
            process.assert_alive()
        owners, consumed, changes, paused = {}, collections.Counter(), [], set()
        for line in self.events.read_text().split("\n")[:-1]:
            member, event, *words = line.split()
            if event == "record":
                if owners.get(words[0]) != member:
                    pytest.fail(f"{line}, but the owner is {owners.get(words[0])}; see {self.events}")
                consumed[words[0], int(words[1])] += 1
                continue
            taken = event == "assigned" and any(owners.get(p, member) != member for p in words)
            if taken or (event == "lost" and words and member not in paused):
                pytest.fail(f"{line}, while the owners are {owners}; see {self.events}")
            if event == "paused":
                paused.add(member)
            if event == "assigned":
                owners |= dict.fromkeys(words, member)
            else:
                owners = {
                    p: owner
                    for p, owner in owners.items()
                    if owner != member or (event == "revoked" and p not in words)
                }
            changes += [(member, event, p) for p in words]
        owned = {member: {p for p, owner in owners.items() if owner == member} for member in set(owners.values())}
        return owned, consumed, changes

    def changes(self):
        return self.replay()[2]

    def shares(self):
        return {member: len(partitions) for member, partitions in self.replay()[0].items()}

    def await_shares(self, **counts):
        """Waits until the members own so many partitions, and until each of these has delivered another record. Returns
        the partitions."""

        def shares():
            owned = self.replay()[0]
            return {member: len(partitions) for member, partitions in owned.items()} == counts and owned

        owned = kzlib.wait_for(f"the shares {counts}; see {self.events}", shares)
        before = self.replay()[1]
        kzlib.wait_for(
            f"new records; see {self.events}",
            lambda: {p for p, _ in self.replay()[1] - before} >= set().union(*owned.values()),
        )
        return owned

    def duplicates(self):
        return [record for record, count in self.replay()[1].items() if count > 1]

    def verify(self):
        """Stops the producers. The group must consume and commit every record."""
        for writer in self.writers:
            writer.stop()
            writer.check(self.bootstrap)
        written = {
            (f"{w.topic}:{p}", offset)
            for w in self.writers
            for p, records in w.acknowledged.items()
            for offset, _ in records
        }
        kzlib.wait_for(f"all records to be consumed; see {self.events}", lambda: written <= self.replay()[1].keys())
        kzlib.wait_for(
            "all offsets to be committed",
            lambda: [row["lag"] for row in self.describe()] == [0] * len({p for p, _ in written}),
        )

    def close(self):
        for process in self.members.values():
            process.kill()
            process.wait_for_exit()
        for writer in self.writers:
            writer.end.set()


@pytest.fixture
def new_group(kz, java_program, topic, tmp_path):
    """The group is named like the `topic` fixture, to which its members subscribe by default."""

    def program(client):
        return java_program("Member") if client == "java" else [sys.executable, PROGRAMS / "member.py"]

    with contextlib.ExitStack() as stack:
        yield client_cleanup.factory(
            lambda bootstrap, client: stack.enter_context(
                contextlib.closing(Group(kz, bootstrap, topic, program, client, tmp_path))
            )
        )


def explanation(kz, *arguments):
    return " ".join(kzlib.run(kz, "doctor", *arguments, check=1).stdout.split())


@pytest.mark.parametrize("client", CLIENTS)
@pytest.mark.parametrize("implementation", ["kz", "apache"])
def test_members_join_leave_and_crash(single_broker, new_group, implementation, client):
    group = new_group(single_broker(implementation, SHORT_SESSION_MS).bootstrap, client)
    group.add_topic(group.name, 6)
    group.start("a")
    group.await_shares(a=6)
    group.start("b")
    group.await_shares(a=3, b=3)
    group.start("c")
    group.await_shares(a=2, b=2, c=2)
    # The uniform assignor moves only what it must, and the other partitions are never revoked.
    assert collections.Counter(member for member, event, _ in group.changes() if event == "revoked") == {"a": 4, "b": 1}
    kzlib.wait_for(
        "a stable group",
        lambda: (
            [(g["type"], g["assignment_strategy"], g["state"]) for g in group.describe("--state")]
            == [("Consumer", "uniform", "Stable")]
        ),
    )
    group.leave("c")
    assert len(group.describe("--members")) == 2  # without waiting for the session timeout
    group.await_shares(a=3, b=3)
    assert not group.duplicates()
    group.crash("b")
    group.await_shares(a=6)
    group.verify()


@pytest.mark.parametrize("client", CLIENTS)
@pytest.mark.parametrize("implementation", ["kz", "apache"])
def test_static_members_with_a_regex_and_the_range_assignor(single_broker, new_group, implementation, client):
    group = new_group(single_broker(implementation, LONG_SESSION_MS).bootstrap, client)

    def start(member, instance, how=group.start):
        return how(member, f"^{group.name}-[xyz]", group_instance_id=instance, group_remote_assignor="range")

    for suffix in "xy":
        group.add_topic(f"{group.name}-{suffix}", 4)
    group.tool("topics", "--create", "--topic", f"{group.name}-other")
    start("a", "one")
    start("b", "two")
    owned = group.await_shares(a=4, b=4)
    assert sorted(sorted(p[-3:] for p in partitions) for partitions in owned.values()) == [
        ["x:0", "x:1", "y:0", "y:1"],
        ["x:2", "x:3", "y:2", "y:3"],
    ]

    assert "same group.instance.id" in start("twin", "two", group.rejection)

    seen = len(group.changes())
    group.leave("b")
    start("b2", "two")
    assert group.await_shares(a=4, b2=4) == {"a": owned["a"], "b2": owned["b"]}
    assert {member for member, _, _ in group.changes()[seen:]} == {"b", "b2"}

    group.add_topic(f"{group.name}-z", 2)
    group.await_shares(a=5, b2=5)
    group.verify()
    assert not group.duplicates()


@pytest.mark.parametrize("implementation", ["kz", "apache"])
def test_both_clients_in_one_group(single_broker, new_group, implementation):
    group = new_group(single_broker(implementation, SHORT_SESSION_MS).bootstrap, "librdkafka")
    group.add_topic(group.name, 2)
    group.start("j", client="java")
    group.start("r")
    group.await_shares(j=1, r=1)

    group.add_partitions(4)
    group.await_shares(j=2, r=2)

    listed = kzlib.java_tool(
        "4.4.0", "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand", "--bootstrap-server", group.bootstrap,
        "--timeout", 1000 * kzlib.LIMIT, "--describe", "--group", group.name, "--members", "--verbose", check=0,
    ).stdout  # fmt: skip
    header, *rows = map(str.split, listed.strip().splitlines())
    columns = "CLIENT-ID", "#PARTITIONS", "CURRENT-EPOCH", "TARGET-EPOCH"
    assert sorted([row[header.index(column)] for column in columns] for row in rows) == sorted(
        [m["client_id"], "2", *[str(m["member_epoch"])] * 2] for m in group.describe("--members")
    )

    # A member whose session has expired learns that it lost its partitions, and joins again.
    group.verify()
    for paused, other in "jr", "rj":
        group.pause(paused)
        kzlib.wait_for(f"{other} to take over", lambda: group.shares() == {other: 4})
        group.members[paused].kill(signal.SIGCONT)
        kzlib.wait_for(f"{paused} to rejoin", lambda: group.shares() == {"j": 2, "r": 2})
    assert collections.Counter(member for member, event, _ in group.changes() if event == "lost") == {"j": 2, "r": 2}

    group.tool("topics", "--delete", "--topic", group.name)
    kzlib.wait_for("the partitions to be revoked", lambda: not group.shares())
    assert not group.duplicates()


def test_a_group_with_members_keeps_its_protocol(single_broker, new_group):
    group = new_group(single_broker("kz", LONG_SESSION_MS).bootstrap, "librdkafka")
    group.add_topic(group.name, 2)
    group.start("old", protocol="classic")
    group.await_shares(old=2)
    for client in CLIENTS:
        assert "only an empty group" in group.rejection(f"early-{client}", client=client)
    group.leave("old")
    group.start("new")
    group.await_shares(new=2)
    assert "different group.protocol" in group.rejection("late", client="java", protocol="classic")
    group.verify()
    assert not group.duplicates()


@pytest.mark.parametrize("client", CLIENTS)
def test_coordinator_kills(kz, new_group, tmp_path, client):
    # The session must outlast a client's search for the new coordinator.
    with contextlib.closing(
        Cluster(kz, tmp_path, extra=settings(2 * SHORT_SESSION_MS) + "min.insync.replicas=2\n")
    ) as cluster:
        group = new_group(cluster.bootstrap, client)
        group.add_topic(group.name, 6, replicas=3)

        def epochs():
            return kzlib.wait_for(
                "the members", lambda: {m["client_id"]: m["member_epoch"] for m in group.describe("--members")}
            )

        def end_offsets():
            ends = {row["partition"]: row["log_end_offset"] for row in group.describe()}
            return len(ends) == 6 and all(ends.values()) and ends

        @contextlib.contextmanager
        def coordinator_killed():
            broker = cluster.brokers[
                kzlib.wait_for("the coordinator", lambda: group.describe("--state"))[0]["coordinator_id"]
            ]
            broker.kill()
            yield
            # The broker can register again only after its ZooKeeper session has expired.
            kzlib.wait_for("another coordinator", lambda: group.describe("--state")[0]["coordinator_id"] != broker.id)
            broker.start()
            for topic in group.name, "__consumer_offsets":
                cluster.wait_in_sync(topic)

        group.start("a")
        group.start("b")
        group.await_shares(a=3, b=3)
        before = group.changes(), epochs()
        with coordinator_killed():
            killed_at = kzlib.wait_for("a new coordinator and new leaders", end_offsets)
            kzlib.wait_for(
                "new commits",
                lambda: all(row["current_offset"] > killed_at[row["partition"]] for row in group.describe()),
            )
            assert (group.changes(), epochs()) == before  # a stable group does not rebalance

        group.start("c")
        kzlib.wait_for("c to join", lambda: "c" in epochs())
        with coordinator_killed():  # usually during the rebalance
            group.await_shares(a=2, b=2, c=2)

        group.crash("b")
        with coordinator_killed():  # the next coordinator must expire b's session
            group.await_shares(a=3, c=3)
        group.verify()


def test_the_protocol_is_off_in_a_mixed_cluster_and_offsets_are_kept(kz, new_group, tmp_path):
    extra = "offsets.topic.num.partitions=1\noffsets.topic.replication.factor=2\nauto.leader.rebalance.enable=false\n"
    with contextlib.closing(Cluster(kz, tmp_path, ("kz", "kz"), extra=extra)) as cluster:
        ours, other = cluster.brokers
        group = new_group(cluster.bootstrap, "librdkafka")
        group.add_topic(group.name, 2, replicas=2)
        group.writers[0].tolerate_fatal_from = cluster.apache

        def consume(member, protocol, group_type):
            group.start(member, protocol=protocol)
            group.await_shares(**{member: 2})
            assert group.describe("--state")[0]["type"] == group_type

        def start(broker):
            broker.start()
            for topic in group.name, "__consumer_offsets":
                cluster.wait_in_sync(topic)

        consume("first", "consumer", "Consumer")
        group.leave("first")
        other.stop()
        other.implementation = "3.9.1"
        start(other)
        kzlib.wait_for("the protocol to be withdrawn", lambda: "protocol is not available" in ours.process.output())
        assert "normal during a migration" in " ".join(kzlib.run(kz, "doctor", ours.process.log).stdout.split())
        assert "every broker is kz" in group.rejection("mixed")
        assert "off in this mixed cluster" in explanation(kz, ours.process.log)

        # Apache's broker becomes the coordinator. It advertises ConsumerGroupDescribe, but does not implement it.
        ours.stop()
        kzlib.wait_for(
            "Apache to load the offsets", lambda: [row["current_offset"] > 0 for row in group.describe()] == [True] * 2
        )
        assert "does not exist" in cluster.tool("consumer-groups", "--describe", "--group", "missing", check=1).stdout
        consume("second", "classic", "Classic")
        group.leave("second")

        start(ours)
        other.stop()
        other.implementation = "kz"
        start(other)
        kzlib.wait_for("the protocol to be offered", lambda: "protocol is now available" in ours.process.output())
        consume("third", "consumer", "Consumer")
        group.verify()
        assert not group.duplicates()


def test_doctor_explains_what_is_not_supported(kz, java_program, new_group, tmp_path):
    dev = kzlib.Dev(kz, tmp_path, properties="inter.broker.protocol.version=3.4\n").start()
    try:
        group = new_group(dev.bootstrap, "java")
        dev.create_topic(group.name)
        assert "at least 3.5" in group.rejection("early")
        assert "docs/migration.md" in explanation(kz, dev.data / "kz-dev.log")
        errors = kzlib.run(*java_program("OtherGroups"), dev.bootstrap, group.name, tmp_path / "state", check=0).stdout
        share, streams = errors.splitlines()
        assert "no share groups" in explanation(kz, share)
        assert "no streams groups" in explanation(kz, streams)
    finally:
        dev.stop()


def test_tools_and_console_on_apache(kz, single_broker, tmp_path):
    consumer_protocol.check_tools_and_console(kz, single_broker("apache", LONG_SESSION_MS).port, tmp_path)
