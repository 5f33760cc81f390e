"""Trailing comments in properties files, which tutorials often contain, become part of the value. One failed start
reports every such line with the cause, and creates no files."""

import re

import pytest

import kzlib

CAUSE = "the comment is read as part of the"


def bad_lines(text, name):
    return sorted(int(n) for n in re.findall(rf"{name}:(\d+): .*{CAUSE}", text))


@pytest.mark.parametrize("daemon", [[], ["-daemon"]], ids=["foreground", "daemon"])
def test_server_properties(kz, tmp_path, daemon):
    lines = [
        "broker.id=0#21行,broker的全局唯一编号",
        "listeners=PLAINTEXT://127.0.0.1:9092#31行",
        "num.io.threads=8 #45行",
        f"log.dirs={tmp_path}/data#60行,logs",
        "log.retention.hours=168 // a week",
        "zookeeper.connect=127.0.0.1:1/kafka # zk",
        "num.partitions=many",
        "log.segment.bytes=1",
    ]
    (tmp_path / "server.properties").write_text("\n".join(lines))
    output = kzlib.run(
        kz,
        "kafka-server-start",
        *daemon,
        "server.properties",
        cwd=tmp_path,
        env={"LOG_DIR": str(tmp_path / "out")},
        check=1,
    ).stderr
    assert bad_lines(output, "server.properties") == [1, 2, 3, 4, 5, 6]
    assert lines[0] in output
    assert len(output.splitlines()) == 8 and "7: num.partitions=many" in output and "8: log.segment.bytes=1" in output
    assert bad_lines(
        kzlib.run(kz, "doctor", "server.properties", cwd=tmp_path, check=1).stdout, "server.properties"
    ) == [1, 2, 3, 4, 5, 6]
    assert [p.name for p in tmp_path.iterdir()] == ["server.properties"]


def test_values_that_may_contain_a_hash(dev, tmp_path):
    """An existing directory with # in its name may hold data, and passwords can contain any character."""
    (tmp_path / "disk #1").mkdir()
    (tmp_path / "server.properties").write_text(
        f"zookeeper.connect={dev.zookeeper}/hash\nlisteners=PLAINTEXT://127.0.0.1:0\nlog.dirs={tmp_path}/disk #1\n"
        "ssl.key.password=hunter2 # secret\nssl.keystore.password=a#b\nbroker.rack=r1 # first\n"
    )
    p = kzlib.Process([dev.kz, "kafka-server-start", tmp_path / "server.properties"], tmp_path / "out")
    try:
        kzlib.wait_for("the broker", lambda: p.assert_alive() or "started (kafka.server.KafkaServer)" in p.output())
    finally:
        p.stop()
    assert (
        bad_lines(p.output(), "server.properties") == [4, 6]
        and "exists and is used" in p.output()
        and "hunter2" not in p.output()
    )


@pytest.mark.parametrize(
    "command, status",
    [("zk-server start", 1), ("zk-server start-foreground", 2), ("zookeeper-server-start", 2), ("doctor", 1)],
)
def test_zoo_cfg(kz, tmp_path, command, status):
    """Line 7 does not stop Apache ZooKeeper, so it causes only a warning once the server starts."""
    lines = [
        "tickTime=2000 #通信心跳时间",
        "initLimit=10#Leader和Follower",
        f"dataDir={tmp_path}/data#修改",
        f"dataLogDir={tmp_path}/logs #添加",
        "clientPort=2181 #客户端连接端口",
        "server.1=127.0.0.1:3188:3288#添加",
        "4lw.commands.whitelist=* # all",
        "syncLimit=five",
    ]
    (tmp_path / "zoo.cfg").write_text("\n".join(lines))
    p = kzlib.run(kz, *command.split(), tmp_path / "zoo.cfg", env={"ZOO_LOG_DIR": str(tmp_path / "out")}, check=status)
    assert (
        bad_lines(p.stdout + p.stderr, "zoo.cfg") == [1, 2, 3, 4, 5, 6] and "8: syncLimit=five" in p.stdout + p.stderr
    )
    assert [p.name for p in tmp_path.iterdir()] == ["zoo.cfg"]


def test_initialize_creates_no_directory(kz, tmp_path):
    (tmp_path / "zoo.cfg").write_text(f"dataDir={tmp_path}/data # here\n")
    assert CAUSE in kzlib.run(kz, "zk-server-initialize", "--configfile", tmp_path / "zoo.cfg", check=1).stderr
    assert [p.name for p in tmp_path.iterdir()] == ["zoo.cfg"]
