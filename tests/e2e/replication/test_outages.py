"""Some of the outages that tests/interop/test_outages.py compares with Apache Kafka, with fixed expectations."""

import pytest

import kzlib
from kzlib.scenarios import outages
from kzlib.scenarios.outage_comparison import disadvantages
from kzlib.scenarios.outage_scripts import TABLE


@pytest.fixture
def play(kz, tmp_path):
    """Elections get much time here. The comparison with Apache checks their deadline, because it can repeat a run."""
    return lambda row, **options: outages.play(kz, tmp_path, TABLE[row], election_s=outages.PATIENCE_S, **options)


def writes(numbers, partitions):
    return {(number, str(partition)) for number in numbers for partition in partitions}


def test_two_of_three_brokers_serve_everything_after_a_power_failure(play):
    outcome = play("power-failure-two-return")
    assert (outcome.offline, outcome.lost) == (set(), set())


@pytest.mark.slow
def test_no_record_is_lost_while_the_isr_is_below_its_minimum(play):
    outcome = play("power-failure-one-returns-at-a-time", min_isr=2)
    assert (outcome.offline, outcome.lost) == (set(), set())
    assert (2, "t3[0,1,2]") not in outcome.acknowledged and (4, "t3[0,1,2]") in outcome.acknowledged


def test_partitions_are_served_empty_after_the_loss_of_all_logs_is_accepted(play):
    outcome = play("all-directories-emptied")
    assert (outcome.offline, outcome.lost) == (set(), writes([0, 1], outages.PARTITIONS))


@pytest.mark.slow
def test_a_new_disk_that_starts_last_loses_only_unreplicated_records(play):
    outcome = play("new-disk-starts-last")
    assert (outcome.offline, outcome.lost) == (set(), writes([0, 1], ["t1[2]"]))


@pytest.mark.slow
def test_the_best_log_leads_if_it_returns_within_the_wait(play):
    outcome = play("tail-lost-starts-first", extra=f"kz.leader.election.wait.ms={kzlib.LIMIT * 1000}\n")
    on_no_disk = writes([0], ["t1[0]"]) | writes([1], ["t1[0]", "t1[1]", "t2[0,1]", "t2[1,0]"])
    assert (outcome.offline, outcome.lost) == (set(), on_no_disk)


@pytest.mark.slow
def test_a_replica_that_was_out_of_sync_does_not_lead(play):
    outcome = play("stale-replica-returns-first")
    only_2_runs = {(2, str(p)) for p in outages.PARTITIONS if 2 in p.replicas and len(p.replicas) > 1}
    only_0_is_down = {(3, "t2[0,2]"), (3, "t2[2,0]")}
    assert (outcome.offline, outcome.lost) == (only_2_runs | only_0_is_down, set())


@pytest.mark.slow
@pytest.mark.parametrize("killed", [0, 1], ids=["controller", "other-broker"])
def test_a_killed_broker_serves_although_the_other_replica_has_lost_power(kz, tmp_path, killed):
    """The killed broker's session ends first, so the controller sees it as the first failure."""
    script = f"kill {killed} + poweroff 2; start {killed}; check"
    outcome = outages.play(kz, tmp_path, script, election_s=outages.PATIENCE_S)
    assert (outcome.offline, outcome.lost) == (set(), set())


@pytest.mark.slow
def test_only_a_member_that_was_not_awaited_excuses_a_partition(kz, tmp_path):
    script = "poweroff 0 1 2; tail 0; start 2 0; check; poweroff 0; start 1; check"
    outcome = outages.play(kz, tmp_path, script, election_s=outages.PATIENCE_S)
    assert outcome.excused_lost == writes([0, 1], ["t2[0,1]", "t2[1,0]"])
    assert outcome.excused_offline == outcome.offline == {(2, "t2[0,1]"), (2, "t2[1,0]")}


def test_only_what_apache_serves_or_keeps_counts_against_kz():
    ours = outages.OutageOutcome(offline={(1, "a"), (1, "b")}, lost=writes([0], "abc"), acknowledged=writes([0], "abc"))
    apaches = outages.OutageOutcome(offline={(1, "a"), (2, "b")}, lost=writes([0], "a"), acknowledged=writes([0], "ab"))
    assert disadvantages(ours, apaches) == "offline: check 1 of b. lost: write 0 of b"
    assert not disadvantages(ours, ours)
