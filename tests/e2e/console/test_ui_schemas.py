"""Schemas in the console's API, and the costly work that it does for records."""

import base64
import json
import shlex
import time

import pytest

import kzlib
from kzlib.kafka.schema_registry import COUNTER, EXAMPLE, Registry, load_example, register_in_topic
from kzlib.tools import console

ORDER = {"id": 4, "customer": {"id": 9, "name": "Eve"}, "total": "1.50", "placed": "2024-05-01T12:00:00.000Z"}


@pytest.fixture(scope="module")
def api(dev):
    load_example(dev)
    return console.Api(console.dev_url(dev))


def fill(dev, topic, *values, options=()):
    dev.create_topic(topic)
    lines = (json.dumps({"value": {"base64": base64.b64encode(value).decode()}}) + "\n" for value in values)
    dev.tool("produce", topic, "--input", "jsonl", *options, input="".join(lines), check=0)


def records(api, topic, **query):
    return api.get(f"topics/{topic}/records", order="oldest", **query)["records"]


def decoded(api, topic, **query):
    return [record["decoded"]["value"] for record in records(api, topic, **query)]


def search(api, topic, **query):
    with api.events(f"topics/{topic}/search", order="oldest", **query) as stream:
        events = list(stream)
    assert events[-1][0] == "done", events
    return [record["offset"] for _, data in events[:-1] for record in data["records"]], events[-1][1]["progress"]


@pytest.mark.parametrize("name, kind", [("orders", "AVRO"), ("payments", "PROTOBUF"), ("reviews", "JSON")])
def test_records_are_decoded_as_by_kz_consume_and_downloads_stay_exact(api, dev, name, kind):
    values = decoded(api, name)
    assert [value["json"] for value in values] == dev.tool("consume", name, check=0).stdout.splitlines()
    assert {value["type"] for value in values} == {kind}
    assert api.get(f"topics/{name}/record", partition=0, offset=0)["decoded"]["value"] == values[0]
    assert "decoded" not in records(api, name, decode="none")[0]
    with api.open("GET", f"topics/{name}/download", order="oldest") as response:
        assert response.read().decode() == dev.tool("consume", name, "-o", "jsonl", check=0).stdout


def test_filters_and_columns_see_the_decoded_text(api):
    assert search(api, "orders", q='"total":"5.00"')[0] == [1]
    assert search(api, "orders", q="total", decode="none")[0] == []
    assert search(api, "orders", where="customer.id = 7")[0] == [0, 2]
    assert search(api, "orders", where="customer.id = 7", limit=1)[0] == [0]
    [large] = records(api, "orders", where="total > 100", fields="id,total,@key,absent")
    assert large["decoded"]["fields"] == ["9007199254740993", "12345678901234567890.12", "o-3", ""]
    assert "expected =" in api.error("topics/orders/records", where="id")["message"]
    assert "field a[ is invalid" in api.error("topics/orders/records", fields="a[")["message"]


def test_a_record_that_cannot_be_decoded_is_shown_with_the_reason(api, dev, topic):
    good = base64.b64decode(records(api, "orders")[0]["value"]["base64"])
    fill(dev, topic, b"\0\0\0\0cdata", good[:6], good)
    unknown, truncated, intact = decoded(api, topic)
    assert unknown == {"error": "schema 99: not found in the topic _schemas"}
    assert "field customer.id" in truncated["error"] and "Ann" in intact["json"]
    offsets, progress = search(api, topic, where="id = 1")
    assert offsets == [2] and "offset 0 of partition 0" in progress["left_out"][0]


def test_a_tail_finds_a_schema_that_is_registered_later(api, dev, topic):
    dev.create_topic(topic)
    with api.events(f"topics/{topic}/tail", where="n > 1") as events:
        next(events)
        register_in_topic(dev, f"{topic}-value", 1, 60, COUNTER)
        api.post(
            f"topics/{topic}/records",
            {"records": [{"value": '{"n": 1}'}, {"value": '{"n": 2}'}], "value_schema": "latest"},
        )
        [record] = next(data["records"] for _, data in events if data["records"])
    assert record["decoded"]["value"] == {"json": '{"n":2}', "type": "AVRO", "schema": "id:60"}


@pytest.mark.parametrize("name", ["orders", "payments"])
def test_encoding_restores_the_serializers_bytes(api, dev, topic, name):
    dev.create_topic(topic)
    original = records(api, name)
    shown = original[0]["decoded"]["value"]
    body = {"records": [{"value": record["decoded"]["value"]["json"]} for record in original]}
    body.update(value_schema=shown["schema"], value_message=shown.get("message", ""))
    change = api.post(f"topics/{topic}/records", body)
    kzlib.run("sh", "-c", change["command"].replace("kz produce", f"{shlex.quote(dev.kz)} produce"), check=0)
    api.post(f"topics/{topic}/records", {"records": original})
    assert [record["value"] for record in records(api, topic)] == [record["value"] for record in original] * 3


def test_a_record_that_does_not_fit_stops_all(api, dev, topic):
    dev.create_topic(topic)

    def error(schema, *values):
        body = {"records": [{"value": json.dumps(value)} for value in values], "value_schema": schema}
        return api.error(f"topics/{topic}/records", body)["message"]

    wrong = {**ORDER, "note": None, "customer": {"id": "x", "name": ""}}
    assert error("subject:orders-value", {**ORDER, "note": None}, wrong).startswith(
        "Record 2: cannot encode the value: field customer.id: expected an int"
    )
    assert f"subject {topic}-value: not found" in error("latest", ORDER)
    assert "expected file, latest" in error(str(EXAMPLE / "order.avsc"), ORDER)
    assert records(api, topic) == []


def test_subjects_and_versions_from_the_topic(api, dev, topic):
    register_in_topic(dev, topic, 1, 70, '"int"')
    register_in_topic(dev, topic, 2, 71, '"long"')
    assert api.get("subjects", filter=topic) == {"total": 1, "items": [topic]}
    latest = api.get("subject", name=topic)
    assert (latest["versions"], latest["version"], latest["id"], latest["schema"]) == ([1, 2], 2, 71, '"long"')
    assert api.get("subject", name=topic, version=1)["schema"] == '"int"'
    assert api.get("subject", name="orders-value")["references"][0]["subject"] == "customer"
    assert (
        api.error("subject", name="absent")["code"]
        == api.error("subject", name=topic, version=3)["code"]
        == "not_found"
    )


def test_a_registry_and_its_outage(kz, dev, topic, tmp_path):
    fill(dev, topic, b"\0\0\0\0\1\2", b"\0\0\0\0\2\4")
    registry = Registry("ann:s3cret")
    registry.register("a/b", {"schema": COUNTER})
    registry.register("a/b", {"schema": '"long"'})
    url = registry.url.replace("//", "//ann:s3cret@")
    toml = f'[contexts.a]\nbootstrap-server = "{dev.bootstrap}"\nschema.registry.url = "{url}"\n'
    with console.Console(kz, tmp_path, toml=toml) as ui:
        api = ui.api("a")
        with registry:
            assert api.get("subjects")["items"] == ["a/b"]
            assert api.get("subject", name="a/b")["versions"] == [1, 2]
            assert decoded(api, topic, limit=1)[0]["json"] == '{"n":1}'
        known, unknown = decoded(api, topic)
        assert known["json"] == '{"n":1}' and registry.url in unknown["error"] and "s3cret" not in unknown["error"]
        assert registry.url in api.error("subjects")["message"]
        assert "cannot be applied to all" in api.error(f"topics/{topic}/download", where="n != 5")["message"]
        assert [record["offset"] for record in records(api, topic, where="n != 5")] == [0]


def test_a_failing_registry_is_not_asked_again_at_once(kz, dev, topic, tmp_path):
    fill(dev, topic, b"\0\0\0\0\1\2", b"\0\0\0\0\2\4")
    with Registry() as registry:
        registry.statuses["/schemas/ids/1"] = 504
        (tmp_path / "client").write_text(f"schema.registry.url={registry.url}\n")
        with console.Console(kz, tmp_path, "-b", dev.bootstrap, "--command-config", tmp_path / "client") as ui:
            assert all("status 504" in value["error"] for _ in range(2) for value in decoded(ui.api(), topic))
            assert ui.api().error("subject", name="..")["code"] == "not_found"
        assert registry.requests == 4 * [f"/schemas/ids/1?subject={topic}-value"]  # with three retries


def test_a_download_fails_if_the_filter_lacked_a_schema(api, dev, topic):
    fill(dev, topic, *(b"\0" + (1000 + i).to_bytes(4, "big") for i in range(201)))
    assert "not requested" in api.error(f"topics/{topic}/download", order="oldest", value="text")["message"]
    assert "schema 1000: not found" in api.error(f"topics/{topic}/download", where="n = 1")["message"]


@pytest.mark.slow
def test_the_requests_to_a_slow_registry_are_bounded_too(kz, dev, topic, tmp_path):
    class SlowRegistry(Registry):
        def find(self, path):
            time.sleep(0.16)  # 200 requests take longer than the 30 s for which a query remembers the results
            return super().find(path)

    fill(dev, topic, *(b"\0" + (1000 + i).to_bytes(4, "big") for i in range(201)))
    with SlowRegistry() as registry:
        (tmp_path / "client").write_text(f"schema.registry.url={registry.url}\n")
        with console.Console(kz, tmp_path, "-b", dev.bootstrap, "--command-config", tmp_path / "client") as ui:
            error = ui.api().error(f"topics/{topic}/download", order="oldest", value="text")
        assert "not requested" in error["message"] and len(registry.requests) == 200


def test_a_download_that_fails_after_an_empty_fetch_returns_the_error(kz, dev, topic, tmp_path):
    fill(dev, topic, b"value")
    fault = [kz, "dev", "fault", "add", "--data-dir", dev.data, "--api", "fetch", "--topic", topic]
    kzlib.run(*fault, "--error", "NOT_LEADER_OR_FOLLOWER", "--times", 1, check=0)
    kzlib.run(*fault, "--error", "TOPIC_AUTHORIZATION_FAILED", check=0)
    with console.Console(kz, tmp_path, "-b", dev.bootstrap) as ui:  # faults do not apply to kz dev's own console
        assert topic in ui.api().error(f"topics/{topic}/download")["message"]


def test_search_finds_characters_that_json_escapes(api, dev, topic):
    register_in_topic(dev, topic, 1, 80, json.dumps({"type": "array", "items": "string"}))
    dev.create_topic(topic)
    api.post(f"topics/{topic}/records", {"records": [{"value": json.dumps(['C:\\dir "x"'])}], "value_schema": "id:80"})
    assert search(api, topic, q='C:\\dir "x"')[0] == search(api, topic, q='\\"x')[0] == [0]


def test_hostile_records_in_the_topic_of_schemas(own_dev, kz, tmp_path):
    own_dev.create_topic("_schemas")
    key = json.dumps({"keytype": "SCHEMA", "subject": "hostile", "version": 1})
    value = json.dumps({"id": 1, "schema": '"int"', "references": [0] * 100_000})
    own_dev.tool("produce", "_schemas", "--key", key, "--compression", "zstd", input=value, check=0)
    register_in_topic(own_dev, "first", 1, 2, COUNTER)
    with console.Console(kz, tmp_path / "ui", "-b", own_dev.bootstrap) as ui:
        assert ui.api().get("subjects")["items"] == ["first"]
        assert ui.cpu_ns("kz-ui-decode") > ui.cpu_ns("kz-ui")
        register_in_topic(own_dev, "second", 1, 3, COUNTER)
        ui.api().post("topics/_schemas/delete-records", {"offsets": [{"partition": 0, "offset": 3}]})
        assert ui.api().get("subjects")["items"] == []


def test_schema_files_and_field_numbers(kz, api, dev, topic, tmp_path):
    dev.create_topic(topic)
    file = tmp_path / "user.proto"
    file.write_text('syntax = "proto3"; message A {} message User { int32 id = 1; }')
    toml = f'[ui]\nvalue-schema = ["{topic}={file}#User"]\n'
    with console.Console(kz, tmp_path, "-b", dev.bootstrap, toml=toml) as ui:
        change = ui.api().post(f"topics/{topic}/records", {"records": [{"value": '{"id": 7}'}], "value_schema": "file"})
        assert f"--value-schema {file} --value-message User" in change["command"]
        assert decoded(ui.api(), topic) == [
            {"json": '{"id":7}', "type": "PROTOBUF", "schema": "file", "message": "User"}
        ]
        ui.api().post(f"topics/{topic}/records", {"records": [{"value": "\0\0\0\0\5\0\x08\7"}]})
        assert decoded(ui.api(), topic)[1]["schema"] == "file@5"
    assert decoded(api, topic, decode="protobuf") == [{"json": '{"1":7}'}] * 2
    assert "has no message B" in kzlib.run(kz, "ui", "--value-schema", f"a={file}#B", check=1).stderr


def test_committed_offsets_are_decoded(api, dev, topic):
    dev.tool("consume", "orders", "--group", topic, check=0)
    found = records(api, "__consumer_offsets", where=f"@key.group = {topic}", fields="@key.topic,offset")
    assert ["orders", "3"] in [record["decoded"]["fields"] for record in found]


@pytest.mark.slow
def test_decompression_and_matching_do_not_run_on_the_reactor(kz, dev, topic, tmp_path):
    fill(dev, topic, *[bytes(range(97, 123)) * 300_000] * 4, options=("--compression", "zstd"))
    with console.Console(kz, tmp_path, "-b", dev.bootstrap) as ui:
        assert search(ui.api(), topic, q="absent", ignore_case=True)[1]["records_scanned"] == 4
        assert ui.cpu_ns("kz-ui-decode") > 2 * ui.cpu_ns("kz-ui")
