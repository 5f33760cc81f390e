"""Speaks the line protocol of `kz deploy agent` on this machine. The servers run as daemons.

Most tests install a shell script in place of kz, whose start and stop they can hold up."""

import contextlib
import copy
import json
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile

import pytest

import kzlib
from kzlib.deploy.deploy_agent import FAKE_SERVER, Agent, AgentHost, sha256
from kzlib.kafka.cluster import Cluster
from kzlib.security import certs, kerberos
from kzlib.zookeeper import zklib


@pytest.fixture
def bare(kz, tmp_path):
    host = AgentHost(kz, tmp_path)
    yield host
    host.close()


@pytest.fixture
def host(bare):
    """A prepared host that runs the release "a" as its broker."""
    bare.connect().call("prepare", members=["node1"], roles=["kZooKeeper", "kBroker"])
    bare.upload(FAKE_SERVER)
    bare.stage("a")
    bare.step("kStart", "a")
    return bare


def test_invalid_requests_fail_without_ending_the_session(bare):
    agent = Agent(bare.kz)
    bare.agents.append(agent)
    for line in b"nonsense", b"[]", b'{"op": 1, "body": {}}', b'{"op": "facts"}', b"[" * 100000:
        assert '"op" and "body"' in agent.exchange(line)["failure"]["message"]
    assert "does not know the request 'fly'" in agent.fails("fly")["message"]
    assert "must follow 'open'" in agent.fails("facts", resolve_names=False)["message"]
    assert "invalid message" in agent.fails("open", host=7)["message"]
    assert "no host 'other'" in agent.fails("open", cluster=bare.cluster(), host="other")["message"]
    for directory in "/", "/opt/..", "relative":
        spec = copy.deepcopy(bare.spec)
        spec["broker"]["log_dirs"] = [directory]
        assert "absolute path other than /" in agent.fails("open", cluster=bare.cluster(spec), host="node1")["message"]

    agent.call("open", cluster=bare.cluster(), host="node1")
    assert "needs the host's lock" in agent.fails("prepare", members=[], roles=["kZooKeeper", "kBroker"])["message"]
    assert (
        "needs the host's lock"
        in agent.fails("upload-binary", sha256=sha256(b"x\ny\n"), size_bytes=4, payload=b"x\ny\n")["message"]
    )
    assert agent.call("facts", resolve_names=True)["resolved"] == {"127.0.0.1": ["127.0.0.1"]}
    assert list(bare.dir.iterdir()) == []
    assert agent.close() == 0


def test_names_cannot_leave_the_install_directory(host):
    assert "invalid release id" in host.agent.fails("stage", release=host.release("../escape"))["message"]
    for name in "../escape", "kz":
        assert (
            "cannot have a file"
            in host.agent.fails("stage", release={**host.release("b"), "files": {name: ""}})["message"]
        )
    assert (
        "is not staged" in host.agent.fails("begin-step", **host.step_request("kRestart", "../releases/a"))["message"]
    )


@pytest.mark.root
def test_the_hosts_of_a_machine_take_turns_to_create_a_user(bare):
    useradd = '! flock --nonblock /etc/.pwd.lock true && echo "it is my turn" >&2; exit 1'
    for name, script in {"groupadd": "", "useradd": useradd}.items():
        (bare.dir / name).write_text(f"#!/bin/sh\n{script}\n")
        (bare.dir / name).chmod(0o755)
    bare.spec["user"] = "kz-no-such-user"
    agent = bare.connect(env={"PATH": f"{bare.dir}:{os.environ['PATH']}"})
    assert "it is my turn" in agent.fails("prepare", members=[], roles=["kBroker"])["message"]


@pytest.mark.root
@pytest.mark.parametrize("below", ["bin", "broker", "broker/releases/a", "broker/current/kz"])
def test_root_runs_nothing_that_the_servers_user_can_replace(host, below):
    host.agent.close()
    host.spec["user"] = "nobody"
    shutil.chown(host.install / below, "nobody")
    agent = host.connect(lock=False)
    assert "nobody can change" in agent.fails("lock", owner="ana@laptop")["message"]
    assert str(host.install) not in agent.call("run", command="command -v kz")["out"]
    shutil.chown(host.install / below, "root")
    agent.call("lock", owner="ana@laptop")


def test_lock_names_its_owner_and_ends_with_the_agent(bare):
    first, second = bare.connect(), bare.connect(lock=False)
    assert second.call("facts", resolve_names=False)["lock_owner"] == "ana@laptop"
    failure = second.fails("lock", owner="bo@desktop")
    assert (failure["code"], failure["message"]) == ("kLocked", "locked by ana@laptop")
    first.kill()
    second.call("lock", owner="bo@desktop")


@pytest.mark.slow
def test_lock_waits_for_the_agent_of_a_killed_tool(bare):
    first, second, observer = bare.connect(), bare.connect(lock=False), bare.connect(lock=False)

    def owner():
        return observer.call("facts", resolve_names=False)["lock_owner"]

    busy = bare.dir / "busy"
    first.write(
        json.dumps(
            {"op": "run", "body": {"command": f"touch {busy}; while [ -e {busy} ]; do sleep 0.05; done"}}
        ).encode()
    )
    kzlib.wait_for("the command to start", busy.exists)
    try:
        first.process.stdout.close()
        kzlib.wait_for("the first agent to notice the disconnection", lambda: not owner())
        second.write(b'{"op": "lock", "body": {"owner": "bo@desktop"}}')
        assert second.process.stdout.readline() == b"\n"  # a keepalive: the request is in progress
        kzlib.wait_for("the second agent to queue for the lock", owner)
        assert owner() == "ana@laptop"
    finally:
        busy.unlink()
    assert "body" in second.receive() and owner() == "bo@desktop"


def test_binaries_are_verified(bare):
    agent = bare.connect()
    assert not agent.call("install-binary", sha256=sha256(FAKE_SERVER))["installed"]
    assert (
        "checksum" in agent.fails("upload-binary", sha256=sha256(FAKE_SERVER), size_bytes=3, payload=b"abc")["message"]
    )
    broken = b"#!/bin/sh\necho 'libssl.so.3: cannot open shared object file' >&2; exit 127\n"
    failure = agent.fails("upload-binary", sha256=sha256(broken), size_bytes=len(broken), payload=broken)
    assert "libssl.so.3" in failure["message"] and "static release" in failure["remedy"]
    assert list((bare.install / "bin").iterdir()) == []
    bare.upload(FAKE_SERVER)
    assert agent.call("install-binary", sha256=sha256(FAKE_SERVER)) == {"installed": True, "changed": False}


def test_real_server_runs_from_the_agents_own_binary(bare):
    agent = bare.connect()
    binary = pathlib.Path(bare.kz).read_bytes()
    assert agent.call("install-binary", sha256=sha256(binary)) == {"installed": True, "changed": True}
    agent.call("prepare", members=["node1"], roles=["kZooKeeper", "kBroker"])
    # The other server never starts, so there is no quorum.
    config = (
        f"dataDir={bare.dir}/zookeeper\nclientPort={bare.port}\ninitLimit=5\nsyncLimit=5\nadmin.enableServer=false\n"
        f"server.1=127.0.0.1:{bare.port + 1}:{bare.port + 2}\nserver.2=127.0.0.1:{bare.port + 3}:{bare.port + 4}"
    )
    bare.stage("a", config, role="kZooKeeper", binary=binary)
    bare.step("kStart", "a", role="kZooKeeper")
    facts = bare.facts("zookeeper")
    assert [port["pid"] for port in facts["ports"] if port["port"] == bare.port] == [facts["pid"]]
    assert facts["dirs"][0]["stored_id"] == 1
    assert (
        agent.call("run", command="readlink -f $(command -v kz)")["out"] == f"{bare.install}/bin/kz-{sha256(binary)}\n"
    )
    bare.step("kStop", role="kZooKeeper")
    agent.call("uninstall", **bare.uninstall_request("kZooKeeper"))
    assert not (bare.dir / "zookeeper").exists()


def test_myid_is_read_as_the_server_reads_it(bare):
    bare.connect().call("prepare", members=["node1"], roles=["kZooKeeper", "kBroker"])
    for text, expected in ("1x\n", None), (" 1 \r\nx", 1):
        (bare.dir / "zookeeper" / "myid").write_text(text)
        assert bare.facts("zookeeper")["dirs"][0].get("stored_id") == expected


def test_repeated_requests_change_nothing(host):
    pid = host.facts()["pid"]
    assert not host.agent.call("prepare", members=["node1"], roles=["kZooKeeper", "kBroker"])["changed"]
    assert not host.stage("a")
    host.step("kStart", "a")
    assert (host.facts()["pid"], host.releases()) == (pid, ("a", None, "a"))


def test_edited_file_is_reported_and_restored(host):
    file = host.broker / "current" / "server.properties"
    assert file.stat().st_mode & 0o007 == 0
    file.write_text("edited=true\n")
    assert host.facts()["edited"] == {str(file): "edited=true\n"}
    assert host.stage("a")
    assert host.facts()["edited"] == {}


def test_history(host):
    for revision, name in (2, "b"), (3, "c"):
        host.stage(name, revision=revision)
        host.step("kRestart", name)
    assert host.releases() == ("c", "b", "c")
    for _ in range(2):
        host.step("kRestart", "b", "kPutBack")
        assert host.releases() == ("b", "a", "b")
    for _ in range(2):
        host.step("kRestart", "a", "kUndo")
        assert (host.releases(), host.facts()["undone_revision"]) == (("a", None, "a"), 2)
    assert not (host.broker / "previous").is_symlink()


def test_running_release_is_known_after_a_selection_and_survives_pruning(host):
    pid = host.facts()["pid"]
    for name in "bcdef":
        host.agent.close()
        host.connect()
        binary = FAKE_SERVER + f"# {name}\n".encode()
        host.upload(binary)
        host.stage(name, binary=binary)
        host.step("kSelect", name)
    assert (host.facts()["pid"], host.releases()) == (pid, ("f", "e", "a"))
    assert sorted(path.name for path in (host.broker / "releases").iterdir()) == list("acdef")
    assert len(list((host.install / "bin").iterdir())) == 5
    host.step("kRestart")
    assert host.releases() == ("f", "e", "f")


def test_release_that_exits_at_startup_is_put_back(host):
    host.stage("b")
    host.step("kRestart", "b")
    host.stage("bad", "echo 'Invalid value for num.io.threads'; exit 3")
    host.begin("kRestart", "bad")
    status = host.finish()
    assert (status["error"], status["put_back"]) == ("the server exited during startup (exit status 3)", True)
    assert status["log_tail"] == "Invalid value for num.io.threads\n"
    assert host.releases() == ("b", "a", "b")

    host.step("kStop")
    host.begin("kStart", "bad")
    assert host.finish()["put_back"]
    assert host.releases() == ("b", "a", None)


@pytest.mark.parametrize(
    "config", ["exec sleep 600", "trap '' TERM; exec sleep 600"], ids=["obeys SIGTERM", "ignores SIGTERM"]
)
def test_release_that_hangs_at_startup_is_put_back(host, config):
    host.stage("bad", config)
    host.begin("kRestart", "bad", stall_timeout_ms=1000)
    status = host.finish()
    assert status["error"].startswith("no progress for 1 s: starting") and status["put_back"]
    assert host.releases() == ("a", None, "a")


def test_slow_start_is_not_ended_without_a_release_to_put_back(host):
    (host.dir / "hold-start").touch()
    host.begin("kRestart", stall_timeout_ms=1)
    host.await_progress("starting")
    assert host.status()["running"]
    (host.dir / "hold-start").unlink()
    assert host.finish()["error"] == ""


def test_step_survives_the_agent_and_excludes_other_steps(host):
    host.stage("b")
    (host.dir / "hold-stop").touch()
    host.begin("kRestart", "b")
    host.await_progress("stopping")
    host.agent.kill()
    host.connect()
    assert host.facts()["step_running"]
    assert "still running" in host.agent.fails("begin-step", **host.step_request("kStop"))["message"]
    (host.dir / "hold-stop").unlink()
    assert host.finish()["error"] == ""
    assert host.releases() == ("b", "a", "b")


def test_killed_step_leaves_the_old_selection(host):
    host.stage("b")
    (host.dir / "hold-stop").touch()
    host.begin("kRestart", "b")
    host.await_progress("stopping")
    os.kill(json.loads((host.broker / "step.json").read_text())["process"]["pid"], signal.SIGKILL)
    assert "interrupted" in host.finish()["error"]
    assert host.releases()[:2] == ("a", None)
    (host.dir / "hold-stop").unlink()
    host.step("kRestart", "b")
    assert host.releases() == ("b", "a", "b")


def test_restart_waits_for_a_server_that_is_recovering(host):
    (host.dir / "hold-start").touch()
    host.begin("kRestart")
    host.await_progress("starting")
    os.kill(json.loads((host.broker / "step.json").read_text())["process"]["pid"], signal.SIGKILL)
    host.finish()
    pid = host.facts()["pid"]
    host.begin("kRestart")
    host.await_progress("waiting for an earlier start")
    assert host.facts()["pid"] == pid
    (host.dir / "hold-start").unlink()
    assert host.finish()["error"] == ""
    assert host.facts()["pid"] not in (0, pid)


def test_kill_replaces_a_step_whose_server_hangs(host):
    (host.dir / "hold-stop").touch()
    host.begin("kStop")
    host.await_progress("stopping")
    host.step("kStop", kill=True)
    assert host.facts()["started"] is None


def test_reused_pid_is_not_signaled(host):
    host.step("kStop")
    with subprocess.Popen(["sleep", "600"]) as other:
        try:
            file = host.broker / "daemon.json"
            record = json.loads(file.read_text())
            record["process"]["pid"] = other.pid
            file.write_text(json.dumps(record))
            assert host.facts()["started"] is None
            host.step("kRestart", kill=True)
            assert other.poll() is None
        finally:
            other.kill()


def test_server_does_not_inherit_the_operators_variables(host):
    host.agent.close()
    host.connect(env={"KAFKA_BROKER_ID": "9"})
    host.stage("b", 'echo "id=$KAFKA_BROKER_ID"')
    host.step("kRestart", "b")
    assert host.agent.call("log", role="kBroker", line_count=2, cursor="")["text"].startswith("id=\n")


def test_daemon_keeps_its_files_from_other_users(host):
    host.stage("b", "umask")
    host.step("kRestart", "b")
    assert host.agent.call("log", role="kBroker", line_count=2, cursor="")["text"].startswith("0027\n")


def test_log_cursor_continues_across_a_restart(host):
    with open(host.broker / "logs" / "server.out", "ab") as log:
        log.write(b"one\ntwo \xff\nunfinis")
        log.flush()
        chunk = host.agent.call("log", role="kBroker", line_count=2, cursor="")
        assert chunk["text"].encode(errors="surrogateescape") == b"one\ntwo \xff\n"
        log.write(b"hed\n")
    chunk = host.agent.call("log", role="kBroker", line_count=2, cursor=chunk["cursor"])
    assert chunk["text"] == "unfinished\n"
    host.step("kRestart")
    assert "started" in host.agent.call("log", role="kBroker", line_count=2, cursor=chunk["cursor"])["text"]


@pytest.mark.root
@pytest.mark.parametrize(
    "protocol, settings",
    [
        ("SSL", "ssl.keystore.type=PEM\nssl.keystore.location="),
        (
            "SASL_PLAINTEXT",
            "sasl.enabled.mechanisms=OAUTHBEARER\nsasl.mechanism.inter.broker.protocol=OAUTHBEARER\n"
            "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config="
            "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;\n"
            "sasl.oauthbearer.token.endpoint.url=file:",
        ),
    ],
    ids=["key store", "token"],
)
def test_credentials_of_a_broker_with_its_own_listeners_are_read_as_its_user(bare, protocol, settings):
    with tempfile.TemporaryDirectory() as name:  # other users cannot enter tmp_path
        secret = pathlib.Path(name, "secret")
        config = f"listeners={protocol}://127.0.0.1:{bare.port + 3}\nsecurity.inter.broker.protocol={protocol}\n"
        secret.write_text(pathlib.Path(certs.Authority(bare.dir).issue("root", names=certs.HERE)).read_text())
        for path, mode in (name, 0o755), (secret, 0o600):
            os.chmod(path, mode)
        bare.install_broker(f"{config}{settings}{secret}", "nobody")
        agent = bare.connect(lock=False)
        assert str(secret) in agent.fails("query-kafka", overrides=False)["message"]
        secret.chmod(0o644)
        assert "no broker at" in agent.fails("query-kafka", overrides=False)["message"]
        for make in os.mkfifo, lambda path: kzlib.run("truncate", "-s", "1T", path, check=0):
            secret.unlink()
            make(secret)
            assert str(secret) in agent.fails("query-kafka", overrides=False)["message"]


@pytest.mark.root
def test_kerberos_runs_only_as_the_user_of_the_broker(kz, bare, tmp_path_factory):
    """That user chooses the keytab and krb5.conf, which can include any file and load plugins."""
    directory = tmp_path_factory.mktemp("servers")
    with contextlib.ExitStack() as stack:
        home = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))  # other users cannot enter tmp_path
        realm = stack.enter_context(kerberos.site(directory))
        zookeeper = zklib.ZkServer(kz, directory / "zk", kerberos.ZOOKEEPER_PROVIDER).start()
        stack.callback(zookeeper.kill)
        cluster = Cluster(
            kz, directory, ["kz"], zookeeper=zookeeper.address, extra_of=lambda b: kerberos.broker_settings(b.port)
        )
        stack.callback(cluster.close)
        port = bare.spec["broker"]["port"] = cluster.brokers[0].port
        login = f'{kerberos.MODULE} required useKeyTab=true keyTab="keys" principal="kafka/localhost";'
        (home / "etc").mkdir()
        (home / "etc/krb5.conf").write_text(f"include {home}/included\n")
        shutil.copy(realm.conf, home / "included")
        shutil.copy(realm.keytab("kafka/localhost"), home / "keys")
        kzlib.run("chmod", "-R", "755", home, check=0)
        config = f"{kerberos.broker_settings(port)}listener.name.sasl_plaintext.gssapi.sasl.jaas.config={login}"
        bare.install_broker(config, "nobody", home)

        script = f'mount -t overlay -o lowerdir={home}/etc:/etc etc /etc && exec "$@"'
        agent = bare.connect(False, {"JAVA_TOOL_OPTIONS": ""}, ["unshare", "--mount", "sh", "-c", script, "sh"])
        for name, error in ("included", "cannot read krb5.conf"), ("keys", "keytab FILE:keys: Permission denied"):
            (home / name).chmod(0o600)
            assert error in agent.fails("query-kafka", overrides=False)["message"]
            (home / name).chmod(0o644)
        with realm.hung():
            assert "reaches the KDC" in agent.fails("query-kafka", overrides=False)["remedy"]
        assert agent.call("query-kafka", overrides=False)["brokers"]
        pid, *users = kzlib.run("ps", "--ppid", agent.process.pid, "-o", "pid=,ruser=,euser=,suser=").stdout.split()
        assert users == ["nobody"] * 3

        os.kill(int(pid), signal.SIGKILL)
        kzlib.wait_for("a new login", lambda: "body" in agent.send("query-kafka", overrides=False))
        assert agent.close() == 0


def test_listen_connect_and_busy_ports(bare):
    agent = bare.connect(lock=False)

    def connection_errors():
        targets = [
            {"from": "a", "to": "b", "address": "127.0.0.1", "port": bare.port + i, "error": ""} for i in range(3)
        ]
        return [
            target["error"]
            for target in agent.exchange(json.dumps({"op": "connect", "body": {"targets": targets}}).encode())["body"]
        ]

    with socket.create_server(("127.0.0.1", bare.port)):
        assert agent.call("listen", ports=[bare.port, bare.port + 1]) == []
        assert connection_errors() == ["", "", "connection refused"]
        ports = agent.call("facts", resolve_names=False)["zookeeper"]["ports"]
        assert [(port["port"], port["pid"]) for port in ports if port["busy"]] == [(bare.port, os.getpid())]
        agent.call("listen", ports=[])
        assert connection_errors() == ["", "connection refused", "connection refused"]


def test_a_host_that_was_adopted_is_rejected(bare):
    (bare.broker / "releases/apache").mkdir(parents=True)
    agent = Agent(bare.kz)
    bare.agents.append(agent)
    assert "CHANGELOG.md" in agent.fails("open", cluster=bare.cluster(), host="node1")["remedy"]


def test_a_release_is_stored_as_the_last_version_of_kz_reads_it(host):
    """After a rollback, 0.5.0 operates the cluster again."""
    stored = json.loads((host.broker / "current/release.json").read_text())
    assert stored == {**host.facts()["current"], "apache": None, "environment": {}}


def test_run_has_kz_on_a_bare_host(bare):
    result = bare.connect(lock=False).call("run", command="kz version; cat; echo oops >&2; exit 3")
    assert result["out"].startswith("kz ") and (result["err"], result["status"]) == ("oops\n", 3)


def test_uninstall_deletes_only_the_servers_own_files(host):
    data, elsewhere = host.dir / "kafka", host.dir / "elsewhere"
    own = [
        "meta.properties",
        ".lock",
        "replication-offset-checkpoint",
        "orders-0/00000000000000000000.log",
        "orders-0/partition.metadata",
        f"old-1.{'a' * 32}-delete/00000000000000000000.index.deleted",
    ]
    foreign = ["notes.txt", "backup-2024/1.log", "../elsewhere/00000000000000000000.log", "../install/broker/notes.txt"]
    for name in own + foreign:
        (data / name).parent.mkdir(exist_ok=True)
        (data / name).write_text("version=0\nbroker.id=2\n")
    (data / "link-0").symlink_to(elsewhere)

    assert "still running" in host.agent.fails("uninstall", **host.uninstall_request("kBroker"))["message"]
    host.step("kStop")
    assert "data of another server" in host.agent.fails("uninstall", **host.uninstall_request("kBroker"))["message"]
    (data / "meta.properties").write_text("version=1\nnode.id=2\ncluster.id=of-kraft\n")
    assert "could not check the id" in host.agent.fails("uninstall", **host.uninstall_request("kBroker"))["message"]
    assert all((data / name).exists() for name in own)
    (data / "meta.properties").write_text("version=0\nbroker.id=1\n")
    assert host.agent.call("uninstall", **host.uninstall_request("kBroker"))["changed"]
    assert sorted(path.name for path in data.iterdir()) == ["backup-2024", "link-0", "notes.txt"]
    assert all((data / name).exists() for name in foreign)
    assert not host.agent.call("uninstall", **host.uninstall_request("kBroker"))["changed"]

    assert (host.install / "bin").exists()
    (host.broker / "notes.txt").unlink()
    host.broker.rmdir()
    host.agent.call("uninstall", **host.uninstall_request("kZooKeeper", False, True))
    assert not host.install.exists() and (host.dir / "zookeeper" / "myid").read_text() == "1\n"
