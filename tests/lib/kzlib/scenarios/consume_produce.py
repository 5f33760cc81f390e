"""Checks of `kz consume`, `kz produce` and `kz lag` that run against kz's broker and against Apache's. librdkafka is
the reference."""

import json

import confluent_kafka

import kzlib

AWKWARD = [
    dict(
        partition=0,
        timestamp=1000,
        key=b"a",
        value=b'{"id": 9223372036854775807}',
        headers=[("h", b"1"), ("h", None), ("b", b"\xff")],
    ),
    dict(partition=2, timestamp=2000, key=b"\x00\xfe", value=bytes(range(256)), headers=None),
    dict(partition=0, timestamp=3000, key=b"a", value=None, headers=None),
    dict(partition=2, timestamp=4000, key=None, value=b"", headers=[("", b"")]),
    dict(partition=1, timestamp=5000, key=b"", value="line\nbreak \x1b[2J ü".encode(), headers=None),
]


def tool(kz, bootstrap, name, *args, check=0, **kw):
    return kzlib.run(kz, name, "-b", bootstrap, *args, check=check, **kw)


def create(kz, bootstrap, topic, partitions):
    tool(
        kz, bootstrap, "topics", "--create", "--topic", topic, "--partitions", partitions, "--config", "retention.ms=-1"
    )
    kzlib.wait_for("the leaders", lambda: tool(kz, bootstrap, "consume", topic))


def write(bootstrap, topic, records, **config):
    producer = confluent_kafka.Producer({"bootstrap.servers": bootstrap, **config})
    for record in records:
        producer.produce(topic, **{name: value for name, value in record.items() if value is not None})
    assert producer.flush(kzlib.LIMIT) == 0


def read(bootstrap, topic, partitions):
    """Returns all records in the form that write() takes, sorted by timestamp."""
    consumer = confluent_kafka.Consumer(
        {
            "bootstrap.servers": bootstrap,
            "group.id": "unused",
            "enable.auto.commit": False,
            "enable.partition.eof": True,
            "fetch.wait.max.ms": 10,
        }
    )
    consumer.assign([confluent_kafka.TopicPartition(topic, p, 0) for p in range(partitions)])
    records = []
    while partitions:
        m = consumer.poll(kzlib.LIMIT)
        if m.error():
            assert m.error().code() == confluent_kafka.KafkaError._PARTITION_EOF
            partitions -= 1
        else:
            records.append(
                dict(
                    partition=m.partition(),
                    timestamp=m.timestamp()[1],
                    key=m.key(),
                    value=m.value(),
                    headers=m.headers(),
                )
            )
    consumer.close()
    return sorted(records, key=lambda record: record["timestamp"])


def check_exact_copy(kz, bootstrap, topic):
    for name in topic, topic + "-copy":
        create(kz, bootstrap, name, 3)
    write(bootstrap, topic, AWKWARD, **{"compression.type": "zstd"})
    dump = tool(kz, bootstrap, "consume", topic, "-o", "jsonl").stdout
    assert [json.loads(line)["timestamp"] for line in dump.split("\n")[:-1]] == [1000, 2000, 3000, 4000, 5000]
    tool(kz, bootstrap, "produce", topic + "-copy", "--input", "jsonl", "--keep-partitions", input=dump)
    assert read(bootstrap, topic + "-copy", 3) == AWKWARD
    assert [
        r["timestamp"] for r in json.loads(tool(kz, bootstrap, "consume", topic, "--tail", 2, "-o", "json").stdout)
    ] == [4000, 5000]


def check_transactions_and_lag(kz, bootstrap, topic):
    def lag():
        (row,) = json.loads(tool(kz, bootstrap, "lag", topic, "-o", "json").stdout)
        return row

    create(kz, bootstrap, topic, 1)
    producer = confluent_kafka.Producer({"bootstrap.servers": bootstrap, "transactional.id": topic})
    producer.init_transactions(kzlib.LIMIT)
    for values, end in (["a", "b"], producer.commit_transaction), (["x", "y"], producer.abort_transaction):
        producer.begin_transaction()
        for value in values:
            producer.produce(topic, value, timestamp=1000)
        producer.flush(kzlib.LIMIT)
        end(kzlib.LIMIT)
    kzlib.wait_for(
        "both markers", lambda: tool(kz, bootstrap, "get-offsets", "--topic", topic).stdout == f"{topic}:0:6\n"
    )
    assert tool(kz, bootstrap, "consume", topic, "--tail", 1).stdout == "b\n"
    assert tool(kz, bootstrap, "consume", topic, "--isolation-level", "read_uncommitted").stdout == "a\nb\nx\ny\n"

    assert tool(kz, bootstrap, "consume", topic, "--group", topic, "-n", 1).stdout == "a\n"
    row = lag()
    assert (row["lag"], row["lag_estimated"], row["next_record_offset"]) == (1, False, 1) and row["lag_ms"] > 10**12
    assert tool(kz, bootstrap, "consume", topic, "--group", topic, "-n", 1).stdout == "b\n"
    row = lag()
    assert (row["current_offset"], row["log_end_offset"], row["lag"], row["lag_ms"]) == (2, 6, 0, 0)
