"""kz recovers the exact tree from the snapshots that Apache ZooKeeper writes or sends while it applies transactions.
The reference is the tree that Apache served, and not its own recovery, which has had faults of this kind."""

import concurrent.futures
import contextlib
import itertools
import random
import shutil
import signal
import struct
import threading

import kzlib
from kzlib.zookeeper import zklib
from kzlib.zookeeper.differential import create, create_ttl, path_int, path_watch
from kzlib.zookeeper.ensemble import Ensemble
from kzlib.zookeeper.zkwire import ZkConnection, acls, buf, i32, multi

APACHE = "apache-3.9.4"
SETTINGS = "skipACL=yes\nextendedTypesEnabled=true\nforceSync=no\nmaxSessionTimeout=3600000\nmaxClientCnxns=0\n"
ROOTS = [f"/root{i}" for i in range(8)]
HOUR_MS = 3600000
NUMBERS = itertools.count()
EPHEMERAL, SEQUENTIAL, CONTAINER = 1, 2, 4


def pipeline(connection, requests):
    """Sends the requests without waiting, and returns (error, body) for each."""
    out = []
    for first in range(0, len(requests), 200):
        batch = requests[first : first + 200]
        for request in batch:
            connection.send(*request)
        out += [connection.reply()[2:] for _ in batch]
    return out


def prepare(port):
    """Creates znodes that do not change, so that a snapshot takes a while."""
    parents = [("create", create(path)) for root in ROOTS for path in (root, root + "/idle")]
    idle = [
        ("multi", multi(*(("create", create(f"{root}/idle/{i}-{j}")) for j in range(500))))
        for root in ROOTS
        for i in range(10)
    ]
    assert {error for error, _ in pipeline(ZkConnection(port), parents + idle)} == {0}


@contextlib.contextmanager
def every_kind_of_transaction(port):
    """Changes a few paths at random until the block ends. Many requests fail, and each ACL is new."""
    rng, started, stop = random.Random(next(NUMBERS)), threading.Event(), threading.Event()

    def request(in_multi=False):
        path = "/".join([rng.choice(ROOTS), *rng.choices("abc", k=rng.randint(1, 3))])
        data = str(next(NUMBERS)).encode()
        acl = acls((31, "digest", f"user{data.decode()}:hash"))
        operations = [
            ("create", create(path, data, acl)),
            ("create", create(path, data, acl, EPHEMERAL)),
            ("create", create(path + "-", data, acl, EPHEMERAL | SEQUENTIAL)),
            ("create2", create(path, data, acl)),
            ("createContainer", create(path, data, acl, CONTAINER)),
            ("createTTL", create_ttl(path, HOUR_MS, data=data, acl=acl)),
            ("setData", buf(path) + buf(data) + i32(-1)),
            *[("delete", path_int(path))] * 6,
        ]
        if in_multi:
            return rng.choice([*operations, ("check", path_int(path))])
        several = multi(*(request(in_multi=True) for _ in range(2)))
        return rng.choice([*operations, ("setACL", buf(path) + acl + i32(-1)), *[("multi", several)] * 3])

    def run():
        previous = None
        while not stop.is_set():
            session = ZkConnection(port, HOUR_MS)
            for _ in range(20):
                pipeline(session, [request() for _ in range(10)])
            started.set()
            if previous:
                previous.call("closeSession")
                previous.close()
            previous = session

    with concurrent.futures.ThreadPoolExecutor() as pool:
        running = pool.submit(run)
        try:
            started.wait(kzlib.LIMIT)
            yield
        finally:
            stop.set()
        running.result()


def changing_znodes(port):
    """Returns {path: the responses with its children, data, stat and ACL}, or None if a znode was deleted meanwhile."""
    connection, out, level = ZkConnection(port), {}, ROOTS
    connection.call("sync", buf("/"))
    while level:
        reads = [(("getChildren", path_watch(p)), ("getData", path_watch(p)), ("getACL", buf(p))) for p in level]
        responses = iter(pipeline(connection, [request for three in reads for request in three]))
        parents, level = level, []
        for path in parents:
            (error, body), data, acl = itertools.islice(responses, 3)
            if error:
                return None
            names, at = [], 4
            while at < len(body):
                (size,) = struct.unpack_from(">i", body, at)
                names.append(body[at + 4 : at + 4 + size].decode())
                at += 4 + size
            out[path] = sorted(names), data, acl
            level += [f"{path}/{name}" for name in names if name != "idle"]
    connection.close()
    return out


def wait_for_container_check(port):
    with contextlib.closing(ZkConnection(port)) as connection:
        container = ("createContainer", create("/probe", b"", acls((31, "world", "anyone")), CONTAINER))
        emptied = [container, ("create", create("/probe/child")), ("delete", path_int("/probe/child"))]
        assert {error for error, _ in pipeline(connection, emptied)} == {0}
        kzlib.wait_for("the container check", lambda: pipeline(connection, [("exists", path_watch("/probe"))])[0][0])


def has_no_digest_mismatch(port):
    return "zk_digest_mismatches_count\t0\n" in kzlib.four_letter(port, "mntr")


def test_recovery_from_each_snapshot_written_under_load(kz, tmp_path):
    apache = kzlib.ApacheZooKeeper(
        tmp_path / "apache",
        kind=APACHE,
        extra=SETTINGS + "snapCount=2000\npreAllocSize=1024\n",
        jvm=["-Dznode.container.checkIntervalMs=200", "-Dznode.container.maxPerMinute=1000000"],
    )
    source = apache.data / "version-2"
    try:
        prepare(apache.wait_ready().port)
        with every_kind_of_transaction(apache.port):
            kzlib.wait_for("eight snapshots", lambda: len(list(source.glob("snapshot.*"))) > 9, 3 * kzlib.LIMIT)

        def without_empty_containers():
            before = changing_znodes(apache.port)
            for _ in range(2):  # the first round may have begun earlier
                wait_for_container_check(apache.port)
            return before if before == changing_znodes(apache.port) else None

        expected = kzlib.wait_for("the deletion of the empty containers", without_empty_containers)
    finally:
        apache.stop(signal.SIGKILL)

    @contextlib.contextmanager
    def kz_with(*files):
        shutil.rmtree(tmp_path / "kz", ignore_errors=True)
        server = zklib.ZkServer(kz, tmp_path / "kz", SETTINGS)
        server.version_2.mkdir(parents=True)
        for file in files:
            shutil.copy(file, server.version_2)
        try:
            yield server.start()
        finally:
            server.stop()

    warning, lacked_acls = "Neither the snapshot nor the transaction log has the ACL", 0
    # The last snapshot may be incomplete.
    for snapshot in sorted(source.glob("snapshot.*"), key=lambda path: int(path.suffix[1:], 16))[1:-1]:
        with kz_with(snapshot, *source.glob("log.*")) as server:
            assert changing_znodes(server.port) == expected, snapshot.name
            assert has_no_digest_mismatch(server.port), snapshot.name
        assert warning not in server.process.output()
        with kz_with(snapshot) as server:
            pass
        lacked_acls += warning in server.process.output()
    assert lacked_acls > 0


def test_follower_joins_an_apache_leader_under_load(kz, tmp_path):
    extra = SETTINGS + "snapshotSizeFactor=-1\n"  # the leader sends a snapshot and not its log
    with Ensemble(kz, tmp_path, {1: "kz", 2: "kz", 3: APACHE}, extra=extra, tick_ms=2000) as e:
        assert e.start(3, 1).wait_serving() == 3
        leader, follower = e[3], e[2]
        prepare(leader.port)

        def check_and_stop():
            # The leader may delete a container meanwhile.
            kzlib.wait_for("equal trees", lambda: changing_znodes(follower.port) == changing_znodes(leader.port), 20)
            assert has_no_digest_mismatch(follower.port)
            follower.stop()
            assert "Neither the snapshot" not in follower.process.output()

        for _ in range(4):
            with every_kind_of_transaction(leader.port):
                e.start(2).wait_serving()
            check_and_stop()
            assert "Getting a snapshot from leader" in follower.process.output()
            e.start(2).wait_serving()  # from the snapshot that it has saved
            check_and_stop()
            for directory in follower.data, follower.log_dir:
                shutil.rmtree(directory / "version-2")
