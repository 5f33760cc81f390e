"""Simulates several hosts on one machine, using Linux namespaces connected by a bridge.

Each host has its own IP address, process table, /usr/local and /opt."""

import contextlib
import json
import os
import pathlib
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import sysconfig
import tempfile
import threading

import kzlib
from kzlib.system import libraries, namespaces

HIDE = """
case $2 in
  "$1"/*) cd "$2"; mount -t tmpfs none "$1"; mkdir -p "$2"; mount --no-canonicalize --rbind . "$2" ;;
  *) mount -t tmpfs none "$1" ;;
esac
"""


def namespaces_ready(holder, *argv):
    """Returns whether the `unshare ... sleep` process with PID `holder` has finished creating its namespaces.

    `argv` is the command prefix that enters the namespace in which the PID is valid. The check must not enter the new
    PID namespace: the first process to enter becomes its init process, and the namespace is destroyed when that process
    exits."""
    child = kzlib.run(*argv, "pgrep", "-P", holder).stdout.strip()
    return child and kzlib.run(*argv, "cat", f"/proc/{child}/comm").stdout == "sleep\n"


class Processes:
    """Runs commands in a private PID namespace, because kafka-server-stop stops every broker it can see."""

    def __init__(self, *more):
        options = "-m", "--propagation", "private", *more, "-p", "-f", "--kill-child", "--mount-proc"
        self.holder = subprocess.Popen(namespaces.unshare(*options, "sleep", "100000"))
        self.has_network = "-n" in more
        kzlib.wait_for("the namespaces", lambda: namespaces_ready(self.holder.pid))

    def argv(self, *argv):
        ns = f"/proc/{self.holder.pid}/ns"
        network = [f"--net={ns}/net"] if self.has_network else []  # only root may enter the machine's own
        options = f"--mount={ns}/mnt", *network, f"--pid={ns}/pid_for_children"
        return namespaces.nsenter(self.holder.pid, *options, *map(str, argv))

    def run(self, *argv, **kw):
        return kzlib.run(*self.argv(*argv), **kw)

    def close(self):
        self.holder.kill()  # --kill-child also kills every process in the namespace
        self.holder.wait()


class HostProcess(kzlib.Process):
    """A server process on a simulated host. Signals go to the server, not to its nsenter parents."""

    def chain(self):
        """Returns the PIDs from the outermost nsenter down to the server."""
        pids = [self.p.pid]
        while pathlib.Path(f"/proc/{pids[-1]}/comm").read_text() == "nsenter\n":
            children = kzlib.run("pgrep", "-P", pids[-1]).stdout.split()
            if not children:
                break
            pids.append(int(children[0]))
        return pids

    @property
    def pid(self):
        return self.chain()[-1]

    def kill(self, sig=signal.SIGKILL):
        if self.alive():
            chain = self.chain()
            super().kill(sig)
            if sig in (signal.SIGCONT, signal.SIGKILL):  # nsenter stops itself when its child stops
                for pid in chain[:-1]:
                    with contextlib.suppress(ProcessLookupError):  # it has already exited
                        os.kill(pid, signal.SIGCONT)


class NetworkHost:
    """A simulated host with its own processes and network, and private /usr/local and /opt directories."""

    def __init__(self, cluster, name, address):
        self.cluster, self.name, self.address = cluster, name, address
        self.holder = subprocess.Popen(
            cluster.argv(
                "sh",
                "-c",
                "echo $$; exec unshare -n -u -m --propagation private -p -f --kill-child --mount-proc sleep 100000",
            ),
            stdout=subprocess.PIPE,
            text=True,
        )
        self.pid = int(
            self.holder.stdout.readline()
        )  # PID of unshare in the cluster's namespace; its child is the host's init
        kzlib.wait_for("the host", lambda: namespaces_ready(self.pid, *cluster.argv()))
        port = f"v{len(cluster.hosts)}"
        cluster.ip("link", "add", port, "type", "veth", "peer", "name", "eth0", "netns", self.pid)
        cluster.ip("link", "set", port, "master", "br0", "up")
        for argv in (
            ["link", "set", "lo", "up"],
            ["addr", "add", f"{address}/24", "dev", "eth0"],
            ["link", "set", "eth0", "up"],
        ):
            self.run("ip", *argv)
        self.run("hostname", name)
        self.run("mount", "--rbind", sys.base_prefix, cluster.dir / "python-home")
        if libraries.cxx_library():
            self.run("mount", "--bind", *libraries.cxx_library())
        for directory in ("/usr/local", "/opt"):
            self.hide(directory, keep=kzlib.REPO)
        self.run("mount", "--bind", cluster.hosts_file, "/etc/hosts")

    def argv(self, *argv):
        ns = f"/proc/{self.pid}/ns"
        return self.cluster.argv(
            "nsenter",
            f"--mount={ns}/mnt",
            f"--net={ns}/net",
            f"--uts={ns}/uts",
            f"--pid={ns}/pid_for_children",
            "--wdns=/",
            *argv,
        )

    def run(self, *argv, check=0, env=None, **kw):
        return kzlib.run(*self.argv(*argv), check=check, env={"PATH": self.cluster.path, **(env or {})}, **kw)

    def sh(self, script):
        """Runs a bash script that must succeed, and returns its output."""
        return self.run("bash", "-ec", script).stdout

    def path(self, name):
        """Returns the path by which the test's process reaches a file of this host."""
        return pathlib.Path(f"/proc/{self.cluster.holder.pid}/root/proc/{self.pid}/root{name}")

    def hide(self, directory, keep):
        """Replaces the directory with an empty one. If the directory `keep` is inside, it remains."""
        self.run("sh", "-ec", HIDE, "sh", directory, keep)

    def start(self, *argv, log, env=None):
        return HostProcess(self.argv(*argv), log, env={"PATH": self.cluster.path, **(env or {})})

    def write(self, path, text, mode=0o644):
        self.run("mkdir", "-p", pathlib.Path(path).parent)
        self.run("tee", path, input=text)
        self.run("chmod", oct(mode)[2:], path)

    def install(self, kz, prefix="/usr/local", kafka=None, zookeeper=None):
        self.run(
            kzlib.REPO / "scripts/install.sh",
            kz,
            "",
            prefix,
            kafka or f"{prefix}/kafka",
            zookeeper or f"{prefix}/zookeeper",
        )


# The tests' Python may be installed in a directory that the hosts hide. Each host therefore mounts it a second time.
PYTHON = """#!/bin/sh
home=${{0%/*}}/python-home
PYTHONHOME=$home PYTHONPATH={packages} LD_LIBRARY_PATH=$home/lib exec "$home/bin/python{version}" "$@"
""".format(packages=shlex.quote(sysconfig.get_path("purelib")), version=sysconfig.get_python_version())

SSH = """#!/usr/bin/env tests-python
import json, socket, sys
s = socket.socket(socket.AF_UNIX)
s.connect("{dir}/sshd")
socket.send_fds(s, [json.dumps([sys.argv[1], " ".join(sys.argv[2:])]).encode()], [0, 1, 2])
sys.exit(int(s.recv(10)))
"""

# A minimal rsync for the scenarios: copies one file or directory to another host.
RSYNC = """#!/bin/bash
source=${@: -2:1} host=${@: -1}
[ "${host%%:*}" = "$(hostname)" ] && exit
tar -C "$(dirname "$source")" -c "$(basename "$source")" | ssh "${host%%:*}" "tar -C '${host#*:}' -x"
"""


class Network(Processes):
    """A set of named hosts. On each host, `ssh NAME CMD` runs CMD on host NAME, and `rsync` copies files to it.
    `tests-python` is the Python of the tests, with their packages."""

    def __init__(self, hosts):
        super().__init__("-n")
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="kz-hosts-"))
        self.hosts_file = self.dir / "hosts"
        loopback = "127.0.0.1 localhost\n::1 localhost\n"  # as on Debian
        self.hosts_file.write_text(loopback + "".join(f"{a} {n}\n" for n, a in hosts.items()))
        self.ip("link", "add", "br0", "type", "bridge")
        self.ip("link", "set", "br0", "up")
        self.path = f"{self.dir}:{kzlib.apache.APACHE_JDK_BIN}:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
        (self.dir / "python-home").mkdir()
        for name, text in (("tests-python", PYTHON), ("ssh", SSH.replace("{dir}", str(self.dir))), ("rsync", RSYNC)):
            (self.dir / name).write_text(text)
            (self.dir / name).chmod(0o755)
        self.sshd = socket.create_server(str(self.dir / "sshd"), family=socket.AF_UNIX)
        threading.Thread(target=self.serve, daemon=True).start()
        self.hosts = {}
        for name, address in hosts.items():
            self.hosts[name] = NetworkHost(self, name, address)

    def serve(self):
        """Serves the fake ssh. A host cannot enter another host's PID namespace, so ssh sends its command and standard
        streams here."""
        while True:
            try:
                client, _ = self.sshd.accept()
            except OSError:
                return
            threading.Thread(target=self.login, args=(client,), daemon=True).start()

    def login(self, client):
        with client:
            message, files, _, _ = socket.recv_fds(client, 65536, 3)
            host, command = json.loads(message)
            if host in self.hosts:
                status = subprocess.run(
                    self.hosts[host].argv("bash", "-c", command),
                    stdin=files[0],
                    stdout=files[1],
                    stderr=files[2],
                    env={**os.environ, "PATH": self.path},
                ).returncode
            else:
                os.write(files[2], f"ssh: no host {host}\n".encode())
                status = 255
            for f in files:
                os.close(f)
            client.send(str(status).encode())

    def ip(self, *argv):
        self.run("ip", *argv, check=0)

    def __getitem__(self, name):
        return self.hosts[name]

    def close(self):
        self.sshd.shutdown(socket.SHUT_RDWR)
        self.sshd.close()
        super().close()
        for h in self.hosts.values():
            h.holder.wait()
        shutil.rmtree(self.dir, ignore_errors=True)
