"""Connections that belong to another user of the machine. Needs root."""

import contextlib
import os
import select
import socket
import socketserver
import threading

NOBODY = 65534


def connect(address, timeout=None):
    """Like socket.create_connection(), for an IPv4 address."""
    connection = socket.socket()
    os.fchown(connection.fileno(), NOBODY, NOBODY)
    connection.settimeout(timeout)
    connection.connect(address)
    return connection


@contextlib.contextmanager
def tunnel(port):
    """Yields a port whose connections reach `port` as the other user's, like an SSH tunnel of another account."""

    class TunnelHandler(socketserver.BaseRequestHandler):
        def handle(self):
            with contextlib.suppress(OSError), connect(("127.0.0.1", port)) as far:
                opposite = {self.request: far, far: self.request}
                while data := (source := select.select(opposite, [], [])[0][0]).recv(65536):
                    opposite[source].sendall(data)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), TunnelHandler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server.server_address[1]
        finally:
            server.shutdown()
