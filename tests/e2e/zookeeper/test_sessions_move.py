"""Sessions in an ensemble: they move between servers with their watches, late writes on the old connection are
rejected, and ephemeral, container and TTL znodes are deleted exactly once."""

import signal
import socket
import struct

import pytest

import kzlib
from kzlib.zookeeper import zklib
from kzlib.zookeeper.ensemble import Ensemble
from kzlib.zookeeper.sessions import Raw, connect, connect_frame, text
from kzlib.zookeeper.zkwire import ZkConnection, buf


@pytest.fixture
def three(kz, tmp_path):
    extra = "extendedTypesEnabled=true\nznode.container.checkIntervalMs=300\nminSessionTimeout=500\n"
    with Ensemble(kz, tmp_path, {1: "kz", 2: "kz", 3: "kz"}, extra=extra) as e:
        e.leader = e.start().wait_serving()
        e.followers = [sid for sid in e.members if sid != e.leader]
        yield e


def close(*clients):
    for c in clients:
        c.stop()
        c.close()


def test_write_on_the_old_connection_is_rejected_after_a_session_moves(three):
    a, b = three.followers
    old = Raw(three[a].port)
    old.create(1, "/before", flags=1)
    assert old.reply() == (1, 0)
    new = Raw(three[b].port, old.session, old.password)
    assert new.session == old.session
    new.create(2, "/after", flags=1)
    assert new.reply() == (2, 0)
    # Only the leader knows that the session has moved. The old server closes the connection without a response.
    old.create(3, "/late")
    assert old.reply() is None
    c = zklib.client(three[three.leader].address)
    assert c.exists("/before").ephemeralOwner == c.exists("/after").ephemeralOwner == new.session
    assert not c.exists("/late")
    # The session can move back to the old server.
    back = Raw(three[a].port, old.session, old.password)
    back.create(4, "/back")
    assert back.reply() == (4, 0)
    close(c)


def test_uncommitted_write_precedes_the_requests_on_the_next_server(kz, tmp_path):
    with Ensemble(kz, tmp_path, {1: "kz", 2: "kz", 3: "kz"}, observers=[3]) as e:
        leader = e.start().wait_serving()
        follower = e[3 - leader]
        old = Raw(e[leader].port)
        follower.kill(signal.SIGSTOP)  # nothing commits
        old.create(1, "/lock")
        old.send(-2, 11)
        assert old.reply() == (-2, 0)  # a ping does not wait, so the create has been proposed

        new = Raw(e[3].port, old.session, old.password)
        new.create(1, "/lock")  # the same xid, as kazoo uses it
        new.send(2, 3, text("/lock") + b"\0")
        new.send(-2, 11)
        assert new.reply() == (-2, 0)
        follower.kill(signal.SIGCONT)
        assert [new.reply(), new.reply()] == [(1, -110), (2, 0)]  # NodeExists


def test_sync_with_the_xid_of_the_next_connections_barrier_does_not_stop_the_leader(kz, tmp_path):
    with Ensemble(kz, tmp_path, {1: "kz", 2: "kz"}) as e:
        leader = e.start().wait_serving()
        follower = e[3 - leader]
        old = Raw(e[leader].port)
        follower.kill(signal.SIGSTOP)  # neither a sync nor a write completes
        for connection_id in range(1, 900):  # below globalOutstandingLimit
            old.send(connection_id - 2**31, 9, text("/"))
        old.create(1, "/a")
        old.send(-2, 11)
        assert old.reply() == (-2, 0)

        new = Raw(e[leader].port, old.session, old.password)
        follower.kill(signal.SIGCONT)
        new.send(1, 3, text("/a") + b"\0")
        assert new.reply() == (1, 0)
        new.create(2, "/b")
        assert new.reply() == (2, 0)


def test_requests_right_behind_the_connect_request_get_responses(three):
    """Java's Netty client sends its waiting requests without awaiting the connect response."""
    xids = range(1, 1001)
    requests = b"".join(buf(struct.pack(">ii", xid, 3) + text("/") + b"\0") for xid in xids)
    session = ()  # a new session on the first server, which the others resume
    for member in three.members.values():
        c = ZkConnection(member.port, connect=False)
        c.socket.sendall(connect_frame(False, *session) + requests)
        session = struct.unpack(">8xq4x16sx", c.read_frame())
        assert [c.reply()[::2] for _ in xids] == [(xid, 0) for xid in xids]
        c.close()


def test_watches_move_with_their_client(three):
    first, second = (three[sid] for sid in three.followers)
    other = zklib.client(three[three.leader].address)
    for name in ("changed", "gone", "parent", "later"):
        other.create(f"/{name}", b"")
    three.wait_equal()
    raw = Raw(first.port)
    seen = int(first.srvr("Zxid"), 16)
    watches = {4: ["/changed", "/gone", "/later"], 3: ["/made"], 8: ["/parent"]}  # getData, exists, getChildren
    for op, paths in watches.items():
        for path in paths:
            raw.send(op, op, text(path) + b"\1")
            assert raw.reply() == (op, -101 if path == "/made" else 0)
    # Four of the five watches trigger while the client is disconnected. They fire when it sends setWatches to the other
    # server.
    first.kill()
    other.set("/changed", b"2")
    other.delete("/gone")
    other.create("/made", b"")
    other.create("/parent/child", b"")
    kzlib.wait_for(
        "the remaining servers to have the same zxid", lambda: second.srvr("Zxid") == three[three.leader].srvr("Zxid")
    )
    moved = Raw(second.port, raw.session, raw.password)
    assert moved.session == raw.session
    lists = b"".join(
        struct.pack(">i", len(paths)) + b"".join(map(text, paths)) for paths in (watches[4], watches[3], watches[8])
    )
    moved.send(-8, 101, struct.pack(">q", seen) + lists)
    events = [moved.event() for _ in range(4)]
    assert sorted(events) == [(1, "/made"), (2, "/gone"), (3, "/changed"), (4, "/parent")]
    assert moved.reply() == (-8, 0)
    other.set("/later", b"2")
    assert moved.event() == (3, "/later")
    close(other)


@pytest.mark.slow
def test_ephemerals_are_deleted_once_after_a_leader_change(three):
    holders = {sid: Raw(m.port, timeout_ms=10_000) for sid, m in three.members.items()}
    paths = [f"/e{sid}-{i}" for sid in holders for i in range(3)]
    for sid, h in holders.items():
        for i in range(3):
            h.create(i + 1, f"/e{sid}-{i}", flags=1)
            assert h.reply() == (i + 1, 0)
    survivor = three[three.followers[0]]
    # The clients send no pings. The leader dies before the sessions expire, and the new leader restarts their timeouts.
    three[three.leader].kill()
    three.wait_serving()
    raw = Raw(survivor.port)
    raw.send(1, 106, text("/") + struct.pack(">i", 1))  # persistent and recursive
    assert raw.reply() == (1, 0)
    raw.send(2, 12, text("/") + b"\0")
    assert raw.reply() == (2, 0)
    deleted = [raw.event() for _ in paths]
    assert sorted(deleted) == sorted((2, path) for path in paths)
    c = zklib.client(survivor.address)
    c.sync("/")
    assert c.get_children("/") == ["zookeeper"]
    for sid, h in holders.items():
        if sid != three.leader:
            assert connect(survivor.port, False, h.session, h.password)[1] == 0
    close(c)


def test_own_writes_are_read_through_followers(three):
    clients = [zklib.client(m.address) for m in three.members.values()]
    other = zklib.client(three[three.leader].address)
    other.create("/shared", b"0")
    for n, c in enumerate(clients):
        for i in range(50):
            path = f"/own-{n}-{i}"
            pending = [
                c.create_async(path, b"1"),
                c.set_async(path, b"2"),
                c.get_async(path),
                c.delete_async(path),
                c.exists_async(path),
            ]
            assert pending[2].get(timeout=kzlib.LIMIT)[0] == b"2"
            assert pending[4].get(timeout=kzlib.LIMIT) is None
        c.set("/shared", str(n).encode())
        assert c.get("/shared")[0] == str(n).encode()
    close(other, *clients)


def test_containers_and_ttl_nodes_created_through_a_follower_are_deleted(three):
    m = three[three.followers[0]]
    c = zklib.client(m.address)
    raw = Raw(m.port)
    acl = struct.pack(">i", 1) + struct.pack(">i", 31) + text("world") + text("anyone")
    raw.send(1, 19, text("/container") + struct.pack(">i", 0) + acl + struct.pack(">i", 4))
    assert raw.reply() == (1, 0)
    raw.create(2, "/container/child")
    assert raw.reply() == (2, 0)
    gone = []
    assert c.exists("/container", watch=lambda e: gone.append((e.path, e.type)))
    watcher = Raw(m.port)
    watcher.send(1, 106, text("/ttl") + struct.pack(">i", 0))  # persistent, so that it can precede the creation
    assert watcher.reply() == (1, 0)
    raw.send(3, 21, text("/ttl") + struct.pack(">i", 0) + acl + struct.pack(">iq", 5, 300))
    assert raw.reply() == (3, 0)
    assert [watcher.event(), watcher.event()] == [(1, "/ttl"), (2, "/ttl")]  # created, deleted
    assert c.exists("/container")  # it has a child
    raw.send(4, 2, text("/container/child") + struct.pack(">i", -1))
    assert raw.reply() == (4, 0)
    kzlib.wait_for("the container to be deleted", lambda: ("/container", "DELETED") in gone)
    for member in three.members.values():
        one = zklib.client(member.address)
        one.sync("/")
        assert one.get_children("/") == ["zookeeper"]
        close(one)
    close(c)


def test_client_with_a_newer_zxid_than_the_server_is_rejected(three):
    leader = three[three.leader]
    raw = socket.create_connection(("127.0.0.1", three[three.followers[0]].port), timeout=kzlib.LIMIT)
    zxid = int(leader.srvr("Zxid"), 16) + 1000
    body = struct.pack(">iqiqi", 0, zxid, 10000, 0, 16) + b"\0" * 17
    raw.sendall(struct.pack(">i", len(body)) + body)
    assert raw.recv(4) == b""


def test_session_that_moves_between_servers_keeps_its_write_order(three):
    """The session moves to another server before each write. Every acknowledged write must exist, in order."""
    ids = None
    acknowledged = []
    for hop in range(30):
        m = list(three.members.values())[hop % 3]
        raw = Raw(m.port, *(ids or ()))
        ids = (raw.session, raw.password)
        raw.create(hop + 1, f"/hop{hop:02}", flags=1)
        reply = raw.reply()
        assert reply == (hop + 1, 0), (hop, reply)
        acknowledged.append(f"hop{hop:02}")
        # The old socket stays open. The next server must still take over the session.
    c = zklib.client(three[three.leader].address)
    names = sorted(n for n in c.get_children("/") if n.startswith("hop"))
    assert names == acknowledged
    assert len({c.exists("/" + n).ephemeralOwner for n in names}) == 1
    czxids = [c.exists("/" + n).czxid for n in names]
    assert czxids == sorted(czxids)
    close(c)
