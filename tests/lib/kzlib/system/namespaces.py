"""Command prefixes that create and enter Linux namespaces, for any user.

A user other than root becomes the root of a new user namespace. That root ignores the permissions of the user's files,
and no second user exists there. A test of permissions must therefore not use these prefixes unless it has the marker
root."""

import functools
import os

import pytest

import kzlib

IS_ROOT = os.geteuid() == 0
# A server that takes itself for root would create /tmp/hsperfdata_root, which the real root could then not use.
_NO_JPS_ENTRY = ("env", "JDK_JAVA_OPTIONS=-XX:-UsePerfData")
_UNSHARE = ("unshare",) if IS_ROOT else (*_NO_JPS_ENTRY, "unshare", "--map-root-user")


@functools.cache
def why_unavailable():
    """Returns "" if this user can create namespaces and mount file systems in them."""
    probe = kzlib.run(*_UNSHARE, "--net", "--pid", "--fork", "--mount-proc", "ip", "link", "set", "lo", "up")
    if probe.returncode == 0:
        return ""
    remedy = "run it outside a container, or in a privileged one" if IS_ROOT else "allow user namespaces, or use root"
    return f"needs namespaces ({probe.stderr.strip()}); {remedy}: see docs/internals/testing.md#privileges"


def unshare(*options):
    """Returns the prefix that runs a command in new namespaces. Skips the test if the system does not allow that."""
    if reason := why_unavailable():
        pytest.skip(reason)
    return [*_UNSHARE, *options]


def nsenter(pid, *options):
    """Returns the prefix that runs a command in namespaces of a process that unshare() has started."""
    if IS_ROOT:
        return ["nsenter", *options]
    return [*_NO_JPS_ENTRY, "nsenter", f"--user=/proc/{pid}/ns/user", "--preserve-credentials", *options]


def with_hosts_file(path):
    """Returns the prefix that runs a command with this file as /etc/hosts."""
    return unshare("--mount", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', path)
