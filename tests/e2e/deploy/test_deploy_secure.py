"""`kz deploy` with secure = true, on a pseudo cluster. The tests share the cluster, and each leaves it healthy."""

import contextlib
import json
import re
import shutil
import socket
import ssl
import stat

import pytest

import kzlib
from kzlib.deploy import verified_load
from kzlib.kafka.load import Load
from kzlib.security import certs

pytestmark = pytest.mark.slow

PORT_KEYS = ("port", "internal-port", "zookeeper-port", "quorum-port", "election-port")
API_VERSIONS_REQUEST = bytes.fromhex("0000000a 0012 0000 00000001 ffff")
METADATA_REQUEST = bytes.fromhex("0000000e 0003 0001 00000001 ffff ffffffff")


def is_open(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class SecureCluster:
    def __init__(self, kz, directory):
        self.kz, self.dir = kz, directory
        self.file = directory / "cluster.toml"
        self.client = directory / "client.properties"
        self.ca = directory / "cluster-ca.pem"
        # With an offset, every port is written out and can be replaced by a free one.
        self.deploy("init", "--secure", "--local", 3, "--port-offset", 1, "--data-dir", directory / "hosts")
        self.file.write_text(
            re.sub(
                r"(?m)^([a-z-]*port) = \d+", lambda match: f"{match[1]} = {kzlib.free_port()}", self.file.read_text()
            )
        )

    def deploy(self, *args, check=0):
        return kzlib.run(self.kz, "deploy", *args, cwd=self.dir, check=check, timeout=3 * kzlib.LIMIT)

    def ports(self):
        """Returns {host: {key: port}}."""
        tables = re.findall(r"(?ms)^\[hosts\.(\w+)\]$(.*?)(?=^\[|\Z)", self.file.read_text())
        return {
            host: {key: int(port) for key, port in re.findall(r"(?m)^([a-z-]*port) = (\d+)", text)}
            for host, text in tables
        }

    def open_ports(self):
        """Only ZooKeeper's leader listens on its quorum port."""
        found = [
            (host, key, port) for host, ports in self.ports().items() for key, port in ports.items() if is_open(port)
        ]
        assert {key for _, key, _ in found} == set(PORT_KEYS)
        return found

    @property
    def bootstrap(self):
        return f"localhost:{self.ports()['node2']['port']}"

    def tls(self, host):
        return next((self.dir / "hosts" / host).rglob("trust.pem")).parent

    def tool(self, name, *args, file=None, check=0, bootstrap=None, **more):
        option = {"console-producer": "--producer.config", "console-consumer": "--consumer.config"}.get(
            name, "--command-config"
        )
        return kzlib.run(
            self.kz,
            name,
            "--bootstrap-server",
            bootstrap or self.bootstrap,
            option,
            file or self.client,
            *args,
            check=check,
            **more,
        )

    def librdkafka(self):
        user, password = re.search(r'username="(.*)" password="(.*)"', self.client.read_text()).groups()
        return {
            "bootstrap.servers": self.bootstrap,
            "security.protocol": "SASL_SSL",
            "sasl.mechanism": "SCRAM-SHA-256",
            "sasl.username": user,
            "sasl.password": password,
            "ssl.ca.location": str(self.ca),
        }

    def pids(self):
        return {
            (server["host"], server["role"]): server["pid"]
            for server in json.loads(self.deploy("status", "-o", "json").stdout)["servers"]
        }

    def certificates(self):
        return {row["host"]: row for row in json.loads(self.deploy("certs", "status", "-o", "json").stdout)}

    def connect(self, port, key=None, ca=None):
        context = ssl.create_default_context(cafile=ca or self.ca)
        if key:
            context.load_cert_chain(key)
        return context.wrap_socket(
            socket.create_connection(("127.0.0.1", port), kzlib.LIMIT), server_hostname="localhost"
        )

    def served_serials(self):
        """Returns {host: serial}, after asserting that all ports of a host agree."""
        serials = {}
        for host, key, port in self.open_ports():
            with self.connect(port, self.tls(host) / "host.pem") as connection:
                serial = connection.getpeercert()["serialNumber"]
            assert serials.setdefault(host, serial) == serial, (host, key)
        return serials

    def rejects(self, port, key=None):
        """Whether the server ends the handshake with an alert about the client's certificate."""
        try:
            with self.connect(port, key) as connection:
                connection.sendall(API_VERSIONS_REQUEST)
                connection.recv(1)
            return False
        except ssl.SSLCertVerificationError:
            raise
        except ssl.SSLError, ConnectionError:
            return True

    def files(self):
        paths = [self.client, self.ca, self.file, *(path for host in self.ports() for path in self.tls(host).iterdir())]
        return {path: (path.stat().st_ino, path.stat().st_mtime_ns) for path in paths}


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    c = SecureCluster(kz, tmp_path_factory.mktemp("secure"))
    only_tls_1_3 = '[hosts.node2]\nzookeeper."ssl.enabledProtocols" = "TLSv1.3"\n'
    c.file.write_text(c.file.read_text().replace("[hosts.node2]\n", only_tls_1_3))
    try:
        c.first_apply = c.deploy("apply").stdout
        c.tool("topics", "--create", "--topic", "orders", "--partitions", 3, "--replication-factor", 3)
        kzlib.wait_for(
            "all brokers to know the topic",
            lambda: all(
                "orders" in c.tool("topics", "--list", bootstrap=f"localhost:{ports['port']}").stdout
                for ports in c.ports().values()
            ),
        )
        yield c
    finally:
        c.deploy("stop", "--yes", "--kill", check=None)
        kzlib.kill_processes(str(c.dir))
        shutil.rmtree(c.dir / "hosts", ignore_errors=True)  # each host has a copy of the binary


@contextlib.contextmanager
def under_load(cluster, topic):
    """Runs a Load. On exit, asserts that the log has each of its records once."""
    cluster.tool("topics", "--create", "--topic", topic, "--partitions", 3, "--replication-factor", 3)
    load = Load(cluster.bootstrap, topic, 3, pause=0.25, **cluster.librdkafka())
    try:
        yield
    finally:
        load.stop()
    assert load.count() and not load.failures and not load.in_flight, load.failures
    assert not any(load.acknowledged_without_offset.values())
    acknowledged = {int(value): (p, offset) for p, records in load.acknowledged.items() for offset, value in records}
    text = cluster.tool(
        "console-consumer", "--topic", topic, "--from-beginning", "--max-messages", len(acknowledged),
        "--property", "print.partition=true", "--property", "print.offset=true",
    ).stdout  # fmt: skip
    log = [tuple(map(int, re.findall(r"\d+", line))) for line in text.splitlines()]
    assert not verified_load.find_problems(acknowledged, log)


def test_client_file_works_with_the_tools(cluster):
    assert stat.S_IMODE(cluster.client.stat().st_mode) == 0o600
    assert (
        "--command-config client.properties" in cluster.first_apply
        and "client-config --user alice" in cluster.first_apply
    )
    assert "orders" in cluster.tool("topics", "--list").stdout
    assert cluster.deploy("client-config", "-").stdout == cluster.client.read_text()


def test_keys_are_private_and_one_host_has_the_ca(cluster):
    secrets = [path for host in cluster.ports() for path in cluster.tls(host).iterdir() if path.name != "trust.pem"]
    assert {stat.S_IMODE(path.stat().st_mode) for path in secrets} == {0o600}
    assert len([path for path in secrets if path.name.startswith("ca-")]) == 1
    assert "PRIVATE KEY" not in cluster.client.read_text() + cluster.ca.read_text()


def test_every_port_rejects_plaintext_and_unauthenticated_clients(cluster, tmp_path):
    listening = kzlib.run("ss", "-Hltnp", check=0).stdout
    pids = set(cluster.pids().values())
    in_use = {int(port) for port, pid in re.findall(r":(\d+) .*pid=(\d+)", listening) if int(pid) in pids}
    assert in_use == {port for _, _, port in cluster.open_ports()}

    forged = certs.Authority(tmp_path).issue("forged", subject="/O=kafka/OU=kz hosts/CN=node1", names=certs.HERE)
    for host, key, port in cluster.open_ports():
        with socket.create_connection(("127.0.0.1", port), kzlib.LIMIT) as plain:
            plain.sendall(API_VERSIONS_REQUEST)
            assert plain.recv(2) == b"\x15\x03", (host, key)  # a TLS alert
        if key == "port":
            with cluster.connect(port) as connection:
                connection.sendall(METADATA_REQUEST)
                assert connection.recv(1) == b"", (host, key)
        else:
            assert cluster.rejects(port) and cluster.rejects(port, forged), (host, key)
    assert not cluster.rejects(cluster.ports()["node1"]["internal-port"], cluster.tls("node2") / "host.pem")


def test_a_new_user_is_denied_until_an_acl_allows_it(cluster):
    cluster.deploy("client-config", "--user", "alice")
    alice = cluster.dir / "alice.properties"
    assert cluster.tool("topics", "--list", file=alice).stdout.strip() == ""
    assert "kz acls --add" in cluster.tool("topics", "--create", "--topic", "hers", file=alice, check=1).stderr
    cluster.tool("acls", "--add", "--allow-principal", "User:alice", "--producer", "--topic", "orders")
    kzlib.wait_for(
        "the ACL",
        lambda: (
            cluster.tool("console-producer", "--topic", "orders", file=alice, input="hello\n", check=None).returncode
            == 0
        ),
    )

    assert "--reset-password" in cluster.deploy("client-config", "--user", "alice", check=1).stderr
    cluster.deploy("client-config", "--user", "alice", "--reset-password", "second.properties")
    assert cluster.tool("topics", "--list", file=cluster.dir / "second.properties").stdout == "orders\n"
    cluster.tool("topics", "--list", file=alice, check=1)


def test_a_scram_user_cannot_become_the_super_user(cluster, tmp_path):
    cluster.tool(
        "configs", "--alter", "--entity-type", "users", "--entity-name", "kz-host",
        "--add-config", "SCRAM-SHA-512=[password=secret]",
    )  # fmt: skip
    file = tmp_path / "host.properties"
    file.write_text(re.sub(r'username=".*"', 'username="kz-host" password="secret"', cluster.client.read_text()))

    def rejected():
        attempt = cluster.tool("topics", "--list", file=file, check=1)
        return "kz-host is reserved" in attempt.stdout + attempt.stderr

    kzlib.wait_for("the rejection of the valid password", rejected)


def test_second_apply_changes_nothing(cluster):
    before = cluster.pids(), cluster.files()
    assert cluster.deploy("plan").stdout.endswith("No changes.\n")
    assert cluster.deploy("apply").stdout.endswith("No changes.\n")
    assert (cluster.pids(), cluster.files()) == before
    assert "certificate expires in 364 days" in cluster.deploy("status").stdout

    text = cluster.client.read_text()
    cluster.client.unlink()
    cluster.deploy("apply")
    assert cluster.client.read_text() == text


def test_secure_cannot_be_weakened(cluster):
    text = cluster.file.read_text()
    try:
        cluster.file.write_text(text.replace("[kafka]\n", '[kafka]\n"allow.everyone.if.no.acl.found" = true\n'))
        assert "secure = true determines it" in cluster.deploy("apply", "--yes", check=1).stdout
        cluster.file.write_text(text.replace("secure = true", "secure = false"))
        assert (
            "secure cannot change to false while servers are running"
            in cluster.deploy("apply", "--yes", check=1).stdout
        )
    finally:
        cluster.file.write_text(text)


def test_apply_renews_only_the_certificate_that_is_due(cluster):
    store, authority = cluster.tls("node3") / "host.pem", next((cluster.dir / "hosts").rglob("ca-*.key"))
    before = cluster.served_serials()
    request = kzlib.run(
        "openssl", "x509", "-x509toreq", "-in", store, "-key", store, "-copy_extensions", "copy", check=0
    ).stdout
    expired = kzlib.run(
        "faketime", "-f", "-2d", "openssl", "x509", "-req", "-CA", authority, "-CAkey", authority,
        "-copy_extensions", "copy", "-set_serial", 7, "-days", 1, input=request, check=0,
    ).stdout  # fmt: skip
    store.write_text(store.read_text().split("-----BEGIN CERTIFICATE")[0] + expired)
    assert "node3: issue a certificate (it has expired)\n" in cluster.deploy("plan", check=2).stdout
    cluster.deploy("certs", "status", check=1)
    cluster.deploy("apply")
    after = cluster.served_serials()
    assert [host for host in before if before[host] != after[host]] == ["node3"]


def test_renewal_and_rotation_restart_nothing_and_lose_nothing(cluster, tmp_path):
    pids, first = cluster.pids(), cluster.served_serials()
    old_key, old_client = (
        shutil.copy(cluster.tls("node1") / "host.pem", tmp_path),
        shutil.copy(cluster.client, tmp_path),
    )
    assert "rotate-ca" in cluster.deploy("remove", "node1", "--yes", check=1).stderr
    cluster.deploy("certs", "rotate-ca", "--prepare", "--host", "node2")
    assert cluster.ca.read_text().count("BEGIN CERTIFICATE") == 2
    with under_load(cluster, "load"):
        cluster.deploy("certs", "renew")
        renewed = cluster.served_serials()
        assert not set(renewed.values()) & set(first.values())
        cluster.tool("topics", "--list", file=old_client)  # the old CA still signs

        cluster.deploy("certs", "rotate-ca", check=1)  # it must be confirmed
        cluster.deploy("certs", "rotate-ca", "--yes")
        rows = cluster.certificates()
        assert cluster.served_serials() == {host: row["serial"] for host, row in rows.items()}
        assert {host: row["ca_keys"] for host, row in rows.items() if row["ca_keys"]} == {
            "node2": [rows["node1"]["issuer"]]
        }
        assert cluster.ca.read_text().count("BEGIN CERTIFICATE") == 1
        for host, key, port in cluster.open_ports():
            assert key == "port" or cluster.rejects(port, old_key), (host, key)
        assert cluster.pids() == pids

        # Each running broker and ZooKeeper server must now make new connections with its new certificate.
        cluster.deploy("restart", "--role", "zookeeper", "--yes")
        cluster.deploy("restart", "--role", "broker", "--host", "node1", "--yes")
    cluster.tool("topics", "--list", file=old_client, check=1)


def test_scale_out_after_the_ca_is_lost(cluster):
    next((cluster.dir / "hosts").rglob("ca-*.key")).unlink()
    pids = cluster.pids()
    table = re.search(r"(?ms)^\[hosts\.node3\]$.*?(?=^\[|\Z)", cluster.file.read_text())[0]
    table = (
        re.sub(r"(?m)^(zookeeper|quorum|election)-.*\n", "", table)
        .replace("node3", "node4")
        .replace("broker-id = 3", "broker-id = 4")
    )
    cluster.file.write_text(
        cluster.file.read_text() + "\n" + re.sub(r"port = \d+", lambda _: f"port = {kzlib.free_port()}", table)
    )
    assert "certs rotate-ca" in cluster.deploy("apply", check=1).stdout
    cluster.deploy("certs", "rotate-ca", "--yes")
    before = cluster.served_serials()
    cluster.deploy("apply")
    after = cluster.served_serials()
    assert after == {**before, "node4": after["node4"]} and pids.items() < cluster.pids().items()
    cluster.tool("topics", "--create", "--topic", "wide", "--partitions", 1, "--replication-factor", 4)
    cluster.deploy("plan")
