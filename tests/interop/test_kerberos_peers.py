"""Kerberos between kz and Apache: clients of one against servers of the other, mixed clusters and mixed ensembles."""

import contextlib

import pytest

import kzlib
from kzlib import run, wait_for
from kzlib.kafka.cluster import Broker, Cluster, described
from kzlib.security import kerberos
from kzlib.zookeeper.ensemble import Ensemble

RELEASE = "3.9.1"


@pytest.fixture
def realm(tmp_path):
    with kerberos.site(tmp_path) as running:
        yield running


def apache_shell(address, flags, *command):
    classpath = kzlib.zookeeper_classpath()
    main = ["org.apache.zookeeper.ZooKeeperMain", "-server", address]
    return run(*kzlib.Jvm.command("128M"), *flags.split(), "-cp", classpath, *main, *command, check=0).stdout


@pytest.mark.parametrize("first, second", [("kz", "apache"), ("apache", "kz")])
def test_a_mixed_ensemble_gives_clients_the_same_ids(kz, realm, tmp_path, first, second):
    """Server 2 has the higher id, so it leads, and server 1 connects to its quorum port."""
    settings = (
        kerberos.ZOOKEEPER_PROVIDER
        + kerberos.QUORUM
        + "security.auth_to_local=RULE:[2:$1](hdfs)s/h/H/ RULE:[2:$1/$2@$0](whole.*) DEFAULT\n"
    )
    hosts = dict.fromkeys([1, 2], "localhost")
    with Ensemble(kz, tmp_path / "e", {1: first, 2: second}, extra=settings, hosts=hosts, tick_ms=2000) as ensemble:
        assert ensemble.start().wait_serving() == 2
        for principal, expected in (
            ("alice", "alice@KZ.TEST"),
            ("whole/x", "whole/x@KZ.TEST"),
            ("hdfs/node1", "Hdfs/node1@KZ.TEST"),
        ):
            flags = realm.jaas(tmp_path / "client.conf", Client=principal)
            for member in ensemble.members.values():
                ours = run(kz, "zk-cli", "-server", member.address, "whoami", env={"CLIENT_JVMFLAGS": flags}, check=0)
                assert f"sasl: {expected}\n" in ours.stdout
        for member in ensemble.members.values():
            assert f"sasl: {expected}\n" in apache_shell(member.address, flags, "whoami")


@pytest.mark.parametrize("controller, other, zookeeper", [("kz", RELEASE, "apache"), (RELEASE, "kz", "kz")])
def test_a_mixed_cluster_replicates_and_serves_all_clients(kz, realm, tmp_path, controller, other, zookeeper):
    settings = (
        "offsets.topic.replication.factor=2\nconnections.max.reauth.ms=2000\nzookeeper.session.timeout.ms=18000\n"
        "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:kafka;User:alice\n"
    )
    with contextlib.ExitStack() as stack:
        ensemble = stack.enter_context(
            Ensemble(kz, tmp_path / "e", {1: zookeeper}, extra=kerberos.ZOOKEEPER_PROVIDER, tick_ms=2000)
        )
        wait_for("ZooKeeper", ensemble.start()[1].mode)
        cluster = Cluster(
            kz,
            tmp_path,
            [controller],
            zookeeper=ensemble.addresses,
            extra_of=lambda b: kerberos.broker_settings(b.port) + settings,
        )
        stack.callback(cluster.close)
        cluster.brokers.append(Broker(cluster, 1, other))
        cluster.brokers[1].start()
        alice = realm.client_file(tmp_path / "alice.properties", "alice")
        bootstrap = f"localhost:{cluster.brokers[0].port}"

        def tool(*words, **kw):
            return run(kz, *words, "-b", bootstrap, "--command-config", alice, **kw)

        create = ["topics", "--create", "--if-not-exists", "--topic", "t", "--replica-assignment", "0:1,1:0"]
        wait_for("the topic", lambda: tool(*create, "--config", "min.insync.replicas=2").returncode == 0)
        wait_for(
            "both leaders",
            lambda: [p[0] for p in described(tool("topics", "--describe", "--topic", "t").stdout).values()] == [0, 1],
        )
        for partition in 0, 1:
            tool("produce", "t", "--partition", partition, input="kz\n", check=0)
            kerberos.kcat(realm, "alice", "-b", bootstrap, "-P", "-t", "t", "-p", partition, input="kcat\n", check=0)
        # For longer than a session lasts, so that Java's client re-authenticates
        produced = kzlib.java_tool(
            "3.4.0", "org.apache.kafka.tools.VerifiableProducer", "--bootstrap-server", bootstrap, "--topic", "t",
            "--producer.config", alice, "--max-messages", 40, "--throughput", 10, "--repeating-keys", 8, check=0,
        )  # fmt: skip
        assert produced.stdout.count("producer_send_success") == 40, produced.stderr
        read = tool("consume", "t", "--from-beginning", "-n", 44, check=0).stdout.split()
        assert sorted(read) == sorted(["kz", "kcat"] * 2 + [str(i) for i in range(40)])
        assert "Failed authentication" not in "".join(b.process.output() for b in cluster.brokers)
