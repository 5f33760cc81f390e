"""For invalid input, a command prints the same first line as Apache's tool on the same stream, adds at most one hint,
and exits with a non-zero status."""

import fcntl
import shlex
import signal
import socket
import subprocess
import termios
import threading

import pytest

import kzlib


def test_unknown_option_suggests_the_closest_match(kz):
    p = kzlib.run(kz, "topics", "--bootstrap-sever", "x:1", "--list", check=1)
    assert "bootstrap-sever is not a recognized option" in p.stderr
    assert "hint: did you mean --bootstrap-server?" in p.stderr


def test_bad_number(kz):
    p = kzlib.run(kz, "topics", "--bootstrap-server", "x:1", "--create", "--topic", "t", "--partitions", "abc", check=1)
    assert "Cannot parse argument 'abc' of option partitions" in p.stderr


def test_a_timeout_that_overflows_is_not_taken_for_0(kz):
    words = "--bootstrap-server", "x:1", "--topic", "t", "--messages", 1, "--timeout", 2**64
    assert f"'{2**64}'" in kzlib.run(kz, "consumer-perf-test", *words, check=1).stderr


@pytest.mark.parametrize(
    "line, error",
    [
        ("listeners=C://h:90x3", "Unable to parse C://h:90x3 to a broker endpoint"),
        ("advertised.listeners=C://h:65536", "Unable to parse C://h:65536 to a broker endpoint"),
        ("advertised.listeners=C://h", "Unable to parse C://h to a broker endpoint"),
        ("node.id=3x", "node.id is not a number in configuration file: 3x"),
    ],
)
def test_add_controller_rejects_invalid_numbers(kz, tmp_path, line, error):
    config = tmp_path / "controller.properties"
    config.write_text(
        f"node.id=3\nprocess.roles=controller\nlog.dirs={tmp_path}\ncontroller.listener.names=C\n"
        f"listeners=C://h:9093\n{line}\n"
    )
    words = "--bootstrap-server", "127.0.0.1:9", "--command-config", config, "add-controller", "--dry-run"
    assert error in kzlib.run(kz, "metadata-quorum", *words, check=1).stderr


def test_help_goes_to_stdout_and_exits_0(kz):
    for name in kzlib.run(kz, "help", "--names", check=0).stdout.split("\n"):
        if name:
            p = kzlib.run(kz, "help", name.split()[0], check=0)
            assert p.stdout and not p.stderr
    assert kzlib.run(kz, "topics", "--help", check=0).stdout


def test_unknown_command(kz):
    p = kzlib.run(kz, "topcs", check=1)
    assert "did you mean `kz topics`?" in p.stderr


def test_topic_errors(dev, topic):
    dev.create_topic(topic, 3)
    cases = [
        (["--create", "--topic", topic], f"Topic '{topic}' already exists."),
        (
            ["--create", "--topic", topic + "x", "--replication-factor", 2],
            "Replication factor: 2 larger than available brokers: 1.",
        ),
        (
            ["--alter", "--topic", topic, "--partitions", 2],
            "Topic currently has 3 partitions, which is higher than the requested 2.",
        ),
        (["--alter", "--topic", topic, "--partitions", 3], "Topic already has 3 partitions."),
        (
            ["--create", "--topic", "a b"],
            "is illegal" if False else "contains one or more characters other than ASCII alphanumerics",
        ),
        (["--describe", "--topic", "nosuch"], "Topic 'nosuch' does not exist as expected"),
        (["--delete", "--topic", "nosuch"], "Topic 'nosuch' does not exist as expected"),
        (
            ["--create", "--topic", topic + "y", "--config", "retention.ms=abc"],
            "Invalid value abc for configuration retention.ms: Not a number of type LONG",
        ),
        (["--create", "--topic", topic + "z", "--config", "foo.bar=1"], "Unknown topic config name: foo.bar"),
    ]
    for args, text in cases:
        p = dev.tool("kafka-topics.sh", *args, check=1)
        assert "Error while executing topic command : " in p.stdout and text in p.stdout, (args, p.stdout, p.stderr)
        p = dev.tool("topics", *args, check=1)  # As `kz topics`, the error is one line without a Java exception.
        assert (
            p.stderr.startswith("kz topics: ")
            and text in p.stderr.splitlines()[0]
            and "Exception" not in p.stdout + p.stderr
        ), p
    assert (
        "InvalidReplicationFactorException"
        in dev.tool("kafka-topics.sh", "--create", "--topic", "q", "--replication-factor", 2).stderr
    )


def test_unreachable_broker(kz):
    port = kzlib.free_port()
    p = kzlib.run(
        kz, "kafka-console-producer.sh", "--bootstrap-server", f"127.0.0.1:{port}", "--topic", "t",
        "--max-block-ms", "3000", input="x\n",
    )  # fmt: skip
    assert (
        f"Connection to node -1 (/127.0.0.1:{port}) could not be established. Broker may not be available." in p.stderr
        or f"Connection to node -1 (127.0.0.1/127.0.0.1:{port}) could not be established. Broker may not be available."
        in p.stderr
    )
    assert f"Bootstrap broker 127.0.0.1:{port} (id: -1 rack: null) disconnected" in p.stderr
    assert p.stderr.count("hint:") == 1 and f"nothing is listening at 127.0.0.1:{port}; if the broker" in p.stderr


def test_producer_without_a_broker_exits_on_sigint(kz):
    port = kzlib.free_port()
    with subprocess.Popen(
        [kz, "console-producer", "--bootstrap-server", f"127.0.0.1:{port}", "--topic", "t", "--timeout", "10m"],
        stdin=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    ) as p:
        p.stdin.write("x\n")
        p.stdin.flush()
        assert any("nothing is listening" in line for line in iter(p.stderr.readline, ""))
        kzlib.wait_for("the line to be read", lambda: fcntl.ioctl(p.stdin, termios.FIONREAD, b"\0" * 4) == b"\0" * 4)
        p.send_signal(signal.SIGINT)
        err = p.stderr.read()
    assert p.returncode == 130
    assert "interrupted; 1 record may not have been delivered" in err


def test_verifiable_producer_without_a_broker_exits_on_sigterm(kz, tmp_path):
    (tmp_path / "patient").write_text("max.block.ms=600000\n")
    with subprocess.Popen(
        [
            kz,
            "verifiable-producer",
            "--bootstrap-server",
            f"127.0.0.1:{kzlib.free_port()}",
            "--topic",
            "t",
            "--max-messages",
            "1",
            "--producer.config",
            tmp_path / "patient",
            "--timeout=10m",
        ],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    ) as p:
        try:
            assert any("nothing is listening" in line for line in iter(p.stderr.readline, ""))
            p.send_signal(signal.SIGTERM)
            assert '"name":"tool_data","sent":1,"acked":0' in p.communicate(timeout=kzlib.LIMIT)[0]
        finally:
            p.kill()
    assert p.returncode == 143


def serve(handler):
    """Starts a server that calls handler(socket) for each connection. Returns its port."""
    listener = socket.create_server(("127.0.0.1", 0))

    def loop():
        while True:
            try:
                conn, _ = listener.accept()
                threading.Thread(target=handler, args=(conn,), daemon=True).start()
            except OSError:
                return

    threading.Thread(target=loop, daemon=True).start()
    return listener.getsockname()[1]


def http(conn):
    conn.recv(1000)
    conn.sendall(b"HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n")
    conn.close()


def tls(conn):
    conn.recv(1000)
    conn.sendall(bytes.fromhex("15030100020246"))  # the TLS alert that OpenSSL sends in response to plaintext
    conn.close()


def silent_http(conn):
    while chunk := conn.recv(1000):  # responds only after a complete HTTP request
        if b"\r\n\r\n" in chunk:
            conn.sendall(b"HTTP/1.0 404 Not Found\r\n\r\n")
            break
    conn.close()


@pytest.mark.parametrize("handler,word", [(None, "ZooKeeper"), (http, "HTTP"), (silent_http, "HTTP"), (tls, "TLS")])
def test_topics_fails_fast_on_a_port_with_another_protocol(dev, handler, word):
    address = dev.zookeeper if handler is None else f"127.0.0.1:{serve(handler)}"
    # less than the default API timeout of 60 s
    p = kzlib.run(dev.kz, "kafka-topics.sh", "--bootstrap-server", address, "--list", timeout=50)
    assert p.returncode == 1
    assert (
        p.stdout == "Error while executing topic command : Timed out waiting for a node assignment. Call: listTopics\n"
    )
    hints = [l for l in p.stderr.splitlines() if l.startswith("hint:")]
    assert len(hints) == 1 and word in hints[0] and p.stderr.rstrip().endswith(hints[0]), p.stderr


@pytest.mark.parametrize(
    "tool,znodes",
    [
        (["get-offsets"], False),
        (["log-dirs", "--describe"], False),
        (["topics", "--list"], True),
        (["delete-records", "--offset-json-file", "FILE"], False),
    ],
)
def test_hint_suggests_the_zookeeper_option_only_if_the_tool_has_it(dev, tmp_path, tool, znodes):
    (tmp_path / "f").write_text('{"version":1,"partitions":[{"topic":"t","partition":0,"offset":0}]}')
    args = [tmp_path / "f" if word == "FILE" else word for word in tool]
    p = kzlib.run(dev.kz, *args, "--bootstrap-server", dev.zookeeper, check=1)
    [line] = [line for line in p.stderr.splitlines() if "is a ZooKeeper server" in line]
    assert ("--zookeeper" in line) == znodes


def test_consumer_hints_at_a_missing_topic_without_auto_creation(kz, tmp_path):
    dev = kzlib.Dev(kz, tmp_path, properties="auto.create.topics.enable=false\n").start()
    try:
        p = dev.tool("console-consumer", "--topic", "nosuch", "--timeout-ms", 3000)
        assert (
            p.stderr.count(f"topic nosuch does not exist; `kz topics create nosuch -b {dev.bootstrap}` creates it\n")
            == 1
        ), p.stderr
    finally:
        dev.stop()


def test_closed_pipe_ends_watch_without_an_error(dev, topic):
    dev.create_topic(topic)
    p = subprocess.run(
        f"{shlex.quote(dev.kz)} topics --list --watch --bootstrap-server {dev.bootstrap} | head -1",
        shell=True,
        capture_output=True,
        text=True,
        timeout=kzlib.LIMIT,
    )
    assert p.stdout and p.stderr == ""


@pytest.mark.slow
def test_broker_that_goes_down_is_not_mistaken_for_another_service(kz):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        address = "127.0.0.1:%d" % listener.getsockname()[1]
        with subprocess.Popen(
            [kz, "console-consumer", "--bootstrap-server", address, "--topic", "t", "--timeout-ms", "6000"],
            stderr=subprocess.PIPE,
            text=True,
        ) as p:
            conn, _ = listener.accept()
            listener.close()
            conn.close()
            err = p.stderr.read()
    assert "nothing is listening" in err and "does not respond like" not in err, err


@pytest.mark.slow
@pytest.mark.parametrize("tool", ["console-producer", "console-consumer"])
@pytest.mark.parametrize("handler,word", [(None, "ZooKeeper"), (silent_http, "HTTP"), (tls, "TLS")])
def test_console_tools_fail_fast_on_a_port_with_another_protocol(dev, tool, handler, word):
    address = dev.zookeeper if handler is None else f"127.0.0.1:{serve(handler)}"
    # As on a terminal: standard input stays open.
    with subprocess.Popen(
        [dev.kz, tool, "--bootstrap-server", address, "--topic", "t"],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    ) as p:
        p.stdin.write("typed\n")
        p.stdin.flush()
        assert p.wait(kzlib.LIMIT) == 1
        err = p.stderr.read()
    hints = [l for l in err.splitlines() if l.startswith("hint:")]
    assert [word in hint for hint in hints if "waiting for" not in hint] == [True], err


@pytest.mark.parametrize(
    "tool", [["console-producer", "--topic", "t"], ["console-consumer", "--topic", "t"], ["topics", "--list"]]
)
def test_tools_fail_fast_if_all_bootstrap_servers_are_zookeeper_servers(dev, tool):
    """A common mistake is to pass the addresses from zookeeper.connect as bootstrap servers."""
    servers = f"{dev.zookeeper},localhost:{dev.zk_port}"
    with subprocess.Popen(
        [dev.kz, *tool, "--bootstrap-server", servers],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    ) as p:
        assert p.wait(50) == 1  # less than the default API timeout of 60 s
        err = p.stderr.read()
    assert err.count("is a ZooKeeper server") == 1, err


def test_zookeeper_address_among_the_bootstrap_servers_is_skipped(dev, topic):
    p = kzlib.run(
        dev.kz, "topics", "--create", "--topic", topic, "--bootstrap-server", f"{dev.zookeeper},{dev.bootstrap}",
        check=0,
    )  # fmt: skip
    assert p.stdout == f"Created topic {topic}.\n"


@pytest.mark.parametrize(
    "text,words",
    [
        ("broker.id=abc\n", ["broker.id", "abc"]),
        ("num.network.threads=0\n", ["num.network.threads", "0"]),
        ("log.cleanup.policy=shred\n", ["log.cleanup.policy", "shred"]),
        ("listeners=nonsense\n", ["listeners", "nonsense"]),
        ("authorizer.class.name=com.example.Open\n", ["server.properties:3", "Java classes cannot be loaded by kz"]),
        ("listeners=SSL://:0\nsecurity.inter.broker.protocol=SSL\n", ["listener SSL", "ssl.keystore.location"]),
        (
            "listeners=SASL_PLAINTEXT://:0\nsecurity.inter.broker.protocol=SASL_PLAINTEXT\n",
            ["GSSAPI, the default of sasl.enabled.mechanisms, needs Krb5LoginModule", "SCRAM-SHA-512"],
        ),
    ],
)
def test_broken_server_properties(kz, tmp_path, text, words):
    path = tmp_path / "server.properties"
    path.write_text(f"zookeeper.connect=127.0.0.1:1\nlog.dirs={tmp_path}/d\n" + text)
    p = kzlib.run(kz, "kafka-server-start", path, check=1)
    out = p.stdout + p.stderr
    for w in words:
        assert w in out, out


@pytest.mark.parametrize(
    "text,words",
    [
        ("clientPort=abc\n", ["clientPort", "abc"]),
        ("tickTime=-5\n", ["tickTime", "-5"]),
        ("server.x=y\n", ["server.x"]),
    ],
)
def test_broken_zoo_cfg(kz, tmp_path, text, words):
    path = tmp_path / "zoo.cfg"
    path.write_text(f"dataDir={tmp_path}/zk\nclientPort=0\n" + text)
    p = kzlib.run(kz, "zk-server", "start-foreground", path)
    assert p.returncode == 2, p
    out = p.stdout + p.stderr
    for w in words:
        assert w in out, out


def test_port_in_use(dev, tmp_path):
    p = kzlib.run(dev.kz, "dev", "--data-dir", tmp_path / "other", "--port", dev.port, "--zookeeper-port", 0, check=1)
    assert str(dev.port) in p.stderr and len(p.stderr.strip().splitlines()) <= 2, p.stderr


def test_directory_in_use(dev):
    p = kzlib.run(dev.kz, "dev", "--data-dir", dev.data, "--port", 0, "--zookeeper-port", 0, check=1)
    assert str(dev.data) in p.stderr, p.stderr


def test_data_dir_with_a_comma_is_rejected(kz, tmp_path):
    p = kzlib.run(kz, "dev", "--data-dir", tmp_path / "a,b", "--port", 0, "--zookeeper-port", 0, check=1)
    assert "comma" in p.stderr and not list(tmp_path.iterdir())


def test_fresh_does_not_delete_a_directory_that_kz_dev_did_not_create(kz, tmp_path):
    (tmp_path / "precious").mkdir()
    (tmp_path / "precious/file").write_text("x")
    p = kzlib.run(
        kz, "dev", "--fresh", "--data-dir", tmp_path / "precious", "--port", 0, "--zookeeper-port", 0, check=1
    )
    assert "precious" in p.stderr
    assert (tmp_path / "precious/file").read_text() == "x"


def test_console_consumer_commits_no_record_that_it_could_not_write(dev, topic):
    dev.create_topic(topic, 1)
    kzlib.run("kcat", "-b", dev.bootstrap, "-P", "-t", topic, input="first\nsecond\n", check=0)
    options = "--topic", topic, "--group", topic, "--from-beginning", "--max-messages", "2"
    with open("/dev/full", "w") as full:
        p = subprocess.run(
            [dev.kz, "console-consumer", "--bootstrap-server", dev.bootstrap, *options],
            stdout=full,
            stderr=subprocess.PIPE,
            timeout=kzlib.LIMIT,
        )
    assert p.returncode == 1 and b"Unable to write to standard out" in p.stderr
    assert dev.tool("console-consumer", *options, check=0).stdout == "first\nsecond\n"


def test_broken_pipe_and_full_device(dev, topic):
    dev.create_topic(topic, 1)
    kzlib.run(
        "kcat", "-b", dev.bootstrap, "-P", "-t", topic, input="".join(f"line {i}\n" for i in range(50000)), check=0
    )
    p = subprocess.run(
        f"{shlex.quote(dev.kz)} console-consumer --bootstrap-server {dev.bootstrap} --topic {topic} "
        "--from-beginning | head -1",
        shell=True,
        capture_output=True,
        text=True,
        timeout=kzlib.LIMIT,
    )
    assert p.stdout == "line 0\n"
    assert "Unable to write to standard out, closing consumer." in p.stderr
    with open("/dev/full", "w") as full:
        p = subprocess.run(
            [dev.kz, "topics", "--bootstrap-server", dev.bootstrap, "--list"],
            stdout=full,
            stderr=subprocess.PIPE,
            timeout=kzlib.LIMIT,
        )
    assert p.returncode != 0 and p.stderr
