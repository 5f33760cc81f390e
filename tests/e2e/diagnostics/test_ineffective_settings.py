"""The servers name the settings that do not do what their author expects."""

import kzlib

PROVIDER = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"


def startup_log(kz, tmp_path, command, lines, ready, env=None):
    path = tmp_path / "server.cfg"
    path.write_text("".join(line + "\n" for line in lines))
    (tmp_path / "server.out").unlink(missing_ok=True)
    server = kzlib.Process([kz, command, path], tmp_path / "server.out", env={"LOG_DIR": str(tmp_path), **(env or {})})
    try:
        kzlib.wait_for("the server to start", lambda: server.assert_alive() or ready(server))
        return server.output()
    finally:
        server.stop()


def zookeeper_log(kz, tmp_path, *lines, env=None):
    port = kzlib.free_port()
    base = [f"dataDir={tmp_path}/zk", f"clientPort={port}", "clientPortAddress=127.0.0.1", "admin.enableServer=false"]
    return startup_log(kz, tmp_path, "zookeeper-server-start", [*lines, *base], lambda _: kzlib.can_connect(port), env)


def broker_log(dev, tmp_path, *lines):
    base = [
        f"log.dirs={tmp_path}/data",
        f"zookeeper.connect={dev.zookeeper}/{tmp_path.name}",
        f"listeners=PLAINTEXT://127.0.0.1:{kzlib.free_port()}",
    ]
    return startup_log(
        dev.kz, tmp_path, "kafka-server-start", [*lines, *base], lambda s: "started (kafka" in s.output()
    )


def test_security_keys_are_explained_as_apache_treats_them(kz, tmp_path):
    log = zookeeper_log(kz, tmp_path, "requireClientAuthScheme=sasl", "jaasLoginRenew=1", "audit.impl.class=a.B")
    assert "clients without a login can still connect" in log
    assert "tunes the Java" not in log

    text = " ".join(kzlib.run(kz, "config", "explain", "letAnySaslUserDoX", check=0).stdout.split())
    assert "apply to every client that has logged in" in text


def test_missing_auth_provider(kz, tmp_path, jaas):
    env = {"KAFKA_OPTS": jaas["server"]}
    assert "no authProvider" in zookeeper_log(kz, tmp_path, env=env)
    assert "no authProvider" not in zookeeper_log(kz, tmp_path, PROVIDER, env=env)


def test_commas_in_super_users(dev, tmp_path):
    assert "separate them with semicolons" in broker_log(dev, tmp_path, "super.users=User:admin, User:bob")
    assert "semicolons" not in broker_log(dev, tmp_path, "super.users=User:CN=a,OU=b;User:bob")


def test_overridden_key(dev, tmp_path):
    assert "server.cfg:1) is ignored, because log.dirs" in broker_log(dev, tmp_path, "log.dir=/unused")


def test_repeated_key_of_zookeeper(kz, tmp_path):
    log = zookeeper_log(kz, tmp_path, "tickTime=1000", "tickTime=2000")
    assert "server.cfg:1: tickTime is ignored here, because line 2 sets it again" in log


def test_repeated_key_of_a_broker(dev, tmp_path):
    log = broker_log(dev, tmp_path, "num.partitions=2", "num.partitions=3", "num.partitions=3")
    assert "server.cfg:1: num.partitions is ignored here, because line 3 sets it again" in log
    assert "server.cfg:2:" not in log

    report = kzlib.run(dev.kz, "doctor", tmp_path / "server.cfg").stdout
    assert report.count("num.partitions is") == 1
