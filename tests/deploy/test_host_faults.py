"""What must hold on real hosts under load: a host that goes silent, a wrong file, another build, and the loss of all
hosts."""

import re
import shutil

import pytest

import kzlib
from kzlib.deploy import deployed_cluster, ssh_hosts, verified_load
from kzlib.deploy.deployed_cluster import HOSTS, sha256

OTHERS = ("kafka4", "kafka5", "kafka6")


@pytest.fixture(scope="module")
def deployed(binary):
    with ssh_hosts.SshHosts(binary, 6) as hosts:
        cluster = deployed_cluster.Deployment(hosts)
        cluster.deploy("init", *HOSTS)
        cluster.deploy("apply")
        with verified_load.DeploymentLoad(hosts, config={"socket.timeout.ms": 5000}) as cluster.load:
            yield cluster


def test_only_the_silent_host_loses_its_session(cluster):
    def sessions(hosts):
        stat = ("kz", "zk-cli", "-server", f"{survivors[0]}:2181", "stat")
        return [cluster.operator.run(*stat, f"/brokers/ids/{host[-1]}").stdout.split("cZxid")[1] for host in hosts]

    victim = cluster.zookeeper_leader()
    cluster.move_controller(victim)
    survivors = [host for host in HOSTS if host != victim]
    before = sessions(survivors)
    with cluster.hosts[victim].unplugged():
        for host in survivors:
            kzlib.wait_for("new leaders", lambda: not cluster.leaders(host) & {-1, int(victim[-1])})
        cluster.load.await_acknowledgements()
    kzlib.wait_for("the host to rejoin", lambda: cluster.deploy("status", check=None, quiet=True).returncode == 0)
    cluster.await_full_isrs()
    assert sessions(survivors) == before
    cluster.load.history.allow_failover()


def test_upgrade_and_rollback_between_two_builds(binary, other_build):
    """Each build operates the cluster itself, so each must read what the other has left on the hosts."""
    with ssh_hosts.SshHosts(binary, 3) as hosts:
        cluster = deployed_cluster.Deployment(hosts)
        other = cluster.operator.dir / "other/kz"
        other.parent.mkdir()
        shutil.copy(other_build, other)
        cluster.operator.run(other, "deploy", "init", *HOSTS)
        cluster.operator.run(other, "deploy", "apply")
        with verified_load.DeploymentLoad(hosts) as load:
            cluster.deploy("apply", "--yes")
            assert cluster.binaries() == {sha256(binary)}
            cluster.deploy("rollback", "--yes")
            assert cluster.binaries() == {sha256(other_build)}
            cluster.operator.run(other, "deploy", "restart", "--yes")
            load.verify()


def test_no_command_touches_a_neighbor_with_the_same_names_and_ids(cluster):
    """The neighbor's file names one host of the cluster under load by mistake."""
    neighbor = cluster.hosts.operator()
    neighbor.deploy("init", *HOSTS)
    for name, machine in zip(HOSTS, OTHERS):
        neighbor.set(f"hosts.{name}", "ssh", machine)
    neighbor.deploy("apply")
    neighbor.deploy("backup", "backup")
    neighbor.set("hosts.kafka2", "ssh", "kafka2")
    pids, files = cluster.pids(), cluster.files()
    for command in (
        "apply --new-disk kafka2 --accept-older-file",
        "destroy --data",
        "destroy",
        "remove kafka2",
        "remove kafka3",
        "replace kafka2 kafka7",
        "restart --kill",
        "restore backup",
        "rollback",
        "stop --kill",
    ):
        assert "belongs to the cluster kafka" in neighbor.deploy(*command.split(), "--yes", check=1).output
    assert (cluster.pids(), cluster.files()) == (pids, files)
    neighbor.set("hosts.kafka2", "ssh", "kafka5")
    neighbor.deploy("destroy", "--data", "--yes")
    assert cluster.pids() == {server: pid for server, pid in pids.items() if server[0] in HOSTS}


def test_a_backup_is_restored_onto_new_hosts(binary):
    with ssh_hosts.SshHosts(binary, 6) as hosts:
        old, new = hosts.operator(), hosts.operator("ops")
        old.deploy("init", "--secure", *HOSTS)
        old.deploy("apply")
        old.deploy("client-config", "--user", "app", "app.properties")
        admin = ("-b", "kafka1:9092", "--command-config", "client.properties")
        old.run("kz", "topics", "create", "orders", "-p", 3, "-c", "retention.ms=3d", *admin)
        old.run("kz", "acls", "--add", "--allow-principal", "User:app", "--producer", "--topic", "orders", *admin)
        old.run("kz", "produce", "orders", *admin, input="lost\n")
        old.deploy("backup", new.dir / "backup")
        for name in HOSTS:
            hosts[name].crash()

        text = (new.dir / "backup/cluster.toml").read_text()
        new.file.write_text(re.sub(r"\bkafka([123])\b", lambda match: OTHERS[int(match[1]) - 1], text))
        assert "no broker has the records of 3 partitions" in new.deploy("restore", "backup", "--yes").output
        # The clients keep their passwords and their trust store.
        for name in "app", "client":
            shutil.copy(old.dir / f"{name}.properties", new.dir / f"old-{name}.properties")
        admin = ("-b", "kafka4:9092", "--command-config", "old-client.properties")
        new.run("kz", "produce", "orders", "-b", "kafka4:9092", "--command-config", "old-app.properties", input="new\n")
        assert new.run("kz", "consume", "orders", *admin).stdout == "new\n"
        assert "retention.ms=259200000" in new.run("kz", "configs", "get", "orders", *admin).stdout
        new.deploy("certs", "renew")
        new.deploy("status")
