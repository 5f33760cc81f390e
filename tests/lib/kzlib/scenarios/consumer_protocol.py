"""Checks kz's tools and console on a group that uses the consumer protocol (KIP-848). The members are raw requests, so
the group stays in each state for as long as the check needs."""

import contextlib
import json

import kzlib
from kzlib.kafka import kafkawire
from kzlib.tools import console

OPEN_AUTHORIZER = "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nallow.everyone.if.no.acl.found=true\n"


def heartbeat(connection, group, member, epoch, **values):
    """Sends a heartbeat until it succeeds, because the coordinator may still be loading. Returns the response."""

    def send():
        connection.ask("FindCoordinator", 3, Key=group)
        response = connection.ask(
            "ConsumerGroupHeartbeat", 1, GroupId=group, MemberId=member, MemberEpoch=epoch, **values
        )
        assert response["ErrorCode"] == 0, response
        return response

    return kzlib.wait_for(f"a heartbeat of {member}", send)


def join(connection, group, member, topic, **values):
    return heartbeat(
        connection,
        group,
        member,
        0,
        RebalanceTimeoutMs=600000,
        SubscribedTopicNames=[topic],
        TopicPartitions=[],
        **values,
    )


def check_tools_and_console(kz, port, directory):
    """The broker's group.consumer.session.timeout.ms must outlast the check."""
    group, topic, bootstrap = "modern", "modern-orders", f"127.0.0.1:{port}"

    def tool(name, *args, check=0, **kw):
        return kzlib.run(kz, name, "--bootstrap-server", bootstrap, *args, check=check, **kw)

    def rows(name, *args, **kw):
        return json.loads(tool(name, *args, "-o", "json", **kw).stdout)

    def describe(*what):
        return rows("consumer-groups", "--describe", "--group", group, *what)

    def listed(*filters):
        return [
            row["group"] for row in rows("consumer-groups", "--list", *filters) if row["group"] in (group, "modern-not")
        ]

    def reset(name, check=0):
        return tool(
            "consumer-groups", "--reset-offsets", "--group", name, "--topic", topic, "--to-earliest", "--execute",
            check=check,
        )  # fmt: skip

    tool("topics", "--create", "--topic", topic, "--partitions", 2)
    kzlib.wait_for("the topic", lambda: tool("get-offsets", "--topic", topic).stdout.count(":0\n") == 2)
    tool("console-producer", "--topic", topic, input="1\n2\n3\n")
    with (
        contextlib.closing(kafkawire.Connection(port, client="shop")) as connection,
        console.Console(kz, directory, "--bootstrap-server", bootstrap) as server,
    ):
        api = server.api()

        def join_until(member, state, **values):
            """Returns the member's epoch. The coordinator may postpone the assignment to a later heartbeat."""
            response = join(connection, group, member, topic, **values)

            def reached():
                response.update(heartbeat(connection, group, member, response["MemberEpoch"]))
                return listed("--state", state) == [group]

            kzlib.wait_for(f"the state {state}", reached)
            return response["MemberEpoch"]

        epoch = join_until("a", "Stable", InstanceId="one")
        committed = connection.ask(
            "OffsetCommit",
            9,
            GroupId=group,
            MemberId="a",
            GenerationIdOrMemberEpoch=epoch,
            Topics=[dict(Name=topic, Partitions=[dict(PartitionIndex=p, CommittedOffset=0) for p in range(2)])],
        )
        assert [p["ErrorCode"] for p in committed["Topics"][0]["Partitions"]] == [0, 0]
        reset("modern-not")

        # A stable group, next to a classic one.
        assert listed() == listed("--type") == [group, "modern-not"]
        assert listed("--type", "consumer") == listed("--state", "Stable") == [group]
        assert listed("--type", "classic") == ["modern-not"]
        assert {"group": group, "type": "Consumer", "protocol": "consumer", "state": "Stable"} in rows(
            "groups", "--list"
        )
        (state,) = describe("--state")
        assert (state["type"], state["assignment_strategy"], state["members"]) == ("Consumer", "uniform", 1)
        both = {topic: [0, 1]}
        member = {
            "group": group,
            "consumer_id": "a",
            "group_instance_id": "one",
            "host": "/127.0.0.1",
            "client_id": "shop",
            "partitions": 2,
            "assignment": both,
            "member_epoch": epoch,
            "target_assignment": both,
        }
        assert describe("--members") == [member]
        assert tool("consumer-groups", "--describe", "--group", group, "--members", "--verbose").stdout.split()[
            -7:
        ] == [group, "a", "one", "/127.0.0.1", "shop", "2", f"{topic}(0,1)"]
        assert [row["consumer_id"] for row in describe()] == ["a", "a"] and sum(row["lag"] for row in describe()) == 3
        assert [(row["members"], row["lag"]) for row in rows("lag") if row["group"] == group] == [(1, 3)]
        assert {"group": group, "state": "Stable", "lag": 3, "lag_estimated": False} in rows("status", check=None)[
            "groups"
        ]
        detail = api.get("group", group=group)
        assert (detail["type"], detail["lag"], detail["members"]) == ("Consumer", 3, [member])
        assert api.get("group", group="modern-not")["type"] == "Classic"
        kzlib.wait_for(
            "the console's list",
            lambda: (
                [
                    (row["type"], row["members"], row["lag"])
                    for row in api.get("groups", details=True)["items"]
                    if row["group"] == group
                ]
                == [("Consumer", 1, 3)]
            ),
        )
        assert "does not exist" in tool("consumer-groups", "--describe", "--group", "modern-missing", check=1).stdout

        # A rebalance that waits for a's revocation.
        join_until("b", "Reconciling")
        assert listed("--state", "Assigning,Empty") == ["modern-not"]
        assert sorted(
            (m["consumer_id"], m["partitions"], len(m["target_assignment"][topic])) for m in describe("--members")
        ) == [("a", 2, 1), ("b", 0, 1)]
        assert "is rebalancing" in tool("consumer-groups", "--describe", "--group", group).stderr

        # Changes need an empty group.
        assert "inactive" in reset(group, check=1).stdout
        assert "not empty" in tool("consumer-groups", "--delete", "--group", group, check=1).stdout
        assert (
            "actively subscribed"
            in tool("consumer-groups", "--delete-offsets", "--group", group, "--topic", topic, check=1).stdout
        )
        assert api.error("reset-offsets", {"group": group, "to": "latest"})["code"] == "conflict"
        for name in "ab":
            heartbeat(connection, group, name, -1)
        api.post("reset-offsets", {"group": group, "to": "latest"})
        assert [row["lag"] for row in describe()] == [0, 0]
        reset(group)
        assert sum(row["lag"] for row in describe()) == 3 and listed("--type", "consumer", "--state", "Empty") == [
            group
        ]
        tool("consumer-groups", "--delete-offsets", "--group", group, "--topic", topic + ":0")
        assert [row["partition"] for row in describe()] == [1]
        tool("consumer-groups", "--delete", "--group", group)
        assert listed() == ["modern-not"]
