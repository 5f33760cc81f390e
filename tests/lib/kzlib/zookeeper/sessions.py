"""Opens and resumes ZooKeeper sessions with raw frames, which client libraries do not allow."""

import socket
import struct

import kzlib


def connect_frame(read_only, session=0, password=b"\0" * 16, timeout_ms=kzlib.LONG_TIMEOUT_MS):
    body = struct.pack(">iqiqi", 0, 0, timeout_ms, session, len(password)) + password
    if read_only is not None:
        body += bytes([read_only])
    return struct.pack(">i", len(body)) + body


def connect(port, read_only, session=0, password=b"\0" * 16, timeout_ms=kzlib.LONG_TIMEOUT_MS):
    """Returns (timeout, session, password, read_only) from the connect response, or None if the server closes the
    connection."""
    with socket.create_connection(("127.0.0.1", port), timeout=kzlib.LIMIT) as s:
        s.sendall(connect_frame(read_only, session, password, timeout_ms))
        head = s.recv(4, socket.MSG_WAITALL)
        if len(head) < 4:
            return None
        body = s.recv(struct.unpack(">i", head)[0], socket.MSG_WAITALL)
    _, timeout, sid, n = struct.unpack(">iiqi", body[:20])
    return timeout, sid, body[20 : 20 + n], body[20 + n :] == b"\1"


class Raw:
    """A minimal client that sends only the requests that the test specifies."""

    def __init__(self, port, session=0, password=b"\0" * 16, timeout_ms=kzlib.LONG_TIMEOUT_MS):
        self.s = socket.create_connection(("127.0.0.1", port), timeout=kzlib.LIMIT)
        self.s.sendall(connect_frame(False, session, password, timeout_ms))
        body = self.frame()
        _, self.timeout, self.session, n = struct.unpack(">iiqi", body[:20])
        self.password = body[20 : 20 + n]

    def frame(self):
        try:
            head = self.s.recv(4, socket.MSG_WAITALL)
        except ConnectionError:
            return None
        if len(head) < 4:
            return None
        return self.s.recv(struct.unpack(">i", head)[0], socket.MSG_WAITALL)

    def send(self, xid, op, body=b""):
        frame = struct.pack(">ii", xid, op) + body
        self.s.sendall(struct.pack(">i", len(frame)) + frame)

    def create(self, xid, path, flags=0):
        acl = struct.pack(">i", 1) + struct.pack(">i", 31) + text("world") + text("anyone")
        self.send(xid, 1, text(path) + struct.pack(">i", 0) + acl + struct.pack(">i", flags))

    def event(self):
        """Reads the next frame, which must be a watch notification. Returns (event type, path)."""
        return event_of(self.frame())

    def reply(self):
        """Returns (xid, error), or None if the server closed the connection."""
        body = self.frame()
        if body is None:
            return None
        xid, _, err = struct.unpack(">iqi", body[:16])
        return xid, err


def event_of(body):
    xid, _, _, event, _, length = struct.unpack(">iqiiii", body[:28])
    assert xid == -1
    return event, body[28 : 28 + length].decode()


def text(s):
    return struct.pack(">i", len(s)) + s.encode()
