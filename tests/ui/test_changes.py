"""Makes each kind of change in the console, and checks the result with a command."""

import contextlib
import json
import os
import re

import kazoo.client
import pytest
from confluent_kafka.admin import NewTopic
from playwright.sync_api import expect

import kzlib
import shop
from kzlib.kafka import kafkawire, transactions
from kzlib.scenarios import consumer_protocol, late_writes


def listed(cluster, *command):
    return json.loads(cluster.tool(*command, "-o", "json", check=0).stdout)


def wait_for_output(cluster, command, text, present=True):
    kzlib.wait_for(
        f"{text!r} {'in' if present else 'to leave'} {command}",
        lambda: (text in cluster.tool(*command, check=0).stdout) == present,
    )


def test_create_filter_and_delete_topics(ui, cluster):
    ui.open("topics")
    expect(ui.row("Topics", "page-views")).to_be_visible()
    expect(ui.row("Topics", "__consumer_offsets")).to_have_count(0)
    ui.fill({"Show internal topics": True})
    expect(ui.row("Topics", "__consumer_offsets")).to_be_visible()

    ui.click("Create topic")
    ui.click("Add override")
    command = ui.preview(
        {"Topic name": "Audit-a", "Partitions": 4, "Replication factor": 2, "Name": "retention.ms", "Value": 7200000}
    )
    assert "--create" in command and "Audit-a" not in cluster.tool("topics", "--list", check=0).stdout
    ui.apply()
    wait_for_output(
        cluster, ["topics", "--describe"], "PartitionCount: 4\tReplicationFactor: 2\tConfigs: retention.ms=7200000"
    )

    # The command that a preview shows has the same effect as Apply.
    ui.click("Create topic")
    kzlib.run(
        "sh",
        "-c",
        ui.preview({"Topic name": "Audit-b"}),
        env={"PATH": f"{os.path.dirname(cluster.kz)}:{os.environ['PATH']}"},
        check=0,
    )
    ui.page.keyboard.press("Escape")
    expect(ui.dialog).to_have_count(0)

    ui.fill({"Filter topics": "audit"})
    expect(ui.cells("Topics", 2)).to_have_text(["Audit-a", "Audit-b"])
    ui.fill({"Select all on this page": True})
    ui.change("Delete 2 topics")
    expect(ui.main).to_contain_text("No matches")
    wait_for_output(cluster, ["topics", "--list"], "Audit", present=False)


def test_a_rejected_change_keeps_the_form(ui):
    ui.requests_may_fail = True
    ui.open("topics").click("Create topic")
    ui.fill({"Topic name": "orders"})
    ui.click("Preview")
    expect(ui.dialog.get_by_role("alert")).to_contain_text("already exists")
    expect(ui.field("Topic name")).to_have_value("orders")


def test_a_double_click_on_preview_does_not_apply(ui):
    ui.open("topics").click("Create topic")
    ui.preview({"Topic name": "unseen"})
    ui.button("Apply").dispatch_event("click", {"detail": 2})
    ui.click("Back")
    expect(ui.field("Topic name")).to_have_value("unseen")


def test_a_failure_is_shown_after_its_dialog_is_closed(ui, cluster, topic):
    ui.requests_may_fail = True
    ui.open("topics").click("Create topic")
    ui.preview({"Topic name": topic})
    cluster.create_topic(topic)
    held = []
    ui.page.route("**/topics?dry_run=false", lambda route: held.append(route))
    ui.click("Apply")
    expect(ui.button("Back")).to_be_disabled()
    ui.click("Close")
    kzlib.wait_for("the request", lambda: ui.dialog.count() == 0 and held)[0].continue_()
    expect(ui.page.get_by_text(re.compile("Failed: Create topic.*already exists"))).to_be_visible()


def test_long_lists_have_pages(ui, cluster):
    names = [f"many-{i:02}" for i in range(55)]
    shop.create_topics(cluster.bootstrap, [NewTopic(name, 2 if name == names[52] else 1, 1) for name in names])
    ui.open("topics?filter=many-")
    expect(ui.cells("Topics", 2)).to_have_text(names[:50])
    ui.click("Next")
    expect(ui.cells("Topics", 2)).to_have_text(names[50:])
    ui.click("Partitions")
    expect(ui.rows("Topics").first).to_contain_text(names[52])
    cluster.tool("topics", "--delete", "--topic", "many-.*", check=0)
    wait_for_output(cluster, ["topics", "--list"], "many-", present=False)


def test_partitions_and_topic_configuration(ui, cluster, new_topic):
    shop.produce(cluster.bootstrap, new_topic, [{"value": "x", "partition": 0}] * 9)
    ui.open(f"topics/{new_topic}/brokers")
    expect(ui.cells("Brokers", 2)).to_have_text(["0", "1"])
    expect(ui.cells("Brokers", 3)).to_have_text(["1", "0"])
    ui.open(f"topics/{new_topic}/partitions").change("Delete records of partition 0", {"Delete before offset": 4})
    wait_for_output(cluster, ["get-offsets", "--topic", new_topic, "--time", "earliest"], ":0:4")
    ui.change("Add partitions", {"New number of partitions": 3})
    expect(ui.rows("Partitions")).to_have_count(3)
    wait_for_output(cluster, ["topics", "--describe", "--topic", new_topic], "PartitionCount: 3")

    ui.follow("Configuration")
    ui.change("Edit retention.bytes", {"Value": 2**63 - 1})
    describe = ["configs", "--describe", "--topic", new_topic]
    wait_for_output(cluster, describe, f"retention.bytes={2**63 - 1}")
    expect(ui.rows("Configuration").first).to_contain_text(str(2**63 - 1))
    ui.change("Reset retention.bytes")
    wait_for_output(cluster, describe, "retention.bytes", present=False)


def test_broker_configuration(ui, cluster):
    ui.open("brokers").follow("Broker 2", ui.rows("Brokers"))
    ui.fill({"Filter configuration": "cleaner.backoff"})
    ui.change("Edit log.cleaner.backoff.ms", {"Value": 16000})
    wait_for_output(cluster, ["configs", "--describe", "--broker", 2], "log.cleaner.backoff.ms=16000")
    ui.open("brokers").follow("Cluster-wide configuration")
    ui.change("Add override", {"Name": "log.cleaner.backoff.ms", "Value": 17000})
    wait_for_output(cluster, ["configs", "--describe", "--broker-defaults"], "log.cleaner.backoff.ms=17000")


def test_group_lag_stuck_record_reset_and_deletion(ui, cluster, new_topic):
    group = "a/b?c#d %2F"
    shop.produce(
        cluster.bootstrap,
        new_topic,
        [{"value": f"job {i}", "partition": 0, "timestamp": 1700000000000 + i} for i in range(10)],
    )
    shop.commit(cluster.bootstrap, group, new_topic, [3])
    expect(ui.open(f"topics/{new_topic}/groups").rows("Consumer groups").locator("td")).to_have_text(
        [group, "Empty", "0", "7"]
    )
    expect(ui.open("groups").row("Consumer groups", group).locator("td")).to_contain_text(
        [group, "Empty", "1", "0", "7"]
    )
    ui.follow(group)
    expect(ui.cells("Offsets", 5).first).to_have_text("7")
    expect(ui.cells("Offsets", 7).first).to_contain_text("days")
    ui.follow("Next record")
    expect(ui.main.get_by_role("group", name="Value").locator("pre")).to_have_text("job 3")

    ui.page.go_back()
    for form, offset in [
        ({"Reset to": "A specific offset", "Offset": 8}, 8),
        ({"Reset to": "Shift by a number", "Shift": -2}, 6),
        ({"Reset to": "A point in time", "Time": "2023-11-15T06:13"}, 0),
    ]:
        ui.change("Reset offsets", form)
        assert listed(cluster, "consumer-groups", "--describe", "--group", group)[0]["current_offset"] == offset
    ui.requests_may_fail = True  # a refresh can find that the group is gone
    ui.change("Delete group")
    expect(ui.page.get_by_role("heading", level=1)).to_have_text("Consumer groups")
    wait_for_output(cluster, ["consumer-groups", "--list"], group, present=False)


def test_a_group_with_the_consumer_protocol(ui, cluster, new_topic):
    with contextlib.closing(kafkawire.Connection(cluster.port)) as connection:
        port = connection.ask("FindCoordinator", 3, Key="modern")["Port"]
    with contextlib.closing(kafkawire.Connection(port)) as connection:
        consumer_protocol.join(connection, "modern", "a", new_topic)
        expect(ui.open("groups").row("Consumer groups", "modern")).to_contain_text("Consumer")
        ui.follow("modern")
        expect(ui.cells("Members", 5)).to_have_text([f"{new_topic} (0, 1)"])  # the target assignment
        ui.review("consumer-protocol")
        consumer_protocol.heartbeat(connection, "modern", "a", -1)


def test_acls_users_and_quotas(ui, cluster):
    ui.open("acls").change(
        "Create ACL", {"Principal": "User:eve", "Resource name": "hr.", "Match": "Prefix", "WRITE": True}
    )
    expect(ui.row("ACLs", "User:eve")).to_have_count(2)
    ui.change("Delete ACL", within=ui.row("ACLs", "User:eve").filter(has_text="READ"))
    kzlib.wait_for(
        "one ACL to remain",
        lambda: (
            [
                (acl["name"], acl["pattern_type"], acl["operation"])
                for acl in listed(cluster, "acls", "--list")
                if acl["principal"] == "User:eve"
            ]
            == [("hr.", "PREFIXED", "WRITE")]
        ),
    )

    describe = ["configs", "--describe", "--entity-type", "users"]
    command = ui.open("users").change("Create user", {"User": "eve", "Password": "hunter2", "Iterations": 5000})
    assert "eve" in command and "hunter2" not in command
    wait_for_output(cluster, describe, "iterations=5000")
    ui.change("Delete eve")
    wait_for_output(cluster, describe, "iterations=5000", present=False)

    ui.open("quotas").change("Set quota", {"User": "eve", "Limit": 123456})
    wait_for_output(cluster, describe, "producer_byte_rate=123456")
    ui.change("Delete quota", within=ui.row("Quotas", "eve"))
    wait_for_output(cluster, describe, "123456", present=False)


def test_reassignment_with_progress(ui, cluster, new_topic):
    def replicas():
        return [partition["replicas"] for partition in listed(cluster, "topics", "--describe", "--topic", new_topic)]

    shop.produce(cluster.bootstrap, new_topic, [{"value": os.urandom(500_000), "partition": 0} for _ in range(12)])
    ui.open(f"topics/{new_topic}/partitions").change(
        "Reassign partition 0", {"Replicas": "0, 2", "Throttle in bytes per second": 1024}
    )
    expect(ui.open("reassignments").row("Reassignments", new_topic)).to_contain_text(re.compile(r"0, 1\s*0, 2\s*\d+%"))
    ui.review("reassignment-progress")
    ui.change("Cancel reassignment")
    expect(ui.main).to_contain_text("No reassignment is in progress")
    kzlib.wait_for("the old replicas", lambda: replicas()[0] == [0, 1])

    describe = ["configs", "--describe", "--broker", 0]
    wait_for_output(cluster, describe, "throttled", present=False)
    cluster.tool("configs", "--alter", "--broker", 0, "--add-config", "leader.replication.throttled.rate=9999", check=0)
    wait_for_output(cluster, describe, "throttled")
    ui.change("Clear throttles", {"Topics": new_topic})
    wait_for_output(cluster, describe, "throttled", present=False)
    ui.change("Reassign topics", {"Topics": new_topic, "Broker 0": False})
    kzlib.wait_for("the new replicas", lambda: [sorted(ids) for ids in replicas()] == [[1, 2], [1, 2]])


def test_open_transaction(ui, cluster, new_topic):
    producer = transactions.producer(cluster.bootstrap, "slow-writer", **{"transaction.timeout.ms": 900_000})
    producer.begin_transaction()
    producer.produce(new_topic, "not yet", partition=1)
    producer.flush(kzlib.LIMIT)
    row = ui.open("transactions").row("Transactions", "slow-writer")
    expect(row).to_contain_text("Ongoing")
    row.click()
    expect(ui.main).to_contain_text(f"{new_topic}-1")
    expect(ui.open(f"topics/{new_topic}").main).to_contain_text("An open transaction hides the last 1 offset.")
    ui.fill({"Show uncommitted": True})
    expect(ui.rows("Records")).to_contain_text(["not yet"])
    producer.abort_transaction(kzlib.LIMIT)


def test_abort_a_hanging_transaction(ui, cluster, new_topic):
    with (
        late_writes.verification_disabled(cluster),
        contextlib.closing(kafkawire.Connection(cluster.port)) as connection,
    ):
        # No coordinator knows this producer, so none will end its transaction.
        lost = kafkawire.batch((None, b"lost", 1700000000000), producer=4711, epoch=0, sequence=0, attributes=0x10)
        for records in lost, kafkawire.batch((None, b"behind", 1700000000000)):
            kzlib.wait_for(
                "the leader to append",
                lambda: (
                    connection.ask(
                        "Produce",
                        9,
                        TransactionalId="lost",
                        Acks=-1,
                        TimeoutMs=60000,
                        TopicData=[dict(Name=new_topic, PartitionData=[dict(Index=0, Records=records)])],
                    )["Responses"][0]["PartitionResponses"][0]["ErrorCode"]
                    == 0
                ),
            )
    ui.open("transactions").change("Abort transaction", within=ui.row("Hanging transactions", "4711"))
    expect(ui.main).to_contain_text("No hanging transactions")
    assert [m.value() for m in transactions.committed_records(cluster.bootstrap, new_topic, 0, b"behind")] == [
        b"behind"
    ]


@pytest.fixture
def zk(cluster):
    with contextlib.closing(kazoo.client.KazooClient(cluster.zookeeper, timeout=kzlib.LIMIT)) as client:
        client.start(kzlib.LIMIT)
        yield client
        client.stop()


def test_znodes(ui, zk):
    name = "<img src=x onerror=alert(1)>"
    expect(ui.open("zookeeper").rows("Ensemble")).to_contain_text(["Standalone"])
    ui.change("Add child", {"Name": name, "Data": "first"})
    assert zk.get(f"/{name}")[0] == b"first"
    expect(ui.panel(f"/{name}").locator("pre")).to_have_text("first")
    expect(ui.panel("Znodes").get_by_role("link", name=name)).to_be_visible()

    ui.click("Edit")
    ui.click("Hex")
    ui.preview({"Data": "ff 00"})
    ui.apply()
    assert zk.get(f"/{name}")[0] == b"\xff\0"

    # An edit does not overwrite what someone else has written in the meantime.
    expect(ui.panel(f"/{name}").locator("pre")).to_contain_text("ff 00")
    ui.requests_may_fail = True
    ui.click("Edit")
    ui.preview({"Data": "01"})
    zk.create(f"/{name}/child")
    zk.set(f"/{name}", b"theirs")
    ui.click("Apply")
    expect(ui.dialog.get_by_role("alert")).to_be_visible()
    ui.click("Close")
    expect(ui.panel(f"/{name}").locator("pre")).to_have_text("theirs")
    ui.change("Delete")
    assert not zk.exists(f"/{name}")
