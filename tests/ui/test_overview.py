"""The overview when a part of the cluster is missing."""

import contextlib
import re

from playwright.sync_api import expect

from kzlib.kafka.cluster import Cluster
from kzlib.kafka.relay import Relay


def test_a_context_with_only_zookeeper_opens_on_its_page(cluster, start_console, open_tab):
    ui = open_tab(start_console(toml=f'[contexts.zk]\nzookeeper = "{cluster.zookeeper}"\n'))
    ui.page.goto(ui.url)
    expect(ui.rows("Ensemble")).to_contain_text(["Standalone"])


def test_the_size_is_a_lower_bound_while_a_leader_does_not_report_its_logs(kz, tmp_path, start_console, open_tab):
    describe_log_dirs, relays = 35, []
    with contextlib.closing(Cluster(kz, tmp_path, ("kz", "kz"), extra_of=Relay.before(relays))) as cluster:
        relays[1].hidden_apis.add(describe_log_dirs)
        cluster.tool("topics", "create", "reported", "--replica-assignment", "0", check=0)
        cluster.tool("produce", "reported", input="record\n", check=0)
        ui = open_tab(start_console("-b", cluster.bootstrap))
        expect(ui.open("overview").main).to_contain_text(re.compile(r"Data\s*\d+ B"))
        cluster.tool("topics", "create", "unreported", "--replica-assignment", "1", check=0)
        expect(ui.main).to_contain_text(re.compile(r"Data\s*≥ \d+ B"))
        ui.context.close()
