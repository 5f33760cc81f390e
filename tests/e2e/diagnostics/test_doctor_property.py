"""Property test: kz doctor reports a problem if and only if the server cannot start, and it changes no file.

Each case injects faults into the files of a server that has run before: first each fault by itself, then random
combinations."""

import os
import pathlib
import random
import shutil
import socket
import struct
import tempfile

import pytest

import kzlib

NOBODY = 65534
# File permissions do not apply to root.
AS_USER = ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"] if os.geteuid() == 0 else []


@pytest.fixture(scope="module")
def shared(kz):
    """A directory that the unprivileged user can reach, with a copy of kz."""
    with tempfile.TemporaryDirectory(prefix="kz-doctor-") as directory:
        os.chmod(directory, 0o755)
        shutil.copy(kz, f"{directory}/kz")
        yield pathlib.Path(directory)
        kzlib.run("chmod", "-R", "u+rwX", directory)


@pytest.fixture(scope="module")
def busy_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield listener.getsockname()[1]


class ConfiguredServer:
    def __init__(self, shared, command, name, serving):
        self.kz, self.command, self.serving = shared / "kz", command, serving
        self.dir = pathlib.Path(tempfile.mkdtemp(dir=shared))
        if AS_USER:
            os.chown(self.dir, NOBODY, NOBODY)
        self.config, self.data, self.values = self.dir / name, self.dir / "data", {}
        self.env = {"ZOO_LOG_DIR": str(self.dir)}

    def write(self):
        self.config.write_text("".join(f"{key}={value}\n" for key, value in self.values.items()))

    def starts(self, meanwhile=lambda: None):
        self.write()
        log = self.dir.with_suffix(".log")
        log.unlink(missing_ok=True)
        p = kzlib.Process([*AS_USER, self.kz, *self.command, self.config], log, env=self.env, cwd=self.dir)
        try:
            kzlib.wait_for("the server to start or exit", lambda: not p.alive() or self.serving in p.output())
            started = p.alive()
            if started:
                meanwhile()
        finally:
            assert p.stop() >= 0, p.output()
        self.output = p.output()
        return started

    def files(self):
        return {
            path: (s.st_size, s.st_mtime_ns)
            for directory, names, files in os.walk(self.dir)
            for name in [".", *names, *files]
            if os.access(path := f"{directory}/{name}", os.F_OK) and (s := os.stat(path))
        }

    def check(self, faults):
        for fault in faults:
            fault(self)
        self.write()
        before = self.files()
        doctor = kzlib.run(*AS_USER, self.kz, "doctor", self.config, env=self.env, cwd=self.dir)
        assert self.files() == before
        problems = [line for line in doctor.stdout.splitlines() if line.startswith("problem")]
        started = self.starts()
        assert doctor.returncode in ((1,) if problems else (0, 1)), doctor.stderr
        assert started == (not problems), f"doctor:\n{doctor.stdout}{doctor.stderr}\nthe server:\n{self.output[-2000:]}"
        return started


def setting(**values):
    return lambda s: s.values.update({key.replace("_", "."): str(value).format(s=s) for key, value in values.items()})


def content(pattern, text):
    return lambda s: [path.write_text(text) for path in s.data.glob(pattern) if os.access(path, os.W_OK)]


def mode(pattern, bits):
    return lambda s: [path.chmod(bits) for path in s.dir.glob(pattern)]


def environment(**values):
    return lambda s: s.env.update(values)


def znode(*words):
    return lambda s: kzlib.run(s.kz, "zk-cli", "-server", s.zookeeper, *(word.format(s=s) for word in words))


def cases(harmless, fatal):
    """Test parameters: the faults, and whether the server must start. That is None for combinations, where one fault
    may undo another."""
    rng = random.Random(22)
    names = [*harmless, *fatal]
    found = [([name], name in harmless) for name in names] + [
        (sorted(rng.sample(names, 2), key=names.index), None) for _ in range(6)
    ]
    return [
        pytest.param([(harmless | fatal)[name] for name in chosen], starts, id="+".join(chosen))
        for chosen, starts in found
    ]


BROKER_HARMLESS = {
    "nothing": lambda s: None,
    "PLAIN without users": setting(
        listeners="PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0", sasl_enabled_mechanisms="PLAIN"
    ),
    "unknown key": setting(no_such_key=1),
    "crash": lambda s: (s.data / ".kafka_cleanshutdown").unlink(),
    "second directory": setting(log_dirs="{s.data},{s.dir}/more/data"),
}
BROKER_FATAL = {
    "comment": setting(num_partitions="1 # one"),
    "bad escape": setting(broker_rack="C:\\users"),
    "bad port": setting(zookeeper_connect="127.0.0.1:218111"),
    "no ZooKeeper": setting(zookeeper_connect="127.0.0.1:1", zookeeper_connection_timeout_ms=200),
    "no time to connect": setting(zookeeper_session_timeout_ms=0),
    "wrong chroot": setting(zookeeper_connect="{s.zookeeper}{s.chroot}-typo"),
    "ZooKeeper wiped": znode("deleteall", "{s.chroot}"),
    "ZooKeeper ACL": znode("setAcl", "{s.chroot}/brokers/ids", "world:anyone:r"),
    "unreadable znode": znode("setAcl", "{s.chroot}/cluster/id", "world:anyone:a"),
    "foreign address": setting(listeners="PLAINTEXT://192.0.2.1:9092"),
    "port in use": setting(listeners="PLAINTEXT://127.0.0.1:{s.busy}"),
    "metrics port in use": setting(kz_metrics_port="{s.busy}"),
    "no key store": setting(
        listeners="PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0",
        ssl_keystore_location="{s.dir}/none.jks",
        ssl_keystore_password="x",
    ),
    "no JAAS file": environment(KAFKA_OPTS="-Djava.security.auth.login.config=/nonexistent/jaas.conf"),
    "bad variable": environment(KAFKA_NUM_IO_THREADS="0"),
    "bad super user": setting(authorizer_class_name="kafka.security.authorizer.AclAuthorizer", super_users="admin"),
    "other id": setting(broker_id=7),
    "directory twice": setting(log_dirs="{s.data},{s.data}/"),
    "directory is a file": setting(log_dirs="{s.config}"),
    "KRaft directory": content("meta.properties", "version=1\nnode.id=1\n"),
    "unreadable segment": mode("data/t-0/*.log", 0),
    "read-only lock": mode("data/.lock", 0o444),
    "read-only directory": mode("data", 0o555),
}


@pytest.mark.parametrize("faults, starts", cases(BROKER_HARMLESS, BROKER_FATAL))
def test_broker(dev, shared, busy_port, faults, starts):
    s = ConfiguredServer(shared, ["kafka-server-start"], "server.properties", "started (kafka.server.KafkaServer)")
    port = kzlib.free_port()
    s.zookeeper, s.chroot, s.busy = dev.zookeeper, f"/{s.dir.name}", busy_port
    s.values = {
        "broker.id": 1,
        "listeners": f"PLAINTEXT://127.0.0.1:{port}",
        "log.dirs": s.data,
        "zookeeper.connect": s.zookeeper + s.chroot,
    }
    assert s.starts(
        lambda: kzlib.run(
            s.kz, "console-producer", "--bootstrap-server", f"127.0.0.1:{port}", "--topic", "t", "--timeout", 0,
            input="a\n", check=0,
        )
    ), s.output  # fmt: skip
    assert starts in (s.check(faults), None)


def corrupt_log(s):
    for path in s.data.glob("version-2/log.*"):
        with open(path, "r+b") as file:
            file.write(struct.pack(">i", 0x12345678))


ZOOKEEPER_HARMLESS = {
    "nothing": lambda s: None,
    "unknown key": setting(noSuchKey=1),
    "purge": setting(autopurge_purgeInterval=1),
    "read-only lock": mode("data/.kz-lock", 0o444),
    "read-only log": mode("data/version-2/log.*", 0o444),
}
ZOOKEEPER_FATAL = {
    "comment": setting(tickTime="2000 # ms"),
    "port in use": setting(clientPort="{s.busy}"),
    "foreign address": setting(clientPortAddress="192.0.2.1"),
    "no key store": setting(secureClientPort=1, ssl_keyStore_location="{s.dir}/none.jks", ssl_clientAuth="none"),
    "unknown metrics provider": setting(metricsProvider_className="com.example.Metrics"),
    "no JAAS file": environment(SERVER_JVMFLAGS="-Djava.security.auth.login.config=/nonexistent/jaas.conf"),
    "logs among snapshots": setting(dataLogDir="{s.dir}/elsewhere"),
    "corrupt log": corrupt_log,
    "no snapshot": lambda s: [path.unlink() for path in s.data.glob("version-2/snapshot.*")],
    "unreadable log": mode("data/version-2/log.*", 0),
    "unreadable lock": mode("data/.kz-lock", 0),
}
STANDALONE_FATAL = {
    "admin port in use": setting(
        admin_enableServer="true", admin_serverAddress="127.0.0.1", admin_serverPort="{s.busy}"
    )
}
ENSEMBLE_FATAL = {
    "election port in use": setting(server_1="127.0.0.1:1:{s.busy}"),
    "other myid": content("myid", "9"),
    "corrupt epoch": content("version-2/currentEpoch", "x"),
    "old accepted epoch": content("version-2/acceptedEpoch", "0"),
    "no quorum key store": setting(sslQuorum="true", ssl_quorum_keyStore_location="{s.dir}/none.jks"),
}


def zookeeper_that_has_run(shared, busy_port, ensemble):
    s = ConfiguredServer(
        shared,
        ["zk-server", "start-foreground"],
        "zoo.cfg",
        "Starting quorum peer" if ensemble else "Serving clients on port",
    )
    port, s.busy = kzlib.free_port(), busy_port
    s.values = {
        "dataDir": s.data,
        "clientPort": port,
        "clientPortAddress": "127.0.0.1",
        "admin.enableServer": "false",
        "preAllocSize": 64,
    }
    if ensemble:
        s.values |= {
            "standaloneEnabled": "false",
            "initLimit": 5,
            "syncLimit": 5,
            "server.1": f"127.0.0.1:{kzlib.free_port()}:{kzlib.free_port()}",
        }
        kzlib.run(*AS_USER, "sh", "-c", f"mkdir {s.data} && echo 1 > {s.data}/myid", check=0)

    def write():
        kzlib.wait_for("a quorum", lambda: "Mode" in kzlib.four_letter(port, "srvr"))
        kzlib.run(s.kz, "zk-cli", "-server", f"127.0.0.1:{port}", "create", "/a", check=0)

    assert s.starts(write), s.output
    return s


@pytest.mark.slow
@pytest.mark.parametrize("faults, starts", cases(ZOOKEEPER_HARMLESS, STANDALONE_FATAL | ZOOKEEPER_FATAL))
def test_standalone_zookeeper(shared, busy_port, faults, starts):
    assert starts in (zookeeper_that_has_run(shared, busy_port, False).check(faults), None)


@pytest.mark.parametrize("faults, starts", cases({"nothing": lambda s: None}, ENSEMBLE_FATAL))
def test_ensemble_member(shared, busy_port, faults, starts):
    assert starts in (zookeeper_that_has_run(shared, busy_port, True).check(faults), None)


def test_an_inter_broker_listener_that_the_cluster_lacks(kz, dev, tmp_path):
    file = tmp_path / "server.properties"
    file.write_text(
        f"broker.id=77\nzookeeper.connect={dev.zookeeper}\nlog.dirs={tmp_path}/data\nlisteners=INSIDE://127.0.0.1:0\n"
        "listener.security.protocol.map=INSIDE:PLAINTEXT\ninter.broker.listener.name=INSIDE\n"
    )
    assert "has no listener INSIDE" in kzlib.run(kz, "doctor", file, check=1).stdout
