#!/usr/bin/env python3
"""Benchmarks three servers of kz, Apache ZooKeeper or etcd with the same client. All of them sync each write."""

import argparse
import json
import pathlib
import signal
import subprocess
import tempfile
import time
import urllib.request

import kzlib
import machine
from kzlib.zookeeper.ensemble import SHORT_SYNC_LIMIT, Ensemble
from programs import go_program

APACHE = "3.9.4"
ETCD = kzlib.REPO / "build/peers/etcd"
KEYS = 100_000
LOAD_SECONDS = 3
IN_FLIGHT = 200
JVM_WARM_UP_SECONDS = 20  # of writes, and as many of reads


class EtcdServer:
    def __init__(self, directory, name):
        self.name, self.dir = name, directory
        self.address = f"127.0.0.1:{kzlib.free_port()}"
        self.peer_url = f"http://127.0.0.1:{kzlib.free_port()}"
        self.cluster = self.process = None

    def start(self):
        self.process = kzlib.Process(
            [
                ETCD, "--name", self.name, "--data-dir", self.dir / self.name, "--initial-cluster", self.cluster,
                "--listen-peer-urls", self.peer_url, "--initial-advertise-peer-urls", self.peer_url,
                "--listen-client-urls", f"http://{self.address}", "--advertise-client-urls", f"http://{self.address}",
                "--logger", "zap", "--log-level", "error",
            ],
            self.dir / f"{self.name}.log",
        )  # fmt: skip

    def kill(self, sig=signal.SIGKILL):
        self.process.kill(sig)
        if sig == signal.SIGKILL:
            self.process.p.wait()

    def leader(self):
        """Returns None if this server knows no leader, and otherwise whether it is the leader."""
        with urllib.request.urlopen(f"http://{self.address}/v3/maintenance/status", b"{}", kzlib.LIMIT) as response:
            status = json.load(response)
        return status["leader"] == status["header"]["member_id"] if "leader" in status else None


class EtcdCluster:
    """Three etcd servers, with the part of Ensemble's interface that measure() needs."""

    def __init__(self, directory):
        self.members = {sid: EtcdServer(directory, f"etcd{sid}") for sid in (1, 2, 3)}
        for member in self.members.values():
            member.cluster = ",".join(f"{m.name}={m.peer_url}" for m in self.members.values())

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for member in self.members.values():
            if member.process:
                member.kill()

    def wait_serving(self):
        def leader():
            roles = {sid: member.leader() for sid, member in self.members.items()}
            return sorted(roles.values()) == [False, False, True] and max(roles, key=roles.get)

        return kzlib.wait_for("a leader of etcd", leader)


def etcd_version():
    return kzlib.run(ETCD, "--version", check=0).stdout.split()[2]


def make_cluster(kz, system, directory):
    if system == "etcd":
        return EtcdCluster(directory)
    kind = "kz" if system == "kz" else f"apache-{APACHE}"
    # tickTime * syncLimit is 10 s, as in Apache's sample configuration. zkServer.sh sets no initial heap size.
    return Ensemble(kz, directory, dict.fromkeys((1, 2, 3), kind), extra=SHORT_SYNC_LIMIT, tick_ms=1000, jvm=["-Xms0"])


def outage_seconds(client, cluster, sig):
    """Returns the longest time between two writes through a follower, after the leader has received a signal."""
    leader = cluster.members[cluster.wait_serving()]
    follower = next(member for member in cluster.members.values() if member is not leader)
    argv = [*client, f"-servers={follower.address}", "outage"]
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as writer:
        try:
            assert writer.stdout.readline() == b"ready\n"
            leader.kill(sig)
            time.sleep(0.5)  # the writer's last write must begin after the leader is gone
            printed, _ = writer.communicate(timeout=kzlib.LIMIT)
        finally:
            writer.kill()
    leader.kill()
    leader.start()
    cluster.wait_serving()
    return json.loads(printed)["outage_s"]


def measure(kz, system, rounds, signals=(signal.SIGKILL, signal.SIGSTOP)):
    """Yields (metric, value). `signals` are sent to the leader, to measure the pause that each causes."""
    kzlib.Jvm.as_shipped = True
    client = [go_program("coordination"), f"-etcd={system == 'etcd'}", f"-keys={KEYS}"]
    with (
        tempfile.TemporaryDirectory(prefix="kz-bench-") as directory,
        make_cluster(kz, system, pathlib.Path(directory)) as cluster,
    ):
        members = list(cluster.members.values())

        def load(mode, servers, in_flight, seconds=LOAD_SECONDS):
            before = sum(machine.cpu_seconds(member.process.pid) for member in members)
            options = f"-servers={','.join(s.address for s in servers)}", f"-in-flight={in_flight}"
            result = json.loads(kzlib.run(*client, *options, f"-duration={seconds}s", mode, check=0).stdout)
            used = sum(machine.cpu_seconds(member.process.pid) for member in members) - before
            return result | {"cpu_us": 1e6 * used / result["requests"]}

        for member in members:
            member.start()
        cluster.wait_serving()
        load("fill", members, IN_FLIGHT)
        for member in members:
            yield "memory_mb", machine.rss_mb(member.process.pid)
        for mode in ("put", "get") if system == "apache" else ():
            load(mode, members, IN_FLIGHT, JVM_WARM_UP_SECONDS)
        for _ in range(rounds):
            yield "write_ms", load("put", [cluster.members[cluster.wait_serving()]], 1)["p50_ms"]
            writes = load("put", members, IN_FLIGHT)
            yield "writes_s", writes["requests_s"]
            yield "write_cpu_us", writes["cpu_us"]
            yield "reads_s", load("get", members, IN_FLIGHT)["requests_s"]
        for sig in signals:
            for _ in range(rounds):
                yield f"{sig.name}_s", outage_seconds(client, cluster, sig)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kz")
    parser.add_argument("--systems", nargs="+", choices=["kz", "apache", "etcd"], default=["kz", "apache", "etcd"])
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    for system in args.systems:
        for metric, value in measure(args.kz, system, args.rounds):
            print(f"{system:7} {metric:13} {value:12,.3f}", flush=True)


if __name__ == "__main__":
    main()
