"""A command that a hint suggests reaches the cluster that the user is working on, and a shell can run it as it is."""

import re
import shlex

import pytest

import kzlib


def suggested(stderr):
    return [shlex.split(command) for command in re.findall(r"`(kz [^`]*)`", stderr)]


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    properties = "auto.create.topics.enable=false\n"
    dev = kzlib.Dev(kz, tmp_path_factory.mktemp("suggested"), properties=properties).start()
    try:
        dev.create_topic("orders")
        yield dev
    finally:
        dev.stop()


def test_the_command_has_the_address_and_the_client_properties(cluster, tmp_path):
    properties = tmp_path / "my `client`.properties"
    properties.write_text("client.id=test\n")
    p = cluster.tool("produce", "invoices", "--command-config", properties, input="x\n", check=1)
    command = f"kz topics create invoices -b {cluster.bootstrap} --command-config {shlex.quote(str(properties))}"
    assert f"create it with `{command}`" in p.stderr
    kzlib.run(cluster.kz, *shlex.split(command)[1:], check=0)
    cluster.tool("produce", "invoices", input="x\n", check=0)


def test_the_command_has_the_context(cluster, tmp_path):
    env = {"KZ_CONFIG": str(tmp_path / "kz.toml")}
    kzlib.run(cluster.kz, "context", "add", "staging", "-b", cluster.bootstrap, env=env, check=0)
    p = kzlib.run(cluster.kz, "produce", "absent", "--context", "staging", input="x\n", env=env, check=1)
    assert suggested(p.stderr)[0] == ["kz", "topics", "create", "absent", "--context", "staging"]


def test_a_name_that_looks_like_a_command_is_shown_unchanged(cluster):
    p = cluster.tool("lag", "`kz status`", check=1)
    assert "group '`kz status`' does not exist" in p.stderr


@pytest.mark.parametrize(
    "words",
    ["topics describe ordrs", "get-offsets --topic ordrs", "produce ordrs", "consume ordrs", "configs get ordrs"],
)
def test_a_misspelled_topic_gets_the_similar_name(cluster, words):
    assert "hint: did you mean orders? " in cluster.tool(*words.split(), input="x\n", check=1).stderr


def test_a_misspelled_group_gets_the_similar_name(cluster):
    words = "--reset-offsets --group billing --topic orders --to-earliest --execute --yes".split()
    cluster.tool("consumer-groups", *words, check=0)
    assert "hint: did you mean billing? " in cluster.tool("lag", "biling", check=1).stderr
