"""`make release`: one file that runs where nothing else is, and finds what a system has where that system keeps it. Needs root."""
import calendar
import pathlib
import re
import shutil
import tarfile
import time

import pytest

import certs
import hosts
import kzlib

pytestmark = pytest.mark.skipif(not hosts.possible(), reason="needs root: processes get a root directory and a network of their own")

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
    """Processes whose whole file system is one directory, with nothing in it but kz, and whose network is a loopback device."""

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
        return self.inside.run("env", "-u", "SSL_CERT_FILE", "-u", "SSL_CERT_DIR", "chroot", self.dir, "/kz", *words, check=check, **kw)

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
    made = Root(kz, tmp_path / "root")
    yield made
    made.close()


def test_it_asks_for_no_library(kz):
    """No program that loads it, no library that it needs."""
    said = kzlib.run("readelf", "-ld", kz, check=0).stdout
    assert "INTERP" not in said and "NEEDED" not in said


def test_an_empty_root_is_enough(root, tmp_path):
    """The whole of a container image: servers and tools, with localhost by name."""
    dev = root.start("chroot", root.dir, "/kz", "dev", "--data-dir", "/data", log=tmp_path / "log")
    kzlib.wait_for("kz dev", lambda: "kz dev started" in dev.output())
    server = ["--bootstrap-server", "localhost:9092", "--topic", "first"]
    root.kz("topics", *server, "--create", "--partitions", "3")
    root.kz("console-producer", *server, input="one\ntwo\n")
    got = root.kz("console-consumer", *server, "--from-beginning", "--max-messages", "2")
    assert sorted(got.stdout.split()) == ["one", "two"]
    assert "first" in root.kz("zk-cli", "-server", "localhost", "ls", "/brokers/topics").stdout
    assert "nowhere.test" in root.kz("topics", "--bootstrap-server", "nowhere.test:9092", "--list", check=1).stderr


def test_the_background_works_without_proc(root):
    """The broker waits for ZooKeeper, and is not taken for dead."""
    root.write("server.properties", "zookeeper.connect=localhost:2181\nzookeeper.connection.timeout.ms=600000\nlog.dirs=/data\n")
    p = root.kz("kafka-server-start", "-daemon", "/server.properties", env={"LOG_DIR": "/logs"})
    assert "it is waiting for ZooKeeper at localhost:2181" in p.stderr, p.stderr


def test_names_from_hosts_and_dns(root, tmp_path):
    """Also where nsswitch.conf names modules, which are libraries for another program."""
    root.write("etc/hosts", "127.0.0.1 localhost filed\n")
    root.write("etc/resolv.conf", "nameserver 127.0.0.1\n")
    root.write("etc/nsswitch.conf", "passwd: files systemd\nhosts: mymachines resolve [!UNAVAIL=return] files myhostname dns\n")
    dns = root.start("/usr/bin/python3", "-c", DNS, log=tmp_path / "dns")
    kzlib.wait_for("the name server", lambda: "ready" in dns.output())
    dev = root.start("chroot", root.dir, "/kz", "dev", "--data-dir", "/data", log=tmp_path / "log")
    kzlib.wait_for("kz dev", lambda: "kz dev started" in dev.output())
    for name in ("filed", "broker.test"):
        root.kz("topics", "--bootstrap-server", f"{name}:9092", "--list")
    assert "DNS resolution failed for other.test" in root.kz("topics", "--bootstrap-server", "other.test:9092", "--list", check=1).stderr


def test_time_zone_of_the_system(root, tmp_path):
    root.write("etc/localtime", "")
    shutil.copy("/usr/share/zoneinfo/Asia/Tokyo", root.dir / "etc/localtime")
    dev = root.start("chroot", root.dir, "/kz", "dev", "--data-dir", "/data", "--verbose", log=tmp_path / "log")
    stamp = kzlib.wait_for("a log line", lambda: re.search(r"^\[?(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d)", dev.output(), re.M))
    there = calendar.timegm(time.strptime(stamp[1], "%Y-%m-%d %H:%M:%S"))
    assert abs(there - time.time() - 9 * 3600) < 1800


@pytest.mark.parametrize("place", ["usr/lib/ssl/cert.pem", "etc/ssl/certs/ca-certificates.crt", "etc/pki/tls/certs/ca-bundle.crt", None])
def test_certificates_of_the_system(root, tmp_path, place):
    """An authority that Debian's, Red Hat's or no system trusts."""
    authority = certs.Authority(tmp_path / "ca")
    root.write("server.pem", authority.issue("server", names=certs.HERE).read_text())
    root.write("zoo.cfg", "dataDir=/data\nsecureClientPort=2281\nssl.keyStore.location=/server.pem\nssl.clientAuth=none\nadmin.enableServer=false\n")
    server = root.start("chroot", root.dir, "/kz", "zookeeper-server-start", "/zoo.cfg", log=tmp_path / "log")
    kzlib.wait_for("the server", lambda: root.inside.run("nc", "-z", "127.0.0.1", "2281").returncode == 0 or not server.alive())
    if place:
        root.write(place, authority.pem.read_text())
    p = root.kz("zk-cli", "-server", "localhost:2281", "-timeout", "30000" if place else "4000", "ls", "/", check=None,
                env={"CLIENT_JVMFLAGS": "-Dzookeeper.client.secure=true"})
    assert (p.returncode == 0) == bool(place), (p.stdout, p.stderr, server.output())


def test_debug_symbols_are_in_a_separate_file(kz):
    sections = kzlib.run("readelf", "--section-headers", "--wide", kz, check=0).stdout
    assert ".gnu_debuglink" in sections and ".debug_info" not in sections and ".symtab" not in sections
    assert ".debug_info" in kzlib.run("readelf", "--section-headers", "--wide", f"{kz}.debug").stdout


def test_the_archive_has_the_homes_that_scripts_name(kz, tmp_path):
    """Unpacked anywhere, by anybody: servers start from it by the documents' commands."""
    archive, = pathlib.Path(kz).parent.glob("kz-*.tar.gz")
    with tarfile.open(archive) as tar:
        tar.extractall(tmp_path)
    home = tmp_path / archive.name.removesuffix(".tar.gz")
    assert (home / "bin/kz").read_bytes() == pathlib.Path(kz).read_bytes()
    assert (home / "LICENSE").is_file() and "libssl-dev" in (home / "THIRD-PARTY-NOTICES").read_text()
    alone = hosts.Processes("-n")
    try:
        alone.run("ip", "link", "set", "lo", "up", check=0)
        shutil.copy(home / "zookeeper/conf/zoo_sample.cfg", home / "zookeeper/conf/zoo.cfg")
        for name, key in (("zookeeper/conf/zoo.cfg", "dataDir"), ("kafka/config/server.properties", "log.dirs")):
            text, n = re.subn(f"(?m)^{key}=.*", f"{key}={tmp_path}/{key}", (home / name).read_text())
            assert n == 1, name
            (home / name).write_text(text)
        alone.run(home / "zookeeper/bin/zkServer.sh", "start", check=0)
        alone.run(home / "kafka/bin/kafka-server-start.sh", "-daemon", home / "kafka/config/server.properties", check=0)
        kzlib.wait_for("the broker", lambda: alone.run(home / "kafka/bin/kafka-topics.sh", "--bootstrap-server", "localhost:9092", "--create",
                                                       "--topic", "x").returncode == 0)
        alone.run(home / "kafka/bin/kafka-server-stop.sh", check=0)
        alone.run(home / "zookeeper/bin/zkServer.sh", "stop", check=0)
    finally:
        alone.close()


def test_java_8s_key_stores(kz):
    """Their cipher is in a module of OpenSSL's, and nothing is loaded."""
    store = kzlib.REPO / "tests/golden/tls/legacy.p12"
    flags = f"-Dzookeeper.client.secure=true -Dzookeeper.ssl.keyStore.location={store} -Dzookeeper.ssl.keyStore.password=changeit"
    p = kzlib.run(kz, "zk-cli", "-server", "127.0.0.1:1", "-timeout", "500", "ls", "/", env={"CLIENT_JVMFLAGS": flags}, check=1)
    assert "ConnectionLoss" in p.stderr, p.stderr
