"""One browser and one `kz dev` with three brokers for all tests of the web console. Run them with `make test-ui`."""

import contextlib

import pytest
from confluent_kafka.admin import NewTopic
from playwright.sync_api import expect, sync_playwright

import driver
import kzlib
import shop
from kzlib.kafka import kafkawire
from kzlib.plugins import client_cleanup
from kzlib.tools import console

CHROMIUM_FLAGS = [
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
]
BROKER_CONFIG = (
    "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nallow.everyone.if.no.acl.found=true\n"
    "offsets.topic.num.partitions=3\ntransaction.state.log.num.partitions=3\nauto.create.topics.enable=false\n"
    "auto.leader.rebalance.enable=false\ngroup.consumer.session.timeout.ms=600000\n"
    "replication.quota.window.num=600\n"  # keeps a throttled reassignment in progress for minutes
    "log.retention.ms=-1\n"
)  # some tests produce records with old timestamps


@pytest.fixture(scope="session")
def browser():
    expect.set_options(timeout=kzlib.LIMIT * 1000)
    with sync_playwright() as playwright:
        chromium = playwright.chromium.launch(executable_path=kzlib.require("chromium"), args=CHROMIUM_FLAGS)
        yield chromium
        chromium.close()


@pytest.fixture(scope="session")
def cluster(kz, tmp_path_factory):
    port = kzlib.free_port()
    dev = kzlib.Dev(kz, tmp_path_factory.mktemp("cluster"), ["--brokers", 3, "--ui-port", port], BROKER_CONFIG)
    dev.port = kzlib.free_port(3)
    dev.url = f"http://127.0.0.1:{port}/"
    try:
        dev.start()
        shop.populate(dev)
        yield dev
    finally:
        dev.stop()


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_teardown(item):
    """Closes the tabs before any fixture stops a server, because a page that polls it would report an error."""
    for tab in getattr((item.funcargs or {}).get("open_tab"), "tabs", []):
        tab.context.close()


@pytest.fixture
def open_tab(browser):
    """Opens tabs. The test fails if one of them has collected an error."""
    tabs = []

    def open_(url, **options):
        tabs.append(driver.Tab(browser, url, **options))
        return tabs[-1]

    open_.tabs = tabs
    yield open_
    errors = [error for tab in tabs for error in tab.errors]
    assert not errors, "\n".join(errors)


@pytest.fixture
def ui(open_tab, cluster):
    """A tab with the console of `kz dev`."""
    return open_tab(cluster.url)


@pytest.fixture
def new_topic(cluster, topic):
    """An empty topic with two partitions on brokers 0 and 1."""
    shop.create_topics(cluster.bootstrap, [NewTopic(topic, 2, replica_assignment=[[0, 1], [1, 0]])])
    for broker in range(3):
        with contextlib.closing(kafkawire.Connection(cluster.port + broker)) as connection:
            kzlib.wait_for(
                f"broker {broker} to know the topic",
                lambda: (
                    sorted(
                        p["LeaderId"]
                        for p in connection.ask("Metadata", 1, Topics=[dict(Name=topic)])["Topics"][0]["Partitions"]
                    )
                    == [0, 1]
                ),
            )
    return topic


@pytest.fixture
def start_console(kz, tmp_path):
    """Starts `kz ui` with the arguments of console.Console, and returns its URL."""
    with contextlib.ExitStack() as stack:
        yield client_cleanup.factory(
            lambda *options, **more: (
                stack.enter_context(console.Console(kz, tmp_path / "console", *options, **more)).url
            )
        )
