#!/usr/bin/env python3
"""What exactly once costs a broker: its CPU time a record for an idempotent and a transactional producer beside a plain one, in
turns on one broker, by kz's own client.

exactly_once.py KZ [--rounds N] [--records N] [--apache]: a table; an idempotent or transactional record may cost 10% more. Two runs
of one producer differ by as much, so there are many short rounds, and each producer is compared with the plain one of its round."""
import argparse
import math
import pathlib
import random
import re
import statistics
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))

import kzlib  # noqa: E402
from kafka_cluster import Cluster  # noqa: E402
from machine import cpu_seconds, warm_page_cache  # noqa: E402

SIZE = 100
EXTRA = ("offsets.topic.replication.factor=1\ntransaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\n"
         "transaction.state.log.num.partitions=5\nlog.segment.delete.delay.ms=0\n")
PRODUCERS = {"plain": ["enable.idempotence=false"], "idempotent": ["enable.idempotence=true"], "transactional": ["enable.idempotence=true"]}


def produce(cluster, name, topic, records):
    """Microseconds of the broker's CPU time a record, and records a second."""
    transactions = ["--transactional-id", topic, "--transaction-duration-ms", 100] if name == "transactional" else []
    before = cpu_seconds(cluster.brokers[0].process.pid)
    p = kzlib.run(cluster.kz, "producer-perf-test", "--topic", topic, "--num-records", records, "--record-size", SIZE, "--throughput", -1,
                  *transactions, "--producer-props", f"bootstrap.servers={cluster.bootstrap}", "acks=all", "batch.size=65536", "linger.ms=5",
                  *PRODUCERS[name], timeout=600, check=0)
    spent = cpu_seconds(cluster.brokers[0].process.pid) - before
    return spent / records * 1e6, float(re.findall(r"([\d.]+) records/sec", p.stdout)[-1])


def figures(make, kz, rounds, records):
    """By producer: what produce() has found in each round."""
    out = {name: [] for name in PRODUCERS}
    with tempfile.TemporaryDirectory(prefix="kz-bench-") as directory:
        cluster = Cluster(kz, directory, makes=(make,), extra=EXTRA)
        try:
            for i in range(-1, rounds):
                for name in random.Random(i).sample(list(out), len(out)):
                    topic = f"{name}-{i + 1}"
                    cluster.create_topic(topic, 1, 1)
                    warm_page_cache(directory, 2 * records * SIZE >> 20)
                    found = produce(cluster, name, topic, records)
                    if i >= 0:  # the first round makes the internal topics and warms what is to be warm
                        out[name].append(found)
                    cluster.tool("topics", "--delete", "--topic", topic, check=0)
        finally:
            cluster.close()
    return out


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kz")
    parser.add_argument("--rounds", type=int, default=40)
    parser.add_argument("--records", type=int, default=2_000_000)
    parser.add_argument("--apache", action="store_true", help="beside Apache Kafka 3.4.0")
    args = parser.parse_args()
    print("| broker | producer | records/s | broker CPU a record | beside a plain one | standard error |\n|---|---|---|---|---|---|")
    for make in ("kz", "3.4.0") if args.apache else ("kz",):
        found = figures(make, args.kz, args.rounds, args.records)
        for name, runs in found.items():
            cpu_us, rate = map(statistics.median, zip(*runs))
            logs = [math.log(run[0] / plain[0]) for run, plain in zip(runs, found["plain"])]
            ratio, error = math.exp(statistics.mean(logs)), statistics.stdev(logs) / len(logs) ** 0.5
            print(f"| {make} | {name} | {rate:,.0f} | {cpu_us:.3f} us | x{ratio:.2f} | {error:.2f} |", flush=True)


if __name__ == "__main__":
    main()
