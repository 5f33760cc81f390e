"""Log compaction under load. Only the last value of each key remains, and producers, consumers and offset commits are
not affected."""

import json
import threading

import confluent_kafka

import kzlib

PROPERTIES = (
    "log.cleaner.backoff.ms=50\nlog.cleaner.min.cleanable.ratio=0.1\noffsets.topic.segment.bytes=20000\n"
    "offsets.topic.num.partitions=1\n"
)


def start(kz, tmp_path):
    dev = kzlib.Dev(kz, tmp_path, properties=PROPERTIES)
    dev.start()
    return dev


def log_dir(dev, partition):
    return next(dev.data.rglob(partition))


def cleaned_to(dev, partition):
    """Returns the cleaner's checkpoint offset and the base offset of the active segment."""
    directory = log_dir(dev, partition)
    checkpoint = directory.parent / "cleaner-offset-checkpoint"
    lines = checkpoint.read_text().splitlines()[2:] if checkpoint.exists() else []
    topic, _, number = partition.rpartition("-")
    done = [int(line.split()[2]) for line in lines if line.split()[:2] == [topic, number]]
    return (done or [0])[0], max(int(f.stem) for f in directory.glob("*.log"))


def wait_clean(dev, partition):
    def clean():
        done, active = cleaned_to(dev, partition)
        return done == active > 0

    kzlib.wait_for(f"{partition} to be clean up to its active segment", clean)


def read_all(dev, topic):
    """Returns (offset, key, value) for every record."""
    out = kzlib.run("kcat", "-b", dev.bootstrap, "-C", "-t", topic, "-o", "beginning", "-e", "-q", "-J", check=0).stdout
    return [(m["offset"], m["key"], m["payload"]) for m in map(json.loads, out.splitlines())]


def test_last_value_of_each_key_under_load(kz, tmp_path):
    """Consumes 100,000 records with 500 keys while they are produced and compacted, and again after a SIGKILL."""
    dev = start(kz, tmp_path)
    try:
        dev.create_topic("c", 1, "--config", "cleanup.policy=compact", "--config", "segment.bytes=200000")
        seen, problems, count = {}, [], 100_000

        def follow():
            consumer = confluent_kafka.Consumer(
                {"bootstrap.servers": dev.bootstrap, "group.id": "g", "auto.offset.reset": "earliest"}
            )
            consumer.subscribe(["c"])
            last = -1
            while last < count - 1 and not problems:
                message = consumer.poll(kzlib.LIMIT)
                if message is None or message.error() or message.offset() <= last:
                    problems.append(message and (message.error() or (last, message.offset())))
                    break
                last = message.offset()
                seen[message.key()] = message.value()
            consumer.close()

        reader = threading.Thread(target=follow)
        reader.start()
        expected = {}
        # Each batch must fit into a segment.
        producer = confluent_kafka.Producer(
            {"bootstrap.servers": dev.bootstrap, "enable.idempotence": True, "linger.ms": 2, "batch.size": 100_000}
        )
        for i in range(count):
            key, value = b"k%d" % (i * i % 997 % 500), b"value %d" % i
            expected[key] = value
            producer.produce("c", value, key=key, on_delivery=lambda error, _: error and problems.append(error))
            if i % 100 == 0:
                producer.poll(0)
        assert producer.flush(kzlib.LIMIT) == 0
        reader.join(2 * kzlib.LIMIT)
        assert not problems, problems
        assert seen == expected

        wait_clean(dev, "c-0")
        clean, _ = cleaned_to(dev, "c-0")
        before = read_all(dev, "c")
        assert {k.encode(): v.encode() for _, k, v in before} == expected
        keys = [key for offset, key, _ in before if offset < clean]
        assert len(keys) == len(set(keys))
        assert len(before) < count / 10

        dev.kill()
        dev.start()
        assert read_all(dev, "c") == before
    finally:
        dev.stop()


def test_offsets_topic_is_compacted(kz, tmp_path):
    dev = start(kz, tmp_path)
    try:
        dev.create_topic("t")
        consumer = confluent_kafka.Consumer(
            {"bootstrap.servers": dev.bootstrap, "group.id": "g", "enable.auto.commit": False}
        )
        for i in range(1, 2001):
            consumer.commit(offsets=[confluent_kafka.TopicPartition("t", 0, i)], asynchronous=i % 50 != 0)
        wait_clean(dev, "__consumer_offsets-0")
        size = sum(f.stat().st_size for f in log_dir(dev, "__consumer_offsets-0").glob("*.log"))
        assert size < 40_000, f"{size} bytes for one committed offset"
        dev.kill()
        dev.start()
        assert consumer.committed([confluent_kafka.TopicPartition("t", 0)], timeout=kzlib.LIMIT)[0].offset == 2000
        consumer.close()
    finally:
        dev.stop()


def test_a_disabled_cleaner_forgets_the_checkpoint_of_a_deleted_topic(kz, tmp_path):
    """A new topic with that name would count as clean, and could lose a tombstone while the deleted record remains."""
    dev = kzlib.Dev(kz, tmp_path, properties="log.cleaner.enable=false\n")
    dev.start()
    try:
        dev.create_topic("c", 1, "--config", "cleanup.policy=compact")
        kzlib.run("kcat", "-b", dev.bootstrap, "-P", "-t", "c", "-K:", input="a:1\nb:1\n", check=0)
        checkpoint = log_dir(dev, "c-0").parent / "cleaner-offset-checkpoint"
        dev.stop()
        checkpoint.write_text("0\n1\nc 0 2\n")
        dev.start()
        assert checkpoint.read_text() == "0\n1\nc 0 2\n"
        dev.tool("topics", "--delete", "--topic", "c", check=0)
        kzlib.wait_for("the checkpoint to be removed", lambda: checkpoint.read_text() == "0\n0\n")
    finally:
        dev.stop()
