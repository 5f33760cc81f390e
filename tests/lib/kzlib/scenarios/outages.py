"""Plays an outage script on three brokers of either implementation, and records what clients get. Requires root.

A script is a list of steps, separated by semicolons. A target is a broker id, or `zk` for the ZooKeeper server.

    stop TARGETS       Shuts them down cleanly, one after the other.
    kill TARGETS       Kills the processes at once.
    poweroff TARGETS   Also kills the session watchdogs, and gives the next processes another boot id.
                       "kill 0 + poweroff 1" does both at once.
    start TARGETS      Starts them one after the other.
    backup TARGETS     Copies the data directories. The copy of a running server is like a snapshot of its disk.
    restore TARGETS    Replaces the data directories with those copies.
    empty BROKERS      Deletes the log directories.
    tail BROKERS       Removes the last write from each log, as if it had not been synced. It can be repeated.
    idle               Waits until the controller has handled all earlier steps, and the followers have caught up.
    check              Like `idle`. Then writes to every partition and commits offsets twice, and reads everything.
                       If all brokers run, it first accepts the loss of the partitions of which no replica has a log.

A failure does not wait for an election by kz's controller. Put `idle` before it if it should.

Every run begins with a check of a healthy cluster whose controller is broker 0. At its end, the remaining brokers are
started, and another check follows.

Fast failover makes the ISR shrink sooner than Apache's if brokers are killed one after the other. No script can show
that difference, because a failure is injected only after the sessions of the brokers that failed earlier have ended."""

import collections
import contextlib
import dataclasses
import itertools
import json
import os
import shutil
import signal
import time

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Broker, Cluster
from kzlib.scenarios import lossy_restart
from kzlib.system import ext4
from kzlib.zookeeper import zklib

BROKERS = (0, 1, 2)
OFFSETS = "__consumer_offsets"
# The topics have every possible assignment of one to three replicas, so that one run covers all roles of each broker.
ASSIGNMENTS = {
    **{f"t{count}": list(itertools.permutations(BROKERS, count)) for count in (1, 2, 3)},
    OFFSETS: [(0, 1, 2), (1, 2, 0), (2, 0, 1)],
}
WRITES_PER_CHECK = 2

SESSION_S = 3 * kzlib.SLOW  # also the default of kz's wait for more replicas
ELECTION_S = 1.9 * SESSION_S  # enough for one wait, but not for two
PATIENCE_S = 30 * kzlib.SLOW  # for what has no deadline of its own, such as a follower that catches up
CONFIG = f"""
zookeeper.session.timeout.ms={SESSION_S * 1000}
offsets.topic.num.partitions={len(ASSIGNMENTS[OFFSETS])}
auto.create.topics.enable=false
auto.leader.rebalance.enable=false
controlled.shutdown.max.retries=1
controlled.shutdown.retry.backoff.ms=50
replica.fetch.backoff.ms=100
log.cleaner.enable=false
log.index.size.max.bytes=4096
num.network.threads=1
num.io.threads=2
"""


@dataclasses.dataclass(frozen=True, order=True)
class AssignedPartition:
    topic: str
    index: int
    replicas: tuple

    def __str__(self):
        """For example t2[2,0], or offsets[0,1,2]."""
        return f"{self.topic.removeprefix('__consumer_')}[{','.join(map(str, self.replicas))}]"

    def group(self, write):
        """Returns a group whose offsets this partition stores. As 31 % 3 is 1, String.hashCode() % 3 is the sum of a
        short name's characters % 3."""
        return next(name for last in "abc" if sum((name := f"{write}{last}").encode()) % 3 == self.index)


PARTITIONS = [
    AssignedPartition(topic, index, replicas)
    for topic, assignment in ASSIGNMENTS.items()
    for index, replicas in enumerate(assignment)
]


@dataclasses.dataclass
class OutageOutcome:
    """Checks and writes are numbered from 0. A write is a record, or a committed offset."""

    offline: set = dataclasses.field(default_factory=set)  # (check, partition name), if one of its replicas was running
    acknowledged: set = dataclasses.field(default_factory=set)  # (write, partition name)
    lost: set = dataclasses.field(default_factory=set)  # acknowledged, but not returned in some check
    # One of the limits in docs/reference/restarts.md: the whole ISR was down under a running controller, which then
    # elected a leader without the report of some member, which was not back or was on Apache's broker. Apache's
    # controller waits for one member, which may be that one.
    excused_offline: set = dataclasses.field(default_factory=set)  # that member runs, and has not been in the ISR since
    # Also in excused_offline: a running ISR member has lost its log, which Apache's controller would elect.
    excused_lost: set = dataclasses.field(default_factory=set)  # the writes before that election


def record_value(write):
    return f"<write {write}>".encode()


class OutageRun:
    """A cluster for one script. The public methods other than play() and close() are the steps.

    implementations: "kz" or an Apache Kafka version for each broker.
    extra: lines added to every server.properties.
    jvm: additional JVM flags for Apache's brokers.
    election_s: how long kz's controller may take to elect the leaders, including its wait for more replicas.
    min_isr: min.insync.replicas of the topics that have at least that many replicas."""

    def __init__(
        self, kz, directory, implementations=("kz", "kz", "kz"), extra="", jvm=(), election_s=ELECTION_S, min_isr=1
    ):
        self.dir = directory
        self.min_isr = min_isr
        self.election_s = election_s
        self.zk = zklib.ZkServer(kz, directory / "zk", "forceSync=no\nmaxSessionTimeout=600000\n")
        self.zk_client = None
        self.cluster = Cluster(kz, directory, [], CONFIG + extra, zookeeper=self.zk.address)
        self.brokers = self.cluster.brokers = [Broker(self.cluster, i, implementations[i]) for i in BROKERS]
        for broker in self.brokers:
            broker.jvm = jvm
        self.running = set()
        self.unsynced = {i: [] for i in BROKERS}  # {segment: size} before each write since the broker's start
        self.failed_isrs = {}  # by partition; see OutageOutcome.excused_offline
        self.not_awaited = collections.defaultdict(set)  # the members of those that were absent at the election
        self.checks = self.writes = 0
        self.outcome = OutageOutcome()
        self.began = time.monotonic()

    def play(self, script):
        """Returns the OutageOutcome."""
        self._set_up()
        steps = [step.strip() for step in script.split(";")]
        for step in "check", *steps:
            self._play_step(step)
        if stopped := [str(i) for i in BROKERS if i not in self.running]:
            self._play_step(f"start {' '.join(stopped)}")
        if stopped or steps[-1] != "check":
            self._play_step("check")
        return self.outcome

    def close(self):
        self.cluster.close()
        if self.zk_client:
            self._disconnect()
        if self.zk.process:
            self.zk.kill()

    def start(self, *targets):
        for target in targets:
            if target == "zk":
                self.zk.start()
                self.zk_client = zklib.client(self.zk.address, timeout=60)
                continue
            broker = self.brokers[target]
            if broker.implementation != "kz":  # it would exit, and a service manager would start it again
                kzlib.wait_for("the old session to expire", lambda: not self.zk_client.exists(f"/brokers/ids/{target}"))
            if self.checks:
                self._states()
            broker.start(wait=False)
            if self.checks:  # kz's wait may end while a JVM starts
                kzlib.wait_for("the registration", lambda: self._states() and target in self._registered(), pause=0.2)
            broker.wait_ready()
            broker.wait_known()
            self.running.add(target)
            self.unsynced[target] = []

    def stop(self, *targets):
        for target in targets:
            if target == "zk":
                self._disconnect()
                self.zk.stop()
                continue
            self._settle(election_s=1)
            self.brokers[target].stop()
            self.running.remove(target)

    def fail(self, kill=(), poweroff=()):
        self._settle(election_s=1)
        targets = [*kill, *poweroff]
        if "zk" in targets:
            self._disconnect()
        for target in targets:  # none of them may see another one fail
            self._server(target).process.kill(signal.SIGSTOP)
        for target in targets:
            if target in poweroff and target != "zk" and self.brokers[target].implementation == "kz":
                os.kill(lossy_restart.watchdog(self.brokers[target]), signal.SIGKILL)
                self.brokers[target].launcher = ext4.after_reboot(self.dir)
            self._server(target).kill()
        self.running -= set(targets)

    def backup(self, *targets):
        for target in targets:
            server, copy = self._server(target), self.dir / f"backup-{target}"
            shutil.rmtree(copy, ignore_errors=True)
            server.process.kill(signal.SIGSTOP)
            shutil.copytree(server.data, copy)
            server.process.kill(signal.SIGCONT)

    def restore(self, *targets):
        for target in targets:
            self.empty(target)
            shutil.copytree(self.dir / f"backup-{target}", self._server(target).data, dirs_exist_ok=True)

    def empty(self, *targets):
        for server in map(self._server, targets):
            assert not server.process.alive()
            shutil.rmtree(server.data)
            server.data.mkdir()

    def tail(self, *targets):
        for target in targets:
            assert target not in self.running
            synced, written = self.unsynced[target].pop(), self._segment_sizes(target)
            assert synced != written, f"broker {target} has no unsynced write"
            for segment, size in written.items():
                os.truncate(segment, min(size, synced.get(segment, 0)))

    def idle(self):
        self._settle(self.election_s)

    def check(self):
        led = self._settle(self.election_s)
        if self.running == set(BROKERS) and any(not self._with_log(p) for p in PARTITIONS if p not in led):
            self.cluster.tool("leader-election", "--election-type", "unclean", "--lost-partitions", check=0)
            led = self._settle(self.election_s)
        states = self._states()
        self.outcome.excused_offline |= {
            (self.checks, str(p))
            for p in PARTITIONS
            if (isr := states[p][1] & self.running) and not isr & self._with_log(p) and self.running != set(BROKERS)
        }
        # Below min.insync.replicas, neither implementation accepts a write or advances the high watermark. Such a
        # partition only needs a leader. A later check reads its records.
        read_only = [p for p in led if len(self.running & set(p.replicas)) < self._min_isr_of(p.replicas)]
        served = [p for p in led if p not in read_only]
        for write in range(self.writes, self.writes + WRITES_PER_CHECK):
            for i in self.running:
                self.unsynced[i].append(self._segment_sizes(i))
            served = self._on_leaders(served, lambda *arguments: self._write(write, *arguments))
            self.outcome.acknowledged |= {(write, str(partition)) for partition in served}
        self.writes += WRITES_PER_CHECK
        served = self._on_leaders(served, self._read)
        for partition, found in served.items():
            missing = {(write, str(partition)) for write in range(self.writes) if write not in found}
            self.outcome.lost |= missing & self.outcome.acknowledged
        available = {*served, *read_only}
        offline = [str(p) for p in PARTITIONS if p not in available and self.running & set(p.replicas)]
        self.outcome.offline |= {(self.checks, name) for name in offline}
        self.outcome.excused_offline |= {
            (self.checks, str(p)) for p in PARTITIONS if self.not_awaited[p] & self.running
        }
        self._log(f"  check {self.checks}: {len(self.outcome.lost)} writes lost so far; offline: {' '.join(offline)}")
        assert self.checks > 0 or not (offline or self.outcome.lost), "the cluster does not work before the outage"
        if self.cluster.apache() == self.running == set(BROKERS):
            assert not offline, "Apache's cluster is too slow or broken, so its outcome would excuse kz"
        self.checks += 1

    def _play_step(self, step):
        self._log(step)
        actions = {
            verb: [target if target == "zk" else int(target) for target in targets]
            for verb, *targets in map(str.split, step.split("+"))
        }
        if actions.keys() <= {"kill", "poweroff"}:
            self.fail(**actions)
        else:
            ((verb, targets),) = actions.items()
            getattr(self, verb)(*targets)

    def _log(self, text):
        print(f"{time.monotonic() - self.began:6.1f} {text}")

    def _server(self, target):
        return self.zk if target == "zk" else self.brokers[target]

    def _min_isr_of(self, replicas):
        return min(self.min_isr, len(replicas))

    def _with_log(self, partition):
        name = f"{partition.topic}-{partition.index}"
        return {i for i in partition.replicas if (self.brokers[i].data / name).exists()}

    def _segment_sizes(self, broker_id):
        return {segment: segment.stat().st_size for segment in self.brokers[broker_id].data.glob("*/*.log")}

    def _set_up(self):
        self.start("zk", 0)
        for broker in self.brokers[1:]:
            broker.start(wait=False)
        for broker in self.brokers[1:]:
            broker.wait_ready()
        for broker in self.brokers[1:]:
            broker.wait_known()
        self.running = set(BROKERS)
        topics = [
            dict(
                Name=topic,
                NumPartitions=-1,
                ReplicationFactor=-1,
                Assignments=[dict(PartitionIndex=i, BrokerIds=replicas) for i, replicas in enumerate(assignment)],
                Configs=[dict(Name="min.insync.replicas", Value=str(self._min_isr_of(assignment[0])))],
            )
            for topic, assignment in ASSIGNMENTS.items()
        ]
        with contextlib.closing(kafkawire.Connection(self.brokers[0].port)) as connection:
            response = connection.ask("CreateTopics", 4, Topics=topics, timeoutMs=kzlib.LIMIT * 1000)
        assert not any(topic["ErrorCode"] for topic in response["Topics"]), response

    def _disconnect(self):
        self.zk_client.stop()
        self.zk_client.close()
        self.zk_client = None

    def _states(self):
        """Returns {partition: (leader, ISR)} from ZooKeeper."""
        reads = {
            p: self.zk_client.get_async(f"/brokers/topics/{p.topic}/partitions/{p.index}/state") for p in PARTITIONS
        }
        states = {partition: json.loads(read.get()[0]) for partition, read in reads.items()}
        states = {partition: (state["leader"], set(state["isr"])) for partition, state in states.items()}
        registered = self._registered()
        for partition, (leader, isr) in states.items():
            if len(isr) > 1 and registered and not isr & registered:
                self.failed_isrs[partition] = isr
            elif leader in registered:
                passed_over = self.failed_isrs.pop(partition, set()) - {leader}
                absent = passed_over - registered
                if absent or any(self.brokers[i].implementation != "kz" for i in passed_over):
                    self.outcome.excused_lost |= {(write, str(partition)) for write in range(self.writes)}
                self.not_awaited[partition] = (self.not_awaited[partition] | absent) - isr
        return states

    def _registered(self):
        return set(map(int, self.zk_client.get_children("/brokers/ids")))

    def _controller(self):
        """Returns the controller, once it has told all running brokers that only they are alive."""
        controller = json.loads(self.zk_client.get("/controller")[0])["brokerid"]
        for i in self.running:
            with contextlib.closing(kafkawire.Connection(self.brokers[i].port)) as connection:
                metadata = connection.ask("Metadata", 1, Topics=[])
            if metadata["ControllerId"] != controller or {b["NodeId"] for b in metadata["Brokers"]} != self.running:
                return None
        return self.brokers[controller]

    def _settle(self, election_s):
        """Waits until the ISRs consist of the running replicas, and returns the partitions that have a leader.

        A partition without a running ISR member stays offline. For the others, kz's controller has `election_s` to
        elect a leader. Apache's has much longer, so that a slow JVM does not lower the standard."""

        def find_controller():
            for i in self.running:
                self.brokers[i].process.assert_alive()
            return self._registered() == self.running and self._controller()

        def is_pending(partition, leader, isr):
            if leader != -1:
                return isr != self.running & set(partition.replicas)
            if controller.implementation == "kz" and not self.running & self._with_log(partition):
                return False
            return bool(isr & self.running) and time.monotonic() < election_deadline

        controller = kzlib.wait_for("the controller to know the running brokers", find_controller, pause=0.1)
        deadline = time.monotonic() + PATIENCE_S
        election_deadline = time.monotonic() + election_s if controller.implementation == "kz" else deadline
        previous = None
        while True:
            states = self._states()
            pending = {str(p): state for p, state in states.items() if is_pending(p, *state)}
            if states == previous and not pending:
                break
            if time.monotonic() > deadline:
                self._log(f"  not settled: {pending}")
                break
            previous = states
            time.sleep(0.2)
        return [partition for partition, (leader, _) in states.items() if leader in self.running]

    def _on_leaders(self, partitions, request):
        """Calls request(connection, partition) on each leader until it returns a true value. Returns {partition: value}
        without the partitions for which it never did."""
        results = {}
        deadline = time.monotonic() + PATIENCE_S
        while True:
            by_leader = collections.defaultdict(list)
            for partition, (leader, _) in self._states().items():
                if partition in partitions and partition not in results and leader in self.running:
                    by_leader[leader].append(partition)
            for leader, led in by_leader.items():
                with contextlib.closing(kafkawire.Connection(self.brokers[leader].port)) as connection:
                    results |= {partition: result for partition in led if (result := request(connection, partition))}
            if len(results) == len(partitions) or time.monotonic() > deadline:
                return results
            time.sleep(0.1)

    def _write(self, write, connection, partition):
        """Returns whether the write was acknowledged."""
        if partition.topic == OFFSETS:
            topics = [dict(Name="t1", Partitions=[dict(CommittedOffset=write)])]
            response = connection.ask("OffsetCommit", 3, GroupId=partition.group(write), Topics=topics)
            return response["Topics"][0]["Partitions"][0]["ErrorCode"] == 0
        records = kafkawire.batch((None, record_value(write), int(time.time() * 1000)))
        topics = [dict(Name=partition.topic, PartitionData=[dict(Index=partition.index, Records=records)])]
        response = connection.ask("Produce", 7, Acks=-1, TimeoutMs=5000, TopicData=topics)
        return response["Responses"][0]["PartitionResponses"][0]["ErrorCode"] == 0

    def _read(self, connection, partition):
        """Returns the writes that a consumer gets, or nothing after an error."""
        if partition.topic == OFFSETS:
            found = set()
            for write in range(self.writes):
                topics = [dict(Name="t1", PartitionIndexes=[0])]
                response = connection.ask("OffsetFetch", 3, GroupId=partition.group(write), Topics=topics)
                if response["ErrorCode"]:
                    return None
                if response["Topics"][0]["Partitions"][0]["CommittedOffset"] == write:
                    found.add(write)
            return found
        topics = [dict(Topic=partition.topic, Partitions=[dict(Partition=partition.index, PartitionMaxBytes=1 << 20)])]
        response = connection.ask("Fetch", 4, ReplicaId=-1, MaxBytes=1 << 20, Topics=topics)
        records = response["Responses"][0]["Partitions"][0]["Records"] or b""
        return {write for write in range(self.writes) if record_value(write) in records}


def play(kz, directory, script, **options):
    """Plays a script on a new cluster in `directory`, and returns the OutageOutcome. See OutageRun for the options."""
    print(f"== {directory}")
    with contextlib.closing(OutageRun(kz, directory, **options)) as run:
        return run.play(script)
