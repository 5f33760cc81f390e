"""scripts/python.sh on a small project, in which Python and pip are scripts that record their arguments."""

import shutil

import pytest

import kzlib

# Stands for the installed Python, and is copied into the environment as its Python.
PYTHON = """#!/bin/sh
case $* in
  "-c import os"*) echo "$0" ;;
  "-m venv --clear "*) echo venv >> log; rm -rf "$4"; mkdir -p "$4/bin"; cp "$0" "$4/bin/python" ;;
  "-m pip "*) echo pip >> log; exit "${PIP_STATUS:-0}" ;;
  *) printf '[%s]' "$@" ;;
esac
"""


@pytest.fixture
def project(tmp_path):
    root = tmp_path / "my project"
    for folder in "scripts", "tests", "bin":
        (root / folder).mkdir(parents=True)
    shutil.copy(kzlib.REPO / "scripts/python.sh", root / "scripts")
    (root / ".python-version").write_text("3.99\n")
    (root / "tests/requirements.txt").write_text("first==1\n")
    (root / "bin/python3.99").write_text(PYTHON)
    (root / "bin/python3.99").chmod(0o755)
    return root


def run(project, check=0, **variables):
    """Returns the result, and the steps of the set-up that ran."""
    (project / "log").write_text("")
    env = {"PATH": f"{project}/bin:/usr/bin:/bin"} | variables
    result = kzlib.run(project / "scripts/python.sh", "a b", "c", cwd=project, env=env, check=check)
    return result, (project / "log").read_text().split()


def test_the_environment_is_created_once_and_again_after_a_change(project):
    result, steps = run(project)
    assert (result.stdout, steps) == ("[a b][c]", ["venv", "pip"])
    result, steps = run(project)
    assert (result.stdout, result.stderr, steps) == ("[a b][c]", "", [])
    (project / "tests/requirements.txt").write_text("first==2\n")
    assert run(project)[1] == ["venv", "pip"]
    (project / "build/python/tests/bin/python").unlink()
    assert run(project)[1] == ["venv", "pip"]


def test_a_failed_installation_is_repeated(project):
    result, _ = run(project, check=1, PIP_STATUS="1")
    assert result.stdout == "" and "pip cannot install tests/requirements.txt" in result.stderr
    assert run(project)[1] == ["venv", "pip"]


def test_a_missing_python_is_named(project):
    run(project)
    (project / ".python-version").write_text("3.98\n")
    result, steps = run(project, check=1)
    assert result.stderr.startswith("Python 3.98 is required") and (result.stdout, steps) == ("", [])
