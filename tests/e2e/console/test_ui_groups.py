"""Consumer groups and transactions in the console and in the commands: lag, resets, rebalances and outages."""

import contextlib
import json
import re

import confluent_kafka
import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Cluster
from kzlib.scenarios import consumer_protocol, flapping_member
from kzlib.tools import console
from kzlib.tools.terminal import Terminal


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    properties = "offsets.topic.num.partitions=2\ngroup.initial.rebalance.delay.ms=0\n"
    dev = kzlib.Dev(kz, tmp_path_factory.mktemp("dev"), [], properties)
    yield dev.start()
    dev.stop()


@pytest.fixture
def api(cluster):
    return console.Api(console.dev_url(cluster))


def fill(cluster, topic, count, partitions=1):
    cluster.create_topic(topic, partitions)
    cluster.tool("produce", topic, "-p", partitions - 1, input="record\n" * count, check=0)


def printed(cluster, *words):
    return json.loads(cluster.tool(*words, "-o", "json").stdout)


def commit(api, topic, offset, **more):
    api.post("reset-offsets", {"group": topic, "topic": topic, "to": "offset", "value": offset, **more})


def committed(api, topic):
    return [p["current_offset"] for p in api.get("group", group=topic)["partitions"]]


def open_transaction(bootstrap, topic, **more):
    producer = confluent_kafka.Producer({"bootstrap.servers": bootstrap, "transactional.id": topic})
    producer.init_transactions()
    producer.begin_transaction()
    producer.produce(topic, b"x", **more)
    producer.flush()
    return producer


@contextlib.contextmanager
def member(cluster, topic):
    """A member of the group `topic` that commits nothing."""
    settings = {"enable.auto.commit": False, "auto.offset.reset": "earliest"}
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": topic, **settings})
    consumer.subscribe([topic])
    with contextlib.closing(consumer):
        yield consumer


def assert_lag_everywhere(cluster, api, group, lag):
    def of(rows):
        return [row["lag"] for row in rows if row["group"] == group]

    assert of(printed(cluster, "lag")) == [lag]
    assert of(printed(cluster, "status")["groups"]) == [lag]
    assert api.get("group", group=group)["lag"] == lag
    kzlib.wait_for("the list", lambda: of(api.get("groups", details=True, sort="lag")["items"]) == [lag])
    kzlib.wait_for("the topic's page", lambda: of(api.get(f"topics/{group}/groups")) == [lag])
    kzlib.wait_for("the overview", lambda: of(api.get("status")["groups"]) == [lag])
    with console.Console(cluster.kz, cluster.dir / group, "-b", cluster.bootstrap) as fresh:
        history = fresh.api()
        assert kzlib.wait_for("the history", lambda: history.get("lag-history", group=group))[0]["lag"] == lag
    wait = cluster.kz, "dev", "wait", "group", group, "--data-dir", cluster.data, "--timeout", 0, "--lag"
    kzlib.run(*wait, lag, check=0)
    assert lag == 0 or f"a lag of {lag}," in kzlib.run(*wait, lag - 1, check=1).stderr


def test_transaction_markers_are_no_lag(cluster, api, topic):
    cluster.create_topic(topic)
    open_transaction(cluster.bootstrap, topic).commit_transaction()
    open_transaction(cluster.bootstrap, topic).abort_transaction()
    kzlib.wait_for("the markers", lambda: printed(cluster, "get-offsets", "--topic", topic)[0]["offset"] == 4)
    commit(api, topic, 1)
    assert_lag_everywhere(cluster, api, topic, 0)
    assert printed(cluster, "consumer-groups", "--describe", "--group", topic)[0]["lag"] == 3


def test_deleted_records_are_no_lag(cluster, api, topic, tmp_path):
    fill(cluster, topic, 132)
    commit(api, topic, 0)
    (tmp_path / "plan").write_text(json.dumps({"partitions": [{"topic": topic, "partition": 0, "offset": 18}]}))
    cluster.tool("delete-records", "--offset-json-file", tmp_path / "plan", check=0)
    assert_lag_everywhere(cluster, api, topic, 114)


def test_a_consumer_that_is_stuck_before_its_first_commit(cluster, api, topic):
    fill(cluster, topic, 500, partitions=2)
    with member(cluster, topic) as consumer:
        kzlib.wait_for("a record", lambda: consumer.poll(0.1))
        assert_lag_everywhere(cluster, api, topic, 500)
        stuck = api.get("group", group=topic)["partitions"][1]
        assert (stuck["current_offset"], stuck["next_record_offset"], stuck["lag_estimated"]) == (None, 0, True)
        warning = f"group {topic} has not advanced for more than 1 s on {topic}-1 (it has committed no offset there)"
        kzlib.wait_for("the warning", lambda: warning in cluster.tool("lag", "--stalled-after", 1).stderr)
    assert api.get("group", group=topic)["lag"] is None
    commit(api, topic, 0, partitions=[0])
    assert api.get("group", group=topic)["lag"] == 500
    commit(api, topic, 1, partitions=[1])
    assert api.get("group", group=topic)["lag"] == 499


def test_the_offsets_of_a_topic_that_is_being_read_are_not_offered_for_deletion(cluster, api, topic):
    fill(cluster, topic, 5)
    commit(api, topic, 1)
    with member(cluster, topic) as consumer:
        kzlib.wait_for("a record", lambda: consumer.poll(0.1))
        error = api.error("delete-offsets", {"group": topic, "topic": topic}, dry_run=True)
    assert (error["message"], error["hint"]) == (f"Group {topic} is reading topic {topic}", "stop its consumers first")


@pytest.mark.parametrize("path", ["delete-offsets", "delete-groups"])
def test_a_deletion_conflicts_with_a_later_commit_and_can_be_applied_again(cluster, api, topic, path):
    fill(cluster, topic, 5)
    commit(api, topic, 1)
    body = {"groups": [topic]} if path == "delete-groups" else {"group": topic, "topic": topic}
    outdated = {**body, **api.post(path, body, dry_run=True)["apply"]}
    commit(api, topic, 2)
    assert re.search(r"\b1 and is now .*\b2$", api.error(path, outdated)["message"])
    plan = {**body, **api.post(path, body, dry_run=True)["apply"]}
    for _ in range(2):
        api.post(path, plan)
        assert api.error(path, body, dry_run=True)["code"] == "not_found"


@pytest.mark.parametrize("later", [(0, 0), (3, 1)])
def test_the_deletion_of_a_group_notices_each_offset(cluster, api, topic, later):
    fill(cluster, topic, 5, partitions=2)
    cluster.tool("produce", topic, "-p", 0, input="record\n" * 5, check=0)
    commit(api, topic, 2)
    outdated = {"groups": [topic], **api.post("delete-groups", {"groups": [topic]}, dry_run=True)["apply"]}
    for partition, offset in enumerate(later):
        commit(api, topic, offset, partitions=[partition])
    assert api.error("delete-groups", outdated)["code"] == "conflict" and committed(api, topic) == list(later)


def test_a_group_behind_an_open_transaction(cluster, api, topic):
    fill(cluster, topic, 2)
    producer = open_transaction(cluster.bootstrap, topic)
    cluster.tool("produce", topic, input="plain\n" * 5, check=0)
    for offset, blocked_at in (1, None), (2, 2), (4, None):
        commit(api, topic, offset)
        assert api.get("group", group=topic)["partitions"][0]["open_transaction_offset"] == blocked_at
    producer.abort_transaction()


def test_a_watched_group_shows_its_largest_lag_first(cluster, api, topic, tmp_path):
    fill(cluster, topic, 777, partitions=60)
    commit(api, topic, 0)
    terminal = Terminal([cluster.kz, "lag", topic, "-b", cluster.bootstrap, "--watch"], tmp_path)
    terminal.expect(rf"total lag 777 in 60 partitions[^\n]*\n[^\n]*PARTITION[^\n]*\n[^\n]*{topic} +59 ")
    terminal.type("\x03")
    terminal.end()


def previewed(api, body):
    return {**body, **api.post("reset-offsets", body, dry_run=True)["apply"]}


def test_a_reset_commits_the_previewed_offsets_however_often_it_is_applied(cluster, api, topic):
    fill(cluster, topic, 100)
    commit(api, topic, 60)
    shift = previewed(api, {"group": topic, "to": "shift", "value": 1})
    for _ in range(2):
        api.post("reset-offsets", shift)
        assert committed(api, topic) == [61]
    latest = previewed(api, {"group": topic, "to": "latest"})
    cluster.tool("produce", topic, input="later\n", check=0)
    api.post("reset-offsets", latest)
    assert committed(api, topic) == [100]


def test_a_reset_conflicts_with_a_commit_or_a_deletion_after_its_preview(cluster, api, topic, tmp_path):
    fill(cluster, topic, 100)
    commit(api, topic, 60)
    earliest = previewed(api, {"group": topic, "to": "earliest"})
    commit(api, topic, 75)
    response = api.request("POST", "reset-offsets", earliest)
    assert response.status == 409 and "was 60 and is now 75" in response.json["error"]["message"]
    earliest = previewed(api, {"group": topic, "to": "earliest"})
    (tmp_path / "plan").write_text(json.dumps({"partitions": [{"topic": topic, "partition": 0, "offset": 5}]}))
    cluster.tool("delete-records", "--offset-json-file", tmp_path / "plan", check=0)
    assert api.error("reset-offsets", earliest)["message"] == f"Offset 0 is no longer in {topic}-0"
    assert committed(api, topic) == [75]


@pytest.mark.parametrize("meanwhile, status, result", [(60, 0, 61), (61, 0, 61), (75, 1, 75)])
def test_the_question_of_a_reset_shows_its_plan(cluster, api, topic, tmp_path, meanwhile, status, result):
    fill(cluster, topic, 100)
    commit(api, topic, 60)
    terminal = Terminal([cluster.kz, "group", "reset", topic, "--to", "+1", "-b", cluster.bootstrap], tmp_path)
    terminal.expect(r"(?s)OLD-OFFSET +NEW-OFFSET.* 0 +60 +61\s.*\[y/N\] ")
    commit(api, topic, meanwhile)
    terminal.type("y\r")
    if status:
        terminal.expect("was 60 and is now 75, so nothing was reset")
    assert (terminal.end(), committed(api, topic)) == (status, [result])


def test_a_reset_names_a_partition_that_does_not_exist(cluster, api, topic):
    fill(cluster, topic, 1)
    commit(api, topic, 0)
    error = api.error("reset-offsets", {"group": topic, "topic": topic, "partitions": [99], "to": "latest"})
    assert (error["code"], error["message"]) == ("not_found", f"There is no partition {topic}-99")
    reset = "group", "reset", topic, "--topic"
    assert f"no partition {topic}-99" in cluster.tool(*reset, f"{topic}:99", "--to", "latest", check=1).stderr
    cluster.tool(*reset, topic, "--to", "2024-05-01 16:30:45", check=0)


def test_a_group_that_keeps_rebalancing(cluster, topic):
    flapping_member.check(cluster.kz, cluster.bootstrap, topic)


def test_a_member_that_keeps_leaving_under_the_consumer_protocol(kz, tmp_path):
    dev = kzlib.Dev(kz, tmp_path, properties=consumer_protocol.OPEN_AUTHORIZER).start()
    with contextlib.ExitStack() as stack:
        stack.callback(dev.stop)
        dev.create_topic("t")
        dev.tool("consumer-groups", "--describe", "--group", "g")  # creates __consumer_offsets
        connection = stack.enter_context(contextlib.closing(kafkawire.Connection(dev.port)))
        consumer_protocol.join(connection, "g", "steady", "t")
        for name in "abc":
            assert flapping_member.rebalance_warnings(printed(dev, "status"), "g") == []
            consumer_protocol.join(connection, "g", name, "t")
            connection.ask("ConsumerGroupHeartbeat", 1, GroupId="g", MemberId=name, MemberEpoch=-1)
        api = console.Api(console.dev_url(dev))
        kzlib.wait_for("the overview", lambda: flapping_member.rebalance_warnings(api.get("status"), "g"))
        assert "group g keeps rebalancing: a member has left 3 times" in dev.tool("lag", "g", check=0).stderr

        deny = "--deny-principal", "User:ANONYMOUS", "--operation", "Read"
        allow = "--allow-principal", "User:ANONYMOUS"
        dev.tool("acls", "--add", "--topic", "__consumer_offsets", *deny, check=0)
        dev.tool("acls", "--add", "--topic", "__consumer_offsets", *allow, "--operation", "Describe", check=0)
        kzlib.wait_for("silence without the permission", lambda: dev.tool("lag", "g", check=0).stderr == "")


def test_transactions_while_a_partition_and_the_coordinator_are_offline(kz, tmp_path):
    extra = "transaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\n"
    with contextlib.closing(Cluster(kz, tmp_path, extra=extra)) as c:
        c.tool("topics", "create", "__transaction_state", "--replica-assignment", "1", check=0)
        c.tool("topics", "create", "t", "--replica-assignment", "0,1", check=0)
        producer = open_transaction(c.bootstrap, "t", partition=0)
        c.brokers[1].stop()
        for broker in c.running():
            kzlib.wait_for("no leader", lambda: c.partitions("t", broker)[1][0] < 0)
        with console.Console(kz, tmp_path / "console", "-b", f"127.0.0.1:{c.brokers[0].port}") as started:
            api = started.api()
            assert api.get("transactions") == {"total": 0, "items": [], "incomplete": True}
            rows = api.get("hanging-transactions", topic="t", minutes=0)
            assert [row["partition"] for row in rows] == [0, 1]  # the open transaction is not called hanging
            assert "__transaction_state are offline" in rows[0]["error"]["message"]
            assert "t-1 is offline" in rows[1]["error"]["message"]
        assert "their transactions are unknown" in c.tool("transactions", "list", check=1).stderr
        assert "left out t-1" in c.tool("transactions", "find-hanging", "--topic", "t", check=1).stderr
        del producer
