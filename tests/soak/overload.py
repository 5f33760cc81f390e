#!/usr/bin/env python3
"""Soak test of the short timeouts that `kz deploy init` writes: saturated CPUs and slow disks must cause no failover.

Three hosts on this machine have an ext4 disk each. Four busy loops run for each CPU. About once a second, the writes to
one, two or all disks block for up to --stall seconds. An acks=all producer runs, and must lose nothing. No broker may
lose its ZooKeeper session, and no partition its leader.

Usage: overload.py KZ [--minutes N] [--stall SECONDS] [--seed N]
Requires root for the loop devices."""

import argparse
import concurrent.futures
import contextlib
import os
import pathlib
import random
import re
import subprocess
import tempfile
import time
import tomllib

import kzlib
from kzlib.deploy.pseudo_cluster import PseudoCluster
from kzlib.kafka import kafkawire
from kzlib.kafka.load import Load
from kzlib.system import ext4, slow_disk

PARTITIONS = 6


def copy_settings_of_real_hosts(cluster):
    file = cluster.dir / "real.toml"
    kzlib.run(cluster.kz, "deploy", "init", "-f", file, "a", "b", "c", check=0)
    real = tomllib.loads(file.read_text())
    for table in "zookeeper", "kafka":
        for key, value in real[table].items():
            cluster.set(table, key, value)


def epochs(port):
    """Returns what a failover changes. A broker that loses its session loses its partitions."""
    with contextlib.closing(kafkawire.Connection(port)) as connection:
        metadata = connection.ask("Metadata", 7, Topics=[{"Name": "t"}], AllowAutoTopicCreation=False)
    partitions = sorted(metadata["Topics"][0]["Partitions"], key=lambda p: p["PartitionIndex"])
    return metadata["ControllerId"], [(p["LeaderId"], p["LeaderEpoch"]) for p in partitions]


def zookeeper_epoch(cluster):
    return max(int(file.read_text()) for file in cluster.dir.glob("hosts/*/zookeeper/version-2/currentEpoch"))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kz")
    parser.add_argument("--minutes", type=float, default=60)
    parser.add_argument("--stall", type=float, default=5)
    parser.add_argument("--seed", type=int, default=1)
    args = parser.parse_args()
    rng = random.Random(args.seed)
    directory = pathlib.Path(tempfile.mkdtemp(prefix="kz-overload-"))
    (directory / "hosts").mkdir()
    with contextlib.ExitStack() as stack:
        disks = [stack.enter_context(ext4.mounted(directory / f"hosts/node{i}", 2000)) for i in (1, 2, 3)]
        cluster = stack.enter_context(contextlib.closing(PseudoCluster(os.path.abspath(args.kz), directory, 3)))
        copy_settings_of_real_hosts(cluster)
        cluster.deploy("apply")
        cluster.create_topic("t", "--partitions", PARTITIONS, "--config", "flush.messages=1")
        ports = [int(port) for port in re.findall(r"(?m)^port = (\d+)", cluster.file.read_text())]
        bootstrap = ",".join(f"localhost:{port}" for port in ports)
        before, first_epoch = epochs(ports[0]), zookeeper_epoch(cluster)
        for _ in range(4 * os.cpu_count()):
            loop = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "sh", "-c", "while :; do :; done"])
            stack.callback(loop.kill)
        load = Load(bootstrap, "t", PARTITIONS, pause=0.05, in_flight_max=5000)
        stack.callback(load.stop)
        start, stalls = time.monotonic(), 0
        while (minutes := (time.monotonic() - start) / 60) < args.minutes:
            with contextlib.ExitStack() as stall:
                change = stall.enter_context(concurrent.futures.ThreadPoolExecutor(1))
                for disk in rng.sample(disks, rng.randint(1, 3)):
                    stall.enter_context(slow_disk.blocked_writes(disk.path))
                # ZooKeeper only waits for its disk if there are writes.
                change.submit(cluster.tool, "configs", "set", "t", f"segment.bytes={10**8 + stalls}")
                time.sleep(args.stall * rng.random() ** 3)
            stalls += 1
            time.sleep(rng.random())
            now = epochs(rng.choice(ports))
            assert now == before, f"failover after {minutes:.1f} minutes: {before} became {now}\n" + (
                cluster.deploy("logs", "--lines", 40).stdout
            )
        load.stop()
        load.check(bootstrap)
        elections = zookeeper_epoch(cluster) - first_epoch
        print(
            f"no failover in {minutes:.0f} minutes: {stalls} stalls, {load.count()} records,",
            f"{elections} ZooKeeper elections",
        )
    kzlib.run("rm", "-rf", directory)


if __name__ == "__main__":
    main()
