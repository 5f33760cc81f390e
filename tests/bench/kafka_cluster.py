#!/usr/bin/env python3
"""Benchmarks a three-broker kz cluster and then a three-broker Apache Kafka cluster, with the same client on the same
machine.

Usage: kafka_cluster.py KZ BUILD_DIR [--only kz|apache]
Compare ratios rather than absolute numbers, because the brokers share the cores with the client."""

import argparse
import json
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile

import kzlib
from delay import DelayingRelay
from kzlib.kafka.cluster import Cluster
from loads import written_mb_s
from machine import cpu_seconds, warm_page_cache

DEFAULTS = "zookeeper.session.timeout.ms=18000\n"  # Kafka's default; the test clusters use a shorter timeout


def load(tools, *args):
    return json.loads(
        subprocess.run(
            [str(x) for x in (tools / "kz_kafka_load", *args)], capture_output=True, text=True, check=True, timeout=300
        ).stdout
    )


def far_apart(implementation, kz, tools, delay=0.005):
    """Measures acks=all throughput over one producer connection, with `delay` seconds of one-way latency between
    brokers."""
    relays = []

    def lines(broker):
        port = kzlib.free_port()
        relays.append(DelayingRelay(port, delay))
        return (
            f"listeners=PLAINTEXT://127.0.0.1:{broker.port},INTERNAL://127.0.0.1:{port}\n"
            "inter.broker.listener.name=INTERNAL\n"
            f"advertised.listeners=PLAINTEXT://127.0.0.1:{broker.port},INTERNAL://127.0.0.1:{relays[-1].port}\n"
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT\n"
        )

    with tempfile.TemporaryDirectory(prefix="kz-bench-") as directory:
        cluster = Cluster(kz, directory, implementations=[implementation] * 3, extra=DEFAULTS, extra_of=lines)
        try:
            cluster.create_topic("far")
            cluster.wait_in_sync("far")
            options = ("acks=all", "batch.size=16384", "linger.ms=5")  # the Java producer's default batch size
            load(tools, "produce", cluster.bootstrap, "far", 5_000, 1024, *options)
            plain = load(tools, "produce", cluster.bootstrap, "far", 30_000, 1024, *options)["mb_s"]
            # librdkafka's idempotent producer does not keep five requests in flight for one partition (1.4 MB/s with
            # any broker), so use kz's.
            wrote = kzlib.run(
                kz, "producer-perf-test", "--topic", "far", "--num-records", 30_000, "--record-size", 1024,
                "--throughput", -1, "--producer-props", f"bootstrap.servers={cluster.bootstrap}",
                "enable.idempotence=true", *options, timeout=300, check=0,
            )  # fmt: skip
            row = f"one connection, brokers {delay * 1000:.0f} ms apart"
            return {f"{row}, MB/s": plain, f"{row}, idempotent, MB/s": written_mb_s(wrote.stdout)}
        finally:
            cluster.close()
            for r in relays:
                r.close()


def throughput(cluster, tools, directory, topic, records=300_000, runs=3):
    """Produces about 1 GB with acks=all. Returns (MB/s, broker CPU seconds per GB)."""
    warm_page_cache(directory, 4500)
    cluster.tool("topics", "--create", "--topic", topic, "--replica-assignment", "0:1:2", check=0)
    cluster.wait_in_sync(topic)
    load(tools, "produce", cluster.bootstrap, topic, 100_000, 1024, "acks=all")
    before = sum(cpu_seconds(b.process.pid) for b in cluster.brokers)
    speed = statistics.median(
        load(tools, "produce", cluster.bootstrap, topic, records, 1024, "acks=all")["mb_s"] for _ in range(runs)
    )
    cpu = sum(cpu_seconds(b.process.pid) for b in cluster.brokers) - before
    cluster.tool("topics", "--delete", "--topic", topic, check=0)
    kzlib.wait_for(
        "the topic's files to be deleted", lambda: not any(list(b.data.glob(f"{topic}-0*")) for b in cluster.brokers)
    )
    return speed, cpu / (runs * records * 1024 / 1e9)


def measure(implementation, kz, tools):
    out = {}
    with tempfile.TemporaryDirectory(prefix="kz-bench-") as directory:
        cluster = Cluster(
            kz, directory, implementations=[implementation] * 3, extra=DEFAULTS + "log.segment.delete.delay.ms=500\n"
        )
        try:
            # JIT compilation takes minutes, so report cold and warm results separately.
            turns = [throughput(cluster, tools, directory, f"load-{i}") for i in range(12)]
            for when, some in ("first GB", turns[:1]), ("from the tenth GB on", turns[9:]):
                speed, cpu = map(statistics.median, zip(*some))
                out[f"acks=all, 1 KiB, {when}, MB/s"] = speed
                out[f"brokers' CPU seconds per GB, {when}"] = cpu
            os.sync()
            for topic, seconds in (
                ("warm", 30),
                ("latency", 10),
            ):  # a JVM that is still compiling falls behind by seconds
                cluster.tool("topics", "--create", "--topic", topic, "--replica-assignment", "0:1:2", check=0)
                cluster.wait_in_sync(topic)
                p99 = load(tools, "latency", cluster.bootstrap, topic, 1000, seconds, "acks=all")["p99_us"]
            out["acks=all at 1,000/s, p99 ms"] = p99 / 1000
        finally:
            cluster.close()
    return out


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("kz", type=pathlib.Path)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--only", choices=["kz", "apache"])
    args = parser.parse_args()
    kzlib.Jvm.as_shipped = True
    columns = {}
    for name, implementation in (("kz", "kz"), ("apache", "3.9.1")):
        if args.only in (None, name):
            kz, tools = args.kz.resolve(), args.build.resolve() / "tests/bench"
            columns[name] = {}
            for part in (lambda: measure(implementation, kz, tools), lambda: far_apart(implementation, kz, tools)):
                found = part()
                print(
                    name, json.dumps(found), file=sys.stderr, flush=True
                )  # keep partial results if a later part fails
                columns[name] |= found
    print(f"{'three brokers, replication 3':70}" + "".join(f"{name:>12}" for name in columns))
    for row in next(iter(columns.values())):
        print(f"{row:70}" + "".join(f"{c[row]:>12.2f}" for c in columns.values()))


if __name__ == "__main__":
    main()
