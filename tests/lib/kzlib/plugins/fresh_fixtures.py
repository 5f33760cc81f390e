"""A pytest plugin that tears down all fixtures after a failed test, so that the next test gets new ones.

A failed test can leave a shared server stopped, paused or reconfigured. The later tests would then fail too, and hide
the cause."""

import pytest

# The tests of a file in these folders build on each other's changes, so a new cluster would not help them.
ORDERED_FOLDERS = {"containers", "deploy", "kubernetes", "packages"}
FAILED = pytest.StashKey[bool]()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    if (yield).get_result().failed:
        item.stash[FAILED] = True


def pytest_runtest_teardown(item, nextitem):
    """Runs before pytest's own hook, which then finds nothing left to do."""
    if item.path.parent.name in ORDERED_FOLDERS:
        return
    # pytest has no public way to end a scope early. teardown_exact() keeps what its argument needs.
    teardown_exact = item.session._setupstate.teardown_exact
    try:
        teardown_exact(None if FAILED in item.stash else nextitem)
    except BaseException:  # a fixture's teardown can fail the test too
        teardown_exact(None)
        raise
