"""A pytest plugin that sets up the environment of all tests, so that they neither depend on the user's configuration
nor change it.

The time zone, the locale, the umask, the resource limits and the ports in use stay as they are. kz must work with any
of them, and a test that expects one sets it itself."""

import os
import re
import signal
import tempfile

import pytest

from kzlib.plugins import jvm_guard

# What kz reads, also on behalf of Apache's scripts and the JVM. Settings of the tests, such as KZ_SANITIZER, remain.
KZ_VARIABLES = re.compile(
    r"KZ_(CONFIG|CONTEXT|ROLE|SESSION_WATCHDOG|STRICT_EXIT|\w+_ROOT|(LOG|TLS|UI)_\w+)"
    r"|(KAFKA_|ZOO|ZK_|JMX|KRB5)\w*|\w*(JVMFLAGS|JAVA_OPTIONS)|JAVA_TOOL_OPTIONS|EXTRA_ARGS|LOG_DIR|SIGNAL"
    r"|NO_COLOR|NOTIFY_SOCKET|JOURNAL_STREAM"
)
# What makes a program read the user's files although HOME has changed.
HOME_VARIABLES = re.compile(r"XDG_\w+|BASH_ENV|ENV|ZDOTDIR|HISTFILE|INPUTRC|EDITRC|KCAT_CONFIG")
_home = pytest.StashKey[str]()


def remove_variables(patch, pattern):
    for name in filter(pattern.fullmatch, list(os.environ)):
        patch.delenv(name)


def bypass_proxy(patch, hosts):
    for name in "no_proxy", "NO_PROXY":
        patch.setenv(name, hosts)


def pytest_configure(config):
    """Applies to all suites. Some download with Maven, Go, npm or pip, and so the proxy and HOME remain."""
    patch = pytest.MonkeyPatch()
    config.add_cleanup(patch.undo)
    remove_variables(patch, KZ_VARIABLES)
    if "KZ_ASSERT_NONBLOCKING" not in os.environ:
        patch.setenv("KZ_ASSERT_NONBLOCKING", "1")  # a broker aborts if a reactor or control thread accesses a file
    patch.setenv("PATH", f"{os.environ['PATH']}:/usr/sbin:/sbin")  # Debian gives these only to root
    for number in signal.SIGHUP, signal.SIGINT:
        if signal.getsignal(number) is signal.SIG_IGN:  # under nohup or `&`; a child inherits that, but no handler
            signal.signal(number, lambda *_: None)
    bypassed = os.environ.get("no_proxy") or os.environ.get("NO_PROXY")
    if bypassed != "*":
        bypass_proxy(patch, ",".join(filter(None, [bypassed, "localhost,127.0.0.1,::1"])))
    home = tempfile.TemporaryDirectory(prefix="kz-home-")
    config.add_cleanup(home.cleanup)
    config.stash[_home] = home.name


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item):
    """The folders of `make test` download nothing. Their tests and fixtures get an empty HOME, and use no proxy."""
    with pytest.MonkeyPatch.context() as patch:
        if jvm_guard.is_guarded(item):
            remove_variables(patch, HOME_VARIABLES)
            patch.setenv("HOME", item.config.stash[_home])
            patch.setenv("KRB5RCACHEDIR", item.config.stash[_home])  # Kerberos keeps a file per user in /var/tmp
            bypass_proxy(patch, "*")
        yield
