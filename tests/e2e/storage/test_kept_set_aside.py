"""Set-aside records outlive their replica, and leave only by a replay, a dismissal or the deletion of their topic."""

import contextlib
import json
import struct
import time
import urllib.request

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Cluster

SAVED = "set-aside-offsets-0-1"


@pytest.fixture
def cluster(kz, tmp_path):
    """Broker 0 has the only replica of t-0, and has set one record aside."""
    settings = "log.segment.delete.delay.ms=0\n"
    with contextlib.closing(Cluster(kz, tmp_path, ["kz", "kz"], settings, log_dirs=2)) as created:
        created.tool("topics", "--create", "--topic", "t", "--replica-assignment", 0, check=0)
        created.wait_in_sync("t")
        broker = created.brokers[0]
        broker.stop()
        (broker.data / "t-0" / SAVED).mkdir()
        batch = kafkawire.batch((None, b"lost", int(time.time() * 1000)))
        (broker.data / "t-0" / SAVED / f"{0:020}.log").write_bytes(struct.pack(">q", 0) + batch[8:])
        broker.start()
        created.wait_in_sync("t")
        yield created


def reassign(cluster, **target):
    """Moves t-0 away from its log directory, and returns where the saved record is then."""
    plan = cluster.dir / "plan.json"
    plan.write_text(json.dumps({"version": 1, "partitions": [dict(topic="t", partition=0, **target)]}))
    cluster.tool("reassign-partitions", "--execute", "--reassignment-json-file", plan, check=0)
    kept = cluster.brokers[0].data / "t-0@set-aside-1"
    kzlib.wait_for("the log's files to go", lambda: (kept / SAVED).exists() and not list(kept.glob("*.log")))
    return kept / SAVED


@pytest.mark.parametrize("to", ["another broker", "another directory"])
def test_the_records_stay_and_are_reported_when_their_replica_moves(cluster, to):
    broker = cluster.brokers[0]
    target = dict(replicas=[1]) if to == "another broker" else dict(replicas=[0], log_dirs=[str(broker.dirs[1])])
    saved = reassign(cluster, **target)
    assert f"`kz set-aside {saved} --missing" in cluster.tool("status").stdout
    broker.stop()
    port = kzlib.free_port()
    broker.extra = f"kz.metrics.port={port}\n"
    broker.start()
    cluster.wait_in_sync("t")
    assert f"`kz set-aside {saved} --missing" in cluster.tool("status").stdout
    assert str(saved) in kzlib.run(cluster.kz, "doctor", broker.process.p.args[-1]).stdout
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics") as response:
        assert "\nkz_replicas_with_set_aside_records 1\n" in response.read().decode()

    cluster.tool("set-aside", saved, "--replay", check=0)
    assert cluster.tool("consume", "t", check=0).stdout == "lost\n"
    kzlib.wait_for("the report to end", lambda: "set-aside" not in cluster.tool("status", check=0).stdout)


@pytest.mark.parametrize("moved", [False, True])
def test_the_records_go_with_their_topic(cluster, moved):
    if moved:
        reassign(cluster, replicas=[1])
    cluster.tool("topics", "--delete", "--topic", "t", check=0)
    kzlib.wait_for("the directory to go", lambda: not list(cluster.brokers[0].data.glob("t-0*")))


def test_a_broker_is_not_decommissioned_while_it_reports_records(cluster):
    saved = cluster.brokers[0].data / "t-0" / SAVED
    assert f"`kz set-aside {saved} --missing" in cluster.tool("decommission", 0, "--yes", check=1).stderr
    assert cluster.partitions("t")[0][1] == [0]
    cluster.tool("set-aside", saved, "--dismiss", check=0)
    kzlib.wait_for("the report to end", lambda: "set-aside" not in cluster.tool("status", check=0).stdout)
    cluster.tool("decommission", 0, "--yes", check=0)
