"""What is too large for the cluster's metadata is one error, and a ZooKeeper that lost its data is named as such."""
import shutil

import kzlib


def test_too_many_partitions(dev, topic):
    refused = dev.tool("topics", "--create", "--topic", topic, "--partitions", 2147483647, "--replication-factor", 1, check=1)
    assert "Number of partitions must not be larger than 100000" in refused.stdout + refused.stderr
    # Within the bound, but its znode exceeds what ZooKeeper takes.
    refused = dev.tool("topics", "--create", "--topic", topic, "--partitions", 100000, "--replication-factor", 1, check=1)
    assert "jute.maxbuffer" in refused.stdout + refused.stderr
    assert (dev.data / "kz-dev.log").read_text().count("closes the connection whenever a request of") == 1
    dev.create_topic(topic)
    for words in ("--create", "--topic", "other", "--replication-factor", 1), ("--alter", "--topic", topic):
        refused = dev.tool("topics", "--zookeeper", dev.zookeeper, *words, "--partitions", 2147483647, check=1)
        assert "Number of partitions must not be larger than 100000" in refused.stdout + refused.stderr
    assert dev.process.alive()


def test_a_zookeeper_that_comes_back_empty(kz, tmp_path):
    zk_port, port = kzlib.free_port(), kzlib.free_port()
    data = tmp_path / "zk"
    config = tmp_path / "zoo.cfg"
    config.write_text(f"dataDir={data}\nclientPort={zk_port}\nadmin.enableServer=false\n")
    properties = tmp_path / "server.properties"
    properties.write_text(f"broker.id=0\nzookeeper.connect=127.0.0.1:{zk_port}\nlog.dirs={tmp_path}/logs\n"
                          f"listeners=PLAINTEXT://127.0.0.1:{port}\noffsets.topic.replication.factor=1\n")

    def zookeeper(log):
        started = kzlib.Process([kz, "zk-server", "start-foreground", config], tmp_path / log)
        kzlib.wait_for("ZooKeeper", lambda: kzlib.can_connect(zk_port))
        return started

    zk = zookeeper("zk-1.log")
    broker = kzlib.Process([kz, "kafka-server-start", properties], tmp_path / "broker.log")
    try:
        kzlib.wait_for("the broker", lambda: "Ready to serve as the new controller" in broker.output())
        server = ["--bootstrap-server", f"127.0.0.1:{port}"]
        kzlib.run(kz, "topics", *server, "--create", "--topic", "before", check=0)
        zk.stop()
        shutil.rmtree(data)
        zk = zookeeper("zk-2.log")
        lost = "ZooKeeper no longer has any data for this Kafka cluster"
        kzlib.wait_for("the broker to say it", lambda: lost in broker.output())
        refused = kzlib.run(kz, "topics", *server, "--create", "--topic", "after", check=1)
        assert lost in refused.stdout + refused.stderr
        refused = kzlib.run(kz, "topics", *server, "--describe", check=1, timeout=20)  # at once: a call's own time is 60 s
        assert lost in refused.stdout + refused.stderr
        assert lost in kzlib.run(kz, "status", *server, check=1).stdout
        # What it has it still serves.
        assert "before" in kzlib.run(kz, "topics", *server, "--list", check=0).stdout
    finally:
        broker.kill()
        zk.stop()
