"""Observes a cluster that `kz deploy` has installed on ssh_hosts, without relying on what `kz deploy` reports."""

import contextlib
import dataclasses
import hashlib
import json
import re
import time

import kzlib
from kzlib.kafka import kafkawire

HOSTS = ("kafka1", "kafka2", "kafka3")
INSTALL_DIR = "/opt/kz/kafka"
ROLES = ("zookeeper", "broker")
COMMANDS = {"zookeeper": "kz zookeeper-server-start ", "broker": "kz kafka-server-start "}

# Source: catalog/systemd.catalog.in @ v252.
UNIT_EVENTS = {
    "7d4958e842da4a758f6c1cdc7b36dcc5": "starting",
    "39f53479d3a045ac8e11786248231fbf": "started",
    "de5b426a63be47a7b6ac3eaac82e2f6f": "stopping",
    "9d1aaa27d60140bd96365438aad20286": "stopped",
}


@dataclasses.dataclass(frozen=True, order=True)
class Event:
    time_us: int
    host: str
    role: str
    what: str


def sha256(path):
    return hashlib.sha256(path.read_bytes()).hexdigest()


def unit_name(host, role):
    return f"kz-kafka-{host}-{role}.service"


class Deployment:
    """`load` is a verified_load.DeploymentLoad once the test has started one. Logs and events are those since the time
    `mark`."""

    def __init__(self, hosts, login="root"):
        self.hosts = hosts
        self.operator = hosts.operator(login)
        self.deploy, self.set = self.operator.deploy, self.operator.set
        self.load = None
        self.mark = time.time()
        self.tool_options = ["--bootstrap-server", ",".join(f"{name}:9092" for name in HOSTS)]

    def running_hosts(self):
        return [host for host in self.hosts if host.process.alive()]

    def tool(self, *argv, **options):
        """Runs one of kz's Kafka tools on the operator's machine, and returns its output."""
        return self.operator.run("kz", *argv, *self.tool_options, **options).stdout

    def pids(self):
        """Returns {(host, role): pid} for the running servers."""
        found = {}
        for host in self.running_hosts():
            for line in host.run("ps", "--ppid", "1", "-ww", "-o", "pid=,args=").stdout.splitlines():
                found |= {(host.name, role): int(line.split()[0]) for role in ROLES if COMMANDS[role] in line}
        return found

    def restarted_since(self, pids):
        """Returns the servers that have another process than in an earlier result of pids(). Fails if one of them is
        stopped."""
        now = self.pids()
        assert now.keys() >= pids.keys(), f"stopped: {pids.keys() - now.keys()}"
        return {server for server in pids if now[server] != pids[server]}

    def binaries(self):
        """Returns the checksums of the binaries that the servers are running."""
        servers = self.pids().items()
        return {
            self.hosts[host].run("openssl", "sha256", "-r", f"/proc/{pid}/exe").stdout.split()[0]
            for (host, _), pid in servers
        }

    def files(self):
        """Returns the inode and the change time of each installed file. The lock file names its last owner, so it is
        left out."""
        find = [
            "find", "/opt", "/etc/systemd", "/etc/passwd", "!", "-type", "d", "!", "-name", "lock", "!",
            "-path", "*/logs/*",
        ]  # fmt: skip
        return {
            (host.name, line)
            for host in self.running_hosts()
            for line in host.run(*find, "-printf", r"%p %i %C@\n").stdout.splitlines()
        }

    def setting(self, key, brokers=(1, 2, 3)):
        """Returns the value that each running broker uses."""
        configs = (self.tool("configs", "--describe", "--all", "--broker", broker, quiet=True) for broker in brokers)
        return [re.search(rf"^ *{re.escape(key)}=(\S*)", text, re.M)[1] for text in configs]

    def replica_brokers(self):
        """Returns the ids of the brokers that have replicas."""
        lists = re.findall(r"Replicas: ([\d,]+)", self.tool("topics", "--describe", quiet=True))
        return {int(broker) for text in lists for broker in text.split(",")}

    def await_full_isrs(self):
        kzlib.wait_for(
            "all replicas to be in sync",
            lambda: not self.tool("topics", "--describe", "--under-replicated-partitions", quiet=True),
        )

    def assert_recovered(self, after_kill=False):
        """Asserts that all replicas are in sync right now, and that the preferred replicas lead. After a killed run,
        only the controller's periodic rebalance restores those leaders."""
        partitions = re.findall(
            r"Leader: (\S+)\s+Replicas: ([\d,]+)\s+Isr: ([\d,]*)", self.tool("topics", "--describe", quiet=True)
        )
        assert partitions
        for leader, replicas, isr in partitions:
            assert sorted(isr.split(",")) == sorted(replicas.split(","))
            assert leader in (isr.split(",") if after_kill else replicas.split(",")[:1]), replicas

    def controller(self):
        """Returns the host of the controller. Broker N runs on kafkaN."""
        znode = self.operator.run("kz", "zk-cli", "-server", "kafka1:2181", "get", "/controller", quiet=True).stdout
        return "kafka" + re.search(r'"brokerid":(\d+)', znode)[1]

    def zookeeper_leader(self):
        return next(host for host, mode in self.zookeeper_modes().items() if mode == "leader")

    def move_controller(self, host):
        def elected():
            if self.controller() == host:
                return True
            self.operator.run("kz", "zk-cli", "-server", "kafka1:2181", "delete", "/controller", quiet=True)
            self.tool("cluster", "cluster-id", quiet=True)

        kzlib.wait_for(f"the controller to be on {host}", elected)

    def leaders(self, host):
        """Returns the brokers that lead a partition according to this host's broker. -1 stands for none."""
        connection = kafkawire.Connection(9092, host=self.hosts[host].address)
        with self.hosts.lab.network(), contextlib.closing(connection):
            topics = connection.ask("Metadata", 1, Topics=None)["Topics"]
        return {partition["LeaderId"] for topic in topics for partition in topic["Partitions"]}

    def zookeeper_modes(self):
        """Returns {host: mode} for the ZooKeeper servers that are serving."""
        responses = {
            host: self.hosts[host].sh(f"echo srvr | nc {host} 2181")
            for host, role in self.pids()
            if role == "zookeeper"
        }
        return {host: match[1] for host, text in responses.items() if (match := re.search(r"Mode: (\w+)", text))}

    def events(self):
        """Returns when systemd started and stopped the servers, in order. All hosts share the machine's clock."""
        events = []
        for host in self.running_hosts():
            for entry in map(
                json.loads, host.journal("--output=json", f"--since=@{self.mark:.6f}", "_PID=1").splitlines()
            ):
                role = next((role for role in ROLES if entry.get("UNIT") == unit_name(host.name, role)), None)
                if role and entry.get("MESSAGE_ID") in UNIT_EVENTS:
                    time_us = int(entry.get("_SOURCE_REALTIME_TIMESTAMP", entry["__REALTIME_TIMESTAMP"]))
                    events.append(Event(time_us, host.name, role, UNIT_EVENTS[entry["MESSAGE_ID"]]))
        return sorted(events)

    def rolling_restarts(self):
        """Returns the (host, role) of each restart, in order. Fails if two servers were down at the same time."""
        down, restarts = None, []
        for event in (events := self.events()):
            server = (event.host, event.role)
            if event.what == "stopping":
                assert down in (None, server), f"{server} was stopped while {down} was down: {events}"
                down = server
                restarts.append(server)
            elif event.what == "started" and server == down:
                down = None
        assert down is None, f"{down} was left stopped"
        return restarts

    def print_logs(self):
        """pytest shows them if the test fails."""
        for host in self.running_hosts():
            log = host.run(
                "journalctl", "--output=cat", "--unit=kz-*", "--lines=40", f"--since=@{self.mark:.6f}", check=None
            ).stdout
            print(f"==== {host.name}\n{log}")
