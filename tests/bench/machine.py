"""Process CPU and memory measurements, and page cache warm-up, for the benchmarks."""

import contextlib
import os
import pathlib
import re
import subprocess
import time


def cpu_seconds(pid):
    """Returns the CPU seconds of all live threads. Uses schedstat, which has nanosecond resolution, unlike the ticks in
    stat."""
    tasks = pathlib.Path(f"/proc/{pid}/task").iterdir()
    return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1e9


def user_and_system_seconds(pid):
    """Returns the user and the system CPU seconds, including those of threads that have exited."""
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return [int(ticks) / os.sysconf("SC_CLK_TCK") for ticks in fields[11:13]]


def await_idle(pids, seconds=60):
    """Waits until the processes together use less than a quarter of a core, or for `seconds`."""
    deadline = time.monotonic() + seconds
    used = lambda: sum(sum(user_and_system_seconds(pid)) for pid in pids)
    while time.monotonic() < deadline:
        before = used()
        time.sleep(1)
        if used() - before < 0.25:
            return


def context_switches(pid):
    """Returns the voluntary and involuntary context switches of all live threads."""
    total = 0
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has exited
            total += sum(map(int, re.findall(r"ctxt_switches:\s+(\d+)", (task / "status").read_text())))
    return total


def jit_compiler_seconds(pid):
    """Returns the CPU seconds of a JVM's live JIT compiler threads, or 0 for another process."""
    total = 0
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has exited
            if "CompilerThre" in (task / "comm").read_text():
                total += int((task / "schedstat").read_text().split()[0])
    return total / 1e9


def system_calls_per_second(pids, seconds):
    """Counts the system calls of the processes for `seconds`. Needs root, perf and a mounted tracefs. Counting slows
    the calls down."""
    printed = subprocess.run(
        ["perf", "stat", "-x,", "-e", "raw_syscalls:sys_enter", "-p", ",".join(map(str, pids)), "sleep", str(seconds)],
        stderr=subprocess.PIPE,
        text=True,
        check=True,
    ).stderr
    return int(printed.partition(",")[0]) / seconds


def rss_mb(pid):
    for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines():
        if line.startswith("VmRSS:"):
            return int(line.split()[1]) / 1024
    return 0.0


def warm_page_cache(directory, megabytes):
    """Writes and deletes a file, so that the free pages are already backed by the hypervisor.

    In a virtual machine, the first access to a page costs ten times as much as copying into it. That cost would
    otherwise be counted as server CPU time."""
    path = pathlib.Path(directory) / "warm"
    chunk = bytes(1 << 20)
    with open(path, "wb") as f:
        for _ in range(megabytes):
            f.write(chunk)
    path.unlink()
