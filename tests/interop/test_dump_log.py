"""kafka-dump-log: Apache's tool and kz print the same output for files written by either broker."""

import json
import re

import pytest

import kzlib

CLASS = "kafka.tools.DumpLogSegments"
GOLDEN = kzlib.REPO / "tests/golden/kafka_files"


@pytest.fixture(scope="module")
def java():
    tools = kzlib.JavaTools(kzlib.KAFKA_RELEASE)
    yield tools
    tools.close()


def same(kz, java, *args):
    """Runs both tools, asserts that their results are equal, and returns stdout."""
    theirs, ours = java.run(CLASS, *args), kzlib.run(kz, CLASS, *args)
    assert ours.stdout == theirs.stdout
    known = [l for l in theirs.stderr.splitlines() if not l.startswith("\t")]
    assert [l for l in ours.stderr.splitlines() if not l.startswith("hint: ")] == known
    assert ours.returncode == theirs.returncode
    return ours.stdout


def files(directory):
    return ",".join(
        str(f)
        for f in sorted(directory.iterdir())
        if f.suffix in (".log", ".index", ".timeindex", ".txnindex", ".snapshot")
    )


@pytest.mark.parametrize("release", ["2.7.1", "3.4.0"])
def test_files_written_by_apache(kz, java, release):
    for partition in ("t-0", "x-0", "e-0"):
        same(kz, java, "--files", files(GOLDEN / release / partition), "--print-data-log")
        same(kz, java, "--files", files(GOLDEN / release / partition), "--verify-index-only", "--deep-iteration")


def test_jsonl_output_matches_apache_text(kz, java):
    forms = {
        "file": "Dumping {name}",
        "batch": "baseOffset: {base_offset} lastOffset: {last_offset} count: {records} baseSequence: "
        "{base_sequence} .* producerId: {producer_id} "
        "producerEpoch: {producer_epoch} partitionLeaderEpoch: {leader_epoch} isTransactional: "
        "{transactional} isControl: {control} .* "
        "position: {position} CreateTime: {max_timestamp} size: {size} magic: {magic} compresscodec: {codec} crc: "
        "{crc} isvalid: {valid}",
        "record": ". offset: {offset} CreateTime: {timestamp} keySize: {key_size} valueSize: {value_size} sequence: "
        "{sequence} headerKeys: {headers} "
        "key: {key} payload: {value}",
        "control": ". offset: {offset} CreateTime: {timestamp} .* endTxnMarker: {marker} coordinatorEpoch: "
        "{coordinator_epoch}",
        "index_entry": "timestamp: {timestamp} offset: {offset}",
        "producer": "producerId: {producer_id} producerEpoch: {producer_epoch} coordinatorEpoch: "
        "{coordinator_epoch} .* lastTimestamp: {last_timestamp} "
        ".* lastSequence: {last_sequence} lastOffset: {last_offset} .*",
        "aborted_transaction": "version: 0 producerId: {producer_id} firstOffset: {first_offset} lastOffset: "
        "{last_offset} "
        "lastStableOffset: {last_stable_offset}",
    }
    args = "--files", files(GOLDEN / "3.4.0/x-0"), "--print-data-log"
    theirs = [
        l for l in java.run(CLASS, *args).stdout.splitlines() if not re.search(r"^Log starting offset| is empty\.$", l)
    ]
    ours = [json.loads(l) for l in kzlib.run(kz, "dump-log", *args, "-o", "jsonl", check=0).stdout.splitlines()]
    assert {row["kind"] for row in ours} == set(forms)
    for row, line in zip(ours, theirs, strict=True):
        assert re.fullmatch(
            forms[row["kind"]].format(
                **{k: re.escape(v if isinstance(v, str) else json.dumps(v)) for k, v in row.items()}
            ),
            line,
        )


def test_files_written_by_kz(kz, java, dev):
    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        dev.create_topic(codec, 1, "--config", "index.interval.bytes=100", "--config", "segment.bytes=20000")
        dev.tool(
            "console-producer", "--topic", codec, "--compression-codec", codec, "--batch-size", 500,
            "--property", "parse.key=true", "--property", "parse.headers=true",
            input="".join(f"h:{i},g:x\tkey{i}\tvalue {i} ä\n" for i in range(1000)), check=0,
        )  # fmt: skip
    dev.tool(
        "console-consumer", "--topic", "none", "--group", "readers", "--from-beginning", "--max-messages", 3,
        "--timeout-ms", 20000, check=0,
    )  # fmt: skip
    dev.stop()  # a clean shutdown finalizes the indexes
    data = next(p.parent for p in dev.data.rglob("meta.properties"))
    dump = ""
    for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
        dump += same(kz, java, "--files", files(data / f"{codec}-0"), "--print-data-log")
    assert dump.count("\n| offset: ") == 5000
    offsets = [
        d for d in sorted(data.glob("__consumer_offsets-*")) if (d / "00000000000000000000.log").stat().st_size > 0
    ]
    groups = "".join(same(kz, java, "--files", d / "00000000000000000000.log", "--offsets-decoder") for d in offsets)
    assert '"group":"readers","topic":"none","partition":0}} payload: {"version":"3","data":{"offset":3,' in groups
    assert '"subscription":{"topics":["none"]' in groups


def test_options_and_corrupt_files(kz, java, tmp_path):
    log = tmp_path / "00000000000000000000.log"
    log.write_bytes((GOLDEN / "3.4.0/t-0/00000000000000000000.log").read_bytes())
    for more in (
        [],
        ["--deep-iteration"],
        ["--print-data-log", "--skip-record-metadata"],
        ["--max-bytes", "300"],
        ["--value-decoder-class", "org.apache.kafka.tools.api.IntegerDecoder"],
        ["--value-decoder-class", "no.such.Decoder"],
        ["--offsets-decoder"],
        ["--no-such-option"],
    ):
        same(kz, java, "--files", log, *more)
    for name in ("00000000000000000003.log", "some.txt", "x.index", "checkpoint"):
        same(kz, java, "--files", tmp_path / name)
    whole = log.read_bytes()
    for corrupt in (whole[:-20], whole + b"\0" * 30, whole[:200] + b"\xff" * 20 + whole[220:]):
        log.write_bytes(corrupt)
        same(kz, java, "--files", log, "--deep-iteration")


def test_kraft_metadata(kz, java, tmp_path):
    (tmp_path / "kraft.properties").write_text(
        f"process.roles=broker,controller\nnode.id=1\ncontroller.quorum.voters=1@localhost:9\n"
        f"listeners=CONTROLLER://:9,PLAINTEXT://:10\ncontroller.listener.names=CONTROLLER\nlog.dirs={tmp_path}/data\n"
    )
    java.run("kafka.tools.StorageTool", "format", "-t", "AAAAAAAAAAAAAAAAAAAAAQ", "-c", tmp_path / "kraft.properties")
    assert "FEATURE_LEVEL_RECORD" in same(
        kz, java, "--files", tmp_path / "data/bootstrap.checkpoint", "--cluster-metadata-decoder"
    )
