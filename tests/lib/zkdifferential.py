"""One script of requests to Apache ZooKeeper 3.8 (Debian's) and to kz: the answers are the same bytes.

What cannot be equal is masked: session ids, their passwords and wall clock times. Lists whose order is that of a Java hash set are
sorted. Everything else counts: error codes, zxids (so a refused write takes one here iff it does there), stats, versions, events and
their order, what closes a connection.

Where kz differs knowingly, and what is therefore not tried here:
- Null strings are read as empty ones (kazoo sends empty ones so); the original fails with MarshallingError.
- checkWatches looks at the watches of the connection that asks; the original's also at those of others.
- An attempt to take a session over with a wrong password leaves its connection alone; the original closes it.
- ip entries of ACLs may be IPv6.
- A TTL or a quota node that makes the original end is refused, or harmless.
"""
import re
import signal
import struct
import time

import kzlib
import zkensemble
import zklib
from zkwire import OPEN, Closed, Connection, buf, i32, i64


# What ends by itself takes a zxid, sooner or later in the script as the machine is busy: sessions that are left, containers, TTL nodes.
LONG_MS = 3_600_000
LASTING = f"maxSessionTimeout={LONG_MS}\n"
UNTENDED = f"-Dznode.container.checkIntervalMs={LONG_MS}"


class Session:
    """A connection whose calls are written into a transcript, masked."""

    def __init__(self, book, name, **options):
        self.book, self.name = book, name
        self.c = Connection(book.port, **{"timeout_ms": LONG_MS, **options})
        if options.get("connect", True):
            book.sessions.setdefault(self.c.session, b"<session %d>" % len(book.sessions))
            book.sessions.setdefault(struct.unpack(">q", self.c.password[:8])[0], b"<password>")
            book.sessions.setdefault(struct.unpack(">q", self.c.password[8:])[0], b"<password>")
            book.note(name, "connect", self.c.connect_response)

    def __call__(self, op, body=b"", xid=None, listed=None, label=""):
        """listed: 'names' (a vector of strings first, then the rest) or 'pairs' (of strings): order is masked."""
        what = f"{op} {label or body!r}"
        try:
            xid, zxid, err, reply = self.c.call(op, body, xid)
        except Closed:
            self.events(what)
            self.book.note(self.name, what, "closed")
            return None
        self.events(what)
        if listed and err == 0:
            reply = sort_strings(reply, 2 if listed == "pairs" else 1)
        self.book.note(self.name, what, xid, zxid, err, reply)
        return reply

    def auth(self, scheme, data):
        return self("auth", i32(0) + buf(scheme) + buf(data), xid=-4)

    def events(self, what=""):
        for frame in self.c.take_events():
            self.book.note(self.name, "event before the answer of " + what, frame)

    def ping(self):
        self("ping", xid=-2)

    def expect_close(self):
        """Notes whether the server closes the connection, which may take it a moment."""
        self.events("before its end")
        deadline = time.monotonic() + kzlib.LIMIT
        try:
            while time.monotonic() < deadline:
                self.c.ping()
                time.sleep(0.1)
            self.book.note(self.name, "stays open")
        except Closed:
            self.book.note(self.name, "closed")


def sort_strings(reply, width):
    count = struct.unpack(">i", reply[:4])[0]
    at, items = 4, []
    for _ in range(count):
        item = b""
        for _ in range(width):
            n = 4 + max(struct.unpack(">i", reply[at:at + 4])[0], 0)
            item += reply[at:at + n]
            at += n
        items.append(item)
    return reply[:4] + b"".join(sorted(items)) + reply[at:]


class Book:
    def __init__(self, server):
        self.server = server
        self.port = server.port
        self.sessions = {}
        self.lines = []

    def session(self, name="a", **options):
        return Session(self, name, **options)

    def note(self, *what):
        self.lines.append(" ".join(repr(self.mask(w)) if isinstance(w, bytes) else str(w) for w in what))

    def mask(self, data):
        data = re.sub(rb"(?<=127\.0\.0\.1:)\d+:\d+", b"<ports>", data)
        for value, name in self.sessions.items():
            if value:
                data = data.replace(i64(value), name)
        now = int(time.time() * 1000)
        out, at = b"", 0
        while at < len(data):
            if at + 8 <= len(data) and abs(struct.unpack(">q", data[at:at + 8])[0] - now) < 600_000:
                out += b"<time>"
                at += 8
            else:
                out += data[at:at + 1]
                at += 1
        return out


class Apache:
    def __init__(self, directory, extra, jvm):
        self.arguments = {"directory": directory, "extra": "tickTime=2000\n" + extra, "jvm": jvm}
        self.server = kzlib.ApacheZooKeeper(**self.arguments).wait_ready()
        self.port = self.server.port

    def restart(self):
        self.server.stop(signal.SIGKILL)
        self.server = kzlib.ApacheZooKeeper(**self.arguments, port=self.port).wait_ready()

    def stop(self):
        self.server.stop(signal.SIGKILL)


class Ours:
    def __init__(self, kz, directory, extra, jvm):
        self.server = zklib.ZkServer(kz, directory, "tickTime=2000\n" + extra, env={"SERVER_JVMFLAGS": " ".join(jvm)}).start()
        self.port = self.server.port

    def restart(self):
        self.server.kill()
        self.server.start()

    def stop(self):
        self.server.stop()


class Three:
    """An ensemble; clients talk to server 1, which follows server 3."""

    def __init__(self, kz, directory, kind, extra):
        self.ensemble = zkensemble.Ensemble(kz, directory, {1: kind, 2: kind, 3: kind}, extra=LASTING + extra +
                                            f"znode.container.checkIntervalMs={LONG_MS}\n", tick_ms=2000, jvm=[UNTENDED])
        self.ensemble.start(2, 3)
        assert self.ensemble.wait_serving() == 3
        self.ensemble.start(1)
        self.ensemble.wait_serving()
        self.port = self.ensemble[1].port

    def stop(self):
        self.ensemble.__exit__()


def transcript(server, script):
    try:
        book = Book(server)
        script(book)
        assert len(book.lines) > 3
        return book.lines
    finally:
        server.stop()


def later_release(theirs, mine):
    """Since 3.8.4 exists asks for READ, as kz does; the peer is 3.8.0 and tells everybody."""
    return " exists " in theirs and " exists " in mine and mine.endswith(" -102 b''")


def same(theirs, mine):
    differences = [f"line {n}\n  Apache: {a}\n  kz:     {b}" for n, (a, b) in enumerate(zip(theirs, mine))
                   if a != b and not later_release(a, b)]
    if len(theirs) != len(mine):
        differences.append(f"Apache has {len(theirs)} lines, kz {len(mine)}")
    assert not differences, f"{len(differences)} differences:\n" + "\n".join(differences[:40])


def compare(kz, tmp_path, script, extra="", jvm=(UNTENDED,), lasting=LASTING):
    """Runs the script on both; all differences at once."""
    extra = lasting + extra
    same(transcript(Apache(tmp_path / "apache", extra, jvm), script), transcript(Ours(kz, tmp_path / "kz", extra, jvm), script))


def create(path, data=b"", acl=OPEN, flags=0):
    return buf(path) + buf(data) + acl + i32(flags)


def create_ttl(path, ttl, flags=5, data=b"", acl=OPEN):
    return buf(path) + buf(data) + acl + i32(flags) + i64(ttl)


def path_watch(path, watch=False):
    return buf(path) + (b"\1" if watch else b"\0")


def path_int(path, number=-1):
    return buf(path) + i32(number)


def set_data(path, data, version=-1):
    return buf(path) + buf(data) + i32(version)


def set_acl(path, acl, version=-1):
    return buf(path) + acl + i32(version)


def look(s, path):
    """Everything that can be read of a node."""
    s("exists", path_watch(path))
    s("getData", path_watch(path))
    s("getChildren", path_watch(path), listed="names")
    s("getChildren2", path_watch(path), listed="names")
    s("getACL", buf(path))
    if path:  # of "" the original counts the root too; no client sends it
        s("getAllChildrenNumber", buf(path))
    if "\U0001f600" not in (path if isinstance(path, str) else path.decode("utf-8", "replace")):
        s("sync", buf(path))  # the original answers a surrogate pair in six bytes
