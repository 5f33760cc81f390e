"""Guides check an installation with `kafka-server-start.sh --version`."""

import pytest

import kzlib


@pytest.mark.parametrize("before", [[], ["-daemon"], ["missing.properties"]])
def test_version_needs_no_file(kz, before):
    assert kzlib.run(kz, "kafka-server-start", *before, "--version", check=0).stdout.startswith("3.9.")
