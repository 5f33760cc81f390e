"""Runs Docker or podman in a Lab, with a Docker API socket for Compose, the Docker client and Testcontainers."""

import http.client
import json
import shutil
import socket
import threading

import kzlib
from kzlib.system import lab

# The lab has no cgroup controllers and no systemd, and may not be allowed to raise resource limits.
CONTAINERS_CONF = """
[containers]
cgroups = "disabled"
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
pids_limit = 0
log_driver = "k8s-file"

[engine]
runtime = "crun"
cgroup_manager = "cgroupfs"
events_logger = "file"

[network]
network_backend = "netavark"
network_config_dir = "{dir}/networks"
"""

STORAGE_CONF = """
[storage]
driver = "overlay"
graphroot = "{dir}/storage"
runroot = "/run/containers/storage"
"""


class UnixConnection(http.client.HTTPConnection):
    def __init__(self, path):
        super().__init__("localhost")
        self.path = str(path)

    def connect(self):
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(kzlib.LIMIT)
        self.sock.connect(self.path)


class Engine(lab.Lab):
    """A lab with a container engine that has no images. Published ports are in the lab's network."""

    name: str  # of the engine's client
    compose: str  # the program
    separator: str  # between the parts of the container names that it generates

    def __init__(self):
        super().__init__()
        self.socket = self.dir / "engine.sock"
        self.env = {"DOCKER_HOST": f"unix://{self.socket}"}

    def serve(self, *argv):
        self.service = self.start(*argv, log=self.dir / "engine.log", env=self.env)
        kzlib.wait_for("the engine's socket", lambda: self.service.assert_alive() or self.api("GET", "/version"))

    def run(self, *argv, env=None, **options):
        return super().run(*argv, env=self.env | (env or {}), **options)

    def docker(self, *argv, check=0, **options):
        """Runs Docker's client if it is installed, and otherwise podman, which has the same commands."""
        return self.run(shutil.which("docker") or "podman", *argv, check=check, **options)

    def api(self, method, path, body=None):
        """Calls the Docker API, which is much cheaper than a client process. Returns the decoded response, or None if
        it is empty."""
        connection = UnixConnection(self.socket)
        try:
            connection.request(
                method,
                "/v1.41" + path if not path.startswith("/libpod") else "/v4.0.0" + path,
                None if body is None else json.dumps(body),
                {"Content-Type": "application/json"},
            )
            response = connection.getresponse()
            text = response.read()
        finally:
            connection.close()
        assert response.status < 400, f"{method} {path}: {text}"
        return json.loads(text) if text else None

    def build_images(self, kz):
        self.run(
            kzlib.REPO / "scripts/image.sh",
            kz,
            self.dir / "context",
            env={"ENGINE": self.name},
            check=0,
            timeout=5 * kzlib.LIMIT,
        )

    def containers(self):
        """Returns the names of all containers, running or not."""
        return [container["Names"][0].lstrip("/") for container in self.api("GET", "/containers/json?all=true")]

    def state(self, name):
        return self.api("GET", f"/containers/{name}/json")["State"]

    def logs(self, name):
        result = self.docker("logs", name)
        return result.stdout + result.stderr

    def is_healthy(self, name):
        """Runs the container's health check once."""
        state = self.state(name)
        if state["Status"] == "exited":
            raise kzlib.ProcessExited(f"{name} exited with status {state['ExitCode']}")
        return self.check_health(name)

    def wait_until_healthy(self, *names):
        for name in names:
            kzlib.wait_for(f"{name} to be healthy", lambda: self.is_healthy(name))

    def remove_containers_and_volumes(self):
        for name in self.containers():
            if self.state(name)["Running"]:
                self.api("POST", f"/containers/{name}/kill")
            self.api("DELETE", f"/containers/{name}?force=true")
        self.api("POST", "/volumes/prune")
        self.api("POST", "/networks/prune")


class Docker(Engine):
    """Docker's engine, with Compose v2."""

    name, separator = "docker", "-"

    def __init__(self):
        assert shutil.which("dockerd"), "dockerd is missing; run scripts/packages.sh containers"
        kzlib.run(kzlib.REPO / "tests/tools/compose.sh", check=0, timeout=10 * kzlib.LIMIT)
        self.compose = kzlib.peers() / "compose/bin/docker-compose"
        super().__init__()
        self.make_system_private()
        # The lab may not be allowed to raise resource limits or to lower the OOM score.
        self.serve(
            "dockerd", "--host", self.env["DOCKER_HOST"], "--exec-opt=native.cgroupdriver=cgroupfs",
            "--oom-score-adjust=0", "--default-ulimit=nofile=4096:4096",
        )  # fmt: skip

    def check_health(self, name):
        """Runs the check instead of waiting for Docker's next run."""
        kind, *command = self.api("GET", f"/containers/{name}/json")["Config"]["Healthcheck"]["Test"]
        shell = ["sh", "-c"] if kind == "CMD-SHELL" else []
        return self.docker("exec", name, *shell, *command, check=None).returncode == 0


class Podman(Engine):
    """podman's Docker API, with docker-compose 1."""

    name, compose, separator = "podman", "docker-compose", "_"

    def __init__(self):
        kzlib.require("podman")
        super().__init__()
        self.env["DISABLE_HC_SYSTEMD"] = "true"
        for variable, text in (("CONTAINERS_CONF", CONTAINERS_CONF), ("CONTAINERS_STORAGE_CONF", STORAGE_CONF)):
            (self.dir / variable).write_text(text.format(dir=self.dir))
            self.env[variable] = str(self.dir / variable)
        # With this setting, which is per network, podman 4.3 drops a container's connections to its own published
        # ports.
        self.run("sysctl", "--ignore", "--write", "net.bridge.bridge-nf-call-iptables=0", check=0)
        # netavark 1.4 lets the bridge's MAC address change when a container joins. Without an announcement, the
        # containers that are already running lose their gateway and name server until their ARP entry expires.
        self.run("sysctl", "--write", "net.ipv4.conf.all.arp_notify=1", check=0)
        self.serve("podman", "system", "service", "--time", 0, self.env["DOCKER_HOST"])

    def check_health(self, name):
        """podman leaves the periodic runs to systemd, which the lab does not have."""
        self.api("GET", f"/libpod/containers/{name}/healthcheck")
        return self.state(name)["Health"]["Log"][-1]["ExitCode"] == 0


class Compose:
    """A Compose project. `files` are its compose files, and `env` has the variables that they refer to."""

    def __init__(self, engine, *files, env=None):
        self.engine = engine
        self.files = files
        self.env = env

    def run(self, *argv, check=0):
        return self.engine.run(
            self.engine.compose,
            "--project-name",
            "test",
            *(f"--file={file}" for file in self.files),
            *argv,
            env=self.env,
            check=check,
        )

    def name(self, service):
        """Returns the name of the service's container."""
        return self.engine.separator.join(["test", service, "1"])

    def up(self, *services, healthy_first=()):
        """Starts the services, by default all of them. `healthy_first` are those that others wait for with
        `service_healthy`."""
        checks = threading.Thread(target=self.wait_until_healthy, args=healthy_first)
        checks.start()
        self.run("up", "--detach", *services)
        checks.join()
        return self

    def wait_until_healthy(self, *services):
        self.engine.wait_until_healthy(*map(self.name, services))

    def exec(self, service, script, **options):
        """Runs a bash script in the service's container."""
        return self.engine.docker("exec", "--interactive", self.name(service), "bash", "-ec", script, **options)

    def logs(self, service):
        return self.engine.logs(self.name(service))
