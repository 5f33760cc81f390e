"""A throwaway cluster, run by `kz dev --ephemeral`."""

import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import selectors
import shutil
import subprocess
import tempfile
import threading
import urllib.parse
import weakref
from collections.abc import Callable, Mapping
from typing import IO, Any

BINARY: pathlib.Path = pathlib.Path(__file__).parent / "bin" / "kz"
"""The path of the kz binary."""

_LOG_LINES_SHOWN = 50
_WAIT_MS_MAX = 600_000  # the API's limit
# Lets the API report its own timeout, which says what it was waiting for.
_RESPONSE_GRACE_SECONDS = 5
_STOP_SECONDS = 10
# Limits the rate of a poll function that does not block.
_POLL_PAUSE_SECONDS = 0.001
# Only these variables reach kz, because others, such as KAFKA_OPTS or KZ_CONTEXT, would change its behavior. Those
# after LD_LIBRARY_PATH only switch on checks of kz itself.
_INHERITED_VARIABLES = (
    "PATH", "TMPDIR", "LD_LIBRARY_PATH", "ASAN_OPTIONS", "LSAN_OPTIONS", "TSAN_OPTIONS", "UBSAN_OPTIONS",
    "KZ_ASSERT_NONBLOCKING",
)  # fmt: skip

# The pipes whose closing ends a cluster.
_input_pipes: weakref.WeakSet[IO[bytes]] = weakref.WeakSet()


def _release_input_pipes() -> None:
    """Keeps a forked child from holding the pipes open. Their file objects still need valid file descriptors."""
    for pipe in _input_pipes:
        if not pipe.closed:
            with open(os.devnull, "wb") as null:
                os.dup2(null.fileno(), pipe.fileno(), inheritable=False)


os.register_at_fork(after_in_child=_release_input_pipes)


class ClusterError(RuntimeError):
    """A cluster did not start, or a command failed. The message ends with the last lines of the servers' log."""


class Cluster:
    """ZooKeeper servers and Kafka brokers on free ports of 127.0.0.1, with their data in a temporary directory.

    The constructor returns when the brokers are ready. Call `close`, or use the cluster as a context manager. The
    servers also end if this process is killed. A method that fails or exceeds the timeout raises ClusterError.

    Neither the servers nor `run` read the user's kz.toml, or environment variables such as KAFKA_OPTS.

    A `server` is a broker's id, "controller", "leader:TOPIC-PARTITION", "coordinator:GROUP", "zookeeper:ID",
    "zookeeper:leader" or "zookeeper:follower". Roles move, so `stop`, `kill`, `pause` and `isolate` return the fixed
    name of the server that they selected, such as "1" or "zookeeper:2".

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
    data_dir: pathlib.Path
    """The temporary directory with the servers' data."""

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
        self._log_files: list[IO[bytes]] = []
        self._final_log: str | None = None

        command = [binary, "dev", "--ephemeral", f"--brokers={brokers}", f"--zookeepers={zookeepers}"]
        command += [f"--topic={name}:{partitions}" for name, partitions in (topics or {}).items()]
        command += [f"--override={key}={_setting_text(value)}" for key, value in (config or {}).items()]
        if secure:
            command.append("--secure")

        with contextlib.ExitStack() as resources:
            ready = self._start(command, resources)
            self.api_url = ready["api_url"]
            self._authorization = {"Authorization": f"Bearer {ready['api_token']}"}
            self.bootstrap_servers = ready["bootstrap_servers"]
            self.zookeeper = ready["zookeeper"]
            self.brokers = {s["id"]: f"{s['host']}:{s['port']}" for s in ready["servers"] if s["server"] == "broker"}
            self.client_config = {"bootstrap.servers": self.bootstrap_servers}
            if secure:
                self.client_config.update(ready["security"]["librdkafka"])
            self._resources = resources.pop_all()

    def servers(self) -> dict[str, dict[str, Any]]:
        """Returns the "state", "role", "host" and "port" of each server, by name."""
        return {server["name"]: server for server in self._request("status")["servers"]}

    def stop(self, server: int | str) -> str:
        """Stops a server gracefully. A broker first moves its partitions to other leaders."""
        return self._control("stop", server)[0]

    def kill(self, server: int | str, *, keep_session: bool = False) -> str:
        """Simulates a crash: the server drops its connections, and its next start runs recovery.

        By default the failover is immediate, which is gentler than a crash of Apache Kafka. With `keep_session`, a
        broker keeps its roles until its ZooKeeper session expires, and the call returns before that.
        """
        return self._control("kill", server, {"keep_session": keep_session or None})[0]

    def start(self, server: int | str) -> None:
        """Starts a stopped or killed server with its data, and waits until it is in sync."""
        self._control("start", server)

    def restart(self, server: int | str | None = None) -> None:
        """Stops a server gracefully and starts it again. By default it restarts all brokers, one at a time."""
        self._control("restart", server)

    def pause(self, server: int | str) -> str:
        """Freezes a server with its connections open, like a long GC pause. Returns before the failover."""
        return self._control("pause", server)[0]

    def resume(self, server: int | str | None = None) -> None:
        """Ends the pause of a server, or of all servers."""
        self._control("resume", server)

    def isolate(self, server: int | str, *, from_clients: bool = False) -> str:
        """Disconnects a server from the other servers, but not from clients. Returns before the failover.

        With `from_clients`, only the requests of clients time out, and there is no failover.
        """
        return self._control("isolate", server, {"from": "clients" if from_clients else None})[0]

    def heal(self, server: int | str | None = None) -> None:
        """Ends the isolation of a server, or of all servers."""
        self._control("heal", server)

    def expire_session(self, session: int | None = None, *, path: str | None = None) -> None:
        """Expires a ZooKeeper session, given its id or the path of one of its ephemeral znodes."""
        self._request("expire-session", {"session": None if session is None else hex(session), "path": path})

    def evict(self, group: str, member: str | None = None) -> list[str]:
        """Removes members from a consumer group, as a session timeout does, and returns their member ids.

        `member` is a member id, an instance id or a client id. By default all members are removed.
        """
        return self._request("evict", {"group": group, "member": member})["members"]

    def requests(
        self,
        api: str | None = None,
        *,
        broker: int | None = None,
        topic: str | None = None,
        group: str | None = None,
        client_id: str | None = None,
    ) -> list[dict[str, Any]]:
        """Returns the recent Kafka requests of clients that match all arguments, oldest first.

        Each has the keys "time", "broker", "client_id", "api", "version", "group", "topics", "response", "error" and
        "fault".
        """
        return self._request(
            _with_query("requests", api=api, broker=broker, topic=topic, group=group, client_id=client_id)
        )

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

    def wait_for_group(
        self,
        group: str,
        members: int | None = None,
        *,
        lag: int | None = None,
        poll: Callable[[], object] | None = None,
    ) -> None:
        """Waits until a consumer group is stable and its members have fetched, so that they skip no later record.

        Args:
            members: The number of members to wait for. By default it is at least one.
            lag: Waits until at most this many records follow the committed offsets. The group may then be empty.
            poll: Is called repeatedly in this thread during the wait, and its result is dropped. Most consumers make
                progress only while they are polled, so pass `lambda: consumer.poll(0.1)` if no other thread does that.
        """
        self._wait("wait-group", poll, group=group, members=members, lag=lag)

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
                env=_environment(),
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
        """Returns what the servers have logged so far. It also works after a crash and after `close`."""
        if self._final_log is not None:
            return self._final_log
        contents = (os.pread(file.fileno(), os.fstat(file.fileno()).st_size, 0) for file in self._log_files)
        return b"".join(contents).decode(errors="replace")

    def close(self) -> None:
        """Ends the servers and deletes their data. A second call does nothing."""
        self._final_log = self.log()
        self._resources.close()

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _start(self, command: list[Any], resources: contextlib.ExitStack) -> dict[str, Any]:
        """Starts kz, and returns the JSON object that it prints when it is ready."""
        errors = resources.enter_context(tempfile.TemporaryFile())
        self._log_files.append(errors)
        # kz exits when its input closes, however Python ends. Its own session keeps Ctrl-C in a debugger away from it.
        process = subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=errors,
            env=_environment(),
            start_new_session=True,
        )
        cleanup_after_exit = resources.enter_context(contextlib.ExitStack())
        resources.enter_context(process)
        resources.callback(_end_process, process)

        assert process.stdin and process.stdout
        _input_pipes.add(process.stdin)
        with selectors.DefaultSelector() as selector:
            selector.register(process.stdout, selectors.EVENT_READ)
            if not selector.select(self._timeout):
                raise self._error(f"kz dev did not start within {self._timeout} seconds")
        line = process.stdout.readline()
        if not line:
            raise self._error(f"kz dev exited with status {process.wait()} during startup")
        ready = json.loads(line)

        # kz deletes the directory itself, unless it crashes or is killed. The open log survives the deletion.
        self.data_dir = pathlib.Path(ready["data_dir"])
        cleanup_after_exit.callback(shutil.rmtree, self.data_dir, ignore_errors=True)
        self._log_files.insert(0, resources.enter_context(open(ready["log_file"], "rb")))
        return ready

    def _with_addresses(self, command: str, arguments: list[str]) -> list[str]:
        if command == "dev":
            return [*arguments, "--data-dir", str(self.data_dir)]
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

    def _control(self, action: str, server: int | str | None, options: Mapping[str, object] | None = None) -> list[str]:
        body = {"action": action, "server": None if server is None else str(server), **(options or {})}
        return self._request("servers", body)["servers"]

    def _wait(self, operation: str, poll: Callable[[], object] | None = None, **parameters: object) -> None:
        target = _with_query(operation, timeout_ms=min(int(self._timeout * 1000), _WAIT_MS_MAX), **parameters)
        if poll is None:
            self._request(target)
        else:
            _poll_during(lambda: self._request(target), poll)

    def _request(self, operation: str, body: Mapping[str, object] | None = None) -> Any:
        """Sends a POST if there is a body, and otherwise a GET. Unlike urllib, http.client ignores $http_proxy."""
        url = urllib.parse.urlsplit(self.api_url)
        target = f"{url.path}/{operation}"
        connection = http.client.HTTPConnection(url.netloc, timeout=self._timeout + _RESPONSE_GRACE_SECONDS)
        try:
            if body is None:
                connection.request("GET", target, headers=self._authorization)
            else:
                headers = {"Content-Type": "application/json", **self._authorization}
                connection.request("POST", target, json.dumps(_without_none(body)), headers)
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
        return ClusterError(f"{message}\nThe servers' log ends with:\n{end_of_log(self)}")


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

    def wait(self, hits: int | None = None, *, poll: Callable[[], object] | None = None) -> None:
        """Waits until the rule has affected this many requests. The default is the rule's `times`, or 1.

        `poll` is called repeatedly meanwhile, as in `Cluster.wait_for_group`.
        """
        self._cluster._wait("wait-fault", poll, id=self._id, hits=hits)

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


def end_of_log(cluster: Cluster) -> str:
    """Returns the last warnings, errors, verbs and leader changes in the servers' log."""
    lines = [line for line in cluster.log().splitlines() if "] INFO " not in line or line.endswith("(kz.dev)")]
    return "\n".join(lines[-_LOG_LINES_SHOWN:])


def _without_none(fields: Mapping[str, object]) -> dict[str, object]:
    return {name: value for name, value in fields.items() if value is not None}


def _with_query(operation: str, **parameters: object) -> str:
    query = urllib.parse.urlencode(_without_none(parameters), quote_via=urllib.parse.quote)
    return f"{operation}?{query}" if query else operation


def _setting_text(value: object) -> str:
    return str(value).lower() if isinstance(value, bool) else str(value)


def _environment() -> dict[str, str]:
    inherited = {name: os.environ[name] for name in _INHERITED_VARIABLES if name in os.environ}
    return {**inherited, "KZ_CONFIG": os.devnull}


def _poll_during(wait: Callable[[], object], poll: Callable[[], object]) -> None:
    """Runs `wait` in another thread, because a client may belong to this one, and calls `poll` until it has ended."""
    outcome: concurrent.futures.Future[object] = concurrent.futures.Future()

    def run() -> None:
        try:
            outcome.set_result(wait())
        except Exception as error:
            outcome.set_exception(error)

    # If `poll` raises, the thread is abandoned. It must then not delay the exit of Python.
    thread = threading.Thread(target=run, daemon=True)
    thread.start()
    while thread.is_alive():
        poll()
        thread.join(_POLL_PAUSE_SECONDS)
    outcome.result()


def _end_process(process: subprocess.Popen[bytes]) -> None:
    """Uses signals, because the pipe does not close while a child that C code has forked has a copy of it."""
    process.terminate()
    try:
        process.wait(_STOP_SECONDS)
    except subprocess.TimeoutExpired:
        process.kill()
