"""What is new in Apache ZooKeeper 3.9: watches, create2 in a multi, TLS 1.3, the shell, the snapshot and restore
commands, and the summary tool. test_older_releases.py exchanges data directories and forms ensembles with 3.9
too."""

import base64
import contextlib
import gzip
import json
import signal

import pytest

import kzlib
from kzlib.security import certs
from kzlib.zookeeper import zklib
from kzlib.zookeeper.admin import contents, enable, fill, request, restore, snapshot
from kzlib.zookeeper.differential import create
from kzlib.zookeeper.ensemble import Ensemble
from kzlib.zookeeper.zkwire import ZkConnection, digest, multi


def java(*args, kind="apache", **options):
    return kzlib.run(
        *kzlib.Jvm.command("256M"),
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
        "-cp",
        kzlib.zookeeper_classpath(kind),
        *args,
        **options,
    )


@contextlib.contextmanager
def pair(kz, directory, extra=""):
    """Two new standalone servers, Apache's and kz, each with its admin port in `admin`."""
    ours = zklib.ZkServer(kz, directory / "kz", extra)
    ours.admin = enable(ours.config, kzlib.free_port(), "admin.rateLimiterIntervalInMS=0\n")
    admin = kzlib.free_port()
    theirs = kzlib.ApacheZooKeeper(
        directory / "apache",
        extra=(
            f"admin.enableServer=true\nadmin.serverPort={admin}\n"
            f"DigestAuthenticationProvider.superDigest={digest('root:secret')}\n{extra}"
        ),
    )
    theirs.admin = admin
    try:
        ours.start()
        yield theirs.wait_ready(), ours
    finally:
        theirs.stop(signal.SIGKILL)
        ours.stop()


def test_watches_of_java_clients_and_zk_cli(kz, tmp_path):
    with pair(kz, tmp_path) as (apache, ours):
        _, theirs, mine = java(
            kzlib.REPO / "tests/interop/zookeeper_clients/Watches.java", apache.address, ours.address, check=0
        ).stdout.split("server\n")
        assert mine == theirs
        assert "data NodeDataChanged /w 3\n" in mine and mine.count("persistent NodeDataChanged /w") == 6
        script = (
            "addWatch -m persistent /w\naddWatch /w\nremovewatches /w -r\nremovewatches /w -r\nset /w 1\n"
            "create /w/unseen\n"
            "removewatches /w -p\nset /w 2\nsync /\n"
        )
        for server in apache, ours:
            p = kzlib.run(kz, "zk-cli", "-server", server.address, input=script)
            events = [
                line.split("type:")[1].split()[0]
                for line in p.stdout.splitlines()
                if "type:" in line and "path:/w" in line
            ]
            assert events == [
                "PersistentWatchRemoved",
                "NodeDataChanged",
                "NodeChildrenChanged",
                "PersistentWatchRemoved",
            ]
            assert (p.stdout + p.stderr).count("No such watcher") == 1
        # A 3.5 client ignores the zxid of a notification.
        p = java(
            "org.apache.zookeeper.ZooKeeperMain",
            "-server",
            ours.address,
            kind="apache-3.5.7",
            input="get -w /w\nset /w again\nget /w\nsync /\nquit\n",
        )
        assert "type:NodeDataChanged path:/w" in p.stdout and "again" in p.stdout


@pytest.mark.parametrize(
    "extra", ["", "digest.enabled=false\nsnapshot.compression.method=gz\n"], ids=["defaults", "gzip without digests"]
)
def test_each_restores_the_snapshot_of_the_other(kz, tmp_path, extra):
    with pair(kz, tmp_path, extra) as (apache, ours):
        saved = {}
        for name, server in ("apache", apache), ("kz", ours):
            fill(server.address, name, nodes=40 if name == "apache" else 5)
            saved[name] = contents(server.address), snapshot(server.admin)
        zxid = int(ours.srvr("Zxid"), 16)
        # Apache streams a compressed snapshot, but restores only an uncompressed one.
        r = restore(apache.admin, gzip.decompress(saved["kz"][1]) if extra else saved["kz"][1])
        assert (r.status, json.loads(r.body)) == (200, {"last_zxid": zxid, "command": "restore", "error": None})
        assert contents(apache.address) == saved["kz"][0]
        assert restore(ours.admin, saved["apache"][1]).status == 200
        assert contents(ours.address) == saved["apache"][0]
        if extra:
            return
        for command in "", "snapshot":
            pages = [request(server.admin, "GET", command, auth=None) for server in (apache, ours)]
            assert (pages[0].status, pages[0].body) == (pages[1].status, pages[1].body)
        names = [
            {
                line.split("\t")[0]
                for line in kzlib.four_letter(server.port, "mntr").splitlines()
                if "restore" in line or "snapshot" in line
            }
            for server in (apache, ours)
        ]
        assert names[0] == names[1]
        file = tmp_path / "snapshot.1"
        file.write_bytes(saved["apache"][1])
        for args in [file, "/", 0], [file, "/apache", 1], [file, "/apache/1", 0], [file, "/", "x"]:
            theirs, mine = (
                java("org.apache.zookeeper.server.SnapshotRecursiveSummary", *args),
                kzlib.run(kz, "zk-snapshot-summary", *args),
            )
            assert (mine.returncode, mine.stdout, mine.stderr) == (theirs.returncode, theirs.stdout, theirs.stderr)


@pytest.mark.parametrize("kinds", [{1: "kz", 2: "apache"}, {1: "apache", 2: "kz"}], ids=["apache leads", "kz leads"])
def test_create2_in_a_multi_and_a_restore_in_a_mixed_ensemble(kz, tmp_path, kinds):
    with Ensemble(kz, tmp_path, kinds, tick_ms=1000) as e:
        admin = enable(e[2].config, kzlib.free_port()) if kinds[2] == "kz" else None
        assert e.start().wait_serving() == 2
        for sid, m in e.members.items():
            c = ZkConnection(m.port)
            assert c.call("multi", multi(("create2", create(f"/{sid}")), ("create", create(f"/{sid}/child"))))[2] == 0
            c.call("closeSession")
        before = contents(e[1].address)
        assert set(before) == {"/", "/1", "/1/child", "/2", "/2/child"} and contents(e[2].address) == before
        if admin:
            backup = snapshot(admin)
            fill(e[1].address, "later")
            assert restore(admin, backup).status == 200
            e.wait_serving()
            assert contents(e[1].address) == contents(e[2].address) == before
        assert all("zk_digest_mismatches_count\t0\n" in kzlib.four_letter(m.port, "mntr") for m in e.members.values())


def test_binary_data_and_deleteall_in_zk_cli(kz, tmp_path):
    script = (
        "create /a\nget -b /a\nget -x /a\nset /a ''\nget -b /a\nget -x /a\n"
        f"set -b /a {base64.b64encode(bytes(range(256))).decode()}\nget -b -x /a\nset /a /gA -b\nget -b /a\n"
        "create /a/b\ncreate /a/b/c\nsetAcl /a world:anyone:r\ndeleteall /a -b 0\nls -R /a\n"
    )
    with pair(kz, tmp_path) as (apache, ours):
        theirs = java("org.apache.zookeeper.ZooKeeperMain", "-server", apache.address, input=script)
        mine = kzlib.run(kz, "zk-cli", "-server", ours.address, input=script)
    shown = mine.stdout.replace(ours.address, apache.address)  # the prompts have the address
    expected = theirs.stdout.replace(" \r", "")  # JLine wraps the echo of a long command at column 80
    assert shown.partition("bnVsbA==\n")[2] == expected.partition("bnVsbA==\n")[2] != ""
    assert "Insufficient permission : /a/b\n" in mine.stderr and "Insufficient permission : /a/b\n" in theirs.stderr


def test_tls_with_default_settings(kz, tmp_path):
    """Each shell connects to the other implementation, and a broker to Apache's member of a mixed ensemble."""
    ca = certs.Authority(tmp_path / "ca")
    key = ca.issue("server", names=certs.HERE)
    flags = ["-Dzookeeper.client.secure=true", *certs.flags(certs.java_keys(key, ca.pem))]
    extra = "sslQuorum=true\nserverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n" + "".join(
        certs.lines(certs.java_keys(key, ca.pem, prefix)) for prefix in ("ssl.", "ssl.quorum.")
    )
    with Ensemble(kz, tmp_path / "e", {1: "kz", 2: "apache"}, extra=extra, tick_ms=1000) as e:
        ports = {sid: kzlib.free_port() for sid in e.members}
        for sid, m in e.members.items():
            m.config.write_text(m.config.read_text() + f"secureClientPort={ports[sid]}\n")
        e.start().wait_serving()
        netty = "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty"
        main = "org.apache.zookeeper.ZooKeeperMain"
        java(netty, *flags, main, "-server", f"localhost:{ports[1]}", "create", "/a", "hello", check=0)
        env = {"CLIENT_JVMFLAGS": " ".join(flags)}
        assert "hello" in kzlib.run(kz, "zk-cli", "-server", f"localhost:{ports[2]}", "get", "/a", env=env).stdout
        port, properties = kzlib.free_port(), tmp_path / "server.properties"
        properties.write_text(
            f"broker.id=0\nlisteners=PLAINTEXT://127.0.0.1:{port}\nlog.dirs={tmp_path}/logs\n"
            f"zookeeper.connect=localhost:{ports[2]}\nzookeeper.ssl.client.enable=true\n"
            f"zookeeper.ssl.keystore.location={key}\nzookeeper.ssl.truststore.location={ca.pem}\n"
        )
        broker = kzlib.Process([kz, "kafka-server-start", properties], tmp_path / "broker.log")
        try:
            kzlib.wait_for("the broker to register", lambda: "/brokers/ids/0" in contents(e[1].address))
        finally:
            broker.stop()
