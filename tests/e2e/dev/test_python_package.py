"""The Python package's Cluster and its pytest plugin. tests/release/test_wheel.py tests the wheel."""

import os
import signal
import subprocess
import sys
import threading

import pytest
from kz import Cluster, ClusterError, _cluster

import kzlib


def newest_cluster_process():
    return int(kzlib.run("pgrep", "-n", "-P", os.getpid(), "-f", "dev --ephemeral", check=0).stdout)


def test_the_files_and_the_variables_of_the_user_have_no_effect(start_dev, tmp_path, monkeypatch):
    config = tmp_path / ".config/kz/kz.toml"
    config.parent.mkdir(parents=True)
    config.write_text("not TOML")
    variables = {
        "HOME": tmp_path,
        "KZ_CONFIG": config,
        "KZ_CONTEXT": "production",
        "KAFKA_OPTS": "-Djava.security.auth.login.config=/missing",
        "http_proxy": "http://127.0.0.1:1",
    }
    for name, value in variables.items():
        monkeypatch.setenv(name, str(value))

    cluster = start_dev(topics={"orders": 1}, config={"auto.create.topics.enable": False})
    assert cluster.run("topics", "--list") == "orders\n"
    settings = cluster.run("configs", "--describe", "--broker", 0, "--all")
    assert "auto.create.topics.enable=false" in settings
    assert "running" in cluster.run("dev", "status")


def test_a_forked_child_does_not_keep_the_cluster_of_a_killed_test(kz, tmp_path):
    script = (
        "import kz, os, sys\n"
        "cluster = kz.Cluster(binary=sys.argv[1])\n"
        "if os.fork() == 0:\n"
        "    print(cluster.data_dir, flush=True)\n"
        "sys.stdin.read()\n"
        "os._exit(0)\n"
    )
    env = {**os.environ, "PYTHONPATH": str(kzlib.REPO / "packaging/python"), "TMPDIR": str(tmp_path)}
    command = [sys.executable, "-c", script, kz]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=env) as test:
        data_dir = test.stdout.readline().strip()
        assert os.path.exists(data_dir)
        test.kill()
        kzlib.wait_for("the cluster to delete its data", lambda: not os.path.exists(data_dir))


def test_the_log_outlives_a_crash_and_the_data_does_not(start_dev):
    cluster = start_dev()
    cluster.fault("produce", delay_ms=1)
    last_line = "kz dev fault add --api produce"
    kzlib.wait_for("the verb in the log", lambda: last_line in cluster.log())
    os.kill(newest_cluster_process(), signal.SIGKILL)
    with pytest.raises(ClusterError) as error:
        cluster.wait_for_group("nobody")
    assert last_line in str(error.value)

    cluster.close()
    assert last_line in cluster.log() and not cluster.data_dir.exists()


@pytest.mark.parametrize("frozen", [False, True])
def test_close_ends_the_servers_while_a_child_holds_the_pipe(kz, monkeypatch, frozen):
    def descriptors():
        return {int(name) for name in os.listdir("/proc/self/fd") if os.path.exists(f"/proc/self/fd/{name}")}

    # Only the frozen process may need the SIGKILL after the limit.
    monkeypatch.setattr(_cluster, "_STOP_SECONDS", 0.1 if frozen else 3600)
    earlier = descriptors()
    with Cluster(binary=kz, timeout=kzlib.LIMIT) as cluster:
        process = newest_cluster_process()
        with subprocess.Popen(["cat"], stdin=subprocess.PIPE, pass_fds=descriptors() - earlier):
            if frozen:
                kzlib.freeze(process)
            cluster.close()
            assert not os.path.exists(f"/proc/{process}") and not cluster.data_dir.exists()


def test_a_wait_polls_in_the_thread_of_the_caller(start_dev):
    cluster = start_dev(topics={"orders": 1})
    threads = set()

    def poll():
        threads.add(threading.current_thread())
        cluster.run("produce", "orders", input="tea\n")

    cluster.fault("produce", delay_ms=1, times=2).wait(poll=poll)
    assert threads == {threading.current_thread()}
    assert cluster.requests("produce", topic="orders")[0]["fault"] == 1

    with pytest.raises(ClusterError, match="members"):
        cluster.wait_for_group("billing", members=-1, poll=lambda: None)
    with pytest.raises(ZeroDivisionError):
        cluster.wait_for_group("billing", poll=lambda: 1 / 0)


def test_an_error_shows_verbs_and_leader_changes_but_no_routine_lines(start_dev):
    cluster = start_dev(brokers=2, topics={"orders": 1})
    killed = cluster.kill("leader:orders-0")
    change = f"The leader of orders-0 changed from broker {killed} to broker {1 - int(killed)}"
    kzlib.wait_for("the leader change in the log", lambda: change in cluster.log())

    with pytest.raises(ClusterError, match=f"(?s)kz dev kill leader:orders-0: broker {killed}.*{change}") as error:
        cluster.kill("7")
    assert "Created log" in cluster.log() and "Created log" not in str(error.value)


def test_only_a_failed_test_shows_the_log(kz, tmp_path):
    (tmp_path / "test_example.py").write_text(
        "import pytest\n"
        f"pytestmark = pytest.mark.kz(binary={str(kz)!r})\n"
        "def test_passes(kz_cluster): pass\n"
        "def test_fails(kz_cluster):\n"
        "    kz_cluster.stop(0)\n"
        "    assert 1 == 2\n"
    )
    env = {"PYTHONPATH": str(kzlib.REPO / "packaging/python"), "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"}
    output = kzlib.run(sys.executable, "-m", "pytest", "-p", "kz.pytest_plugin", "-rA", cwd=tmp_path, env=env, check=1)
    _, section = output.stdout.split("The end of the servers' log of kz_cluster")
    assert "1 failed, 1 passed" in section and "kz dev stop 0: broker 0" in section
