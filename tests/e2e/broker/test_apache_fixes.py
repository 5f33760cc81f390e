"""Fixes of Apache Kafka 3.4.1 to 3.9.1 that kz has adopted. apache-fixes.md in this folder lists them."""

import contextlib
import socket

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.security import secured

INVALID_REQUEST = 42


def test_creating_the_kraft_metadata_topic_is_an_invalid_request(dev):
    """KAFKA-16975"""
    with secured.connect(dev.port) as c:
        topic = dict(Name="__cluster_metadata", NumPartitions=1, ReplicationFactor=1)
        result = c.ask("CreateTopics", 7, Topics=[topic], timeoutMs=60000)["Topics"][0]
    assert result["ErrorCode"] == INVALID_REQUEST
    assert result["ErrorMessage"] == "Creation of internal topic __cluster_metadata is prohibited."


def test_the_state_filter_of_list_groups_ignores_case(dev, topic):
    """KAFKA-16095"""
    dev.create_topic(topic)
    dev.tool(
        "consumer-groups", "--reset-offsets", "--group", "idle", "--topic", topic, "--to-earliest", "--execute", check=0
    )
    with secured.connect(dev.port) as c:
        for state, groups in (("eMPTY", ["idle"]), ("stable", [])):
            assert [g["GroupId"] for g in c.ask("ListGroups", 4, StatesFilter=[state])["Groups"]] == groups


def broker_properties(directory, dev, listeners):
    path = directory / "server.properties"
    path.write_text(
        f"broker.id=1\nlog.dirs={directory}/data\nzookeeper.connect={dev.zookeeper}/{directory.name}\n"
        f"listeners={listeners}\n"
        "listener.security.protocol.map=A:PLAINTEXT,B:PLAINTEXT,C:PLAINTEXT\ninter.broker.listener.name=A\n"
    )
    return path


def test_an_ipv4_and_an_ipv6_listener_share_a_port(kz, dev, tmp_path):
    """KAFKA-13299"""
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        pytest.skip("this machine has no IPv6 loopback address")
    port = kzlib.free_port()
    broker = kzlib.Process(
        [kz, "kafka-server-start", broker_properties(tmp_path, dev, f"A://127.0.0.1:{port},B://[::1]:{port}")],
        tmp_path / "broker.log",
    )

    def advertised(host):
        with contextlib.closing(kafkawire.Connection(port, host)) as c:
            return [b["Host"] for b in c.ask("Metadata", 1, Topics=[])["Brokers"]]

    try:
        kzlib.wait_for(
            "the broker", lambda: broker.assert_alive() or "started (kafka.server.KafkaServer)" in broker.output()
        )
        for host in ("127.0.0.1", "::1"):
            kzlib.wait_for(f"the listener on {host}", lambda: advertised(host) == [host])
    finally:
        broker.stop()


@pytest.mark.parametrize(
    "hosts",
    [("127.0.0.1", "127.0.0.2"), ("[::1]", "[::2]"), ("localhost", "[::1]"), ("127.0.0.1", "[::1]", "127.0.0.2")],
)
def test_other_listeners_cannot_share_a_port(kz, dev, tmp_path, hosts):
    listeners = ",".join(f"{name}://{host}:9092" for name, host in zip("ABC", hosts))
    assert (
        "Each listener must have a different port"
        in kzlib.run(kz, "kafka-server-start", broker_properties(tmp_path, dev, listeners), check=1).stderr
    )


def list_topics(dev, tmp_path, properties, **options):
    (tmp_path / "client.properties").write_text(properties)
    return dev.tool("topics", "--list", "--command-config", tmp_path / "client.properties", **options)


def test_security_protocol_is_case_insensitive(dev, tmp_path):
    """KAFKA-15053"""
    list_topics(dev, tmp_path, "security.protocol=plaintext\n", check=0)
    # These must not fall back to PLAINTEXT, with which the command would succeed.
    assert (
        "KafkaClient"
        in list_topics(dev, tmp_path, "security.protocol=sasl_plaintext\nsasl.mechanism=PLAIN\n", check=1).stderr
    )
    assert (
        "/none.jks"
        in list_topics(dev, tmp_path, "security.protocol=Ssl\nssl.truststore.location=/none.jks\n", check=1).stderr
    )
    assert "Invalid value tls " in list_topics(dev, tmp_path, "security.protocol=tls\n", check=1).stderr


OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;"


def allowing(*urls):
    return {"KAFKA_OPTS": "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=" + ",".join(urls)}


@pytest.mark.parametrize("url", ["file:///etc/passwd", "http://127.0.0.1:1/token"])
def test_a_tool_uses_only_allowed_token_urls(dev, tmp_path, url):
    """CVE-2025-27817"""
    properties = (
        f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.jaas.config={OAUTH}\n"
        f"sasl.oauthbearer.token.endpoint.url={url}\n"
    )
    assert (
        f"{url} is not allowed" in list_topics(dev, tmp_path, properties, env=allowing("file:///token"), check=1).stderr
    )


def test_a_broker_uses_only_allowed_key_urls(kz, dev, tmp_path):
    """CVE-2025-27817"""
    allowed, forbidden, port = "http://127.0.0.1:1/keys", "file:///etc/passwd", kzlib.free_port()
    file = broker_properties(tmp_path, dev, f"A://127.0.0.1:{port},B://127.0.0.1:0")
    key = "listener.name.b.sasl.oauthbearer.jwks.endpoint.url"
    file.write_text(
        file.read_text().replace("B:PLAINTEXT", "B:SASL_PLAINTEXT")
        + f"sasl.enabled.mechanisms=OAUTHBEARER\nlistener.name.b.oauthbearer.sasl.jaas.config={OAUTH}\n"
        f"{key}={allowed}\n"
    )
    assert f"{allowed} is not allowed" in kzlib.run(kz, "kafka-server-start", file, env=allowing(), check=1).stderr

    broker = kzlib.Process(
        [kz, "kafka-server-start", file], tmp_path / "broker.log", env=allowing("file:///other", allowed)
    )
    try:
        kzlib.wait_for(
            "the broker", lambda: broker.assert_alive() or "started (kafka.server.KafkaServer)" in broker.output()
        )
        with secured.connect(port) as c:
            change = dict(
                ResourceType=4, ResourceName="1", Configs=[dict(Name=key, ConfigOperation=0, Value=forbidden)]
            )
            result = c.ask("IncrementalAlterConfigs", 1, Resources=[change])["Responses"][0]
        assert result["ErrorCode"] != 0 and f"{forbidden} is not allowed" in result["ErrorMessage"]
    finally:
        broker.stop()
