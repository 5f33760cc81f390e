"""Checks election.pml with spin. The protocol has no counterexample, and has one as soon as any rule is removed."""

import os
import pathlib
import re
import subprocess

import pytest

MODEL = pathlib.Path(__file__).with_name("election.pml")
BUGS = sorted(set(re.findall(r"\bBUG_\w+", MODEL.read_text())))
QUICK = [{"BROKERS": 2, "RECORDS": 2, "EPOCHS": 5, "STOPS": 2}, {"BROKERS": 3, "RECORDS": 1, "EPOCHS": 4, "STOPS": 1}]
FULL = [{"BROKERS": 2, "RECORDS": 2, "EPOCHS": 7, "STOPS": 3}, {"BROKERS": 3, "RECORDS": 1, "EPOCHS": 5, "STOPS": 2}]
# An unclean election of a verified partition has a choice only if two brokers are outside the ISR.
BOUNDS_OF_BUG = {"BUG_KEEP_REPORTS_IF_VERIFIED": FULL[1]}


def verify(directory, macros):
    """Returns the output of an exhaustive search, which ends at the first violated assertion."""

    def run(*command):
        return subprocess.run(command, cwd=directory, check=True, capture_output=True, text=True).stdout

    run("spin", "-a", *(f"-D{name}={value}" for name, value in macros.items()), MODEL)
    run("gcc", "-O1", "-w", "-DSAFETY", "-DNOREDUCE", "-DMEMLIM=12000", "-o", "pan", "pan.c")
    return run("./pan", "-E")  # a run that has used up its epochs is not a deadlock


@pytest.mark.parametrize(
    "bounds", FULL if os.environ.get("KZ_FULL_MODEL") else QUICK, ids=lambda b: f"{b['BROKERS']} brokers"
)
def test_the_protocol_keeps_its_promise(tmp_path, bounds):
    output = verify(tmp_path, bounds)
    print(output)
    assert "errors: 0" in output and not re.search("Search not completed|too small|MEMLIM", output)


@pytest.mark.parametrize("bug", BUGS)
def test_every_rule_is_needed(tmp_path, bug):
    assert "assertion violated" in verify(tmp_path, {bug: 1} | BOUNDS_OF_BUG.get(bug, {}))


def test_the_documented_limit_is_real(tmp_path):
    assert "assertion violated" in verify(tmp_path, {"PROMISE_INHERITED_RECORDS": 1})
