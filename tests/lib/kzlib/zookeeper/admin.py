"""A client for the admin server's snapshot and restore commands."""

import collections
import http.client

import kzlib
from kzlib.zookeeper import zklib, zkwire

ROOT = "digest root:secret"
Response = collections.namedtuple("Response", "status headers body")


def enable(config, port, extra=""):
    """Switches on the admin server in a zoo.cfg of the test helpers, with root as the superuser."""
    settings = (
        f"admin.serverPort={port}\nadmin.serverAddress=127.0.0.1\n"
        f"DigestAuthenticationProvider.superDigest={zkwire.digest('root:secret')}\n"
    )
    config.write_text(config.read_text().replace("admin.enableServer=false\n", settings + extra))
    return port


def request(port, method, command, body=None, auth=ROOT, context=None):
    c = (
        http.client.HTTPSConnection("localhost", port, timeout=kzlib.LIMIT, context=context)
        if context
        else http.client.HTTPConnection("127.0.0.1", port, timeout=kzlib.LIMIT)
    )
    try:
        c.request(method, f"/commands/{command}", body, {"Authorization": auth} if auth else {})
        r = c.getresponse()
        return Response(r.status, r.headers, r.read())
    finally:
        c.close()


def snapshot(port, **options):
    r = request(port, "GET", "snapshot", **options)
    assert (r.status, r.headers["Content-Type"]) == (200, "application/octet-stream"), r.body[:300]
    assert int(r.headers["snapshot_size"]) == len(r.body)
    return r.body


def restore(port, body, **options):
    return request(port, "POST", "restore", body, **options)


def contents(address):
    """Returns all znodes except those under /zookeeper, as the superuser sees them."""
    c = zklib.client(address, auth_data=[("digest", "root:secret")])
    try:
        c.sync("/")
        return {path: node for path, node in zklib.tree(c).items() if not path.startswith("/zookeeper")}
    finally:
        c.stop()
        c.close()


def fill(address, name, nodes=20, size=10):
    """Creates a subtree that includes a znode with its own ACL."""
    c = zkwire.ZkConnection(int(address.rpartition(":")[2]))
    private = zkwire.acls((31, "digest", zkwire.digest("other:password")))
    for path, acl in [
        (f"/{name}", zkwire.OPEN),
        (f"/{name}/private", private),
        *((f"/{name}/{i}", zkwire.OPEN) for i in range(nodes)),
    ]:
        assert c.call("create", zkwire.buf(path) + zkwire.buf(b"x" * size) + acl + zkwire.i32(0))[2] == 0
    assert c.call("closeSession")[2] == 0
    c.close()
