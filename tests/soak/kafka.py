#!/usr/bin/env python3
"""Soak test (`make soak`): injects random faults into three brokers while Java's idempotent producer, with
acks=all and pipelined batches, and a consumer group run.

Faults: killed and paused processes, network partitions, lost data, loss of the ZooKeeper leader, and full disks and
power cuts on ext4. In an outage all brokers go down, each in its own way, and return in any order.

Checks: topic t has flush.messages=1, so every acknowledged record is stored exactly once and in order. Whenever the
cluster has recovered, its replicas agree below the high watermark, and leader epochs and committed offsets have not
decreased. The topics of ledger.py may lose a record only when a fault destroys its last copy. At the end, all replica
logs are identical. No server may abort.

Usage: kafka.py KZ [--minutes N] [--seed N] [--fault NAME]...
Requires tests/tools/peers.sh, and root for namespaces and loop devices. Faults are printed as they occur. A seed
reproduces the sequence of faults, but not their timing. A failed run keeps the logs and a copy of the disks."""

import argparse
import collections
import contextlib
import os
import pathlib
import random
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time

import confluent_kafka

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.load import Acknowledgments, poll_records
from kzlib.scenarios import lossy_restart
from kzlib.system import ext4
from ledger import LARGE, SMALL, Ledger

PARTITIONS = 6
DISK_MEGABYTES = 1000
WRITER_PAUSE, LEDGER_PAUSE = 0.1, 0.25  # about 25 records per second each
ZOOKEEPER = ",".join(f"10.77.0.254:{2181 + i}" for i in range(3))


def ip(*argv):
    kzlib.run("ip", *argv, check=0)


def wait_for(what, condition):
    """Polls slowly, because a soak spends most of its time waiting."""
    return kzlib.wait_for(what, condition, 120, pause=0.25)


def assert_not_aborted(process):
    if -(process.p.poll() or 0) in (
        signal.SIGABRT,
        signal.SIGSEGV,
        signal.SIGBUS,
        signal.SIGILL,
        signal.SIGFPE,
        signal.SIGTRAP,
    ):
        process.assert_alive()


class BrokerHost:
    """A broker with a network link and a disk that can fail."""

    def __init__(self, soak, number):
        self.soak, self.id, self.address = soak, number, f"10.77.0.{number + 1}"
        self.link = f"soak{number}"
        self.holder = subprocess.Popen(
            ["unshare", "-n", "sh", "-c", "echo; exec sleep 1000000"], stdout=subprocess.PIPE
        )
        self.holder.stdout.readline()
        ip("link", "add", self.link, "type", "veth", "peer", "name", "eth0", "netns", self.holder.pid)
        ip("link", "set", self.link, "master", "soak", "up")
        for argv in (
            ["link", "set", "lo", "up"],
            ["addr", "add", f"{self.address}/24", "dev", "eth0"],
            ["link", "set", "eth0", "up"],
        ):
            kzlib.run(*self.inside("ip", *argv), check=0)
        self.disk = soak.mount(f"disk-{number}")
        self.data = self.disk.path / "kafka"
        self.backup = soak.dir / f"backup-{number}"
        self.boot = []
        self.properties = soak.dir / f"broker-{number}.properties"
        self.properties.write_text(
            f"broker.id={number}\nlisteners=PLAINTEXT://{self.address}:9092\nlog.dirs={self.data}\n"
            f"zookeeper.connect={ZOOKEEPER}\n"
            "offsets.topic.num.partitions=5\noffsets.topic.replication.factor=3\ngroup.initial.rebalance.delay.ms=0\n"
            "zookeeper.session.timeout.ms=4000\nreplica.lag.time.max.ms=4000\nmin.insync.replicas=2\n"
            "default.replication.factor=3\n"
            "controlled.shutdown.retry.backoff.ms=500\n"
            "kz.leader.election.wait.ms=40000\n"  # longer than any outage in which a disk loses records
        )
        self.process = None
        self.start()

    def inside(self, *argv):
        return ["nsenter", f"--net=/proc/{self.holder.pid}/ns/net", *map(str, argv)]

    def block(self, other):
        """Silently drops all packets from this host to `other`."""
        kzlib.run(
            *self.inside(
                "ip",
                "neigh",
                "replace",
                other.address,
                "lladdr",
                "02:00:00:00:00:01",
                "dev",
                "eth0",
                "nud",
                "permanent",
            ),
            check=0,
        )

    def unblock(self, other):
        kzlib.run(*self.inside("ip", "neigh", "del", other.address, "dev", "eth0"), check=0)

    def start(self):
        if self.process:
            assert_not_aborted(self.process)
            self.process.stop()
        self.process = kzlib.Process(
            [*self.boot, *self.inside(self.soak.kz, "kafka-server-start", self.properties)],
            self.soak.dir / f"broker-{self.id}.log",
        )

    def connect(self):
        return kafkawire.Connection(9092, self.address, timeout=10)

    def ask(self, api, version, **values):
        with contextlib.closing(self.connect()) as c:
            return c.ask(api, version, **values)

    def log(self, partition):
        """Returns the concatenated segments of a partition such as "t-0"."""
        while True:
            with contextlib.suppress(FileNotFoundError):  # a truncation has just deleted a segment
                return b"".join(f.read_bytes() for f in sorted((self.data / partition).glob("*.log")))

    def assert_healthy(self, lost=()):
        """Asserts that this broker reports a leader and a full ISR for every partition, except for the `lost` ones,
        which must be offline."""
        topics = self.ask("Metadata", 1, Topics=None)["Topics"]
        unhealthy = [
            f"{t['Name']}-{p['PartitionIndex']} has leader {p['LeaderId']} and ISR {p['IsrNodes']}"
            for t in topics
            for p in t["Partitions"]
            if (p["LeaderId"] < 0) != (f"{t['Name']}-{p['PartitionIndex']}" in lost)
            or len(p["IsrNodes"]) < len(p["ReplicaNodes"])
        ]
        assert topics and not unhealthy, f"broker {self.id}: {unhealthy[:5] or 'no metadata'}"

    def reboot(self):
        self.boot = ext4.after_reboot(self.soak.dir)

    def cut_power(self):
        self.crash(watchdog=False)
        with self.soak.ledger.destroying_data():
            self.disk.cut_power()
        self.reboot()
        self.soak.counts["disks that lost power"] += 1

    def stop(self):
        self.process.p.send_signal(signal.SIGTERM)
        self.process.p.send_signal(signal.SIGCONT)
        self.process.p.wait(120)

    def crash(self, watchdog):
        """Sends SIGKILL to the broker. `watchdog` selects whether its session watchdog survives."""
        if not watchdog and self.process.alive():
            with contextlib.suppress(
                IndexError, ProcessLookupError
            ):  # a broker that has just started has no watchdog yet
                os.kill(lossy_restart.watchdog(self), signal.SIGKILL)
        self.process.kill()
        self.process.p.wait()

    def back_up(self):
        """Takes a crash-consistent copy of the log directory."""
        self.process.p.send_signal(signal.SIGSTOP)
        shutil.rmtree(self.backup, ignore_errors=True)
        subprocess.run(["cp", "-a", self.data, self.backup], capture_output=True, check=False)
        self.process.p.send_signal(signal.SIGCONT)

    def ensure_running(self):
        """Restarts the broker if it has exited, which is expected after its only log directory fails."""
        if not self.process.alive():
            self.process.p.wait()
            self.start()


class Soak:
    def __init__(self, kz, rng, directory, stack):
        self.kz, self.rng, self.dir, self.stack = kz, rng, directory, stack
        self.counts = collections.Counter()
        self.ledger = None
        kzlib.run(
            "mount", "--make-rshared", "/", check=0
        )  # an unmount must reach the mount namespaces of rebooted brokers
        ip("link", "set", "lo", "up")
        ip("link", "add", "soak", "type", "bridge")
        ip("addr", "add", "10.77.0.254/24", "dev", "soak")
        ip("link", "set", "soak", "up")
        self.zookeeper_disk = self.mount("disk-zookeeper")
        self.zookeepers = [self.start_zookeeper(i) for i in range(3)]
        self.hosts = [BrokerHost(self, i) for i in range(3)]
        self.bootstrap = ",".join(f"{h.address}:9092" for h in self.hosts)

    def mount(self, name):
        return self.stack.enter_context(ext4.mounted(self.dir / name, DISK_MEGABYTES))

    def start_zookeeper(self, i):
        data, config = self.zookeeper_disk.path / str(i), self.dir / f"zoo-{i}.cfg"
        if not data.exists():
            data.mkdir()
            (data / "myid").write_text(str(i + 1))
            self.zookeeper_disk.sync()
        config.write_text(
            f"tickTime=500\ninitLimit=10\nsyncLimit=5\ndataDir={data}\nclientPort={2181 + i}\n"
            "admin.enableServer=false\n"
            + "".join(f"server.{j + 1}=127.0.0.1:{2888 + j}:{3888 + j}\n" for j in range(3))
        )
        return kzlib.Process([self.kz, "zk-server", "start-foreground", config], self.dir / f"zookeeper-{i}.log")

    def zookeeper_leader(self):
        def leads(i):
            with socket.create_connection(("127.0.0.1", 2181 + i), 5) as s:
                s.sendall(b"srvr")
                return "Mode: leader" in s.makefile().read()

        return wait_for("a ZooKeeper leader", lambda: [i for i in range(3) if leads(i)])[0]

    def create_topic(self, name, *options):
        wait_for(
            f"topic {name}",
            lambda: kzlib.run(
                self.kz, "topics", "--bootstrap-server", self.bootstrap, "--create", "--if-not-exists", "--topic", name,
                *options, check=0,
            ),
        )  # fmt: skip

    def settle(self, lost=()):
        """Waits until every broker has rejoined and reports a healthy cluster.

        A broker that started while its link was down exits a few seconds later, as Apache's does, possibly after the
        fault is over."""

        def settled():
            for zookeeper in self.zookeepers:
                assert_not_aborted(zookeeper)
            for h in self.hosts:
                h.ensure_running()
            for h in self.hosts:
                h.assert_healthy(lost)
            return True

        wait_for("the cluster to be healthy on every broker", settled)

    def shuffled(self):
        return self.rng.sample(self.hosts, len(self.hosts))

    # ---- Faults. Each method injects a fault, waits, and then repairs it.

    def pause(self, shortest, longest):
        time.sleep(self.rng.uniform(shortest, longest))  # the duration of the fault, not a wait for a condition

    def fault_kill(self, host):
        host.crash(watchdog=self.rng.random() < 0.7)
        self.pause(0, self.rng.choice([0, 3]))
        host.start()

    def fault_zookeeper(self, _):
        self.restart_zookeeper(self.kill_zookeeper_leader())

    def kill_zookeeper_leader(self):
        leader = self.zookeeper_leader()
        self.zookeepers[leader].kill()
        self.zookeepers[leader].p.wait()
        return leader

    def restart_zookeeper(self, i):
        self.pause(0, 2)
        self.zookeepers[i] = self.start_zookeeper(i)

    def fault_lost_tail(self, host):
        def truncate(victim):
            for partition in victim.data.glob("*-[0-9]"):
                for segment in sorted(partition.glob("*.log"))[-1:]:
                    os.truncate(segment, int(segment.stat().st_size * fraction))
            victim.reboot()

        fraction = self.rng.uniform(0.9, 1)
        self.lose_data(host, truncate)

    def fault_empty_disk(self, host):
        self.lose_data(host, lambda victim: shutil.rmtree(victim.data))

    def fault_old_disk(self, host):
        def restore(victim):
            shutil.rmtree(victim.data)
            if victim.backup.exists():
                shutil.move(victim.backup, victim.data)

        self.lose_data(host, restore)

    def lose_data(self, host, remove_data):
        """Restarts a broker (usually the controller) immediately with less data, possibly while the other brokers are
        frozen or ZooKeeper is electing a leader.

        The other replicas must have every record, so the cluster must be healthy before and after."""
        self.settle()
        if self.rng.random() < 0.7:
            host = self.hosts[
                wait_for("a controller", lambda: host.ask("Metadata", 1, Topics=[])["ControllerId"] + 1) - 1
            ]
        frozen = [h for h in self.hosts if h is not host] if self.rng.random() < 0.5 else []
        election = self.kill_zookeeper_leader() if self.rng.random() < 0.4 else None
        for h in frozen:
            h.process.p.send_signal(signal.SIGSTOP)
        host.crash(watchdog=self.rng.random() < 0.7)
        with self.ledger.destroying_data():
            remove_data(host)
        lost = [name for name in self.ledger.stored_only_on(host) if not (host.data / name).exists()]
        host.disk.sync()
        host.start()
        self.pause(0.1, 1)
        for h in frozen:
            h.process.p.send_signal(signal.SIGCONT)
        if election is not None:
            self.restart_zookeeper(election)
        if lost:
            self.settle(lost)
            self.accept_lost_logs()
        self.settle()
        self.rng.choice(self.hosts).back_up()

    def accept_lost_logs(self):
        wait_for(
            "the election for the lost logs",
            lambda: kzlib.run(
                self.kz, "leader-election", "--bootstrap-server", self.bootstrap, "--election-type", "unclean",
                "--lost-partitions", check=0,
            ),
        )  # fmt: skip
        self.counts["accepted losses of an only replica"] += 1

    def fault_stop(self, host):
        host.stop()
        self.pause(0, 2)
        host.start()

    def fault_freeze(self, host):
        host.process.p.send_signal(signal.SIGSTOP)
        self.pause(0.1, 9)
        host.process.p.send_signal(signal.SIGCONT)

    def fault_link(self, host):
        ip("link", "set", host.link, "down")
        self.pause(0.1, 9)
        ip("link", "set", host.link, "up")

    def fault_between(self, host):
        """Partitions two brokers from each other, in one or both directions. All other hosts can still reach both."""
        other = self.rng.choice([h for h in self.hosts if h is not host])
        blocked = [(host, other), (other, host)][: self.rng.choice([1, 2])]
        for a, b in blocked:
            a.block(b)
        self.pause(0.1, 9)
        for a, b in blocked:
            a.unblock(b)

    def fault_full_disk(self, host):
        self.fill_disks(self.rng.choice([[host], self.hosts]))

    def fault_full_disk_alone(self, host):
        """Fills the disk of the only running broker, which then stays online and rejects writes."""
        self.settle()
        others = [h for h in self.shuffled() if h is not host]
        for h in others:
            h.stop()
        with self.ledger.batch_sizes(
            self.rng.choice([SMALL, LARGE, LARGE])
        ):  # small batches overwrite what a failed write has left
            self.fill_disks([host])
        for h in others:
            h.start()

    def fill_disks(self, hosts):
        for h in hosts:
            h.disk.fill()
        self.counts["full disks"] += len(hosts)
        self.pause(2, 6)
        free_first = self.rng.random() < 0.75
        if free_first:
            for h in hosts:
                h.disk.free()
            self.pause(0, self.rng.choice([0, 0, 3]))  # a broker that stayed online may append after the failed write
        for h in hosts:  # restart them in case the log directory went offline
            self.take_down(h, self.rng.choice(["stop", "stop", "kill", "power cut"]))
            if not free_first:
                h.disk.free()
            h.start()

    def take_down(self, host, how):
        print(f"    broker {host.id}: {how}", flush=True)
        if how.startswith("stop"):
            host.stop()
        if how == "kill":
            host.crash(watchdog=self.rng.random() < 0.5)
        if how.endswith("power cut"):
            host.cut_power()

    def fault_power_cut(self, host):
        host.cut_power()
        self.pause(0, 3)
        host.start()

    def fault_all(self, _):
        for h in self.hosts:
            h.crash(watchdog=True)
        for h in self.hosts:
            h.start()

    def fault_outage(self, _):
        self.outage(["stop", "kill", "power cut", "power cut", "stop, then power cut"])

    def fault_blackout(self, _):
        self.outage(["power cut"])

    def fault_one_stays_off(self, host):
        """All machines are switched off after their kernels have written everything back, and only two return."""
        self.settle()
        for h in self.hosts:
            h.process.p.send_signal(signal.SIGSTOP)
        for h in self.hosts:
            h.crash(watchdog=False)
            h.reboot()
        others = [h for h in self.shuffled() if h is not host]
        for h in others:
            h.start()
            self.pause(0, 2)

        def served():
            for h in others:
                h.ensure_running()
            partitions = [p for t in others[0].ask("Metadata", 1, Topics=None)["Topics"] for p in t["Partitions"]]
            return partitions and all(
                p["LeaderId"] in [h.id for h in others] for p in partitions if p["ReplicaNodes"] != [host.id]
            )

        wait_for(f"leaders without broker {host.id}", served)
        self.counts["outages from which one broker did not return"] += 1
        host.start()

    def outage(self, ways):
        """Takes all brokers down, at once or one after the other, possibly with ZooKeeper. They return in another
        order."""
        for h in (
            self.shuffled()
        ):  # the kernels write back at different times, so the disks keep different parts of the logs
            if self.rng.random() < 0.5:
                h.disk.sync()
            self.pause(0, 1.5)
        at_once, with_zookeeper = self.rng.random() < 0.5, self.rng.random() < 0.4
        if at_once:
            for h in self.hosts:
                h.process.p.send_signal(signal.SIGSTOP)
        if at_once and with_zookeeper:
            self.cut_zookeeper_power()
        for h in self.shuffled():
            self.take_down(h, self.rng.choice(ways))
            self.pause(0, 0 if at_once else self.rng.choice([1, 7]))
        if with_zookeeper and not at_once:
            self.cut_zookeeper_power()
        self.counts["outages of all brokers"] += 1
        self.ledger.check_synced()
        for h in self.shuffled():
            print(f"    broker {h.id}: start", flush=True)
            h.start()
            self.pause(0, self.rng.choice([0, 2, 8]))
            if self.rng.random() < 0.15:  # it fails again during recovery or the election
                self.take_down(h, self.rng.choice(ways))
                h.start()

    def cut_zookeeper_power(self):
        print("    ZooKeeper: power cut", flush=True)
        for zookeeper in self.zookeepers:
            zookeeper.kill()
        for zookeeper in self.zookeepers:
            zookeeper.stop(signal.SIGKILL)
        self.zookeeper_disk.cut_power()
        self.zookeepers = [self.start_zookeeper(i) for i in range(3)]
        self.counts["power cuts of ZooKeeper"] += 1

    def save_disks(self):
        for process in *self.zookeepers, *(h.process for h in self.hosts):
            process.stop(signal.SIGKILL)
        for disk in self.zookeeper_disk, *(h.disk for h in self.hosts):
            disk.filler.unlink(missing_ok=True)
            kzlib.run("cp", "-a", disk.path, f"{disk.path}-saved")


class PipelinedWriter(Acknowledgments):
    """Writes to topic t with PipelinedProducer.java."""

    def __init__(self, soak):
        super().__init__("t", PARTITIONS)
        source = pathlib.Path(__file__).with_name("PipelinedProducer.java")
        arguments = soak.bootstrap, self.topic, str(PARTITIONS), str(round(WRITER_PAUSE * 1000))
        with open(soak.dir / "producer.log", "wb") as log:
            self.process = subprocess.Popen(
                kzlib.java_command(kzlib.KAFKA_RELEASE, source, *arguments),
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=log,
            )
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()
        self.wait_for_progress(0)

    def run(self):
        for line in self.process.stdout:
            if not re.fullmatch(rb"\d+ -?\d+ \d+\n", line):
                self.failures.append(line)
                continue
            partition, offset, value = line.split()
            if int(offset) < 0:
                self.acknowledged_without_offset[int(partition)].append(value)
            else:
                self.acknowledged[int(partition)].append((int(offset), value))
        if status := self.process.wait():
            self.failures.append(f"the producer exited with status {status}; see producer.log")

    def stop(self):
        self.process.stdin.close()
        self.thread.join(3 * kzlib.LIMIT)
        assert not self.thread.is_alive(), "the producer's last records were not acknowledged"


class OffsetCommitter:
    """A consumer that commits offsets. It records the offsets it reads and any committed offset that decreases."""

    def __init__(self, bootstrap):
        self.seen = {p: set() for p in range(PARTITIONS)}
        self.committed = {}
        self.wrong = []
        self.end = threading.Event()
        self.consumer = confluent_kafka.Consumer(
            {
                "bootstrap.servers": bootstrap,
                "group.id": "soak",
                "auto.offset.reset": "earliest",
                "enable.auto.commit": False,
                "session.timeout.ms": 6000,
                "reconnect.backoff.max.ms": 500,
                "log_level": 0,
            }
        )
        self.consumer.subscribe(["t"], on_assign=self.assigned)
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def assigned(self, consumer, partitions):
        for p in consumer.committed(partitions, 60):
            if p.offset < self.committed.get(p.partition, -1001):
                self.wrong.append(
                    f"partition {p.partition}: committed {self.committed[p.partition]}, read back {p.offset}"
                )

    def run(self):
        while not self.end.is_set():
            records = poll_records(self.consumer, 0.5)
            for r in records:
                self.seen[r.partition()].add(r.offset())
            if not records:
                continue
            try:
                for p in self.consumer.commit(asynchronous=False) or []:
                    if not p.error:
                        self.committed[p.partition] = p.offset
            except confluent_kafka.KafkaException:
                pass  # rebalance or coordinator unavailable; the records are redelivered
        self.consumer.close()

    def stop(self):
        self.end.set()
        self.thread.join(120)


class History:
    """The cluster state observed so far. Later observations must be consistent with it."""

    def __init__(self, soak, writer, group):
        self.soak, self.writer, self.group = soak, writer, group
        self.epochs = {}  # by broker and partition
        self.leaders = {}  # by partition and epoch
        self.offsets = {}
        self.logs = {
            p: (b"", 0, -1) for p in range(PARTITIONS)
        }  # prefix common to all replicas, its last epoch and offset
        self.checks = 0

    def check(self):
        self.check_epochs()
        self.check_offsets()
        for partition in range(PARTITIONS):
            self.check_log(partition)
        self.soak.ledger.check()
        self.checks += 1

    def check_epochs(self):
        for h in self.soak.hosts:
            for p in wait_for(
                f"metadata of broker {h.id}",
                lambda: h.ask("Metadata", 12, Topics=[dict(Name="t")], AllowAutoTopicCreation=False)["Topics"][0][
                    "Partitions"
                ],
            ):
                index, epoch, leader = p["PartitionIndex"], p["LeaderEpoch"], p["LeaderId"]
                assert epoch >= self.epochs.get((h.id, index), 0), (
                    f"broker {h.id}: {p} after epoch {self.epochs.get((h.id, index))}"
                )
                assert leader < 0 or self.leaders.setdefault((index, epoch), leader) == leader, (
                    f"broker {h.id}: {p} had another leader"
                )
                self.epochs[h.id, index] = epoch

    def check_offsets(self):
        def fetch():
            """Fetches only if all brokers agree on the coordinator, because a partitioned coordinator may not know that
            it was replaced."""
            (coordinator,) = {h.ask("FindCoordinator", 3, Key="soak")["NodeId"] for h in self.soak.hosts}
            response = self.soak.hosts[coordinator].ask(
                "OffsetFetch", 7, GroupId="soak", Topics=[dict(Name="t", PartitionIndexes=range(PARTITIONS))]
            )
            return response["ErrorCode"] == 0 and {
                p["PartitionIndex"]: p["CommittedOffset"] for p in response["Topics"][0]["Partitions"]
            }

        before = [*self.offsets.items(), *dict(self.group.committed).items()]
        self.offsets = wait_for("the group's offsets", fetch)
        for partition, offset in before:
            assert self.offsets[partition] >= offset, (
                f"partition {partition}: committed {offset}, read back {self.offsets[partition]}"
            )

    def check_log(self, partition):
        """Checks that all replicas agree up to the last acknowledged record."""
        if not self.writer.acknowledged[partition]:
            return
        last = self.writer.acknowledged[partition][-1][0]
        known, epoch, offset = self.logs[partition]
        for h in self.soak.hosts:
            assert h.log(f"t-{partition}").startswith(known), (
                f"partition {partition}: broker {h.id} changed data that all replicas had agreed on"
            )

        def agreed():
            first, *others = (h.log(f"t-{partition}") for h in self.soak.hosts)
            end, epochs, reached = len(known), [epoch], offset
            while reached < last:
                base, size, written_in, delta = struct.unpack_from(">qii7xi", first, end)
                end, reached = end + 12 + size, base + delta
                epochs.append(written_in)
            return (
                end <= len(first)
                and all(log.startswith(first[:end]) for log in others)
                and (first[:end], epochs, reached)
            )

        log, epochs, reached = wait_for(f"the replicas of partition {partition} to agree up to offset {last}", agreed)
        assert epochs == sorted(epochs), f"partition {partition}: leader epochs decrease within the log"
        self.logs[partition] = log, epochs[-1], reached


FAULTS = sorted(name.removeprefix("fault_") for name in dir(Soak) if name.startswith("fault_"))


def start_load(soak):
    soak.create_topic("t", "--partitions", PARTITIONS, "--replication-factor", 3, "--config", "flush.messages=1")
    soak.create_topic(
        "__consumer_offsets", "--partitions", 5, "--replication-factor", 3, "--config", "flush.messages=1",
        "--config", "cleanup.policy=compact",
    )  # fmt: skip
    soak.ledger = Ledger(soak.hosts, soak.create_topic, LEDGER_PAUSE)
    soak.settle()
    return History(soak, PipelinedWriter(soak), OffsetCommitter(soak.bootstrap))


def unexpected_loss_reports(logs):
    """Returns the lines of {broker id: log} that report a possible loss in topic t.

    After an election that compared the logs, a follower reports even an unacknowledged tail. Such reports are left out
    until that follower has rejoined the ISR."""
    lines = [(line, broker) for broker, log in logs.items() for line in log.splitlines()]
    rejoining, unexpected = collections.defaultdict(set), []
    for line, broker in sorted(lines, key=lambda entry: entry[0].partition("]")[0]):  # by time
        if found := re.search(r"Elected broker (\d+) as the leader of (t-\d+) after comparing the logs", line):
            rejoining[found[2]] = set(logs) - {int(found[1])}
        elif found := re.search(r"ISR of (t-\d+) updated to ([\d,]+)", line):
            rejoining[found[1]] -= set(map(int, found[2].split(",")))
        elif found := re.search(r"partition=(t-\d+),.*Possible data loss", line):
            if broker not in rejoining[found[1]]:
                unexpected.append(line)
    return unexpected


def check_at_end(soak, history):
    writer, group = history.writer, history.group
    soak.settle()
    soak.ledger.stop()
    writer.stop()
    writer.check(soak.bootstrap)
    wait_for(
        "the group to have read everything",
        lambda: all(group.seen[p] >= {o for o, _ in writer.acknowledged[p]} for p in range(PARTITIONS)),
    )
    group.stop()
    assert not group.wrong, group.wrong[:3]
    history.check()
    for name in *(f"t-{p}" for p in range(PARTITIONS)), *(p.name for p in soak.ledger.partitions):
        wait_for(
            f"equal logs of {name}", lambda: len({h.log(name) for h in soak.hosts if (h.data / name).exists()}) <= 1
        )
    reports = unexpected_loss_reports({h.id: h.process.output() for h in soak.hosts})
    assert not reports, f"a follower had to truncate committed records: {reports[0]}"


def inject_faults(soak, args):
    history = start_load(soak)
    faults = collections.Counter()

    def acknowledged():
        return history.writer.count() + soak.ledger.count()

    try:
        end = time.monotonic() + args.minutes * 60
        while time.monotonic() < end:
            name, host = soak.rng.choice(args.fault or FAULTS), soak.rng.choice(soak.hosts)
            print(f"{time.strftime('%T')} {name} {host.id}, {acknowledged()} acknowledged", flush=True)
            faults[name] += 1
            getattr(soak, f"fault_{name}")(host)
            for h in soak.hosts:
                h.ensure_running()
            if soak.rng.random() < 0.7:  # otherwise the next fault hits a cluster that is still recovering
                soak.settle()
                history.check()
            assert not history.writer.failures, history.writer.failures[:3]
        check_at_end(soak, history)
    finally:
        for counts in faults, soak.counts:
            print(", ".join(f"{n} {name}" for name, n in sorted(counts.items())))
        print(soak.ledger.summary())
        print(
            f"{faults.total()} faults, {acknowledged()} records acknowledged, {history.checks} checks, "
            f"leader epochs up to {max(history.epochs.values(), default=0)}",
            flush=True,
        )
    print("No record that a replica still had was lost, duplicated or out of order.")


def run(args):
    directory = pathlib.Path(tempfile.mkdtemp(prefix="kz-soak-"))
    print(f"seed {args.seed}, directory {directory}", flush=True)
    with contextlib.ExitStack() as stack:
        soak = Soak(args.kz, random.Random(args.seed), directory, stack)
        try:
            inject_faults(soak, args)
        finally:
            soak.save_disks()
    shutil.rmtree(directory, ignore_errors=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kz", type=pathlib.Path)
    parser.add_argument("--minutes", type=float, default=10)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    parser.add_argument("--fault", action="append", choices=FAULTS, help="inject only these faults")
    args = parser.parse_args()
    args.kz = args.kz.resolve()
    if os.environ.get("KZ_SOAK_INSIDE") == "1":
        return run(args)
    # However this process ends, the kernel then ends the namespaces with their processes, mounts and loop devices.
    # The shell is process 1, and reaps the watchdogs of killed brokers.
    sys.exit(
        subprocess.call(
            [
                "setpriv", "--pdeathsig", "KILL", "unshare", "--net", "--pid", "--fork", "--kill-child",
                "--mount-proc", "sh", "-c", '"$@"; exit $?', "sh", sys.executable, pathlib.Path(__file__).resolve(),
                *sys.argv[1:],
            ],
            env={**os.environ, "KZ_SOAK_INSIDE": "1"},
        )
    )  # fmt: skip


if __name__ == "__main__":
    main()
