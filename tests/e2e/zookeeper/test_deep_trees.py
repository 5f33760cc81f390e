"""The tools on a path of thousands of levels, as a loop in a client can create."""

import pytest

import kzlib
from kzlib.zookeeper import zklib

DEPTH = 1500
DEEPEST = "/brokers" + "/a" * DEPTH
pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def server(kz, jaas, tmp_path_factory):
    env = {"SERVER_JVMFLAGS": jaas["server"]}
    server = zklib.ZkServer(kz, tmp_path_factory.mktemp("zk"), "forceSync=no\n", env=env).start()
    client = zklib.client(server.address)
    client.create("/brokers")
    for first in range(0, DEPTH, 50):
        batch = client.transaction()
        for level in range(first + 1, first + 51):
            batch.create("/brokers" + "/a" * level, b"x")
        batch.commit()
    client.stop()
    server.restart()  # a start writes a snapshot
    yield server
    server.stop()


def with_small_stack(kz, *words, env=None):
    return kzlib.run("sh", "-c", 'ulimit -s 128; exec "$@"', "sh", kz, *words, env=env, check=0).stdout


def test_snapshot_tools(kz, server):
    written = kzlib.wait_for("a snapshot", lambda: [s for s in server.snapshots() if s.suffix not in (".0", ".tmp")])
    snapshot = written[-1]
    assert f"\n{DEEPEST}\n" in with_small_stack(kz, "zk-snapshot-toolkit", snapshot)
    listed = with_small_stack(kz, "zk-snapshot-toolkit", "-json", snapshot)
    assert listed.count('"name":"a"') == DEPTH and listed.count("[") == listed.count("]")
    assert f"children: {DEPTH}\n" in with_small_stack(kz, "zk-snapshot-summary", snapshot, "/brokers", 1)
    compared = with_small_stack(kz, "zk-snapshot-comparer", "-l", snapshot, "-r", snapshot, "-b", 0, "-n", 0)
    assert f"Max depth: {DEPTH + 2}\n" in compared


def test_recursive_commands(kz, server, jaas):
    cli = ["zk-cli", "-server", server.address]
    assert f"\n{DEEPEST}\n" in with_small_stack(kz, *cli, "ls", "-R", "/brokers")
    with_small_stack(kz, *cli, "setAcl", "-R", "/brokers", "world:anyone:cdra")
    assert ": cdra\n" in with_small_stack(kz, *cli, "getAcl", DEEPEST)
    migration = ["zookeeper-security-migration", "--zookeeper.connect", server.address, "--zookeeper.acl=unsecure"]
    with_small_stack(kz, *migration, env={"KAFKA_OPTS": jaas["client"]})
    assert ": cdrwa\n" in with_small_stack(kz, *cli, "getAcl", DEEPEST)
    with_small_stack(kz, *cli, "deleteall", "/brokers")
    assert "brokers" not in with_small_stack(kz, *cli, "ls", "/")
