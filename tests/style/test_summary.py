"""What `make test` runs after a failure, and what it prints last. scripts/test.sh runs here on a small project."""

import re
import shlex
import shutil
import sys

import pytest

import kzlib

PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(small NONE)
add_custom_target(kz)
add_custom_target(kz_unit_tests)
enable_testing()
add_test(NAME unit_passes COMMAND true)
add_test(NAME unit_needs_a_file COMMAND test -e ${PROJECT_SOURCE_DIR}/cpp-passes)
"""
TESTS = """
import os
import pytest

@pytest.mark.xdist_group("a group")
@pytest.mark.parametrize("file", ["/", "python passes@[1]"])
def test_needs_a_file(file):
    assert os.path.exists(file)

def test_skipped():
    pytest.skip("needs a moon")
"""


@pytest.fixture
def project(tmp_path):
    shutil.copytree(kzlib.REPO / "scripts", tmp_path / "scripts")
    (tmp_path / "scripts/python.sh").write_text(f'#!/bin/sh\nexec {shlex.quote(sys.executable)} "$@"\n')
    shutil.copy(kzlib.REPO / "CMakePresets.json", tmp_path)
    (tmp_path / "CMakeLists.txt").write_text(PROJECT)
    for folder in "style", "model", "e2e/broker", "cli":
        (tmp_path / "tests" / folder).mkdir(parents=True)
    (tmp_path / "tests/pytest.ini").write_text("[pytest]\n")
    (tmp_path / "tests/e2e/broker/test_small.py").write_text(TESTS)
    return tmp_path


def summary(project, status):
    output = kzlib.run(project / "scripts/test.sh", "test", env={"JOBS": "1"}, check=status).stdout
    return re.split(r"== Summary .*\n", output)[1].splitlines()


def test_both_kinds_of_tests_run_and_the_printed_commands_repeat_the_failures(project):
    *skips, heading, python, cpp, totals = summary(project, status=1)
    assert skips == ["Skipped:", "    1 needs a moon"] and heading.startswith("Failed.")
    assert totals == "2 passed, 2 failed, 1 skipped"

    assert "1 failed in" in kzlib.run("sh", "-c", python, cwd=project, check=1).stdout
    assert "1 tests failed out of 1" in kzlib.run("sh", "-c", cpp, cwd=project).stdout


def test_a_run_without_failures_succeeds(project):
    for name in "cpp-passes", "python passes@[1]":
        (project / name).touch()
    assert summary(project, status=0)[-1] == "4 passed, 0 failed, 1 skipped"


def test_a_file_that_cannot_be_imported_is_a_failure(project):
    (project / "cpp-passes").touch()
    (project / "tests/e2e/broker/test_small.py").write_text("import nothing_of_this_name\n")
    assert summary(project, status=1)[-2:] == [
        "  scripts/python.sh -m pytest tests/e2e/broker/test_small.py",
        "2 passed, 1 failed, 0 skipped",
    ]


def test_a_runner_that_breaks_is_a_failure(project):
    (project / "CMakeLists.txt").write_text(PROJECT.replace("COMMAND test", "COMMAND no-such-program"))
    (project / "tests/conftest.py").write_text("def pytest_runtest_logreport():\n    raise OSError\n")
    lines = summary(project, status=1)
    assert "  # pytest itself failed; see above" in lines and "'^unit_needs_a_file$'" in lines[-2]
    assert lines[-1].endswith(" 2 failed, 0 skipped")
