"""A ZooKeeper that was restored from a backup has older retention settings. The brokers delete nothing under them."""

import contextlib
import json
import re
import shlex
import shutil
import time

import pytest

import kzlib
from kzlib.kafka.cluster import Cluster

DAY_MS = 24 * 3600 * 1000
REPORT = "older retention settings of the topic"


@pytest.fixture
def cluster(kz, tmp_path):
    settings = "log.retention.check.interval.ms=200\n"
    with contextlib.closing(Cluster(kz, tmp_path, ["kz"], settings)) as created:
        yield created


@contextlib.contextmanager
def stopped(cluster):
    """Stops the broker and ZooKeeper, and yields ZooKeeper's directory."""
    cluster.brokers[0].stop()
    cluster.zk.stop()
    yield cluster.dir / "zookeeper"
    cluster.zk = kzlib.Process(cluster.zk.p.args, cluster.dir / f"zookeeper-{cluster.brokers[0].starts}.log")
    kzlib.wait_for("ZooKeeper", lambda: kzlib.can_connect(int(cluster.zookeeper.rpartition(":")[2])))
    cluster.brokers[0].start()


def back_up(cluster):
    with stopped(cluster) as data:
        shutil.copytree(data, cluster.dir / "backup")


def restore(cluster):
    with stopped(cluster) as data:
        shutil.rmtree(data)
        shutil.copytree(cluster.dir / "backup", data)


def produce_old_record(cluster, topic):
    record = json.dumps({"key": "k", "value": "v", "timestamp": int(time.time() * 1000) - 10 * DAY_MS})
    cluster.tool("produce", topic, "--input", "jsonl", "--allow-expired", input=record + "\n", check=0)


def has_records(cluster, topic):
    return any(segment.stat().st_size for segment in (cluster.brokers[0].data / f"{topic}-0").glob("*.log"))


@pytest.mark.parametrize(
    "change",
    [["--topic", "t", "--add-config", "retention.ms=-1"], ["--broker-defaults", "--add-config", "log.retention.ms=-1"]],
    ids=["topic", "default"],
)
def test_status_names_the_command_that_puts_the_later_retention_back(cluster, change):
    cluster.create_topic("t", 1, 1)
    back_up(cluster)
    cluster.tool("configs", "--alter", *change, check=0)
    restore(cluster)
    cluster.tool("configs", "set", "t", "max.message.bytes=5000", check=0)  # decides nothing about the retention
    cluster.brokers[0].stop()
    cluster.brokers[0].start()

    status = kzlib.wait_for("the report", lambda: REPORT in (text := cluster.tool("status").stdout) and text)
    command = shlex.split(re.search(r"`kz (configs [^`]*)`", status)[1])
    assert command[:-2] == ["configs", "--alter", *change]  # followed by -b and the address
    kzlib.run(cluster.kz, *command, check=0)
    kzlib.wait_for("the report to end", lambda: REPORT not in cluster.tool("status", check=0).stdout)


def test_the_advice_for_a_topic_that_the_backup_lacks_can_be_followed(cluster):
    back_up(cluster)
    cluster.create_topic("t", 1, 1, "--config=retention.ms=-1")
    restore(cluster)

    status = kzlib.wait_for("the report", lambda: REPORT in (text := cluster.tool("status").stdout) and text)
    assert "first create it again" in status
    cluster.tool("topics", "--create", "--topic", "t", "--replica-assignment", 0, check=0)
    kzlib.run(cluster.kz, *shlex.split(re.search(r"`kz (configs [^`]*)`", status)[1]), check=0)
    kzlib.wait_for("the report to end", lambda: REPORT not in cluster.tool("status").stdout)


@pytest.mark.slow
def test_no_record_is_deleted_under_the_retention_of_a_backup(cluster):
    for topic in ("raised", "compacted", "unchanged"):
        cluster.create_topic(topic, 1, 1)
    cluster.create_topic("sized", 1, 1, "--config=retention.ms=-1", "--config=retention.bytes=1")
    back_up(cluster)
    cluster.tool("configs", "set", "raised", "retention.ms=-1", check=0)
    cluster.tool("configs", "set", "compacted", "cleanup.policy=compact", check=0)
    cluster.tool("configs", "unset", "sized", "retention.bytes", check=0)
    cluster.tool("configs", "set", "sized", "segment.ms=1", check=0)
    cluster.create_topic("newer", 1, 1, "--config=retention.ms=-1")
    kept = ["raised", "compacted", "sized", "newer"]
    for topic in (*kept, "unchanged"):
        produce_old_record(cluster, topic)
    cluster.tool("produce", "sized", input="in a second segment\n", check=0)
    restore(cluster)

    kzlib.wait_for("the first retention check", lambda: not has_records(cluster, "unchanged"), 30 + kzlib.LIMIT)
    assert has_records(cluster, "raised")
    cluster.tool("configs", "set", "raised", "retention.ms=1000", check=0)
    kzlib.wait_for("a retention that was lowered on purpose", lambda: not has_records(cluster, "raised"))
    assert [topic for topic in kept if has_records(cluster, topic)] == ["compacted", "sized", "newer"]
    assert cluster.tool("get-offsets", "--topic", "sized", "--time", -2, check=0).stdout == "sized:0:0\n"


@pytest.mark.slow
def test_a_retention_that_is_lowered_while_the_broker_is_down_applies(cluster):
    cluster.create_topic("t", 1, 1, "--config=retention.ms=-1")
    produce_old_record(cluster, "t")
    cluster.brokers[0].stop()
    lowered = json.dumps({"version": 1, "config": {"retention.ms": "1000"}})
    kzlib.run(cluster.kz, "zk-cli", "-server", cluster.zookeeper, "set", "/config/topics/t", lowered, check=0)
    cluster.brokers[0].start()
    kzlib.wait_for("the first retention check", lambda: not has_records(cluster, "t"), 30 + kzlib.LIMIT)
    assert REPORT not in cluster.brokers[0].process.output()
