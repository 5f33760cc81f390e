"""A change that deletes records or znodes asks first on a terminal, and a dry run shows only real changes."""

import json

import pytest

import kzlib
from kzlib.tools.terminal import Terminal

QUESTION = r"\? \[y/N\] "


def overrides(dev, topic):
    rows = json.loads(dev.tool("configs", "--describe", "--topic", topic, "-o", "json", check=0).stdout)
    return {row["key"]: row["value"] for row in rows}


def set_on_terminal(dev, home, topic, *words):
    return Terminal([dev.kz, "configs", "set", topic, *words, "-b", dev.bootstrap], home)


def zk_cli(dev, *words, check=0):
    return kzlib.run(dev.kz, "zk-cli", "-server", dev.zookeeper, *words, check=check)


def test_a_lower_retention_asks(dev, topic, tmp_path):
    dev.create_topic(topic)
    for reply, status, expected in ("n", 1, {}), ("y", 0, {"retention.ms": "7"}):
        t = set_on_terminal(dev, tmp_path, topic, "retention.ms=7")
        t.expect("older than 7 ms will be deleted")
        t.expect(rf"Change topic {topic}: retention.ms=7 \(currently 604800000, the default\)" + QUESTION)
        t.type(reply + "\r")
        assert (t.end(), "Completed" in t.text, overrides(dev, topic)) == (status, status == 0, expected)


def test_the_answer_applies_only_to_the_values_in_the_question(dev, topic, tmp_path):
    dev.create_topic(topic)
    t = set_on_terminal(dev, tmp_path, topic, "retention.ms=1d")
    t.expect(QUESTION)
    dev.tool("configs", "set", topic, "retention.ms=-1", check=0)
    t.type("y\r")
    assert t.end() == 1 and "nothing was changed" in t.text and overrides(dev, topic) == {"retention.ms": "-1"}


def test_other_changes_and_scripts_get_no_question(dev, topic, tmp_path):
    dev.create_topic(topic)
    assert set_on_terminal(dev, tmp_path, topic, "retention.ms=30d").end() == 0
    assert set_on_terminal(dev, tmp_path, topic, "retention.ms=2d", "--yes").end() == 0
    dev.tool("configs", "set", topic, "retention.ms=1d", check=0)
    (script := tmp_path / "kafka-configs.sh").symlink_to(dev.kz)
    change = "--alter", "--topic", topic, "--add-config", "retention.ms=5"
    t = Terminal([script, "--bootstrap-server", dev.bootstrap, *change], tmp_path)
    assert t.end() == 0 and t.text.strip() == f"Completed updating config for topic {topic}."


@pytest.mark.parametrize("tool, option", [("configs", "--add-config"), ("topics", "--config")])
def test_a_change_through_zookeeper_asks_too(dev, topic, tmp_path, tool, option):
    dev.create_topic(topic)
    change = "--alter", "--topic", topic, option, "cleanup.policy=compact"
    t = Terminal([dev.kz, tool, "--zookeeper", dev.zookeeper, *change], tmp_path)
    t.expect("Compaction will delete")
    t.expect(QUESTION)
    t.type("n\r")
    assert t.end() == 1 and "compact" not in zk_cli(dev, "get", f"/config/topics/{topic}").stdout


def test_a_dry_run_omits_what_is_set_already(dev, topic):
    def dry_run(*words):
        return dev.tool("configs", *words, "--dry-run", check=0).stdout

    dev.create_topic(topic, 1, "--config", "retention.ms=30d")
    assert dry_run("set", topic, "retention.ms=30d") == "Would change nothing.\n"
    assert "retention.ms" not in dry_run("set", topic, "retention.ms=30d", "max.message.bytes=5000")
    quota = "--alter", "--client", topic, "--add-config", "producer_byte_rate=5"
    dev.tool("configs", *quota, check=0)
    kzlib.wait_for("the quota", lambda: dry_run(*quota) == "Would change nothing.\n")


def test_a_new_password_names_the_one_that_stays(dev):
    for mechanism in "SCRAM-SHA-256", "SCRAM-SHA-512":
        done = dev.tool("configs", "--alter", "--user", "eve", "--add-config", f"{mechanism}=[password=x]", check=0)
        kzlib.wait_for(mechanism, lambda m=mechanism: m in dev.tool("configs", "--describe", "--user", "eve").stdout)
    assert "can still log in with the SCRAM-SHA-256 password" in done.stderr


def test_deleteall_asks(dev, tmp_path):
    def deleteall(*program, more=()):
        return Terminal([*program, "-server", dev.zookeeper, "deleteall", "/app", *more], tmp_path)

    def exists():
        return zk_cli(dev, "stat", "/app", check=None).returncode == 0

    zk_cli(dev, "create", "/app")
    for count, reply, meanwhile, status in (1, "n", None, 1), (1, "y", "/app/new", 1), (2, "y", None, 0):
        t = deleteall(dev.kz, "zk-cli")
        t.expect(rf"Delete /app \({count} znode.*\)" + QUESTION)
        if meanwhile:
            zk_cli(dev, "create", meanwhile)
        t.type(reply + "\r")
        assert (t.end(), exists()) == (status, status != 0)

    (script := tmp_path / "zkCli.sh").symlink_to(dev.kz)
    for run in lambda: deleteall(script), lambda: deleteall(dev.kz, "zk-cli", more=["--yes"]):
        zk_cli(dev, "create", "/app")
        assert run().end() == 0 and not exists()


def test_deleteall_asks_in_the_interactive_shell(dev, tmp_path):
    zk_cli(dev, "create", "/typed")
    t = Terminal([dev.kz, "zk-cli", "-server", dev.zookeeper], tmp_path)
    t.expect(r"CONNECTED\) 0\] ")
    t.type("deleteall /typed\ry\r")  # a pasted line is no answer
    t.expect(QUESTION)
    t.type("\x04")
    t.expect(r"CONNECTED\) 1\] ")
    zk_cli(dev, "stat", "/typed")
    t.type("deleteall /typed\r")
    t.expect(QUESTION)
    t.type("yes\r")
    t.expect(r"yes\s.*CONNECTED\) 2\] ")
    t.type("quit\r")
    assert t.end() == 0
    zk_cli(dev, "stat", "/typed", check=1)


def test_a_listing_keeps_its_rows_beside_an_unreadable_child(dev):
    for path in "/listed", "/listed/a", "/listed/z", "/listed/z/deep":
        zk_cli(dev, "create", path, "x")
    zk_cli(dev, "create", "/listed/secret", "x", "ip:192.0.2.1:cdrwa")
    rows = json.loads(zk_cli(dev, "ls", "/listed", "-o", "json").stdout)
    assert [(row["path"], row["version"]) for row in rows] == [
        ("/listed/a", 0),
        ("/listed/secret", None),
        ("/listed/z", 0),
    ]
    tree = zk_cli(dev, "ls", "-R", "/listed", "-o", "json", check=1)
    assert len(json.loads(tree.stdout)) == 5 and "/listed/secret" in tree.stderr


def answer_after(dev, home, words, change, question=QUESTION):
    """Makes a change while the command's question is open, and then agrees. Returns the terminal."""
    t = Terminal([dev.kz, *words], home)
    t.expect(question)
    change()
    t.type("y\r")
    return t


@pytest.mark.parametrize("through_zookeeper", [False, True])
def test_a_topic_that_is_created_again_is_not_deleted(dev, topic, tmp_path, through_zookeeper):
    def recreate():
        dev.tool("topics", "delete", topic, check=0)
        kzlib.wait_for("the new topic", lambda: dev.tool("topics", "create", topic).returncode == 0)

    dev.create_topic(topic)
    target = ["--zookeeper", dev.zookeeper] if through_zookeeper else ["-b", dev.bootstrap]
    words = ["topics", "--delete", "--topic", topic, *target]
    t = answer_after(dev, tmp_path, words, recreate)
    assert t.end() == 1 and "nothing was changed" in t.text
    assert answer_after(dev, tmp_path, words, lambda: dev.tool("topics", "describe", topic, check=0)).end() == 0


def test_records_that_arrive_during_the_question_stay(dev, topic, tmp_path):
    dev.create_topic(topic)
    dev.tool("produce", topic, "-p", 0, input="a\nb\n", check=0)
    (file := tmp_path / "offsets.json").write_text(
        json.dumps({"partitions": [dict(topic=topic, partition=0, offset=-1)]})
    )
    words = ["delete-records", "--offset-json-file", file, "-b", dev.bootstrap]
    t = answer_after(
        dev,
        tmp_path,
        words,
        lambda: dev.tool("produce", topic, "-p", 0, input="c\n", check=0),
        r"\(before 2\)" + QUESTION,
    )
    assert t.end() == 0 and dev.tool("consume", topic, check=0).stdout == "c\n"


@pytest.mark.parametrize("action", ["--delete", "--delete-offsets"])
def test_an_offset_that_is_committed_during_the_question_stays(dev, topic, tmp_path, action):
    def consume():
        return dev.tool("consume", topic, "-g", topic, "-n", 1, check=0).stdout

    dev.create_topic(topic)
    dev.tool("produce", topic, "-p", 0, input="a\nb\nc\n", check=0)
    consume()
    words = [
        "consumer-groups",
        action,
        "--group",
        topic,
        *["--topic", topic] * (action != "--delete"),
        "-b",
        dev.bootstrap,
    ]
    t = answer_after(dev, tmp_path, words, consume)
    assert t.end() == 1 and "nothing was changed" in t.text and consume() == "c\n"
    assert answer_after(dev, tmp_path, words, lambda: None).end() == 0 and consume() == "a\n"


def test_deleteall_warns_of_kafkas_metadata(dev, tmp_path):
    t = Terminal([dev.kz, "zk-cli", "-server", dev.zookeeper, "deleteall", "/brokers"], tmp_path)
    t.expect("Kafka's own metadata.*" + QUESTION)
    t.type("n\r")
    assert t.end() == 1


def test_a_reset_past_the_end_warns_without_a_java_class(dev, topic):
    dev.create_topic(topic)
    words = "--reset-offsets", "--group", topic, "--topic", topic, "--to-offset", 5, "--dry-run"
    stderr = dev.tool("consumer-groups", *words, check=0).stderr
    assert "warning: New offset (5) is higher than latest" in stderr and "org.apache" not in stderr


@pytest.mark.parametrize("tool, option", [("configs", "--add-config"), ("topics", "--config")])
def test_a_setting_that_changes_during_a_question_through_zookeeper_stays(dev, topic, tmp_path, tool, option):
    dev.create_topic(topic)
    words = [tool, "--zookeeper", dev.zookeeper, "--alter", "--topic", topic, option, "retention.ms=7"]
    t = answer_after(dev, tmp_path, words, lambda: dev.tool("configs", "set", topic, "retention.ms=-1", check=0))
    assert t.end() == 1 and "nothing was changed" in t.text and overrides(dev, topic) == {"retention.ms": "-1"}


def test_the_records_of_a_topic_that_is_created_during_the_question_stay(dev, topic, tmp_path):
    def create():
        dev.tool("topics", "delete", topic, "--if-exists", check=0)
        kzlib.wait_for("the new topic", lambda: dev.tool("topics", "create", topic).returncode == 0)
        dev.tool("produce", topic, "-p", 0, input="a\n", check=0)

    file = tmp_path / "offsets.json"
    file.write_text(json.dumps({"partitions": [dict(topic=topic, partition=0, offset=-1)]}))
    words = ["delete-records", "--offset-json-file", file, "-b", dev.bootstrap]
    missing = Terminal([dev.kz, *words], tmp_path)
    assert missing.end() == 1 and "[y/N]" not in missing.text
    create()
    assert answer_after(dev, tmp_path, words, create).end() == 1
    assert dev.tool("consume", topic, check=0).stdout == "a\n"
