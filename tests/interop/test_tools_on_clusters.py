"""Runs Apache's tools against three kz brokers and against three Apache brokers, and compares the output.

Each file in clusters/ is a table that is run line by line on both clusters. The first word of a line selects the
action:

  $ TOOL ARGS        run Apache's tool on both clusters; exit status, stdout and stderr must be equal
  ~ TOOL ARGS        like $, but ignore the order of lines
  - TOOL ARGS        setup: run kz's tool
  ? TEXT <- TOOL ..  wait until the output of kz's tool contains TEXT (or is empty, without TEXT) on every running
                     broker; --bootstrap-server is added automatically
  + FILE LINE...     write a file with one line for each word
  stop N, kill N     stop broker N with a controlled shutdown, or with SIGKILL
  start N LINE...    restart broker N, with these lines in its server.properties until the end of the table
  release 2.7.1      use the Apache tools of this release instead of 3.9.1

$B is broker 0, $Z is ZooKeeper, $T is a temporary directory and $D contains the brokers' log directories."""

import pathlib
import re

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Cluster
from kzlib.tools import printed

HERE = pathlib.Path(__file__).parent / "clusters"
# Leaders move only when a table requests it. The quota window outlasts a table, so a throttled reassignment stays
# throttled.
SETTINGS = (
    "auto.leader.rebalance.enable=false\nreplica.fetch.max.bytes=10000\nreplica.fetch.response.max.bytes=10000\n"
    "replication.quota.window.size.seconds=60\n"
)


class ClusterSide:
    def __init__(self, name, cluster, directory):
        self.name, self.cluster = name, cluster
        directory.mkdir()
        self.values = {
            "$B": f"127.0.0.1:{cluster.brokers[0].port}",
            "$Z": cluster.zookeeper,
            "$T": str(directory),
            "$D": str(cluster.dir),
        }

    def words(self, line):
        return printed.words(line, self.values)

    def lines(self, text):
        for name, value in self.values.items():
            text = text.replace(value, name)
        for b in self.cluster.brokers:
            text = text.replace(f"127.0.0.1:{b.port}", f"$B{b.id}")
        return printed.lines(text)

    def wait_until(self, text, command):
        wanted = " ".join(self.words(text))
        argv = self.words(command)
        for b in self.cluster.running():
            server = [] if "--zookeeper" in argv else ["--bootstrap-server", f"127.0.0.1:{b.port}"]

            def holds(server=server):
                output = " ".join(kzlib.run(self.cluster.kz, *argv, *server, check=0).stdout.split())
                return wanted in output if wanted else not output

            kzlib.wait_for(
                f"{wanted or 'nothing'} in the output of {command}, from broker {b.id} of {self.name}", holds
            )

    def end(self, broker, how):
        """Stops or kills a broker and waits until it has left the other brokers' metadata."""
        getattr(self.cluster.brokers[broker], how)()
        for b in self.cluster.running():
            kzlib.wait_for(
                f"broker {b.id} of {self.name} to drop broker {broker} from its metadata",
                lambda port=b.port: (
                    broker
                    not in [
                        known["NodeId"] for known in kafkawire.Connection(port).ask("Metadata", 1, Topics=[])["Brokers"]
                    ]
                ),
            )

    def start(self, broker, lines):
        b = self.cluster.brokers[broker]
        b.extra = "".join(l + "\n" for l in lines)
        b.start()

    def clear(self):
        """Resets the brokers and topics that the previous table changed."""
        for b in self.cluster.brokers:
            if b.extra:
                b.stop()
                b.extra = ""
        ended = [b for b in self.cluster.brokers if not b.process.alive()]
        for b in ended:
            b.start(wait=False)
        for b in ended:
            b.wait_ready()
            b.wait_known()

        def empty():
            """Checks ZooKeeper, because a broker that has just started has no topic metadata yet."""
            if not kzlib.run(
                self.cluster.kz, "topics", "--zookeeper", self.cluster.zookeeper, "--list", check=0
            ).stdout.strip():
                return True
            self.cluster.tool("topics", "--delete", "--topic", ".*")

        kzlib.wait_for(f"no topics on {self.name}", empty)
        self.wait_until("", "topics --list")


@pytest.fixture(scope="module")
def clusters(kz, tmp_path_factory):
    created = []
    try:
        for name, implementation in (("Apache", kzlib.KAFKA_RELEASE), ("kz", "kz")):
            created.append(
                (
                    name,
                    Cluster(
                        kz,
                        tmp_path_factory.mktemp(name),
                        implementations=[implementation] * 3,
                        extra=SETTINGS,
                        log_dirs=2,
                    ),
                )
            )
        yield created
    finally:
        for _, cluster in created:
            cluster.close()


@pytest.fixture
def sides(clusters, tmp_path):
    created = [ClusterSide(name, cluster, tmp_path / name) for name, cluster in clusters]
    for side in created:
        side.clear()
    return created


@pytest.mark.parametrize("path", sorted(HERE.glob("*.txt")), ids=lambda p: p.stem)
def test_same_as_on_apache(kz, sides, java, classes, path):
    release = kzlib.KAFKA_RELEASE
    wrong = []

    def run_tool(side, command, in_order):
        tool, *args = side.words(command)
        p = java(release).run(classes(release, tool), *args)
        return [
            p.returncode,
            *(lines if in_order else sorted(lines) for lines in (side.lines(p.stdout), side.lines(p.stderr))),
        ]

    for number, line in enumerate(path.read_text().splitlines(), 1):
        kind, _, rest = line.partition(" ")
        if kind in ("$", "~"):
            results = [run_tool(side, rest, kind == "$") for side in sides]
            if results[0] != results[1]:
                wrong.append(
                    f"{path.name}:{number}: {rest}"
                    + "".join(
                        f"\n  {what}\n    on Apache {a}\n    on kz     {k}"
                        for what, a, k in zip(("status", "stdout", "stderr"), *results)
                        if a != k
                    )
                )
        elif kind == "release":
            release = rest
        else:
            for side in sides:
                if kind == "-":
                    kzlib.run(kz, *side.words(rest), check=0)
                elif kind == "?":
                    side.wait_until(*re.fullmatch("(.*?) ?<- (.*)", rest).groups())
                elif kind == "+":
                    name, *lines = side.words(rest)
                    pathlib.Path(name).write_text("".join(l + "\n" for l in lines))
                elif kind in ("stop", "kill"):
                    side.end(int(rest), kind)
                elif kind == "start":
                    broker, *lines = rest.split()
                    side.start(int(broker), lines)
                else:
                    assert kind in ("#", ""), f"{path.name}:{number}: {line}"
    assert not wrong, "\n".join(wrong)
