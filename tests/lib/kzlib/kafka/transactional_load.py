"""A transactional producer (librdkafka), and a check of what read_committed consumers see.

As a script, with the arguments BOOTSTRAP and TOPIC, it prints a line once it has committed, runs until its input ends,
and then checks."""

import contextlib
import itertools
import sys
import threading

import confluent_kafka
from confluent_kafka import KafkaError, TopicPartition

import kzlib
from kzlib.kafka.load import MISSING_METADATA_ERRORS
from kzlib.kafka.transactions import FIND_COORDINATOR_AGAIN

PARTITIONS = 3
# The producer is correct and never fenced, so transaction verification (KIP-890) must not reject its writes.
VERIFICATION_ERRORS = {
    KafkaError.INVALID_TXN_STATE,
    KafkaError.INVALID_PRODUCER_EPOCH,
    KafkaError.INVALID_PRODUCER_ID_MAPPING,
}


def group_of(bootstrap, topic):
    return contextlib.closing(
        confluent_kafka.Consumer({"bootstrap.servers": bootstrap, "group.id": topic, "log_level": 0})
    )


class Transactions:
    """Writes numbered transactions to every partition until stop(), and aborts every third. Each also commits its
    number as an offset."""

    def __init__(self, bootstrap, topic):
        self.topic, self.committed, self.failure, self.end = topic, [], None, threading.Event()
        self.errors = []  # those that forced an abort
        with group_of(bootstrap, topic) as consumer:
            # This creates __consumer_offsets. The producer of librdkafka 2.0 hangs if its first lookup finds no group
            # coordinator.
            kzlib.wait_for("the group coordinator", lambda: consumer.committed([TopicPartition(topic, 0)], 5))
            self.group = consumer.consumer_group_metadata()
        self.producer = confluent_kafka.Producer(
            {
                "bootstrap.servers": bootstrap,
                "transactional.id": topic,
                "reconnect.backoff.max.ms": 300,
                "transaction.timeout.ms": 300000,
                "topic.metadata.refresh.interval.ms": 1000,
                "log_level": 0,
                "error_cb": lambda error: None,
                **FIND_COORDINATOR_AGAIN,
            }
        )
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def delivered(self, error, _):
        if error:
            self.errors.append(error)

    def attempt(self, call, *args):
        """Repeats the call while it is retriable. Returns False if the transaction must be aborted."""
        while True:
            try:
                call(*args, kzlib.LIMIT)
                return True
            except confluent_kafka.KafkaException as e:
                if e.args[0].txn_requires_abort():
                    self.errors.append(e.args[0])
                    return False
                if not e.args[0].retriable():
                    raise

    def send(self, number):
        """Writes the number to every partition and to the group's offset. Returns False if the transaction must be
        aborted."""
        try:
            for partition in range(PARTITIONS):
                self.producer.produce(self.topic, str(number), partition=partition, on_delivery=self.delivered)
        except confluent_kafka.KafkaException as e:
            if e.args[0].code() not in MISSING_METADATA_ERRORS:
                raise
            return False
        self.producer.flush(kzlib.LIMIT)
        return self.attempt(
            self.producer.send_offsets_to_transaction, [TopicPartition(self.topic, 0, number)], self.group
        )

    def run(self):
        try:
            assert self.attempt(self.producer.init_transactions)
            for number in itertools.count():
                self.producer.begin_transaction()
                if self.send(number) and number % 3 and self.attempt(self.producer.commit_transaction):
                    self.committed.append(number)
                else:
                    assert self.attempt(self.producer.abort_transaction)
                if self.end.wait(0.1):
                    return
        except Exception as e:
            self.failure = e

    def wait_for_more(self):
        before = len(self.committed)
        kzlib.wait_for("more transactions", lambda: self.failure or len(self.committed) >= before + 5, 2 * kzlib.LIMIT)
        assert not self.failure, repr(self.failure)

    def stop(self):
        self.end.set()
        self.thread.join(2 * kzlib.LIMIT)
        assert not self.thread.is_alive() and not self.failure, repr(self.failure)
        assert not [error for error in self.errors if error.code() in VERIFICATION_ERRORS]


def assert_committed(bootstrap, topic, numbers):
    """Every partition must have exactly the committed transactions, in order, and the group the last one's offset.

    The last markers may still be in flight."""
    for partition in range(PARTITIONS):

        def read():
            return list(
                map(
                    int,
                    kzlib.run(
                        "kcat", "-b", bootstrap, "-C", "-t", topic, "-p", partition, "-o", "beginning", "-e", "-q",
                        "-X", "isolation.level=read_committed", check=0,
                    ).stdout.split(),
                )
            )  # fmt: skip

        kzlib.wait_for("the last committed transaction", lambda: len(read()) >= len(numbers))
        assert read() == numbers, "records were lost or duplicated, or aborted records are visible"
    with group_of(bootstrap, topic) as consumer:  # waits until no transaction has a pending offset
        assert consumer.committed([TopicPartition(topic, 0)], kzlib.LIMIT)[0].offset == numbers[-1]


if __name__ == "__main__":
    load = Transactions(*sys.argv[1:])
    load.wait_for_more()
    print("running", flush=True)
    sys.stdin.read()
    load.wait_for_more()
    load.stop()
    assert_committed(*sys.argv[1:], load.committed)
