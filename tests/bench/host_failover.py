#!/usr/bin/env python3
"""Measures the failover after a host of `kz deploy` goes silent, on three hosts with systemd. Requires root.

Usage: host_failover.py KZ [--rounds N] [--apache-timeouts] [--client KEY=VALUE]...
The producer is librdkafka with acks=all. A round fails if a record is lost."""

import argparse
import sys
import time

import kzlib
from kzlib.deploy import deployed_cluster, ssh_hosts, verified_load
from kzlib.deploy.deployed_cluster import HOSTS

TIMEOUT_KEYS = {"zookeeper": ("tickTime", "initLimit", "syncLimit"), "kafka": ("zookeeper.session.timeout.ms",)}


def measure(cluster, load, worst):
    """Returns the seconds until all partitions have a leader on another host, and until the producer has caught up."""
    leader = cluster.zookeeper_leader()
    cluster.move_controller(leader)
    victim = leader if worst else next(host for host in HOSTS if host != leader)
    survivors = [host for host in HOSTS if host != victim]
    cluster.await_full_isrs()
    cluster.tool("leader-election", "--election-type", "preferred", "--all-topic-partitions", quiet=True)
    load.await_progress()
    with cluster.hosts[victim].unplugged():
        start = time.monotonic()
        for host in survivors:
            kzlib.wait_for("new leaders", lambda: not cluster.leaders(host) & {-1, int(victim[-1])})
        leaders = time.monotonic() - start
        try:
            load.await_acknowledgements()
        except AssertionError:  # the hosts are deleted afterward, so show whether the cluster or the client is stuck
            for host in survivors:
                script = "kz topics describe --timeout 5s || true; journalctl -u 'kz*' --no-pager -n 100"
                print(f"{host}:\n{cluster.hosts[host].sh(script, check=None)}", file=sys.stderr)
            print(load.log.read_text(), file=sys.stderr)
            raise
        producer = time.monotonic() - start
    kzlib.wait_for("the host to rejoin", lambda: cluster.deploy("status", check=None, quiet=True).returncode == 0)
    load.verify_records()
    return leaders, producer


def measure_all(kz, rounds, apache_timeouts=False, client=None):
    """Yields (metric, seconds). The metrics that begin with "worst" are for the host of ZooKeeper's leader and the
    controller."""
    with ssh_hosts.SshHosts(kz, 3) as hosts:
        cluster = deployed_cluster.Deployment(hosts)
        cluster.deploy("init", *HOSTS, quiet=True)
        for table, keys in TIMEOUT_KEYS.items() if apache_timeouts else ():
            for key in keys:
                cluster.set(table, key, None)
        cluster.deploy("apply", quiet=True)
        with verified_load.DeploymentLoad(hosts, config=client or {}) as load:
            for worst, prefix in (False, ""), (True, "worst_"):
                for _ in range(rounds):
                    yield from zip((f"{prefix}leaders_s", f"{prefix}producer_s"), measure(cluster, load, worst))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kz")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--apache-timeouts", action="store_true")
    parser.add_argument("--client", action="append", default=[], help="a setting of librdkafka")
    args = parser.parse_args()
    client = dict(item.split("=") for item in args.client)
    for metric, seconds in measure_all(args.kz, args.rounds, args.apache_timeouts, client):
        print(f"{metric:17} {seconds:5.1f}", flush=True)


if __name__ == "__main__":
    main()
