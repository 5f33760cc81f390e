"""Only tests with the marker jvm may start Java or use Apache's releases (tests/lib/kzlib/plugins/jvm_guard.py)."""

import os
import re
import sys

import pytest

import kzlib
from kzlib.plugins import jvm_guard

DOWNLOADS_ALLOWED_DURING_IMPORT = kzlib.apache.downloads_allowed
TESTS = """
import kzlib, pytest

@pytest.fixture(scope="module")
def server():
    kzlib.run("java")

def test_fixture(server):
    pass

def test_child_process():
    kzlib.run("sh", "-c", "java -version || true")

@pytest.mark.jvm
def test_marked():
    kzlib.run("java", check=0)
    kzlib.peers()

def test_without_java():
    pass
"""


def test_a_test_without_the_marker_fails_if_it_starts_java(tmp_path):
    (tmp_path / "java").write_text("#!/bin/sh\n")
    (tmp_path / "java").chmod(0o755)
    for folder in "e2e", "interop":
        (tmp_path / folder).mkdir()
        (tmp_path / folder / f"test_{folder}.py").write_text(TESTS)
    output = kzlib.run(
        sys.executable, "-m", "pytest", "-p", "kzlib.plugins.jvm_guard", f"--rootdir={tmp_path}", cwd=tmp_path,
        env={"PYTHONPATH": str(kzlib.REPO / "tests/lib"), "PATH": f"{tmp_path}:{os.environ['PATH']}"}, check=1,
    ).stdout  # fmt: skip
    failed = re.findall(r"^(?:ERROR|FAILED) (\S+)", output, re.M)
    assert failed == ["e2e/test_e2e.py::test_fixture", "e2e/test_e2e.py::test_child_process"]
    assert "which ran: java -version" in output


def test_helpers_reject_the_use_of_downloads():
    assert not DOWNLOADS_ALLOWED_DURING_IMPORT
    for use in kzlib.peers, lambda: kzlib.kafka_classpath("3.4.0"), kzlib.zookeeper_classpath:
        with pytest.raises(AssertionError, match="does not download"):
            use()


def test_only_kzlib_names_the_directory():
    folders = [kzlib.REPO / "tests" / name for name in (*jvm_guard.FOLDERS, "lib")]
    files = [
        path for folder in folders for path in folder.rglob("*") if path.is_file() and "__pycache__" not in path.parts
    ]
    assert [path.name for path in files if re.search(rb"build\W+peers", path.read_bytes())] == ["apache.py"]
