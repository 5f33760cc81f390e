"""The answers of a Schema Registry beyond a plain schema: contexts, GUIDs, temporary errors, redirects and proxies."""

import base64
import hashlib
import json

import pytest

import kzlib
from kzlib.kafka.schema_registry import COUNTER, Registry, register_in_topic
from kzlib.tools import console

ONE = b"\0\0\0\0\1\2"  # the number 1, with schema 1
REFERENCES = [{"name": "Inner", "subject": "inner", "version": 1}]


def avro(name, **fields):
    return json.dumps({"type": "record", "name": name, "fields": [{"name": k, "type": v} for k, v in fields.items()]})


def encoded(data):
    return {"base64": base64.b64encode(data).decode()}


def write(dev, topic, *records):
    dev.create_topic(topic)
    lines = (json.dumps(r if isinstance(r, dict) else {"value": encoded(r)}) + "\n" for r in records)
    dev.tool("produce", topic, "--input", "jsonl", input="".join(lines), check=0)


def read(dev, topic, registry, *options):
    return dev.tool("consume", topic, "--schema-registry", registry.url, *options)


@pytest.fixture(scope="module")
def contexts(dev):
    """Both contexts have an id 1, an id 2 and a subject `inner`."""
    dev.create_topic("_schemas")
    register_in_topic(dev, "refunds-value", 1, 1, avro("Refund", cents="long"))
    register_in_topic(dev, "inner", 1, 2, avro("Inner", wrong="long"))
    register_in_topic(dev, ":.staging:inner", 1, 3, avro("Inner", quantity="long"))
    register_in_topic(dev, ":.staging:orders-value", 1, 1, avro("Order", item="Inner"), references=REFERENCES)
    register_in_topic(dev, ":.staging:orders-key", 1, 2, avro("Key", customer="long"))
    return dev


def test_the_topic_gives_ids_and_references_of_the_records_context(contexts):
    dev, key, value = contexts, '{"customer":7}', '{"item":{"quantity":3}}'
    dev.create_topic("orders")
    names = "id:1", "subject::.staging:orders-value"
    for name in names:
        options = "--key-schema", "id:2", "--value-schema", name, "-K", "|"
        dev.tool("produce", "orders", *options, input=f"{key}|{value}\n", check=0)
    assert dev.tool("consume", "orders", "--format", r"%k|%v\n", check=0).stdout == f"{key}|{value}\n" * len(names)

    api = console.Api(console.dev_url(dev))
    shown = api.get("topics/orders/records", order="oldest")["records"][0]["decoded"]
    assert (shown["key"]["json"], shown["value"]["json"]) == (key, value)
    assert api.get("subject", name=":.staging:orders-value")["references"][0]["subject"] == ":.staging:inner"


def test_a_topic_without_a_subject_uses_the_default_context(contexts, topic):
    write(contexts, topic, ONE, b"\0\0\0\0\3\2")
    result = contexts.tool("consume", topic)
    assert result.stdout.startswith('{"cents":1}\n') and "schema 3: not found" in result.stderr


@pytest.mark.parametrize("names_subject", [True, False])
def test_the_url_gives_ids_and_references_of_the_records_context(dev, topic, names_subject):
    write(dev, topic, ONE)
    subject, order = f":.staging:{topic}-value", {"schema": avro("Order", item="Inner"), "references": REFERENCES}
    with Registry() as registry:
        registry.register("inner", {"schema": avro("Inner", wrong="long")})
        registry.register(":.staging:inner", {"schema": avro("Inner", quantity="long")})
        responses = [{**order, "subject": subject}] if names_subject else [order, [subject]]
        registry.script = [(200, response, {}) for response in responses]
        assert read(dev, topic, registry).stdout == '{"item":{"quantity":1}}\n'
        assert registry.requests[0] == f"/schemas/ids/1?subject={topic}-value"


RULES = {"domainRules": [{"name": "pii", "kind": "TRANSFORM", "mode": "WRITEREAD", "type": "ENCRYPT", "tags": ["PII"]}]}


@pytest.mark.parametrize(
    "more, hashed",
    [
        ({}, b""),
        ({"references": REFERENCES}, b"Innerinner\0\0\0\1"),
        ({"metadata": {"tags": {"a.b": ["PII"]}, "properties": {"owner": "ann"}}}, b"\1a.bPIIownerann"),
        ({"metadata": None, "ruleSet": RULES}, b"\1piiTRANSFORMWRITEREADENCRYPTPII"),
        ({"md5": base64.b64encode(hashlib.md5(COUNTER.encode() + b"stored").digest()).decode()}, b"stored"),
    ],
    ids=["plain", "references", "metadata", "rules", "stored"],
)
def test_a_guid_is_computed_from_the_schema(contexts, topic, more, hashed):
    register_in_topic(contexts, topic, 1, 50, COUNTER, **more)
    header = {"key": "__value_schema_id", "value": encoded(b"\1" + hashlib.md5(COUNTER.encode() + hashed).digest())}
    write(contexts, topic, {"value": "\2", "headers": [header]})
    assert contexts.tool("consume", topic, check=0).stdout == '{"n":1}\n'


def test_rules_that_are_not_applied_are_named(contexts, topic):
    register_in_topic(contexts, f"{topic}-value", 1, 60, COUNTER, ruleSet=RULES)
    contexts.create_topic(topic)
    result = contexts.tool("produce", topic, "--value-schema", "latest", input='{"n": 1}\n', check=0)
    assert f"kz does not apply the rules of subject {topic}-value: pii" in result.stderr


@pytest.mark.parametrize("status", [408, 429, 500, 502, 503, 504])
def test_a_temporary_error_is_retried(dev, topic, status):
    write(dev, topic, *[ONE] * 10)
    with Registry() as registry:
        registry.register("counter", {"schema": COUNTER})
        registry.script = [(status, {}, {})]
        result = read(dev, topic, registry)
        assert (result.stdout, result.stderr, len(registry.requests)) == ('{"n":1}\n' * 10, "", 2)


@pytest.mark.slow
@pytest.mark.parametrize("seconds, requests", [(2, 2), (600, 1)])
def test_retry_after_is_awaited_unless_it_is_too_long(dev, topic, seconds, requests):
    write(dev, topic, ONE)
    with Registry() as registry:
        registry.register("counter", {"schema": COUNTER})
        registry.script = [(429, {"message": "Slow down"}, {"Retry-After": seconds})]
        assert f"status 429: Slow down (Retry-After: {seconds} s)" in read(dev, topic, registry).stderr
        assert len(registry.requests) == requests


@pytest.mark.slow
@pytest.mark.parametrize("status, requests", [(503, 4), (500, 4 + 9), (422, 10)])
def test_a_failing_registry_is_retried_for_one_schema_only(dev, topic, status, requests):
    write(dev, topic, *(b"\0\0\0\0" + bytes([1 + i]) for i in range(10)))
    with Registry() as registry:
        registry.script = [(status, {"message": "No\nstore"}, {})] * 100
        assert f"HTTP status {status}: No store" in read(dev, topic, registry).stderr
        assert len(registry.requests) == requests


def test_credentials_reach_neither_another_server_nor_a_message(dev, topic):
    write(dev, topic, ONE)
    with Registry("ann:s3cret") as registry, Registry() as other:
        other.register("counter", {"schema": COUNTER})  # responds with 401 to any credentials
        registry.url = registry.url.replace("//", "//ann:s3cret@")
        registry.script = [(308, {}, {"Location": f"{other.url}/schemas/ids/1"})]
        assert read(dev, topic, registry).stdout == '{"n":1}\n'
        registry.script = [(401, {"message": f"s3cret is wrong in {registry.authorization}"}, {})]
        assert "401: [hidden] is wrong in Basic [hidden]" in read(dev, topic, registry).stderr


@pytest.mark.parametrize("keys", ["schema.registry.proxy.", "proxy.", None])
def test_the_registry_is_reached_through_its_proxy(dev, topic, tmp_path, keys):
    write(dev, topic, ONE)
    url, file = f"http://127.0.0.1:{kzlib.free_port()}", tmp_path / "client"
    with Registry() as proxy:
        proxy.register("counter", {"schema": COUNTER})
        port = proxy.server_port
        jvm = "" if keys else f"-Dhttp.proxyHost=127.0.0.1 -Dhttp.proxyPort={port} -Dhttp.nonProxyHosts="
        file.write_text(f"schema.registry.url={url}\n" + (f"{keys}host=127.0.0.1\n{keys}port={port}\n" if keys else ""))
        result = dev.tool("consume", topic, "--command-config", file, env={"KAFKA_OPTS": jvm}, check=0)
        assert (result.stdout, result.stderr) == ('{"n":1}\n', "") and proxy.requests[0].startswith(url)


def test_an_oversized_response_and_endless_references_are_rejected(dev, topic):
    write(dev, topic, ONE)
    with Registry() as registry:
        registry.script = [(200, {"schema": " " * (9 << 20)}, {})]
        assert f"{registry.url}: its response is larger than 8 MB" in read(dev, topic, registry).stderr
        chain = ([{"name": "next", "subject": "s", "version": 1 + i}] for i in range(1100))
        registry.script = [(200, {"subject": "s", "schema": '"long"', "references": link}, {}) for link in chain]
        assert "schema 1 is invalid: it has too many references; the limit is 1000" in read(dev, topic, registry).stderr
