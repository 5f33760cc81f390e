"""What `wait group` must not take for lag, or for the fetch of a member."""

import contextlib
import time

import confluent_kafka
import pytest
from kz import ClusterError

import kzlib
from kzlib.kafka import kafkawire

CONFIG = {"offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1}


@pytest.fixture
def cluster(start_dev):
    return start_dev(topics={"orders": 1}, config=CONFIG)


def new_consumer(cluster, group="billing", **settings):
    config = {"group.id": group, "enable.auto.commit": False, "fetch.wait.max.ms": 20, **settings}
    return confluent_kafka.Consumer({**cluster.client_config, **config})


def obstacle(cluster, *options):
    """Returns why the wait does not end now, or "" if it does."""
    try:
        cluster.run("dev", "wait", "group", "billing", "--timeout", "0", *options)
    except ClusterError as error:
        return str(error).partition("The servers' log")[0]
    return ""


@pytest.mark.slow
@pytest.mark.parametrize("isolation, unread", [("read_committed", ""), ("read_uncommitted", "a lag of 1,")])
def test_lag_counts_only_what_the_group_can_read(cluster, isolation, unread):
    producer = confluent_kafka.Producer({**cluster.client_config, "transactional.id": "shop"})
    producer.list_topics("orders", kzlib.LIMIT)
    producer.init_transactions(kzlib.LIMIT)
    consumer = new_consumer(cluster, **{"isolation.level": isolation, "auto.offset.reset": "earliest"})
    consumer.subscribe(["orders"])

    def write(value):
        producer.begin_transaction()
        producer.produce("orders", value)
        assert producer.flush(kzlib.LIMIT) == 0

    write("committed")
    producer.commit_transaction(kzlib.LIMIT)
    message = consumer.poll(kzlib.LIMIT)
    assert "a lag of" in obstacle(cluster, "--lag", 0)
    consumer.commit(message, asynchronous=False)
    cluster.wait_for_group("billing", lag=0)

    write("aborted")
    assert "a lag of 1," in obstacle(cluster, "--lag", 0)
    producer.abort_transaction(kzlib.LIMIT)
    cluster.wait_for_group("billing", lag=1 if unread else 0)
    assert unread in obstacle(cluster, "--lag", 0)
    consumer.close()


def test_a_closed_static_member_does_not_count(cluster):
    consumer = new_consumer(cluster, **{"group.instance.id": "one"})
    consumer.subscribe(["orders"])
    cluster.wait_for_group("billing", poll=lambda: consumer.poll(0.01))
    consumer.close()
    kzlib.wait_for("the wait to name the member", lambda: "has disconnected" in obstacle(cluster))


def test_the_fetch_of_an_older_reader_with_the_same_client_id_does_not_count(cluster):
    reader = new_consumer(cluster, "checker")
    reader.assign([confluent_kafka.TopicPartition("orders", 0, 0)])
    kzlib.wait_for("the reader's fetch", lambda: cluster.requests("fetch"))

    consumer = new_consumer(cluster)
    with cluster.fault("list-offsets", error="LEADER_NOT_AVAILABLE") as lookup:
        consumer.subscribe(["orders"])
        lookup.wait(poll=lambda: consumer.poll(0.01))
        kzlib.wait_for("the wait to name the reader", lambda: "an older consumer" in obstacle(cluster))
    cluster.wait_for_group("billing", poll=lambda: consumer.poll(0.01))
    consumer.close()
    reader.close()


def test_the_fetch_of_a_newer_reader_with_the_same_client_id_does_not_count(cluster):
    consumer = new_consumer(cluster)
    with cluster.fault("offset-fetch", error="COORDINATOR_LOAD_IN_PROGRESS", group="billing") as lookup:
        consumer.subscribe(["orders"])
        lookup.wait(poll=lambda: consumer.poll(0.01))
        reader = new_consumer(cluster, "checker")
        reader.assign([confluent_kafka.TopicPartition("orders", 0, 0)])
        kzlib.wait_for("the reader's fetch", lambda: cluster.requests("fetch"))
        assert "a consumer outside the group" in obstacle(cluster)
    cluster.wait_for_group("billing", poll=lambda: consumer.poll(0.01))
    consumer.close()
    reader.close()


def test_a_reader_that_asks_for_its_start_just_before_the_member_does_not_count(cluster):
    """librdkafka's member asks 100 ms after it has found no committed offset."""
    producer = confluent_kafka.Producer(cluster.client_config)
    producer.list_topics("orders", kzlib.LIMIT)
    reader = new_consumer(cluster, "checker")
    reader.committed([confluent_kafka.TopicPartition("orders", 0)], kzlib.LIMIT)
    reader.assign([confluent_kafka.TopicPartition("orders", 0, 0)])
    kzlib.wait_for("the reader's fetch", lambda: cluster.requests("fetch"))
    reader.unassign()

    def on_assign(consumer, partitions):
        consumer.assign(partitions)
        time.sleep(0.02)
        reader.assign([confluent_kafka.TopicPartition("orders", 0, confluent_kafka.OFFSET_END)])

    consumer = new_consumer(cluster)
    consumer.subscribe(["orders"], on_assign=on_assign)
    cluster.wait_for_group("billing", poll=lambda: consumer.poll(0.005))
    producer.produce("orders", b"milk")
    assert producer.flush(kzlib.LIMIT) == 0
    assert consumer.poll(kzlib.LIMIT).value() == b"milk"
    consumer.close()
    reader.close()


def test_a_reader_of_another_topic_does_not_block_the_wait(start_dev):
    cluster = start_dev(topics={"orders": 1, "invoices": 1}, config=CONFIG)
    reader = new_consumer(cluster, "checker")
    reader.committed([confluent_kafka.TopicPartition("invoices", 0)], kzlib.LIMIT)
    reader.assign([confluent_kafka.TopicPartition("invoices", 0, confluent_kafka.OFFSET_END)])
    consumer = new_consumer(cluster)
    consumer.subscribe(["orders"])

    def poll_and_query():
        consumer.poll(0.01)
        consumer.committed([confluent_kafka.TopicPartition("orders", 0)], kzlib.LIMIT)

    cluster.wait_for_group("billing", poll=poll_and_query)
    assert obstacle(cluster) == ""
    consumer.close()
    reader.close()


@pytest.mark.slow
def test_a_reader_does_not_count_while_the_member_cannot_fetch_its_offsets(cluster):
    consumer = new_consumer(cluster)
    with cluster.fault("offset-fetch", error="COORDINATOR_LOAD_IN_PROGRESS", group="billing") as lookup:
        consumer.subscribe(["orders"])
        lookup.wait(poll=lambda: consumer.poll(0.01))
        reader = new_consumer(cluster, "checker")
        reader.assign([confluent_kafka.TopicPartition("orders", 0, confluent_kafka.OFFSET_END)])
        kzlib.wait_for("the reader's fetch", lambda: cluster.requests("fetch"))
        with pytest.raises(ClusterError, match="a consumer outside the group"):
            cluster.run("dev", "wait", "group", "billing", "--timeout", "4s")
    cluster.wait_for_group("billing", poll=lambda: consumer.poll(0.01))
    consumer.close()
    reader.close()


def test_a_reader_that_has_not_yet_looked_up_its_group_does_not_count(cluster):
    """librdkafka sometimes fetches first."""
    consumer = new_consumer(cluster, **{"client.id": "shared"})
    with cluster.fault("offset-fetch", error="COORDINATOR_LOAD_IN_PROGRESS", group="billing") as lookup:
        consumer.subscribe(["orders"])
        lookup.wait(poll=lambda: consumer.poll(0.01))
        host, port = cluster.bootstrap_servers.split(":")
        with contextlib.closing(kafkawire.Connection(int(port), host, client="shared")) as reader:
            began = time.monotonic()
            topics = [dict(Topic="orders", Partitions=[dict(Partition=0, FetchOffset=0, PartitionMaxBytes=1000)])]
            reader.ask("Fetch", 4, ReplicaId=-1, MaxBytes=1000, Topics=topics)
            assert "a consumer outside the group" in obstacle(cluster) or time.monotonic() - began >= 2
    cluster.wait_for_group("billing", poll=lambda: consumer.poll(0.01))
    consumer.close()


def test_a_consumer_that_subscribes_after_assign_counts(cluster):
    consumer = new_consumer(cluster)
    consumer.assign([confluent_kafka.TopicPartition("orders", 0, 0)])
    kzlib.wait_for("its fetch", lambda: cluster.requests("fetch"))
    consumer.unassign()
    consumer.subscribe(["orders"])
    cluster.wait_for_group("billing", poll=lambda: consumer.poll(0.01))
    consumer.close()


@pytest.mark.slow
def test_a_member_that_rejoins_on_a_new_connection_counts(cluster):
    """It sets its own position, so it sends no ListOffsets."""
    consumer = new_consumer(cluster, **{"heartbeat.interval.ms": 100, "session.timeout.ms": 6000})
    start = confluent_kafka.TopicPartition("orders", 0, 0)
    consumer.subscribe(["orders"], on_assign=lambda *_: consumer.assign([start]))
    cluster.wait_for_group("billing", poll=lambda: consumer.poll(0.01))
    cluster.fault("join-group", drop_response=True, times=1)
    cluster.evict("billing")
    cluster.wait_for_group("billing", poll=lambda: consumer.poll(0.01))
    consumer.close()
