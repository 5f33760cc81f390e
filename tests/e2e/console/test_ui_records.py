"""Producing, following and searching records, through the console's API and on the command line."""

import base64
import contextlib
import json
import os
import subprocess

import pytest

import kzlib
from kzlib.kafka import transactions
from kzlib.kafka.schema_registry import COUNTER
from kzlib.tools import console


@pytest.fixture(scope="module")
def api(kz, dev, tmp_path_factory):
    """A separate console, because faults do not apply to the one of `kz dev`."""
    with console.Console(kz, tmp_path_factory.mktemp("console"), "-b", dev.bootstrap) as ui:
        yield ui.api()


@contextlib.contextmanager
def one_fault(dev, **rule):
    control = console.Api(console.dev_url(dev))
    added = control.post("/api/dev/faults", rule | {"times": 1})["fault"]
    yield
    assert [fault["hits"] for fault in control.get("/api/dev/faults") if fault["id"] == added["id"]] == [1]


def values(dev, topic, *options):
    return dev.tool("consume", topic, *options, check=0).stdout.splitlines()


def test_a_response_that_the_broker_drops_causes_no_duplicate(api, dev, topic):
    dev.create_topic(topic)
    with one_fault(dev, api="produce", drop_response=True):
        [produced] = api.post(f"topics/{topic}/records", {"records": [{"value": "console"}]})["produced"]
    assert (produced["offset"], produced["maybe_duplicated"]) == (0, False)
    with one_fault(dev, api="produce", drop_response=True):
        dev.tool("produce", topic, input="tool\n", check=0)
    assert values(dev, topic) == ["console", "tool"]


def test_a_repeated_apply_stores_nothing_again(api, dev, topic):
    dev.create_topic(topic, 3)
    path, body = f"topics/{topic}/records", {"records": [{"value": f"n{i}"} for i in range(10)]}
    preview = api.post(path, body, dry_run=True)
    first, *repeated = (api.post(path, body | preview["apply"])["produced"] for _ in range(4))
    places = [(record["partition"], record["offset"]) for record in first]
    assert all([(record["partition"], record["offset"]) for record in again] == places for again in repeated)
    assert [change["subject"] for change in preview["changes"]] == [f"{topic}-{partition}" for partition, _ in places]
    assert values(dev, topic) == [f"n{i}" for i in range(10)]
    assert "one entry for each record" in api.error(path, {"records": [{"value": "x"}]} | preview["apply"])["message"]


def test_records_are_produced_with_a_warning_if_there_is_no_producer_id(api, dev, topic):
    dev.create_topic(topic)
    with one_fault(dev, api="init-producer-id", error="CLUSTER_AUTHORIZATION_FAILED"):
        change = api.post(f"topics/{topic}/records", {"records": [{"value": "a"}, {"value": "b"}]})
    assert "no producer id" in change["warnings"][0] and values(dev, topic) == ["a", "b"]


def test_a_schema_file_keeps_the_prefix_without_a_registry(kz, dev, topic, tmp_path):
    dev.create_topic(topic)
    (file := tmp_path / "counter.avsc").write_text(COUNTER)
    original = {"base64": base64.b64encode(b"\0\0\0\0\xc8\x0e").decode()}
    with console.Console(kz, tmp_path, "-b", dev.bootstrap, "--value-schema", f"{topic}={file}") as ui:
        path = f"topics/{topic}/records"
        ui.api().post(path, {"records": [{"value": original}]})
        decoded = ui.api().get(path)["records"][0]["decoded"]["value"]
        change = ui.api().post(path, {"records": [{"value": decoded["json"]}], "value_schema": decoded["schema"]})
    path = f"{os.path.dirname(kz)}:{os.environ['PATH']}"
    subprocess.run(["bash", "-c", change["command"]], env=os.environ | {"PATH": path}, check=True)
    assert [json.loads(line)["value"] for line in values(dev, topic, "-o", "jsonl")] == [original] * 3


def test_a_search_finds_text_that_json_has_escaped(api, dev, topic):
    dev.create_topic(topic)
    lines = [json.dumps({"city": "北京 😀"}), r"C:\u5317\u4eac", r'{"a": "\\u5317\\u4eac \ud83d"}', r'["\u53']
    dev.tool("produce", topic, input="\n".join(lines), check=0)
    for text, expected in ("北京", lines[:1]), ("京 😀", lines[:1]), (r"\u5317", lines[:3]):
        assert [r["value"] for r in api.get(f"topics/{topic}/records", q=text, order="oldest")["records"]] == expected
        assert values(dev, topic, "-F", "--grep", text) == expected


def test_two_conditions_in_one_are_explained(api):
    assert "compares one field with one value" in api.error("topics/t/records", where="a = 1 and b = 2")["message"]


def test_a_filtered_tail_does_not_pause_after_each_fetch(api, dev, topic):
    """The 20 MB take 80 fetches, and the tail pauses after each event."""
    dev.create_topic(topic)
    start = api.get(f"topics/{topic}/records")["newer"]
    dev.tool("produce", topic, input=(("x" * 999 + "\n") * 199 + "match\n") * 100, check=0)
    with api.events(f"topics/{topic}/tail", q="match", cursor=start) as events:
        sizes = []
        while sum(sizes) < 100:
            sizes.append(len(next(events)[1]["records"]))
    assert max(sizes) > 2  # a fetch has at most two matches


def test_following_names_a_transaction_that_stays_open(kz, dev, topic, tmp_path):
    dev.create_topic(topic)
    follower = kzlib.Process([kz, "consume", topic, "-b", dev.bootstrap, "--follow"], tmp_path / "follow.log")
    try:
        dev.tool("produce", topic, input="first\n", check=0)
        kzlib.wait_for("the first record", lambda: "first" in follower.output())
        producer = transactions.producer(dev.bootstrap, topic)
        producer.begin_transaction()
        producer.produce(topic, "held")
        assert producer.flush(kzlib.LIMIT) == 0
        kzlib.wait_for("the hint", lambda: "an open transaction holds back newer records" in follower.output())
        producer.abort_transaction()
    finally:
        follower.stop()


def test_lists_show_the_exact_name_first(api, dev, topic):
    dev.create_topic(topic)
    for name in "1-" + topic, topic:
        api.post("reset-offsets", {"group": name, "topic": topic, "to": "earliest"})
    dev.create_topic("1-" + topic)
    for path, key in ("topics", "topic"), ("groups", "group"):
        kzlib.wait_for(f"both {path}", lambda: api.get(path, filter=topic)["total"] == 2)
        assert [item[key] for item in api.get(path, filter=topic)["items"]] == [topic, "1-" + topic]
