"""A sandbox for tests that run a container engine or systemd. Requires root.

The lab has its own process table, mounts, network, host name and cgroup tree, so that nothing in it changes the
machine. It cannot reach any other network. Its processes, cgroups and files are removed when it is closed, and also
when the test process is killed."""

import contextlib
import ctypes
import os
import pathlib
import socket
import subprocess
import sys
import tempfile

import kzlib

# The init process of the lab. It exits at the end of its input, and the kernel then kills every other process in the
# PID namespace. The shell also reaps orphans while it waits for cat. Processes go to a leaf cgroup, because a cgroup
# with controllers can hold none.
INIT = """
set -e
mount -t sysfs sysfs /sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs /run
mount -t tmpfs tmpfs /dev/shm
mkdir /sys/fs/cgroup/commands
echo $$ > /sys/fs/cgroup/commands/cgroup.procs
ip link set lo up
echo ready
cat > /dev/null
exit
"""

# Runs outside the lab, in its own session, so that it outlives a killed test process and cleans up.
SUPERVISOR = """
cgroup=$1 directory=$2 init=$3
sh -c 'echo $$ > "$1/cgroup.procs" && echo $$ &&
  exec unshare --cgroup --net --mount --pid --uts --fork --kill-child --mount-proc sh -c "$2"' sh "$cgroup" "$init"
for _ in $(seq 100); do
  find "$cgroup" -depth -type d -delete 2> /dev/null && break
  sleep 0.1
done
rm -rf --one-file-system "$directory"
"""

# Docker and the kubelet write to /etc, /var and /proc/sys, and need mounts that propagate. The network's settings
# belong to the lab. scripts/image.sh reads dpkg's database.
PRIVATE_SYSTEM = """
mkdir -p etc work log lib/dpkg
mount -t overlay overlay -o "lowerdir=/etc,upperdir=$PWD/etc,workdir=$PWD/work" /etc
mount --bind -o ro /var/lib/dpkg lib/dpkg
mount --rbind lib /var/lib
mount --bind log /var/log
mount --bind /proc/sys /proc/sys
mount --bind /proc/sys/net /proc/sys/net
mount -o remount,bind,ro /proc/sys
mount --make-rshared /
rm -f /etc/resolv.conf
echo nameserver 127.0.0.1 > /etc/resolv.conf
"""

# Responds NXDOMAIN to the question of each query on the socket that is its standard input. Source: RFC 1035, 4.1.
NAME_SERVER = """
import socket
server = socket.socket(fileno=0)
while True:
    query, client = server.recvfrom(512)
    server.sendto(query[:2] + bytes.fromhex("8183 0001 0000 0000 0000") + query[12 : query.find(0, 12) + 5], client)
"""


def cgroup_root():
    """Returns the mount point of the cgroup v2 tree, or None. Systems that still use cgroup v1 mount it below
    /sys/fs/cgroup."""
    mounts = (line.split() for line in pathlib.Path("/proc/self/mounts").read_text().splitlines())
    return next((pathlib.Path(mount[1]) for mount in mounts if mount[2] == "cgroup2"), None)


def possible():
    return os.geteuid() == 0 and cgroup_root() is not None and kzlib.run("unshare", "-Cnmpfu", "true").returncode == 0


def set_network_namespace(file):
    if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), 0) != 0:
        raise OSError(ctypes.get_errno(), f"setns {file.name}")


class Lab:
    """Usable as a context manager. In the lab, /run and /dev/shm are empty, /sys/fs/cgroup is a cgroup v2 tree, and
    loopback is up. All other files are the machine's. `dir` is a scratch directory that has the same path inside and
    outside."""

    def __init__(self):
        assert possible(), "this test needs root, Linux namespaces and a mounted cgroup v2 tree"
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="kz-lab-"))
        self.dir.chmod(0o755)
        self.cgroup = cgroup_root() / self.dir.name
        self.cgroup.mkdir()
        self.supervisor = subprocess.Popen(
            ["sh", "-c", SUPERVISOR, "sh", self.cgroup, self.dir, INIT],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,
        )
        self.namespaces = f"/proc/{self.supervisor.stdout.readline().strip()}/ns"
        if self.supervisor.stdout.readline() != "ready\n":
            self.close()
            raise AssertionError("the lab did not start; see the captured stderr")

    def make_system_private(self):
        """Gives the lab its own /etc, /var/lib and /var/log, and makes the kernel's global settings read-only. Its name
        server knows no names; without one, Docker lets queries time out. Call this before starting a system daemon."""
        (self.dir / "system").mkdir()
        self.run("sh", "-ec", PRIVATE_SYSTEM, cwd=self.dir / "system", check=0)
        with self.network(), socket.socket(type=socket.SOCK_DGRAM) as server:
            server.bind(("127.0.0.1", 53))
            self.name_server = subprocess.Popen(self.argv(sys.executable, "-c", NAME_SERVER), stdin=server)

    def argv(self, *argv, cwd="/"):
        """Returns the command line that runs `argv` in the lab. PIDs in the lab differ from the machine's."""
        ns = self.namespaces
        return [
            "sh",
            "-c",
            'echo $$ > "$0" && exec "$@"',
            f"{self.cgroup}/commands/cgroup.procs",
            "nsenter",
            f"--cgroup={ns}/cgroup",
            f"--mount={ns}/mnt",
            f"--net={ns}/net",
            f"--uts={ns}/uts",
            f"--pid={ns}/pid_for_children",
            f"--wdns={cwd}",
            *map(str, argv),
        ]

    def path(self, path):
        """Returns the path through which the machine reaches a file below one of the lab's own mounts."""
        return pathlib.Path(self.namespaces).with_name("root") / str(path).lstrip("/")

    def run(self, *argv, cwd="/", **options):
        """Like kzlib.run(), in the lab."""
        return kzlib.run(*self.argv(*argv, cwd=cwd), **options)

    def start(self, *argv, log, env=None, cwd="/"):
        """Starts a process that runs until it exits or the lab is closed. Signals sent to the result reach only
        nsenter."""
        return kzlib.Process(self.argv(*argv, cwd=cwd), log, env=env)

    @contextlib.contextmanager
    def network(self):
        """Moves the calling thread to the lab's network. Threads and processes that it starts meanwhile stay there."""
        with open("/proc/thread-self/ns/net") as outside, open(f"{self.namespaces}/net") as inside:
            set_network_namespace(inside)
            try:
                yield
            finally:
                set_network_namespace(outside)

    def close(self):
        self.supervisor.stdin.close()
        self.supervisor.wait(kzlib.LIMIT)
        self.supervisor.stdout.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()
