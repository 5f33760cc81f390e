"""Servers that know each other by name, with a DNS server that fails, is slow, or returns a new address."""

import contextlib
import os
import shlex
import socket
import threading

import pytest

import kzlib
from kzlib.kafka.cluster import Broker, Cluster
from kzlib.system import namespaces
from kzlib.tools.console import Console
from kzlib.zookeeper.ensemble import Ensemble
from kzlib.zookeeper.zkwire import ZkConnection, buf

pytestmark = [pytest.mark.slow, pytest.mark.root]  # a resolver uses only port 53

NAMES = {sid: f"zk{sid}.test" for sid in (1, 2, 3)}
OK, NO_SUCH_NAME, REFUSED, SILENT = 0, 3, 5, None


class NameServer:
    """Responds with `code` after `delay` seconds. `kz` runs with only this server. Source: RFC 1035, 4.1."""

    def __init__(self, kz, directory):
        self.code, self.delay = OK, 0
        self.addresses = {}  # of the names that are not 127.0.0.1
        ip = socket.inet_ntoa((0x7F800000 | os.getpid()).to_bytes(4, "big"))
        self.socket = socket.socket(type=socket.SOCK_DGRAM)
        self.socket.bind((ip, 53))
        threading.Thread(target=self.serve, daemon=True).start()

        settings = directory / "resolv.conf"
        settings.write_text(f"nameserver {ip}\noptions timeout:30 attempts:5\n")
        mount = 'mount --bind "$0" /etc/resolv.conf && exec "$@"'
        argv = namespaces.unshare("--mount", "sh", "-c", mount, settings, kz)
        self.kz = directory / "kz"
        self.kz.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, argv))} "$@"\n')
        self.kz.chmod(0o755)

    def serve(self):
        with self.socket:
            while (received := self.socket.recvfrom(512))[0]:
                if self.code is not SILENT:
                    threading.Timer(self.delay, self.respond, (*received, self.code)).start()

    def respond(self, query, client, code):
        question = query[12 : query.find(0, 12) + 5]
        record = b""
        if code == OK and question[-4:-2] == b"\0\1":  # type A
            ip = self.addresses.get(question[1 : 1 + question[0]].decode(), "127.0.0.1")
            record = bytes.fromhex("c00c 0001 0001 00000000 0004") + socket.inet_aton(ip)
        header = query[:2] + bytes([0x81, 0x80 | code, 0, 1, 0, bool(record), 0, 0, 0, 0])
        with contextlib.suppress(OSError):  # the test has ended
            self.socket.sendto(header + question + record, client)

    def close(self):
        self.socket.sendto(b"", self.socket.getsockname())
        kzlib.wait_for("the end of the name server", lambda: self.socket.fileno() < 0)


@pytest.fixture
def dns(kz, tmp_path):
    with contextlib.closing(NameServer(kz, tmp_path)) as server:
        yield server


@pytest.fixture
def named(dns, tmp_path):
    with Ensemble(dns.kz, tmp_path, dict.fromkeys(NAMES, "kz"), hosts=NAMES) as ensemble:
        yield ensemble.start()


@pytest.mark.parametrize("code", [REFUSED, NO_SUCH_NAME, SILENT], ids=["refused", "no such name", "silent"])
def test_a_leader_is_elected_while_dns_fails(dns, named, code):
    leader = named.wait_serving()
    dns.code = code
    named[leader].kill()
    named.wait_serving()


def test_a_server_is_found_at_its_new_address(dns, named):
    # Server 1 can be reached only if the others open the connection.
    named.wait_serving()
    named[1].kill()
    dns.addresses["zk1"] = "127.0.0.2"
    named[1].start()
    named.wait_serving()


def test_a_listener_can_be_added_once_its_name_is_corrected(dns, tmp_path):
    port = kzlib.free_port()
    extra = "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,NEW:PLAINTEXT\n"
    with contextlib.closing(Cluster(dns.kz, tmp_path, ["kz"], extra)) as cluster:
        listeners = f"listeners=[PLAINTEXT://{cluster.bootstrap},NEW://new.test:{port}]"

        def add_listener():
            cluster.tool("configs", "--alter", "--broker", 0, "--delete-config", "listeners")
            cluster.tool("configs", "--alter", "--broker", 0, "--add-config", listeners, check=0)
            return True

        dns.addresses["new"] = "192.0.2.1"
        add_listener()
        kzlib.wait_for("the failed bind", lambda: "not an address of" in cluster.brokers[0].process.output())

        del dns.addresses["new"]
        kzlib.wait_for("the new listener", lambda: add_listener() and kzlib.can_connect(port))


def test_brokers_that_swap_their_addresses_are_not_confused_while_dns_is_slow(dns, tmp_path):
    port = kzlib.free_port()

    def start(broker, ip):
        dns.addresses[f"kafka{broker.id}"] = ip
        broker.extra = (
            f"listeners=PLAINTEXT://127.0.0.1:{broker.port},PEER://{ip}:{port}\ninter.broker.listener.name=PEER\n"
            f"advertised.listeners=PLAINTEXT://127.0.0.1:{broker.port},PEER://kafka{broker.id}.test:{port}\n"
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,PEER:PLAINTEXT\n"
        )
        broker.start()

    with contextlib.closing(Cluster(dns.kz, tmp_path, implementations=())) as cluster:
        cluster.brokers += [Broker(cluster, i) for i in range(3)]
        for broker in cluster.brokers:
            start(broker, f"127.0.0.1{broker.id}")
        cluster.create_topic("before")

        with Console(dns.kz, tmp_path / "ui", "--bootstrap-server", f"kafka0.test:{port}") as console:

            def ids_in_console():
                responses = [console.api().request("GET", f"brokers/{i}/config") for i in range(3)]
                rows = [row for response in responses if response.status == 200 for row in response.json]
                return [int(row["value"]) for row in rows if row["key"] == "broker.id"]

            assert ids_in_console() == [0, 1, 2]

            _, first, second = cluster.brokers
            first.kill()
            second.kill()
            dns.delay = 0.3
            start(first, "127.0.0.12")
            start(second, "127.0.0.11")
            cluster.create_topic("after", 3)
            cluster.wait_in_sync("before")
            assert ids_in_console() == [0, 1, 2]


def test_a_broker_reaches_zookeeper_although_each_lookup_outlasts_an_attempt(dns, named, tmp_path):
    leader = named[named.wait_serving()]
    dns.delay = 2.5  # an attempt has 2 s
    servers = ",".join(f"{name}:{named[sid].port}" for sid, name in NAMES.items())
    settings = tmp_path / "server.properties"
    settings.write_text(
        f"broker.id=1\nlisteners=PLAINTEXT://127.0.0.1:{kzlib.free_port()}\nlog.dirs={tmp_path}/logs\n"
        f"zookeeper.connect={servers}\nzookeeper.session.timeout.ms=6000\n"
        f"zookeeper.connection.timeout.ms={kzlib.LONG_TIMEOUT_MS}\n"
    )
    broker = kzlib.Process([dns.kz, "kafka-server-start", settings], tmp_path / "broker.log")
    try:
        with contextlib.closing(ZkConnection(leader.port)) as session:
            kzlib.wait_for("the registration", lambda: session.call("exists", buf("/brokers/ids/1") + b"\0")[2] == 0)
    finally:
        broker.stop()
