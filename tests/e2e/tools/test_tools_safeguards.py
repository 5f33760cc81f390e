"""Safeguards in the tools: confirmation before destructive changes, dry runs, JSON output without prose, and reports of
missing data and partial failures."""

import concurrent.futures
import contextlib
import json
import re
import signal

import pytest

import kzlib
from kzlib.kafka.cluster import Cluster
from kzlib.tools.terminal import Terminal


def plan_file(directory, topic, *partitions, **more):
    path = directory / "plan.json"
    path.write_text(
        json.dumps(
            {
                "version": 1,
                "partitions": [{"topic": topic, "partition": p, "replicas": [0], **more} for p in partitions],
            }
        )
    )
    return path


@pytest.mark.parametrize(
    "line, question",
    [
        ("topics --zookeeper {zk} --delete --topic {topic}", "Delete topic .* with all records"),
        ("topics --zookeeper {zk} --alter --topic {topic} --partitions 2", "Increase topic .* to 2 partitions"),
        ("reassign-partitions --zookeeper {zk} --execute --reassignment-json-file {plan}", "Move 1 partition"),
        (
            "features --bootstrap-server {at} downgrade --metadata 3.3-IV0 --unsafe",
            "Downgrade metadata.version to 3.3-IV0, which may lose",
        ),
        (
            "delegation-tokens --bootstrap-server {at} --expire --hmac AAAA --expiry-time-period -1",
            "Expire the token now",
        ),
    ],
    ids=["delete", "alter", "reassign", "features", "tokens"],
)
def test_declined_confirmation_and_dry_run_change_nothing(dev, topic, tmp_path, line, question):
    dev.create_topic(topic)
    argv = [
        dev.kz,
        *line.format(zk=dev.zookeeper, at=dev.bootstrap, topic=topic, plan=plan_file(tmp_path, topic, 0)).split(),
    ]
    t = Terminal(argv, tmp_path)
    t.expect(question + r".*\? \[y/N\] ")
    t.type("n\r")
    assert t.end() == 1
    assert ("Can not " if line.startswith("features") else "Would ") in kzlib.run(*argv, "--dry-run").stdout
    described = dev.tool("topics", "--zookeeper", dev.zookeeper, "--describe", "--topic", topic, check=0).stdout
    assert "PartitionCount: 1\t" in described and "MarkedForDeletion" not in described


def test_json_is_the_same_through_zookeeper(dev, topic):
    dev.create_topic(topic, 2, "--config", "retention.ms=5000")

    def rows(tool, *words):
        return json.loads(dev.tool(tool, *words, "--topic", topic, "-o", "json", check=0).stdout)

    for action in "--list", "--describe":
        assert rows("topics", action, "--zookeeper", dev.zookeeper) == rows("topics", action) != []
    assert rows("configs", "--describe", "--zookeeper", dev.zookeeper) == [
        {"entity_type": "topic", "entity": topic, "key": "retention.ms", "value": "5000"}
    ]
    dev.tool("configs", "--alter", "--user", "CN=a b", "--add-config", "producer_byte_rate=5", check=0)
    p = dev.tool("configs", "--describe", "--zookeeper", dev.zookeeper, "--entity-type", "users", "-o", "json", check=0)
    assert [(row["user"], row["client_id"], row["key"]) for row in json.loads(p.stdout)] == [
        ("CN=a b", None, "producer_byte_rate")
    ]


def test_json_output_contains_no_prose(dev, topic, tmp_path):
    assert (
        json.loads(dev.tool("topics", "--describe", "--topic", topic, "--if-exists", "-o", "json", check=0).stdout)
        == []
    )
    dev.create_topic(topic)
    plan = plan_file(tmp_path, topic, 0, offset=0)
    p = dev.tool("delete-records", "--offset-json-file", plan, "--dry-run", "-o", "json", check=0)
    assert p.stdout == "" and p.stderr.startswith("Would delete")
    assert (
        dev.tool("reassign-partitions", "--execute", "--reassignment-json-file", plan, "-o", "json", check=1).stdout
        == ""
    )
    assert dev.tool("features", "upgrade", "--feature", "x=1", "-o", "json", check=1).stdout == ""
    assert (
        dev.tool(
            "consumer-groups", "--reset-offsets", "--group", "g", "--topic", topic, "--to-earliest", "--export",
            "-o", "json", check=1,
        ).stdout
        == ""
    )  # fmt: skip


def test_feature_lookups_and_warnings_keep_json_output_clean(dev, topic):
    mapping = dev.tool("features", "-o", "json", "version-mapping", "--release-version", "4.0-IV1", check=0).stdout
    assert {"feature": "metadata.version", "level": 23} in json.loads(mapping)
    needs = dev.tool(
        "features", "-o", "json", "feature-dependencies", "--feature", "eligible.leader.replicas.version=1",
        "--feature", "group.version=1", check=0,
    ).stdout  # fmt: skip
    assert [row["requires_metadata_version"] for row in json.loads(needs)] == [23, None]
    dev.create_topic(topic)
    p = dev.tool(
        "configs", "--alter", "--topic", topic, "--add-config", "message.format.version=2.8", "-o", "json", check=0
    )
    assert "WARNING" in p.stderr and "WARNING" not in p.stdout


def test_dry_run_rejects_impossible_changes(dev, topic, tmp_path):
    dev.create_topic(topic)
    p = dev.tool(
        "reassign-partitions",
        "--execute",
        "--dry-run",
        "--reassignment-json-file",
        plan_file(tmp_path, topic, 0, 7),
        check=1,
    )
    assert f"Unable to find partition: {topic}-7" in p.stderr
    there = json.loads(dev.tool("log-dirs", "--describe", check=0).stdout.splitlines()[-1])["brokers"][0]["logDirs"][0][
        "logDir"
    ]
    for directory, status in (there, 0), ("/typo", 1):
        plan = plan_file(tmp_path, topic, 0, log_dirs=[directory])
        p = dev.tool("reassign-partitions", "--execute", "--dry-run", "--reassignment-json-file", plan, check=status)
    assert "Broker 0 has no online log directory /typo" in p.stderr
    dev.tool(
        "consumer-groups", "--reset-offsets", "--group", "g", "--topic", topic, "--to-earliest", "--execute", check=0
    )
    assert (
        "internal topic"
        in dev.tool("topics", "--zookeeper", dev.zookeeper, "--delete", "--topic", ".*", "--dry-run", check=1).stderr
    )


def test_a_reassignment_with_an_unknown_partition_starts_nothing(dev, topic, tmp_path):
    dev.create_topic(topic)
    plan = plan_file(tmp_path, topic, 0, 7, log_dirs=["/x"])
    p = dev.tool("reassign-partitions", "--execute", "--reassignment-json-file", plan, check=1)
    assert f"Unable to find partition: {topic}-7" in p.stderr and p.stdout == ""


def test_reassignment_reports_partial_failure(dev, topic, tmp_path):
    dev.create_topic(topic)
    plan = plan_file(tmp_path, topic, 0, log_dirs=["/elsewhere"])
    assert (
        "hint: /elsewhere: "
        in dev.tool("reassign-partitions", "--execute", "--reassignment-json-file", plan, check=1).stderr
    )
    p = dev.tool("reassign-partitions", "--verify", "--reassignment-json-file", plan, "-o", "json", check=0)
    assert [(row["state"], row["log_dirs_pending"]) for row in json.loads(p.stdout)] == [("not active", [0])]


@pytest.fixture(scope="module")
def acl_dev(kz, tmp_path_factory):
    dev = kzlib.Dev(
        kz,
        tmp_path_factory.mktemp("guarded"),
        properties="authorizer.class.name=kafka.security.authorizer.AclAuthorizer\n"
        "allow.everyone.if.no.acl.found=true\n",
    ).start()
    yield dev
    dev.stop()


def may_only_describe(dev, *resource):
    dev.tool("acls", "--add", "--allow-principal", "User:ANONYMOUS", "--operation", "Describe", *resource, check=0)


def test_failed_offset_reset_lists_the_groups_already_reset(acl_dev):
    acl_dev.create_topic("t")
    may_only_describe(acl_dev, "--group", "b")
    p = acl_dev.tool(
        "consumer-groups", "--reset-offsets", "--group", "a", "--group", "b", "--topic", "t", "--to-earliest",
        "--execute", check=1,
    )  # fmt: skip
    assert "the reset failed for group 'b' and was already applied to a" in p.stderr


def test_change_of_several_topics_reports_which_succeeded(acl_dev):
    for name in "a1", "a2", "a3":
        acl_dev.create_topic(name)
    may_only_describe(acl_dev, "--topic", "a2")
    grow = "--alter", "--partitions", 2
    assert (
        "hint: the change failed for a2; this user"
        in acl_dev.tool("topics", *grow, "--topic", "a[123]", "--dry-run", check=1).stderr
    )
    for change in grow, ("--delete",):
        p = acl_dev.tool("topics", *change, "--topic", "a[123]", check=1)
        assert re.search(
            "hint: the change failed for a2 and was applied to (a1, a3|a3, a1); this user lacks", p.stderr
        ), p.stderr


def test_acls_accepts_yes_as_confirmation(acl_dev):
    may_only_describe(acl_dev, "--topic", "asked")
    acl_dev.tool("acls", "--remove", "--topic", "asked", input="yes\n", check=0)
    assert "asked" not in acl_dev.tool("acls", "--list", check=0).stdout


def test_acls_removal_fails_without_an_answer(acl_dev):
    may_only_describe(acl_dev, "--topic", "unanswered")
    assert "add --force" in acl_dev.tool("acls", "--remove", "--topic", "unanswered", input="", check=1).stderr
    acl_dev.tool("acls", "--remove", "--topic", "unanswered", "--force", check=0)


@contextlib.contextmanager
def member_of(dev, group, topic, directory):
    """Starts a consumer and pauses it with SIGSTOP, so that it cannot rejoin if it is removed from its group."""

    def members():
        return json.loads(
            dev.tool("consumer-groups", "--describe", "--members", "--group", group, "-o", "json").stdout or "[]"
        )

    consumer = kzlib.Process(
        [dev.kz, "console-consumer", "--bootstrap-server", dev.bootstrap, "--topic", topic, "--group", group],
        directory / "member.log",
    )
    try:
        kzlib.wait_for("the partition assignment", lambda: any(m["partitions"] for m in members()))
        consumer.kill(signal.SIGSTOP)
        yield members
    finally:
        consumer.kill()


def test_dry_run_does_not_remove_group_members(dev, topic, tmp_path):
    dev.create_topic(topic)
    with member_of(dev, topic, topic, tmp_path) as members:
        dev.tool("streams-application-reset", "--application-id", topic, "--force", "--dry-run", check=0)
        assert len(members()) == 1
        assert "has members" in dev.tool("consumer-groups", "--delete", "--group", topic, "--dry-run", check=1).stderr
        p = dev.tool(
            "consumer-groups", "--reset-offsets", "--group", topic, "--topic", topic, "--to-latest", "--execute",
            "-o", "json", check=1,
        )  # fmt: skip
        assert json.loads(p.stdout) == [] and "is inactive" in p.stderr


def test_streams_reset_deletes_nothing_if_the_members_cannot_be_removed(acl_dev, tmp_path):
    acl_dev.create_topic("app-store-changelog")
    with member_of(acl_dev, "app", "app-store-changelog", tmp_path):
        may_only_describe(acl_dev, "--group", "app")
        p = acl_dev.tool("streams-application-reset", "--application-id", "app", "--force", "-y", check=1)
    assert "authoriz" in p.stderr
    assert "app-store-changelog" in acl_dev.tool("topics", "--list", check=0).stdout


def test_a_reset_plan_may_have_spaces_after_its_commas(dev, topic, tmp_path):
    dev.create_topic(topic)

    def reset(line, check=0):
        (tmp_path / "plan").write_text(line + "\n")
        words = "--reset-offsets", "--group", "g", "--from-file", tmp_path / "plan", "--dry-run", "-o", "json"
        return dev.tool("consumer-groups", *words, check=check)

    for line in f"{topic}, 0, 0 ", f"g, {topic}, 0, 0":
        assert json.loads(reset(line).stdout) == [
            dict(group="g", topic=topic, partition=0, old_offset=None, new_offset=0)
        ]
    assert "is not TOPIC,PARTITION,OFFSET" in reset(f"{topic}, 0, 1 2", check=1).stderr


def test_dry_runs_check_that_their_targets_exist(dev, topic, tmp_path):
    dev.create_topic(topic)
    dev.tool(
        "consumer-groups", "--reset-offsets", "--group", topic, "--topic", topic, "--to-earliest", "--execute", check=0
    )
    for partition, offset, expected in (
        (7, 0, f"There is no partition {topic}-7"),
        (0, 5, f"Offset 5 is outside of {topic}-0, which ends at 0"),
    ):
        plan = plan_file(tmp_path, topic, partition, offset=offset)
        assert expected in dev.tool("delete-records", "--offset-json-file", plan, "--dry-run", check=1).stderr
    for line, expected in (
        ("leader-election --election-type preferred --topic nope --partition 0", "There is no partition nope-0"),
        ("consumer-groups --delete --group nope", "Group 'nope' does not exist"),
        (f"consumer-groups --delete-offsets --group nope --topic {topic}", "Group 'nope' does not exist"),
        (f"consumer-groups --delete-offsets --group {topic} --topic nope", "There is no partition nope-0"),
        (f"consumer-groups --delete-offsets --group {topic} --topic {topic}:3", f"There is no partition {topic}-3"),
    ):
        assert expected in dev.tool(*line.split(), "--dry-run", check=1).stderr, line
    assert dev.tool("consumer-groups", "--delete", "--group", topic, "--dry-run", check=0).stdout.startswith(
        "Would delete"
    )


def test_offset_reset_that_skips_a_group_fails(dev, topic, tmp_path):
    dev.create_topic(topic)
    reset = "consumer-groups", "--reset-offsets", "--group", "typo", "--execute"
    assert "group 'typo' does not exist" in dev.tool(*reset, "--all-topics", "--to-earliest", check=1).stderr
    (tmp_path / "plan.csv").write_text(f"other,{topic},0,0\n")
    p = dev.tool(*reset, "--from-file", tmp_path / "plan.csv", "-o", "json", check=1)
    assert json.loads(p.stdout) == [] and "No reset plan" in p.stderr
    for strict, status in ("1", 1), ("0", 0):
        kzlib.run(
            dev.kz, "kafka-consumer-groups.sh", "--bootstrap-server", dev.bootstrap, *reset[1:],
            "--from-file", tmp_path / "plan.csv", env={"KZ_STRICT_EXIT": strict}, check=status,
        )  # fmt: skip
    p = dev.tool(*reset, "--topic", topic, "--to-datetime", "2999-01-01T00:00:00.000", "-o", "json", check=0)
    assert [row["new_offset"] for row in json.loads(p.stdout)] == [0] and "is empty" in p.stderr


def test_unknown_lag_is_null_not_zero(kz, tmp_path):
    cluster = Cluster(kz, tmp_path, implementations=("kz", "kz"), extra="offsets.topic.replication.factor=2\n")
    try:

        def lags(tool):
            found = json.loads(
                kzlib.run(kz, tool, "--bootstrap-server", f"127.0.0.1:{cluster.brokers[0].port}", "-o", "json").stdout
            )
            return [g["lag"] for g in (found["groups"] if tool == "status" else found)]

        cluster.tool("topics", "--create", "--topic", "t", "--replica-assignment", 1, check=0)
        cluster.tool("console-producer", "--topic", "t", input="a\nb\n", check=0)
        cluster.tool(
            "consumer-groups", "--reset-offsets", "--group", "g", "--topic", "t", "--to-earliest", "--execute", check=0
        )
        assert lags("lag") == [2]
        cluster.brokers[1].stop()
        kzlib.wait_for("the partition to have no leader", lambda: lags("lag") == lags("status") == [None])
    finally:
        cluster.close()


def test_group_without_commits_is_not_shown_as_caught_up(dev, topic, tmp_path):
    dev.create_topic(topic)
    dev.tool("console-producer", "--topic", topic, input="a\n", check=0)
    reader = kzlib.Process(
        [
            dev.kz, "console-consumer", "--bootstrap-server", dev.bootstrap, "--topic", topic, "--group", topic,
            "--from-beginning", "--consumer-property", "enable.auto.commit=false",
        ],
        tmp_path / "read",
    )  # fmt: skip
    try:
        kzlib.wait_for("the record", lambda: "a\n" in reader.output())
        assert [g["lag"] for g in json.loads(dev.tool("lag", "-o", "json", check=0).stdout) if g["group"] == topic] == [
            1
        ]
    finally:
        reader.kill()


def test_unknown_broker_id_is_reported(dev, topic, tmp_path):
    dev.create_topic(topic)
    (tmp_path / "hurry").write_text("default.api.timeout.ms=3000\n")  # the metadata must arrive within it

    def error(line):
        words = "--command-config", tmp_path / "hurry", *line.split(), "--broker-id", 9
        return dev.tool("transactions", *words, check=1).stderr

    with concurrent.futures.ThreadPoolExecutor() as pool:
        for text in pool.map(error, [f"describe-producers --topic {topic} --partition 0", "find-hanging"]):
            assert re.search(r"broker 9 is not registered|no broker 9 is registered", text), text


def test_selected_context_is_used_or_reported_as_missing(dev, topic, tmp_path):
    env = {"KZ_CONFIG": "", "XDG_CONFIG_HOME": str(tmp_path)}
    kzlib.run(dev.kz, "lag", "--bootstrap-server", dev.bootstrap, env=env, check=0)
    env["KZ_CONTEXT"] = "production"
    assert f"'production', but there is no {tmp_path}/kz/kz.toml" in kzlib.run(dev.kz, "lag", env=env, check=1).stderr
    (tmp_path / "kz").mkdir()
    (tmp_path / "kz/kz.toml").write_text(f'[contexts.production]\nbootstrap-server = "{dev.bootstrap}"\n')
    kzlib.run(dev.kz, "preferred-replica-election", env=env, check=0)


def test_config_explain_reports_the_kind_of_key(kz):
    for key, of in (
        ("group.id", ["client"]),
        ("group.1", ["zookeeper"]),
        ("server.N", ["zookeeper"]),
        ("producer_byte_rate", ["quota"]),
    ):
        assert [
            row["of"] for row in json.loads(kzlib.run(kz, "config", "explain", key, "-o", "json", check=0).stdout)
        ] == of


@pytest.mark.slow
def test_watch_continues_after_an_error(dev, topic, tmp_path):
    dev.create_topic(topic)
    t = Terminal(
        [
            dev.kz, "topics", "--bootstrap-server", dev.bootstrap, "--describe", "--topic", topic, "--watch",
            "-o", "yaml",
        ],
        tmp_path,
    )  # fmt: skip
    t.expect("partition: 0")
    dev.tool("topics", "--delete", "--topic", topic, check=0)
    t.expect("kz topics: ")
    dev.create_topic(topic, 2)
    t.expect("partition: 1")
    t.type("\x03")
    assert t.end() == -2


@pytest.mark.slow
def test_status_fails_while_a_broker_hangs(kz, tmp_path):
    cluster = Cluster(kz, tmp_path, implementations=("kz", "kz"), extra="zookeeper.session.timeout.ms=120000\n")
    try:
        cluster.brokers[1].process.kill(signal.SIGSTOP)
        p = kzlib.run(kz, "status", "--bootstrap-server", f"127.0.0.1:{cluster.brokers[0].port}", check=1)
        assert "could not query the log directories of broker 1" in p.stdout, p.stdout + p.stderr
    finally:
        cluster.brokers[1].kill()
        cluster.close()


def test_boolean_properties_are_case_insensitive(dev, topic):
    p = dev.tool(
        "console-producer", "--topic", topic, "--producer-property", "enable.idempotence=True",
        "--producer-property", "acks=1", input="x\n", check=1,
    )  # fmt: skip
    assert "idempotent producer" in p.stderr
