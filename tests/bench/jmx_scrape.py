#!/usr/bin/env python3
"""Measures a producer's latency on a broker with many partitions, with and without scrapes of the JMX exporter's port.

Usage: jmx_scrape.py KZ [--partitions N] [--rules FILE] [--rounds N]
Each round is one scrape, and then the same time without one."""

import argparse
import contextlib
import pathlib
import re
import statistics
import subprocess
import tempfile
import time

import kzlib
from kzlib import jmx
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Broker, Cluster


def resident_mb(pid):
    return int(re.search(r"VmRSS:\s+(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())[1]) // 1024


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kz")
    parser.add_argument("--partitions", type=int, default=10000)
    parser.add_argument("--rules", default=kzlib.REPO / "tests/interop/jmx/vendor.yml")
    parser.add_argument("--rounds", type=int, default=8)
    args = parser.parse_args()
    port = kzlib.free_port()
    with contextlib.ExitStack() as stack:
        directory = stack.enter_context(tempfile.TemporaryDirectory(prefix="kz-bench-"))
        cluster = stack.enter_context(contextlib.closing(Cluster(args.kz, directory, ())))
        broker = Broker(cluster, 0)
        broker.launcher = ["env", f"KAFKA_OPTS={jmx.agent(port, args.rules)}"]
        cluster.brokers.append(broker.start())
        cluster.create_topic("t", args.partitions, 1)
        connection = kafkawire.Connection(broker.port)
        data = [{"Name": "t", "PartitionData": [{"Index": 0, "Records": kafkawire.batch((None, bytes(100), 1))}]}]

        def latencies_ms(running):
            while running():
                started = time.perf_counter()
                response = connection.ask("Produce", 7, Acks=1, TimeoutMs=30000, TopicData=data)
                assert response["Responses"][0]["PartitionResponses"][0]["ErrorCode"] == 0
                yield 1000 * (time.perf_counter() - started)
                time.sleep(0.001)

        memory = resident_mb(broker.process.pid)
        scraped, quiet, seconds, page = [], [], [], pathlib.Path(directory, "page")
        for _ in range(args.rounds):
            started = time.monotonic()
            with subprocess.Popen(["curl", "-sf", "-o", page, f"127.0.0.1:{port}/metrics"]) as curl:
                scraped += latencies_ms(lambda: curl.poll() is None)
            assert curl.returncode == 0
            seconds.append(time.monotonic() - started)
            quiet += latencies_ms(lambda: time.monotonic() < started + 2 * seconds[-1])
        print(f"{len(page.read_bytes().splitlines()):,} lines; resident memory {memory} MB, then ", end="")
        print(f"{resident_mb(broker.process.pid)} MB")
        print(f"first scrape {seconds[0]:.2f} s, later ones {statistics.median(seconds[1:]):.2f} s\n")
    print("| produce latency, ms | median | 99% | 99.9% | maximum |\n|---|---|---|---|---|")
    for what, times in ("without scrapes", quiet), ("during scrapes", scraped):
        shares = statistics.quantiles(times, n=1000, method="inclusive")
        print(f"| {what} | {shares[499]:.2f} | {shares[989]:.2f} | {shares[998]:.2f} | {max(times):.2f} |")


if __name__ == "__main__":
    main()
