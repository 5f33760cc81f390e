"""A broker logs when it has reconnected to ZooKeeper. Tools close their probe sessions."""

import contextlib
import re
import select
import socket
import struct
import threading

import kzlib
from kzlib.zookeeper import zklib

CLOSE_SESSION = -11


class SessionFilter:
    """A ZooKeeper proxy that can reject resumed sessions while it passes new ones. It records new sessions and
    closeSession requests."""

    def __init__(self, port):
        self.target = port
        self.server = socket.create_server(("127.0.0.1", 0))
        self.port = self.server.getsockname()[1]
        self.rejecting = False
        self.clients, self.opened, self.closed = [], [], []
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        while True:
            client, _ = self.server.accept()
            self.clients.append(client)
            threading.Thread(target=self.serve, args=(client,), daemon=True).start()

    def serve(self, client):
        def frame():
            head = client.recv(4, socket.MSG_WAITALL)
            return head + client.recv(struct.unpack(">i", head)[0], socket.MSG_WAITALL)

        with (
            contextlib.suppress(OSError, struct.error),
            client,
            socket.create_connection(("127.0.0.1", self.target)) as server,
        ):
            request = frame()
            if request[20:28] == bytes(8):
                self.opened.append(client)
            elif self.rejecting:
                return
            server.sendall(request)
            while True:
                if client in select.select([client, server], [], [])[0]:
                    request = frame()
                    if struct.unpack(">i", request[8:12])[0] == CLOSE_SESSION:
                        self.closed.append(client)
                    server.sendall(request)
                elif data := server.recv(65536):
                    client.sendall(data)
                else:
                    return

    def disconnect(self):
        for client in list(self.clients):
            with contextlib.suppress(OSError):
                client.shutdown(socket.SHUT_RDWR)


def test_a_broker_that_is_turned_away_keeps_its_session_and_logs_its_return(kz, tmp_path):
    zookeeper = zklib.ZkServer(kz, tmp_path / "zk", "maxSessionTimeout=600000\n").start()
    proxy = SessionFilter(zookeeper.port)
    properties = tmp_path / "server.properties"
    properties.write_text(
        f"broker.id=0\nlisteners=PLAINTEXT://127.0.0.1:{kzlib.free_port()}\nlog.dirs={tmp_path}/logs\n"
        f"zookeeper.connect=127.0.0.1:{proxy.port}\nzookeeper.session.timeout.ms=600000\n"
    )
    broker = kzlib.Process([kz, "kafka-server-start", properties], tmp_path / "broker.log")
    try:
        kzlib.wait_for("the broker", lambda: "started (kafka.server.KafkaServer)" in broker.output())
        assert "Reconnected" not in broker.output()
        proxy.rejecting = True
        proxy.disconnect()
        kzlib.wait_for("several attempts", lambda: len(proxy.clients) > 6)
        proxy.rejecting = False
        kzlib.wait_for(
            "the log line",
            lambda: re.search(r"Reconnected to ZooKeeper at \S+ with the existing session 0x", broker.output()),
        )
        assert len(proxy.opened) == 1
    finally:
        broker.stop()
        zookeeper.stop()


def test_tool_closes_its_zookeeper_probe_session(kz, tmp_path):
    zookeeper = zklib.ZkServer(kz, tmp_path).start()
    proxy = SessionFilter(zookeeper.port)
    try:
        assert (
            "ZooKeeper"
            in kzlib.run(kz, "topics", "--bootstrap-server", f"127.0.0.1:{proxy.port}", "--list", check=1).stderr
        )
        kzlib.wait_for("the probe session to be closed", lambda: proxy.closed)
    finally:
        zookeeper.stop()
