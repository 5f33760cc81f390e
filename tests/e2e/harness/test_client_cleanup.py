"""No client outlives the test or the fixture that created it (tests/lib/kzlib/plugins/client_cleanup.py)."""

import contextlib
import threading
import time

import confluent_kafka
import confluent_kafka.admin
import kafka
import pytest

import kzlib
from kzlib.zookeeper import zklib


def connections(dev):
    """Returns the client ports of the established connections to the broker and to ZooKeeper."""
    query = f"dport = :{dev.port} or dport = :{dev.zk_port}"
    return {
        line.split()[2] for line in kzlib.run("ss", "-Htn", "state", "established", query, check=0).stdout.splitlines()
    }


@pytest.fixture(scope="module")
def shared_clients(dev):
    dev.create_topic("t")
    zk, producer = zklib.client(dev.zookeeper), confluent_kafka.Producer({"bootstrap.servers": dev.bootstrap})
    producer.produce("t", b"x")
    assert producer.flush(kzlib.LIMIT) == 0
    yield zk, producer
    assert zk.exists("/") and producer.list_topics(timeout=kzlib.LIMIT)


@pytest.fixture
def leaked(dev, shared_clients):
    """A list that keeps clients from garbage collection. Their connections and threads must be gone before this fixture
    ends."""
    before, kept = connections(dev), []
    yield kept
    kzlib.wait_for("the clients to disconnect", lambda: connections(dev) <= before)
    kzlib.wait_for("the threads to end", lambda: not any(t.is_alive() for t in kept if isinstance(t, threading.Thread)))


def test_clients_end_with_their_test(dev, leaked, tmp_path):
    config = {"bootstrap.servers": dev.bootstrap, "group.id": "g", "log_level": 0}
    for cls in confluent_kafka.Producer, confluent_kafka.Consumer, confluent_kafka.admin.AdminClient:
        leaked.append(cls(config))
        leaked[-1].list_topics(timeout=kzlib.LIMIT)
    leaked += [
        cls(bootstrap_servers=dev.bootstrap)
        for cls in (kafka.KafkaProducer, kafka.KafkaConsumer, kafka.KafkaAdminClient)
    ]
    leaked.append(zklib.client(dev.zookeeper))
    tool = kzlib.Process(
        [
            dev.kz, "console-consumer", "--bootstrap-server", dev.bootstrap, "--topic", "t", "--partition", 0,
            "--offset", 0,
        ],
        tmp_path / "consumer.log",
    )  # fmt: skip
    kzlib.wait_for("the tool to read the record", lambda: "x" in tool.output().split())


@pytest.mark.filterwarnings("ignore::pytest.PytestUnhandledThreadExceptionWarning")
def test_threads_end_with_their_clients(dev, leaked):
    def repeat(call, *args):
        while True:
            with contextlib.suppress(Exception):
                call(*args)
            time.sleep(0.01)

    def with_new_producers():
        confluent_kafka.Producer({"bootstrap.servers": dev.bootstrap}).list_topics(timeout=kzlib.LIMIT)

    unreachable = confluent_kafka.Producer({"bootstrap.servers": f"127.0.0.1:{kzlib.free_port()}", "log_level": 0})
    unreachable.produce("t", b"x")
    for args in (unreachable.flush,), (zklib.client(dev.zookeeper).exists, "/"), (with_new_producers,):
        leaked.append(threading.Thread(target=repeat, args=args, daemon=True))
        leaked[-1].start()


def test_the_clients_of_a_module_fixture_outlive_other_tests(shared_clients):
    zk, producer = shared_clients
    assert zk.exists("/") and "t" in producer.list_topics(timeout=kzlib.LIMIT).topics
