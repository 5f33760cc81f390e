"""Tests for `make release`: the static binary runs in an empty root and uses the system's configuration files. Requires
root."""

import calendar
import contextlib
import pathlib
import re
import shutil
import signal
import sys
import tarfile
import time

import pytest

import kzlib
from kzlib.security import certs, kerberos
from kzlib.system import hosts
from kzlib.zookeeper import zklib

pytestmark = pytest.mark.root

DNS = """
import socket
s = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
s.bind(("127.0.0.1", 53))
print("ready", flush=True)
while True:
    ask, peer = s.recvfrom(512)
    question = ask[12:ask.index(b"\\0", 12) + 5]
    known = question[:-5] == b"\\6broker\\4test" and question[-4:-2] == b"\\0\\1"  # its A record
    answer = b"\\xc0\\x0c\\0\\1\\0\\1\\0\\0\\0\\x3c\\0\\4\\x7f\\0\\0\\1" if known else b""
    s.sendto(ask[:2] + b"\\x81\\x80\\0\\1" + (b"\\0\\1" if known else b"\\0\\0") + b"\\0" * 4 + question + answer, peer)
"""


class Root:
    """Runs processes in a chroot that contains only kz, with loopback as the only network interface."""

    def __init__(self, kz, directory):
        self.dir = pathlib.Path(directory)
        shutil.copy(kz, self.dir / "kz")
        self.inside = hosts.Processes("-n")
        self.inside.run("ip", "link", "set", "lo", "up", check=0)
        self.started = []

    def write(self, path, text):
        path = self.dir / path
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)

    def kz(self, *words, check=0, **kw):
        return self.inside.run(
            "env", "-u", "SSL_CERT_FILE", "-u", "SSL_CERT_DIR", "chroot", self.dir, "/kz", *words, check=check, **kw
        )

    def start(self, *argv, log, env=None):
        self.started.append(kzlib.Process(self.inside.argv(*argv), log, env=env))
        return self.started[-1]

    def close(self):
        self.inside.close()
        for process in self.started:
            process.p.wait()


@pytest.fixture
def root(kz, tmp_path):
    (tmp_path / "root").mkdir()
    chroot = Root(kz, tmp_path / "root")
    yield chroot
    chroot.close()


def test_binary_is_statically_linked(kz):
    """The binary has no ELF interpreter and no shared library dependencies."""
    headers = kzlib.run("readelf", "-ld", kz, check=0).stdout
    assert "INTERP" not in headers and "NEEDED" not in headers


def test_runs_in_an_empty_root(root, tmp_path):
    """As in a FROM scratch container image, servers and tools work and localhost resolves."""
    dev = root.start("chroot", root.dir, "/kz", "dev", "--data-dir", "/data", log=tmp_path / "log")
    kzlib.wait_for("kz dev", lambda: "kz dev started" in dev.output())
    server = ["--bootstrap-server", "localhost:9092", "--topic", "first"]
    root.kz("topics", *server, "--create", "--partitions", "3")
    root.kz("console-producer", *server, input="one\ntwo\n")
    got = root.kz("console-consumer", *server, "--from-beginning", "--max-messages", "2")
    assert sorted(got.stdout.split()) == ["one", "two"]
    assert "first" in root.kz("zk-cli", "-server", "localhost", "ls", "/brokers/topics").stdout
    assert "nowhere.test" in root.kz("topics", "--bootstrap-server", "nowhere.test:9092", "--list", check=1).stderr


def test_kerberos_works_in_an_empty_root(kz, tmp_path):
    """The servers accept logins, and the broker and the tools log in. The network is the machine's, for the KDC."""
    root, zookeeper_port, port = tmp_path / "root", kzlib.free_port(), kzlib.free_port()
    (root / "etc").mkdir(parents=True)
    shutil.copy(kz, root / "kz")
    with contextlib.ExitStack() as stack:
        realm = stack.enter_context(kerberos.Realm(tmp_path / "realm"))
        realm.jaas(root / "jaas", Server="zookeeper/localhost", KafkaServer="kafka/localhost", Client="kafka/localhost")
        realm.client_file(root / "alice", "alice")
        realm.client_file(root / "cached", None)
        for name in "jaas", "alice":
            (root / name).write_text((root / name).read_text().replace(str(realm.dir), ""))
        for keytab in realm.keytabs.values():
            shutil.copy(keytab, root)
        shutil.copy(realm.conf, root / "etc")
        (root / "etc/hosts").write_text("127.0.0.1 localhost\n")
        (root / "zoo.cfg").write_text(
            f"dataDir=/zookeeper\nclientPort={zookeeper_port}\nadmin.enableServer=false\n"
            f"{kerberos.ZOOKEEPER_PROVIDER}sessionRequireClientSASLAuth=true\n"
        )
        (root / "server.properties").write_text(
            f"zookeeper.connect=localhost:{zookeeper_port}\nlog.dirs=/kafka\n{kerberos.broker_settings(port)}"
        )
        inside = ["env", "-u", "TMPDIR", "KAFKA_OPTS=-Djava.security.auth.login.config=/jaas", "chroot", root, "/kz"]

        failed = kzlib.run(*inside, "zookeeper-server-start", "/zoo.cfg")
        assert failed.returncode != 0 and "set KRB5RCACHEDIR" in failed.stdout + failed.stderr
        (root / "replays").mkdir()
        for command, file in ("zookeeper-server-start", "/zoo.cfg"), ("kafka-server-start", "/server.properties"):
            server = kzlib.Process([*inside, command, file], tmp_path / command, env={"KRB5RCACHEDIR": "/replays"})
            stack.callback(server.stop, signal.SIGKILL)
        topics = [*inside, "topics", "-b", f"localhost:{port}", "--command-config"]
        create = [*topics, "/alice", "--create", "--if-not-exists", "--topic", "t"]
        kzlib.wait_for("the topic", lambda: server.assert_alive() or kzlib.run(*create).returncode == 0)
        assert list((root / "replays").iterdir())
        acl = kzlib.run(
            *inside, "zookeeper-shell", f"localhost:{zookeeper_port}", "getAcl", "/brokers/topics/t", check=0
        )
        assert "'sasl,'kafka/localhost@KZ.TEST" in acl.stdout

        # Red Hat's krb5.conf puts the ticket of kinit in the kernel.
        env = {"KRB5CCNAME": f"KEYRING:user:kz-test-{port}"}
        kzlib.run("kinit", "-k", "-t", realm.keytab("alice"), "alice", env=realm.env | env, check=0)
        stack.callback(kzlib.run, "kdestroy", env=realm.env | env)
        assert kzlib.run(*topics, "/cached", "--list", env=env, check=0).stdout == "t\n"


def test_daemon_mode_works_without_proc(root):
    """A broker that is still waiting for ZooKeeper must not be reported as dead."""
    root.write(
        "server.properties",
        "zookeeper.connect=localhost:2181\nzookeeper.connection.timeout.ms=600000\nlog.dirs=/data\n",
    )
    p = root.kz("kafka-server-start", "-daemon", "/server.properties", env={"LOG_DIR": "/logs"})
    assert "it is waiting for ZooKeeper at localhost:2181" in p.stderr, p.stderr


def test_resolves_names_with_hosts_file_and_dns(root, tmp_path):
    """Resolution works even if nsswitch.conf lists NSS modules, which a static binary cannot load."""
    root.write("etc/hosts", "127.0.0.1 localhost filed\n")
    root.write("etc/resolv.conf", "nameserver 127.0.0.1\n")
    root.write(
        "etc/nsswitch.conf", "passwd: files systemd\nhosts: mymachines resolve [!UNAVAIL=return] files myhostname dns\n"
    )
    dns = root.start(sys.executable, "-c", DNS, log=tmp_path / "dns")
    kzlib.wait_for("the name server", lambda: "ready" in dns.output())
    dev = root.start("chroot", root.dir, "/kz", "dev", "--data-dir", "/data", log=tmp_path / "log")
    kzlib.wait_for("kz dev", lambda: "kz dev started" in dev.output())
    for name in ("filed", "broker.test"):
        root.kz("topics", "--bootstrap-server", f"{name}:9092", "--list")
    assert (
        "DNS resolution failed for other.test"
        in root.kz("topics", "--bootstrap-server", "other.test:9092", "--list", check=1).stderr
    )


def test_uses_system_time_zone(root, tmp_path):
    root.write("etc/localtime", "")
    shutil.copy("/usr/share/zoneinfo/Asia/Tokyo", root.dir / "etc/localtime")
    dev = root.start("chroot", root.dir, "/kz", "dev", "--data-dir", "/data", "--verbose", log=tmp_path / "log")
    stamp = kzlib.wait_for("a log line", lambda: re.search(r"^\[?(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d)", dev.output(), re.M))
    there = calendar.timegm(time.strptime(stamp[1], "%Y-%m-%d %H:%M:%S"))
    assert abs(there - time.time() - 9 * 3600) < 1800


@pytest.mark.parametrize(
    "place", ["usr/lib/ssl/cert.pem", "etc/ssl/certs/ca-certificates.crt", "etc/pki/tls/certs/ca-bundle.crt", None]
)
def test_uses_system_ca_certificates(root, tmp_path, place):
    """A CA is trusted if it is in the Debian or Red Hat bundle location, and not otherwise."""
    authority = certs.Authority(tmp_path / "ca")
    root.write("server.pem", authority.issue("server", names=certs.HERE).read_text())
    root.write(
        "zoo.cfg",
        "dataDir=/data\nsecureClientPort=2281\nssl.keyStore.location=/server.pem\nssl.clientAuth=none\n"
        "admin.enableServer=false\n",
    )
    server = root.start("chroot", root.dir, "/kz", "zookeeper-server-start", "/zoo.cfg", log=tmp_path / "log")
    kzlib.wait_for(
        "the server", lambda: root.inside.run("nc", "-z", "127.0.0.1", "2281").returncode == 0 or not server.alive()
    )
    if place:
        root.write(place, authority.pem.read_text())
    p = root.kz(
        "zk-cli", "-server", "localhost:2281", "-timeout", "30000" if place else "4000", "ls", "/", check=None,
        env={"CLIENT_JVMFLAGS": "-Dzookeeper.client.secure=true"},
    )  # fmt: skip
    assert (p.returncode == 0) == bool(place), (p.stdout, p.stderr, server.output())


def test_debug_symbols_are_in_a_separate_file(kz):
    sections = kzlib.run("readelf", "--section-headers", "--wide", kz, check=0).stdout
    assert ".gnu_debuglink" in sections and ".debug_info" not in sections and ".symtab" not in sections
    assert ".debug_info" in kzlib.run("readelf", "--section-headers", "--wide", f"{kz}.debug").stdout


def test_the_allocator_is_jemalloc_and_ignores_the_options_of_other_programs(kz):
    assert b"<jemalloc>" in pathlib.Path(kz).read_bytes()
    kzlib.run(kz, "--version", env={"MALLOC_CONF": "prof:true"}, check=0)


def test_freed_memory_does_not_use_up_the_mappings_of_the_process(kz, tmp_path):
    server = zklib.ZkServer(kz, tmp_path, "forceSync=no\n").start()
    client = zklib.client(server.address)
    proc = pathlib.Path(f"/proc/{server.process.p.pid}")

    def resident_kb():
        return int(re.search(r"RssAnon:\s+(\d+)", (proc / "status").read_text())[1])

    try:
        for i in range(2000):
            client.create(f"/{i}", bytes(32768))
        full = resident_kb()
        for i in range(0, 2000, 2):
            client.delete(f"/{i}")
        # The server returns memory once it is idle, if it has grown since the last time.
        kzlib.wait_for("the memory to be returned", lambda: resident_kb() < full * 3 / 4)
        assert (proc / "maps").read_text().count("\n") < 300
    finally:
        client.stop()
        server.stop()


def test_archive_contains_kafka_and_zookeeper_homes(kz, tmp_path):
    """The archive can be unpacked anywhere, and Apache's standard start scripts work from it."""
    (archive,) = pathlib.Path(kz).parent.glob("kz-[0-9]*.tar.gz")
    with tarfile.open(archive) as tar:
        tar.extractall(tmp_path)
    home = tmp_path / archive.name.removesuffix(".tar.gz")
    assert (home / "bin/kz").read_bytes() == pathlib.Path(kz).read_bytes()
    assert (home / "LICENSE").is_file() and all(
        name in (home / "THIRD-PARTY-NOTICES").read_text()
        for name in (
            "libssl-dev",
            "preact",
            "Massachusetts Institute of Technology",
            "libkeyutils-dev",
            "libjemalloc-dev",
        )
    )
    isolated = hosts.Processes("-n")
    try:
        isolated.run("ip", "link", "set", "lo", "up", check=0)
        shutil.copy(home / "zookeeper/conf/zoo_sample.cfg", home / "zookeeper/conf/zoo.cfg")
        for name, key in (("zookeeper/conf/zoo.cfg", "dataDir"), ("kafka/config/server.properties", "log.dirs")):
            text, n = re.subn(f"(?m)^{key}=.*", f"{key}={tmp_path}/{key}", (home / name).read_text())
            assert n == 1, name
            (home / name).write_text(text)
        isolated.run(home / "zookeeper/bin/zkServer.sh", "start", check=0)
        isolated.run(
            home / "kafka/bin/kafka-server-start.sh", "-daemon", home / "kafka/config/server.properties", check=0
        )
        kzlib.wait_for(
            "the broker",
            lambda: (
                isolated.run(
                    home / "kafka/bin/kafka-topics.sh",
                    "--bootstrap-server",
                    "localhost:9092",
                    "--create",
                    "--topic",
                    "x",
                ).returncode
                == 0
            ),
        )
        isolated.run(home / "kafka/bin/kafka-server-stop.sh", check=0)
        isolated.run(home / "zookeeper/bin/zkServer.sh", "stop", check=0)
    finally:
        isolated.close()


def test_reads_java_8_key_stores(kz):
    """Their cipher is in OpenSSL's legacy provider, which the static binary cannot load as a module."""
    store = kzlib.REPO / "tests/golden/tls/legacy.p12"
    flags = (
        f"-Dzookeeper.client.secure=true -Dzookeeper.ssl.keyStore.location={store} "
        "-Dzookeeper.ssl.keyStore.password=changeit"
    )
    p = kzlib.run(
        kz, "zk-cli", "-server", "127.0.0.1:1", "-timeout", "500", "ls", "/", env={"CLIENT_JVMFLAGS": flags}, check=1
    )
    assert "ConnectionLoss" in p.stderr, p.stderr
