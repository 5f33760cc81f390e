"""No configuration value may crash a server: real servers are started with random extreme values, used and stopped.

The rounds are seeded. KZ_STARTUP_ROUNDS=1000 runs a longer campaign."""

import contextlib
import os
import random
import re
import socket
import struct

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.zookeeper import zkwire

ROUNDS = range(int(os.environ.get("KZ_STARTUP_ROUNDS", 8)))
INTEGERS = [
    0,
    0,
    1,
    1,
    -1,
    -2,
    2,
    14,
    1024,
    2**15 - 1,
    2**31 - 1,
    2**31 - 1,
    -(2**31),
    2**62,
    2**63 - 1,
    2**63 - 1,
    -(2**63),
]
DECIMALS = ["0", "-1", "1", "1e308", "1e-308", "nan", "inf", "-inf"]
TEXTS = ["", ",", ":", "=", "/", "\\u0000", "{}", "x" * 40000, "1 # comment"]
SERVING = "started (kafka.server.KafkaServer)", "Serving clients on port", "Starting quorum peer"


@contextlib.contextmanager
def surviving(argv, config, fixed, values):
    """Starts a server and yields whether it is running. If it rejects some of `values` by name, retries without them.
    The server must never crash."""
    for attempt in range(len(values) + 1):
        config.write_text("".join(f"{key}={value}\n" for key, value in (fixed | values).items()))
        p = kzlib.Process(
            [*argv, config],
            config.with_suffix(f".{attempt}.log"),
            cwd=config.parent,
            env={"ZOO_LOG_DIR": str(config.parent)},
        )
        try:
            kzlib.wait_for(
                "the server to start or exit", lambda: not p.alive() or any(line in p.output() for line in SERVING)
            )
            rejected = [] if p.alive() else [key for key in values if key in p.output()]
            if not rejected:
                yield p.alive()
        finally:
            status = p.stop()
        assert status >= 0 and (status == 143 or p.output().strip()), (
            f"status {status} with {config}:\n{p.output()[-2000:]}"
        )
        if not rejected:
            return
        values = {key: value for key, value in values.items() if key not in rejected}


def use_broker(port):
    """The settings may make any of this fail."""
    offsets = [{"Name": "t", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 1}]}]
    records = [{"Name": "t", "PartitionData": [{"Index": 0, "Records": kafkawire.batch((b"k", b"v", 1))}]}]
    with contextlib.closing(kafkawire.Connection(port, timeout=0.5)) as c, contextlib.suppress(OSError):
        for _ in range(3):
            c.ask("Metadata", 1, Topics=[{"Name": "t"}])
            for kind in 0, 1:
                c.ask("FindCoordinator", 1, Key="g", KeyType=kind)
            c.ask("CreateTopics", 2, timeoutMs=400, Topics=[{"Name": "t", "NumPartitions": 1, "ReplicationFactor": 1}])
            c.ask("Produce", 8, Acks=-1, TimeoutMs=400, TopicData=records)
            c.ask(
                "Fetch",
                4,
                ReplicaId=-1,
                MaxBytes=1000,
                Topics=[{"Topic": "t", "Partitions": [{"Partition": 0, "PartitionMaxBytes": 1000}]}],
            )
            c.ask("OffsetCommit", 2, GroupId="g", RetentionTimeMs=-1, Topics=offsets)
            c.ask("InitProducerId", 1, TransactionalId="g", TransactionTimeoutMs=1)


@pytest.mark.parametrize("seed", ROUNDS)
def test_broker(dev, tmp_path, seed):
    rng = random.Random(seed)
    port = kzlib.free_port()
    fixed = {
        "zookeeper.connect": f"{dev.zookeeper}/fuzz{seed}",
        "listeners": f"PLAINTEXT://127.0.0.1:{port}",
        "log.dirs": tmp_path / "data",
    }
    values = {
        "offsets.topic.replication.factor": 1,
        "offsets.topic.num.partitions": 1,
        "transaction.state.log.replication.factor": 1,
        "transaction.state.log.num.partitions": 1,
        "transaction.state.log.min.isr": 1,
    }
    rows = [line.split("\t") for line in (kzlib.REPO / "tests/golden/kafka_config/broker.tsv").read_text().splitlines()]
    for key, kind, *_ in rng.sample(rows, 40):
        # Tens of thousands of partitions are legal, and too slow here.
        choices = [n for n in INTEGERS if not (key.endswith("partitions") and 100 < n < 2**16)]
        if key not in fixed and not key.startswith("zookeeper."):
            values[key] = rng.choice(
                {
                    "INT": choices,
                    "LONG": choices,
                    "SHORT": choices,
                    "DOUBLE": DECIMALS,
                    "BOOLEAN": ["true", "false"],
                }.get(kind, TEXTS)
            )
    with surviving([dev.kz, "kafka-server-start"], tmp_path / "server.properties", fixed, values) as runs:
        if runs:
            use_broker(port)


@pytest.mark.parametrize("key", ["zookeeper.session.timeout.ms", "zookeeper.connection.timeout.ms"])
def test_zookeeper_timeouts_of_a_broker(dev, tmp_path, key):
    for value in -(2**31), 0, 2**31 - 1:
        (tmp_path / str(value)).mkdir()
        fixed = {
            "zookeeper.connect": f"{dev.zookeeper}/{key}{value}",
            "listeners": "PLAINTEXT://127.0.0.1:0",
            "log.dirs": "data",
            key: value,
        }
        with surviving([dev.kz, "kafka-server-start"], tmp_path / str(value) / "server.properties", fixed, {}):
            pass


@pytest.mark.parametrize(
    "value",
    [
        "localhost:2181 # zk",
        "localhost:218111",
        "http://localhost:2181",
        "localhost:",
        ":2181",
        "/kafka",
        ",",
        "[::1",
        "localhost:2181/a//b",
        "localhost:2181/kafka # zk",
        "localhost:2181 localhost:2182",
    ],
)
def test_zookeeper_connect(kz, tmp_path, value):
    (tmp_path / "server.properties").write_text(f"log.dirs={tmp_path}/data\nzookeeper.connect={value}\n")
    assert re.match(
        r"\S+server.properties:2: zookeeper.connect=",
        kzlib.run(kz, "kafka-server-start", tmp_path / "server.properties", check=1).stderr,
    )
    assert not (tmp_path / "data").exists()


@pytest.mark.parametrize(
    "line",
    [
        "offsets.topic.compression.codec=5",
        "broker.rack=" + "r" * 40000,
        "broker.rack=\\ud800",
        f"advertised.listeners=PLAINTEXT://{'h' * 40000}:1",
        "reserved.broker.max.id=2147483647",
    ],
    ids=lambda line: line[:34],
)
def test_values_that_would_fail_later_are_rejected_at_startup(kz, tmp_path, line):
    (tmp_path / "server.properties").write_text(
        f"log.dirs={tmp_path}/data\nzookeeper.connect=127.0.0.1:1\nzookeeper.connection.timeout.ms=1\n{line}\n"
    )
    assert (
        f"server.properties:4: {line.partition('=')[0]}="
        in kzlib.run(kz, "kafka-server-start", tmp_path / "server.properties", check=1).stderr
    )


def use_zookeeper(port):
    """Opens a session and sends a few writes. The settings may make any of this fail."""
    connect = zkwire.i32(0) + zkwire.i64(0) + zkwire.i32(4000) + zkwire.i64(0) + zkwire.buf(b"\0" * 16)
    creates = [
        struct.pack(">ii", i + 1, 1) + zkwire.buf(f"/n{i}") + zkwire.buf(b"v") + zkwire.OPEN + zkwire.i32(0)
        for i in range(5)
    ]
    with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port), 0.5) as s:
        for frame in connect, *creates:
            s.sendall(zkwire.buf(frame))
            s.recv(1000)


@pytest.mark.parametrize("seed", ROUNDS)
def test_zookeeper(kz, tmp_path, seed):
    rng = random.Random(seed)
    port = kzlib.free_port()
    fixed = {
        "dataDir": tmp_path / "data",
        "clientPort": port,
        "clientPortAddress": "127.0.0.1",
        "admin.enableServer": "false",
    }
    values = {}
    if seed % 2:  # an ensemble of one
        fixed |= {
            "standaloneEnabled": "false",
            "initLimit": 5,
            "syncLimit": 5,
            "server.1": f"127.0.0.1:{kzlib.free_port()}:{kzlib.free_port()}",
        }
        (tmp_path / "data").mkdir()
        (tmp_path / "data/myid").write_text("1")
    table = (kzlib.REPO / "core/zk/config/config_keys.h").read_text()
    rows = re.findall(r'^  (?:X|OTHER)\(.*?"([\w.]+)", (?:[\w{}&:]+, )?(?:kAs|as_)(\w+)', table, re.M)
    for key, kind in rng.sample(rows, 30):
        if not re.search(
            "Port$|Address$|Host$|Dir$|^standaloneEnabled|^admin.enableServer|^metricsProvider.className", key
        ):
            values[key] = rng.choice(
                {
                    "number": INTEGERS,
                    "Port": INTEGERS,
                    "Real": DECIMALS,
                    "Bool": ["true", "false"],
                    "YesNo": ["yes", "no"],
                }.get(kind, TEXTS)
            )
    with surviving([kz, "zk-server", "start-foreground"], tmp_path / "zoo.cfg", fixed, values) as runs:
        if runs:
            with contextlib.suppress(AssertionError):
                kzlib.wait_for("an election", lambda: "Mode" in kzlib.four_letter(port, "srvr"), 1)
            use_zookeeper(port)
