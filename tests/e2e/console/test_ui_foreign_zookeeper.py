"""A ZooKeeper that was found through the brokers is used only if it has their cluster id."""

import contextlib
import json

import kazoo.client
import pytest

import kzlib
from kzlib.tools import console


@pytest.mark.parametrize("stored", [b'{"version":"1","id":"AnotherClustersId00000"}', None], ids=["other", "none"])
def test_another_clusters_zookeeper_is_not_used(kz, own_dev, tmp_path, stored):
    def status():
        return json.loads(own_dev.tool("status", "-o", "json").stdout)

    with (
        contextlib.closing(kazoo.client.KazooClient(own_dev.zookeeper, timeout=kzlib.LIMIT)) as zk,
        console.Console(kz, tmp_path / "found", "-b", own_dev.bootstrap) as found,
        console.Console(kz, tmp_path / "named", "-b", own_dev.bootstrap, "--zookeeper", own_dev.zookeeper) as named,
    ):
        zk.start(kzlib.LIMIT)
        api = found.api()
        api.post("zookeeper/create", {"path": "/before"})
        assert status()["zookeeper"] and zk.exists("/before")

        # To the tools, this is the same as another server at the brokers' address.
        if stored:
            zk.set("/cluster/id", stored)
        else:
            zk.delete("/cluster/id")
        error = api.error("zookeeper/create", {"path": "/after"})
        assert error["code"] == "conflict" and not zk.exists("/after")
        assert api.error("zookeeper/children", path="/") == api.error("zookeeper") == error
        now = status()
        assert now["zookeeper"] == [] and now["cluster_id"] in error["message"]
        assert "zookeeper_foreign" in [warning["code"] for warning in now["warnings"]]
        assert "zookeeper_foreign" in kzlib.run(kz, "doctor", own_dev.bootstrap, "-o", "json", check=None).stdout
        kzlib.wait_for("the finding", lambda: "zookeeper_foreign" in json.dumps(api.get("status")))

        named.api().post("zookeeper/create", {"path": "/after"})
        assert zk.exists("/after")
        zk.stop()
