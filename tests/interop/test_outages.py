"""After an outage, a cluster with kz brokers serves every partition that Apache's serves, and keeps every acknowledged
record and offset that Apache's keeps.

KZ_OUTAGES=COUNT or KZ_OUTAGES=COUNT:FIRST_SEED selects the random sequences."""

import os

import pytest

from kzlib.scenarios import outage_comparison, outage_scripts
from kzlib.scenarios.outage_comparison import APACHE

# Broker 0 is the first controller. Each broker has the other implementation in the other mixed cluster, so both
# implementations also get to be the controller after an outage.
CLUSTERS = {"only-kz": ("kz", "kz", "kz"), "kz-first": ("kz", "kz", APACHE), "apache-first": (APACHE, APACHE, "kz")}
# With min.insync.replicas=2 the high watermark stops in some outages, which changes what the replicas have and report.
# The mixed clusters have only the default, because each run with Apache's brokers takes a minute.
SETUPS = [
    *(pytest.param(brokers, 1, id=name) for name, brokers in CLUSTERS.items()),
    pytest.param(CLUSTERS["only-kz"], 2, id="only-kz-min-isr-2"),
]


def seeds():
    count, _, first = os.environ.get("KZ_OUTAGES", "3").partition(":")
    return range(int(first or 0), int(first or 0) + int(count))


@pytest.fixture(scope="session")
def jvm(kz, tmp_path_factory):
    return outage_comparison.fast_jvm(kz, tmp_path_factory.mktemp("classes"))


@pytest.mark.parametrize("row", outage_scripts.TABLE)
@pytest.mark.parametrize("brokers, min_isr", SETUPS)
def test_table(kz, tmp_path, jvm, brokers, min_isr, row):
    outage_comparison.assert_not_worse(kz, tmp_path, outage_scripts.TABLE[row], brokers, jvm, min_isr)


@pytest.mark.parametrize("seed", seeds())
@pytest.mark.parametrize("brokers, min_isr", SETUPS)
def test_random_sequence(kz, tmp_path, jvm, brokers, min_isr, seed):
    outage_comparison.assert_not_worse(kz, tmp_path, outage_scripts.random_script(seed), brokers, jvm, min_isr)
