"""The script behind `make demo`."""

import shutil

import kzlib

# Every Debian system has these. /usr/bin/kill is not among them.
ESSENTIAL = ["awk", "bash", "cat", "cmp", "cut", "grep", "mktemp", "rm", "sed", "sleep", "tail", "tee", "touch", "wc"]


def test_the_demo_passes_and_ends_on_a_minimal_system(kz, tmp_path):
    for program in ESSENTIAL:
        (tmp_path / program).symlink_to(shutil.which(program))
    demo = kzlib.run(kzlib.REPO / "tests/e2e/demo.sh", kz, env={"PATH": str(tmp_path)}, check=0)
    assert "demo passed" in demo.stdout
