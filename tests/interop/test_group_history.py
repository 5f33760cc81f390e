"""`kz status` reads the history of a group from the __consumer_offsets of Apache's brokers."""

import contextlib

import pytest

import kzlib
from kzlib.scenarios import flapping_member


@pytest.mark.parametrize("release", ["2.7.1", "4.4.0"])
def test_a_group_that_keeps_rebalancing(kz, tmp_path, release):
    with contextlib.ExitStack() as stack:
        if release.startswith("4"):
            broker = kzlib.KraftBroker(release, tmp_path)
        else:
            zookeeper = kzlib.ApacheZooKeeper(tmp_path)
            stack.callback(zookeeper.kill)
            address = zookeeper.wait_ready().address
            broker = kzlib.ApacheBroker(release, tmp_path, address, extra="offsets.topic.num.partitions=2\n")
        stack.callback(broker.kill)
        flapping_member.check(kz, broker.wait_ready().bootstrap, "orders")
