"""Hosts that boot systemd as process 1, on a bridge in a lab (see lab.py). Requires root.

Each host sees the machine's /usr, /etc and /var through overlays, so it has the machine's programs and can install
packages without changing the machine. Its changes are kept in memory and survive a reboot. No unit of the machine is
enabled, except for the journal."""

import contextlib
import pathlib
import uuid

import kzlib
from kzlib.system import lab, libraries

PATH = f"{kzlib.apache.APACHE_JDK_BIN}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

CREATE = """
name=$1 address=$2 directory=$3 port=$4
ip netns add "$name"
ip link add "$port" type veth peer name eth0 netns "$name"
ip link set "$port" master br0 up
ip -n "$name" address add "$address/24" dev eth0
ip -n "$name" link set eth0 up
ip -n "$name" link set lo up

mkdir "$directory"
mount -t tmpfs -o mode=755 tmpfs "$directory"
cd "$directory"
for tree in usr etc var; do
  mkdir -p upper/$tree work/$tree root/$tree
  mount -t overlay -o "lowerdir=/$tree,upperdir=$PWD/upper/$tree,workdir=$PWD/work/$tree" overlay root/$tree
done
mkdir local
mount --bind local root/usr/local
cd root
mkdir dev home opt proc root run srv sys usr/local/bin usr/local/src
mkdir -m 1777 tmp
for link in bin sbin lib lib64; do ln -s usr/$link $link; done

units=usr/lib/systemd/system
rm -rf $units/*.target.wants usr/lib/systemd/system-generators etc/systemd/system var/log/journal
mkdir -p etc/systemd/system/sysinit.target.wants var/log/journal
ln -s /$units/systemd-journald.service /$units/systemd-journal-flush.service etc/systemd/system/sysinit.target.wants
ln -s /dev/null etc/systemd/system/systemd-journald-audit.socket
# Undo the settings of container images, and skip the slow indexing of man pages.
rm -f usr/sbin/policy-rc.d etc/dpkg/dpkg.cfg.d/* var/lib/man-db/auto-update
rm -f etc/fstab etc/hostname etc/hosts etc/machine-id etc/resolv.conf
echo "$name" > etc/hostname
"""

# Runs as process 1 of new namespaces. The kernel's settings are read-only, and the capabilities that affect the machine
# are dropped. Each boot has its own boot id. ProtectProc= gives kz's units a new /proc, which would show the machine's
# boot id again, so a drop-in for all of them repeats the mount.
BOOT = """
mount --rbind "$1" "$1"
cd "$1"
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs run
cat /proc/sys/kernel/random/uuid > run/boot_id
mount --bind -o ro run/boot_id proc/sys/kernel/random/boot_id
mkdir -p run/systemd/system/kz-.service.d
printf '%s\\n' '[Service]' BindReadOnlyPaths=/run/boot_id:/proc/sys/kernel/random/boot_id \\
  > run/systemd/system/kz-.service.d/boot-id.conf
mount -t tmpfs -o mode=755 tmpfs dev
for device in null zero full random urandom tty; do cp -a /dev/$device dev; done
mkdir dev/pts dev/shm run/machine
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
pivot_root . run/machine
cd /
umount --lazy /run/machine
exec setpriv --bounding-set=-sys_time,-sys_module,-sys_rawio,-sys_boot \\
  env -i container=other /lib/systemd/systemd --unit=multi-user.target
"""

LAUNCH = """
name=$1 directory=$2 boot=$3
cgroup=$(mktemp -d "/sys/fs/cgroup/$name-XXXXXX")
chmod 755 "$cgroup"
echo $$ > "$cgroup/cgroup.procs"
echo $$
exec nsenter --net="/run/netns/$name" unshare --cgroup --mount --pid --uts --ipc --fork --kill-child \\
  sh -ec "$boot" sh "$directory/root"
"""


class SystemdHost:
    """One host. Commands run as root, and raise an AssertionError unless their exit status is `check`."""

    def __init__(self, sandbox, name, address, hosts_file):
        self.lab, self.name, self.address = sandbox, name, address
        self.dir = sandbox.dir / name
        self.process = self.init = None
        self.boots = 0
        self.bridge_port = "port" + address.rpartition(".")[2]
        sandbox.run("sh", "-ec", CREATE, "sh", name, address, self.dir, self.bridge_port, check=0)
        if libraries.cxx_library():
            own, system = libraries.cxx_library()
            sandbox.run("cp", own, f"{self.dir}/root{system}", check=0)
        self.write("/etc/hosts", hosts_file)
        self.write("/etc/machine-id", uuid.uuid4().hex + "\n")

    def boot(self):
        """Returns when all enabled units have started or failed."""
        self.boots += 1
        self.process = self.lab.start(
            "sh", "-ec", LAUNCH, "sh", self.name, self.dir, BOOT, log=self.lab.dir / f"{self.name}-{self.boots}.log"
        )

        def find_systemd():
            self.process.assert_alive()
            return self.lab.run("pgrep", "-x", "-P", self.process.output().split()[0], "systemd").stdout.strip()

        self.init = kzlib.wait_for(f"systemd on {self.name}", find_systemd)
        kzlib.wait_for(
            f"{self.name} to boot",
            lambda: (
                self.run("systemctl", "is-system-running", "--wait", check=None).stdout in ("running\n", "degraded\n")
            ),
        )

    def power_off(self):
        """Stops all units in order."""
        self.run("systemctl", "start", "--no-block", "poweroff.target", check=None)  # the shutdown may kill systemctl
        self.process.wait_for_exit()
        self.process.stop()

    def crash(self):
        """Kills all processes at once. The next boot has another boot id, as after a power failure, but unsynced writes
        survive."""
        self.lab.run("kill", "-KILL", self.init, check=0)
        self.process.wait_for_exit()
        self.process.stop()

    @contextlib.contextmanager
    def unplugged(self):
        """Drops all of the host's packets. Unlike after a crash, nothing closes its connections."""
        self.lab.run("ip", "link", "set", self.bridge_port, "nomaster", check=0)
        try:
            yield
        finally:
            self.lab.run("ip", "link", "set", self.bridge_port, "master", "br0", check=0)

    def run(self, *argv, check=0, **options):
        return self.lab.run(
            "nsenter", "--target", self.init, "--all", "env", "-i", f"PATH={PATH}", "HOME=/root", *argv, check=check,
            **options,
        )  # fmt: skip

    def sh(self, script, **options):
        """Runs a bash script that stops at the first error, and returns its output."""
        return self.run("bash", "-e", "-o", "pipefail", "-c", script, **options).stdout

    def write(self, path, content):
        """Writes text or bytes. It also works while the host is off, but not below /run."""
        self.lab.run("sh", "-ec", 'mkdir -p "${0%/*}"; cat > "$0"', f"{self.dir}/root{path}", input=content, check=0)

    def upload(self, file):
        """Copies a file of the machine to /root, and returns its path there."""
        file = pathlib.Path(file)
        self.write(f"/root/{file.name}", file.read_bytes())
        return f"/root/{file.name}"

    def exists(self, path):
        return self.run("test", "-e", path, "-o", "-L", path, check=None).returncode == 0

    def unit(self, name):
        """Returns the properties of a unit, such as ActiveState and MainPID, as strings."""
        return dict(line.partition("=")[::2] for line in self.run("systemctl", "show", name).stdout.splitlines())

    def journal(self, *options):
        self.run("journalctl", "--sync")
        return self.run("journalctl", "--output=cat", *options).stdout


class SystemdHosts:
    """Boots the hosts of {name: address}, which must be in one /24 network. Usable as a context manager; iterating
    yields the hosts.

    The hosts resolve each other's names. Commands in `lab` reach them by address, from the address that ends in
    .254."""

    def __init__(self, addresses, host_class=SystemdHost):
        self.lab = lab.Lab()
        try:
            network = next(iter(addresses.values())).rpartition(".")[0]
            self.lab.run(
                "sh",
                "-ec",
                f"ip link add br0 type bridge; ip address add {network}.254/24 dev br0; ip link set br0 up",
                check=0,
            )
            hosts_file = "127.0.0.1 localhost\n" + "".join(f"{address} {name}\n" for name, address in addresses.items())
            self.hosts = {name: host_class(self.lab, name, address, hosts_file) for name, address in addresses.items()}
            for host in self:
                host.boot()
        except BaseException:
            self.lab.close()
            raise

    def __getitem__(self, name):
        return self.hosts[name]

    def __iter__(self):
        return iter(self.hosts.values())

    def __enter__(self):
        return self

    def __exit__(self, error, *_):
        """After an error, prints the end of each running host's journal, which disappears with the host."""
        try:
            for host in self if error else ():
                if host.process.alive():
                    print(f"==== {host.name}\n{host.journal('--lines=500')}")
        finally:
            self.lab.close()
