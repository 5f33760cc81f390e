#!/usr/bin/env python3
"""Benchmarks three brokers (replication factor 3, acks=all) with many partitions, many clients and cold reads.

Latency is end to end. CPU time, context switches and requests are per acknowledged record, for all brokers together.
The floor is (client requests + 2 * replica fetches) * the null broker's CPU time for one request and its response.
Replica fetches and WriteTxnMarkers count twice, because both ends are brokers. The null broker handles one record per
request, so the floor omits the cost of copying large batches. Requests are counted by kz's metrics, so Apache Kafka's
rows have no floor.
The logs are stored under TMPDIR. `cold` needs root and a block device."""

import argparse
import collections
import contextlib
import dataclasses
import json
import math
import os
import pathlib
import re
import select
import socket
import struct
import subprocess
import sys
import tempfile
import time
import urllib.request

import kzlib
import machine
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Cluster
from kzlib.security import secured
from kzlib.system import slow_disk
from programs import go_program
from run import request

APACHE = "3.9.1"
BROKERS = 3
# The sample server.properties. Where it leaves out a key of Apache's sample, that has Apache's default.
SHIPPED = re.findall(
    r"^(?!broker\.id=|log\.dirs=|zookeeper\.connect=)\w.*",
    (kzlib.REPO / "packaging/config/server.properties").read_text(),
    re.M,
)
# Then Kafka's defaults where test clusters or the sample for one broker override them. Only the rebalance delay is
# shorter; a group still forms in one rebalance.
PROPERTIES = [
    *SHIPPED,
    "offsets.topic.replication.factor=3",
    "zookeeper.session.timeout.ms=18000",
    "offsets.topic.num.partitions=50",
    "group.initial.rebalance.delay.ms=300",
    "transaction.state.log.replication.factor=3",
    "transaction.state.log.min.isr=2",
]
SETUP_TIMEOUT = 300  # seconds
PRODUCERS_PER_PROCESS = 2500  # each needs up to five file descriptors
DISK_BYTES_PER_SECOND, DISK_READS_PER_SECOND = 30_000_000, 200


@dataclasses.dataclass(frozen=True)
class Workload:
    """The options of the load generator; see fleet/main.go."""

    partitions: int = 12
    producers: int = 4
    groups: int = 1
    members: int = 4
    rate: float = 1000
    size: int = 1024
    linger: str = "1ms"
    zstd: bool = False
    txn: int = 0
    wait: bool = False
    backlog: int = 0
    tls: bool = False  # between the clients and the brokers

    @property
    def is_peak(self):
        """Whether the clients never wait for a clock or for a single response, so that no core should be idle."""
        return not (self.rate or self.txn or self.wait)


FLOOD = Workload(producers=2, groups=0, rate=0, linger="5ms")
WORKLOADS = {
    "live": Workload(),
    "wide": Workload(partitions=1000),
    "cold": Workload(),  # with a Replay
    "steady": Workload(partitions=100, rate=5000),
    "crowd": Workload(partitions=100, producers=500, groups=10, members=5, rate=500, size=200),
    "flood": FLOOD,
    "small": dataclasses.replace(FLOOD, size=100),
    "zstd": dataclasses.replace(FLOOD, size=300, zstd=True),
    "tls": dataclasses.replace(FLOOD, tls=True),
    "catch-up": dataclasses.replace(FLOOD, members=2, backlog=300_000),
    "sync-1": Workload(producers=1, groups=0, rate=0, linger="0s", wait=True),
    "sync-shared": Workload(producers=1, groups=0, rate=0, linger="0s", wait=True),  # beside `steady`
    "sync-8": Workload(producers=8, groups=0, rate=0, linger="0s", wait=True),
    "txn": Workload(producers=8, members=2, rate=0, linger="0s", size=200, txn=10),
    "crowd-5k": Workload(partitions=100, producers=5000, groups=10, members=5, rate=500, size=200),
    "wide-10k": Workload(partitions=10000),
}

WARM_UP_ROUND = (Workload(size=200), 15), (Workload(rate=20000), 5), (WORKLOADS["txn"], 10)  # with their seconds
WARM_JIT_SHARE = 0.05  # a JVM is warm when its JIT compilers use less than this share of its CPU time

COLUMNS = {  # key of a result: heading, format
    "workload": ("workload", ""),
    "broker": ("broker", ""),
    "records_s": ("records/s", ",.0f"),
    "txn_s": ("txn/s", ",.0f"),
    "p50_ms": ("p50 ms", ",.2f"),
    "p99_ms": ("p99 ms", ",.2f"),
    "cpu_us": ("CPU µs", ",.1f"),
    "user_us": ("user µs", ",.1f"),
    "system_us": ("system µs", ",.1f"),
    "jit_us": ("JIT compiler µs", ",.1f"),
    "clients": ("clients' share", ".0%"),
    "idle": ("idle", ".0%"),
    "iowait": ("I/O wait", ".0%"),
    "steal": ("steal", ".0%"),
    "switches": ("context switches", ".3g"),
    "system_calls": ("system calls", ".3g"),
    "client_requests": ("client requests", ".3g"),
    "replica_fetches": ("replica fetches", ".3g"),
    "null_us": ("null broker µs", ".1f"),
    "floor_us": ("floor µs", ",.1f"),
    "disk_share": ("replay's share of disk", ".0%"),
}


def ask(broker, name, version, **fields):
    with contextlib.closing(kafkawire.Connection(broker.port, timeout=SETUP_TIMEOUT)) as connection:
        return connection.ask(name, version, **fields)


class BenchCluster(Cluster):
    def __init__(self, kz, directory, implementation, properties):
        self.metrics_ports = [kzlib.free_port() for _ in range(BROKERS)] if implementation == "kz" else []
        self.authority, stores = secured.stores(pathlib.Path(directory) / "certs")
        self.tls_addresses = [f"127.0.0.1:{kzlib.free_port()}" for _ in range(BROKERS)]
        super().__init__(
            kz,
            directory,
            [implementation] * BROKERS,
            "".join(f"{line}\n" for line in PROPERTIES + properties) + stores,
            lambda broker: (
                f"listeners=PLAINTEXT://127.0.0.1:{broker.port},SSL://{self.tls_addresses[broker.id]}\n"
                + (f"kz.metrics.port={self.metrics_ports[broker.id]}\n" if self.metrics_ports else "")
            ),
        )
        self.pids = [broker.process.pid for broker in self.brokers]

    def create_coordinator_topics(self):
        for key_type in 0, 1:  # groups, transactions
            kzlib.wait_for(
                "a coordinator",
                lambda: ask(self.brokers[0], "FindCoordinator", 1, Key="k", KeyType=key_type)["ErrorCode"] == 0,
            )

    @contextlib.contextmanager
    def topic(self, name, partitions, replicas=BROKERS):
        """Creates a topic for one workload."""

        def wait_for_replicas(count):
            def reached():
                time.sleep(partitions / 10000)  # listing a large log directory slows the broker down
                return count == sum(
                    entry.rpartition("-")[0] == name for broker in self.brokers for entry in os.listdir(broker.data)
                )

            kzlib.wait_for(f"{count} replicas of {name}", reached, SETUP_TIMEOUT)

        self.tool(
            "topics", "--create", "--topic", name, "--partitions", partitions, "--replication-factor", replicas, check=0
        )
        wait_for_replicas(partitions * replicas)
        self.wait_in_sync(name, SETUP_TIMEOUT)
        yield
        if self.apache():  # only Apache's cluster is reused
            self.tool("topics", "--delete", "--topic", name, check=0)
            wait_for_replicas(0)

    def request_counts(self):
        """Returns the time and the completed requests by type, for each kz broker."""
        samples = []
        for port in self.metrics_ports:
            now, counts = time.monotonic(), collections.Counter()
            with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=kzlib.LIMIT) as response:
                for line in response:
                    if found := re.match(
                        r'kafka_network_requestmetrics_requests_total{request="(\w+)".* (\d+)', line.decode()
                    ):
                        counts[found[1]] += int(found[2])
                    elif counts:
                        break  # the partitions' metrics follow, and they are large
            del counts["Fetch"]  # the sum of FetchConsumer and FetchFollower
            samples.append((now, counts))
        return samples

    def usage(self):
        user, system = map(sum, zip(*map(machine.user_and_system_seconds, self.pids)))
        return {
            "cpu_us": 1e6 * (user + system),
            "user_us": 1e6 * user,
            "system_us": 1e6 * system,
            "switches": sum(map(machine.context_switches, self.pids)),
            "jit_us": 1e6 * sum(map(machine.jit_compiler_seconds, self.pids)),
        }


@contextlib.contextmanager
def start_cluster(kz, implementation, properties):
    with (
        tempfile.TemporaryDirectory(prefix="kz-bench-") as directory,
        contextlib.closing(BenchCluster(kz, directory, implementation, properties)) as cluster,
    ):
        yield cluster


class LoadGenerators:
    """Runs load generators until the ExitStack closes. The first process has all consumers."""

    def __init__(self, stack, cluster, topic, workload):
        count = math.ceil(workload.producers / PRODUCERS_PER_PROCESS)
        self.processes = []
        for i in range(count):
            share = dataclasses.replace(
                workload,
                producers=workload.producers // count,
                rate=workload.rate / count,
                groups=0 if i else workload.groups,
            )
            options = {"brokers": cluster.bootstrap, "topic": topic, **dataclasses.asdict(share)}
            if options.pop("tls"):
                options |= {"brokers": ",".join(cluster.tls_addresses), "authority": cluster.authority.pem}
            self.processes.append(
                stack.enter_context(
                    subprocess.Popen(
                        [go_program("fleet"), *(f"-{key}={value}" for key, value in options.items())],
                        stdin=subprocess.PIPE,
                        stdout=subprocess.PIPE,
                        bufsize=0,
                    )
                )
            )
        self.read_lines()

    def read_lines(self):
        lines = [select.select([p.stdout], [], [], SETUP_TIMEOUT)[0] and p.stdout.readline() for p in self.processes]
        assert all(lines), f"a load generator exited or printed nothing for {SETUP_TIMEOUT} s"
        return lines

    def toggle_measurement(self):
        for process in self.processes:
            process.stdin.write(b"\n")

    def results(self):
        parts = [json.loads(line) for line in self.read_lines()]
        return parts[0] | {key: sum(part[key] for part in parts) for key in ("records", "transactions")}


class Replay:
    """One consumer per broker that reads uncached data from a throttled disk, until the ExitStack closes."""

    RECORD_BYTES = 1000
    MARK = "." * 32  # printed for each record; long enough that kcat's output buffer holds few records

    def __init__(self, stack, cluster, seconds):
        self.stack, self.cluster, self.consumers = stack, cluster, []
        stack.enter_context(cluster.topic("old", BROKERS, replicas=1))
        records = int(2 * (seconds + 1) * DISK_BYTES_PER_SECOND / self.RECORD_BYTES)  # twice what the disk can deliver
        kzlib.run(
            cluster.kz, "producer-perf-test", "--topic", "old", "--num-records", records,
            "--record-size", self.RECORD_BYTES, "--throughput", -1,
            "--producer-props", f"bootstrap.servers={cluster.bootstrap}", "acks=1", "batch.size=200000", "linger.ms=5",
            timeout=SETUP_TIMEOUT, check=0,
        )  # fmt: skip
        slow_disk.evict(cluster.dir.glob("broker-*/old-*/*.log"))
        stack.enter_context(
            slow_disk.throttled_reads(cluster.dir, cluster.pids, DISK_BYTES_PER_SECOND, DISK_READS_PER_SECOND)
        )

    def start(self):
        for partition in range(BROKERS):
            consumer = kzlib.Process(
                [
                    "kcat", "-C", "-b", self.cluster.bootstrap, "-t", "old", "-p", partition, "-o", "beginning", "-q",
                    "-f", self.MARK,
                ],
                self.cluster.dir / f"replay-{partition}",
            )  # fmt: skip
            self.stack.callback(consumer.stop)
            self.consumers.append(consumer)

    def consumed_bytes(self):
        return sum(consumer.log.stat().st_size for consumer in self.consumers) // len(self.MARK) * self.RECORD_BYTES


def null_broker_us(program, requests_per_second, record_bytes):
    """Returns the null broker's CPU microseconds per request. For one second, a client alternately produces and fetches
    a record."""
    partition = struct.pack(">ih1sii", 1, 1, b"t", 1, 0)
    batch = kafkawire.batch((None, bytes(record_bytes), 0))
    produce = 0, 3, struct.pack(">hhi", -1, 1, 30000) + partition + struct.pack(">i", len(batch)) + batch
    fetch = 1, 4, struct.pack(">iiiib", -1, 0, 1, len(batch), 0) + partition + struct.pack(">qi", 0, len(batch))
    port = kzlib.free_port()
    with tempfile.TemporaryDirectory(prefix="kz-bench-") as directory, contextlib.ExitStack() as stack:
        broker = kzlib.Process([program, port, directory], f"{directory}/output")
        stack.callback(broker.stop)
        connection = stack.enter_context(
            kzlib.wait_for("the null broker", lambda: socket.create_connection(("127.0.0.1", port)))
        )
        request(connection, *produce)
        time.sleep(0.01)  # the kernel accounts the CPU time of the setup when the broker sleeps
        count = math.ceil(requests_per_second)
        cpu_before, start = machine.cpu_seconds(broker.pid), time.monotonic()
        for i in range(count):
            if (wait := start + i / count - time.monotonic()) > 0:
                time.sleep(wait)
            request(connection, *(produce if i % 2 else fetch))
        return 1e6 * (machine.cpu_seconds(broker.pid) - cpu_before) / count


def measure(cluster, load, replay, seconds, sleep):
    """Measures a running load during sleep(seconds). Returns values for COLUMNS, and the requests per record by
    type."""

    def sample():
        load.toggle_measurement()
        return time.monotonic(), cluster.usage(), replay.consumed_bytes() if replay else 0

    requests_before = cluster.request_counts()
    start, usage_before, replayed_before = sample()
    interval = machine.Interval(servers=cluster.pids, clients=[process.pid for process in load.processes])
    sleep(seconds)
    end, usage, replayed = sample()
    shares = interval.end()
    requests_after = cluster.request_counts()

    result = load.results() | shares
    assert result["records"], f"no record was acknowledged in {seconds} s"
    result["records_s"] = result["records"] / (end - start)
    result |= {key: (usage[key] - usage_before[key]) / result["records"] for key in usage}
    if result["transactions"]:
        result["txn_s"] = result["transactions"] / (end - start)
    if replay:
        result["disk_share"] = (replayed - replayed_before) / (end - start) / DISK_BYTES_PER_SECOND
    requests = collections.Counter()
    for (first, before), (last, after) in zip(requests_before, requests_after):
        requests.update(
            {kind: count / (last - first) / result["records_s"] for kind, count in (after - before).items()}
        )
    if requests:
        fetches = requests["FetchFollower"]
        result |= {"requests": requests, "replica_fetches": fetches, "client_requests": requests.total() - fetches}
    return result


def run_workload(args, cluster, name, workload):
    """Returns the result of measure(), or {} if this machine cannot run the workload."""
    writes_at_peak = workload.is_peak and not workload.backlog
    warm, seconds = machine.PEAK_WARM_SECONDS if writes_at_peak else args.warm, args.seconds
    cluster.create_coordinator_topics()
    with cluster.topic(name, workload.partitions), contextlib.ExitStack() as stack:
        try:
            replay = Replay(stack, cluster, warm + seconds) if name == "cold" else None
        except slow_disk.Unsupported as reason:
            print(f"Skipping {name}: {reason}", file=sys.stderr)
            return {}
        if name == "sync-shared":
            stack.enter_context(cluster.topic("steady", WORKLOADS["steady"].partitions))
            LoadGenerators(stack, cluster, "steady", WORKLOADS["steady"])
        if writes_at_peak:
            machine.prepare_page_cache(cluster.dir)
        load = LoadGenerators(stack, cluster, name, workload)
        if replay:
            replay.start()
        time.sleep(warm)
        result = measure(
            cluster, load, replay, seconds, machine.sleep_until_write_back if writes_at_peak else time.sleep
        )
        if args.system_calls and workload.rate:  # the load is paced, so its rate stays the same after the measurement
            result["system_calls"] = machine.system_calls_per_second(cluster.pids, 2) / result["records_s"]
        return result


def run_kz(args, workloads):
    """Yields results. Each is from a new cluster. The binaries alternate, because the speed of a virtual machine
    drifts."""
    for name, workload in workloads.items():
        for specification in args.kz:
            label, binary, properties = parse_broker(specification)
            with start_cluster(binary, "kz", args.property + properties) as cluster:
                result = run_workload(args, cluster, name, workload)
            if result and args.null_broker:
                exchanges = (
                    result["client_requests"] + 2 * result["replica_fetches"] + result["requests"]["WriteTxnMarkers"]
                )
                result["null_us"] = null_broker_us(
                    args.null_broker, exchanges * result["records_s"] / BROKERS, workload.size
                )
                result["floor_us"] = exchanges * result["null_us"]
            yield {"workload": name, "broker": label, **result}


def warm_up_jvms(args, cluster):
    """Runs rounds of load until the JIT compilers have little left to do, or for --apache-warm seconds. Returns
    whether the JVMs are warm."""
    start = time.monotonic()
    with cluster.topic("warm", Workload.partitions):
        while time.monotonic() - start < args.apache_warm:
            before = cluster.usage()
            for workload, seconds in WARM_UP_ROUND:
                with contextlib.ExitStack() as stack:
                    LoadGenerators(stack, cluster, "warm", workload)
                    time.sleep(seconds)
            after = cluster.usage()
            share = (after["jit_us"] - before["jit_us"]) / (after["cpu_us"] - before["cpu_us"])
            print(
                f"After {time.monotonic() - start:.0f} s, the JIT compilers use {share:.1%} of the brokers' CPU time",
                file=sys.stderr,
            )
            if share < WARM_JIT_SHARE:
                return True
    print("Apache Kafka is not fully warm; increase --apache-warm", file=sys.stderr)
    return False


def run_apache(args, workloads):
    """Yields results. All are from one cluster, after its JIT compilers have warmed up."""
    kzlib.Jvm.as_shipped = True
    _, kz, _ = parse_broker(args.kz[0])
    with start_cluster(kz, APACHE, args.property) as cluster:
        cluster.create_coordinator_topics()
        warm_up_jvms(args, cluster)
        for name, workload in workloads.items():
            yield {"workload": name, "broker": f"Apache Kafka {APACHE}", **run_workload(args, cluster, name, workload)}


def parse_broker(specification):
    """Splits [LABEL=]BINARY[,KEY=VALUE...] into a label, a binary and broker properties."""
    first, *properties = specification.split(",")
    label, _, binary = first.rpartition("=")
    return label or specification, binary, properties


def parse_arguments(words=None):
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add(
        "kz",
        nargs="+",
        metavar="[LABEL=]KZ[,KEY=VALUE...]",
        help="a binary to measure, optionally with its own broker properties",
    )
    add(
        "-w", "--workloads", nargs="*", choices=WORKLOADS, default=list(WORKLOADS), metavar="NAME",
        help=f"{', '.join(WORKLOADS)} (default: all)",
    )  # fmt: skip
    add(
        "--seconds",
        type=float,
        default=15,
        help="length of a measurement (default: 15; a peak ends before write-back starts)",
    )
    add("--warm", type=float, default=5, help="seconds of load before a measurement (default: 5; less for a peak)")
    add(
        "--property",
        action="append",
        default=[],
        metavar="KEY=VALUE",
        help="a property for all brokers; may be repeated",
    )
    add("--null-broker", metavar="PATH", help="kz_null_broker, which is needed for the floor")
    add("--apache", action="store_true", help=f"also measure Apache Kafka {APACHE}")
    add("--apache-only", action="store_true", help="measure only Apache Kafka; KZ provides ZooKeeper and the tools")
    add("--apache-warm", type=float, default=900, metavar="SECONDS", help="limit for the JVMs' warm-up (default: 900)")
    add(
        "--system-calls",
        action="store_true",
        help="count the system calls of paced workloads; needs root, perf and tracefs",
    )
    add("--sweep", nargs="+", type=int, default=[], metavar="RATE", help="also run `live` at these rates, in records/s")
    add("--json", type=pathlib.Path, metavar="FILE", help="append each result as a line of JSON")
    return parser.parse_args(words)


def print_row(cells):
    print("| " + " | ".join(cells) + " |", flush=True)


def main():
    args = parse_arguments()
    workloads = {f"rate-{rate}": Workload(rate=rate) for rate in args.sweep} | {
        name: WORKLOADS[name] for name in args.workloads
    }
    print_row(heading for heading, _ in COLUMNS.values())
    print_row("--:" if form else "---" for _, form in COLUMNS.values())
    for run in [run_apache] if args.apache_only else [run_kz, run_apache] if args.apache else [run_kz]:
        for result in run(args, workloads):
            print_row(format(result[key], form) if key in result else "" for key, (_, form) in COLUMNS.items())
            if args.json:
                with args.json.open("a") as file:
                    print(json.dumps(result), file=file)


if __name__ == "__main__":
    main()
