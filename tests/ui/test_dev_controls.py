"""The ensemble, the verbs and the fault rules of `kz dev` on the page Replicas."""

import pytest
from playwright.sync_api import expect

import kzlib
from kzlib.tools import console


@pytest.fixture(scope="module")
def ensemble(kz, tmp_path_factory):
    port = kzlib.free_port()
    options = ["--brokers", 3, "--zookeepers", 3, "--topic", "orders:6", "--ui-port", port]
    dev = kzlib.Dev(kz, tmp_path_factory.mktemp("ensemble"), options, fast_failover=True)
    dev.port, dev.zk_port = kzlib.free_port(3), kzlib.free_port(3)
    dev.url = f"http://127.0.0.1:{port}/"
    try:
        yield dev.start()
    finally:
        dev.stop()


def test_zookeeper_fails_over(ensemble, open_tab):
    ui = open_tab(ensemble.url).open("replicas")
    servers = ui.rows("ZooKeeper servers")
    expect(servers).to_have_count(3)
    leader = servers.filter(has=ui.page.get_by_role("cell", name="Leader", exact=True))
    old_leader = servers.filter(has_text=leader.get_by_role("cell").first.inner_text())
    assert "kill zookeeper:" in ui.change("Kill", within=old_leader)
    expect(old_leader).to_contain_text("Stopped")
    expect(leader).to_contain_text("Running")
    ui.change("Start", within=old_leader)
    expect(old_leader).to_contain_text("Follower")


@pytest.mark.parametrize("verb, state, undo", [("Pause", "Paused", "Resume"), ("Isolate", "Isolated", "Heal")])
def test_a_broker_leaves_and_rejoins_the_isr(ensemble, open_tab, verb, state, undo):
    ui = open_tab(ensemble.url).open("replicas")
    column = ui.main.get_by_role("columnheader", name="Broker 0")
    out_of_sync = ui.row("Replicas", "orders").get_by_role("img", name="Out of sync")
    assert f"{verb.lower()} 0" in ui.change(verb, within=column)
    expect(column).to_contain_text(state)
    expect(out_of_sync).to_have_count(6)
    ui.review(f"dev-{verb.lower()}", full_page=True)
    ui.change(undo, within=column)
    expect(ui.button(verb, column)).to_be_visible()
    expect(out_of_sync).to_have_count(0)


def test_active_rules_are_listed_and_removed(ensemble, open_tab):
    api = console.Api(ensemble.url)
    api.post("/api/dev/faults", {"api": "produce", "error": "NOT_ENOUGH_REPLICAS", "times": 1})
    delay = api.post("/api/dev/faults", {"api": "produce", "topic": "orders", "delay_ms": 20, "times": 9})["fault"]
    chinese = open_tab(ensemble.url, width=1024, locale="zh-CN").open("replicas")
    expect(chinese.rows("生效中的故障规则")).to_contain_text(["NOT_ENOUGH_REPLICAS", "延迟 20 毫秒"])
    chinese.review("dev-rules-chinese", full_page=True)

    ui = open_tab(ensemble.url).open("replicas")
    ensemble.tool("produce", "orders", input="tea\n", check=0)
    expect(ui.rows("Active fault rules")).to_have_count(1)
    expect(ui.row("Active fault rules", "topic=orders")).to_contain_text("Delay by 20 ms1 / 9")
    ui.change(f"Remove rule {delay['id']}")
    expect(ui.panel("Active fault rules")).to_contain_text("kz dev fault add")
    assert [rule["active"] for rule in api.get("/api/dev/faults")] == [False]
