"""Checks election.pml with spin. The protocol has no counterexample, and has one as soon as any rule is removed."""

import os
import pathlib
import re
import subprocess

import pytest

MODEL = pathlib.Path(__file__).with_name("election.pml")
# APACHE, BACKUPS and DISKS are sets of brokers, as bit masks.
KZ = {"BROKERS": 3, "RECORDS": 2}
MIXED = KZ | {"APACHE": 0b010}
RESTORED = {"BROKERS": 2, "RECORDS": 2, "BACKUPS": 0b001}
EMPTIED = KZ | {"DISKS": 0b011}
SLOW = MIXED, KZ | {"APACHE": 0b011}, EMPTIED
QUICK = [KZ, RESTORED, *(pytest.param(bounds, marks=pytest.mark.slow) for bounds in SLOW)]
FULL = [
    *({"BROKERS": 3, "RECORDS": 3, "APACHE": apache} for apache in (0b000, 0b010, 0b011)),
    *({"BROKERS": 3, "RECORDS": 2, "BACKUPS": 0b001, "APACHE": apache} for apache in (0b000, 0b010)),
    {"BROKERS": 3, "RECORDS": 2, "DISKS": 0b111},
    {"BROKERS": 2, "RECORDS": 4, "BACKUPS": 0b001},
]
# These are among QUICK, so that the macro is the cause of the counterexample. The default is KZ.
BOUNDS_OF_MACRO = {
    "BUG_EMPTY_LOG_BEATS_APACHE": MIXED,
    "BUG_LOST_LOG_IS_EMPTY": EMPTIED,
    "BUG_MARKER_HAS_NO_EPOCH": RESTORED,
    "BUG_NO_FENCE": MIXED,
    "BUG_NO_FENCE_DURING_THE_WAIT": MIXED,
    "BUG_NO_SUBSTITUTES": EMPTIED,
    "BUG_SUBSTITUTES_JOIN_THE_ISR": EMPTIED,
    "BUG_UNCLEAN_ELECTION_IGNORES_APACHE": MIXED,
}


def macros_of(prefix):
    return sorted(set(re.findall(rf"\b{prefix}\w+", MODEL.read_text())))


def verify(directory, macros, optimization="-O0"):
    """Returns the output of an exhaustive search, which ends at the first violated assertion."""

    def run(*command):
        return subprocess.run(command, cwd=directory, check=True, capture_output=True, text=True).stdout

    run("spin", "-a", *(f"-D{name}={value}" for name, value in macros.items()), MODEL)
    run("gcc", optimization, "-w", "-DSAFETY", "-DNOREDUCE", "-DMEMLIM=6000", "-o", "pan", "pan.c")
    return run("./pan", "-m1000000", "-w22", "-n")


@pytest.mark.parametrize(
    "bounds",
    FULL if os.environ.get("KZ_FULL_MODEL") else QUICK,
    ids=lambda bounds: ",".join(f"{name}={value}" for name, value in bounds.items()),
)
def test_kz_is_never_worse_than_apache_and_elects_the_best_log(tmp_path, bounds):
    output = verify(tmp_path, bounds, "-O1")
    print(output)
    assert "errors: 0" in output and not re.search("Search not completed|too small|MEMLIM", output)


@pytest.mark.slow
@pytest.mark.parametrize("bug", macros_of("BUG_"))
def test_every_rule_is_needed(tmp_path, bug):
    assert "assertion violated" in verify(tmp_path, BOUNDS_OF_MACRO.get(bug, KZ) | {bug: 1})


@pytest.mark.slow
@pytest.mark.parametrize("limit", macros_of("LIMIT_"))
def test_every_limit_is_real(tmp_path, limit):
    assert "assertion violated" in verify(tmp_path, KZ | {limit: 1})


def test_electing_another_member_than_apache_can_break_rule_1(tmp_path):
    output = verify(tmp_path, KZ | {"RECORDS": 0, "LIMIT_ELECTED_MEMBER_IS_NEEDED_AGAIN": 1})
    assert re.search(r"assertion violated .*overdue", output)
