"""Checks whether brokers can stop, and rebalances and decommissions them. This needs a cluster of its own."""

import os
import re

import pytest
from confluent_kafka.admin import NewTopic
from playwright.sync_api import expect

import kzlib
import shop
from kzlib.tools import console

ANY_DISK = {"Fill disks to at most (percent)": 100}  # the test machine's disk may be nearly full


@pytest.fixture
def cluster(kz, tmp_path):
    dev = kzlib.Dev(
        kz, tmp_path, ["--brokers", 3], "replication.quota.window.num=600\n"
    )  # keeps a throttled move in progress for minutes
    dev.port = kzlib.free_port(3)
    try:
        dev.start()
        dev.url = console.dev_url(dev)
        shop.create_topics(dev.bootstrap, [NewTopic("orders", 3, replica_assignment=[[0], [0], [0]])])
        shop.produce(dev.bootstrap, "orders", [{"value": os.urandom(500_000), "partition": i % 3} for i in range(24)])
        yield dev
    finally:
        dev.stop()


def test_from_one_replica_to_a_decommissioned_broker(ui, open_tab, cluster):
    def throttled():
        return "throttled" in cluster.tool("configs", "--describe", "--broker", 0, check=0).stdout

    expect(ui.open("brokers").cells("Brokers", 7)).to_have_text(["With an outage of 3 partitions", "Yes", "Yes"])
    ui.follow("With an outage of 3 partitions")
    expect(ui.cells("Partitions at risk", 3)).to_have_text(["It has no other replica."] * 3)
    assert re.fullmatch(r"kz can-stop .* 0", ui.copy("Copy the equivalent command"))

    ui.open("brokers").click("Rebalance")
    form = {"Topics": "orders", "Replication factor": 2, **ANY_DISK}
    ui.fill(form)
    ui.review("rebalance-form")
    assert "--replication-factor 2 --throttle 1024" in ui.preview({"Throttle in bytes per second": 1024})
    expect(ui.dialog).to_contain_text("This changes 3 partitions and copies 16 MB.")
    expect(ui.dialog.get_by_role("table", name="Brokers before and after").locator("td:last-child")).to_have_text(
        ["12 MB → 8 MB", "0 B → 8 MB", "0 B → 8 MB"]
    )
    ui.review("rebalance-preview")
    ui.apply()
    title = "Rebalance topic orders with replication factor 2"
    expect(ui.panel(title)).to_contain_text(re.compile(r"Ongoing.*0 of 3 partitions · [\d.]+ [kM]B of 16 MB copied"))
    expect(ui.button("Rebalance")).to_be_disabled()
    ui.review("rebalance-progress")
    ui.page.close()

    chinese = open_tab(cluster.url, width=1024, color_scheme="dark", locale="zh-CN").open("brokers/0")
    expect(chinese.panel(title)).to_contain_text("进行中")
    expect(chinese.cells("有风险的分区", 3)).to_have_text(["该分区正在重分配。"] * 3)
    chinese.review("can-stop-dark")
    chinese.page.close()

    ui = open_tab(cluster.url).open("reassignments")
    expect(ui.rows("Reassignments")).to_have_count(3)
    assert throttled()
    ui.change("Cancel rebalance")
    expect(ui.panel(title)).to_contain_text("3 moves were reverted.")
    kzlib.wait_for("the throttle to be removed", lambda: not throttled())
    ui.click("Dismiss")
    expect(ui.panel(title)).to_have_count(0)

    ui.open("brokers").change("Rebalance", form)
    expect(ui.panel(title)).to_contain_text(re.compile("Complete.*3 of 3 partitions"))
    expect(ui.cells("Brokers", 7)).to_have_text(["Yes"] * 3)

    assert "kz decommission" in ui.open("brokers/2").change("Decommission", ANY_DISK)
    expect(ui.panel("Decommission broker 2")).to_contain_text("Broker 2 has no replicas.")
    ui.review("decommissioned")
    kzlib.wait_for(
        "the new replicas",
        lambda: (
            [sorted(p["replicas"]) for p in console.Api(cluster.url).get("topics/orders")["partitions"]] == [[0, 1]] * 3
        ),
    )
    shop.create_topics(cluster.bootstrap, [NewTopic("late", 1, replica_assignment=[[2]])])
    expect(ui.panel("Decommission broker 2")).to_contain_text("Broker 2 has 1 replica again.")
    ui.click("Dismiss")
    with ui.page.expect_response("**/rebalance"):
        ui.page.reload()
    expect(ui.button("Decommission")).to_be_enabled()
    expect(ui.panel("Decommission broker 2")).to_have_count(0)


def test_the_form_of_a_moving_partition_has_its_target(ui, cluster):
    move = {"topic": "orders", "partition": 0, "replicas": [1]}
    console.Api(cluster.url).post("reassignments", {"partitions": [move], "throttle": 1024})
    expect(ui.open("topics/orders/partitions").main).to_contain_text("Reassigning")
    ui.click("Reassign partition 0")
    expect(ui.dialog.get_by_label("Replicas")).to_have_value("1")
    ui.preview({"Throttle in bytes per second": 2048})
    expect(ui.dialog).to_contain_text("0 (moving to 1)")


def test_a_viewer_sees_the_risks_of_a_degraded_cluster_and_no_buttons(open_tab, start_console, cluster):
    shop.create_topics(
        cluster.bootstrap,
        [
            NewTopic("payments", 1, replica_assignment=[[0, 1, 2]], config={"min.insync.replicas": "2"}),
            NewTopic("shipments", 1, replica_assignment=[[1, 2]]),
        ],
    )
    console.Api(cluster.url).post("/api/dev/servers", {"action": "stop", "server": "2"})
    ui = open_tab(start_console("-b", cluster.bootstrap, "--read-only")).open("brokers")
    expect(ui.cells("Brokers", 7)).to_have_text(["No: 1 partition at risk", "No: 2 partitions at risk", "–"])
    expect(ui.button("Rebalance")).to_have_count(0)
    ui.follow("No: 2 partitions at risk")
    expect(ui.cells("Partitions at risk", 3)).to_have_text(
        ["Its only in-sync replica is on this broker.", "Its ISR would be below min.insync.replicas=2."]
    )
    expect(ui.cells("Partitions at risk", 6)).to_have_text(["2", "2"])
    expect(ui.button("Decommission")).to_have_count(0)
    ui.review("can-stop")
