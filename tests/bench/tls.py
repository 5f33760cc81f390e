#!/usr/bin/env python3
"""What TLS costs: produce and fetch over a plain and a TLS 1.3 listener of one broker, in turns, by kz's client, librdkafka and Java's.

tls.py BUILD_DIR [--rounds N] [--apache]: a table; the ratios count, for the broker shares the cores with its client."""
import argparse
import itertools
import json
import pathlib
import statistics
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent / "lib"))

import kzlib  # noqa: E402
import secured  # noqa: E402
from kafka_cluster import Cluster  # noqa: E402
from loads import by_java, by_kz, by_librdkafka  # noqa: E402
from machine import warm_page_cache  # noqa: E402

CLIENTS = {"kz": by_kz, "librdkafka": by_librdkafka, "Java": by_java}


def figures(make, build, rounds):
    """MB/s by (client, what, listener)."""
    out = {}
    with tempfile.TemporaryDirectory(prefix="kz-bench-") as directory:
        directory = pathlib.Path(directory)
        authority, stores = secured.stores(directory / "certs")
        port = kzlib.free_port()
        cluster = Cluster(build / "kz", directory, makes=(make,), extra_of=lambda b: (
            f"listeners=PLAINTEXT://localhost:{b.port},SSL://localhost:{port}\noffsets.topic.replication.factor=1\n"
            f"log.segment.delete.delay.ms=0\n{stores}"))
        try:
            listeners = {"plain": (cluster.brokers[0].port, None), "TLS": (port, authority.pem)}
            for i, client, name in itertools.product(range(rounds), CLIENTS, listeners):
                topic, (at, trusted) = f"{client}-{name}-{i}", listeners[name]
                cluster.create_topic(topic, 1, 1)
                warm_page_cache(directory, 1000)
                for what, speed in zip(("produce", "fetch"), CLIENTS[client](build, f"localhost:{at}", topic, trusted)):
                    out.setdefault((client, what, name), []).append(speed)
                cluster.tool("topics", "--delete", "--topic", topic, check=0)
        finally:
            cluster.close()
    return {key: statistics.median(values) for key, values in out.items()}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--apache", action="store_true", help="beside Apache Kafka 3.4.0")
    args = parser.parse_args()
    kzlib.Jvm.as_shipped = True
    print("| broker | client | what | plain MB/s | TLS MB/s | ratio |\n|---|---|---|---|---|---|")
    for make in ("kz", "3.4.0") if args.apache else ("kz",):
        found = figures(make, args.build.resolve(), args.rounds)
        for client, what in itertools.product(CLIENTS, ("produce", "fetch")):
            plain, tls = found[client, what, "plain"], found[client, what, "TLS"]
            print(f"| {make} | {client} | {what} | {plain:.0f} | {tls:.0f} | {tls / plain:.2f} |", flush=True)
        if make == "kz":
            most = json.loads(kzlib.run(args.build / "tests/bench/kz_ceilings", tempfile.gettempdir(), "cipher", check=0).stdout)["mb_s"]
            print(f"| ceiling: file, cipher and socket alone | | fetch | | {most} | {most / found['kz', 'fetch', 'plain']:.2f} |", flush=True)


if __name__ == "__main__":
    main()
