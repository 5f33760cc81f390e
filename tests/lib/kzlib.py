"""Helpers shared by the Python tests: running commands, starting kz and Apache servers, and polling with a deadline."""
import base64
import contextlib
import fcntl
import os
import pathlib
import random
import re
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
import time

REPO = pathlib.Path(__file__).resolve().parents[2]
SLOW = 5 if os.environ.get("KZ_SANITIZER") else 1  # sanitizer builds get longer deadlines
LIMIT = 90 * SLOW  # default timeout in seconds; generous, because tests run in parallel on busy machines


class Jvm:
    """JVM options for Apache's servers and tools. Tests use a small heap and fast startup. Benchmarks set `as_shipped`, because
    measurements without the optimizing JIT compiler are meaningless."""
    as_shipped = False
    # From kafka-server-start.sh and kafka-run-class.sh @ 3.4.0.
    SHIPPED = "-Xmx1G -Xms1G -XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 -XX:MaxInlineLevel=15".split()

    @classmethod
    def command(cls, heap):
        return ["java", *(cls.SHIPPED if cls.as_shipped else [f"-Xmx{heap}", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"])]


def run(*argv, input=None, timeout=LIMIT, env=None, check=None, cwd=None):
    """Runs a command and captures stdout and stderr as text. If `check` is given, asserts that it equals the exit status."""
    if isinstance(input, str):
        input = input.encode()
    p = subprocess.run([str(a) for a in argv], input=input if input is not None else b"", capture_output=True,
                       timeout=timeout, env=None if env is None else {**os.environ, **env}, cwd=cwd)
    p.stdout = p.stdout.decode(errors="replace")
    p.stderr = p.stderr.decode(errors="replace")
    if check is not None:
        assert p.returncode == check, f"{argv}: exit {p.returncode}\nstdout: {p.stdout[-3000:]}\nstderr: {p.stderr[-3000:]}"
    return p


class ProcessExited(AssertionError):
    """A server exited unexpectedly. wait_for() fails immediately on this exception instead of retrying."""


def wait_for(what, condition, seconds=LIMIT, pause=0.02):
    """Polls condition() until it returns a true value, and returns that value. Fails with the description `what` on timeout.

    Exceptions from condition() count as false, because clients raise many different errors while a server is not ready."""
    deadline = time.monotonic() + seconds
    last = None
    while time.monotonic() < deadline:
        try:
            value = condition()
            if value:
                return value
        except (ProcessExited, NameError):
            raise
        except Exception as e:
            last = e
        time.sleep(pause)
    raise AssertionError(f"timed out after {seconds} s waiting for: {what}" + (f" (last error: {last!r})" if last else ""))


def read_with_retries(read, enough):
    """Calls read(idle_timeout_ms) with increasing timeouts until enough(result) is true, and returns the last result.

    On a busy machine, a consumer's idle timeout can expire before the first record arrives."""
    for ms in 5000, 20000, 80000:
        found = read(ms * SLOW)
        if enough(found):
            break
    return found


_claimed = set()
_claims = None


def claim(port):
    """Reserves a port if it is not in use. Test processes coordinate by locking one byte per port in a shared file."""
    global _claims
    if _claims is None:
        _claims = os.open(f"{tempfile.gettempdir()}/kz-test-ports-{os.getuid()}", os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
    if port in _claimed:
        return False
    try:
        fcntl.lockf(_claims, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
        _claimed.add(port)
        with socket.socket() as s:
            s.bind(("", port))
            return True
    except OSError:
        return False


def free_port(count=1):
    """Reserves `count` consecutive ports and returns the first. They are below the ephemeral port range, so the kernel cannot assign them
    to a client before the server binds them."""
    end = int(pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    while True:
        port = random.randrange(10000, end - count)
        if all(claim(port + i) for i in range(count)):
            return port


def can_connect(port):
    with socket.create_connection(("127.0.0.1", port), timeout=LIMIT):
        return True


def processes(text):
    """Returns the PIDs of the processes whose command line matches `text`."""
    return [int(pid) for pid in run("pgrep", "-f", "--", text).stdout.split()]


def kill_processes(text):
    for pid in processes(text):
        with contextlib.suppress(ProcessLookupError):  # it has already exited
            os.kill(pid, signal.SIGKILL)


def four_letter(port, word):
    """Sends a four-letter word and returns the response. Retries, because Apache ZooKeeper ignores some connections during startup."""
    for timeout in (0.25, 0.5, 1, 2, 4, 8, 16, LIMIT):
        with contextlib.suppress(TimeoutError), socket.create_connection(("127.0.0.1", port), timeout=timeout) as s:
            s.sendall(word.encode())
            out = b""
            while chunk := s.recv(65536):
                out += chunk
            return out.decode()
    raise TimeoutError(f"no response to {word} on port {port}")


apache_servers = []  # every Process that ran one of Apache's JVM servers; see retry.py


class Process:
    """A server process with its output in a file."""

    def __init__(self, argv, log, env=None, cwd=None):
        self.log = pathlib.Path(log)
        self.file = open(self.log, "ab")
        self.p = subprocess.Popen([str(a) for a in argv], stdin=subprocess.DEVNULL, stdout=self.file, stderr=subprocess.STDOUT,
                                  env=None if env is None else {**os.environ, **env}, cwd=cwd)
        if "java" in self.p.args and {"kafka.Kafka", "org.apache.zookeeper.server.quorum.QuorumPeerMain"} & set(self.p.args):
            apache_servers.append(self)

    @property
    def pid(self):
        return self.p.pid

    def output(self):
        return self.log.read_text(errors="replace")

    def alive(self):
        return self.p.poll() is None

    def assert_alive(self):
        if not self.alive():
            raise ProcessExited(f"{self.p.args} exited with status {self.p.returncode}; end of its log:\n{self.output()[-3000:]}")

    def kill(self, sig=signal.SIGKILL):
        if not self.alive():
            return
        os.kill(self.pid, sig)
        if sig == signal.SIGSTOP:  # the threads do not stop atomically
            tasks = pathlib.Path(f"/proc/{self.pid}/task")
            wait_for("all threads to stop", lambda: all(
                (task / "stat").read_text().rpartition(")")[2].split()[0] == "T" for task in tasks.iterdir()))

    def wait_for_exit(self):
        """Waits for the process to exit and returns its exit status."""
        return self.p.wait(LIMIT)

    def stop(self, sig=signal.SIGTERM):
        if self.alive():
            os.kill(self.pid, sig)
            try:
                self.wait_for_exit()
            except subprocess.TimeoutExpired:
                self.p.kill()
                self.p.wait()
                raise AssertionError(f"{self.p.args} did not stop on {sig!r}; end of its log:\n{self.output()[-2000:]}")
        self.file.close()
        if os.environ.get("KZ_SANITIZER"):
            found = re.search(r"(ERROR|WARNING): (Address|Leak|Thread)Sanitizer|runtime error:", self.output())
            assert not found, f"{self.p.args}: {self.output()[found.start():][:6000]}"
        return self.p.returncode


class Dev:
    """`kz dev`: a ZooKeeper server and a broker in one process. Both keep their ports across restarts."""

    def __init__(self, kz, directory, options=(), properties=None):
        self.kz = kz
        self.dir = pathlib.Path(directory)
        self.data = self.dir / "data"
        self.zk_port = free_port()
        self.port = free_port()
        self.options = list(options)
        if properties is not None:
            path = self.dir / "server.properties"
            path.write_text(properties)
            self.options += ["--config", str(path)]
        self.process = None
        self.starts = 0

    @property
    def bootstrap(self):
        return f"127.0.0.1:{self.port}"

    @property
    def zookeeper(self):
        return f"127.0.0.1:{self.zk_port}"

    def start(self):
        self.starts += 1
        console = [] if "--ui-port" in self.options else ["--ui-port", 0]  # leaves port 8080 to other tests
        self.process = Process([self.kz, "dev", *console, "--data-dir", self.data, "--zookeeper-port", self.zk_port, "--port", self.port,
                                *self.options], self.dir / f"dev-{self.starts}.log")

        def ready():
            self.process.assert_alive()
            return can_connect(self.port) and "Ctrl-C" in self.process.output()  # the last line of the startup banner

        wait_for(f"kz dev to start (its log: {self.process.log})", ready)
        return self

    def kill(self):
        self.process.kill()
        self.process.p.wait()
        self.process.file.close()

    def stop(self):
        if self.process and self.process.alive():
            self.process.stop()

    def log(self):
        return self.process.output()

    def tool(self, name, *args, **kw):
        server = [] if any(a in ("--bootstrap-server", "--zookeeper", "--broker-list") for a in args) else \
            ["--bootstrap-server", self.bootstrap]
        return run(self.kz, name, *server, *args, **kw)

    def create_topic(self, name, partitions=1, *more):
        return self.tool("topics", "--create", "--topic", name, "--partitions", partitions, "--replication-factor", 1, *more, check=0)


# ---- Apache's servers and tools ----

SUITES_WITHOUT_DOWNLOADS = [REPO / "tests" / name for name in ("cli", "e2e", "style")]  # those of `make test`
current_test_file = REPO  # the file that pytest is importing or running; set by conftest.py


def peers():
    """Returns the directory of tests/tools/peers.sh's downloads. Fails in the suites that run without them, even if they exist."""
    assert not any(map(current_test_file.resolve().is_relative_to, SUITES_WITHOUT_DOWNLOADS)), (
        f"{current_test_file} uses build/peers, which `make test` does not download; move the test to tests/interop")
    return REPO / "build" / "peers"


def kafka_classpath(release):
    libs = peers() / f"kafka-{release}" / "libs"
    if not libs.is_dir():
        libs = peers() / f"kraft-{release}" / "libs"  # 3.9 also runs with ZooKeeper
    assert libs.is_dir(), f"Apache Kafka {release} is missing; run tests/tools/peers.sh"
    return f"{libs}/*:{peers() / f'kafka-tools-{release}'}/libs/*"


def log4j_jars():
    """The logging library of Apache's distributions up to 3.9. The download of 3.9.1 has another one, without dynamic log levels."""
    return sorted((peers() / "kafka-3.4.0" / "libs").glob("*reload4j*.jar"))


def log4j(directory, level, stream, pattern):
    """Writes a log4j.properties that all tests share. It is replaced atomically, because other tests may be reading it."""
    directory = peers() / directory
    directory.mkdir(parents=True, exist_ok=True)
    temporary = directory / f"{os.getpid()}.new"
    temporary.write_text(f"log4j.rootLogger={level}, out\nlog4j.appender.out=org.apache.log4j.ConsoleAppender\n"
                    f"log4j.appender.out.Target=System.{stream}\nlog4j.appender.out.layout=org.apache.log4j.PatternLayout\n"
                    f"log4j.appender.out.layout.ConversionPattern={pattern}%n\n")
    return temporary.rename(directory / "log4j.properties")


def tools_log4j():
    return f"-Dlog4j.configuration=file:{log4j('tools-log4j', 'WARN', 'err', '[%d] %p %m (%c)')}"


def java_command(release, main_class, *args, heap="256M", jvm=()):
    """Returns the command line for an Apache Kafka tool. `jvm` has additional JVM flags."""
    return [*Jvm.command(heap), *jvm, tools_log4j(), "-cp", kafka_classpath(release),
            main_class, *args]


def java_tool(release, main_class, *args, input=None, timeout=2 * LIMIT, check=None, **java):
    """Runs an Apache Kafka tool in a new JVM."""
    return run(*java_command(release, main_class, *args, **java), input=input, timeout=timeout, check=check)


class JavaTools:
    """Runs the tools of one Apache Kafka release in a shared JVM, so that a call takes milliseconds. The tools have no stdin."""

    def __init__(self, release):
        self.p = subprocess.Popen([*Jvm.command("384M"),
                                   "-Djava.security.manager=allow", "--add-opens", "java.base/java.lang=ALL-UNNAMED", tools_log4j(),
                                   "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",  # the logging library in the download of 3.9.1
                                   "-cp", kafka_classpath(release), str(REPO / "tests/lib/JavaTools.java")],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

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
    """Returns the class path for "apache" (Debian's 3.8) or for a release fetched by tests/tools/peers.sh, such as "apache-3.5.7"."""
    release = kind.removeprefix("apache").removeprefix("-")
    if not release:
        # slf4j-simple logs to stderr, where tests look for digest warnings. The jar's manifest omits two Netty jars that TLS needs.
        jars = "zookeeper netty-codec netty-resolver slf4j-simple".split()
        return ":".join(f"/usr/share/java/{jar}.jar" for jar in jars)
    libs = peers() / f"zookeeper-{release}" / "libs"
    assert libs.is_dir(), f"Apache ZooKeeper {release} is missing; run tests/tools/peers.sh"
    return f"{log4j('zookeeper-log4j', 'INFO', 'err', '[%t] %p %c{1} - %m').parent}:{libs}/*"


class ApacheZooKeeper(Process):
    """A standalone Apache ZooKeeper server. See zookeeper_classpath() for `kind`. `jvm` has additional JVM flags."""

    def __init__(self, directory, data=None, extra="", port=None, jvm=(), kind="apache"):
        directory = pathlib.Path(directory)
        directory.mkdir(parents=True, exist_ok=True)
        self.port = port or free_port()
        self.data = pathlib.Path(data) if data else directory / "zk-data"
        cfg = directory / "apache-zoo.cfg"
        cfg.write_text(f"tickTime=2000\ndataDir={self.data}\nclientPort={self.port}\nadmin.enableServer=false\n"
                       f"4lw.commands.whitelist=*\n{extra}")
        super().__init__([*Jvm.command("256M"), *jvm, "-cp", zookeeper_classpath(kind),
                          "org.apache.zookeeper.server.quorum.QuorumPeerMain", cfg],
                         directory / "apache-zookeeper.log")

    @property
    def address(self):
        return f"127.0.0.1:{self.port}"

    def wait_ready(self):
        wait_for(f"Apache ZooKeeper to start (log {self.log})", lambda: "Mode:" in four_letter(self.port, "srvr"))
        return self


class JavaBroker(Process):
    """Base class for Apache Kafka brokers."""

    @property
    def bootstrap(self):
        return f"127.0.0.1:{self.port}"

    def wait_ready(self):
        def ready():
            self.assert_alive()
            return self.STARTED in self.output() and can_connect(self.port)

        wait_for(f"Apache Kafka to start (log {self.log})", ready, 2 * LIMIT)
        return self


class ApacheBroker(JavaBroker):
    """An Apache Kafka broker in ZooKeeper mode."""

    def __init__(self, release, directory, zookeeper, data=None, extra="", port=None, broker_id=0):
        self.STARTED = f"[KafkaServer id={broker_id}] started"
        directory = pathlib.Path(directory)
        directory.mkdir(parents=True, exist_ok=True)
        self.port = port or free_port()
        self.data = pathlib.Path(data) if data else directory / "kafka-data"
        properties = directory / f"apache-{broker_id}.properties"
        properties.write_text(
            f"broker.id={broker_id}\nlisteners=PLAINTEXT://127.0.0.1:{self.port}\nlog.dirs={self.data}\n"
            f"zookeeper.connect={zookeeper}\noffsets.topic.replication.factor=1\noffsets.topic.num.partitions=50\n"
            "transaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\ngroup.initial.rebalance.delay.ms=0\n"
            "zookeeper.connection.timeout.ms=60000\n"  # the default can expire during startup on a busy machine
            f"{extra}")
        logging = f"-Dlog4j.configuration=file:{log4j('server-log4j', 'INFO', 'out', '[%d] %p %m (%c)')}"
        classpath = ":".join(map(str, [*(log4j_jars() if release == "3.9.1" else []), kafka_classpath(release)]))
        super().__init__([*Jvm.command("384M"), logging, "-cp",
                          classpath, "kafka.Kafka", properties], directory / f"apache-broker-{broker_id}.log")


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
            f"listeners=PLAINTEXT://127.0.0.1:{self.port},CONTROLLER://127.0.0.1:{controller}\ncontroller.listener.names=CONTROLLER\n"
            f"log.dirs={directory}/kraft-data\noffsets.topic.replication.factor=1\noffsets.topic.num.partitions=5\n"
            "transaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\ntransaction.state.log.num.partitions=5\n"
            "share.coordinator.state.topic.replication.factor=1\nshare.coordinator.state.topic.min.isr=1\n"
            "group.initial.rebalance.delay.ms=0\n"
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\nsuper.users=User:ANONYMOUS\n"
            f"{extra}")
        self.classpath = f"{peers()}/kraft-{release}/libs/*"
        java = [*Jvm.command("384M"), "-cp", self.classpath]
        formatted = shlex.join([*java, "kafka.tools.StorageTool", "format", "-t", "kz-interop-kraft-test-1", "-c", str(properties)])
        super().__init__(["sh", "-c", f"{formatted} && exec {shlex.join([*java, 'kafka.Kafka', str(properties)])}"], directory / "kraft.log")


def require(program):
    path = shutil.which(program)
    assert path, f"{program} is missing; run scripts/packages.sh test"
    return path


def strip_timestamps(text):
    return re.sub(r"^\[\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}\] ", "", text, flags=re.M)
