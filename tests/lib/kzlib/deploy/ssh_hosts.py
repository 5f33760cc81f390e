"""Bare hosts with systemd and sshd, and an operator who runs `kz deploy` against them. Requires root.

    with ssh_hosts.SshHosts(kz, 3) as hosts:
        operator = hosts.operator()
        operator.deploy("init", "kafka1", "kafka2", "kafka3")
        operator.deploy("apply")
        with verified_load.DeploymentLoad(hosts) as load:
            operator.deploy("restart", "--yes")
            load.verify()

Each host has three logins: root, `ops` with passwordless sudo, and `dev` without sudo."""

import contextlib
import json
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile

import kzlib
from kzlib.deploy import on_any_disk
from kzlib.system import systemd_hosts

NETWORK = "10.77.0"
TIMEOUT = 4 * kzlib.LIMIT  # for one run of kz deploy

# The hosts see the machine's /etc and /var, so the traces of its own servers are removed.
PREPARE = """
cd "$1"
rm -rf var/lib/kafka var/lib/zookeeper var/lib/kz etc/ssh/ssh_host_* etc/sudoers.d/*
sed -i '/^\\(kafka\\|zookeeper\\|kz\\|ops\\|dev\\):/d' etc/passwd etc/shadow etc/group etc/gshadow
mount -t tmpfs -o mode=755 tmpfs opt
chroot . sh -ec "usermod -p '*' root; useradd -m -p '*' ops; useradd -m -p '*' dev"
echo 'ops ALL=(ALL) NOPASSWD: ALL' > etc/sudoers.d/ops
ssh-keygen -q -t ed25519 -N '' -f etc/ssh/ssh_host_ed25519_key
mkdir etc/systemd/system/multi-user.target.wants
ln -s ../ssh.service etc/systemd/system/multi-user.target.wants
cat etc/ssh/ssh_host_ed25519_key.pub
"""

SSHD_CONFIG = """
HostKey /etc/ssh/ssh_host_ed25519_key
AuthorizedKeysFile /etc/ssh/authorized_keys
PasswordAuthentication no
UsePAM no
"""

SSHD_UNIT = """
[Service]
Type=notify
ExecStart=/usr/sbin/sshd -D
RuntimeDirectory=sshd
KillMode=process
"""

# These algorithms need the least CPU time.
SSH_CONFIG = """
User {login}
IdentityFile {key}
IdentitiesOnly yes
IdentityAgent none
UserKnownHostsFile {known_hosts}
GlobalKnownHostsFile /dev/null
KexAlgorithms curve25519-sha256
Ciphers aes128-gcm@openssh.com
"""

# ssh finds ~/.ssh through the password database and ignores HOME, so only -F keeps it away from the machine's files.
SSH_WRAPPER = """#!/bin/sh
exec ${{SSH_FAULT:+{fault}}} {ssh} -F {config} "$@"
"""


class SshHost(systemd_hosts.SystemdHost):
    """A host that starts sshd at boot. /opt is a file system of its own."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.host_key = self.lab.run("sh", "-ec", PREPARE, "sh", self.dir / "root", check=0).stdout
        self.write("/etc/ssh/sshd_config", SSHD_CONFIG)
        self.write("/etc/systemd/system/ssh.service", SSHD_UNIT)

    def path(self, path):
        """Returns the path through which the test reaches a file of the host, even while it is off. Absolute links do
        not resolve."""
        return self.lab.path(f"{self.dir}/root{path}")

    @contextlib.contextmanager
    def full_disk(self, mount_point):
        """Fills "/opt", or "/" (which includes /etc and /var), and keeps it full. The host's programs free space when
        they truncate or replace files, and a restarted broker can catch up in that space."""
        mount = self.dir if mount_point == "/" else f"{self.dir}/root{mount_point}"
        self.lab.run(
            "sh",
            "-ec",
            'mount -o remount,size=$(($(df --output=used -k "$0" | tail -1) + 8192))k "$0"\n'
            '! cat /dev/zero > "$0/filler"',
            mount,
            check=0,
        )
        try:
            # The loop ends when its input is closed; `read` returns more than 128 after a timeout.
            refill = 'while read -t 0.01; (($? > 128)); do cat /dev/zero >> "$0/filler" 2> /dev/null; done'
            with subprocess.Popen(self.lab.argv("bash", "-c", refill, mount), stdin=subprocess.PIPE):
                yield
        finally:
            self.lab.run("sh", "-ec", 'mount -o remount,size=50% "$0"; rm "$0/filler"', mount, check=0)

    @contextlib.contextmanager
    def firewall(self, rule):
        """Applies an nftables rule to incoming packets, such as "tcp dport 22 drop"."""
        self.run(
            "nft",
            "-f",
            "-",
            input=f"table inet test {{\n chain input {{\n type filter hook input priority 0\n {rule}\n }}\n}}\n",
        )
        try:
            yield
        finally:
            self.run("nft", "delete", "table", "inet", "test")


class SshHosts(systemd_hosts.SystemdHosts):
    """Boots kafka1 to kafkaN. Commands in `lab` resolve their names too. `kz` is the operators' binary; the hosts have
    none."""

    def __init__(self, kz, count):
        super().__init__({f"kafka{i}": f"{NETWORK}.{i}" for i in range(1, count + 1)}, SshHost)
        try:
            self.kz = pathlib.Path(kz).resolve()
            self.key = self.lab.dir / "id_ed25519"
            kzlib.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", self.key, check=0)
            for host in self:
                host.write("/etc/ssh/authorized_keys", self.key.with_suffix(".pub").read_text())
            (self.lab.dir / "hosts").write_text(self["kafka1"].path("/etc/hosts").read_text())
            self.lab.run("mount", "--bind", self.lab.dir / "hosts", "/etc/hosts", check=0)
        except BaseException:
            self.lab.close()
            raise

    def operator(self, login="root"):
        return Operator(self, login)


class Operator:
    """A user in the lab with a home directory (`dir`), an ssh configuration and known host keys. `file` is the user's
    cluster.toml."""

    def __init__(self, hosts, login):
        self.lab = hosts.lab
        self.dir = pathlib.Path(tempfile.mkdtemp(prefix="operator-", dir=self.lab.dir))
        self.file = self.dir / "cluster.toml"
        self.fault_file = self.dir / "fault-hit"
        self.known_hosts = self.dir / "known_hosts"
        self.known_hosts.write_text("".join(f"{host.name},{host.address} {host.host_key}" for host in hosts))
        self.ssh_config = self.dir / "ssh_config"
        self.ssh_config.write_text(SSH_CONFIG.format(login=login, key=hosts.key, known_hosts=self.known_hosts))
        programs = self.dir / "bin"
        programs.mkdir()
        (programs / "kz").symlink_to(hosts.kz)
        fault = shlex.join([sys.executable, "-S", str(pathlib.Path(__file__).with_name("ssh_fault.py"))])
        (programs / "ssh").write_text(SSH_WRAPPER.format(fault=fault, ssh=kzlib.require("ssh"), config=self.ssh_config))
        (programs / "ssh").chmod(0o755)
        self.environment = {"HOME": self.dir, "PATH": f"{programs}:{systemd_hosts.PATH}", "USER": login}

    def argv(self, *argv, env=None):
        """Returns the command line that runs `argv` as this operator, in a process group of its own and without a
        terminal."""
        variables = [f"{name}={value}" for name, value in {**self.environment, **(env or {})}.items()]
        return self.lab.argv("setsid", "env", "-i", "--default-signal=INT", *variables, *argv, cwd=self.dir)

    def run(self, *argv, check=0, env=None, timeout=TIMEOUT, quiet=False, **options):
        """Like kzlib.run(). The result's `output` is stdout followed by stderr. Unless `quiet` is set, it is printed
        for pytest."""
        result = kzlib.run(*self.argv(*argv, env=env), timeout=timeout, **options)
        result.output = result.stdout + result.stderr
        command = shlex.join(map(str, argv))
        if not quiet:
            print(f"$ {command}\n{result.output[-6000:]}[status {result.returncode}]")
        assert check in (None, result.returncode), (
            f"{command}: exit {result.returncode}, expected {check}\n{result.output[-3000:]}"
        )
        return result

    def deploy(self, *arguments, **options):
        return self.run("kz", "deploy", *on_any_disk(*arguments), **options)

    def deploy_with_fault(self, *arguments, fault, at=".", seen=None, check=None):
        """Runs kz deploy, and injects a fault right after it has sent the first request whose description matches the
        pattern `at`.

        A description looks like "kafka2 begin-step kBroker kRestart". See ssh_fault.py for the faults. Requests in the
        list `seen` are skipped. The result's `request` is the description of the request that was hit, or None."""
        hit = self.fault_file
        hit.unlink(missing_ok=True)
        plan = json.dumps({"fault": fault, "at": at, "seen": seen or [], "hit": str(hit)})
        result = self.run(
            "sh",
            "-c",
            'export SSH_FAULT_PID=$$; exec kz deploy "$@"',
            "sh",
            *on_any_disk(*arguments),
            check=check,
            env={"SSH_FAULT": plan},
        )
        result.request = hit.read_text() if hit.exists() else None
        print(f"[{fault} at: {result.request}]")
        return result

    def deploy_killed_at_each_step(self, *arguments, at=r"^\S+ (?!open|facts|listen|connect)", after_each=lambda: None):
        """Runs kz deploy until it succeeds. Each run is killed at the first request at which no earlier run was killed.

        Returns the descriptions of these requests. The default pattern leaves out the requests of the preflight
        checks."""
        seen = []
        while (result := self.deploy_with_fault(*arguments, fault="kill", at=at, seen=seen)).request:
            seen.append(result.request)
            after_each()
        assert result.returncode == 0, f"after being killed at {seen}:\n{result.output}"
        return seen

    def edit(self, old, new):
        """Replaces the first match of a pattern in cluster.toml. ^ and $ match at each line."""
        text, count = re.subn(old, new, self.file.read_text(), count=1, flags=re.M)
        assert count == 1, f"no {old!r} in:\n{text}"
        self.file.write_text(text)

    def set(self, table, key, value):
        """Sets a key of cluster.toml, or removes it if `value` is None. `table` is a name such as "hosts.kafka1", or ""
        for the top."""
        tables = re.split(r"^(?=\[)", "\n" + self.file.read_text(), flags=re.M)
        index = next((i for i, text in enumerate(tables) if text.startswith(f"[{table}]")), None) if table else 0
        if index is None:
            index = len(tables)
            tables.append(f"\n[{table}]\n")
        tables[index] = re.sub(rf'^"?{re.escape(key)}"? *=.*\n', "", tables[index], flags=re.M)
        if value is not None:
            tables[index] = f"{tables[index].rstrip()}\n{key} = {json.dumps(value)}\n\n"
        self.file.write_text("".join(tables).lstrip())
