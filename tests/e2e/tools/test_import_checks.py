"""An import stops before it stores a record that retention would delete, or that would split its key."""

import json
import shlex
import time
import zlib

import pytest

import kzlib
from kzlib.tools import console

DAY_MS = 86_400_000
JAVA_PARTITION = 3  # of the key "alice" among 6 partitions
LIBRDKAFKA_PARTITION = zlib.crc32(b"alice") % 6
OTHER_PARTITION = min({0, 1, 2} - {JAVA_PARTITION, LIBRDKAFKA_PARTITION})


def aged(days):
    return {"key": "k", "value": str(days), "timestamp": int(time.time() * 1000) - days * DAY_MS}


def load(dev, topic, records, *options, check=0):
    lines = "".join(json.dumps(record) + "\n" for record in records)
    return dev.tool("produce", topic, "--input", "jsonl", *options, input=lines, check=check).stderr


def shown(dev, topic, field):
    return dev.tool("consume", topic, "--format", field + "\\n", check=0).stdout.split()


@pytest.mark.parametrize("policy", ["delete", "compact,delete"])
def test_an_expired_record_stops_the_import(dev, topic, policy):
    dev.create_topic(topic, 1, "--config", f"cleanup.policy={policy}")
    error = load(dev, topic, [aged(6), aged(8), aged(0)], check=1)
    assert "line 2: the timestamp" in error and "retention.ms=604800000" in error and "--allow-expired" in error
    assert shown(dev, topic, "%v") == ["6"]
    assert load(dev, topic, [aged(8)], "--allow-expired") == ""
    assert load(dev, topic, [{**aged(9), "timestamp": -1}]) == ""
    assert shown(dev, topic, "%v") == ["6", "8", "9"]


@pytest.mark.parametrize(
    "config", ["retention.ms=-1", "cleanup.policy=compact", "message.timestamp.type=LogAppendTime"]
)
def test_an_old_record_that_stays_is_imported(dev, topic, config):
    dev.create_topic(topic, 1, "--config", config)
    assert load(dev, topic, [aged(400)]) == ""
    assert shown(dev, topic, "%v") == ["400"]


def test_a_partition_that_splits_a_key_stops_the_import(dev, topic):
    dev.create_topic(topic, 6)
    record = {"key": "alice", "value": "v", "partition": OTHER_PARTITION}
    error = load(dev, topic, [record], check=1)
    assert f"line 1: neither Java's nor librdkafka's partitioner chooses partition {OTHER_PARTITION} of 6" in error
    assert "--repartition" in error and "--keep-partitions" in error
    load(dev, topic, [record], "--repartition")
    assert shown(dev, topic, "%p") == [str(JAVA_PARTITION)]
    load(dev, topic, [record], "--keep-partitions")
    load(dev, topic, [record], "--partition", OTHER_PARTITION)
    load(dev, topic, [{**record, "partition": partition} for partition in (JAVA_PARTITION, LIBRDKAFKA_PARTITION)])
    load(dev, topic, [{**record, "key": key} for key in (None, "")])
    expected = [JAVA_PARTITION] * 2 + [LIBRDKAFKA_PARTITION] + [OTHER_PARTITION] * 4
    assert sorted(map(int, shown(dev, topic, "%p"))) == sorted(expected)


def test_an_import_continues_if_the_settings_may_not_be_read(kz, tmp_path):
    dev = kzlib.Dev(
        kz, tmp_path,
        properties="authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nallow.everyone.if.no.acl.found=true\n",
    )  # fmt: skip
    dev.start()
    try:
        dev.create_topic("t")
        grant = ["--allow-principal", "User:ANONYMOUS", "--operation", "Read", "--operation", "Write"]
        dev.tool("acls", "--add", *grant, "--topic", "t", check=0)
        kzlib.wait_for("the ACL", lambda: dev.tool("configs", "--describe", "--topic", "t").returncode != 0)
        assert load(dev, "t", [aged(8), aged(9)]).count("not compared with the topic's retention") == 1
        assert shown(dev, "t", "%v") == ["8", "9"]
    finally:
        dev.stop()


def test_the_console_warns_and_shows_a_command_that_works(dev, topic):
    dev.create_topic(topic, 6)
    body = {"records": [{**aged(8), "key": "alice", "partition": OTHER_PARTITION}]}
    preview = console.Api(console.dev_url(dev)).post(f"topics/{topic}/records", body, dry_run=True)
    assert "older than the topic's retention: 1" in preview["warnings"][0]
    kzlib.run("sh", "-c", preview["command"].replace("kz produce", f"{shlex.quote(dev.kz)} produce"), check=0)
    assert shown(dev, topic, "%p") == [str(OTHER_PARTITION)]
