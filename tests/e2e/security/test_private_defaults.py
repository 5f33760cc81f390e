"""New data directories are closed to other users, and a server with one address opens no port on the others."""

import contextlib
import os
import socket

import pytest

import kzlib


@pytest.fixture(autouse=True)
def usual_umask():
    before = os.umask(0o022)
    yield
    os.umask(before)


def modes(base, *paths):
    return [f"{(base / path).stat().st_mode & 0o777:o}" for path in paths]


@contextlib.contextmanager
def started_server(kz, script, config, port, env=None):
    server = kzlib.Process([kz, script, config], config.with_suffix(".log"), env=env)
    try:
        kzlib.wait_for(script, lambda: server.assert_alive() or kzlib.can_connect(port))
        yield server
    finally:
        server.stop()


def test_new_data_directories_are_closed_and_others_keep_their_modes(kz, tmp_path):
    zk_port, port = kzlib.free_port(), kzlib.free_port()
    (tmp_path / "mine").mkdir()
    zoo, kafka = tmp_path / "zoo.cfg", tmp_path / "server.properties"
    zoo.write_text(
        f"dataDir={tmp_path}/zk/data\ndataLogDir={tmp_path}/zk/log/\nclientPort={zk_port}\nadmin.enableServer=false\n"
    )
    kafka.write_text(
        f"log.dirs={tmp_path}/mine,{tmp_path}/parent/new\nzookeeper.connect=127.0.0.1:{zk_port}\n"
        f"listeners=PLAINTEXT://127.0.0.1:{port}\n"
    )
    with (
        started_server(kz, "zookeeper-server-start", zoo, zk_port),
        started_server(kz, "kafka-server-start", kafka, port, {"LOG_DIR": str(tmp_path / "logs")}),
    ):
        kzlib.run(kz, "topics", "create", "t", "-p", 2, "-b", f"127.0.0.1:{port}", check=0)
        kzlib.wait_for("both logs", lambda: len(list(tmp_path.glob("**/t-[01]"))) == 2)

    assert modes(tmp_path, "zk/data", "zk/log", "zk/log/version-2", "parent/new") == ["750"] * 4
    assert modes(tmp_path, *tmp_path.glob("mine/t-*")) == ["750"]
    assert modes(tmp_path, "mine", "parent", "zk", "logs") == ["755"] * 4


def test_the_directory_of_kz_dev_is_closed(kz, tmp_path):
    dev = kzlib.Dev(kz, tmp_path).start()
    dev.stop()
    assert modes(dev.data, ".", "kafka", "zookeeper") == ["750"] * 3


@pytest.mark.parametrize(
    "lines, everywhere",
    [
        ("clientPort={0}\nclientPortAddress=127.0.0.1", False),
        ("server.1=127.0.0.1:{1}:{2};127.0.0.1:{0}\nstandaloneEnabled=false", False),
        ("clientPort={0}\nclientPortAddress=127.0.0.1\nadmin.serverAddress=0.0.0.0", True),
        ("clientPort={0}", True),
    ],
)
def test_the_admin_server_follows_the_address_of_the_client_port(kz, tmp_path, lines, everywhere):
    admin, *ports = (kzlib.free_port() for _ in range(4))
    (tmp_path / "myid").write_text("1\n")
    zoo = tmp_path / "zoo.cfg"
    zoo.write_text(f"dataDir={tmp_path}\ninitLimit=10\nsyncLimit=5\nadmin.serverPort={admin}\n{lines.format(*ports)}\n")
    with started_server(kz, "zookeeper-server-start", zoo, admin), socket.socket() as probe:
        assert (probe.connect_ex(("127.0.0.2", admin)) == 0) == everywhere
