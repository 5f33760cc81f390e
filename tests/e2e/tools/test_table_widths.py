"""Tables align by the columns that characters take on a terminal. Apache's scripts count UTF-16 units instead."""

import pytest

# The columns of each name, and its length in Java.
GROUPS = {"plain": (5, 5), "订单服务": (8, 4), "cafe\u0301": (4, 5), "go🚀✅": (6, 5)}


@pytest.fixture(scope="module", autouse=True)
def groups(dev):
    dev.create_topic("t")
    for group in GROUPS:
        dev.tool(
            "consumer-groups", "--reset-offsets", "--group", group, "--topic", "t", "--to-latest", "--execute", check=0
        )


def second_column_starts(text, measure):
    rows = [(name, line) for line in text.splitlines() for name in GROUPS if line.startswith(name)]
    assert {name for name, _ in rows} == set(GROUPS)
    return {GROUPS[name][measure] + len(line) - len(name) - len(line[len(name) :].lstrip()) for name, line in rows}


@pytest.mark.parametrize("options", ["--list --state", "--describe --all-groups", "--describe --all-groups --state"])
def test_apaches_tables(dev, options):
    for name, measure in ("consumer-groups", 0), ("kafka-consumer-groups.sh", 1):
        assert len(second_column_starts(dev.tool(name, *options.split(), check=0).stdout, measure)) == 1


def test_own_tables(dev):
    assert second_column_starts(
        dev.tool("groups", "--list", "-o", "table", env={"LC_ALL": "C"}, check=0).stdout, 0
    ) == {10}
