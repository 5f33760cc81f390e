"""kz consume, kz produce, and the lag in records and in time."""

import json
import time

import confluent_kafka
import pytest

import kzlib
from kzlib.scenarios import consume_produce
from kzlib.scenarios.consume_produce import read, write
from kzlib.tools.terminal import Terminal

NOON = 1714564800000  # 2024-05-01T12:00Z


@pytest.fixture(scope="module")
def numbers(dev):
    """Record i has the value n<i>, the key k<i % 5> and the partition i % 3. It was written i seconds after noon."""
    consume_produce.create(dev.kz, dev.bootstrap, "numbers", 3)
    write(
        dev.bootstrap,
        "numbers",
        [
            dict(
                partition=i % 3,
                timestamp=NOON + 1000 * i,
                key=f"k{i % 5}",
                value=f"n{i}",
                headers=[("trace", f"T-{i}")],
            )
            for i in range(300)
        ],
    )
    return "numbers"


def test_a_pipe_copies_a_topic_exactly(dev, topic):
    consume_produce.check_exact_copy(dev.kz, dev.bootstrap, topic)


def test_transactions_and_lag(dev, topic):
    consume_produce.check_transactions_and_lag(dev.kz, dev.bootstrap, topic)
    assert topic not in [
        g["group"] for g in json.loads(dev.tool("status", "-o", "json").stdout)["groups"] if g["lag"] != 0
    ]


@pytest.mark.parametrize(
    "options, expected",
    [
        ("", range(300)),
        ("--tail 4", range(296, 300)),
        ("--tail 999", range(300)),
        ("--tail 0", []),
        ("-n 2", [0, 1]),
        ("--key k1 --tail 2", [291, 296]),
        ("--key k", []),
        ("--key K1 -i -n 1", [1]),
        ("--grep ^n1.$ --tail 3", [17, 18, 19]),
        ("--grep t-299 -i", [299]),
        ("--grep n. -F", []),
        ("--grep n29. --grep k0", [290, 295]),
        ("-p 1 --offset 98", [295, 298]),
        ("-p 0 -p 2 --offset 1 --until-offset 2", [3, 5]),
        ("--since 1h", []),
        ("--since 2024-05-01T14:00:10+02:00 --until 2024-05-01T12:00:12.5", [10, 11, 12]),
        ("--until 2024-05-01T12:01Z --tail 1", [59]),
        ("--since 2024-05-01 -n 1", [0]),
    ],
)
def test_selection(dev, numbers, options, expected):
    output = dev.tool("consume", numbers, *options.split(), env={"TZ": "UTC"}, check=0).stdout  # for local times
    assert output.split() == [f"n{i}" for i in expected]


@pytest.mark.parametrize(
    "command, message",
    [
        ("consume missing", "topic 'missing' does not exist"),
        ("produce missing", "kz topics create missing"),
        ("consume missing --group g", "does not exist"),
        ("consume numbers -p 3", "has no partition 3"),
        ("consume", "the topic is missing"),
        ("consume numbers --since 2024-02-30", "invalid value '2024-02-30' for --since"),
        ("consume numbers --grep (", "invalid pattern '('"),
        ("consume numbers --group g --tail 1", "cannot be combined"),
        ("produce numbers nosuch.txt", "cannot read nosuch.txt"),
    ],
)
def test_errors(dev, numbers, command, message):
    assert message in dev.tool(*command.split(), check=1).stderr
    assert "missing" not in dev.tool("topics", "--list", check=0).stdout


def test_a_group_is_joined_only_on_request_and_resumes(dev, numbers):
    groups = dev.tool("consumer-groups", "--list", check=0).stdout
    dev.tool("consume", numbers, check=0)
    assert dev.tool("consumer-groups", "--list", check=0).stdout == groups
    first, rest, nothing = (
        dev.tool("consume", numbers, "-g", "resumed", *limit, check=0).stdout.split() for limit in (["-n", 7], [], [])
    )
    assert len(first) == 7 and sorted(first + rest) == sorted(f"n{i}" for i in range(300)) and nothing == []


def test_follow_shows_new_records_and_ends_quietly_with_its_pipe(dev, topic, tmp_path):
    dev.create_topic(topic, 2)
    dev.tool("produce", topic, input="old\nlast\n", check=0)
    pipe = kzlib.Process(
        ["bash", "-o", "pipefail", "-c", f'"$0" consume -b {dev.bootstrap} {topic} --tail 1 -f | sed -u 2q', dev.kz],
        tmp_path / "out",
    )
    try:
        kzlib.wait_for("the last record", lambda: pipe.output() == "last\n")
        dev.tool("produce", topic, input="new\n", check=0)
        assert pipe.wait_for_exit() == 0 and pipe.output() == "last\nnew\n"
    finally:
        pipe.kill()


@pytest.mark.slow
def test_follow_finds_new_partitions(dev, topic, tmp_path):
    dev.create_topic(topic)
    dev.tool("produce", topic, input="old\n", check=0)
    followers = [
        kzlib.Process(
            [dev.kz, "consume", "-b", dev.bootstrap, topic, "-f", "-n", 2, *group], tmp_path / f"out{len(group)}"
        )
        for group in ([], ["-g", topic])
    ]
    try:
        kzlib.wait_for("the old record", lambda: all(f.output() == "old\n" for f in followers))
        dev.tool("topics", "--alter", "--topic", topic, "--partitions", 2, check=0)
        kzlib.wait_for("the new partition", lambda: dev.tool("produce", topic, "-p", 1, input="new\n").returncode == 0)
        assert [(f.wait_for_exit(), f.output()) for f in followers] == [(0, "old\nnew\n")] * 2
    finally:
        for follower in followers:
            follower.kill()


def test_timestamps_out_of_order(dev, topic):
    consume_produce.create(dev.kz, dev.bootstrap, topic, 1)
    write(dev.bootstrap, topic, [dict(timestamp=NOON + ms, value=str(ms)) for ms in (-2, 1, -1, 2)])
    assert dev.tool("consume", topic, "--since", "2024-05-01T12:00Z", check=0).stdout.split() == ["1", "2"]
    assert dev.tool("consume", topic, "--until", "2024-05-01T12:00Z", check=0).stdout.split() == ["-2", "-1"]


def test_a_pipe_keeps_extreme_timestamps_and_unusual_text(dev, topic):
    values = [
        "\x7f\x80\u2028\ufffe\U0010ffff\r",
        {"base64": "7aCA"},
        {"base64": "wIA="},
        "\ufeff ",
    ]  # a surrogate and an overlong NUL
    records = [
        {"timestamp": timestamp, "value": value} for timestamp, value in zip([2**63 - 1, 0, -1, 2**53 + 1], values)
    ]
    dump = "".join(json.dumps(record) + "\n" for record in records)
    for name in topic, topic + "-copy":
        consume_produce.create(dev.kz, dev.bootstrap, name, 1)
        dev.tool("produce", name, "--input", "jsonl", input=dump, check=0)
        dump = dev.tool("consume", name, "-o", "jsonl", check=0).stdout
        assert [
            {key: json.loads(line)[key] for key in ("timestamp", "value")} for line in dump.split("\n")[:-1]
        ] == records


def test_an_open_transaction_is_pointed_out(dev, topic):
    dev.create_topic(topic)
    producer = confluent_kafka.Producer({"bootstrap.servers": dev.bootstrap, "transactional.id": topic})
    producer.init_transactions(kzlib.LIMIT)
    producer.begin_transaction()
    producer.produce(topic, "pending")
    producer.flush(kzlib.LIMIT)
    result = dev.tool("consume", topic, check=0)
    assert result.stdout == "" and "an open transaction" in result.stderr
    producer.abort_transaction(kzlib.LIMIT)


def test_a_terminal_gets_readable_text_without_control_characters(dev, topic, tmp_path):
    consume_produce.create(dev.kz, dev.bootstrap, topic, 3)
    write(dev.bootstrap, topic, consume_produce.AWKWARD)
    for output in ["-o", "value"], ["-o", "jsonl"], []:
        t = Terminal([dev.kz, "consume", "-b", dev.bootstrap, topic, *output], tmp_path, NO_COLOR="1")
        assert t.end() == 0 and not set(t.text) & set("\x00\x07\x1b\x7f")
    lines = t.text.split("\r\n")
    assert len(lines) == 6 and lines[2] == "1970-01-01T00:00:03.000Z  0@1  a: (null)"
    assert lines[0].endswith('a: {"id": 9223372036854775807}  [h=1]  [h=(null)]  [b=\\xff]')


def test_produce_keys_headers_files_and_tombstones(dev, topic, tmp_path):
    dev.create_topic(topic)
    (tmp_path / "blob").write_bytes(b"\xff\n\x00")
    dev.tool("produce", topic, "-K", ":", "-H", "a=b=c", "--compression", "lz4", input="k:v:w\n:", check=0)
    dev.tool("produce", topic, "--input", "file", "--key", "f", tmp_path / "blob", check=0)
    dev.tool("produce", topic, "--tombstone", "--key", "k", check=0)
    dev.tool("produce", topic, "--tombstone", input="f\n", check=0)
    dev.tool(
        "produce", topic, "--input", "jsonl", "--repartition", input='{"partition": 5, "value": "moved"}\n', check=0
    )
    records = read(dev.bootstrap, topic, 1)
    assert [(r["key"], r["value"]) for r in records] == [
        (b"k", b"v:w"),
        (b"", b""),
        (b"f", b"\xff\n\x00"),
        (b"k", None),
        (b"f", None),
        (None, b"moved"),
    ]
    assert records[0]["headers"] == [("a", b"b=c")] and abs(records[0]["timestamp"] / 1000 - time.time()) < 600


def test_produce_does_not_split_a_line_at_a_carriage_return(dev, topic, tmp_path):
    dev.create_topic(topic)
    (tmp_path / "lines").write_bytes(b"a\rb\nc\r\n\nd")
    dev.tool("produce", topic, tmp_path / "lines", check=0)
    assert [r["value"] for r in read(dev.bootstrap, topic, 1)] == [b"a\rb", b"c", b"", b"d"]


def test_produce_names_the_line_that_failed(dev, topic):
    dev.create_topic(topic, 1, "--config", "max.message.bytes=30000")
    for options, lines, message in [
        (
            ["--input", "jsonl"],
            '{"value": "ok"}\n\n{"vaule": 1}\n{"value": "never"}\n',
            'line 3: unknown field "vaule"',
        ),
        (["--input", "jsonl"], '{"value": "", "partition": 1}\n', "line 1: the topic has no partition 1"),
        (["-K", ":"], "no separator\n", "line 1: the key separator ':' is missing"),
        ([], "small\n" + "x" * 40000 + "\n", "line 2: "),
    ]:
        assert (
            "kz produce: standard input, " + message
            in dev.tool("produce", topic, *options, input=lines, check=1).stderr
        )
    assert [r["value"] for r in read(dev.bootstrap, topic, 1)] == [b"ok", b"small"]


def test_lag_marks_estimates_and_uncommitted_partitions(dev, topic):
    dev.create_topic(topic, 2)
    dev.tool("produce", topic, "-p", 0, input="x\n" * 1500, check=0)
    dev.tool(
        "consumer-groups", "--reset-offsets", "--group", topic, "--topic", f"{topic}:0", "--to-earliest", "--execute",
        check=0,
    )  # fmt: skip
    rows = [line.split()[1:5] for line in dev.tool("lag", topic, check=0).stdout.splitlines()[1:]]
    assert rows == [["0", "0", "1500", "~1500"], ["1", "-", "0", "0"]]
    (summary,) = (g for g in json.loads(dev.tool("lag", "-o", "json", check=0).stdout) if g["group"] == topic)
    assert (summary["lag"], summary["lag_estimated"], summary["uncommitted"]) == (1500, True, 1)


def test_short_server_option_and_internal_topics(dev, numbers):
    dev.tool("consume", numbers, "-g", "internal", "-n", 1, check=0)  # creates __consumer_offsets
    names = kzlib.run(dev.kz, "topics", "--list", "-b", dev.bootstrap, check=0).stdout.split()
    shown, everything = (
        json.loads(kzlib.run(dev.kz, "status", "-b", dev.bootstrap, "-o", "json", *more).stdout)["topics"]
        for more in ([], ["--internal"])
    )
    assert shown == len([name for name in names if not name.startswith("__")]) < everything == len(names)
    assert (
        "b is not a recognized option"
        in kzlib.run(dev.kz, "kafka-topics.sh", "--list", "-b", dev.bootstrap, check=1).stderr
    )
