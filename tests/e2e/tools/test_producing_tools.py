"""What goes into a producing tool is stored, or the tool says what is missing and exits with a nonzero status."""

import kzlib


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
