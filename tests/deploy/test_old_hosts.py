"""`kz deploy` on a host like Ubuntu 18.04, and on hosts on which one of its checks cannot run."""

import pathlib
import re

import pytest

from kzlib.deploy import ssh_hosts
from kzlib.system import old_kernel

# Source: systemd.exec(5) of systemd 237, "Currently predefined system call sets".
GROUPS_OF_SYSTEMD_237 = """aio basic-io chown clock cpu-emulation debug default file-system io-event ipc keyring
memlock module mount network-io obsolete privileged process raw-io reboot resources setuid signal swap sync
timer""".split()


@pytest.fixture(scope="module")
def hosts(binary):
    with ssh_hosts.SshHosts(binary, 1) as booted:
        yield booted


@pytest.fixture
def operator(hosts):
    made = hosts.operator()
    made.deploy("init", "kafka1")
    return made


DROP_INS = "/etc/systemd/system/kz-.service.d"


@pytest.mark.parametrize(
    "change, undo, finding",
    [
        (
            f"mkdir {DROP_INS}; printf '[Service]\\nInaccessiblePaths=/bin/sh\\n' > {DROP_INS}/a.conf",
            f"rm -r {DROP_INS}",
            "the sandbox of the server's unit: the test unit",
        ),
        # systemd before 236 ignores StandardInput=file:, and the shell exits with status 0.
        (
            f"mkdir {DROP_INS}; printf '[Service]\\nStandardInput=null\\n' > {DROP_INS}/a.conf",
            f"rm -r {DROP_INS}",
            "systemd 237 or later",
        ),
        ("mv /usr/bin/find /root", "mv /root/find /usr/bin", "GNU find"),
        (
            "mkdir -m 777 /var/lib/zookeeper; echo one > /var/lib/zookeeper/myid",
            "rm -r /var/lib/zookeeper",
            "the id in myid for /var/lib/zookeeper",
        ),
        (
            "mkdir -m 777 /var/lib/kafka; printf 'version=1\\nnode.id=7\\n' > /var/lib/kafka/meta.properties",
            "rm -r /var/lib/kafka",
            "the id in meta.properties for /var/lib/kafka",
        ),
        (
            "mkdir /var/lib/zookeeper; mount -t tmpfs -o nr_inodes=1 tmpfs /var/lib/zookeeper",
            "umount /var/lib/zookeeper; rmdir /var/lib/zookeeper",
            "the time of an fsync for /var/lib/zookeeper: No space left",
        ),
    ],
    ids=["failed unit", "skipped script", "no find", "myid", "meta.properties", "fsync"],
)
def test_a_check_that_cannot_run_is_a_problem(hosts, operator, change, undo, finding):
    host = hosts["kafka1"]
    host.sh(f"{change}; systemctl daemon-reload")
    try:
        output = operator.deploy("check", check=1).output
    finally:
        host.sh(f"{undo}; systemctl daemon-reload")
    assert re.search(r"(?im)^\W*problem.*could not check", output) and finding in " ".join(output.split())
    assert "No problems found" not in output


def test_a_cluster_starts_with_the_system_calls_of_ubuntu_18_04(hosts, operator):
    """The agent gets the calls of Linux 4.15, and systemd forgets the group that came with version 239."""
    host = hosts["kafka1"]
    (library,) = pathlib.Path("/usr/lib").glob("*/systemd/libsystemd-shared-*.so")
    host.write(f"{library}.new", library.read_bytes().replace(b"@system-service\0", b"@unknown-group_\0"))
    host.run("mv", f"{library}.new", library)
    host.write("/root/old_kernel.py", pathlib.Path(old_kernel.__file__).read_text())
    # Debian's Python, because the host has only the machine's /usr, /etc and /var.
    sshd = ssh_hosts.SSHD_UNIT.replace("ExecStart=", "ExecStart=/usr/bin/python3 /root/old_kernel.py 4.15 ")
    host.write("/etc/systemd/system/ssh.service", sshd)
    host.power_off()
    host.boot()

    # Before Linux 5.8, a check of another user's permissions easily answers for root.
    host.sh("mkdir -m 700 /var/lib/kafka; touch /var/lib/kafka/notes")
    assert "/var/lib/kafka is not writable by kafka" in operator.deploy("check", check=1).output
    host.sh("rm -r /var/lib/kafka")

    assert "No problems found" in operator.deploy("check").output
    operator.deploy("apply")
    filters = host.sh("grep -h ^SystemCallFilter= /etc/systemd/system/kz-*.service")
    assert set(re.findall(r"@(\S+)", filters)) <= set(GROUPS_OF_SYSTEMD_237)
    # systemd 237 ignores ProtectKernelLogs=, so the filter itself must deny reading the kernel's log.
    denied = host.sh("cd /etc/systemd/system; systemctl show --value -p SystemCallFilter kz-*.service")
    assert "syslog" in denied.split()
