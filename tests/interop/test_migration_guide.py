"""Runs the commands of docs/migration.md on three simulated hosts with Apache's servers, under load.

No acknowledged record may be lost, duplicated or reordered, and no partition may fall below min.insync.replicas."""

import dataclasses

import pytest

import kzlib
from kzlib.deploy import apache_install as apache
from kzlib.deploy.verified_load import DeploymentLoad
from kzlib.system import hosts
from kzlib.tools import guides

PREPARE = "Before you begin", "1. Check the configuration", "2. Pin the protocol version"
REPLACE = "3. Install kz", "4. Replace the ZooKeeper server", "5. Replace the broker"
GO_BACK, RAISE = "Go back to Apache", "Raise the protocol version"

SOURCE = "/opt/source"
# The Makefile's two targets, without the build.
MAKE = f"""#!/bin/sh
case $1 in install) binary=build/kz ;; uninstall) binary=--remove ;; *) exit 2 ;; esac
shift
export "$@"
exec {kzlib.REPO}/scripts/install.sh $binary "" /usr/local "$KAFKA_HOME" "$ZOOKEEPER_HOME"
"""
STATE = f"""export HOME=/opt/home KAFKA_HEAP_OPTS=-Xmx256M ZK_SERVER_HEAP=128
export KAFKA_JVM_PERFORMANCE_OPTS="{apache.CHEAP_JVM}" JVMFLAGS="{apache.CHEAP_JVM}"
cd {SOURCE}
"""


class MigrationHosts(hosts.Network):
    """Three hosts with the interface that DeploymentLoad needs. Its clients run at the bridge."""

    def __init__(self):
        super().__init__({f"kafka{i}": f"10.23.0.{i}" for i in (1, 2, 3)})
        self.ip("addr", "add", "10.23.0.254/24", "dev", "br0")
        self.run("mount", "--bind", self.hosts_file, "/etc/hosts", check=0)
        self.lab = self

    def __iter__(self):
        return iter(self.hosts.values())


@pytest.fixture
def cluster(kz):
    cluster = MigrationHosts()
    try:
        for host in cluster:
            host.hide("/srv", keep=cluster.dir)
            host.sh(f"mkdir -p /opt/home {SOURCE}/build; ln -s {kz} {SOURCE}/build/kz")
            host.write("/usr/local/bin/make", MAKE, 0o755)
            host.write("/usr/local/bin/sudo", '#!/bin/sh\nexec "$@"\n', 0o755)
            host.write("/opt/state", STATE)
        yield cluster
        for host in cluster:  # pytest shows this after a failure
            print(host.name, host.sh(f"tail -n 30 {apache.KAFKA_HOME}/logs/* {apache.ZOOKEEPER_HOME}/logs/* || true"))
    finally:
        cluster.close()


def start_apache(cluster, kafka, zookeeper):
    apache.install(cluster, kafka, zookeeper)
    for host in cluster:
        host.sh(f". /opt/state; {apache.ZOOKEEPER_HOME}/bin/zkServer.sh start")
    kzlib.wait_for("the ensemble", lambda: leader_last(cluster), pause=0.5)
    for host in cluster:
        host.sh(f". /opt/state; {apache.KAFKA_HOME}/bin/kafka-server-start.sh -daemon {apache.KAFKA_CONFIG}")
        log = host.path(f"{apache.KAFKA_HOME}/logs/server.log")
        started = "started (kafka.server.KafkaServer)"
        kzlib.wait_for(f"the broker on {host.name}", lambda: started in log.read_text(), kzlib.apache.JVM_START_LIMIT)


def leader_last(cluster):
    return sorted(
        cluster, key=lambda host: "Mode: leader" in host.sh(f"{apache.ZOOKEEPER_HOME}/bin/zkServer.sh status")
    )


def programs(host):
    """Returns the names of the executables that listen on the ports of ZooKeeper and the broker."""
    return host.sh(
        "for port in 2181 9092; do "
        "pid=$(ss -Hltnp sport = :$port | grep -om1 'pid=[0-9]*' | head -n 1); "
        'basename "$(readlink /proc/${pid#pid=}/exe)"; done'
    ).split()


def test_every_section_with_commands_is_run():
    assert {step.section for step in guides.steps(guides.MIGRATION_PAGE)} == {*PREPARE, *REPLACE, GO_BACK, RAISE}


@pytest.mark.parametrize("kafka, zookeeper", [("2.7.1", "3.5.7"), ("3.9.1", "3.9.4")])
def test_to_kz_and_back_under_load(cluster, kafka, zookeeper):
    def follow(host, *sections):
        for step in guides.steps(guides.MIGRATION_PAGE):
            if step.section in sections:
                script = step.script.replace("version=2.7", f"version={kafka[:3]}")  # "Replace 2.7 with yours"
                guides.run_step(host, dataclasses.replace(step, where=f"{step.where} on {host.name}", script=script))

    def roll(program, *sections):
        for host in leader_last(cluster):
            follow(host, *sections)
            assert programs(host) == [program, program]
            load.await_progress()
        load.verify()

    start_apache(cluster, kafka, zookeeper)
    with DeploymentLoad(cluster, zookeeper_dir=apache.ZOOKEEPER_DATA) as load:
        for host in cluster:
            follow(host, *PREPARE)
        roll("kz", *REPLACE)
        roll("java", GO_BACK)
        if kafka == "2.7.1":
            roll("kz", *REPLACE)
            roll("kz", RAISE)
            for host in cluster:
                settings = host.sh(". /opt/state; kz configs $B --describe --all --broker $ID")
                assert " inter.broker.protocol.version=3.9" in settings
