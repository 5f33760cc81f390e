"""Checks that core/, storage/ and net/ use only locks that Clang's thread-safety analysis can see."""

import pathlib
import re
import shutil
import subprocess

import pytest

REPO = pathlib.Path(__file__).resolve().parents[2]
SOURCES = {
    str(path.relative_to(REPO)): path.read_text()
    for top in ("core", "storage", "net")
    for path in sorted((REPO / top).rglob("*"))
    if path.suffix in (".h", ".cc")
}
WRAPPERS = ("core/base/mutex.h", "core/base/cond_var.h")
UNANNOTATED = re.compile(
    r"\b(?:std|boost)::(?:\w*mutex|lock_guard|(?:unique|scoped|shared)_lock|condition_variable\w*)\b|\bpthread_mutex_"
)
CLANG = shutil.which("clang++-22") or shutil.which("clang++")

# Each line with a comment must cause that warning, and no other line may cause one.
VIOLATIONS = """
#include "core/base/cond_var.h"
struct Account {
  kz::Mutex outer;
  kz::Mutex inner KZ_ACQUIRED_AFTER(outer);
  kz::CondVar changed;
  int balance KZ_GUARDED_BY(inner) = 0;
  void needs_lock() KZ_REQUIRES(inner);
  void takes_lock() KZ_EXCLUDES(inner);
  void violate() {
    needs_lock();  // expected-warning {{requires holding mutex 'inner'}}
    changed.wait(inner, [] { return true; });  // expected-warning {{requires holding mutex 'inner'}}
    kz::MutexLock lock(inner);
    ++balance;
    takes_lock();  // expected-warning {{while mutex 'inner' is held}}
    kz::MutexLock late(outer);  // expected-warning {{must be acquired before 'inner'}}
    lock.unlock();
    ++balance;  // expected-warning {{requires holding mutex 'inner'}}
  }
};
"""


def unannotated_locks(text):
    return UNANNOTATED.findall(re.sub(r"//.*", "", text))


def escapes_without_reason(text):
    lines = ["", *text.splitlines()]
    return [
        line
        for before, line in zip(lines, lines[1:])
        if "KZ_NO_LOCK_ANALYSIS" in line and not before.lstrip().startswith("//")
    ]


def test_all_locks_are_annotated_types():
    """Use Mutex, MutexLock and CondVar."""
    found = {path: unannotated_locks(text) for path, text in SOURCES.items() if path not in WRAPPERS}
    assert {path: locks for path, locks in found.items() if locks} == {}


@pytest.mark.parametrize(
    "sample",
    [
        "mutable std::mutex mutex_;",
        "std::shared_mutex mutex_;",
        "std::lock_guard lock(mutex_);",
        "std::unique_lock<Mutex> lock(mutex_);",
        "std::scoped_lock lock(a, b);",
        "std::condition_variable_any changed_;",
        "pthread_mutex_t mutex;",
    ],
)
def test_unannotated_lock_is_rejected(sample):
    assert unannotated_locks(sample)
    assert not unannotated_locks(f"MutexLock lock(mutex_, std::adopt_lock);  // not {sample}")


def test_core_locks_only_through_guarded():
    users = {path for path, text in SOURCES.items() if any(f'#include "{header}"' in text for header in WRAPPERS)}
    assert {path for path in users if path.startswith("core/")} <= {"core/base/guarded.h", *WRAPPERS}


def test_each_escape_from_the_analysis_has_a_reason():
    """The reason is a comment on the line above."""
    assert escapes_without_reason("int a;\nvoid f() KZ_NO_LOCK_ANALYSIS;")
    assert [path for path, text in SOURCES.items() if escapes_without_reason(text)] == []


@pytest.mark.skipif(CLANG is None, reason="needs Clang")
def test_the_flags_of_the_build_detect_each_kind_of_violation():
    flags = re.findall(r"-Wthread-safety[\w-]*", (REPO / "CMakeLists.txt").read_text())
    verify = ["-fsyntax-only", "-Xclang", "-verify", "-Xclang", "-verify-ignore-unexpected=note"]
    command = [CLANG, "-std=c++17", f"-I{REPO}", *flags, *verify, "-xc++", "-"]
    result = subprocess.run(command, input=VIOLATIONS, text=True, capture_output=True, timeout=300)
    assert result.returncode == 0, result.stderr
