"""User, client-id and IP quotas, set with `kz configs` and observed by librdkafka's producers and consumers."""

import contextlib
import time

import confluent_kafka
import pytest

import kzlib
from kzlib.kafka import kafkawire

KILOBYTE = 1000


@pytest.fixture(scope="module")
def dev(kz, tmp_path_factory):
    """The quota window has three samples of one second, which allows a burst of two seconds' quota."""
    server = kzlib.Dev(
        kz,
        tmp_path_factory.mktemp("quotas"),
        properties="quota.window.num=3\ncontroller.quota.window.num=3\noffsets.topic.replication.factor=1\n",
    )
    server.start()
    yield server
    server.stop()


@contextlib.contextmanager
def quota(dev, *entity, **quotas):
    """Applies the quotas for the duration of the `with` block."""
    text = ",".join(f"{key}={value}" for key, value in quotas.items())
    dev.tool("configs", "--alter", *entity, "--add-config", text, check=0)
    try:
        yield
    finally:
        dev.tool("configs", "--alter", *entity, "--delete-config", ",".join(quotas), check=0)


def produce(dev, topic, client_id, kilobytes):
    """Returns the elapsed seconds and the longest throttle time that the broker returned."""
    waits = [0]
    producer = confluent_kafka.Producer(
        {
            "bootstrap.servers": dev.bootstrap,
            "client.id": client_id,
            "batch.size": 50 * KILOBYTE,
            "linger.ms": 5,
            "throttle_cb": lambda event: waits.append(event.throttle_time),
        }
    )
    begun = time.monotonic()
    # Requests that the broker has already started are not delayed. If all were in flight together, the producer could
    # finish before it has waited.
    for _ in range(kilobytes // 100):
        for _ in range(10):
            producer.produce(topic, b"x" * 10 * KILOBYTE)
        assert producer.flush(kzlib.LIMIT) == 0
    return time.monotonic() - begun, max(waits)


def consume(dev, topic, client_id, count):
    waits = [0]
    consumer = confluent_kafka.Consumer(
        {
            "bootstrap.servers": dev.bootstrap,
            "client.id": client_id,
            "group.id": f"g-{client_id}",
            "fetch.max.bytes": 100 * KILOBYTE,
            "message.max.bytes": 50 * KILOBYTE,
            "fetch.wait.max.ms": 100,
            "throttle_cb": lambda event: waits.append(event.throttle_time),
        }
    )
    consumer.assign([confluent_kafka.TopicPartition(topic, 0, 0)])
    begun, offsets = time.monotonic(), []
    while len(offsets) < count:
        assert time.monotonic() - begun < kzlib.LIMIT, f"{len(offsets)} of {count} records"
        message = consumer.poll(1)
        if message is not None:
            assert not message.error(), message.error()
            offsets.append(message.offset())
    taken = time.monotonic() - begun
    consumer.close()
    assert offsets == list(range(count))
    return taken, max(waits)


@pytest.mark.slow
def test_producers_and_consumers_are_throttled_to_their_byte_rates(dev, topic):
    dev.create_topic(topic)
    with quota(dev, "--client", "slow", producer_byte_rate=200 * KILOBYTE, consumer_byte_rate=200 * KILOBYTE):
        taken, wait = produce(dev, topic, "slow", 1000)  # 400 KB at once, the rest in 3 s
        assert taken > 1.5 and wait > 0, (taken, wait)
        taken, wait = produce(dev, topic, "free", 1000)
        assert wait == 0, (taken, wait)
        taken, wait = consume(dev, topic, "slow", 100)
        assert taken > 1.5 and wait > 0, (taken, wait)
        taken, wait = consume(dev, topic, "free", 100)
        assert wait == 0, (taken, wait)
    assert produce(dev, topic, "slow", 1000)[1] == 0


def test_most_specific_quota_applies(dev, topic):
    dev.create_topic(topic)
    with quota(dev, "--entity-type", "users", "--entity-default", producer_byte_rate=50 * KILOBYTE):
        assert produce(dev, topic, "some", 300)[1] > 0
        with quota(
            dev,
            "--entity-type",
            "users",
            "--entity-name",
            "ANONYMOUS",
            "--entity-type",
            "clients",
            "--entity-name",
            "known",
            producer_byte_rate=100000 * KILOBYTE,
        ):
            assert produce(dev, topic, "known", 300)[1] == 0
            described = dev.tool(
                "configs", "--describe", "--entity-type", "users", "--entity-name", "ANONYMOUS",
                "--entity-type", "clients", "--entity-name", "known", check=0,
            ).stdout  # fmt: skip
            assert (
                "Quota configs for user-principal 'ANONYMOUS', client-id 'known' are producer_byte_rate=1.0E8"
                in described
            ), described


def test_request_quota_throttles_a_busy_client(dev):
    with quota(dev, "--client", "busy", request_percentage=0.01):
        c = kafkawire.Connection(dev.port, client="busy")
        begun, throttled_ms, requests = time.monotonic(), 0, 0
        while throttled_ms < 1000:  # ms
            throttled_ms += c.ask("Metadata", 12, Topics=None)["ThrottleTimeMs"]
            requests += 1
            assert time.monotonic() - begun < kzlib.LIMIT
        last = c.ask("ApiVersions", 3, ClientSoftwareName="test", ClientSoftwareVersion="1")
        assert last["ErrorCode"] == 0 and time.monotonic() - begun >= throttled_ms / 1000, (throttled_ms, requests)
        c.close()


def test_controller_mutation_quota_rejects_topic_changes(dev, topic):
    with quota(dev, "--entity-type", "users", "--entity-default", controller_mutation_rate=1):
        dev.create_topic(topic, 60)  # uses up the quota for one minute
        rejected = dev.tool("kafka-topics.sh", "--create", "--topic", topic + "-b", check=1)
        assert "The throttling quota has been exceeded." in rejected.stdout + rejected.stderr
        rejected = dev.tool("kafka-topics.sh", "--delete", "--topic", topic, check=1)
        assert "The throttling quota has been exceeded." in rejected.stdout + rejected.stderr
    dev.create_topic(topic + "-b")


def test_connection_creation_rate_quota_closes_connections(dev):
    def served():
        c = kafkawire.Connection(dev.port)
        try:
            return c.ask("ApiVersions", 0) is not None
        except OSError:
            return False
        finally:
            c.close()

    assert all(served() for _ in range(20))
    dev.tool("configs", "--alter", "--ip", "127.0.0.1", "--add-config", "connection_creation_rate=2", check=0)
    try:
        assert served()
        kzlib.wait_for("a connection to be rejected", lambda: not served())
    finally:
        # The tool's own connections are subject to the quota, so retry.
        kzlib.wait_for(
            "the quota to be removed",
            lambda: (
                dev.tool(
                    "configs", "--alter", "--ip", "127.0.0.1", "--delete-config", "connection_creation_rate"
                ).returncode
                == 0
            ),
        )
    assert all(served() for _ in range(20))
    c = kafkawire.Connection(dev.port)
    response = c.ask(
        "AlterClientQuotas",
        1,
        Entries=[{"Entity": [{"EntityType": "ip", "EntityName": "no.such.host..invalid"}], "Ops": []}],
    )
    assert response["Entries"][0]["ErrorMessage"] == "no.such.host..invalid is not a valid IP or resolvable host.", (
        response
    )
    c.close()
