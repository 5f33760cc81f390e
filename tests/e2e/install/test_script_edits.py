"""Public guides change lines that they know from Apache's scripts, by hand or with sed. In kz's scripts, each of these
edits works, or kz says why it has no effect."""

import base64
import hashlib

import pytest

import kzlib
from kzlib.system import namespaces
from kzlib.system.homes import copy_homes, install

START, RUN_CLASS = "kafka/bin/kafka-server-start.sh", "kafka/bin/kafka-run-class.sh"
PRODUCER, SHELL = "kafka/bin/kafka-console-producer.sh", "kafka/bin/zookeeper-shell.sh"
ZK_START = "kafka/bin/zookeeper-server-start.sh"
ZK_SERVER, ZK_ENV, ZK_CLI = (f"zookeeper/bin/{name}.sh" for name in ("zkServer", "zkEnv", "zkCli"))

# The file does not exist. A program that names it has received the option.
JAAS, JAAS_READ = "-Djava.security.auth.login.config=edited_jaas.conf", "edited_jaas.conf"
ALL_WORDS = "-Dzookeeper.4lw.commands.whitelist=*"
SUPER_DIGEST = base64.b64encode(hashlib.sha1(b"super:secret").digest()).decode()
SUPER_USER = f"-Dzookeeper.DigestAuthenticationProvider.superDigest=super:{SUPER_DIGEST}"


@pytest.fixture(scope="module")
def pristine(kz, tmp_path_factory):
    prefix = tmp_path_factory.mktemp("pristine")
    install(kz, prefix)
    return prefix


class Homes:
    """A Kafka home and a ZooKeeper home. The methods without arguments return what the user would see."""

    def __init__(self, directory):
        self.dir, self.port, self.process = directory, kzlib.free_port(), None
        (directory / "zookeeper/conf/zoo.cfg").write_text(
            f"dataDir=zk-data\nclientPort={self.port}\nadmin.enableServer=false\n"
        )
        # The broker waits for a ZooKeeper that never starts. By then it has logged what it does with its options.
        (directory / "server.properties").write_text(
            f"zookeeper.connect=127.0.0.1:{self.port}\nzookeeper.connection.timeout.ms={kzlib.LONG_TIMEOUT_MS}\n"
            f"listeners=PLAINTEXT://127.0.0.1:{kzlib.free_port()}\nlog.dirs=data\n"
        )
        (directory / "sasl.properties").write_text("security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\n")

    def edit(self, script, command):
        kzlib.run("sh", "-ec", command, "sh", script, cwd=self.dir, check=0)

    def start(self, script, *arguments, env=None):
        if not self.process:
            self.process = kzlib.Process([self.dir / script, *arguments], self.dir / "output", env=env, cwd=self.dir)
        logs = [path.relative_to(self.dir) for path in self.dir.rglob("*.log")]
        return self.process.output() + "".join(f"\nfile {path}" for path in logs)

    def broker(self):
        return self.start(START, "server.properties")

    def producer(self):
        options = "--topic", "t", "--producer.config", "sasl.properties"
        return self.start(PRODUCER, "--bootstrap-server", f"127.0.0.1:{self.port}", *options)

    def shell(self):
        return self.start(SHELL, f"127.0.0.1:{self.port}", "ls", "/")

    def zk_cli(self):
        return self.start(ZK_CLI, "-server", f"127.0.0.1:{self.port}", "ls", "/")

    def kafkas_zookeeper(self):
        return self.start(ZK_START, "zookeeper/conf/zoo.cfg") + self.ruok()

    def zookeeper(self):
        return self.start(ZK_SERVER, "start-foreground") + self.ruok()

    def super_user(self):
        self.zookeeper()
        commands = "create /locked hidden ip:192.0.2.1:r\naddauth digest super:secret\nget /locked\n"
        return kzlib.run(self.dir / ZK_CLI, "-server", f"127.0.0.1:{self.port}", input=commands).stdout.splitlines()

    def ruok(self):
        return kzlib.four_letter(self.port, "ruok")

    def expect(self, observe, text):
        try:
            kzlib.wait_for(text, lambda: (self.process and not self.process.alive()) or text in observe(self))
            assert text in observe(self)
        finally:
            if self.process:
                self.process.stop()


def sed(expression):
    return f"sed -i '{expression}' \"$1\""


def last_line(line):
    return f"sed -i '$d' \"$1\"; echo '{line}' >> \"$1\""


# The name, the script, the edit, what to run, and what it must show.
EDITS = [
    ("last line", START, last_line(f'exec $base_dir/kafka-run-class.sh $EXTRA_ARGS {JAAS} kafka.Kafka "$@"'),
     Homes.broker, JAAS_READ),
    ("option before the class", START, sed(f"s/kafka.Kafka/{JAAS} &/"), Homes.broker, JAAS_READ),
    ("EXTRA_ARGS", START, sed(f's/^EXTRA_ARGS=.*/EXTRA_ARGS="-name kafkaServer -loggc {JAAS}"/'),
     Homes.broker, JAAS_READ),
    ("agent before the last line", START,
     sed(r'/^exec $base_dir\/kafka-run-class.sh.*/i export KAFKA_OPTS="-javaagent:jolokia.jar=port=7777"'),
     Homes.broker, "The Java agent -javaagent:jolokia.jar does not run"),
    ("JMX port after the heap size", START, sed('/export KAFKA_HEAP_OPTS/a export JMX_PORT="9999"'),
     Homes.broker, "The JMX port 9999 is not opened"),
    ("heap size", START, sed("s/-Xmx1G -Xms1G/-Xmx256M -Xms128M/"), Homes.broker, "Ignoring -Xmx256M -Xms128M"),
    ("option in the heap size", START, sed(f's/export KAFKA_HEAP_OPTS="-Xmx1G -Xms1G/& {JAAS}/'),
     Homes.broker, JAAS_READ),
    ("ZooKeeper's heap size", ZK_START, sed("s/-Xmx512M -Xms512M/-Xmx1G -Xms256M/"),
     Homes.kafkas_zookeeper, "Ignoring -Xmx1G -Xms256M"),
    ("ZooKeeper's last line", ZK_START,
     last_line(f"exec $base_dir/kafka-run-class.sh $EXTRA_ARGS {ALL_WORDS} "
               'org.apache.zookeeper.server.quorum.QuorumPeerMain "$@"'),
     Homes.kafkas_zookeeper, "imok"),
    ("tool's exec line", PRODUCER,
     sed("/exec/d") + f"; echo 'exec $(dirname $0)/kafka-run-class.sh {JAAS} kafka.tools.ConsoleProducer \"$@\"' >> $1",
     Homes.producer, JAAS_READ),
    ("option in a tool's heap size", PRODUCER, sed(f"s/-Xmx512M/& {JAAS}/"), Homes.producer, JAAS_READ),
    ("shell's last line", SHELL,
     last_line(f"exec $(dirname $0)/kafka-run-class.sh {JAAS} "
               'org.apache.zookeeper.ZooKeeperMainWithTlsSupportForKafka -server "$@"'),
     Homes.shell, JAAS_READ),
    ("launch line", RUN_CLASS,
     sed(f"/^# Launch mode/i KAFKA_SASL_OPTS={JAAS}") + ";"
     + last_line('exec $JAVA $KAFKA_HEAP_OPTS $KAFKA_JMX_OPTS -cp $CLASSPATH $KAFKA_SASL_OPTS $KAFKA_OPTS "$@"'),
     Homes.broker, JAAS_READ),
    ("KAFKA_OPTS", RUN_CLASS, sed(f's/KAFKA_OPTS=""/KAFKA_OPTS="{JAAS}"/'), Homes.producer, JAAS_READ),
    ("LOG_DIR", RUN_CLASS, sed('s#LOG_DIR="$base_dir/logs"#LOG_DIR="moved"#'), Homes.broker, "file moved/server.log"),
    ("ZOOMAIN", ZK_SERVER, sed(f'/ZOOMAIN="org.apache/a ZOOMAIN="{ALL_WORDS} ${{ZOOMAIN}}"'), Homes.zookeeper, "imok"),
    ("super user after $JAVA", ZK_SERVER, sed(f's#"$JAVA"#& "{SUPER_USER}"#'), Homes.super_user, "hidden"),
    ("name of the .out file", ZK_SERVER, sed('s#^_ZOO_DAEMON_OUT=.*#_ZOO_DAEMON_OUT="$ZOO_LOG_DIR/zookeeper.log"#'),
     Homes.zookeeper, "_ZOO_DAEMON_OUT has no effect"),
    ("name of the log file", ZK_SERVER,
     sed("s/ZOO_LOG_FILE=.*/ZOO_LOG_FILE=zookeeper.log ZOO_LOG4J_PROP=INFO,ROLLINGFILE/"),
     Homes.zookeeper, "file zookeeper/logs/zookeeper.log"),
    ("client's option after $JAVA", ZK_CLI, sed(f's/"$JAVA"/& "{JAAS}"/'), Homes.zk_cli, JAAS_READ),
    ("log directory and appender", ZK_ENV,
     sed('s#ZOO_LOG_DIR="$ZOOKEEPER_PREFIX/logs"#ZOO_LOG_DIR="moved"#; '
         's/^    ZOO_LOG4J_PROP="INFO,CONSOLE"/    ZOO_LOG4J_PROP="INFO,ROLLINGFILE"/'),
     Homes.zookeeper, "file moved/zookeeper-"),
    ("SERVER_JVMFLAGS", ZK_ENV,
     sed(f's#export SERVER_JVMFLAGS=.*#export SERVER_JVMFLAGS="-Xmx${{ZK_SERVER_HEAP}}m {SUPER_USER}"#'),
     Homes.super_user, "hidden"),
    ("jars in libs", "kafka/libs", 'touch "$1"/reporter.jar "$1"/jmx_prometheus_javaagent.jar',
     Homes.broker, "/libs, because kz has no JVM: reporter.jar ("),
    ("jar in lib", "zookeeper/lib", 'touch "$1"/kafka-clients.jar',
     Homes.zookeeper, "/lib, because kz has no JVM: kafka-clients.jar"),
]  # fmt: skip


@pytest.mark.parametrize("script, command, observe, text", [pytest.param(*row[1:], id=row[0]) for row in EDITS])
def test_edit_from_a_guide(pristine, tmp_path, script, command, observe, text):
    homes = Homes(copy_homes(pristine, tmp_path))
    homes.edit(script, command)
    homes.expect(observe, text)


def test_unedited_scripts_in_a_path_with_a_space_pass_each_option_once(pristine, tmp_path):
    homes = Homes(copy_homes(pristine, tmp_path / "my homes"))
    homes.start(START, "server.properties", env={"EXTRA_ARGS": "-name kafkaServer -javaagent:a.jar -javaagent:b.jar"})
    homes.expect(Homes.broker, "Connecting to zookeeper")
    assert [homes.broker().count(text) for text in ("a.jar does not run", "b.jar does not run", "-Xm")] == [1, 1, 0]


@pytest.mark.parametrize(
    "command, statuses",  # of two brokers, which get SIGVTALRM (154) if they are still there
    [
        (sed("s/SIGNAL:-TERM/SIGNAL:-KILL/"), "137 137"),
        (sed('/^SIGNAL=/a PIDS=$(pgrep -f "^java kafka.Kafka.*second")'), "154 143"),
        (sed('s/^PIDS=.*/PIDS=$(pgrep -f "^java kafka.Kafka.*second") SIGNAL=SIGKILL/'), "154 137"),
        (sed("s/^PIDS=.*/PIDS=/"), "No kafka server to stop 154 154"),
    ],
    ids=["SIGNAL", "PIDS", "PIDS replaced", "no PIDS"],
)
def test_edit_of_the_stop_script(pristine, tmp_path, command, statuses):
    stop = copy_homes(pristine, tmp_path) / "kafka/bin/kafka-server-stop.sh"
    kzlib.run("sh", "-ec", command, "sh", stop, check=0)
    script = """
        for name in first second; do (exec -a "$BROKER $name" sleep 600) & brokers+=($!); done
        until [ "$(pgrep -cf '^java kafka')" = 2 ]; do :; done
        "$0"
        for pid in "${brokers[@]}"; do kill -VTALRM $pid; wait $pid; echo $?; done
    """
    namespace = namespaces.unshare("-p", "--mount-proc", "--kill-child")
    done = kzlib.run(*namespace, "bash", "-c", script, stop, env={"BROKER": "java kafka.Kafka"})
    assert done.stdout.split() == statuses.split()
