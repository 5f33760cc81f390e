"""tests/tools/fuzz.sh reports findings and keeps corpora. Shell scripts stand in for the real targets."""

import os
import pathlib
import shutil
import subprocess

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
# The last argument is the corpus. A merge copies it to the argument before it, and a run lists it.
TARGET = 'if [[ $* == *-merge=1* ]]; then cp "${@: -1}"/* "${@: -2:1}"; else echo DONE $(ls "${@: -1}"); fi'


def write_script(path, body=""):
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/bash\n{body}\n")
    path.chmod(0o755)


@pytest.fixture
def fuzz(tmp_path):
    write_script(tmp_path / "scripts/build.sh")
    write_script(tmp_path / "tests/tools/fuzz.sh", (ROOT / "tests/tools/fuzz.sh").read_text())
    for name, body in {"broken": "exit 1", "canary": "exit 1", "sound": TARGET}.items():
        write_script(tmp_path / f"tests/fuzz/{name}_fuzz.cc")
        write_script(tmp_path / f"build/fuzz/tests/{name}_fuzz", body)
    return lambda *arguments: subprocess.run(
        [tmp_path / "tests/tools/fuzz.sh", *arguments], capture_output=True, text=True, env=os.environ | {"JOBS": "1"}
    )


def test_a_finding_fails_the_run_after_the_other_targets(fuzz):
    result = fuzz("1")
    assert result.returncode != 0
    assert "broken_fuzz: FAILED" in result.stderr
    assert result.stdout == "sound_fuzz: DONE\n"


def test_a_fresh_checkout_starts_from_the_archive_and_the_seeds(fuzz, tmp_path):
    write_script(tmp_path / "build/fuzz/corpus/sound_fuzz/found")
    assert fuzz("minimize", "sound").returncode == 0
    shutil.rmtree(tmp_path / "build/fuzz/corpus")
    write_script(tmp_path / "tests/fuzz/corpus/sound_fuzz/seed")
    assert fuzz("1", "sound").stdout == "sound_fuzz: DONE found seed\n"


def test_a_failed_merge_writes_no_archive(fuzz, tmp_path):
    assert fuzz("minimize", "broken").returncode != 0
    assert not list(tmp_path.glob("tests/fuzz/minimized/*"))


def test_the_canary_must_be_found(fuzz, tmp_path):
    write_script(tmp_path / "build/fuzz/tests/canary_fuzz")
    result = fuzz("1", "sound")
    assert result.returncode == 1 and "setup is broken" in result.stderr


@pytest.mark.parametrize("arguments", [["1", "unknown"], ["5m"], ["0"]])
def test_a_wrong_argument_is_named(fuzz, arguments):
    result = fuzz(*arguments)
    assert result.returncode == 2 and f"'{arguments[-1]}'" in result.stderr
