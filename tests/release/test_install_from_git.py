"""The two ways to install kz from a git URL, outside the checkout. Each builds the last commit and runs a cluster."""

import os
import re
import shlex
import shutil
import sys

import pytest

import kzlib

URL = kzlib.REPO.as_uri()
PACKAGE = f"git+{URL}#subdirectory=packaging/python"
BUILD_LIMIT = 3600


@pytest.fixture
def quick_build(tmp_path):
    """The environment for a build without optimization, which takes a third of the time."""
    compiler = tmp_path / "c++"
    command = 'clang++-22 "$(clang_compile_option)"' if shutil.which("clang++-22") else "g++"
    library = shlex.quote(str(kzlib.REPO / "scripts/gcc-library.sh"))
    compiler.write_text(f'#!/bin/sh\n. {library}\nexec {command} "$@" -O0 -g0 -fno-lto\n')
    compiler.chmod(0o755)
    return {"CXX": str(compiler)}


def test_pip_builds_the_binary(tmp_path, quick_build):
    kzlib.run(sys.executable, "-m", "venv", tmp_path / "venv", check=0)
    bin_dir = tmp_path / "venv/bin"
    kzlib.run(
        bin_dir / "pip", "install", PACKAGE, "pytest", cwd=tmp_path, env=quick_build, timeout=BUILD_LIMIT, check=0
    )
    (tmp_path / "test_it.py").write_text(
        "def test(kz_cluster):\n"
        "    kz_cluster.run('topics', 'create', 't')\n"
        "    kz_cluster.run('produce', 't', input='hello')\n"
        "    assert kz_cluster.run('consume', 't') == 'hello\\n'\n"
    )
    assert "1 passed" in kzlib.run(bin_dir / "pytest", "test_it.py", cwd=tmp_path, check=0).stdout


def test_pip_names_what_is_missing(tmp_path):
    lists = "printf 'libboost1.81-dev\\nlibre2-dev\\n'"
    for program, script in ("cmake", "exit 1"), ("dpkg-query", ""), ("apt-cache", lists):
        (tmp_path / program).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / program).chmod(0o755)
    failed = kzlib.run(
        sys.executable, "-m", "pip", "wheel", PACKAGE, cwd=tmp_path, env={"PATH": f"{tmp_path}:{os.environ['PATH']}"},
        timeout=5 * kzlib.LIMIT, check=1,
    )  # fmt: skip
    assert "Install CMake 4.4" in failed.stderr and re.search(r"apt-get install .*libre2-dev", failed.stderr)


def test_the_first_commands_of_the_guide_install_kz(tmp_path, quick_build):
    commands = re.search(r"```sh.*\n(git clone(?s:.*?))```", (kzlib.REPO / "docs/install.md").read_text())[1]
    prefix = tmp_path / "prefix"
    assert "sudo make install" in commands
    commands = commands.replace("URL", f"'{URL}'", 1).replace("sudo make install", f"make install PREFIX='{prefix}'")
    kzlib.run("bash", "-e", "-c", commands, cwd=tmp_path, env=quick_build, timeout=BUILD_LIMIT, check=0)
    shutil.rmtree(tmp_path / "kz")
    dev = kzlib.Dev(prefix / "bin/kz", tmp_path, ["--topic", "t"])
    dev.start()
    try:
        dev.tool("produce", "t", input="hello", check=0)
        assert dev.tool("consume", "t", check=0).stdout == "hello\n"
    finally:
        dev.stop()
