"""What the console shows when the cluster denies a request, loses a broker, or is down."""

import json
import re

from playwright.sync_api import expect

import kzlib
from kzlib.tools import console


def test_a_denied_request_breaks_only_its_panel(ui, cluster, new_topic):
    def allow(operation):
        cluster.tool(
            "acls", "--add", "--topic", new_topic, "--allow-principal", "User:ANONYMOUS", "--operation", operation,
            check=0,
        )  # fmt: skip

    allow("Describe")
    kzlib.wait_for(
        "the ACL to take effect", lambda: cluster.tool("configs", "--describe", "--topic", new_topic).returncode != 0
    )
    ui.requests_may_fail = True
    expect(ui.open(f"topics/{new_topic}/config").main).to_contain_text(
        f"Missing ACL: DESCRIBE_CONFIGS on TOPIC {new_topic}"
    )
    expect(ui.main).to_contain_text("2 partitions · 2 replicas")
    ui.review("denied")
    ui.follow("Partitions")
    expect(ui.rows("Partitions")).to_have_count(2)
    ui.follow("Configuration")
    expect(ui.button("Try again")).to_be_visible()
    ui.set_hidden(True)  # so that no refresh removes the button
    allow("All")

    def try_again():
        ui.click("Try again")
        expect(ui.row("Configuration", "cleanup.policy").or_(ui.button("Try again"))).to_be_visible()
        return ui.row("Configuration", "cleanup.policy").count()

    kzlib.wait_for("the ACL to take effect", try_again)


def test_failover_is_shown_as_it_happens(ui, cluster):
    def of_broker(broker, role):
        return ui.row("Replicas", "inventory").get_by_role("cell").nth(broker).get_by_role("img", name=role)

    def leaders():
        return [
            p["leader"]
            for p in json.loads(
                cluster.tool("topics", "--describe", "--topic", "inventory", "-o", "json", check=0).stdout
            )
        ]

    column = ui.open("replicas").main.get_by_role("columnheader", name="Broker 1")
    expect(of_broker(1, "Leader")).to_have_count(1)
    place = column.bounding_box()["x"]
    assert "kill 1" in ui.change("Kill", within=column)
    expect(of_broker(1, "Out of sync")).to_have_count(3)
    expect(ui.row("Replicas", "inventory").get_by_role("img", name=re.compile("· Leader"))).to_have_count(3)
    expect(ui.panel("Recent changes")).to_contain_text("became the leader of")
    kzlib.wait_for("the new leaders", lambda: 1 not in leaders())
    assert column.bounding_box()["x"] == place
    ui.review("failover")
    expect(ui.open("overview").panel("Needs attention")).to_contain_text("broker 1 is down")
    ui.review("unhealthy")
    expect(ui.open("doctor").panel("Findings")).to_contain_text(re.compile("broker 1 is down.*Remedy: start broker 1"))
    ui.review("findings")

    ui.open("replicas").change("Start")
    expect(of_broker(1, "In sync")).to_have_count(3)
    expect(ui.main.get_by_role("img", name="Out of sync")).to_have_count(0)
    ui.change("Elect preferred leaders")
    expect(of_broker(1, "Leader")).to_have_count(1)
    kzlib.wait_for("the preferred leaders", lambda: sorted(leaders()) == [0, 1, 2])


def wait_until_the_console_has_seen_the_outage(dev):
    """Counts the console's Metadata requests at the brokers. Polling the console would act like an open page."""
    for port in dev.port, dev.port + 2:
        describe = "topics", "--bootstrap-server", f"127.0.0.1:{port}", "describe", "orders"
        kzlib.wait_for("the new leader", lambda: "Leader: 2" in dev.tool(*describe).stdout)
    api = console.Api(console.dev_url(dev))
    # A client of the console that connects for the first time also sends requests, and can end the first round.
    for _ in range(2):
        rule = api.post("/api/dev/faults", {"api": "metadata", "client_id": "kz-dev", "delay_ms": 1})["fault"]
        # The console sends the second request after it has handled the response to the first.
        api.get("/api/dev/wait-fault", id=rule["id"], hits=2, timeout_ms=kzlib.LONG_TIMEOUT_MS)
        kzlib.run(dev.kz, "dev", "fault", "clear", "--data-dir", dev.data, check=0)


def test_an_outage_is_shown_to_a_page_that_opens_later(kz, tmp_path, open_tab):
    port = kzlib.free_port()
    dev = kzlib.Dev(kz, tmp_path, ["--brokers", 3, "--ui-port", port])
    dev.port = kzlib.free_port(3)
    try:
        dev.start().tool("topics", "create", "orders", "--replica-assignment", "1:2:0", check=0)
        dev.tool("produce", "orders", input="x" * 3000 + "\n", check=0)
        ui = open_tab(f"http://127.0.0.1:{port}/")
        ui.requests_may_fail = True
        sizes = ui.open("topics").row("Topics", "orders")
        expect(sizes).to_contain_text(re.compile(r"9\.\d+ kB3\.\d+ kB"))
        ui.set_hidden(True)  # no page sends requests
        kzlib.run(kz, "dev", "stop", 1, "--data-dir", dev.data, check=0)
        wait_until_the_console_has_seen_the_outage(dev)
        kzlib.run(kz, "dev", "start", 1, "--data-dir", dev.data, check=0)
        ui.set_hidden(False)
        for text in "Broker 1 is down", "Broker 2 became the leader of 1 partition", "Broker 1 is up":
            expect(ui.open("replicas").panel("Recent changes")).to_contain_text(text)
        ui.review("recent-changes")
        kzlib.run(kz, "dev", "stop", 1, "--data-dir", dev.data, check=0)
        ui.open("topics")
        expect(sizes).to_contain_text(re.compile(r"≥ 6\.\d+ kB3\.\d+ kB"))
        ui.review("sizes-while-down")
    finally:
        dev.stop()


def test_recovers_when_the_cluster_and_the_console_return(kz, tmp_path, open_tab):
    port = kzlib.free_port()
    dev = kzlib.Dev(kz, tmp_path, ["--ui-port", port]).start()
    try:
        dev.create_topic("orders")
        ui = open_tab(f"http://127.0.0.1:{port}/")
        ui.requests_may_fail = True
        ui.open("replicas").change("Stop", within=ui.main.get_by_role("columnheader", name="Broker 0"))
        expect(ui.main.get_by_role("alert")).to_contain_text("The cluster did not respond in time")
        expect(ui.main).to_contain_text("The cluster is unreachable")
        ui.review("cluster-down")
        ui.change("Start", within=ui.row("Unavailable brokers", "Broker 0"))
        expect(ui.main.get_by_role("img", name="orders-0 · Leader")).to_be_visible()
        expect(ui.main.get_by_role("alert")).to_have_count(0)

        expect(ui.open("topics").rows("Topics")).to_have_count(1)
        dev.stop()
        expect(ui.main.get_by_role("alert")).to_contain_text("The connection to kz ui is lost")
        dev.start().create_topic("payments")
        expect(ui.rows("Topics")).to_have_count(2)
        expect(ui.main.get_by_role("alert")).to_have_count(0)
    finally:
        dev.stop()


def test_an_offline_coordinator_is_not_shown_as_no_groups(kz, tmp_path, open_tab):
    port = kzlib.free_port()
    config = "offsets.topic.num.partitions=2\noffsets.topic.replication.factor=1\n"
    dev = kzlib.Dev(kz, tmp_path, ["--brokers", 2, "--ui-port", port], config)
    dev.port = kzlib.free_port(2)
    try:
        dev.start().create_topic("orders")
        dev.tool("consumer-groups", "--describe", "--group", "none")  # creates __consumer_offsets
        ui = open_tab(f"http://127.0.0.1:{port}/")
        ui.requests_may_fail = True
        expect(ui.open("groups").main).to_contain_text("No consumer groups")
        kzlib.run(kz, "dev", "stop", 1, "--data-dir", dev.data, check=0)
        for page in "groups", "overview", "topics/orders/groups":
            expect(ui.open(page).main).to_contain_text("A group coordinator is offline")
            expect(ui.main).not_to_contain_text("A group appears")
    finally:
        dev.stop()


def test_an_offline_coordinator_is_not_shown_as_no_transactions(kz, tmp_path, open_tab):
    port = kzlib.free_port()
    dev = kzlib.Dev(kz, tmp_path, ["--brokers", 2, "--ui-port", port])
    dev.port = kzlib.free_port(2)
    try:
        dev.start()
        for topic, replicas in ("__transaction_state", "1"), ("orders", "0,1"):
            dev.tool("topics", "create", topic, "--replica-assignment", replicas, check=0)
        kzlib.run(kz, "dev", "stop", 1, "--data-dir", dev.data, check=0)
        kzlib.wait_for("the offline partitions", lambda: console.Api(console.dev_url(dev)).get("")["offline"] == 2)
        ui = open_tab(f"http://127.0.0.1:{port}/")
        ui.requests_may_fail = True
        expect(ui.open("transactions").main).to_contain_text("a transaction coordinator is offline")
        expect(ui.main).to_contain_text("No known transactions")
        hanging = ui.panel("Hanging transactions")
        expect(hanging).to_contain_text(re.compile("could not be checked, such as .* is offline"))
        expect(hanging).to_contain_text("No hanging transactions in the other partitions")
    finally:
        dev.stop()
