"""`kz copy` copies each record once, whatever is killed, and refuses what would lose or misplace records."""

import contextlib
import json
import random
import subprocess

import pytest
from confluent_kafka import Consumer

import kzlib
from kzlib.kafka.cluster import Cluster
from kzlib.security import secured
from kzlib.tools import copies
from kzlib.tools.terminal import Terminal

SMALL = {"offsets.topic.num.partitions": 1, "transaction.state.log.num.partitions": 1}


@pytest.fixture
def source(start_dev):
    return start_dev(topics={"t": copies.PARTITIONS}, config=SMALL)


@pytest.fixture
def target(start_dev):
    return start_dev(config=SMALL)


def command(kz, source, target=None, *options, name="t"):
    to = ["--to-bootstrap-server", target.bootstrap_servers] if target else []
    return [str(kz), "copy", "t", name, "-b", source.bootstrap_servers, *to, *options]


def wait_for_same(source, target, name="t"):
    copies.wait_for_same((source.bootstrap_servers, "t"), (target.bootstrap_servers, name))


def test_a_copy_has_the_settings_and_the_records_and_then_only_the_new_ones(kz, source):
    settings = "message.timestamp.type=LogAppendTime", "retention.ms=-1", "leader.replication.throttled.replicas=*"
    source.run("configs", "set", "t", *settings, "min.insync.replicas=1")
    copies.write(source.bootstrap_servers, "t", range(200))
    source.run("configs", "set", "t", "min.insync.replicas=2", "--yes")
    assert kzlib.run(*command(kz, source, name="u"), check=0).stdout == "Copied 150 records to u.\n"
    described = source.run("configs", "--describe", "--topic", "u")
    assert "retention.ms=-1" in described and "min.insync.replicas=1" in described
    assert "throttled" not in described and "LogAppendTime" not in described
    source.run("configs", "set", "t", "min.insync.replicas=1", "--yes")
    source.run("produce", "t", input="new\n")
    for count in "1 record", "0 records":
        assert kzlib.run(*command(kz, source, name="u"), check=0).stdout == f"Copied {count} to u.\n"

    def shown(topic):
        return sorted(source.run("consume", topic, "--format", r"%p %T %k %v %h\n").splitlines())

    kzlib.wait_for("the same records", lambda: shown("u") == shown("t"))


def test_groups_continue_at_the_same_records(kz, source, target):
    offsets = {"first": 0, "deleted": 3, "read": 9, "aborted": 25, "later": 60, "last": 70}
    copies.write(source.bootstrap_servers, "t", range(100))
    target.run("topics", "create", "t", "-p", copies.PARTITIONS)
    source.run("delete-records", "--offset-json-file", "/dev/stdin", "--yes",
               input=json.dumps({"partitions": [{"topic": "t", "partition": 0, "offset": 5}]}))  # fmt: skip
    kzlib.run(*command(kz, source, target), check=0)
    copies.write(source.bootstrap_servers, "t", range(100, 300))
    for group, offset in offsets.items():
        copies.commit(source.bootstrap_servers, "t", group, offset)
    assert kzlib.run(*command(kz, source, target, "--with-groups"), check=0).stdout.count("Moved group") == len(offsets)
    wait_for_same(source, target)
    for group in offsets:
        assert copies.read(target.bootstrap_servers, "t", group) == copies.read(source.bootstrap_servers, "t", group)


def test_a_group_that_is_active_or_ahead_at_the_destination_stays(kz, source, target):
    copies.write(source.bootstrap_servers, "t", range(50))
    kzlib.run(*command(kz, source, target), check=0)
    for group in "active", "ahead":
        copies.commit(source.bootstrap_servers, "t", group, 2)
    copies.commit(target.bootstrap_servers, "t", "ahead", 9)
    member = Consumer(target.client_config | {"group.id": "active", "enable.auto.commit": False})
    member.subscribe(["t"])
    target.wait_for_group("active", poll=lambda: member.poll(0.1))
    result = kzlib.run(*command(kz, source, target, "--with-groups"), check=1)
    member.close()
    assert "group active: it is active" in result.stderr and "group ahead: it has read further" in result.stderr
    assert "Moved" not in result.stdout


def test_each_filter_is_a_copy_of_its_own(kz, source):
    for value, header in ("a", "error=timeout"), ("b", "error=parse"), ("c", "error=timeout"):
        source.run("produce", "t", "-p", 0, "-H", header, input=value)
    assert source.run("consume", "t", "--header", "error=timeout").split() == ["a", "c"]
    for header in "error=timeout", "error=parse", "error=timeout":
        kzlib.run(*command(kz, source, None, "--header", header, "--since", "1h", name="u"), check=0)
    kzlib.wait_for("the copies", lambda: source.run("consume", "u").split() == ["a", "c", "b"])


def test_since_takes_the_milliseconds_that_are_printed(source):
    times = 1_700_000_000_000, 1_700_000_000_001
    lines = "\n".join(json.dumps({"partition": 0, "timestamp": time, "value": "v"}) for time in times)
    source.run("produce", "t", "--input", "jsonl", "--allow-expired", input=lines)
    assert source.run("consume", "t", "--since", times[1], "--format", "%T") == str(times[1])


@pytest.mark.parametrize(
    "created, message, option",
    [
        (["-p", 4, "--config", "retention.ms=-1"], "the number of partitions is 4", "--repartition"),
        (["-p", 3, "--config", "retention.ms=600000"], "older than the retention.ms=600000", "--new-timestamps"),
        (["-p", 3, "--config", "message.timestamp.type=LogAppendTime"], "LogAppendTime", "--new-timestamps"),
    ],
)
def test_an_unsuitable_destination_needs_an_option(kz, source, created, message, option):
    source.run("configs", "set", "t", "retention.ms=-1")
    source.run("produce", "t", "--input", "jsonl", input='{"key": "k", "value": "v", "timestamp": 1000}')
    source.run("topics", "create", "u", *created)
    refused = kzlib.run(*command(kz, source, name="u"), check=1).stderr
    assert message in refused and option in refused
    assert source.run("consume", "u", "--isolation-level", "read_uncommitted") == ""
    assert kzlib.run(*command(kz, source, None, option, name="u"), check=0).stdout == "Copied 1 record to u.\n"


def test_a_cluster_without_transactions_is_refused_with_the_setting(kz, source, start_dev):
    target = start_dev(config={"transaction.state.log.replication.factor": 3})
    assert "transaction.state.log.replication.factor is 3" in kzlib.run(*command(kz, source, target), check=1).stderr
    assert target.run("topics", "--list").split() == []


def test_a_schema_id_with_another_meaning_stops_the_copy(kz, source, target):
    for cluster, schema in (source, '"string"'), (target, '"long"'):
        cluster.run("topics", "create", "_schemas", "-p", 1)
        key = {"keytype": "SCHEMA", "subject": "t-value", "version": 1, "magic": 1}
        value = {"subject": "t-value", "version": 1, "id": 1, "schema": schema, "deleted": False}
        cluster.run("produce", "_schemas", "--key", json.dumps(key), input=json.dumps(value))
    source.run("produce", "t", "--value-schema", "id:1", input='"text"')
    assert "another schema at the destination" in kzlib.run(*command(kz, source, target), check=1).stderr
    assert "Copied 1 record" in kzlib.run(*command(kz, source, target, "--ignore-schemas"), check=0).stdout


def test_another_spelling_of_a_filter_continues_its_copy(kz, source):
    source.run("produce", "t", "-p", 0, input='{"a": 1}\n')
    spellings = ["-p", "0,1", "--where", "a = 1"], ["-p", "1", "-p", "0", "--where", "a=1", "--decode", "none"]
    counts = [kzlib.run(*command(kz, source, None, *words, name="u"), check=0).stdout.split()[1] for words in spellings]
    assert counts == ["1", "0"]


def test_the_records_before_a_stop_are_stored(kz, source):
    source.run("configs", "set", "t", "retention.ms=-1")
    source.run("topics", "create", "u", "-p", copies.PARTITIONS)
    records = {"partition": 0, "value": "new"}, {"partition": 0, "value": "old", "timestamp": 1}
    source.run("produce", "t", "--input", "jsonl", input="\n".join(map(json.dumps, records)))
    stopped = kzlib.run(*command(kz, source, name="u"), check=1)
    assert "Copied 1 record" in stopped.stdout and "stopped before t-0@1" in stopped.stderr
    kzlib.run(*command(kz, source, None, "--new-timestamps", name="u"), check=0)
    kzlib.wait_for("both records", lambda: source.run("consume", "u").split() == ["new", "old"])


def test_an_offset_beyond_the_end_also_applies_to_a_later_run(kz, source):
    for lines, count in ("0\n1\n", "0 records"), ("2\n3\n", "1 record"):
        source.run("produce", "t", "-p", 0, input=lines)
        assert f"Copied {count}" in kzlib.run(*command(kz, source, None, "--offset", "3", name="u"), check=0).stdout


def test_a_destination_that_is_created_again_ends_the_copy(kz, source, target):
    source.run("produce", "t", "-p", 0, input="1\n")
    kzlib.run(*command(kz, source, target), check=0)
    with subprocess.Popen(command(kz, source, target, "--follow"), stderr=subprocess.PIPE, text=True) as run:
        try:
            source.run("produce", "t", "-p", 0, input="2\n")
            kzlib.wait_for("the copy", lambda: target.run("consume", "t").split() == ["1", "2"])
            target.run("topics", "delete", "t", "--yes")
            target.run("topics", "create", "t", "-p", copies.PARTITIONS)
            source.run("produce", "t", "-p", 0, input="3\n")
            assert "destination" in run.communicate(timeout=kzlib.LIMIT)[1] and run.returncode == 1
        finally:
            run.kill()
    kzlib.run(*command(kz, source, target), check=0)
    kzlib.wait_for("a whole copy", lambda: target.run("consume", "t").split() == ["1", "2", "3"])


def test_without_topic_ids_a_destination_that_is_created_again_is_refused(kz, start_dev):
    old = start_dev(topics={"t": 1}, config=SMALL | {"inter.broker.protocol.version": "2.7"})
    old.run("produce", "t", input="a\nb\n")
    for count in "2 records", "0 records":
        assert f"Copied {count}" in kzlib.run(*command(kz, old, name="u"), check=0).stdout
    old.run("topics", "delete", "u", "--yes")
    assert "u was created again" in kzlib.run(*command(kz, old, name="u"), check=1).stderr
    old.run("produce", "u", input="another\n")
    assert "u was created again" in kzlib.run(*command(kz, old, name="u"), check=1).stderr


def test_progress_that_has_lost_its_oldest_records_is_refused(kz, source, target):
    for numbers in range(50), range(50, 100):
        copies.write(source.bootstrap_servers, "t", numbers)
        kzlib.run(*command(kz, source, target), check=0)
    copies.commit(source.bootstrap_servers, "t", "g", 2)
    keys = target.run("consume", "_kz_copy", "--format", r"%o %k\n").splitlines()
    first_runs = next(int(line.split()[0]) for line in keys if "/runs/" in line)
    target.run("configs", "set", "_kz_copy", "cleanup.policy=delete", "--yes")
    deleted = {"partitions": [{"topic": "_kz_copy", "partition": 0, "offset": first_runs + 1}]}
    target.run("delete-records", "--offset-json-file", "/dev/stdin", "--yes", input=json.dumps(deleted))
    target.run("configs", "set", "_kz_copy", "cleanup.policy=compact", "--yes")
    refused = kzlib.run(*command(kz, source, target, "--with-groups"), check=1)
    assert "the oldest records of _kz_copy were deleted" in refused.stderr and "Moved" not in refused.stdout


def test_a_record_without_a_key_needs_a_destination_that_is_not_compacted(kz, source):
    source.run("produce", "t", input="a\n")
    source.run("topics", "create", "u", "-p", copies.PARTITIONS, "--config", "cleanup.policy=compact")
    assert "a topic without cleanup.policy=compact" in kzlib.run(*command(kz, source, name="u"), check=1).stderr


def test_a_stall_at_the_destination_does_not_suggest_the_source(kz, source):
    nowhere = f"127.0.0.1:{kzlib.free_port()}"
    refused = kzlib.run(*command(kz, source, None, "--to-bootstrap-server", nowhere), check=1).stderr
    assert nowhere in refused and source.bootstrap_servers not in refused


def test_a_secure_kz_dev_is_a_destination_without_a_client_file(kz, source, tmp_path):
    source.run("produce", "t", input="a\n")
    target = kzlib.Dev(kz, tmp_path, ["--secure"])
    target.start()
    try:
        copy = command(kz, source, None, "--to-bootstrap-server", target.bootstrap)
        (tmp_path / "empty").touch()
        refused = kzlib.run(*copy, "--to-command-config", tmp_path / "empty", check=1).stderr
        assert "at the destination" in refused and "security.protocol" in refused
        assert "Copied 1 record" in kzlib.run(*copy, check=0).stdout
    finally:
        target.stop()


def test_each_cluster_has_its_own_security(kz, source, tmp_path):
    authority, stores = secured.stores(tmp_path / "certs", "pem")
    port = kzlib.free_port()

    def listeners(broker):
        return (
            f"listeners=PLAINTEXT://127.0.0.1:{broker.port},SASL_SSL://localhost:{port}\nsasl.enabled.mechanisms=PLAIN\n"
            f"listener.name.sasl_ssl.plain.sasl.jaas.config={secured.PLAIN}\n{stores}"
        )

    login = secured.client_file(tmp_path / "client", "SASL_SSL", authority, "PLAIN", "admin", "admin-secret")
    own, other = source.bootstrap_servers, f"localhost:{port}"
    copies.write(own, "t", range(100))
    with contextlib.closing(Cluster(kz, tmp_path, ["kz"], copies.ONE_BROKER, listeners)):
        kzlib.run(*command(kz, source, None, "--to-bootstrap-server", other, "--to-command-config", login), check=0)
        kzlib.wait_for(
            "the copy of the copy",
            lambda: (
                kzlib.run(
                    kz, "copy", "t", "u", "-b", other, "--command-config", login, "--to-bootstrap-server", own, check=0
                )
                and copies.read(own, "u") == copies.read(own, "t")
            ),
        )


def test_a_missing_permission_at_the_destination_suggests_no_acl_at_the_source(kz, source, start_dev):
    authorizer = {"authorizer.class.name": "kafka.security.authorizer.AclAuthorizer"}
    target = start_dev(topics={"t": copies.PARTITIONS}, config=authorizer | {"allow.everyone.if.no.acl.found": "true"})
    target.run("acls", "--add", "--allow-principal", "User:ANONYMOUS", "--operation", "Write", "--topic", "t")
    refused = kzlib.run(*command(kz, source, target), check=1).stderr
    assert "needs Write and DescribeConfigs" in refused and source.bootstrap_servers not in refused


def test_finding_no_group_is_reported(kz, source, target):
    assert "no group of t was found" in kzlib.run(*command(kz, source, target, "--with-groups"), check=0).stderr


def test_only_the_source_may_be_read_only(kz, source, target, tmp_path):
    source.run("produce", "t", input="a\n")
    contexts = ("old", source, "true"), ("locked", target, "true"), ("new", target, "false")
    (tmp_path / "kz.toml").write_text(
        "".join(
            f'[contexts.{n}]\nbootstrap-server = "{c.bootstrap_servers}"\nread-only = {r}\n' for n, c, r in contexts
        )
    )
    env, copy = {"KZ_CONFIG": str(tmp_path / "kz.toml")}, [kz, "copy", "t", "u", "--context", "old"]
    for options in [], ["--to-context", "locked"]:
        assert "read-only" in kzlib.run(*copy, *options, env=env, check=1).stderr
    assert "Copied 1 record" in kzlib.run(*copy, "--to-context", "new", env=env, check=0).stdout


def test_a_second_run_takes_over(kz, source, target):
    copies.write(source.bootstrap_servers, "t", range(50))
    with subprocess.Popen(command(kz, source, target, "--follow"), stderr=subprocess.PIPE, text=True) as first:
        try:
            kzlib.wait_for("the topic", lambda: "_kz_copy" in target.run("topics", "--list"))
            wait_for_same(source, target)
            kzlib.run(*command(kz, source, target), check=0)
            copies.write(source.bootstrap_servers, "t", range(50, 100))
            assert "another run of this copy has taken over" in first.communicate(timeout=kzlib.LIMIT)[1]
        finally:
            first.kill()
    assert "Copied 50 records" in kzlib.run(*command(kz, source, target), check=0).stdout
    wait_for_same(source, target)


@pytest.mark.slow
def test_each_record_arrives_once_whatever_is_killed(kz, start_dev):
    source = start_dev(brokers=3, topics={"t": copies.PARTITIONS}, config=SMALL)
    target = start_dev(brokers=3, config=SMALL)
    rng = random.Random(1)
    copies.write(source.bootstrap_servers, "t", range(50))
    kzlib.run(*command(kz, source, target), check=0)
    for turn, api in enumerate(["produce", "end-txn", "add-partitions-to-txn"] * 2):
        with subprocess.Popen(command(kz, source, target, "--follow"), stderr=subprocess.DEVNULL) as run:
            try:
                copies.write(source.bootstrap_servers, "t", range(1000 * turn + 100, 1000 * turn + 300))
                cluster = rng.choice([source, target])
                broker = rng.choice(list(cluster.brokers))
                # The request is executed, but the copy is killed before it learns that.
                with target.fault(api, delay_ms=2000, client_id="kz-copy") as fault:
                    copies.write(source.bootstrap_servers, "t", range(1000 * turn + 300, 1000 * turn + 350))
                    fault.wait(1)
                    cluster.kill(broker)
                    run.kill()
            finally:
                run.kill()
        cluster.start(broker)
        cluster.wait_until_stable()
    kzlib.run(*command(kz, source, target), check=0)
    wait_for_same(source, target)


def test_a_slow_search_shows_its_progress_only_on_a_terminal(kz, source, tmp_path):
    source.run("produce", "t", input="a\n")
    source.fault("fetch", delay_ms=1200)
    search = [kz, "consume", "t", "-b", source.bootstrap_servers, "--grep", "b"]
    terminal = Terminal(search, tmp_path)
    terminal.expect(r"1 records, 100%, \d+/s")
    assert terminal.end() == 0
    assert kzlib.run(*search, check=0).stderr == ""
