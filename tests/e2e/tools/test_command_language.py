"""Contexts, and the syntax that commands accept under `kz COMMAND`: verbs, units and shared options."""

import datetime
import json
import shlex

import pytest

import kzlib
from kzlib.system import namespaces
from kzlib.tools.terminal import Terminal


@pytest.fixture
def shell(dev, tmp_path):
    """Runs a kz command line with a kz.toml of its own, whose current context `production` is the cluster."""
    env = {"KZ_CONFIG": "", "KZ_CONTEXT": "", "XDG_CONFIG_HOME": str(tmp_path)}

    def run(line, check=0, **kw):
        return kzlib.run(dev.kz, *shlex.split(line), env={**env, **kw.pop("env", {})}, check=check, **kw)

    run(f"context add production -b {dev.bootstrap} --zookeeper {dev.zookeeper}")
    run.env, run.file = env, tmp_path / "kz/kz.toml"
    return run


def test_apache_s_scripts_use_a_context_only_on_request(shell, topic):
    shell(f"topics create {topic}")
    for env in ({}, {"KZ_CONTEXT": "production"}):
        assert (
            "--bootstrap-server must be specified"
            in shell(f"kafka-topics.sh --delete --topic {topic}", 1, env=env).stderr
        )
    assert topic in shell("kafka-topics.sh --context production --list").stdout
    assert "zookeeper" in shell("zkCli.sh --context production ls /").stdout
    assert "p is not a recognized option" in shell("kafka-topics.sh --context production --create -p 3", 1).stderr


@pytest.mark.parametrize("context", ["", "production"])
def test_zkcli_sh_connects_to_its_default_address_despite_a_context(kz, shell, context):
    own_network = namespaces.unshare("--net")  # the machine's port 2181 may be the user's
    env = {**shell.env, "KZ_CONTEXT": context}
    output = kzlib.run(*own_network, kz, "zkCli.sh", "-timeout", 500, "quit", env=env).stdout
    assert "Connecting to localhost:2181\n" in output


def test_confirmation_names_the_context_and_the_cluster(dev, shell, topic, tmp_path):
    shell(f"topics create {topic}")
    cluster = json.loads(shell("status -o json", None).stdout)["cluster_id"]
    for options, context in (([], "Context production"), (["-b", dev.bootstrap], "No context")):
        t = Terminal([dev.kz, "topics", "delete", topic, *options], tmp_path, **shell.env)
        t.expect(rf"{context}, cluster {cluster} at {dev.bootstrap}\r\nDelete .*\? \[y/N\] ")
        t.type("n\r")
        assert t.end() == 1
    assert Terminal([dev.kz, "topics", "delete", topic, "-y"], tmp_path, **shell.env).end() == 0


def test_contexts_are_added_and_selected(dev, shell):
    shell.file.write_text(f'# mine\n[contexts.production]  # careful\nbootstrap-server = "{dev.bootstrap}"\n')
    current = lambda: [c["context"] for c in json.loads(shell("context list -o json").stdout) if c["current"]]  # noqa: E731
    shell(f"context add test -b 127.0.0.1:{kzlib.free_port()}")
    assert current() == ["production"]
    shell("context use test")
    assert current() == ["test"] and "# mine\n[contexts.production]  # careful\n" in shell.file.read_text()
    assert shell.file.stat().st_mode & 0o077 == 0
    shell("--context production topics list")
    before = shell.file.read_text()
    for line, error in (
        ("context use prod", "available: production, test"),
        ("context add test -b h:1", "already exists"),
        ("context add a.b -b h:1", "invalid name"),
        ("context add new -b nohost", "not a list of host:port"),
        ("topics list --context prod", "available: production, test"),
        (f"topics list --context production -b {dev.bootstrap}", "cannot be combined"),
        ("zk-cli --context production ls /", "has no address that this command can use"),
        ("dump-log --context production --files x.log", "does not apply"),
    ):
        assert error in shell(line, 1).stderr
    assert shell.file.read_text() == before


def test_verbs_of_topics_and_configs(shell):
    shell("topic create a.b -p 3 -r 1 -c retention.ms=1h30m")
    shell("topics create a-b")
    shell("configs set a.b retention.bytes=10GB cleanup.policy=compact,delete")
    configs = lambda: {c["key"]: c["value"] for c in json.loads(shell("configs get a.b -o json").stdout)}  # noqa: E731
    expected = {"retention.ms": "5400000", "retention.bytes": "10000000000", "cleanup.policy": "compact,delete"}
    kzlib.wait_for("the configuration", lambda: configs() == expected)
    shell("configs unset a.b retention.bytes cleanup.policy")
    kzlib.wait_for("the configuration", lambda: configs() == {"retention.ms": "5400000"})
    assert len(json.loads(shell("topics describe a.b -o json").stdout)) == 3
    assert "'nosuch' does not exist" in shell("topics delete a.b nosuch", 1).stderr
    shell("topics delete a.b")
    kzlib.wait_for("the deletion", lambda: "a.b" not in shell("topics list").stdout.split())
    assert "a-b" in shell("topics list").stdout.split()


def test_reset_by_verb(shell):
    shell("topics create payments")
    shell("produce --topic payments", input="1\n2\n3\n4\n")
    shell("consume payments -g billing")
    offset = lambda: json.loads(shell("lag --group billing -o json").stdout)[0]["current_offset"]  # noqa: E731
    for position, expected in (
        ("earliest", 0),
        ("+3", 3),
        ("-1", 2),
        ("1", 1),
        ("end", 4),
        ("start --dry-run", 4),
        ("1h", 0),
    ):
        shell(f"group reset billing --to {position}")
        assert offset() == expected
    assert "invalid value 'soon' for --to" in shell("group reset billing --to soon", 1).stderr
    for line in (
        "group reset biling --to end",
        "group reset biling --to end -t payments",
        "consumer-groups --reset-offsets --group biling --topic payments --to-latest --execute",
    ):
        assert "did you mean billing?" in shell(line, 1).stderr
    assert shell("group list").stdout == "billing\n"


def test_misspelled_names(shell):
    shell("topics create invoices")
    shell("produce invoices", input="x\n")
    shell("consume invoices -g accounting")
    for line, name in (
        *((f"{command} invoces", "invoices") for command in ("consume", "produce", "topics describe", "configs get")),
        ("get-offsets --topic invoces", "invoices"),
        *((f"{command} acounting", "accounting") for command in ("lag", "group describe", "group delete")),
        ("configs set invoices retension.ms=1", "retention.ms"),
        ("topics create other -c retension.ms=1", "retention.ms"),
        ("config explain retension.ms", "retention.ms"),
        ("topics descibe invoices", "`kz topics describe`"),
    ):
        assert f"did you mean {name}?" in shell(line, 1).stderr, line


def test_consume_syntax(dev, shell, topic, tmp_path):
    shell(f"topics create {topic} -p 3")
    shell(f"topics create {topic}-b")
    for partition in range(3):
        shell(f"produce {topic} -p {partition} -k k -H h=1", input=f"v{partition}\n")
    shell(f"produce {topic}-b", input="other\n")
    assert shell(f"consume --topic {topic} --from-beginning -p 0,2").stdout == "v0\nv2\n"
    out = shell(rf"consume {topic} {topic}-b --tail 1 --format '%t %p@%o %k=%v %h 5%%\n'").stdout
    assert out == f"{topic} 2@0 k=v2 h=1 5%\n{topic}-b 0@0 =other  5%\n"
    assert sorted(shell(f"consume {topic} {topic}-b -g {topic}").stdout.split()) == ["other", "v0", "v1", "v2"]
    assert "invalid sequence '%x'" in shell(f"consume {topic} --format %x", 1).stderr
    in_china = datetime.datetime.now(datetime.timezone(datetime.timedelta(hours=8))) - datetime.timedelta(minutes=30)
    assert shell(f"consume {topic}-b --since '{in_china:%F %R}'", env={"TZ": "CST-8"}).stdout == "other\n"
    assert "in the future" in shell(f"consume {topic}-b --since '{in_china:%F %R}'", env={"TZ": "UTC"}).stderr
    t = Terminal([dev.kz, "consume", topic, "--grep", "nothing"], tmp_path, **shell.env)
    t.expect("no records found: none of the 3 records matches")
    assert t.end() == 0


@pytest.mark.parametrize(
    "line,shown",
    [
        ("configs --describe --broker-defaults", "Default configs"),
        ("broker-api-versions", "Produce"),
        ("cluster cluster-id", "Cluster ID"),
        ("transactions list", "TransactionalId"),
        ("can-stop 0", "Broker 0"),
    ],
)
def test_watch_repeats(dev, tmp_path, line, shown):
    p = kzlib.Process([dev.kz, *line.split(), "-b", dev.bootstrap, "--watch"], tmp_path / "out")
    try:
        kzlib.wait_for("a refresh", lambda: p.output().count(shown) >= 2)
    finally:
        p.stop()


def test_watch_never_repeats_a_change(shell):
    for line in (
        "configs set t retention.ms=1",
        "acls --add --allow-principal User:a --topic t",
        "cluster unregister -i 1",
    ):
        assert "--watch applies only to" in shell(f"{line} --watch", 1).stderr


def test_options_that_name_a_file_take_a_pipe(dev, topic):
    dev.create_topic(topic)
    offsets = json.dumps({"version": 1, "partitions": [{"topic": topic, "partition": 0, "offset": -1}]})
    dev.tool("delete-records", "--offset-json-file", "/dev/stdin", input=offsets, check=0)
    # The properties are read more than once.
    p = kzlib.run(
        dev.kz,
        "topics",
        "list",
        "--command-config",
        "/dev/stdin",
        input=f"bootstrap.servers={dev.bootstrap}\nretries=x\n",
        check=1,
    )
    assert "retries" in p.stderr


def test_small_commands(kz, own_dev):
    assert kzlib.run(kz, "config", "explain", "retention.ms", check=0).stdout.startswith("retention.ms")
    assert "-Dzookeeper" not in kzlib.run(kz, "config", "explain", "server.3", check=0).stdout
    assert "complete -c kz" in kzlib.run(kz, "completion", env={"SHELL": "/usr/bin/fish"}, check=0).stdout
    text = kzlib.run(kz, "deploy", "logs", "--help", check=0).stdout
    assert "--follow" in text and "--throttle" not in text and "rollback" not in text
    assert "broker 0 restarted" in kzlib.run(kz, "dev", "restart", "--data-dir", own_dev.data, check=0).stdout
    tried = own_dev.log().partition("Try:\n")[2].partition("\n\n")[0]
    assert kzlib.run("sh", "-ec", tried, check=0).stdout == "Created topic hello.\nworld\n"


def test_a_remedy_names_the_cluster_that_the_user_selected(dev, shell, topic):
    for target in ("--context production", f"-b {dev.bootstrap}"):
        assert f"`kz topics create {topic} {target}`" in shell(f"produce {topic} {target}", 1).stderr
    assert f"`kz topics create {topic} --context production`" in shell(f"produce {topic}", 1).stderr


@pytest.mark.parametrize(
    "line,remedy",
    [
        ("create topic x", "`kz topic create x`"),
        ("topics create x --replicas 1", "--replication-factor?"),
        ("topics create x -r3", "number of running brokers"),
        ("topics create T", "--if-not-exists"),
        ("topics create x -c retention.ms=7days", "retention.ms=7d"),
        ("topics alter T -p 1", "copy it to a new topic"),
        ("topics alter T -r 2", "--replication-factor 2 --context production`"),
        ("topics list --json", "--output json"),
        ("configs set T log.retention.hours=1", "retention.ms=7d"),
        ("produce T hello", "pipe text"),
        ("consume T -o beginning", "--offset"),
        ("consume T -f %v", "--format"),
        ("consume T --since 26-12-29", "expected an age"),
        ("group reset g earliest", "--to POSITION"),
        ("group reset g --to 2999-01-01", "in the future"),
        ("group reset g --to 1798527316000", "looks like a timestamp"),
        ("context remove production", "kz.toml"),
    ],
)
def test_a_common_mistake_gets_a_remedy(shell, topic, line, remedy):
    shell(f"topics create {topic} -p 2")
    assert remedy in shell(line.replace("T", topic), 1).stderr


def test_the_data_of_zk_cli_is_not_an_option(dev, shell, topic):
    assert "Unrecognized option: -y" in shell(f"zk-cli -b {dev.zookeeper} create /{topic} -y", 1).stderr
