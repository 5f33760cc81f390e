"""A failed test does not affect the next one through a shared server (tests/lib/kzlib/plugins/fresh_fixtures.py)."""

import re
import sys

import pytest

import kzlib

TESTS = """
import itertools, pytest

numbers = itertools.count(1)

@pytest.fixture(scope="{scope}")
def server():
    number = next(numbers)
    yield number
    print(f"<stop {{number}}>")

@pytest.fixture(autouse=True)
def report(server, request):
    print(f"<{{request.node.name}} {{server}}>")

@pytest.fixture
def bad_setup():
    assert False

@pytest.fixture
def bad_teardown():
    yield
    assert False

def test_pass(): pass
def test_skip(): pytest.skip()
def test_fail(): assert False
def test_setup(bad_setup): pass
def test_teardown(bad_teardown): pass
def test_last(): pass
"""


def events(directory, folder, scope):
    """Runs TESTS. Returns the server that each test used, and when each server stopped."""
    file = directory / folder / "test_it.py"
    file.parent.mkdir()
    file.write_text(TESTS.format(scope=scope))
    # Without --basetemp the inner pytest deletes the temporary directories of earlier runs, which can take minutes.
    output = kzlib.run(
        sys.executable, "-m", "pytest", "-p", "kzlib.plugins.fresh_fixtures", "-p", "no:cacheprovider", "-s", "--tb=no",
        f"--basetemp={directory}/inner", file,
        cwd=directory, env={"PYTHONPATH": str(kzlib.REPO / "tests/lib")}, check=1,
    ).stdout  # fmt: skip
    assert "1 failed, 3 passed, 1 skipped, 2 errors" in output, output
    return ", ".join(re.findall(r"<(?:test_)?(\w+ \d)>", output))


@pytest.mark.parametrize("scope", ["module", "session"])
def test_only_a_failure_replaces_the_server(tmp_path, scope):
    assert events(tmp_path, "e2e", scope) == (
        "pass 1, skip 1, fail 1, stop 1, setup 2, stop 2, teardown 3, stop 3, last 4, stop 4"
    )


def test_tests_that_run_in_order_keep_their_cluster(tmp_path):
    assert events(tmp_path, "deploy", "module") == "pass 1, skip 1, fail 1, setup 1, teardown 1, last 1, stop 1"
