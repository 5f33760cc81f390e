"""Every tool that moves records, crossed with every fault that applies to it. See kzlib/scenarios/record_flow.py."""

import pytest

from kzlib.scenarios.record_flow import ReaderFlow, WriterFlow, cells, run_cell

WITH_ACKS = "console-producer producer-perf-test verifiable-producer mirror-maker"
FOLLOWERS = "console-consumer consume-f consume-g-f verifiable-consumer"
MEMBERS = "console-consumer consume-g consume-g-f verifiable-consumer mirror-maker"
CLUSTER_FAULTS = "leader_kill unclean_election recreated_topic"

MATRIX = [
    *cells(WriterFlow, WITH_ACKS, f"slow_broker sigterm {CLUSTER_FAULTS}", acks="0 1 all"),
    *cells(WriterFlow, "produce set-aside", f"slow_broker sigterm {CLUSTER_FAULTS}"),
    *cells(WriterFlow, f"{WITH_ACKS} produce set-aside", "rejection"),
    *cells(WriterFlow, "console-producer", "slow_pipe", acks="0 1 all"),
    *cells(WriterFlow, "produce", "slow_pipe"),
    *cells(WriterFlow, "producer-perf-test verifiable-producer set-aside", "full_disk"),
    *cells(ReaderFlow, FOLLOWERS, f"slow_pipe closed_pipe full_disk sigterm {CLUSTER_FAULTS}"),
    *cells(ReaderFlow, "consume consume-g", "slow_pipe closed_pipe full_disk sigterm leader_kill"),
    *cells(ReaderFlow, "consumer-perf-test", f"full_disk {CLUSTER_FAULTS}"),
    *cells(ReaderFlow, "mirror-maker", f"sigterm {CLUSTER_FAULTS}"),
    *cells(ReaderFlow, MEMBERS, "rebalance", assignor="range roundrobin sticky cooperative"),
]
# The cells that bound the duplicates. With the cooperative assignor, Apache's console consumer and verifiable consumer
# repeat a number of records that depends on timing. kz's must repeat none.
APACHE = [
    *cells(WriterFlow, "console-producer", "leader_kill", acks="1 all"),
    *cells(ReaderFlow, "console-consumer mirror-maker", "sigterm"),
    *cells(ReaderFlow, "console-consumer verifiable-consumer", "rebalance", assignor="range"),
    *cells(ReaderFlow, "mirror-maker", "rebalance", assignor="range cooperative"),
]


@pytest.mark.parametrize("flow, tool, fault, settings", MATRIX)
def test_kz(kz, start_dev, tmp_path, flow, tool, fault, settings):
    run_cell(kz, start_dev, tmp_path, flow, tool, fault, settings)


@pytest.mark.parametrize("flow, tool, fault, settings", APACHE)
def test_apache(kz, start_dev, tmp_path, flow, tool, fault, settings):
    run_cell(kz, start_dev, tmp_path, flow, tool, fault, settings, apache=True)
