"""Fills a cluster with one of each kind of stored data, and reads it back with clients that are not kz's.

tests/tools/record_stored_data.py saves what a release has stored and served. tests/e2e/storage/test_stored_data.py
expects the same from today's binary."""

import contextlib
import json
import pathlib
from collections.abc import Iterator

import confluent_kafka
from confluent_kafka import ConsumerGroupTopicPartitions, TopicPartition, admin
from kazoo.client import KazooClient

import kzlib
from kzlib.kafka import transactions
from kzlib.zookeeper import zklib

FOREVER = 2**31 - 1
# Nothing may expire, however old the recording is.
SETTINGS = {
    "log.retention.ms": -1,
    "log.cleaner.delete.retention.ms": FOREVER * 1000,
    "offsets.retention.minutes": FOREVER,
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "log.cleaner.backoff.ms": 50,
    "log.flush.start.offset.checkpoint.interval.ms": 100,
    "authorizer.class.name": "kafka.security.authorizer.AclAuthorizer",
    "super.users": "User:ANONYMOUS",
}
TOPICS = {
    "plain": (2, {"segment.bytes": "1024"}),
    "compacted": (1, {"segment.bytes": "1024", "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0"}),
    "transactional": (1, {}),
}
CODECS = "none", "gzip", "snappy", "lz4", "zstd"
DIGEST = "digest", "owner:secret"


def properties(replicas: int) -> str:
    replication = {
        "offsets.topic.replication.factor": replicas,
        "transaction.state.log.replication.factor": replicas,
        "transaction.state.log.min.isr": 1,
    }
    return "".join(f"{key}={value}\n" for key, value in (SETTINGS | replication).items())


def results(futures: dict) -> list:
    return [future.result(kzlib.LIMIT) for future in futures.values()]


def send(producer: confluent_kafka.Producer, topic: str, value: str | None, **more: object) -> None:
    """Writes one batch."""
    errors = []
    producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error), **more)
    producer.flush(kzlib.LIMIT)
    assert errors == [None]


def fill_kafka(bootstrap: str, replicas: int) -> confluent_kafka.Producer:
    """Returns the producer whose transaction is still open."""
    client = admin.AdminClient({"bootstrap.servers": bootstrap})
    topics = [admin.NewTopic(name, count, replicas, config=config) for name, (count, config) in TOPICS.items()]
    results(client.create_topics(topics))
    for codec in CODECS:
        config = {"bootstrap.servers": bootstrap, "enable.idempotence": True, "compression.type": codec}
        producer = confluent_kafka.Producer(config)
        for n in range(8):
            send(
                producer, "plain", f"{codec} {n}".ljust(80, "."), key=f"é{n}", partition=n % 2, headers={"codec": codec}
            )
    results(client.delete_records([TopicPartition("plain", 1, 3)]))

    # The last keys fill the active segment, which is not compacted.
    for n, key in enumerate([*"abc" * 10, *map(str, range(20))]):
        send(producer, "compacted", None if n == 29 else f"value {n}", key=key)
    kzlib.wait_for("compaction", lambda: len(records(bootstrap, "compacted", 0, "read_uncommitted")) == 23)

    results(client.alter_consumer_group_offsets([offsets_of("readers", ("plain", 0, 7, "a note"), ("plain", 1, 5))]))
    producer = transactions.producer(bootstrap, "writer", **{"transaction.timeout.ms": 900_000})
    with contextlib.closing(transactions.consumer(bootstrap, "copiers")) as copier:
        for n, outcome in enumerate(["committed", "aborted", "committed", "aborted", "open"]):
            producer.begin_transaction()
            send(producer, "transactional", outcome)
            if outcome != "open":
                transactions.send_offsets(producer, [TopicPartition("plain", 0, 10 + n)], copier)
                (producer.commit_transaction if outcome == "committed" else producer.abort_transaction)(kzlib.LIMIT)

    acls = [
        admin.AclBinding("topic", "plain", "literal", "User:alice", "*", "read", "allow"),
        admin.AclBinding("group", "read", "prefixed", "User:bob", "127.0.0.1", "all", "deny"),
    ]
    results(client.create_acls(acls))
    scram = admin.ScramCredentialInfo(admin.ScramMechanism.SCRAM_SHA_256, 4096)
    results(client.alter_user_scram_credentials([admin.UserScramCredentialUpsertion("alice", scram, b"secret")]))
    return producer


def offsets_of(group: str, *offsets: tuple) -> ConsumerGroupTopicPartitions:
    return ConsumerGroupTopicPartitions(group, [TopicPartition(*offset) for offset in offsets])


def records(bootstrap: str, topic: str, partition: int, isolation: str) -> list[str]:
    config = {"group.id": "unused", "enable.auto.commit": False, "enable.partition.eof": True, "check.crcs": True}
    config |= {"bootstrap.servers": bootstrap, "isolation.level": isolation, "fetch.wait.max.ms": 10}
    found = []
    with contextlib.closing(confluent_kafka.Consumer(config)) as consumer:
        consumer.assign([TopicPartition(topic, partition, confluent_kafka.OFFSET_BEGINNING)])
        while not (m := consumer.poll(kzlib.LIMIT)).error():
            found.append(repr((m.offset(), m.leader_epoch(), m.timestamp(), m.key(), m.value(), m.headers())))
    assert m.error().code() == confluent_kafka.KafkaError._PARTITION_EOF, m.error()
    return found


def describe_topics(client: admin.AdminClient) -> list:
    """librdkafka fails a request that it sends on the bootstrap connection, which the first metadata closes."""
    while True:
        try:
            return results(client.describe_topics(confluent_kafka.TopicCollection(list(TOPICS))))
        except confluent_kafka.KafkaException as error:
            if error.args[0].name() != "_DESTROY_BROKER":
                raise


def read_kafka(bootstrap: str) -> dict[str, list[str]]:
    """Returns all that fill_kafka() has stored, as lines of text by subject."""
    client = admin.AdminClient({"bootstrap.servers": bootstrap})
    metadata = client.list_topics(timeout=kzlib.LIMIT)
    found = {"cluster": [metadata.cluster_id, *sorted(metadata.topics)]}
    for topic in describe_topics(client):
        (config,) = results(client.describe_configs([admin.ConfigResource("topic", topic.name)]))
        own = [entry for entry in config.values() if entry.source == admin.ConfigSource.DYNAMIC_TOPIC_CONFIG.value]
        found[topic.name] = [str(topic.topic_id), *sorted(f"{entry.name}={entry.value}" for entry in own)]
        for partition in topic.partitions:
            found[f"{topic.name}-{partition.id}"] = records(bootstrap, topic.name, partition.id, "read_uncommitted")
    found["committed"] = records(bootstrap, "transactional", 0, "read_committed")
    for group in "readers", "copiers":
        (offsets,) = results(client.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group)]))
        found[group] = sorted(repr((p.topic, p.partition, p.offset, p.metadata)) for p in offsets.topic_partitions)
    acls = client.describe_acls(admin.AclBindingFilter("any", None, "any", None, None, "any", "any"))
    found["acls"] = sorted(
        f"{a.restype.name} {a.resource_pattern_type.name} {a.name} {a.principal} {a.host} {a.operation.name} "
        f"{a.permission_type.name}"
        for a in acls.result(kzlib.LIMIT)
    )
    (alice,) = results(client.describe_user_scram_credentials(["alice"]))
    found["alice"] = [f"{info.mechanism.name} {info.iterations}" for info in alice.scram_credential_infos]
    return found


def read_znodes(address: str) -> dict[str, str]:
    """Returns the data, ACL and stat of every znode."""
    with zookeeper_client(address) as client:
        return {path: repr(node) for path, node in sorted(zklib.tree(client).items())}


@contextlib.contextmanager
def zookeeper_client(address: str) -> Iterator[KazooClient]:
    client = zklib.client(address, auth_data=[DIGEST])
    try:
        yield client
    finally:
        client.stop()
        client.close()


def load(path: pathlib.Path) -> dict:
    return json.loads(path.read_text(encoding="utf-8"))
