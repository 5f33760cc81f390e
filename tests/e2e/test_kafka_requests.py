"""Requests as bytes, where clients' libraries would hide what a broker answers."""
import contextlib
import socket
import time

import kafkawire
import kzlib

TOPIC, BROKER = 2, 4


def alter(connection, kind, name, **settings):
    """IncrementalAlterConfigs; _ for a dot, None deletes."""
    changes = [dict(Name=k.replace("_", "."), ConfigOperation=int(v is None), Value=v) for k, v in settings.items()]
    answer = connection.ask("IncrementalAlterConfigs", 1, Resources=[dict(ResourceType=kind, ResourceName=name, Configs=changes)])
    return answer["Responses"][0]


def described(connection, kind, name, key):
    answer = connection.ask("DescribeConfigs", 4, Resources=[dict(ResourceType=kind, ResourceName=name, ConfigurationKeys=[key])])
    return answer["Results"][0]["Configs"][0]["Value"]


def test_who_changes_a_configuration_reads_it_at_once(dev, topic):
    dev.create_topic(topic)
    c = kafkawire.Connection(dev.port)
    for i in range(1, 51):
        assert alter(c, TOPIC, topic, retention_ms=str(i * 1000))["ErrorCode"] == 0
        assert described(c, TOPIC, topic, "retention.ms") == str(i * 1000)
    c.close()


def test_what_clients_guess_a_brokers_release_from(dev):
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


def test_listeners_come_and_go_while_the_broker_runs(own_dev):
    plain, extra = own_dev.port, kzlib.free_port()
    c = kafkawire.Connection(plain)
    broker = str(c.ask("Metadata", 12, Topics=[])["Brokers"][0]["NodeId"])
    both = f"PLAINTEXT://127.0.0.1:{plain},EXTRA://127.0.0.1:{extra}"
    refused = alter(c, BROKER, broker, listeners=both)
    assert "No security protocol defined for listener EXTRA" in refused["ErrorMessage"], refused
    refused = alter(c, BROKER, broker, listeners=both.replace("EXTRA", "SSL"))
    assert "listener SSL needs a key and its certificate" in refused["ErrorMessage"], refused
    answer = alter(c, BROKER, broker, listeners=both, listener_security_protocol_map="PLAINTEXT:PLAINTEXT,EXTRA:PLAINTEXT")
    assert answer["ErrorCode"] == 0, answer
    new = kafkawire.Connection(extra)
    kzlib.wait_for("the new address in the metadata", lambda: [b["Port"] for b in new.ask("Metadata", 12, Topics=[])["Brokers"]] == [extra])
    assert [b["Port"] for b in c.ask("Metadata", 12, Topics=[])["Brokers"]] == [plain]
    # Kept over a restart, which reads the old file.
    c.close()
    new.close()
    own_dev.stop()
    own_dev.start()
    new = kafkawire.Connection(extra)
    assert new.ask("ApiVersions", 0)["ErrorCode"] == 0
    assert alter(c, BROKER, broker, listeners=None, listener_security_protocol_map=None)["ErrorCode"] == 0
    kzlib.wait_for("its connections to be closed with the listener", lambda: new.ask("ApiVersions", 0) is None)
    with socket.socket() as s:
        assert s.connect_ex(("127.0.0.1", extra)) != 0
    c.close()


def test_a_logger_passes_its_level_down(own_dev):
    def configs(*words):
        return own_dev.tool("configs", "--entity-type", "broker-loggers", "--entity-name", 0, *words, check=0).stdout

    configs("--alter", "--add-config", "kafka=WARN,kafka.controller=DEBUG,org.apache.kafka=ERROR")
    levels = configs("--describe")
    for logger in "kafka.log.LogCleaner=WARN", "KafkaController=DEBUG", "AppInfoParser=ERROR", "state.change.logger=INFO":
        assert logger in levels


def test_a_producer_that_is_silent_for_long_is_forgotten(kz, tmp_path):
    dev = kzlib.Dev(kz, tmp_path, properties="producer.id.expiration.check.interval.ms=50\n").start()
    try:
        dev.create_topic("t")
        with contextlib.closing(kafkawire.Connection(dev.port)) as client:
            def known():
                answer = client.ask("DescribeProducers", 0, Topics=[{"Name": "t", "PartitionIndexes": [0]}])
                return sorted(p["ProducerId"] for p in answer["Topics"][0]["Partitions"][0]["ActiveProducers"])

            for producer, hours_ago in enumerate((0, 2, 25)):
                batch = kafkawire.batch((None, b"v", int(time.time() - 3600 * hours_ago) * 1000), producer=producer, epoch=0, sequence=0)
                client.ask("Produce", 8, Acks=1, TimeoutMs=5000, TopicData=[{"Name": "t", "PartitionData": [{"Index": 0, "Records": batch}]}])
            kzlib.wait_for("those of the last day", lambda: known() == [0, 1])
            dev.tool("configs", "--alter", "--broker-defaults", "--add-config", "producer.id.expiration.ms=3600000", check=0)
            kzlib.wait_for("those of the last hour", lambda: known() == [0])
    finally:
        dev.stop()
