"""A member that keeps joining and leaving a classic group, on a broker of either implementation."""

import contextlib
import json

import confluent_kafka

import kzlib


def rebalance_warnings(status, group):
    """Returns the arguments of the warnings that the group keeps rebalancing."""
    found = [w["arguments"] for w in status["warnings"] if w["code"] == "group_rebalancing"]
    return [arguments for arguments in found if arguments["group"] == group]


def check(kz, bootstrap, topic):
    """`kz status` names the member after its third departure. The group has the name of the topic, which is created."""

    def warnings():
        return rebalance_warnings(json.loads(kzlib.run(kz, "status", "-b", bootstrap, "-o", "json").stdout), topic)

    def member(name):
        settings = {"bootstrap.servers": bootstrap, "group.id": topic, "client.id": name, "heartbeat.interval.ms": 100}
        consumer = confluent_kafka.Consumer(settings)
        consumer.subscribe([topic])
        return contextlib.closing(consumer)

    def settle(*members):
        def is_settled():
            for each in members:
                each.poll(0.05)
            return [len(each.assignment()) for each in members] == [2 // len(members)] * len(members)

        kzlib.wait_for(f"{len(members)} members", is_settled)

    kzlib.run(kz, "topics", "create", topic, "--partitions", 2, "-b", bootstrap, check=0)
    with member("steady") as steady:
        settle(steady)
        for _ in range(3):
            assert warnings() == []
            with member("flapping") as flapping:
                settle(steady, flapping)
            settle(steady)
        assert [(w["member"], w["count"]) for w in warnings()] == [("flapping on 127.0.0.1", 3)]
