#!/usr/bin/env python3
"""Benchmarks kz beside Apache's servers with a simulated round trip between all processes. Needs root."""

import argparse
import json
import os
import pathlib
import sys

import coordination
import failover
import kzlib
import page
import report
from programs import go_program

# With a round trip, the size of a socket's buffer limits its throughput. Both implementations leave it to the kernel.
SOCKET_BUFFERS = [f"{name}.buffer.bytes=-1" for name in ("socket.send", "socket.receive", "replica.socket.receive")]


@report.with_conditions
def measure_leader(kz):
    for system, implementation in report.KAFKA.items():
        for metric, value in failover.measure_leader(kz, implementation, report.ROUNDS, ["kill_s"], SOCKET_BUFFERS):
            yield system, metric, value


@report.with_conditions
def measure_zookeeper(kz):
    for system in "kz", "apache":
        for metric, value in coordination.measure(kz, system, report.ROUNDS, signals=()):
            yield system, metric, value


def measure_load(kz):
    return report.measure_load(kz, ["flood", "sync-1"], SOCKET_BUFFERS, on_loopback=False)


PARTS = {"load": measure_load, "leader": measure_leader, "zookeeper": measure_zookeeper}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kz", type=pathlib.Path)
    parser.add_argument("--parts", nargs="+", choices=PARTS, default=list(PARTS))
    parser.add_argument("--json", type=pathlib.Path, metavar="FILE", help="write the samples for report.py")
    parser.add_argument("--delayed", action="store_true", help=argparse.SUPPRESS)
    args = parser.parse_args()

    if not args.delayed:
        for name in "fleet", "coordination":
            go_program(name)  # the delayed network cannot reach their modules
        distance = kzlib.REPO / "tests/tools/distance.sh"
        os.execv(distance, [distance, str(page.ROUND_TRIP_MS), sys.executable, *sys.argv, "--delayed"])

    kzlib.Jvm.as_shipped = True
    samples = []
    for part in args.parts:
        for system, metric, value, conditions in PARTS[part](str(args.kz.resolve())):
            samples.append((system, metric, value, conditions))
            if f"network.{metric}" in page.TABLES["network"]:
                print(f"{system:7} {metric:17} {value:12,.3f} {conditions['disturbed']}", flush=True)
    if args.json:
        args.json.write_text(json.dumps(samples))


if __name__ == "__main__":
    main()
