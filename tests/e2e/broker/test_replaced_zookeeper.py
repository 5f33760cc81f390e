"""A running broker uses only a ZooKeeper that continues the data which it has seen. The simulator covers more kinds of
data and of changes."""

import re
import shutil
import signal

import pytest

import kzlib
from kzlib.kafka.cluster import SHORT_SESSION, Cluster
from kzlib.zookeeper.ensemble import Ensemble


@pytest.fixture
def zookeeper(kz, tmp_path):
    """An ensemble of one server, whose zxid rises with each election."""
    with Ensemble(kz, tmp_path / "ensemble", {1: "kz"}, extra="standaloneEnabled=false\n") as ensemble:
        ensemble.start().wait_serving()
        yield ensemble[1]


def start_broker(kz, tmp_path, zookeeper, extra=""):
    return Cluster(kz, tmp_path, ["kz"], extra=extra, zookeeper=zookeeper.address)


def exchange(server, other):
    """Restarts the server with the data in the directory `other`, which then has the server's previous data."""
    server.stop()
    for directory in server.data, server.log_dir:
        (directory / "version-2").rename(other / "exchanged")
        (other / directory.name / "version-2").rename(directory / "version-2")
        (other / "exchanged").rename(other / directory.name / "version-2")
    server.start().ensemble.wait_serving()


def wait_for_line(cluster, text):
    kzlib.wait_for(f"the broker to log '{text}'", lambda: text in cluster.brokers[0].process.output())


def create(cluster, topic):
    return cluster.tool("topics", "--create", "--if-not-exists", "--topic", topic)


def back_up(server, directory):
    server.stop()
    shutil.copytree(server.dir, directory)
    server.start().ensemble.wait_serving()
    return directory


def raise_zxid(directory):
    (directory / "zkdata/version-2/acceptedEpoch").write_text("100")


# The right data has the session that the broker has given up, which must expire.
@pytest.mark.slow
@pytest.mark.parametrize("zxid", ["higher", "lower"])
def test_broker_keeps_its_settings_while_zookeeper_has_an_older_backup(kz, tmp_path, zookeeper, zxid):
    cluster = start_broker(kz, tmp_path, zookeeper, SHORT_SESSION)
    try:
        cluster.create_topic("t", 1, 1, "--config", "retention.ms=1000")
        backup = back_up(zookeeper, tmp_path / "backup")
        zookeeper.stop()
        raise_zxid(backup if zxid == "higher" else zookeeper.dir)
        zookeeper.start().ensemble.wait_serving()
        cluster.tool("configs", "--topic", "t", "--alter", "--add-config", "retention.ms=-1", check=0)

        exchange(zookeeper, backup)
        if zxid == "higher":
            older = "ZooKeeper has older data than this broker has seen: changes of /config/changes are missing"
            wait_for_line(cluster, older)
            rejected = create(cluster, "u")
            assert rejected.returncode == 1 and older in rejected.stdout + rejected.stderr
        else:
            wait_for_line(cluster, "keeps closing this broker's connections")
        wait_for_line(cluster, "If only an older backup is left, stop all brokers, restore it and only then start them")
        assert "retention.ms=-1" in cluster.tool("configs", "--topic", "t", "--describe", check=0).stdout

        exchange(zookeeper, backup)
        kzlib.wait_for("the broker to rejoin", lambda: create(cluster, "u").returncode == 0)
    finally:
        cluster.close()


def test_a_backup_that_lacks_only_an_assignment_is_older(kz, tmp_path, zookeeper):
    cluster = start_broker(kz, tmp_path, zookeeper)
    try:
        cluster.create_topic("t", 1, 1)
        backup = back_up(zookeeper, tmp_path / "backup")
        raise_zxid(backup)
        cluster.tool("topics", "--alter", "--topic", "t", "--partitions", 2, check=0)
        cluster.wait_everywhere("the new partition", "t", lambda found: len(found) == 2 and found[1][0] >= 0)
        exchange(zookeeper, backup)
        wait_for_line(cluster, "changes of /brokers/topics are missing")
    finally:
        cluster.close()


@pytest.mark.parametrize("path", ["/admin/delete_topics", "/brokers/ids"])
@pytest.mark.parametrize("verbs", [["deleteall"], ["deleteall", "create"]], ids=" and ".join)
def test_a_znode_that_an_operator_has_deleted_is_no_sign_of_older_data(kz, tmp_path, zookeeper, verbs, path):
    cluster = start_broker(kz, tmp_path, zookeeper)
    (broker,) = cluster.brokers
    try:
        cluster.create_topic("t", 1, 1)
        cluster.tool("topics", "--delete", "--topic", "t", check=0)
        cluster.create_topic("u", 1, 1)

        broker.process.kill(signal.SIGSTOP)  # so that it first learns of the change from the check
        for verb in verbs:
            kzlib.run(kz, "zk-cli", "-server", zookeeper.address, verb, path, check=0)
        zookeeper.stop()
        broker.process.kill(signal.SIGCONT)
        zookeeper.start()
        wait_for_line(cluster, "with the existing session")
    finally:
        cluster.close()


def test_a_broker_keeps_working_without_the_cluster_id_and_names_the_repair(kz, tmp_path, zookeeper):
    cluster = start_broker(kz, tmp_path, zookeeper)
    (broker,) = cluster.brokers
    try:
        kzlib.run(kz, "zk-cli", "-server", zookeeper.address, "delete", "/cluster/id", check=0)
        zookeeper.stop()
        zookeeper.start()
        wait_for_line(cluster, "with the existing session")
        cluster.create_topic("t", 1, 1)

        wait_for_line(cluster, "The znode /cluster/id is missing")
        repair = re.search("`(create /cluster/id .*?)`", broker.process.output())[1]
        kzlib.run(kz, "zk-cli", "-server", zookeeper.address, input=repair + "\n", check=0)
        broker.stop()
        broker.start()
        cluster.create_topic("u", 1, 1)
    finally:
        cluster.close()


def test_tools_report_that_zookeeper_has_lost_its_data(kz, tmp_path, zookeeper):
    cluster = start_broker(kz, tmp_path, zookeeper)
    try:
        cluster.create_topic("before", 1, 1)
        for directory in zookeeper.data, zookeeper.log_dir:
            (tmp_path / "empty" / directory.name / "version-2").mkdir(parents=True)
        raise_zxid(tmp_path / "empty")  # so that it accepts the connection
        exchange(zookeeper, tmp_path / "empty")

        lost = "ZooKeeper no longer has any data for this Kafka cluster"
        wait_for_line(cluster, lost)
        for command in ["topics", "--create", "--topic", "after"], ["topics", "--describe"], ["status"]:
            rejected = cluster.tool(*command, check=1)
            assert lost in rejected.stdout + rejected.stderr
        # The broker still serves its cached metadata, and has written nothing.
        assert "before" in cluster.tool("topics", "--list", check=0).stdout
        assert kzlib.run(kz, "zk-cli", "-server", zookeeper.address, "ls", "/", check=0).stdout.endswith(
            "[zookeeper]\n"
        )
    finally:
        cluster.close()
