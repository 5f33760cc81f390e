"""A test cluster of kz or Apache Kafka brokers on one ZooKeeper server. Each broker's data directory survives
restarts."""

import contextlib
import pathlib
import re
import signal

import kzlib
from kzlib.kafka import kafkawire
from kzlib.process import long_timeout_options

# For a broker that a test pauses until its session expires.
SHORT_SESSION = "zookeeper.session.timeout.ms=6000\n"
LONG_SESSION = f"zookeeper.session.timeout.ms={kzlib.LONG_TIMEOUT_MS}\n"


class Broker:
    """One broker of a Cluster. `implementation` is "kz" or an Apache Kafka version, and may be changed between
    restarts."""

    def __init__(self, cluster, broker_id, implementation="kz"):
        self.cluster = cluster
        self.id = broker_id
        self.implementation = implementation
        self.port = kzlib.free_port()
        self.data = cluster.dir / f"broker-{broker_id}"
        self.extra = cluster.extra_of(self) if cluster.extra_of else ""
        self.dirs = [self.data, *(cluster.dir / f"broker-{broker_id}-{i}" for i in range(1, cluster.log_dirs))]
        self.launcher = []  # a prefix for the command line of a kz broker
        self.jvm = []  # additional JVM flags for an Apache broker
        self.process = None
        self.starts = 0

    def start(self, wait=True):
        self.starts += 1
        directory = self.cluster.dir / f"run-{self.id}-{self.starts}"
        directory.mkdir()
        log_dirs = ",".join(map(str, self.dirs))
        # A killed kz broker's watchdog closes its session. Apache's broker stays registered until the session expires.
        session = LONG_SESSION if self.implementation == "kz" else SHORT_SESSION
        extra = (
            "offsets.topic.num.partitions=5\noffsets.topic.replication.factor=3\ngroup.initial.rebalance.delay.ms=0\n"
            "controlled.shutdown.retry.backoff.ms=500\n"
            f"{session}{self.cluster.extra}{self.extra}"
        )
        if self.implementation == "kz":
            properties = directory / "server.properties"
            properties.write_text(
                f"broker.id={self.id}\nlisteners=PLAINTEXT://127.0.0.1:{self.port}\nlog.dirs={log_dirs}\n"
                f"zookeeper.connect={self.cluster.zookeeper}\n{extra}"
            )
            self.process = kzlib.Process(
                [*self.launcher, self.cluster.kz, "kafka-server-start", properties], directory / "broker.log"
            )
        else:
            self.process = kzlib.ApacheBroker(
                self.implementation,
                directory,
                self.cluster.zookeeper,
                data=log_dirs,
                extra=extra,
                port=self.port,
                broker_id=self.id,
                jvm=self.jvm,
            )
        if wait:
            self.wait_ready()
            self.wait_known()
        return self

    def wait_known(self):
        """Waits until all running brokers have this broker in their metadata.

        Startup completes when the broker registers in ZooKeeper. The controller learns of it slightly later, and until
        then rejects requests that need this broker."""

        def knows(port):
            with contextlib.closing(kafkawire.Connection(port)) as c:
                return self.id in [b["NodeId"] for b in c.ask("Metadata", 1, Topics=[])["Brokers"]]

        for other in self.cluster.running():
            if other.allows_anonymous():
                kzlib.wait_for(f"broker {other.id} to have broker {self.id} in its metadata", lambda: knows(other.port))

    def allows_anonymous(self):
        """Returns whether the broker accepts unauthenticated connections on its port."""
        listeners = re.search(r"^listeners=(.*)$", self.cluster.extra + self.extra, re.M)
        return not listeners or re.search(rf"\bPLAINTEXT://[^,]*:{self.port}\b", listeners[1]) is not None

    def is_running(self):
        """Returns whether the process is alive and not stopped by SIGSTOP."""
        return (
            self.process.alive()
            and pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()[0] != "T"
        )

    def wait_ready(self):
        def ready():
            self.process.assert_alive()
            return re.search(r"\[KafkaServer id=\d+\] started", self.process.output()) and kzlib.can_connect(self.port)

        seconds = 2 * kzlib.LIMIT if self.implementation == "kz" else kzlib.apache.JVM_START_LIMIT
        kzlib.wait_for(f"broker {self.id} to start (its log: {self.process.log})", ready, seconds)

    def kill(self):
        self.process.kill()
        self.process.p.wait()

    def stop(self):
        return self.process.stop()


def described(text):
    """Parses `topics --describe` output into {partition: (leader, replicas, sorted ISR)}."""
    found = re.findall(r"Partition: (\d+)\s+Leader: (\S+)\s+Replicas: (\S+)\s+Isr: ?(\S*)", text)
    return {
        int(p): (
            int(leader) if leader.lstrip("-").isdigit() else -1,
            [int(r) for r in replicas.split(",")],
            sorted(int(i) for i in isr.split(",") if i),
        )
        for p, leader, replicas, isr in found
    }


def wait_for_same_metadata(ports):
    """Waits until the brokers report the same partitions. The controller responds to a change when only its own broker
    has applied it.

    A broker applies LeaderAndIsr before UpdateMetadata, so it then also serves the partitions that it leads."""

    def partitions(port):
        with contextlib.closing(kafkawire.Connection(port)) as connection:
            topics = connection.ask("Metadata", 1, Topics=None)["Topics"]
        return {
            (t["Name"], p["PartitionIndex"]): (p["LeaderId"], p["ReplicaNodes"], p["IsrNodes"])
            for t in topics
            for p in t["Partitions"]
        }

    def agreed():
        first, *others = map(partitions, ports)
        return all(other == first for other in others)

    kzlib.wait_for(f"the same metadata on the ports {ports}", agreed)


def controller_id(cluster):
    node = kzlib.run(cluster.kz, "zk-cli", "-server", cluster.zookeeper, "get", "/controller").stdout
    found = re.search(r'"brokerid":(\d+)', node)
    return int(found[1]) if found else None


def make_controller(cluster, broker):
    """Makes `broker` the controller by pausing the other brokers during the election."""
    others = [b for b in cluster.brokers if b is not broker and b.process.alive()]
    for b in others:
        b.process.kill(signal.SIGSTOP)
    if controller_id(cluster) != broker.id:
        kzlib.run(cluster.kz, "zk-cli", "-server", cluster.zookeeper, "delete", "/controller", check=0)
    kzlib.wait_for(f"broker {broker.id} to be the controller", lambda: controller_id(cluster) == broker.id)
    for b in others:
        b.process.kill(signal.SIGCONT)
    for b in others:
        b.wait_known()  # they re-register if the pause outlasted their sessions


class Cluster:
    def __init__(
        self, kz, directory, implementations=("kz", "kz", "kz"), extra="", extra_of=None, log_dirs=1, zookeeper="kz"
    ):
        """Starts ZooKeeper and one broker for each entry of `implementations`.

        extra: lines added to every server.properties.
        extra_of: a function that returns additional lines for one broker.
        log_dirs: the number of log directories per broker.
        zookeeper: "kz", "apache", or the connect string of a ZooKeeper that the caller runs."""
        self.kz = kz
        self.extra_of = extra_of
        self.dir = pathlib.Path(directory)
        self.extra = extra
        self.log_dirs = log_dirs
        if zookeeper == "apache":
            self.zk = kzlib.ApacheZooKeeper(self.dir).wait_ready()
            self.zookeeper = self.zk.address
        elif zookeeper != "kz":
            self.zk = None
            self.zookeeper = zookeeper
        else:
            port = kzlib.free_port()
            self.zookeeper = f"127.0.0.1:{port}"
            config = self.dir / "zoo.cfg"
            config.write_text(
                f"tickTime=1000\ndataDir={self.dir}/zookeeper\nclientPort={port}\nadmin.enableServer=false\n"
                "maxSessionTimeout=600000\n"
            )
            self.zk = kzlib.Process([kz, "zk-server", "start-foreground", config], self.dir / "zookeeper.log")
            kzlib.wait_for("ZooKeeper", lambda: kzlib.can_connect(port))
        self.brokers = [Broker(self, i, implementation) for i, implementation in enumerate(implementations)]
        for b in self.brokers:
            b.start(wait=False)
        for b in self.brokers:
            b.wait_ready()
        for b in self.brokers:
            b.wait_known()

    @property
    def bootstrap(self):
        return ",".join(f"127.0.0.1:{b.port}" for b in self.brokers)

    def running(self):
        return [b for b in self.brokers if b.process and b.is_running()]

    def apache(self):
        return {b.id for b in self.brokers if b.implementation != "kz"}

    def tool(self, name, *args, **kw):
        return kzlib.run(self.kz, name, "--bootstrap-server", self.bootstrap, *long_timeout_options(name), *args, **kw)

    def create_topic(self, name, partitions=1, replicas=3, *more):
        """Creates a topic and waits until every running broker knows its leaders. The controller responds before
        that."""
        self.tool(
            "topics", "--create", "--topic", name, "--partitions", partitions, "--replication-factor", replicas, *more,
            check=0,
        )  # fmt: skip
        self.wait_everywhere(
            "a leader for every partition",
            name,
            lambda found: len(found) == partitions and all(p[0] >= 0 for p in found.values()),
        )

    def partitions(self, topic, broker=None):
        """Describes a topic through `broker`, or through any broker. See described() for the result."""
        server = f"127.0.0.1:{broker.port}" if broker else self.bootstrap
        return described(
            kzlib.run(self.kz, "topics", "--bootstrap-server", server, "--describe", "--topic", topic, check=0).stdout
        )

    def wait_everywhere(self, what, topic, holds, seconds=kzlib.LIMIT):
        """Waits until holds(partitions) is true on every running broker. Metadata changes reach the brokers at
        different times."""
        for b in self.brokers:
            if b.process.alive():
                kzlib.wait_for(
                    f"broker {b.id} to report {what} for topic {topic}",
                    lambda: (found := self.partitions(topic, b)) and holds(found),
                    seconds,
                )

    def wait_in_sync(self, topic, seconds=kzlib.LIMIT):
        self.wait_everywhere(
            "all replicas in sync",
            topic,
            lambda found: all(sorted(replicas) == isr and leader >= 0 for leader, replicas, isr in found.values()),
            seconds,
        )

    def logs(self, topic, partition):
        """Returns {broker id: the concatenated log segments of its replica}."""
        return {
            b.id: b"".join(f.read_bytes() for f in sorted((b.data / f"{topic}-{partition}").glob("*.log")))
            for b in self.brokers
            if (b.data / f"{topic}-{partition}").exists()
        }

    def close(self):
        for b in self.brokers:
            if b.process and b.process.alive():
                b.process.kill()
                b.process.p.wait()
        if self.zk:
            self.zk.kill()
            self.zk.p.wait()
