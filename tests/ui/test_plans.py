"""The dialog of a change: conflicts, warnings, and the znode tree that leads to it."""

import contextlib

import kazoo.client
import pytest
from kazoo.security import make_acl
from playwright.sync_api import expect

import kzlib


@pytest.fixture
def zk(cluster, topic):
    """A client, with the znode /TOPIC for the test."""
    with contextlib.closing(kazoo.client.KazooClient(cluster.zookeeper, timeout=kzlib.LIMIT)) as client:
        client.start(kzlib.LIMIT)
        client.create(f"/{topic}", b"first")
        yield client
        client.delete(f"/{topic}", recursive=True)
        client.stop()


def test_a_conflict_shows_the_new_plan(ui, zk, topic):
    zk.create(f"/{topic}/old")
    ui.requests_may_fail = True
    ui.open(f"zookeeper?path=/{topic}").click("Delete")
    ui.preview()
    zk.create(f"/{topic}/new")
    ui.click("Apply")
    expect(ui.dialog.get_by_role("alert")).to_contain_text("Changed since the preview")
    expect(ui.dialog.get_by_role("alert")).to_contain_text("Check the new preview above")
    expect(ui.dialog.get_by_role("table")).to_contain_text(f"/{topic}/new")
    assert len(zk.get_children(f"/{topic}")) == 2
    ui.apply()
    assert not zk.exists(f"/{topic}")


def test_an_edit_keeps_its_draft_after_a_conflict(ui, zk, topic):
    ui.requests_may_fail = True
    ui.open(f"zookeeper?path=/{topic}").click("Edit")
    ui.preview({"Data": "mine"})
    zk.delete(f"/{topic}")
    zk.create(f"/{topic}", b"theirs")
    ui.click("Apply")
    expect(ui.dialog.get_by_role("alert")).to_contain_text("changed by someone else")
    expect(ui.dialog.locator("pre")).to_have_text("theirs")
    expect(ui.field("Data")).to_have_value("mine")
    ui.review("znode-conflict")
    ui.click("Reload and keep my draft")
    ui.click("Preview")
    ui.apply()
    assert zk.get(f"/{topic}")[0] == b"mine"


def test_a_warning_stands_beside_apply(ui):
    ui.page.set_viewport_size({"width": 1366, "height": 650})
    warning = ui.dialog.get_by_text("Kafka's own metadata")
    for path, button, form in ("/brokers", "Delete", None), ("/brokers/topics/orders", "Edit", {"Data": "{}"}):
        ui.open(f"zookeeper?path={path}").click(button, ui.panel(path))
        ui.preview(form)
        expect(warning).to_be_in_viewport(ratio=1)
        expect(ui.button("Apply")).to_be_in_viewport(ratio=1)
        ui.review(f"znode-warning-{button.lower()}")
        ui.click("Close")


def test_the_tree_has_pages_and_names_an_unreadable_child(ui, zk, topic):
    for created in [zk.create_async(f"/{topic}/{i}") for i in range(600)]:
        created.get()
    zk.create(f"/{topic}/-secret", acl=[make_acl("ip", "192.0.2.1", all=True)])
    tree = ui.open(f"zookeeper?path=/{topic}").panel("Znodes")
    expect(tree.get_by_role("listitem").filter(has_text="-secret").last).to_contain_text("No access")
    ui.click("Next", tree)
    expect(tree).to_contain_text("101–200 of 601")
    ui.review("znode-pages")
    ui.fill({"Filter children": "5"})
    expect(tree.locator(f"a[title^='/{topic}/']").first).to_have_text("5")
    zk.delete(f"/{topic}/-secret")


def test_quota_dialogs_name_the_entity_and_the_unit(ui):
    ui.open("quotas").click("Set quota")
    expect(ui.dialog).to_contain_text("Bytes per second")
    ui.preview({"User": "mallory", "Client ID": "loader", "Limit": 5000})
    ui.apply()
    for button in "Edit quota", "Delete quota":
        ui.click(button, ui.row("Quotas", "mallory"))
        expect(ui.dialog.get_by_role("heading").first).to_contain_text("quota of user mallory, client loader")
        ui.preview({"Limit": 6000} if button == "Edit quota" else None)
        ui.apply()
