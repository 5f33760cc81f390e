"""Runs Apache's servers and tools."""

import base64
import os
import pathlib
import re
import shlex
import subprocess

from kzlib.process import LIMIT, REPO, Process, can_connect, four_letter, free_port, run, wait_for

downloads_allowed = True  # set by plugins/jvm_guard.py
# The releases that kz reports and is compared with.
KAFKA_RELEASE = "3.9.1"
ZOOKEEPER_RELEASE = "3.9.4"
ALLOW_DIGEST_MD5 = "-Dzookeeper.fips-mode=false"  # for the clients and learners of Apache ZooKeeper 3.9.4
ANY_SESSION_TIMEOUT = "maxSessionTimeout=600000\n"  # by default, ZooKeeper cuts a session's timeout to 20 ticks
JVM_START_LIMIT = 5 * LIMIT  # seconds; a broker needs a few on an idle machine
APACHE_JDK_BIN = (REPO / "build/peers/jdk/bin").resolve()  # chosen by tests/tools/jdk.sh


def select_apache_jdk() -> None:
    """Puts the JDK of Apache's releases first on PATH, for this process and its children. A child that imports kzlib
    keeps what its parent has put before the JDK, such as the substitutes of plugins/jvm_guard.py."""
    if APACHE_JDK_BIN.is_dir() and os.environ.get("KZ_APACHE_JDK_BIN") != str(APACHE_JDK_BIN):
        os.environ["KZ_APACHE_JDK_BIN"] = str(APACHE_JDK_BIN)
        os.environ["PATH"] = os.pathsep.join([str(APACHE_JDK_BIN), *os.get_exec_path()])


def default_jdk_env() -> dict[str, str]:
    """Returns the variables that undo select_apache_jdk(), for the examples and other programs that need Java 25."""
    path = os.get_exec_path()
    if "KZ_APACHE_JDK_BIN" in os.environ:
        path.remove(str(APACHE_JDK_BIN))
    return {"PATH": os.pathsep.join(path)}


class Jvm:
    """JVM options for Apache's servers and tools. Tests use a small heap and fast startup. Benchmarks set `as_shipped`,
    because measurements without the optimizing JIT compiler are meaningless."""

    as_shipped = False
    shipped_heap = "1G"

    @classmethod
    def shipped(cls):
        """The options of kafka-server-start.sh and kafka-run-class.sh @ 3.4.0."""
        tuning = "-XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 -XX:MaxInlineLevel=15"
        return [f"-Xmx{cls.shipped_heap}", f"-Xms{cls.shipped_heap}", *tuning.split()]

    @classmethod
    def command(cls, heap):
        return [
            "java",
            *(cls.shipped() if cls.as_shipped else [f"-Xmx{heap}", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"]),
        ]


def peers():
    """Returns the directory of tests/tools/peers.sh's downloads. Fails in the tests that `make test` runs, even if
    the downloads exist."""
    assert downloads_allowed, (
        "`make test` does not download build/peers; "
        "mark the test with @pytest.mark.jvm, and use nothing from there during the import"
    )
    return REPO / "build" / "peers"


def require_apache_jdk() -> None:
    assert APACHE_JDK_BIN.is_dir(), "The JDK 17 for Apache's releases is missing; run tests/tools/peers.sh"


def kafka_classpath(release):
    libs = peers() / f"kafka-{release}" / "libs"
    if not libs.is_dir():
        libs = peers() / f"kraft-{release}" / "libs"  # 3.9 also runs with ZooKeeper
    assert libs.is_dir(), f"Apache Kafka {release} is missing; run tests/tools/peers.sh"
    require_apache_jdk()
    return f"{libs}/*:{peers() / f'kafka-tools-{release}'}/libs/*"


def log4j_jars():
    """The logging library of Apache's distributions up to 3.9. The download of 3.9.1 has another one, without dynamic
    log levels."""
    return sorted((peers() / "kafka-3.4.0" / "libs").glob("*reload4j*.jar"))


def log4j_classpath(release):
    """Like kafka_classpath(), with the logging library of Apache's distribution."""
    if release != "3.9.1":
        return kafka_classpath(release)
    jars = [jar for libs in kafka_classpath(release).split(":") for jar in sorted(pathlib.Path(libs).parent.glob("*"))]
    return ":".join(str(jar) for jar in [*log4j_jars(), *jars] if not jar.name.startswith("slf4j-simple"))


def log4j(directory, level, stream, pattern):
    """Writes a log4j.properties that all tests share. It is replaced atomically, because other tests may be reading
    it."""
    directory = peers() / directory
    directory.mkdir(parents=True, exist_ok=True)
    temporary = directory / f"{os.getpid()}.new"
    temporary.write_text(
        f"log4j.rootLogger={level}, out\nlog4j.appender.out=org.apache.log4j.ConsoleAppender\n"
        f"log4j.appender.out.Target=System.{stream}\nlog4j.appender.out.layout=org.apache.log4j.PatternLayout\n"
        f"log4j.appender.out.layout.ConversionPattern={pattern}%n\n"
    )
    return temporary.rename(directory / "log4j.properties")


def tools_log4j():
    return f"-Dlog4j.configuration=file:{log4j('tools-log4j', 'WARN', 'err', '[%d] %p %m (%c)')}"


def java_command(release, main_class, *args, heap="256M", jvm=()):
    """Returns the command line for an Apache Kafka tool. `jvm` has additional JVM flags."""
    return [*Jvm.command(heap), *jvm, tools_log4j(), "-cp", log4j_classpath(release), main_class, *args]


def java_tool(release, main_class, *args, input=None, timeout=2 * LIMIT, check=None, **java):
    """Runs an Apache Kafka tool in a new JVM."""
    return run(*java_command(release, main_class, *args, **java), input=input, timeout=timeout, check=check)


class JavaTools:
    """Runs the tools of one Apache Kafka release in a shared JVM, so that a call takes milliseconds. The tools have no
    stdin."""

    def __init__(self, release):
        self.p = subprocess.Popen(
            [
                *Jvm.command("384M"),
                "-Djava.security.manager=allow",
                "--add-opens",
                "java.base/java.lang=ALL-UNNAMED",
                tools_log4j(),
                "-cp",
                log4j_classpath(release),
                str(pathlib.Path(__file__).with_name("JavaTools.java")),
            ],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )

    def run(self, main_class, *args):
        words = [main_class, *map(str, args)]
        self.p.stdin.write(" ".join(base64.b64encode(w.encode()).decode() for w in words) + "\n")
        self.p.stdin.flush()
        status, out, err = self.p.stdout.readline().rstrip("\n").split(" ")
        return subprocess.CompletedProcess(words, int(status), *(base64.b64decode(x).decode() for x in (out, err)))

    def close(self):
        self.p.kill()
        self.p.wait()


def zookeeper_classpath(kind="apache"):
    """Returns the class path for "apache" (ZOOKEEPER_RELEASE) or for an older release, such as "apache-3.5.7"."""
    release = kind.removeprefix("apache").removeprefix("-") or ZOOKEEPER_RELEASE
    libs = peers() / f"zookeeper-{release}" / "libs"
    assert libs.is_dir(), f"Apache ZooKeeper {release} is missing; run tests/tools/peers.sh"
    jline = peers() / "jline" / "libs"
    assert jline.is_dir(), "JLine is missing; run tests/tools/peers.sh"
    require_apache_jdk()
    return f"{log4j('zookeeper-log4j', 'INFO', 'err', '[%t] %p %c{1} - %m').parent}:{libs}/*:{jline}/*"


def zookeeper_tool(main_class, *jvm):
    """Returns the command line for a class in org.apache.zookeeper, without log output. `jvm` has additional JVM
    flags."""
    quiet = "-Dorg.slf4j.simpleLogger.defaultLogLevel=off"
    return [*Jvm.command("256M"), quiet, *jvm, "-cp", zookeeper_classpath(), f"org.apache.zookeeper.{main_class}"]


class JavaServer(Process):
    """Base class for Apache's servers. A subclass defines started()."""

    def wait_ready(self):
        def ready():
            self.assert_alive()
            return self.started()

        wait_for(f"Apache's server to start (log {self.log})", ready, JVM_START_LIMIT)
        return self


class ApacheZooKeeper(JavaServer):
    """A standalone Apache ZooKeeper server. See zookeeper_classpath() for `kind`. `jvm` has additional JVM flags."""

    def __init__(self, directory, data=None, extra="", port=None, jvm=(), kind="apache"):
        directory = pathlib.Path(directory)
        directory.mkdir(parents=True, exist_ok=True)
        self.port = port or free_port()
        self.data = pathlib.Path(data) if data else directory / "zk-data"
        cfg = directory / "apache-zoo.cfg"
        cfg.write_text(
            f"tickTime=2000\ndataDir={self.data}\nclientPort={self.port}\nadmin.enableServer=false\n"
            f"4lw.commands.whitelist=*\n{ANY_SESSION_TIMEOUT}{extra}"
        )
        super().__init__(
            [
                *Jvm.command("256M"),
                *jvm,
                "-cp",
                zookeeper_classpath(kind),
                "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                cfg,
            ],
            directory / "apache-zookeeper.log",
        )

    @property
    def address(self):
        return f"127.0.0.1:{self.port}"

    def started(self):
        return "Mode:" in four_letter(self.port, "srvr")


class JavaBroker(JavaServer):
    """Base class for Apache Kafka brokers."""

    @property
    def bootstrap(self):
        return f"127.0.0.1:{self.port}"

    def started(self):
        return self.STARTED in self.output() and can_connect(self.port)


class ApacheBroker(JavaBroker):
    """An Apache Kafka broker in ZooKeeper mode. `jvm` has additional JVM flags."""

    def __init__(self, release, directory, zookeeper, data=None, extra="", port=None, broker_id=0, jvm=()):
        self.STARTED = f"[KafkaServer id={broker_id}] started"
        directory = pathlib.Path(directory)
        directory.mkdir(parents=True, exist_ok=True)
        self.port = port or free_port()
        self.data = pathlib.Path(data) if data else directory / "kafka-data"
        properties = directory / f"apache-{broker_id}.properties"
        properties.write_text(
            f"broker.id={broker_id}\nlisteners=PLAINTEXT://127.0.0.1:{self.port}\nlog.dirs={self.data}\n"
            f"zookeeper.connect={zookeeper}\noffsets.topic.replication.factor=1\noffsets.topic.num.partitions=50\n"
            "transaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\n"
            "group.initial.rebalance.delay.ms=0\n"
            "zookeeper.connection.timeout.ms=60000\n"  # the default can expire during startup on a busy machine
            f"{extra}"
        )
        logging = f"-Dlog4j.configuration=file:{log4j('server-log4j', 'INFO', 'out', '[%d] %p %m (%c)')}"
        super().__init__(
            [*Jvm.command("384M"), *jvm, logging, "-cp", log4j_classpath(release), "kafka.Kafka", properties],
            directory / f"apache-broker-{broker_id}.log",
        )


class KraftBroker(JavaBroker):
    """An Apache Kafka 3.9 or 4.x node in combined KRaft mode (broker and controller)."""

    STARTED = "Kafka Server started"

    def __init__(self, release, directory, extra=""):
        directory = pathlib.Path(directory)
        self.port = free_port()
        controller = free_port()
        self.controller = f"127.0.0.1:{controller}"
        self.properties = properties = directory / "kraft.properties"
        properties.write_text(
            f"process.roles=broker,controller\nnode.id=0\ncontroller.quorum.voters=0@127.0.0.1:{controller}\n"
            f"listeners=PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{controller}\n"
            "controller.listener.names=CONTROLLER\n"
            f"log.dirs={directory}/kraft-data\noffsets.topic.replication.factor=1\noffsets.topic.num.partitions=5\n"
            "transaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\n"
            "transaction.state.log.num.partitions=5\n"
            "share.coordinator.state.topic.replication.factor=1\nshare.coordinator.state.topic.min.isr=1\n"
            "group.initial.rebalance.delay.ms=0\n"
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n"
            "super.users=User:ANONYMOUS\n"
            f"{extra}"
        )
        self.classpath = f"{peers()}/kraft-{release}/libs/*"
        java = [*Jvm.command("384M"), "-cp", self.classpath]
        formatted = shlex.join(
            [*java, "kafka.tools.StorageTool", "format", "-t", "kz-interop-kraft-test-1", "-c", str(properties)]
        )
        super().__init__(
            ["sh", "-c", f"{formatted} && exec {shlex.join([*java, 'kafka.Kafka', str(properties)])}"],
            directory / "kraft.log",
        )


def with_java_17_times(result):
    """Changes the output of run(). From Java 20 on, a narrow no-break space precedes AM and PM, or "?" in ASCII."""
    result.stdout = re.sub(r"(?<=\d)[\u202f?](?=[AP]M\b)", " ", result.stdout)
    return result
