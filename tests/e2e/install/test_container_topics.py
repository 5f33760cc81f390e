"""KAFKA_CREATE_TOPICS needs few round trips for many topics, and reports each topic's own error."""

import contextlib

import pytest
from test_container import advertised, box, describe, zookeeper  # noqa: F401 (fixtures)

import kzlib
from kzlib.kafka.relay import Relay
from kzlib.zookeeper.relay import ZkRelay

NAMES = [f"n{i:03}" for i in range(200)]
TOPICS = ",".join(["big:1:2", "m:2:1:compact", "n050x:1:1:typo", *(f"{name}:1:1" for name in NAMES)])
CREATE_TOPICS = 19


def create_and_restart(kz, node, command, env, port, check_cost):
    for _ in "new", "existing":
        node.start(command, env | {"KAFKA_CREATE_TOPICS": TOPICS})
        node.wait_for("the topics", lambda: f"topic {NAMES[-1]} exists" in node.log())
        check_cost()
        node.wait_for("the configuration", lambda: "cleanup.policy=compact" in describe(kz, port, "m"))
        assert node.stop() == 143
        lines = [line for line in node.log().splitlines() if "KAFKA_CREATE_TOPICS: " in line]
        assert sum(" exists" in line for line in lines) == len(NAMES) + 1
        big, typo = (line for line in lines if "cannot create" in line)
        assert "big yet: Replication factor: 2" in big and "n050x yet: Invalid value typo" in typo


@pytest.mark.slow
def test_topics_are_created_together_in_zookeeper(kz, box, zookeeper):  # noqa: F811
    port = kzlib.free_port()
    with contextlib.closing(ZkRelay(int(zookeeper.split(":")[1]))) as relay:

        def check_cost():
            assert relay.round_trips < len(NAMES)  # with those of the broker's start
            relay.reset()

        env = advertised(port) | {"KAFKA_ZOOKEEPER_CONNECT": relay.address, "KAFKA_BROKER_ID": 1}
        create_and_restart(kz, box(), "/etc/kafka/docker/run", env, port, check_cost)


@pytest.mark.slow
def test_topics_are_created_together_through_a_broker(kz, box):  # noqa: F811
    port = kzlib.free_port()
    relay = Relay(port)

    def check_cost():
        assert 0 < sum(request.key == CREATE_TOPICS for request in list(relay.requests)) < len(NAMES) / 2
        relay.requests.clear()

    env = advertised(relay.server.getsockname()[1]) | {"KAFKA_LISTENERS": f"PLAINTEXT://localhost:{port}"}
    create_and_restart(kz, box(), "/etc/kafka/docker/run", env, port, check_cost)
