"""Exactly-once semantics with librdkafka: commits and aborts, read_committed consumers, and a consume-transform-produce
loop that survives broker crashes."""

import contextlib
import json
import random
import time

import confluent_kafka
import pytest
from confluent_kafka import TopicPartition

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import SHORT_SESSION, Cluster
from kzlib.kafka.transactions import Copier, check_appends_with_broker_failures, committed_records, producer
from kzlib.scenarios.late_writes import produce_code, verification_disabled


def assert_consumes(dev, topic, wanted, *args):
    """Asserts that kz's console consumer reads exactly `wanted` from partition 0."""

    def read(*limit):
        words = "--topic", topic, "--partition", 0, "--offset", "earliest", *limit, *args
        return dev.tool("console-consumer", *words, check=0).stdout.splitlines()

    if wanted:
        assert read("--max-messages", len(wanted)) == wanted
    until_idle = read("--timeout-ms", 1000)
    assert until_idle == wanted[: len(until_idle)]

    # On a slow machine, that idle timeout can end the run before the first fetch. kcat reads to the partition's end.
    isolation = "read_committed" if "read_committed" in args else "read_uncommitted"
    words = "-C", "-t", topic, "-p", 0, "-e", "-q", "-X", f"isolation.level={isolation}"
    assert kzlib.run("kcat", "-b", dev.bootstrap, *words, check=0).stdout.splitlines() == wanted


def test_read_committed_consumers_see_only_committed_records(dev, topic):
    dev.create_topic(topic, 1)
    p = producer(dev.bootstrap, topic)
    for name, end in ("a", p.commit_transaction), ("b", p.abort_transaction), ("c", p.commit_transaction):
        p.begin_transaction()
        for i in range(3):
            p.produce(topic, f"{name}{i}")
        p.flush(kzlib.LIMIT)
        end(kzlib.LIMIT)
    p.begin_transaction()
    p.produce(topic, "open")
    p.flush(kzlib.LIMIT)
    committed = ["a0", "a1", "a2", "c0", "c1", "c2"]
    assert_consumes(dev, topic, committed, "--isolation-level", "read_committed")
    assert_consumes(dev, topic, ["a0", "a1", "a2", "b0", "b1", "b2", "c0", "c1", "c2", "open"])


def test_commit_marker_completes_a_delayed_fetch(dev, topic):
    dev.create_topic(topic, 1)
    p = producer(dev.bootstrap, topic)
    p.begin_transaction()
    p.produce(topic, b"x" * 200000)
    p.flush(kzlib.LIMIT)
    reader = confluent_kafka.Consumer(
        {
            "bootstrap.servers": dev.bootstrap,
            "group.id": topic,
            "isolation.level": "read_committed",
            "enable.auto.commit": False,  # close() would wait for a FindCoordinator request behind the delayed fetch
            "fetch.min.bytes": 100000,
            "fetch.wait.max.ms": 250000,
            "socket.timeout.ms": 300000,
        }
    )
    reader.assign([TopicPartition(topic, 0, 0)])
    assert reader.poll(1) is None
    p.commit_transaction(kzlib.LIMIT)
    message = reader.poll(100)  # well below the fetch.wait.max.ms of 250 s
    assert message is not None and len(message.value()) == 200000
    reader.close()


def test_new_producer_fences_the_old_one_with_the_same_transactional_id(dev, topic):
    dev.create_topic(topic, 1)
    old = producer(dev.bootstrap, topic)
    old.begin_transaction()
    old.produce(topic, "old")
    old.flush(kzlib.LIMIT)
    new = producer(dev.bootstrap, topic)  # aborts the open transaction of the old producer
    new.begin_transaction()
    new.produce(topic, "new")
    try:
        old.commit_transaction(kzlib.LIMIT)
        raise AssertionError("the old producer committed")
    except confluent_kafka.KafkaException as e:
        assert e.args[0].fatal(), e
    new.commit_transaction(kzlib.LIMIT)
    assert_consumes(dev, topic, ["new"], "--isolation-level", "read_committed")


def test_transactions_tool_rejects_a_producer_epoch_that_does_not_fit_16_bits(dev, topic):
    dev.create_topic(topic, 1)
    line = f"abort --topic {topic} --partition 0 --producer-id 1 --producer-epoch 65536 --coordinator-epoch 0"
    result = dev.tool("transactions", *line.split(), check=1)
    assert "--producer-epoch 65536: expected an integer from -32768 to 32767" in result.stderr


@pytest.mark.slow
def test_transactions_tool_aborts_an_open_transaction(dev, topic):
    dev.create_topic(topic, 1)
    p = producer(dev.bootstrap, topic)
    p.begin_transaction()
    p.produce(topic, "lost")
    p.flush(kzlib.LIMIT)
    dev.tool("console-producer", "--topic", topic, input="behind it\n", check=0)
    assert_consumes(dev, topic, [], "--isolation-level", "read_committed")
    abort = ["transactions", "abort", "--topic", topic, "--partition", 0, "--start-offset", 0]
    assert "not to --producer-id" in dev.tool(*abort, "--producer-id", 2**40, check=1).stderr
    dev.tool(*abort, check=0)
    assert_consumes(dev, topic, ["behind it"], "--isolation-level", "read_committed")


def test_a_hanging_transaction_is_found_and_aborted(dev, topic):
    """Two open transactions have records from an hour ago. The coordinator knows one. The other produced without
    AddPartitionsToTxn, while verification was disabled."""
    dev.create_topic(topic, 2)
    then = int(time.time() * 1000) - 3600000
    known = producer(dev.bootstrap, topic, **{"transaction.timeout.ms": 900000})
    known.begin_transaction()
    known.produce(topic, "slow", partition=1, timestamp=then)
    known.flush(kzlib.LIMIT)
    with verification_disabled(dev), contextlib.closing(kafkawire.Connection(dev.port)) as c:
        name = topic + "-hangs"
        given = kzlib.wait_for(
            "a producer id",
            lambda: (
                (a := c.ask("InitProducerId", 4, TransactionalId=name, TransactionTimeoutMs=60000))["ErrorCode"] == 0
                and a
            ),
        )
        lost = kafkawire.batch(
            (None, b"lost", then), producer=given["ProducerId"], epoch=0, sequence=0, attributes=0x10
        )
        for records in kafkawire.batch((None, b"before", then)), lost, kafkawire.batch((None, b"behind", then)):
            kzlib.wait_for(
                "the leader to append",
                lambda: (
                    produce_code(
                        c.ask(
                            "Produce",
                            9,
                            TransactionalId=name,
                            Acks=-1,
                            TimeoutMs=60000,
                            TopicData=[dict(Name=topic, PartitionData=[dict(Index=0, Records=records)])],
                        )
                    )
                    == 0
                ),
            )

    def hanging(*args):
        return [
            (t["topic"], t["partition"], t["producer_id"], t["transaction_start_offset"], t["last_timestamp"])
            for t in json.loads(dev.tool("transactions", "find-hanging", *args, "-o", "json", check=0).stdout)
        ]

    assert hanging("--topic", topic) == hanging("--broker-id", 0) == [(topic, 0, given["ProducerId"], 1, then)]
    assert (
        hanging("--topic", topic, "--partition", 1) == hanging("--topic", topic, "--max-transaction-timeout", 600) == []
    )
    _, line = dev.tool("kafka-transactions.sh", "find-hanging", "--topic", topic, check=0).stdout.splitlines()
    *words, minutes = line.split()
    assert words == f"{topic} 0 {given['ProducerId']} 0 -1 1 {then}".split() and int(minutes) >= 60
    assert [m.value() for m in committed_records(dev.bootstrap, topic, 0)] == [b"before"]
    dev.tool("transactions", "abort", "--topic", topic, "--partition", 0, "--start-offset", 1, check=0)
    assert hanging("--topic", topic) == []
    assert [m.value() for m in committed_records(dev.bootstrap, topic, 0, b"behind")] == [b"before", b"behind"]
    known.commit_transaction(kzlib.LIMIT)


def test_long_transaction_is_listed_and_terminated(dev, topic):
    dev.create_topic(topic, 1)
    p = producer(dev.bootstrap, topic)
    p.begin_transaction()
    p.produce(topic, "lost")
    p.flush(kzlib.LIMIT)

    def listed(*args):
        return [
            t["transactional_id"]
            for t in json.loads(dev.tool("transactions", "list", *args, "-o", "json", check=0).stdout)
        ]

    assert (
        listed("--transactional-id-pattern", topic)
        == listed("--transactional-id-pattern", topic[:-1] + ".+")
        == [topic]
    )
    assert topic not in listed("--transactional-id-pattern", topic[:-1])
    assert topic in listed("--duration-filter", 0)
    assert topic not in listed("--duration-filter", 3600000)
    dev.tool("transactions", "forceTerminateTransaction", "--transactionalId", topic, check=0)
    kzlib.wait_for("the transaction to end", lambda: topic not in listed("--duration-filter", 0))
    try:
        p.commit_transaction(kzlib.LIMIT)
        raise AssertionError("the producer committed")
    except confluent_kafka.KafkaException as e:
        assert e.args[0].fatal(), e
    assert_consumes(dev, topic, [], "--isolation-level", "read_committed")


@pytest.mark.slow
def test_transactions_are_atomic_across_broker_failures(kz, tmp_path):
    """Each of three brokers is killed and paused in turn. The partitions, the consumer and the copy must agree on every
    transaction."""
    cluster = Cluster(kz, tmp_path, extra=SHORT_SESSION + "transaction.state.log.num.partitions=5\n")
    try:
        check_appends_with_broker_failures(cluster, cluster.brokers, pauses=True)
    finally:
        cluster.close()


@pytest.mark.slow
def test_copies_survive_kills(own_dev, topic):
    """The broker is killed at random moments. Every record must be copied exactly once, in order."""
    source, target, count = topic, topic + "-copy", 6000
    own_dev.create_topic(source, 2)
    own_dev.create_topic(target, 2)
    numbers = confluent_kafka.Producer({"bootstrap.servers": own_dev.bootstrap, "enable.idempotence": True})
    for i in range(count):
        numbers.produce(source, b"%d" % i, partition=i % 2)
    assert numbers.flush(kzlib.LIMIT) == 0
    copier = Copier(own_dev.bootstrap, source, target)
    copier.start()
    rng = random.Random(seed := random.randrange(1 << 30))
    for _ in range(6):
        time.sleep(rng.uniform(0.3, 1.2))
        own_dev.kill()
        own_dev.start()

    def copied():
        return [m.value().decode() for p in (0, 1) for m in committed_records(own_dev.bootstrap, target, p)]

    try:
        kzlib.wait_for(f"all to be copied (seed {seed})", lambda: len(copied()) >= count)
    finally:
        copier.stop.set()
        copier.join(kzlib.LIMIT)
    assert copied() == [f"{i}!" for p in (0, 1) for i in range(p, count, 2)], f"seed {seed}, {copier.retries} retries"


def test_markers_reach_other_brokers_with_the_largest_request_timeout(kz, tmp_path):
    extra = "request.timeout.ms=2147483647\ntransaction.state.log.num.partitions=1\n"
    with contextlib.closing(Cluster(kz, tmp_path, extra=extra)) as cluster:
        cluster.create_topic("t", 3)
        p = producer(cluster.bootstrap, "t")
        for _ in range(2):  # the second transaction can begin only when the markers of the first are written
            p.begin_transaction()
            for partition in range(3):
                p.produce("t", "x", partition=partition)
            p.commit_transaction(kzlib.LIMIT)
