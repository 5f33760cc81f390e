"""Four-letter words and metrics in every server role. Compares their structure and values with Apache
ZooKeeper."""

import os
import pathlib
import re
import resource
import socket
import struct

import pytest

import kzlib
from kzlib.zookeeper import zklib
from kzlib.zookeeper.ensemble import Ensemble

WORDS = "conf cons dirs dump envi gtmk hash isro mntr ruok srvr stat wchs wchc wchp crst srst".split()


LONG = "maxSessionTimeout=600000\n"  # clients ping after a third of the timeout, and pings would change the counters


class Standalone:
    """A standalone server, kz or Apache, on its own ports."""

    def __init__(self, kz, kind, directory):
        self.kind = kind
        if kind == "kz":
            self.server = zklib.ZkServer(kz, directory, extra="tickTime=2000\n" + LONG).start()
        else:
            self.server = kzlib.ApacheZooKeeper(directory, extra=LONG).wait_ready()
        self.port = self.server.port

    def ask(self, word):
        return kzlib.four_letter(self.port, word)

    def stop(self):
        if self.kind == "kz":
            self.server.stop()
        else:
            self.server.kill()
            self.server.p.wait()


@pytest.fixture(scope="module")
def both(kz, tmp_path_factory):
    servers = {kind: Standalone(kz, kind, tmp_path_factory.mktemp(kind)) for kind in ("apache", "kz")}
    yield servers
    for s in servers.values():
        s.stop()


def mntr(text):
    """{key: value} in order."""
    lines = [line.split("\t") for line in text.splitlines()]
    assert all(len(line) == 2 for line in lines), text[:300]
    return dict(lines)


def traffic(port):
    """Sends the same requests to each server, so that the counters must be equal."""
    c = zklib.client(f"127.0.0.1:{port}", timeout=600)
    c.create("/app", b"x" * 10)
    c.create("/app/e", b"", ephemeral=True)
    c.create("/other", b"12345")
    c.get("/app", watch=lambda e: None)
    c.get_children("/app", watch=lambda e: None)
    c.exists("/nope", watch=lambda e: None)
    for i in range(300):
        c.set("/app", b"%03d" % i)
    c.create("/app/child", b"")
    c.delete("/app/child")
    t = c.transaction()
    t.create("/app/m", b"abc")
    t.set_data("/other", b"1")
    t.delete("/app/m")
    t.commit()
    c.get("/other")
    c.get_children("/")
    return c


# Metrics that depend on timing, on the process, or on threads that kz does not have. The outstanding changes also
# differ, because kz counts several changes to one znode in a multi as one.
NOT_COMPARED = re.compile(
    r"zk_(version|.*_latency|.*latency|uptime|.*_file_descriptor_count|.*time.*|.*queue.*|packets_(sent|received)|"
    r"bytes_received_count|"
    r".*_batch_size|outstanding_changes_.*|prep_processor_request_queued|response_packet_.*|sync_processor_.*|"
    r"connection_drop_count|"
    r"max_client_response_size|approximate_data_size)$"
)


@pytest.mark.jvm
def test_idle_and_after_traffic(both):
    lines = {kind: mntr(s.ask("mntr")) for kind, s in both.items()}
    assert list(lines["kz"]) == list(lines["apache"])
    assert len(lines["kz"]) == 494
    # Integers must stay integers, and averages must have a decimal point.
    for key, value in lines["apache"].items():
        if key not in ("zk_version", "zk_server_state"):
            assert ("." in value) == ("." in lines["kz"][key]), key
    clients = []
    try:
        for s in both.values():
            assert s.ask("srst") == "Server stats reset.\n"
            clients.append(traffic(s.port))
        lines = {kind: mntr(s.ask("mntr")) for kind, s in both.items()}
        assert list(lines["kz"]) == list(lines["apache"])
        different = {
            k: (v, lines["kz"][k])
            for k, v in lines["apache"].items()
            if not NOT_COMPARED.match(k) and v != lines["kz"][k]
        }
        assert different == {}
        ours = lines["kz"]
        assert int(ours["zk_cnt_updatelatency"]) > 300 and int(ours["zk_cnt_readlatency"]) >= 5
        assert int(ours["zk_cnt_fsynctime"]) > 0 and int(ours["zk_sync_processor_request_queued"]) > 300
        assert int(ours["zk_bytes_received_count"]) == int(lines["apache"]["zk_bytes_received_count"])
        compare_words(both)
    finally:
        for c in clients:
            c.stop()
            c.close()


def normalized(text, sessions):
    """Masks the values that differ between any two servers: ports, times, ids, directories and sizes on disk."""
    for i, sid in enumerate(sessions):
        text = text.replace(sid, f"SESSION{i}")
    text = re.sub(r"127\.0\.0\.1:\d+", "ADDRESS", text)
    # Java keeps empty buckets until they would expire.
    text = re.sub(r"(?m)^0 expire at .*\n", "", text)
    text = re.sub(r"Sets \(\d+\)", "Sets (N)", text)
    text = re.sub(r"expire at .*:", "expire at DATE:", text)
    text = re.sub(r"(est|lresp|llat|minlat|avglat|maxlat)=\d+", r"\1=N", text)
    text = re.sub(r"(?m)^(Latency min/avg/max|Zookeeper version|Sent|Received): .*$", r"\1: N", text)
    text = re.sub(r"(?m)^(clientPort|dataDir|dataLogDir|dataDirSize|dataLogSize)=.*$", r"\1=N", text)
    return re.sub(r"(?m)^(datadir_size|logdir_size): \d+$", r"\1: N", text)


@pytest.mark.skipif(bool(os.environ.get("KZ_SANITIZER")), reason="sanitizers do not run under ulimit -v")
def test_dirs_works_when_no_thread_can_be_started(kz, tmp_path):
    server = zklib.ZkServer(kz, tmp_path).start()
    try:
        # This leaves no room for a thread's stack. A limit on threads would not apply to root.
        pages = int(pathlib.Path(f"/proc/{server.process.pid}/statm").read_text().split()[0])
        limit = pages * resource.getpagesize() + (512 << 10)
        resource.prlimit(server.process.pid, resource.RLIMIT_AS, (limit, limit))
        assert re.search(r"datadir_size: [1-9]", kzlib.four_letter(server.port, "dirs"))
    finally:
        server.kill()


def session_ids(cons):
    return re.findall(r"sid=(0x[0-9a-f]+)", cons)


def compare_words(both):
    ids = {kind: session_ids(s.ask("cons")) for kind, s in both.items()}
    assert {len(i) for i in ids.values()} == {1}
    for word in [
        "conf",
        "cons",
        "dirs",
        "dump",
        "gtmk",
        "hash",
        "isro",
        "ruok",
        "srvr",
        "stat",
        "wchs",
        "wchc",
        "wchp",
        "crst",
    ]:
        texts = {kind: normalized(s.ask(word), ids[kind]) for kind, s in both.items()}
        if word == "hash":
            # The digests include creation times, so compare only the zxids.
            texts = {kind: re.sub(r"(?m): -?\d+$", ": N", t) for kind, t in texts.items()}
            assert texts["kz"].count("\n") == 2
        if word in ("cons", "stat"):
            # The order comes from a hash set, and pings arrive at arbitrary times.
            texts = {k: sorted(re.sub(r"(recved|sent|lop|lcxid)=\w+", "", t).splitlines()) for k, t in texts.items()}
        assert texts["kz"] == texts["apache"], word
    envi = {kind: [line.split("=")[0] for line in s.ask("envi").splitlines()] for kind, s in both.items()}
    assert envi["kz"] == envi["apache"]
    digests = both["kz"].ask("hash")
    assert re.fullmatch(r"([0-9a-f]+: -?\d+\n)+", digests)


@pytest.mark.jvm
def test_the_trace_mask_is_kept(both):
    for s in both.values():
        assert s.ask("gtmk") == "306"
        for mask in (17, 10, 0x20, 306):  # 10 and 32 are whitespace characters
            with socket.create_connection(("127.0.0.1", s.port), timeout=kzlib.LIMIT) as c:
                c.sendall(b"stmk" + struct.pack(">q", mask))
                assert c.recv(100) == str(mask).encode()
            assert s.ask("gtmk") == str(mask)
        assert s.ask("stmk") == ""  # without a mask, the connection is closed


@pytest.mark.jvm
def test_fragmented_and_unknown_words(both):
    for s in both.values():
        with socket.create_connection(("127.0.0.1", s.port), timeout=kzlib.LIMIT) as c:
            for letter in b"ruok":
                c.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                c.sendall(bytes([letter]))
            assert c.recv(100) == b"imok"
            assert c.recv(100) == b""
        with socket.create_connection(("127.0.0.1", s.port), timeout=kzlib.LIMIT) as c:
            c.sendall(b"ruok\r\n")
            assert c.recv(100) == b"imok"
        for word in ("abcd", "ruoK", "kill"):
            with socket.create_connection(("127.0.0.1", s.port), timeout=kzlib.LIMIT) as c:
                c.sendall(word.encode() + b"\n")
                try:
                    assert c.recv(100) == b"", word
                except ConnectionResetError:
                    pass


def test_whitelist(kz, tmp_path):
    s = zklib.ZkServer(kz, tmp_path, extra="4lw.commands.whitelist= ruok , mntr,\n").launch()
    try:
        kzlib.wait_for("ruok", lambda: kzlib.four_letter(s.port, "ruok") == "imok")
        assert kzlib.four_letter(s.port, "srvr").startswith("Zookeeper version: 3.9.4")
        assert kzlib.four_letter(s.port, "mntr").startswith("zk_version\t")
        for word in set(WORDS) - {"ruok", "srvr", "mntr"}:
            assert kzlib.four_letter(s.port, word) == f"{word} is not executed because it is not in the whitelist.\n"
        assert kzlib.four_letter(s.port, "nope") == ""
    finally:
        s.stop()


def values_for(keys, lines):
    return {k: v for k, v in lines.items() if k in keys}


def dump_with_sessions(port, count):
    """Apache's dump is not atomic. It omits a session that a learner's ping moves to a new expiry bucket meanwhile."""

    def complete_dump():
        text = kzlib.four_letter(port, "dump")
        return len(re.findall(r"(?m)^\t0x[0-9a-f]+$", text)) == count and text

    return kzlib.wait_for(f"a dump with {count} sessions", complete_dump)


@pytest.mark.jvm
def test_in_an_ensemble(kz, tmp_path):
    """Compares the leader, a follower, an observer and a member without a leader with their Apache counterparts."""
    found = {}
    for kind in ("apache", "kz"):
        with Ensemble(kz, tmp_path / kind, {n: kind for n in (1, 2, 3, 4)}, observers=(4,), tick_ms=1000) as e:
            e.start(1)
            kzlib.wait_for("server 1 to respond", lambda: kzlib.four_letter(e[1].port, "ruok") == "imok")
            found[kind, "alone"] = {w: kzlib.four_letter(e[1].port, w) for w in WORDS if w != "envi"}
            e.start(2)
            assert e.wait_serving() == 2
            e.start(3, 4)
            kzlib.wait_for(
                "all servers to serve",
                lambda: set(e.modes().values()) == {"leader", "follower", "observer"} and len(e.modes()) == 4,
            )
            lines = {
                role: mntr(kzlib.four_letter(e[n].port, "mntr"))
                for role, n in (("leader", 2), ("follower", 1), ("observer", 4))
            }
            kzlib.wait_for(
                "three learners to sync",
                lambda: (
                    mntr(kzlib.four_letter(e[2].port, "mntr"))["zk_synced_observers"] == "1"
                    and mntr(kzlib.four_letter(e[2].port, "mntr"))["zk_synced_followers"] == "2"
                ),
            )
            for m in e.members.values():
                assert kzlib.four_letter(m.port, "srst") == "Server stats reset.\n"
            clients = {n: zklib.client(e[n].address) for n in (1, 2, 4)}
            for n, c in clients.items():
                c.create(f"/x{n}", b"")
                c.create(f"/e{n}", b"", ephemeral=True)
                c.sync("/")
                c.get(f"/x{n}", watch=lambda _: None)
            e.wait_equal()
            ids = {n: f"{c.client_id[0]:x}" for n, c in clients.items()}
            for role, n in (("leader", 2), ("follower", 1), ("observer", 4)):
                found[kind, role] = {w: kzlib.four_letter(e[n].port, w) for w in WORDS if w not in ("srst", "crst")}
                if (kind, role) == ("apache", "leader"):
                    found[kind, role]["dump"] = dump_with_sessions(e[n].port, len(clients))
                for i, (_, sid) in enumerate(sorted(ids.items())):
                    found[kind, role] = {w: t.replace("0x" + sid, f"SESSION{i}") for w, t in found[kind, role].items()}
                found[kind, role]["idle"] = lines[role]
            found[kind, "ports"] = (e[2].config.read_text(), e[1].port)
            for c in clients.values():
                c.stop()
                c.close()
    assert found["kz", "alone"] == found["apache", "alone"]
    for role in ("leader", "follower", "observer"):
        ours, theirs = found["kz", role], found["apache", role]
        # Some metrics exist only after the member has seen a certain learner or namespace, which depends on timing.
        keys = [
            k for k in theirs["idle"] if "learner_handler" not in k and "ack_latency" not in k.split("quorum_ack")[0]
        ]
        assert [k for k in ours["idle"] if k in keys] == keys, role
        assert ours["idle"]["zk_peer_state"] == theirs["idle"]["zk_peer_state"]
        a, b = mntr(ours["mntr"]), mntr(theirs["mntr"])
        assert [k for k in a if k in b] == [k for k in b if k in a]
        missing = {k for k in set(b) - set(a) if not re.search(r"_\d_ack_latency", k)}
        assert missing == set(), (role, missing)
        equal = {
            "zk_server_state", "zk_peer_state", "zk_observer_master_id", "zk_ephemerals_count", "zk_znode_count",
            "zk_global_sessions", "zk_local_sessions", "zk_watch_count", "zk_learners", "zk_synced_followers",
            "zk_synced_observers", "zk_pending_syncs", "zk_synced_non_voting_followers", "zk_quorum_size",
            "zk_proposal_count", "zk_commit_count", "zk_connection_request_count", "zk_learner_proposal_received_count",
            "zk_learner_commit_received_count", "zk_outstanding_changes_queued", "zk_outstanding_changes_removed",
            "zk_sync_processor_request_queued", "zk_cnt_updatelatency", "zk_cnt_proposal_latency",
            "zk_cnt_commit_propagation_latency", "zk_cnt_propagation_latency", "zk_cnt_quorum_ack_latency",
            "zk_sum_x1_write_per_namespace", "zk_sum_x2_read_per_namespace", "zk_min_proposal_size",
            "zk_last_proposal_size", "zk_max_proposal_size", "zk_cnt_proposal_ack_creation_latency",
        }  # fmt: skip
        assert values_for(equal, a) == values_for(equal, b), role
        if role == "leader":
            # A member's ack latency metric appears with its first ack. The leader's own ack may or may not precede the
            # quorum.
            assert int(a["zk_leader_uptime"]) > 0 and {"1", "2", "3"} >= {
                k[7] for k in a if re.match(r"zk_cnt_\d_ack_latency", k)
            }
            assert ours["idle"]["zk_cnt_election_time"] == "1" and ours["idle"]["zk_cnt_leader_unavailable_time"] == "1"
        for word in ("dump", "wchs", "wchc", "wchp", "gtmk", "isro"):
            texts = [sorted(normalized(t[word], []).splitlines()) for t in (ours, theirs)]
            if word == "dump":
                # Java keeps empty buckets of connections for a while.
                texts = [
                    [line for line in t if not re.match(r"0 expire|Connections Sets|\d+ expire", line)] for t in texts
                ]
            assert texts[0] == texts[1], (role, word)
        assert re.sub(r"=.*|\d+", "", ours["conf"]) == re.sub(r"=.*|\d+", "", theirs["conf"]), role
        assert ours["conf"].endswith("\nversion=0") == theirs["conf"].endswith("\nversion=0")
        shape = [
            re.sub(r"[\d./]+|0x[0-9a-f]+", "N", re.sub(r"(?m)^Zookeeper version.*$", "", t["srvr"]))
            for t in (ours, theirs)
        ]
        assert shape[0] == shape[1], role


@pytest.mark.jvm
def test_in_read_only_mode(kz, tmp_path):
    """One member without a quorum."""
    found = {}
    for kind in ("apache", "kz"):
        with Ensemble(
            kz,
            tmp_path / kind,
            {1: kind, 2: kind},
            extra="readonlymode.enabled=true\n",
            jvm=["-Dreadonlymode.enabled=true"],
        ) as e:
            e.start(1)
            kzlib.wait_for("read-only mode", lambda: kzlib.four_letter(e[1].port, "isro") == "ro")
            found[kind] = {
                w: normalized(kzlib.four_letter(e[1].port, w), []) for w in ("srvr", "conf", "dump", "wchs", "mntr")
            }
    ours, theirs = found["kz"], found["apache"]
    keys = [{k for k in mntr(t["mntr"]) if "_per_namespace" not in k} for t in (ours, theirs)]
    assert keys[0] == keys[1]
    shape = [
        re.sub(
            r"(?m)=.*$|\d+|^Zookeeper version.*$|^.* expire at .*\n",
            "",
            "".join(t[w] for w in ("srvr", "conf", "dump", "wchs")),
        )
        for t in (ours, theirs)
    ]
    assert shape[0] == shape[1]


@pytest.mark.parametrize("word", ["dump", "wchc", "wchp", "wchs"])
def test_a_development_cluster_allows_no_word_that_lists_znodes(dev, word):
    assert kzlib.four_letter(dev.zk_port, word) == f"{word} is not executed because it is not in the whitelist.\n"
    assert "Mode: standalone" in kzlib.four_letter(dev.zk_port, "stat")
