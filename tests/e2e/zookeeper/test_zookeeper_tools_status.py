"""The exit status of ZooKeeper's tools after a failure that Apache's scripts only print."""

import pytest

from kzlib import run
from kzlib.zookeeper import zklib


@pytest.fixture(scope="module")
def server(kz, tmp_path_factory):
    server = zklib.ZkServer(kz, tmp_path_factory.mktemp("zk")).start()
    yield server
    server.stop()


def test_zk_server_fails_for_a_misspelled_subcommand_or_file(kz, server, tmp_path):
    assert "did you mean start?" in run(kz, "zk-server", "strat", server.config, check=1).stderr
    run(kz, "zk-server", "stop", tmp_path / "none.cfg", check=1)


def test_a_variable_with_a_dot_does_not_hide_the_environment_file(kz, tmp_path):
    (tmp_path / "zookeeper-env.sh").write_text("ZOO_LOG_DIR=/from/the/file\n")
    done = run(kz, "zk-server", "--config", tmp_path, "print-cmd", env={"ZOO_CFG_ssl.protocol": "TLS"}, check=0)
    assert "/from/the/file/" in done.stdout


def test_stop_fails_if_the_pid_file_is_unreadable(kz, server, tmp_path):
    pid_file = tmp_path / "pid"
    pid_file.mkdir()  # which even root cannot read as a file
    done = run(kz, "zkServer.sh", "stop", server.config, env={"ZOOPIDFILE": str(pid_file)}, check=1)
    assert "FAILED TO STOP" in done.stdout


@pytest.fixture
def short_log(kz, server, tmp_path):
    run(kz, "zk-cli", "-server", server.address, "ls", "/", check=0)  # a session is two transactions
    log = tmp_path / "log.1"
    log.write_bytes((server.version_2 / "log.1").read_bytes()[: 1 << 16])
    return log


@pytest.mark.parametrize("mode", [0o600, 0o640], ids=oct)
def test_a_copy_of_a_log_has_its_mode(kz, short_log, mode):
    short_log.chmod(mode)
    run(kz, "zkTxnLogToolkit.sh", "--chop", "--zxid", 1, short_log, check=0)
    run(kz, "zkTxnLogToolkit.sh", "--recover", short_log, check=0)
    assert [file.stat().st_mode & 0o777 for file in short_log.parent.glob("log.1.*")] == [mode, mode]


def test_a_short_dump_to_a_full_disk_fails(kz, short_log):
    assert (
        "No space left" in run("sh", "-c", '"$@" >/dev/full', "sh", kz, "zkTxnLogToolkit.sh", short_log, check=1).stderr
    )


def test_recovery_without_an_answer_fails(kz, server, tmp_path):
    run(kz, "zk-cli", "-server", server.address, "create", "/b", "intact", check=0)
    log = tmp_path / "log.1"
    log.write_bytes((server.version_2 / "log.1").read_bytes()[: 1 << 16].replace(b"intact", b"broken"))
    assert "add --yes" in run(kz, "zkTxnLogToolkit.sh", "--recover", log, check=1).stderr
    run(kz, "zkTxnLogToolkit.sh", "--recover", log, input="Abort", check=0)
    assert not (tmp_path / "log.1.fixed").exists()
