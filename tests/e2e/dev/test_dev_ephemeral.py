"""The contract of `kz dev --ephemeral`, which the helpers of all languages rely on."""

import contextlib
import json
import os
import pathlib
import select
import subprocess

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.tools import console


@pytest.fixture
def temporary(tmp_path, monkeypatch):
    """An empty $TMPDIR."""
    (tmp_path / "tmp").mkdir()
    monkeypatch.setenv("TMPDIR", str(tmp_path / "tmp"))
    return tmp_path / "tmp"


@contextlib.contextmanager
def ephemeral(kz, *options, stdin=subprocess.PIPE, cwd=None, wrapper=()):
    argv = [*wrapper, kz, "dev", "--ephemeral", *options]
    with subprocess.Popen(argv, stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.PIPE, cwd=cwd) as process:
        try:
            yield process
        finally:
            process.kill()


def ready_line(process):
    assert select.select([process.stdout], [], [], kzlib.LIMIT)[0]
    return json.loads(process.stdout.readline() or pytest.fail(process.stderr.read().decode()))


def topics_of(cluster):
    with contextlib.closing(kafkawire.Connection(int(cluster["bootstrap_servers"].rpartition(":")[2]))) as c:
        return {t["Name"]: t["Partitions"] for t in c.ask("Metadata", 1, Topics=None)["Topics"]}


@pytest.mark.parametrize("end", ["closed pipe", "SIGTERM", "killed parent"])
def test_it_prints_one_line_and_leaves_nothing(kz, temporary, end):
    options = ["--brokers", "2", "--topic", "t:3", "--override", "default.replication.factor=1"]
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE) as parent:
        with ephemeral(kz, *options, stdin=parent.stdout) as process:
            cluster = ready_line(process)
            assert [(p["LeaderId"] >= 0, len(p["ReplicaNodes"])) for p in topics_of(cluster)["t"]] == [(True, 1)] * 3
            assert console.Api(cluster["api_url"]).get("/api/dev/status").items() <= cluster.items()
            assert [pathlib.Path(cluster["data_dir"])] == list(temporary.iterdir())
            assert os.path.exists(cluster["log_file"]) and cluster["console_url"] is None
            kzlib.run(kz, "dev", "pause", 1, "--data-dir", cluster["data_dir"], check=0)

            {"closed pipe": parent.stdin.close, "SIGTERM": process.terminate, "killed parent": parent.kill}[end]()
            assert process.communicate(timeout=kzlib.LIMIT) == (b"", b"")
            assert process.returncode == 0
    assert list(temporary.iterdir()) == []


def test_a_pipe_that_closes_during_the_start_leaves_nothing(kz, temporary):
    done = kzlib.run(kz, "dev", "--ephemeral", "--topic", "t")  # its status depends on how far it got
    assert "ephemeral" not in done.stderr
    assert list(temporary.iterdir()) == []


@pytest.mark.parametrize(
    "options, stdin, message",
    [
        ("--topic t:1:2", subprocess.PIPE, "cannot create the topic t"),
        ("--override num.partitions=many", subprocess.PIPE, "num.partitions"),
        ("--override num.partitions", subprocess.PIPE, "expected KEY=VALUE"),
        ("--override num.partition=3", subprocess.PIPE, "is not a known key; did you mean num.partitions?"),
        ("--data-dir kept", subprocess.PIPE, "cannot be combined with --data-dir"),
        ("", subprocess.DEVNULL, "give it a pipe"),
    ],
)
def test_a_failed_start_prints_only_the_reason(kz, temporary, options, stdin, message):
    with ephemeral(kz, *options.split(), stdin=stdin, cwd=temporary) as process:
        assert process.wait(kzlib.LIMIT) == 1
        assert process.stdout.read() == b""
        assert message in process.stderr.read().decode()
    assert list(temporary.iterdir()) == []


def test_a_failed_start_leaves_no_late_log_line(kz, temporary):
    """strace delays each write, so that the log is behind when the servers have stopped."""
    kzlib.require("strace")
    slow = ["strace", "-f", "-o/dev/null", "-einject=write:delay_enter=30ms", "-einject=/unlink|rmdir:delay_exit=30ms"]
    with ephemeral(kz, "--topic", "t:1:2", wrapper=slow) as process:
        process.wait(kzlib.LIMIT)
        assert b"cannot create the topic t" in process.stderr.read()
    assert list(temporary.iterdir()) == []


@pytest.mark.parametrize("toml", ["[broken", '[dev]\nbrokers = 2\ntopic = "other"\nsecure = true\ndata-dir = "kept"\n'])
def test_it_reads_no_kz_toml(kz, temporary, tmp_path, monkeypatch, toml):
    (tmp_path / "kz.toml").write_text(toml)
    monkeypatch.setenv("KZ_CONFIG", str(tmp_path / "kz.toml"))
    with ephemeral(kz, cwd=tmp_path) as process:
        cluster = ready_line(process)
        assert (len(cluster["servers"]), cluster["security"], topics_of(cluster)) == (2, None, {})
