#!/usr/bin/env python3
"""Soak test (`make soak`): injects random faults into three brokers while an idempotent acks=all producer and a consumer group run.

Faults: killed and paused processes, network partitions, full disks, lost data, and loss of the ZooKeeper leader.
Checks: every acknowledged record is stored exactly once and in order. Whenever the cluster has recovered, replicas agree below the high
watermark, and leader epochs and committed offsets have not decreased. At the end, all replica logs are identical.

Usage: kafka.py KZ [--minutes N] [--seed N]
Requires root for network namespaces. Faults are printed as they occur. A seed reproduces the sequence of faults, but not their timing."""
import argparse
import collections
import contextlib
import os
import pathlib
import random
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time

HERE = pathlib.Path(__file__).resolve()
sys.path.insert(0, str(HERE.parent.parent / "lib"))

import confluent_kafka  # noqa: E402

import kafkawire  # noqa: E402
import kzlib  # noqa: E402
import lossy_restart  # noqa: E402
from kafka_cluster import Writer  # noqa: E402

PARTITIONS = 6
DISK = "600M"
ZOOKEEPER = ",".join(f"10.77.0.254:{2181 + i}" for i in range(3))


def ip(*argv):
    kzlib.run("ip", *argv, check=0)


class Host:
    """A broker with a network link and a disk that can fail."""

    def __init__(self, soak, number):
        self.soak, self.id, self.address = soak, number, f"10.77.0.{number + 1}"
        self.link = f"soak{number}"
        self.holder = subprocess.Popen(["unshare", "-n", "sh", "-c", "echo; exec sleep 1000000"], stdout=subprocess.PIPE)
        self.holder.stdout.readline()
        ip("link", "add", self.link, "type", "veth", "peer", "name", "eth0", "netns", self.holder.pid)
        ip("link", "set", self.link, "master", "soak", "up")
        for argv in (["link", "set", "lo", "up"], ["addr", "add", f"{self.address}/24", "dev", "eth0"], ["link", "set", "eth0", "up"]):
            kzlib.run(*self.inside("ip", *argv), check=0)
        self.disk = soak.dir / f"disk-{number}"
        self.disk.mkdir()
        self.backup = soak.dir / f"backup-{number}"
        kzlib.run("mount", "-t", "tmpfs", "-o", f"size={DISK}", "none", self.disk, check=0)
        self.properties = soak.dir / f"broker-{number}.properties"
        self.properties.write_text(
            f"broker.id={number}\nlisteners=PLAINTEXT://{self.address}:9092\nlog.dirs={self.disk}/kafka\nzookeeper.connect={ZOOKEEPER}\n"
            "offsets.topic.num.partitions=5\noffsets.topic.replication.factor=3\ngroup.initial.rebalance.delay.ms=0\n"
            "zookeeper.session.timeout.ms=4000\nreplica.lag.time.max.ms=4000\nmin.insync.replicas=2\ndefault.replication.factor=3\n")
        self.process = None
        self.start()

    def inside(self, *argv):
        return ["nsenter", f"--net=/proc/{self.holder.pid}/ns/net", *map(str, argv)]

    def block(self, other):
        """Silently drops all packets from this host to `other`."""
        kzlib.run(*self.inside("ip", "neigh", "replace", other.address, "lladdr", "02:00:00:00:00:01", "dev", "eth0", "nud", "permanent"),
                  check=0)

    def unblock(self, other):
        kzlib.run(*self.inside("ip", "neigh", "del", other.address, "dev", "eth0"), check=0)

    def start(self):
        self.process = kzlib.Process(self.inside(self.soak.kz, "kafka-server-start", self.properties), self.soak.dir / f"broker-{self.id}.log")

    def ask(self, api, version, **values):
        with contextlib.closing(kafkawire.Connection(9092, self.address, timeout=10)) as c:
            return c.ask(api, version, **values)

    def log(self, partition):
        return b"".join(f.read_bytes() for f in sorted((self.disk / "kafka" / f"t-{partition}").glob("*.log")))

    def crash(self, watchdog):
        """Sends SIGKILL to the broker. `watchdog` selects whether its session watchdog survives."""
        if not watchdog:
            with contextlib.suppress(IndexError):  # a broker that has just started has no watchdog yet
                os.kill(lossy_restart.watchdog(self), signal.SIGKILL)
        self.process.kill()
        self.process.p.wait()

    def back_up(self):
        """Takes a crash-consistent copy of the log directory."""
        self.process.p.send_signal(signal.SIGSTOP)
        shutil.rmtree(self.backup, ignore_errors=True)
        subprocess.run(["cp", "-a", self.disk / "kafka", self.backup], capture_output=True, check=False)
        self.process.p.send_signal(signal.SIGCONT)

    def ensure_running(self):
        """Restarts the broker if it has exited, which is expected after its only log directory fails."""
        if not self.process.alive():
            self.process.p.wait()
            self.start()


class Soak:
    def __init__(self, kz, rng):
        self.kz, self.rng = kz, rng
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="kz-soak-"))
        ip("link", "set", "lo", "up")
        ip("link", "add", "soak", "type", "bridge")
        ip("addr", "add", "10.77.0.254/24", "dev", "soak")
        ip("link", "set", "soak", "up")
        self.zookeepers = [self.start_zookeeper(i) for i in range(3)]
        self.hosts = [Host(self, i) for i in range(3)]
        self.bootstrap = ",".join(f"{h.address}:9092" for h in self.hosts)

    def start_zookeeper(self, i):
        data, config = self.dir / f"zookeeper-{i}", self.dir / f"zoo-{i}.cfg"
        data.mkdir(exist_ok=True)
        (data / "myid").write_text(str(i + 1))
        config.write_text(f"tickTime=500\ninitLimit=10\nsyncLimit=5\ndataDir={data}\nclientPort={2181 + i}\nadmin.enableServer=false\n"
                          + "".join(f"server.{j + 1}=127.0.0.1:{2888 + j}:{3888 + j}\n" for j in range(3)))
        return kzlib.Process([self.kz, "zk-server", "start-foreground", config], self.dir / f"zookeeper-{i}.log")

    def zookeeper_leader(self):
        def leads(i):
            with socket.create_connection(("127.0.0.1", 2181 + i), 5) as s:
                s.sendall(b"srvr")
                return "Mode: leader" in s.makefile().read()

        return kzlib.wait_for("a ZooKeeper leader", lambda: [i for i in range(3) if leads(i)])[0]

    def topics(self, *args, server=None):
        return kzlib.run(self.kz, "topics", "--bootstrap-server", server or self.bootstrap, *args)

    def restart_and_check_health(self):
        """A broker that started while its link was down exits a few seconds later, as Apache's does, possibly after the fault is over."""
        for h in self.hosts:
            h.ensure_running()
        return self.healthy()

    def healthy(self, server=None):
        """Returns whether every partition has a leader and a full ISR."""
        lines = [line.split("\t") for line in self.topics("--describe", server=server).stdout.splitlines() if "Partition: " in line]
        fields = [dict(f.strip().partition(": ")[::2] for f in line if ": " in f) for line in lines]
        return len(fields) >= PARTITIONS and all(f["Leader"] not in ("none", "-1") and len(f["Isr"].split(",")) == 3 for f in fields)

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
            for segment in (victim.disk / "kafka").glob("*/*.log"):
                os.truncate(segment, int(segment.stat().st_size * self.rng.uniform(0.9, 1)))

        self.lose_data(host, truncate)

    def fault_empty_disk(self, host):
        self.lose_data(host, lambda victim: shutil.rmtree(victim.disk / "kafka"))

    def fault_old_disk(self, host):
        def restore(victim):
            shutil.rmtree(victim.disk / "kafka")
            if victim.backup.exists():
                shutil.move(victim.backup, victim.disk / "kafka")

        self.lose_data(host, restore)

    def lose_data(self, host, remove_data):
        """Restarts a broker (usually the controller) immediately with less data, possibly while the other brokers are frozen or ZooKeeper
        is electing a leader.

        Replication gives no guarantee if the broker is the last ISR member, so the cluster must be healthy before and after."""
        self.settle()
        if self.rng.random() < 0.7:
            host = self.hosts[kzlib.wait_for("a controller", lambda: host.ask("Metadata", 1, Topics=[])["ControllerId"] + 1) - 1]
        frozen = [h for h in self.hosts if h is not host] if self.rng.random() < 0.5 else []
        election = self.kill_zookeeper_leader() if self.rng.random() < 0.4 else None
        for h in frozen:
            h.process.p.send_signal(signal.SIGSTOP)
        host.crash(watchdog=self.rng.random() < 0.7)
        remove_data(host)
        host.start()
        self.pause(0.1, 1)
        for h in frozen:
            h.process.p.send_signal(signal.SIGCONT)
        if election is not None:
            self.restart_zookeeper(election)
        self.settle()
        self.rng.choice(self.hosts).back_up()

    def settle(self):
        """Waits until every broker has rejoined and reports a healthy cluster."""
        def settled():
            for h in self.hosts:
                h.ensure_running()
                h.ask("ApiVersions", 0)
            return all(self.healthy(f"{h.address}:9092") for h in self.hosts)

        kzlib.wait_for("the cluster to be healthy on every broker", settled, 90)

    def fault_stop(self, host):
        host.process.p.send_signal(signal.SIGTERM)
        host.process.p.wait(90)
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
        blocked = [(host, other), (other, host)][:self.rng.choice([1, 2])]
        for a, b in blocked:
            a.block(b)
        self.pause(0.1, 9)
        for a, b in blocked:
            a.unblock(b)

    def fault_disk(self, host):
        filler = host.disk / "filler"
        subprocess.run(["dd", "if=/dev/zero", f"of={filler}", "bs=1M"], capture_output=True, check=False)
        self.pause(0.5, 3)
        filler.unlink()
        if host.process.alive():  # restart it in case the log directory went offline
            host.process.p.terminate()
            host.process.p.wait(90)
        host.start()

    def fault_all(self, _):
        for h in self.hosts:
            h.process.kill()
            h.process.p.wait()
        for h in self.hosts:
            h.start()

    def close(self):
        for h in self.hosts:
            h.process.kill(signal.SIGKILL)
            h.holder.kill()
            subprocess.run(["umount", "-l", h.disk], check=False)
        for zookeeper in self.zookeepers:
            zookeeper.kill()


class Group:
    """A consumer that commits offsets. It records the offsets it reads and any committed offset that decreases."""

    def __init__(self, bootstrap):
        self.seen = {p: set() for p in range(PARTITIONS)}
        self.committed = {}
        self.wrong = []
        self.end = threading.Event()
        self.consumer = confluent_kafka.Consumer({
            "bootstrap.servers": bootstrap, "group.id": "soak", "auto.offset.reset": "earliest", "enable.auto.commit": False,
            "session.timeout.ms": 6000, "reconnect.backoff.max.ms": 500})
        self.consumer.subscribe(["t"], on_assign=self.assigned)
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def assigned(self, consumer, partitions):
        for p in consumer.committed(partitions, 60):
            if p.offset < self.committed.get(p.partition, -1001):
                self.wrong.append(f"partition {p.partition}: committed {self.committed[p.partition]}, read back {p.offset}")

    def run(self):
        while not self.end.is_set():
            records = self.consumer.consume(500, 0.5)
            for r in records:
                if not r.error():
                    self.seen[r.partition()].add(r.offset())
            if not any(not r.error() for r in records):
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
        self.logs = {p: (b"", 0, -1) for p in range(PARTITIONS)}  # prefix common to all replicas, its last epoch and offset
        self.checks = 0

    def check(self):
        self.check_epochs()
        self.check_offsets()
        for partition in range(PARTITIONS):
            self.check_log(partition)
        self.checks += 1

    def check_epochs(self):
        for h in self.soak.hosts:
            for p in kzlib.wait_for(f"metadata of broker {h.id}", lambda: h.ask(  # noqa: B023
                    "Metadata", 12, Topics=[dict(Name="t")], AllowAutoTopicCreation=False)["Topics"][0]["Partitions"]):
                index, epoch, leader = p["PartitionIndex"], p["LeaderEpoch"], p["LeaderId"]
                assert epoch >= self.epochs.get((h.id, index), 0), f"broker {h.id}: {p} after epoch {self.epochs.get((h.id, index))}"
                assert leader < 0 or self.leaders.setdefault((index, epoch), leader) == leader, f"broker {h.id}: {p} had another leader"
                self.epochs[h.id, index] = epoch

    def check_offsets(self):
        def fetch():
            """Fetches only if all brokers agree on the coordinator, because a partitioned coordinator may not know that it was replaced."""
            coordinator, = {h.ask("FindCoordinator", 3, Key="soak")["NodeId"] for h in self.soak.hosts}
            response = self.soak.hosts[coordinator].ask("OffsetFetch", 7, GroupId="soak", Topics=[dict(Name="t", PartitionIndexes=range(PARTITIONS))])
            return response["ErrorCode"] == 0 and {p["PartitionIndex"]: p["CommittedOffset"] for p in response["Topics"][0]["Partitions"]}

        before = [*self.offsets.items(), *dict(self.group.committed).items()]
        self.offsets = kzlib.wait_for("the group's offsets", fetch)
        for partition, offset in before:
            assert self.offsets[partition] >= offset, f"partition {partition}: committed {offset}, read back {self.offsets[partition]}"

    def check_log(self, partition):
        """Checks that all replicas agree up to the last acknowledged record."""
        if not self.writer.acknowledged[partition]:
            return
        last = self.writer.acknowledged[partition][-1][0]
        known, epoch, offset = self.logs[partition]
        for h in self.soak.hosts:
            assert h.log(partition).startswith(known), f"partition {partition}: broker {h.id} changed data that all replicas had agreed on"

        def agreed():
            first, *others = (h.log(partition) for h in self.soak.hosts)
            end, epochs, reached = len(known), [epoch], offset
            while reached < last:
                base, size, written_in, delta = struct.unpack_from(">qii7xi", first, end)
                end, reached = end + 12 + size, base + delta
                epochs.append(written_in)
            return end <= len(first) and all(log.startswith(first[:end]) for log in others) and (first[:end], epochs, reached)

        log, epochs, reached = kzlib.wait_for(f"the replicas of partition {partition} to agree up to offset {last}", agreed)
        assert epochs == sorted(epochs), f"partition {partition}: leader epochs decrease within the log"
        self.logs[partition] = log, epochs[-1], reached


def run(args):
    rng = random.Random(args.seed)
    soak = Soak(args.kz, rng)
    print(f"seed {args.seed}, directory {soak.dir}", flush=True)
    failed = True
    try:
        kzlib.wait_for("the topic", lambda: soak.topics("--create", "--if-not-exists", "--topic", "t", "--partitions", PARTITIONS,
                                                        "--replication-factor", 3).returncode == 0, 60)
        kzlib.wait_for("all replicas", soak.healthy, 60)
        writer, group = Writer(soak.bootstrap, "t", PARTITIONS, pause=0.01, **{"delivery.timeout.ms": 300000}), Group(soak.bootstrap)
        history = History(soak, writer, group)
        faults = {name[6:]: getattr(soak, name) for name in dir(soak) if name.startswith("fault_")}
        end = time.monotonic() + args.minutes * 60
        counts = collections.Counter()
        while time.monotonic() < end:
            name, host = rng.choice(sorted(faults)), rng.choice(soak.hosts)
            print(f"{time.strftime('%T')} {name} {host.id}, {writer.count()} acknowledged", flush=True)
            faults[name](host)
            counts[name] += 1
            for h in soak.hosts:
                h.ensure_running()
            if rng.random() < 0.7:  # otherwise the next fault hits a cluster that is still recovering
                kzlib.wait_for(f"the cluster to be healthy after {name}", soak.restart_and_check_health, 90)
                history.check()
            assert not writer.failures, writer.failures[:3]
        kzlib.wait_for("the cluster to be healthy", soak.restart_and_check_health, 90)
        writer.stop()
        writer.check(soak.bootstrap)
        kzlib.wait_for("the group to have read everything",
                       lambda: all(group.seen[p] >= {o for o, _ in writer.acknowledged[p]} for p in range(PARTITIONS)), 120)
        group.stop()
        assert not group.wrong, group.wrong[:3]
        history.check()
        kzlib.wait_for("equal logs", lambda: all(len({h.log(p) for h in soak.hosts}) == 1 for p in range(PARTITIONS)))
        print(f"{history.checks} checks of replicas, committed offsets and leader epochs (up to {max(history.epochs.values())}): no regressions")
        assert not list(soak.dir.glob("disk-*/kafka/*/set-aside-*")), "a follower had to truncate committed records"
        print(", ".join(f"{n} {name}" for name, n in sorted(counts.items())))
        print(f"{counts.total()} faults, {writer.count()} records acknowledged: none lost, duplicated or out of order")
        failed = False
    finally:
        soak.close()
        if not failed:
            shutil.rmtree(soak.dir, ignore_errors=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("kz", type=pathlib.Path)
    parser.add_argument("--minutes", type=float, default=10)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    args = parser.parse_args()
    args.kz = args.kz.resolve()
    if os.environ.get("KZ_SOAK_INSIDE") != "1":
        os.environ["KZ_SOAK_INSIDE"] = "1"
        os.execvp("unshare", ["unshare", "-n", "-m", "--propagation", "private", sys.executable, str(HERE), str(args.kz), "--minutes",
                              str(args.minutes), "--seed", str(args.seed)])
    run(args)


if __name__ == "__main__":
    main()
