"""Resource limits with many, idle, large or disconnected clients: file descriptors, memory and the listen backlog. The
server stays up, serves other clients and releases the resources."""

import contextlib
import os
import pathlib
import shlex
import signal
import socket
import struct
import time

import kafka.admin
import pytest

import kzlib
from kzlib.kafka import kafkawire


def wrapped(kz, tmp_path, limits):
    """Returns a script that runs kz with the given ulimit options."""
    script = tmp_path / "kz"
    script.write_text(f'#!/bin/sh\nulimit {limits}\nexec {shlex.quote(kz)} "$@"\n')
    script.chmod(0o755)
    return script


def frame(api, version, body, client=b"x"):
    message = struct.pack(">hhih", api, version, 7, len(client)) + client + body
    return struct.pack(">i", len(message)) + message


API_VERSIONS = frame(18, 0, b"")


def connect(port, stack, **options):
    return stack.enter_context(socket.create_connection(("127.0.0.1", port), timeout=kzlib.LIMIT, **options))


def read_frame(s):
    def exactly(n):
        out = b""
        while len(out) < n:
            chunk = s.recv(n - len(out))
            assert chunk, "closed"
            out += chunk
        return out

    return exactly(struct.unpack(">i", exactly(4))[0])


def open_file_count(server):
    return len(list(pathlib.Path(f"/proc/{server.process.pid}/fd").iterdir()))


def connections(port):
    """Counts the connections that the server on this port has not closed."""
    states = "state", "established", "state", "close-wait"
    return len(kzlib.run("ss", "-Htn", *states, f"sport = :{port}", check=0).stdout.splitlines())


def resident_mib(server):
    """Without the pages of the executable, which depend on the build."""
    status = pathlib.Path(f"/proc/{server.process.pid}/status").read_text()
    return int(status.split("RssAnon:")[1].split()[0]) // 1024


def test_more_idle_connections_than_file_descriptors(kz, tmp_path, topic):
    properties = "replica.high.watermark.checkpoint.interval.ms=50\nlog.flush.offset.checkpoint.interval.ms=50\n"
    dev = kzlib.Dev(wrapped(kz, tmp_path, "-n 400"), tmp_path, properties=properties).start()
    log = dev.data / "kz-dev.log"
    try:
        dev.create_topic(topic)
        producer = kafka.KafkaProducer(bootstrap_servers=dev.bootstrap)
        producer.send(topic, b"before").get(kzlib.LIMIT)
        with contextlib.ExitStack() as stack:
            for i in range(500):
                connect((dev.port, dev.zk_port)[i % 2], stack)
            kzlib.wait_for(
                "the line in the log", lambda: "Too many open files: new connections wait" in log.read_text()
            )
            checkpoint = dev.data / "kafka" / "replication-offset-checkpoint"
            for _ in range(3):  # the broker can still write files
                written = checkpoint.stat().st_mtime_ns
                producer.send(topic, b"meanwhile").get(kzlib.LIMIT)
                kzlib.wait_for("a checkpoint", lambda: checkpoint.stat().st_mtime_ns > written)
            assert dev.process.alive() and open_file_count(dev) < 400
        producer.close()
        dev.create_topic(topic + "-after")
        assert "ulimit -n" in log.read_text()
    finally:
        dev.stop()


@pytest.mark.parametrize("idle", [0, 500])
def test_fetch_of_more_partitions_than_file_descriptors(kz, tmp_path, topic, idle):
    dev = kzlib.Dev(wrapped(kz, tmp_path, "-n 400"), tmp_path).start()
    wanted = set(range(500))
    batch = kafkawire.batch((None, b"value", int(time.time() * 1000)))  # retention would delete an old record
    try:
        dev.create_topic(topic, len(wanted))
        with contextlib.ExitStack() as stack:
            client = stack.enter_context(contextlib.closing(kafkawire.Connection(dev.port)))
            written = client.ask(
                "Produce",
                8,
                Acks=1,
                TimeoutMs=5000,
                TopicData=[{"Name": topic, "PartitionData": [{"Index": i, "Records": batch} for i in wanted]}],
            )
            assert {p["ErrorCode"] for p in written["Responses"][0]["PartitionResponses"]} == {0}
            for _ in range(idle):
                connect(dev.port, stack)
            while wanted:
                read = client.ask(
                    "Fetch",
                    4,
                    ReplicaId=-1,
                    # Without these, the broker waits only 1 s for files that it must open again.
                    MinBytes=len(wanted) * len(batch),
                    MaxWaitMs=2 * kzlib.LIMIT * 1000,
                    MaxBytes=1 << 20,
                    Topics=[
                        {"Topic": topic, "Partitions": [{"Partition": i, "PartitionMaxBytes": 1000} for i in wanted]}
                    ],
                )["Responses"][0]["Partitions"]
                assert {p["ErrorCode"] for p in read} == {0} and any(p["Records"] for p in read)
                wanted -= {p["PartitionIndex"] for p in read if p["Records"]}
    finally:
        dev.stop()


@pytest.mark.parametrize(
    "limits, properties", [("-v unlimited", "queued.max.request.bytes=104857600\n"), ("-d 800000", None)]
)
@pytest.mark.skipif("KZ_SANITIZER" in os.environ, reason="sanitizers increase memory use")
def test_large_incomplete_requests_do_not_exhaust_memory(kz, tmp_path, limits, properties):
    dev = kzlib.Dev(wrapped(kz, tmp_path, limits), tmp_path, properties=properties).start()
    try:
        with contextlib.ExitStack() as stack:
            senders = [connect(dev.port, stack) for _ in range(11)]
            for s in senders:
                s.setblocking(False)
            chunk, sent = b"x" * (1 << 20), dict.fromkeys(senders, 0)
            for s in senders:
                s.send(struct.pack(">i", 60_000_000))
            quiet = time.monotonic() + 1
            while time.monotonic() < quiet:  # until the broker stops reading from all sockets
                for s in senders:
                    with contextlib.suppress(BlockingIOError):
                        if sent[s] < 50_000_000:
                            sent[s] += s.send(chunk)
                            quiet = time.monotonic() + 1
            assert resident_mib(dev) < 200
            other = connect(dev.port, stack)
            other.sendall(API_VERSIONS)
            assert read_frame(other)
            assert dev.process.alive()
    finally:
        dev.stop()


@pytest.mark.skipif("KZ_SANITIZER" in os.environ, reason="sanitizers increase memory use")
def test_memory_of_large_requests_is_returned_to_the_os(kz, tmp_path):
    dev = kzlib.Dev(kz, tmp_path).start()
    try:
        with contextlib.ExitStack() as stack:
            for mib in (5, 10, 15, 20, 25, 30):
                s = connect(dev.port, stack)
                s.sendall(frame(18, 0, bytes(mib << 20)))
                with contextlib.suppress(AssertionError, ConnectionError):
                    read_frame(s)
            kzlib.wait_for("under 8 MB", lambda: resident_mib(dev) < 8)
    finally:
        dev.stop()


@pytest.mark.parametrize("variant", ["nothing", "another fetch", "the same later", "a write before"])
def test_pending_fetches_end_when_clients_disconnect(own_dev, topic, variant):
    dev = own_dev
    dev.create_topic(
        topic, 2, "--config", "flush.messages=1"
    )  # the produce request waits for fsync, and the fetch is queued after it
    name = topic.encode()
    fetch = frame(
        1,
        4,
        struct.pack(">iiiibi", -1, 3_600_000, 1, 1 << 20, 0, 1)
        + struct.pack(">h", len(name))
        + name
        + struct.pack(">iiqi", 1, 0, 0, 1 << 20),
    )
    write = frame(
        0,
        8,
        kafkawire.encode(
            "ProduceRequest",
            8,
            {
                "Acks": -1,
                "TimeoutMs": 5000,
                "TopicData": [
                    {"Name": topic, "PartitionData": [{"Index": 1, "Records": kafkawire.batch((None, b"value", 1))}]}
                ],
            },
        ),
    )
    # one remains: the broker's connection to itself
    kzlib.wait_for("the tool's connections to close", lambda: connections(dev.port) <= 1)
    with contextlib.ExitStack() as stack:
        clients = [connect(dev.port, stack) for _ in range(100)]
        for client in clients:
            client.sendall({"another fetch": fetch, "a write before": write}.get(variant, b"") + fetch)
        for client in clients if variant == "a write before" else ():
            read_frame(client)
        kzlib.wait_for("the fetches", lambda: connections(dev.port) >= 100)
        for client in clients if variant == "the same later" else ():
            client.sendall(fetch)
    kzlib.wait_for("the connections to be closed", lambda: connections(dev.port) <= 1)


def test_listeners_change_while_the_broker_runs(kz, tmp_path, topic):
    extra = kzlib.free_port()
    dev = kzlib.Dev(
        kz, tmp_path, properties="listener.security.protocol.map=PLAINTEXT:PLAINTEXT,EXTRA:PLAINTEXT\n"
    ).start()
    first = dev.port

    def alter(listeners):
        admin = kafka.admin.KafkaAdminClient(bootstrap_servers=dev.bootstrap)
        config = {"listeners": listeners} if listeners else {}
        resource = kafka.admin.ConfigResource(kafka.admin.ConfigResourceType.BROKER, "0", config)
        change = admin.alter_configs if listeners else admin.reset_configs
        assert change([resource], incremental=False) == {"broker": {"0": "OK"}}
        admin.close()

    def brokers(port):
        return kzlib.run("kcat", "-b", f"127.0.0.1:{port}", "-L", "-m", kzlib.LIMIT, check=0).stdout

    def registration():
        return kzlib.run(kz, "zk-cli", "-server", dev.zookeeper, "get", "/brokers/ids/0", check=0).stdout

    try:
        alter(f"PLAINTEXT://127.0.0.1:{first},EXTRA://127.0.0.1:{extra}")
        kzlib.wait_for("the new listener", lambda: f"at 127.0.0.1:{extra} (controller)" in brokers(extra))
        assert f"EXTRA://127.0.0.1:{extra}" in registration()
        assert f"at 127.0.0.1:{first} (controller)" in brokers(first)
        with socket.create_connection(("127.0.0.1", extra), timeout=kzlib.LIMIT) as there:
            there.sendall(API_VERSIONS)
            read_frame(there)
            alter(None)  # reverts to the listeners in server.properties
            assert there.recv(1) == b""
        with pytest.raises(ConnectionRefusedError):
            kzlib.can_connect(extra)
        kzlib.wait_for("the registration", lambda: "EXTRA" not in registration())
    finally:
        dev.stop()


@pytest.mark.parametrize("port", ["port", "zk_port"])
def test_connection_burst_fits_into_the_listen_backlog(own_dev, port):
    """If the backlog overflows, the kernel drops the SYN and the client retries only after a second."""
    own_dev.process.kill(signal.SIGSTOP)
    try:
        with contextlib.ExitStack() as stack:
            for _ in range(300):
                connect(getattr(own_dev, port), stack)
            listening = kzlib.run("ss", "-Hltn", f"sport = :{getattr(own_dev, port)}", check=0).stdout.split()
            assert int(listening[1]) >= 300, listening
    finally:
        own_dev.process.p.send_signal(signal.SIGCONT)
