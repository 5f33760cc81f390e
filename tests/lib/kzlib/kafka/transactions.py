"""Transactional librdkafka clients, and checks of what read_committed consumers see."""

import contextlib
import queue
import signal
import threading

import confluent_kafka
from confluent_kafka import TopicPartition

import kzlib

FAULT_CONFIG = {"transaction.timeout.ms": 10000}  # also limits the wait for a paused broker
# For producers that send offsets. librdkafka 2.16 drops a broker that is down. If that was the group coordinator,
# send_offsets_to_transaction() ignores its timeout and waits until some connection changes its state, as an idle one
# now does. Source: https://github.com/confluentinc/librdkafka/issues/5511
# It also drops all brokers when none is reachable, unless it may not return to the bootstrap servers.
FIND_COORDINATOR_AGAIN = {"connections.max.idle.ms": 5000, "metadata.recovery.strategy": "none"}


def producer(bootstrap, transactional_id, **config):
    p = confluent_kafka.Producer(
        {
            "bootstrap.servers": bootstrap,
            "transactional.id": transactional_id,
            "linger.ms": 1,
            "retry.backoff.ms": 20,
            "reconnect.backoff.max.ms": 200,
            **config,
        }
    )
    p.init_transactions(kzlib.LIMIT)
    return p


def send_offsets(p, offsets, c):
    """Like p.send_offsets_to_transaction(), with a timeout that holds; see FIND_COORDINATOR_AGAIN. After it, the caller
    must replace the producer, as after any other error."""
    outcome, group = queue.SimpleQueue(), c.consumer_group_metadata()

    def send():
        try:
            outcome.put(p.send_offsets_to_transaction(offsets, group, kzlib.LIMIT))
        except BaseException as error:
            outcome.put(error)

    threading.Thread(target=send, daemon=True).start()
    try:
        error = outcome.get(timeout=kzlib.LIMIT / 4)
    except queue.Empty:
        error = confluent_kafka.KafkaException(confluent_kafka.KafkaError(confluent_kafka.KafkaError._TIMED_OUT))
    if error:
        raise error


def committed_records(bootstrap, topic, partition, last=None):
    """Returns all committed records of a partition, up to the record with value `last` if given.

    Pass `last` in a multi-broker cluster: a newly elected leader may report an end offset that is too low (KIP-207)."""
    c = confluent_kafka.Consumer(
        {
            "bootstrap.servers": bootstrap,
            "group.id": "everything",
            "isolation.level": "read_committed",
            "enable.partition.eof": True,
            "enable.auto.commit": False,
        }
    )
    c.assign([TopicPartition(topic, partition, 0)])
    out = []
    while (m := c.poll(kzlib.LIMIT)) is not None:
        if not m.error():
            out.append(m)
            if m.value() == last:
                break
        elif m.error().code() == confluent_kafka.KafkaError._PARTITION_EOF and last is None:
            break
    c.close()
    return out


def consumer(bootstrap, group):
    return confluent_kafka.Consumer(
        {
            "bootstrap.servers": bootstrap,
            "group.id": group,
            "enable.auto.commit": False,
            "auto.offset.reset": "earliest",
            "isolation.level": "read_committed",
            "session.timeout.ms": 6000,
            "reconnect.backoff.max.ms": 200,
            "socket.timeout.ms": 10000,
            "topic.metadata.refresh.interval.ms": 1000,
        }
    )


class ClientThread(threading.Thread):
    """A thread that calls work() until stopped and retries after Kafka errors. `done` counts completed operations."""

    def __init__(self, bootstrap, name):
        super().__init__(daemon=True, name=name)
        self.bootstrap = bootstrap
        self.stop = threading.Event()
        self.done = self.retries = 0

    def run(self):
        while not self.stop.is_set():
            try:
                self.work()
            except confluent_kafka.KafkaException:
                self.retries += 1
                self.stop.wait(0.1)

    def end(self):
        self.stop.set()
        self.join(3 * kzlib.LIMIT)
        assert not self.is_alive(), self.name


class Appender(ClientThread):
    """Writes "NAME NUMBER" to every partition in one transaction, and aborts every fourth transaction.

    A transaction whose commit returned an error may have either outcome, but it must be the same in all partitions."""

    def __init__(self, bootstrap, name, topic, partitions):
        super().__init__(bootstrap, name)
        self.topic, self.partitions = topic, partitions
        self.number = 0
        self.committed, self.offered = set(), set()  # offered: a commit was requested

    def work(self):
        p = producer(self.bootstrap, self.name, **FAULT_CONFIG)
        while not self.stop.is_set():
            self.append(p, commit=self.number % 4 != 3)

    def append(self, p, commit):
        self.number += 1
        value = f"{self.name} {self.number}".encode()
        p.begin_transaction()
        for partition in range(self.partitions):
            p.produce(self.topic, value, partition=partition)
        if commit:
            self.offered.add(self.number)
            p.commit_transaction(kzlib.LIMIT)
            self.committed.add(self.number)
            self.done += 1
        else:
            p.flush(kzlib.LIMIT)  # otherwise the abort discards the records before they are sent
            p.abort_transaction(kzlib.LIMIT)
        return value

    def append_last(self):
        """Commits a final transaction with a new producer, which also aborts any open transaction."""
        return kzlib.wait_for(
            "a last transaction", lambda: self.append(producer(self.bootstrap, self.name), commit=True)
        )

    def check(self, lists):
        """Asserts that all partitions contain the same transactions, consistent with the commit results."""
        first, *others = [
            [int(n) for name, n in (m.value().decode().split() for m in found) if name == self.name] for found in lists
        ]
        assert others == [first] * len(others), f"{self.name}: a transaction is visible in only some partitions"
        assert first == sorted(set(first)), f"{self.name}: duplicate records or records out of order"
        assert not self.committed - set(first), f"{self.name}: lost {self.committed - set(first)}"
        assert not set(first) - self.offered, (
            f"{self.name}: visible without a commit request: {set(first) - self.offered}"
        )


class CommittedReader(ClientThread):
    """A read_committed consumer that records (offset, value) pairs by partition."""

    def __init__(self, bootstrap, topic, partitions):
        super().__init__(bootstrap, "reader")
        self.topic, self.seen = topic, [[] for _ in range(partitions)]

    def work(self):
        with contextlib.closing(consumer(self.bootstrap, self.name)) as c:
            c.assign([TopicPartition(self.topic, p, 0) for p in range(len(self.seen))])
            while not self.stop.is_set():
                if (m := c.poll(0.2)) is not None and not m.error():
                    self.seen[m.partition()].append((m.offset(), m.value()))
                    self.done += 1


class Copier(ClientThread):
    """A consume-transform-produce loop that commits offsets in the same transaction as the records.

    After a failure it resumes from the committed offsets. The group id is the name of the source topic."""

    BATCH_SIZE, CONFIG = 50, {}

    def __init__(self, bootstrap, source, target):
        super().__init__(bootstrap, "copier")
        self.source, self.target = source, target

    def work(self):
        with contextlib.closing(consumer(self.bootstrap, self.source)) as c:
            p = producer(self.bootstrap, self.source, **FIND_COORDINATOR_AGAIN, **self.CONFIG)
            self.begin(c)
            while not self.stop.is_set():
                if messages := [m for m in c.consume(self.BATCH_SIZE, 0.2) if not m.error()]:
                    p.begin_transaction()
                    for m in messages:
                        p.produce(self.target, m.value() + b"!", partition=m.partition())
                    read = {m.partition(): TopicPartition(self.source, m.partition(), m.offset() + 1) for m in messages}
                    send_offsets(p, list(read.values()), c)
                    self.finish(c, p)
                    self.done += 1

    def begin(self, c):
        c.subscribe([self.source])

    def finish(self, c, p):
        p.commit_transaction(kzlib.LIMIT)


class AbortingCopier(Copier):
    """Aborts every fourth transaction and resumes from the group's offsets. The copy differs if offsets and records are
    not atomic."""

    BATCH_SIZE, CONFIG = 5000, FAULT_CONFIG

    def __init__(self, bootstrap, source, target, partitions):
        super().__init__(bootstrap, source, target)
        self.partitions = [TopicPartition(source, p) for p in range(partitions)]

    def begin(self, c):
        committed = c.committed(self.partitions, kzlib.LIMIT)
        for p in committed:
            if p.error:
                raise confluent_kafka.KafkaException(p.error)
        c.assign([TopicPartition(p.topic, p.partition, max(p.offset, 0)) for p in committed])

    def finish(self, c, p):
        if self.done % 4 != 3:
            p.commit_transaction(kzlib.LIMIT)
            return
        p.flush(kzlib.LIMIT)
        p.abort_transaction(kzlib.LIMIT)
        self.begin(c)


def wait_for_progress(clients, count):
    for client, before in [(c, c.done) for c in clients]:
        kzlib.wait_for(f"{client.name} to make progress", lambda: client.done >= before + count)


def check_appends_with_broker_failures(cluster, brokers, pauses=False):
    """A list-append test in the style of Jepsen.

    Three producers append to the same partitions while a reader and a copier consume them. Each of `brokers` is killed
    and restarted in turn. With `pauses`, each is also paused beyond its session timeout, so that it loses its roles
    without noticing."""
    at, topics, count = cluster.bootstrap, ("t", "t-copy"), 3
    for topic in topics:
        cluster.create_topic(topic, count)
    appenders = [Appender(at, name, "t", count) for name in "abc"]  # these ids have different coordinators
    reader, copier = CommittedReader(at, "t", count), AbortingCopier(at, *topics, count)
    clients = [*appenders, reader, copier]

    def heal():
        for topic in *topics, "__transaction_state", "__consumer_offsets":
            cluster.wait_in_sync(topic)

    try:
        for client in clients:
            client.start()
        for broker in brokers:
            wait_for_progress(clients, 2)
            broker.kill()
            wait_for_progress(appenders, 10)
            broker.start()
            heal()
            if pauses:
                broker.process.kill(signal.SIGSTOP)
                before = sum(a.done for a in appenders)
                kzlib.wait_for(
                    "transactions while the broker is paused", lambda: sum(a.done for a in appenders) > before + 20
                )
                broker.process.kill(signal.SIGCONT)
                heal()
        for appender in appenders:
            appender.end()
        *_, last = [appender.append_last() for appender in appenders]
        lists = [committed_records(at, "t", p, last) for p in range(count)]
        for appender in appenders:
            appender.check(lists)
        kzlib.wait_for("the reader to reach the end", lambda: all(seen[-1][1] == last for seen in reader.seen))
        for p, found in enumerate(lists):
            assert reader.seen[p] == [(m.offset(), m.value()) for m in found], (
                f"partition {p}: the live reader saw different records"
            )
            assert [m.value() for m in committed_records(at, "t-copy", p, last + b"!")] == [
                m.value() + b"!" for m in found
            ], f"partition {p}: the copy differs"
        with contextlib.closing(consumer(at, "t")) as c:
            kzlib.wait_for(
                "the copier's offsets to reach the end",
                lambda: (
                    [p.offset for p in c.committed(copier.partitions, kzlib.LIMIT)]
                    == [found[-1].offset() + 1 for found in lists]
                ),
            )
    finally:
        for client in clients:
            client.stop.set()
    for client in clients:
        client.end()
