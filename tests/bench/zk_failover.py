#!/usr/bin/env python3
"""Measures failover in a three-server ensemble under load: the time from kill -9 of the leader to the next successful
write.

Usage: zk_failover.py KZ [--apache] [--rounds N]
Prints the median, best and worst time in ms."""

import argparse
import logging
import pathlib
import statistics
import tempfile
import threading
import time

import kzlib
from kzlib.zookeeper import zklib
from kzlib.zookeeper.ensemble import SHORT_SYNC_LIMIT, Ensemble


def one_round(ensemble):
    from kazoo.exceptions import KazooException
    from kazoo.retry import KazooRetry

    leader = ensemble.wait_serving()
    survivors = ",".join(m.address for sid, m in ensemble.members.items() if sid != leader)
    retry = KazooRetry(max_tries=-1, delay=0.002, backoff=1, max_jitter=0)
    c = zklib.client(survivors, timeout=20, connection_retry=retry, randomize_hosts=False)
    c.ensure_path("/failover")
    times = []
    stop = threading.Event()

    def load():
        while not stop.is_set():
            try:
                c.set("/failover", b"x")
                times.append(time.monotonic())
            except KazooException:
                time.sleep(0.001)

    thread = threading.Thread(target=load)
    thread.start()
    kzlib.wait_for("load", lambda: len(times) > 100)
    ensemble[leader].kill()
    at = time.monotonic()
    kzlib.wait_for("the next write", lambda: times and times[-1] > at + 0.02, 60)
    # A response from the old leader may still arrive just after the kill, so the outage is the longest gap between
    # writes.
    after = [t for t in times if t > at - 0.05]
    gap = max(b - a for a, b in zip(after, after[1:]))
    stop.set()
    thread.join()
    c.stop()
    c.close()
    ensemble[leader].start()
    kzlib.wait_for("all three servers", lambda: len(ensemble.modes()) == 3 and ensemble.wait_serving(), 60)
    return gap * 1000


def main():
    logging.disable(logging.CRITICAL)  # kazoo logs every connection attempt
    parser = argparse.ArgumentParser()
    parser.add_argument("kz")
    parser.add_argument("--apache", action="store_true")
    parser.add_argument("--rounds", type=int, default=20)
    args = parser.parse_args()
    kzlib.Jvm.as_shipped = True
    kind = "apache" if args.apache else "kz"
    with tempfile.TemporaryDirectory() as directory:
        with Ensemble(
            args.kz, pathlib.Path(directory) / "e", {1: kind, 2: kind, 3: kind}, extra=SHORT_SYNC_LIMIT, tick_ms=2000
        ) as e:
            e.start()
            gaps = [one_round(e) for _ in range(args.rounds)]
    print(
        f"{kind}: {len(gaps)} failovers, median {statistics.median(gaps):.0f} ms, best {min(gaps):.0f}, "
        f"worst {max(gaps):.0f}"
    )


if __name__ == "__main__":
    main()
