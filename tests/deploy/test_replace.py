"""A host dies, is replaced, returns, and is used again."""

import re

import kzlib
from kzlib.deploy import deployed_cluster, ssh_hosts, verified_load
from kzlib.deploy.deployed_cluster import HOSTS, ROLES, unit_name


def test_the_dead_host_with_the_ca_is_replaced(binary):
    with ssh_hosts.SshHosts(binary, 4) as hosts:
        cluster = deployed_cluster.Deployment(hosts)
        cluster.deploy("init", "--secure", *HOSTS)
        cluster.deploy("apply")
        hosts["kafka1"].crash()
        assert "--except HOST" in cluster.deploy("replace", "kafka1", "kafka4", "--yes", check=1).output
        cluster.deploy("certs", "rotate-ca", "--except", "kafka1", "--yes")
        cluster.deploy("replace", "kafka1", "kafka4", "--yes")
        cluster.deploy("status")
        assert "kafka1" not in cluster.operator.file.read_text()


def test_a_dead_host_is_replaced_under_load_and_cannot_rejoin(binary):
    with ssh_hosts.SshHosts(binary, 4) as hosts:
        cluster = deployed_cluster.Deployment(hosts)
        cluster.deploy("init", *HOSTS)
        cluster.deploy("apply")
        with verified_load.DeploymentLoad(hosts) as load:
            old = hosts["kafka3"]
            old.crash()
            cluster.deploy("replace", "kafka3", "kafka4", "--yes")
            assert cluster.replica_brokers() == {1, 2, 4}
            cluster.deploy("plan")

            old.boot()
            kzlib.wait_for("the rejection", lambda: "Broker 3 was removed from the cluster" in old.journal())
            report = cluster.deploy("status", check=1).output
            assert "kafka3: the host was removed from the cluster, but it is back" in report
            assert "kafka3" not in cluster.tool("broker-api-versions", quiet=True)
            old.sh(re.search(r"`(systemctl disable [^`]*)`", report)[1])
            assert all(old.unit(unit_name("kafka3", role))["ActiveState"] != "active" for role in ROLES)
            cluster.deploy("status")
            load.history.allow_failover()
            load.verify()


def test_a_repaired_host_replaces_its_successor(binary):
    """tests/unit/cmd/deploy/host_states_test.cc has the other states of such a host."""
    with ssh_hosts.SshHosts(binary, 4) as hosts:
        cluster = deployed_cluster.Deployment(hosts)
        cluster.deploy("init", *HOSTS)
        cluster.deploy("apply")
        cluster.tool("topics", "create", "orders")
        cluster.tool("produce", "orders", input="kept\n")
        hosts["kafka3"].crash()
        cluster.deploy("replace", "kafka3", "kafka4", "--yes")
        hosts["kafka3"].boot()
        hosts["kafka4"].crash()
        for directory in "/var/lib/kafka", "/var/lib/zookeeper":
            rejected = cluster.deploy("replace", "kafka4", "kafka3", "--yes", check=1).output
            assert directory in rejected and "move the old data away" in rejected
            hosts["kafka3"].run("mv", directory, directory + ".old")
        cluster.deploy("replace", "kafka4", "kafka3", "--yes")
        cluster.deploy("status")
        assert cluster.replica_brokers() == {1, 2, 5}
        assert cluster.tool("consume", "orders") == "kept\n"
