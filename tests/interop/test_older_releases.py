"""Compatibility with Apache ZooKeeper 3.5 to 3.9: exchanging data directories with live sessions, and mixed
ensembles with either implementation as the leader."""

import signal

import pytest

import kzlib
from kzlib.zookeeper import zklib, zkwire
from kzlib.zookeeper.ensemble import Ensemble
from test_mixed_ensemble import equal_trees, write_some

RELEASES = ["apache-3.5.7", "apache-3.6.3", "apache-3.7.1", "apache-3.8.4", "apache"]
HOUR_MS = 3600 * 1000
SETTINGS = f"snapCount=60\npreAllocSize=512\nextendedTypesEnabled=true\nmaxSessionTimeout={HOUR_MS}\n"


def server(kz, kind, directory, data):
    if kind == "kz":
        return zklib.ZkServer(kz, directory, SETTINGS, data=data).start()
    return kzlib.ApacheZooKeeper(
        directory, data=data, extra=SETTINGS, kind=kind, jvm=["-Dzookeeper.extendedTypesEnabled=true"]
    ).wait_ready()


def fill(address, name):
    """Creates every znode and transaction type that 3.5 supports, with enough writes for several snapshots and logs."""
    from kazoo.security import make_digest_acl

    c = zklib.client(address)
    c.create(f"/{name}", b"")
    for i in range(150):
        c.create(f"/{name}/n{i:03}", b"x" * i)
    for i in range(0, 150, 3):
        c.delete(f"/{name}/n{i:03}")
    c.create(f"/{name}/acl", b"secret", acl=[make_digest_acl("user", "pw", all=True)])
    c.create(f"/{name}/null", None)
    t = c.transaction()
    t.create(f"/{name}/multi", b"")
    t.set_data(f"/{name}", b"done")
    t.commit()
    t = c.transaction()
    t.create(f"/{name}/never", b"")
    t.delete("/nope")
    t.commit()
    c.stop()
    c.close()
    raw = zkwire.ZkConnection(int(address.rsplit(":", 1)[1]))
    head = zkwire.buf(f"/{name}/container") + zkwire.buf("") + zkwire.OPEN
    assert raw.call("createContainer", head + zkwire.i32(4))[2] == 0
    head = zkwire.buf(f"/{name}/ttl") + zkwire.buf("") + zkwire.OPEN
    assert raw.call("createTTL", head + zkwire.i32(5) + zkwire.i64(HOUR_MS))[2] == 0
    assert raw.call("closeSession")[2] == 0
    raw.close()


def contents(address):
    c = zklib.client(address)
    c.add_auth("digest", "user:pw")
    out = {p: v for p, v in zklib.tree(c).items() if p != "/" and not p.startswith("/zookeeper")}
    c.stop()
    c.close()
    return out


@pytest.mark.parametrize("kind", RELEASES)
@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL])
def test_data_directory_exchange_keeps_sessions(kz, tmp_path, kind, how):
    """Alternates kz and Apache on one data directory. A session and its ephemeral znodes must survive every switch."""
    data, session, before = tmp_path / "data", None, {}
    for n, who in enumerate(("kz", kind, "kz", kind)):
        s = server(kz, who, tmp_path / f"{n}", data)
        assert contents(s.address) == before, f"{who} read different data"
        if session:
            raw = zkwire.ZkConnection(s.port, HOUR_MS, session=session[0], password=session[1])
            assert raw.session == session[0], f"{who} did not restore the session"
        else:
            raw = zkwire.ZkConnection(s.port, HOUR_MS)  # it sends no pings
            session = (raw.session, raw.password)
        body = zkwire.buf(f"/e{n}") + zkwire.buf("x") + zkwire.OPEN + zkwire.i32(1)
        assert raw.call("create", body)[2] == 0
        fill(s.address, f"w{n}")
        before = contents(s.address)
        assert [before[f"/e{i}"][2][7] for i in range(n + 1)] == [session[0]] * (n + 1)
        s.kill(how) if who != "kz" else s.process.kill(how)
        (s if who != "kz" else s.process).wait_for_exit()
        raw.close()
    s = server(kz, "kz", tmp_path / "last", data)
    assert contents(s.address) == before
    raw = zkwire.ZkConnection(s.port, HOUR_MS, session=session[0], password=session[1])
    assert raw.call("closeSession")[2] == 0
    assert not [p for p in contents(s.address) if p.startswith("/e")]
    s.stop()


@pytest.mark.parametrize("kind", RELEASES)
@pytest.mark.parametrize("kz_leads", [True, False], ids=["kz leads", "apache leads"])
def test_one_ensemble(kz, tmp_path, kind, kz_leads):
    """The leader synchronizes its followers at startup, when a third server joins, and when the killed leader
    rejoins."""
    kinds = {1: kind, 2: "kz", 3: kind} if kz_leads else {1: "kz", 2: kind, 3: "kz"}
    with Ensemble(kz, tmp_path, kinds, tick_ms=1000) as e:
        e.start(1, 2)
        assert e.wait_serving() == 2
        write_some(e, "two")
        e.start(3)
        kzlib.wait_for("the third follows", lambda: e[3].mode() == "follower")
        write_some(e, "three")
        equal_trees(e)
        e[2].kill()
        assert e.wait_serving() == 3
        write_some(e, "after")
        e[2].start()
        kzlib.wait_for("the old leader follows", lambda: e[2].mode() == "follower")
        write_some(e, "back")
        equal_trees(e)
