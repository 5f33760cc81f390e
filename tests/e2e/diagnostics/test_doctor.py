"""kz doctor diagnoses real faults, taken from the troubleshooting sections of cluster tutorials and from operators'
reports."""

import json
import shlex
import socket
import ssl
import threading

import pytest

import kzlib
from kzlib.security import certs
from kzlib.system import namespaces


def doctor(kz, *args, status=1, **kw):
    """Runs kz doctor and returns its findings by level."""
    p = kzlib.run(kz, "doctor", *args, "-o", "json", check=status, **kw)
    found = {"problem": [], "warning": [], "note": []}
    for finding in json.loads(p.stdout):
        found[finding["level"]].append(f"{finding['where']}: {finding['finding']} -> {finding['remedy']}")
    return found


def test_healthy_cluster(dev):
    found = doctor(dev.kz, "--bootstrap-server", dev.bootstrap, status=0)
    assert not found["problem"] and any("is the only broker" in n for n in found["note"])
    p = kzlib.run(dev.kz, "doctor", "--bootstrap-server", dev.bootstrap, check=0)
    # The disk of this machine may be nearly full.
    verdict = "no problems, but see the warnings above" if "% full" in p.stdout else "no problems found"
    assert p.stdout.endswith(f"\n{verdict}\n") and p.stderr == ""


def test_zookeeper_address_given_as_bootstrap_server(dev):
    [problem] = doctor(dev.kz, "--bootstrap-server", dev.zookeeper)["problem"]
    assert "ZooKeeper" in problem and f"--bootstrap-server {dev.bootstrap}" in problem
    found = doctor(dev.kz, dev.zookeeper, status=0)  # as a positional argument, a ZooKeeper address is valid
    assert any(dev.bootstrap in n for n in found["note"])


def properties(dev, tmp_path, **changes):
    (tmp_path / "logs").mkdir(exist_ok=True)
    values = {
        "broker.id": 1,
        "listeners": f"PLAINTEXT://127.0.0.1:{kzlib.free_port()}",
        "log.dirs": tmp_path / "logs",
        "offsets.topic.replication.factor": 1,
        "zookeeper.connect": dev.zookeeper,
    }
    values |= {k.replace("_", "."): v for k, v in changes.items()}
    path = tmp_path / "server.properties"
    path.write_text("".join(f"{k}={v}\n" for k, v in values.items()))
    return path


def test_server_properties(dev, tmp_path):
    assert not doctor(dev.kz, properties(dev, tmp_path), status=0)["problem"]
    [problem] = doctor(dev.kz, properties(dev, tmp_path, broker_id=0))["problem"]
    assert f"broker.id=0 is already in use by the broker at {dev.bootstrap}" in problem
    found = doctor(dev.kz, properties(dev, tmp_path, listeners="PLAINTEXT://192.0.2.1:9092"))["problem"]
    assert any("not an address of this machine" in p for p in found)
    found = doctor(dev.kz, properties(dev, tmp_path, listeners=f"PLAINTEXT://{dev.bootstrap}"))["problem"]
    assert any(f"{dev.port}: Address already in use" in p for p in found)
    found = doctor(dev.kz, properties(dev, tmp_path, zookeeper_connect=dev.bootstrap))["problem"]
    assert any("a Kafka broker is listening where zookeeper.connect expects ZooKeeper" in p for p in found)
    [problem] = doctor(dev.kz, properties(dev, tmp_path, log_retention_hours="week"))["problem"]
    assert "server.properties:6: log.retention.hours=week" in problem and "kz config explain" in problem


def test_data_of_another_cluster(dev, tmp_path):
    path = properties(dev, tmp_path)
    meta = tmp_path / "logs" / "meta.properties"
    meta.write_text("version=0\nbroker.id=1\ncluster.id=AAAAAAAAAAAAAAAAAAAAAA\n")
    [problem] = doctor(dev.kz, path)["problem"]
    assert "The data belongs to cluster AAAAAAAAAAAAAAAAAAAAAA" in problem and str(meta) in problem
    # The broker reports the same file, cluster ID and fix.
    p = kzlib.run(dev.kz, "kafka-server-start", path, check=1)
    remedy = "correct zookeeper.connect, or restore ZooKeeper's old dataDir"
    assert remedy in problem and remedy in p.stderr
    assert "doesn't match stored clusterId Some(AAAAAAAAAAAAAAAAAAAAAA)" in p.stderr and str(meta) in p.stderr
    meta.write_text("version=0\nbroker.id=7\n")
    p = kzlib.run(dev.kz, "kafka-server-start", path, check=1)
    assert f"The data belongs to broker 7 according to {meta}: set broker.id=7" in p.stderr


def test_running_broker_is_not_reported_as_a_conflict(dev):
    config = (
        f"broker.id=0\nlisteners=PLAINTEXT://{dev.bootstrap}\nzookeeper.connect={dev.zookeeper}\n"
        "offsets.topic.replication.factor=1\n"
    )
    logs = next(dev.data.rglob("meta.properties")).parent
    path = dev.dir / "running.properties"
    path.write_text(config + f"log.dirs={logs}\n")
    assert not doctor(dev.kz, path, status=0)["problem"]


def test_unresolvable_advertised_listener(kz, tmp_path):
    dev = kzlib.Dev(kz, tmp_path, options=["--advertised-host", "no-such-host..invalid"]).start()
    try:
        found = doctor(kz, "--bootstrap-server", dev.bootstrap)["problem"]
        assert any(
            "no-such-host..invalid" in p and "does not resolve" in p and "advertised.listeners" in p for p in found
        ), found
    finally:
        dev.stop()


def test_zoo_cfg(dev, tmp_path):
    data = tmp_path / "zk"
    data.mkdir()
    ports = [kzlib.free_port() for _ in range(7)]
    path = tmp_path / "zoo.cfg"
    path.write_text(
        f"dataDir={data}\nclientPort={ports[6]}\ninitLimit=5\nsyncLimit=2\n"
        + "".join(f"server.{i + 1}=127.0.0.1:{ports[2 * i]}:{ports[2 * i + 1]}\n" for i in range(3))
    )
    [problem] = doctor(dev.kz, path)["problem"]
    assert "myid" in problem and "echo 1 >" in problem
    (data / "myid").write_text("1\n")
    found = doctor(dev.kz, path)["problem"]
    assert any("server.2" in p and "nothing is listening" in p for p in found) and any(
        "no quorum: 1 of 3" in p for p in found
    )


def test_no_route_to_host(kz):
    script = f"ip link set lo up; ip route add unreachable 10.1.2.3; exec {shlex.quote(kz)} doctor 10.1.2.3:9092"
    p = kzlib.run(*namespaces.unshare("-n"), "sh", "-c", script, check=1)
    assert "no route to host\n" in p.stdout and "if `ping 10.1.2.3` gets a response" in p.stdout


def test_other_protocols(kz, tmp_path):
    authority = certs.Authority(tmp_path)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(authority.issue("localhost"))
    with socket.create_server(("127.0.0.1", 0)) as listener:

        def serve():
            while True:
                try:
                    connection = listener.accept()[0]
                except OSError:
                    return
                try:
                    context.wrap_socket(connection, server_side=True)
                except OSError, ssl.SSLError:
                    connection.close()

        threading.Thread(target=serve, daemon=True).start()
        [problem] = doctor(kz, f"127.0.0.1:{listener.getsockname()[1]}")["problem"]
        assert "uses TLS" in problem


def test_a_key_with_two_values(kz, tmp_path):
    path = tmp_path / "zoo.cfg"
    path.write_text(
        f"dataDir={tmp_path}\nclientPort={kzlib.free_port()}\ninitLimit=5\nsyncLimit=2\nserver.1=a:1:2\n"
        "server.1=b:1:2\n"
    )
    p = kzlib.run(kz, "doctor", path, "-o", "json")
    assert "server.1 is also set in line 5" in p.stdout


def test_errors_in_a_log_and_on_the_command_line(kz, tmp_path):
    log = tmp_path / "producer.log"
    log.write_text(
        "".join(
            f"[2023-04-10 20:01:57,{i}] WARN [Producer clientId=console-producer] Bootstrap broker 192.168.30.18:2181 "
            "(id: -1 rack: null) "
            "disconnected (org.apache.kafka.clients.NetworkClient)\n"
            for i in range(373, 376)
        )
    )
    [problem] = doctor(kz, log)["problem"]
    assert problem.startswith(f"{log}:1 and 2 more lines: the client was given ZooKeeper's address")
    p = kzlib.run(kz, "doctor", "Replication factor: 2 larger than available brokers: 1", check=1)
    assert "more replicas than there are live brokers" in p.stdout
    assert "memory limit" in kzlib.run(kz, "doctor", "OOMKilled", check=1).stdout  # not treated as a host name


@pytest.mark.parametrize("name", ["server.log", "output.txt"])
def test_a_log_that_lists_the_settings_is_not_a_configuration(kz, tmp_path, name):
    (tmp_path / name).write_text(
        "[2027-01-04 10:00:00,900] INFO KafkaConfig values: \n\tbroker.id = 1\n\tlog.dirs = /var/lib/kafka\n"
        " (kafka.server.KafkaConfig)\njava.io.IOException: No space left on device\n"
    )
    [problem] = doctor(kz, tmp_path / name)["problem"]
    assert "a disk is full" in problem


def test_unrecognized_text_is_not_reported_as_healthy(kz, tmp_path):
    """kz doctor may report success only for servers and configurations that it has checked."""
    log = tmp_path / "app.log"
    log.write_text("all fine\nERROR something odd\n")
    for word, expected in (
        ("some unknown message", "does not recognize this message"),
        (log, "contains no error that kz doctor recognizes"),
    ):
        p = kzlib.run(kz, "doctor", word, check=0)
        assert expected in p.stdout and "no problems found" not in p.stdout


def test_a_single_word_may_be_an_error_or_a_file(kz, tmp_path):
    assert "different cluster" in kzlib.run(kz, "doctor", "InconsistentClusterIdException", check=1).stdout
    assert "no-such.log: not found" in kzlib.run(kz, "doctor", "no-such.log", check=1, cwd=tmp_path).stdout
