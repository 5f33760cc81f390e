"""A cluster with `secure = true`. The load uses TLS and SCRAM, and is verified after each test."""

import re

import pytest

import kzlib
from kzlib.deploy import deployed_cluster, ssh_hosts, verified_load
from kzlib.deploy.deployed_cluster import HOSTS, INSTALL_DIR


@pytest.fixture(scope="module")
def deployed(binary):
    with ssh_hosts.SshHosts(binary, 4) as hosts:
        cluster = deployed_cluster.Deployment(hosts)
        cluster.deploy("init", "--secure", *HOSTS)
        cluster.set("kafka", "offsets.topic.num.partitions", 3)
        cluster.killed_at = cluster.operator.deploy_killed_at_each_step(
            "apply", at=r"kafka1 (create-|set-trust|\S+-certificate|store-)"
        )
        cluster.tool_options += ["--command-config", "client.properties"]
        client = (cluster.operator.dir / "client.properties").read_text()
        config = {
            "security.protocol": "SASL_SSL",
            "ssl.ca.location": str(cluster.operator.dir / "cluster-ca.pem"),
            "ssl.endpoint.identification.algorithm": "https",
            "sasl.mechanism": re.search(r"sasl.mechanism=(\S+)", client)[1],
            "sasl.username": "admin",
            "sasl.password": re.search(r'password\\?="(.*?)"', client)[1],
        }
        with verified_load.DeploymentLoad(hosts, config=config) as cluster.load:
            yield cluster


def served_serials(cluster):
    """Returns the serial number of the certificate on each client port of the brokers and of ZooKeeper."""
    script = (
        "openssl s_client -connect $0 -CAfile cluster-ca.pem -verify_return_error 2> /dev/null | openssl x509 -noout "
        "-serial"
    )
    return {
        (host, port): cluster.operator.run("sh", "-c", script, f"{host}:{port}").stdout
        for host in HOSTS
        for port in (9092, 2181)
    }


def test_interrupted_install_gives_a_cluster_that_rejects_unauthenticated_clients(cluster):
    assert {"kafka1 create-ca", "kafka1 install-certificate", "kafka1 create-user"} <= set(cluster.killed_at)
    assert cluster.tool("topics", "--list").split() == ["__consumer_offsets", "load"]
    cluster.operator.run("kcat", "-L", "-b", "kafka1:9092", "-m", "1", check=1)
    assert "Mode" not in cluster.hosts["kafka1"].sh("echo srvr | nc kafka1 2181 || true")


def test_client_file_works_with_apaches_tools(cluster):
    command = kzlib.java_command(
        "3.4.0", "kafka.admin.TopicCommand", "--bootstrap-server", "kafka1:9092",
        "--command-config", "client.properties", "--list",
    )  # fmt: skip
    assert "load" in cluster.operator.run(*command).stdout.split()


def test_no_private_key_leaves_its_host(cluster):
    script = f"grep -rh -A3 'BEGIN.* PRIVATE KEY' {INSTALL_DIR}/tls | grep -v -e -- | paste - - - | sort -u"
    keys = [cluster.hosts[host].sh(script).splitlines() for host in HOSTS]
    assert all(keys) and len(set().union(*keys)) == sum(map(len, keys))
    cluster.operator.run("grep", "-r", "PRIVATE KEY", ".", check=1)


def test_second_apply_changes_nothing(cluster):
    before = cluster.files(), cluster.pids()
    cluster.deploy("apply")
    assert (cluster.files(), cluster.pids()) == before


@pytest.mark.parametrize("at", ["never", r"kafka2 \S+-certificate|sign-"], ids=["undisturbed", "killed"])
def test_certificates_are_renewed_without_a_restart(cluster, at):
    pids, before = cluster.pids(), served_serials(cluster)
    cluster.operator.deploy_killed_at_each_step("certs", "renew", at=at)
    after = served_serials(cluster)
    assert all(after[port] != before[port] for port in before)
    assert not cluster.restarted_since(pids)
    cluster.deploy("certs", "status")


def test_servers_reconnect_with_the_new_certificates(cluster):
    cluster.deploy("restart", "--yes")
    assert len(cluster.rolling_restarts()) == 6
    cluster.assert_recovered()


def test_scale_out_and_in(cluster):
    cluster.set("hosts.kafka4", "broker-id", 4)
    cluster.deploy("apply", "--yes")
    cluster.tool("rebalance", "--yes", "--max-disk-usage", 100)
    assert cluster.replica_brokers() == {1, 2, 3, 4}
    cluster.deploy("remove", "kafka4", "--yes")
    assert cluster.replica_brokers() == {1, 2, 3}
    assert not cluster.hosts["kafka4"].exists(INSTALL_DIR)
