"""`kz dev --brokers 3`: a cluster in one process, in which single brokers can be stopped, killed and started."""

import contextlib
import json
import re
import shlex
import socket
import stat

import pytest

import kzlib
from kzlib.kafka.cluster import described
from kzlib.kafka.load import Load


class DevCluster(kzlib.Dev):
    """A `kz dev` with three brokers. The addresses are parsed from its output."""

    def __init__(self, kz, directory, *options):
        super().__init__(kz, directory, ["--brokers", "3", *options])
        self.port = kzlib.free_port(3)

    def start(self):
        self.starts += 1
        self.process = kzlib.Process(
            [
                self.kz, "dev", "--data-dir", self.data, "--port", self.port, "--zookeeper-port", self.zk_port,
                *self.options,
            ],
            self.dir / f"dev-{self.starts}.log",
        )  # fmt: skip

        def ready():
            self.process.assert_alive()
            return re.search(
                r"started: ZooKeeper on (\S+), brokers 0 to 2 on (\S+)\n(?s:.*)Ctrl-C", self.process.output()
            )

        self.zk, self.addresses = kzlib.wait_for("kz dev to start", ready).groups()
        return self

    @property
    def bootstrap(self):
        return self.addresses

    @property
    def zookeeper(self):
        return self.zk

    def control(self, *words, check=0):
        return kzlib.run(self.kz, "dev", *words, "--data-dir", self.data, check=check)

    def partitions(self, topic):
        return described(self.tool("topics", "--describe", "--topic", topic, check=0).stdout)

    def wait_in_sync(self, topic, isr=(0, 1, 2)):
        kzlib.wait_for(
            f"{topic} in sync on {isr}",
            lambda: all(leader in isr and found == list(isr) for leader, _, found in self.partitions(topic).values()),
        )

    def round_trip(self, topic, text):
        self.tool("console-producer", "--topic", topic, "--request-required-acks", "all", input=text + "\n", check=0)
        got = self.tool(
            "console-consumer", "--topic", topic, "--group", "readers", "--from-beginning", "--max-messages", 1, check=0
        )
        assert got.stdout == text + "\n"


@pytest.fixture
def three(kz, tmp_path):
    cluster = DevCluster(kz, tmp_path).start()
    yield cluster
    cluster.stop()


def test_status_as_json_and_table(three):
    three.control("stop", 1)
    servers = json.loads(three.control("status", "-o", "json").stdout)
    assert [f"{s['host']}:{s['port']}" for s in servers] == [three.zk, *three.addresses.split(",")]
    assert [(s["server"], s["broker"], s["state"]) for s in servers] == [
        ("zookeeper", None, "running"),
        ("broker", 0, "running"),
        ("broker", 1, "stopped"),
        ("broker", 2, "running"),
    ]
    assert three.control("status", "-o", "table").stdout.split()[:5] == ["NAME", "HOST", "PORT", "STATE", "ROLE"]
    assert "--output does not apply to start" in three.control("start", 1, "-o", "json", check=1).stderr


def test_replica_verification_continues_without_a_broker(three, tmp_path):
    three.tool("topics", "--create", "--topic", "t", check=0)
    three.control("stop", 2)
    p = kzlib.Process(
        [
            three.kz, "replica-verification", "--broker-list", three.bootstrap, "--report-interval-ms", 100,
            "--max-wait-ms", 50,
        ],
        tmp_path / "verified",
    )  # fmt: skip
    try:
        kzlib.wait_for("reports", lambda: p.output().count("max lag is") > 2)
        assert p.output().count("broker 2 does not respond: it is not registered") == 1
    finally:
        p.kill()


@pytest.mark.slow
def test_replica_verification_takes_no_long_poll_for_a_stall(three, tmp_path):
    three.tool("topics", "--create", "--topic", "t", check=0)
    options = "--broker-list", three.bootstrap, "--report-interval-ms", 100, "--max-wait-ms", 5000
    p = kzlib.Process([three.kz, "replica-verification", *options], tmp_path / "verified")
    try:
        kzlib.wait_for("a report", lambda: "max lag is" in p.output())
        assert "waiting for records" not in p.output()
    finally:
        p.kill()


@pytest.mark.slow
def test_brokers_restart_under_load(three):
    """Each broker is stopped or killed in turn. No acknowledged record is lost, and consumer groups keep working."""
    three.tool("topics", "--create", "--topic", "t", "--partitions", 3, check=0)
    assert sorted(l for l, _, _ in three.partitions("t").values()) == [0, 1, 2]
    assert all(len(replicas) == 3 for _, replicas, _ in three.partitions("t").values())
    three.tool("topics", "--create", "--topic", "idle", check=0)
    three.round_trip("idle", "first")
    assert all(len(replicas) == 3 for _, replicas, _ in three.partitions("__consumer_offsets").values())
    addresses = re.findall(r".* running", three.control("status").stdout)
    writer = Load(three.bootstrap, "t", 3)
    for broker, action in ((0, "stop"), (1, "kill"), (2, "stop"), (0, "kill")):
        seen = writer.count()
        kzlib.wait_for("records", lambda: writer.count() > seen + 100)
        others = [b for b in (0, 1, 2) if b != broker]
        assert (
            three.control(action, broker).stdout == f"broker {broker} {'killed' if action == 'kill' else 'stopped'}\n"
        )
        assert re.search(rf"\n{broker} .* stopped", three.control("status").stdout)
        with pytest.raises(OSError):
            kzlib.can_connect(int(three.addresses.split(",")[broker].split(":")[1]))
        three.wait_in_sync("t", others)
        three.round_trip("idle", f"without {broker} by {action}")
        seen = writer.count()
        kzlib.wait_for("more records", lambda: writer.count() > seen + 100)
        clean = three.data / f"kafka-{broker}/.kafka_cleanshutdown"
        assert clean.exists() == (action == "stop")
        assert (
            f"broker {broker} started on {three.addresses.split(',')[broker]}" in three.control("start", broker).stdout
        )
        three.wait_in_sync("t")
    writer.stop()
    writer.check(three.bootstrap)
    assert re.findall(r".* running", three.control("status").stdout) == addresses


def test_restart_keeps_topics_and_offsets(three):
    three.tool("topics", "--create", "--topic", "kept", "--partitions", 3, check=0)
    three.round_trip("kept", "one")
    assert "kz dev has stopped" in three.control("stop").stdout
    assert three.process.wait_for_exit() == 0
    three.start()
    three.wait_in_sync("kept")
    assert all(replicas and len(replicas) == 3 for _, replicas, _ in three.partitions("kept").values())
    three.round_trip("kept", "two")  # the group resumes after the first record
    three.kill()
    three.start()
    assert "Waiting until a controller" not in (three.data / "kz-dev.log").read_text()
    three.wait_in_sync("kept")
    three.round_trip("kept", "three")
    read = three.tool("console-consumer", "--topic", "kept", "--from-beginning", "--max-messages", 3, check=0).stdout
    assert sorted(read.split()) == ["one", "three", "two"]


def test_control_socket_is_private_and_tolerates_bad_clients(three):
    socket_file = three.data / "control"
    assert stat.S_ISSOCK(socket_file.stat().st_mode) and stat.S_IMODE(socket_file.stat().st_mode) == 0o600
    # A client that sends nothing, or garbage, does not block other clients.
    silent = [socket.socket(socket.AF_UNIX) for _ in range(2)]
    with contextlib.chdir(three.data):  # the absolute path may be too long for a Unix socket
        for s in silent:
            s.connect("control")
    silent[0].sendall(b"\0\xff" * 5000)
    assert three.control("status").stdout.count("running") == 4
    for s in silent:
        s.close()


def error_of(kz, *args, lines=1, **kw):
    """Runs a `kz dev` command that must fail with one line on standard error and no other output. Returns the line."""
    p = kzlib.run(kz, "dev", *args, check=1, **kw)
    assert p.stdout == "" and len(p.stderr.splitlines()) == lines and p.stderr.startswith("kz dev: "), p
    return p.stderr


def test_errors_say_what_to_do(kz, three, tmp_path):
    data = ["--data-dir", three.data]
    assert "there is no server 3; available: zookeeper:1, 0, 1, 2, controller" in error_of(kz, "stop", 3, *data)
    assert "start requires SERVER" in error_of(kz, "start", *data, lines=2)
    assert "unknown verb 'halt'" in error_of(kz, "halt", *data, lines=2)
    assert "--port does not apply to stop" in error_of(kz, "stop", 1, "--port", 1, *data, lines=2)
    assert "in use by another kz dev" in error_of(kz, "--brokers", 3, "--port", 0, "--zookeeper-port", 0, *data)
    assert three.control("start", 1).stdout == "broker 1 is already running\n"
    # Another process takes the port while the broker is down.
    three.control("stop", 1)
    port = int(three.addresses.split(",")[1].split(":")[1])
    with socket.create_server(("127.0.0.1", port)):
        assert f"127.0.0.1:{port}: Address already in use" in error_of(kz, "start", 1, *data)
    three.control("start", 1)
    three.stop()
    assert f"not running in {three.data}" in error_of(kz, "stop", 1, *data)
    for brokers in (1, 2):
        error = error_of(kz, "--brokers", brokers, "--port", 0, "--zookeeper-port", 0, *data)
        assert f"3 brokers, not of {brokers}: --brokers 3 opens it" in error
    assert "1 to 32" in error_of(kz, "--brokers", 0)
    assert "3 consecutive ports would exceed 65535" in error_of(kz, "--brokers", 3, "--port", 65534)
    # The port of the second broker is in use. The error names it.
    first = kzlib.free_port(2)
    with socket.create_server(("127.0.0.1", first + 1)):
        error = error_of(kz, "--brokers", 3, "--port", first, "--zookeeper-port", 0, "--data-dir", tmp_path / "other")
        assert f"127.0.0.1:{first + 1}: Address already in use" in error


def test_running_instance_is_found_without_data_dir(kz, tmp_path):
    """Commands address the instance that runs in a default directory. If several are running, the error lists their
    directories."""
    env = {"XDG_DATA_HOME": str(tmp_path)}
    assert "not running" in error_of(kz, "status", env=env)
    ports = ["--port", 0, "--zookeeper-port", 0]
    three = kzlib.Process([kz, "dev", "--brokers", 3, *ports], tmp_path / "three.log", env=env)
    one = None
    try:
        kzlib.wait_for("three", lambda: "Ctrl-C" in three.output())
        assert kzlib.run(kz, "dev", "stop", 2, env=env, check=0).stdout == "broker 2 stopped\n"
        one = kzlib.Process([kz, "dev", *ports], tmp_path / "one.log", env=env)
        kzlib.wait_for("one", lambda: "Ctrl-C" in one.output())
        error = error_of(kz, "start", 2, env=env)
        assert f"{tmp_path}/kz/dev, {tmp_path}/kz/dev-3" in error
        assert "broker 2 started" in kzlib.run(kz, "dev", "start", 2, "--brokers", 3, env=env, check=0).stdout
    finally:
        for p in filter(None, (three, one)):
            assert p.stop() == 0


def test_the_hint_for_a_directory_in_use_stops_that_cluster(kz, tmp_path):
    directory = tmp_path / "my cluster"
    directory.mkdir()
    dev = kzlib.Dev(kz, directory).start()
    try:
        second = kzlib.run(kz, "dev", "--data-dir", dev.data, "--port", 0, "--zookeeper-port", 0, "--no-ui", check=1)
        kzlib.run(kz, *shlex.split(re.search("`kz (.*?)`", second.stderr)[1]), check=0)
        assert dev.process.wait_for_exit() == 0
    finally:
        dev.stop()
