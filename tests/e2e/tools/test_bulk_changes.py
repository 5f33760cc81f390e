"""`kz dev --topic` needs few round trips, and still reports the topic that fails."""

import socket

from test_round_trips import LockStepRelay, each

import kzlib


def test_the_topics_of_kz_dev_are_created_together(kz, tmp_path):
    names = [f"n{i:03}" for i in range(100)]
    topics = each("--topic", ["wide:500", *names, "n000:3", "last:2"])
    dev = kzlib.Dev(kz, tmp_path, ["--advertised-host", "127.0.0.2", *topics])
    relay = LockStepRelay(dev.port)
    with relay.server:
        for _ in "new", "existing":
            relay.rounds = []
            dev.start()
            try:
                assert 0 < len(relay.rounds) < len(names) / 2
                assert dev.process.output().count("exists, and keeps") == 1
                assert "the topic n000 exists, and keeps its 1 partitions" in dev.process.output()
                assert dev.tool("topics", "--list", check=0).stdout.split() == ["last", *names, "wide"]
            finally:
                dev.stop()
        relay.server.shutdown(socket.SHUT_RDWR)


def test_kz_dev_names_the_topic_that_it_cannot_create(kz, tmp_path):
    ports = "--port", 0, "--zookeeper-port", 0, "--ui-port", 0
    topics = each("--topic", ["a", "b:1:2", "c:1:3", "d"])
    failed = kzlib.run(kz, "dev", "--data-dir", tmp_path, *ports, *topics, check=1)
    assert "cannot create the topic b: Replication factor: 2" in failed.stderr
