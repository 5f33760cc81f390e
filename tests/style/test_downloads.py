"""Only tests with the marker jvm, which `make test` deselects, may use the downloads of tests/tools/peers.sh."""

import re

import pytest

import kzlib

IMPORTED_AS = kzlib.apache.current_test_file


def test_helpers_reject_the_use_of_downloads():
    assert IMPORTED_AS.samefile(__file__)
    for use in kzlib.peers, lambda: kzlib.kafka_classpath("3.4.0"), kzlib.zookeeper_classpath:
        with pytest.raises(AssertionError, match="does not download"):
            use()


@pytest.mark.jvm
def test_the_marker_allows_downloads():
    assert kzlib.peers().name == "peers"


def test_only_kzlib_names_the_directory():
    folders = [*kzlib.apache.SUITES_WITHOUT_DOWNLOADS, kzlib.REPO / "tests/lib"]
    files = [
        path for folder in folders for path in folder.rglob("*") if path.is_file() and "__pycache__" not in path.parts
    ]
    assert [path.name for path in files if re.search(rb"build\W+peers", path.read_bytes())] == ["apache.py"]
