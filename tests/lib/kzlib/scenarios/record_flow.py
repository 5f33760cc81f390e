"""One property for every tool that moves records: what went in comes out, in each partition's order, with no more
duplicates than Apache's tool makes. Otherwise the tool says what is missing, and exits with a status other than 0.

Records that the cluster loses after acknowledging them, or after a complete send with acks=0, are exempt.

A cell of the matrix is a tool, a fault and some settings. The records are ascending numbers. kcat writes the input of
the tools that read, and reads the output of those that write. A fault strikes while the tool is held, by a response
that the broker withholds or by a full pipe, so no cell depends on timing."""

import contextlib
import dataclasses
import itertools
import os
import re
import signal
import subprocess
import threading
import time

import confluent_kafka
import pytest

import kzlib
from kzlib.kafka import kafkawire

LONG = kzlib.LONG_TIMEOUT_MS
LONGEST_DELAY_MS = 600_000  # that a fault rule accepts
TERMINATED = 128 + signal.SIGTERM
WRITTEN = 40_000  # the records that a tool writes; they need many requests
WAVE = 24_000  # the records that a tool reads before a fault; they need several fetches, and exceed a pipe
READ = 3 * WAVE  # the records that a tool reads in all
DIGITS = 100  # of a value, except those that a tool generates
PIPE_RECORDS = 65536 // DIGITS + 1
REQUEST_RECORDS = 2 * 16384 // 9  # one batch of the shortest records for each partition


@dataclasses.dataclass(frozen=True)
class RecordTool:
    """In `command`, {d} is the directory of the test, {b} the brokers and {config} the client's properties."""

    command: str
    apache: str = ""  # the main class of Apache's tool
    reports: str = ""  # a pattern for its message about missing records
    flushes: bool = False  # after SIGTERM, it sends the records that it has accepted
    group: bool = False  # it commits offsets
    ends: bool = False  # a reader that exits by itself


MIRROR_MAKER = RecordTool(
    "kafka-mirror-maker.sh --consumer.config {source} --producer.config {target} --include t "
    "--offset.commit.interval.ms {interval}",
    "kafka.tools.MirrorMaker",
    reports="Error when sending message",
    group=True,
)
WRITERS = {
    "console-producer": RecordTool(
        "kafka-console-producer.sh --bootstrap-server {b} --topic t --producer.config {config}",
        "kafka.tools.ConsoleProducer",
        reports="Error when sending message|may not have been delivered",
        flushes=True,
    ),
    "produce": RecordTool("produce t -b {b} --command-config {config}", reports="records stored: "),
    "producer-perf-test": RecordTool(
        "producer-perf-test --topic t --num-records {count} --payload-monotonic --throughput -1 "
        "--producer.config {config}",
        reports="Exception|stopped after",
    ),
    "verifiable-producer": RecordTool(
        "verifiable-producer --bootstrap-server {b} --topic t --max-messages {count} --producer.config {config}",
        reports="producer_send_error",
        flushes=True,
    ),
    "set-aside": RecordTool(
        "set-aside {d}/t-0/set-aside-tail-0-{count} --replay -b {b} --command-config {config}",
        reports="records stored: ",
    ),
    "mirror-maker": MIRROR_MAKER,
}
READERS = {
    "console-consumer": RecordTool(
        "kafka-console-consumer.sh --bootstrap-server {b} --topic t --consumer.config {config}",
        "org.apache.kafka.tools.consumer.ConsoleConsumer",
        group=True,
    ),
    "consume": RecordTool("consume t -b {b} --command-config {config}", ends=True),
    "consume-f": RecordTool("consume t -f -b {b} --command-config {config}", reports="truncated|created again"),
    "consume-g": RecordTool("consume t -g g -b {b} --command-config {config}", group=True, ends=True),
    "consume-g-f": RecordTool("consume t -g g -f -b {b} --command-config {config}", group=True),
    "verifiable-consumer": RecordTool(
        "verifiable-consumer --bootstrap-server {b} --topic t --group-id g --verbose --assignment-strategy {assignor} "
        "--consumer.config {config}",
        "org.apache.kafka.tools.VerifiableConsumer",
        group=True,
    ),
    "consumer-perf-test": RecordTool(
        f"consumer-perf-test --bootstrap-server {{b}} --topic t --group g --messages {READ} --timeout {LONG} "
        "--consumer.config {config}",
        group=True,
    ),
    "mirror-maker": MIRROR_MAKER,
}
ASSIGNORS = {
    "range": "RangeAssignor",
    "roundrobin": "RoundRobinAssignor",
    "sticky": "StickyAssignor",
    "cooperative": "CooperativeStickyAssignor",
}


def lines(numbers):
    return "".join(f"{n:0{DIGITS}}\n" for n in numbers)


def check_records(sequences, expected, duplicates_max=0):
    """Asserts that the `sequences` have the `expected` numbers. Each sequence is from one partition and one run."""
    for sequence in sequences:
        first_copies = list(dict.fromkeys(sequence))
        overtaken = [(a, b) for a, b in itertools.pairwise(first_copies) if a > b]
        assert not overtaken, f"out of order: {overtaken[:5]}"

    found = list(itertools.chain(*sequences))
    missing = sorted(set(expected) - set(found))
    duplicates = len(found) - len(set(found))
    assert not missing, f"{len(missing)} records are missing, from {missing[0]} to {missing[-1]}"
    assert duplicates <= duplicates_max, f"{duplicates} duplicates"


class FlowCluster:
    """A cluster with the topic t. Broker 1 leads its two partitions and coordinates the groups. Broker 0 stays up."""

    def __init__(self, start_dev):
        config = {
            "auto.create.topics.enable": False,
            "offsets.topic.num.partitions": 1,
            "unclean.leader.election.enable": True,
            "zookeeper.session.timeout.ms": 40000,
        }
        self.dev = start_dev(brokers=3, config=config)
        self.bootstrap = self.dev.brokers[0]
        self.create("__consumer_offsets", "1:0")
        self.create()

    def create(self, topic="t", replicas="1:2,1:2"):
        self.dev.run("topics", "create", topic, "--replica-assignment", replicas)
        self.dev.wait_until_stable()

    def recreate(self):
        self.dev.run("topics", "delete", "t")
        self.create()

    def elect_follower(self):
        """Ends an unclean election that began with stop(2)."""
        self.dev.kill(1)
        self.dev.start(2)
        self.dev.wait_until_stable()

    def kcat(self, options, text=None):
        return kzlib.run("kcat", "-b", self.bootstrap, "-t", "t", *options.split(), input=text, check=0).stdout

    def write(self, numbers):
        """Writes the even numbers to partition 0, and the odd ones to partition 1. The keys 0 and 1 hash to the same
        partitions in the target of mirror maker."""
        for p in 0, 1:
            options = f"-P -p {p} -k {p} -X batch.size=100000 -X enable.idempotence=true"
            self.kcat(options, lines(n for n in numbers if n % 2 == p))

    def read(self, start="beginning"):
        """Returns the numbers in each partition."""
        out = self.kcat(rf"-C -o {start} -e -q -f %p%s\n -X fetch.wait.max.ms=10").split()
        return [[int(line[1:]) for line in out if line[0] == p] for p in "01"]

    def committed(self):
        """Returns the sum of the offsets of the group g."""
        consumer = confluent_kafka.Consumer({"bootstrap.servers": self.bootstrap, "group.id": "g"})
        partitions = [confluent_kafka.TopicPartition("t", p) for p in (0, 1)]
        return sum(max(p.offset, 0) for p in consumer.committed(partitions, kzlib.LIMIT))

    def wait_for_follower(self):
        """A broker that restarts has all acknowledged records when it is in sync again."""
        self.dev.restart(2)

    def hold(self, api, delay_ms=LONGEST_DELAY_MS):
        """Lets two requests of the tool pass, and withholds the response to the third. Returns the rule."""
        self.dev.fault(api, delay_ms=1, times=2)
        return self.dev.fault(api, delay_ms=delay_ms, times=1)


class Flow:
    """The clusters and processes of one cell."""

    def __init__(self, kz, start_dev, directory, name, apache):
        self.kz, self.dir, self.name, self.tool, self.apache = kz, directory, name, self.TOOLS[name], apache
        self.cluster = FlowCluster(start_dev)
        self.other = FlowCluster(start_dev) if self.tool is MIRROR_MAKER else None  # it has no faults
        self.processes = []

    def properties(self, cluster, settings):
        path = self.dir / f"{len(list(self.dir.glob('*.properties')))}.properties"
        common = {"bootstrap.servers": cluster.bootstrap, "request.timeout.ms": LONG}
        path.write_text("".join(f"{key}={value}\n" for key, value in (common | settings).items()))
        return path

    def launch(self, stdin, stdout, **fields):
        name, *args = (
            word.format(d=self.dir, b=self.cluster.bootstrap, **fields) for word in self.tool.command.split()
        )
        program = kzlib.java_command("3.9.1", self.tool.apache) if self.apache else [self.kz, name]
        with open(self.dir / "log", "ab") as log:
            process = subprocess.Popen(
                [*program, *args],
                stdin=stdin,
                stdout=stdout or log,
                stderr=log,
                env=os.environ | {"KZ_STRICT_EXIT": "1"},  # the script names then have the status of `kz COMMAND`
            )
        self.processes.append(process)
        return process

    def log(self):
        return (self.dir / "log").read_text(errors="replace")

    def reported(self):
        return bool(self.tool.reports and re.search(self.tool.reports, self.log()))

    @contextlib.contextmanager
    def frozen(self):
        """Keeps the tool from seeing the intermediate states of a fault."""
        process = self.processes[-1]
        kzlib.freeze(process.pid)
        yield
        process.send_signal(signal.SIGCONT)

    def close(self):
        for process in self.processes:
            process.kill()
            process.wait()
        if self.processes:
            print(self.log()[-3000:])


# ---- tools that write ----


class WriterFlow(Flow):
    """Each fault is a method that runs the tool and checks the result."""

    VERB, TOOLS = "write", WRITERS

    def prepare(self, acks="all"):
        self.acks = acks
        # With acks=0, the records must exceed the buffers of a socket.
        self.numbers = range(WRITTEN if acks != "0" else 4 * WRITTEN)
        self.settings = {"acks": acks}
        if acks == "1":
            self.settings["max.in.flight.requests.per.connection"] = 1  # a retry may otherwise change the order
        (self.dir / "input").write_text(lines(self.numbers).rstrip())
        if self.other:
            self.numbers = range(0, 2 * len(self.numbers), 2)  # one partition, so that the commit is one offset
            self.other.write(self.numbers)
        if self.name == "set-aside":
            self.numbers = range(WRITTEN // 20)
            self.save(self.dir / "t-0" / f"set-aside-tail-0-{len(self.numbers)}")

    def save(self, directory):
        directory.mkdir(parents=True)
        records = ((None, lines([n]).encode(), int(time.time() * 1000)) for n in self.numbers)
        (directory / f"{0:020}.log").write_bytes(kafkawire.batch(*records))

    def start(self, stdin=None, stdout=None):
        config = self.properties(self.cluster, self.settings)
        source = self.other and self.properties(self.other, {"group.id": "g", "auto.offset.reset": "earliest"})
        with open(self.dir / "input") as file:
            fields = dict(config=config, count=len(self.numbers), source=source, target=config, interval=100)
            return self.launch(stdin or file, stdout, **fields)

    def succeeded(self):
        """Waits until the tool has finished. Mirror maker has finished when it has committed all offsets."""
        process = self.processes[-1]
        if not self.other:
            return process.wait(kzlib.LIMIT) == 0
        self.other.dev.wait_for_group("g", members=1, lag=0)
        process.terminate()
        return process.wait(kzlib.LIMIT) == TERMINATED

    def check(self, expected, duplicates_max=0):
        """With acks other than all, the last records become visible only after the tool has ended."""

        def passes():
            check_records(self.cluster.read(), expected, duplicates_max)
            return True

        if self.acks == "all":
            passes()
        else:
            kzlib.wait_for("the records", passes, pause=0.1)

    def check_complete(self):
        assert self.succeeded()
        self.check(self.numbers)

    def check_after_fault(self, exempt=()):
        """Without idempotence, the retry of the request that was held repeats its records."""
        succeeded = self.succeeded()
        assert succeeded or self.reported(), "the tool failed without a report"
        expected = set(self.numbers) - set(exempt) if succeeded and self.acks != "0" else ()
        self.check(expected, REQUEST_RECORDS if self.acks == "1" else 0)

    def start_and_hold(self, **delay):
        rule = self.cluster.hold("produce", **delay)
        process = self.start()
        rule.wait()
        return process

    def slow_broker(self):
        self.start_and_hold(delay_ms=1000)
        self.check_complete()

    def slow_pipe(self):
        """The pieces of the input end in the middle of a line, and so does the input."""
        with self.start(stdin=subprocess.PIPE).stdin as pipe, open(self.dir / "input", "rb") as file:
            while piece := file.read(40_009):
                pipe.write(piece)
                pipe.flush()
                time.sleep(0.002)
        self.check_complete()

    def full_disk(self):
        with open("/dev/full", "w") as full:
            self.start(stdout=full)
        assert not self.succeeded() and "No space left" in self.log()

    def rejection(self):
        self.cluster.dev.fault("produce", delay_ms=1, times=2)
        self.cluster.dev.fault("produce", error="INVALID_RECORD", times=1)
        assert self.start().wait(kzlib.LIMIT) != 0 and self.reported()
        if self.other:
            self.start()
            assert self.succeeded()
            self.check(self.numbers, duplicates_max=len(self.numbers))

    def sigterm(self):
        process = self.start_and_hold(delay_ms=1000)
        process.terminate()
        status = process.wait(kzlib.LIMIT)
        if self.other:
            self.check(self.numbers[: self.other.committed()])
        elif status == 0:
            self.check(self.numbers)
        elif self.tool.flushes and not self.reported():
            self.check(range(max(itertools.chain(*self.cluster.read()), default=0)))
        else:
            self.check(())

    def leader_kill(self):
        self.start_and_hold()
        with self.frozen():
            self.cluster.wait_for_follower()
            self.cluster.dev.kill(1)
        self.check_after_fault()

    def unclean_election(self):
        self.cluster.dev.stop(2)
        self.start_and_hold()
        with self.frozen():
            acknowledged = self.cluster.read()
            self.cluster.elect_follower()
        self.check_after_fault(itertools.chain(*acknowledged))

    def recreated_topic(self):
        self.start_and_hold()
        with self.frozen():
            self.cluster.wait_for_follower()
            acknowledged = self.cluster.read()
            self.cluster.recreate()
            self.cluster.dev.kill(1)  # ends the request that is held
        self.check_after_fault(itertools.chain(*acknowledged))


# ---- tools that read ----


class PipeOutput:
    """The output of one run of a reader. The pipe stays full until drain() is called."""

    VALUE = re.compile(rb'(?:^|"value":")(\d{%d})(?:$|")' % DIGITS, re.MULTILINE)

    def __init__(self, process):
        self.process = process
        self.numbers = []
        self.last_lines = self.unfinished = b""
        self.thread = None

    def sip(self, size=4096):
        """Reads once. Returns False at the end of the output."""
        piece = os.read(self.process.stdout.fileno(), size)
        complete, _, self.unfinished = (self.unfinished + piece).rpartition(b"\n")
        self.numbers += map(int, self.VALUE.findall(complete))
        self.last_lines = complete or self.last_lines
        return bool(piece)

    def drain(self, pause=0.0):
        def read_all():
            while self.sip(65536):
                time.sleep(pause)

        if not self.thread and not self.process.stdout.closed:
            self.thread = threading.Thread(target=read_all, daemon=True)
            self.thread.start()

    def finish(self):
        self.drain()
        status = self.process.wait(kzlib.LIMIT)
        if self.thread:
            self.thread.join()
        return status


class ReaderFlow(Flow):
    """Each fault is a method that starts the tool. finish() then checks the result."""

    VERB, TOOLS = "read", READERS

    def prepare(self, assignor="range"):
        self.assignor = "org.apache.kafka.clients.consumer." + ASSIGNORS[assignor]
        self.prints = not self.other and self.name != "consumer-perf-test"
        self.outputs = []
        self.count = 0
        self.write(WAVE)

    def write(self, count):
        self.cluster.write(range(self.count, self.count + count))
        self.count += count

    def start(self, stdout=subprocess.PIPE, commit_interval_ms=10 * LONG):
        """By default, the commits at a rebalance and at the exit must suffice."""
        if self.name == "consumer-perf-test":
            commit_interval_ms = 100  # it shows no other progress
        settings = {
            "group.id": "g",
            "auto.offset.reset": "earliest",
            "partition.assignment.strategy": self.assignor,
            "heartbeat.interval.ms": 100,
            "max.partition.fetch.bytes": 200_000,
            "fetch.max.wait.ms": 100,
            "auto.commit.interval.ms": commit_interval_ms,
        }
        config = self.properties(self.cluster, settings)
        target = self.other and self.properties(self.other, {})
        fields = dict(config=config, assignor=self.assignor, source=config, target=target, interval=commit_interval_ms)
        process = self.launch(subprocess.DEVNULL, stdout, **fields)
        if process.stdout:
            self.outputs.append(PipeOutput(process))
        return process

    def start_and_block(self):
        """Returns when the first records have come out. A tool that prints them then waits for its pipe."""
        process = self.start()
        if self.prints:
            while not self.outputs[-1].numbers:
                assert self.outputs[-1].sip(), "the tool ended without a record"
        else:
            self.catch_up()
        return process

    def sequences(self, start="beginning"):
        """Returns the numbers by run and partition. With a `start` of -1, it may return only the last ones."""
        if self.other:
            return self.other.read(start)
        return [[n for n in output.numbers if n % 2 == p] for output in self.outputs for p in (0, 1)]

    def expected(self):
        return set(range(self.count))

    def catch_up(self):
        """Waits until the last record of each partition has come out, or the tool has ended."""
        for output in self.outputs:
            output.drain()
        if self.tool.ends:
            running = [output for output in self.outputs if output.process.returncode is None]
            assert all(output.finish() == 0 for output in running)
        elif self.name == "consumer-perf-test":
            self.cluster.dev.wait_for_group("g", lag=0)
        else:
            last = {self.count - 2, self.count - 1}
            kzlib.wait_for(
                f"the records {last}",
                lambda: self.reported_and_failed() or last <= set(itertools.chain(*self.sequences(start=-1))),
                pause=0.1,
            )

    def reported_and_failed(self):
        return self.processes[-1].poll() not in (None, 0) and self.reported()

    def stop(self):
        """Ends the members in turn, so that no last commit meets a rebalance."""
        running = [output for output in self.outputs if output.process.returncode is None]
        for output in running:
            output.process.terminate()
            output.finish()
            if output is not running[-1]:
                self.cluster.dev.wait_for_group("g", members=1)

    def finish(self):
        """Checks the output. For a group, a second run must then continue exactly where the first has ended."""
        self.catch_up()
        if self.name == "consumer-perf-test":
            return self.finish_count()
        if self.reported_and_failed():
            return check_records(self.sequences(), ())

        self.stop()
        check_records(self.sequences(), self.expected())
        if self.tool.group:
            self.write(READ - self.count)
            self.start()
            self.catch_up()
            self.stop()
            check_records(self.sequences(), self.expected())

    def finish_count(self):
        """consumer-perf-test only counts. It ends too early if it repeats a record, and fails if it skips one."""
        self.write(READ - self.count)
        assert self.outputs[-1].finish() == 0 and f", {READ}, ".encode() in self.outputs[-1].last_lines
        self.cluster.dev.wait_for_group("g", lag=0)

    def slow_pipe(self):
        self.start_and_block()
        self.outputs[0].drain(pause=0.02)
        self.finish()

    def closed_pipe(self):
        """A group loses only the records that were in the pipe. Without a group, `| head` is not a failure."""
        process = self.start_and_block()
        process.stdout.close()
        status = process.wait(kzlib.LIMIT)
        if self.tool.group:
            assert status != 0
            self.start()
            self.catch_up()
            self.stop()
            assert len(self.expected() - set(itertools.chain(*self.sequences()))) <= PIPE_RECORDS

    def full_disk(self):
        if self.name == "consumer-perf-test":
            self.write(READ - self.count)
        with open("/dev/full", "w") as full:
            assert self.start(stdout=full).wait(kzlib.LIMIT) != 0
        assert re.search("No space left|Unable to write", self.log())
        if self.prints:
            self.start()
            self.finish()

    def sigterm(self):
        self.start_and_block()
        self.stop()
        assert self.processes[0].returncode in (TERMINATED, -signal.SIGTERM)
        if self.tool.group:
            self.start()
            self.finish()

    def rebalance(self):
        """A second member joins while the first has records that it has not written or not committed."""
        self.start_and_block()
        self.start()
        kzlib.wait_for(
            "the first member to learn of the rebalance",
            lambda: any(r["error"] for r in self.cluster.dev.requests("heartbeat")),
        )
        self.catch_up()
        if not self.tool.ends:
            self.cluster.dev.wait_for_group("g", members=2)
            self.write(WAVE)
        self.finish()

    def leader_kill(self):
        rule = self.cluster.hold("fetch")
        self.start()
        self.outputs[0].drain()
        rule.wait()
        self.cluster.dev.kill(1)
        self.finish()

    def unclean_election(self):
        """The new leader's log lacks records that the tool has read, and has already grown beyond its position."""
        self.cluster.dev.stop(2)
        self.write(100)
        self.start()
        self.catch_up()
        with self.frozen():
            self.cluster.elect_follower()
            self.write(200)
        self.finish()

    def recreated_topic(self):
        """The new topic is shorter than the tool's position, and grows beyond it before the second run."""
        self.start(commit_interval_ms=100)
        self.catch_up()
        if self.tool.group:
            self.cluster.dev.wait_for_group("g", lag=0)
        with self.frozen():
            self.cluster.recreate()
            self.write(100)
        self.finish()


# ---- the matrix ----


def cells(flow, names, faults, **variants):
    """Returns the test parameters for each tool, fault and value of the one setting in `variants`."""
    settings = [{key: value} for key, values in variants.items() for value in values.split()] or [{}]
    return [
        pytest.param(flow, name, fault, setting, id="-".join([flow.VERB, name, fault, *setting.values()]))
        for name in names.split()
        for fault in faults.split()
        for setting in settings
    ]


def run_cell(kz, start_dev, directory, flow_class, name, fault, settings, apache=False):
    with contextlib.closing(flow_class(kz, start_dev, directory, name, apache)) as flow:
        flow.prepare(**settings)
        getattr(flow, fault)()
