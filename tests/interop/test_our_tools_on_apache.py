"""Runs kz's tools against Apache Kafka 3.4.0 and 2.7.1 and Apache ZooKeeper, and compares them with Apache's
tools."""

import json

import pytest

import kzlib
from kzlib.kafka.cluster import Cluster

ONE_BROKER = """offsets.topic.replication.factor=1
offsets.topic.num.partitions=50
zookeeper.session.timeout.ms=18000
"""


@pytest.fixture(scope="module", params=["2.7.1", "3.4.0"])
def apache(request, kz, tmp_path_factory):
    directory = tmp_path_factory.mktemp("apache-" + request.param)
    cluster = Cluster(kz, directory, [request.param], ONE_BROKER, zookeeper="apache")
    yield cluster
    cluster.close()


def ours(kz, apache, tool, *args, **kw):
    return kzlib.run(kz, tool, "--bootstrap-server", apache.bootstrap, *args, **kw)


def theirs(apache, *args, **kw):
    main = "org.apache.kafka.tools.TopicCommand"
    return kzlib.java_tool(kzlib.KAFKA_RELEASE, main, "--bootstrap-server", apache.bootstrap, *args, **kw)


def test_topics_outputs_equal(kz, apache, topic):
    created = ours(
        kz, apache, "topics", "--create", "--topic", topic, "--partitions", 3, "--replication-factor", 1,
        "--config", "segment.bytes=1048576", check=0,
    )  # fmt: skip
    assert created.stdout == f"Created topic {topic}.\n"
    for args in (
        ["--describe", "--topic", topic],
        ["--list"],
        ["--describe", "--topics-with-overrides"],
        ["--describe", "--under-replicated-partitions"],
    ):
        a, b = ours(kz, apache, "topics", *args), theirs(apache, *args)
        assert sorted(a.stdout.splitlines()) == sorted(b.stdout.splitlines()), args
        assert a.returncode == b.returncode
    for args in (
        ["--create", "--topic", topic],
        ["--create", "--topic", topic + "-2", "--replication-factor", "2"],
        ["--alter", "--topic", topic, "--partitions", "2"],
        ["--describe", "--topic", "no-such-topic"],
        ["--create", "--topic", topic + "-3", "--config", "retention.ms=abc"],
        ["--create", "--topic", topic + "-4", "--partitions", "0"],
        ["--delete", "--topic", "no-such-topic"],
    ):
        a, b = ours(kz, apache, "kafka-topics.sh", *args), theirs(apache, *args)
        assert a.stdout == b.stdout.replace("Optional[no-such-topic]", "no-such-topic"), args
        assert a.returncode == b.returncode == 1, args
    ours(kz, apache, "topics", "--alter", "--topic", topic, "--partitions", 5, check=0)
    assert "PartitionCount: 5" in theirs(apache, "--describe", "--topic", topic).stdout
    ours(kz, apache, "topics", "--delete", "--topic", topic, check=0)
    kzlib.wait_for("deletion", lambda: topic not in ours(kz, apache, "topics", "--list").stdout.split())


@pytest.mark.parametrize("codec", ["none", "gzip", "snappy", "lz4", "zstd"])
def test_console_tools(kz, apache, topic, codec):
    ours(kz, apache, "topics", "--create", "--topic", topic, "--partitions", 2, "--replication-factor", 1, check=0)
    lines = "".join(f"key{i}\tvalue {i} squeeze squeeze squeeze squeeze\n" for i in range(2000))
    ours(
        kz, apache, "console-producer", "--topic", topic, "--compression-codec", codec, "--property", "parse.key=true",
        input=lines, check=0,
    )  # fmt: skip
    mine = ours(
        kz, apache, "console-consumer", "--topic", topic, "--from-beginning", "--max-messages", 2000,
        "--timeout-ms", 20000, "--property", "print.key=true", check=0,
    )  # fmt: skip
    assert sorted(mine.stdout.splitlines()) == sorted(lines.splitlines())
    java = kzlib.java_tool(
        apache.brokers[0].implementation, "kafka.tools.ConsoleConsumer", "--bootstrap-server", apache.bootstrap,
        "--topic", topic, "--from-beginning", "--max-messages", "2000", "--timeout-ms", "20000",
        "--property", "print.key=true", check=0,
    )  # fmt: skip
    assert sorted(java.stdout.splitlines()) == sorted(lines.splitlines())


def test_listing_tools(kz, apache, topic):
    def rows(*args):
        return json.loads(ours(kz, apache, *args, "-o", "json", check=0).stdout)

    def has(*args, **wanted):
        found = rows(*args)
        assert any(wanted.items() <= row.items() for row in found), f"{args}: {found}"

    ours(
        kz, apache, "topics", "--create", "--topic", topic, "--partitions", 1, "--config", "retention.ms=86400000",
        check=0,
    )  # fmt: skip
    ours(kz, apache, "console-producer", "--topic", topic, input="a\nb\nc\n", check=0)
    ours(
        kz, apache, "console-consumer", "--topic", topic, "--group", topic, "--from-beginning", "--max-messages", 1,
        check=0,
    )  # fmt: skip
    ours(kz, apache, "configs", "--alter", "--user", "ann", "--add-config", "producer_byte_rate=1000", check=0)
    has("consumer-groups", "--list", "--state", group=topic, state="Empty")
    has("consumer-groups", "--describe", "--group", topic, topic=topic, current_offset=1, lag=2)
    has("groups", "--list", group=topic, protocol="consumer")
    has("lag", group=topic, lag=2)
    has("get-offsets", "--topic", topic, partition=0, offset=3)
    has("configs", "--describe", "--topic", topic, key="retention.ms", value="86400000")
    has("configs", "--describe", "--broker", 0, "--all", key="zookeeper.connect", value=apache.zookeeper)
    has("configs", "--describe", "--user", "ann", key="producer_byte_rate")
    has("log-dirs", "--describe", "--topic-list", topic, broker=0, topic=topic, partition=0)
    has("broker-api-versions", api="Produce", max_version={"2.7.1": 8, "3.4.0": 9}[apache.brokers[0].implementation])
    assert rows("reassign-partitions", "--list") == rows("features", "describe") == []
    kzlib.wait_for("a healthy cluster", lambda: rows("status")["healthy"])
    output = kzlib.run(kz, "cluster", "cluster-id", "--bootstrap-server", apache.bootstrap, check=0).stdout
    assert output.replace("Cluster ID: ", "cluster.id=") in (apache.brokers[0].data / "meta.properties").read_text()


def test_unsupported_api_hint_names_required_and_actual_version(kz, apache, topic):
    ours(kz, apache, "topics", "--create", "--topic", topic, check=0)
    kzlib.wait_for("the partition leader", lambda: ours(kz, apache, "get-offsets", "--topic", topic).stdout)
    here = apache.brokers[0].implementation[:3]
    for since, *args in (
        ("2.8", "transactions", "describe-producers", "--topic", topic, "--partition", 0),
        ("3.0", "transactions", "list"),
        ("3.7 (KRaft)", "client-metrics", "--list"),
    ):
        p = ours(kz, apache, *args, check=int(here < since))
        assert (f"hint: this needs Kafka {since} or later; the broker is Kafka {here}" in p.stderr) == (here < since), (
            p.stderr
        )


def test_topics_with_zookeeper_option(kz, apache, topic):
    def topics(*args, check=0):
        return kzlib.run(kz, "topics", "--zookeeper", apache.zookeeper, *args, check=check).stdout

    assert (
        topics("--create", "--topic", topic, "--partitions", 2, "--replication-factor", 1)
        == f"Created topic {topic}.\n"
    )
    kzlib.wait_for("leaders", lambda: theirs(apache, "--describe", "--topic", topic).stdout.count("Leader: 0") == 2)
    assert topic in topics("--list").split()
    topics("--alter", "--topic", topic, "--partitions", 3)
    kzlib.wait_for("3 leaders", lambda: theirs(apache, "--describe", "--topic", topic).stdout.count("Leader: 0") == 3)
    topics("--delete", "--topic", topic)
    kzlib.wait_for("deletion", lambda: topic not in theirs(apache, "--list").stdout.split())


def test_zk_cli(kz, apache):
    def cli(*args, check=0, input=None):
        return kzlib.run(kz, "zk-cli", "-server", apache.zookeeper, *args, check=check, input=input)

    cli("create", "/kz-cli", "hello")
    assert "hello" in cli("get", "/kz-cli").stdout
    assert "brokers" in cli("ls", "/").stdout
    cli("delete", "/kz-cli")
    assert "Node does not exist: /kz-cli" in cli("get", "/kz-cli", check=1).stderr
