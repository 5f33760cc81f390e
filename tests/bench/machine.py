"""Process CPU and memory measurements, and page cache warm-up, for the benchmarks."""

import contextlib
import datetime
import os
import pathlib
import re
import subprocess
import time

import kzlib

PEAK_WARM_SECONDS = 0.3  # short, because it uses up the time before write-back
DISTURBED_SHARE = 0.25  # of the cores' time


def describe() -> dict[str, object]:
    """Returns the commit, the date and the hardware of a measurement."""
    git = lambda *words: kzlib.run("git", "-C", kzlib.REPO, *words, check=0).stdout.strip()
    product = "CMakeLists.txt", "cmd", "core", "net", "storage"
    # A virtual machine gives the same name to several generations of a processor.
    cpu = kzlib.run("lscpu", env={"LC_ALL": "C"}).stdout
    generation = "".join(f", {key.lower()} {n}" for key, n in re.findall(r"\b(family|Model):\s*(\d+)", cpu))
    return {
        "commit": git("log", "-1", "--format=%h", "--", *product)
        + (" with uncommitted changes" if git("status", "--porcelain", "--", *product) else ""),
        "date": datetime.date.today().isoformat(),
        "cores": len(os.sched_getaffinity(0)),
        "processor": re.search(r"Model name:\s*(.*)", cpu)[1] + generation,
        "memory_gib": round(os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30),
    }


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


def write_back_headroom_mb():
    """Returns how much can be written before the kernel starts to write dirty pages to the disk."""
    pages = dict(map(str.split, pathlib.Path("/proc/vmstat").read_text().splitlines()))
    return (int(pages["nr_dirty_background_threshold"]) - int(pages["nr_dirty"])) * os.sysconf("SC_PAGE_SIZE") >> 20


def prepare_page_cache(directory):
    """Gives each peak the same start: no dirty pages, and enough free ones that have been used before."""
    os.sync()
    warm_page_cache(directory, min(write_back_headroom_mb(), 8000))


def sleep_until_write_back(seconds):
    """Sleeps until the kernel is about to start write-back: at most for `seconds`, and at least for a tenth of them."""
    deadline = time.monotonic() + seconds
    time.sleep(seconds / 10)
    while time.monotonic() < deadline and write_back_headroom_mb() > 100:
        time.sleep(0.05)


class Interval:
    """Measures where the time of the machine's cores goes from now on. Each argument names a list of process ids.

    Some kernels sample the idle time at their clock tick, which makes it inexact for a paced load."""

    def __init__(self, **groups):
        self.groups = groups
        self.start, self.before = time.monotonic(), self.read()

    def read(self):
        cores = {f"cpu{number}" for number in os.sched_getaffinity(0)}
        lines = map(str.split, pathlib.Path("/proc/stat").read_text().splitlines())
        rows = [map(int, line[1:9]) for line in lines if line[0] in cores]  # the columns are in proc_stat(5)
        seconds = [sum(column) / os.sysconf("SC_CLK_TCK") for column in zip(*rows)]
        return {"idle": seconds[3], "iowait": seconds[4], "steal": seconds[7]} | {
            name: sum(sum(user_and_system_seconds(pid)) for pid in pids) for name, pids in self.groups.items()
        }

    def end(self):
        """Returns the length in "seconds", each group's CPU time in "GROUP_seconds", and the shares of the cores' time
        in "idle", "iowait", "steal" and "GROUP"."""
        used = {name: value - self.before[name] for name, value in self.read().items()}
        seconds = time.monotonic() - self.start
        total = seconds * len(os.sched_getaffinity(0))
        return (
            {"seconds": seconds}
            | {f"{name}_seconds": used[name] for name in self.groups}
            | {name: value / total for name, value in used.items()}
        )


def disturbance(shares, causes):
    """Returns the name of the largest cause if together they dominate a sample, and otherwise "". `causes` are the keys
    of Interval.end() that are no part of what the sample measures."""
    names = {"idle": "idle time", "iowait": "I/O wait", "steal": "steal time"}
    return names[max(causes, key=shares.get)] if sum(map(shares.get, causes)) > DISTURBED_SHARE else ""
