"""Logins, roles, several clusters, and the console behind a proxy."""

import re

from playwright.sync_api import expect

import kzlib
from kzlib.tools import console
from proxy import reverse_proxy

CHANGES = re.compile(
    "Create|Delete|Edit|Add|Reset|Reassign|Set quota|Clear throttles|Elect|Change|Produce|Resend|Stop|Kill"
)
# route: text that appears once the page has loaded
PAGES_WITH_CHANGES = {
    "topics": "orders",
    "topics/orders/partitions": "End offset",
    "topics/orders/config": "retention.ms",
    "groups/billing": "Committed offset",
    "brokers/0": "AclAuthorizer",
    "replicas": "page-views",
    "acls": "User:intern",
    "reassignments": "No reassignment",
    "zookeeper?path=/brokers": "topics",
    "users": "checkout",
    "quotas": "checkout",
}


def expect_no_changes_offered(ui):
    for route, text in PAGES_WITH_CHANGES.items():
        expect(ui.open(route).main).to_contain_text(text)
        expect(ui.main.get_by_role("button", name=CHANGES)).to_have_count(0)


def test_login_and_roles(cluster, start_console, open_tab):
    users = console.user_table("vera", "secret", "view") + console.user_table("paul", "secret", "read", "produce")
    ui = open_tab(start_console("-b", cluster.bootstrap, toml=users))
    ui.requests_may_fail = True
    ui.page.goto(ui.url + "#/default/topics/orders")
    ui.log_in("vera", "wrong")
    expect(ui.main.get_by_role("alert")).to_contain_text("Login failed")
    ui.review("login")
    ui.log_in("vera", "secret")
    expect(ui.main.get_by_role("navigation").get_by_role("link")).to_have_text(
        ["Partitions", "Brokers", "Consumer groups", "Configuration"]
    )
    expect_no_changes_offered(ui)

    ui.click("Log out")
    ui.log_in("paul", "secret")
    expect(ui.button("Log out")).to_be_visible()
    expect(ui.open("topics/orders").rows("Records")).to_have_count(50)
    expect(ui.main.get_by_role("button", name=CHANGES)).to_have_text(["Produce record"])

    # A dialog ends with the session.
    ui.click("Produce record")
    expect(ui.dialog).to_be_visible()
    ui.context.clear_cookies()
    expect(ui.button("Log in", ui.page)).to_be_visible()
    ui.log_in("vera", "secret")
    expect(ui.rows("Partitions")).to_have_count(6)
    expect(ui.dialog).to_have_count(0)


def test_read_only_with_two_clusters(cluster, start_console, open_tab):
    config = (
        f'context = "shop"\n[contexts.shop]\nbootstrap-server = "{cluster.bootstrap}"\n'
        f'[contexts.archive]\nbootstrap-server = "127.0.0.1:{kzlib.free_port()}"\n'
    )
    ui = open_tab(start_console("--read-only", toml=config))
    expect_no_changes_offered(ui)
    expect(ui.page.get_by_text("Read-only")).to_be_visible()

    ui.requests_may_fail = True
    ui.follow("All clusters", ui.page)
    expect(ui.main.locator("section header")).to_have_text([re.compile("archive.*Down"), re.compile("shop.*In sync")])
    expect(ui.main).to_contain_text(re.compile(r"Consumer groups\s*[1-9]"))
    ui.follow("Topics", ui.page)
    expect(ui.row("Topics", "payments")).to_be_visible()
    ui.fill({"Cluster": "archive"})
    expect(ui.page).to_have_url(re.compile("#/archive/topics$"))
    expect(ui.rows("Topics")).to_have_count(0)


def test_a_read_only_context_offers_no_changes(cluster, start_console, open_tab):
    config = f'context = "shop"\n[contexts.shop]\nbootstrap-server = "{cluster.bootstrap}"\nread-only = true\n'
    expect_no_changes_offered(open_tab(start_console(toml=config)))


def test_behind_the_sub_path_of_a_proxy(cluster, new_topic, start_console, open_tab):
    admin = console.user_table("admin", "secret", "admin")
    port = kzlib.free_port()
    url = f"http://localhost:{port}/ops/kz/"
    with reverse_proxy(port, "/ops/kz/", start_console("-b", cluster.bootstrap, "--public-url", url, toml=admin)):
        ui = open_tab(url)
        ui.page.goto(f"{url}#/default/topics/{new_topic}?live=1")
        ui.log_in("admin", "secret")
        expect(ui.main).to_contain_text("Waiting for new records")
        ui.change("Produce record", {"Value": "through the proxy"})
        expect(ui.rows("Records")).to_contain_text(["through the proxy"])
        ui.page.close()
