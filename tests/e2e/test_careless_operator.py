"""What operators of a cluster get wrong: each is one line that names the thing and the remedy, and nothing is lost by it."""
import contextlib
import re
import shutil
import signal
import socket

import pytest

import kafkawire
import kzlib
from kafka_cluster import Cluster


@pytest.fixture
def cluster(kz, tmp_path):
    c = Cluster(kz, tmp_path, makes=("kz", "kz"), log_dirs=2)
    yield c
    c.close()


def lines(broker, text):
    return [line for line in broker.process.output().splitlines() if text in line]


def refused(cluster, broker_id, **keys):
    """What the start of another broker says before it ends."""
    path = cluster.dir / f"refused-{broker_id}.properties"
    keys = {"broker_id": broker_id, "log_dirs": cluster.dir / f"refused-{broker_id}", "zookeeper_connect": cluster.zookeeper, **keys}
    path.write_text("".join(f"{key.replace('_', '.')}={value}\n" for key, value in keys.items()))
    return kzlib.run(cluster.kz, "kafka-server-start", path, check=1).stderr


def test_two_brokers_with_one_address(cluster):
    """localhost:9092 on every host, say: clients of both would come to one of them."""
    first = f"127.0.0.1:{cluster.brokers[0].port}"
    why = refused(cluster, 7, listeners=f"PLAINTEXT://127.0.0.1:{kzlib.free_port()}", advertised_listeners=f"PLAINTEXT://{first}")
    assert f"Configured end points {first} in advertised listeners are already registered by broker 0: give each broker" in why


def test_stored_listeners_that_cannot_be_bound(cluster):
    """The running broker kept its port; the next start says where the value is, with a command that works."""
    broker = cluster.brokers[1]
    kzlib.run(cluster.kz, "configs", "--bootstrap-server", f"127.0.0.1:{broker.port}", "--alter", "--broker", "1",
              "--add-config", "listeners=PLAINTEXT://192.0.2.1:9092", check=0)
    broker.stop()
    broker.start(wait=False)
    assert broker.process.ends() == 1
    said = lines(broker, "listeners=PLAINTEXT://192.0.2.1:9092 comes from ZooKeeper")[-1]
    kzlib.run(cluster.kz, *said.split("To take it back: kz ")[1].split(), check=0)
    broker.start()


def test_listeners_of_other_names(cluster):
    """inter.broker.listener.name is not the same everywhere."""
    cluster.create_topic("t", 4, 2)
    first, second = cluster.brokers
    inside = f"INSIDE://127.0.0.1:{kzlib.free_port()}"
    names = "inter.broker.listener.name=INSIDE\nlistener.security.protocol.map=INSIDE:PLAINTEXT,PLAINTEXT:PLAINTEXT\n"
    missing = "by which this one speaks to other brokers (inter.broker.listener.name"
    second.stop()
    second.extra = f"listeners=PLAINTEXT://127.0.0.1:{second.port},{inside}\n{names}"
    second.start()
    kzlib.wait_for("the follower to say it", lambda: lines(second, f"Broker 0 has no listener INSIDE, {missing}"))
    second.stop()
    second.extra = f"listeners=INSIDE://127.0.0.1:{second.port}\n{names}"
    second.start(wait=False)
    kzlib.wait_for("the controller to say it", lambda: lines(first, f"Broker 1 has no listener PLAINTEXT, {missing}"))


def test_an_address_that_nobody_reaches(cluster):
    first, second = cluster.brokers
    nowhere = f"127.0.0.1:{kzlib.free_port()}"
    second.stop()
    second.extra = f"advertised.listeners=PLAINTEXT://{nowhere}\n"
    second.start(wait=False)
    [line] = kzlib.wait_for("the controller to say it", lambda: lines(first, f"Failed to send a control request to broker 1 at {nowhere}: "))
    assert "its advertised.listeners must be reachable from this host" in line


def test_a_log_directory_that_was_taken_out(cluster):
    """The only copies of some partitions were in it. They come back with it."""
    cluster.create_topic("t", 4, 1)
    out = []
    for partition in range(4):
        kzlib.run("kcat", "-b", cluster.bootstrap, "-P", "-t", "t", "-p", partition, input=f"{partition}\n", check=0)
        out.append(f"{partition}\n")

    def read():
        return [kzlib.run("kcat", "-b", cluster.bootstrap, "-C", "-t", "t", "-p", p, "-o", "beginning", "-e", "-q", check=0).stdout
                for p in range(4)]

    assert read() == out
    broker = cluster.brokers[1]
    broker.stop()
    away = broker.dirs.pop()
    [lost] = [d.name for d in away.iterdir() if re.fullmatch(r"t-\d", d.name)]
    broker.start()
    kzlib.wait_for("the broker to name what is missing", lambda: lines(
        broker, f"The logs of 1 partitions that no other broker leads (first: {lost}) were not found in the log directories"))
    assert str(broker.data) in lines(broker, "restore the directory before new records are written")[0]
    broker.stop()
    broker.dirs.append(away)
    broker.start()
    kzlib.wait_for("all records", lambda: read() == out)


def test_a_start_on_an_empty_zookeeper(cluster):
    """ZooKeeper came back empty, and a broker restarts: it must not begin another cluster there, which those that still run would join.
    With the old dataDir all is as before."""
    first, second = cluster.brokers
    cluster.create_topic("t", 2, 2)
    data, kept = cluster.dir / "zookeeper", cluster.dir / "kept"

    def restart_zookeeper(change):
        cluster.zk.stop()
        change()
        cluster.zk = kzlib.Process(cluster.zk.p.args, cluster.zk.log)
        kzlib.wait_for("ZooKeeper", lambda: kzlib.can_connect(int(cluster.zookeeper.split(":")[1])))

    restart_zookeeper(lambda: data.rename(kept))
    for broker in cluster.brokers:
        kzlib.wait_for("the brokers to say it", lambda: lines(broker, "ZooKeeper no longer has any data for this Kafka cluster"))  # noqa: B023
    first.stop()
    first.start(wait=False)
    assert first.process.ends() == 1
    assert lines(first, "The Cluster ID (none: ZooKeeper is empty) doesn't match stored clusterId Some(")
    assert kzlib.run(cluster.kz, "zk-cli", "-server", cluster.zookeeper, "ls", "/", check=0).stdout.endswith("[zookeeper]\n")
    # Whoever was the controller: the one that is left says why there is none, instead of a minute's silence.
    asked = kzlib.run(cluster.kz, "topics", "--bootstrap-server", f"127.0.0.1:{second.port}", "--describe", check=1, timeout=30)
    assert "ZooKeeper no longer has any data for this Kafka cluster" in asked.stdout + asked.stderr

    def put_back():
        shutil.rmtree(data)
        kept.rename(data)

    restart_zookeeper(put_back)
    first.start()
    cluster.wait_in_sync("t")


def test_a_start_that_fails_leaves_nothing_to_recover(cluster):
    cluster.create_topic("t", 2, 2)
    broker = cluster.brokers[1]
    broker.stop()
    with socket.create_server(("127.0.0.1", broker.port)):
        assert broker.start(wait=False).process.ends() == 1
    assert lines(broker, "Loading 1 logs") and lines(broker, "failed to bind")
    broker.start()
    assert len(lines(broker, "after clean shutdown")) == 2


@pytest.mark.parametrize("length, code, what", [(-1, 2, "batch header"), (1 << 30, 0, "batch that is not whole")])
def test_damage_that_a_reader_meets_is_named_once(own_dev, length, code, what):
    dev, batch = own_dev, kafkawire.batch((None, b"v" * 900, 1))
    dev.create_topic("t", 1, "--config", f"segment.bytes={30 * len(batch)}", "--config", "retention.ms=-1")
    with contextlib.closing(kafkawire.Connection(dev.port)) as client:
        for _ in range(60):
            client.ask("Produce", 8, Acks=1, TimeoutMs=5000, TopicData=[{"Name": "t", "PartitionData": [{"Index": 0, "Records": batch}]}])
    dev.stop()
    segments = [dev.data / f"kafka/t-0/{base:020}.log" for base in (0, 30)]
    for segment in segments:
        with segment.open("r+b") as file:
            file.seek(2 * len(batch) + 8)
            file.write(length.to_bytes(4, "big", signed=True))
    dev.start()
    with contextlib.closing(kafkawire.Connection(dev.port)) as client:
        def read(offset):
            return client.ask("Fetch", 4, ReplicaId=-1, MaxBytes=1 << 20, Topics=[{"Topic": "t", "Partitions": [
                {"Partition": 0, "FetchOffset": offset, "PartitionMaxBytes": 1 << 20}]}])["Responses"][0]["Partitions"][0]

        kzlib.wait_for("what lies behind the damage", lambda: read(20)["Records"])
        assert [read(offset)["ErrorCode"] for offset in (2, 32) * 3] == [code] * 6
    dev.stop()
    for segment in segments:
        assert (dev.data / "kz-dev.log").read_text().count(f"{segment} is damaged: {what} at {2 * len(batch)}.") == 1


def test_a_session_that_expires_is_one_line(kz, tmp_path):
    c = Cluster(kz, tmp_path, makes=("kz",), extra="zookeeper.session.timeout.ms=2000\n")
    try:
        c.create_topic("t", 440, 1)
        broker = c.brokers[0]
        before = len(broker.process.output())
        broker.process.kill(signal.SIGSTOP)
        kzlib.wait_for("its end in ZooKeeper", lambda: "[]" in kzlib.run(kz, "zk-cli", "-server", c.zookeeper, "ls", "/brokers/ids").stdout)
        broker.process.kill(signal.SIGCONT)
        kzlib.wait_for("a new topic", lambda: c.tool("topics", "--create", "--if-not-exists", "--topic", "after", check=0))
        said = [line for line in broker.process.output()[before:].splitlines() if " INFO " not in line and "replication.factor" not in line]
        assert len(said) <= 1 and all("session" in line.lower() and "WARN" in line for line in said), said
    finally:
        c.close()
