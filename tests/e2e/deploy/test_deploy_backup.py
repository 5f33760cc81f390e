"""`kz deploy backup` and `restore` on pseudo clusters."""

import contextlib
import json
import re
import shutil

import pytest

import kzlib
from kzlib.deploy.pseudo_cluster import PATIENT_PRODUCER, RECORDS, PseudoCluster

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    """The backup is older than the last records and than the topic `later`."""
    with contextlib.closing(PseudoCluster(kz, tmp_path_factory.mktemp("backup"), 3)) as c:
        c.set("kafka", "offsets.topic.num.partitions", 1)
        c.set("kafka", "group.initial.rebalance.delay.ms", 0)
        c.deploy("apply")
        c.create_topic("t", "--partitions", 3)
        c.backup = c.dir / "backup"
        c.deploy("backup", c.backup)
        c.deploy("restart", "--role", "broker", "--yes")  # raises the leader epochs
        c.tool("console-producer", "--topic", "t", *PATIENT_PRODUCER, input="\n".join(RECORDS))
        c.create_topic("later")
        yield c
    shutil.rmtree(c.dir / "hosts")


def zookeeper_files(cluster):
    return {(path, path.stat().st_mtime_ns) for path in cluster.dir.glob("hosts/*/zookeeper/**/*")}


def test_a_backup_is_private_and_never_replaced(cluster):
    assert cluster.backup.stat().st_mode & 0o077 == 0
    assert "exists" in cluster.deploy("backup", cluster.backup, check=1).stderr
    assert "No such file" in cluster.deploy("backup", cluster.dir / "missing/backup", check=1).stderr


def test_a_rejected_restore_changes_nothing(cluster, tmp_path):
    def rejected(backup, *options):
        result = cluster.deploy("restore", backup, *options, check=1)
        return result.stdout + result.stderr

    assert "kz deploy stop" in rejected(cluster.backup, "--yes")
    cluster.deploy("stop", "--yes")
    cluster.deploy("backup", tmp_path / "stopped")
    files, text = zookeeper_files(cluster), cluster.file.read_text()
    assert "--yes" in rejected(cluster.backup)
    assert "is not a backup" in rejected(cluster.dir, "--yes")
    (tmp_path / "stopped/cluster.toml").write_text("invalid")
    assert "repair the backup's file" in rejected(tmp_path / "stopped", "--yes")
    (tmp_path / "stopped/cluster.toml").write_text(text)
    assert "--yes" in rejected(tmp_path / "stopped")
    timed = shutil.copytree(tmp_path / "stopped", tmp_path / "at-18:00")
    (timed / "cluster.toml").write_text(text.replace(f"{cluster.dir}/", ""))  # relative directories
    assert "--yes" in rejected(timed)
    (snapshot,) = (tmp_path / "stopped").glob("snapshot.*")
    snapshot.write_bytes(snapshot.read_bytes().replace(b"later", b"LATER"))
    assert "is corrupt" in rejected(tmp_path / "stopped", "--yes")
    cluster.file.write_text(re.sub(r'cluster-id = ".*"', 'cluster-id = "other"', text))
    assert "is a backup of the cluster" in rejected(cluster.backup, "--yes")
    cluster.file.write_text(text)
    disk = cluster.dir / "hosts/node2/kafka"
    disk.rename(tmp_path / "disk")
    assert "--new-disk node2" in rejected(cluster.backup, "--yes")
    (tmp_path / "disk").rename(disk)
    assert zookeeper_files(cluster) == files


def test_records_survive_the_loss_of_all_of_zookeepers_data(cluster):
    cluster.deploy("stop", "--yes")
    for host in "node1", "node2":
        shutil.rmtree(cluster.dir / f"hosts/{host}/zookeeper")
    assert "older than 1 partition (later-0)" in cluster.deploy("restore", cluster.backup, "--yes").stdout
    cluster.assert_records()
    assert "later" in cluster.tool("topics", "list")
    assert list(cluster.dir.glob("hosts/node3/zookeeper/version-2.before-restore-*/log.*"))
    assert len(list(cluster.dir.glob("hosts/*/kafka/later-0"))) == 3
    cluster.deploy("plan")


def test_a_newer_topic_keeps_its_records_without_limit_if_its_settings_are_lost(cluster):
    cluster.deploy("stop", "--yes")
    for directory in cluster.dir.glob("hosts/*/zookeeper/version-2"):
        shutil.rmtree(directory)
    assert "retention settings may be lost" in cluster.deploy("restore", cluster.backup, "--yes").stdout
    assert "retention.ms=-1" in cluster.tool("topics", "--describe", "--topic", "later")


def test_changes_since_the_backup_lose_no_record(cluster, tmp_path):
    def produce(topic):
        cluster.tool("console-producer", "--topic", topic, *PATIENT_PRODUCER, input="\n".join(RECORDS))

    def retention(value):
        cluster.set("kafka", "log.retention.ms", value)
        cluster.deploy("apply", "--yes")

    def stop_third_broker():
        cluster.deploy("stop", "--host", "node3", "--role", "broker", "--yes", "--accept-outage")

    one_replica = "--config", "min.insync.replicas=1"
    unclean = "--config", "unclean.leader.election.enable=true"
    retention(111_111_111)
    cluster.create_topic("moved", "--replica-assignment", "3:1", *one_replica, *unclean)
    cluster.create_topic("raised", "--config", "retention.ms=222222222")
    cluster.create_topic("again")
    stop_third_broker()
    cluster.tool("topics", "--delete", "--topic", "again")  # stays pending
    cluster.deploy("backup", tmp_path / "backup")

    plan = tmp_path / "plan.json"
    plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "moved", "partition": 0, "replicas": [2]}]}))
    cluster.deploy("start")
    kzlib.wait_for("the deletion", lambda: not list(cluster.dir.glob("hosts/*/kafka/again-0")))
    retention(999_999_999)
    cluster.tool(
        "configs", "--alter", "--topic", "raised", "--add-config", "retention.ms=888888888,min.compaction.lag.ms=7"
    )
    cluster.create_topic("again", "--if-not-exists")
    produce("again")
    stop_third_broker()  # keeps an empty log of `moved`
    cluster.tool("reassign-partitions", "--reassignment-json-file", plan, "--execute")
    kzlib.wait_for("the move", lambda: cluster.replicas("moved") == [2])
    produce("moved")

    cluster.deploy("stop", "--yes")
    cluster.deploy("restore", tmp_path / "backup", "--yes")
    assert cluster.setting("log.retention.ms") == {"999999999"}
    described = cluster.tool("topics", "--describe")
    assert "retention.ms=888888888" in described and "min.compaction.lag.ms=7" in described
    assert "unclean.leader.election.enable=false" in described
    for topic in "moved", "again":
        options = "--topic", topic, "--from-beginning", "--max-messages", len(RECORDS), "--timeout-ms", 60_000
        assert cluster.tool("console-consumer", *options).splitlines() == RECORDS


def test_the_data_of_a_stale_zookeeper_server_is_not_taken_for_later(cluster, tmp_path):
    cluster.create_topic("stale", "--config", "retention.ms=333333333")
    cluster.deploy("stop", "--host", "node3", "--role", "zookeeper", "--yes")
    cluster.tool("configs", "--alter", "--topic", "stale", "--add-config", "retention.ms=777777777")
    cluster.deploy("backup", tmp_path / "backup")
    cluster.deploy("stop", "--yes")
    for directory in "node1/zookeeper", "node2/zookeeper", "node2/kafka/stale-0":
        shutil.rmtree(cluster.dir / "hosts" / directory)
    assert "stale-0) have no log" in cluster.deploy("restore", tmp_path / "backup", "--yes").stdout
    assert "retention.ms=777777777" in cluster.tool("topics", "--describe", "--topic", "stale")


def test_a_cluster_without_any_data_starts_with_empty_topics(cluster):
    cluster.deploy("destroy", "--data", "--yes")
    assert not list(cluster.dir.glob("hosts/*/zookeeper/*"))
    cluster.file.write_text(re.sub(r'(?m)^name = ".*"', 'name = "renamed"', cluster.file.read_text()))
    assert "no broker has the records of 3 partitions" in cluster.deploy("restore", cluster.backup, "--yes").stdout
    new_id = re.search(r'deploy-id = "(.*)"', cluster.file.read_text())[1]
    owners = [(path.name, path.read_text()) for path in cluster.dir.glob("hosts/*/*/kz-deploy-*")]
    assert owners == [("kz-deploy-renamed.id", new_id + "\n")] * 6
    cluster.tool("console-producer", "--topic", "t", *PATIENT_PRODUCER, input="\n".join(RECORDS))
    cluster.assert_records()
    cluster.deploy("status")
