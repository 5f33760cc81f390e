"""A cluster of `kz deploy` whose hosts are all on this machine."""

import json
import re

import kzlib
from kzlib.deploy import on_any_disk
from kzlib.kafka.cluster import wait_for_same_metadata

RECORDS = [f"record {number}" for number in range(30)]
PORT = r"(?m)^([a-z-]*port) = \d+"
PATIENT_PRODUCER = (
    "--request-timeout-ms",
    60000,
    "--message-send-max-retries",
    1000,
)  # the defaults give up after a few seconds


class PseudoCluster:
    def __init__(self, kz, directory, count, *options):
        """count: the number of hosts, or None to use the cluster.toml that is in the directory."""
        self.kz, self.dir = kz, directory
        self.file = directory / "cluster.toml"
        if count is None:
            return
        # With an offset, every port is written out and can be replaced by a free one.
        self.deploy("init", "--local", count, "--port-offset", 1, "--data-dir", directory / "hosts", *options)
        self.file.write_text(with_free_ports(self.file.read_text()))

    def argv(self, verb, *args):
        return [self.kz, "deploy", verb, "-f", str(self.file), *map(str, on_any_disk(verb, *args)[1:])]

    def deploy(self, *args, check=0):
        return kzlib.run(*self.argv(*args), check=check, timeout=3 * kzlib.LIMIT)

    @property
    def bootstrap(self):
        return "localhost:" + re.search(r"(?m)^port = (\d+)", self.file.read_text())[1]

    def tool(self, name, *args, **options):
        return kzlib.run(self.kz, name, "-b", self.bootstrap, *args, check=0, **options).stdout

    def create_topic(self, name, *args):
        self.tool("topics", "--create", "--topic", name, *args)
        wait_for_same_metadata([int(port) for port in re.findall(r"(?m)^port = (\d+)", self.file.read_text())])

    def replicas(self, topic):
        """Returns the brokers of the topic's first partition."""
        return json.loads(self.tool("topics", "--describe", "--topic", topic, "-o", "json"))[0]["replicas"]

    def set(self, table, key, value):
        text = re.sub(rf'(?m)^"{re.escape(key)}" = .*\n', "", self.file.read_text())
        self.file.write_text(text.replace(f"[{table}]\n", f'[{table}]\n"{key}" = {json.dumps(value)}\n'))

    def add_host(self, number, zookeeper=True):
        table = re.search(r"(?ms)^\[hosts\.node1\]$.*?(?=^\[|\Z)", self.file.read_text())[0]
        table = table.replace("node1", f"node{number}").replace("-id = 1", f"-id = {number}")
        if not zookeeper:
            table = re.sub(r"(?m)^(zookeeper|quorum|election)-.*\n", "", table)
        self.file.write_text(self.file.read_text() + "\n" + with_free_ports(table))

    def status(self, check=0):
        return json.loads(self.deploy("status", "-o", "json", check=check).stdout)

    def pids(self, check=0):
        return {(server["host"], server["role"]): server["pid"] for server in self.status(check)["servers"]}

    def restarted_since(self, pids, check=0):
        return {server for server, pid in self.pids(check).items() if pid != pids.get(server)}

    def setting(self, key):
        """Returns the values that the three first brokers use."""
        described = (self.tool("configs", "--describe", "--all", "--broker", broker) for broker in (1, 2, 3))
        return {re.search(rf"  {re.escape(key)}=(\S*)", text)[1] for text in described}

    def installed_files(self):
        paths = (path for path in self.dir.glob("hosts/*/kz/**/*") if "logs" not in path.parts and path.name != "lock")
        return {(path, path.lstat().st_ino, path.lstat().st_mtime_ns) for path in paths}

    def assert_records(self):
        assert sorted(
            self.tool(
                "console-consumer", "--topic", "t", "--from-beginning", "--max-messages", len(RECORDS)
            ).splitlines()
        ) == sorted(RECORDS)

    def assert_stopped(self, pids, host=""):
        """Asserts that the servers of a host, or of all hosts, have exited. A step or a session watchdog may exit
        slightly later."""
        directory = str(self.dir / "hosts" / host)
        assert not set(kzlib.processes(directory)) & set(pids.values())
        kzlib.wait_for(f"all processes of {directory} to exit", lambda: not kzlib.processes(directory))

    def close(self):
        try:
            self.deploy("stop", "--yes", "--kill", check=None)
        finally:
            kzlib.kill_processes(str(self.dir / "hosts"))


def with_free_ports(text):
    return re.sub(PORT, lambda match: f"{match[1]} = {kzlib.free_port()}", text)
