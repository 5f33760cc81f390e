"""A continuous load on a cluster on ssh_hosts: librdkafka's idempotent producer with acks=all, and a consumer group.

The clients run in a process in the lab, which executes this module. It responds to each command on its input with a
line of JSON."""

import collections
import json
import os
import select
import subprocess
import sys
import threading
import time

import confluent_kafka
import confluent_kafka.admin

import kzlib
from kzlib.deploy import isr_history
from kzlib.kafka.load import poll_records

PARTITIONS = 6
MIN_ISR = 2


class DeploymentLoad:
    """Creates a topic with three replicas and starts the clients. Usable as a context manager.

    `config` has further librdkafka settings. `zookeeper_dir` holds the transaction logs on the hosts; see `history`."""

    def __init__(
        self,
        hosts,
        bootstrap="kafka1:9092,kafka2:9092,kafka3:9092",
        config=None,
        topic="load",
        records_per_second=20,
        record_bytes=100,
        zookeeper_dir="/var/lib/zookeeper",
    ):
        self.topic = topic
        self.log = hosts.lab.dir / f"{topic}.log"
        options = [{"bootstrap.servers": bootstrap, **(config or {})}, topic, records_per_second, record_bytes]
        self.history = isr_history.IsrHistory(hosts, zookeeper_dir, MIN_ISR)
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                hosts.lab.argv(*kzlib.module_command(__name__), json.dumps(options)),
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
            )
        try:
            self.await_progress()
        except BaseException:
            self.close()
            raise

    def request(self, command):
        print(command, file=self.process.stdin, flush=True)
        ready, _, _ = select.select([self.process.stdout], [], [], 4 * kzlib.LIMIT)
        response = self.process.stdout.readline() if ready else ""
        assert response, f"the load failed at {command!r}; end of its log:\n{self.log.read_text()[-3000:]}"
        return json.loads(response)

    def await_progress(self):
        """Waits until each partition has acknowledged a new record, and the group has received all records up to it."""
        self.request("progress")

    def await_acknowledgements(self):
        """Waits until all records that were sent so far, and a new one for each partition, are acknowledged."""
        self.request("acknowledgements")

    def verify(self):
        """Asserts that no partition has fallen below min.insync.replicas since the last call, and calls
        verify_records()."""
        self.verify_records()
        violations = self.history.take_violations()
        assert not violations, (
            f"{len(violations)} partition states were below min.insync.replicas, first: {violations[:5]}"
        )

    def verify_records(self):
        """Asserts that no send has failed, and that the log has each acknowledged record once, in order and at its
        acknowledged offset.

        Also asserts that the group has received all of them. The load continues."""
        self.await_progress()
        problems = self.request("verify")
        assert not problems, f"records of {self.topic}: {problems}"

    def close(self):
        self.history.close()
        self.process.stdin.close()
        self.process.wait(kzlib.LIMIT)
        self.process.stdout.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()


def find_problems(acknowledged, log):
    """Compares {number: (partition, offset)} with the (partition, offset, number) tuples of the log, which are in
    offset order."""
    stored = set(log)
    last = {}
    out_of_order = []
    for partition, _, number in log:
        if number < last.get(partition, -1):
            out_of_order.append(number)
        last[partition] = number
    problems = {
        "lost": [number for number, place in acknowledged.items() if (*place, number) not in stored],
        "duplicate": [
            number for number, count in collections.Counter(record[2] for record in log).items() if count > 1
        ],
        "out of order": out_of_order,
    }
    return {name: numbers[:20] for name, numbers in problems.items() if numbers}


class Clients:
    """The process in the lab. A record's value starts with its sequence number, which also selects its partition."""

    def __init__(self, config, topic, records_per_second, record_bytes):
        self.config = {"reconnect.backoff.max.ms": 500, "topic.metadata.refresh.interval.ms": 2000, **config}
        self.topic, self.records_per_second, self.record_bytes = topic, records_per_second, record_bytes
        self.sent = 0
        self.acknowledged, self.received, self.errors = {}, set(), []
        admin = confluent_kafka.admin.AdminClient(self.config)
        new = confluent_kafka.admin.NewTopic(topic, PARTITIONS, 3, config={"min.insync.replicas": str(MIN_ISR)})
        admin.create_topics([new], operation_timeout=kzlib.LIMIT)[topic].result()
        # A fatal error of librdkafka ends its client's thread, which would otherwise look like a stuck cluster.
        threading.excepthook = lambda failure: self.errors.append(f"{failure.thread.name}: {failure.exc_value!r}")
        for client in self.produce, self.consume:
            threading.Thread(target=client, daemon=True).start()

    def on_delivery(self, error, record):
        if error:
            self.errors.append(str(error))
        else:
            self.acknowledged[int(record.value())] = (record.partition(), record.offset())

    def produce(self):
        producer = confluent_kafka.Producer({**self.config, "enable.idempotence": True, "acks": "all"})
        start = time.monotonic()
        while True:
            while self.sent < (time.monotonic() - start) * self.records_per_second:
                producer.produce(
                    self.topic,
                    str(self.sent).ljust(self.record_bytes),
                    partition=self.sent % PARTITIONS,
                    on_delivery=self.on_delivery,
                )
                self.sent += 1
            producer.poll(0.05)

    def consume(self):
        consumer = confluent_kafka.Consumer(
            {
                **self.config,
                "group.id": self.topic,
                "auto.offset.reset": "earliest",
                "auto.commit.interval.ms": 1000,
                "heartbeat.interval.ms": 1000,
            }
        )
        consumer.subscribe([self.topic])
        while True:
            self.received.update(int(record.value()) for record in poll_records(consumer, 0.1))

    def acknowledgements(self):
        wanted = range(self.sent + PARTITIONS)
        kzlib.wait_for(
            "the acknowledgements", lambda: self.errors or all(number in self.acknowledged for number in wanted)
        )
        assert not self.errors, f"the clients failed: {self.errors[:5]}"
        return len(wanted)

    def progress(self):
        wanted = range(self.acknowledgements())
        kzlib.wait_for("the group to receive all records", lambda: self.received.issuperset(wanted))

    def verify(self):
        acknowledged = dict(self.acknowledged)
        reader = confluent_kafka.Consumer(
            {
                **self.config,
                "group.id": self.topic,
                "enable.auto.commit": False,
                "enable.partition.eof": True,
                "fetch.wait.max.ms": 10,
            }
        )
        reader.assign([confluent_kafka.TopicPartition(self.topic, partition, 0) for partition in range(PARTITIONS)])
        log, unfinished = [], set(range(PARTITIONS))
        while unfinished:
            record = reader.poll(kzlib.LIMIT)
            assert record is not None, f"cannot read partitions {unfinished}"
            if not record.error():
                log.append((record.partition(), record.offset(), int(record.value())))
            elif record.error().code() == confluent_kafka.KafkaError._PARTITION_EOF:
                unfinished.discard(record.partition())
        reader.close()
        return find_problems(acknowledged, log)


if __name__ == "__main__":
    try:
        clients = Clients(*json.loads(sys.argv[1]))
        for line in sys.stdin:
            print(json.dumps(getattr(clients, line.strip())()), flush=True)
    except Exception:
        sys.excepthook(*sys.exc_info())
    os._exit(0)  # librdkafka's destructors would wait for the brokers
