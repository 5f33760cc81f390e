"""The verbs and rules of `kz dev` as the consumers of Java and franz-go observe them, and with group.protocol=consumer.

tests/tools/repeat-dev.sh repeats these."""

import fcntl

import pytest

import kzlib
from kzlib.scenarios import dev_consumers, dev_races

CLIENTS = kzlib.REPO / "tests/interop/dev_clients"


@pytest.fixture(scope="session")
def build(request, tmp_path_factory):
    """Returns build(product, command), which runs the command once for all workers, in the directory of the clients.

    The command gets the path of the product as its argument "OUTPUT", and `build` returns that path."""
    directory = tmp_path_factory.getbasetemp()
    if hasattr(request.config, "workerinput"):
        directory = directory.parent

    def run_once(product, *command):
        output = directory / product
        with open(directory / f"{product}.lock", "w") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            if not output.exists():
                words = [output if word == "OUTPUT" else word for word in command]
                kzlib.run(*words, cwd=CLIENTS, timeout=10 * kzlib.LIMIT, check=0)
        return output

    return run_once


@pytest.mark.parametrize("race", dev_races.GROUP_RACES)
def test_race_with_the_consumer_protocol(start_dev, race):
    race(start_dev, dev_consumers.LIBRDKAFKA, ["group.protocol=consumer"])


def java(build):
    jars = f"{kzlib.peers()}/kafka-4.4.0/libs/*"
    classes = build("java-consumer", "javac", "-cp", jars, "-d", "OUTPUT", "LineConsumer.java")
    return [*kzlib.Jvm.command("256M"), "-cp", f"{classes}:{jars}", "LineConsumer"]


def franz_go(build):
    return [build("go-consumer", "go", "build", "-o", "OUTPUT", "./consumer")]


# The clients alternate, so that fewer JVMs start at the same time.
@pytest.mark.parametrize("client", [java, franz_go])
@pytest.mark.parametrize("scenario", dev_consumers.SCENARIOS)
@pytest.mark.parametrize("repetition", range(dev_consumers.repetitions(3)))
def test_consumer(start_dev, build, client, scenario, repetition):
    scenario(start_dev, client(build))
