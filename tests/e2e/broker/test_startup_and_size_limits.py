"""What a new user tries first: container environment variables, large messages, many partitions, a port or directory in
use, --zookeeper, Ctrl-C, and a broker restart while the console tools run."""

import fcntl
import json
import os
import re
import shlex
import signal
import socket
import struct
import subprocess
import termios

import confluent_kafka
import confluent_kafka.admin
import pytest

import kzlib
from kzlib.system import namespaces


def broker_file(dev, directory, port, **more):
    """Writes a server.properties for a second broker on the ZooKeeper of `dev`, under its own chroot."""
    path = directory / "server.properties"
    keys = {
        "broker.id": 5,
        "listeners": f"PLAINTEXT://127.0.0.1:{port}",
        "log.dirs": directory / "data",
        "zookeeper.connect": f"{dev.zookeeper}/{directory.name}",
        "offsets.topic.replication.factor": 1,
        **more,
    }
    path.write_text("".join(f"{k}={v}\n" for k, v in keys.items()))
    return path


def metadata(address):
    p = kzlib.run(kzlib.require("kcat"), "-b", address, "-L", "-J", "-m", kzlib.LIMIT, check=0)
    return json.loads(p.stdout)


def test_container_variables_configure_a_broker(dev, tmp_path):
    port = kzlib.free_port()
    env = {
        "KAFKA_LISTENERS": f"PLAINTEXT://:{port}",
        "KAFKA_ADVERTISED_LISTENERS": f"PLAINTEXT://127.0.0.1:{port}",
        "KAFKA_BROKER_ID": "1",
        "KAFKA_ZOOKEEPER_CONNECT": f"{dev.zookeeper}/{tmp_path.name}",
        "KAFKA_LOG_DIRS": str(tmp_path / "data"),
        "KAFKA_CFG_NUM_PARTITIONS": "4",
        "KAFKA_MAP_USERNAME": "admin",
        "KAFKA_HEAP_OPTS": "-Xmx1G",
    }
    p = kzlib.Process([dev.kz, "kafka-server-start"], tmp_path / "log", env=env)
    try:
        kzlib.wait_for("the broker", lambda: kzlib.can_connect(port) and "started" in p.output())
        assert [(b["id"], b["name"]) for b in metadata(f"127.0.0.1:{port}")["brokers"]] == [(1, f"127.0.0.1:{port}")]
        kzlib.run(kzlib.require("kcat"), "-b", f"127.0.0.1:{port}", "-P", "-t", "auto", input="x\n", check=0)
        topic = next(t for t in metadata(f"127.0.0.1:{port}")["topics"] if t["topic"] == "auto")
        assert len(topic["partitions"]) == 4
        assert "broker.id, listeners" in p.output() and "map.username" not in p.output().lower()
    finally:
        p.stop()


@pytest.mark.parametrize("script", ["kafka-server-start.sh", "kafka-server-start", "kafka-storage.sh"])
def test_under_a_script_name_a_variable_must_not_contradict_the_file(dev, tmp_path, script):
    path = tmp_path / "server.properties"
    path.write_text("log.retention.hours=-1\nssl.key.password=hush1\n")
    (tmp_path / script).symlink_to(dev.kz)
    arguments = ("info", "--config", path) if "storage" in script else (path,)
    env = {"KAFKA_LOG_RETENTION_MS": "5000", "KAFKA_SSL_KEY_PASSWORD": "hush2"}
    p = kzlib.run(tmp_path / script, *arguments, env=env, check=1)
    assert f"KAFKA_LOG_RETENTION_MS=5000 contradicts log.retention.hours=-1 ({path}:1)" in p.stderr
    assert "KAFKA_SSL_KEY_PASSWORD contradicts" in p.stderr and "hush" not in p.stdout + p.stderr


def test_a_variable_that_agrees_with_the_file_or_adds_to_it_applies(dev, tmp_path):
    path = tmp_path / "server.properties"
    path.write_text(
        f"zookeeper.connect={dev.zookeeper}\nlog.retention.hours=${{env:KAFKA_LOG_RETENTION_HOURS}}\n"
        "config.providers=env\nconfig.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"
    )
    (tmp_path / "kafka-server-start.sh").symlink_to(dev.kz)
    env = {"KAFKA_LOG_RETENTION_HOURS": "24", "KAFKA_NUM_PARTITIONS": "many"}
    p = kzlib.run(tmp_path / "kafka-server-start.sh", path, env=env, check=1)
    assert "num.partitions=many" in p.stderr and "contradicts" not in p.stderr


def test_under_its_own_name_a_variable_overrides_the_file(dev, tmp_path):
    path = tmp_path / "server.properties"
    path.write_text(f"zookeeper.connect={dev.zookeeper}\nnum.partitions=2\n")
    p = kzlib.run(dev.kz, "kafka-server-start", path, env={"KAFKA_NUM_PARTITIONS": "many"}, check=1)
    assert "num.partitions=many" in p.stderr and "contradicts" not in p.stderr


def test_invalid_container_variable_is_reported(dev, tmp_path):
    path = broker_file(dev, tmp_path, kzlib.free_port())
    p = kzlib.run(dev.kz, "kafka-server-start", path, env={"KAFKA_NUM_PARTITIONS": "many"}, check=1)
    assert "num.partitions=many" in p.stderr and "environment" in p.stderr, p.stderr


def test_wildcard_listener_advertises_the_host_name(kz, tmp_path):
    dev = kzlib.Dev(kz, tmp_path, ["--host", "0.0.0.0"]).start()
    try:
        (broker,) = metadata(dev.bootstrap)["brokers"]
        assert re.fullmatch(rf"{re.escape(socket.gethostname())}(\..+)?:{dev.port}", broker["name"], re.IGNORECASE)
        assert f"-b localhost:{dev.port}" in dev.log()
    finally:
        dev.stop()


@pytest.mark.parametrize("names, advertised", [("k1.example.com k1", "k1.example.com"), ("localhost k1", "k1")])
def test_advertised_host_name_has_its_domain(kz, tmp_path, names, advertised):
    (tmp_path / "hosts").write_text(f"127.0.0.1 {names}\n127.0.0.1 localhost\n")
    script = """ip link set lo up; hostname k1; mount --bind hosts /etc/hosts
        "$0" dev --host 0.0.0.0 --data-dir data --no-ui > log 2>&1 &
        until kcat -b 127.0.0.1:9092 -L -J 2> /dev/null; do sleep 0.1; done"""
    command = namespaces.unshare("-nmupf", "--mount-proc", "--kill-child", "sh", "-ec", script, kz)
    brokers = json.loads(kzlib.run(*command, cwd=tmp_path, check=0).stdout)["brokers"]
    assert [b["name"] for b in brokers] == [f"{advertised}:9092"]


@pytest.mark.parametrize("size", [1048500, 1000000, 70000])
def test_messages_just_below_the_limit_are_accepted(dev, topic, size):
    dev.create_topic(topic)
    value = os.urandom(size)
    producer = confluent_kafka.Producer({"bootstrap.servers": dev.bootstrap, "message.max.bytes": 3000000})
    errors = []
    producer.produce(topic, value, on_delivery=lambda e, m: errors.append(e))
    assert producer.flush(kzlib.LIMIT) == 0 and errors == [None]
    consumer = confluent_kafka.Consumer(
        {
            "bootstrap.servers": dev.bootstrap,
            "group.id": topic,
            "auto.offset.reset": "earliest",
            "fetch.message.max.bytes": 1024,
        }
    )  # the first batch is returned even if it exceeds the fetch limit
    consumer.subscribe([topic])
    message = consumer.poll(kzlib.LIMIT)
    assert message is not None and message.error() is None and message.value() == value
    consumer.close()


def test_only_the_message_above_message_max_bytes_is_rejected(dev, topic):
    dev.create_topic(topic)
    producer = confluent_kafka.Producer(
        {"bootstrap.servers": dev.bootstrap, "message.max.bytes": 3000000, "linger.ms": 0}
    )
    results = []
    for value in (b"small", os.urandom(1100000), b"after"):
        producer.produce(topic, value, on_delivery=lambda e, m: results.append(e.name() if e else None))
        producer.flush(kzlib.LIMIT)
    assert results == [None, "MSG_SIZE_TOO_LARGE", None]


def test_console_producer_and_lines_above_max_request_size(dev, topic):
    dev.create_topic(topic)
    p = dev.tool("console-producer", "--topic", topic, input="a\n" + "x" * 2000000 + "\nb\n")
    assert p.returncode != 0
    assert (
        "RecordTooLargeException" in p.stderr and "larger than 1048576" in p.stderr and "max.request.size" in p.stderr
    ), p.stderr[:1000]
    got = dev.tool("console-consumer", "--topic", topic, "--from-beginning", "--max-messages", 2)
    assert got.stdout == "a\nb\n"
    # The client allows the record, but the broker rejects it.
    p = dev.tool(
        "console-producer",
        "--topic",
        topic,
        "--producer-property",
        "max.request.size=3000000",
        input="x" * 2000000 + "\n",
    )
    assert p.returncode != 0 and "RecordTooLargeException" in p.stderr, p.stderr[:1000]
    # A topic with a higher max.message.bytes accepts it, and the console consumer reads it.
    big = topic[:40] + "-big"
    dev.create_topic(big, 1, "--config", "max.message.bytes=5000000")
    dev.tool(
        "console-producer", "--topic", big, "--producer-property", "max.request.size=3000000",
        input="x" * 2000000 + "\n", check=0,
    )  # fmt: skip
    got = dev.tool("console-consumer", "--topic", big, "--from-beginning", "--max-messages", 1, check=0)
    assert got.stdout == "x" * 2000000 + "\n"


def test_batches_above_the_topic_limit_are_split(dev, topic):
    """Several batches are in flight at once. The split batches must be resent in sequence order."""
    dev.create_topic(topic, 1, "--config", "max.message.bytes=2000")
    lines = "".join(f"{i} {'x' * 50}\n" for i in range(2000))
    dev.tool("console-producer", "--topic", topic, input=lines, check=0)
    assert (
        dev.tool("console-consumer", "--topic", topic, "--from-beginning", "--max-messages", 2000, check=0).stdout
        == lines
    )


def test_a_topic_of_100_partitions(dev, topic):
    dev.create_topic(topic, 100)
    described = dev.tool("topics", "--describe", "--topic", topic, check=0).stdout
    assert f"Topic: {topic}\t" in described and "PartitionCount: 100" in described
    assert len(re.findall(r"\tPartition: \d+\tLeader: 0\t", described)) == 100
    lines = "".join(f"k{i}\tv{i}\n" for i in range(2000))
    dev.tool("console-producer", "--topic", topic, "--property", "parse.key=true", input=lines, check=0)
    got = dev.tool(
        "console-consumer", "--topic", topic, "--from-beginning", "--max-messages", 2000,
        "--property", "print.key=true", "--property", "print.partition=true", check=0,
    ).stdout.splitlines()  # fmt: skip
    assert sorted(l.split("\t", 1)[1] for l in got) == sorted(lines.splitlines())
    assert len({l.split("\t")[0] for l in got}) == 100


def test_more_partitions_than_the_soft_open_file_limit(kz, tmp_path, topic):
    limited = tmp_path / "kz"
    limited.write_text(f'#!/bin/sh\nulimit -Sn 200\nexec {shlex.quote(kz)} "$@"\n')
    limited.chmod(0o755)
    dev = kzlib.Dev(limited, tmp_path).start()
    try:
        dev.create_topic(topic, 100)
        assert dev.tool("topics", "--describe", "--topic", topic, check=0).stdout.count("Leader: 0") == 100
    finally:
        dev.stop()


def test_sighup_shuts_down_a_broker_unless_under_nohup(dev, tmp_path):
    command = [dev.kz, "kafka-server-start", broker_file(dev, tmp_path, kzlib.free_port())]

    def started(*argv):
        broker = kzlib.Process(argv, tmp_path / "log")
        kzlib.wait_for("the broker to start", lambda: "started (kafka.server.KafkaServer)" in broker.output())
        return broker

    broker = started(*command)
    assert broker.stop(signal.SIGHUP) == 129
    assert (
        "INFO Terminating process due to signal SIGHUP" in broker.output() and "shut down completed" in broker.output()
    )
    (tmp_path / "log").unlink()
    broker = started("nohup", *command)
    broker.kill(signal.SIGHUP)
    assert broker.stop() == 143  # SIGHUP was ignored, so the status is that of SIGTERM


@pytest.mark.parametrize("options", [[], ["--advertised-host", "[::1]"]])
def test_dev_prints_a_usable_ipv6_address(kz, tmp_path, options):
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        pytest.skip("this machine has no IPv6 loopback address")
    ports = ["--port", 0, "--zookeeper-port", 0, "--ui-port", 0]
    dev = kzlib.Process([kz, "dev", "--host", "::1", *options, *ports, "--data-dir", tmp_path / "d"], tmp_path / "log")
    try:
        kzlib.wait_for("kz dev to start", lambda: "Ctrl-C" in dev.output())
        kzlib.run(kz, "topics", "-b", re.search(r" -b '?([^\s']+)", dev.output())[1], "--list", check=0)
    finally:
        dev.stop()


def test_port_in_use(dev, tmp_path):
    p = kzlib.run(dev.kz, "kafka-server-start", broker_file(dev, tmp_path, dev.port), check=1)
    assert f"Socket server failed to bind to 127.0.0.1:{dev.port}: Address already in use." in p.stderr, p.stderr
    p = kzlib.run(dev.kz, "dev", "--data-dir", tmp_path / "other", "--port", dev.port, "--zookeeper-port", 0, check=1)
    assert len(p.stderr.splitlines()) == 1 and str(dev.port) in p.stderr, p.stderr


def test_nothing_is_written_to_a_directory_that_is_not_locked(dev, tmp_path):
    unmounted, mounted = tmp_path / "unmounted", tmp_path / "mounted"
    unmounted.mkdir()
    mounted.mkdir()
    (mounted / "owner").touch()
    argv = [dev.kz, "kafka-server-start", broker_file(dev, tmp_path, kzlib.free_port())]
    argv += ["--override", f"log.dirs={unmounted},{mounted}"]
    broker = kzlib.Process(argv, tmp_path / "log", env={"KZ_LOG_DIR_OWNER_FILE": "owner"})
    try:
        kzlib.wait_for("the broker", lambda: "started (kafka.server.KafkaServer)" in broker.output())
        assert not list(unmounted.iterdir())
    finally:
        broker.stop()


def test_started_twice_on_one_directory(dev, tmp_path):
    first = kzlib.Process(
        [dev.kz, "kafka-server-start", broker_file(dev, tmp_path, kzlib.free_port())], tmp_path / "log"
    )
    try:
        kzlib.wait_for("the first broker", lambda: "started (kafka.server.KafkaServer)" in first.output())
        second = kzlib.run(dev.kz, "kafka-server-start", tmp_path / "server.properties", check=1)
        assert (
            "Failed to acquire lock on file .lock in" in second.stderr
            and "A Kafka instance in another process" in second.stderr
        )
        # The same broker id with another directory is rejected too.
        other = tmp_path / "other"
        other.mkdir()
        path = broker_file(
            dev,
            other,
            kzlib.free_port(),
            **{
                "zookeeper.connect": f"{dev.zookeeper}/{tmp_path.name}",
                "zookeeper.session.timeout.ms": 2000,  # limits the wait for the other registration to expire
                "zookeeper.connection.timeout.ms": kzlib.LONG_TIMEOUT_MS,
            },
        )
        third = kzlib.run(dev.kz, "kafka-server-start", path, check=1)
        assert "5" in third.stderr and first.alive()
    finally:
        first.stop()


def test_broker_exits_after_the_zookeeper_connection_timeout(kz, tmp_path):
    path = tmp_path / "server.properties"
    port = kzlib.free_port()
    path.write_text(
        f"broker.id=1\nlisteners=PLAINTEXT://127.0.0.1:0\nlog.dirs={tmp_path}/d\nzookeeper.connect=127.0.0.1:{port}\n"
        "zookeeper.connection.timeout.ms=1000\n"
        "zookeeper.session.timeout.ms=3600000\n"  # the default of the connection timeout
    )
    p = kzlib.run(kz, "kafka-server-start", path, check=1)
    assert "Timed out waiting for connection while in state: CONNECTING; `kz doctor" in p.stderr
    assert f"127.0.0.1:{port}: connection refused; no server listens there" in p.stdout


def test_a_broker_that_waits_for_its_zookeeper_can_be_stopped(kz, tmp_path):
    path = tmp_path / "server.properties"
    path.write_text(
        f"listeners=PLAINTEXT://127.0.0.1:0\nlog.dirs={tmp_path}/d\nzookeeper.connect=127.0.0.1:{kzlib.free_port()}\n"
        "zookeeper.connection.timeout.ms=3600000\n"
    )
    broker = kzlib.Process([kz, "kafka-server-start", path], tmp_path / "log")
    kzlib.wait_for("the broker to start", lambda: "Connecting to zookeeper" in broker.output())
    assert broker.stop(signal.SIGINT) == 130


def test_topics_with_the_zookeeper_option(dev, topic):
    def topics(*args, check=0):
        return kzlib.run(dev.kz, "topics", "--zookeeper", dev.zookeeper, *args, check=check)

    assert (
        f"Created topic {topic}.\n"
        in topics(
            "--create", "--topic", topic, "--partitions", 2, "--replication-factor", 1,
            "--config", "retention.ms=1000000",
        ).stdout
    )  # fmt: skip
    kzlib.wait_for("leaders", lambda: topics("--describe", "--topic", topic).stdout.count("Leader: 0") == 2)
    assert topic in topics("--list").stdout.splitlines()
    described = topics("--describe", "--topic", topic).stdout
    assert "PartitionCount: 2" in described and "retention.ms=1000000" in described
    dev.tool("console-producer", "--topic", topic, input="x\n", check=0)
    topics("--alter", "--topic", topic, "--partitions", 3)
    kzlib.wait_for(
        "3 partitions", lambda: dev.tool("topics", "--describe", "--topic", topic).stdout.count("Leader: 0") == 3
    )
    topics("--alter", "--topic", topic, "--config", "retention.ms=2000000")
    kzlib.wait_for(
        "the configuration", lambda: "retention.ms=2000000" in dev.tool("topics", "--describe", "--topic", topic).stdout
    )
    topics("--alter", "--topic", topic, "--delete-config", "retention.ms")
    kzlib.wait_for(
        "no configuration", lambda: "retention.ms" not in dev.tool("topics", "--describe", "--topic", topic).stdout
    )
    again = topics("--create", "--topic", topic, "--partitions", 2, "--replication-factor", 1, check=1)
    assert f"Topic '{topic}' already exists." in again.stderr
    assert "marked for deletion" in topics("--delete", "--topic", topic).stdout
    kzlib.wait_for("deletion", lambda: topic not in topics("--list").stdout.splitlines())
    missing = topics("--describe", "--topic", topic, check=1)
    assert f"Topic '{topic}' does not exist as expected" in missing.stderr


class ConsoleTool:
    """A console tool with pipes, to be interrupted."""

    def __init__(self, dev, name, *args):
        self.p = subprocess.Popen(
            [dev.kz, name, "--bootstrap-server", dev.bootstrap, *[str(a) for a in args]],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )
        os.set_blocking(self.p.stdout.fileno(), False)
        self.seen = b""

    def type(self, text):
        self.p.stdin.write(text.encode())
        self.p.stdin.flush()

    def wait_seen(self, text):
        def look():
            self.seen += self.p.stdout.read() or b""
            return text.encode() in self.seen

        kzlib.wait_for(f"{text!r} on standard output", look)

    def end(self, sig):
        self.p.send_signal(sig)
        self.p.wait(kzlib.LIMIT)
        os.set_blocking(self.p.stdout.fileno(), True)
        self.seen += self.p.stdout.read()
        return self.p.returncode, self.p.stderr.read().decode()


def test_ctrl_c_in_the_consumer_commits_and_counts(dev, topic):
    dev.create_topic(topic)
    dev.tool("console-producer", "--topic", topic, input="a\nb\nc\n", check=0)
    console = ConsoleTool(dev, "console-consumer", "--topic", topic, "--from-beginning", "--group", topic)
    console.wait_seen("c\n")
    status, stderr = console.end(signal.SIGINT)
    assert status == 130 and "Processed a total of 3 messages" in stderr, (status, stderr)
    dev.tool("console-producer", "--topic", topic, input="d\n", check=0)
    again = dev.tool("console-consumer", "--topic", topic, "--group", topic, "--max-messages", 1, check=0)
    assert again.stdout == "d\n"
    # The consumer leaves the group, which becomes empty long before the session timeout.
    console = ConsoleTool(
        dev, "console-consumer", "--topic", topic, "--group", topic, "--consumer-property", "session.timeout.ms=1800000"
    )
    admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": dev.bootstrap})
    members = lambda: admin.describe_consumer_groups([topic], request_timeout=kzlib.LIMIT)[topic].result().members
    kzlib.wait_for("the member", members)
    status, stderr = console.end(signal.SIGTERM)
    assert status == 143 and "Processed a total of 0 messages" in stderr, (status, stderr)
    kzlib.wait_for("an empty group", lambda: not members())


def test_ctrl_c_in_the_producer_flushes_pending_records(dev, topic):
    dev.create_topic(topic)
    console = ConsoleTool(
        dev, "console-producer", "--topic", topic, "--timeout", "100000"
    )  # a long linger time keeps the record buffered
    console.type("typed\n")
    unread = lambda: struct.unpack("i", fcntl.ioctl(console.p.stdin.fileno(), termios.FIONREAD, b"\0" * 4))[0]
    kzlib.wait_for("the tool to have read the line", lambda: unread() == 0)
    kzlib.wait_for(
        "its connection",
        lambda: (
            f"pid={console.p.pid}," in kzlib.run("ss", "-tnpH", "state", "established", "dst", dev.bootstrap).stdout
        ),
    )
    status, stderr = console.end(signal.SIGINT)
    assert status == 130, (status, stderr)
    assert dev.tool("console-consumer", "--topic", topic, "--from-beginning", "--max-messages", 1).stdout == "typed\n"


def test_console_tools_survive_a_broker_restart(own_dev, topic):
    dev = own_dev
    dev.create_topic(topic)
    consumer = ConsoleTool(dev, "console-consumer", "--topic", topic, "--from-beginning", "--group", topic)
    producer = ConsoleTool(dev, "console-producer", "--topic", topic)
    producer.type("before\n")
    consumer.wait_seen("before\n")
    dev.kill()
    producer.type("meanwhile\n")
    dev.start()
    producer.type("after\n")
    consumer.wait_seen("after\n")
    producer.p.stdin.close()
    assert producer.p.wait(kzlib.LIMIT) == 0, producer.p.stderr.read()
    status, stderr = consumer.end(signal.SIGINT)
    assert status == 130 and consumer.seen == b"before\nmeanwhile\nafter\n", (consumer.seen, stderr)


def test_topic_is_recreated_immediately_after_deletion(dev, topic):
    admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": dev.bootstrap})
    for _ in range(15):
        admin.create_topics([confluent_kafka.admin.NewTopic(topic, 1, 1)])[topic].result()
        admin.delete_topics([topic], operation_timeout=30)[topic].result()


def test_log_files_match_those_of_apaches_start_script(dev, tmp_path):
    port = kzlib.free_port()
    p = kzlib.Process(
        [dev.kz, "kafka-server-start", broker_file(dev, tmp_path, port)],
        tmp_path / "out",
        env={"LOG_DIR": str(tmp_path / "logs"), "KAFKA_LOG4J_OPTS": "-Dlog4j.configuration=file:/x"},
    )
    kzlib.wait_for(
        "the broker",
        lambda: (
            "started (kafka.server.KafkaServer)" in p.output()
            and "kafka.controller" in (tmp_path / "logs/controller.log").read_text()
        ),
    )
    p.stop()
    server = (tmp_path / "logs/server.log").read_text()
    assert server == p.output() and "WARN Ignoring the log4j configuration /x: " in server
    assert "kafka.controller" not in server
    assert "replication.factor" not in server
    # Log lines that users' scripts search for.
    for marker in (
        "INFO Kafka version: 3.9.1",
        f"INFO Awaiting socket connections on 127.0.0.1:{port}. (kafka.network.DataPlaneAcceptor)",
        f"with addresses: PLAINTEXT://127.0.0.1:{port}, czxid (broker epoch): ",
        "INFO Terminating process due to signal SIGTERM",
        "shut down completed (kafka.server.KafkaServer)",
    ):
        assert marker in server, marker
    assert "(kafka.controller.KafkaController)" in (tmp_path / "logs/controller.log").read_text()
    assert (tmp_path / "logs/state-change.log").exists()


def test_connection_limits_change_while_the_broker_runs(dev, tmp_path):
    port = kzlib.free_port()
    p = kzlib.Process(
        [dev.kz, "kafka-server-start", broker_file(dev, tmp_path, port, **{"max.connections.per.ip": 3})],
        tmp_path / "out",
    )
    try:
        kzlib.wait_for("the broker", lambda: "started (kafka.server.KafkaServer)" in p.output())
        address = f"127.0.0.1:{port}"
        admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": address})
        resource = confluent_kafka.admin.ConfigResource(
            "BROKER", "5", {"max.connections.per.ip": "100", "num.network.threads": "2", "log.segment.bytes": "1048576"}
        )
        admin.alter_configs([resource])[resource].result()

        def many():
            consumers = [confluent_kafka.Consumer({"bootstrap.servers": address, "group.id": "g"}) for _ in range(6)]
            try:
                return all(c.list_topics(timeout=10).brokers for c in consumers)
            except confluent_kafka.KafkaException:
                return False
            finally:
                for c in consumers:
                    c.close()

        kzlib.wait_for("more connections", many)
        wrong = confluent_kafka.admin.ConfigResource("BROKER", "5", {"num.network.threads": "50"})
        with pytest.raises(confluent_kafka.KafkaException) as rejected:
            admin.alter_configs([wrong])[wrong].result()
        assert "double the current value" in str(rejected.value)
    finally:
        p.stop()
