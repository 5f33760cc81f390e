"""Follows the advice of `kz deploy` for adopted clusters to its end. A copy of bash that runs kz plays Apache's JVM."""

import contextlib
import re
import shutil

import pytest

import kzlib
from kzlib.system.hosts import Processes

ADDRESS = "10.1.0.1"
YES = "--yes --accept-outage"
MAIN_CLASSES = {"kafka": "kafka.Kafka", "zookeeper": "org.apache.zookeeper.server.quorum.QuorumPeerMain"}


class Machine:
    """Has its own processes and network, no systemd, and Apache's home in ./apache."""

    def __init__(self, kz, directory, processes):
        self.dir, self.processes = directory, processes
        self.file = directory / "cluster.toml"
        self.sh(f"""ip link set lo up; ip address add {ADDRESS} dev lo; mount -t tmpfs tmpfs /run
                    mkdir -p bin apache/{{bin,libs,config}}; ln -s "{kz}" bin/kz; cp /bin/bash bin/java
                    touch apache/libs/{{kafka_2.13-3.9.1,zookeeper-3.8.4}}.jar""")
        for name, main_class in MAIN_CLASSES.items():
            self.script(f"bin/{main_class}", f"kz {name}-server-start $1 & trap 'kill $!; wait' TERM; wait")
            self.script(f"apache/bin/{name}-server-start.sh", f"exec ${{0%/*}}/kafka-run-class.sh {main_class} $2")
        self.script(
            "apache/bin/kafka-run-class.sh", f"CLASSPATH='{directory}/apache/libs/*' setsid java $1 $2 &>> $2.out &"
        )

    def script(self, name, text):
        (self.dir / name).write_text(f"#!/bin/bash\n{text}\n")
        (self.dir / name).chmod(0o755)

    def sh(self, command, check=0):
        script = f"cd {self.dir}; export HOME=$PWD XDG_RUNTIME_DIR=$PWD PATH=$PWD/bin:$PATH; {command}"
        result = self.processes.run("bash", "-ec", script, check=check, timeout=3 * kzlib.LIMIT)
        return " ".join((result.stdout + result.stderr).split())

    def deploy(self, arguments, check=0):
        return self.sh(f"kz deploy {arguments}", check)

    def start(self, name, *lines):
        (self.dir / f"apache/config/{name}.properties").write_text("\n".join(lines) + "\n")
        self.sh(f"apache/bin/{name}-server-start.sh -daemon $PWD/apache/config/{name}.properties")

    def migrate(self, zookeeper=(), broker=(), address="localhost"):
        """Starts one server of each role with these additional lines, and replaces them with kz."""
        self.sh("mkdir zk; echo 1 > zk/myid")
        self.start(
            "zookeeper", f"dataDir={self.dir}/zk", "clientPort=2181", "admin.enableServer=false", "initLimit=10",
            "syncLimit=5", *zookeeper,
        )  # fmt: skip
        self.start(
            "kafka", f"log.dirs={self.dir}/logs", "zookeeper.connect=localhost:2181",
            f"listeners=PLAINTEXT://{address}:9091", "offsets.topic.replication.factor=1", *broker,
        )  # fmt: skip
        command = f"kz broker-api-versions --bootstrap-server {address}:9091"
        kzlib.wait_for("the broker", lambda: "(id: " in self.sh(command, check=None))
        self.deploy("adopt localhost")
        self.deploy(f"migrate {YES}")

    def append(self, *lines):
        self.file.write_text(self.file.read_text() + "\n".join(lines) + "\n")

    def add_host(self, *lines):
        self.append("[hosts.h2]", "local = true", f'install-dir = "{self.dir}/h2"', *lines)

    def add_host_too_early(self, *lines):
        """Ends with a finished migration, and with the new host in cluster.toml."""
        text = self.file.read_text()
        self.add_host(*lines)
        assert "leave the server out of cluster.toml" in self.deploy(f"apply {YES}", check=1)
        assert not list(self.dir.glob("h2/*/current"))
        self.file.write_text(text)
        self.deploy(f"migrate --finish {YES}")
        self.add_host(*lines)

    def config(self, role, host="*-cluster/**"):
        (path,) = self.dir.glob(f"{host}/{role}/current/{'server.properties' if role == 'broker' else 'zoo.cfg'}")
        return path.read_text().splitlines()


BROKER = "broker-id = 1002", "port = 9092", "kafka.offsets.topic.replication.factor = 1"
ZOOKEEPER = "zookeeper-id = 2", "zookeeper-port = 2182", "quorum-port = 2882", "election-port = 3882"


@pytest.fixture
def machine(kz, tmp_path):
    with contextlib.closing(Processes("-n")) as processes:
        yield Machine(kz, tmp_path, processes)
    shutil.rmtree(tmp_path)


def tls_settings(machine, address):
    """Returns the lines of ZooKeeper's file and of the broker's."""
    machine.sh(f"""openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost \\
                     -addext subjectAltName=DNS:localhost,IP:127.0.0.1,IP:{ADDRESS} -keyout key.pem -out ca.pem
                   cat key.pem ca.pem > host.pem""")
    stores = {"ssl.keyStore.location": machine.dir / "host.pem", "ssl.trustStore.location": machine.dir / "ca.pem"}
    zookeeper = ["secureClientPort=2281", "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory"]
    broker = [
        f"zookeeper.connect={address}:2281",
        "zookeeper.ssl.client.enable=true",
        "zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty",
    ]
    for key, path in stores.items():
        zookeeper.append(f"{key}={path}")
        broker.append(f"zookeeper.{key.lower()}={path}")
    return zookeeper, broker


def test_a_broker_joins_brokers_with_generated_ids(machine):
    machine.migrate()
    assert "broker-id = 1001" in machine.file.read_text()
    machine.add_host_too_early(*BROKER)
    machine.deploy("apply --yes")
    assert "(id: 1002" in machine.sh("kz broker-api-versions --bootstrap-server localhost:9091")


def test_a_zookeeper_server_joins_one_that_lists_itself_as_a_wildcard(machine):
    machine.migrate(["server.1=0.0.0.0:2881:3881", "standaloneEnabled=false"], address=ADDRESS)
    machine.add_host_too_early(*ZOOKEEPER, f'address = "{ADDRESS}"')
    machine.deploy(f"apply {YES}")
    assert f"server.1={ADDRESS}:2881:3881" in machine.config("zookeeper", "h2")
    assert "follower" in machine.deploy("status")


def test_the_brokers_keep_tls_when_a_zookeeper_server_joins(machine):
    machine.migrate(*tls_settings(machine, "localhost"))
    machine.add_host_too_early(*ZOOKEEPER, "zookeeper.secureClientPort = 2282")
    machine.deploy(f"apply {YES}")
    assert "zookeeper.connect=localhost:2281,localhost:2282" in machine.config("broker")
    machine.deploy("status")


def test_rollback_starts_apache_after_make_uninstall(machine):
    machine.migrate()
    install = f"'{kzlib.REPO}/scripts/install.sh' {{}} '' $PWD/prefix $PWD/apache $PWD/zookeeper"
    machine.sh(install.format("/bin/true"))
    assert "make uninstall" in machine.deploy(f"rollback {YES}", check=1)
    machine.deploy("status")
    machine.sh(install.format("--remove"))
    machine.deploy(f"rollback {YES}")
    machine.sh("pgrep -f '^java kafka.Kafka'")


def test_only_cluster_toml_changes_a_setting_after_finish(machine):
    machine.migrate(broker=["log.retention.hours=24"])
    assert "no longer read" in machine.deploy(f"migrate --finish {YES}")
    machine.sh("sed -i s/hours=24/hours=1/ apache/config/kafka.properties")
    assert "No changes." in machine.deploy("plan")
    machine.file.write_text(re.sub(r'(hours" =) 24', r"\1 720", machine.file.read_text()))
    machine.deploy(f"apply {YES}")
    machine.sh("rm -r apache")
    assert "No changes." in machine.deploy(f"apply {YES}")
    assert " log.retention.hours=720 " in machine.sh("kz configs -b localhost:9091 --describe --all --broker 1001")


def test_an_added_broker_binds_one_address_like_the_adopted_ones(machine):
    machine.migrate(address=ADDRESS)
    host = *BROKER, f'address = "{ADDRESS}"'
    machine.add_host_too_early(*host)
    assert "set kafka.listeners" in machine.deploy("apply --yes", check=1)
    machine.append(f'kafka.listeners = "PLAINTEXT://{ADDRESS}:9092"')
    machine.deploy("apply --yes")
    assert f"{ADDRESS}:9092" in machine.sh("ss -ltn")

    # Now the broker looks like one that kz 0.3.0 has added.
    machine.sh("cp cluster.toml.before-finish cluster.toml")
    machine.add_host(*host)
    machine.deploy(f"migrate --finish {YES}")
    assert f"{ADDRESS}:9092" in machine.sh("ss -ltn")
    assert "No changes." in machine.deploy("plan")


def test_a_host_joins_although_zookeeper_accepts_clients_on_another_address(machine):
    machine.migrate(
        [f"server.1=localhost:2881:3881;{ADDRESS}:2181", "standaloneEnabled=false"],
        [f"zookeeper.connect={ADDRESS}:2181"],
    )
    machine.add_host_too_early(*BROKER)
    machine.deploy("apply --yes")
    assert f"zookeeper.connect={ADDRESS}:2181" in machine.config("broker", "h2")
