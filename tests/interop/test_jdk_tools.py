"""The JDK's jps, jstack, jcmd and jmap, on servers that a home's scripts have started in the background."""

import os
import signal

import kzlib


def jdk(tool, *args, **kw):
    return kzlib.run(kzlib.require(tool), "-J-Xmx32m", "-J-XX:TieredStopAtLevel=1", *args, **kw)


def listed(*options):
    return dict(line.partition(" ")[::2] for line in jdk("jps", *options, check=0).stdout.splitlines())


def test_jps_lists_the_servers_and_the_other_tools_leave_them_running(kz, tmp_path):
    kzlib.run(kzlib.REPO / "scripts/install.sh", kz, "", tmp_path, tmp_path / "k", tmp_path / "z", check=0)
    zk_port, port = kzlib.free_port(), kzlib.free_port()
    zoo_cfg, properties = tmp_path / "zoo.cfg", tmp_path / "server.properties"
    zoo_cfg.write_text(f"dataDir={tmp_path}/zk\nclientPort={zk_port}\nadmin.enableServer=false\n")
    properties.write_text(
        f"log.dirs={tmp_path}/data\nlisteners=PLAINTEXT://127.0.0.1:{port}\nzookeeper.connect=127.0.0.1:{zk_port}\n"
    )
    try:
        kzlib.run(tmp_path / "z/bin/zkServer.sh", "start", zoo_cfg, check=0)
        env = {"KAFKA_HEAP_OPTS": "-Xmx1G", "KAFKA_OPTS": "-Da=b"}
        kzlib.run(tmp_path / "k/bin/kafka-server-start.sh", "-daemon", properties, env=env, check=0)
        (zookeeper,), (broker,) = (map(str, kzlib.processes(str(file))) for file in (zoo_cfg, properties))
        assert {zookeeper: "QuorumPeerMain", broker: "Kafka"}.items() <= listed().items()
        details = listed("-lmvV")
        assert details[zookeeper] == f"org.apache.zookeeper.server.quorum.QuorumPeerMain {zoo_cfg}"
        assert details[broker] == f"kafka.Kafka {properties} -Xmx1G -Da=b"

        for command in ("jstack", broker), ("jcmd", zookeeper, "Thread.print"), ("jmap", "-histo", broker):
            result = jdk(*command)
            assert "does not support the attach mechanism" in result.stdout + result.stderr
        os.kill(int(broker), signal.SIGQUIT)  # which they send if they cannot read the file
        kzlib.wait_for("the warning", lambda: "Ignoring SIGQUIT" in (tmp_path / "k/logs/server.log").read_text())
        assert kzlib.can_connect(port) and kzlib.can_connect(zk_port)

        os.kill(int(broker), signal.SIGKILL)
        kzlib.run(tmp_path / "z/bin/zkServer.sh", "stop", zoo_cfg, check=0)
        kzlib.wait_for("jps to list neither", lambda: not {zookeeper, broker} & listed().keys())
    finally:
        kzlib.kill_processes(str(tmp_path))
