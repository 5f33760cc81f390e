"""Compares kz's codecs with Confluent's Python serializers, fastavro, Apache Avro and Google's Protobuf."""

import pytest

import kzlib


@pytest.mark.parametrize("check", ["example", "random_avro", "protobuf"])
def test_serializers_agree(dev, tmp_path, check):
    env = {"PYTHONPATH": f"{tmp_path}:{kzlib.REPO / 'tests/lib'}", "AVRO_CLASSPATH": f"{kzlib.peers()}/avro/libs/*"}
    program = kzlib.REPO / "tests/interop/schemas/serializers.py"
    kzlib.run(
        kzlib.interop_python(),
        program,
        dev.kz,
        dev.bootstrap,
        tmp_path,
        check,
        env=env,
        timeout=4 * kzlib.LIMIT,
        check=0,
    )
    for written in tmp_path.glob("*.jsonl"):
        assert written.read_text() == (kzlib.REPO / "examples/schemas" / written.name).read_text()
