"""kz consume and kz produce with schemas. Confluent's serializers wrote the records in examples/schemas;
tests/interop/test_schema_serializers.py runs the serializers themselves."""

import base64
import json
import shlex
import subprocess

import pytest

import kzlib
from kzlib.kafka.schema_registry import COUNTER, EXAMPLE, Registry, load_example, register_in_topic
from kzlib.scenarios import consume_produce
from kzlib.security import certs


def create(dev, topic, records="", partitions=1):
    consume_produce.create(dev.kz, dev.bootstrap, topic, partitions)
    dev.tool("produce", topic, "--input", "jsonl", input=records, check=0)


def binary(data):
    return {"base64": base64.b64encode(data).decode()}


def binary_records(*values):
    return "".join(json.dumps({"value": binary(value)}) + "\n" for value in values)


def consume(dev, *args):
    result = dev.tool("consume", *args, check=0)
    assert result.stderr == ""
    return result.stdout.splitlines()


def stored(records):
    def exact(value):
        return binary(value.encode()) if isinstance(value, str) else value

    return [(record["key"], exact(record["value"])) for record in map(json.loads, records)]


@pytest.fixture(scope="module")
def shop(dev):
    load_example(dev)
    return dev


def test_the_example_prints_what_its_page_shows(shop):
    commands = (EXAMPLE / "README.md").read_text().split("```console\n")[1].split("```")[0].split("$ ")[1:]
    assert len(commands) >= 3
    for command in commands:
        line, *output = command.splitlines()
        script = f"{shlex.quote(shop.kz)} {line.removeprefix('kz ')} -b {shop.bootstrap}"
        assert kzlib.run("sh", "-c", script, check=0).stdout.splitlines() == output


@pytest.mark.parametrize("name", ["orders", "payments", "reviews"])
def test_decoding_and_encoding_restore_the_serializers_bytes(shop, topic, name):
    original = stored((EXAMPLE / f"{name}.jsonl").read_text().splitlines())
    assert stored(consume(shop, name, "-o", "jsonl")) == original
    create(shop, topic)
    lines = "\n".join(consume(shop, name, "--format", r"%k|%v\n"))
    shop.tool("produce", topic, "-K", "|", "--value-schema", f"subject:{name}-value", input=lines, check=0)
    copy = stored(consume(shop, topic, "-o", "jsonl"))
    assert consume(shop, topic) == consume(shop, name)
    assert name == "reviews" or copy == original  # JSON may differ in its white space


def test_filters_see_the_decoded_text(shop, topic):
    assert consume(shop, "orders", "--grep", '"total":"5.00"', "--fields", "@key,customer.name") == ["o-2\tBob"]
    assert consume(shop, "orders", "--grep", "total", "--decode", "none") == []
    assert consume(shop, "orders", "--where", "total > 100", "--group", topic, "--format", r"%o %{id}\n") == [
        "2 9007199254740993"
    ]
    [exact] = consume(shop, "orders", "--where", "customer.name = Bob", "-o", "jsonl")
    assert stored([exact]) == stored(consume(shop, "orders", "-o", "jsonl"))[1:2]


def test_tail_and_limit_count_the_matches_of_plain_json(dev, topic):
    records = [dict(partition=i % 3, timestamp=1000 + i, value=json.dumps({"n": i, "k": i % 10})) for i in range(300)]
    create(dev, topic, "\n".join(map(json.dumps, records)), partitions=3)
    assert consume(dev, topic, "--where", "k = 3", "--fields", "n", "--tail", 4) == ["263", "273", "283", "293"]
    assert consume(dev, topic, "-F", "--grep", '{"n": 7,', "--fields", "k") == ["7"]
    assert consume(dev, topic, "--where", "k = 3", "--fields", "n", "-n", 2) == ["3", "13"]


def test_an_undecodable_record_does_not_end_the_listing(shop, topic):
    good = (EXAMPLE / "orders.jsonl").read_text().splitlines()[0]
    prefix = base64.b64decode(json.loads(good)["value"]["base64"])[:5]
    create(shop, topic, binary_records(b"\0\0\0\0cdata", prefix + b"\2", b"\0\0\0\0cdata") + good)
    result = shop.tool("consume", topic, check=0)
    assert result.stdout.splitlines()[::3] == ["\0\0\0\0cdata", consume(shop, "orders")[0]]
    unknown, truncated = result.stderr.splitlines()
    assert unknown == f"kz consume: {topic}-0@0: value not decoded: schema 99: not found in the topic _schemas"
    assert truncated.endswith("field customer.id: the data is truncated or corrupt")
    assert "(value not decoded: schema 99: not found" in consume(shop, topic, "-o", "text")[2]


def test_following_finds_a_schema_that_is_registered_later(shop, topic):
    create(shop, topic, (EXAMPLE / "reviews.jsonl").read_text())
    command = ["timeout", str(kzlib.LIMIT), shop.kz, "consume", topic, "-b", shop.bootstrap, "--follow", "-n", "2"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as follower:
        assert "stars" in follower.stdout.readline()
        register_in_topic(shop, f"{topic}-value", 1, 50, COUNTER)
        shop.tool("produce", topic, "--value-schema", "latest", input='{"n": 1}', check=0)
        assert follower.stdout.readline() == '{"n":1}\n'


def test_a_context_names_the_registry(dev, topic, tmp_path):
    create(dev, topic, binary_records(b"\0\0\0\0\1\2"))
    with Registry() as registry:
        registry.register("counter", {"schema": COUNTER})
        config = tmp_path / "kz.toml"
        config.write_text(
            f'[contexts.a]\nbootstrap-server = "{dev.bootstrap}"\nschema.registry.url = "{registry.url}"\n'
        )
        env = {"KZ_CONFIG": str(config)}
        assert kzlib.run(dev.kz, "consume", topic, env=env, check=0).stdout == '{"n":1}\n'
        assert kzlib.run(dev.kz, "topics", "--list", env=env, check=0).stderr == ""


def test_a_registry_with_tls_and_a_password(dev, topic, tmp_path):
    authority = certs.Authority(tmp_path)
    with Registry("ann:s3cret", authority.issue("registry", names="IP:127.0.0.1")) as registry:
        registry.register(f"{topic}-value", {"schema": COUNTER})
        settings = {
            "schema.registry.url": f"http://127.0.0.1:{kzlib.free_port()},{registry.url}",
            "schema.registry.ssl.truststore.type": "PEM",
            "schema.registry.ssl.truststore.location": authority.pem,
        }
        (tmp_path / "anonymous").write_text(certs.lines(settings))
        (tmp_path / "ann").write_text(certs.lines({**settings, "basic.auth.user.info": "ann:s3cret"}))
        create(dev, topic)
        as_ann = topic, "--command-config", tmp_path / "ann"
        dev.tool("produce", *as_ann, "--value-schema", "latest", input='{"n": 1}\n{"n": 2}\n', check=0)
        assert consume(dev, *as_ann) == ['{"n":1}', '{"n":2}']
        assert registry.requests == [
            f"/subjects/{topic}-value/versions/latest",
            f"/schemas/ids/1?subject={topic}-value",
        ]

        anonymous = topic, "--command-config", tmp_path / "anonymous"
        assert "HTTP status 401; check" in dev.tool("consume", *anonymous, check=1).stderr
        with_password = registry.url.replace("//", "//ann:s3cret@")
        assert consume(dev, *anonymous, "--schema-registry", with_password, "-n", 1) == ['{"n":1}']
        untrusted = dev.tool("consume", topic, "--schema-registry", with_password, check=1).stderr
        assert "certificate" in untrusted and "s3cret" not in untrusted


def test_a_rejected_schema_does_not_block_the_others(dev, topic, tmp_path):
    create(dev, topic, binary_records(b"\0\0\0\0\2\2", b"\0\0\0\0\1\2"))
    with Registry() as registry:
        registry.authorization = "Bearer t0ken"
        registry.statuses["/schemas/ids/2"] = 403
        registry.register("counter", {"schema": COUNTER})
        (tmp_path / "token").write_text(f"schema.registry.url={registry.url}\nbearer.auth.token=t0ken\n")
        result = dev.tool("consume", topic, "--command-config", tmp_path / "token", check=1)
    assert result.stdout.endswith('{"n":1}\n') and "HTTP status 403; check the client property bearer" in result.stderr


@pytest.mark.parametrize("status", [503, 403])
@pytest.mark.parametrize(
    "options", [("--where", "n > 0"), ("--grep", '"n"'), ("--fields", "n"), ("--format", r"%{n}\n")], ids=lambda o: o[0]
)
def test_a_group_keeps_the_record_whose_schema_is_unavailable(dev, topic, options, status):
    create(dev, topic, binary_records(b"\0\0\0\0\1\2", b"\0\0\0\0\2\4", b"\0\0\0\0\1\6"))
    with Registry() as registry:
        registry.register("a", {"schema": COUNTER})
        registry.register("b", {"schema": COUNTER})
        registry.statuses["/schemas/ids/2"] = status
        command = topic, "--schema-registry", registry.url, *options
        for selection in ((), ("--group", topic)):
            result = dev.tool("consume", *command, *selection, check=1)
            assert result.stdout in ("1\n", '{"n":1}\n') and f"stopped before {topic}-0@1: schema 2" in result.stderr
        registry.statuses.clear()
        assert consume(dev, *command, "--group", topic) in (["2", "3"], ['{"n":2}', '{"n":3}'])


def test_only_a_filter_that_needs_the_schema_stops(own_dev):
    records = [{"key": key, "value": binary(b"\0\0\0\0\1\2")} for key in ("ann", "bob")]
    create(own_dev, "t", "\n".join(map(json.dumps, records)))
    down = "t", "--schema-registry", f"http://127.0.0.1:{kzlib.free_port()}", "--format", r"%o\n"
    assert own_dev.tool("consume", *down, "--key", "bob", check=0).stdout == "1\n"
    assert "t-0@1" in own_dev.tool("consume", *down, "--key", "bob", "--where", "n = 1", check=1).stderr
    assert "t-0@1" in own_dev.tool("consume", *down, "--where", "n = 1", "--tail", 1, check=1).stderr
    # Without any source of schemas, the values may be plain bytes. Those have a text, but no fields.
    own_dev.tool("consume", "t", "--grep", "absent", check=0)
    assert "there is no topic _schemas" in own_dev.tool("consume", "t", "--where", "n = 1", check=1).stderr


def test_a_group_keeps_the_record_whose_schema_the_registry_does_not_know(dev, topic):
    create(dev, topic, binary_records(b"\0\0\0\0\1\2"))
    with Registry() as registry:
        command = topic, "--schema-registry", registry.url, "--where", "n = 1", "--group", topic
        assert f"stopped before {topic}-0@0: schema 1" in dev.tool("consume", *command, check=1).stderr
        registry.register("late", {"schema": COUNTER})
        assert consume(dev, *command) == ['{"n":1}']


def test_field_numbers_do_not_replace_an_unavailable_schema_in_a_filter(dev, topic):
    create(dev, topic, binary_records(b"\0\0\0\0\1\0\x08\7"))
    with Registry() as registry:
        registry.register("a", {"schemaType": "PROTOBUF", "schema": "message A { optional int32 n = 1; }"})
        registry.statuses["/schemas/ids/1"] = 503
        command = topic, "--schema-registry", registry.url, "--decode", "protobuf"
        for condition in ("--where", "n = 7"), ("--grep", '"n"'):
            assert "stopped before" in dev.tool("consume", *command, *condition, "--group", topic, check=1).stderr
        shown = dev.tool("consume", *command, check=1)
        assert shown.stdout == '{"1":7}\n' and "503" in shown.stderr
        registry.statuses.clear()
        assert consume(dev, *command, "--where", "n = 7", "--group", topic) == ['{"n":7}']


def test_a_binary_key_is_a_column_without_a_schema(own_dev):
    create(own_dev, "t", json.dumps({"key": binary(b"\0\0\0\0\1abc"), "value": '{"n": 1}'}))
    assert own_dev.tool("consume", "t", "--fields", "@key,n", check=0).stdout.endswith('abc"\t1\n')


def record_of(name, field="order"):
    return {"type": "record", "name": name, "fields": [{"name": field, "type": "string"}]}


@pytest.mark.parametrize(
    "branches, data, shown",
    [
        ((record_of("Paid"), record_of("Refunded")), b"\2\4A7", '{"Refunded":{"order":"A7"}}'),
        (({"type": "map", "values": record_of("R")}, "R"), b"\2\4A7", '{"R":{"order":"A7"}}'),
        (("string", {"type": "enum", "name": "E", "symbols": ["A"]}), b"\2\0", '{"E":"A"}'),
        (("string", "bytes"), b"\2\2x", '{"bytes":"eA=="}'),
        (("int", "long"), b"\2\2", '{"long":1}'),
        (({"type": "int", "logicalType": "date"}, "long"), b"\2\2", '{"long":1}'),
        (("string", "float"), b"\2\0\0\x80\x7f", '{"float":"Infinity"}'),
        (("string", record_of("R", "string")), b"\2\2x", '{"R":{"string":"x"}}'),
        (("null", "string", "long", record_of("R")), b"\6\2x", '{"order":"x"}'),
        (("null", "string", "long"), b"\4\2", "1"),
    ],
)
def test_an_avro_union_keeps_its_branch(dev, topic, tmp_path, branches, data, shown):
    (schema := tmp_path / "value.avsc").write_text(json.dumps({"type": "array", "items": branches}))
    create(dev, topic, binary_records(b"\2" + data + b"\0"))
    assert consume(dev, topic, "--value-schema", schema) == [f"[{shown}]"]
    dev.tool("produce", topic, "--value-schema", schema, input=f"[{shown}]", check=0)
    original, copy = stored(consume(dev, topic, "-o", "jsonl"))
    assert copy == original


def test_a_path_may_leave_out_the_branch_of_a_union(dev, topic, tmp_path):
    fields = {"event": [record_of("Paid"), record_of("Refunded")], "n": ["int", "long"], "inner": record_of("Inner")}
    fields = [{"name": name, "type": kind} for name, kind in fields.items()]
    (schema := tmp_path / "value.avsc").write_text(json.dumps({"type": "record", "name": "R", "fields": fields}))
    create(dev, topic, binary_records(b"\0\2A\0\2\2x", b"\2\2A\2\4\2x"))
    for condition, offsets in {
        "event.order = A": "01",
        "event.order != A": "",
        "event.Refunded.order = A": "1",
        "n > 1": "1",
        "inner = x": "",
    }.items():
        assert "".join(consume(dev, topic, "--value-schema", schema, "--where", condition, "--format", "%o")) == offsets
    assert consume(dev, topic, "--value-schema", schema, "--fields", "event.order") == ["A", "A"]


def test_a_record_or_a_map_is_not_taken_for_a_union(dev, topic, tmp_path):
    fields = {
        "event": [record_of("Paid"), record_of("Refunded")],
        "last": {"type": "record", "name": "Last", "fields": [{"name": "Paid", "type": "Paid"}]},
        "byName": {"type": "map", "values": "Paid"},
        "optional": ["null", {"type": "array", "items": ["Paid", "Refunded"]}],
    }
    fields = [{"name": name, "type": kind} for name, kind in fields.items()]
    (schema := tmp_path / "value.avsc").write_text(json.dumps({"type": "record", "name": "R", "fields": fields}))
    paid = {"Paid": {"order": "A"}}
    dev.create_topic(topic)
    value = json.dumps({"event": paid, "last": paid, "byName": paid, "optional": [paid]})
    dev.tool("produce", topic, "--value-schema", schema, input=value + "\n", check=0)
    for field, matches in {"event": 1, "last": 0, "last.Paid": 1, "byName": 0, "byName.Paid": 1, "optional": 1}.items():
        assert len(consume(dev, topic, "--value-schema", schema, "--where", f"{field}.order = A")) == matches, field


def test_arbitrary_data_causes_few_requests(dev, topic):
    create(dev, topic, binary_records(*(b"\0" + (100 + i).to_bytes(4, "big") for i in range(1000))))
    with Registry() as registry:
        result = dev.tool("consume", topic, "--schema-registry", registry.url, "--format", r"%o\n", check=0)
        requests = len(registry.requests)
        assert (
            "other schemas were not found" in consume(dev, topic, "--schema-registry", registry.url, "-o", "text")[-1]
        )
    assert (len(result.stdout.splitlines()), len(result.stderr.splitlines())) == (1000, 11)
    assert requests < 1000


def test_long_keys_do_not_keep_values_from_being_decoded(dev, topic):
    records = [{"key": binary(((100 + i) << 24).to_bytes(8, "big")), "value": "plain"} for i in range(300)]
    create(dev, topic, "\n".join(map(json.dumps, [*records, {"value": binary(b"\0\0\0\0\1\2")}])))
    with Registry() as registry:
        registry.register("counter", {"schema": COUNTER})
        assert consume(dev, topic, "--schema-registry", registry.url)[-1] == '{"n":1}'


def test_a_local_proto_file_and_field_numbers(dev, topic, tmp_path):
    (tmp_path / "shop").mkdir()
    (tmp_path / "shop/id.proto").write_text('syntax = "proto3"; message Id { int32 n = 1; }')
    file = tmp_path / "shop/user.proto"
    file.write_text(
        'syntax = "proto3"; import "shop/id.proto"; message A {} message User { Id id = 1; string name = 2; }'
    )
    schema = "--value-schema", file, "--value-message", "User"
    create(dev, topic)
    result = dev.tool("produce", topic, *schema, input='{"id": {"n": 7}, "name": "Ann"}\n{"nmae": "Bob"}\n', check=1)
    assert "line 2: cannot encode the value" in result.stderr and "nmae" in result.stderr
    assert consume(dev, topic, *schema) == ['{"id":{"n":7},"name":"Ann"}']
    assert consume(dev, topic, *schema, "--grep", "name", "--fields", "id.n") == ["7"]
    assert consume(dev, topic, "--decode", "protobuf") == ['{"1":{"1":7},"2":"Ann"}']


def test_keys_and_tombstones(dev, topic, tmp_path):
    (tmp_path / "key.avsc").write_text('"string"')
    (tmp_path / "value.avsc").write_text(COUNTER)
    schemas = "--key-schema", tmp_path / "key.avsc", "--value-schema", tmp_path / "value.avsc"
    create(dev, topic)
    dev.tool("produce", topic, *schemas, "-K", "=", input='"ann"={"n":1}\n"bob"={"n":2}\n', check=0)
    dev.tool("produce", topic, *schemas, "--key", '"ann"', "--tombstone", check=0)
    assert consume(dev, topic, *schemas, "--key", "ann", "--format", r"%k=%v\n") == ['"ann"={"n":1}', '"ann"=']


def test_committed_offsets_are_decoded(shop, topic):
    consume(shop, "orders", "--group", topic)
    where = "--where", f"@key.group = {topic}", "--where", "@key.type = OffsetCommit"
    assert consume(shop, "__consumer_offsets", *where, "--fields", "@key.topic,offset", "--tail", 1) == ["orders\t3"]


@pytest.mark.parametrize(
    "command, message",
    [
        ("consume --where id", "invalid value 'id' for --where"),
        ("consume --fields id -o jsonl", "--fields has no effect with -o jsonl"),
        ("consume --value-schema a.avsc --decode none", "cannot be combined with --decode none"),
        ("consume --value-schema absent.avsc", "--value-schema absent.avsc: "),
        ("consume --schema-registry registry:8081", "invalid Schema Registry URL"),
        ("consume payments --value-schema latest", "latest needs a single topic"),
        (
            "consume --schema-registry https://ann:s3,cret@host",
            "kz consume: invalid list of Schema Registry URLs; write",
        ),
        ("produce --value-message M", "--value-message needs --value-schema"),
        ("produce --value-schema subject:absent", "subject absent: not found in the topic _schemas"),
    ],
)
def test_a_setting_that_cannot_apply_is_an_error(shop, command, message):
    name, *options = command.split()
    result = shop.tool(name, "orders", *options)
    assert result.returncode != 0 and message in result.stderr
