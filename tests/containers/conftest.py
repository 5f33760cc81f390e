"""Fixtures for the container tests: each engine with the images, one at a time, and compose projects on it."""

import json
import pathlib

import pytest

import kzlib
from kzlib.system import containers

PUBLIC_ADDRESS = "192.0.2.10"  # an address of the lab that containers can reach too


@pytest.fixture(scope="session", params=[containers.Docker, containers.Podman], ids=lambda kind: kind.name)
def shared_engine(kz, request):
    with request.param() as engine:
        engine.run("ip", "address", "add", PUBLIC_ADDRESS, "dev", "lo", check=0)
        engine.build_images(kz)
        yield engine


@pytest.fixture
def engine(shared_engine):
    """The engine. The test runs in the lab's network. If it fails, its report has the end of each container's log."""
    engine = shared_engine
    with engine.network():
        yield engine
    for name in engine.containers():
        print(f"---- {name}\n{engine.logs(name)[-4000:]}")
    engine.remove_containers_and_volumes()


@pytest.fixture
def compose(engine):
    """Returns a project for compose files. Relative names are those in compose/."""

    def project(*files, env=None):
        return containers.Compose(
            engine, *(pathlib.Path(__file__).parent / "compose" / file for file in files), env=env
        )

    return project


@pytest.fixture
def client():
    return Kcat


class Kcat:
    """kcat, connected to a published port. `settings` are librdkafka's, as KEY=VALUE."""

    def __init__(self, bootstrap, *settings):
        self.argv = [kzlib.require("kcat"), "-b", bootstrap, *(f"-X{setting}" for setting in settings)]

    def metadata(self):
        return json.loads(kzlib.run(*self.argv, "-L", "-J", check=0).stdout)

    def brokers(self):
        return {broker["id"]: broker["name"] for broker in self.metadata()["brokers"]}

    def partitions(self, topic):
        return next((entry["partitions"] for entry in self.metadata()["topics"] if entry["topic"] == topic), [])

    def produce(self, value, topic="greetings"):
        kzlib.run(*self.argv, "-P", "-t", topic, input=value, check=0)

    def consume(self, topic="greetings"):
        """Returns the next record of a consumer group, and commits its offset."""
        return kzlib.run(
            *self.argv, "-G", "readers", "-Xauto.offset.reset=earliest", "-Xfetch.wait.max.ms=10", "-c1", "-q", topic,
            check=0,
        ).stdout.strip()  # fmt: skip

    def check_round_trip(self, value="hello"):
        self.produce(value)
        assert self.consume() == value
