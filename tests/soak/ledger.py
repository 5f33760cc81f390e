"""The soak test's oracle for faults that destroy data: if any replica still has an acknowledged record, the cluster
must keep it.

The ledger reads all disks before and after such a fault. It excuses exactly the records whose last copy the fault
destroyed."""

import collections
import contextlib
import random
import struct
import threading
import time

import kzlib
from kzlib.kafka import kafkawire

Topic = collections.namedtuple("Topic", "assignment min_isr synced")
TOPICS = {
    "three-replicas": Topic("0:1:2,1:2:0", min_isr=2, synced=False),
    "two-replicas": Topic("1:0,2:1,0:2", min_isr=1, synced=False),
    "one-replica": Topic("2", min_isr=1, synced=False),
    "synced": Topic("2:0:1", min_isr=2, synced=True),
}
SEGMENT_BYTES = 100_000
SMALL, LARGE = range(500), range(5000, 10_000)  # sizes of values in bytes
UNCHANGED_FROM = 16  # a broker sets the base offset and the leader epoch, which precede this position in a batch


class LedgerPartition:
    """Writes one batch at a time with acks=all. No batch is sent twice, so its bytes identify it on any disk."""

    def __init__(self, hosts, topic, index, pause):
        self.hosts, self.topic, self.index, self.pause = hosts, topic, index, pause
        self.name = f"{topic}-{index}"
        self.numbers = {}  # of the batches that were sent, by their bytes
        self.acknowledged = {}  # offsets by number
        self.excused = set()
        self.sizes = SMALL
        self.end = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def connect_to_leader(self):
        metadata = random.choice(self.hosts).ask(
            "Metadata", 4, Topics=[dict(Name=self.topic)], AllowAutoTopicCreation=False
        )
        (leader,) = (
            p["LeaderId"]
            for p in metadata["Topics"][0]["Partitions"]
            if p["PartitionIndex"] == self.index and p["LeaderId"] >= 0
        )
        return contextlib.closing(self.hosts[leader].connect())

    def run(self):
        while not self.end.wait(self.pause):
            # TypeError: the broker closed the connection. ValueError: the partition has no leader.
            with contextlib.suppress(OSError, TypeError, ValueError), self.connect_to_leader() as connection:
                while self.produce(connection) and not self.end.wait(self.pause):
                    pass

    def produce(self, connection):
        number = len(self.numbers)
        batch = kafkawire.batch(
            (None, (b"%d" % number).ljust(random.choice(self.sizes), b"."), int(time.time() * 1000))
        )
        self.numbers[batch[UNCHANGED_FROM:]] = number
        response = connection.ask(
            "Produce",
            7,
            Acks=-1,
            TimeoutMs=5000,
            TopicData=[dict(Name=self.topic, PartitionData=[dict(Index=self.index, Records=batch)])],
        )["Responses"][0]["PartitionResponses"][0]
        if response["ErrorCode"] == 0:
            self.acknowledged[number] = response["BaseOffset"]
        return response["ErrorCode"] == 0

    def parse(self, data, first_offset=0):
        """Returns the numbers of the batches in `data`, up to the first one that is incomplete, corrupt or not at the
        next offset."""
        numbers, position = [], 0
        while position + UNCHANGED_FROM <= len(data):
            offset, size = struct.unpack_from(">qi", data, position)
            end = position + 12 + size
            number = self.numbers.get(data[position + UNCHANGED_FROM : end])
            if number is None or offset != first_offset + len(numbers):
                break
            numbers.append(number)
            position = end
        return numbers

    def copies(self):
        """Counts the disks that have each batch. A batch after a hole does not count, because a log cannot continue
        there."""
        return collections.Counter(number for host in self.hosts for number in self.parse(host.log(self.name)))

    def consume(self):
        """Returns the numbers that a consumer reads, in the order of their offsets."""
        numbers = []
        with self.connect_to_leader() as connection:
            while True:
                response = connection.ask(
                    "Fetch",
                    5,
                    ReplicaId=-1,
                    Topics=[
                        dict(
                            Topic=self.topic,
                            Partitions=[
                                dict(Partition=self.index, FetchOffset=len(numbers), PartitionMaxBytes=1 << 20)
                            ],
                        )
                    ],
                )["Responses"][0]["Partitions"][0]
                more = self.parse(response["Records"] or b"", len(numbers))
                if not more:
                    return numbers
                numbers += more

    def check(self):
        """Waits until a consumer reads every acknowledged record at its offset. A new leader's high watermark takes a
        moment to advance."""
        required = {
            (offset, number) for number, offset in self.acknowledged.copy().items() if number not in self.excused
        }

        def complete():
            numbers = self.consume()
            lost = sorted(required.difference(enumerate(numbers)))
            assert not lost, (
                f"{len(lost)} of {len(required)} lost, at offsets {lost[0][0]} to {lost[-1][0]}; "
                f"a consumer reads {len(numbers)}"
            )
            # A request that timed out may arrive after later ones, so only the acknowledged records have an order.
            assert len(numbers) == len(set(numbers)), "a record is stored twice"
            return True

        kzlib.wait_for(f"the acknowledged records of {self.name}", complete, pause=0.5)


class Ledger:
    """Creates TOPICS with create_topic(name, options...), and writes to each partition every `pause` seconds."""

    def __init__(self, hosts, create_topic, pause):
        self.partitions = []
        for name, topic in TOPICS.items():
            create_topic(
                name, "--replica-assignment", topic.assignment, "--config", f"min.insync.replicas={topic.min_isr}",
                "--config", f"segment.bytes={SEGMENT_BYTES}",
                *(["--config", "flush.messages=1"] if topic.synced else []),
            )  # fmt: skip
            self.partitions += [
                LedgerPartition(hosts, name, index, pause) for index in range(topic.assignment.count(",") + 1)
            ]
        self.endangered = 0  # how often an acknowledged record lost a copy, but not its last one

    @contextlib.contextmanager
    def destroying_data(self):
        """Wraps a change to the disk of a broker that is down."""
        before = [p.copies() for p in self.partitions]
        yield
        for p, had in zip(self.partitions, before):
            has = p.copies()
            p.excused |= had.keys() - has.keys()
            self.endangered += sum(number in has and number in p.acknowledged for number in had - has)

    @contextlib.contextmanager
    def batch_sizes(self, sizes):
        for p in self.partitions:
            p.sizes = sizes
        yield
        for p in self.partitions:
            p.sizes = SMALL

    def stored_only_on(self, host):
        return [p.name for p in self.partitions if TOPICS[p.topic].assignment == str(host.id)]

    def check_synced(self):
        """With flush.messages=1, no power cut may leave an acknowledged record on fewer disks than
        min.insync.replicas."""
        for p in self.partitions:
            if TOPICS[p.topic].synced:
                acknowledged, copies = p.acknowledged.copy(), p.copies()
                unsynced = [
                    offset for number, offset in acknowledged.items() if copies[number] < TOPICS[p.topic].min_isr
                ]
                assert not unsynced, (
                    f"{p.name}: {len(unsynced)} acknowledged records were not synced, from offset {unsynced[0]}"
                )

    def check(self):
        for p in self.partitions:
            p.check()

    def stop(self):
        for p in self.partitions:
            p.end.set()
        for p in self.partitions:
            p.thread.join()

    def count(self):
        return sum(len(p.acknowledged) for p in self.partitions)

    def summary(self):
        destroyed = collections.Counter()
        for p in self.partitions:
            destroyed[p.topic] += sum(number in p.acknowledged for number in p.excused)
        return (
            f"{self.endangered} copies of acknowledged records destroyed while another replica had one; "
            "last copies destroyed: " + ", ".join(f"{n} in {topic}" for topic, n in destroyed.items())
        )
