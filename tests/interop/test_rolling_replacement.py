"""Under load, replaces three Apache ZooKeeper servers with kz one at a time on the same data directories, then switches
back.

No acknowledged write may be lost, and servers at the same zxid must have the same digest and tree."""

import itertools

import pytest

import kzlib
from kzlib.zookeeper import zklib
from kzlib.zookeeper.ensemble import Ensemble
from kzlib.zookeeper.load import ZkLoad, equal_trees


def digests(member):
    """Returns {zxid: digest} from the server's digest log, which has an entry for every 128th transaction."""
    return dict(line.split(": ") for line in kzlib.four_letter(member.port, "hash").splitlines() if ": " in line)


def replace(ensemble, sid, kind, load):
    m = ensemble[sid]
    m.process.stop()
    m.kind = kind
    m.start()
    kzlib.wait_for(f"server {sid} serves as {kind}", lambda: m.mode() in ("follower", "leader"))
    ensemble.wait_serving()
    load.wait_for_progress(200)


@pytest.mark.parametrize("release", ["apache", "apache-3.5.7"])
def test_apache_to_kz_and_back_under_load(kz, tmp_path, release):
    with Ensemble(kz, tmp_path, {1: release, 2: release, 3: release}, tick_ms=1000) as e:
        leader = e.start().wait_serving()
        load = ZkLoad(e.addresses)
        try:
            kzlib.wait_for("some load", lambda: len(load.created) > 200)
            holder = zklib.client(e.addresses, timeout=40)
            holder.create("/held", b"", ephemeral=True)
            session = holder.client_id
            order = [sid for sid in e.members if sid != leader] + [leader]
            compared = 0
            for kind in ("kz", release):
                for sid in order:
                    replace(e, sid, kind, load)
                    maps = [digests(m) for m in e.members.values()]
                    for a, b in itertools.combinations(maps, 2):
                        differ = {z: (a[z], b[z]) for z in a.keys() & b.keys() if a[z] != b[z]}
                        assert not differ, f"digests differ: {differ}"
                        compared += len(a.keys() & b.keys())
                assert {m.kind for m in e.members.values()} == {kind}
        finally:
            load.stopping.set()
        load.stop()
        assert compared > 0 or release == "apache-3.5.7", "no digest was compared"  # digests were added in 3.6
        tree = equal_trees(e)
        load.assert_kept(tree)
        # The session survived six restarts. Closing it must delete its ephemeral znode.
        assert holder.client_id == session and "/held" in tree
        holder.stop()
        holder.close()
        c = zklib.client(e.addresses, timeout=20)
        kzlib.wait_for("the ephemeral znode to be deleted", lambda: c.exists("/held") is None)
        c.stop()
        c.close()
        for m in e.members.values():
            for log in m.dir.glob("*.log"):
                text = log.read_text(errors="replace").lower()
                # An Apache learner reports false digest mismatches in two cases, even with an Apache leader: after
                # loading a fuzzy snapshot, and when it replays transactions after failing on a COMMIT before UPTODATE
                # (ZOOKEEPER-4394).
                java = log.name.startswith("apache") and (
                    "getting a snapshot from leader" in text or '"pif" is null' in text
                )
                assert java or "digests are not matching" not in text, log
