#!/usr/bin/env python3
"""Benchmarks the failover of three brokers with Kafka's default timeouts. ZooKeeper is one kz server.

leader      the leader of one partition stops, is killed, or freezes (SIGSTOP)
controller  the controller of a cluster with many partitions is killed and started again"""

import argparse
import contextlib
import json
import signal
import tempfile
import threading
import time
import unittest.mock

import confluent_kafka

import kzlib
import machine
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Cluster

PARTITIONS_PER_TOPIC = 100
TIMEOUT = 600  # seconds


class Stream:
    """Produces one record at a time with acks=all and records the time of each acknowledgment."""

    def __init__(self, cluster, topic):
        self.times, self.errors = [], []
        self.end = threading.Event()
        self.producer = confluent_kafka.Producer(
            {
                "bootstrap.servers": cluster.bootstrap,
                "acks": "all",
                "enable.idempotence": True,
                "linger.ms": 0,
                "log_level": 0,
                "retry.backoff.ms": 10,
                "reconnect.backoff.ms": 10,
                "reconnect.backoff.max.ms": 50,
                "topic.metadata.refresh.fast.interval.ms": 20,
            }
        )
        self.topic = topic
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def done(self, error, _):
        (self.errors if error else self.times).append(str(error) if error else time.monotonic())

    def run(self):
        while not self.end.is_set():
            self.producer.produce(self.topic, b"x", partition=0, on_delivery=self.done)
            self.producer.flush(120)

    def pause_around(self, act):
        """Calls act() and returns the longest gap between the following acknowledgments, in seconds."""
        kzlib.wait_for("load", lambda: self.times and self.times[-1] - self.times[0] > 2, 60)
        count = len(self.times)
        at = time.monotonic()
        act()
        kzlib.wait_for("the next records", lambda: len([t for t in self.times[count:] if t > at]) > 200, 90)
        self.end.set()
        self.thread.join(130)
        assert not self.errors, self.errors
        times = self.times[count - 1 :]
        return max(b - a for a, b in zip(times, times[1:]))


@contextlib.contextmanager
def start_cluster(kz, implementation, heap=kzlib.Jvm.shipped_heap, properties=()):
    kzlib.Jvm.as_shipped = True
    with (
        unittest.mock.patch.object(kzlib.Jvm, "shipped_heap", heap),
        tempfile.TemporaryDirectory(prefix="kz-bench-") as directory,
    ):
        lines = "".join(f"{line}\n" for line in ("zookeeper.session.timeout.ms=18000", *properties))
        cluster = Cluster(kz, directory, [implementation] * 3, lines)
        with contextlib.closing(cluster):
            yield cluster


def znode(cluster, command, path):
    return json.loads(
        kzlib.run(cluster.kz, "zk-cli", "-server", cluster.zookeeper, command, path).stdout.split("\n")[-2]
    )


def await_deregistration(cluster, broker):
    """An Apache broker cannot register until its old session has expired."""
    kzlib.wait_for("the old session to end", lambda: broker.id not in znode(cluster, "ls", "/brokers/ids"))


def seconds_until(start, brokers, topics, holds):
    """Returns the seconds from `start` until holds(partition) is true for all partitions on all these brokers.

    Polling all topics would slow the brokers down. They handle topics in order, so the last one is polled. The others
    are confirmed afterward, and that time counts only if one of them has to be waited for."""
    with contextlib.ExitStack() as stack:
        connections = [
            stack.enter_context(contextlib.closing(kafkawire.Connection(b.port, timeout=TIMEOUT))) for b in brokers
        ]

        def is_done(topic):
            responses = (c.ask("Metadata", 1, Topics=[{"Name": topic}])["Topics"][0]["Partitions"] for c in connections)
            return all(partitions and all(map(holds, partitions)) for partitions in responses)

        end = None
        for topic in reversed(topics):
            if end is None or not is_done(topic):
                kzlib.wait_for(f"the partitions of {topic}", lambda: is_done(topic), TIMEOUT, pause=0.05)
                end = time.monotonic()
    return end - start


def time_failover(cluster, victim, sig, topics):
    """Sends a signal to a broker. Returns the seconds until it leads no partition, and until it is in no ISR."""
    start = time.monotonic()
    victim.process.kill(sig)
    others = [broker for broker in cluster.brokers if broker is not victim]
    has_leader = lambda partition: partition["LeaderId"] not in (-1, victim.id)
    leaders = seconds_until(start, others, topics[-1:], has_leader)  # one request carries all new leaders
    return leaders, seconds_until(start, others, topics, lambda p: has_leader(p) and victim.id not in p["IsrNodes"])


def measure_leader(kz, implementation, rounds, metrics=("stop_s", "kill_s", "freeze_s"), properties=()):
    """Yields (metric, value)."""
    with start_cluster(kz, implementation, properties=properties) as cluster:
        cluster.create_topic("t")
        for _ in range(rounds):
            for metric in metrics:
                cluster.wait_in_sync("t")
                leader = cluster.brokers[cluster.partitions("t")[0][0]]
                if metric == "freeze_s":  # a producer's pause would be its own request timeout
                    yield metric, time_failover(cluster, leader, signal.SIGSTOP, ["t"])[0]
                    leader.kill()
                else:
                    yield metric, Stream(cluster, "t").pause_around(leader.stop if metric == "stop_s" else leader.kill)
                await_deregistration(cluster, leader)
                start = time.monotonic()
                leader.start(wait=False).wait_ready()
                yield "start_s", time.monotonic() - start


def measure_controller(kz, implementation, rounds, partitions):
    """Yields (metric, value)."""
    topics = [f"t{number:05}" for number in range(partitions // PARTITIONS_PER_TOPIC)]
    # With 18,000 partitions, an Apache broker runs out of its default heap during the failover.
    heap = "4G" if partitions > 2000 else kzlib.Jvm.shipped_heap
    with start_cluster(kz, implementation, heap) as cluster:

        def seconds_until_in_sync(start):
            return seconds_until(start, cluster.brokers, topics, lambda partition: len(partition["IsrNodes"]) == 3)

        for topic in topics:
            cluster.tool(
                "topics", "--create", "--topic", topic, "--partitions", PARTITIONS_PER_TOPIC,
                "--replication-factor", 3, check=0,
            )  # fmt: skip
        seconds_until_in_sync(0)
        for number in range(rounds):
            if number > 0:
                cluster.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions", check=0)
            machine.await_idle([broker.process.pid for broker in cluster.brokers])
            victim = cluster.brokers[znode(cluster, "get", "/controller")["brokerid"]]
            if number == 0:
                for broker in cluster.brokers:
                    yield "memory_mb", machine.rss_mb(broker.process.pid)
            yield from zip(("leaders_s", "isrs_s"), time_failover(cluster, victim, signal.SIGKILL, topics))
            victim.kill()
            await_deregistration(cluster, victim)
            machine.await_idle([broker.process.pid for broker in cluster.running()])
            start = time.monotonic()
            victim.start(wait=False)
            kzlib.wait_for("the broker to listen", lambda: kzlib.can_connect(victim.port), TIMEOUT)
            yield "in_sync_s", seconds_until_in_sync(start)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kz")
    parser.add_argument("scenario", choices=["leader", "controller"])
    parser.add_argument("--implementation", default="kz", help="kz, or a release of Apache Kafka such as 3.9.1")
    parser.add_argument("--partitions", type=int, default=2000, help=f"a multiple of {PARTITIONS_PER_TOPIC}")
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    common = args.kz, args.implementation, args.rounds
    samples = measure_leader(*common) if args.scenario == "leader" else measure_controller(*common, args.partitions)
    for metric, value in samples:
        print(f"{metric:10} {value:10,.3f}", flush=True)


if __name__ == "__main__":
    main()
