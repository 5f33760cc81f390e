"""The entry scripts of the container images with real servers, as process 1 of a chroot in new namespaces. No image is
needed."""

import os
import pathlib
import re
import shutil
import signal
import sys

import pytest

import kzlib
from kzlib import jmx
from kzlib.kafka import transactions
from kzlib.security import certs, kerberos
from kzlib.system import libraries, namespaces
from kzlib.zookeeper import zklib

PATH = "/kz-bin:/usr/sbin:/usr/bin"
SCRAM_MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule"
CONFLUENT = "/etc/confluent/docker"
BITNAMI_CHECK = "/opt/bitnami/scripts/zookeeper/healthcheck.sh"
ENTER = """root=$1; shift
[ -z "$LIBRARY" ] || mount --bind "$LIBRARY" "$SYSTEM_LIBRARY"
mount --rbind /usr $root/usr; mount --rbind /dev $root/dev; mount -t proc proc $root/proc
mount --bind "$KZ" $root/kz-bin/kz
for volume in $VOLUMES; do mount --bind $root${volume%:*} $root${volume#*:}; done
for path in $READ_ONLY; do mount --bind -o ro $root$path $root$path; done
exec "$@"
"""


class Box:
    """A root file system like the image's. It shares the network with the test.

    Without root, the only user is the image's, 1000, who owns all files. A test that needs a second user or tests file
    permissions has the marker root."""

    def __init__(self, kz, root):
        self.kz, self.root, self.process, self.starts = kz, root, None, 0
        self.namespaces = ["--mount", "--pid"]
        shutil.copytree(kzlib.REPO / "packaging/image/rootfs", root)
        (root / "usr/bin").rename(root / "kz-bin")
        for name in ("bin", "sbin", "lib", "lib64"):
            (root / name).symlink_to("usr/" + name)
        (root / "kz-bin/kz").touch()
        for name in ("kafka-storage", "zookeeper-server-start", "zkServer.sh", "cub"):
            (root / "kz-bin" / name).symlink_to("kz")
        for name in (
            "usr",
            "dev",
            "proc",
            "tmp",
            "var/lib/kafka/data",
            "var/lib/zookeeper/data",
            "var/lib/zookeeper/log",
            "kafka",
            "data",
        ):
            (root / name).mkdir(parents=True, exist_ok=True)
        self.write("/etc/hosts", f"127.0.0.1 localhost {os.uname().nodename}\n")
        kzlib.run("chmod", "-R", "go+rX", root, check=0)  # the modes in a checkout depend on the umask
        if namespaces.IS_ROOT:
            kzlib.run("chown", "-hR", "1000:0", root, check=0)
            os.chown(root, 0, 0)
        (root / "tmp").chmod(0o1777)

    def owned_by_root(self):
        """Gives all files to root, as in the image with host directories that Docker has created."""
        kzlib.run("chown", "-hR", "0:0", self.root, check=0)
        (self.root / "etc/kafka").chmod(0o1777)
        return self

    def without_network(self):
        """For commands that probe the default ports, where the user's own servers may listen."""
        self.namespaces.append("--net")
        return self

    def owners(self, *paths):
        return [(self.root / path).stat().st_uid for path in paths]

    def write(self, path, text):
        self.root.chmod(0o755)
        file = self.root / path.lstrip("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def argv(self, command, env, user=1000, group=0, volumes="", read_only=""):
        if namespaces.IS_ROOT:
            chroot = "chroot", f"--userspec={user}:{group}", self.root
        else:
            assert user == 1000, "this test needs @pytest.mark.root"
            self.root.chmod(0o555)  # as in the image, the user cannot write to /
            chroot = "unshare", f"--map-user={user}", f"--map-group={group}", f"--root={self.root}"
        library, system_library = libraries.cxx_library() or ("", "")
        return [
            "env", f"KZ={self.kz}", f"VOLUMES={volumes}", f"READ_ONLY={read_only}",
            f"LIBRARY={library}", f"SYSTEM_LIBRARY={system_library}",
            *namespaces.unshare(*self.namespaces, "--kill-child"), "sh", "-ec", ENTER, "sh", self.root, *chroot,
            "env", "-i", f"PATH={PATH}",
            *(f"{k}={v}" for k, v in env.items()), *command.split(),
        ]  # fmt: skip

    def run(self, command, env=None, check=None, **options):
        return kzlib.run(*self.argv(command, env or {}, **options), check=check)

    def start(self, command, env, healthy=True, **options):
        self.starts += 1
        for file in self.health_files():
            file.unlink()
        self.process = kzlib.Process(self.argv(command, env, **options), f"{self.root}-{self.starts}.log")
        if healthy:
            self.wait_for("health", lambda: self.health_files() and self.health().returncode == 0)
        return self

    def health_files(self):
        return [file for place in ("etc/kafka", "tmp/*") for file in self.root.glob(f"{place}/kz-health.properties")]

    def wait_for(self, what, condition):
        return kzlib.wait_for(what, lambda: self.process.assert_alive() or condition())

    def health(self):
        return self.run("kz container health kafka")

    def log(self):
        return self.process.output()

    def init(self):
        return oldest_child(self.process.pid)

    def stop(self):
        os.kill(self.init(), signal.SIGTERM)
        return self.process.wait_for_exit()


def oldest_child(pid):
    return int(kzlib.run("pgrep", "--oldest", "--parent", pid, check=0).stdout)


@pytest.fixture(scope="module")
def box(kz, tmp_path_factory):
    umask = os.umask(0o022)  # as in a container
    if not os.stat(kz).st_mode & 0o001:  # the image's user must be able to run it
        kz = shutil.copyfile(kz, tmp_path_factory.mktemp("program") / "kz")
        kz.chmod(0o755)
    boxes = []

    def make():
        boxes.append(Box(kz, tmp_path_factory.mktemp("box") / "root"))
        return boxes[-1]

    yield make
    os.umask(umask)
    for each in boxes:
        if each.process and each.process.alive():
            # Changing the user has cleared the signal that --kill-child sets up, so the end of unshare would not end
            # process 1.
            kzlib.run("pkill", "-KILL", "--parent", each.process.pid)
            each.process.stop(signal.SIGKILL)
        each.root.chmod(0o755)  # otherwise pytest cannot delete the files of this run, and they fill the disk


@pytest.fixture(scope="module")
def zookeeper(box):
    port = kzlib.free_port()
    box().start(
        f"{CONFLUENT}/run ZOOKEEPER_CLIENT_PORT={port}",
        {"KZ_ROLE": "zookeeper", "ZOOKEEPER_ADMIN_ENABLE_SERVER": "false"},
    )
    return f"localhost:{port}"


def advertised(port):
    return {"KAFKA_ADVERTISED_LISTENERS": f"PLAINTEXT://localhost:{port}"}


def produce(kz, port, text, *more):
    patient = (
        "--request-timeout-ms",
        60000,
        "--message-send-max-retries",
        1000,
    )  # the defaults give up after a few seconds
    kzlib.run(
        kz, "console-producer", "-b", f"localhost:{port}", "--topic", "t", *patient, *more, input=text + "\n", check=0
    )


def consume(kz, port, *more):
    return kzlib.run(
        kz, "console-consumer", "-b", f"localhost:{port}", "--topic", "t", "--group", "g", "--from-beginning",
        "--max-messages", 1, *more, check=0,
    ).stdout  # fmt: skip


def describe(kz, port, topic):
    return kzlib.run(kz, "topics", "-b", f"localhost:{port}", "--describe", "--topic", topic).stdout


def sasl_topics(kz, port, authority, mechanism, user, password, *action):
    file = authority.dir / "client"
    file.write_text(
        f"security.protocol=SASL_SSL\nssl.truststore.type=PEM\nssl.truststore.location={authority.pem}\n"
        f"sasl.mechanism={mechanism}\n"
        f'sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="{user}" '
        f'password="{password}";\n'
    )
    return kzlib.run(kz, "topics", "-b", f"localhost:{port}", "--command-config", file, *action)


@pytest.mark.root
def test_a_wurstmeister_broker_started_as_root(kz, box, zookeeper):
    port, broker = kzlib.free_port(), box()
    os.chown(broker.root / "kafka", 0, 0)
    env = {
        "KAFKA_ZOOKEEPER_CONNECT": zookeeper + "/single",
        "HOSTNAME_COMMAND": "echo localhost",
        "KAFKA_PORT": port,
        "KAFKA_LISTNERS": "x",
        "KAFKA_CREATE_TOPICS": "big:1:2,made:2:1:compact",
        "CUSTOM_INIT_SCRIPT": "export KAFKA_BROKER_ID=7",
        "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": 0,
        "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": 1,
    }
    denied = broker.run("start-kafka.sh", env, volumes="/kafka", check=1)
    assert "run `chown -R 1000:0 /kafka` on the volume" in denied.stdout and denied.stderr == ""

    broker.start("start-kafka.sh", env, volumes="/kafka", user=0)
    assert os.stat(f"/proc/{oldest_child(broker.init())}/task").st_uid == 1000
    broker.wait_for("the topic", lambda: "cleanup.policy=compact" in describe(kz, port, "made"))
    produce(kz, port, "one")
    assert consume(kz, port) == "one\n"
    assert broker.stop() == 143
    log = broker.log()
    assert "[KafkaServer id=7] started" in log and "cannot create big yet" in log
    assert log.count("KAFKA_LISTNERS") == 1 and "Did you mean KAFKA_LISTENERS?" in log and "KAFKA_PORT" not in log

    # A recreated container has another host name.
    (data,) = (broker.root / "kafka").iterdir()
    assert (data / ".kafka_cleanshutdown").exists()
    data.rename(data.with_name("kafka-logs-old"))
    broker.start(
        "start-kafka.sh",
        {**env, "KAFKA_LOG4J_ROOT_LOGLEVEL": "WARN", "KAFKA_LOG4J_LOGGERS": "kafka.controller=INFO"},
        volumes="/kafka",
    )
    produce(kz, port, "two")
    assert consume(kz, port) == "two\n"
    assert "] started" not in broker.log() and "(kafka.controller." in broker.log()
    assert broker.stop() == 143


def test_three_confluent_brokers(kz, box, zookeeper):
    ports, brokers, connect = [kzlib.free_port() for _ in range(3)], [], zookeeper + "/three"
    for n, port in enumerate(ports):
        brokers.append(
            box().start(
                f"{CONFLUENT}/run",
                {
                    "KAFKA_ZOOKEEPER_CONNECT": connect,
                    "KAFKA_BROKER_ID": n,
                    **advertised(port),
                    "KAFKA_CREATE_TOPICS": "t:1:3",
                    "KAFKA_ZOOKEEPER_SESSION_TIMEOUT_MS": 40000,
                    "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": 0,
                    "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": 1,
                },
            )
        )
    for port in ports:
        kzlib.run(kz, "cub", "kafka-ready", "-b", f"localhost:{port}", 3, 60, check=0)
    kzlib.run(kz, "cub", "kafka-ready", 3, 60, "-z", connect, check=0)
    kzlib.wait_for(
        "a timely response",
        lambda: (
            "expected 4 brokers, but found only 3"
            in kzlib.run(kz, "cub", "kafka-ready", 4, 0, "-z", connect, check=1).stderr
        ),
    )
    brokers[0].wait_for("the topic", lambda: "ReplicationFactor: 3" in describe(kz, ports[0], "t"))
    produce(kz, ports[0], "one")
    assert consume(kz, ports[0]) == "one\n"
    brokers[0].wait_for(
        "the offsets topic", lambda: "ReplicationFactor: 3" in describe(kz, ports[0], "__consumer_offsets")
    )

    # The container outlives a killed broker until its watchdog has closed the session.
    os.kill(oldest_child(brokers[2].init()), signal.SIGKILL)
    assert brokers[2].process.wait_for_exit() == 137
    assert "[0, 1]" in kzlib.run(kz, "zk-cli", "-server", connect, "ls", "/brokers/ids").stdout
    assert brokers[2].health().returncode == 1
    assert [broker.stop() for broker in brokers[:2]] == [143, 143]


def replica_counts(kz, port, topic):
    """The sizes of the topic's replica lists and ISRs."""
    return {len(ids.split(",")) for ids in re.findall(r"(?:\tReplicas|Isr): ([\d,]+)", describe(kz, port, topic))}


@pytest.mark.slow
def test_capped_internal_topics_gain_replicas(kz, box, zookeeper):
    ports, connect = [kzlib.free_port() for _ in range(3)], zookeeper + "/growing"
    offsets, states = "__consumer_offsets", "__transaction_state"

    def start(number):
        env = {
            "KAFKA_ZOOKEEPER_CONNECT": connect,
            "KAFKA_BROKER_ID": number,
            **advertised(ports[number]),
            "KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS": 0,
            "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": 2,
            "KAFKA_TRANSACTION_STATE_LOG_NUM_PARTITIONS": 2,
            "KAFKA_CONTROLLED_SHUTDOWN_ENABLE": "false",
        }
        return box().start(f"{CONFLUENT}/run", env)

    def await_replicas(topic, count):
        first.wait_for(f"{count} replicas of {topic}", lambda: replica_counts(kz, ports[0], topic) == {count})

    first = start(0)
    produce(kz, ports[0], "one")
    assert consume(kz, ports[0]) == "one\n"
    transactions.producer(f"localhost:{ports[0]}", "id")
    await_replicas(offsets, 1)
    await_replicas(states, 1)

    second = start(1)
    await_replicas(offsets, 2)
    await_replicas(states, 2)
    assert "min.insync.replicas=1" in describe(kz, ports[0], states)
    recorded = "zk-cli", "-server", connect, "get", f"/brokers/topics/{offsets}/kz_replicas"
    first.wait_for("the record of the factor", lambda: "2" in kzlib.run(kz, *recorded).stdout.splitlines())
    lower = "--topic", offsets, "--replication-factor", 1, "--max-disk-usage", 100, "--yes"
    kzlib.run(kz, "rebalance", "-b", f"localhost:{ports[0]}", *lower, check=0)
    await_replicas(offsets, 1)

    third = start(2)
    await_replicas(states, 3)
    first.wait_for("the minimum ISR", lambda: "min.insync.replicas=2" in describe(kz, ports[0], states))
    assert replica_counts(kz, ports[0], offsets) == {1}
    assert [broker.stop() for broker in (third, second, first)] == [143] * 3


def test_an_internal_topic_keeps_the_factor_of_its_creator(kz, box, zookeeper):
    ports = [kzlib.free_port() for _ in range(2)]
    env = {
        "KAFKA_ZOOKEEPER_CONNECT": zookeeper + "/chosen",
        "KAFKA_TRANSACTION_STATE_LOG_NUM_PARTITIONS": 1,
        "KAFKA_CONTROLLED_SHUTDOWN_ENABLE": "false",
    }
    first = box().start(f"{CONFLUENT}/run", {**env, **advertised(ports[0])})
    create = "--create", "--topic", "__consumer_offsets", "--partitions", 1, "--replication-factor", 1
    kzlib.run(kz, "topics", "-b", f"localhost:{ports[0]}", *create, check=0)
    transactions.producer(f"localhost:{ports[0]}", "id")
    second = box().start(f"{CONFLUENT}/run", {**env, **advertised(ports[1])})
    first.wait_for("the second replica", lambda: replica_counts(kz, ports[0], "__transaction_state") == {2})
    assert replica_counts(kz, ports[0], "__consumer_offsets") == {1}
    assert [second.stop(), first.stop()] == [143, 143]


@pytest.mark.parametrize("default_factor, warns", [(1, False), (2, True)])
def test_doctor_knows_the_cap_of_the_internal_topics(kz, box, zookeeper, tmp_path, default_factor, warns):
    port, connect = kzlib.free_port(), f"{zookeeper}/doctor{default_factor}"
    env = {"KAFKA_ZOOKEEPER_CONNECT": connect, "KAFKA_DEFAULT_REPLICATION_FACTOR": default_factor, **advertised(port)}
    broker = box().start(f"{CONFLUENT}/run", env)
    report = kzlib.run(kz, "doctor", "-b", f"localhost:{port}", check=int(warns)).stdout
    assert ("consumer groups cannot start" in report) == ("transactional producers cannot start" in report) == warns
    assert broker.stop() == 143

    (file := tmp_path / "server.properties").write_text(
        f"broker.id=1001\nbroker.id.generation.enable=false\nzookeeper.connect={connect}\nlog.dirs={tmp_path}/data\n"
        f"listeners=PLAINTEXT://localhost:{port}\ndefault.replication.factor={default_factor}\n"
        "kz.internal.topics.replication.cap=true\n"
    )
    assert ("consumer groups cannot start" in kzlib.run(kz, "doctor", file).stdout) == warns


def test_a_broker_without_an_id_and_without_its_volume_says_that_it_is_new(box, zookeeper):
    env = {"KAFKA_ZOOKEEPER_CONNECT": zookeeper + "/recreated", **advertised(kzlib.free_port())}
    first = box().start(f"{CONFLUENT}/run", env)
    assert first.stop() == 143 and "If this broker replaces one" not in first.log()
    second = box().start(f"{CONFLUENT}/run", env)
    assert second.stop() == 143
    assert "Generated broker.id=1002, because the log directories are new. If this broker replaces one" in second.log()


def test_variables_are_utf8_and_a_mounted_file_is_iso_8859_1(kz, box, zookeeper):
    port, broker = kzlib.free_port(), box()
    broker.write("/mnt/shared/config/server.properties", "\ufeffbroker.rack=é\nlog.dirs=/var/lib/kafka/data/é\n")
    broker.start(f"{CONFLUENT}/run", {"KAFKA_ZOOKEEPER_CONNECT": zookeeper + "/données", **advertised(port)})
    assert '"rack":"Ã©"' in kzlib.run(kz, "zk-cli", "-server", zookeeper, "get", "/données/brokers/ids/1001").stdout
    assert broker.stop() == 143 and broker.log().count("broker.rack is read as ISO-8859-1") == 1
    assert (broker.root / "var/lib/kafka/data/é/meta.properties").exists()


class ScramBroker:
    """A broker with a SCRAM listener for clients, and one without logins for the brokers and the administrator."""

    def __init__(self, kz, container, **env):
        self.kz, self.box, self.port, self.internal = kz, container, kzlib.free_port(), kzlib.free_port()
        self.env = {
            "KAFKA_ADVERTISED_LISTENERS": f"CLIENT://localhost:{self.port},INTERNAL://localhost:{self.internal}",
            "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": "CLIENT:SASL_PLAINTEXT,INTERNAL:PLAINTEXT",
            "KAFKA_SASL_ENABLED_MECHANISMS": "SCRAM-SHA-512",
            "KAFKA_LISTENER_NAME_CLIENT_SCRAM___SHA___512_SASL_JAAS_CONFIG": f"{SCRAM_MODULE} required;",
            **env,
        }

    def variables(self, users):
        return {**self.env, "KAFKA_CLIENT_USERS": ",".join(users), "KAFKA_CLIENT_PASSWORDS": ",".join(users.values())}

    def stop(self):
        if self.box.process and self.box.process.alive():
            assert self.box.stop() == 143

    def restart(self, users, **env):
        self.stop()
        self.box.start("/etc/kafka/docker/run", {**self.variables(users), **env})

    def set_password(self, user, password):
        change = "--alter", "--user", user, "--add-config", f"SCRAM-SHA-512=[password={password}]"
        kzlib.run(self.kz, "configs", "-b", f"localhost:{self.internal}", *change, check=0)

    def accepts(self, user, password):
        file = self.box.root.with_name("client")
        file.write_text(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n"
            f'sasl.jaas.config={SCRAM_MODULE} required username="{user}" password="{password}";\n'
        )
        result = kzlib.run(self.kz, "topics", "-b", f"localhost:{self.port}", "--command-config", file, "--list")
        assert result.returncode == 0 or "uthenticat" in result.stderr, result.stderr
        return result.returncode == 0


@pytest.mark.parametrize("mode", ["single", "configured-id", "generated-id"])
def test_users_follow_the_variables(kz, box, zookeeper, mode):
    env = {} if mode == "single" else {"KAFKA_ZOOKEEPER_CONNECT": f"{zookeeper}/{mode}"}
    broker = ScramBroker(kz, box(), **env, KAFKA_BROKER_ID=1 if mode == "configured-id" else "")
    broker.restart({"app": "hush1", "gone": "hush2"})
    assert broker.accepts("app", "hush1") and broker.accepts("gone", "hush2")
    broker.set_password("other", "hush3")

    broker.restart({"app": "hush4"})
    assert broker.accepts("app", "hush4") and broker.accepts("other", "hush3")
    assert not broker.accepts("app", "hush1") and not broker.accepts("gone", "hush2")
    assert "Removed the SCRAM user gone" in broker.box.log() and "hush" not in broker.box.log()

    broker.restart({})
    assert broker.accepts("other", "hush3") and not broker.accepts("app", "hush4")
    broker.stop()


def test_a_password_that_no_variable_has_set_stops_the_start(kz, box):
    broker = ScramBroker(kz, box())
    broker.restart({})
    broker.set_password("app", "hush1")
    broker.stop()
    stopped = broker.box.run("/etc/kafka/docker/run", broker.variables({"app": "hush2"}), check=1).stdout
    assert "password of app differs" in stopped and "KZ_RESET_USERS=app" in stopped and "hush" not in stopped
    broker.restart({"app": "hush2"}, KZ_RESET_USERS="app")
    assert broker.accepts("app", "hush2") and not broker.accepts("app", "hush1")
    broker.stop()


@pytest.mark.slow
def test_a_user_stays_until_the_last_broker_has_dropped_it(kz, box, zookeeper):
    brokers = [ScramBroker(kz, box(), KAFKA_ZOOKEEPER_CONNECT=zookeeper + "/rolling") for _ in range(2)]
    for broker, number in zip(brokers, (1001, 1002)):
        broker.restart({"app": "old", "gone": "x"})
        record = "zk-cli", "-server", zookeeper, "get", "/rolling/config/users-declared/gone"
        broker.box.wait_for("its declaration", lambda: f"broker.{number}" in kzlib.run(kz, *record).stdout)
    brokers[0].restart({"app": "new"})
    brokers[1].restart({"app": "old", "gone": "x"})
    assert all(broker.accepts("app", "new") and broker.accepts("gone", "x") for broker in brokers)
    brokers[1].restart({"app": "new"})
    brokers[0].box.wait_for("the removal", lambda: not brokers[0].accepts("gone", "x"))
    for broker in brokers:
        broker.stop()


def test_zookeeper_without_variables_allows_no_word_that_lists_znodes(box):
    printed = box().run("kz container print zookeeper", check=0).stdout
    words = re.search(r"^4lw.commands.whitelist=(\S+)", printed, re.M)[1].split(",")
    assert {"stat", "ruok", "conf"} <= set(words) and not {"*", "dump", "wchc", "wchp", "wchs"} & set(words)


def test_a_bitnami_broker_with_tls_and_scram(kz, box, tmp_path):
    zk_port, port = kzlib.free_port(), kzlib.free_port()
    keeper = box().start(
        "/opt/bitnami/scripts/zookeeper/entrypoint.sh",
        {
            "ZOO_PORT_NUMBER": zk_port,
            "ZOO_ENABLE_ADMIN_SERVER": "no",
            "ZOO_ENABLE_AUTH": "yes",
            "ZOO_SERVER_USERS": "kafka",
            "ZOO_SERVER_PASSWORDS": 'z"k',
        },
    )
    assert kzlib.run(kz, "zk-cli", "-server", f"localhost:{zk_port}", "create", "/anonymous").returncode != 0
    authority, broker = certs.Authority(tmp_path / "ca"), box()
    authority.issue("broker", names=certs.HERE)
    for name, source in (("keystore.pem", "broker.crt"), ("keystore.key", "broker.key"), ("truststore.pem", "ca.pem")):
        broker.write(f"/bitnami/kafka/config/certs/kafka.{name}", (authority.dir / source).read_text())
    broker.write("/docker-entrypoint-initdb.d/a.sh", "echo ran >> /tmp/init")
    env = {
        "KAFKA_CFG_ZOOKEEPER_CONNECT": f"localhost:{zk_port}/a",
        "KAFKA_ZOOKEEPER_PROTOCOL": "SASL",
        "KAFKA_ZOOKEEPER_USER": "kafka",
        "KAFKA_ZOOKEEPER_PASSWORD": 'z"k',
        "KAFKA_CFG_LISTENERS": f"INTERNAL://localhost:{port}",
        "KAFKA_TLS_TYPE": "PEM",
        "KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP": "INTERNAL:SASL_SSL",
        "KAFKA_CLIENT_USERS": "alice",
        "KAFKA_CLIENT_PASSWORDS": "hush#1",
        "KAFKA_INTER_BROKER_USER": "peer",
        "KAFKA_INTER_BROKER_PASSWORD": "hush2",
        "KAFKA_CREATE_TOPICS": "made:1:1",
    }
    printed = broker.run("kz container print", env, check=0)
    assert (
        "# KAFKA_CFG_LISTENERS" in printed.stdout
        and "hush" not in printed.stdout + printed.stderr
        and "PRIVATE" not in printed.stdout
    )
    broker.start("/opt/bitnami/scripts/kafka/run.sh", env)

    def topics(mechanism, password):
        return sasl_topics(kz, port, authority, mechanism, "alice", password, "--list")

    broker.wait_for("the topic", lambda: topics("SCRAM-SHA-512", "hush#1").stdout == "made\n")
    assert topics("PLAIN", "hush#1").stdout == "made\n"
    assert topics("SCRAM-SHA-256", "wrong").returncode == 1
    assert broker.stop() == 143 and "hush" not in broker.log()
    assert broker.start("/opt/bitnami/scripts/kafka/run.sh", env).stop() == 143
    assert (broker.root / "tmp/init").read_text() == "ran\n"
    assert keeper.stop() == 143


def test_a_single_node_keeps_its_data(kz, box):
    port, node = kzlib.free_port(), box()
    env = {
        **advertised(port),
        "CLUSTER_ID": "MkU3OEVBNTcwNTJENDM2Qk",
        "KAFKA_CREATE_TOPICS": "made:2:1",
        "KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS": 1,
    }
    node.start("/etc/kafka/docker/run", env).wait_for(
        "the topic", lambda: "PartitionCount: 2" in describe(kz, port, "made")
    )
    assert env["CLUSTER_ID"] in kzlib.run(kz, "cluster", "cluster-id", "-b", f"localhost:{port}", check=0).stdout
    produce(kz, port, "kept")
    assert node.stop() == 143
    node.start("/etc/kafka/docker/run", env)
    assert consume(kz, port) == "kept\n"
    assert node.stop() == 143


def test_a_single_node_with_a_secrets_directory_and_scram(kz, box, tmp_path):
    port, node, authority = kzlib.free_port(), box(), certs.Authority(tmp_path / "ca")
    authority.issue("broker", names=certs.HERE)
    node.write("/etc/kafka/secrets/password", certs.STORE_PASSWORD + "\n")
    shutil.copy(authority.store("broker", "jks"), node.root / "etc/kafka/secrets")
    shutil.copy(authority.trust("jks"), node.root / "etc/kafka/secrets")
    if namespaces.IS_ROOT:
        kzlib.run("chown", "-R", "1000:0", node.root / "etc/kafka/secrets", check=0)
    node.start(
        "/etc/kafka/docker/run",
        {
            "KAFKA_ADVERTISED_LISTENERS": f"SASL_SSL://localhost:{port}",
            "KAFKA_INTER_BROKER_LISTENER_NAME": "SASL_SSL",
            "KAFKA_SSL_KEYSTORE_FILENAME": "broker.jks",
            "KAFKA_SSL_TRUSTSTORE_FILENAME": "trust.jks",
            **{f"KAFKA_SSL_{name}_CREDENTIALS": "password" for name in ("KEY", "KEYSTORE", "TRUSTSTORE")},
            "KAFKA_SASL_ENABLED_MECHANISMS": "SCRAM-SHA-512,PLAIN",
            "KAFKA_CLIENT_USERS": "a@example.com",
            "KAFKA_CLIENT_PASSWORDS": "hush]1",
            "KAFKA_INTER_BROKER_USER": "peer",
            "KAFKA_INTER_BROKER_PASSWORD": 'hush",name="x',
        },
    )

    def topics(mechanism, password, *action):
        return sasl_topics(kz, port, authority, mechanism, "a@example.com", password, *action)

    assert topics("SCRAM-SHA-512", "hush]1", "--create", "--topic", "t").returncode == 0
    node.wait_for("the topic", lambda: topics("PLAIN", "hush]1", "--list").stdout == "t\n")
    assert topics("SCRAM-SHA-512", "wrong", "--list").returncode == 1
    assert node.stop() == 143 and "hush" not in node.log() and certs.STORE_PASSWORD not in node.log()
    public = [path.name for path in (node.root / "etc/kafka").glob("*.properties") if path.stat().st_mode & 0o007]
    assert public == ["kz-health.properties"]


@pytest.mark.root
@pytest.mark.parametrize("user, read_only", [(1001, ""), (0, "/etc")])
def test_generated_files_move_if_etc_kafka_is_not_writable(box, user, read_only):
    node = box()
    os.chown(node.root / "data", user, user)
    env = {
        "ZOO_PORT": kzlib.free_port(),
        "ZOO_ADMINSERVER_ENABLED": "false",
        "ZOO_ENABLE_AUTH": "yes",
        "ZOO_SERVER_USERS": "a",
        "ZOO_SERVER_PASSWORDS": "b",
    }
    node.write("/steps", "kz container configure zookeeper && exec kz container launch zookeeper")
    options = {"user": user, "group": user, "volumes": "/data", "read_only": read_only}
    for command in "start-zk.sh", "sh /steps":
        node.start(command, env, **options)
        assert "Mode: standalone" in node.run("zkServer.sh status", **options).stdout
        assert node.stop() == 143
    assert not list((node.root / "etc/kafka").glob("*.*"))

    (directory,) = (node.root / "tmp").glob("kz-*")
    os.chown(directory, 1002, 1002)
    assert f"is not a directory of user {user or 1000}" in node.run("start-zk.sh", env, check=1, **options).stdout


@pytest.mark.root
def test_root_hands_over_only_the_servers_files(box):
    node = box().owned_by_root()
    for path in "/data/version-2/acceptedEpoch", "/data/photos/a", "/other/version-2/acceptedEpoch":
        node.write(path, "0")
    (node.root / "link").symlink_to("other")
    env = {"ZOO_PORT": kzlib.free_port(), "ZOO_ADMINSERVER_ENABLED": "false"}
    node.write("/pictures/holiday-2024/a", "")
    (node.root / "data/version-2/link").symlink_to("/other")
    os.link(node.root / "data/photos/a", node.root / "data/version-2/hard-link")
    for directory in "/link", "/link/new", "/pictures":
        result = node.run("start-zk.sh", {**env, "ZOO_DATA_DIR": directory}, user=0, check=1)
        assert "does not take it over" in result.stdout
    assert not (node.root / "other/new").exists()
    # The second start finds a snapshot without a transaction log.
    (node.root / "scripts").mkdir()
    for user in 0, 1000:
        assert node.start("start-zk.sh", env, user=user, volumes="/data /scripts").stop() == 143
    assert node.owners("data/version-2/acceptedEpoch") == [1000]
    assert node.owners("data/photos", "data/photos/a", "other/version-2", "pictures", "scripts") == [0] * 5


@pytest.mark.root
def test_root_hands_over_nothing_that_a_server_has_chosen(box):
    node = box().owned_by_root()
    # A server has edited the files of the next start, renamed a private directory, and marked a shared one as its own.
    for path in "/conf/zoo.cfg", "/etc/kafka/zookeeper.properties":
        node.write(path, "dataDir=/usr-local\ndataLogDir=/created\nclientPort=1\nreconfigEnabled=true\n")
    for path in "/data/version-2/key", "/shared/version-2/.keep", "/shared/.lock":
        node.write(path, "")
    for path in "usr-local", "root":
        (node.root / path).mkdir()
    for path in "data", "conf/zoo.cfg":
        os.chown(node.root / path, 1000, 1000)
    (node.root / "data/version-2").chmod(0o700)
    (node.root / "shared").chmod(0o1777)
    for command in "start-zk.sh", "kz container launch zookeeper", "zkServer.sh start-foreground /conf/zoo.cfg":
        result = node.run(command, user=0, volumes="/conf /data /shared /root", check=1)
        assert "does not take it over" in result.stdout + result.stderr
    assert node.owners("usr-local", "conf", "data/version-2", "data/version-2/key", "shared/.lock", "root") == [0] * 6
    assert not (node.root / "created").exists()


@pytest.mark.root
@pytest.mark.parametrize(
    "command, env, volume, data",
    [
        ("kz container configure kafka", {}, "/bitnami", "bitnami/kafka/data"),
        ("kz container configure kafka", {}, "/kafka", "kafka/kafka-logs-old"),
        ("kz container configure kafka", {"KAFKA_LOG_DIRS": "/a,/disk/logs"}, "/disk", "disk/logs"),
        ("kafka-storage format", {}, "/disk", "disk/logs"),
        ("kz kafka-run-class kafka.Kafka", {}, "/disk", "disk"),
        ("kz kafka-server-start", {}, "/var/lib/kafka", "var/lib/kafka"),
    ],
)
def test_root_hands_over_the_data_of_another_user(box, command, env, volume, data):
    node = box().owned_by_root().without_network()
    for name in "meta.properties", "t-0/0.log":
        node.write(f"{data}/{name}", "")
    kzlib.run("chown", "-R", "1001", f"{node.root}{volume}", check=0)
    (node.root / volume[1:]).chmod(0o777)
    node.run("kz container health", env, user=0, volumes=volume)
    assert node.owners(f"{data}/t-0/0.log") == [1001]
    node.run(command, env, user=0, volumes=volume)
    assert node.owners(f"{data}/t-0", f"{data}/t-0/0.log") == [1000] * 2


@pytest.mark.root
@pytest.mark.parametrize("source", ["", "/volumes/named/_data", f"/volumes/{'0a' * 32}", "/project"])
def test_a_server_cannot_rename_the_parent_of_a_mount_point(box, source):
    node, top = box().owned_by_root(), source or "/var/lib/kafka"
    for path in f"{top}/data/1", "/disk", "/kafka/data/1":
        (node.root / path[1:]).mkdir(parents=True, exist_ok=True)
    kzlib.run("chown", "-R", "1000", f"{node.root}{top}", node.root / "kafka/data", check=0)
    (node.root / "kafka").chmod(0o1777)
    volumes = f"{source and source + ':/var/lib/kafka'} /disk:/var/lib/kafka/data/1 /disk:/kafka/data/1"
    script = """for d in /var/lib/kafka/data /kafka/data; do
        touch $d/new && rm $d/new && echo writable; mv $d $d.old && mv $d.old $d && echo moved $d; done; exit 1"""
    node.write("/attack", script)
    env = {"KZ_ROLE": "kafka", "CUSTOM_INIT_SCRIPT": "sh /attack; exit 1"}
    is_users = source == "/project"
    for _ in range(2):
        result = node.run("kz container run", env, user=0, volumes=volumes, check=1)
        assert result.stdout.count("writable") == 2
        assert re.findall("moved (.*)", result.stdout) == ["/var/lib/kafka/data"] * is_users
        assert re.findall(r'mount at (\S+) .*user: "1000"', result.stderr) == ["/var/lib/kafka/data/1"] * is_users
        assert node.owners(top[1:], f"{top[1:]}/data") == [1000 * is_users] * 2
    # The hand-over still enters a protected directory.
    node.write(f"{top}/data/meta.properties", "")
    node.run("kz container run", env, user=0, volumes=volumes, check=1)
    assert node.owners(f"{top[1:]}/data/meta.properties") == [1000]


@pytest.mark.root
def test_every_command_drops_root_before_it_opens_a_file(box):
    node = box().owned_by_root().without_network()
    commands = ["kz container health", "kz container configure", "kz help --candidates topics", "kz context list"]
    commands += ["zkServer.sh status", "kafka-storage format -c /a", "kz --script /kz-bin/kafka-topics.sh --version"]
    node.write("/all", "".join(f"{command}\n" for command in commands))
    calls = "--trace=execve,setresuid,open,openat"
    kzlib.require("strace")
    node.run(f"strace --follow-forks --seccomp-bpf {calls} --output=/trace sh /all", user=0)
    as_root, opened, dropped = set(), set(), 0
    for pid, call in re.findall(r"^(\d+) +(.*)", (node.root / "trace").read_text(), re.M):
        if re.match('execve."/kz-bin/(?!bash")', call):  # `env` tries every directory of PATH for bash
            as_root.add(pid)
        elif call.startswith("setresuid(1000, 1000, 1000"):
            as_root.remove(pid)
            dropped += 1
        elif pid in as_root and call.startswith("open") and "O_PATH" not in call:
            opened.add(call.split('"')[1])
    assert dropped == len(commands)
    # glibc reads these before main(); the static binary's reads nsswitch.conf. Only root can change them.
    assert {path for path in opened if not re.search(r"\.so\b|^/proc/|^/sys/|^/etc/nsswitch\.conf$", path)} == set()


@pytest.mark.root
def test_root_stays_root_outside_of_an_image(box):
    node = box().owned_by_root()
    (node.root / "etc/kz-image").unlink()
    env = {"KZ_ROLE": "kafka", "KAFKA_LOG_DIRS": "/data", "CUSTOM_INIT_SCRIPT": "id -u >> /tmp/users; exit"}
    for verb in "configure", "run":
        node.run(f"kz container {verb}", env, user=0, check=0)
    assert (node.root / "tmp/users").read_text().split() == ["0", "0"] and node.owners("data") == [0]


@pytest.mark.root
def test_a_tool_that_fails_without_root_names_the_remedy(box):
    node = box().owned_by_root()
    node.write("/host/client.properties", "")
    (node.root / "host/client.properties").chmod(0o600)
    command = "kz topics --list --bootstrap-server 127.0.0.1:1 --command-config"
    for rest in " /host/client.properties", "=/host/client.properties", " /host/new":
        hint = f"user 1000, who lacks permissions for {rest[1:]}. Grant them, or set KZ_KEEP_ROOT=true"
        assert hint in node.run(command + rest, user=0, check=1).stderr
    assert "KZ_KEEP_ROOT" not in node.run(f"{command} /tmp/missing", user=0, check=1).stderr
    assert "KZ_KEEP_ROOT" not in node.run(f"{command} /host/client.properties", check=1).stderr


@pytest.mark.root
def test_root_starts_a_broker_that_has_crashed_as_another_user(box, zookeeper):
    node, port = box().owned_by_root(), kzlib.free_port()
    (node.root / "data").chmod(0o777)  # as in a new volume
    node.write("/data/.kz_zookeeper_session", "")
    (node.root / "data/.kz_zookeeper_session").chmod(0o600)
    env = {"KAFKA_LOG_DIRS": "/data", "KAFKA_ZOOKEEPER_CONNECT": f"{zookeeper}/crashed", **advertised(port)}
    node.start("start-kafka.sh", env, user=0)
    assert node.owners("data/.kz_zookeeper_session") == [1000] and node.stop() == 143


@pytest.mark.root
def test_root_hands_over_the_mount_that_a_file_in_etc_kafka_names(box):
    node = box().owned_by_root()
    node.write("/etc/kafka/kafka.properties", "log.dirs=/disk\nbroker.id=none\n")
    (node.root / "disk").mkdir()
    node.run("kz container launch kafka", user=0, volumes="/disk /etc/kafka/kafka.properties", check=1)
    assert node.owners("disk") == [1000]


@pytest.mark.root
def test_root_runs_no_script_of_a_server(box):
    node = box().owned_by_root().without_network()
    node.write("/conf/zookeeper-env.sh", "id -u >> /tmp/users; id -G >> /tmp/users")
    node.run("zkServer.sh --config /conf status", user=0)
    env = {"CUSTOM_INIT_SCRIPT": "id -u >> /tmp/users", "RACK_COMMAND": "id -u | tee -a /tmp/users"}
    node.run("kz container configure", env, user=0, check=0)
    node.run("zkServer.sh --config /conf status", {"KZ_KEEP_ROOT": "true"}, user=0)
    assert (node.root / "tmp/users").read_text().split() == ["1000"] * 4 + ["0"] * 2


@pytest.mark.root
def test_root_reads_a_secret_unless_a_server_can_replace_it(box):
    node = box().owned_by_root()
    node.write("/run/secrets/rack", "hush\n")
    (node.root / "run/secrets/rack").chmod(0o400)
    env = {"KAFKA_BROKER_RACK_FILE": "/run/secrets/rack"}
    for more in {}, {"CUSTOM_INIT_SCRIPT": "true"}:
        node.run("kz container configure", env | more, user=0, check=0)
        assert "broker.rack=hush\n" in (node.root / "etc/kafka/kafka.properties").read_text()
    os.chown(node.root / "run/secrets", 1000, 1000)
    assert "cannot read /run/secrets/rack" in node.run("kz container print", env, user=0, check=1).stderr
    assert "broker.rack=hush" in node.run("kz container print", env, user=0, read_only="/run/secrets").stdout


@pytest.mark.root
def test_roots_scripts_can_pass_pipes_and_edit_the_generated_file(box):
    node, port = box().owned_by_root(), kzlib.free_port()
    node.write(
        "/start",
        f"""set -e
        echo r1 | KAFKA_BROKER_RACK_FILE=/dev/stdin kz container print kafka | grep rack=r1
        {CONFLUENT}/configure
        # With fs.protected_regular, root cannot append to another user's file in this directory.
        [ "$(stat -c %u:%a /etc/kafka/zookeeper.properties)" = 0:660 ]
        echo 4lw.commands.whitelist=envi >> /etc/kafka/zookeeper.properties
        exec {CONFLUENT}/launch""",
    )
    node.start("sh /start", {"KZ_ROLE": "zookeeper", "ZOO_PORT": port, "ZOO_ADMINSERVER_ENABLED": "false"}, user=0)
    assert kzlib.four_letter(port, "envi").startswith("Environment")
    assert node.owners("etc/kafka/zookeeper.properties") == [1000] and node.stop() == 143


@pytest.mark.root
@pytest.mark.parametrize(
    "command, user",
    [
        ("setpriv --groups 0,6 start-zk.sh", 1000),
        ("zookeeper-server-start /zoo.cfg", 1000),
        ("kz kafka-server-start /server.properties", 1000),
        ("kz dev --data-dir /data --port {port} --zookeeper-port {other}", 1000),
        ("kz ui --port {port} --bootstrap-server localhost:{other}", 1000),
        ("setpriv --bounding-set -setuid start-zk.sh", 0),
    ],
)
def test_no_server_keeps_the_privileges_of_root(box, zookeeper, command, user):
    node, port = box().owned_by_root(), kzlib.free_port()
    node.write("/zoo.cfg", f"dataDir=/data\nclientPort={port}\nadmin.enableServer=false\n")
    node.write(
        "/server.properties", f"log.dirs=/data\nlisteners=PLAINTEXT://:{port}\nzookeeper.connect={zookeeper}/direct\n"
    )
    env = {"KZ_ROLE": "zookeeper", "ZOO_PORT": port, "ZOO_ADMINSERVER_ENABLED": "false"}
    node.start(command.format(port=port, other=kzlib.free_port()), env, healthy=False, user=0, volumes="/data")
    node.wait_for("the port", lambda: kzlib.can_connect(port))
    for task in pathlib.Path(f"/proc/{node.init()}/task").iterdir():
        try:
            status = {line.split()[0]: set(line.split()[1:]) for line in (task / "status").read_text().splitlines()}
        except FileNotFoundError, ProcessLookupError:  # a thread of the startup has ended
            continue
        assert status["Uid:"] == status["Gid:"] == {str(user)} and (
            status["Groups:"] == {"6"} if "groups" in command else "0" not in status["Groups:"] or user == 0
        )
        assert status["CapPrm:"] == {"0" * 16} and status["NoNewPrivs:"] == {"1"}
    assert node.log().count("run as user 0 without capabilities") == (user == 0)
    node.stop()


@pytest.mark.root
def test_root_follows_no_link_that_the_server_left(box):
    node, env = box(), {"KZ_ROLE": "zookeeper", "ZOO_LOG_DIR": "/data/logs"}
    node.write("/secret", "password=hunter2\n")
    (node.root / "secret").chmod(0o600)
    (node.root / "conf").mkdir()
    (node.root / "conf/zoo.cfg").symlink_to("/secret")
    result = node.run("kz container print", env, user=0, check=1)
    assert "for the servers' user, 1000" in result.stderr and "password" not in result.stdout

    (node.root / "conf/zoo.cfg").unlink()
    (node.root / "data/myid").symlink_to("/secret")
    for mode in 0o600, 0o640:
        (node.root / "secret").chmod(mode)
        result = node.run("kz container print", {**env, "ZOO_DATA_DIR": "/data", "ZOO_MY_ID": 1}, user=0, check=1)
        assert "permission denied" in result.stderr.lower() and "hunter2" not in result.stdout + result.stderr
    (node.root / "data/myid").unlink()

    node.write("/scripts/run.sh", "")
    for mark in "version-2", r"version-2\u0000":
        node.write("/zoo.cfg", f"dataDir=/scripts/{mark}\ndataLogDir=/scripts\nclientPort=1\n")
        node.run("zkServer.sh start-foreground /zoo.cfg", env, user=0, check=1)
        assert os.listdir(node.root / "scripts") == ["run.sh"] and (node.root / "scripts").stat().st_uid == 0

    node.write("/zoo.cfg", f"dataDir=/data\nclientPort={kzlib.free_port()}\nadmin.enableServer=false\n")
    (node.root / "data/zookeeper_server.pid").symlink_to("/secret")
    node.run("zkServer.sh start /zoo.cfg", env, user=0)
    assert (node.root / "secret").read_text() == "password=hunter2\n"

    # The check falls back to the default port, where a ZooKeeper of this machine could respond.
    health = kzlib.run("unshare", "--net", *node.argv("kz container health", env), check=1)
    assert health.stdout.startswith("zookeeper: not ready")


@pytest.mark.root
def test_reconfiguration_can_write_beside_a_mounted_file(box):
    node, ports = box().owned_by_root(), [kzlib.free_port() for _ in range(3)]
    member = "server.1=127.0.0.1:{}:{};{}".format(*ports)
    settings = "dataDir=/data tickTime=200 initLimit=150 syncLimit=300 reconfigEnabled=True standaloneEnabled=false"
    node.write("/conf/zoo.cfg", "\n".join([*settings.split(), "admin.enableServer=false", member]))
    assert node.start("start-zk.sh", {"ZOO_MY_ID": 1}, user=0, volumes="/conf").stop() == 143
    assert list((node.root / "conf").glob("zoo.cfg.dynamic*"))


def test_a_restart_keeps_the_reconfigured_members_with_any_spelling_of_true(box):
    node = box()
    node.write("/etc/kafka/zookeeper.properties", "dynamicConfigFile=/d.1\n")
    env = {"ZOO_CFG_EXTRA": "reconfigEnabled=True", "ZOO_SERVERS": "server.1=a:1:2"}
    printed = node.run("kz container print zookeeper", env, check=0).stdout
    assert "dynamicConfigFile=/d.1" in printed and "server.1" not in printed


def test_a_mount_overrides_the_anonymous_volumes(box):
    node = box()
    docker, containerd = f"/volumes/{'0a' * 32}/_data", f"/containers/1/volumes/{'1b' * 32}"
    for path in f"{docker}/data/meta.properties", f"{containerd}/.keep", "/tmp/kafka-logs/.keep":
        node.write(path, "")

    def directory(volumes):
        return re.search(r"log.dirs=(\S+)", node.run("kz container print", volumes=volumes, check=0).stdout)[1]

    assert directory(f"{docker}:/var/lib/kafka {containerd}:/kafka /tmp") == "/var/lib/kafka/data"
    assert directory(f"{docker}:/var/lib/kafka /kafka").startswith("/kafka/kafka-logs-")
    assert directory(f"{containerd}:/var/lib/kafka /kafka").startswith("/kafka/kafka-logs-")
    # Another engine's anonymous volumes may look like mounts.
    assert directory("/var/lib/kafka /kafka /tmp/kafka-logs") == "/tmp/kafka-logs"


@pytest.mark.root
def test_unreadable_init_scripts_stop_the_start(box):
    node = box()
    node.write("/docker-entrypoint-initdb.d/a.sh", "")
    (node.root / "docker-entrypoint-initdb.d").chmod(0o700)
    assert "cannot read /docker-entrypoint-initdb.d" in node.run(f"{CONFLUENT}/run", check=1).stdout


def test_sigterm_before_the_launch_starts_no_server(box):
    node = box()
    node.write(f"{CONFLUENT}/ensure", "kill -TERM 1")
    node.write(f"{CONFLUENT}/launch", "exit 0")
    node.run(f"{CONFLUENT}/run", check=143)


def test_scripts_edited_as_testcontainers_does(box):
    node = box()
    node.write(
        "/tmp/start.sh",
        f"""
        . {CONFLUENT}/bash-config
        export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:{kzlib.free_port()}
        sed -i /KAFKA_ZOOKEEPER_CONNECT/d {CONFLUENT}/configure
        echo 'kafka-storage format --ignore-formatted -t "$(kafka-storage random-uuid)"' \\
            '-c /etc/kafka/kafka.properties' >> {CONFLUENT}/configure
        echo 'echo node.id=1 >> /etc/kafka/kafka.properties; echo num.partitions=x >> /etc/kafka/kafka.properties' \\
            > {CONFLUENT}/ensure
        {CONFLUENT}/run || sed -i /num.partitions=x/d /etc/kafka/kafka.properties
        exec {CONFLUENT}/launch""",
    )
    node.start(
        "sh /tmp/start.sh", {"KAFKA_PROCESS_ROLES": "broker,controller", "KAFKA_NUM_PARTITIONS": 2, "KZ_ROLE": "all"}
    )
    # The edited file applies, and the variable is not applied over it again.
    node.wait_for("the ready line", lambda: "Transitioning from RECOVERY to RUNNING" in node.log())
    assert "num.partitions=x" in node.log()
    assert node.stop() == 143


def test_an_ensemble_in_three_dialects(box):
    clients, peers = (
        [kzlib.free_port() for _ in range(3)],
        [f"localhost:{kzlib.free_port()}:{kzlib.free_port()}" for _ in range(3)],
    )
    first = box().start(
        "/docker-entrypoint.sh zkServer.sh start-foreground",
        {
            "ZOO_MY_ID": 1,
            "ZOO_ADMINSERVER_ENABLED": "false",
            "ZOO_PORT": clients[0],
            "ZOO_SERVERS": " ".join(f"server.{n + 1}={peer}" for n, peer in enumerate(peers)),
        },
        healthy=False,
        volumes="/data",
    )
    first.wait_for("the server", lambda: "not part of a quorum" in first.health().stdout)
    assert first.run(BITNAMI_CHECK, check=0).stdout == "zookeeper: live\n"
    others = [
        box().start("start-zk.sh", env)
        for env in (
            {
                "ZOOKEEPER_SERVER_ID": 2,
                "ZOOKEEPER_CLIENT_PORT": clients[1],
                "ZOOKEEPER_SERVERS": ";".join(peers),
                "ZOOKEEPER_ADMIN_ENABLE_SERVER": "false",
            },
            {
                "ZOO_SERVER_ID": 3,
                "ZOO_PORT_NUMBER": clients[2],
                "ZOO_SERVERS": ",".join(peers),
                "ZOO_ENABLE_ADMIN_SERVER": "no",
            },
        )
    ]
    first.wait_for("a quorum", lambda: first.health().returncode == 0)
    assert kzlib.four_letter(clients[0], "ruok") == "imok" and (first.root / "data/myid").read_text() == "1\n"
    assert [server.stop() for server in (first, *others)] == [143] * 3
    first.run(BITNAMI_CHECK, check=1)


def test_quorum_sasl_keeps_out_a_server_with_a_wrong_password(box):
    peers = ",".join(f"localhost:{kzlib.free_port()}:{kzlib.free_port()}" for _ in range(3))

    def start(sid, password):
        return box().start(
            "/opt/bitnami/scripts/zookeeper/run.sh",
            {
                "ZOO_SERVER_ID": sid,
                "ZOO_PORT_NUMBER": kzlib.free_port(),
                "ZOO_SERVERS": peers,
                "ZOO_ENABLE_ADMIN_SERVER": "no",
                "ZOO_ENABLE_QUORUM_AUTH": "yes",
                "ZOO_QUORUM_SERVER_USERS": "peer",
                "ZOO_QUORUM_SERVER_PASSWORDS": "hush",
                "ZOO_QUORUM_LEARNER_USER": "peer",
                "ZOO_QUORUM_LEARNER_PASSWORD": password,
            },
            healthy=False,
        )

    servers = [start(1, "hush"), start(2, "hush")]
    servers[0].wait_for("a quorum", lambda: servers[0].health().returncode == 0)
    outsider = start(3, "wrong")
    outsider.wait_for("a failed login", lambda: re.search(r"(WARN|ERROR) .*(SASL|uthenticat)", outsider.log()))
    outsider.wait_for("the health check", lambda: "not part of a quorum" in outsider.health().stdout)
    assert [server.stop() for server in (*servers, outsider)] == [143] * 3


@pytest.fixture(scope="module")
def realm(tmp_path_factory):
    with kerberos.Realm(tmp_path_factory.mktemp("realm")) as running:
        yield running


def mount_keytab(node, realm, principal, path, owner=1000):
    """Also mounts /etc/krb5.conf. Returns the login module."""
    node.write("/etc/krb5.conf", realm.conf.read_text())
    kzlib.run("install", "-D", "-m", "600", "-o", owner, realm.keytab(principal), f"{node.root}{path}", check=0)
    return realm.login(principal).replace(str(realm.keytab(principal)), path)


def mount_jaas(node, path, login, *sections):
    """Returns the option that names the file."""
    node.write(path, "".join(f"{name} {{ {login} }};\n" for name in sections))
    return f"-Djava.security.auth.login.config={path}"


@pytest.mark.root
def test_kerberos_in_three_dialects(kz, box, realm, tmp_path):
    clients = [kzlib.free_port() for _ in range(3)]
    peers = [f"localhost:{kzlib.free_port()}:{kzlib.free_port()}" for _ in range(3)]
    official = kerberos.ZOOKEEPER_PROVIDER + kerberos.QUORUM + "sessionRequireClientSASLAuth=true"
    confluent = {
        "ZOOKEEPER_AUTH_PROVIDER_SASL": "org.apache.zookeeper.server.auth.SASLAuthenticationProvider",
        "ZOOKEEPER_KERBEROS_REMOVE_HOST_FROM_PRINCIPAL": "true",
        "ZOOKEEPER_KERBEROS_REMOVE_REALM_FROM_PRINCIPAL": "true",
        "ZOOKEEPER_REQUIRE_CLIENT_AUTH_SCHEME": "sasl",
        "ZOOKEEPER_JAAS_LOGIN_RENEW": 3600000,
        "ZOOKEEPER_QUORUM_AUTH_KERBEROS_SERVICE_PRINCIPAL": "zookeeper/_HOST",
        **{f"ZOOKEEPER_QUORUM_AUTH_{name}_SASL": "true" for name in ("ENABLE", "LEARNER_REQUIRE", "SERVER_REQUIRE")},
    }
    bitnami = {
        "ZOO_ENABLE_AUTH": "yes",
        "ZOO_ENABLE_QUORUM_AUTH": "yes",
        "ZOO_CFG_QUORUM_AUTH_KERBEROS_SERVICEPRINCIPAL": "zookeeper/_HOST",
    }
    ensemble = []
    for env, variable in (
        (confluent, "KAFKA_OPTS"),
        ({"ZOO_CFG_EXTRA": official}, "SERVER_JVMFLAGS"),
        (bitnami, "JVMFLAGS"),
    ):
        node = box()
        login = mount_keytab(node, realm, "zookeeper/localhost", "/etc/kafka/secrets/keytab")
        env[variable] = mount_jaas(node, "/jaas.conf", login, "Server", "QuorumServer", "QuorumLearner")
        env |= {"ZOO_MY_ID": len(ensemble) + 1, "ZOO_PORT": clients[len(ensemble)], "ZOO_SERVERS": ",".join(peers)}
        env |= {"KZ_ROLE": "zookeeper", "ZOO_ADMINSERVER_ENABLED": "false"}
        ensemble.append(node.start("kz container run", env, healthy=False, user=0))
    env = {"CLIENT_JVMFLAGS": realm.jaas(tmp_path / "shell.conf", Client="alice")}
    for node, port, name in zip(ensemble, clients, ["alice\n", "alice@KZ.TEST", "alice@KZ.TEST"]):
        node.wait_for("a quorum", lambda: node.health().returncode == 0)
        assert f"sasl: {name}" in kzlib.run(kz, "zk-cli", "-server", f"localhost:{port}", "whoami", env=env).stdout
        assert "Ignoring" not in node.log()

    connect, brokers = f"localhost:{clients[1]}", []
    for prefix in "KAFKA_", "KAFKA_CFG_":
        node, port = box(), kzlib.free_port()
        login = mount_keytab(node, realm, "kafka/localhost", "/run/secrets/keytab")
        env = {
            "KZ_ROLE": "kafka",
            "KAFKA_CREATE_TOPICS": f"{prefix}t:1:1",
            f"{prefix}ZOOKEEPER_CONNECT": connect,
            f"{prefix}ZOOKEEPER_SET_ACL": "true",
            f"{prefix}ADVERTISED_LISTENERS": f"SASL_PLAINTEXT://localhost:{port}",
            f"{prefix}INTER_BROKER_LISTENER_NAME": "SASL_PLAINTEXT",
            f"{prefix}SASL_KERBEROS_SERVICE_NAME": "kafka",
        }
        if prefix == "KAFKA_":
            (node.root / "etc/krb5.conf").rename(node.root / "krb5.conf")
            jaas = mount_jaas(node, "/jaas.conf", login, "KafkaServer", "Client", "KafkaClient")
            tools = env["KAFKA_OPTS"] = jaas + " -Djava.security.krb5.conf=/krb5.conf"
        else:
            mount_jaas(node, "/opt/bitnami/kafka/config/kafka_jaas.conf", login, "Client")
            env["KAFKA_CFG_LISTENER_NAME_SASL_PLAINTEXT_GSSAPI_SASL_JAAS_CONFIG"] = login
            env["KAFKA_ZOOKEEPER_PROTOCOL"] = "SASL"
        brokers.append(node.start("kz container run", env, user=0))
        node.wait_for("the topic", lambda: f"topic {prefix}t exists" in node.log())
        assert "Ignoring" not in node.log()
    kerberos.kcat(realm, "alice", "-b", f"localhost:{port}", "-P", "-t", "KAFKA_t", input="x\n", check=0)
    brokers[0].write("/client.properties", "security.protocol=SASL_PLAINTEXT\nsasl.kerberos.service.name=kafka\n")
    for action in f"zk-ready {connect} 30", f"kafka-ready -z {connect} -s SASL_PLAINTEXT -c /client.properties 2 30":
        brokers[0].run(f"cub {action}", {"KAFKA_OPTS": tools}, user=0, check=0)
    assert [node.stop() for node in brokers + ensemble] == [143] * 5


@pytest.mark.root
def test_a_server_does_not_get_a_keytab_that_only_root_can_read(box, realm):
    """A server may be able to edit its JAAS configuration, and must not obtain other secrets that way."""
    node = box()
    login = mount_keytab(node, realm, "zookeeper/localhost", "/run/secrets/keytab", owner=0)
    env = {
        "KZ_ROLE": "zookeeper",
        "ZOO_PORT": kzlib.free_port(),
        "JVMFLAGS": mount_jaas(node, "/jaas", login, "Server"),
    }
    failed = node.run("kz container run", env, user=0)
    assert failed.returncode != 0
    assert "cannot read the keytab FILE:/run/secrets/keytab: Permission denied" in failed.stdout + failed.stderr


def test_everything_in_one(kz, box):
    port, console = kzlib.free_port(), kzlib.free_port()
    one, exporters = box(), {"KAFKA_JMX_OPTS": kzlib.free_port(), "SERVER_JVMFLAGS": kzlib.free_port()}
    one.write("/rules.yml", "rules: [{pattern: 'type=KafkaServer|name1=InMemoryDataTree'}]")
    env = {name: jmx.agent(exporter, "/rules.yml") for name, exporter in exporters.items()}
    env |= {"KZ_ROLE": "all", "ZOO_PORT": kzlib.free_port(), "KZ_UI_PORT": console, **advertised(port)}
    one.start("kz container run", env)
    one.wait_for("all three", lambda: one.health().stdout == "broker: ready\nconsole: ready\nzookeeper: ready\n")
    assert one.run("kz container live", check=0).stdout == "broker: live\nconsole: live\nzookeeper: live\n"
    for name, domain in ("KAFKA_JMX_OPTS", "kafka_server"), ("SERVER_JVMFLAGS", "org_apache"):
        assert any(metric.startswith(domain) for metric, _ in jmx.series(exporters[name]))
    assert "kz has no JVM" not in one.log() and "KAFKA_JMX_OPTS" not in one.log()
    servers = kzlib.run("pgrep", "--parent", one.init(), check=0).stdout.split()
    kzlib.run("kill", "-QUIT", one.init(), *servers, check=0)  # asks a JVM for a thread dump
    one.wait_for("the warnings", lambda: one.log().count("Ignoring SIGQUIT") == len(servers))
    for server in servers:
        kzlib.freeze(int(server))
    frozen = one.run("kz container live").stdout
    kzlib.run("kill", "-CONT", *servers, check=0)
    assert "broker: not live" in frozen
    one.wait_for("the servers", lambda: one.health().returncode == 0)
    assert "Log in to the console as admin with the password " in one.log()
    produce(kz, port, "one")
    assert one.stop() == 143
    assert (one.root / "var/lib/kafka/data/.kafka_cleanshutdown").exists()


def test_a_container_without_a_server_is_healthy_unless_it_will_start_one(box):
    node = box().without_network()
    assert node.run("kz container health", check=0).stdout == "no server to check\n"
    node.write("/wait", "kz container health; true")
    assert node.run(f"sh /wait {CONFLUENT}/run").stdout.startswith("broker: ")
    assert node.run("kz container health zookeeper").stdout.startswith("zookeeper: ")


def test_a_rejected_variable_starts_nothing(box):
    node = box()
    result = node.run(f"{CONFLUENT}/run", {"KAFKA_TLS_CLIENT_AUTH": "required"}, check=1)
    assert "no listener uses TLS" in result.stdout and not (node.root / "etc/kafka/kafka.properties").exists()


@pytest.mark.parametrize(
    "role, path, remedy",
    [
        ("zookeeper", "/conf/java.env", "SERVER_JVMFLAGS"),
        ("all", "/opt/bitnami/zookeeper/conf/zookeeper-env.sh", "SERVER_JVMFLAGS"),
        ("zookeeper", "/custom/zoo.cfg", "/conf/zoo.cfg"),
        ("zookeeper", f"{CONFLUENT}/zookeeper.properties.template", "ZOO_*"),
        ("kafka", f"{CONFLUENT}/kafka.properties.template", "KAFKA_*"),
        ("kafka", "/opt/kafka_2.13-2.8.1/config/server.properties", "/opt/kafka/config/server.properties"),
    ],
)
def test_a_file_that_only_the_original_image_applies_starts_nothing(box, role, path, remedy):
    node = box().without_network()
    node.write(path, 'SERVER_JVMFLAGS="-Xmx1g -Dzookeeper.sessionRequireClientSASLAuth=true"\n')
    output = node.run(f"timeout 20 kz container run {role}", {"ZOOCFGDIR": "/custom"}, check=1).stdout
    assert f"kz does not apply {path}" in output and remedy in output


def test_a_configuration_that_zoocfg_names_is_not_ignored(box):
    node, config = box(), "dataDir=/data\nclientPort=2181\nsessionRequireClientSASLAuth=true\n"
    node.write("/conf/secure.cfg", config)
    assert "/conf/zoo.cfg" in node.run("kz container print zookeeper", {"ZOOCFG": "secure.cfg"}, check=1).stderr

    node.write("/conf/zoo.cfg", config)
    for env in [{}, {"ZOOCFG": "zoo.cfg"}]:
        assert "sessionRequireClientSASLAuth=true" in node.run("kz container print zookeeper", env, check=0).stdout


def test_zkserver_sh_applies_the_java_env_of_the_official_image(box):
    node = box().without_network()
    node.write("/conf/zoo.cfg", "dataDir=/data\nclientPort=2181\nadmin.enableServer=false\n")
    node.write("/conf/java.env", "SERVER_JVMFLAGS=-Djava.security.auth.login.config=/conf/absent.jaas\n")
    result = node.run("timeout 20 zkServer.sh start-foreground /conf/zoo.cfg")
    assert "/conf/absent.jaas" in result.stdout + result.stderr


def test_a_java_env_that_only_tunes_the_jvm_is_accepted(box):
    node = box()
    node.write(
        "/conf/java.env",
        '#!/bin/sh\n# No -D here.\nexport JVMFLAGS="-server $JVMFLAGS \\\n -Xmx1g -Dfile.encoding=UTF-8"\n',
    )
    assert "(kz has no JVM): /conf/java.env" in node.run("kz container print zookeeper", check=0).stderr
    for script in [
        "JVMFLAGS=-Xmx1g; . /secrets/login.sh",
        "export _JAVA_OPTIONS=-Dzookeeper.sessionRequireClientSASLAuth=true",
        "SERVER_JVMFLAGS=$SECURE_JVMFLAGS",
        "JVMFLAGS=-XX:VMOptionsFile=/secrets/options",
        'SERVER_JVMFLAGS="-Xmx1g${AUTH}"',
        "JVMFLAGS=-Xmx1g&&SERVER_JVMFLAGS=-Dzookeeper.sessionRequireClientSASLAuth=true",
        "ZOOCFG=secure.cfg",
    ]:
        node.write("/conf/java.env", script + "\n")
        assert "kz does not apply /conf/java.env" in node.run("kz container print zookeeper", check=1).stderr, script


def test_the_options_of_a_java_env_apply_in_the_variable_that_its_rejection_names(box):
    node, port = box(), kzlib.free_port()
    jaas = 'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_app="secret"; };'
    node.write("/conf/jaas.conf", jaas)
    flags = (
        "-Djava.security.auth.login.config=/conf/jaas.conf -Dzookeeper.sessionRequireClientSASLAuth=true "
        "-Dzookeeper.authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider"
    )
    env = {"ZOO_PORT_NUMBER": port, "ZOO_ADMINSERVER_ENABLED": "false", "SERVER_JVMFLAGS": flags}
    node.start("kz container run zookeeper", env, healthy=False)
    # Until the server has written its file, the health check tries the default port.
    node.wait_for("health", lambda: node.health_files() and node.run("kz container health zookeeper").returncode == 0)
    result = kzlib.run(node.kz, "zk-cli", "-server", f"127.0.0.1:{port}", "create", "/intruder", check=1)
    assert "Created" not in result.stderr and "auth" in result.stderr.lower()


def test_cub_and_dub(kz, dev, tmp_path):
    def status(*words, **env):
        return kzlib.run(kz, *words, env=env).returncode

    closed = kzlib.free_port()
    assert (
        status("cub", "zk-ready", f"localhost:{dev.zk_port}/absent", 30) == 0
        and status("cub", "zk-ready", f"localhost:{closed}", 1) == 1
    )
    assert kzlib.run(kz, "cub", "listeners", "A://a:1,B://b:2", check=0).stdout == "A://0.0.0.0:1,B://0.0.0.0:2\n"
    assert status("cub", "zk-ready", "x") == 2 and status("dub", "template", "a", "b") == 2
    assert status("dub", "ensure", "A", A="1") == 0 and status("dub", "ensure", "A", A="") == 1
    assert status("dub", "ensure-atleast-one", "A", "B", A="", B="1") == 0
    assert status("dub", "wait", "localhost", dev.port, 30) == 0 and status("ub", "wait", "localhost", closed, 0) == 1
    assert (
        status("dub", "path", tmp_path, "writable") == 0 and status("dub", "path-wait", tmp_path / "absent", 0.1) == 1
    )

    client, topics = tmp_path / "client", tmp_path / "topics"
    client.write_text(f"bootstrap.servers=localhost:{dev.port}\n")
    topics.write_text(
        "topics:\n  - name: ensured\n    partitions: 2\n    replicationFactor: 1\n    config:\n"
        "      retention.ms: 5000\n"
    )
    assert status("cub", "ensure-topic", client, topics, 30) == 1
    assert status("cub", "ensure-topic", client, topics, 30, "--create_if_not_exists") == 0
    kzlib.wait_for("the topic", lambda: status("cub", "ensure-topic", client, topics, 30) == 0)
    topics.write_text(topics.read_text().replace("5000", "6000"))
    assert "retention.ms=5000, not 6000" in kzlib.run(kz, "cub", "ensure-topic", client, topics, 30, check=1).stderr

    port = kzlib.free_port()
    (tmp_path / "config").write_text('{"compatibilityLevel": "NONE"}')
    web = kzlib.Process(
        [sys.executable, "-m", "http.server", "-b", "127.0.0.1", "-d", tmp_path, port], tmp_path / "web.log"
    )
    try:
        assert (
            status("cub", "sr-ready", "127.0.0.1", port, 60) == 0
            and status("dub", "http-ready", f"http://127.0.0.1:{port}/", 60) == 0
        )
        assert status("cub", "control-center-ready", "127.0.0.1", port, 0) == 1
    finally:
        web.stop()


def test_tools_that_run_together_store_the_same_scram_user(kz, tmp_path):
    server = zklib.ZkServer(kz, tmp_path).start()
    try:
        server.process.kill(signal.SIGSTOP)
        command = [kz, "configs", "--zookeeper", server.address, "--alter", "--user", "alice"]
        command += ["--add-config", "SCRAM-SHA-512=[password=secret]"]
        tools = [kzlib.Process(command, tmp_path / f"tool-{number}.log") for number in range(6)]
        connections = ["ss", "--no-header", "--tcp", f"dport = :{server.port}"]
        kzlib.wait_for("all tools to connect", lambda: len(kzlib.run(*connections).stdout.splitlines()) >= len(tools))
        server.process.kill(signal.SIGCONT)
        assert [tool.output() for tool in tools if tool.wait_for_exit() != 0] == []
    finally:
        server.process.kill(signal.SIGCONT)
        server.stop()


def test_kz_dev_serves_its_api_beyond_loopback_on_request(kz, box):
    port, api_port = kzlib.free_port(), kzlib.free_port()
    container = box().start(
        "/docker-entrypoint.sh kz dev --host 0.0.0.0 --advertised-host localhost --api-host 0.0.0.0 "
        f"--api-port {api_port} --port {port} --zookeeper-port 0 --ui-port 0 --topic orders",
        {"KZ_ROLE": "all", "HOME": "/data"},
        healthy=False,
    )
    container.wait_for("the API", lambda: "HTTP API on" in container.log())

    def add_rule(*headers):
        # A server that binds only 127.0.0.1 is not reachable at 127.0.0.2.
        return kzlib.run(
            "curl", "--silent", "--noproxy", "*", "--json", '{"api": "produce", "error": "INVALID_RECORD"}',
            *(word for header in headers for word in ("--header", header)),
            f"http://127.0.0.2:{api_port}/api/dev/faults", check=0,
        ).stdout  # fmt: skip

    def produce_status():
        return kzlib.run(kz, "produce", "orders", "-b", f"localhost:{port}", input="tea\n").returncode

    assert "cross_origin" in add_rule("Origin: http://example.com")
    assert "unknown_host" in add_rule("Host: example.com")
    assert produce_status() == 0
    assert '"fault"' in add_rule("Host: localhost:32768")  # Testcontainers publishes a random port
    assert produce_status() == 1
    assert container.stop() == 0
