"""Writes and reads the topics of `kz copy` with librdkafka."""

import itertools
import time

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition

import kzlib

PARTITIONS = 3
ONE_BROKER = "".join(
    f"{key}=1\n"
    for key in (
        "offsets.topic.replication.factor", "offsets.topic.num.partitions", "transaction.state.log.min.isr",
        "transaction.state.log.replication.factor", "transaction.state.log.num.partitions",
    )
)  # fmt: skip


def write(bootstrap: str, topic: str, numbers: range) -> None:
    """Writes transactions of about 50 records, and aborts every fourth."""
    producer = Producer({"bootstrap.servers": bootstrap, "transactional.id": topic, "retry.backoff.ms": 5})
    producer.init_transactions(kzlib.LIMIT)
    now_ms = int(time.time() * 1000)
    for i, transaction in enumerate(itertools.batched(numbers, 50, strict=False)):
        producer.begin_transaction()
        for n in transaction:
            producer.produce(
                topic, str(n) if n % 7 else None, f"k{n}" if n % 5 else None, n % PARTITIONS,
                timestamp=now_ms - n % 11, headers=[("odd", str(n % 2)), ("none", None)],
            )  # fmt: skip
        producer.flush(kzlib.LIMIT)
        producer.abort_transaction() if i % 4 == 1 else producer.commit_transaction()


def read(bootstrap: str, topic: str, group: str = "none") -> dict[int, list[tuple[object, ...]]]:
    """Returns each partition's committed records from the group's offsets on, and commits nothing."""
    settings = {"auto.offset.reset": "earliest", "enable.partition.eof": True, "enable.auto.commit": False}
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group, "fetch.wait.max.ms": 10} | settings)
    records: dict[int, list[tuple[object, ...]]] = {partition: [] for partition in range(PARTITIONS)}
    unfinished = set(records)
    partitions = [TopicPartition(topic, partition) for partition in records]
    consumer.assign(partitions)
    while unfinished:
        message = consumer.poll(kzlib.LIMIT)
        assert message is not None
        if not message.error():
            records[message.partition()].append(
                (message.key(), message.value(), message.headers(), message.timestamp())
            )
        elif message.error().code() == KafkaError._PARTITION_EOF:
            unfinished.discard(message.partition())
    consumer.close()
    return records


def commit(bootstrap: str, topic: str, group: str, offset: int) -> None:
    consumer = Consumer({"bootstrap.servers": bootstrap, "group.id": group})
    consumer.commit(offsets=[TopicPartition(topic, p, offset) for p in range(PARTITIONS)], asynchronous=False)
    consumer.close()


def wait_for_same(source: tuple[str, str], destination: tuple[str, str]) -> None:
    """Waits, because the markers of a transaction are written after its commit."""
    kzlib.wait_for("the same records", lambda: read(*source) == read(*destination))
    assert all(read(*destination).values())
