#!/usr/bin/env python3
"""Measures kz's data tools beside kcat, Apache's tools and the other ways to do the same jobs.

What each run has printed, stored or deleted is counted, so that no tool wins by doing less."""

import argparse
import contextlib
import dataclasses
import fnmatch
import functools
import os
import pathlib
import re
import shlex
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator

import kzlib
import machine
import orders
import page
import zk_pipelined
from delay import DelayingRelay
from kzlib.kafka.cluster import Broker, Cluster
from kzlib.zookeeper import zkwire

RUNS = 3
REPEATED_SECONDS_MAX = 2  # a slower command runs once, and so do Apache's
PROPERTIES = (
    "offsets.topic.replication.factor=1\nlog.segment.delete.delay.ms=0\n"
    "transaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\n"
    "socket.send.buffer.bytes=-1\nsocket.receive.buffer.bytes=-1\n"  # as in the sample server.properties
)
# With its defaults, kcat sleeps for up to a second whenever its queue is full, and at the end.
KCAT_CONSUME = "kcat -C -e -q -X fetch.wait.max.ms=10 -X queued.min.messages=10000000"


@dataclasses.dataclass
class Contest:
    """One job, and the shell command of each tool that does it."""

    label: str
    commands: dict[str, str]  # "kz" is first
    printed: tuple[str, int] = ("", 0)  # a regular expression, and how often it must match in the output
    prepare: Callable[[str], object] = lambda tool: None
    # Returns whether the tool has had its whole effect.
    is_done: Callable[[str], bool] = lambda tool: True
    is_endless: bool = False  # the commands are killed when they are done


def apache(main_class: str) -> str:
    return shlex.join(kzlib.java_command(kzlib.KAFKA_RELEASE, main_class, jvm=("-Xms0", "-Xmx512M")))


def stored(cluster: Cluster, topic: str) -> int:
    offsets = cluster.tool("get-offsets", "--topic", topic, check=0).stdout
    return sum(int(line.rpartition(":")[2]) for line in offsets.split())


def recreate(cluster: Cluster, topic: str) -> None:
    cluster.tool("topics", "delete", topic, "--if-exists", "-y", check=0)
    cluster.create_topic(topic, 1, 1)


class ToolBench:
    """One broker, which clients reach directly or through a relay, and the jobs. It works in the current directory."""

    def __init__(self, stack: contextlib.ExitStack, kz: str, seed: int, scale: float) -> None:
        self.stack, self.binary, self.kz, self.seed, self.scale = stack, kz, shlex.quote(kz), seed, scale
        port = kzlib.free_port()
        self.relay = self.start_relay(port)

        def listeners(broker: Broker) -> str:
            near = f"PLAINTEXT://127.0.0.1:{broker.port},FAR://127.0.0.1"
            return (
                f"listeners={near}:{port}\nadvertised.listeners={near}:{self.relay.port}\n"
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,FAR:PLAINTEXT\n"
            )

        self.cluster = self.start_cluster("source", listeners)
        self.near, self.far = self.cluster.bootstrap, f"127.0.0.1:{self.relay.port}"
        for extension, text in orders.SCHEMAS.items():
            pathlib.Path(f"order.{extension}").write_text(text)

    def start_relay(self, port: int) -> DelayingRelay:
        return self.stack.enter_context(contextlib.closing(DelayingRelay(port, page.TOOLS_ROUND_TRIP_MS / 2000)))

    def start_cluster(self, name: str, extra_of: Callable[[Broker], str] | None = None) -> Cluster:
        directory = tempfile.mkdtemp(prefix=name, dir=os.getcwd())
        return self.stack.enter_context(
            contextlib.closing(Cluster(self.binary, directory, ["kz"], PROPERTIES, extra_of))
        )

    def scaled(self, count: float) -> int:
        return max(2, round(count * self.scale))

    def amount(self, shape: str, share: float = 1) -> tuple[int, str]:
        """Returns a number of records, and the words for them."""
        count, noun = orders.SHAPES[shape]
        return self.scaled(count * share), f"{self.scaled(count * share):,} {noun}"

    @functools.cache
    def file(self, shape: str, count: int) -> str:
        with open(f"{shape}-{count}", "w") as file:
            file.writelines(orders.lines(shape, count, self.seed))
        return file.name

    @functools.cache
    def topic(self, shape: str, count: int, partitions: int = 1, codec: str = "none", suffix: str = "") -> str:
        """kcat fills it with batches of Java's size, so that a change to kz's producer does not change the input."""
        name = f"{shape}-{count}-{partitions}-{codec}{suffix}"
        self.cluster.create_topic(name, partitions, 1)
        kzlib.run(
            "kcat", "-P", "-b", self.near, "-t", name, "-K", "|", "-z", codec, "-X", "batch.size=16384",
            "-X", "linger.ms=1000", "-X", "queue.buffering.max.messages=1000000", "-l", self.file(shape, count),
            check=0,
        )  # fmt: skip
        return name

    def produce(self, shape: str, codec: str = "none", far: bool = False, schema: str = "") -> Contest:
        count, words = self.amount(shape, 0.25 if far else 1)
        file, server = self.file(shape, count), self.far if far else self.near
        commands = {"kz": f"{self.kz} produce target -b {server} -K '|' --compression {codec} {file}"}
        if schema:
            commands["kz"] += f" --value-schema order.{schema}"
        else:
            commands["kcat"] = f"kcat -P -b {server} -t target -K '|' -z {codec} -X enable.idempotence=true -l {file}"
            commands["Apache"] = (
                f"{apache('kafka.tools.ConsoleProducer')} --bootstrap-server {server} --topic target "
                f"--property parse.key=true --property 'key.separator=|' --compression-codec {codec} "
                f"--request-timeout-ms {kzlib.LONG_TIMEOUT_MS} < {file}"
            )
        return Contest(
            f"Produce {words}",
            commands,
            prepare=lambda _: recreate(self.cluster, "target"),
            is_done=lambda _: stored(self.cluster, "target") == count,
        )

    def consume(
        self, shape: str, codec: str = "none", far: bool = False, partitions: int = 1, text: bool = False
    ) -> Contest:
        count, words = self.amount(shape)
        topic, server = self.topic(shape, count, partitions, codec), self.far if far else self.near
        commands = {
            "kz": f"{self.kz} consume {topic} -b {server}" + " -o text" * text,
            "kcat": f"{KCAT_CONSUME} -b {server} -t {topic}" + r" -f '%T  %p@%o  %k: %s\n'" * text,
            "Apache": f"{apache('org.apache.kafka.tools.consumer.ConsoleConsumer')} --bootstrap-server {server} "
            f"--topic {topic} --from-beginning --max-messages {count}"
            + "".join(f" --property print.{field}=true" for field in ("timestamp", "partition", "offset", "key"))
            * text,
        }
        return Contest(f"Consume {words}", commands, (orders.VALUE_END, count))

    def decode(self, schema: str) -> Contest:
        count, words = self.amount("json")
        options = f"{schema} -b {self.near} --value-schema order.{schema}"
        self.cluster.create_topic(schema, 1, 1)
        kzlib.run(self.binary, "produce", *options.split(), "-K", "|", self.file("json", count), check=0)
        return Contest(f"Consume {words}", {"kz": f"{self.kz} consume {options}"}, (orders.VALUE_END, count))

    def search(self, options: str, pipe: str, far: bool = False) -> Contest:
        count, words = self.amount("json")
        topic, server = self.topic("json", count, 1, "none"), self.far if far else self.near
        commands = {
            "kz": f"{self.kz} consume {topic} -b {server} {options}",
            f"kcat and {pipe.split()[0]}": f"{KCAT_CONSUME} -b {server} -t {topic} | {pipe}",
        }
        matches = 2 if "needle" in options else len(range(0, count, 1000))
        return Contest(f"Search {words} with `{options}`", commands, (orders.VALUE_END, matches))

    def consume_topics(self) -> Contest:
        topics = [self.topic("lines", 2, suffix=f"-small{i}") for i in range(self.scaled(20))]
        words = (
            f"--bootstrap-server {self.far} --include '.*-small.*' --from-beginning --max-messages {2 * len(topics)}"
        )
        commands = {
            "kz": f"{self.kz} consume {' '.join(topics)} -b {self.far}",
            "kz console-consumer": f"{self.kz} console-consumer {words}",
            "Apache": f"{apache('org.apache.kafka.tools.consumer.ConsoleConsumer')} {words}",
        }
        return Contest(f"Consume {len(topics):,} small topics", commands, (orders.VALUE_END, 2 * len(topics)))

    def reset_offsets(self) -> Contest:
        count, topic = self.scaled(60), self.topic("lines", 2)
        groups = [f"--group=group-{i}" for i in range(count)]
        self.cluster.tool(
            "consumer-groups", "--reset-offsets", "--to-earliest", "--execute", "--topic", topic, *groups, check=0
        )
        words = f"--bootstrap-server {self.far} --all-groups"
        reset = f"{words} --reset-offsets --all-topics --to-latest --dry-run"
        commands = {
            "kz": f"{self.kz} consumer-groups {reset}",
            "kz --describe": f"{self.kz} consumer-groups {words} --describe",  # it needs the same offsets
            "Apache": f"{apache('org.apache.kafka.tools.consumer.group.ConsumerGroupCommand')} {reset}",
        }
        return Contest(f"Plan an offset reset for {count:,} groups", commands, (r"group-\d+ ", count))

    def znodes(self, action: str) -> Contest:
        port, root, is_listing = int(self.cluster.zookeeper.rpartition(":")[2]), f"/{action}", action == "ls"
        leaves = ["", *(f"/n{i}" for i in range(19))]
        paths = [root, *(f"{root}/d{i}{leaf}" for i in range(self.scaled(10)) for leaf in leaves)]

        def exists() -> bool:
            with contextlib.closing(zkwire.ZkConnection(port)) as zk:
                return zk.call("exists", zkwire.buf(root) + b"\0")[2] == 0

        def create(_: str) -> None:
            if not exists():
                with contextlib.closing(zkwire.ZkConnection(port)) as zk:
                    zk_pipelined.call_for_each(zk, "create", paths, zkwire.buf(bytes(100)) + zkwire.OPEN + bytes(4))

        far_port, verb = self.start_relay(port).port, "ls -R" if is_listing else action
        words = f"-server 127.0.0.1:{far_port} {verb} {root}"
        commands = {
            "kz": f"{self.kz} zk-cli {words}",
            "pipelined client": shlex.join([sys.executable, zk_pipelined.__file__, str(far_port), action, root]),
            "Apache": f"{shlex.join(kzlib.zookeeper_tool('ZooKeeperMain', '-Xms0', '-Xmx256M'))} {words}",
        }
        printed = f"^{root}", len(paths) * is_listing
        return Contest(
            f"`zk-cli {verb}` of {len(paths):,} znodes", commands, printed, create, lambda _: exists() == is_listing
        )

    def znode_subtree(self, action: str) -> Contest:
        """Measures export, import or du. Apache's shell has none of them."""
        leaves, root = ["", *(f"/n{i:02}" for i in range(19))], f"/subtree-{action}"
        paths = [".", *(f"d{i:06}{leaf}" for i in range(self.scaled(500)) for leaf in leaves)]
        acl = '[{"scheme":"world","id":"anyone","permissions":"cdrwa"}]'
        text = "".join(f'{{"path":"{path}","data":"{"x" * 100}","acl":{acl}}}\n' for path in paths)
        pathlib.Path("znodes.jsonl").write_text(text)
        shell = self.binary, "zk-cli", "-server", self.cluster.zookeeper

        def prepare(_: str) -> None:
            words = ("deleteall", root, "--yes") if action == "import" else ("import", root)
            kzlib.run(*shell, *words, input=text, check=None)

        far_port = self.start_relay(int(self.cluster.zookeeper.rpartition(":")[2])).port
        printed = {"export": ('^{"path"', len(paths)), "du": (f"^{root} +{len(paths)} ", 1)}
        return Contest(
            f"`zk-cli {action}` of {len(paths):,} znodes",
            {"kz": f"{self.kz} zk-cli -server 127.0.0.1:{far_port} {action} {root} < znodes.jsonl"},
            printed.get(action, ("", 0)),
            prepare,
            lambda _: kzlib.run(*shell, "export", root, check=None).stdout == text,
        )

    def mirror(self) -> Contest:
        (count, words), target = self.amount("lines"), self.start_cluster("target")
        small = "kz with a tenth"
        counts = {"kz": count, small: self.amount("lines", 0.1)[0], "Apache": count}
        topics = {tool: self.topic("lines", records, 1, "zstd") for tool, records in counts.items()}
        pathlib.Path("target.properties").write_text(f"bootstrap.servers={target.bootstrap}\n")

        def prepare(tool: str) -> None:
            recreate(target, topics[tool])
            pathlib.Path("source.properties").write_text(
                f"bootstrap.servers={self.near}\nauto.offset.reset=earliest\ngroup.id=mirror-{time.time_ns()}\n"
            )

        programs = dict.fromkeys(counts, f"{self.kz} mirror-maker") | {"Apache": apache("kafka.tools.MirrorMaker")}
        options = "--consumer.config source.properties --producer.config target.properties --include"
        return Contest(
            f"Mirror {words}",
            {tool: f"{program} {options} {topics[tool]}" for tool, program in programs.items()},
            prepare=prepare,
            is_done=lambda tool: stored(target, topics[tool]) == counts[tool],
            is_endless=True,
        )

    def copy(self, factor: float = 1) -> Contest:
        count, words = self.amount("json", factor)
        topic = self.topic("json", count, 1, "none")
        pipe = f"{KCAT_CONSUME} -b {self.near} -t {topic} -K '|' | kcat -P -b {self.near} -t target -K '|'"
        return Contest(
            f"Copy {words}",
            {"kz": f"{self.kz} copy {topic} target -b {self.near}", "two kcat": pipe + " -X enable.idempotence=true"},
            prepare=lambda _: recreate(self.cluster, "target"),
            # The markers of transactions take offsets too.
            is_done=lambda _: count <= stored(self.cluster, "target") < count + 100,
        )

    def dump_log(self) -> Contest:
        count, words = self.amount("lines", 0.2)
        [log] = (self.cluster.brokers[0].data / f"{self.topic('lines', count)}-0").glob("*.log")
        programs = {"kz": f"{self.kz} dump-log", "Apache": apache("kafka.tools.DumpLogSegments")}
        commands = {tool: f"{run} --print-data-log --files {shlex.quote(str(log))}" for tool, run in programs.items()}
        return Contest(f"`dump-log` of {words}", commands, (orders.VALUE_END, count))

    def apply_unchanged(self) -> Contest:
        count, cluster = self.scaled(5000), self.start_cluster("state")
        topics = (f"[topics.t{i}]\npartitions = 1\nconfig.retention.ms = 86400000\n" for i in range(count))
        pathlib.Path("state.toml").write_text("".join(topics))
        cluster.tool("apply", "state.toml", check=0, timeout=5 * kzlib.LIMIT)
        commands = {"kz": f"{self.kz} apply state.toml -b {cluster.bootstrap}"}
        return Contest(f"`apply` of {count:,} unchanged topics", commands, (r"^No changes\.$", 1))

    def run(self, contest: Contest, tool: str) -> page.ToolSample:
        contest.prepare(tool)
        command = contest.commands[tool]
        if contest.is_endless:
            command += " & read line; kill -9 $!; wait"
        # GNU time reports the memory, because a child of this process would start with the peak of this process.
        argv = "time", "-o", "memory", "-f", "%M", "timeout", str(2 * kzlib.LIMIT), "sh", "-c"
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        received, start = self.relay.response_bytes, time.monotonic()
        with open("errors", "w") as errors, subprocess.Popen([*argv, command], stderr=errors, **pipes) as process:
            if contest.is_endless:
                kzlib.wait_for(f"{tool} to finish: {contest.label}", lambda: contest.is_done(tool), pause=0.1)
            process.stdin.close()
            output = process.stdout.read()
            _, process.returncode, usage = os.wait4(process.pid, 0)
        elapsed = time.monotonic() - start
        what = f"{contest.label}: {tool}"
        assert process.returncode == 0, f"{what} failed:\n{pathlib.Path('errors').read_text()[-2000:]}"
        pattern, count = contest.printed
        found = len(re.findall(pattern.encode(), output, re.M)) if pattern else 0
        assert found == count, f"{what} printed {found} instead of {count} matches of {pattern}: {output[-500:]}"
        assert contest.is_done(tool), f"{what} did only a part of the job"
        return {
            "cpu": usage.ru_utime + usage.ru_stime,
            "elapsed": elapsed,
            "bytes": self.relay.response_bytes - received,
            "memory": int(pathlib.Path("memory").read_text()) * 1024,
        }


FAR = "remote"
WITHOUT_APACHE = "-zstd", "-lz4", "-large"  # these variants would mostly time the start of the JVM again
# name: what is compared, the goal for the ratio of kz to the best other tool, the end of the label, the job
ROWS: dict[str, tuple[str, float | None, str, Callable[[ToolBench], Contest]]] = {
    # The first row, because the console consumers of later ones leave groups behind.
    "reset-offsets-far": ("elapsed", 2.0, FAR, ToolBench.reset_offsets),
    "produce-lines": ("cpu", 0.33, "", lambda b: b.produce("lines")),
    "produce-json": ("cpu", 0.5, "", lambda b: b.produce("json")),
    "produce-far": ("elapsed", 1.0, FAR, lambda b: b.produce("json", far=True)),
    "produce-zstd": ("cpu", 0.5, "zstd", lambda b: b.produce("json", "zstd")),
    "produce-lz4": ("cpu", 0.5, "lz4", lambda b: b.produce("json", "lz4")),
    "produce-large": ("cpu", 0.5, "", lambda b: b.produce("large")),
    "produce-avro": ("cpu", None, "stored as Avro", lambda b: b.produce("json", schema="avsc")),
    "produce-protobuf": ("cpu", None, "stored as Protobuf", lambda b: b.produce("json", schema="proto")),
    "consume-lines": ("cpu", 0.25, "", lambda b: b.consume("lines")),
    "consume-text": ("cpu", 0.33, "with time, offset and key", lambda b: b.consume("lines", text=True)),
    "consume-wide": ("cpu", 0.5, "1,000 partitions", lambda b: b.consume("lines", partitions=1000)),
    "consume-wide-bytes": (
        "bytes", 1.2, f"1,000 partitions, {FAR}", lambda b: b.consume("lines", partitions=1000, far=True),
    ),
    "consume-json": ("cpu", 0.5, "", lambda b: b.consume("json")),
    "consume-zstd": ("cpu", 0.5, "zstd", lambda b: b.consume("json", "zstd")),
    "consume-lz4": ("cpu", 0.5, "lz4", lambda b: b.consume("json", "lz4")),
    "consume-large": ("cpu", 0.5, "", lambda b: b.consume("large")),
    "consume-avro": ("cpu", None, "stored as Avro", lambda b: b.decode("avsc")),
    "consume-protobuf": ("cpu", None, "stored as Protobuf", lambda b: b.decode("proto")),
    "consume-topics-far": ("elapsed", 1.2, FAR, ToolBench.consume_topics),
    "consume-grep": ("cpu", 0.33, "", lambda b: b.search("--grep needle", "grep needle")),
    "consume-where": (
        "cpu", 0.05, "", lambda b: b.search("--where 'customer.id = 0'", "jq -c 'select(.customer.id == 0)'"),
    ),
    "tail-filter-far": (
        "elapsed", 1.0, FAR, lambda b: b.search("--grep needle --tail 2", "grep needle | tail -2", far=True),
    ),
    "zk-ls-far": ("elapsed", 1.2, FAR, lambda b: b.znodes("ls")),
    "zk-deleteall-far": ("elapsed", 1.5, FAR, lambda b: b.znodes("deleteall")),
    "zk-export-far": ("elapsed", None, FAR, lambda b: b.znode_subtree("export")),
    "zk-import-far": ("elapsed", None, FAR, lambda b: b.znode_subtree("import")),
    "zk-du-far": ("elapsed", None, FAR, lambda b: b.znode_subtree("du")),
    "copy": ("cpu", 0.5, "", ToolBench.copy),
    "copy-throughput": ("elapsed", 0.5, "", lambda b: b.copy(5)),
    "mirror-memory": ("memory", 1.5, "zstd", ToolBench.mirror),
    "dump-log": ("cpu", 0.03, "", ToolBench.dump_log),
    "apply-unchanged": ("elapsed", None, "", ToolBench.apply_unchanged),
}  # fmt: skip


def measure(kz: str, pattern: str = "*", seed: int = 1, scale: float = 1, runs: int = RUNS) -> Iterator[list[str]]:
    """Prints and yields the cells of each row. The tools alternate, because the speed of a virtual machine drifts."""
    for program in "kcat", "jq", "time":
        kzlib.require(program)
    print(page.markdown(page.TOOL_HEADINGS, []))
    with contextlib.ExitStack() as stack:
        stack.enter_context(contextlib.chdir(stack.enter_context(tempfile.TemporaryDirectory(prefix="kz-bench-"))))
        bench = ToolBench(stack, kz, seed, scale)
        for name in fnmatch.filter(ROWS, pattern):
            compared, goal, remark, job = ROWS[name]
            contest = job(bench)
            tools = [tool for tool in contest.commands if tool != "Apache" or not name.endswith(WITHOUT_APACHE)]
            samples = {tool: [bench.run(contest, tool)] for tool in tools}
            repeated = [t for t in tools if t != "Apache" and samples[t][0]["elapsed"] <= REPEATED_SECONDS_MAX]
            for tool in repeated * (runs - 1):
                samples[tool].append(bench.run(contest, tool))
            medians = {
                tool: {key: statistics.median(sample[key] for sample in taken) for key in taken[0]}
                for tool, taken in samples.items()
            }
            cells = page.tool_row(", ".join(filter(None, [contest.label, remark])), medians, compared, goal)
            print("|", " | ".join(cells), "|", flush=True)
            yield cells


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, epilog=f"Rows: {', '.join(ROWS)}")
    parser.add_argument("kz", type=pathlib.Path)
    parser.add_argument("--seed", type=int, default=1, help="varies the keys and values")
    parser.add_argument("--scale", type=float, default=1, help="multiplies the records, topics, groups and znodes")
    parser.add_argument("--runs", type=int, default=RUNS, help=f"of each command that is quick (default: {RUNS})")
    selection = parser.add_mutually_exclusive_group()
    selection.add_argument("--rows", default="*", metavar="PATTERN", help="such as 'consume-*'")
    selection.add_argument("--page", action="store_true", help="rewrite their section of docs/benchmarks.md")
    args = parser.parse_args()
    if not fnmatch.filter(ROWS, args.rows):
        parser.error(f"no row matches {args.rows}; --help lists them")
    if args.runs < 1:
        parser.error(f"--runs must be at least 1, not {args.runs}")
    kzlib.Jvm.as_shipped = True
    rows = list(measure(str(args.kz.resolve()), args.rows, args.seed, args.scale, args.runs))
    if args.page:
        page.write_data_tools(kzlib.REPO, rows, machine.describe() | {"rounds": args.runs})


if __name__ == "__main__":
    main()
