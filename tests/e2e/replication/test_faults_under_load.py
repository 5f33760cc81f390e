"""Three brokers go through failovers while an idempotent producer, a transactional producer and a consumer group run.

`make sanitize` runs this under ThreadSanitizer, where it covers the threads of replication, the controller and both
coordinators."""

import contextlib
import re
import signal
import threading

import confluent_kafka
import pytest

import kzlib
from kzlib.kafka.cluster import SHORT_SESSION, Cluster
from kzlib.kafka.load import Load
from kzlib.kafka.transactions import FIND_COORDINATOR_AGAIN, send_offsets

TOPIC, COPY, PARTITIONS = "numbers", "copy", 3
SMALL_BATCHES = {"batch.size": 4000}  # they must fit the small segments
STOPPED = 128 + signal.SIGTERM  # the exit status after a controlled shutdown, as with the JVM
SANITIZER_REPORT = re.compile(r"(ERROR|WARNING): (Address|Leak|Thread)Sanitizer|runtime error:")


class RestartingCopier:
    """Copies TOPIC to COPY in transactions, as a member of a group. Starts over with new clients after any error."""

    def __init__(self, bootstrap):
        self.bootstrap = bootstrap
        self.commits = 0
        self.stopped = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        while not self.stopped.is_set():
            consumer = confluent_kafka.Consumer(
                {
                    "bootstrap.servers": self.bootstrap,
                    "group.id": "copier",
                    "auto.offset.reset": "earliest",
                    "enable.auto.commit": False,
                    "session.timeout.ms": 10000,
                    "reconnect.backoff.max.ms": 300,
                    "log_level": 0,
                }
            )
            with contextlib.closing(consumer), contextlib.suppress(confluent_kafka.KafkaException):
                self.copy(consumer)

    def copy(self, consumer):
        producer = confluent_kafka.Producer(
            {
                "bootstrap.servers": self.bootstrap,
                "transactional.id": "copier",
                "reconnect.backoff.max.ms": 300,
                "log_level": 0,
                **SMALL_BATCHES,
                **FIND_COORDINATOR_AGAIN,
            }
        )
        producer.init_transactions(kzlib.LIMIT)
        consumer.subscribe([TOPIC])
        while not self.stopped.is_set():
            if records := [record for record in consumer.consume(500, 0.2) if not record.error()]:
                producer.begin_transaction()
                for record in records:
                    producer.produce(COPY, record.value(), partition=record.partition())
                ends = {record.partition(): record.offset() + 1 for record in records}
                send_offsets(
                    producer, [confluent_kafka.TopicPartition(TOPIC, p, end) for p, end in ends.items()], consumer
                )
                producer.commit_transaction(kzlib.LIMIT)
                self.commits += 1


def crash(cluster, broker):
    broker.kill()
    wait_out_of_isr(cluster, broker)
    broker.start()


def shut_down(cluster, broker):
    assert broker.stop() == STOPPED
    broker.start()


def freeze_until_the_session_expires(cluster, broker):
    broker.process.kill(signal.SIGSTOP)
    wait_out_of_isr(cluster, broker)
    broker.process.kill(signal.SIGCONT)


def wait_out_of_isr(cluster, broker):
    other = cluster.running()[0]
    kzlib.wait_for(
        f"broker {broker.id} to leave the ISRs",
        lambda: (
            (found := cluster.partitions(TOPIC, other)) and all(broker.id not in isr for _, _, isr in found.values())
        ),
    )


@pytest.mark.slow
def test_failovers_lose_and_duplicate_nothing(kz, tmp_path):
    def settings(broker):
        return "transaction.state.log.num.partitions=3\n" + (SHORT_SESSION if broker.id == 2 else "")  # the frozen one

    with contextlib.closing(Cluster(kz, tmp_path, extra_of=settings)) as cluster:
        for topic in TOPIC, COPY:
            cluster.create_topic(
                topic, PARTITIONS, 3, "--config", "min.insync.replicas=2", "--config", "segment.bytes=20000"
            )
        writer = Load(cluster.bootstrap, TOPIC, PARTITIONS, pause=0.02, **SMALL_BATCHES)
        copier = RestartingCopier(cluster.bootstrap)

        def wait_for_progress():
            written, commits = writer.count(), copier.commits
            kzlib.wait_for(
                "both clients to make progress", lambda: writer.count() > written and copier.commits > commits
            )

        try:
            # Every broker fails once, so every leader, every coordinator and the controller fail over.
            for fault, broker in zip((crash, shut_down, freeze_until_the_session_expires), cluster.brokers):
                wait_for_progress()
                fault(cluster, broker)
                cluster.wait_in_sync(TOPIC, kzlib.LIMIT)
                cluster.wait_in_sync(COPY, kzlib.LIMIT)
            cluster.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions")
            wait_for_progress()
            writer.stop()
            writer.check(cluster.bootstrap)

            def values(topic):
                return sorted(
                    kzlib.run("kcat", "-b", cluster.bootstrap, "-C", "-t", topic, "-e", "-q", check=0).stdout.split()
                )

            originals = values(TOPIC)
            assert (
                kzlib.wait_for("the copy", lambda: len(copies := values(COPY)) >= len(originals) and copies)
                == originals
            )
        finally:
            writer.end.set()
            copier.stopped.set()
            copier.thread.join(kzlib.LIMIT)
            for log in tmp_path.glob("run-*/broker.log"):
                text = log.read_text(errors="replace")
                report = SANITIZER_REPORT.search(text)
                assert not report, text[report.start() :][:8000]
        assert [broker.stop() for broker in cluster.brokers] == [STOPPED] * 3
