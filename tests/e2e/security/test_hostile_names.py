"""Client-controlled names and data cannot send escape sequences to the operator's terminal or break JSON or the metrics
endpoint."""

import contextlib
import http.client
import json
import os
import pty
import re
import subprocess

import pytest
from prometheus_client.parser import text_string_to_metric_families

import kzlib
from kzlib.kafka import kafkawire
from kzlib.tools.terminal import Terminal
from kzlib.zookeeper import zklib, zkwire

HOSTILE = b"evil\x1b]0;title\x07\x1b[31m\xc2\x9b2J\x7f\rx\xff"
GROUPS = [HOSTILE, HOSTILE[:-1] + b"\xfe"]


def assert_harmless(data):
    text = data.decode()  # fails unless it is UTF-8
    assert "evil" in text, text
    assert not re.search(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]", re.sub(r"\r+\n", "\n", text)), text[:2000]


def http_get(port, path):
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=kzlib.LIMIT)) as c:
        c.request("GET", path)
        return c.getresponse().read()


def on_terminal(*argv):
    """The bytes that a command writes to a terminal, without kz's own colors."""
    ours, theirs = pty.openpty()
    process = subprocess.Popen(
        [str(a) for a in argv],
        stdin=subprocess.DEVNULL,
        stdout=theirs,
        stderr=theirs,
        env={**os.environ, "NO_COLOR": "1"},
    )
    os.close(theirs)
    data = b""
    with contextlib.suppress(OSError):
        while chunk := os.read(ours, 65536):
            data += chunk
    os.close(ours)
    process.wait(kzlib.LIMIT)
    return data


@pytest.fixture(scope="module")
def server(kz, tmp_path_factory):
    port = kzlib.free_port()
    dev = kzlib.Dev(kz, tmp_path_factory.mktemp("hostile"), ["--verbose"], f"kz.metrics.port={port}\n").start()
    dev.metrics_port = port
    dev.create_topic("t")
    with contextlib.closing(kafkawire.Connection(dev.port)) as c:
        records = kafkawire.batch((None, HOSTILE, -1))
        c.ask(
            "Produce",
            7,
            Acks=-1,
            TimeoutMs=60000,
            TopicData=[dict(Name="t", PartitionData=[dict(Index=0, Records=records)])],
        )
        kzlib.wait_for("the coordinator", lambda: c.ask("FindCoordinator", 1, Key="g")["ErrorCode"] == 0)
        for group in GROUPS:
            commit = dict(GroupId=group, Topics=[dict(Name="t", Partitions=[dict(CommittedOffset=0)])])
            kzlib.wait_for(
                "the commit", lambda: c.ask("OffsetCommit", 3, **commit)["Topics"][0]["Partitions"][0]["ErrorCode"] == 0
            )
    client = zklib.client(dev.zookeeper)
    client.create("/data", HOSTILE)
    client.stop()
    yield dev
    dev.stop()


@pytest.mark.parametrize(
    "line",
    [
        "status {at}",
        "lag {at}",
        "lag {at} -o json",
        "groups {at} --list",
        "consumer-groups {at} --list",
        "kafka-consumer-groups.sh {at} --list",
        "consumer-groups {at} --describe --all-groups",
        "consumer-groups {at} --describe --all-groups --state",
        "console-consumer {at} --topic t --partition 0 --offset 0 --max-messages 1",
        "dump-log --print-data-log --files {segment}",
        "zk-cli -server {zk} get /data",
        "zk-txn-log-toolkit {txn_log}",
    ],
)
def test_tools_escape_on_a_terminal(server, line):
    words = line.format(
        at=f"--bootstrap-server {server.bootstrap}",
        zk=server.zookeeper,
        segment=next(server.data.rglob("t-0/*.log")),
        txn_log=next(server.data.rglob("version-2/log.*")),
    )
    assert_harmless(on_terminal(server.kz, *words.split()))


def test_watch_escapes_and_keeps_its_own_sequences(server, tmp_path):
    terminal = Terminal(
        [server.kz, "consumer-groups", "--bootstrap-server", server.bootstrap, "--describe", "--all-groups", "--watch"],
        tmp_path,
    )
    kzlib.wait_for("a screen", lambda: terminal.read() and "\x1b[J" in terminal.text)
    terminal.type("\x03")
    terminal.end()
    assert "evil" in terminal.text and "\x1b]" not in terminal.text and "\x1b[31m\x9b" not in terminal.text


def test_pipes_get_the_exact_bytes(server):
    listed = subprocess.run(
        [server.kz, "consumer-groups", "--bootstrap-server", server.bootstrap, "--list"], capture_output=True
    ).stdout
    assert HOSTILE + b"\n" in listed


def test_completion_offers_no_hostile_name(server):
    with contextlib.closing(kafkawire.Connection(server.port)) as c:
        commit = dict(GroupId="evil-looking", Topics=[dict(Name="t", Partitions=[dict(CommittedOffset=1)])])
        kzlib.wait_for(
            "the commit", lambda: c.ask("OffsetCommit", 3, **commit)["Topics"][0]["Partitions"][0]["ErrorCode"] == 0
        )
    words = [
        server.kz,
        "help",
        "--candidates",
        "consumer-groups",
        "--bootstrap-server",
        server.bootstrap,
        "--group",
        "e",
    ]
    assert kzlib.wait_for("candidates", lambda: kzlib.run(*words).stdout) == "evil-looking\n"


@pytest.mark.parametrize(
    "line",
    [
        "lag -o json",
        "status -o json",
        "groups --list -o json",
        "consumer-groups --describe --all-groups -o json",
        "lag -o yaml",
    ],
)
def test_structured_output_is_utf8(server, line):
    text = subprocess.run(
        [server.kz, *line.split(), "--bootstrap-server", server.bootstrap], capture_output=True
    ).stdout.decode()
    assert "evil" in text and (line.endswith("yaml") or json.loads(text))


def test_server_log_is_escaped(server):
    with contextlib.closing(kafkawire.Connection(server.port)) as c:
        c.ask(
            "JoinGroup",
            0,
            GroupId=b"log" + HOSTILE,
            SessionTimeoutMs=6000,
            ProtocolType="consumer",
            Protocols=[dict(Name="range")],
        )
    kzlib.wait_for("the line", lambda: "logevil" in server.log())
    assert_harmless(server.process.log.read_bytes())


def test_broker_metrics_keep_groups_apart(server):
    page = http_get(server.metrics_port, "/metrics")
    assert_harmless(page)
    groups = [
        s.labels["consumergroup"]
        for family in text_string_to_metric_families(page.decode())
        for s in family.samples
        if s.name == "kafka_consumergroup_current_offset" and "title" in s.labels["consumergroup"]
    ]
    assert len(set(groups)) == len(GROUPS)


def test_zookeeper_http_endpoints_and_four_letter_words_are_escaped(kz, tmp_path):
    admin, metrics = kzlib.free_port(), kzlib.free_port()
    zookeeper = zklib.ZkServer(
        kz,
        tmp_path,
        f"admin.enableServer=true\nadmin.serverPort={admin}\nmetricsProvider.httpPort={metrics}\n"
        "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\n",
    ).start()
    try:
        with contextlib.closing(zkwire.ZkConnection(zookeeper.port)) as c:
            c.call("exists", zkwire.buf(b"/" + HOSTILE + b"/child") + b"\1")
            for command in ("watches", "watches_by_path"):
                page = http_get(admin, f"/commands/{command}")
                assert_harmless(page)
                json.loads(page)
            c.call("exists", zkwire.buf("/a\n\t0xforged") + b"\1")
            for word in ("wchc", "wchp"):
                text = kzlib.four_letter(zookeeper.port, word)
                assert_harmless(text.encode())
                assert r"/a\u000a\u00090xforged" in text
            for page in (
                http_get(metrics, "/metrics"),
                http_get(admin, "/commands/monitor"),
                kzlib.four_letter(zookeeper.port, "mntr").encode(),
            ):
                assert_harmless(b"evil" + page)
            # The server's own log has entries of several lines, so it indents what follows a line break.
            c.auth("x\r\n2026 INFO forged", "")
            kzlib.wait_for("the rejection to be logged", lambda: "INFO forged" in zookeeper.process.output())
            assert "scheme: x?\n\t2026 INFO forged" in zookeeper.process.output()
    finally:
        zookeeper.stop()
