"""scripts/build.sh and the check for warnings in scripts/test.sh. They run here on a project with two small files."""

import os
import pathlib
import shutil
import subprocess

import pytest

REPO = pathlib.Path(__file__).resolve().parents[2]
PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(small CXX)
if(DEFINED ENV{FAIL})
  message(FATAL_ERROR "a library is missing")
endif()
add_compile_options(-Wall)
add_executable(kz main.cc)
add_executable(kz_test_small test.cc)
set_target_properties(kz_test_small PROPERTIES RUNTIME_OUTPUT_DIRECTORY tests)
"""


@pytest.fixture
def run(tmp_path):
    """Returns a function that runs a script in the project and returns its exit code."""
    shutil.copytree(REPO / "scripts", tmp_path / "scripts")
    shutil.copy(REPO / "CMakePresets.json", tmp_path)
    (tmp_path / "CMakeLists.txt").write_text(PROJECT)
    for source in ("main.cc", "test.cc"):
        (tmp_path / source).write_text("int main() {}\n")

    def run_script(script, *arguments, **variables):
        environment = os.environ | {"T": "small", "CCACHE_DIR": str(tmp_path / "ccache")} | variables
        return subprocess.run([tmp_path / "scripts" / script, *arguments], env=environment, timeout=300).returncode

    return run_script


def test_a_warning_fails_each_run_until_it_is_fixed(run, tmp_path):
    (tmp_path / "test.cc").write_text("int main() { int unused; }\n")
    assert [run("test.sh", "unit"), run("test.sh", "unit")] == [1, 1]
    (tmp_path / "test.cc").write_text("int main() { error; }\n")
    assert run("test.sh", "unit") == 1
    (tmp_path / "test.cc").write_text("int main() {}\n")
    assert run("test.sh", "unit") == 0


@pytest.mark.slow
def test_the_link_changes_only_if_kz_was_built(run, tmp_path):
    for preset, target, linked in [
        ("optimized", "kz", "optimized"),
        ("dev", "kz_test_small", "optimized"),
        ("dev", "all", "dev"),
    ]:
        assert run("build.sh", preset, target) == 0
        assert os.readlink(tmp_path / "build/kz") == f"{linked}/kz"


@pytest.mark.slow
def test_the_compiler_of_a_failed_configuration_is_not_kept(run, tmp_path):
    other = tmp_path / "other-compiler"
    other.symlink_to(shutil.which("c++"))
    assert run("build.sh", "dev", "kz") == 0
    assert run("build.sh", "dev", "kz", CXX=str(other), FAIL="yes") == 1
    assert run("build.sh", "dev", "kz") == 0
    assert str(other) not in (tmp_path / "build/dev/CMakeCache.txt").read_text()


def test_a_header_of_an_upgraded_package_is_precompiled_again(run, tmp_path, tmp_path_factory):
    header = tmp_path_factory.mktemp("include") / "library.h"
    (tmp_path / "CMakeLists.txt").write_text(f"{PROJECT}target_precompile_headers(kz PRIVATE {header})\n")
    for version in 1, 22:
        header.write_text(f"constexpr int kVersion = {version};\n")
        os.utime(header, (1e9, 1e9))
        (tmp_path / "main.cc").write_text(f"int main() {{ static_assert(kVersion == {version}); }}\n")
        assert run("build.sh", "dev", "kz") == 0


@pytest.mark.slow
def test_configuring_kz_again_with_the_tests_rebuilds_nothing(tmp_path):
    environment = os.environ | {"SOURCE_DATE_EPOCH": "0"}
    commands = []
    for options in [], ["-DBUILD_TESTING=ON"]:
        subprocess.run(["cmake", "--preset", "dev", "-B", tmp_path, *options], cwd=REPO, env=environment, check=True)
        commands.append(subprocess.check_output(["ninja", "-C", tmp_path, "-t", "commands", "kz"], text=True))
    assert set(commands[0].splitlines()) ^ set(commands[1].splitlines()) == set()
    assert "-o kz " in commands[1]
    assert "-o kz " not in subprocess.check_output(["ninja", "-C", tmp_path, "-t", "commands", "tests/all"], text=True)


@pytest.mark.parametrize("target, task", [("demo", "build"), ("test", "test"), ("release", "release")])
def test_a_target_first_installs_its_packages(target, task):
    command = ["make", "--dry-run", "--no-print-directory", target]
    commands = subprocess.check_output(command, cwd=REPO, env=os.environ | {"MAKEFLAGS": ""}, text=True)
    assert commands.splitlines()[0] == f"scripts/packages.sh {task}"
