"""Smoke tests of tests/bench. They assert no speed. They are in this suite because it has Go and builds the null
broker."""

import importlib
import json
import pathlib
import sys

import pytest

import kzlib

BENCH = kzlib.REPO / "tests" / "bench"


@pytest.mark.parametrize("script", sorted(path.name for path in BENCH.glob("*.py") if "__main__" in path.read_text()))
def test_script_prints_its_usage(script):
    assert kzlib.run(sys.executable, BENCH / script, "--help", check=0).stdout.startswith("usage:")


def test_fleet(kz, tmp_path):
    null_broker = pathlib.Path(kz).resolve().parent / "tests/bench/kz_null_broker"
    assert null_broker.exists(), f"{null_broker} is missing; run this test with scripts/test.sh interop"
    results = tmp_path / "results.json"
    printed = kzlib.run(
        sys.executable, BENCH / "fleet.py", f"kz={kz}", "--workloads", "txn", "cold", "--sweep", 200, "--seconds", 2,
        "--warm", 0, "--null-broker", null_broker, "--json", results, timeout=5 * kzlib.LIMIT, check=0,
    )  # fmt: skip
    paced, txn, cold = map(json.loads, results.read_text().splitlines())
    for key in "records_s", "p99_ms", "cpu_us", "switches", "client_requests", "replica_fetches", "floor_us":
        assert paced[key] > 0, key
    assert txn["txn_s"] > 0
    assert "disk_share" in cold or "Skipping cold" in printed.stderr
    assert "| txn | kz |" in printed.stdout


@pytest.fixture
def bench(monkeypatch):
    """Returns a function that imports a module of tests/bench."""
    monkeypatch.syspath_prepend(BENCH)
    monkeypatch.setattr(kzlib.Jvm, "as_shipped", False)  # restores what the benchmarks set
    return importlib.import_module


def test_controller_failover(kz, bench):
    samples = dict(bench("failover").measure_controller(kz, "kz", rounds=2, partitions=200))
    assert samples.keys() == {"memory_mb", "leaders_s", "isrs_s", "in_sync_s"} and min(samples.values()) > 0


def test_the_page_shows_medians_ranges_and_where_kz_is_not_ahead(bench, tmp_path):
    page = bench("page")
    plotted = [f"load.rate-{rate}.{m}" for rate in page.RATES for m in ("records_s", "cpu_us", "p50_ms", "p99_ms")]
    samples = {}
    for metric in [*page.LABELS, *plotted]:
        ours, theirs = [0.021, 0.0234, 0.5], [17.04, 18.26, 19]
        samples[metric, "kz"], samples[metric, "apache"] = (
            (theirs, ours) if metric.endswith(page.PER_SECOND) else (ours, theirs)
        )
    samples |= {(f"load.{name}.records_s", system): [50000] for name in page.LOADS for system in ("kz", "apache")}
    samples["load.wide.records_s", "apache"] = [592]
    samples["leader.freeze_s", "kz"] = [15, 16, 16.5]  # hardly better
    samples["zookeeper.reads_s", "etcd"] = [123456]  # better
    (tmp_path / "docs/images").mkdir(parents=True)
    (tmp_path / "README.md").write_text("# kz\n\n## Why kz\n\nstale\n\n## Why not\n\nkept\n")
    setup = "commit date cores processor memory_gib java kafka zookeeper etcd rounds".split()
    page.write(tmp_path, samples, dict.fromkeys(setup, 2))

    text, readme = (tmp_path / "docs/benchmarks.md").read_text(), (tmp_path / "README.md").read_text()
    assert "`kill -9` of the leader | 23.4 ms (21.0 to 500) | 18.3 s (17.0 to 19.0) |" in text
    assert [line.split(".")[0] for line in text.splitlines() if ". kz: " in line] == [
        f"- {page.LABELS[metric]}" for metric in ("leader.freeze_s", "zookeeper.reads_s")
    ]
    assert "etcd: 123,000/s" in text
    assert text.count(", at only 592/s") == text.count("at only") == 2  # CPU time and latency
    assert "`kill -9` of the leader | 23.4 ms | 18.3 s |" in readme and "stale" not in readme and "kept" in readme
    assert "kz, p99" in (tmp_path / "docs/images/latency.svg").read_text()
