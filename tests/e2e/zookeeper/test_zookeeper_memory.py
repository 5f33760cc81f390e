"""Clients request gigabytes from ZooKeeper and read the responses late or never. The server's peak memory must stay
small, and so must the work that one request causes."""

import os
import pathlib
import re

import pytest

from kzlib.zookeeper import zklib
from kzlib.zookeeper.ensemble import Ensemble
from kzlib.zookeeper.zkwire import OPEN, OPS, Closed, ZkConnection, acls, buf, i32, multi

LARGE = b"x" * 1_000_000
GET = ("getData", buf("/n") + b"\0")
GET_FOUR = ("multiRead", multi(*[GET] * 4))


@pytest.fixture(params=["standalone", "follower"])
def server(kz, tmp_path, request):
    if request.param == "standalone":
        standalone = zklib.ZkServer(kz, tmp_path, "tickTime=2000\n").start()
        yield standalone
        standalone.stop()
    else:
        with Ensemble(kz, tmp_path, {1: "kz", 2: "kz"}, tick_ms=2000) as ensemble:
            yield ensemble[2 if ensemble.start().wait_serving() == 1 else 1]


def peak_mb(server):
    if "KZ_SANITIZER" in os.environ:
        return 0  # ASan holds on to freed memory, and reports leaks itself
    return (
        int(re.search(r"VmHWM:\s+(\d+)", pathlib.Path(f"/proc/{server.process.p.pid}/status").read_text())[1]) // 1024
    )


def creator(server, path, data=b""):
    c = ZkConnection(server.port)
    assert c.call("create", buf(path) + buf(data) + OPEN + i32(0))[2] == 0
    return c


def set_data(path, data=b""):
    return "setData", buf(path) + buf(data) + i32(-1)


def send_together(c, requests):
    c.socket.sendall(b"".join(buf(i32(xid) + i32(OPS[op]) + body) for xid, (op, body) in enumerate(requests)))


@pytest.mark.slow
def test_a_long_acl_does_not_slow_down_every_operation(server):
    """With a scan of the ACL for each operation, these requests take ten minutes or more."""
    c = ZkConnection(server.port)
    entries = [(31, "ip", f"10.{i // 250}.{i % 250}.0/24") for i in range(30_000)] + [(31, "ip", "127.0.0.1")]
    assert c.call("create", buf("/n") + buf(b"value") + acls(*entries) + i32(0))[2] == 0
    assert c.call("multiRead", multi(*[GET] * 30_000))[3].count(b"value") == 30_000
    assert c.call("multi", multi(*[("check", buf("/n") + i32(0))] * 30_000, set_data("/n", b"new")))[2] == 0
    assert c.call(*GET)[3].startswith(buf(b"new"))


@pytest.mark.slow
def test_a_large_parent_does_not_slow_down_the_changes_of_its_children(kz, tmp_path):
    """With a checksum of the parent's data for each operation, these requests take ten minutes or more."""
    server = zklib.ZkServer(kz, tmp_path, "tickTime=2000\njute.maxbuffer=64000000\n").start()
    try:
        c = creator(server, "/n", b"x" * 60_000_000)
        children = [buf(f"/n/{i}") for i in range(20_000)]
        assert c.call("multi", multi(*[("create", path + buf(b"") + OPEN + i32(0)) for path in children]))[2] == 0
        assert c.call("multi", multi(*[("delete", path + i32(-1)) for path in children]))[2] == 0
        assert c.call("delete", buf("/n") + i32(-1))[2] == 0
    finally:
        server.stop()


def test_unread_responses_use_bounded_memory(server):
    other, before = creator(server, "/n", LARGE), peak_mb(server)
    scripts = [[GET] * 300, [set_data("/")] + [GET] * 300, [set_data("/"), GET_FOUR] * 100]
    clients = [ZkConnection(server.port) for _ in scripts]
    for c, script in zip(clients, scripts):
        send_together(c, script)
        c.reply()
    for _ in range(50):
        assert other.call(*set_data("/"))[2] == 0
    assert peak_mb(server) - before < 100


def test_reads_between_two_writes_all_get_a_response(server):
    c, before = creator(server, "/n"), peak_mb(server)
    send_together(c, [set_data("/n", LARGE)] + [GET] * 1000 + [set_data("/n", b"later"), GET])
    for expected, data in enumerate([b""] + [buf(LARGE)] * 1000 + [b"", buf("later")]):
        xid, _, err, body = c.reply()
        assert (xid, err, body.startswith(data)) == (expected, 0, True)
    assert peak_mb(server) - before < 100


@pytest.mark.slow
def test_a_watcher_that_never_reads_loses_its_connection(server):
    path = "/" + "p" * 20_000
    writer, stalled, reading = creator(server, path), ZkConnection(server.port), ZkConnection(server.port)
    before = peak_mb(server)
    for c in (stalled, reading):
        assert c.call("addWatch", buf("/") + i32(1))[2] == 0
    for _ in range(1200):
        assert writer.call("multi", multi(*[set_data(path)] * 10))[2] == 0
        stalled.send("ping", xid=-2)  # on a slow network, its session would otherwise expire first
        reading.ping()
        assert len(reading.take_events()) == 10
    assert peak_mb(server) - before < 200
    assert "read faster or set fewer watches" in server.process.output()
    with pytest.raises(Closed):
        while True:
            stalled.reply()


def test_connections_closed_with_unread_responses_release_their_memory(server):
    clients, before = [creator(server, "/n", LARGE)], peak_mb(server)
    for _ in range(80):
        # Resuming the session closes the previous connection.
        c = ZkConnection(server.port, session=clients[0].session, password=clients[0].password)
        clients.append(c)
        send_together(c, [set_data("/"), GET_FOUR, GET_FOUR])
        c.reply()
    assert peak_mb(server) - before < 200
