"""Only a timeout of one of Apache's JVM servers may be retried (tests/lib/kzlib/plugins/retry.py)."""

import sys

import pytest

import kzlib

TESTS = """
import kzlib, pytest

@pytest.fixture
def server(tmp_path):
    server = kzlib.apache.JavaServer(["sleep", "600"], tmp_path / "log")
    server.started = lambda: False
    yield server
    server.stop()

def test_timeout(server):
    server.wait_ready(0)

@pytest.mark.parametrize("number", range(4))
def test_many_timeouts(server, number):
    server.wait_ready(0)

def test_assertion(server):
    assert False, "Digests are not matching"

def test_other_timeout(server):
    kzlib.wait_for("kz", lambda: False, 0)

def test_exit(server):
    server.stop()
    server.wait_ready()

def test_logged_error(server):
    server.log.write_text("[main] ERROR Util - Last transaction was partial.")
    server.wait_ready(0)

def test_timeout_after_assertion(server):
    try:
        assert False
    finally:
        server.wait_ready(0)

def test_interrupt():
    raise KeyboardInterrupt
"""


def retried(directory, *names):
    """Runs some of TESTS, which all fail, and returns the names of those that may be retried."""
    file = directory / "test_it.py"
    file.write_text(TESTS)
    (directory / "list").touch()
    # Without --basetemp the inner pytest deletes the temporary directories of earlier runs, which can take minutes.
    kzlib.run(
        sys.executable, "-m", "pytest", "-p", "kzlib.plugins.retry", "-p", "no:cacheprovider",
        f"--retry-list={directory}/list", f"--basetemp={directory}/inner", *(f"{file}::test_{name}" for name in names),
        cwd=directory, env={"PYTHONPATH": str(kzlib.REPO / "tests/lib")}, check=2 if "interrupt" in names else 1,
    )  # fmt: skip
    return [line.removeprefix(f"{file}::test_") for line in (directory / "list").read_text().splitlines()]


def test_a_timeout_of_the_jvm_is_retried(tmp_path):
    assert retried(tmp_path, "timeout") == ["timeout"]


@pytest.mark.parametrize(
    "other",
    ["assertion", "other_timeout", "exit", "logged_error", "timeout_after_assertion", "many_timeouts", "interrupt"],
)
def test_any_other_failure_prevents_all_retries(tmp_path, other):
    assert retried(tmp_path, "timeout", other) == []
