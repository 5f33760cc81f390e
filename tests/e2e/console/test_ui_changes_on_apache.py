"""The console's changes against Apache's servers: two brokers with ZooKeeper, and one node with KRaft."""

import contextlib

import confluent_kafka
import pytest

import kzlib
from kzlib.kafka.cluster import Cluster
from kzlib.tools import console

pytestmark = pytest.mark.jvm

AUTHORIZER = "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:ANONYMOUS\n"
FEW_PARTITIONS = "offsets.topic.num.partitions=1\ntransaction.state.log.num.partitions=1\n"
with_zookeeper = pytest.mark.parametrize("servers", ["zookeeper"], indirect=True)


@pytest.fixture(scope="module", params=["zookeeper", "kraft"])
def servers(request, kz, tmp_path_factory):
    directory = tmp_path_factory.mktemp("apache")
    with contextlib.ExitStack() as stack:
        if request.param == "kraft":
            running = kzlib.KraftBroker("4.4.0", directory)
            stack.callback(running.kill)
            running.wait_ready()
        else:
            settings = (
                f"{AUTHORIZER}{FEW_PARTITIONS}auto.leader.rebalance.enable=false\noffsets.topic.replication.factor=1\n"
                "transaction.state.log.replication.factor=1\ntransaction.state.log.min.isr=1\n"
            )
            running = Cluster(kz, directory, [kzlib.KAFKA_RELEASE] * 2, settings, zookeeper="apache")
            stack.callback(running.close)
        running.api = stack.enter_context(console.Console(kz, directory / "ui", "-b", running.bootstrap)).api()
        yield running


@pytest.fixture
def api(servers):
    return servers.api


def change(api, path, body, state, expected):
    """Previews a change and applies that plan, as the page does."""
    before = kzlib.wait_for("the state before the change", lambda: [state()])[0]
    assert before != expected
    preview = api.post(path, body, dry_run=True)
    assert preview["changes"] and state() == before
    planned = {name: value for name, value in (body | preview.get("apply", {})).items() if value is not None}
    assert api.post(path, planned)["summary"] == preview["summary"]
    kzlib.wait_for(f"{expected} after {preview['summary']}", lambda: state() == expected)


def partitions(api, topic, key):
    return [partition[key] for partition in api.get(f"topics/{topic}")["partitions"]]


def overrides(api, resource):
    return {row["key"]: row["value"] for row in api.get(f"{resource}/config") if row["overridden"]}


def create(api, topic, count=1, values=()):
    api.post("topics", {"topic": topic, "partitions": count, "replication_factor": 1})
    kzlib.wait_for("the topic's logs", lambda: partitions(api, topic, "end_offset") == [0] * count)
    if values:
        api.post(f"topics/{topic}/records", {"records": [{"partition": 0, "value": value} for value in values]})


def test_topics_and_records(api, topic):
    def listed():
        return [row["partitions"] for row in api.get("topics", filter=topic)["items"]]

    def values():
        return [record["value"] for record in api.get(f"topics/{topic}/records")["records"]]

    change(api, "topics", {"topic": topic, "partitions": 1}, listed, [1])
    change(api, f"topics/{topic}/partitions", {"total": 2}, lambda: partitions(api, topic, "end_offset"), [0, 0])
    retention = {"retention.ms": "7200000"}
    change(api, f"topics/{topic}/config", {"set": retention}, lambda: overrides(api, f"topics/{topic}"), retention)
    records = [{"partition": 0, "value": value} for value in "ab"]
    change(api, f"topics/{topic}/records", {"records": records}, values, ["b", "a"])
    change(api, f"topics/{topic}/delete-records", {"offsets": [{"partition": 0, "offset": 1}]}, values, ["b"])
    change(api, "delete-topics", {"topics": [topic]}, listed, [])


def test_groups(api, topic):
    def lags():
        return [group["lag"] for group in api.get("groups", filter=topic, details=True)["items"]]

    create(api, topic, values="abc")
    change(api, "reset-offsets", {"group": topic, "topic": topic, "to": "offset", "value": 2}, lags, [1])
    change(api, "reset-offsets", {"group": topic, "to": "shift", "value": -1}, lags, [2])
    change(api, "delete-groups", {"groups": [topic]}, lags, [])


def test_access_and_broker_settings(api, topic):
    def listed(what, key):
        return lambda: [row[key] for row in api.get(what, filter=topic)["items"]]

    acl = {
        "resource_type": "TOPIC",
        "name": topic,
        "pattern_type": "LITERAL",
        "principal": "User:app",
        "host": "*",
        "operation": "READ",
        "permission": "DENY",
    }
    change(api, "acls", {"acls": [acl]}, listed("acls", "principal"), ["User:app"])
    change(api, "delete-acls", {"acls": [acl]}, listed("acls", "principal"), [])
    user = {"user": topic, "mechanism": "SCRAM-SHA-512"}
    change(api, "users", {**user, "password": "s3cret"}, listed("users", "key"), ["SCRAM-SHA-512"])
    change(api, "delete-user", user, listed("users", "key"), [])
    change(api, "quotas", {"user": topic, "set": {"producer_byte_rate": 1e6}}, listed("quotas", "value"), [1e6])
    change(api, "quotas", {"user": topic, "delete": ["producer_byte_rate"]}, listed("quotas", "value"), [])
    limit = {"max.connections.per.ip": "1000"}
    change(api, "brokers/0/config", {"set": limit}, lambda: overrides(api, "brokers/0"), limit)
    change(api, "brokers/0/config", {"delete": list(limit)}, lambda: overrides(api, "brokers/0"), {})


def test_a_transaction_is_aborted(servers, api, topic):
    create(api, topic)
    settings = {"bootstrap.servers": servers.bootstrap, "transactional.id": topic, "transaction.timeout.ms": 900_000}
    producer = confluent_kafka.Producer(settings)
    producer.init_transactions(kzlib.LIMIT)
    producer.begin_transaction()
    producer.produce(topic, b"open")
    producer.flush(kzlib.LIMIT)
    body = {"topic": topic, "partition": 0, "start_offset": 0}
    change(api, "abort-transaction", body, lambda: partitions(api, topic, "end_offset"), [2])


@with_zookeeper
def test_replicas(api, topic):
    create(api, topic, values="a")
    [source] = partitions(api, topic, "leader")
    target, one = 1 - source, {"topic": topic, "partition": 0}
    moves = {"partitions": [{**one, "replicas": [target, source]}]}
    change(api, "reassignments", moves, lambda: sorted(partitions(api, topic, "isr")[0]), [0, 1])
    kzlib.wait_for("the end of the reassignment", lambda: not api.get("reassignments"))
    change(api, "elect-leaders", {"partitions": [one]}, lambda: partitions(api, topic, "leader"), [target])

    create(api, topic + "-b")
    rebalance = {"topics": [topic + "-b"], "replication_factor": 2, "max_disk_usage": 100}
    change(api, "rebalance", rebalance, lambda: sorted(partitions(api, topic + "-b", "isr")[0]), [0, 1])
    kzlib.wait_for("the end of the run", lambda: api.get("rebalance")["run"]["state"] == "completed")
    assert overrides(api, f"topics/{topic}-b") == {}


@with_zookeeper
def test_znodes(api, topic):
    def names():
        return [child["path"] for child in api.get("zookeeper/children", path="/", filter=topic)["items"]]

    def data():
        return api.get("zookeeper/node", path=path)["data"]

    path = "/" + topic
    change(api, "zookeeper/create", {"path": path, "data": "first"}, names, [path])
    change(api, "zookeeper/set", {"path": path, "data": "second", "version": 0}, data, "second")
    api.post("zookeeper/create", {"path": path + "/child", "data": ""})
    change(api, "zookeeper/delete", {"path": path, "recursive": True}, names, [])
