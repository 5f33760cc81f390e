#!/usr/bin/env python3
"""Measures the failover after a host of `kz deploy` goes silent, on three hosts with systemd. Requires root.

Usage: host_failover.py KZ [--rounds N] [--implementation apache] [--apache-timeouts] [--client KEY=VALUE]...
The producer is librdkafka with acks=all. A round fails if a record is lost."""

import argparse
import re
import sys
import time
import tomllib

import kzlib
from kzlib.deploy import apache_install as apache
from kzlib.deploy import deployed_cluster, ssh_hosts, verified_load
from kzlib.deploy.deployed_cluster import HOSTS

TIMEOUT_KEYS = {"zookeeper": ("tickTime", "initLimit", "syncLimit"), "kafka": ("zookeeper.session.timeout.ms",)}

APACHE_KAFKA, APACHE_ZOOKEEPER = "3.9.1", "3.9.4"

# After a request timeout, the idempotent producer of librdkafka 2.0.2 can fail permanently or write a duplicate. Both
# have happened with Apache's brokers. A duplicate together with a lost or reordered record does not match.
LIBRDKAFKA_FAULTS = re.compile(r"sequence desynchronization|\{'duplicate': \[[\d, ]+\]\}")


def start_apache(cluster):
    """Starts Apache's servers on the hosts, with the settings that cluster.toml has for kz."""
    spec = tomllib.loads(cluster.operator.file.read_text())
    apache.install(cluster.hosts, APACHE_KAFKA, APACHE_ZOOKEEPER)
    for host in cluster.hosts:
        defaults = "initLimit=10\nsyncLimit=5\n"  # of Apache's sample
        host.write(apache.ZOOKEEPER_CONFIG, apache.ZOO_CFG + defaults + properties(spec["zookeeper"]))
        host.sh(f"USER=root {apache.ZOOKEEPER_HOME}/bin/zkServer.sh start")
    kzlib.wait_for("the ensemble", lambda: zookeeper_leader(cluster))
    for number, host in enumerate(cluster.hosts, 1):  # in turn, or starting JVMs would cost the others their sessions
        own = {
            "broker.id": number,
            "listeners": f"PLAINTEXT://{host.name}:9092",
            "log.dirs": apache.KAFKA_DATA,
            "zookeeper.connect": ",".join(f"{name}:2181" for name in HOSTS),
            "zookeeper.connection.timeout.ms": 18000,
        }
        host.write(apache.KAFKA_CONFIG, properties(spec["kafka"]) + properties(own))
        host.sh(
            f"KAFKA_JVM_PERFORMANCE_OPTS='{' '.join(kzlib.Jvm.shipped())}' "
            f"{apache.KAFKA_HOME}/bin/kafka-server-start.sh -daemon {apache.KAFKA_CONFIG}"
        )
        log = lambda: host.sh(f"cat {apache.KAFKA_HOME}/logs/server.log || true")
        kzlib.wait_for(f"the broker on {host.name}", lambda: "started (kafka.server.KafkaServer)" in log())


def properties(table, prefix=""):
    """Formats a TOML table as a properties file."""
    return "".join(
        properties(value, f"{prefix}{key}.") if isinstance(value, dict) else f"{prefix}{key}={value}\n"
        for key, value in table.items()
    )


def zookeeper_leader(cluster):
    """Returns the leader's host if all servers are serving, and otherwise None."""
    states = {host.name: host.sh(f"echo srvr | nc {host.name} 2181 || true") for host in cluster.hosts}
    if all("Mode:" in state for state in states.values()):
        return next((name for name, state in states.items() if "Mode: leader" in state), None)


def await_recovery(cluster):
    """Returns the host of ZooKeeper's leader, once all hosts lead partitions and all replicas are in sync."""

    def balanced():
        cluster.tool("leader-election", "--election-type=preferred", "--all-topic-partitions", check=None, quiet=True)
        return all(cluster.leaders(host) == {1, 2, 3} for host in HOSTS)

    leader = kzlib.wait_for("the ensemble", lambda: zookeeper_leader(cluster))
    kzlib.wait_for("leaders on all hosts", balanced)
    cluster.await_full_isrs()
    return leader


def measure(cluster, load, worst):
    """Returns the seconds until all partitions have a leader on another host, and until the producer has caught up."""
    leader = await_recovery(cluster)
    cluster.move_controller(leader)
    await_recovery(cluster)
    victim = leader if worst else next(host for host in HOSTS if host != leader)
    survivors = [host for host in HOSTS if host != victim]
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
                script += f"; tail -n 100 {apache.KAFKA_HOME}/logs/server.log"
                print(f"{host}:\n{cluster.hosts[host].sh(script, check=None)}", file=sys.stderr)
            print(load.log.read_text(), file=sys.stderr)
            raise
        producer = time.monotonic() - start
        load.verify_records()
    return leaders, producer


def measure_with_new_clients(cluster, client, worst):
    """Each round has its own producer, and is repeated once after one of the LIBRDKAFKA_FAULTS."""
    for may_repeat in True, False:
        with verified_load.DeploymentLoad(cluster.hosts, config=client, topic=f"load-{time.time_ns()}") as load:
            try:
                result = measure(cluster, load, worst)
            except AssertionError as error:
                if not may_repeat or not LIBRDKAFKA_FAULTS.search(str(error)):
                    raise
                print(f"Repeating the round after this error: {error}", file=sys.stderr)
                result = None
        await_recovery(cluster)
        if result:
            return result


def measure_all(kz, rounds, implementation="kz", apache_timeouts=False, client=None):
    """Yields (metric, seconds). The metrics that begin with "worst" are for the host of ZooKeeper's leader and the
    controller."""
    with ssh_hosts.SshHosts(kz, 3) as hosts:
        cluster = deployed_cluster.Deployment(hosts)
        cluster.deploy("init", *HOSTS, quiet=True)
        for table, keys in TIMEOUT_KEYS.items() if apache_timeouts else ():
            for key in keys:
                cluster.set(table, key, None)
        if implementation == "kz":
            cluster.deploy("apply", quiet=True)
        else:
            start_apache(cluster)
        for worst, prefix in (False, ""), (True, "worst_"):
            for _ in range(rounds):
                result = measure_with_new_clients(cluster, client, worst)
                yield from zip((f"{prefix}leaders_s", f"{prefix}producer_s"), result)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("kz")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--implementation", choices=["kz", "apache"], default="kz")
    parser.add_argument("--apache-timeouts", action="store_true")
    parser.add_argument("--client", action="append", default=[], help="a setting of librdkafka")
    args = parser.parse_args()
    client = dict(item.split("=") for item in args.client)
    for metric, seconds in measure_all(args.kz, args.rounds, args.implementation, args.apache_timeouts, client):
        print(f"{metric:17} {seconds:5.1f}", flush=True)


if __name__ == "__main__":
    main()
