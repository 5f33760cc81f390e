"""Runs kazoo's own test suite (part of its package) against kz servers.

kazoo's harness starts servers by running `java`. A wrapper with that name comes first in PATH and starts kz with the
same configuration file and -D flags."""

import os
import pathlib
import xml.etree.ElementTree

import pytest

import kzlib
from kzlib.system import namespaces

# Expected failures with a standalone server, and their reasons. With three Apache ZooKeeper 3.8 servers, all tests pass
# except for three that kazoo skips (two need Kerberos, one needs kazoo's CI).
STANDALONE_FAILURES = {
    "test_client.TestClient.test_update_host_list": "needs a second server",
    "test_eventlet_handler.TestEventletClient.test_update_host_list": "needs a second server",
    "test_gevent_handler.TestGeventClient.test_update_host_list": "needs a second server",
    "test_client.TestReconfig": "a standalone server returns Unimplemented, as Apache's does",
    "test_connection.TestReadOnlyMode": "stops two servers of three",
}
# These tests send an invalid reconfig request without permission, and expect the error of its validation. kz checks the
# permission first (docs/reference/differences.md).
# tests/e2e/zookeeper/test_reconfig.py checks those errors with permission.
PERMISSION_FIRST = ("test_client.TestReconfig.test_add_remove_observer", "test_client.TestReconfig.test_bad_input")
# Tests that may fail with this specific error because of a race in kazoo. start() waits for the session, which is
# established before SASL, and then checks that it is still connected. If the server rejects the password before that
# thread wakes up, start() raises a timeout instead of AuthFailedError.
RACES = {
    "test_sasl.TestLegacySASLDigestAuthentication.test_invalid_sasl_auth": "KazooTimeoutError: Connection time-out",
    "test_sasl.TestSASLDigestAuthentication.test_invalid_sasl_auth": "KazooTimeoutError: Connection time-out",
}
# kazoo's test_lock waits for a moment at which no thread has the lock. It misses that moment if the next thread gets
# the lock first. Its teardown then joins that thread forever, and the suite never ends.
CONFTEST = """
def pytest_collection_modifyitems(items):
    items[:] = [item for item in items if item.name != "test_lock"]
"""


def fake_java(directory, kz):
    """Writes a `java` script that starts kz, and returns its directory."""
    java = pathlib.Path(directory) / "java"
    java.write_text(f"""#!/bin/sh
flags=
while [ $# -gt 0 ]; do
  case $1 in
    -cp) shift ;;
    -D*) flags="$flags $1" ;;
    org.apache.zookeeper.server.quorum.QuorumPeerMain) shift; break ;;
  esac
  shift
done
SERVER_JVMFLAGS=$flags exec {kz} zk-server start-foreground "$1"
""")
    java.chmod(0o755)
    return directory


class Suite:
    """Runs kazoo's tests in their own network namespace, because one test requires port 2181 to be unused."""

    def __init__(self, directory, env):
        self.dir, self.env = directory, env
        (directory / "conftest.py").write_text(CONFTEST)
        self.process = self.start("report", "kazoo.tests")

    def start(self, name, *which):
        return kzlib.Process(
            [
                *namespaces.unshare("-n"), "sh", "-c", 'ip link set lo up && exec "$0" "$@"',
                kzlib.interop_python(), "-m", "pytest",
                "-q", "-p", "no:cacheprovider", "--timeout", "120", f"--junitxml={self.dir}/{name}.xml",
                "--pyargs", *which,
            ],
            self.dir / f"{name}.txt",
            env=self.env,
            cwd=self.dir,
        )  # fmt: skip

    def results(self, name="report"):
        """Returns {test name: (pytest node id, first line of the failure message or False)}."""
        out = {}
        for case in xml.etree.ElementTree.parse(self.dir / f"{name}.xml").iter("testcase"):
            module, *words = [*case.get("classname").rpartition("kazoo.tests.")[2].split("."), case.get("name")]
            problem = case.find("failure") if case.find("failure") is not None else case.find("error")
            place = "::".join([f"kazoo.tests.{module}", *words])
            out[".".join([module, *words])] = (
                place,
                problem is not None and (problem.get("message") or "").partition("\n")[0],
            )
        return out


@pytest.fixture(scope="module")
def suites(kz, tmp_path_factory):
    """Starts the one-server and three-server suites concurrently, since both are mostly idle."""
    running = {}
    for servers in (1, 3):
        directory = tmp_path_factory.mktemp(f"kazoo-{servers}")
        bin_dir = fake_java(directory, os.path.abspath(kz))
        env = {
            **os.environ,
            "PATH": f"{bin_dir}:{os.environ['PATH']}",
            "ZOOKEEPER_CLASSPATH": "kz",
            "ZOOKEEPER_VERSION": "3.8.0",
            "ZOOKEEPER_JAAS_AUTH": "digest",
            "ZOOKEEPER_CLUSTER_SIZE": str(servers),
            "ZOOKEEPER_PORT_OFFSET": "21000",
        }
        running[servers] = Suite(directory, env)
    yield running
    for suite in running.values():
        suite.process.stop()


@pytest.mark.parametrize("servers", [1, 3])
def test_kazoos_own_suite(suites, servers):
    suite = suites[servers]
    suite.process.p.wait(1200)
    expected = {} if servers == 3 else STANDALONE_FAILURES

    def failures(results):
        return {
            name: why
            for name, (_, why) in results.items()
            if why is not False
            and not any(name.startswith(known) for known in expected)
            and not (name in PERMISSION_FIRST and why.endswith("NoAuthError"))
            and not why.endswith(RACES.get(name, "\n"))
        }

    results = suite.results()
    assert len(results) > 480, f"only {len(results)} tests: {suite.process.output()[-2000:]}"
    failed = failures(results)
    if failed:  # kazoo's timeouts assume an idle machine, so rerun failures; a real bug fails again
        assert len(failed) < 10, "\n".join(f"{name}: {why}" for name, why in failed.items())
        suite.start("again", *(results[name][0] for name in failed)).wait_for_exit()
        failed = failures(suite.results("again"))
    assert not failed, "\n".join(f"{name}: {why}" for name, why in failed.items())
