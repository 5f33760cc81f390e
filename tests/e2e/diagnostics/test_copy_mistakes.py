"""Mistakes that come from copying a tutorial. Each gets its cause and a remedy on standard error, under kz's names and
Apache's. What Apache accepts still works, valid non-ASCII text is no mistake, and no hint contains a secret."""

import os
import shlex
import time

import pytest

import kzlib
from kzlib.system import namespaces

SECRET = "hunter2"


@pytest.fixture
def shell(kz, tmp_path):
    """Runs a command line whose first word is kz or one of Apache's script names."""

    def run(line, check=None):
        name, *args = shlex.split(line)
        if not (tmp_path / name).exists():
            (tmp_path / name).symlink_to(kz)
        logs = str(tmp_path / "logs")
        p = kzlib.run(tmp_path / name, *args, cwd=tmp_path, env={"LOG_DIR": logs, "ZOO_LOG_DIR": logs}, check=check)
        assert SECRET not in p.stdout + p.stderr
        return p

    return run


@pytest.fixture(scope="module")
def chrooted(kz, tmp_path_factory):
    """A cluster of one broker under /kafka. Yields the address of ZooKeeper and of the broker."""
    directory, zk_port, port = tmp_path_factory.mktemp("chrooted"), kzlib.free_port(), kzlib.free_port()
    (directory / "zoo.cfg").write_text(f"dataDir={directory}/zk\nclientPort={zk_port}\nadmin.enableServer=false\n")
    (directory / "server.properties").write_text(
        f"log.dirs={directory}/data\nlisteners=PLAINTEXT://127.0.0.1:{port}\nzookeeper.connect=127.0.0.1:{zk_port}/kafka"
    )
    zookeeper = kzlib.Process([kz, "zookeeper-server-start", directory / "zoo.cfg"], directory / "zk.out")
    broker = kzlib.Process([kz, "kafka-server-start", directory / "server.properties"], directory / "broker.out")
    try:
        kzlib.wait_for("the broker", lambda: broker.assert_alive() or "started (kafka" in broker.output())
        yield f"127.0.0.1:{zk_port}", f"127.0.0.1:{port}"
    finally:
        broker.stop()
        zookeeper.stop()


@pytest.mark.parametrize(
    "line, advice",
    [
        ("kafka-topics.sh –list", "argument 1, character 1 is an en dash (U+2013); replace it with an ASCII '-'"),
        ("kz topics —list", "em dash (U+2014); replace it with an ASCII '-', and write --list"),
        ("kafka-topics.sh --list --bootstrap-server h：9092", "argument 3, character 2 is a full-width character"),
        ("kafka-topics.sh '--list\u00a0--bootstrap-server' h:1", "character 7 is a no-break space"),
        ("kafka-topics.sh '--list\r'", "Windows line ending"),
        ("kafka-topics.sh --create ' --topic' t", "only as the last character of a line"),
        ("kafka-topics.sh --bootstrap-server --list", "--list is read as the value of --bootstrap-server"),
        ("kafka-topics.sh --bootstrap-server a:1, b:1", "remove the space after the comma"),
        ("kafka-topics.sh --bootstrap-server h:1 list", "did you mean --list?"),
        ("kafka-topics.sh --broker-list h:1 --list", "did you mean --bootstrap-server?"),
        ("kafka-console-consumer.sh --new-consumer", "leave it out"),
        ("kafka-console-producer.sh --bootstrap-server h:1", 'Missing required argument "[topic]"; `kz help'),
        ("kafka-producer-perf-test.sh –topic t", "en dash"),
        ("kafka-server-start.sh server.properties -daemon", "-daemon comes before it"),
        ("kz –version", "en dash"),
        ("kafka-server-start.sh config/server.properties", "the path is relative to /"),
        ("kafka-run-class.sh kafka.tools.ConsumerOffsetChecker", "use `kafka-consumer-groups.sh"),
        ("zkServer.sh strat", "did you mean start?"),
    ],
)
def test_command_lines(shell, line, advice):
    assert any(advice in text for text in shell(line).stderr.splitlines()[-6:])  # not above a table of options


def test_apache_names_keep_their_output_and_get_the_hint(shell, chrooted):
    zookeeper, broker = chrooted
    p = shell(f"kafka-topics.sh --bootstrap-server {broker} --list –exclude-internal", check=0)
    assert "en dash" in p.stderr and "hint" not in p.stdout
    for address in f"--bootstrap-server {broker}", f"--zookeeper {zookeeper}/kafka":
        p = shell(f"kafka-topics.sh {address} --create --topic t --partitions 1 --replication-factor 3", check=1)
        assert p.stdout.startswith("Error while executing topic command") and "or start more brokers" in p.stderr


def test_valid_text_causes_no_hint(shell, chrooted, tmp_path):
    zookeeper, broker = chrooted
    (tmp_path / "配置（新）").write_text(f"# “注释” – ：\nssl.key.password=“{SECRET}–：\nclient.id=客户端：一\n")
    listed = shell(
        f"kafka-topics.sh --bootstrap-server {broker} --list --command-config {tmp_path}/配置（新）", check=0
    )
    assert listed.stderr.count("hint: ") == listed.stderr.count("is read as ISO-8859-1") == 2
    for line in (
        f"kafka-configs.sh --zookeeper {zookeeper}/kafka --alter --user a --add-config SCRAM-SHA-256=[password=a–b]",
        f"kafka-console-producer.sh --bootstrap-server {broker} --topic t --property key.separator=，",
        f"zkCli.sh -server {zookeeper} create /数据（一） –“数据”：",
    ):
        assert "hint" not in shell(line, check=0).stderr


def test_a_specific_hint_is_the_only_one(shell, chrooted):
    for line in (
        f"kafka-topics.sh --bootstrap-server {chrooted[1]} --create --topic “t”",
        "kafka-server-start.sh –daemon f",
    ):
        assert shell(line, check=1).stderr.count("hint: ") == 1


def test_users_can_be_added_before_the_first_broker(kz, shell, tmp_path):
    port = kzlib.free_port()
    write_zoo_cfg(tmp_path, f"clientPort={port}")
    zookeeper = kzlib.Process([kz, "zookeeper-server-start", tmp_path / "zoo.cfg"], tmp_path / "zk.out")
    try:
        kzlib.wait_for("ZooKeeper", lambda: "Serving clients" in zookeeper.output())
        line = f"kafka-configs.sh --zookeeper 127.0.0.1:{port} --alter --user a --add-config SCRAM-SHA-256=[password=a]"
        assert "hint" not in shell(line, check=0).stderr
    finally:
        zookeeper.stop()


def test_topic_names_in_the_console_clients(kz, shell, chrooted, tmp_path):
    p = kzlib.run(kz, "console-producer", "--bootstrap-server", chrooted[1], "--topic", "测试", input="a\n")
    assert "hint: choose another name" in p.stderr
    consume = f"kafka-console-consumer.sh --bootstrap-server {chrooted[1]} --topic frist --partition 0"
    first = kzlib.Process([kz, *consume.split()], tmp_path / "consumer.log")
    kzlib.wait_for("the hint", lambda: "is new" in first.output())
    # The hint comes while the broker is still creating the topic.
    kzlib.wait_for("the topic", lambda: "frist" in shell(f"kz topics --bootstrap-server {chrooted[1]} --list").stdout)
    assert "is new" not in shell(f"{consume} --timeout-ms 500").stderr
    assert first.output().count("Topic frist is new and empty") == 1


def test_curly_quotes_in_a_jaas_file_that_parses(shell, tmp_path, monkeypatch):
    monkeypatch.setenv("KAFKA_OPTS", f"-Djava.security.auth.login.config={tmp_path}/jaas")
    monkeypatch.setenv("SERVER_JVMFLAGS", os.environ["KAFKA_OPTS"])
    write_zoo_cfg(tmp_path, f"clientPort={kzlib.free_port()}")
    module = "org.apache.zookeeper.server.auth.DigestLoginModule required"
    for value, hints in (f"“{SECRET}”", 1), (f'"“{SECRET}”"', 0):
        (tmp_path / "jaas").write_text(f"/* 用户： */\nServer {{ {module}\nuser_a={value}; }};")
        tool = shell("kz topics --zookeeper localhost:1 --list --timeout 1ms")
        start = shell("zkServer.sh start ./zoo.cfg")
        shell("zkServer.sh stop ./zoo.cfg")
        for p in tool, start:
            assert p.stderr.count("jaas: in line") == p.stderr.count("3, character 8 is a curly quote") == hints


def test_sasl_listener_without_a_jaas_file(shell, tmp_path):
    (tmp_path / "s").write_text(
        "zookeeper.connect=localhost:1\nlog.dirs=data\nlisteners=SASL_PLAINTEXT://127.0.0.1:0\n"
        "security.inter.broker.protocol=SASL_PLAINTEXT\nsasl.enabled.mechanisms=PLAIN\n"
        "sasl.mechanism.inter.broker.protocol=PLAIN\n"
    )
    assert "no JAAS file is loaded, so export KAFKA_OPTS=" in shell("kafka-server-start.sh s", check=1).stderr


def test_zookeeper_cannot_write_its_output(shell, tmp_path):
    write_zoo_cfg(tmp_path, "clientPort=1")
    (tmp_path / "logs").touch()  # also stops root
    assert "set ZOO_LOG_DIR" in shell("zkServer.sh start ./zoo.cfg", check=1).stderr


def test_failing_elections_slow_down(kz, tmp_path):
    """Each quorum port is the server's client port, which accepts a follower's connection and closes it."""
    ports = {n: kzlib.free_port() for n in (1, 2)}
    lines = [f"server.{n}=127.0.0.1:{port}:{kzlib.free_port()}" for n, port in ports.items()]
    servers = []
    try:
        for n, port in ports.items():
            write_zoo_cfg(tmp_path, f"clientPort={port}", *lines, name=f"z{n}")
            (tmp_path / f"z{n}/myid").write_text(f"{n}\n")
            servers.append(kzlib.Process([kz, "zookeeper-server-start", tmp_path / f"z{n}.cfg"], tmp_path / f"{n}.out"))
        began = time.monotonic()
        kzlib.wait_for("12 elections", lambda: servers[0].output().count("Leaving the role") >= 12)
        assert servers[0].output().count("Leaving the role") <= 6 + (time.monotonic() - began + 0.2) / 0.2
    finally:
        for server in servers:
            server.stop()


def test_client_properties(shell, chrooted, tmp_path):
    (tmp_path / "client.properties").write_text(
        f"\ufeffclient.id=a\nssl.key.password＝{SECRET}\nsasl.jaas.config=M required password=“{SECRET}”;\n"
    )
    tool = shell(f"kafka-topics.sh --bootstrap-server {chrooted[1]} --list --command-config client.properties", check=0)
    for text in tool.stderr, shell("kz doctor client.properties").stdout:
        assert ":1: " not in text
        assert ":2: this line is ignored, because character 17" in text and "character 21 is a curly quote" in text


def test_chroot_in_tools(shell, chrooted):
    zookeeper, _ = chrooted
    for connect in zookeeper, f"{zookeeper}/kafak":
        assert f"a cluster at {zookeeper}/kafka;" in shell(f"kafka-topics.sh --zookeeper {connect} --list").stderr
    p = shell(f"kafka-configs.sh --zookeeper {zookeeper} --alter --user a --add-config producer_byte_rate=1", check=0)
    assert f"a cluster at {zookeeper}/kafka;" in p.stderr
    p = shell(f"kz topics --zookeeper {zookeeper}/kafka,b:2181/kafka --list")
    assert f"write {zookeeper},b:2181/kafka," in p.stderr
    assert "write /kafka/brokers/ids" in shell(f"zookeeper-shell.sh {zookeeper} ls /brokers/ids", check=1).stderr


def test_zookeeper_shell(shell, chrooted):
    for command, advice in ("create /x/y z", "the parent /x"), ("delete /kafka", "deleteall"), ("ls –R /", "en dash"):
        assert advice in shell(f"zkCli.sh -server {chrooted[0]} {command}", check=1).stderr
    assert "did you mean stat?" in (p := shell(f"kz zk-cli -server {chrooted[0]} stats /")).stderr
    assert "getAcl" not in p.stderr and "getAcl" in shell(f"zkCli.sh -server {chrooted[0]} stats /").stderr


def test_jaas_file_and_jvm_options(kz, tmp_path):
    (tmp_path / "jaas").write_text(f'Client {{\nM required password="{SECRET}，"；\n}};')
    for options, advice in (
        (f"-Djava.security.auth.login.config={tmp_path}/jaas", "line 2, character 31"),
        ("“-Da”", "curly"),
    ):
        p = kzlib.run(
            kz, "topics", "--zookeeper", "localhost:1", "--list", "--timeout", "1ms", env={"KAFKA_OPTS": options}
        )
        assert advice in p.stderr and SECRET not in p.stderr


@pytest.mark.slow
def test_broker_port_as_zookeeper(shell, chrooted, tmp_path):
    broker = chrooted[1]
    cause = f"{broker} is a Kafka broker, not ZooKeeper"
    assert cause in shell(f"kz topics --zookeeper {broker} --list --timeout 1500ms", check=1).stderr
    (tmp_path / "s").write_text(f"zookeeper.connect={broker}\nzookeeper.connection.timeout.ms=2000\nlog.dirs=data\n")
    assert "`kz doctor s` tests that address" in shell("kafka-server-start.sh -daemon s").stderr
    assert "a Kafka broker is listening" in shell("kz doctor s", check=1).stdout


def test_broker_starts_with_hints(shell, chrooted, tmp_path, monkeypatch):
    monkeypatch.setenv("EXTRA_ARGS", "-name kafkaServer -loggc")
    zookeeper, _ = chrooted
    (tmp_path / "server.properties").write_text(
        f"\ufeffbroker.id=1\nlog.dirs=~/data\nlisteners=PLAINTEXT://127.0.0.1:0\nssl.key.password＝{SECRET}\n"
        f"zookeeper.connect={zookeeper}/a,b:2181/a\nlog.retention.hour=1\n"
    )
    advice = [":2: in the value of log.dirs, ~ is not", f"write {zookeeper},b:2181/a", "hours?"]
    findings = shell("kz doctor server.properties").stdout
    start = shell(f"kafka-server-start.sh -daemon {tmp_path}/server.properties", check=0)
    for pid in kzlib.run("pgrep", "-f", f"{tmp_path}/server.properties").stdout.split():
        os.kill(int(pid), 15)
    assert [a for a in advice if a not in findings or a not in start.stderr] == []
    assert f"set zookeeper.connect={zookeeper}/kafka" in findings and "another" not in start.stderr
    assert SECRET not in (tmp_path / "logs/server.log").read_text()


def test_files_of_the_other_server(shell, tmp_path):
    (tmp_path / "a").write_text("broker.id=0\nzookeeper.connect=localhost:2181\n")
    (tmp_path / "b").write_text("dataDir=data\nclientPort=2181\n")
    assert "a configures a Kafka broker" in shell("zookeeper-server-start.sh a", check=2).stderr
    assert "this file configures ZooKeeper" in shell("kafka-server-start.sh b", check=1).stderr


def write_zoo_cfg(tmp_path, *lines, name="zoo"):
    (tmp_path / name).mkdir()
    (tmp_path / name / "myid").write_text("1\n")
    common = [f"dataDir={tmp_path / name}", "initLimit=5", "syncLimit=2", "admin.enableServer=false"]
    (tmp_path / f"{name}.cfg").write_text("\n".join([*common, *lines]))


def test_zookeeper_starts_with_hints(shell, tmp_path):
    port, election = kzlib.free_port(), kzlib.free_port()
    servers = [f"server.{n}=127.0.0.{host}:{port}:{election}" for n, host in [(1, 1), (2, 2), (2, 3)]]
    write_zoo_cfg(tmp_path, f"clientPort={port}", "ticktime=2000", f"ssl.keyStore.password＝{SECRET}", *servers)
    write_zoo_cfg(tmp_path, f"clientPort={kzlib.free_port()}", *servers, name="twin")
    findings = shell("kz doctor --offline zoo.cfg", check=1).stdout
    try:
        start = shell("zkServer.sh start ./zoo.cfg", check=0)
        assert "if another server has the same myid" in shell("zkServer.sh start ./twin.cfg").stderr
    finally:
        shell("zkServer.sh stop ./zoo.cfg")
        shell("zkServer.sh stop ./twin.cfg")
    assert start.stdout == "Starting zookeeper ... STARTED\n"
    advice = [f"port {port} is both", "did you mean tickTime?", "U+FF1D", "server.2 replaces line 9"]
    assert [a for a in advice if a not in findings or a not in start.stderr] == []


def test_own_name_on_loopback(kz, tmp_path):
    (tmp_path / "hosts").write_text("127.0.1.1 zk1\n192.0.2.2 zk2\n")
    write_zoo_cfg(tmp_path, "clientPort=2181", "server.1=zk1:2888:3888", "server.2=zk2:2888:3888", "server.3=zk3:1:2")
    script = f"ip link set lo up; mount --bind hosts /etc/hosts; {shlex.quote(kz)} zk-server start ./zoo.cfg"
    command = namespaces.unshare("-nmpf", "sh", "-c", script)
    p = kzlib.run(*command, cwd=tmp_path, env={"ZOO_LOG_DIR": str(tmp_path)}, check=0)
    assert "zk1 resolves to 127.0.1.1" in p.stderr and "zk3:2: Unknown host" in p.stderr
