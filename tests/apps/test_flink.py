"""examples/flink: a stateful job with an EXACTLY_ONCE Kafka sink, and two JobManagers with ZooKeeper high
availability."""

import contextlib
import json
import re
import shutil
import signal
import time
import urllib.request

import confluent_kafka
import pytest

import kzlib
from kzlib.kafka.applications import EXAMPLES, running, wait_while_alive
from kzlib.kafka.cluster import Cluster
from kzlib.kafka.transactions import CommittedReader

PARTITIONS = 3
ACCOUNTS = 10
LEADER = "/flink/running-totals/leader"
SESSION_TIMEOUT_S = 20  # as in config.yaml


@pytest.fixture
def example(tmp_path):
    """A compiled copy of the example."""
    libs = kzlib.peers() / "flink" / "libs"
    assert libs.is_dir(), "Flink is missing; run tests/tools/apps.sh"
    directory = shutil.copytree(
        EXAMPLES / "flink", tmp_path / "example", ignore=shutil.ignore_patterns("classes", "libs", "state")
    )
    (directory / "libs").symlink_to(libs)
    kzlib.run(
        "javac", *(f"-J{flag}" for flag in kzlib.Jvm.command("256M")[1:]), "-cp", "libs/*", "-d", "classes",
        "RunningTotals.java", cwd=directory, env=kzlib.default_jdk_env(), check=0,
    )  # fmt: skip
    return directory


@pytest.fixture
def cluster(kz, tmp_path, ensemble):
    """Three brokers that share the ensemble with Flink."""
    with contextlib.closing(
        Cluster(
            kz,
            tmp_path,
            extra="transaction.state.log.num.partitions=5\nmin.insync.replicas=2\n",
            zookeeper=f"{ensemble.addresses}/kafka",
        )
    ) as started:
        yield started


class Payments:
    """Produces payments with distinct amounts, and computes the records that the job must write."""

    def __init__(self, bootstrap):
        self.producer = confluent_kafka.Producer(
            {
                "bootstrap.servers": bootstrap,
                "enable.idempotence": True,
                "log_level": 0,
                "reconnect.backoff.max.ms": 300,
                "topic.metadata.refresh.interval.ms": 1000,
            }
        )
        self.totals = [0] * ACCOUNTS
        self.expected = []
        self.errors = []

    def send(self):
        for account in range(ACCOUNTS):
            amount = len(self.expected) + 1
            self.producer.produce(
                "payments",
                f"account-{account} {amount}",
                partition=account % PARTITIONS,
                on_delivery=lambda error, _: error and self.errors.append(error),
            )
            self.totals[account] += amount
            self.expected.append(f"account-{account} {self.totals[account]}")
        self.producer.poll(0)


def leader_port(zk):
    """Returns the REST port that the leading JobManager has published. The znode holds a serialized Java string."""
    return int(re.search(rb"http://[\d.]+:(\d+)", zk.get(f"{LEADER}/rest_server/connection_info")[0])[1])


def checkpoints(port):
    """Returns the checkpoint statistics of the only job."""

    def get(path):
        with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=kzlib.LIMIT) as response:
            return json.load(response)

    [job] = get("/jobs")["jobs"]
    return get(f"/jobs/{job['id']}/checkpoints")


def read_totals(cluster, isolation):
    return kzlib.run(
        "kcat", "-b", cluster.bootstrap, "-C", "-t", "totals", "-o", "beginning", "-e", "-q",
        "-X", f"isolation.level={isolation}", check=0,
    ).stdout.splitlines()  # fmt: skip


def test_totals_are_written_exactly_once(example, ensemble, zk, cluster, spawn):
    """The ZooKeeper leader is killed, then a broker, and then the leading JobManager. The standby restores the latest
    checkpoint."""
    for topic in "payments", "totals":
        cluster.create_topic(topic, PARTITIONS)
    env = {
        **kzlib.default_jdk_env(),
        "ZOOKEEPER": ensemble.addresses,
        "BOOTSTRAP_SERVERS": cluster.bootstrap,
        "JDK_JAVA_OPTIONS": " ".join([*kzlib.Jvm.command("384M")[1:], "-Dorg.slf4j.simpleLogger.showDateTime=true"]),
    }
    jobmanagers = {
        port: spawn(f"jobmanager-{port}", [example / "run.sh", "jobmanager", f"-Drest.bind-port={port}"], env=env)
        for port in (kzlib.free_port(), kzlib.free_port())
    }
    taskmanager = spawn("taskmanager", [example / "run.sh", "taskmanager"], env=env)
    payments = Payments(cluster.bootstrap)

    def wait_for(what, condition):
        return wait_while_alive(what, condition, taskmanager, *jobmanagers.values())

    def wait_under_load(what, condition):
        return wait_for(what, lambda: payments.send() or condition())

    def wait_for_new_totals():
        count = len(payments.expected)
        wait_under_load("new committed totals", lambda: reader.done > count)

    with running(CommittedReader(cluster.bootstrap, "totals", PARTITIONS)) as reader:
        wait_for("the first checkpoint", lambda: checkpoints(leader_port(zk))["counts"]["completed"])
        candidates = wait_for(
            "both JobManagers in the election",
            lambda: len(found := zk.get_children(f"{LEADER}/latch")) == 2 and set(found),
        )
        wait_for_new_totals()

        # The sessions survive the election, so the job keeps running under the same JobManager.
        first = leader_port(zk)
        restores = checkpoints(first)["counts"]["restored"]
        member = ensemble[ensemble.wait_serving()]
        member.kill()
        ensemble.wait_serving()
        expiry = time.monotonic() + SESSION_TIMEOUT_S + 2 * ensemble.tick_ms / 1000
        wait_under_load("the session timeout to pass", lambda: time.monotonic() > expiry)
        wait_for_new_totals()
        assert set(zk.get_children(f"{LEADER}/latch")) == candidates
        assert (leader_port(zk), checkpoints(first)["counts"]["restored"]) == (first, restores)
        member.start()

        # The broker stays down. Each broker leads a partition of each topic, and coordinates some of the sink's
        # transactions.
        cluster.brokers[json.loads(zk.get("/kafka/controller")[0])["brokerid"]].kill()
        wait_for_new_totals()

        # Until the JobManager's session expires, the TaskManager writes to a transaction that no checkpoint will
        # commit.
        completed = checkpoints(first)["latest"]["completed"]["id"]
        jobmanagers.pop(first).stop(signal.SIGKILL)
        [second] = jobmanagers
        wait_under_load("the standby to become the leader", lambda: leader_port(zk) == second)
        restored = wait_under_load("the job to be restored", lambda: checkpoints(second)["latest"]["restored"])
        assert restored["id"] >= completed
        wait_for_new_totals()

        assert payments.producer.flush(kzlib.LIMIT) == 0 and not payments.errors
        wait_for("all totals", lambda: reader.done >= len(payments.expected))
        # A duplicate that is still in an open transaction becomes visible after the next checkpoints.
        count = checkpoints(second)["counts"]["completed"]
        wait_for("more checkpoints", lambda: checkpoints(second)["counts"]["completed"] >= count + 3)

    expected = sorted(payments.expected)
    assert sorted(value.decode() for p in range(PARTITIONS) for _, value in reader.seen[p]) == expected, (
        "totals were lost or duplicated"
    )
    assert sorted(read_totals(cluster, "read_committed")) == expected, "totals were lost or duplicated"
    assert len(read_totals(cluster, "read_uncommitted")) > len(expected), "the failover aborted no records"
