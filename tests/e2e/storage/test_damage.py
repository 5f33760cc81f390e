"""Damaged files and operators' actions cost no intact record, and the broker comes to rest.

KZ_DAMAGE=COUNT or KZ_DAMAGE=COUNT:FIRST_SEED sets the number of damaged partitions."""

import contextlib
import urllib.request

import pytest

import kzlib
from kzlib.kafka.cluster import Cluster
from kzlib.scenarios import damage, replica_repair


def set_back(segments, count):
    """Makes a stopped replica look as if it had fetched only `count` of its segments."""
    for file in [*segments[count:], segments[0].with_name("kz-segments.deleted")]:
        file.unlink()


@pytest.mark.slow
@pytest.mark.parametrize("seed, count", damage.runs(60))
def test_random_damage(kz, tmp_path, seed, count):
    problems = []
    for p in damage.run(kz, tmp_path / "kz", seed, count):
        if lost := sorted(offset for offset in p.intact - p.kept if offset >= p.log_start):
            problems.append(damage.describe(p, f"lost the records {lost}"))
        if not p.writable and p.log_start < 2**63 - 1:
            problems.append(damage.describe(p, "rejects appends"))
    assert not problems, "\n".join(problems)


def test_a_follower_does_not_fetch_a_batch_with_a_corrupt_offset_again(kz, tmp_path):
    with contextlib.closing(Cluster(kz, tmp_path, ("kz", "kz"), replica_repair.CONFIG)) as cluster:
        leader, follower = cluster.brokers
        replicated = replica_repair.write_and_stop_follower(cluster, "t", 200)  # one batch in each segment
        set_back(replicated, 5)
        leader.stop()
        corrupt = leader.data / "t-0" / replicated[9].name
        damage.overwrite(corrupt, 6, b"\4")  # offset 9 becomes 1033
        leader.start()
        follower.start()
        message = "Cannot replicate t-0 from offset 9 on: broker 0 sends a batch that ends at offset 1033"
        kzlib.wait_for("the follower to stop", lambda: message in follower.process.output())
        assert len(list(follower.data.glob("t-0/set-aside-*"))) == 1
        assert f"{corrupt} is corrupt: it ends at offset 1033" in leader.process.output()
        kzlib.wait_for("the status", lambda: f"broker 0: {corrupt} is corrupt" in cluster.tool("status").stdout)

        # The remedy that both brokers name.
        leader.stop()
        corrupt.with_suffix(".index").unlink()
        leader.start()
        cluster.wait_in_sync("t")


@pytest.mark.slow
def test_a_follower_waits_for_a_segment_that_was_deleted_on_the_leader(kz, tmp_path):
    with contextlib.closing(Cluster(kz, tmp_path, ("kz", "kz"), replica_repair.CONFIG)) as cluster:
        leader, follower = cluster.brokers
        replicated = replica_repair.write_and_stop_follower(cluster, "t", 200)
        set_back(replicated, 5)
        leader.stop()
        leader.start()
        deleted = leader.data / "t-0" / replicated[9].name
        away = deleted.rename(tmp_path / "away")
        follower.start()
        kzlib.wait_for("the follower to stop", lambda: "cannot serve t-0" in follower.process.output())
        assert cluster.partitions("t", leader)[0][2] == [leader.id]

        away.rename(deleted)
        cluster.wait_in_sync("t")
        assert len(set(cluster.logs("t", 0).values())) == 1


def test_a_deleted_segment_is_reported_in_the_log_the_metrics_and_the_status(kz, tmp_path):
    port = kzlib.free_port()
    with contextlib.closing(Cluster(kz, tmp_path, ("kz",), f"kz.metrics.port={port}\n")) as cluster:
        [broker] = cluster.brokers
        cluster.create_topic("t", 1, 1, "--config=segment.bytes=100")
        for value in ("first", "second"):
            cluster.tool("console-producer", "--topic", "t", input=f"{value}\n", check=0)
        broker.stop()
        broker.start()
        cluster.wait_in_sync("t")
        oldest = broker.data / f"t-0/{0:020}.log"
        oldest.unlink()

        consumed = cluster.tool("consume", "t", f"--timeout={10 * kzlib.SLOW}s", check=1)
        assert consumed.stdout == ""
        problem = f"{oldest} was deleted while the broker was running"
        assert broker.process.output().count(problem) == 1
        assert f"broker 0: {problem}" in cluster.tool("status", check=0).stdout
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as response:
            assert f'\nkz_stalled_work{{logDirectory="{broker.data}",work="repair"}} 1\n' in response.read().decode()
