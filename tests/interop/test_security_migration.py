"""zookeeper-security-migration.sh with SASL: Apache's tool and kz set the same ACLs, on both ZooKeeper
implementations."""

import pytest

import kzlib
from kzlib.zookeeper import zklib
from test_tools import Side, ToolTarget

SASL = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n"
# A sample of Kafka's znodes (credentials, configuration, broker state). Some standard paths are deliberately missing.
ZNODES = [
    "admin/delete_topics", "brokers/ids/0", "brokers/topics/t/partitions/0/state", "cluster/id", "config/changes",
    "config/topics/t", "config/users/alice", "controller", "controller_epoch", "consumers/g/offsets",
    "delegation_token/tokens", "feature", "kafka-acl/Topic/t", "others",
]  # fmt: skip


@pytest.fixture(params=["apache", "kz"])
def zookeeper(request, kz, jaas, tmp_path):
    """Starts a ZooKeeper server with SASL and yields its address."""
    if request.param == "kz":
        server = zklib.ZkServer(kz, tmp_path / "zk", SASL, env={"SERVER_JVMFLAGS": jaas["server"]}).start()
    else:
        server = kzlib.ApacheZooKeeper(tmp_path / "zk", extra=SASL, jvm=[jaas["server"]]).wait_ready()
    yield server.address
    server.stop()


def access(c, path):
    """Returns {path: ACL} for the subtree at `path`."""
    found = {path: sorted(map(str, c.get_acls(path)[0]))}
    for name in c.get_children(path):
        found |= access(c, f"{path}/{name}")
    return found


def test_acls_match_apache(kz, jaas, zookeeper, tmp_path):
    sides = [Side(word, tmp_path / word, ToolTarget(None, zookeeper)) for word in ("theirs", "ours--")]
    c = zklib.client(zookeeper, sasl_options={"mechanism": "DIGEST-MD5", "username": "bob", "password": "bobsecret"})
    try:
        for side in sides:
            for path in ZNODES:
                c.create(f"/{side.word}/{path}", b"x", makepath=True)

        def both(*args, login="client"):
            """Runs both tools, asserts that they agree, and returns (status, stdout, stderr, ACLs)."""
            results = []
            for side in sides:
                args_here = ["--zookeeper.connect", f"{zookeeper}/{side.word}", *args]
                if side is sides[0]:
                    p = kzlib.java_tool(
                        kzlib.KAFKA_RELEASE, "kafka.admin.ZkSecurityMigrator", *args_here, jvm=[jaas[login]]
                    )
                else:
                    p = kzlib.run(kz, "zookeeper-security-migration.sh", *args_here, env={"KAFKA_OPTS": jaas[login]})
                left = {path.removeprefix("/" + side.word): acl for path, acl in access(c, "/" + side.word).items()}
                results.append((p.returncode, side.lines(p.stdout), side.lines(p.stderr), left))
            if login == "wrong":  # Apache's stack trace depends on which request was in flight
                results = [(status, left) for status, _, _, left in results]
            assert results[0] == results[1], args
            return results[0]

        before = both("--zookeeper.acl", "neither")[3]
        status, out, _, left = both("--zookeeper.acl", "secure", "--enable.path.check")  # some paths are missing
        assert status == 1 and "Exit the command." in out and set(left) == set(before)
        status, _, _, secured = both("--zookeeper.acl", "secure")
        assert (
            status == 0
            and "'bob'" in str(secured["/config/users/alice"])
            and "anyone" not in str(secured["/config/users/alice"])
        )
        assert secured["/others"] == before["/others"]
        status, _, _, opened = both("--zookeeper.acl", "unsecure", "--enable.path.check")
        assert status == 0 and "'bob'" not in str(opened)
        assert both("--zookeeper.acl", "secure", "--zookeeper.connection.timeout", "2000", login="wrong") == (1, opened)
        both("--zookeeper.acl", "secure", login="server")  # a JAAS file without a Client section
    finally:
        c.stop()
        c.close()
