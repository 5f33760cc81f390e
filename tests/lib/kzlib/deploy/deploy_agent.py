"""A client for the line protocol of `kz deploy agent`, and a shell script that stands in for a server."""

import hashlib
import json
import os
import signal
import subprocess

import kzlib

# The configuration file is a shell script too. While the files `hold-start` and `hold-stop` exist, the server takes its
# time.
FAKE_SERVER = b"""#!/bin/sh
[ "$1" = deploy ] && exit 0
hold() { while [ -e "$1" ]; do sleep 0.05; done; }
trap 'echo stopping; hold hold-stop; exit 143' TERM
. "$2"
hold hold-start
echo '[KafkaServer id=1] started (kafka.server.KafkaServer)'
while :; do sleep 1 & wait; done
"""


def sha256(content):
    return hashlib.sha256(content).hexdigest()


class Agent:
    def __init__(self, kz, env=None, launcher=()):
        self.process = subprocess.Popen(
            [*launcher, kz, "deploy", "agent"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env={**os.environ, **(env or {})},
        )

    def exchange(self, line, payload=b""):
        self.write(line, payload)
        return self.receive()

    def write(self, line, payload=b""):
        self.process.stdin.write(line + b"\n" + payload)
        self.process.stdin.flush()

    def receive(self):
        while (response := self.process.stdout.readline()) == b"\n":
            pass
        return json.loads(response.decode(errors="surrogateescape"))

    def send(self, op, payload=b"", **body):
        return self.exchange(json.dumps({"op": op, "body": body}).encode(), payload)

    def call(self, op, **body):
        response = self.send(op, **body)
        assert "body" in response, response
        return response["body"]

    def fails(self, op, **body):
        response = self.send(op, **body)
        assert "failure" in response, response
        return response["failure"]

    def kill(self):
        """Returns when the agent has exited, and so has released its lock."""
        self.process.kill()
        self.process.wait(kzlib.LIMIT)

    def close(self):
        self.process.stdin.close()
        status = self.process.wait(kzlib.LIMIT)
        self.process.stdout.close()
        return status


class AgentHost:
    """One host with both roles. `agent` holds the lock."""

    def __init__(self, kz, directory):
        self.kz, self.dir = kz, directory
        self.install = directory / "install"
        self.broker = self.install / "broker"
        self.port = kzlib.free_port(5)
        self.spec = {
            "name": "node1",
            "address": "127.0.0.1",
            "ssh": {"destination": "", "options": [], "sudo": None},
            "install_dir": str(self.install),
            "user": "",
            "service": "kNone",
            "zookeeper": {
                "id": 1,
                "observer": False,
                "client_port": self.port,
                "quorum_port": self.port + 1,
                "election_port": self.port + 2,
                "data_dir": str(directory / "zookeeper"),
                "settings": {},
            },
            "broker": {
                "id": 1,
                "port": self.port + 3,
                "internal_port": self.port + 4,
                "rack": "",
                "log_dirs": [str(directory / "kafka")],
                "settings": {},
            },
        }
        self.agents = []
        self.agent = None

    def cluster(self, spec=None):
        return {
            "name": "test",
            "cluster_id": "",
            "binaries": {},
            "secure": False,
            "certificate_days": 365,
            "zookeeper_chroot": "",
            "hosts": [spec or self.spec],
            "deploy_id": "",
            "ca_fingerprints": [],
        }

    def install_broker(self, config, user, directory="/"):
        """Selects a release with this server.properties, which names the inter-broker listener, without starting it."""
        self.spec["broker"]["settings"]["security.inter.broker.protocol"] = "any"
        self.connect().call("prepare", members=["node1"], roles=["kBroker"])
        self.upload(FAKE_SERVER)
        self.agent.call("stage", release={**self.release("a", config), "user": user, "directory": str(directory)})
        self.step("kSelect", "a")

    def connect(self, lock=True, env=None, launcher=()):
        agent = Agent(self.kz, env, launcher)
        self.agents.append(agent)
        agent.call("open", cluster=self.cluster(), host="node1")
        if lock:
            agent.call("lock", owner="ana@laptop")
            self.agent = agent
        return agent

    def upload(self, content):
        self.agent.call("upload-binary", sha256=sha256(content), size_bytes=len(content), payload=content)

    def release(self, name, config="", revision=1, role="kBroker", binary=FAKE_SERVER):
        return {
            "id": name,
            "role": role,
            "revision": revision,
            "targets_id": "",
            "binary_sha256": sha256(binary),
            "version": "1",
            "files": {"server.properties" if role == "kBroker" else "zoo.cfg": f"{config}\n"},
            "user": "",
            "directory": str(self.dir),
            "unit": "",
        }

    def stage(self, *arguments, **options):
        return self.agent.call("stage", release=self.release(*arguments, **options))["changed"]

    @staticmethod
    def step_request(action, release_id="", history="kAdvance", kill=False, role="kBroker", stall_timeout_ms=0):
        return {
            "role": role,
            "action": action,
            "release_id": release_id,
            "history": history,
            "kill": kill,
            "stall_timeout_ms": stall_timeout_ms,
        }

    def begin(self, *arguments, **options):
        self.agent.call("begin-step", **self.step_request(*arguments, **options))

    def status(self, role="kBroker"):
        return self.agent.call("await-step", role=role, wait_ms=100)

    def finish(self, role="kBroker"):
        return kzlib.wait_for("the step to end", lambda: not (status := self.status(role))["running"] and status)

    def step(self, *arguments, role="kBroker", **options):
        self.begin(*arguments, role=role, **options)
        status = self.finish(role)
        assert status["error"] == "", status

    def await_progress(self, text):
        kzlib.wait_for(f"the progress {text!r}", lambda: text in self.status()["progress"])

    @staticmethod
    def uninstall_request(role, delete_data=True, leaves_cluster=False):
        return {"role": role, "delete_data": delete_data, "leaves_cluster": leaves_cluster}

    def facts(self, role="broker"):
        return self.agent.call("facts", resolve_names=False)[role]

    def releases(self):
        """Returns the ids of the current, the previous and the running release."""
        facts = self.facts()
        return tuple(facts[key] and facts[key]["id"] for key in ("current", "previous", "started"))

    def close(self):
        for agent in self.agents:
            agent.close()
        for record in [*self.install.glob("*/step.json"), *self.install.glob("*/daemon.json")]:
            pid = json.loads(record.read_text())["process"]["pid"]
            if pid in kzlib.processes(str(self.install)):
                os.kill(pid, signal.SIGKILL)
