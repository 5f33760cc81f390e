"""Operations that are killed, interrupted or cannot succeed, by an operator who logs in without root and uses sudo.

The tests run in order, under a load that is verified after each of them."""

import concurrent.futures

import pytest

import kzlib
from kzlib.deploy import deployed_cluster, ssh_hosts, verified_load
from kzlib.deploy.deployed_cluster import HOSTS, INSTALL_DIR, ROLES, sha256, unit_name

SERVERS = {(host, role) for host in HOSTS for role in ROLES}
BROKERS = {(host, "broker") for host in HOSTS}
BROKER_RESTART = "begin-step kBroker kRestart"


@pytest.fixture(scope="module")
def deployed(binary):
    with ssh_hosts.SshHosts(binary, 4) as hosts:
        cluster = deployed_cluster.Deployment(hosts, login="ops")
        cluster.deploy("init", *HOSTS)
        cluster.set("kafka", "offsets.topic.num.partitions", 3)
        cluster.killed_at = cluster.operator.deploy_killed_at_each_step("apply")
        with verified_load.DeploymentLoad(hosts) as cluster.load:
            yield cluster


def count(requests, text):
    return sum(text in request for request in requests)


def await_all_servers(cluster):
    kzlib.wait_for("all servers to run", lambda: cluster.pids().keys() == SERVERS)


def test_install_killed_at_each_step(cluster):
    assert (
        count(cluster.killed_at, "upload")
        and count(cluster.killed_at, "stage")
        and count(cluster.killed_at, "begin-step")
    )
    assert cluster.pids().keys() == SERVERS
    cluster.deploy("status")


def test_upgrade_killed_at_each_step_restarts_each_server_once(cluster, newer_binary):
    cluster.set("", "kz", str(newer_binary))
    killed_at = cluster.operator.deploy_killed_at_each_step("apply", "--yes")
    assert count(killed_at, "kRestart") == 6
    assert cluster.binaries() == {sha256(newer_binary)}
    assert sorted(cluster.rolling_restarts()) == sorted(SERVERS)
    cluster.assert_recovered(after_kill=True)


def test_rollback_killed_at_each_step_restarts_each_server_once(cluster, binary):
    killed_at = cluster.operator.deploy_killed_at_each_step("rollback", "--yes", at="stage|begin-step")
    assert count(killed_at, "kRestart") == 6
    assert cluster.binaries() == {sha256(binary)}
    assert sorted(cluster.rolling_restarts()) == sorted(SERVERS)
    cluster.set("", "kz", None)


def test_restart_killed_at_each_step_restarts_each_broker_once(cluster):
    killed_at = cluster.operator.deploy_killed_at_each_step(
        "restart", "--role", "broker", "--yes", at="begin-step|mark"
    )
    assert count(killed_at, "kRestart") == 3
    assert sorted(cluster.rolling_restarts()) == sorted(BROKERS)


def test_scale_out_and_in_killed_at_each_step(cluster):
    changes = "upload|prepare|stage|begin-|uninstall"
    cluster.set("hosts.kafka4", "broker-id", 4)
    cluster.set("hosts.kafka4", "zookeeper-id", 4)
    cluster.operator.deploy_killed_at_each_step("apply", "--yes", at=changes)
    assert len(cluster.zookeeper_modes()) == 4
    cluster.tool("rebalance", "--yes", "--max-disk-usage", 100)
    assert cluster.replica_brokers() == {1, 2, 3, 4}
    cluster.load.verify()

    killed_at = cluster.operator.deploy_killed_at_each_step("remove", "kafka4", "--yes", at=changes)
    assert count(killed_at, "begin-drain") and count(killed_at, "uninstall")
    assert cluster.replica_brokers() == {1, 2, 3}
    assert cluster.pids().keys() == SERVERS and not cluster.hosts["kafka4"].exists(INSTALL_DIR)
    assert "throttled" not in cluster.tool("configs", "--describe", "--entity-type", "brokers") + cluster.tool(
        "topics", "--describe"
    )


@pytest.mark.parametrize("fault, value", [("interrupt", 10001), ("disconnect", 10002), ("kill", 10003)])
def test_fault_in_the_middle_of_a_restart_leaves_no_server_stopped(cluster, fault, value):
    pids = cluster.pids()
    cluster.set("kafka", "offset.metadata.max.bytes", value)
    result = cluster.operator.deploy_with_fault("apply", "--yes", fault=fault, at=BROKER_RESTART)
    assert result.returncode != 0
    broker = (result.request.split()[0], "broker")
    kzlib.wait_for("the broker to run again", lambda: cluster.restarted_since(pids) == {broker})

    cluster.deploy("apply", "--yes")
    assert sorted(cluster.rolling_restarts()) == sorted(BROKERS)
    assert cluster.setting("offset.metadata.max.bytes") == [str(value)] * 3


def test_broker_that_does_not_start_is_put_back_and_the_run_ends(cluster):
    """The value comes from a file that only the first broker to restart has."""
    text, pids = cluster.operator.file.read_text(), cluster.pids()
    before = cluster.setting("offset.metadata.max.bytes")
    first, second = (host for host in HOSTS if host != cluster.controller())
    cluster.hosts[first].write("/etc/site.properties", "limit=5000\n")
    cluster.set("kafka", "offset.metadata.max.bytes", "${file:/etc/site.properties:limit}")
    output = cluster.deploy("apply", "--yes", check=1).stderr
    assert second in output and "/etc/site.properties" in output
    assert cluster.restarted_since(pids) == {(first, "broker"), (second, "broker")}
    assert cluster.setting("offset.metadata.max.bytes") == [
        "5000" if host == first else old for host, old in zip(HOSTS, before)
    ]

    pids = cluster.pids()
    cluster.deploy("rollback", "--yes")
    assert cluster.restarted_since(pids) == {(first, "broker")}
    assert cluster.setting("offset.metadata.max.bytes") == before
    cluster.operator.file.write_text(text)


@pytest.mark.parametrize("change", ["binary", "setting"])
def test_full_install_disk_fails_before_any_restart(cluster, binary, tmp_path, change):
    text, pids = cluster.operator.file.read_text(), cluster.pids()
    if change == "binary":
        (tmp_path / "kz").write_bytes(binary.read_bytes() + b"never installed")
        cluster.set("", "kz", str(tmp_path / "kz"))
    else:
        cluster.set("kafka", "offset.metadata.max.bytes", 6000)
    with cluster.hosts["kafka3"].full_disk("/opt"):
        output = cluster.deploy("apply", "--yes", check=1).output
    cluster.operator.file.write_text(text)
    assert "kafka3" in output and ("space" in output or "free" in output)
    assert not cluster.restarted_since(pids)


def test_full_data_disk_stops_the_roll_before_a_healthy_broker(cluster):
    pids = cluster.pids()
    with cluster.hosts["kafka3"].full_disk("/"):
        kzlib.wait_for(
            "broker 3 to leave an ISR",
            lambda: cluster.tool("topics", "--describe", "--under-replicated-partitions", quiet=True),
        )
        output = cluster.deploy("restart", "--role", "broker", "--yes", "--timeout", "3", check=1).output
        assert "kafka3" in output or "broker 3" in output
        assert {server: pid for server, pid in pids.items() if server[0] != "kafka3"}.items() <= cluster.pids().items()
        cluster.load.await_progress()
    cluster.deploy("restart", "--host", "kafka3", "--yes")
    cluster.assert_recovered(after_kill=True)


def test_roll_does_not_stop_a_broker_while_another_one_is_down(cluster):
    cluster.hosts["kafka3"].run("systemctl", "stop", unit_name("kafka3", "broker"))
    pids = cluster.pids()
    cluster.deploy("restart", "--host", "kafka1", "--role", "broker", "--yes", "--timeout", "2", check=1)
    assert not cluster.restarted_since(pids)
    cluster.deploy("apply")
    assert not cluster.restarted_since(pids)
    await_all_servers(cluster)


def test_roll_does_not_break_the_zookeeper_quorum(cluster):
    cluster.hosts["kafka3"].run("systemctl", "stop", unit_name("kafka3", "zookeeper"))
    pids = cluster.pids()
    output = cluster.deploy(
        "restart", "--host", "kafka1", "--role", "zookeeper", "--yes", "--timeout", "2", check=1
    ).output
    assert "quorum" in output and not cluster.restarted_since(pids)
    cluster.deploy("start")
    await_all_servers(cluster)


def test_second_operator_is_rejected_with_the_name_of_the_first(cluster):
    colleague = cluster.hosts.operator("root")
    colleague.file.write_text(cluster.operator.file.read_text())
    cluster.operator.fault_file.unlink(missing_ok=True)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        first = pool.submit(
            cluster.operator.deploy_with_fault, "restart", "--host", "kafka1", "--role", "broker", "--yes",
            fault="delay", at=BROKER_RESTART, check=0,
        )  # fmt: skip
        try:
            kzlib.wait_for("the first operator's restart", cluster.operator.fault_file.exists)
            output = colleague.deploy("restart", "--yes", check=1).output
            colleague.deploy("logs", "--host", "kafka2")  # reading needs no lock
        finally:
            cluster.operator.fault_file.unlink(missing_ok=True)
        first.result()
    assert "kz deploy restart" in output and "lock" in output
    assert cluster.rolling_restarts() == [("kafka1", "broker")]


def test_unreachable_host_makes_each_command_fail(cluster):
    pids = cluster.pids()
    with cluster.hosts["kafka2"].firewall("tcp dport 22 reject with tcp reset"):
        for command in (
            ["status"],
            ["check"],
            ["plan"],
            ["apply", "--yes"],
            ["restart", "--yes"],
            ["start"],
            ["logs"],
            ["exec", "true"],
        ):
            assert "kafka2" in cluster.deploy(*command, check=1).output
    assert not cluster.restarted_since(pids)


def test_topic_with_one_replica_needs_consent_to_an_outage(cluster):
    pids = cluster.pids()
    cluster.load.history.ignored_topics.add("single")
    cluster.tool("topics", "--create", "--topic", "single", "--replica-assignment", "2")
    output = cluster.deploy("restart", "--role", "broker", "--yes", check=1).output
    assert "single-0" in output and "--accept-outage" in output
    assert not cluster.restarted_since(pids)
    cluster.deploy("restart", "--role", "broker", "--yes", "--accept-outage")
    assert sorted(cluster.rolling_restarts()) == sorted(BROKERS)
    cluster.tool("topics", "--delete", "--topic", "single")


def test_edit_by_hand_is_not_overwritten_without_consent(cluster):
    host, path = cluster.hosts["kafka2"], f"{INSTALL_DIR}/broker/current/server.properties"
    host.sh(f"echo num.partitions=7 >> {path}")
    output = cluster.deploy("apply", "--yes", check=1).output
    assert "kafka2" in output and "server.properties" in output
    assert "num.partitions=7" in host.sh(f"cat {path}")
    cluster.deploy("apply", "--yes", "--overwrite-edits")
    assert "num.partitions=7" not in host.sh(f"cat {path}")


def test_file_of_another_cluster_is_rejected(cluster):
    text, pids = cluster.operator.file.read_text(), cluster.pids()
    cluster.set("", "cluster-id", "AAAAAAAAAAAAAAAAAAAAAA")
    for command in "apply", "restart", "stop", "destroy":
        assert "AAAAAAAAAAAAAAAAAAAAAA" in cluster.deploy(command, "--yes", check=1).output
    cluster.operator.file.write_text(text)
    assert not cluster.restarted_since(pids)


def test_destroy_killed_at_each_step(deployed):
    cluster = deployed

    def check_zookeeper_outlives_the_brokers():
        running = cluster.pids().keys()
        assert not running & BROKERS or running >= SERVERS - BROKERS

    # What truncations leave.
    cluster.hosts[HOSTS[0]].sh(
        "touch /var/lib/zookeeper/version-2/cut.log.600000001.131052 && cd /var/lib/kafka && "
        "mkdir -p t-0/set-aside-offsets-0-5 && touch t-0/set-aside-offsets-0-5/00000000000000000000.log && "
        "chown -R --reference=. t-0"
    )
    killed_at = cluster.operator.deploy_killed_at_each_step(
        "destroy", "--data", "--yes", at="begin-step|uninstall", after_each=check_zookeeper_outlives_the_brokers
    )
    assert (count(killed_at, "kStop"), count(killed_at, "uninstall")) == (6, 6)
    assert not cluster.pids() and "cluster-id" not in cluster.operator.file.read_text()
    for name in HOSTS:
        host = cluster.hosts[name]
        assert not host.exists(INSTALL_DIR)
        assert not host.sh(
            "find /etc/systemd /var/lib -name 'kz-kafka-*' -o -path '/var/lib/kafka/*' -o -path '/var/lib/zookeeper/*'"
        )
