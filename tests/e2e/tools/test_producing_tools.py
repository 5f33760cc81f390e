"""What goes into a producing tool is stored, or the tool says what is missing and exits with a nonzero status."""

import signal
import subprocess

import pytest

import kzlib
from kzlib.process import long_timeout_options


def stored(dev, topic):
    """Returns the sum of the end offsets."""
    return sum(int(line.split(":")[2]) for line in dev.tool("get-offsets", "--topic", topic, check=0).stdout.split())


@pytest.mark.slow
def test_acks_0_sends_the_end_of_the_input(dev, topic):
    dev.create_topic(topic, 1)
    lines = ("x" * 100 + "\n") * 300_000
    dev.tool("console-producer", "--topic", topic, "--request-required-acks", 0, input=lines, check=0)
    kzlib.wait_for("all records", lambda: stored(dev, topic) == 300_000)


def test_a_fenced_perf_producer_fails(dev, topic, tmp_path):
    dev.create_topic(topic, 1)
    load = [
        dev.kz, "kafka-producer-perf-test.sh", "--topic", topic, "--record-size", 10, "--throughput", 100,
        "--transaction-duration-ms", 50_000, "--producer-props", f"bootstrap.servers={dev.bootstrap}", "--num-records",
    ]  # fmt: skip
    first = kzlib.Process([*load, 1_000_000], tmp_path / "first.log")
    try:
        kzlib.wait_for("the first record", lambda: stored(dev, topic) > 0)
        kzlib.run(*load, 1, check=0)
        assert first.p.wait(kzlib.LIMIT) == 1
        assert "stopped after 0 of 1000000 records" in first.output()
    finally:
        first.kill()


def test_produce_names_the_invalid_line_of_a_batch(dev, topic):
    dev.create_topic(topic, 1, "--config", "cleanup.policy=compact")
    lines = '{"key": "k", "value": "v"}\n' * 4 + '{"value": "v"}\n'
    error = dev.tool("produce", topic, "--input", "jsonl", input=lines, check=1).stderr
    assert "kz produce: standard input, line 5: " in error
    assert "(records stored: 0; first not stored: standard input, line 1)" in error


def test_produce_stores_nothing_after_a_rejected_record(dev, topic):
    dev.create_topic(topic, 1, "--config", "max.message.bytes=50000")
    lines = "line\n" * 10_000 + "x" * 60_000 + "\n" + "line\n" * 100_000
    error = dev.tool("produce", topic, input=lines, check=1).stderr
    assert "standard input, line 10001: " in error and "(records stored: 10000)" in error
    assert stored(dev, topic) == 10_000


def test_produce_says_that_a_later_line_was_in_flight(dev, topic):
    dev.create_topic(topic, 2, "--config", "cleanup.policy=compact")
    lines = '{"partition": 0, "value": "v"}\n{"partition": 1, "key": "k", "value": "v"}\n'
    error = dev.tool("produce", topic, "--input", "jsonl", "--keep-partitions", input=lines, check=1).stderr
    assert "line 1: " in error and "in flight, so some records up to standard input, line 2 may be stored" in error


def start_producer(dev, tool, topic):
    """Starts a tool that reads from a pipe, and waits until it has stored two lines."""
    dev.create_topic(topic, 1)
    argv = [dev.kz, tool, "--bootstrap-server", dev.bootstrap, "--topic", topic, *long_timeout_options(tool)]
    linger = ["--timeout", 0] if tool == "console-producer" else []
    p = subprocess.Popen(map(str, argv + linger), stdin=subprocess.PIPE, stderr=subprocess.PIPE, bufsize=0)
    p.stdin.write(b"one\ntwo\nthr")
    kzlib.wait_for("two records", lambda: stored(dev, topic) == 2)
    return p


@pytest.mark.parametrize(
    "tool, message",
    [
        ("produce", "interrupted after standard input, line 2 (records stored: 2)"),
        ("console-producer", "interrupted after line 2"),
    ],
    ids=["produce", "console-producer"],
)
def test_a_signal_names_the_last_line(dev, topic, tool, message):
    with start_producer(dev, tool, topic) as p:
        p.terminate()
        assert p.wait(kzlib.LIMIT) == 128 + signal.SIGTERM
        assert message in p.stderr.read().decode()
    assert stored(dev, topic) == 2


@pytest.mark.slow
def test_a_signal_ends_the_wait_for_a_stopped_broker(own_dev, topic):
    with start_producer(own_dev, "produce", topic) as p:
        kzlib.freeze(own_dev.process.pid)
        try:
            p.stdin.write(b"ee\n")
            assert b"waiting for a write" in p.stderr.readline()
            p.terminate()
            assert p.wait(kzlib.LIMIT) == 128 + signal.SIGTERM
        finally:
            own_dev.kill()
        assert "interrupted; unacknowledged records: " in p.stderr.read().decode()


def test_perf_producer_does_not_count_failed_records_as_sent(dev, topic):
    dev.create_topic(topic, 1, "--config", "max.message.bytes=100")
    args = ["--topic", topic, "--num-records", 3, "--record-size", 200, "--throughput", -1]
    assert dev.tool("producer-perf-test", *args, check=1).stdout.startswith("0 records sent, ")
