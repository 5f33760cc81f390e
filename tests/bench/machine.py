"""Process CPU and memory measurements, and page cache warm-up, for the benchmarks."""
import pathlib


def cpu_seconds(pid):
    """Returns the CPU seconds of all live threads. Uses schedstat, which has nanosecond resolution, unlike the ticks in stat."""
    tasks = pathlib.Path(f"/proc/{pid}/task").iterdir()
    return sum(int((task / "schedstat").read_text().split()[0]) for task in tasks) / 1e9


def rss_mb(pid):
    for line in pathlib.Path(f"/proc/{pid}/status").read_text().splitlines():
        if line.startswith("VmRSS:"):
            return int(line.split()[1]) / 1024
    return 0.0


def warm_page_cache(directory, megabytes):
    """Writes and deletes a file, so that the free pages are already backed by the hypervisor.

    In a virtual machine, the first access to a page costs ten times as much as copying into it. That cost would otherwise be counted as
    server CPU time."""
    path = pathlib.Path(directory) / "warm"
    chunk = bytes(1 << 20)
    with open(path, "wb") as f:
        for _ in range(megabytes):
            f.write(chunk)
    path.unlink()
