"""The tools wait while controller_mutation_rate rejects a change. kafka-topics.sh does not, like Apache's."""

import pytest

import kzlib

pytestmark = pytest.mark.slow


@pytest.fixture
def dev(kz, tmp_path):
    server = kzlib.Dev(kz, tmp_path, properties="controller.quota.window.num=2\n").start()
    yield server
    server.stop()


def limit_mutations(dev, rate):
    dev.tool("configs", "--alter", "--user-defaults", "--add-config", f"controller_mutation_rate={rate}", check=0)


def topics(dev):
    return dev.tool("topics", "--list", "--exclude-internal", check=0).stdout.split()


@pytest.mark.parametrize("name", ["streams-application-reset", "kafka-streams-application-reset.sh"])
def test_a_streams_reset_deletes_all_internal_topics(dev, name):
    for store in "abc":
        dev.create_topic(f"app-{store}-changelog", 15)
    limit_mutations(dev, 5)
    dev.tool(name, "--application-id", "app", check=0)
    kzlib.wait_for("the deletion", lambda: topics(dev) == [])


def test_topics_are_created_extended_and_deleted(dev):
    limit_mutations(dev, 5)
    dev.create_topic("a", 15)
    dev.create_topic("b", 15)
    dev.tool("topics", "--alter", "--topic", "a|b", "--partitions", 25, check=0)
    assert dev.tool("topics", "--describe", check=0).stdout.count("PartitionCount: 25") == 2
    dev.tool("topics", "--delete", "--topic", "a|b", check=0)
    assert topics(dev) == []


def test_apaches_script_does_not_wait(dev):
    limit_mutations(dev, 1)
    dev.create_topic("a", 40)
    rejected = dev.tool("kafka-topics.sh", "--create", "--topic", "b", check=1)
    assert "The throttling quota has been exceeded." in rejected.stdout
