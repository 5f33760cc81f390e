"""Standard streams that are non-blocking or on a full disk, and scripts for zk-cli as editors save them."""

import contextlib
import fcntl
import json
import os
import pathlib
import subprocess

import pytest

import kzlib


def wait_until_blocked(process):
    """Returns when the main thread waits in poll(), which it does only for a standard stream, or has exited."""
    wchan = pathlib.Path(f"/proc/{process.pid}/wchan")
    kzlib.wait_for("the tool to wait", lambda: process.poll() is not None or "poll" in wchan.read_text())


def through_full_pipe(argv, stream):
    """Returns the exit status, and what the command writes to a non-blocking pipe that is full at first."""
    reader, writer = os.pipe()
    os.set_blocking(writer, False)
    filled = os.write(writer, bytes(fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 4096)))
    with subprocess.Popen(argv, stdin=subprocess.DEVNULL, **{stream: writer}) as process, open(reader, "rb") as pipe:
        os.close(writer)
        wait_until_blocked(process)
        text = pipe.read()[filled:].decode()
    return process.returncode, text


def test_records_pass_a_non_blocking_pipe(kz, dev, topic):
    dev.create_topic(topic)
    records = "".join(f"{n:099}\n" for n in range(2000))
    dev.tool("produce", topic, input=records, check=0)
    assert through_full_pipe([kz, "consume", topic, "-b", dev.bootstrap], "stdout") == (0, records)


@pytest.mark.parametrize(
    "words, stream", [("help --markdown", "stdout"), ("", "stderr"), ("topics --nosuch", "stderr")]
)
def test_the_c_streams_pass_a_non_blocking_pipe(kz, words, stream):
    plain = kzlib.run(kz, *words.split())
    assert through_full_pipe([kz, *words.split()], stream) == (plain.returncode, getattr(plain, stream))


@contextlib.contextmanager
def with_non_blocking_input(argv):
    reader, writer = os.pipe()
    os.set_blocking(reader, False)
    with subprocess.Popen(argv, stdin=reader, stdout=subprocess.PIPE, text=True) as process, open(writer, "w") as pipe:
        os.close(reader)
        yield process, pipe


def test_zk_cli_waits_for_a_non_blocking_input(kz, dev):
    with with_non_blocking_input([kz, "zookeeper-shell", dev.zookeeper]) as (process, pipe):
        wait_until_blocked(process)
        pipe.write("ls /brokers/ids\n")
        pipe.close()
        assert "[0]\n" in process.stdout.read()


def test_a_question_waits_for_a_non_blocking_input(kz, dev):
    acl = ["acls", "--authorizer-properties", f"zookeeper.connect={dev.zookeeper}", "--topic", "asked"]
    kzlib.run(kz, *acl, "--add", "--allow-principal", "User:ann", check=0)
    with with_non_blocking_input([kz, *acl, "--remove"]) as (process, pipe):
        wait_until_blocked(process)
        pipe.write("y\r\n")
        pipe.close()
        process.stdout.read()
    assert process.returncode == 0 and "User:ann" not in kzlib.run(kz, *acl, "--list", check=0).stdout


def test_an_ephemeral_cluster_outlives_an_empty_non_blocking_input(kz):
    with with_non_blocking_input([kz, "dev", "--ephemeral"]) as (process, _):
        directory = json.loads(process.stdout.readline())["data_dir"]
        assert "running" in kzlib.run(kz, "dev", "status", "--data-dir", directory, check=0).stdout


@pytest.mark.parametrize(
    "words",
    [
        "zk-cli -server {zookeeper} get /controller",
        "zookeeper-shell {zookeeper}",
        "context list",
        "kafka-server-start --version",
        "zk-cleanup --help",
        "status -b {bootstrap}",
    ],
)
def test_a_full_disk_is_reported_once(kz, dev, words):
    words = words.format(zookeeper=dev.zookeeper, bootstrap=dev.bootstrap).split()
    done = kzlib.run("sh", "-c", '"$@" > /dev/full', "sh", kz, *words, check=1)
    assert done.stderr.count("kz: cannot write to standard output: No space left on device\n") == 1


SCRIPT = "create {0} one\nset {0} 'two words'\nget {0}\n"


@pytest.mark.parametrize(
    "saved",
    [
        pytest.param(lambda text: "\ufeff" + text, id="byte order mark"),
        pytest.param(lambda text: text.replace("\n", "\r\n") + "\r\n", id="CRLF"),
        pytest.param(lambda text: text.replace("\n", "\r"), id="CR"),
        pytest.param(str.rstrip, id="no final newline"),
    ],
)
def test_a_script_as_editors_save_it(kz, dev, tmp_path, saved):
    path = "/" + tmp_path.name
    done = kzlib.run(kz, "zookeeper-shell", dev.zookeeper, input=saved(SCRIPT.format(path)), check=0)
    assert "two words" in done.stdout.split("\n") and done.stderr == f"Created {path}\n"


def test_zk_cli_refuses_an_endless_line(kz, dev):
    script = '{ echo "create /before"; cat /dev/zero; } | "$0" zookeeper-shell "$1"'
    assert kzlib.run("sh", "-c", script, kz, dev.zookeeper, check=1).stderr == (
        "Created /before\n"
        "kz zk-cli: line 2 of standard input is longer than 8388608 bytes; only the commands before it were run\n"
    )
