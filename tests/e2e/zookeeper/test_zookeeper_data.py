"""ZooKeeper's persistence: SIGKILL, torn writes, corruption, and exchanging data directories with Apache ZooKeeper."""

import pathlib
import random
import re
import shutil
import signal
import socket

import pytest

import kzlib
from kzlib import wait_for
from kzlib.zookeeper import zklib

SETTINGS = (
    "snapCount=60\nautopurge.purgeInterval=1\nautopurge.snapRetainCount=3\npreAllocSize=512\nmaxSessionTimeout=120000\n"
)


def fill(c, seed, count=150):
    """Every kind of write, through kazoo."""
    from kazoo.security import make_digest_acl

    r = random.Random(seed)
    base = f"/w{seed}"
    c.create(base, b"")
    paths = [base]
    for i in range(count):
        kind = r.randrange(8)
        parent = r.choice(paths)
        try:
            if kind <= 2:
                paths.append(c.create(f"{parent}/n{i}", r.randbytes(r.randrange(400))))
            elif kind == 3:
                c.create(f"{base}/q-", b"seq", sequence=True)
            elif kind == 4:
                c.set(parent, r.randbytes(r.randrange(100)))
            elif kind == 5:
                c.create(f"{parent}/acl{i}", b"", acl=[make_digest_acl(f"user{i % 3}", "pw", all=True)])
            elif kind == 6:
                t = c.transaction()
                t.create(f"{parent}/m{i}", b"multi")
                t.set_data(parent, b"by multi")
                if i % 2:
                    t.check(parent, 99999)
                t.commit()
            else:
                victim = c.create(f"{parent}/d{i}", b"short-lived")
                c.delete(victim)
        except Exception as e:  # a failed write is also logged as a transaction
            from kazoo import exceptions

            assert isinstance(e, (exceptions.NodeExistsError, exceptions.NoNodeError)), e
    c.create(f"{base}/ephemeral", b"", ephemeral=True)


def contents(address):
    c = zklib.client(address)
    for i in range(3):
        c.add_auth("digest", f"user{i}:pw")
    out = zklib.tree(c)
    c.stop()
    c.close()
    # Skip /zookeeper, which the server maintains itself.
    return {p: v for p, v in out.items() if not p.startswith("/zookeeper")}


def filled(server, seed):
    c = zklib.client(server.address, timeout=120)  # outlives the servers' restarts on a slow machine
    fill(c, seed)
    return c


def test_everything_survives_sigkill(kz, tmp_path):
    server = zklib.ZkServer(kz, tmp_path, SETTINGS).start()
    for seed in range(3):
        c = filled(server, seed)
        before = contents(server.address)
        server.kill()
        server.start()
        wait_for("the reconnect", lambda: c.connected)
        assert contents(server.address) == before
        c.stop()
        c.close()
    assert len(server.snapshots()) >= 3
    server.stop()


def test_acknowledged_writes_survive_sigkill_at_any_moment(kz, tmp_path):
    from kazoo.exceptions import KazooException

    server = zklib.ZkServer(kz, tmp_path, SETTINGS).start()
    r = random.Random(7)
    for round_ in range(8):
        c = zklib.client(server.address)
        c.create(f"/r{round_}", b"")
        pending = [(i, c.create_async(f"/r{round_}/n{i}", b"x" * 50)) for i in range(400)]
        stop_at = r.randrange(1, 400)
        wait_for("some responses", lambda: pending[stop_at - 1][1].ready())
        server.kill()
        acknowledged = []
        for i, result in pending:
            try:
                if result.get(timeout=kzlib.LIMIT):
                    acknowledged.append(i)
            except KazooException, c.handler.timeout_exception:
                pass
        c.stop()
        c.close()
        server.start()
        c = zklib.client(server.address)
        there = {int(name[1:]) for name in c.get_children(f"/r{round_}")}
        assert set(acknowledged) <= there
        assert len(acknowledged) >= stop_at
        assert there == set(range(len(there)))  # in order, without holes
        c.stop()
        c.close()
    server.stop()


def test_torn_write_loses_only_the_last_transaction(kz, tmp_path):
    server = zklib.ZkServer(kz, tmp_path).start()
    c = zklib.client(server.address)
    for i in range(20):
        c.create(f"/n{i:02}", b"x" * 30)
    server.kill()
    c.stop()
    c.close()
    log = server.logs()[-1]
    whole = log.read_bytes()
    end = len(whole.rstrip(b"\0"))
    for length in (end - 1, end - 5, end - 40):
        log.write_bytes(whole[:length] + b"\0" * 5000)
        for path in server.logs():
            if path != log:
                path.unlink()
                path.with_stem("hasLog").unlink()
        server.start()
        assert sorted(n for n in contents(server.address) if n.startswith("/n")) == [f"/n{i:02}" for i in range(19)]
        assert "ends in an interrupted write: truncating at byte" in server.process.output()
        server.kill()


@pytest.mark.parametrize("taken", ["client port", "client port in an ensemble", "election port"])
def test_server_without_its_port_changes_no_data(kz, tmp_path, taken):
    """Apache's server takes no lock, so only its ports show that it is running and writing these files."""
    election_port = kzlib.free_port()
    members = (
        f"standaloneEnabled=false\ninitLimit=5\nsyncLimit=5\nserver.1=127.0.0.1:{kzlib.free_port()}:{election_port}\n"
    )
    server = zklib.ZkServer(kz, tmp_path, "" if taken == "client port" else members)
    server.version_2.mkdir(parents=True)
    (server.data / "myid").write_text("1")
    (server.version_2 / "log.1").write_bytes(b"ZKLG")
    with socket.create_server(("127.0.0.1", election_port if taken == "election port" else server.port)):
        process = server.launch().process
        assert process.wait_for_exit() != 0
    assert "Cannot listen on" in process.output()
    assert {path.name: path.read_bytes() for path in server.version_2.iterdir()} == {"log.1": b"ZKLG"}


def test_empty_and_short_last_logs(kz, tmp_path):
    server = zklib.ZkServer(kz, tmp_path).start()
    c = zklib.client(server.address)
    c.create("/n", b"")
    c.stop()
    server.kill()
    for content in (b"", b"ZKLG\0\0", b"\0" * 100):
        (server.version_2 / "log.ff").write_bytes(content)
        server.start()
        assert "/n" in contents(server.address)
        server.kill()
        assert not (server.version_2 / "log.ff").exists()


def test_wrong_checksum_fails_the_start_and_names_the_file(kz, tmp_path):
    server = zklib.ZkServer(kz, tmp_path).start()
    c = zklib.client(server.address)
    for i in range(5):
        c.create(f"/n{i}", b"x" * 300)
    c.stop()
    server.stop()
    log = server.logs()[-1]
    data = bytearray(log.read_bytes())
    at = data.find(b"x" * 300)
    data[at + 10] ^= 1
    log.write_bytes(data)
    process = server.launch().process
    assert process.wait_for_exit() == 1
    assert re.search(rf"{log} is corrupt at byte \d+: wrong checksum .*zkTxnLogToolkit.sh", process.output())


def test_zeroed_sector_after_a_clean_stop_fails_the_start(kz, tmp_path):
    server = zklib.ZkServer(kz, tmp_path).start()
    c = zklib.client(server.address)
    for i in range(10):
        c.create(f"/n{i}", b"x" * 600)
    c.create("/last", b"x" * 2000)
    server.stop()
    c.stop()
    log = server.logs()[-1]
    whole = log.read_bytes()
    for at in *range(0, 4096, 512), len(whole) // 512 * 512 - 1024:
        log.write_bytes(whole[:at] + bytes(512) + whole[at + 512 :])
        process = server.launch().process
        assert process.wait_for_exit() == 1, at
        assert f"{log} is corrupt at byte" in process.output()
        assert log.stat().st_size == len(whole)


def test_corrupt_end_marker_fails_the_start_and_is_repaired_without_loss(kz, tmp_path):
    server = zklib.ZkServer(kz, tmp_path).start()
    c = zklib.client(server.address)
    for i in range(20):
        c.create(f"/n{i:02}", b"x" * 30)
    before = contents(server.address)
    server.kill()
    c.stop()
    c.close()
    log = server.logs()[-1]
    data = bytearray(log.read_bytes())
    mark = data.index(b"/n05") + data[data.index(b"/n05") :].index(b"B\0\0\0\0")
    data[mark] = 0x43
    log.write_bytes(data)
    assert server.launch().process.wait_for_exit() == 1
    output = server.process.output()
    assert re.search(
        rf"{log} is corrupt at byte \d+: wrong end mark after zxid 0x\w+\. The transaction itself is intact", output
    )
    assert log.read_bytes() == data
    command, repaired = re.search(
        r"Repair the file with: zkTxnLogToolkit.sh (.*) \(put (\S+) in its place\)", output
    ).groups()
    assert "END MARK FIXED" in kzlib.run(kz, "zk-txn-log-toolkit", *command.split(), check=0).stdout
    pathlib.Path(repaired).rename(log)
    server.start()
    assert contents(server.address) == before
    server.stop()


def test_each_start_writes_a_complete_snapshot(kz, tmp_path):
    """A common backup method is to restart the server and copy the newest snapshot."""
    server = zklib.ZkServer(kz, tmp_path / "a").start()
    for round_ in range(3):
        c = zklib.client(server.address)
        c.create(f"/n{round_}", b"x")
        c.stop()
        c.close()
        server.restart()
        last = int(server.srvr("Zxid"), 16)
        newest = server.snapshots()[-1]
        assert int(newest.name.split(".")[1], 16) == last
        copy = zklib.ZkServer(kz, tmp_path / f"copy{round_}")
        copy.version_2.mkdir(parents=True)
        shutil.copy(newest, copy.version_2)
        copy.start()
        assert contents(copy.address) == contents(server.address)
        copy.stop()
    server.stop()


def test_data_directory_in_use_is_rejected(kz, tmp_path):
    server = zklib.ZkServer(kz, tmp_path / "a").start()
    other = zklib.ZkServer(kz, tmp_path / "b", data=server.data)
    assert other.launch().process.wait_for_exit() == 3
    assert "is in use by another server" in other.process.output()
    server.stop()


def test_port_in_use_is_reported(kz, tmp_path):
    server = zklib.ZkServer(kz, tmp_path / "a").start()
    other = zklib.ZkServer(kz, tmp_path / "b")
    other.config.write_text(other.config.read_text().replace(str(other.port), str(server.port)))
    assert other.launch().process.wait_for_exit() == 1
    assert f"Cannot listen on 0.0.0.0:{server.port}: address already in use" in other.process.output()
    server.stop()


def test_separate_log_directory_and_swapped_directories(kz, tmp_path):
    server = zklib.ZkServer(kz, tmp_path, f"dataLogDir={tmp_path}/txn\n").start()
    c = filled(server, 1)
    c.stop()
    before = contents(server.address)
    server.restart()
    assert contents(server.address) == before
    server.stop()
    assert not list(server.version_2.glob("log.*")) and list((tmp_path / "txn/version-2").glob("log.*"))
    swapped = zklib.ZkServer(kz, tmp_path / "s", f"dataLogDir={server.data}\n", data=tmp_path / "txn")
    assert swapped.launch().process.wait_for_exit() == 1
    assert "Check if dataLogDir and dataDir configuration is correct" in swapped.process.output()


# ---- Apache ZooKeeper ----

# Log messages of either server that indicate corrupt or inconsistent data.
BAD = re.compile(
    r"digests? .*not match|is not covering the snapshot digest|problem reading snap|CRC|Unable to load database|"
    r"\(highestZxid\)|are missing before byte",
    re.I,
)


def apache(tmp_path, data, extra=""):
    """Takes a snapshot only when it starts. One that Apache takes in the middle of a transaction has a wrong digest,
    about which both servers warn. tests/interop/test_zookeeper_fuzzy_snapshots.py covers snapshots under load."""
    settings = SETTINGS.replace("snapCount=60\nautopurge.purgeInterval=1\n", "")
    assert "snapCount" not in settings
    return kzlib.ApacheZooKeeper(tmp_path, data=data, extra=settings + extra).wait_ready()


@pytest.mark.jvm
@pytest.mark.parametrize(
    "how, compression",
    [(signal.SIGTERM, "none"), (signal.SIGKILL, "none"), (signal.SIGKILL, "gz"), (signal.SIGTERM, "snappy")],
)
def test_data_directory_alternates_between_kz_and_apache(kz, tmp_path, how, compression):
    extra = f"snapshot.compression.method={compression}\n" if compression != "none" else ""
    server = zklib.ZkServer(kz, tmp_path / "kz", SETTINGS + extra).start()
    held = filled(server, 1)
    before = contents(server.address)
    assert before["/w1/ephemeral"][2][7] == held.client_id[0]
    if how == signal.SIGKILL:
        server.kill()
    else:
        server.stop()
    held.stop()
    held.close()

    theirs = apache(tmp_path / "apache1", server.data, extra)
    assert contents(theirs.address) == before
    c = filled(theirs, 2)
    between = contents(theirs.address)
    theirs.stop(signal.SIGKILL if how == signal.SIGKILL else signal.SIGTERM)
    c.stop()
    c.close()
    assert not BAD.search(theirs.output()), BAD.search(theirs.output())

    server.start()
    assert contents(server.address) == between
    c = filled(server, 3)
    after = contents(server.address)
    log = server.process.output()
    server.kill() if how == signal.SIGKILL else server.stop()
    c.stop()
    c.close()
    assert not BAD.search(log), BAD.search(log)

    theirs = apache(tmp_path / "apache2", server.data, extra)
    assert contents(theirs.address) == after
    theirs.stop()
    log = theirs.output()
    assert not BAD.search(log), BAD.search(log)
    if compression != "none":
        assert {p.suffix for p in server.snapshots()} == {"." + compression}
    assert "Reading snapshot" in theirs.output()
