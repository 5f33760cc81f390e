"""The --output formats of dump-log. All must agree with the JSON Lines format, which tests/interop compares with
Apache's text output."""

import json
import shutil

import kzlib

PARTITION = kzlib.REPO / "tests/golden/kafka_files/3.4.0/x-0"
LOG = PARTITION / "00000000000000000002.log"


def dumped(kz, output_format, files, *options, check=0):
    return kzlib.run(kz, "dump-log", "--files", files, "-o", output_format, *options, check=check).stdout


def objects(kz, files, *options):
    return [json.loads(line) for line in dumped(kz, "jsonl", files, *options).splitlines()]


def test_json_and_yaml(kz):
    expected = objects(kz, PARTITION, "--print-data-log")
    assert json.loads(dumped(kz, "json", PARTITION, "--print-data-log")) == expected
    items = ("\n" + dumped(kz, "yaml", PARTITION, "--print-data-log")).split("\n- ")[1:]
    assert [item.splitlines()[0] for item in items] == [f"kind: {row['kind']}" for row in expected]
    assert [line.split(": ")[0].strip() for line in items[-1].splitlines()] == list(expected[-1])


def test_one_table_per_entry_kind(kz):
    expected = objects(kz, LOG, "--deep-iteration")
    for output_format in "table", "wide":
        name, rest = dumped(kz, output_format, LOG, "--deep-iteration").split("\n", 1)
        assert name == f"{LOG}:"
        tables = [[line.split() for line in table.splitlines()] for table in rest.split("\n\n")]
        for kind, (titles, *rows) in zip(("batch", "control", "record"), tables, strict=True):
            key = "last_offset" if kind == "batch" else "offset"
            column = titles.index(key.upper().replace("_", "-"))
            assert [int(row[column]) for row in rows] == [row[key] for row in expected if row["kind"] == kind]
        assert ("CRC" in tables[0][0]) == (output_format == "wide")


def test_the_file_list_may_end_in_a_comma(kz):
    assert objects(kz, f"{LOG},") == objects(kz, LOG)


def test_json_stays_valid_if_a_file_fails(kz, tmp_path):
    shutil.copy(LOG, tmp_path)
    found = json.loads(dumped(kz, "json", f"{tmp_path / LOG.name},{tmp_path / '00000000000000000009.log'}", check=1))
    assert found[1]["kind"] == "batch"


def test_corruption_exits_with_status_1(kz, tmp_path):
    whole = LOG.read_bytes()
    for name, content in (
        (LOG.name, whole[:-1] + bytes([whole[-1] ^ 1])),
        (LOG.name, whole[:-5]),
        ("00000000000000000002.snapshot", b"x" * 60),
    ):
        (tmp_path / name).write_bytes(content)
        dumped(kz, "json", tmp_path / name, check=1)
        kzlib.run(kz, "dump-log", "--files", tmp_path / name, check=0)  # same status as Apache's tool


def test_offset_gaps_are_not_corruption(kz, tmp_path):
    first, _, third, *_ = objects(kz, LOG)[1:]
    whole = LOG.read_bytes()
    (tmp_path / LOG.name).write_bytes(whole[: first["size"]] + whole[third["position"] :])
    assert (
        "Non-consecutive offsets"
        in kzlib.run(kz, "dump-log", "--files", tmp_path, "--deep-iteration", "-o", "json", check=0).stderr
    )


def test_directory_without_log_files_is_an_error(kz):
    assert "contains no log files" in kzlib.run(kz, "dump-log", "--files", PARTITION.parent, check=1).stderr
