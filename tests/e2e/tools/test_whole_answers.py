"""The reading tools give all records that were asked for, or say what is missing and exit with status 1."""

import json
import signal
import time

import pytest

import kzlib
from kzlib.kafka import transactions
from kzlib.kafka.cluster import Cluster
from kzlib.kafka.relay import Relay
from kzlib.scenarios import consume_produce
from kzlib.tools.console import Api, dev_url

NOON = 1714564800000  # 2024-05-01T12:00Z


def numbers(first, end):
    return "".join(f"{i}\n" for i in range(first, end))


def delete_before(dev, topic, offset, tmp_path):
    file = tmp_path / "offsets.json"
    file.write_text(json.dumps({"version": 1, "partitions": [{"topic": topic, "partition": 0, "offset": offset}]}))
    dev.tool("delete-records", "--offset-json-file", file, check=0)


@pytest.fixture
def clock_ahead(dev, topic):
    """The first record is an hour ahead of the records 0 to 9."""
    consume_produce.create(dev.kz, dev.bootstrap, topic, 1)
    records = [dict(timestamp=NOON + i, value=str(i)) for i in range(10)]
    consume_produce.write(dev.bootstrap, topic, [dict(timestamp=NOON + 3_600_000, value="ahead"), *records])
    return topic


@pytest.mark.parametrize("options, expected", [("", numbers(0, 5)), ("--tail 2", numbers(3, 5))])
def test_until_finds_the_records_behind_a_later_one(dev, clock_ahead, options, expected):
    until = ["--until", "2024-05-01T12:00:00.005Z"]
    assert dev.tool("consume", clock_ahead, *until, *options.split(), check=0).stdout == expected


def test_the_console_finds_the_records_behind_a_later_one(dev, clock_ahead):
    api = Api(dev_url(dev))
    with api.open("GET", f"topics/{clock_ahead}/download", from_time=NOON + 2) as response:
        assert [json.loads(line)["value"] for line in response] == ["0", "1", "2"]
    with api.events(f"topics/{clock_ahead}/search", from_time=NOON + 2) as events:
        assert [record["value"] for _, data in events for record in data.get("records", [])] == ["2", "1", "0"]


@pytest.mark.parametrize(
    "command", ["consume {} --group {}", "console-consumer --topic {} --group {} --from-beginning"]
)
def test_a_group_reports_deleted_offsets_once(dev, topic, tmp_path, command):
    command = command.format(topic, topic).split()
    dev.create_topic(topic)
    dev.tool("produce", topic, input=numbers(0, 10), check=0)
    dev.tool(*command, "--max-messages", 2, check=0)
    delete_before(dev, topic, 8, tmp_path)
    after_gap = dev.tool(*command, "--max-messages", 1, check=1)
    assert after_gap.stdout == "8\n" and after_gap.stderr.count(f"offsets 2 to 7 of {topic}-0") == 1
    later = dev.tool(*command, "--max-messages", 1, check=0)
    assert later.stdout == "9\n" and "Left out" not in later.stderr


def test_a_new_group_and_offset_0_miss_nothing_but_a_deleted_offset_does(dev, topic, tmp_path):
    dev.create_topic(topic)
    dev.tool("produce", topic, input=numbers(0, 10), check=0)
    delete_before(dev, topic, 8, tmp_path)
    for options in ["--group", topic], ["--offset", 0], ["--offset", 8]:
        assert dev.tool("consume", topic, *options, check=0).stdout == "8\n9\n"
    resumed = dev.tool("consume", topic, "--offset", 5, check=1)
    assert resumed.stdout == "8\n9\n" and f"left out offsets 5 to 7 of {topic}-0" in resumed.stderr


def test_where_names_the_records_that_it_cannot_judge(dev, topic):
    dev.create_topic(topic)
    values = ['{"id":5,"t":NaN}', '{"id":5,"cut', "plain text", '{"id":5}']
    dev.tool("produce", topic, input="\n".join(values), check=0)
    found = dev.tool("consume", topic, "--where", "id = 5", check=1)
    assert found.stdout.splitlines() == [values[0], values[3]]
    assert [line.split(": ")[1] for line in found.stderr.splitlines()] == [f"left out {topic}-0@1"]
    columns = dev.tool("consume", topic, "--fields", "id", check=1)
    assert columns.stdout == "5\n\n\n5\n" and f"left out the fields of {topic}-0@1" in columns.stderr
    # Another condition decides.
    assert dev.tool("consume", topic, "--where", "id = 5", "--grep", "NaN", check=0).stdout == values[0] + "\n"
    assert "cannot be applied to all" in Api(dev_url(dev)).error(f"topics/{topic}/download", where="id = 5")["message"]


def test_where_compares_avro_timestamps_as_times(dev, topic, tmp_path):
    dev.create_topic(topic)
    field = {"name": "at", "type": {"type": "long", "logicalType": "timestamp-millis"}}
    (tmp_path / "e.avsc").write_text(json.dumps({"type": "record", "name": "E", "fields": [field]}))
    schema = ["--value-schema", tmp_path / "e.avsc"]
    dev.tool("produce", topic, *schema, input="".join(f'{{"at":{NOON + ms}}}\n' for ms in (-1, 500)), check=0)
    found = dev.tool("consume", topic, *schema, "--where", "at >= 2024-05-01T14:00+02:00", check=0)
    assert found.stdout == '{"at":"2024-05-01T12:00:00.500Z"}\n'
    assert "cannot be compared" in dev.tool("consume", topic, *schema, "--where", f"at >= {NOON}", check=1).stderr


def test_an_encoding_of_a_deserializer_is_not_ignored_in_silence(dev, topic):
    dev.create_topic(topic)
    dev.tool("produce", topic, input="one\n", check=0)
    read = ["console-consumer", "--topic", topic, "--partition", 0, "--offset", 0, "--max-messages", 1, "--property"]
    for encoding, warned in ("GBK", True), ("UTF-8", False):
        done = dev.tool(*read, f"value.deserializer.deserializer.encoding={encoding}", check=0)
        assert ("has no effect" in done.stderr) == warned


def test_consume_names_the_properties_that_need_a_group(dev, topic, tmp_path):
    dev.create_topic(topic)
    (tmp_path / "client").write_text("client.id=me\nclient.rack=a\n")
    read = ["consume", topic, "--command-config", tmp_path / "client"]
    assert dev.tool(*read, check=0).stderr.startswith("hint: these properties have no effect here: client.rack;")
    assert dev.tool(*read, "--group", topic, check=0).stderr == ""


def test_mirror_maker_copies_no_aborted_record(kz, start_dev, tmp_path):
    source, target = start_dev(topics={"t": 1}), start_dev(topics={"t": 1})
    writer = transactions.producer(source.bootstrap_servers, "writer")
    for value, end in ("aborted", writer.abort_transaction), ("committed", writer.commit_transaction):
        writer.begin_transaction()
        writer.produce("t", value)
        writer.flush(kzlib.LIMIT)
        end(kzlib.LIMIT)
    (tmp_path / "from").write_text(
        f"bootstrap.servers={source.bootstrap_servers}\ngroup.id=g\nauto.offset.reset=earliest\n"
    )
    (tmp_path / "to").write_text(f"bootstrap.servers={target.bootstrap_servers}\n")
    files = ["--consumer.config", tmp_path / "from", "--producer.config", tmp_path / "to"]
    mirror = kzlib.Process([kz, "mirror-maker", *files, "--include", "t"], tmp_path / "log")
    try:
        kzlib.wait_for("the copy", lambda: "committed" in target.run("consume", "t"))
        assert target.run("consume", "t") == "committed\n"
    finally:
        mirror.kill()


@pytest.mark.parametrize("recreated", [False, True])
def test_a_group_notices_a_recreated_topic_without_topic_ids(kz, start_dev, tmp_path, recreated):
    old = start_dev(topics={"t": 1}, config={"inter.broker.protocol.version": "2.7"})
    old.run("produce", "t", input=numbers(0, 5))
    command = [kz, "consume", "t", "-b", old.bootstrap_servers, "--group", "g", "--follow"]
    reader = kzlib.Process(command, tmp_path / "out")
    try:
        kzlib.wait_for("the old records", lambda: reader.output() == numbers(0, 5))
        reader.kill(signal.SIGSTOP)
        if recreated:
            old.run("topics", "delete", "t")
            kzlib.wait_for("the deletion", lambda: "t" not in old.run("topics", "list").split())
            old.run("topics", "create", "t")
        old.restart(0)
        old.run("produce", "t", input=numbers(100, 120))
        reader.kill(signal.SIGCONT)
        kzlib.wait_for("the last record", lambda: reader.output().endswith("119\n"))
        records = [line + "\n" for line in reader.output().splitlines() if line.isdigit()]
        assert "".join(records) == numbers(0, 5) + numbers(100, 120)
        assert reader.output().count("created again") == recreated
    finally:
        reader.kill()


@pytest.mark.parametrize("recreated", [False, True])
def test_a_scan_notices_a_recreated_topic_without_topic_ids(kz, start_dev, tmp_path, recreated):
    old = start_dev(topics={"t": 1}, config={"inter.broker.protocol.version": "2.7"})
    old.run("produce", "t", input=numbers(0, 5))
    reader = kzlib.Process([kz, "consume", "t", "-b", old.bootstrap_servers, "--follow", "-n", 25], tmp_path / "out")
    try:
        kzlib.wait_for("the old records", lambda: reader.output() == numbers(0, 5))
        reader.kill(signal.SIGSTOP)
        if recreated:
            old.run("topics", "delete", "t")
            kzlib.wait_for("the deletion", lambda: "t" not in old.run("topics", "list").split())
            old.run("topics", "create", "t")
        old.run("produce", "t", input=numbers(100, 120))
        time.sleep(0.6)  # a shorter pause needs no check
        reader.kill(signal.SIGCONT)
        assert reader.wait_for_exit() == recreated
        assert ("created again" if recreated else numbers(0, 5) + numbers(100, 120)) in reader.output()
    finally:
        reader.kill()


def test_a_client_returns_to_its_bootstrap_address_when_the_brokers_have_moved(kz, tmp_path):
    cluster = Cluster(kz, tmp_path, ["kz"])
    broker = cluster.brokers[0]
    balancer = Relay(broker.port)
    cluster.create_topic("t", replicas=1)
    cluster.tool("produce", "t", input="before\n", check=0)
    address = f"127.0.0.1:{balancer.server.getsockname()[1]}"
    commands = ["consume t --follow", "console-consumer --topic t --partition 0 --offset earliest"]
    readers = [kzlib.Process([kz, *c.split(), "-b", address], tmp_path / c.split()[0]) for c in commands]
    try:
        kzlib.wait_for("the first record", lambda: all("before" in reader.output() for reader in readers))
        broker.stop()
        broker.port = balancer.broker_port = kzlib.free_port()
        broker.start()
        cluster.tool("produce", "t", input="after\n", check=0)
        kzlib.wait_for("the second record", lambda: all("after\n" in reader.output() for reader in readers))
    finally:
        for reader in readers:
            reader.kill()
        cluster.close()


def test_a_client_does_not_follow_its_bootstrap_address_into_another_cluster(kz, start_dev, tmp_path):
    first, second = start_dev(topics={"t": 1}), start_dev(topics={"t": 1})
    for cluster, value in (first, "ours\n"), (second, "theirs\n"):
        cluster.run("produce", "t", input=value)
    first_port, second_port = (int(c.bootstrap_servers.rpartition(":")[2]) for c in (first, second))
    balancer = Relay(first_port)
    address = f"127.0.0.1:{balancer.server.getsockname()[1]}"
    command = [kz, "console-consumer", "--topic", "t", "--partition", 0, "--offset", "earliest", "-b", address]
    reader = kzlib.Process(command, tmp_path / "out")
    try:
        kzlib.wait_for("the record", lambda: "ours" in reader.output())
        balancer.broker_port = second_port
        first.stop(0)
        kzlib.wait_for("the error", lambda: "belongs to another cluster" in reader.output())
        first.start(0)
        first.run("produce", "t", input="again\n")
        kzlib.wait_for("the next record", lambda: "again\n" in reader.output())
        assert "theirs" not in reader.output()
    finally:
        reader.kill()


def test_mirror_maker_stops_before_records_that_only_the_target_has_expired(kz, start_dev, tmp_path):
    source, target = start_dev(topics={"t": 1}, config={"log.retention.ms": -1}), start_dev()
    source.run("produce", "t", "--input", "jsonl", input=json.dumps({"value": "old", "timestamp": NOON}))
    (tmp_path / "from").write_text(
        f"bootstrap.servers={source.bootstrap_servers}\ngroup.id=g\nauto.offset.reset=earliest\n"
    )
    (tmp_path / "to").write_text(f"bootstrap.servers={target.bootstrap_servers}\n")
    command = [kz, "mirror-maker", "--consumer.config", tmp_path / "from", "--producer.config", tmp_path / "to"]
    assert "--allow-expired" in kzlib.run(*command, "--include", "t", check=255).stderr
    assert target.run("consume", "t") == ""
    mirror = kzlib.Process([*command, "--include", "t", "--allow-expired"], tmp_path / "log")
    try:
        kzlib.wait_for("the copy", lambda: target.run("get-offsets", "--topic", "t") == "t:0:1\n")
    finally:
        mirror.kill()


def test_the_console_lists_up_to_a_time_and_names_a_deleted_start(dev, clock_ahead, tmp_path):
    api, route = Api(dev_url(dev)), f"topics/{clock_ahead}/"
    assert [record["value"] for record in api.get(route + "records", from_time=NOON + 2)["records"]] == ["2", "1", "0"]
    with api.open("GET", route + "download", order="oldest", from_time=NOON + 9) as response:
        assert [json.loads(line)["value"] for line in response] == ["ahead", "9"]
    delete_before(dev, clock_ahead, 6, tmp_path)
    assert "4 offsets were deleted" in api.error(route + "download", order="oldest", from_offset=2)["message"]


def test_a_trust_store_from_a_pipe_does_not_switch_tls_off(dev, topic, tmp_path):
    dev.create_topic(topic)
    new = "openssl", "req", "-x509", "-nodes", "-newkey", "rsa:2048", "-subj", "/CN=ca", "-keyout", tmp_path / "key"
    kzlib.run(*new, "-out", tmp_path / "ca.pem", check=0)
    (tmp_path / "client").write_text(
        "security.protocol=SSL\nssl.truststore.type=PEM\nssl.truststore.location=/dev/fd/7\n"
    )
    produce = f'echo secret | "$0" produce {topic} -b {dev.bootstrap} --timeout 3s --command-config "$1" 7< <(cat "$2")'
    failed = kzlib.run("bash", "-c", produce, dev.kz, tmp_path / "client", tmp_path / "ca.pem", check=1)
    assert "/dev/fd/7" not in failed.stderr and dev.tool("consume", topic, check=0).stdout == ""


def test_marks_blank_lines_and_tabs_in_records(dev, topic):
    dev.create_topic(topic)
    dev.tool("produce", topic, "--input", "jsonl", input='\ufeff{"key":"k","value":"v"}\n' * 2, check=0)
    dev.tool("produce", topic, "--tombstone", input="a\n\nb\n", check=0)
    assert "UTF-16" in dev.tool("console-producer", "--topic", topic, input="a\n".encode("utf-16"), check=1).stderr
    read = ["--topic", topic, "--partition", 0, "--offset", 0, "--max-messages", 4, "--property", "print.key=true"]
    shown = dev.tool("console-consumer", *read, "--property", r"key.separator=\t", check=0).stdout
    assert shown == "k\tv\nk\tv\na\tnull\nb\tnull\n"
