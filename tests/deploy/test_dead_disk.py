"""One server of a host has lost its disk, and the other one keeps running. The clusters are pseudo clusters."""

import contextlib
import shutil

import pytest

from kzlib.deploy.pseudo_cluster import PseudoCluster


@pytest.fixture
def cluster(kz, tmp_path):
    with contextlib.closing(PseudoCluster(kz, tmp_path, 3)) as c:
        c.deploy("apply")
        yield c
    shutil.rmtree(tmp_path / "hosts")  # each host has a copy of the binary


def break_disk(cluster, role, name):
    cluster.deploy("stop", "--host", "node3", "--role", role, "--yes")
    disk = cluster.dir / "hosts/node3" / name
    shutil.rmtree(disk)
    disk.touch()  # fails like a dead disk, also for root


def test_a_host_whose_broker_has_a_dead_disk_is_replaced(cluster):
    break_disk(cluster, "broker", "kafka")
    cluster.add_host(4)
    cluster.deploy("replace", "node3", "node4", "--yes")
    assert {host for host, _ in cluster.pids()} == {"node1", "node2", "node4"}


def test_a_zookeeper_server_with_a_dead_disk_is_removed(cluster):
    break_disk(cluster, "zookeeper", "zookeeper")
    cluster.deploy("remove", "node3", "--role", "zookeeper", "--yes", "--accept-outage")
    assert ("node3", "zookeeper") not in cluster.pids()
