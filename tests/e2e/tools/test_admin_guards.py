"""The admin tools with incomplete plans, and with brokers that cannot answer yet."""

import concurrent.futures
import contextlib
import json

import confluent_kafka
import pytest

import kzlib
from kzlib.kafka import transactions
from kzlib.kafka.cluster import Cluster
from kzlib.tools.faulty_dev import FaultyDev
from kzlib.zookeeper import zklib


@pytest.fixture(scope="module")
def faulty(kz, tmp_path_factory):
    with FaultyDev(kz, tmp_path_factory.mktemp("faulty"), "--topic", "t:1") as cluster:
        yield cluster


@pytest.mark.parametrize(
    "plan, error",
    [
        ("", "no offset for {t}-0"),
        ("{t},0,0\n", "no offset for {t}-1"),
        ("other,{t},0,0\nother,{t},1,0\n", "no offset for {t}-0"),
        ("{t},0,0\n{t},1,0\n{t}-store-changelog,0,0\n", "is not in an input topic"),
    ],
    ids=["empty", "partial", "other-group", "other-topic"],
)
def test_a_streams_reset_plan_must_list_exactly_the_input_partitions(dev, topic, tmp_path, plan, error):
    dev.create_topic(topic, 2)
    dev.create_topic(changelog := f"{topic}-store-changelog")
    file = tmp_path / "plan.csv"
    reset = "streams-application-reset", "--application-id", topic, "--input-topics", topic, "--from-file", file
    file.write_text(plan.format(t=topic))
    assert error.format(t=topic) in dev.tool(*reset, check=1).stderr
    assert changelog in dev.tool("topics", "--list", check=0).stdout
    file.write_text(f"{topic},0,0\n{topic},1,0\n")
    assert changelog in dev.tool(*reset, check=0).stdout


def test_a_streams_shift_does_not_start_at_the_end_against_the_config_file(dev, topic, tmp_path):
    dev.create_topic(topic)
    dev.tool("produce", topic, input="a\nb\nc\n", check=0)
    (file := tmp_path / "app.properties").write_text("auto.offset.reset=earliest\n")
    reset = "streams-application-reset", "--application-id", topic, "--input-topics", topic, "--config-file", file
    assert "no current committed offset" in dev.tool(*reset, "--shift-by", "1", check=1).stderr
    dev.tool(*reset, "--to-earliest", check=0)
    assert "Offset: 1\n" in dev.tool(*reset, "--shift-by", "1", check=0).stdout


def test_a_streams_reset_stops_at_an_open_transaction_with_read_committed(dev, topic):
    dev.create_topic(topic)
    dev.tool("produce", topic, input="a\nb\n", check=0)
    producer = transactions.producer(dev.bootstrap, topic)
    producer.begin_transaction()
    producer.produce(topic, "open")
    assert producer.flush(kzlib.LIMIT) == 0

    def reset(level, *target, check=0):
        options = "--application-id", topic, "--input-topics", topic, "--config-file", "/dev/stdin", *target
        return dev.tool("streams-application-reset", *options, input=f"isolation.level={level}\n", check=check)

    assert "Offset: 3\n" in reset("read_uncommitted", "--to-latest").stdout
    for target in ["--to-latest"], ["--to-offset", 3], ["--to-datetime", "2200-01-01T00:00:00.000"]:
        assert "Offset: 2\n" in reset("read_committed", *target).stdout
    assert "Invalid value committed" in reset("committed", "--to-latest", check=1).stderr
    producer.abort_transaction(kzlib.LIMIT)


def test_if_not_exists_succeeds_after_a_lost_response(faulty, topic):
    faulty.do("fault add --api create-topics --drop-response --times 1")
    faulty.create_topic(topic, 1, "--if-not-exists")
    assert topic in faulty.tool("topics", "--list", check=0).stdout


def test_ensure_topic_succeeds_after_a_lost_response(kz, faulty, topic, tmp_path):
    (client := tmp_path / "client").write_text(f"bootstrap.servers={faulty.bootstrap}\n")
    (topics := tmp_path / "topics").write_text(f"topics:\n  - name: {topic}\n    partitions: 2\n")
    faulty.do("fault add --api create-topics --drop-response --times 1")
    kzlib.run(kz, "cub", "ensure-topic", client, topics, 30, "--create_if_not_exists", check=0)


def test_a_negative_offset_in_a_reset_plan_does_not_rewind_the_group(dev, topic, tmp_path):
    dev.create_topic(topic)
    (tmp_path / "plan.csv").write_text(f"{topic},0,-1\n")
    reset = "consumer-groups", "--reset-offsets", "--group", topic, "--from-file", tmp_path / "plan.csv"
    assert "Invalid negative offset" in dev.tool(*reset, "--execute", "--yes", check=1).stderr


def test_a_time_before_1970_is_the_start_of_the_log(dev, topic):
    dev.create_topic(topic)
    dev.tool("produce", topic, input="record\n", check=0)
    reset = "consumer-groups", "--reset-offsets", "--group", topic, "--topic", topic, "--dry-run", "--export"
    assert dev.tool(*reset, "--to-datetime", "1969-12-31T23:59:59.999", check=0).stdout.endswith(",0,0\n\n")


def test_a_quoted_key_is_not_stored_in_a_broker(faulty):
    alter = "configs", "--alter", "--broker-defaults", "--add-config", "'log.retention.ms=-1'"
    assert "Invalid character found for config key" in faulty.tool(*alter, check=1).stderr


def test_an_election_through_zookeeper_fails_for_a_missing_partition(dev, topic, tmp_path):
    (tmp_path / "partitions.json").write_text(json.dumps({"partitions": [{"topic": topic, "partition": 0}]}))
    words = "--zookeeper", dev.zookeeper, "--path-to-json-file", tmp_path / "partitions.json"
    assert "Skipping" in kzlib.run(dev.kz, "preferred-replica-election", *words, check=1).stdout


@pytest.mark.parametrize("error", ["COORDINATOR_LOAD_IN_PROGRESS", "COORDINATOR_NOT_AVAILABLE"])
def test_listing_groups_waits_for_a_coordinator(faulty, error):
    faulty.tool(
        "consumer-groups", "--reset-offsets", "--group", "g", "--topic", "t", "--to-latest", "--execute", check=0
    )
    faulty.do(f"fault add --api listgroups --error {error} --times 2")
    assert faulty.tool("kafka-consumer-groups.sh", "--list", check=0).stdout == "g\n"


@pytest.mark.slow
def test_a_transaction_of_unknown_duration_is_not_left_out(faulty):
    producer = confluent_kafka.Producer({"bootstrap.servers": faulty.bootstrap, "transactional.id": "open"})
    producer.init_transactions()
    producer.begin_transaction()
    producer.produce("t", b"record")
    producer.flush()
    assert "open" in faulty.tool("transactions", "list", "--duration-filter", 0, check=0).stdout
    faulty.do("fault add --api describetransactions --drop-response")
    faulty.tool("transactions", "list", "--duration-filter", 0, "--timeout", "2s", check=1)


@pytest.mark.slow
def test_a_broker_without_metadata_is_not_an_empty_cluster(kz, tmp_path):
    """kz's broker delays its empty response by 5 s. Apache's sends it at once."""
    lines = "topics --list", "topics --delete --if-exists --topic t", "group --list", "broker-api-versions", "log-dirs"
    with contextlib.closing(Cluster(kz, tmp_path, implementations=("kz",))) as cluster:
        cluster.create_topic("t", 1, 1)
        cluster.brokers[0].stop()
        zookeeper = zklib.client(cluster.zookeeper)
        try:
            zookeeper.create("/controller", b'{"version":1,"brokerid":77,"timestamp":"0"}')
            cluster.brokers[0].start(wait=False).wait_ready()
            at = "--bootstrap-server", f"127.0.0.1:{cluster.brokers[0].port}"
            with concurrent.futures.ThreadPoolExecutor(len(lines) + 1) as pool:
                waiting = pool.submit(kzlib.run, kz, "kafka-topics.sh", "--list", *at, check=0)
                ended = pool.map(lambda line: kzlib.run(kz, *line.split(), *at, "--timeout", "7s").returncode, lines)
                statuses = dict(zip(lines, ended))
                zookeeper.delete("/controller")
            assert statuses == dict.fromkeys(lines, 1)
            assert waiting.result().stdout == "t\n"
        finally:
            zookeeper.stop()
