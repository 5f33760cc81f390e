"""What a release has stored opens, whole, in every later one.

Each directory of tests/golden/stored has one format, as tests/tools/record_stored_data.py has recorded it."""

import contextlib
import json
import os
import re
import shutil
import tarfile

import pytest

import kzlib
from kzlib.deploy.pseudo_cluster import PseudoCluster
from kzlib.kafka import transactions
from kzlib.kafka.cluster import Cluster
from kzlib.scenarios import stored_data
from kzlib.tools import console
from kzlib.zookeeper import zklib

STORED = kzlib.REPO / "tests/golden/stored"


@pytest.fixture(params=sorted(os.listdir(STORED)))
def unpack(request, tmp_path):
    """Unpacks an archive into tmp_path, and returns what the release has served from it."""

    def run(name):
        with tarfile.open(STORED / request.param / f"{name}.tar.xz") as archive:
            archive.extractall(tmp_path, filter=lambda member, _: member.replace(uid=None, gid=None, deep=False))
        return stored_data.load(STORED / request.param / f"{name}.json")

    return run


def relocated(text, replacements):
    """The paths and ports of the recording are not the test's."""
    return re.sub("|".join(rf"{re.escape(old)}\b" for old in replacements), lambda m: str(replacements[m[0]]), text)


def without_new_keys(now, then):
    """A later release may add keys to its JSON."""
    if isinstance(then, dict):
        return {key: without_new_keys(now[key], value) for key, value in then.items()}
    if isinstance(then, list):
        assert len(now) == len(then), now
        return list(map(without_new_keys, now, then))
    return now


def assert_served(bootstrap, stored):
    """Also checks the state of the transactions: the successor of their producer aborts the open one."""
    assert stored_data.read_kafka(bootstrap) == stored["kafka"]
    producer = transactions.producer(bootstrap, "writer")
    producer.begin_transaction()
    producer.produce("transactional", "new")
    producer.commit_transaction(kzlib.LIMIT)
    committed = transactions.committed_records(bootstrap, "transactional", 0, last=b"new")
    assert [(m.offset(), m.value()) for m in committed] == [(0, b"committed"), (4, b"committed"), (10, b"new")]


def test_the_files_of_a_crash(kz, unpack, tmp_path):
    stored = unpack("crash")
    with contextlib.ExitStack() as stack:
        zk = zklib.ZkServer(kz, tmp_path, data=tmp_path / "zookeeper").start()
        stack.callback(zk.stop)
        assert stored_data.read_znodes(zk.address) == stored["znodes"]
        with stored_data.zookeeper_client(zk.address) as client:
            for path in "/controller", "/brokers/ids/0", "/brokers/ids/1":
                client.delete(path)  # as the expiry of the brokers' sessions would
        cluster = Cluster(kz, tmp_path, ("kz", "kz"), stored_data.properties(2), zookeeper=zk.address)
        stack.callback(cluster.close)
        for topic in *stored_data.TOPICS, "__consumer_offsets", "__transaction_state":
            cluster.wait_in_sync(topic)
        assert_served(cluster.bootstrap, stored)


def test_a_directory_of_kz_dev_and_kz_toml(kz, unpack, tmp_path, monkeypatch):
    stored = unpack("dev")
    dev = kzlib.Dev(kz, tmp_path, properties=stored_data.properties(1))
    moved = {stored["directory"]: tmp_path, **dict(zip(stored["addresses"], (dev.bootstrap, dev.zookeeper)))}
    config = tmp_path / "kz.toml"
    config.write_text(relocated(config.read_text(), moved))
    monkeypatch.setenv("KZ_CONFIG", str(config))
    with contextlib.ExitStack() as stack:
        stack.callback(dev.stop)
        dev.start()
        assert_served(dev.bootstrap, stored)
        contexts = json.loads(kzlib.run(kz, "context", "list", "-o", "json", check=0).stdout)
        assert without_new_keys(contexts, stored["contexts"]) == json.loads(
            relocated(json.dumps(stored["contexts"]), moved)
        )
        kzlib.run(kz, "topics", "list", "--context", "other", check=0)
        assert "  num.partitions=4 " in kzlib.run(kz, "configs", "--describe", "--all", "--broker", 0, check=0).stdout
        session = console.Api(console.dev_url(dev)).log_in("alice", "secret").get("/api/session")
        assert set(session["permissions"]) == {"view", "read"}


@pytest.fixture
def deployed(kz, unpack, tmp_path):
    """The stopped cluster, and what it has served. Today's binary stands in for the release's."""
    stored = unpack("deploy")
    ports = re.findall(r"(?m)^[a-z-]*port = (\d+)", stored["file"])
    moved = {stored["directory"]: tmp_path}
    for port in ports:
        new = kzlib.free_port()
        moved |= {f"{before}{port}": f"{before}{new}" for before in (":", "=", "= ")}
    for path in tmp_path.glob("hosts/*/kz/bin/*"):
        path.unlink()
        path.symlink_to(os.path.realpath(kz))
    for path in tmp_path.rglob("*"):
        if path.suffix in (".toml", ".json", ".properties", ".cfg"):
            path.write_text(relocated(path.read_text(), moved))
    with contextlib.closing(PseudoCluster(kz, tmp_path, None)) as cluster:
        yield cluster, stored


def test_the_records_of_a_deployed_host(deployed):
    cluster, stored = deployed
    cluster.deploy("start")
    del stored["status"]["findings"]  # they depend on the machine
    for server in stored["status"]["servers"]:
        del server["pid"], server["drift"]
    assert without_new_keys(cluster.status(), stored["status"]) == stored["status"]
    plan = json.loads(cluster.deploy("plan", "-o", "json", check=2).stdout)
    assert [[difference["key"] for difference in change["differences"]] for change in plan["changes"]] == [
        ["binary"]
    ] * 2, plan
    assert_served(cluster.bootstrap, stored)
    cluster.deploy("rollback", "--yes", "--accept-outage")
    assert "  num.partitions=1 " in cluster.tool("configs", "--describe", "--all", "--broker", 1)


def test_a_backup_of_a_deployed_cluster(deployed):
    cluster, stored = deployed
    shutil.rmtree(cluster.dir / "hosts/node1/zookeeper")
    cluster.deploy("restore", cluster.dir / "backup", "--yes")
    assert_served(cluster.bootstrap, stored)
    cluster.deploy("plan")  # the restore has also upgraded the servers
