"""A pytest plugin that keeps Java out of `make test`, also on a machine that has it.

In the folders of `make test`, a test without the marker jvm fails if it uses the downloads of tests/tools/peers.sh, or
if it or a child process starts a program of the JDK from PATH. It also fails if it ignores that program's result."""

import os
import pathlib
import shlex
import shutil
import tempfile

import pytest

import kzlib

FOLDERS = ("cli", "e2e", "model", "style")
PROGRAMS = ("java", "javac", "jcmd", "jps", "keytool")
_substitutes = pytest.StashKey[pathlib.Path]()


def is_guarded(node):
    return any(node.path.is_relative_to(node.config.rootpath / folder) for folder in FOLDERS)


def pytest_configure(config):
    directory = config.stash[_substitutes] = pathlib.Path(tempfile.mkdtemp(prefix="kz-no-jvm-"))
    config.add_cleanup(lambda: shutil.rmtree(directory))
    directory.chmod(0o755)  # some tests search PATH as another user
    calls = shlex.quote(str(directory / "calls"))
    for name in PROGRAMS:
        (directory / name).write_text(f'#!/bin/sh\necho "{name} $*" >> {calls}\nexit 127\n')
        (directory / name).chmod(0o755)


def pytest_collectstart(collector):
    kzlib.apache.downloads_allowed = not is_guarded(collector)  # `make test` also imports the tests that it deselects


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item):
    allowed = kzlib.apache.downloads_allowed = not is_guarded(item) or item.get_closest_marker("jvm") is not None
    with pytest.MonkeyPatch.context() as patch:
        if not allowed:
            patch.setenv("PATH", str(item.config.stash[_substitutes]), prepend=os.pathsep)
        yield


@pytest.hookimpl(trylast=True)  # after the fixtures
def pytest_runtest_teardown(item):
    calls = item.config.stash[_substitutes] / "calls"
    if calls.exists():
        commands = calls.read_text()
        calls.unlink()
        pytest.fail(f"`make test` has no Java; add @pytest.mark.jvm to this test, which ran: {commands}", pytrace=False)
