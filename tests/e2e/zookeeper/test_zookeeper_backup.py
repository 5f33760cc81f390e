"""The admin server's snapshot and restore commands, on a standalone server and in an ensemble."""

import gzip
import json
import re
import signal
import socket
import ssl
import struct
import threading
import zlib

import pytest

import kzlib
from kzlib.security import certs
from kzlib.zookeeper import zklib, zkwire
from kzlib.zookeeper.admin import ROOT, contents, enable, fill, request, restore, snapshot
from kzlib.zookeeper.ensemble import Ensemble

NO_LIMIT = "admin.rateLimiterIntervalInMS=0\n"


@pytest.fixture
def start(kz, tmp_path):
    servers = []

    def start_one(extra=NO_LIMIT):
        server = zklib.ZkServer(kz, tmp_path / str(len(servers)))
        server.admin = enable(server.config, kzlib.free_port(), extra)
        servers.append(server)
        return server.start()

    yield start_one
    for server in servers:
        server.stop()


def metric(server, name):
    return int(re.search(rf"zk_{name}\t(\d+)", kzlib.four_letter(server.port, "mntr"))[1])


def with_last_zxid(content, zxid):
    """Replaces the last zxid at the end of an uncompressed snapshot."""
    content = content[:-21] + struct.pack(">q", zxid)
    return content + struct.pack(">q", zlib.adler32(content)) + zkwire.buf("/")


def test_a_restore_replaces_the_data_and_survives_a_crash(start):
    server = start()
    fill(
        server.address, "kept", nodes=12, size=500_000
    )  # larger than one step of the snapshot and one piece of the transfer
    before = contents(server.address)
    backup = snapshot(server.admin)
    assert backup == server.snapshots()[-1].read_bytes()
    fill(server.address, "later")
    connected = zkwire.ZkConnection(server.port)
    seen = connected.ping()[1]
    r = restore(server.admin, backup)
    assert (r.status, json.loads(r.body)) == (200, {"last_zxid": seen + 1, "command": "restore", "error": None})
    with pytest.raises(zkwire.Closed):
        connected.ping()
    assert (
        zkwire.ZkConnection(
            server.port, session=connected.session, password=connected.password, last_zxid=seen
        ).timeout_ms
        == 0
    )
    assert contents(server.address) == before
    assert metric(server, "cnt_restore_time") == 1
    fill(server.address, "after")
    after = contents(server.address)
    server.kill()
    assert contents(server.start().address) == after
    assert metric(server, "digest_mismatches_count") == 0


def test_a_new_server_continues_from_a_compressed_snapshot(start):
    source, target = start("snapshot.compression.method=snappy\n"), start()
    fill(source.address, "a")
    before = contents(source.address)
    r = request(source.admin, "GET", "snap")
    assert r.body.startswith(b"\x82SNAPPY")
    # An iterable body is sent in chunks.
    restored = restore(target.admin, iter([r.body[:3], r.body[3:]]))
    assert json.loads(restored.body)["last_zxid"] == int(r.headers["last_zxid"], 16) == int(target.srvr("Zxid"), 16)
    assert contents(target.address) == before


def test_access_control_and_rate_limit(start):
    server = start("")
    # Any client can do this while the root has its default ACL.
    own = zkwire.acls((31, "world", "anyone"), (31, "digest", zkwire.digest("guest:guest")), (31, "ip", "127.0.0.0/8"))
    assert zkwire.ZkConnection(server.port).call("setACL", zkwire.buf("/") + own + zkwire.i32(-1))[2] == 0
    for method, command in ("GET", "snapshot"), ("POST", "restore"):
        body = (
            b"x" * 3_000_000 if method == "POST" else None
        )  # the client must get the response although the body is not used
        statuses = [
            request(server.admin, method, command, body, auth).status
            for auth in (None, "Basic eDp4", "ip", "digest root:wrong", "digest guest:guest")
        ]
        assert statuses == [401, 401, 401, 403, 403]
    assert [request(server.admin, "POST", "snapshot").status, request(server.admin, "GET", "restore").status] == [
        405,
        405,
    ]
    # The rejected requests have not used up the rate limit.
    r = request(server.admin, "GET", "snapshot?streaming=false")
    assert (r.status, json.loads(r.body)) == (200, {"command": "snapshot", "error": None})
    backup = (server.version_2 / f"snapshot.{r.headers['last_zxid'][2:]}").read_bytes()
    assert len(backup) == int(r.headers["snapshot_size"])
    assert [
        request(server.admin, "GET", "snapshot").status,
        restore(server.admin, backup).status,
        restore(server.admin, backup).status,
    ] == [429, 200, 429]
    assert metric(server, "snapshot_rate_limited_count") == metric(server, "restore_rate_limited_count") == 1


@pytest.mark.parametrize(
    "setting, statuses",
    [
        ("admin.snapshot.enabled", [503, 400]),
        ("admin.restore.enabled", [200, 503]),
        ("serializeLastProcessedZxid.enabled", [500, 500]),
    ],
)
def test_switched_off(start, setting, statuses):
    server = start(f"{setting}=false\n")
    assert [request(server.admin, "GET", "snapshot").status, restore(server.admin, b"").status] == statuses


def test_commands_that_list_paths_or_reset_follow_the_whitelist(start):
    words = {"dump": "dump", "watches": "wchc", "watches_by_path": "wchp", "wchp": "wchp", "stat_reset": "srst",
             "crst": "crst", "orst": "crst", "stmk?traceMask=1": "stmk"}  # fmt: skip
    closed, partly = (start(f"4lw.commands.whitelist=ruok{more}\n") for more in ("", ",wchp"))
    for command, word in words.items():
        for auth in None, "digest root:wrong":
            r = request(closed.admin, "GET", command, auth=auth)
            assert (
                r.status == 403 and f"a superuser, or {word} in 4lw.commands.whitelist" in json.loads(r.body)["error"]
            )
        assert request(closed.admin, "GET", command).status == 200
        assert request(partly.admin, "GET", command, auth=None).status == (200 if word == "wchp" else 403)
    assert json.loads(request(partly.admin, "GET", "gtmk", auth=None).body)["tracemask"] == 306


def test_metrics_do_not_name_the_children_of_a_protected_root(start):
    server = start("4lw.commands.whitelist=ruok\n")
    fill(server.address, "confidential")
    assert b"confidential" in request(server.admin, "GET", "monitor", auth=None).body
    private = zkwire.acls((31, "digest", zkwire.digest("other:password")))
    assert zkwire.ZkConnection(server.port).call("setACL", zkwire.buf("/") + private + zkwire.i32(-1))[2] == 0
    body = request(server.admin, "GET", "monitor", auth=None).body
    assert b"znode_count" in body and b"confidential" not in body


def test_snapshots_under_load_contain_only_whole_multis(start):
    server = start(NO_LIMIT + "snapCount=100\n")
    c = zklib.client(server.address)
    paths = [f"/{n}/value" for n in range(12)]
    for path in paths:
        c.create(path.rpartition("/")[0], bytes(500_000))
        c.create(path, b"<0>")
    done, commits = threading.Event(), []

    def write():
        while not done.is_set():
            multi = c.transaction()
            for path in paths:
                multi.set_data(path, b"<%d>" % (len(commits) + 1))
            commits.append(multi.commit())

    writer = threading.Thread(target=write)
    writer.start()
    try:
        kzlib.wait_for("periodic snapshots", lambda: len(server.snapshots()) >= 4)
        backups = [snapshot(server.admin) for _ in range(3)]
    finally:
        done.set()
        writer.join()
        c.stop()
        c.close()
    server.stop()
    for content in *backups, *(path.read_bytes() for path in server.snapshots()[1:]):
        values = re.findall(rb"/value....<(\d+)>", content, re.S)
        assert len(values) == len(paths) and len(set(values)) == 1


def test_a_client_certificate_authenticates(start, tmp_path):
    ca = certs.Authority(tmp_path / "ca")
    server = start(
        NO_LIMIT + "admin.forceHttps=true\nadmin.needClientAuth=true\nX509AuthenticationProvider.superUser=CN=backup\n"
        "authProvider.1=org.apache.zookeeper.server.auth.X509AuthenticationProvider\n"
        + certs.lines(certs.java_keys(ca.issue("server", names="DNS:localhost"), ca.pem, prefix="ssl.quorum."))
    )

    def status(certificate):
        context = ssl.create_default_context(cafile=str(ca.pem))
        if certificate:
            context.load_cert_chain(certificate)
        return request(server.admin, "GET", "snapshot", auth="x509", context=context).status

    assert [status(ca.issue("backup")), status(ca.issue("other"))] == [200, 403]
    for untrusted in None, certs.Authority(tmp_path / "other", "other").issue("backup"):
        with pytest.raises(OSError):
            status(untrusted)


def test_a_failed_restore_changes_nothing(start):
    server = start()
    fill(server.address, "old")
    backup = snapshot(server.admin)
    fill(server.address, "new")
    before = contents(server.address)
    client = zkwire.ZkConnection(server.port)
    for body in (
        b"",
        b"no snapshot, but long enough",
        backup[:-1],
        backup.replace(b"xxx", b"xyx", 1),
        gzip.compress(backup)[:-9],
    ):
        r = restore(server.admin, body)
        assert r.status == 400 and json.loads(r.body)["error"].startswith("The snapshot is invalid")

    def announce(length):
        s = socket.create_connection(("127.0.0.1", server.admin), timeout=kzlib.LIMIT)
        s.sendall(
            f"POST /commands/restore HTTP/1.1\r\nHost: x\r\nAuthorization: {ROOT}\r\nExpect: 100-continue\r\n"
            f"Content-Length: {length}\r\n\r\n".encode()
        )
        return s

    with announce(1 << 50) as s:
        assert s.recv(12) == b"HTTP/1.1 413"
    with announce(len(backup)) as s:
        assert s.recv(100) == b"HTTP/1.1 100 Continue\r\n\r\n"
        s.sendall(backup[:-21])  # a valid snapshot of 3.8, but not the whole request
        assert restore(server.admin, backup).status == 429
        assert client.ping()[2] == 0
    kzlib.wait_for("the restore to fail", lambda: metric(server, "restore_error_count") == 6)
    assert client.ping()[2] == 0 and contents(server.address) == before
    assert restore(server.admin, backup).status == 200


def test_the_built_in_znodes_of_a_snapshot_must_be_persistent(start):
    server = start()
    paths = "", "/zookeeper", "/zookeeper/quota", "/zookeeper/config", "/app"

    def with_ephemeral(ephemeral):
        nodes = b"".join(
            zkwire.buf(path) + zkwire.buf("") + struct.pack(">q44xq8x", -1, path == ephemeral) for path in paths
        )
        content = b"ZKSN" + struct.pack(">iqii", 2, -1, 0, 0) + nodes + zkwire.buf("/")
        return content + struct.pack(">q", zlib.adler32(content)) + zkwire.buf("/")

    assert [restore(server.admin, with_ephemeral(path)).status for path in paths] == [400, 400, 400, 400, 200]
    assert list(contents(server.address)) == ["/"]  # /app had no session


def test_a_restore_on_the_leader_restores_the_ensemble(kz, tmp_path):
    with Ensemble(kz, tmp_path, {n: "kz" for n in (1, 2, 3, 4)}, observers=(4,)) as e:
        admin = {sid: enable(m.config, kzlib.free_port(), NO_LIMIT) for sid, m in e.members.items()}
        e.start(1)
        kzlib.wait_for("the admin server", lambda: kzlib.can_connect(admin[1]))
        assert request(admin[1], "GET", "snapshot").status == 503
        leader = e.start(2, 3, 4).wait_serving()
        follower, absent = sorted({1, 2, 3} - {leader})
        fill(e[leader].address, "kept")
        before = contents(e[follower].address)
        # The backup appears to come from an ensemble that has reached a later epoch.
        backup = with_last_zxid(snapshot(admin[follower]), 9 << 32 | 5)
        fill(e[leader].address, "later")
        assert restore(admin[follower], backup).status == 409
        e.wait_equal()
        e[absent].kill()
        r = restore(admin[leader], backup)
        assert r.status == 200, r.body
        assert e.wait_serving() == leader and int(e[leader].srvr("Zxid"), 16) >> 32 >= 10
        assert [contents(e[sid].address) for sid in (leader, follower, 4)] == [before] * 3
        # The server that missed the restore has a log that ends just before it. It must not catch up from the others'
        # logs.
        fill(e[follower].address, "after")
        after = contents(e[leader].address)
        e[absent].start()
        e.wait_serving()
        assert contents(e[absent].address) == after
        for m in e.members.values():
            m.kill()
        e.start().wait_serving()
        assert [contents(m.address) for m in e.members.values()] == [after] * 4
        assert [metric(m, "digest_mismatches_count") for m in e.members.values()] == [0] * 4


@pytest.mark.parametrize("epoch", [None, 9], ids=["own backup", "backup of a later epoch"])
def test_a_restore_that_no_follower_received_is_discarded(kz, tmp_path, epoch):
    with Ensemble(kz, tmp_path, {n: "kz" for n in (1, 2, 3)}) as e:
        admin = {sid: enable(m.config, kzlib.free_port(), NO_LIMIT) for sid, m in e.members.items()}
        old = e.start().wait_serving()
        others = sorted({1, 2, 3} - {old})
        fill(e[old].address, "kept")
        restored, backup = contents(e[old].address), snapshot(admin[old])
        if epoch:
            backup = with_last_zxid(backup, epoch << 32 | 5)
        fill(e[old].address, "later")
        before = contents(e[old].address)
        e.wait_equal()
        for sid in others:
            e[sid].kill(signal.SIGSTOP)
        with socket.create_connection(("127.0.0.1", admin[old])) as s:
            s.sendall(
                f"POST /commands/restore HTTP/1.1\r\nHost: x\r\nAuthorization: {ROOT}\r\n"
                f"Content-Length: {len(backup)}\r\n\r\n".encode()
                + backup
            )
            kzlib.wait_for("the restore on disk", lambda: "the database was restored" in e[old].process.output())
            for m in e.members.values():
                m.kill()
        new = e.start(*others).wait_serving()
        e.start(old)
        if epoch:
            # The old leader has accepted the backup's epoch, so it joins only after the restore is repeated.
            assert contents(e[new].address) == before
            assert restore(admin[new], backup).status == 200
        e.wait_serving()
        expected = restored if epoch else before
        assert [contents(m.address) for m in e.members.values()] == [expected] * 3
        e[old].kill()
        e.start(old).wait_serving()
        assert contents(e[old].address) == expected


def test_the_commands_in_the_guide(kz, start, tmp_path):
    guide = (kzlib.REPO / "docs/backup-restore.md").read_text()
    server = start()
    fill(server.address, "app", nodes=2)
    before = contents(server.address)
    save, summary, load = (
        line.replace("kafka1:8080", f"127.0.0.1:{server.admin}")
        for line in re.findall(r"(?m)^.*zookeeper\.snapshot.*$", guide)
    )
    kzlib.run("sh", "-c", save, cwd=tmp_path, check=0)
    lines = kzlib.run(kz, *summary.split()[1:], cwd=tmp_path, check=0).stdout
    assert (
        lines.startswith(" /\n   children: 7\n   data: 40\n") and "-- /app\n--   children: 3\n--   data: 40\n" in lines
    )
    fill(server.address, "later")
    kzlib.run("sh", "-c", load, cwd=tmp_path, check=0)
    assert contents(server.address) == before
