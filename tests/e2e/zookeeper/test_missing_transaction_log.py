"""A server whose transaction log is missing does not serve or vote with the data that is left."""

import re
import shutil

import pytest

import kzlib
from kzlib.zookeeper import zklib
from kzlib.zookeeper.admin import contents
from kzlib.zookeeper.ensemble import Ensemble
from kzlib.zookeeper.zkwire import OPEN, Closed, ZkConnection, buf, i32

NO_VOTE = "this server will not vote until a leader sends it a snapshot"


@pytest.fixture
def server(kz, tmp_path):
    s = zklib.ZkServer(kz, tmp_path, f"dataLogDir={tmp_path}/txn\n")
    yield s
    s.stop()


def names(address):
    return sorted(path for path in contents(address) if path.count("/") == 1 and path != "/")


def create(address, name):
    c = ZkConnection(int(address.rpartition(":")[2]))
    assert c.call("create", buf(name) + buf("") + OPEN + i32(0))[2] == 0
    assert c.call("closeSession")[2] == 0
    c.close()


def accept_loss(output):
    kzlib.run("sh", "-c", re.search(r"run `(touch [^`]+)`", output)[1], check=0)


def newest_log(directory):
    return max((directory / "version-2").glob("log.*"), key=lambda path: int(path.suffix[1:], 16))


def test_standalone_server_waits_for_its_log_disk(server, tmp_path):
    create(server.start().address, "/a")
    server.kill()
    (tmp_path / "txn").rename(tmp_path / "unmounted")
    for _ in range(2):
        assert server.launch().process.wait_for_exit() == 1
        assert f"Transaction log {tmp_path}/txn/version-2/log.1 is missing" in server.process.output()
    shutil.rmtree(tmp_path / "txn")
    (tmp_path / "unmounted").rename(tmp_path / "txn")
    assert names(server.start().address) == ["/a"]


def test_the_printed_command_accepts_the_loss_of_the_newest_log(server, tmp_path):
    create(server.start().address, "/kept")
    server.restart()
    create(server.address, "/lost")
    server.stop()
    newest_log(tmp_path / "txn").unlink()
    assert server.launch().process.wait_for_exit() == 1
    accept_loss(server.process.output())
    create(server.start().address, "/later")
    server.kill()
    assert names(server.start().address) == ["/kept", "/later"]


def test_a_log_directory_that_is_replaced_under_the_server_is_not_used(server, tmp_path):
    create(server.start().address, "/a")
    server.restart()
    (tmp_path / "txn").rename(tmp_path / "hidden")
    (tmp_path / "txn/version-2").mkdir(parents=True)
    with pytest.raises((Closed, OSError)):
        create(server.address, "/b")
    assert server.process.wait_for_exit() != 0
    assert "is no longer the directory that this server has locked" in server.process.output()
    assert not list((tmp_path / "txn/version-2").iterdir())


def test_member_without_its_log_does_not_outvote_the_only_other_copy(kz, tmp_path):
    with Ensemble(kz, tmp_path, {n: "kz" for n in (1, 2, 3)}, extra="readonlymode.enabled=true\n") as e:
        e.start().wait_serving()
        e[1].kill()
        kzlib.wait_for("a leader", lambda: {e[2].mode(), e[3].mode()} == {"leader", "follower"})
        create(e[2].address, "/acknowledged")
        e[2].kill()
        e[3].kill()
        shutil.rmtree(e[3].log_dir)
        e.start(3)
        kzlib.wait_for("the error", lambda: NO_VOTE in e[3].process.output())
        e.start(1)
        # Server 1 turns read-only after it has waited in vain for a quorum. Server 3 has waited longer.
        kzlib.wait_for("server 1 to give up", lambda: e[1].mode() is not None)
        assert (e[1].mode(), e[3].mode()) == ("read-only", None)
        e.start(2)
        kzlib.wait_for("a quorum", lambda: e.modes() == {1: "follower", 2: "leader", 3: "follower"})
        assert [names(m.address) for m in e.members.values()] == [["/acknowledged"]] * 3
        e[3].kill()
        e.start(3)
        kzlib.wait_for("server 3 to follow", lambda: e[3].mode() == "follower")
        assert NO_VOTE not in e[3].process.output()


def test_the_only_voter_does_not_elect_itself_without_its_log(kz, tmp_path):
    with Ensemble(kz, tmp_path, {1: "kz"}, extra="standaloneEnabled=false\n") as e:
        e.start().wait_serving()
        create(e[1].address, "/lost")
        e[1].kill()
        shutil.rmtree(e[1].log_dir)
        assert e[1].start().process.wait_for_exit() == 1
        accept_loss(e[1].process.output())
        e.start().wait_serving()
        assert names(e[1].address) == []
