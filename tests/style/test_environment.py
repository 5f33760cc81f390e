"""The tests do not see the user's configuration: tests/lib/kzlib/plugins/environment.py."""

import sys

import kzlib

COMMON = """
import os, shutil, urllib.request

def test_variables():
    assert not {"KZ_CONTEXT", "KAFKA_OPTS", "ZOOCFG", "SERVER_JVMFLAGS"} & set(os.environ)
    assert os.environ["TZ"] == "CST-8" and os.environ["KZ_OUTAGES"] == "1"
    assert urllib.request.proxy_bypass("127.0.0.1:80") and urllib.request.proxy_bypass("intranet")
    assert shutil.which("chroot")
"""
TESTS = {
    "e2e": """
def test_home_is_empty():
    assert os.listdir(os.environ["HOME"]) == [] and "XDG_CONFIG_HOME" not in os.environ
    assert urllib.request.proxy_bypass("kafka1")
""",
    "interop": """
def test_downloads_have_the_users_configuration():
    assert os.environ["HOME"] == os.environ["XDG_CONFIG_HOME"] == os.getcwd()
    assert not urllib.request.proxy_bypass("example.com")
""",
}


def test_only_suites_that_download_keep_the_home_directory_and_the_proxy(tmp_path):
    for folder, text in TESTS.items():
        (tmp_path / folder).mkdir()
        (tmp_path / folder / f"test_{folder}.py").write_text(COMMON + text)
    env = dict.fromkeys(["KZ_CONTEXT", "KAFKA_OPTS", "ZOOCFG", "SERVER_JVMFLAGS", "KZ_OUTAGES"], "1")
    env |= dict.fromkeys(["HOME", "XDG_CONFIG_HOME"], str(tmp_path.resolve()))
    env |= {"TZ": "CST-8", "PATH": "/usr/bin:/bin", "http_proxy": "http://127.0.0.1:1", "no_proxy": "intranet"}
    output = kzlib.run(
        sys.executable, "-m", "pytest", "-p", "kzlib.plugins.environment", f"--rootdir={tmp_path}", cwd=tmp_path,
        env=env | {"PYTHONPATH": str(kzlib.REPO / "tests/lib")}, check=0,
    ).stdout  # fmt: skip
    assert "4 passed" in output


def test_a_nested_pytest_leaves_the_directories_of_earlier_runs_alone(tmp_path, tmp_path_factory):
    (tmp_path / "test_nested.py").write_text("def test_print(tmp_path):\n    print(tmp_path)\n")
    output = kzlib.run(sys.executable, "-m", "pytest", "-s", f"--rootdir={tmp_path}", cwd=tmp_path, check=0).stdout
    assert f"{tmp_path_factory.getbasetemp()}/nested" in output
