"""The unmodified Kafka modules of Testcontainers start kz-kafka. The programs that use them are in modules/."""

import shutil
import sys

import pytest

import kzlib

IMAGE = "kz-kafka:7.6.0"
ENV = {
    "TESTCONTAINERS_RYUK_DISABLED": "true",  # its image cannot be pulled
    "TESTCONTAINERS_CHECKS_DISABLE": "true",
    "TESTCONTAINERS_HOST_OVERRIDE": "127.0.0.1",
    "TESTCONTAINERS_CONNECTION_MODE": "docker_host",
    "PYTHONPATH": "lib",
    **kzlib.default_jdk_env(),
}
COMMANDS = {
    "python": [sys.executable, "main.py"],
    "java": [*kzlib.Jvm.command("256M"), "-cp", ".:libs/*", "Main"],
    "go": ["./main"],
    "node": ["node", "main.js"],
}


@pytest.fixture(scope="module")
def programs():
    """Builds the programs. This runs outside the lab's network, because it downloads their dependencies."""
    script = kzlib.REPO / "tests/tools/testcontainers.sh"
    for language in COMMANDS:
        kzlib.run(script, language, env=kzlib.default_jdk_env(), check=0, timeout=1800)
    return kzlib.peers() / "testcontainers"


# One JVM runs all four of Java's cases, because it is slow to start.
@pytest.mark.parametrize(
    "language, modes",
    [
        ("python", "zookeeper"),
        ("python", "kraft"),
        ("java", "apache confluent zookeeper kraft"),
        ("go", ""),
        ("node", "zookeeper"),
        ("node", "kraft"),
    ],
)
def test_module_starts_the_image(programs, engine, language, modes):
    result = engine.run(
        *COMMANDS[language], IMAGE, *modes.split(), cwd=programs / language, env=ENV, check=0, timeout=3 * kzlib.LIMIT
    )
    assert result.stdout.splitlines() == ["consumed hello"] * max(1, len(modes.split()))


@pytest.mark.parametrize("mode", ["zookeeper", "kraft"])
def test_node_module_with_tls_and_scram(programs, engine, tmp_path, mode):
    kzlib.run(shutil.copy(kzlib.REPO / "examples/tls-scram/make-secrets.sh", tmp_path), check=0)
    result = engine.run(*COMMANDS["node"], IMAGE, mode, tmp_path / "secrets", cwd=programs / "node", env=ENV, check=0)
    assert result.stdout == "consumed hello\n"
