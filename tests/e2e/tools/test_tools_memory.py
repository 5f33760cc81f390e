"""The tools use little memory, even on a large cluster."""

import os
import re
import subprocess

import pytest

import kzlib

# Above a tool that has read nothing, whose size depends on the build and on the shared libraries.
GROWTH_MAX_KB = 10 * 1024
# Maps each command to text near the end of its output. --watch keeps the process alive after that, so its peak memory
# can be read.
COMMANDS = {
    "topics --list": "\nlarge\n",
    "topics --describe": "\tPartition: 9999\t",
    "topics --describe -o table": "\nlarge       9999 ",
    "topics --describe -o json": "\n]\n",
    "get-offsets": "\nlarge:9999:0\n",
    "get-offsets -o json": "\n]\n",
    "log-dirs --describe": '],"version":1}\n',
    "log-dirs --describe -o json": "\n]\n",
    "status -o json": '"problems"',
}


# The same for 1,000 groups with 100 committed offsets each.
GROUP_COMMANDS = {
    "consumer-groups --describe --all-groups": f"\n{'group-999':15} {'read':15} 99 ",
    "consumer-groups --describe --all-groups -o jsonl": '"group":"group-999","topic":"read","partition":99,',
    "lag -o json": "\n]\n",
}

pytestmark = pytest.mark.skipif("KZ_SANITIZER" in os.environ, reason="sanitizers increase memory use")


def peak_memory(dev, commands, output):
    """Returns the peak resident memory of each command, in KB."""
    peak_kb = {}
    for command, end in commands.items():
        name, *options = command.split()
        with open(output, "wb") as file:
            tool = subprocess.Popen(
                [dev.kz, name, "--bootstrap-server", dev.bootstrap, *options, "--watch"],
                stdout=file,
                stderr=subprocess.DEVNULL,
            )
        try:
            kzlib.wait_for(f"the complete output of {command}", lambda: end in "\n" + output.read_text())
            with open(f"/proc/{tool.pid}/status") as status:
                sizes = dict(re.findall(r"(\w+):\s+(\d+) kB", status.read()))
            # The mapped pages of the executable vary by several MB with the state of the page cache.
            peak_kb[command] = int(sizes["VmHWM"]) - int(sizes["RssFile"])
        finally:
            tool.kill()
            tool.wait()
    return peak_kb


@pytest.fixture
def idle_kb(own_dev, tmp_path):
    own_dev.create_topic("a")
    return peak_memory(own_dev, {"topics --list": "\na\n"}, tmp_path / "output")["topics --list"]


@pytest.mark.slow
def test_ten_thousand_partitions_fit_in_ten_megabytes(own_dev, idle_kb, tmp_path):
    for i in range(100):
        own_dev.create_topic(f"a-{i:02}", 1)
    own_dev.tool(
        "topics", "--create", "--topic", "large", "--partitions", 10000, "--replication-factor", 1,
        *kzlib.LONG_ADMIN_TIMEOUTS, check=0, timeout=5 * kzlib.LIMIT,
    )  # fmt: skip
    peak_kb = peak_memory(own_dev, COMMANDS, tmp_path / "output")
    assert max(peak_kb.values()) - idle_kb < GROWTH_MAX_KB, (idle_kb, peak_kb)


@pytest.mark.slow
def test_a_hundred_thousand_offsets_fit_in_ten_megabytes(own_dev, idle_kb, tmp_path):
    own_dev.create_topic("read", 100)
    groups = [f"group-{i}" for i in range(1000)]
    (tmp_path / "plan").write_text("".join(f"{group},read,{p},0\n" for group in groups for p in range(100)))
    own_dev.tool(
        "consumer-groups", "--reset-offsets", "--execute", "--from-file", tmp_path / "plan",
        *(word for group in groups for word in ("--group", group)), *kzlib.LONG_ADMIN_TIMEOUTS,
        check=0, timeout=5 * kzlib.LIMIT,
    )  # fmt: skip
    peak_kb = peak_memory(own_dev, GROUP_COMMANDS, tmp_path / "output")
    assert max(peak_kb.values()) - idle_kb < GROWTH_MAX_KB, (idle_kb, peak_kb)
