"""A pytest plugin that decides whether failed tests may be run once more.

The only failure that may be retried is a JvmTimeout. With --retry-list FILE the plugin writes the names of the failed
tests to FILE, but only if the run was complete and all of its failures are of this kind."""

import pathlib
import re

import pytest

from kzlib.apache import JvmTimeout

RETRIES_MAX = 3


def pytest_addoption(parser):
    parser.addoption("--retry-list", type=pathlib.Path, help="where to list the failed tests if they may be retried")


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(call):
    report = (yield).get_result()
    error = call.excinfo and call.excinfo.value
    # A timeout in a `finally` block must not hide the failure before it.
    report.may_retry = isinstance(error, JvmTimeout) and error.__context__ is None


def pytest_terminal_summary(terminalreporter, exitstatus, config):
    path = config.getoption("retry_list")
    if path is None or exitstatus != pytest.ExitCode.TESTS_FAILED:
        return
    failed = terminalreporter.getreports("failed") + terminalreporter.getreports("error")
    # xdist appends "@GROUP" to the names.
    names = sorted({re.sub(r"@[^\]]*$", "", f"{config.rootpath}/{report.nodeid}") for report in failed})
    may_retry = len(names) <= RETRIES_MAX and all(getattr(report, "may_retry", False) for report in failed)
    path.write_text("".join(f"{name}\n" for name in names) if may_retry else "")
