"""The tools' --zookeeper variants with concurrent writers, a silent server and incomplete options."""

import contextlib
import json
import select
import socket
import threading

import pytest

import kzlib
from kzlib.zookeeper import zklib

TOPIC, CONFIG = "/brokers/topics/t", "/config/topics/t"
ADD_PARTITION = "topics --alter --topic t --partitions 2"


@pytest.fixture(scope="module")
def server(kz, tmp_path_factory):
    server = zklib.ZkServer(kz, tmp_path_factory.mktemp("zk")).start()
    yield server
    server.stop()


@pytest.fixture
def znodes(server):
    """A client of a cluster with one broker and the topic t. No broker runs, so only the test and the tool write."""
    client = zklib.client(server.address)
    client.create("/brokers/ids/0", b'{"version":1,"host":"localhost","port":9}', makepath=True)
    client.create(TOPIC, b'{"version":2,"partitions":{"0":[0]}}', makepath=True)
    client.create(CONFIG, b'{"version":1,"config":{"flush.ms":"1"}}', makepath=True)
    yield client
    for root in "/brokers", "/config":
        client.delete(root, recursive=True)
    client.stop()


def test_an_acl_for_a_name_with_a_slash_is_rejected(kz, server, znodes):
    line = f"--authorizer-properties zookeeper.connect={server.address} --add --deny-principal User:a --group a/b"
    assert "invalid resource name: a/b" in kzlib.run(kz, "kafka-acls.sh", *line.split(), check=1).stdout
    assert not znodes.exists("/kafka-acl/Group/a")


def run_interrupted(kz, server, line, marker, action):
    """Runs a tool through a relay that calls `action` before it forwards the first request that contains `marker`."""
    actions = [action]

    def relay():
        with contextlib.suppress(OSError), listener.accept()[0] as tool:
            with socket.create_connection(("127.0.0.1", server.port)) as zookeeper:
                while data := (source := select.select([tool, zookeeper], [], [])[0][0]).recv(65536):
                    if source is tool and marker in data and actions:
                        actions.pop()()
                    (zookeeper if source is tool else tool).sendall(data)

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=relay, daemon=True).start()
        done = kzlib.run(kz, *line.split(), "--zookeeper", f"127.0.0.1:{listener.getsockname()[1]}")
    assert not actions
    return done


@pytest.mark.parametrize(
    "line",
    [
        "configs --alter --topic t --add-config segment.ms=9 --delete-config flush.ms",
        "topics --alter --topic t --config segment.ms=9 --delete-config flush.ms",
    ],
)
def test_a_concurrent_config_change_is_kept(kz, server, znodes, line):
    other = b'{"version":1,"config":{"flush.ms":"1","retention.ms":"-1"}}'
    assert run_interrupted(kz, server, line, b"segment.ms", lambda: znodes.set(CONFIG, other)).returncode == 0
    assert json.loads(znodes.get(CONFIG)[0])["config"] == {"retention.ms": "-1", "segment.ms": "9"}


def test_adding_partitions_keeps_a_concurrent_reassignment(kz, server, znodes):
    moved = b'{"version":2,"partitions":{"0":[7]}}'
    assert run_interrupted(kz, server, ADD_PARTITION, b'"1":[', lambda: znodes.set(TOPIC, moved)).returncode == 0
    assert json.loads(znodes.get(TOPIC)[0])["partitions"] == {"0": [7], "1": [0]}


def test_adding_partitions_does_not_bring_a_deleted_topic_back(kz, server, znodes):
    assert run_interrupted(kz, server, ADD_PARTITION, b'"1":[', lambda: znodes.delete(TOPIC)).returncode == 1
    assert not znodes.exists(TOPIC)


@pytest.mark.parametrize(
    "options, error",
    [
        ("--partitions 5 --replica-assignment 0,0,0", "lists 3 partitions, but --partitions is 5"),
        ("--partitions 2 --replica-assignment 0,0,0", "lists 3 partitions, but --partitions is 2"),
        ("--partitions 2 --replica-assignment 0", "lists 1 partitions, but --partitions is 2"),
        ("--replica-assignment 0,0", 'Missing required argument "[partitions]"'),
    ],
    ids=["too-few", "too-many", "only-existing", "no-count"],
)
def test_an_assignment_must_match_the_partition_count(kz, server, znodes, options, error):
    words = "--zookeeper", server.address, "--alter", "--topic", "t", *options.split()
    assert error in kzlib.run(kz, "topics", *words, check=1).stderr
    assert json.loads(znodes.get(TOPIC)[0])["partitions"] == {"0": [0]}


def test_an_empty_assignment_creates_no_topic(kz, server, znodes):
    words = "--zookeeper", server.address, "--create", "--topic", "u", "--replica-assignment", ""
    assert 'Missing required argument "[partitions]"' in kzlib.run(kz, "topics", *words, check=1).stderr


@pytest.mark.slow
def test_timeout_applies_after_the_session_is_established(kz, server):
    ended = threading.Event()
    try:
        done = run_interrupted(kz, server, "topics --list --timeout 3s", b"/brokers/topics", ended.wait)
    finally:
        ended.set()
    assert done.returncode == 1 and "gave up after 3s waiting for ZooKeeper" in done.stderr
