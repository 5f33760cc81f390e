"""scripts/packages.sh on imitated systems. The programs of apt and conda are scripts that record their arguments."""

import os
import pathlib
import re
import shutil
import subprocess

import pytest

REPO = pathlib.Path(__file__).resolve().parents[2]
TOOLS = "awk bash cat cmp cp dirname env fold grep mkdir mv realpath rm sed sort tr".split()
# Every word of the script, so that apt offers all packages whose names have no version.
UNVERSIONED = {
    word
    for word in re.findall(r"[a-z][\w.+-]+", (REPO / "scripts/packages.sh").read_text())
    if not re.match(r"(clang|lld)-\d", word)
}
APT = {
    "apt-cache": 'cat "$SYSTEM/lists"',
    "dpkg-deb": "",
    "dpkg-query": "sed 's/^/installed /' \"$SYSTEM/installed\"",
    "apt-get": """[ "$1" != --simulate ] || { echo "$SIMULATION"; exit; }
        echo "apt-get $*" >> "$SYSTEM/log"
        [ "$1" != update ] || { cp "$SYSTEM/mirror" "$SYSTEM/lists"; exit "${UPDATE_STATUS:-0}"; }""",
}
CONDA = 'echo "${0##*/} $*" >> "$SYSTEM/log"; mkdir -p build/environment/bin; exit "${CONDA_STATUS:-0}"'


class ImitatedSystem:
    def __init__(self, directory):
        self.dir = directory
        shutil.copytree(REPO / "scripts", directory / "scripts")
        shutil.copy(REPO / "environment.yml", directory)
        (directory / "bin").mkdir()
        for tool in TOOLS:
            (directory / "bin" / tool).symlink_to(shutil.which(tool))
        self.add_program("id", "echo 0")
        for program, version in ("g++", "16"), ("cmake", "cmake version 4.4.0"), ("node", "v26.1.0"):
            self.add_program(program, f"echo {version}")

    def add_program(self, name, script, folder="bin"):
        path = self.dir / folder / name
        path.write_text(f"#!/bin/sh\n{script}\n")
        path.chmod(0o755)

    def add_apt(self, boosts, clangs, installed=(), absent=()):
        """The lists are empty until `apt-get update`, as in a new container."""
        for name, script in APT.items():
            self.add_program(name, script)
        offered = UNVERSIONED - set(absent)
        offered |= {f"libboost{part}{version}-dev" for version in boosts for part in ("", "-json", "-url")}
        offered |= {f"{name}-{version}" for version in clangs for name in ("clang", "lld")}
        for name, packages in ("mirror", offered), ("lists", installed), ("installed", installed):
            (self.dir / name).write_text("".join(f"{package}\n" for package in packages))

    def run(self, script="packages.sh", *arguments, status=0, stdin=subprocess.DEVNULL, **variables):
        """Returns the script's output, and the recorded commands."""
        (self.dir / "log").write_text("")
        environment = {"PATH": str(self.dir / "bin"), "SYSTEM": str(self.dir)} | variables
        argv = [self.dir / "scripts" / script, *(arguments or ["build"])]
        result = subprocess.run(
            argv, env=environment, stdin=stdin, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        )
        assert result.returncode == status, result.stdout
        return result.stdout, (self.dir / "log").read_text()


@pytest.fixture
def system(tmp_path):
    return ImitatedSystem(tmp_path)


@pytest.mark.parametrize(
    "boosts, clangs, installed, expected",
    [
        (
            ["1.74", "1.81"],
            [14, 16, 19, 22],
            [],
            "clang-22 lld-22 libboost1.81-dev libboost-json1.81-dev libboost-url1.81-dev",
        ),
        (
            ["1.83", "1.88"],
            [17, 19, 22],
            [],
            "clang-22 lld-22 libboost1.83-dev libboost-json1.83-dev libboost-url1.83-dev",
        ),
        (["1.74", "1.83"], [14, 19], [], "libboost1.83-dev libboost-json1.83-dev libboost-url1.83-dev"),
        (
            ["1.90", "1.100"],
            [24, 23],
            [],
            "clang-23 lld-23 libboost1.90-dev libboost-json1.90-dev libboost-url1.90-dev",
        ),
        (["1.83", "1.88"], [22], ["libboost1.88-dev"], "clang-22 lld-22 libboost-json1.88-dev libboost-url1.88-dev"),
        (
            ["1.74", "1.81"],
            [],
            ["libboost-dev", "libboost1.74-dev"],
            "libboost1.81-dev libboost-json1.81-dev libboost-url1.81-dev",
        ),
    ],
    ids=["Debian 12", "Debian 13", "only GCC", "future", "newer Boost is installed", "older Boost is installed"],
)
def test_the_versions_are_those_that_apt_offers(system, boosts, clangs, installed, expected):
    system.add_apt(boosts, clangs, installed)
    output, commands = system.run()
    assert re.findall(r" ((?:clang|lld|libboost)\S*)", commands) == expected.split()
    assert " g++ " in commands and "does not offer" not in output


def test_nothing_runs_as_root_if_all_is_installed(system):
    system.add_apt([], [], [*UNVERSIONED, "libboost1.83-dev", "libboost-json1.83-dev", "libboost-url1.83-dev"])
    assert system.run("packages.sh", "test") == ("", "")


@pytest.mark.parametrize("task, needs_java", [("test", False), ("interop", True), ("test-release", True)])
def test_java_is_installed_only_for_comparisons_with_apache(system, task, needs_java):
    system.add_apt(["1.83"], [22])
    commands = system.run("packages.sh", task)[1]
    assert bool(re.search(r"jre|jdk|java|maven| zookeeper\s", commands)) == needs_java


def test_the_kdc_is_unpacked_once_because_its_packages_start_services(system):
    system.add_apt(["1.83"], [22])
    commands = system.run("packages.sh", "test")[1]
    assert re.findall(r"apt-get (\w+) .*krb5-(?:kdc|admin-server)", commands) == ["download"]
    assert "krb5-kdc" not in system.run("packages.sh", "test")[1]


def test_the_kdc_needs_no_root(system):
    system.add_apt(
        [], [], [*(UNVERSIONED - {"krb5-kdc"}), "libboost1.83-dev", "libboost-json1.83-dev", "libboost-url1.83-dev"]
    )
    system.add_program("id", "echo 1000")
    assert system.run("packages.sh", "test")[1].startswith("apt-get download ")


def test_a_package_that_apt_lacks_is_named_and_the_others_are_installed(system):
    system.add_apt(["1.83"], [22], absent=["spin"])
    output, commands = system.run("packages.sh", "test")
    assert "will fail: spin." in " ".join(output.split())
    assert " kcat " in commands and " spin " not in commands


def test_one_broken_repository_does_not_stop_the_installation(system):
    system.add_apt(["1.83"], [22])
    output, commands = system.run(UPDATE_STATUS="100")
    assert "apt-get update failed" in output and " libboost1.83-dev " in commands


def test_a_user_learns_why_sudo_asks_for_a_password(system):
    system.add_apt(["1.83"], [22])
    system.add_program("id", "echo 1000")
    output, commands = system.run(status=1)
    assert "Run this as root: scripts/packages.sh build" in output and commands == ""
    system.add_program("sudo", 'echo "Password:"; exec "$@"')
    output, commands = system.run()
    assert output.startswith("Packages are missing") and "Password:" in output and " libboost1.83-dev " in commands


@pytest.mark.parametrize("answer", [None, "y", ""], ids=["no terminal", "yes", "default"])
def test_packages_are_not_removed_in_silence(system, answer):
    system.add_apt(["1.74", "1.81"], [22], ["libboost-dev", "libboost1.74-dev"])
    simulation = "Remv libboost-dev [1.74.0.3]\nRemv libboost1.74-dev [1.74.0]\nInst libboost1.81-dev (1.81.0)"
    keyboard, terminal = os.openpty()
    os.write(keyboard, f"{answer}\n".encode())
    stdin = subprocess.DEVNULL if answer is None else terminal
    output, commands = system.run(status=int(answer == ""), stdin=stdin, SIMULATION=simulation)
    os.close(keyboard)
    os.close(terminal)
    assert "conflict with them: libboost-dev libboost1.74-dev" in " ".join(output.split())
    assert ("apt-get install" in commands) == (answer != "")


@pytest.mark.parametrize("old_apt", [False, True])
def test_one_line_says_that_conda_is_missing(system, old_apt):
    if old_apt:
        system.add_apt(["1.74"], [14])
    output, commands = system.run()
    assert len(output.splitlines()) == 1 and "micromamba are missing" in output
    assert "install" not in commands
    assert system.run()[1] == ""  # a second update would not help


@pytest.mark.parametrize("program, version", [("g++", "12"), ("cmake", "cmake version 3.25.1"), ("node", "")])
def test_conda_replaces_an_old_tool_and_apt_installs_the_rest(system, program, version):
    system.add_apt(["1.83"], [22])
    system.add_program("micromamba", CONDA)
    assert "env create" not in system.run("packages.sh", "test")[1]
    system.add_program(program, f"echo {version}")
    commands = system.run("packages.sh", "test")[1]
    assert "env create" in commands and " kcat " in commands


@pytest.mark.parametrize("conda", ["conda", "mamba", "micromamba"])
def test_the_environment_is_created_once_and_the_build_uses_it(system, conda):
    system.add_program(conda, CONDA)
    assert system.run(CXX="my-compiler") == ("", "")
    system.run(status=1, CONDA_STATUS="3")
    assert re.fullmatch(rf"{conda} env create .*/build/environment --file environment.yml\n", system.run()[1])
    assert system.run() == ("", "")

    system.add_program("ninja", "", "build/environment/bin")
    system.add_program("cmake", 'echo "$CXX" >> "$SYSTEM/log"; exit 1', "build/environment/bin")
    assert system.run("build.sh", "dev", "kz", status=1, JOBS="1")[1] == f"{system.dir}/build/environment/bin/g++\n"

    with open(system.dir / "environment.yml", "a") as file:
        file.write("  - another\n")
    assert "env create" in system.run()[1]


@pytest.mark.parametrize("preset, link_options", [("dev", "-Wl,-rpath,/opt/gcc/lib64 "), ("static", "")])
def test_clang_uses_the_library_of_gcc(system, preset, link_options):
    """Debian 12's own library cannot compile kz. A static binary with a search path would crash."""
    system.add_program(
        "g++", "case $1 in *.a) echo /opt/gcc/bin/../lib/gcc/16/x.a ;; *) echo /opt/gcc/lib64/x.so ;; esac"
    )
    for program in "clang++-22", "ninja":
        system.add_program(program, "")
    system.add_program("static-krb5.sh", "", "scripts")
    system.add_program("cmake", 'echo "$CXX|$CXXFLAGS|$LDFLAGS" >> "$SYSTEM/log"; exit 1')
    commands = system.run("build.sh", preset, "kz", status=1, JOBS="1")[1]
    assert commands == f"clang++-22|--gcc-install-dir=/opt/gcc/lib/gcc/16 |{link_options}\n"
