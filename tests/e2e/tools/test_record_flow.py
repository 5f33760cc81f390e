"""A few cells of tests/interop/test_record_flow_matrix.py. kzlib/scenarios/record_flow.py states the property."""

import pytest

from kzlib.scenarios.record_flow import ReaderFlow, WriterFlow, cells, run_cell

QUICK = [
    *cells(WriterFlow, "console-producer", "slow_broker", acks="0"),
    *cells(WriterFlow, "produce", "leader_kill"),
    *cells(ReaderFlow, "console-consumer", "rebalance", assignor="range"),
    *cells(ReaderFlow, "consume-g", "full_disk"),
    *cells(ReaderFlow, "mirror-maker", "recreated_topic"),
]


@pytest.mark.parametrize("flow, tool, fault, settings", QUICK)
def test_records_come_out(kz, start_dev, tmp_path, flow, tool, fault, settings):
    run_cell(kz, start_dev, tmp_path, flow, tool, fault, settings)
