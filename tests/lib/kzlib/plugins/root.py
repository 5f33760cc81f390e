"""A pytest plugin that skips the tests with the marker root for other users."""

import os

import pytest


def pytest_collection_modifyitems(items):
    for item in items:
        if item.get_closest_marker("root") and os.geteuid() != 0:
            item.add_marker(pytest.mark.skip(reason="needs root; to run these tests, give `-m root` to pytest as root"))
