"""A throwaway cluster, run by `kz dev`."""

from __future__ import annotations

import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import time
import urllib.parse
from collections.abc import Mapping
from typing import Any

BINARY: pathlib.Path = pathlib.Path(__file__).parent / "bin" / "kz"
"""The path of the kz binary."""

_HOST = "127.0.0.1"
_LOG_LINES_SHOWN = 50
_WAIT_MS_MAX = 600_000  # the API's limit
# Lets the API report its own timeout, which says what it was waiting for.
_RESPONSE_GRACE_SECONDS = 5
# Runs its arguments, and kills their process group when standard input closes. The kernel closes it however Python
# ends.
_SUPERVISOR = 'exec 3<&0; { read -r _ <&3; kill -s KILL 0; } & exec "$@" < /dev/null 3<&-'


class ClusterError(RuntimeError):
    """A cluster did not start, or a command failed. The message ends with the last lines of the servers' log."""


class Cluster:
    """ZooKeeper servers and Kafka brokers on free ports of 127.0.0.1, with their data in a temporary directory.

    The constructor returns when the brokers are ready. Call `close`, or use the cluster as a context manager. The
    servers also end if this process is killed. A method that fails or exceeds the timeout raises ClusterError.

    A `server` is a broker's id, "controller", "leader:TOPIC-PARTITION", "zookeeper:ID", "zookeeper:leader" or
    "zookeeper:follower". Roles move, so `stop`, `kill`, `pause` and `isolate` return the fixed name of the server that
    they selected, such as "1" or "zookeeper:2".

    Args:
        brokers: The number of brokers. Their ids start at 0. Topics have up to three replicas by default.
        config: Broker settings, as in server.properties.
        timeout: The time limit in seconds for the start, and for each later call.
        zookeepers: The number of ZooKeeper servers. Their ids start at 1.
        topics: The topics to create, with the number of partitions of each.
        secure: Whether the brokers require TLS and SCRAM. `client_config` has the credentials.
        binary: The kz binary to run.

    Raises:
        ClusterError: The cluster did not start.
    """

    bootstrap_servers: str
    """The addresses of all brokers, as "host:port,host:port"."""
    brokers: dict[int, str]
    """The "host:port" of each broker, by id. A server keeps its address when it restarts."""
    zookeeper: str
    """The addresses of all ZooKeeper servers, as "host:port,host:port"."""
    client_config: dict[str, str]
    """All settings that a librdkafka client needs to connect, such as confluent-kafka's Producer."""
    api_url: str
    """The URL of the HTTP API, as "http://host:port/api/dev"."""

    def __init__(
        self,
        brokers: int = 1,
        config: Mapping[str, object] | None = None,
        timeout: float = 60,
        *,
        zookeepers: int = 1,
        topics: Mapping[str, int] | None = None,
        secure: bool = False,
        binary: str | os.PathLike[str] = BINARY,
    ) -> None:
        if brokers < 1:
            raise ValueError(f"brokers must be at least 1, but is {brokers}")
        self._timeout = timeout
        self._binary = binary
        with contextlib.ExitStack() as resources:
            self._directory = pathlib.Path(resources.enter_context(tempfile.TemporaryDirectory(prefix="kz-")))
            properties = self._directory / "server.properties"
            properties.write_text("".join(_property_line(*item) for item in (config or {}).items()), encoding="utf-8")
            command = [
                binary, "dev", "--no-ui", "--verbose", "--host", _HOST, "--data-dir", self._directory / "data",
                "--config", properties, "--brokers", brokers, "--zookeepers", zookeepers,
                "--port", 0, "--zookeeper-port", 0, "--api-port", 0,
            ]  # fmt: skip
            command += [f"--topic={name}:{partitions}" for name, partitions in (topics or {}).items()]
            if secure:
                command.append("--secure")
            with open(self._directory / "log", "wb") as log:
                process = subprocess.Popen(
                    ["/bin/sh", "-c", _SUPERVISOR, "sh", *map(str, command)],
                    stdin=subprocess.PIPE,
                    stdout=log,
                    stderr=subprocess.STDOUT,
                    start_new_session=True,
                )
            resources.enter_context(process)
            resources.callback(_kill_group, process)
            self.api_url = self._wait_for_api_url(process)
            status = self._request("status")
            self.bootstrap_servers = status["bootstrap_servers"]
            self.zookeeper = status["zookeeper"]
            self.brokers = {s["id"]: f"{s['host']}:{s['port']}" for s in status["servers"] if s["server"] == "broker"}
            self.client_config = {"bootstrap.servers": self.bootstrap_servers}
            if secure:
                self.client_config.update(status["security"]["librdkafka"])
            self._resources = resources.pop_all()

    def servers(self) -> dict[str, dict[str, Any]]:
        """Returns the "state", "role", "host" and "port" of each server, by name."""
        return {server["name"]: server for server in self._request("status")["servers"]}

    def stop(self, server: int | str) -> str:
        """Stops a server gracefully. A broker first moves its partitions to other leaders."""
        return self._control("stop", server)[0]

    def kill(self, server: int | str) -> str:
        """Simulates a crash: the server drops its connections, and its next start runs recovery."""
        return self._control("kill", server)[0]

    def start(self, server: int | str) -> None:
        """Starts a stopped or killed server with its data. Its replicas may still be catching up afterwards."""
        self._control("start", server)

    # The names in kz 0.1.0.
    stop_broker, kill_broker, start_broker = stop, kill, start

    def restart(self, server: int | str) -> None:
        """Stops a server gracefully and starts it again."""
        self._control("restart", server)

    def pause(self, server: int | str) -> str:
        """Freezes a server with its connections open, like a long GC pause. Returns before the failover."""
        return self._control("pause", server)[0]

    def resume(self, server: int | str | None = None) -> None:
        """Ends the pause of a server, or of all servers."""
        self._control("resume", server)

    def isolate(self, server: int | str) -> str:
        """Disconnects a server from the other servers, but not from clients. Returns before the failover."""
        return self._control("isolate", server)[0]

    def heal(self, server: int | str | None = None) -> None:
        """Ends the isolation of a server, or of all servers."""
        self._control("heal", server)

    def expire_session(self, session: int | None = None, *, path: str | None = None) -> None:
        """Expires a ZooKeeper session, given its id or the path of one of its ephemeral znodes."""
        self._request("expire-session", {"session": None if session is None else hex(session), "path": path})

    def fault(
        self,
        api: str,
        *,
        error: str | None = None,
        delay_ms: int | None = None,
        drop_response: bool | None = None,
        times: int | None = None,
        broker: int | None = None,
        topic: str | None = None,
        partition: int | None = None,
        group: str | None = None,
        client_id: str | None = None,
        path: str | None = None,
    ) -> Fault:
        """Adds a fault rule for the requests of clients. Use the result as a context manager to remove the rule again.

        Give one of `error`, `delay_ms` and `drop_response`. The arguments after `times` restrict which requests match.

        Args:
            api: Such as "produce", "offset-commit" or "zookeeper.create".
            error: Responds with this error, such as "NOT_ENOUGH_REPLICAS", instead of executing the request.
            delay_ms: Executes the request, and delays its response.
            drop_response: Executes the request, and then closes the connection.
            times: The number of requests to affect. By default there is no limit.
        """
        rule = dict(
            api=api, error=error, delay_ms=delay_ms, drop_response=drop_response, times=times,
            broker=broker, topic=topic, partition=partition, group=group, client_id=client_id, path=path,
        )  # fmt: skip
        return Fault(self, self._request("faults", rule)["fault"]["id"])

    def wait_for_group(self, group: str, members: int | None = None) -> None:
        """Waits until a consumer group is stable with this number of members, or with at least one."""
        self._wait("wait-group", group=group, members=members)

    def wait_until_stable(self) -> None:
        """Waits until all failovers are complete and every reachable replica is in sync."""
        self._wait("wait-stable")

    def run(self, command: str, *arguments: object, input: str = "") -> str:
        """Runs a kz tool against this cluster and returns its standard output, as in `run("topics", "--list")`."""
        words = [command, *self._with_addresses(command, [str(argument) for argument in arguments])]
        try:
            result = subprocess.run(
                [self._binary, *words],
                input=input,
                capture_output=True,
                encoding="utf-8",
                errors="replace",
                timeout=self._timeout,
            )
        except subprocess.TimeoutExpired:
            raise self._error(f"`kz {' '.join(words)}` did not finish within {self._timeout} seconds") from None
        if result.returncode != 0:
            raise self._error(
                f"`kz {' '.join(words)}` exited with status {result.returncode}:\n"
                f"{(result.stdout + result.stderr).rstrip()}"
            )
        return result.stdout

    def log(self) -> str:
        """Returns what the servers have logged so far. Call it before `close`."""
        return (self._directory / "log").read_text(encoding="utf-8", errors="replace")

    def close(self) -> None:
        """Ends the servers and deletes their data. A second call does nothing."""
        self._resources.close()

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _wait_for_api_url(self, process: subprocess.Popen[bytes]) -> str:
        deadline = time.monotonic() + self._timeout
        while not (banner := re.search(r"HTTP API on (http://\S+/api/dev)", self.log())):
            if process.poll() is not None:
                raise self._error(f"kz dev exited with status {process.returncode} during startup")
            if time.monotonic() > deadline:
                raise self._error(f"kz dev did not start within {self._timeout} seconds")
            time.sleep(0.005)
        return banner[1]

    def _with_addresses(self, command: str, arguments: list[str]) -> list[str]:
        if command in ("zk-cli", "zkCli.sh"):
            return ["-server", self._running("zookeeper") or self.zookeeper, *arguments]
        if command in ("zookeeper-shell", "zookeeper-shell.sh"):
            return [self._running("zookeeper") or self.zookeeper, *arguments]
        if {"--bootstrap-server", "-b", "--zookeeper"} & {argument.split("=")[0] for argument in arguments}:
            return arguments
        return [*arguments, "--bootstrap-server", self._running("broker") or self.bootstrap_servers]

    def _running(self, kind: str) -> str:
        """Returns the addresses of the running servers. An isolated one would respond with outdated data."""
        running = [s for s in self.servers().values() if s["server"] == kind and s["state"] == "running"]
        return ",".join(f"{s['host']}:{s['port']}" for s in running)

    def _control(self, action: str, server: int | str | None) -> list[str]:
        change = self._request("servers", {"action": action, "server": None if server is None else str(server)})
        return change["servers"]

    def _wait(self, operation: str, **parameters: object) -> None:
        parameters["timeout_ms"] = min(int(self._timeout * 1000), _WAIT_MS_MAX)
        self._request(f"{operation}?{urllib.parse.urlencode(_without_none(parameters), quote_via=urllib.parse.quote)}")

    def _request(self, operation: str, body: Mapping[str, object] | None = None) -> Any:
        """Sends a POST if there is a body, and otherwise a GET. Unlike urllib, http.client ignores $http_proxy."""
        url = urllib.parse.urlsplit(self.api_url)
        target = f"{url.path}/{operation}"
        connection = http.client.HTTPConnection(url.netloc, timeout=self._timeout + _RESPONSE_GRACE_SECONDS)
        try:
            if body is None:
                connection.request("GET", target)
            else:
                connection.request(
                    "POST", target, json.dumps(_without_none(body)), {"Content-Type": "application/json"}
                )
            response = connection.getresponse()
            result = json.load(response)
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise self._error(f"The request to {target} failed: {error}") from None
        finally:
            connection.close()
        if response.status != http.client.OK:
            raise self._error("\n".join(filter(None, [result["error"]["message"], result["error"].get("hint")])))
        return result

    def _error(self, message: str) -> ClusterError:
        return ClusterError(
            "\n".join([message, "The servers' log ends with:", *self.log().splitlines()[-_LOG_LINES_SHOWN:]])
        )


class Fault:
    """A rule that `Cluster.fault` has added. As a context manager, it removes the rule at the end of the block."""

    def __init__(self, cluster: Cluster, rule_id: int) -> None:
        self._cluster = cluster
        self._id = rule_id
        self._hits = 0

    @property
    def hits(self) -> int:
        """The number of requests that the rule has affected. It remains available after `remove`."""
        self._refresh()
        return self._hits

    def wait(self, hits: int | None = None) -> None:
        """Waits until the rule has affected this many requests. The default is the rule's `times`, or 1."""
        self._cluster._wait("wait-fault", id=self._id, hits=hits)

    def remove(self) -> None:
        """Removes the rule. A second call does nothing."""
        if self._refresh():
            self._cluster._request("remove-faults", {"id": self._id})

    def __enter__(self) -> Fault:
        return self

    def __exit__(self, *exception: object) -> None:
        self.remove()

    def _refresh(self) -> bool:
        """Updates the hit count. Returns whether the rule still exists."""
        for rule in self._cluster._request("faults"):
            if rule["id"] == self._id:
                self._hits = rule["hits"]
                return True
        return False


def _without_none(fields: Mapping[str, object]) -> dict[str, object]:
    return {name: value for name, value in fields.items() if value is not None}


def _property_line(key: str, value: object) -> str:
    text = str(value).lower() if isinstance(value, bool) else str(value)
    return key + "=" + text.replace("\\", "\\\\").replace("\n", "\\n") + "\n"


def _kill_group(process: subprocess.Popen[bytes]) -> None:
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
