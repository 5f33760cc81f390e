"""Every verb of `kz deploy`, on a pseudo cluster. The tests share the cluster, run in order, and each leaves it
healthy.

tests/deploy has the tests with ssh and systemd, and tests/unit/cmd/deploy those that end a run at each of its
requests."""

import json
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess

import pytest

import kzlib
from kzlib.deploy.pseudo_cluster import PATIENT_PRODUCER, RECORDS, PseudoCluster
from kzlib.tools.terminal import Terminal


def servers(role, count=3):
    return {(f"node{number}", role) for number in range(1, count + 1)}


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    made = PseudoCluster(kz, tmp_path_factory.mktemp("deploy"), 3)
    try:
        made.set("kafka", "offsets.topic.num.partitions", 2)
        made.set("kafka", "group.initial.rebalance.delay.ms", 0)
        assert "6 to install" in made.deploy("plan", check=2).stdout
        made.first_apply = made.deploy("apply").stdout
        made.create_topic("t", "--partitions", 6)
        made.tool("console-producer", "--topic", "t", *PATIENT_PRODUCER, input="\n".join(RECORDS))
        yield made
    finally:
        made.close()


@pytest.mark.parametrize(
    "arguments, message",
    [
        ([], "a verb is required"),
        (["aply"], "did you mean apply?"),
        (["status", "--yes"], "--yes does not apply to status"),
        (["apply", "now"], "unexpected argument 'now'"),
        (["remove"], "remove requires HOST"),
        (["restart", "--pause=-1"], "invalid value '-1' for --pause"),
        (["init"], "name either the hosts or --local"),
        (["init", "a", "--port-offset", "1"], "applies only to a cluster on this machine"),
        (["status"], "cluster.toml"),
    ],
)
def test_usage_errors(kz, tmp_path, arguments, message):
    assert message in kzlib.run(kz, "deploy", *arguments, cwd=tmp_path, check=1).stderr
    assert not list(tmp_path.iterdir())


def test_init_never_overwrites_and_render_needs_no_host(kz, tmp_path):
    kzlib.run(kz, "deploy", "init", "a.invalid", "b.invalid", "c.invalid", cwd=tmp_path, check=0)
    text = (tmp_path / "cluster.toml").read_text()
    assert '"kz.leader.election.wait.ms" = 120000' in text
    assert "exists" in kzlib.run(kz, "deploy", "init", "--local", 1, cwd=tmp_path, check=1).stderr
    assert (tmp_path / "cluster.toml").read_text() == text
    assert "has no host d" in kzlib.run(kz, "deploy", "stop", "--host", "d", cwd=tmp_path, check=1).stderr
    assert "names no host" in kzlib.run(kz, "deploy", "stop", "--host", ",", cwd=tmp_path, check=1).stderr
    kzlib.run(kz, "deploy", "render", "out", cwd=tmp_path, check=0)
    rendered = next((tmp_path / "out" / "b.invalid").rglob("server.properties"))
    assert "broker.id=2\n" in rendered.read_text()
    assert rendered.stat().st_mode & 0o077 == 0


def test_links_and_pipes_are_not_replaced(kz, tmp_path):
    kzlib.run(kz, "deploy", "init", "host", cwd=tmp_path, check=0)
    (tmp_path / "stdout").symlink_to("/proc/self/fd/1")
    os.mkfifo(tmp_path / "pipe")
    for name in "stdout", "pipe":
        assert "- for standard output" in kzlib.run(kz, "deploy", "client-config", name, cwd=tmp_path, check=1).stderr
    assert "bootstrap.servers" in kzlib.run(kz, "deploy", "client-config", "-", cwd=tmp_path, check=0).stdout

    rendered = tmp_path / kzlib.run(kz, "deploy", "render", "out", cwd=tmp_path, check=0).stdout.split()[0]
    rendered.unlink()
    rendered.symlink_to("/dev/null")
    assert "not a regular file" in kzlib.run(kz, "deploy", "render", "out", cwd=tmp_path, check=1).stderr
    assert rendered.is_symlink() and (tmp_path / "stdout").is_symlink() and (tmp_path / "pipe").is_fifo()


def test_busy_port_stops_apply_before_anything_is_installed(kz, tmp_path):
    bare = PseudoCluster(kz, tmp_path, 1)
    port = int(re.search(r"(?m)^port = (\d+)", bare.file.read_text())[1])
    with socket.create_server(("127.0.0.1", port)):
        assert any(
            f"port {port} is in use" in finding["what"]
            for finding in json.loads(bare.deploy("check", "-o", "json", check=1).stdout)
        )
        assert f"port {port} is in use" in bare.deploy("apply", check=1).stdout
    assert not list(tmp_path.glob("hosts/*/kz/bin/*"))
    assert "No problems found" in bare.deploy("check").stdout


def test_port_of_an_outgoing_connection_is_not_taken_for_a_firewall(kz, tmp_path):
    bare = PseudoCluster(kz, tmp_path, 1)
    port = int(re.search(r"(?m)^port = (\d+)", bare.file.read_text())[1])
    with (
        socket.create_server(("127.0.0.1", 0)) as peer,
        socket.create_connection(peer.getsockname(), source_address=("127.0.0.1", port)),
    ):
        output = bare.deploy("apply", check=1).stdout
    assert re.search(
        rf"cannot listen on port {port}: it is the local port of a connection of \S+ \(pid {os.getpid()}\)", output
    ), output
    assert "firewall" not in output


def test_first_apply_records_the_id_and_leaves_no_topic(cluster):
    status = cluster.status()
    assert f'cluster-id = "{status["cluster_id"]}"' in cluster.file.read_text()
    assert "bootstrap.servers=localhost:" in cluster.first_apply and "Produced and consumed" in cluster.first_apply
    assert sorted(server["mode"] or "" for server in status["servers"]) == [
        "",
        "",
        "controller",
        "follower",
        "follower",
        "leader",
    ]
    assert cluster.tool("topics", "--list").split() == ["t"]
    assert re.search(r"node2 +broker +2 +running +\d+ +kz ", cluster.deploy("status").stdout)


def test_second_apply_changes_nothing(cluster):
    pids, files = cluster.pids(), cluster.installed_files()
    assert cluster.deploy("apply").stdout.endswith("No changes.\n")
    assert json.loads(cluster.deploy("plan", "-o", "json").stdout)["changes"] == []
    assert cluster.installed_files() == files and not cluster.restarted_since(pids)


@pytest.mark.slow
def test_a_dynamic_setting_stays_and_blocks_a_change_that_it_would_hide(cluster):
    key, text = "message.max.bytes", cluster.file.read_text()
    cluster.tool("configs", "--alter", "--broker", 1, "--add-config", f"{key}=3000000")
    cluster.deploy("restart", "--host", "node1", "--role", "broker", "--yes")
    pids = cluster.pids()
    cluster.set("kafka", key, 2000000)
    assert f"give {key} the same value in both places" in cluster.deploy("apply", "--yes", check=1).stdout
    assert not cluster.restarted_since(pids, check=1) and "3000000" in cluster.setting(key)

    cluster.tool("configs", "--alter", "--broker", 1, "--add-config", f"{key}=2000000")
    kzlib.wait_for("the new value", lambda: "2000000" in cluster.setting(key))
    cluster.deploy("apply", "--yes")
    assert cluster.restarted_since(pids) == servers("broker")
    [command] = re.findall(r"delete it with `kz (.*)`", cluster.deploy("plan").stdout)
    kzlib.run(cluster.kz, *shlex.split(command), check=0)
    kzlib.wait_for("the deletion", lambda: not cluster.status()["findings"])
    assert cluster.setting(key) == {"2000000"}

    cluster.deploy("rollback", "--yes")
    assert "2000000" not in cluster.setting(key)
    assert "Nothing to roll back" in cluster.deploy("rollback", "--yes").stdout
    cluster.file.write_text(text)


@pytest.mark.slow
def test_killed_apply_is_finished_by_the_next(cluster):
    pids = cluster.pids()
    cluster.set("kafka", "offset.metadata.max.bytes", 5000)
    with subprocess.Popen(cluster.argv("apply", "--yes", "--pause", 3600), stdout=subprocess.PIPE, text=True) as first:
        try:
            assert any(line.startswith("Restarted") for line in first.stdout)
            assert "kz deploy apply" in cluster.deploy("restart", "--yes", check=1).stderr
        finally:
            first.kill()
    assert cluster.status()["unfinished"] == "apply"
    assert cluster.deploy("apply", "--yes").stdout.count("Restarted") == 2
    assert cluster.restarted_since(pids) == servers("broker")
    assert cluster.setting("offset.metadata.max.bytes") == {"5000"}


@pytest.mark.slow
def test_broker_that_does_not_start_is_put_back(cluster):
    pids, text = cluster.pids(), cluster.file.read_text()
    cluster.set("kafka", "offset.metadata.max.bytes", f"${{file:{cluster.dir}/missing.properties:limit}}")
    error = cluster.deploy("apply", "--yes", check=1).stderr
    assert "missing.properties" in error and "was put back" in error
    cluster.file.write_text(text)
    kzlib.wait_for("the controller to notice the broker", cluster.status)
    cluster.deploy("apply")
    assert len(cluster.restarted_since(pids)) == 1


@pytest.mark.slow
def test_restart_on_a_terminal_asks_and_continues_after_ctrl_c(cluster):
    pids = cluster.pids()
    declined = Terminal(cluster.argv("restart"), cluster.dir)
    declined.expect(r"Restart 6 servers, one at a time\? \[y/N\] ")
    declined.type("n\n")
    assert declined.end() == 1

    terminal = Terminal(cluster.argv("restart", "--pause", 3600), cluster.dir)
    terminal.expect(r"\[y/N\] ")
    terminal.type("y\n")
    terminal.expect("Restarted ZooKeeper.*pausing for")
    terminal.type("\x03")
    assert terminal.end() == 128 + signal.SIGINT
    assert len(cluster.restarted_since(pids)) == 1
    assert cluster.deploy("restart", "--yes").stdout.count("Restarted") == 5
    assert cluster.restarted_since(pids) == set(pids)
    cluster.assert_records()


@pytest.mark.slow
def test_topic_with_one_replica_requires_accept_outage(cluster):
    pids = cluster.pids()
    cluster.create_topic("single", "--replica-assignment", 2)
    result = cluster.deploy("restart", "--role", "broker", "--yes", check=1)
    assert "single-0" in result.stdout and "--accept-outage" in result.stderr
    cluster.deploy("restart", "--role", "broker", "--except", "node1,node3", "--yes", "--accept-outage")
    assert cluster.restarted_since(pids) == {("node2", "broker")}
    cluster.tool("topics", "--delete", "--topic", "single")


@pytest.mark.slow
def test_extra_listener_serves_clients(cluster):
    original = cluster.file.read_text()
    ports = [kzlib.free_port() for _ in range(3)]
    cluster.set("kafka", "listener.security.protocol.map", "EXTERNAL:PLAINTEXT")
    for number, port in enumerate(ports, 1):
        table = f"[hosts.node{number}]\n"
        cluster.file.write_text(
            cluster.file.read_text().replace(table, f'{table}kafka.listeners = "EXTERNAL://127.0.0.1:{port}"\n')
        )
    cluster.deploy("apply", "--yes")
    brokers = kzlib.run(cluster.kz, "broker-api-versions", "-b", f"127.0.0.1:{ports[0]}", check=0).stdout
    assert all(f"127.0.0.1:{port} " in brokers for port in ports)
    cluster.deploy("rollback", "--yes")
    cluster.file.write_text(original)


@pytest.mark.slow
def test_logs_and_exec(cluster):
    lines = cluster.deploy("logs", "-n", 2, "--role", "broker").stdout.splitlines()
    assert [line.split(": ")[0] for line in lines] == [f"node{number} broker" for number in (1, 1, 2, 2, 3, 3)]
    with subprocess.Popen(
        cluster.argv("logs", "--host", "node1", "--role", "broker", "-n", 1, "--follow"),
        stdout=subprocess.PIPE,
        text=True,
    ) as follower:
        try:
            follower.stdout.readline()
            with open(cluster.dir / "hosts/node1/kz/broker/logs/server.out", "a") as log:
                log.write("a new line\n")
            assert any(line == "a new line\n" for line in follower.stdout)
        finally:
            follower.kill()
    assert cluster.deploy("exec", "--except", "node2", "--", "echo", "-n", "hi").stdout == "node1: hi\nnode3: hi\n"
    assert cluster.deploy("exec", "--host", "node2", "--", "echo oops >&2; exit 7", check=7).stderr == "oops\n"


@pytest.mark.slow
def test_frozen_broker_is_not_reported_as_running(cluster):
    frozen = next(
        server
        for server in cluster.status()["servers"]
        if server["role"] == "broker" and server["mode"] != "controller"
    )
    kzlib.freeze(frozen["pid"])
    try:
        assert [server["state"] for server in cluster.status(check=1)["servers"] if server["pid"] == frozen["pid"]] == [
            "not serving"
        ]
    finally:
        os.kill(frozen["pid"], signal.SIGCONT)
    cluster.deploy("start")  # waits for the recovery


@pytest.mark.slow
def test_stop_and_start(cluster):
    cluster.deploy("stop", "--host", "node3", "--yes")
    pids = cluster.pids(check=1)
    assert {server for server, pid in pids.items() if pid is None} == {("node3", "broker"), ("node3", "zookeeper")}
    assert "t-0" in cluster.deploy("stop", "--host", "node2", "--role", "broker", "--yes", check=1).stderr
    assert re.findall(r"(?m)^Stopped (\w+)", cluster.deploy("stop", "--yes").stdout)[-2:] == ["broker", "ZooKeeper"]
    cluster.assert_stopped(pids)
    cluster.deploy("start")
    assert cluster.status()["partitions"]["under_replicated"] == 0


@pytest.mark.slow
def test_election_ports_change_only_while_the_ensemble_is_stopped(cluster):
    pids = cluster.pids()
    cluster.file.write_text(
        re.sub(r"(?m)^election-port = \d+", lambda _: f"election-port = {kzlib.free_port()}", cluster.file.read_text())
    )
    assert "election-port of server 3 cannot change" in cluster.deploy("plan", check=1).stdout
    output = cluster.deploy("apply", "--yes", check=1).stdout
    assert not cluster.restarted_since(pids, check=1)
    cluster.deploy(*re.search(r"`kz deploy (stop [^`]+)`", output)[1].split(), "--yes")
    cluster.deploy("apply", "--yes")
    assert cluster.restarted_since(pids) == servers("zookeeper")
    cluster.assert_records()


@pytest.mark.slow
def test_remove_gives_up_after_the_timeout_and_reverts_the_move(cluster):
    """The throttle lets one fetch of 1 MiB through, and then none for about ten seconds."""
    text, pids = cluster.file.read_text(), cluster.pids()
    cluster.add_host(5, zookeeper=False)
    cluster.deploy("apply")
    cluster.create_topic("large", "--replica-assignment", "5:1:2")
    cluster.tool("console-producer", "--topic", "large", *PATIENT_PRODUCER, input=("x" * 100_000 + "\n") * 80)

    assert "higher --max-disk-usage" in cluster.deploy("remove", "node5", "-y", "--max-disk-usage", 1, check=1).stderr
    error = cluster.deploy("remove", "node5", "--yes", "--throttle", "1kB", "--timeout", 1, check=1).stderr
    assert "no progress for 1 s: large-0 waits for broker 3" in error
    assert "[hosts.node5]" in cluster.file.read_text() and cluster.pids()["node5", "broker"]
    kzlib.wait_for("the move to be reverted", lambda: sorted(cluster.replicas("large")) == [1, 2, 5])
    kzlib.wait_for(
        "the throttles to be removed",
        lambda: "throttled" not in cluster.tool("configs", "--describe", "--entity-type", "brokers"),
    )

    cluster.deploy("remove", "node5", "--yes", "--throttle", "none")
    assert sorted(cluster.replicas("large")) == [1, 2, 3]
    assert cluster.file.read_text().strip() == text.strip() and not cluster.restarted_since(pids)
    cluster.tool("topics", "--delete", "--topic", "large")


@pytest.mark.slow
def test_add_and_remove_a_host_with_both_servers(cluster):
    text = cluster.file.read_text()
    cluster.add_host(4)
    assert "kz rebalance" in cluster.deploy("apply", "--yes").stdout
    cluster.create_topic("moved", "--replica-assignment", "4:1:2")
    pids = cluster.pids()
    assert "Moved 1 replica" in cluster.deploy("remove", "node4", "--yes", "--throttle", "200MB").stdout
    cluster.assert_stopped(pids, "node4")
    assert cluster.file.read_text().strip() == text.strip()
    assert sorted(cluster.replicas("moved")) == [1, 2, 3]
    assert (cluster.dir / "hosts/node4/kafka/meta.properties").exists()
    cluster.deploy("plan")
    assert "cannot do without" in cluster.deploy("remove", "node3", "--yes", check=1).stderr


@pytest.mark.slow
@pytest.mark.parametrize(
    "directory, command, message",
    [
        ("kz", ["stop"], "install-dir"),
        ("kz", ["destroy"], "install-dir"),
        ("kafka", ["destroy", "--data"], "keeps its data in"),
        ("zookeeper", ["destroy", "--data"], "keeps its data in"),
    ],
)
def test_changed_directory_is_rejected_by_stop_and_destroy(cluster, directory, command, message):
    pids, text = cluster.pids(), cluster.file.read_text()
    cluster.file.write_text(re.sub(rf'(hosts/node\d/{directory})"', r'\1-other"', text))
    try:
        assert message in cluster.deploy(*command, "--yes", check=1).stderr
    finally:
        cluster.file.write_text(text)
        for created in cluster.dir.glob("hosts/*/kz-other"):  # for the lock file
            shutil.rmtree(created)
    assert not cluster.restarted_since(pids)


@pytest.mark.slow
def test_destroy_keeps_the_data_unless_it_is_asked_for(cluster):
    terminal = Terminal(cluster.argv("destroy"), cluster.dir)
    terminal.expect('Type "kafka" to confirm: ')
    terminal.type("yes\n")
    assert terminal.end() == 1
    pids = cluster.pids()
    cluster.deploy("destroy", "--yes")
    cluster.assert_stopped(pids)
    assert not list(cluster.dir.glob("hosts/node[123]/kz/bin/*"))
    cluster.deploy("apply")
    cluster.assert_records()
    cluster.deploy("destroy", "--data", "--yes")
    assert not list(cluster.dir.glob("hosts/node[123]/*/*")) and "cluster-id" not in cluster.file.read_text()


@pytest.mark.slow
def test_single_server_grows_into_an_ensemble_and_keeps_its_data(kz, tmp_path):
    """Without delete.topic.enable, the canary topic is reused."""
    small = PseudoCluster(kz, tmp_path, 1)
    try:
        small.set("kafka", "delete.topic.enable", False)
        small.deploy("apply")
        small.tool("topics", "--create", "--topic", "t")
        small.add_host(2)
        small.add_host(3)
        assert "--accept-outage" in small.deploy("apply", "--yes", check=1).stderr
        small.deploy("apply", "--yes", "--accept-outage")
        assert small.pids().keys() == servers("broker") | servers("zookeeper")
        assert small.tool("topics", "--list").split() == ["_kz_deploy_canary", "t"]
    finally:
        small.close()
