"""Raw Kafka requests, for behavior that client libraries would hide."""

import contextlib
import socket
import time

import pytest

import kzlib
from kzlib.kafka import kafkawire

TOPIC, BROKER = 2, 4
UNKNOWN_TOPIC_ID = 100


def alter(connection, kind, name, **settings):
    """Sends IncrementalAlterConfigs. An underscore in a key becomes a dot, and the value None deletes the key."""
    changes = [dict(Name=k.replace("_", "."), ConfigOperation=int(v is None), Value=v) for k, v in settings.items()]
    response = connection.ask(
        "IncrementalAlterConfigs", 1, Resources=[dict(ResourceType=kind, ResourceName=name, Configs=changes)]
    )
    return response["Responses"][0]


def described(connection, kind, name, key):
    response = connection.ask(
        "DescribeConfigs", 4, Resources=[dict(ResourceType=kind, ResourceName=name, ConfigurationKeys=[key])]
    )
    return response["Results"][0]["Configs"][0]["Value"]


def test_config_change_is_visible_immediately(dev, topic):
    dev.create_topic(topic)
    c = kafkawire.Connection(dev.port)
    for i in range(1, 51):
        assert alter(c, TOPIC, topic, retention_ms=str(i * 1000))["ErrorCode"] == 0
        assert described(c, TOPIC, topic, "retention.ms") == str(i * 1000)
    c.close()


@pytest.mark.parametrize(
    "entity, source",
    [(["--entity-name", "0"], "DYNAMIC_BROKER_CONFIG"), (["--entity-default"], "DYNAMIC_DEFAULT_BROKER_CONFIG")],
)
def test_an_unknown_dynamic_broker_key_is_listed_without_its_value_and_can_be_deleted(dev, entity, source):
    def configs(*words):
        return dev.tool("configs", "--entity-type", "brokers", *words, check=0).stdout

    line = f"my.key=null sensitive=true synonyms={{{source}:my.key=null}}"
    configs(*entity, "--alter", "--add-config", "my.key=secret")
    kzlib.wait_for("the key to be listed", lambda: line in configs(*entity, "--describe"))
    assert line in configs("--entity-name", 0, "--describe", "--all")
    configs(*entity, "--alter", "--delete-config", "my.key")
    kzlib.wait_for("the key to be deleted", lambda: "my.key" not in configs("--entity-name", 0, "--describe", "--all"))


def test_a_fetch_with_a_duplicate_partition_or_the_topic_id_zero(dev, topic):
    """Both differ from Apache Kafka on purpose; see docs/reference/differences.md."""
    dev.create_topic(topic)
    partition = dict(Partition=0, FetchOffset=0, PartitionMaxBytes=1000)
    with contextlib.closing(kafkawire.Connection(dev.port)) as c:

        def errors(version, **request):
            response = c.ask("Fetch", version, ReplicaId=-1, **request)
            return response["ErrorCode"], [p["ErrorCode"] for t in response["Responses"] for p in t["Partitions"]]

        kzlib.wait_for(
            "two results", lambda: errors(12, Topics=[dict(Topic=topic, Partitions=[partition] * 2)]) == (0, [0, 0])
        )
        assert errors(13, SessionEpoch=0, Topics=[dict(Partitions=[partition])]) == (0, [UNKNOWN_TOPIC_ID])


def test_the_tool_names_every_api_of_the_broker(dev):
    printed = dev.tool("broker-api-versions", check=0).stdout
    assert "UNKNOWN" not in printed
    for line in (
        "Produce(0): 0 to 11 [usable: 11]",
        "ConsumerGroupHeartbeat(68): 0 to 1 [usable: 0]",
        "ConsumerGroupDescribe(69): 0 to 1 [usable: 0]",
    ):
        assert f"\t{line},\n" in printed


def test_api_versions_match_the_message_definitions(dev):
    c = kafkawire.Connection(dev.port)
    served = {a["ApiKey"]: (a["MinVersion"], a["MaxVersion"]) for a in c.ask("ApiVersions", 0)["ApiKeys"]}
    for key, name in kafkawire.REQUESTS.items():
        if key in served:
            message = kafkawire.MESSAGES[name + "Request"]
            assert served[key] == (message.first, message.last), name
    # Envelope is for brokers that forward requests to a KRaft controller.
    missing = {kafkawire.REQUESTS[k] for k in kafkawire.REQUESTS.keys() - served.keys()}
    assert missing <= {"Envelope"}
    c.close()


def test_listeners_are_added_and_removed_dynamically(own_dev):
    plain, extra = own_dev.port, kzlib.free_port()
    c = kafkawire.Connection(plain)
    broker = str(c.ask("Metadata", 12, Topics=[])["Brokers"][0]["NodeId"])
    both = f"PLAINTEXT://127.0.0.1:{plain},EXTRA://127.0.0.1:{extra}"
    rejected = alter(c, BROKER, broker, listeners=both)
    assert "No security protocol defined for listener EXTRA" in rejected["ErrorMessage"], rejected
    rejected = alter(c, BROKER, broker, listeners=both.replace("EXTRA", "SSL"))
    assert "listener SSL needs a key and its certificate" in rejected["ErrorMessage"], rejected
    response = alter(
        c, BROKER, broker, listeners=both, listener_security_protocol_map="PLAINTEXT:PLAINTEXT,EXTRA:PLAINTEXT"
    )
    assert response["ErrorCode"] == 0, response
    new = kafkawire.Connection(extra)
    kzlib.wait_for(
        "the new address in the metadata",
        lambda: [b["Port"] for b in new.ask("Metadata", 12, Topics=[])["Brokers"]] == [extra],
    )
    assert [b["Port"] for b in c.ask("Metadata", 12, Topics=[])["Brokers"]] == [plain]
    # The new listener survives a restart with the unchanged server.properties.
    c.close()
    new.close()
    own_dev.stop()
    own_dev.start()
    new = kafkawire.Connection(extra)
    assert new.ask("ApiVersions", 0)["ErrorCode"] == 0
    assert alter(c, BROKER, broker, listeners=None, listener_security_protocol_map=None)["ErrorCode"] == 0
    kzlib.wait_for("the listener's connections to be closed", lambda: new.ask("ApiVersions", 0) is None)
    with socket.socket() as s:
        assert s.connect_ex(("127.0.0.1", extra)) != 0
    c.close()


def test_child_loggers_inherit_the_level(own_dev):
    def configs(*words):
        return own_dev.tool("configs", "--entity-type", "broker-loggers", "--entity-name", 0, *words, check=0).stdout

    configs("--alter", "--add-config", "kafka=WARN,kafka.controller=DEBUG,org.apache.kafka=ERROR")
    levels = configs("--describe")
    for logger in (
        "kafka.log.LogCleaner=WARN",
        "KafkaController=DEBUG",
        "AppInfoParser=ERROR",
        "state.change.logger=INFO",
    ):
        assert logger in levels


def test_idle_producer_ids_expire(kz, tmp_path):
    dev = kzlib.Dev(kz, tmp_path, properties="producer.id.expiration.check.interval.ms=5\n").start()
    try:
        dev.create_topic("t")
        with contextlib.closing(kafkawire.Connection(dev.port)) as client:

            def known():
                response = client.ask("DescribeProducers", 0, Topics=[{"Name": "t", "PartitionIndexes": [0]}])
                return sorted(p["ProducerId"] for p in response["Topics"][0]["Partitions"][0]["ActiveProducers"])

            for producer, hours_ago in enumerate((0, 2, 25)):
                batch = kafkawire.batch(
                    (None, b"v", int(time.time() - 3600 * hours_ago) * 1000), producer=producer, epoch=0, sequence=0
                )
                client.ask(
                    "Produce",
                    8,
                    Acks=1,
                    TimeoutMs=5000,
                    TopicData=[{"Name": "t", "PartitionData": [{"Index": 0, "Records": batch}]}],
                )
            # Several checks run while the tool does. The age of a timestamp does not count.
            dev.tool(
                "configs", "--alter", "--broker-defaults", "--add-config", "producer.id.expiration.ms=3600000", check=0
            )
            assert known() == [0, 1, 2]
            dev.tool("configs", "--alter", "--broker-defaults", "--add-config", "producer.id.expiration.ms=1", check=0)
            kzlib.wait_for("the producers to expire", lambda: known() == [])
    finally:
        dev.stop()
