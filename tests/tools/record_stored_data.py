#!/usr/bin/env python3
"""Records the files that a release of kz stores, and what it serves from them, for test_stored_data.py.

usage: scripts/python.sh tests/tools/record_stored_data.py BINARY tests/golden/stored/vN

Run it once for each format, with the first release that writes that format. Never record a directory again."""

import contextlib
import json
import os
import pathlib
import signal
import sys
import tarfile
import tempfile

from kazoo.security import make_digest_acl

import kzlib
from kzlib.deploy.pseudo_cluster import PseudoCluster
from kzlib.kafka.cluster import Cluster
from kzlib.scenarios import stored_data
from kzlib.zookeeper import zklib


def crash(kz: str, directory: pathlib.Path) -> tuple[list[str], dict]:
    """ZooKeeper and two brokers, all killed at once."""
    zk = zklib.ZkServer(kz, directory, "snapCount=40\npreAllocSize=16\n", data=directory / "zookeeper").start()
    with contextlib.ExitStack() as stack:
        stack.callback(zk.stop)
        cluster = Cluster(kz, directory, ("kz", "kz"), stored_data.properties(2), zookeeper=zk.address)
        stack.callback(cluster.close)
        stack.callback(zk.kill)  # first, so that the brokers' watchdogs cannot close their sessions
        _producer = stored_data.fill_kafka(cluster.bootstrap, 2)
        owner = stored_data.DIGEST[1].split(":")
        with stored_data.zookeeper_client(zk.address) as client:
            client.create("/private", bytes(range(256)), acl=[make_digest_acl(*owner, all=True)])
            with client.transaction() as multi:
                multi.create("/private/item-", b"first", sequence=True)
                multi.create("/private/deleted")
                multi.set_data("/private/item-0000000000", b"second")
            client.delete("/private/deleted")
        served = {"kafka": stored_data.read_kafka(cluster.bootstrap)}
        for broker in cluster.brokers:  # 0.5.0 stores a deletion of records only with this checkpoint
            checkpoint = broker.data / "log-start-offset-checkpoint"
            kzlib.wait_for("the log start offset", lambda: "plain 1 3" in checkpoint.read_text())
        for broker in cluster.brokers:
            broker.process.kill(signal.SIGSTOP)
        served["znodes"] = stored_data.read_znodes(zk.address)
    assert len(zk.snapshots()) > 1
    return ["zookeeper", "broker-0", "broker-1"], served


def dev(kz: str, directory: pathlib.Path) -> tuple[list[str], dict]:
    """`kz dev` after a graceful shutdown, and a kz.toml with its settings."""
    config = directory / "kz.toml"
    password = kzlib.run(kz, "ui", "hash-password", input="secret\n", check=0).stdout.strip()
    config.write_text(
        '# A comment\n[dev]\noverride = "num.partitions=4"\n\n'
        f'[ui.users.alice]\npassword-hash = "{password}"\nroles = ["read"]\n'
    )
    os.environ["KZ_CONFIG"] = str(config)
    with contextlib.ExitStack() as stack:
        server = kzlib.Dev(kz, directory, properties=stored_data.properties(1)).start()
        stack.callback(server.stop)
        (directory / "a b.properties").write_text("client.id=other\n")
        other = "-b", server.bootstrap, "--command-config", directory / "a b.properties"
        kzlib.run(kz, "context", "add", "other", *other, check=0)
        kzlib.run(kz, "context", "add", "local", "-b", server.bootstrap, "--zookeeper", server.zookeeper, check=0)
        kzlib.run(kz, "context", "use", "local", check=0)
        _producer = stored_data.fill_kafka(server.bootstrap, 1)
        contexts = json.loads(kzlib.run(kz, "context", "list", "-o", "json", check=0).stdout)
        served = {"kafka": stored_data.read_kafka(server.bootstrap), "contexts": contexts}
    return ["data", "kz.toml", "a b.properties"], served | {"addresses": [server.bootstrap, server.zookeeper]}


def deploy(kz: str, directory: pathlib.Path) -> tuple[list[str], dict]:
    """A stopped host with two revisions, and a backup."""
    with contextlib.closing(PseudoCluster(kz, directory, 1)) as cluster:
        cluster.set("zookeeper", "preAllocSize", 16)
        for key, value in stored_data.SETTINGS.items():
            cluster.set("kafka", key, value)
        cluster.deploy("apply")
        cluster.set("kafka", "num.partitions", 3)
        cluster.deploy("apply", "--yes", "--accept-outage")
        _producer = stored_data.fill_kafka(cluster.bootstrap, 1)
        served = {"kafka": stored_data.read_kafka(cluster.bootstrap), "status": cluster.status()}
        cluster.deploy("backup", directory / "backup")
        cluster.deploy("stop", "--yes")
    for binary in directory.glob("hosts/*/kz/bin/*"):
        binary.write_bytes(b"")
    record = stored_data.load(directory / "hosts/node1/kz/host.json")
    served |= {"file": cluster.file.read_text(), "fingerprint": record["revisions"][-1]}
    return ["cluster.toml", "hosts", "backup"], served


def main(kz: str, target: pathlib.Path) -> None:
    target.mkdir(parents=True)
    for write in crash, dev, deploy:
        with tempfile.TemporaryDirectory(prefix="kz-stored-") as name:
            directory = pathlib.Path(name)
            os.environ["KZ_CONFIG"] = os.devnull
            names, served = write(kz, directory)
            with tarfile.open(target / f"{write.__name__}.tar.xz", "w:xz") as archive:
                for each in names:
                    archive.add(directory / each, each)
        (target / f"{write.__name__}.json").write_text(json.dumps(served | {"directory": name}, indent=1) + "\n")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(os.path.abspath(sys.argv[1]), pathlib.Path(sys.argv[2]))
