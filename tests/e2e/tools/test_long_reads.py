"""Topics that are large enough for the tools to use several threads. `make tsan` runs these tests too."""

import json
import random
import re
import shlex

import pytest

import kzlib
from kzlib.scenarios import consume_produce

PARTITIONS = 3
RANDOM = random.Random(1)
VALUES = [json.dumps({"id": i, "rest": i % 1000, "noise": RANDOM.randbytes(250).hex()}) for i in range(9000)]


@pytest.fixture(scope="module", params=["none", "zstd"])
def large(dev, request):
    """Value i is in partition i % 3, and was written at i + 1 ms. Without compression, a partition has 1.6 MB."""
    topic = f"large-{request.param}"
    consume_produce.create(dev.kz, dev.bootstrap, topic, PARTITIONS)
    records = [dict(partition=i % PARTITIONS, timestamp=i + 1, value=value) for i, value in enumerate(VALUES)]
    consume_produce.write(dev.bootstrap, topic, records, **{"compression.type": request.param, "batch.size": 50_000})
    return topic


def stored(dev, topic, partitions):
    return [record["value"].decode() for record in consume_produce.read(dev.bootstrap, topic, partitions)]


@pytest.mark.parametrize(
    "options, expected",
    [
        ([], slice(None)),
        (["-n", "4000"], slice(4000)),
        (["--where", "rest = 7"], slice(7, None, 1000)),
        (["--grep", '"rest": +7,', "--tail", "4"], slice(5007, None, 1000)),
    ],
    ids=["all", "first", "where", "last-matches"],
)
def test_consume_keeps_the_order(dev, large, options, expected):
    assert dev.tool("consume", large, *options, check=0).stdout.splitlines() == VALUES[expected]


def test_consume_ends_when_its_reader_does(dev, large):
    command = shlex.join([str(dev.kz), "consume", large, "-b", dev.bootstrap])
    result = kzlib.run("sh", "-c", f"{command} | head -n 1", check=0)
    assert (result.stdout, result.stderr) == (VALUES[0] + "\n", "")


def test_a_copy_has_every_record_once(dev, large, topic):
    dev.tool("copy", large, topic, check=0)
    assert stored(dev, topic, PARTITIONS) == VALUES


def test_dump_log_keeps_the_order(dev, large):
    (segment,) = dev.data.glob(f"**/{large}-0/*.log")
    output = kzlib.run(dev.kz, "dump-log", "--print-data-log", "--files", segment, check=0).stdout
    assert re.findall(r"payload: (.*)", output) == VALUES[::PARTITIONS]


def test_produce_compresses_in_order(dev, topic):
    consume_produce.create(dev.kz, dev.bootstrap, topic, 1)
    dev.tool("produce", topic, "--compression", "zstd", input="\n".join(VALUES), check=0)
    assert stored(dev, topic, 1) == VALUES
