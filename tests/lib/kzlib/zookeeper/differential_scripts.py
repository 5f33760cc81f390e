"""Scripts for differential.compare() that several test files run."""

import struct

from kzlib.zookeeper.differential import create, create_ttl, path_int, path_watch, read_znode, set_acl, set_data
from kzlib.zookeeper.zkwire import OPEN, acls, buf, i64, multi, vec


def versions(recorder):
    s = recorder.session()
    s("create", create("/v", b"0"))
    for version in (0, 0, 1, -1, -2, 5, 2**31 - 1, -(2**31)):
        s("setData", set_data("/v", b"x" * 3, version))
        s("setACL", set_acl("/v", OPEN, version))
        s("multi", multi(("check", path_int("/v", version)), ("setData", set_data("/v", b"m", version))))
        s("delete", path_int("/v/none", version))
    s("create", create("/v/c"))
    s("delete", path_int("/v", 0))
    s("delete", path_int("/v", 77))
    s("delete", path_int("/v"))
    s("setData", set_data("/v/none", b""))
    s("setACL", set_acl("/v/none", OPEN))
    s("setACL", set_acl("/v/none", acls()))
    read_znode(s, "/v")
    # multis
    for ops in (
        (),
        (
            ("create", create("/m1")),
            ("create", create("/m1/a")),
            ("setData", set_data("/m1", b"q")),
            ("delete", path_int("/m1/a")),
        ),
        (
            ("create2", create("/m2")),
            ("createContainer", create("/m3", flags=4)),
            ("createTTL", create_ttl("/m4", 1000)),
        ),
        (
            ("create", create("/m5-", flags=2)),
            ("create", create("/m5-", flags=3)),
            ("create2", create("/m5-", flags=2)),
        ),
        (("create", create("/m6")), ("create", create("/m6"))),
        (("check", path_int("/v", 99)), ("create", create("/m7"))),
        (("create", create("/m8")), ("delete", path_int("/none")), ("check", path_int("/v"))),
        (("create", create("/m9", flags=9)),),
        (("create", create("/m9", flags=5)),),
        (("setACL", set_acl("/v", OPEN)),),
        (("sync", buf("/v")),),
        ((99, b""),),
        (("getData", path_watch("/v")),),
        (("getData", path_watch("/v")), ("create", create("/m10"))),
        (("create", create("/m11")), ("getData", path_watch("/v"))),
        (
            ("delete", path_int("/m1")),
            ("create", create("/m1")),
            ("setData", set_data("/m1", b"again", 0)),
            ("setData", set_data("/m1", b"again", 1)),
        ),
        (("exists", path_watch("/v")),),
    ):
        s("multi", multi(*ops))
        s("multiRead", multi(*ops))
    s(
        "multiRead",
        multi(
            ("getData", path_watch("/v", True)),
            ("getData", path_watch("/none")),
            ("getChildren", path_watch("/v", True)),
            ("getChildren", path_watch("/m1/none")),
        ),
    )
    s("setData", set_data("/v", b"seen?"))
    s("create", create("/v/d"))
    s.ping()
    read_znode(s, "/")
    s("whoAmI", listed="pairs")
    s("getEphemerals")
    s("reconfig", buf("server.1=x:1:2;3") + buf(None) + buf(None) + i64(-1))
    s("check", path_int("/"))
    s.expect_close()


def watches(recorder):
    w, s = recorder.session("watcher"), recorder.session("writer")
    s("create", create("/w"))

    def step(op, body):
        s(op, body)
        w.ping()

    changes = [
        ("create", create("/w/a")),
        ("setData", set_data("/w/a", b"1")),
        ("setACL", set_acl("/w/a", OPEN)),
        ("create", create("/w/a/b")),
        ("setData", set_data("/w/a/b", b"2")),
        ("delete", path_int("/w/a/b")),
        ("delete", path_int("/w/a")),
        ("setData", set_data("/w", b"w")),
        ("multi", multi(("create", create("/w/a")), ("setData", set_data("/w/a", b"x")), ("delete", path_int("/w/a")))),
    ]

    def run_changes():
        for change in changes:
            step(*change)

    for paths_watched in (("/w",), ("/w/a",), ("/w", "/w/a"), ("/",), ("/w/a/b", "/w")):
        for kinds in (
            ("exists",),
            ("getData",),
            ("getChildren",),
            ("getChildren2",),
            ("exists", "getData", "getChildren"),
            ("getChildren", "exists"),
        ):
            for path in paths_watched:
                for kind in kinds:
                    w(kind, path_watch(path, True), listed="names" if kind.startswith("getChildren") else None)
            run_changes()
    for mode in (0, 1, 2, -1):
        for path in ("/w", "/w/a", "/", "/w/a/b/c", "/zookeeper"):
            w("addWatch", path_int(path, mode))
            for kind in (1, 2, 3, 0, 4, 5, 6):
                w("checkWatches", path_int(path, kind))
                w("checkWatches", path_int(path.rstrip("/") + "/below", kind))
            run_changes()
            w("exists", path_watch("/w", True))
            run_changes()
            for kind in (1, 1, 2, 2, 5 - mode, 4 + mode, 4 + mode, 3, 0):
                w("removeWatches", path_int(path, kind))
            run_changes()
    # Several watches at once, on one znode and on its ancestors.
    w("addWatch", path_int("/w", 1))
    w("addWatch", path_int("/w/a", 0))
    w("addWatch", path_int("/", 1))
    run_changes()
    w("addWatch", path_int("/w", 0))
    run_changes()
    w("removeWatches", path_int("/", 3))
    w("getData", path_watch("/w", True))
    w("getChildren", path_watch("/w", True), listed="names")
    w("removeWatches", path_int("/w", 2))
    w("checkWatches", path_int("/w", 1))
    run_changes()
    w("removeWatches", path_int("/none", 3))
    w("checkWatches", path_int("/w/a/", 3))
    # Watches are removed with their connection. A new connection registers them again.
    v = recorder.session("second watcher", session=w.c.session, password=w.c.password, last_zxid=0)
    w.expect_close()
    w = v
    run_changes()
    s("create", create("/w/stays", b"x"))
    zxid = struct.unpack(">q", s.c.ping()[1].to_bytes(8, "big"))[0]
    for op, more in (("setWatches", b""), ("setWatches2", vec(["/w/p", "/w"]) + vec(["/", "/w/r"]))):
        for relative in (0, zxid - 5, zxid, zxid + 100):
            w(
                op,
                i64(relative)
                + vec(["/w", "/gone", "/w/stays"])
                + vec(["/w", "/w/a"])
                + vec(["/w", "/gone", "/w/stays"])
                + more,
                xid=-8,
            )
            w.ping()
            run_changes()
            w("removeWatches", path_int("/w/p", 3))
            w("removeWatches", path_int("/w", 3))
            w("removeWatches", path_int("/", 3))
            w("removeWatches", path_int("/w/r", 3))
    w("setWatches", i64(0), xid=-8)
    # For a client's own change, the event precedes the response.
    s("getData", path_watch("/w", True))
    s("getChildren", path_watch("/w", True), listed="names")
    s("setData", set_data("/w", b"own"))
    s("create", create("/w/own", flags=1))
    s("exists", path_watch("/w/own", True))
    w("exists", path_watch("/w/own", True))
    w("getChildren", path_watch("/w", True), listed="names")
    s("closeSession")
    s.expect_close()
    w.ping()
