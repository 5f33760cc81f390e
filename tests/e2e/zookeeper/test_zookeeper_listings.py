"""Monitoring commands that list many watches do not keep a server from serving its sessions."""

import contextlib
import json
import select
import socket

import pytest

import kzlib
from kzlib.zookeeper.ensemble import free_ports, long_timeouts
from kzlib.zookeeper.zkwire import ZkConnection, buf
from test_zookeeper_admin import ours

WATCHES = 5000
REQUESTS = 16


@pytest.mark.slow
@pytest.mark.parametrize("admin_server", [True, False], ids=["admin server", "four-letter word"])
def test_a_session_is_served_between_listings(kz, tmp_path, admin_server):
    port, admin = free_ports(2)
    with contextlib.ExitStack() as stack:
        stack.callback(ours(kz, tmp_path / "kz", port, admin, long_timeouts(2000)).stop)
        session = stack.enter_context(contextlib.closing(kzlib.wait_for("a session", lambda: ZkConnection(port))))
        for first in range(0, WATCHES, 500):
            for i in range(first, first + 500):
                session.send("exists", buf(f"/watched-{i}") + b"\1")
            for _ in range(500):
                session.reply()

        request = b"GET /commands/wchp HTTP/1.1\r\nHost: kz\r\nConnection: close\r\n\r\n" if admin_server else b"wchp"
        address = "127.0.0.1", admin if admin_server else port
        sockets = [stack.enter_context(socket.create_connection(address, kzlib.LIMIT)) for _ in range(REQUESTS)]
        session.ping()
        for s in sockets:
            s.sendall(request)

        # The session's requests follow the first response. They must not wait for all the others.
        select.select(sockets, [], [], kzlib.LIMIT)
        for _ in range(3):
            session.ping()
        assert len(select.select(sockets, [], [], 0)[0]) < REQUESTS

        for s in sockets:
            response = s.makefile("rb").read()
            assert response.count(b"/watched-") == WATCHES
        if admin_server:
            body = json.loads(response.partition(b"\r\n\r\n")[2])
            assert body["path_to_session_ids"]["/watched-7"] == [session.session]
