"""Mixed ensembles of kz and Apache ZooKeeper, with either implementation as the leader."""

import pytest

import kzlib
from kzlib.zookeeper import zklib
from kzlib.zookeeper.ensemble import Ensemble
from kzlib.zookeeper.load import ZkLoad


def write_some(ensemble, prefix, n=50):
    clients = {sid: zklib.client(m.address) for sid, m in ensemble.members.items() if m.running()}
    for sid, c in clients.items():
        c.ensure_path(f"/{prefix}-{sid}")
        for i in range(n):
            c.create(f"/{prefix}-{sid}/n", str(i).encode(), sequence=True)
        c.set(f"/{prefix}-{sid}", b"done")
        t = c.transaction()
        t.create(f"/{prefix}-{sid}/multi", b"")
        t.delete(f"/{prefix}-{sid}/n0000000000")
        t.commit()
    for c in clients.values():
        c.stop()
        c.close()


def equal_trees(ensemble):
    ensemble.wait_equal()
    trees = {}
    for sid, m in ensemble.members.items():
        c = zklib.client(m.address)
        c.sync("/")
        trees[sid] = {p: v for p, v in zklib.tree(c).items() if not p.startswith("/zookeeper")}
        c.stop()
        c.close()
    first = next(iter(trees.values()))
    assert len(first) > 10
    for sid, t in trees.items():
        assert t == first, f"server {sid} differs"


@pytest.mark.parametrize(
    "kinds,order,leader",
    [
        ({1: "kz", 2: "kz", 3: "apache"}, (1, 2, 3), 2),
        ({1: "kz", 2: "kz", 3: "apache"}, (1, 3, 2), 3),
        ({1: "apache", 2: "apache", 3: "kz"}, (1, 2, 3), 2),
        ({1: "apache", 2: "apache", 3: "kz"}, (1, 3, 2), 3),
    ],
    ids=["2kz+1apache, kz leads", "2kz+1apache, apache leads", "2apache+1kz, apache leads", "2apache+1kz, kz leads"],
)
def test_mixed(kz, tmp_path, kinds, order, leader):
    with Ensemble(kz, tmp_path, kinds, tick_ms=1000) as e:
        e.start(*order[:2])
        assert e.wait_serving() == leader
        write_some(e, "two")
        e.start(order[2])
        kzlib.wait_for("the third follows", lambda: e[order[2]].mode() == "follower")
        write_some(e, "three")
        equal_trees(e)
        # Kill the leader. The remaining servers keep serving, and the old leader rejoins as a follower.
        e[leader].kill()
        e.wait_serving()
        write_some(e, "after")
        e[leader].start()
        kzlib.wait_for("the old leader follows", lambda: e[leader].mode() == "follower")
        write_some(e, "back")
        equal_trees(e)


@pytest.mark.parametrize("voter,observer", [("kz", "apache"), ("apache", "kz")])
def test_observers_of_the_other_implementation(kz, tmp_path, voter, observer):
    with Ensemble(kz, tmp_path, {1: voter, 2: voter, 3: observer}, observers=(3,), tick_ms=1000) as e:
        e.start()
        assert e.wait_serving() == 2
        kzlib.wait_for("the observer to join", lambda: e[3].mode() == "observer")
        write_some(e, "one")
        equal_trees(e)
        e[3].kill()
        survivors = zklib.client(e[1].address)
        survivors.create("/meanwhile", b"")
        survivors.stop()
        survivors.close()
        e[3].start()
        kzlib.wait_for("the observer to rejoin", lambda: e[3].mode() == "observer")
        write_some(e, "two")
        equal_trees(e)


def test_an_apache_follower_joins_a_kz_leader_under_load(kz, tmp_path):
    """An Apache 3.8 follower fails on a COMMIT between NEWLEADER and UPTODATE (ZOOKEEPER-4394), so kz must not send
    one."""
    with Ensemble(kz, tmp_path, {1: "apache-3.8.4", 2: "kz", 3: "kz"}, tick_ms=1000) as e:
        assert e.start(2, 3).wait_serving() == 3
        load = ZkLoad(
            f"{e[2].address},{e[3].address}", writers=8, pause=0.02
        )  # a higher rate would starve the starting JVM
        try:
            for _ in range(5):
                load.wait_for_progress(200)
                e[1].start()
                kzlib.wait_for("server 1 to become a follower", lambda: e[1].mode() == "follower")
                load.wait_for_progress(50)
                e[1].stop()
        finally:
            load.stopping.set()
        load.stop()
        for log in e[1].dir.glob("*.log"):
            text = log.read_text(errors="replace")
            assert text.count("LEADER ELECTION TOOK") == 1 and "NullPointerException" not in text, log
        e[1].start()
        kzlib.wait_for("server 1 to become a follower", lambda: e[1].mode() == "follower")
        equal_trees(e)
