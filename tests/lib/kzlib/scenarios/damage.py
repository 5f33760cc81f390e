"""Seeded damage to many partitions of one broker, by a disk or an operator, while the broker is stopped or running.

One run damages all partitions at once, so it costs one start of the broker under test. The log directories of even
index lose their clean shutdown marker."""

import contextlib
import dataclasses
import os
import pathlib
import random
import re
import shutil
import struct
import time

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Broker, Cluster

PARTITIONS_PER_RUN = 100
LOG_DIRS = 10
TOPICS = {"plain": "delete", "compacted": "compact", "legacy": "delete"}  # with their cleanup policies
SEGMENTS, BATCHES_PER_SEGMENT = 4, 6
CHECKPOINTS = ["recovery-point", "log-start", "replication", "cleaner"]
CONFIG = (
    "log.cleaner.backoff.ms=200\nlog.cleaner.dedupe.buffer.size=2000000\nlog.retention.check.interval.ms=200\n"
    "log.initial.task.delay.ms=0\nlog.segment.delete.delay.ms=0\nlog.index.interval.bytes=200\nlog.segment.bytes=2000\n"
    "log.index.size.max.bytes=1200\nauto.leader.rebalance.enable=false\n"
)


def runs(default_count):
    """Returns (seed, number of partitions) for each run that KZ_DAMAGE=COUNT or KZ_DAMAGE=COUNT:FIRST_SEED selects."""
    count, _, first = os.environ.get("KZ_DAMAGE", str(default_count)).partition(":")
    starts = range(0, int(count), PARTITIONS_PER_RUN)
    return [(int(first or 0) + i, min(PARTITIONS_PER_RUN, int(count) - start)) for i, start in enumerate(starts)]


def segment_files(legacy):
    """Returns {base offset: bytes}, and {offset: bytes} for the batches with a record that nothing may remove. The
    value of that record is its offset in angle brackets."""
    files, tracked, offset, now = {}, {}, 0, int(time.time() * 1000) - 60_000
    for segment in range(SEGMENTS):
        base, batches = offset, []
        for _ in range(BATCHES_PER_SEGMENT):
            value = f"<{offset}>".encode().ljust(100, b".")
            if legacy:
                batch, count = kafkawire.message(1, value, now + offset), 1
            else:
                batch, count = kafkawire.batch((value, value, now + offset), (b"same", b"x", now + offset)), 2
            tracked[offset] = batch
            batches.append((offset, batch))
            offset += count
        if not legacy:  # an aborted transaction
            producer = dict(producer=1000 + segment, epoch=0)
            batches.append((offset, kafkawire.batch((b"k", b"x", now), sequence=0, attributes=0x10, **producer)))
            batches.append((offset + 1, kafkawire.batch((bytes(4), bytes(6), now), attributes=0x30, **producer)))
            offset += 2
        files[base] = b"".join(
            struct.pack(">q", at) + (batch[8:] if legacy else batch[8:12] + bytes(4) + batch[16:])
            for at, batch in batches
        )
    return files, tracked


@dataclasses.dataclass
class Partition:
    topic: str
    index: int
    directory: pathlib.Path
    tracked: dict
    rng: random.Random
    damage: list = dataclasses.field(default_factory=list)  # descriptions
    log_start: int = 0  # in a damaged checkpoint, which permits the deletion of earlier records
    intact: set = None  # the tracked records that the damage has left
    kept: set = None  # those of them that are on the disk at the end
    writable: bool = False
    rejected: bool = False  # Apache's broker would not start with it

    def checkpoint(self, name):
        """Returns the checkpoint file, this partition's offset in it, and the lines of the other partitions."""
        file, key = self.directory.parent / f"{name}-offset-checkpoint", f"{self.topic} {self.index} "
        lines = file.read_text().splitlines()[2:] if file.exists() else []
        offset = next((int(line.removeprefix(key)) for line in lines if line.startswith(key)), 0)
        return file, offset, [line for line in lines if not line.startswith(key)]

    def files(self, pattern):
        return sorted(self.directory.glob(pattern))

    def pick(self, pattern):
        files = self.files(pattern)
        if not files:
            raise FileNotFoundError(pattern)
        return self.rng.choice(files)

    def records_on_disk(self):
        data = b"".join(file.read_bytes() for file in self.files("**/*.log"))
        return {int(offset) for offset in re.findall(rb"<(\d+)>", data)}

    def find_intact(self):
        data = b"".join(file.read_bytes() for file in self.files("*.log"))
        self.intact = {
            offset
            for offset, batch in self.tracked.items()
            if (at := data.find(batch[16:])) >= 16 and data[at - 8 : at - 4] == batch[8:12]
            if batch[16] == 2 or data[at - 4 : at] == batch[12:16]  # the CRC of a legacy message
        }

    def suffer(self, kinds):
        kind = self.rng.choice(kinds)
        with contextlib.suppress(FileNotFoundError):  # earlier damage has removed the file
            self.damage.append(f"{kind.__name__}: {kind(self)}")


def overwrite(file, position, data):
    with file.open("r+b") as opened:
        opened.seek(position)
        opened.write(data)
    return f"{file.name} at {position}"


def flip(p, file, position):
    bit = p.rng.randrange(8)
    data = file.read_bytes()[position : position + 1]
    return data and f"{overwrite(file, position, bytes([data[0] ^ 1 << bit]))}, bit {bit}"


def flip_any_bit(p):
    file = p.pick(p.rng.choice(["*.log", "*index", "*.snapshot"]))
    return flip(p, file, p.rng.randrange(file.stat().st_size + 1))


def flip_header_bit(p):
    """In the base offset, the length, the leader epoch or the magic, which no checksum covers."""
    file = p.pick("*.log")
    data, starts = file.read_bytes(), [0]
    while starts[-1] + 12 < len(data):
        starts.append(starts[-1] + 12 + max(struct.unpack_from(">i", data, starts[-1] + 8)[0], 0))
    return flip(p, file, p.rng.choice(starts[:-1] or starts) + p.rng.choice([6, 7, *range(17)]))


def zero_block(p):
    file = p.pick("*.log")
    return overwrite(file, p.rng.randrange(file.stat().st_size + 1), bytes(p.rng.choice([16, 512])))


def fill_index(p):
    file = p.pick("*index")
    size = file.stat().st_size
    return overwrite(file, 0, p.rng.choice([bytes(size), bytes(size), b"\xff" * size, p.rng.randbytes(size)]))


def copy_other_index(p):
    suffix = p.rng.choice(["*.index", "*.timeindex"])
    source, target = p.pick(suffix), p.pick(suffix)
    target.write_bytes(source.read_bytes())
    return f"{source.name} to {target.name}"


def shorten(p):
    file = p.pick(p.rng.choice(["*.log", "0*"]))
    size = p.rng.choice([0, p.rng.randrange(file.stat().st_size + 1)])
    os.truncate(file, size)
    return f"{file.name} to {size}"


def delete_files(p):
    stem = p.pick("*.log").stem
    pattern = p.rng.choice(
        [f"{0:020}.*", f"{stem}.*", f"{stem}.log", "*index", "*.timeindex", "*.log", "*.snapshot", "[lp]*"]
    )
    for file in p.files(pattern):
        file.unlink()
    return pattern


def leave_backup(p):
    file = p.pick("0*")
    return shutil.copy(file, file.with_name(file.name + ".bak")).name


def garble_epochs(p):
    text = p.rng.choice(["", "0\n2\n0 0\n", "0\n1\n0 -1\n", f"0\n1\n0 {2**63 - 1}\n"])
    (p.directory / "leader-epoch-checkpoint").write_text(text)
    return repr(text)


def change_checkpoint(p):
    name, offset = p.rng.choice(CHECKPOINTS), p.rng.choice([-1, -(2**63), 0, 13, 1000, 2**63 - 1])
    file, _, others = p.checkpoint(name)
    lines = [*others, f"{p.topic} {p.index} {offset}"]
    file.write_text("".join(f"{line}\n" for line in [0, len(lines), *lines]))
    if name == "log-start":
        p.log_start = offset
    return f"{name} {offset}"


WHILE_RUNNING = [delete_files, delete_files, fill_index, flip_header_bit, leave_backup]
WHILE_STOPPED = [
    *WHILE_RUNNING, flip_any_bit, flip_header_bit, zero_block, copy_other_index, shorten, garble_epochs,
    change_checkpoint,
]  # fmt: skip


def create_partitions(cluster, seed, count):
    """Returns the partitions of the broker, which is stopped and has written their indexes."""
    [broker] = cluster.brokers
    for number, (topic, policy) in enumerate(TOPICS.items()):
        cluster.create_topic(topic, len(range(number, count, len(TOPICS))), 1, f"--config=cleanup.policy={policy}")
    broker.stop()

    partitions, contents = [], {topic: segment_files(topic == "legacy") for topic in TOPICS}
    for number in range(count):
        topic, index = list(TOPICS)[number % len(TOPICS)], number // len(TOPICS)
        [created] = cluster.dir.glob(f"broker-*/{topic}-{index}")
        directory = created.rename(broker.dirs[number % LOG_DIRS] / created.name)
        for file in directory.glob("0*"):
            file.unlink()
        files, tracked = contents[topic]
        for base, data in files.items():
            (directory / f"{base:020}.log").write_bytes(data)
        partitions.append(Partition(topic, index, directory, tracked, random.Random(f"{seed} {number}")))

    broker.extra = "log.cleaner.enable=false\n"
    broker.start().stop()
    broker.extra = ""
    return partitions


def by_topic(partitions, entry):
    return [(topic, [entry(p) for p in partitions if p.topic == topic]) for topic in TOPICS]


def use(broker, partitions):
    """Reads from every segment, searches by time, and appends until each log has rolled."""
    now = int(time.time() * 1000)
    with contextlib.closing(kafkawire.Connection(broker.port)) as connection:
        for offset in range(0, 70, 5):
            wanted = by_topic(partitions, lambda p: dict(Partition=p.index, FetchOffset=offset, PartitionMaxBytes=700))
            topics = [dict(Topic=topic, Partitions=entries) for topic, entries in wanted]
            connection.ask("Fetch", 11, ReplicaId=-1, MaxBytes=1 << 24, IsolationLevel=offset % 2, Topics=topics)

        wanted = by_topic(partitions, lambda p: dict(PartitionIndex=p.index, Timestamp=0))
        topics = [dict(Name=topic, Partitions=entries) for topic, entries in wanted]
        connection.ask("ListOffsets", 1, ReplicaId=-1, Topics=topics)

        batch = kafkawire.batch((b"same", bytes(900), now))
        wanted = by_topic(partitions, lambda p: dict(Index=p.index, Records=batch))
        topics = [dict(Name=topic, PartitionData=entries) for topic, entries in wanted]
        for _ in range(4):
            response = connection.ask("Produce", 7, Acks=1, TimeoutMs=kzlib.LONG_TIMEOUT_MS, TopicData=topics)
        errors = {
            (topic["Name"], result["Index"]): result["ErrorCode"]
            for topic in (response["Responses"] if response else [])
            for result in topic["PartitionResponses"]
        }
    for p in partitions:
        p.writable = errors.get((p.topic, p.index)) == 0 and not p.rejected


def wait_for_rest(cluster):
    """Waits until the brokers have neither changed a segment nor begun a repair for several rounds of their tasks."""

    def activity():
        files = {(file, file.stat().st_size) for file in cluster.dir.glob("broker-*/*/**/*.log*")}
        logs = "".join(broker.process.output() for broker in cluster.brokers)
        return files, len(re.findall("Beginning cleaning|Truncating|Deleting segment", logs))

    def at_rest():
        before = activity()
        time.sleep(1.5)
        return activity() == before

    kzlib.wait_for(f"the brokers in {cluster.dir} to come to rest", at_rest)


def wait_for_maintenance(cluster):
    """Waits until retention and compaction have both worked on a new, healthy topic."""
    [broker] = cluster.brokers
    # If the cleaner runs between two appends, the log ends up half dirty, and the default ratio requires more.
    configs = "cleanup.policy=compact,delete", "min.cleanable.dirty.ratio=0.01"
    cluster.create_topic("healthy", 1, 1, *(f"--config={config}" for config in configs))
    [directory] = cluster.dir.glob("broker-*/healthy-0")
    now = int(time.time() * 1000)
    with contextlib.closing(kafkawire.Connection(broker.port)) as connection:
        for key, timestamp in [(b"expired", 1), (b"same", now), (b"same", now), (b"active", now)]:
            data = [dict(Name="healthy", PartitionData=[dict(Records=kafkawire.batch((key, bytes(1500), timestamp)))])]
            connection.ask("Produce", 7, Acks=1, TimeoutMs=kzlib.LONG_TIMEOUT_MS, TopicData=data)

    def maintained():
        broker.process.assert_alive()
        data = b"".join(file.read_bytes() for file in directory.glob("*.log"))
        return b"expired" not in data and data.count(b"same") == 1

    kzlib.wait_for("retention and compaction of the healthy topic", maintained, kzlib.LIMIT + 30)  # kz waits 30 s


def add_follower(cluster, partitions):
    leader = cluster.brokers[0]
    cluster.brokers.append(Broker(cluster, 1))
    cluster.brokers[1].start()
    wanted = by_topic(partitions, lambda p: dict(PartitionIndex=p.index, Replicas=[0, 1]))
    with contextlib.closing(kafkawire.Connection(leader.port)) as connection:
        topics = [dict(Name=topic, Partitions=entries) for topic, entries in wanted]
        assert connection.ask("AlterPartitionReassignments", 0, TimeoutMs=60_000, Topics=topics)["ErrorCode"] == 0
    kzlib.wait_for("the new replicas", lambda: len(list(cluster.dir.glob("broker-1*/*-*/"))) >= len(partitions))


def withhold_rejected(cluster, partitions):
    """One partition that Apache's broker cannot load stops it, and would hide what it does with the others. Such
    partitions are moved away unchanged, and so count as kept."""
    trial = cluster.dir / "trial"
    for log_dir in cluster.brokers[0].dirs:
        shutil.copytree(log_dir, trial / log_dir.name)
    copies = {str(trial / p.directory.relative_to(cluster.dir)): p for p in partitions}
    lines = [
        f"{p.checkpoint('log-start')[1]} {p.checkpoint('recovery-point')[1]} {copy}\n" for copy, p in copies.items()
    ]
    classpath = kzlib.kafka_classpath(cluster.brokers[0].implementation)
    program = pathlib.Path(__file__).with_name("LoadLogs.java")
    failed = kzlib.run(*kzlib.Jvm.command("384M"), "-cp", classpath, program, input="".join(lines), check=0).stdout
    for p in map(copies.get, failed.splitlines()):
        p.directory, p.rejected = p.directory.rename(trial / p.directory.name), True


def exercise(cluster, partitions):
    [broker] = cluster.brokers
    broker.start()
    wait_for_maintenance(cluster)
    wait_for_rest(cluster)

    for p in partitions:
        if not p.damage or p.rng.random() < 0.2:
            before = p.records_on_disk()
            p.suffer(WHILE_RUNNING)
            p.damage.append("(while running)")
            p.intact -= before - p.records_on_disk()
    use(broker, partitions)
    if broker.implementation == "kz":
        add_follower(cluster, partitions)
    wait_for_rest(cluster)


def run(kz, directory, seed, count, implementation="kz"):
    """Returns the partitions after the run. kz must come to rest and stop cleanly. Apache's broker may fail."""
    directory.mkdir()
    with contextlib.closing(Cluster(kz, directory, ("kz",), CONFIG, log_dirs=LOG_DIRS)) as cluster:
        partitions = create_partitions(cluster, seed, count)
        broker = cluster.brokers[0]
        for log_dir in broker.dirs[::2]:
            (log_dir / ".kafka_cleanshutdown").unlink()
        for p in partitions:
            for _ in range(p.rng.choice([0, 1, 1, 2, 3])):
                p.suffer(WHILE_STOPPED)
            p.find_intact()

        broker.implementation = implementation
        if implementation == "kz":
            exercise(cluster, partitions)
            for stopping in reversed(cluster.brokers):
                stopping.process.assert_alive()
                stopping.stop()
                assert "was not closed cleanly" not in stopping.process.output()
        else:
            withhold_rejected(cluster, partitions)
            with contextlib.suppress(kzlib.ProcessExited, ConnectionError):
                exercise(cluster, partitions)

    for p in partitions:
        p.kept = p.intact & p.records_on_disk()
    return partitions


def describe(partition, problem):
    return f"{partition.directory}: {problem} after {partition.damage}"
