"""A server whose log is not read keeps serving. It loses no audit line, and reports the other lines that it drops."""

import contextlib
import os
import re
import select

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.zookeeper import zklib
from kzlib.zookeeper.differential import create
from kzlib.zookeeper.zkwire import OPS, ZkConnection, buf, i32


class UnreadLog:
    """A named pipe that is read only on request."""

    def __init__(self, path):
        os.mkfifo(path)
        self.path, self.fd, self.text = path, os.open(path, os.O_RDWR | os.O_NONBLOCK), bytearray()

    def read_until(self, what, condition):
        def done():
            with contextlib.suppress(BlockingIOError):
                while select.select([self.fd], [], [], 0.01)[0]:
                    self.text += os.read(self.fd, 1 << 20)
            return condition(self.text)

        kzlib.wait_for(what, done)


@pytest.fixture
def start(kz):
    """Starts a server whose output goes to `log`, and waits for its port."""
    with contextlib.ExitStack() as stack:

        def start(script, config, log, port, env=None):
            process = kzlib.Process([kz, script, config], log, env=env)
            stack.callback(process.wait_for_exit)
            stack.callback(process.kill)
            kzlib.wait_for(script, lambda: kzlib.can_connect(port))

        yield start


@pytest.fixture
def zookeeper(kz, tmp_path, start):
    """Returns its port and its log, which includes the audit lines."""
    server = zklib.ZkServer(kz, tmp_path / "zk", extra="audit.enable=true\n")
    log = UnreadLog(tmp_path / "zk.pipe")
    start("zookeeper-server-start", server.config, log.path, server.port)
    yield server.port, log
    os.close(log.fd)


def has_response(connection):
    return bool(select.select([connection.socket], [], [], 0.2)[0])


def test_denials_delay_their_client(kz, tmp_path, start, zookeeper):
    port, count = kzlib.free_port(), 20000
    properties = tmp_path / "server.properties"
    properties.write_text(
        f"broker.id=0\nzookeeper.connect=127.0.0.1:{zookeeper[0]}\nlog.dirs={tmp_path}/data\n"
        f"listeners=PLAINTEXT://127.0.0.1:{port}\nauthorizer.class.name=kafka.security.authorizer.AclAuthorizer\n"
    )
    log = UnreadLog(tmp_path / "kafka-authorizer.log")
    start("kafka-server-start", properties, tmp_path / "broker.out", port, {"LOG_DIR": str(tmp_path)})

    denied, other = kafkawire.Connection(port), kafkawire.Connection(port)
    assert denied.ask("Metadata", 1, Topics=[{"Name": f"secret-{i}"} for i in range(count)])
    delayed = denied.send("ApiVersions", 0)
    assert other.ask("ApiVersions", 0)
    assert not has_response(denied)

    log.read_until("all denials", lambda text: text.count(b"Topic:LITERAL:secret-") == count)
    assert denied.receive(delayed)
    denied.close()
    other.close()
    os.close(log.fd)


def test_a_hung_audit_file_does_not_stop_zookeeper(kz, tmp_path):
    log, count = UnreadLog(tmp_path / "zookeeper_audit.log"), 200
    server = zklib.ZkServer(
        kz, tmp_path / "zk", extra="audit.enable=true\n", env={"ZOO_LOG_DIR": str(tmp_path)}
    ).start()
    try:
        # The lines are several times as large as the pipe.
        client = ZkConnection(server.port)
        for i in range(count):
            client.call("create", create(f"/{i}-{'x' * 1000}"))
        log.read_until("all lines", lambda text: text.count(b"operation=create") == count)
        client.close()
    finally:
        server.process.kill()
        os.close(log.fd)


def test_audited_writes_delay_their_client(zookeeper):
    port, log = zookeeper
    writer, reader = ZkConnection(port), ZkConnection(port)
    # One request causes more than 4 MiB of lines, because each of them names the user.
    count = 200
    assert writer.auth("digest", "u" * 30_000 + ":secret")[2] == 0
    creates = b"".join(i32(OPS["create"]) + b"\0" + i32(-1) + create(f"/n{i}") for i in range(count))
    assert writer.call("multi", creates + i32(-1) + b"\1" + i32(-1))[2] == 0
    assert writer.call("create", create("/last"))[2] == 0  # reading pauses after a write that finds the log behind
    writer.send("ping", xid=-2)
    assert reader.ping()[2] == 0
    assert not has_response(writer)

    log.read_until("all audit lines", lambda text: text.count(b"operation=create") == count + 1)
    assert writer.reply()
    writer.close()
    reader.close()


def test_dropped_lines_are_counted(zookeeper):
    port, log = zookeeper
    count = 100
    for _ in range(count):
        client = ZkConnection(port)
        client.call("auth", i32(0) + buf("x" * 100_000) + buf(""), xid=-4)  # its scheme is logged
        client.close()

    def accounted_for(text):
        dropped = sum(map(int, re.findall(rb"(\d+) log lines were dropped", text)))
        return dropped > 0 and dropped + text.count(b"Authentication failed for scheme") >= count

    log.read_until("the number of dropped lines", accounted_for)
