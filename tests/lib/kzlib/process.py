"""Running commands and servers, reserving ports, and polling with a deadline."""

import contextlib
import fcntl
import os
import pathlib
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

REPO = pathlib.Path(__file__).resolve().parents[3]
KZ = os.environ.get("KZ", str(REPO / "build" / "kz"))  # the binary under test
SLOW = 5 if os.environ.get("KZ_SANITIZER") else 1  # sanitizer builds get longer deadlines
LIMIT = 90 * SLOW  # default timeout in seconds; generous, because tests run in parallel on busy machines
# For a timeout of a server or a client that is not the test's subject. It is below LIMIT, so wait_for() outlasts it.
LONG_TIMEOUT_MS = 60_000 * SLOW
# The options for an admin tool that handles thousands of partitions or groups.
LONG_ADMIN_TIMEOUTS = ("--command-config", REPO / "tests/e2e/long_timeouts.properties")


def run(*argv, input=None, timeout=LIMIT, env=None, check=None, cwd=None, waiting=False):
    """Runs a command and captures stdout and stderr as text. If `check` is given, asserts that it equals the exit
    status. Unless `waiting` is set, removes the notices about a slow response, which any command may print on a busy
    machine."""
    if isinstance(input, str):
        input = input.encode()
    p = subprocess.run(
        [str(a) for a in argv],
        input=input if input is not None else b"",
        capture_output=True,
        timeout=timeout,
        env=None if env is None else {**os.environ, **env},
        cwd=cwd,
    )
    p.stdout = p.stdout.decode(errors="replace")
    p.stderr = p.stderr.decode(errors="replace")
    if not waiting:
        p.stderr = re.sub(
            r"^hint: waiting for .*(has not responded yet|from ZooKeeper at|is rebalancing).*\n",
            "",
            p.stderr,
            flags=re.M,
        )
    if check is not None:
        assert p.returncode == check, (
            f"{argv}: exit {p.returncode}\nstdout: {p.stdout[-3000:]}\nstderr: {p.stderr[-3000:]}"
        )
    return p


def long_timeout_options(tool):
    """Returns the options that a tool needs on a slow machine. Like Apache's, the console producer waits only 1.5 s for
    a response by default."""
    return ["--request-timeout-ms", LONG_TIMEOUT_MS] if tool == "console-producer" else []


class ProcessExited(AssertionError):
    """A server exited unexpectedly. wait_for() fails immediately on this exception instead of retrying."""


def wait_for(what, condition, seconds=LIMIT, pause=0.02):
    """Polls condition() until it returns a true value, and returns that value. Fails with the description `what` on
    timeout.

    Exceptions from condition() count as false, because clients raise many different errors while a server is not
    ready."""
    deadline = time.monotonic() + seconds
    last = None
    while time.monotonic() < deadline:
        try:
            value = condition()
            if value:
                return value
        except ProcessExited, NameError:
            raise
        except Exception as e:
            last = e
        time.sleep(pause)
    raise AssertionError(
        f"timed out after {seconds} s waiting for: {what}" + (f" (last error: {last!r})" if last else "")
    )


def read_with_retries(read, enough):
    """Calls read(idle_timeout_ms) with increasing timeouts until enough(result) is true, and returns the last result.

    On a busy machine, a consumer's idle timeout can expire before the first record arrives."""
    for ms in 1000, 5000, 20000, 80000:
        found = read(ms * SLOW)
        if enough(found):
            break
    return found


_claimed = set()
_claims = None


def claim(port):
    """Reserves a port if it is not in use. Test processes coordinate by locking one byte per port in a shared file."""
    global _claims
    if _claims is None:
        _claims = os.open(
            f"{tempfile.gettempdir()}/kz-test-ports-{os.getuid()}", os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600
        )
    if port in _claimed:
        return False
    try:
        fcntl.lockf(_claims, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
        _claimed.add(port)
        with socket.socket() as s:
            s.bind(("", port))
            return True
    except OSError:
        return False


def free_port(count=1):
    """Reserves `count` consecutive ports and returns the first. They are below the ephemeral port range, so the kernel
    cannot assign them to a client before the server binds them."""
    end = int(pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    while True:
        port = random.randrange(10000, end - count)
        if all(claim(port + i) for i in range(count)):
            return port


def can_connect(port):
    with socket.create_connection(("127.0.0.1", port), timeout=LIMIT):
        return True


def processes(text):
    """Returns the PIDs of the processes whose command line matches `text`."""
    return [int(pid) for pid in run("pgrep", "-f", "--", text).stdout.split()]


def kill_processes(text):
    for pid in processes(text):
        with contextlib.suppress(ProcessLookupError):  # it has already exited
            os.kill(pid, signal.SIGKILL)


def _read_threads(pid, file):
    """Returns {thread id: the text of its `file` in /proc}, without the threads that end meanwhile."""
    found = {}
    for task in pathlib.Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            found[int(task.name)] = (task / file).read_text().strip()
    return found


def _state(stat):
    return stat.rpartition(")")[2].split()[0]


def _thread_states(pid):
    return {thread: _state(stat) for thread, stat in _read_threads(pid, "stat").items()}


def freeze(pid):
    """Sends SIGSTOP and waits until all threads of the process have stopped.

    The kernel gives the signal to one thread. Until that thread gets a processor, the others still serve requests."""
    os.kill(pid, signal.SIGSTOP)
    wait_for(f"all threads of process {pid} to stop", lambda: set(_thread_states(pid).values()) == {"T"})


def four_letter(port, word):
    """Sends a four-letter word and returns the response. Retries, because Apache ZooKeeper ignores some connections
    during startup."""
    for timeout in (0.25, 0.5, 1, 2, 4, 8, 16, LIMIT):
        with contextlib.suppress(TimeoutError), socket.create_connection(("127.0.0.1", port), timeout=timeout) as s:
            s.sendall(word.encode())
            out = b""
            while chunk := s.recv(65536):
                out += chunk
            return out.decode()
    raise TimeoutError(f"no response to {word} on port {port}")


class Process:
    """A server process with its output in a file."""

    def __init__(self, argv, log, env=None, cwd=None):
        self.log = pathlib.Path(log)
        self.file = open(self.log, "ab")
        self._logger = None  # the id of the thread that writes a kz server's log
        self.p = subprocess.Popen(
            [str(a) for a in argv],
            stdin=subprocess.DEVNULL,
            stdout=self.file,
            stderr=subprocess.STDOUT,
            env=None if env is None else {**os.environ, **env},
            cwd=cwd,
        )

    @property
    def pid(self):
        return self.p.pid

    def output(self):
        """Returns the output, including every line that the process has logged before this call."""
        self._wait_for_logger()
        return self.log.read_text(errors="replace")

    def _wait_for_logger(self):
        """A kz server can respond to a request before its logger thread has written the request's lines. That thread
        sleeps when its queue is empty."""

        def is_idle():
            try:
                self._logger = self._logger or next((t for t, name in self.threads().items() if name == "logger"), None)
                stat = pathlib.Path(f"/proc/{self.pid}/task/{self._logger}/stat")
                return not self._logger or _state(stat.read_text()) not in ("R", "D")
            except FileNotFoundError, ProcessLookupError:  # the process has exited
                return True

        if self.p.returncode is None:
            wait_for(f"process {self.pid} to write its log", is_idle, pause=0.001)

    def alive(self):
        return self.p.poll() is None

    def assert_alive(self):
        if not self.alive():
            raise ProcessExited(
                f"{self.p.args} exited with status {self.p.returncode}; end of its log:\n{self.output()[-3000:]}"
            )

    def kill(self, sig=signal.SIGKILL):
        if not self.alive():
            return
        if sig == signal.SIGSTOP:
            freeze(self.pid)
        else:
            os.kill(self.pid, sig)

    def threads(self):
        """Returns {thread id: name}."""
        return _read_threads(self.pid, "comm")

    def thread_states(self):
        return _thread_states(self.pid)

    def wait_for_exit(self):
        """Waits for the process to exit and returns its exit status."""
        return self.p.wait(LIMIT)

    def stop(self, sig=signal.SIGTERM):
        self.kill(signal.SIGCONT)  # a failed test may have left it frozen
        if self.alive():
            os.kill(self.pid, sig)
            try:
                self.wait_for_exit()
            except subprocess.TimeoutExpired:
                self.p.kill()
                self.p.wait()
                raise AssertionError(f"{self.p.args} did not stop on {sig!r}; end of its log:\n{self.output()[-2000:]}")
        self.file.close()
        if os.environ.get("KZ_SANITIZER"):
            found = re.search(r"(ERROR|WARNING): (Address|Leak|Thread)Sanitizer|runtime error:", self.output())
            assert not found, f"{self.p.args}: {self.output()[found.start() :][:6000]}"
        return self.p.returncode


def require(program):
    path = shutil.which(program)
    assert path, f"{program} is missing; run scripts/packages.sh test"
    return path


def strip_timestamps(text):
    return re.sub(r"^\[\d{4}-\d\d-\d\d \d\d:\d\d:\d\d,\d{3}\] ", "", text, flags=re.M)


def module_command(module):
    """Returns the command line that runs a module of this package as a program."""
    return ["env", f"PYTHONPATH={REPO / 'tests/lib'}", sys.executable, "-m", module]


def interop_python() -> str:
    """Returns the path of the Python that also has the packages of tests/interop/requirements.txt."""
    script = "import sys; print(sys.executable, end='')"
    return run(REPO / "scripts/python.sh", "--env", "interop", "-c", script, timeout=10 * LIMIT, check=0).stdout
