"""The producing tools take records and schemas as people save them, and reject input beyond their limits."""

import json
import os
import subprocess

import pytest

import kzlib

BOM = "\ufeff"
SCHEMAS = {
    "avsc": '/* License */\n{"type": "record", "name": "O", // the order\n"fields": [{"name": "id", "type": "int"}]}\n',
    "json": '{"type": "object",\n"required": ["id"]}\n',
    "proto": '// License\nsyntax = "proto3";\nmessage O { int32 id = 1; }\n',
}
SCRIPT = "kafka-console-producer.sh"
KEYED = ["--property", "parse.key=true"]


def from_windows(text):
    return (BOM + text + "\n").replace("\n", "\r\n").encode()


def stored(dev, topic):
    return [(r["key"], r["value"]) for r in json.loads(dev.tool("consume", topic, "-o", "json", check=0).stdout)]


def shell(dev, script, *args, check):
    """Runs a script in which `kz TOOL ...` reaches the cluster."""
    kz = 'kz() { "$KZ" "$1" --bootstrap-server "$SERVER" "${@:2}"; }; '
    return kzlib.run(
        "bash", "-c", kz + script, "-", *args, env={"KZ": str(dev.kz), "SERVER": dev.bootstrap}, check=check
    )


@pytest.mark.parametrize(
    "command, text, expected",
    [
        (["produce"], "a\n\nb\n", [(None, "a"), (None, ""), (None, "b")]),
        (["produce", "--tombstone"], "a\nb\n", [("a", None), ("b", None)]),
        (["produce", "-K", r"\t"], "a\tx\\ty\n\n\t\n", [("a", r"x\ty"), ("", "")]),
        (["produce", "-K", r"\\t"], "a\tx\\ty\n", [("a\tx", "y")]),
        (["produce", "--input", "jsonl"], '{"key": "a", "value": "1"}\n', [("a", "1")]),
        (["console-producer", *KEYED, "--property", r"key.separator=\t"], "a\tx\\ty\n", [("a", r"x\ty")]),
    ],
    ids=["lines", "tombstones", "tab", "backslash", "jsonl", "console-producer"],
)
def test_records_from_windows_equal_clean_ones(dev, topic, command, text, expected):
    dev.create_topic(topic)
    assert dev.tool(*command, "--topic", topic, input=text, check=0).stderr == ""
    dev.tool(*command, "--topic", topic, input=from_windows(text), check=0)
    assert stored(dev, topic) == expected * 2


def test_an_empty_last_line_is_named(dev, topic):
    dev.create_topic(topic)
    assert "line 2: the last line is empty" in dev.tool("produce", topic, input="a\n\n", check=0).stderr
    assert dev.tool("produce", topic, input="\n", check=0).stderr == ""
    dev.tool("produce", topic, "--input", "file", input=BOM + "b\r\n\n", check=0)
    assert stored(dev, topic) == [(None, "a"), (None, ""), (None, BOM + "b\r\n\n")]


def test_lines_that_end_with_a_carriage_return_are_pointed_out(dev, topic):
    dev.create_topic(topic)
    assert "standard input is one line" in dev.tool("produce", topic, input="a\rb\r", check=0).stderr


def test_apaches_script_keeps_its_separator_and_its_status(dev, topic):
    dev.create_topic(topic)
    error = dev.tool(
        SCRIPT, "--topic", topic, *KEYED, "--property", r"key.separator=\t", input="a\tb\n", check=1
    ).stderr
    assert "not a tab" in error
    assert "line number 2" in dev.tool(SCRIPT, "--topic", topic, *KEYED, input="a\tb\n\n", check=1).stderr
    assert "line 2 is not UTF-8" in dev.tool(SCRIPT, "--topic", topic, input=b"c\n\xe9\n", check=0).stderr
    assert stored(dev, topic) == [("a", "b"), (None, "c"), (None, "\ufffd")]


@pytest.mark.parametrize(
    "text, cause",
    [
        ('[{"value": "a"}]\n', "-o jsonl"),
        ('{\n  "value": "a"\n}\n', "one whole JSON object on each line"),
        ('{"value": "a"}\r\n'.encode("utf-16"), "UTF-16"),
        ('{"value": ' + "[" * 100_000 + "}", "too deep"),
    ],
    ids=["array", "indented", "utf-16", "deep"],
)
def test_an_error_has_the_line_and_the_cause(dev, topic, text, cause):
    dev.create_topic(topic)
    error = dev.tool("produce", topic, "--input", "jsonl", input=text, check=1).stderr
    assert "standard input, line 1: " in error and cause in error


@pytest.mark.parametrize("ending", SCHEMAS)
def test_a_schema_from_windows(dev, topic, tmp_path, ending):
    dev.create_topic(topic)
    (schema := tmp_path / f"order.{ending}").write_bytes(from_windows(SCHEMAS[ending]))
    lines = from_windows('{"id": 1}\n \n{"id": 2}\n')
    assert dev.tool("produce", topic, "--value-schema", schema, input=lines, check=0).stderr == ""
    assert dev.tool("consume", topic, "--value-schema", schema, check=0).stdout.split() == ['{"id":1}', '{"id":2}']


@pytest.mark.parametrize("ending", SCHEMAS)
def test_a_schema_from_a_pipe(dev, topic, ending):
    dev.create_topic(topic)
    script = """kz produce "$1" --value-schema <(echo "$2") <(echo '{"id": 1}')
        kz consume "$1" --value-schema <(echo "$2")"""
    assert shell(dev, script, topic, SCHEMAS[ending], check=0).stdout == '{"id":1}\n'


def test_a_rule_that_is_not_applied_is_named(dev, topic, tmp_path):
    dev.create_topic(topic)
    (schema := tmp_path / "amount.avsc").write_text('{"type": "bytes", "logicalType": "big-decimal"}')
    error = dev.tool("produce", topic, "--value-schema", schema, input='"AAAA"\n', check=0).stderr
    assert 'kz does not apply the logical type "big-decimal" in the value\'s schema' in error


def test_payloads_from_windows(dev, topic, tmp_path):
    dev.create_topic(topic)
    (payloads := tmp_path / "payloads").write_bytes(from_windows("a\nb\n"))
    load = ["--topic", topic, "--num-records", 20, "--throughput", -1, "--payload-file", payloads]
    assert "Number of messages read: 2\n" in dev.tool("producer-perf-test", *load, check=0).stdout
    assert set(stored(dev, topic)) == {(None, "a"), (None, "b")}


@pytest.mark.parametrize("tool", ["produce", "console-producer"])
def test_a_non_blocking_input(dev, topic, tool):
    dev.create_topic(topic)
    read_end, write_end = os.pipe()
    os.set_blocking(read_end, False)
    with subprocess.Popen([dev.kz, tool, "--bootstrap-server", dev.bootstrap, "--topic", topic], stdin=read_end) as p:
        os.close(read_end)
        with open(write_end, "wb", buffering=0) as pipe:
            pipe.write(b"a\n")
            kzlib.wait_for("the first record", lambda: stored(dev, topic))
            pipe.write(b"b\n")
        assert p.wait(kzlib.LIMIT) == 0
    assert stored(dev, topic) == [(None, "a"), (None, "b")]


@pytest.mark.skipif(bool(os.environ.get("KZ_SANITIZER")), reason="sanitizers do not run under ulimit -v")
@pytest.mark.parametrize("memory_kib", ["unlimited", 200_000])
@pytest.mark.parametrize("tool", ["produce", "console-producer"])
def test_an_endless_line_is_rejected(dev, topic, tool, memory_kib):
    dev.create_topic(topic)
    script = '{ echo a; cat /dev/zero; } | (ulimit -v "$3"; kz "$1" --topic "$2")'
    assert "standard input, line 2: " in shell(dev, script, tool, topic, memory_kib, check=1).stderr
    assert stored(dev, topic) == [(None, "a")]


@pytest.mark.skipif(bool(os.environ.get("KZ_SANITIZER")), reason="sanitizers do not run under ulimit -v")
@pytest.mark.parametrize("memory_kib", [260_000, 330_000, 400_000])
def test_a_large_record_under_a_memory_cap_is_named(dev, topic, memory_kib):
    dev.create_topic(topic)
    script = 'head -c 60M /dev/zero | (ulimit -v "$2"; kz produce "$1")'
    assert "standard input, line 1: " in shell(dev, script, topic, memory_kib, check=1).stderr


@pytest.mark.parametrize("limit, status", [([], 0), (["--max-messages", 2_000_000_000], 1)], ids=["endless", "counted"])
def test_verifiable_producer_ends_with_its_pipe(dev, topic, limit, status):
    dev.create_topic(topic)
    script = 'set -o pipefail; kz verifiable-producer --throughput 100 --topic "$@" | head -n 2'
    assert ("because the output is closed" in shell(dev, script, topic, *limit, check=status).stderr) == bool(limit)
