"""Restarts of an ensemble member with inconsistent files: stale epoch files, logs that cannot be truncated exactly, and
gaps in the log."""

import shutil
import signal
import socket
import time

import pytest

import kzlib
from kzlib.zookeeper import zklib
from kzlib.zookeeper.ensemble import Ensemble
from kzlib.zookeeper.sessions import connect_frame
from kzlib.zookeeper.zkwire import ZkConnection


@pytest.fixture
def three(kz, tmp_path, request):
    with Ensemble(kz, tmp_path, {0: "kz", 1: "kz", 2: "kz"}, extra=getattr(request, "param", "")) as e:
        yield e


def tree(member):
    c = zklib.client(member.address)
    c.sync("/")
    out = {p: v for p, v in zklib.tree(c).items() if not p.startswith("/zookeeper")}
    c.stop()
    c.close()
    return out


def epoch_file(member, name):
    return member.data / "version-2" / name


def test_stale_current_epoch_is_repaired_unless_accepted_epoch_is_stale_too(three):
    three.start().wait_serving()
    c = zklib.client(three.addresses)
    c.create("/in-the-epoch", b"")
    c.stop()
    c.close()
    three.wait_equal()
    for m in three.members.values():
        m.stop()
    # Simulate a crash after the epoch's first transaction but before currentEpoch is written. Apache ZooKeeper fails to
    # start here.
    m = three[0]
    current, accepted = epoch_file(m, "currentEpoch"), epoch_file(m, "acceptedEpoch")
    epoch = int(current.read_text())
    assert epoch > 0 and int(accepted.read_text()) == epoch
    current.write_text(str(epoch - 1))
    m.start()
    kzlib.wait_for("currentEpoch to be rewritten", lambda: current.read_text().strip() == str(epoch))
    three.start(1)
    three.wait_serving()
    assert "/in-the-epoch" in tree(m)
    for sid in (0, 1):
        three[sid].stop()
    # A log that is ahead of acceptedEpoch must come from another server.
    m = three[2]
    epoch_file(m, "currentEpoch").write_text(str(epoch - 1))
    epoch_file(m, "acceptedEpoch").write_text(str(epoch - 1))
    r = kzlib.run(three.kz, "zk-server", "start-foreground", m.config)
    assert r.returncode == 1
    assert f"The current epoch, {epoch - 1:x}, is older than the last zxid" in r.stdout + r.stderr


def test_inexact_truncation_falls_back_to_a_snapshot(three):
    leader = three.start().wait_serving()
    others = [sid for sid in three.members if sid != leader]
    c = zklib.client(three[leader].address)
    for n in range(5):
        c.create(f"/common-{n}", b"")
    three.wait_equal()
    last = int(three[leader].srvr("Zxid"), 16) + 3
    for sid in others:
        three[sid].kill(signal.SIGSTOP)
    for n in range(3):
        c.create_async(f"/lonely-{n}", b"")
    logs = three[leader].log_dir / "version-2"
    kzlib.wait_for(
        "the leader to log the proposals",
        lambda: sum(f.read_bytes().count(b"/lonely") for f in logs.glob("log.*")) == 3,
    )
    three[leader].kill()
    c.stop()
    c.close()
    # Delete the old leader's log. Only the name of a snapshot still records its last zxid.
    snapshots = three[leader].data / "version-2"
    for f in *logs.glob("log.*"), *snapshots.glob("hasLog.*"):
        f.unlink()
    shutil.copy(snapshots / "snapshot.0", snapshots / f"snapshot.{last:x}")
    for sid in others:
        three[sid].kill()  # the proposals are still unread in the socket
        three[sid].start()
    kzlib.wait_for("another leader", lambda: "leader" in three.modes().values())
    three[leader].start()
    kzlib.wait_for("the old leader to follow", lambda: three[leader].mode() == "follower")
    assert "Truncating log" in three[leader].process.output()
    d = zklib.client(three[others[0]].address)
    d.create("/later", b"")
    d.stop()
    d.close()
    three.wait_equal()
    trees = {sid: tree(m) for sid, m in three.members.items()}
    assert {f"/common-{n}" for n in range(5)} | {"/later"} <= trees[leader].keys()
    assert all(t == trees[leader] for t in trees.values())


def test_member_with_a_gap_in_its_log_does_not_become_leader(three):
    three.start().wait_serving()
    m = three[0]  # a follower, so that restarting it does not begin a new epoch
    logs = m.log_dir / "version-2"
    for name in ("/before", "/lost", "/behind"):  # one log file per znode
        if name != "/before":
            m.stop()
            m.start()
        three.wait_serving()
        c = zklib.client(three.addresses)
        c.create(name, b"")
        c.stop()
        c.close()
        three.wait_equal()
    for member in three.members.values():
        member.stop()
    lost = [f for f in logs.glob("log.*") if b"/lost" in f.read_bytes()]
    assert len(lost) == 1 and b"/behind" not in lost[0].read_bytes()
    lost[0].unlink()
    for f in (m.data / "version-2").glob("snapshot.*"):
        if f.name != "snapshot.0":
            f.unlink()
    three.start().wait_serving()
    assert "this server will not vote until a leader sends it a snapshot" in m.process.output()
    assert m.mode() == "follower"
    assert {"/before", "/lost", "/behind"} <= tree(m).keys()


@pytest.mark.parametrize(
    "three", [f"nio.sessionlessCnxnTimeout={kzlib.LONG_TIMEOUT_MS}\n"], indirect=True, ids=["long"]
)
def test_connections_from_before_an_election_are_served_after_it(three):
    port = three.start(0)[0].port
    kzlib.wait_for("the server to respond", lambda: "not currently serving" in kzlib.four_letter(port, "srvr"))
    probe, client = ZkConnection(port, connect=False), ZkConnection(port, connect=False)
    three.start(1).wait_serving()
    client.socket.sendall(connect_frame(False))
    assert client.read_frame()[8:16] != bytes(8)  # the session id
    probe.socket.sendall(b"ruok")
    assert probe.read_exactly(4) == b"imok"
    client.close()
    probe.close()


@pytest.mark.parametrize("three", ["nio.sessionlessCnxnTimeout=500\n"], indirect=True, ids=["500 ms"])
def test_idle_connections_time_out_while_there_is_no_leader(three):
    three.start(0)
    kzlib.wait_for("the server to respond", lambda: "not currently serving" in kzlib.four_letter(three[0].port, "srvr"))
    begun = time.monotonic()
    with socket.create_connection(("127.0.0.1", three[0].port), timeout=9) as s:  # the default is 10 s
        assert s.recv(1) == b""  # closed by the server; the client's own timeout would raise
        assert time.monotonic() - begun > 0.3


@pytest.mark.slow
def test_an_ensemble_keeps_its_leader_with_the_largest_limits(kz, tmp_path):
    limits = "initLimit=2147483647\nsyncLimit=2147483647\nsnapSizeLimitInKb=9223372036854775807\n"
    with Ensemble(kz, tmp_path, dict.fromkeys((1, 2, 3), "kz"), extra=limits, tick_ms=5000) as e:
        leader = e[e.start().wait_serving()]
        zxid = leader.srvr("Zxid")
        time.sleep(5)  # a tick, in which each server checks the limits
        assert leader.srvr("Zxid") == zxid
