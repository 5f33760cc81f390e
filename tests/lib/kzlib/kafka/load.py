"""A continuous load on a Kafka cluster, and the check that it lost nothing."""

import math
import re
import threading
import time

import confluent_kafka

import kzlib

FATAL = confluent_kafka.KafkaError._FATAL
# A newly started Apache broker serves clients before it has metadata. It then tries to auto-create the topic, and finds
# no brokers.
MISSING_METADATA_ERRORS = (
    confluent_kafka.KafkaError.INVALID_REPLICATION_FACTOR,
    confluent_kafka.KafkaError._UNKNOWN_PARTITION,
)


def poll_records(consumer, seconds):
    """Returns the records that arrive within `seconds`, without the errors.

    A member of a group that commits its position must use this instead of Consumer.consume(). With librdkafka 2.0,
    that call drops the records that it has collected when a rebalance begins, but still commits their offsets."""
    records = []
    deadline = time.monotonic() + seconds
    while (left := deadline - time.monotonic()) > 0:
        if (record := consumer.poll(left)) is not None and not record.error():
            records.append(record)
    return records


class Acknowledgments:
    """What a producer of increasing numbers has been told, and the comparison with the topic."""

    def __init__(self, topic, partitions):
        self.topic = topic
        self.acknowledged = {p: [] for p in range(partitions)}  # (offset, value)
        self.acknowledged_without_offset = {p: [] for p in range(partitions)}  # acknowledged as duplicates
        self.unknown = set()
        self.failures = []

    def count(self):
        return sum(map(len, list(self.acknowledged.values())))  # a copy, because the thread may add a partition

    def values(self):
        """Returns the set of acknowledged values. Call it after stop()."""
        with_offset = {value for records in self.acknowledged.values() for _, value in records}
        return with_offset.union(*self.acknowledged_without_offset.values())

    def wait_for_progress(self, count=100):
        """Waits until more than `count` further records are acknowledged, and asserts that no send has failed."""
        before = self.count()
        kzlib.wait_for("more acknowledged records", lambda: self.failures or self.count() > before + count)
        assert not self.failures, self.failures[:3]

    def read(self, bootstrap, partition, upto):
        """Returns {offset: value} for a partition. Retries until offset `upto` is visible, because the high watermark
        of a newly elected leader advances only after its followers have fetched."""
        end = time.monotonic() + kzlib.LIMIT
        while True:
            out = kzlib.run(
                "kcat", "-b", bootstrap, "-C", "-t", self.topic, "-p", partition, "-o", "beginning", "-e", "-q",
                "-f", "%o %s\n", check=0,
            ).stdout  # fmt: skip
            records = {int(o): v.encode() for o, v in (line.split() for line in out.splitlines())}
            if upto <= max(records, default=-1) or time.monotonic() > end:
                return records

    def check(self, bootstrap):
        """Asserts that every acknowledged record is at its offset, exactly once and in order."""
        assert not self.failures, self.failures[:3]
        for p, acknowledged in self.acknowledged.items():
            records = self.read(bootstrap, p, upto=max((o for o, _ in acknowledged), default=-1))
            lost = [(o, v) for o, v in acknowledged if records.get(o) != v]
            lost += [(None, v) for v in set(self.acknowledged_without_offset[p]) - set(records.values())]
            assert not lost, (
                f"partition {p}: {len(lost)} of {len(acknowledged)} acknowledged records lost, starting with {lost[:3]}"
            )
            numbers = [int(records[o]) for o in sorted(records)]
            assert len(numbers) == len(set(numbers)), f"partition {p}: duplicate records"
            known = [
                n for n in numbers if n not in self.unknown
            ]  # records with an unknown outcome may have been appended late
            assert known == sorted(known), f"partition {p}: out of order"


class Load(Acknowledgments):
    """Produces increasing numbers with an idempotent acks=all producer until stopped, and records the acknowledgments.

    It sends five records every `pause` seconds, unless `in_flight_max` records are in flight. The records go to the
    first `partitions` partitions in turn. If `partitions` is None, the producer chooses, and also uses partitions that
    are added later. `config` overrides librdkafka's settings.

    After a leader change, librdkafka may send a later batch to the new leader before it retries an earlier one, because
    rd_kafka_msgbatch_handle_Produce_result() stops counting a failed batch as in flight before it queues the retry. The
    producer then fails, or bumps its epoch and can write a duplicate. The soak test therefore uses Java's producer.

    `tolerate_fatal_from` is a function that returns the ids of the brokers from which a fatal producer error is
    tolerated. During a leader change, an Apache broker can reject one batch with NOT_LEADER_OR_FOLLOWER, become leader
    again, and reject the next batch on the same connection for its sequence number. librdkafka treats that as fatal.
    The writer then continues with a new producer, and the outcome of the in-flight records is unknown. The same error
    from any other broker fails the test."""

    def __init__(
        self, bootstrap, topic, partitions, pause=0.002, tolerate_fatal_from=set, in_flight_max=math.inf,
        **config,
    ):  # fmt: skip
        super().__init__(topic, partitions or 0)
        self.partitions = partitions
        self.pause = pause
        self.in_flight_max = in_flight_max
        self.tolerate_fatal_from = tolerate_fatal_from
        self.in_flight = set()
        self.errors = []
        self.end = threading.Event()
        self.config = {
            "bootstrap.servers": bootstrap,
            "enable.idempotence": True,
            "acks": "all",
            "linger.ms": 1,
            "delivery.timeout.ms": 120000,
            "reconnect.backoff.max.ms": 300,
            "retry.backoff.ms": 50,
            "topic.metadata.refresh.interval.ms": 1000,
            "error_cb": lambda error: self.errors.append(str(error)),
            **config,
        }
        self.producer = confluent_kafka.Producer(self.config)
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def is_missing_metadata_error(self, error):
        return error.code() in MISSING_METADATA_ERRORS and bool(self.tolerate_fatal_from())

    def delivered(self, error, message):
        if error:
            if not self.is_missing_metadata_error(error):
                self.failures.append(error)
            return
        with_offset = self.acknowledged.setdefault(message.partition(), [])
        without_offset = self.acknowledged_without_offset.setdefault(message.partition(), [])
        if message.offset() is None:
            without_offset.append(message.value())
        else:
            with_offset.append((message.offset(), message.value()))
        self.in_flight.discard(int(message.value()))

    def run(self):
        i = 0
        while not self.end.wait(self.pause):
            for _ in range(5 if len(self.in_flight) < self.in_flight_max else 0):
                partition = i % self.partitions if self.partitions else -1
                try:
                    self.producer.produce(self.topic, b"%d" % i, partition=partition, on_delivery=self.delivered)
                except BufferError:
                    break
                except confluent_kafka.KafkaException as e:
                    if e.args[0].code() == FATAL or self.is_missing_metadata_error(e.args[0]):
                        break  # the next poll() reports the cause
                    self.failures.append(e.args[0])
                    return
                self.in_flight.add(i)
                i += 1
            if not self.serve_producer(lambda: self.producer.poll(0)):
                return
        self.serve_producer(lambda: self.producer.flush(2 * kzlib.LIMIT))

    def serve_producer(self, act):
        """Calls act() to serve delivery callbacks. Replaces the producer after a tolerated fatal error; returns False
        after any other."""
        try:
            act()
            return True
        except confluent_kafka.KafkaException as e:
            reason = e.args[0]
        broker = re.search(r"sequence (?:desynchronization with|number on) broker (\d+)", reason.str())
        if not broker or int(broker[1]) not in self.tolerate_fatal_from():
            self.failures.append(f"{reason}; {self.errors[-3:]}")
            return False
        self.producer.purge()
        self.producer.flush(10)  # deliver the acknowledgments that have already arrived
        ends = {
            reason.code(),
            FATAL,
            confluent_kafka.KafkaError._PURGE_QUEUE,
            confluent_kafka.KafkaError._PURGE_INFLIGHT,
        }
        self.failures = [f for f in self.failures if f.code() not in ends]
        self.unknown |= self.in_flight
        self.in_flight.clear()
        self.producer = confluent_kafka.Producer(self.config)
        return True

    def stop(self):
        self.end.set()
        self.thread.join(3 * kzlib.LIMIT)
        assert not self.thread.is_alive()
