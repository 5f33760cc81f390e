"""A start as root leaves a lock file that the service's user can only read, and so cannot lock exclusively with
fcntl."""

import os

import kzlib
from kzlib.zookeeper import zklib

WITH_PERMISSIONS = ["setpriv", "--bounding-set=-dac_override", "--inh-caps=-all"] if os.geteuid() == 0 else []


def test_a_read_only_lock_file_excludes_a_second_server(kz, tmp_path):
    first, second = (zklib.ZkServer(kz, tmp_path / name, data=tmp_path / "data") for name in "ab")
    first.data.mkdir()
    (first.data / ".kz-lock").touch(0o444)
    start = *WITH_PERMISSIONS, kz, "zk-server", "start-foreground"
    process = kzlib.Process([*start, first.config], tmp_path / "first.log")
    try:
        kzlib.wait_for("the first server", lambda: kzlib.four_letter(first.port, "ruok") == "imok")
        result = kzlib.run(*start, second.config)
        assert result.returncode != 0 and "in use by another" in result.stdout + result.stderr, result
    finally:
        process.stop()
