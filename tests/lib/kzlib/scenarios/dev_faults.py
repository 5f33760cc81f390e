"""What a producer must observe when `kz dev` fails on command. Each scenario takes the fixture start_dev and the
command line of a producer.

A producer's arguments are the bootstrap servers and a mode: plain, idempotent or transactional. It reads lines, and
prints "done" after each. "begin" and "commit" control a transaction. Any other line is a record for the topic orders,
sent with acks=all. Run as a program, this module is such a producer with librdkafka."""

import json
import select
import subprocess
import sys

import confluent_kafka

import kzlib

# Leadership stays where a failover has put it, and one broker coordinates all transactions.
FAILOVER_CONFIG = {"auto.leader.rebalance.enable": False, "transaction.state.log.num.partitions": 1}


class LineClient:
    """A client process that executes one command for each line. Use it as a context manager."""

    def __init__(self, *argv):
        self.process = subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)

    def submit(self, command):
        self.process.stdin.write(f"{command}\n".encode())

    def wait(self):
        assert select.select([self.process.stdout], [], [], kzlib.LIMIT)[0], "the client did not finish its command"
        assert self.process.stdout.readline() == b"done\n"

    def execute(self, *commands):
        for command in commands:
            self.submit(command)
            self.wait()

    def __enter__(self):
        return self

    def __exit__(self, *exception):
        self.process.kill()
        self.process.communicate()


def orders(cluster):
    return cluster.run("consume", "orders").split()


def leader(cluster, topic):
    """The name of the broker that leads partition 0."""
    return str(json.loads(cluster.run("topics", "describe", topic, "-o", "json"))[0]["leader"])


def a_dropped_response_duplicates_only_without_idempotence(start_dev, argv):
    cluster = start_dev(topics={"orders": 1})
    for mode in "plain", "idempotent":
        with LineClient(*argv, cluster.bootstrap_servers, mode) as producer:
            with cluster.fault("produce", drop_response=True, times=1) as fault:
                producer.execute(mode)
            assert fault.hits == 1
    assert orders(cluster) == ["plain", "plain", "idempotent"]


def an_isolated_leader_acknowledges_nothing(start_dev, argv):
    cluster = start_dev(brokers=3, topics={"orders": 1}, config=FAILOVER_CONFIG)
    with LineClient(*argv, cluster.bootstrap_servers, "idempotent") as producer:
        producer.execute("before")
        cluster.wait_until_stable()
        isolated = cluster.isolate("leader:orders-0")
        with cluster.fault("produce", broker=int(isolated), delay_ms=1) as arrival:
            producer.submit("during")
            arrival.wait()
        cluster.wait_until_stable()
        cluster.heal()
        producer.wait()
        producer.execute("after")
    # The old leader has truncated the record. Had it acknowledged it, the producer would not have sent it again.
    cluster.wait_until_stable()
    assert leader(cluster, "orders") != isolated
    assert orders(cluster) == ["before", "during", "after"]


def a_transaction_survives_a_paused_coordinator(start_dev, argv, leaves_silent_coordinator=True):
    cluster = start_dev(brokers=3, topics={"orders": 1}, config=FAILOVER_CONFIG)
    with LineClient(*argv, cluster.bootstrap_servers, "transactional") as producer:
        producer.execute("begin", "first")
        cluster.wait_until_stable()
        paused = cluster.pause("leader:__transaction_state-0")
        producer.submit("commit")
        if not leaves_silent_coordinator:
            cluster.wait_until_stable()
            cluster.resume()
        producer.wait()
        cluster.resume()
        producer.execute("begin", "second", "commit")
    cluster.wait_until_stable()
    assert leader(cluster, "__transaction_state") != paused
    kzlib.wait_for("the last commit marker", lambda: "second" in orders(cluster))
    assert orders(cluster) == ["first", "second"]


SCENARIOS = [
    a_dropped_response_duplicates_only_without_idempotence,
    an_isolated_leader_acknowledges_nothing,
    a_transaction_survives_a_paused_coordinator,
]


def produce(producer, value):
    """Sends a record to the topic orders with librdkafka. Returns the name of the error, or None."""
    errors = []
    producer.produce("orders", value, on_delivery=lambda error, _: errors.append(error and error.name()))
    assert producer.flush(kzlib.LIMIT) == 0
    return errors[0]


def main(bootstrap_servers, mode):
    config = {"bootstrap.servers": bootstrap_servers, "enable.idempotence": mode != "plain"}
    if mode == "transactional":
        config |= {"transactional.id": "shop", "transaction.timeout.ms": 600000, "socket.timeout.ms": 3000}
    producer = confluent_kafka.Producer(config)
    if mode == "transactional":
        producer.init_transactions()
    for line in map(str.strip, sys.stdin):
        if line == "begin":
            producer.begin_transaction()
        elif line == "commit":
            producer.commit_transaction()
        elif error := produce(producer, line):
            sys.exit(error)
        print("done", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
