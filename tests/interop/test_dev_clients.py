"""The failures of `kz dev` as Java's producer, franz-go and Curator observe them, and the examples for its HTTP API."""

import shutil

import pytest
from kazoo.client import KazooClient

import kzlib
from kzlib.scenarios import dev_faults

CLIENTS = kzlib.REPO / "tests/interop/dev_clients"
BUILD_LIMIT = 10 * kzlib.LIMIT


@pytest.fixture(scope="module")
def java_command(tmp_path_factory):
    """Compiles the Java clients. The command line lacks only the name of the class."""
    directory = tmp_path_factory.mktemp("java")
    classpath = f"{directory}:{kzlib.peers()}/kafka-4.4.0/libs/*:{kzlib.peers()}/curator/libs/*"
    kzlib.run("javac", "-cp", classpath, "-d", directory, *CLIENTS.glob("*.java"), timeout=BUILD_LIMIT, check=0)
    return [*kzlib.Jvm.command("256M"), "-cp", classpath]


@pytest.fixture(scope="module")
def go_producer(tmp_path_factory):
    program = tmp_path_factory.mktemp("go") / "producer"
    kzlib.run("go", "build", "-o", program, ".", cwd=CLIENTS, timeout=BUILD_LIMIT, check=0)
    return program


@pytest.mark.parametrize("scenario", dev_faults.SCENARIOS)
def test_java(start_dev, java_command, scenario):
    scenario(start_dev, [*java_command, "LineProducer"])


@pytest.mark.parametrize("scenario", dev_faults.SCENARIOS)
def test_franz_go(start_dev, go_producer, scenario):
    if scenario is dev_faults.a_transaction_survives_a_paused_coordinator:
        # After a read timeout, franz-go 1.22 retries on the same coordinator until that broker responds.
        scenario(start_dev, [go_producer], leaves_silent_coordinator=False)
    else:
        scenario(start_dev, [go_producer])


def test_curator_survives_a_dropped_response_and_learns_of_an_expired_session(start_dev, java_command):
    cluster = start_dev(zookeepers=3)
    observer = KazooClient(cluster.zookeeper, timeout=40)
    observer.start(kzlib.LIMIT)
    observer.create("/lock")
    with dev_faults.LineClient(*java_command, "LockHolder", cluster.zookeeper) as holder:
        with cluster.fault("zookeeper.create", path="/lock", drop_response=True, times=1) as fault:
            holder.execute("lock")
        assert fault.hits == 1
        observer.sync("/lock")
        [node] = observer.get_children("/lock")  # Curator has found the znode of its first attempt
        cluster.expire_session(path=f"/lock/{node}")
        holder.execute("await-loss", "lock")


@pytest.mark.parametrize(
    "example, command",
    [("junit", "mvn -q -B test"), ("go-test", "go test"), ("node-test", "npm ci --prefer-offline && npm test")],
)
def test_example(kz, tmp_path, example, command):
    project = shutil.copytree(
        kzlib.REPO / "examples" / example, tmp_path / example, ignore=shutil.ignore_patterns("target", "node_modules")
    )
    temporary = tmp_path / "temporary"
    temporary.mkdir()

    def run(binary, status):
        env = {"KZ": str(binary), "TMPDIR": str(temporary), "MAVEN_OPTS": " ".join(kzlib.Jvm.command("384M")[1:])}
        env |= kzlib.default_jdk_env()
        result = kzlib.run("sh", "-c", command, cwd=project, env=env, timeout=BUILD_LIMIT, check=status)
        assert list(temporary.glob("kz-dev-*")) == []
        return result.stdout + result.stderr

    run(kz, 0)

    # A compacted topic rejects orders without a key, so the example fails and shows the log.
    rejecting = tmp_path / "rejecting-kz"
    rejecting.write_text(f'#!/bin/sh\nexec "{kz}" "$@" --override log.cleanup.policy=compact\n')
    rejecting.chmod(0o700)
    _, heading, log = run(rejecting, 1).partition("The servers' log ends with:")
    assert heading and "Created log" not in log
