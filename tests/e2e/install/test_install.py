"""make install: Kafka and ZooKeeper home directories with scripts that run the kz binary, and daemons started
from them."""

import os
import pathlib
import shutil
import tempfile

import pytest

import kzlib
from kzlib.system import homes, hosts, namespaces


@pytest.fixture(scope="module")
def home(kz, tmp_path_factory):
    root = tmp_path_factory.mktemp("root")
    prefix = root / "usr/local"
    kzlib.run(kzlib.REPO / "scripts/install.sh", kz, "", prefix, prefix / "kafka", prefix / "zookeeper", check=0)
    return prefix


def test_each_home_directory_is_self_contained(home, tmp_path):
    """Deployment scripts copy or move a single home directory, also to other hosts (see
    scenarios/d-cluster-scripts)."""
    for name, script in (("kafka", "kafka-topics.sh"), ("zookeeper", "zkServer.sh")):
        assert (home / name / "bin/kz").stat().st_nlink == 1  # `chown -R` of a home must not reach PREFIX/bin/kz
        shutil.copytree(home / name, tmp_path / name, symlinks=True)
        kzlib.run(tmp_path / name / "bin" / script, "--version" if name == "kafka" else "print-cmd", check=0)


def test_other_users_can_use_an_installation_despite_a_strict_umask(kz, tmp_path):
    prefix = tmp_path / "local"
    install = [kzlib.REPO / "scripts/install.sh", kz, "", prefix, prefix / "kafka", prefix / "zookeeper"]
    kzlib.run("sh", "-c", 'umask 077; exec "$@"', "sh", *install, check=0)
    assert [path for path in prefix.rglob("*") if not path.stat().st_mode & 0o004] == []


def test_only_the_command_line_names_the_homes(tmp_path):
    make = ["make", "-C", kzlib.REPO, "-o", "build", "install", f"DESTDIR={tmp_path}"]
    exported = ["env", "KAFKA_HOME=/apache", "ZOOKEEPER_HOME=/apache"]
    assert '"/p/kafka" "/p/zookeeper"' in kzlib.run(*exported, *make, "-n", "PREFIX=/p", check=0).stdout
    assert "is empty" in kzlib.run(*make, "KAFKA_HOME=", check=2).stderr
    assert not list(tmp_path.iterdir())


def test_completions_of_another_package_stay(tmp_path):
    other = tmp_path / "share/bash-completion/completions/kafka-topics.sh"
    other.parent.mkdir(parents=True)
    other.write_text("another package's")
    for binary in "/bin/true", "--remove":
        homes.install(binary, tmp_path)
        assert other.read_text() == "another package's"


@pytest.mark.parametrize("link", ["kz", "kafka-topics.sh.before-kz"])
def test_upgrade_moves_nothing_through_a_link_in_a_home(tmp_path, link):
    scripts, elsewhere = tmp_path / "kafka/bin", tmp_path / "profile.d"
    scripts.mkdir(parents=True)
    elsewhere.mkdir()
    (scripts / "kafka-topics.sh").write_text("written by the service's user")
    (scripts / link).symlink_to(elsewhere)
    homes.install("/bin/true", tmp_path)
    assert not list(elsewhere.iterdir())


@pytest.mark.root
def test_directory_link_of_another_user_needs_consent(tmp_path):
    link, elsewhere = tmp_path / "kafka/config", tmp_path / "etc"
    link.parent.mkdir()
    elsewhere.mkdir()
    link.symlink_to(elsewhere)
    os.lchown(link, 4321, 4321)
    install = [kzlib.REPO / "scripts/install.sh", "/bin/true", "", tmp_path, link.parent, tmp_path / "zookeeper"]
    advice = kzlib.run(*install, check=2).stderr.split("`")[1]
    assert not list(elsewhere.iterdir()) and not (tmp_path / "bin").exists()
    kzlib.run("sh", "-c", advice, check=0)
    kzlib.run(*install, check=0)
    assert (elsewhere / "server.properties").exists()


@pytest.mark.root
def test_root_changes_another_users_home_only_with_that_users_permissions():
    with tempfile.TemporaryDirectory(dir="/tmp") as name:  # the user must be able to reach it
        prefix = pathlib.Path(name)
        prefix.chmod(0o755)
        kafka, elsewhere = prefix / "kafka", prefix / "etc"
        kafka.mkdir()
        os.chown(kafka, 4321, 4321)
        homes.install("/bin/true", prefix)
        assert {path.stat().st_uid for path in kafka.rglob("*")} == {4321}
        assert {path.stat().st_uid for path in (prefix / "zookeeper").rglob("*")} == {0}

        # The home's owner can rename a link that root has made.
        elsewhere.mkdir()
        (kafka / "bin").rename(kafka / "old")
        (kafka / "bin").symlink_to(elsewhere)
        install = [kzlib.REPO / "scripts/install.sh", "/bin/true", "", prefix, kafka, prefix / "zookeeper"]
        assert "with the permissions of user 4321" in kzlib.run(*install, check=1).stderr
        assert not list(elsewhere.iterdir())

        (kafka / "bin").unlink()
        (kafka / "old").rename(kafka / "bin")
        homes.install("--remove", prefix)
        assert not kafka.exists()


def test_homes_are_complete(home):
    for name in (
        "kafka-topics.sh",
        "kafka-console-producer.sh",
        "kafka-console-consumer.sh",
        "kafka-server-start.sh",
        "kafka-server-stop.sh",
        "zookeeper-server-start.sh",
        "zookeeper-server-stop.sh",
        "zookeeper-shell.sh",
    ):
        assert os.access(home / "kafka/bin" / name, os.X_OK), name
    for name in (
        "zkServer.sh",
        "zkServer-initialize.sh",
        "zkCli.sh",
        "zkCleanup.sh",
        "zkTxnLogToolkit.sh",
        "zkSnapShotToolkit.sh",
        "zkSnapshotComparer.sh",
        "zkSnapshotRecursiveSummaryToolkit.sh",
    ):
        assert os.access(home / "zookeeper/bin" / name, os.X_OK), name
    assert (home / "kafka/config/server.properties").exists()
    assert (home / "zookeeper/conf/zoo_sample.cfg").exists()
    assert (home / "share/man/man1/kz-topics.1").exists()


def test_completions_load(home):
    def bash(line):
        # bash-completion loads the file that is named after the command.
        script = home / "share/bash-completion/completions" / line.split()[0]
        return kzlib.run(
            "bash",
            "-c",
            f"source {script}; COMP_WORDS=({line}); COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1)); "
            f"COMP_LINE='{line}'; COMP_POINT={len(line)}; _kz; echo ${{COMPREPLY[@]}}",
            check=0,
            cwd=home,
        ).stdout.split()

    def fish(line):
        out = kzlib.run(
            "fish",
            "-c",
            f"complete -C '{line}'",
            check=0,
            cwd=home,
            env={
                "HOME": str(home),
                "XDG_DATA_DIRS": f"{home}/share:/usr/share",
                "PATH": f"{home}/bin:{home}/kafka/bin:{home}/zookeeper/bin:{os.environ['PATH']}",
            },
        )
        return [l.split("\t")[0] for l in out.stdout.splitlines()]

    for shell in (bash, fish):
        assert shell("kz top") == shell("kz help top") == ["topics"]
        assert shell("kafka-topics.sh --boot") == ["--bootstrap-server"]
        assert shell("zkServer.sh sto") == ["stop"]
    kzlib.run("zsh", "-n", home / "share/zsh/site-functions/_kz", check=0)


def test_zk_env_for_scripts_that_source_it(home, tmp_path):
    """zkEnv.sh must report the same paths that zkServer.sh uses."""
    (home / "zookeeper/conf/zookeeper-env.sh").write_text("ZOO_LOG_DIR=/var/log/zk\n")
    print_paths = f'. {home}/zookeeper/bin/zkEnv.sh; echo "$ZOOCFG $ZOO_LOG_DIR"'
    server = home / "zookeeper/bin/zkServer.sh"
    for env, args in (
        ({}, []),
        ({"ZOOCFGDIR": str(tmp_path), "ZOOCFG": "my.cfg", "ZOO_LOG_DIR": "/l"}, []),
        ({}, ["--config", str(tmp_path)]),
    ):
        output = kzlib.run("bash", "-c", print_paths, "script", *args, "status", env=env, check=0).stdout.split()
        command = kzlib.run(server, *args, "print-cmd", env=env)
        assert f"Using config: {output[0]}\n" in command.stderr and f'> "{output[1]}/zookeeper-' in command.stdout
    (home / "zookeeper/conf/zookeeper-env.sh").unlink()


def test_edits_to_zk_env_and_java_env_take_effect(home, tmp_path):
    """Covers the log directory in bin/zkEnv.sh, and the client flags in conf/java.env for zkCli.sh and zkServer.sh
    status."""
    zk = tmp_path / "zookeeper"
    shutil.copytree(home / "zookeeper", zk, symlinks=True)
    script = zk / "bin/zkEnv.sh"
    script.write_text(script.read_text().replace("$ZOOKEEPER_PREFIX/logs", "/var/log/mine"))
    assert '> "/var/log/mine/zookeeper-' in kzlib.run(zk / "bin/zkServer.sh", "print-cmd").stdout
    (zk / "conf/java.env").write_text(
        'CLIENT_JVMFLAGS="-Dzookeeper.client.secure=true -Dzookeeper.ssl.trustStore.location=/no/store.jks"\n'
    )
    (zk / "conf/zoo.cfg").write_text(f"dataDir={tmp_path}/data\nsecureClientPort=1\n")
    for command in (["zkCli.sh", "-server", "127.0.0.1:1", "ls", "/"], ["zkServer.sh", "status"]):
        assert "/no/store.jks" in kzlib.run(zk / "bin" / command[0], *command[1:], check=1).stderr
    # If zkEnv.sh fails, as Apache's does without Java, the other environment files still apply.
    script.write_text("echo no java >&2; exit 1\n")
    (zk / "conf/zookeeper-env.sh").write_text("ZOO_LOG_DIR=/var/log/other\n")
    p = kzlib.run(zk / "bin/zkServer.sh", "print-cmd")
    assert '> "/var/log/other/zookeeper-' in p.stdout and "no java" not in p.stderr


def test_edited_configuration_is_kept(kz, home):
    path = home / "kafka/config/server.properties"
    path.write_text("broker.id=42\n")
    kzlib.run(kzlib.REPO / "scripts/install.sh", kz, "", home, home / "kafka", home / "zookeeper", check=0)
    assert path.read_text() == "broker.id=42\n"


@pytest.mark.slow
def test_apache_scripts_are_moved_aside_and_restored(kz, tmp_path):
    """Installs into existing Apache Kafka and ZooKeeper home directories, then uninstalls. No Apache file may be
    lost."""
    kafka, zookeeper = tmp_path / "opt/kafka", tmp_path / "opt/zookeeper"
    for path in (
        kafka / "bin/kafka-topics.sh",
        kafka / "bin/connect-standalone.sh",
        kafka / "bin/kafka-run-class.sh",
        kafka / "config/server.properties",
        kafka / "libs/kafka_2.13-3.9.1.jar",
        kafka / "logs/server.log",
        zookeeper / "bin/zkServer.sh",
        zookeeper / "bin/zkEnv.sh",
        zookeeper / "conf/zoo_sample.cfg",
    ):
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"Apache's {path.name}")
        path.chmod(0o755)
    (kafka / "bin/kafka-server-stop.sh").symlink_to("elsewhere.sh")
    (kafka / "bin/kafka-run-class.sh").write_text('#!/bin/sh\necho "java $*"\n')

    def tree():
        return {
            p: os.readlink(p) if p.is_symlink() else p.read_text()
            for p in tmp_path.rglob("*")
            if p.is_symlink() or p.is_file()
        }

    before = tree()
    where = ["", tmp_path / "usr", kafka, zookeeper]
    install = kzlib.REPO / "scripts/install.sh"
    first = kzlib.run(install, kz, *where, check=0).stdout
    assert sorted(l.split("/")[-1] for l in first.splitlines() if l.startswith("moved aside")) == [
        "kafka-run-class.sh.before-kz",
        "kafka-server-stop.sh.before-kz",
        "kafka-topics.sh.before-kz",
        "zkServer.sh.before-kz",
    ], first
    assert "make uninstall" in first and not (kafka / "libs/README-kz.txt").exists()
    assert "Created" not in kzlib.run(kafka / "bin/kafka-topics.sh", "--version", check=0).stdout
    assert (kafka / "bin/connect-standalone.sh").read_text() == "Apache's connect-standalone.sh"
    # Kafka Connect keeps working: kz delegates Java classes that it does not implement to Apache's script.
    connect = "org.apache.kafka.connect.cli.ConnectStandalone"
    assert (
        kzlib.run(kafka / "bin/kafka-run-class.sh", "-name", "c", connect, "x", check=0).stdout
        == f"java -name c {connect} x\n"
    )
    # a second install must not replace the saved script with kz's
    assert "moved aside: " not in kzlib.run(install, kz, *where, check=0).stdout
    assert (kafka / "bin/kafka-topics.sh.before-kz").read_text() == "Apache's kafka-topics.sh"
    kzlib.run(install, "--remove", *where, check=0)
    assert tree() == before


@pytest.mark.slow
def test_no_script_is_lost_if_apache_is_upgraded_over_kz(kz, tmp_path):
    where = ["", tmp_path, tmp_path / "kafka", tmp_path / "zookeeper"]
    script = tmp_path / "kafka/bin/kafka-topics.sh"
    script.parent.mkdir(parents=True)
    for release, step in ("2.7", kz), ("3.4", kz), ("3.9", "--remove"):
        script.unlink(missing_ok=True)
        script.write_text(release)
        output = kzlib.run(kzlib.REPO / "scripts/install.sh", step, *where, check=0).stdout
    assert f"kept: {script}.before-kz" in output
    assert {p.name: p.read_text() for p in script.parent.iterdir()} == {
        "kafka-topics.sh": "3.9",
        "kafka-topics.sh.before-kz": "3.4",
        "kafka-topics.sh.before-kz.~1~": "2.7",
    }


@pytest.mark.slow
def test_uninstall_keeps_edited_files(kz, tmp_path):
    where = ["", tmp_path, tmp_path / "kafka", tmp_path / "zookeeper"]
    install = kzlib.REPO / "scripts/install.sh"
    kzlib.run(install, kz, *where, check=0)
    edited = tmp_path / "kafka/config/server.properties"
    edited.write_text("broker.id=42\n")
    assert f"kept: {edited}" in kzlib.run(install, "--remove", *where, check=0).stdout
    assert [p for p in tmp_path.rglob("*") if not p.is_dir()] == [edited]


@pytest.fixture
def isolated():
    processes = hosts.Processes()
    yield processes
    processes.close()


def test_the_stop_script_spares_a_program_with_a_similar_class(kz):
    script = """
        (exec -a "$PROGRAM" sleep 600) &
        until pgrep -f '^java com' > /dev/null; do :; done
        "$0" kafka-server-stop
        kill -VTALRM $!; wait $!; echo $?
    """
    env = {"PROGRAM": "java com.example.kafka.KafkaApplication"}
    done = kzlib.run(*namespaces.unshare("-p", "--mount-proc", "--kill-child"), "bash", "-c", script, kz, env=env)
    assert done.stdout.splitlines() == ["No kafka server to stop", "154"]


@pytest.mark.root
def test_the_stop_script_succeeds_while_it_can_signal_a_broker(kz):
    # Without CAP_KILL, root cannot signal the process of another user.
    script = """
        setpriv --reuid 1234 bash -c 'exec -a "$0" sleep 600' "$BROKER" &
        (exec -a "$BROKER" sleep 600) &
        until [ "$(pgrep -cf '^java kafka')" = 2 ]; do :; done
        for _ in 1 2; do setpriv --bounding-set -kill --inh-caps -kill "$0" kafka-server-stop; echo $?; wait $!; done
    """
    namespace = namespaces.unshare("-p", "--mount-proc", "--kill-child")
    done = kzlib.run(*namespace, "bash", "-c", script, kz, env={"BROKER": "java kafka.Kafka"})
    assert done.stdout.split() == ["0", "1"] and "not permitted" in done.stderr


@pytest.mark.parametrize(
    "command, signal, statuses",  # of the command and of the server, which gets SIGVTALRM (154) if it is still there
    [
        ("kafka-server-stop", "KILL", "0 137"),
        ("kafka-server-stop", "9", "0 137"),
        ("zookeeper-server-stop", "sigusr1", "0 138"),
        ("zookeeper-server-stop", "KIL", "1 154"),
        ("kafka-server-stop --node-id=1", "", "1 154"),
    ],
)
def test_the_stop_scripts_send_only_the_requested_signal(kz, command, signal, statuses):
    script = f"""
        (exec -a "$SERVER" sleep 600) &
        until pgrep -f '^java kafka' > /dev/null; do :; done
        "$0" {command}; echo $?
        kill -VTALRM $!; wait $!; echo $?
    """
    env = {"SERVER": "java kafka.Kafka QuorumPeerMain", "SIGNAL": signal}
    done = kzlib.run(*namespaces.unshare("-p", "--mount-proc", "--kill-child"), "bash", "-c", script, kz, env=env)
    assert done.stdout.split() == statuses.split()


def test_the_stop_scripts_spare_a_process_that_only_mentions_their_command(kz, tmp_path):
    (tmp_path / "zoo.cfg").write_text(f"dataDir={tmp_path}\nclientPort=2181\nadmin.enableServer=false\n")
    (tmp_path / "java.env").write_text(f"ZOO_LOG_DIR='{tmp_path}'\n")
    # Without an environment, the server has no room for its process title.
    script = """
        ip link set lo up
        env -i "$0" zk-server --config "$1" start > /dev/null
        sleep 600 | "$0" zk-cli -server localhost/zk-server/kafka-server-start > "$1/shell" &
        until grep -q SyncConnected "$1/shell"; do :; done
        "$0" kafka-server-stop; echo $?
        "$0" zookeeper-server-stop; echo $?
        until "$0" zk-server status "$1/zoo.cfg" | grep -q 'not running'; do :; done
        pgrep -cf 'zk-cli -server [l]ocalhost/zk-server/kafka-server-start$'
    """
    namespace = namespaces.unshare("-n", "-p", "--mount-proc", "--kill-child")
    done = kzlib.run(*namespace, "bash", "-c", script, kz, tmp_path)
    assert done.stdout.splitlines() == ["No kafka server to stop", "1", "0", "1"]


def test_daemons_start_and_stop(home, tmp_path, isolated):
    """Runs zkServer.sh and kafka-server-start.sh -daemon as the deployment scenarios do. Checks status, stop and the
    file locations."""
    zk_port, port = kzlib.free_port(), kzlib.free_port()
    zk_home, kafka_home = tmp_path / "zk", tmp_path / "kafka"
    shutil.copytree(home / "zookeeper", zk_home, symlinks=True)
    shutil.copytree(home / "kafka", kafka_home, symlinks=True)
    (zk_home / "conf/zoo.cfg").write_text(
        f"tickTime=2000\ndataDir={zk_home}/data\nclientPort={zk_port}\nadmin.enableServer=false\n"
    )
    (kafka_home / "config/server.properties").write_text(
        f"broker.id=7\nlisteners=PLAINTEXT://127.0.0.1:{port}\nlog.dirs={kafka_home}/data\n"
        f"zookeeper.connect=127.0.0.1:{zk_port}\n"
        "offsets.topic.replication.factor=1\n"
    )
    zk_server = zk_home / "bin/zkServer.sh"
    started = isolated.run(zk_server, "start", check=0)
    try:
        assert started.stdout.rstrip().endswith("STARTED") and "Using config:" in started.stderr
        status = kzlib.wait_for("status", lambda: (s := isolated.run(zk_server, "status")).returncode == 0 and s)
        assert status.stdout.splitlines()[-1] == "Mode: standalone"
        again = isolated.run(zk_server, "start")
        assert "already running as process" in again.stdout
        isolated.run(
            kafka_home / "bin/kafka-server-start.sh", "-daemon", kafka_home / "config/server.properties", check=0
        )
        kzlib.wait_for("the broker", lambda: kzlib.can_connect(port))
        tool = kafka_home / "bin/kafka-topics.sh"
        kzlib.wait_for(
            "create",
            lambda: (
                kzlib.run(tool, "--bootstrap-server", f"127.0.0.1:{port}", "--create", "--topic", "x").returncode == 0
            ),
        )
        # the patterns that Apache's stop scripts search for
        for words, where in ((r"' kafka\.Kafka '", kafka_home), ("-i QuorumPeerMain", zk_home)):
            found = kzlib.run("sh", "-c", f"ps axww | grep java | grep {words} | grep -v grep").stdout
            assert str(where) in found, found
        # Other scripts rely on the order of Java's command line.
        for pattern in f"kafka.Kafka {kafka_home}/.*server.properties$", f"QuorumPeerMain {zk_home}/.*zoo.cfg$":
            assert len(kzlib.processes(f"java.*{pattern}")) == 1
        assert (kafka_home / "logs/kafkaServer.out").exists() or (kafka_home / "logs/server.log").exists()
        isolated.run(kafka_home / "bin/kafka-server-stop.sh", check=0)
        kzlib.wait_for("clean stop", lambda: (kafka_home / "data/.kafka_cleanshutdown").exists())
        kzlib.wait_for(
            "the broker to exit",
            lambda: (
                isolated.run(kafka_home / "bin/kafka-server-stop.sh").returncode == 1
                or not kzlib.processes(str(kafka_home))
            ),
        )
    finally:
        kzlib.kill_processes(str(kafka_home))
        stopped = isolated.run(zk_server, "stop")
    assert stopped.stdout.rstrip().endswith("STOPPED")
    assert isolated.run(zk_server, "status").returncode == 1


@pytest.mark.slow
def test_daemon_start_reports_why_the_broker_is_not_ready(home, tmp_path, isolated):
    """The command reports what the broker is waiting for. After a failure it prints only the cause, not the log of the
    running broker."""
    shutil.copytree(home / "kafka", tmp_path / "kafka", symlinks=True)
    start, zk_port = tmp_path / "kafka/bin/kafka-server-start.sh", kzlib.free_port()
    (tmp_path / "server.properties").write_text(
        f"broker.id=7\nlisteners=PLAINTEXT://127.0.0.1:{kzlib.free_port()}\nlog.dirs={tmp_path}/data\n"
        f"zookeeper.connect=127.0.0.1:{zk_port}\n"
        "zookeeper.connection.timeout.ms=600000\n"
    )
    try:
        waiting = isolated.run(start, "-daemon", tmp_path / "server.properties", check=0)
        assert (
            f"it is waiting for ZooKeeper at 127.0.0.1:{zk_port}\n" in waiting.stderr
            and "kafkaServer.out" in waiting.stderr
        ), waiting.stderr
        assert "Connecting to zookeeper" in (tmp_path / "kafka/logs/kafkaServer.out").read_text()
        missing = isolated.run(start, "-daemon", tmp_path / "nowhere.properties", check=1).stderr
        assert "nowhere.properties: not found" in missing and "Connecting to zookeeper" not in missing, missing
    finally:
        kzlib.kill_processes(str(tmp_path))


def test_failed_daemon_start_shows_complete_log_lines(home, tmp_path, isolated, dev):
    shutil.copytree(home / "kafka", tmp_path / "kafka", symlinks=True)
    (tmp_path / "server.properties").write_text(
        f"broker.id=0\nlisteners=PLAINTEXT://127.0.0.1:{kzlib.free_port()}\nlog.dirs={tmp_path}/data\n"
        f"zookeeper.connect={dev.zookeeper}\n" + "".join(f"no.such.key.{i}=1\n" for i in range(20))
    )
    output = isolated.run(
        tmp_path / "kafka/bin/kafka-server-start.sh", "-daemon", tmp_path / "server.properties", check=1
    ).stderr
    _, *shown = (line for line in output.splitlines() if not line.startswith("hint: "))
    written = (tmp_path / "kafka/logs/kafkaServer.out").read_text().splitlines()
    assert "Broker id 0 is taken" in output
    assert len(shown) < len(written) and shown == written[-len(shown) :]
