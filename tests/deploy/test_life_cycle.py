"""The life of one cluster, deployed as root. The tests run in order, under a load that is verified after each of
them."""

import json
import re

import pytest

import kzlib
from kzlib.deploy import deployed_cluster, ssh_hosts, verified_load
from kzlib.deploy.deployed_cluster import HOSTS, INSTALL_DIR, ROLES, sha256, unit_name

SERVERS = {(host, role) for host in HOSTS for role in ROLES}
BROKERS = {(host, "broker") for host in HOSTS}


@pytest.fixture(scope="module")
def deployed(binary):
    with ssh_hosts.SshHosts(binary, 5) as hosts:
        cluster = deployed_cluster.Deployment(hosts)
        hosts["kafka2"].sh("sed -i 's/.* kafka2$/127.0.1.1 kafka2/' /etc/hosts")  # as Debian's installer writes it
        cluster.deploy("init", *HOSTS)
        cluster.deploy("apply")
        with verified_load.DeploymentLoad(hosts) as cluster.load:
            yield cluster


def test_two_commands_install_a_cluster(cluster, binary):
    pids = cluster.pids()
    assert pids.keys() == SERVERS
    assert cluster.binaries() == {sha256(binary)}
    assert sorted(cluster.zookeeper_modes().values()) == ["follower", "follower", "leader"]
    for (host, role), pid in pids.items():
        unit = cluster.hosts[host].unit(unit_name(host, role))
        assert (unit["ActiveState"], unit["UnitFileState"], unit["MainPID"]) == ("active", "enabled", str(pid))
        assert cluster.hosts[host].run("ps", "-o", "user=", pid).stdout == "kafka\n"
    assert cluster.setting("min.insync.replicas") == ["2"] * 3
    cluster_id = re.search(r"cluster.id=(\S+)", cluster.hosts["kafka1"].sh("cat /var/lib/kafka/meta.properties"))[1]
    assert f'cluster-id = "{cluster_id}"' in cluster.operator.file.read_text()


def test_second_apply_changes_no_file_and_no_process(cluster):
    before = cluster.files(), cluster.pids(), cluster.operator.file.read_text()
    cluster.deploy("apply")
    colleague = cluster.hosts.operator("ops")
    colleague.file.write_text(before[2])
    colleague.deploy("apply")
    assert (cluster.files(), cluster.pids(), cluster.operator.file.read_text()) == before


def test_status_check_logs_and_exec(cluster):
    servers = json.loads(cluster.deploy("status", "-o", "json").stdout)["servers"]
    assert {(server["host"], server["role"]): server["pid"] for server in servers} == cluster.pids()
    cluster.deploy("check")
    logs = cluster.deploy("logs", "--host", "kafka2", "--role", "broker", "--lines", 1000).stdout
    assert "KafkaServer" in logs and "QuorumPeer" not in logs
    output = cluster.deploy("exec", "--", "hostname; test $(hostname) != kafka2", check=1).stdout
    assert output.splitlines() == [f"{host}: {host}" for host in HOSTS]


def test_a_setting_restarts_each_broker_once(cluster):
    pids = cluster.pids()
    cluster.set("kafka", "auto.create.topics.enable", False)
    cluster.set("kafka", "message.max.bytes", 4000000)  # brokers could take this one without a restart
    assert "--yes" in cluster.deploy("apply", check=1).output
    assert not cluster.restarted_since(pids)

    controller = cluster.controller()
    cluster.deploy("apply", "--yes")
    restarts = cluster.rolling_restarts()
    assert sorted(restarts) == sorted(BROKERS) and restarts[-1] == (controller, "broker")
    assert cluster.setting("auto.create.topics.enable") == ["false"] * 3
    assert cluster.setting("message.max.bytes") == ["4000000"] * 3
    cluster.assert_recovered()


def test_upgrade_restarts_the_leader_and_the_controller_last(cluster, newer_binary):
    leader = next(host for host, mode in cluster.zookeeper_modes().items() if mode == "leader")
    controller = cluster.controller()
    cluster.set("", "kz", str(newer_binary))
    cluster.deploy("apply", "--yes")
    assert cluster.binaries() == {sha256(newer_binary)}
    restarts = cluster.rolling_restarts()
    assert sorted(restarts) == sorted(SERVERS)
    assert (restarts[2], restarts[5]) == ((leader, "zookeeper"), (controller, "broker"))
    cluster.assert_recovered()


def test_rollback_restores_the_binary(cluster, binary):
    cluster.deploy("rollback", "--yes")
    assert cluster.binaries() == {sha256(binary)}
    assert sorted(cluster.rolling_restarts()) == sorted(SERVERS)
    pids = cluster.pids()
    cluster.deploy("rollback", "--yes", check=None)  # it neither goes further back nor forward again
    assert not cluster.restarted_since(pids)
    cluster.deploy("plan", check=2)
    cluster.set("", "kz", None)


def test_restart_of_one_server(cluster):
    # A unit that is a link must not keep the server from starting again.
    unit = "/etc/systemd/system/" + unit_name("kafka2", "broker")
    cluster.hosts["kafka2"].sh(f"mv {unit} /opt/ && ln -s /opt/$(basename {unit}) {unit}")
    cluster.deploy("restart", "--host", "kafka2", "--role", "broker", "--yes")
    assert cluster.rolling_restarts() == [("kafka2", "broker")]


@pytest.mark.parametrize("name, failure", [("kafka1", "power_off"), ("kafka2", "crash")])
def test_servers_start_at_boot(cluster, name, failure):
    def brokers_boot_id():
        return host.sh(f"cat /proc/{cluster.pids()[name, 'broker']}/root/proc/sys/kernel/random/boot_id")

    host = cluster.hosts[name]
    old_boot_id = brokers_boot_id()
    getattr(host, failure)()
    cluster.load.await_progress()
    host.boot()
    kzlib.wait_for("a healthy cluster", lambda: cluster.deploy("status", check=None).returncode == 0)
    cluster.await_full_isrs()
    assert cluster.pids().keys() == SERVERS
    assert old_boot_id != brokers_boot_id() == host.sh("cat /proc/sys/kernel/random/boot_id"), "the harness is broken"
    if failure == "crash":
        cluster.load.history.allow_failover()


def test_new_host_gets_a_broker_and_no_other_server_restarts(cluster):
    pids = cluster.pids()
    cluster.set("hosts.kafka4", "broker-id", 4)
    cluster.deploy("apply", "--yes")
    assert not cluster.restarted_since(pids)
    cluster.tool("rebalance", "--yes", "--max-disk-usage", 100)
    assert cluster.replica_brokers() == {1, 2, 3, 4}


def test_ensemble_grows_from_three_to_five(cluster):
    for number in 4, 5:
        cluster.set(f"hosts.kafka{number}", "zookeeper-id", number)
    cluster.deploy("apply", "--yes")
    assert sorted(cluster.zookeeper_modes().values()) == ["follower"] * 4 + ["leader"]
    cluster.rolling_restarts()
    assert all("kafka5:2181" in value for value in cluster.setting("zookeeper.connect", (1, 2, 3, 4)))


def edit_unit(cluster, host):
    cluster.hosts[host].sh(f"echo '# edited' >> /etc/systemd/system/kz-kafka-{host}-broker.service")


def test_every_verb_respects_an_edited_unit(cluster):
    host, unit = cluster.hosts["kafka4"], "/etc/systemd/system/kz-kafka-kafka4-broker.service"
    host.sh(f"""sed -n 's/^ExecStart=/exec /p' {unit} > /opt/start.sh; chmod 644 /opt/start.sh
                sed -i 's|^ExecStart=.*|ExecStart=/bin/sh /opt/start.sh|' {unit}; systemctl daemon-reload""")
    for verb in "restart --yes", "stop --yes", "start":
        cluster.deploy(*verb.split(), "--host", "kafka4", "--role", "broker")
    for verb in "apply", "remove kafka4", "destroy":
        assert "--overwrite-edits" in cluster.deploy(*verb.split(), "--yes", check=1).output
    assert "start.sh" in host.sh(f"cat {unit}")
    cluster.deploy("apply", "--yes", "--overwrite-edits")
    assert "start.sh" not in host.sh(f"cat {unit}")


def test_a_cluster_with_the_same_names_leaves_the_units_alone(cluster):
    pids = cluster.pids()
    cluster.hosts["kafka4"].sh(f"""mkdir /srv/trial; cd /srv/trial; kz={INSTALL_DIR}/broker/current/kz
        $kz deploy init --local 1 --port-offset 100; sed -i s/hosts.node1/hosts.kafka4/ cluster.toml
        $kz deploy apply --yes
        sed -i '/^.hosts.kafka4./a service = "systemd"' cluster.toml
        if $kz deploy apply --yes --accept-outage > out; then exit 1; fi; grep 'give this one another name' out
        $kz deploy destroy --data --yes
        sed -i 's/^name = .*/name = "trial"/; /^cluster-id/d' cluster.toml
        $kz deploy apply --yes; systemctl is-active kz-trial-kafka4-broker
        $kz deploy destroy --data --yes""")
    assert not cluster.restarted_since(pids)


def test_host_that_is_missing_from_the_file_is_not_removed(cluster):
    text, pids = cluster.operator.file.read_text(), cluster.pids()
    cluster.operator.edit(r"^\[hosts.kafka4\][^\[]*", "")
    output = cluster.deploy("apply", "--yes", check=1).output
    cluster.operator.file.write_text(text)
    assert "kafka4" in output and "kz deploy remove" in output
    assert not cluster.restarted_since(pids)


def test_remove_of_a_dead_host(cluster):
    cluster.set("hosts.kafka5", "broker-id", 5)
    cluster.deploy("apply", "--yes")
    cluster.tool("rebalance", "--yes", "--max-disk-usage", 100)
    assert 5 in cluster.replica_brokers()
    cluster.await_full_isrs()
    cluster.hosts["kafka5"].crash()
    cluster.deploy("remove", "kafka5", "--yes")
    assert cluster.replica_brokers() == {1, 2, 3, 4}
    assert sorted(cluster.zookeeper_modes().values()) == ["follower"] * 3 + ["leader"]
    assert "kafka5" not in cluster.operator.file.read_text()


def test_remove_drains_a_host_and_keeps_its_data(cluster):
    edit_unit(cluster, "kafka4")
    assert "--overwrite-edits" in cluster.deploy("remove", "kafka4", "--yes", check=1).output
    cluster.deploy("remove", "kafka4", "--yes", "--overwrite-edits")
    assert cluster.replica_brokers() == {1, 2, 3}
    assert cluster.pids().keys() == SERVERS
    assert sorted(cluster.zookeeper_modes().values()) == ["follower", "follower", "leader"]
    assert "kafka4" not in cluster.operator.file.read_text()
    host = cluster.hosts["kafka4"]
    assert host.exists("/var/lib/kafka/meta.properties") and host.exists("/var/lib/zookeeper/myid")
    assert not host.exists(INSTALL_DIR) and not host.sh("find /etc/systemd -name 'kz-*'")


def test_remove_is_rejected_if_too_few_brokers_would_remain(cluster):
    pids = cluster.pids()
    assert "replica" in cluster.deploy("remove", "kafka3", "--yes", check=1).output
    assert not cluster.restarted_since(pids)


def test_zookeeper_stops_after_the_last_broker_and_starts_before_the_first(cluster):
    def times(role, what):
        found = [event.time_us for event in cluster.events() if (event.role, event.what) == (role, what)]
        assert len(found) == 3
        return found

    cluster.deploy("stop", "--yes")
    assert not cluster.pids()
    cluster.deploy("status", check=1)
    cluster.deploy("start")
    assert max(times("broker", "stopped")) < min(times("zookeeper", "stopping"))
    assert max(times("zookeeper", "started")) < min(times("broker", "starting"))
    cluster.await_full_isrs()
    cluster.load.history.take_violations()  # this outage was requested


def test_isr_history_sees_a_brief_violation(cluster):
    """Broker 2 restarts while broker 1 is stopped, and all ISRs are full again before anything is checked."""
    cluster.hosts["kafka1"].run("systemctl", "stop", unit_name("kafka1", "broker"))
    cluster.hosts["kafka2"].run("systemctl", "restart", unit_name("kafka2", "broker"))
    cluster.hosts["kafka1"].run("systemctl", "start", unit_name("kafka1", "broker"))
    cluster.await_full_isrs()
    with pytest.raises(AssertionError, match=r"below min.insync.replicas.*isr=\(3,\)"):
        cluster.load.verify()


def test_destroy_keeps_the_data_unless_it_is_asked_for(deployed):
    cluster = deployed
    cluster.deploy("destroy", check=1)
    assert cluster.pids().keys() == SERVERS
    cluster.deploy("destroy", "--yes")
    assert not cluster.pids()
    for name in HOSTS:
        assert cluster.hosts[name].sh(f"ls {INSTALL_DIR}").split() == ["host.json", "members.json"]
        assert not cluster.hosts[name].sh("find /etc/systemd -name 'kz-*'")

    cluster.deploy("apply")
    cluster.load.verify_records()

    edit_unit(cluster, "kafka1")
    assert "--overwrite-edits" in cluster.deploy("destroy", "--data", "--yes", check=1).output
    cluster.deploy("destroy", "--data", "--yes", "--overwrite-edits")
    for name in HOSTS:
        assert not cluster.hosts[name].sh("find /var/lib -path '/var/lib/kafka/*' -o -path '/var/lib/zookeeper/*'")
        assert not cluster.hosts[name].exists(INSTALL_DIR)
