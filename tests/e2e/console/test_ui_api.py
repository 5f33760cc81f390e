"""The API of the web console that `kz dev` starts, against three brokers."""

import base64
import contextlib
import json
import os
import socket
import time

import confluent_kafka
import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import wait_for_same_metadata
from kzlib.tools import console

LONG_MAX = 9223372036854775807
HOSTILE = '-it\'s $(touch x) `a` "b" \x1b[201~ <img src=x>/..,é'


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    properties = (
        "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:ANONYMOUS\n"
        "password.encoder.secret=0123456789ab\n"
        "offsets.topic.num.partitions=3\ntransaction.state.log.num.partitions=3\nauto.leader.rebalance.enable=false\n"
        "replication.quota.window.num=600\n"
    )  # keeps a throttled reassignment in progress for minutes
    dev = kzlib.Dev(kz, tmp_path_factory.mktemp("dev"), ["--brokers", "3"], properties)
    dev.port = kzlib.free_port(3)
    yield dev.start()
    assert dev.process.stop() == 0


@pytest.fixture
def api(cluster):
    return console.Api(console.dev_url(cluster))


def running_brokers(api):
    return [s for s in api.get("/api/dev/status")["servers"] if (s["server"], s["state"]) == ("broker", "running")]


def wait_for_all_brokers(api):
    """The console reads from the controller, but a command or another client may pick any broker."""
    wait_for_same_metadata([b["port"] for b in running_brokers(api)])


@pytest.fixture(params=["api", "shell"])
def change(request, api, kz, tmp_path):
    """Makes a change through the API, or by running the command of its preview. The preview must change nothing, and
    either way must bring state() to `expected`."""
    (tmp_path / "kz").symlink_to(kz)

    def apply(path, body, state, expected, **variables):
        before = kzlib.wait_for("the state before the change", lambda: [state()])[0]
        assert before != expected
        preview = api.post(path, body, dry_run=True)
        assert preview["dry_run"] and preview["summary"] and preview["changes"]
        assert not any(secret in json.dumps(preview) for secret in variables.values())
        assert state() == before
        if request.param == "api":
            assert api.post(path, body)["command"] == preview["command"]
        else:
            env = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "TMPDIR": str(tmp_path), **variables}
            kzlib.run("bash", "-ec", preview["command"], env=env, cwd=tmp_path, check=0)
            assert not (tmp_path / "x").exists()
        kzlib.wait_for(f"{expected} after {preview['command']}", lambda: state() == expected)
        wait_for_all_brokers(api)
        return preview

    return apply


def create(api, topic, partitions=1, replicas=3, values=()):
    api.post("topics", {"topic": topic, "partitions": partitions, "replication_factor": replicas})
    kzlib.wait_for(
        "the topic's logs",
        lambda: [len(p["sizes"]) for p in api.get(f"topics/{topic}")["partitions"]] == [replicas] * partitions,
    )
    wait_for_all_brokers(api)
    if values:
        api.post(f"topics/{topic}/records", {"records": [{"partition": 0, "value": value} for value in values]})


def partitions(api, topic, key):
    return [p[key] for p in api.get(f"topics/{topic}")["partitions"]]


def overrides(api, resource):
    return {row["key"]: row["value"] for row in api.get(f"{resource}/config") if row["overridden"]}


def test_overview(api, topic):
    create(api, topic)
    assert api.get("/api/session")["dev"]
    assert [c["name"] for c in api.get("/api/clusters")] == ["dev"]
    assert sorted(api.get("")["brokers"]) == [0, 1, 2]
    assert [b["state"] for b in api.get("brokers") if b["replicas"] > 0] == ["up"] * 3
    kzlib.wait_for("ZooKeeper's mode", lambda: [z["mode"] for z in api.get("status")["zookeeper"]] == ["standalone"])
    assert [d["broker"] for d in api.get("log-dirs") if d["replicas"] > 0] == [0, 1, 2]
    kzlib.wait_for(
        "ZooKeeper's statistics", lambda: int(api.get("zookeeper")["servers"][0]["statistics"]["Node count"]) > 10
    )


def test_doctor_reports_a_finding_with_its_remedy(api, topic):
    api.post("topics", {"topic": topic, "replication_factor": 1, "configs": {"min.insync.replicas": "2"}})
    assert kzlib.wait_for("the finding", lambda: [f for f in api.get("doctor") if topic in f["finding"]])[0]["remedy"]
    api.post("delete-topics", {"topics": [topic]})


def test_topic_changes(api, change, topic):
    name, lookalike = topic + ".a", topic + "xa"

    def listed():
        return {t["topic"]: t["partitions"] for t in api.get("topics", filter=topic.upper())["items"]}

    create(api, lookalike)
    change(
        "topics",
        {"topic": name, "partitions": 2, "configs": {"retention.ms": str(LONG_MAX)}},
        listed,
        {name: 2, lookalike: 1},
    )
    change(f"topics/{name}/partitions", {"total": 3}, listed, {name: 3, lookalike: 1})
    preview = change(
        f"topics/{name}/config",
        {"set": {"cleanup.policy": "compact,delete"}, "delete": ["retention.ms"]},
        lambda: overrides(api, f"topics/{name}"),
        {"cleanup.policy": "compact,delete"},
    )
    expected = {"subject": "retention.ms", "before": f"unlimited ({LONG_MAX})", "after": None}
    assert expected in preview["changes"] and "may delete records" in preview["warnings"][-1]
    assert all(row["documentation"] for row in api.get(f"topics/{name}/config"))
    change("delete-topics", {"topics": [name]}, listed, {lookalike: 1})
    change(
        f"topics/{lookalike}/records",
        {"records": [{"value": HOSTILE}, {"value": None}]},
        lambda: [r["value"] for r in api.get(f"topics/{lookalike}/records")["records"]],
        [None, HOSTILE],
    )
    change(
        f"topics/{lookalike}/delete-records",
        {"offsets": [{"partition": 0, "offset": 1}]},
        lambda: partitions(api, lookalike, "start_offset"),
        [1],
    )


def test_lists_are_paged_sorted_and_detailed_on_request(api, topic):
    for count in 1, 3, 2:
        create(api, f"{topic}-{count}", count, values=["v"] * count)
    page = api.get("topics", filter=topic, sort="partitions", descending=True, offset=1, limit=1, details=True)
    assert page["total"] == 3
    assert [(t["partitions"], t["records"], t["cleanup_policy"], t["size_bytes"] > 0) for t in page["items"]] == [
        (2, 2, "delete", True)
    ]
    assert "size_bytes" not in api.get("topics", filter=topic)["items"][0]


def test_records(api, topic):
    create(api, topic)
    route = f"topics/{topic}/"
    assert api.get(route + "records")["records"] == []
    special = {"key": {"base64": "/wA="}, "value": f'{{"id": {LONG_MAX}}}', "headers": [{"key": "h", "value": None}]}
    with api.events(route + "tail") as tail:
        assert next(tail)[1]["records"] == []
        api.post(route + "records", {"records": [special, *({"value": f"v{i}"} for i in range(1, 10))]})
        assert special.items() <= next(data["records"][0] for _, data in tail if data["records"]).items()
    offsets, page = [], {"next": None}
    while not offsets or page["next"]:
        page = api.get(route + "records", limit=4, **({"cursor": page["next"]} if offsets else {}))
        offsets += [r["offset"] for r in page["records"]]
    assert offsets == list(range(9, -1, -1))
    assert [r["offset"] for r in api.get(route + "records", from_offset=1)["records"]] == [1, 0]
    assert len(api.get(route + "records", from_offset=LONG_MAX)["records"]) == 10
    assert api.error(route + "record", partition=0, offset=LONG_MAX)["code"] == "not_found"
    with api.events(route + "search", value=str(LONG_MAX)) as search:
        events = list(search)
    assert [r["offset"] for _, data in events[:-1] for r in data["records"]] == [0]
    assert events[-1][0] == "done" and events[-1][1]["complete"]
    with api.events(route + "search", q="(", match="regex") as search:
        assert [(name, data["code"]) for name, data in search] == [("failure", "invalid_request")]
    first = api.get(route + "record", partition=0, offset=0)
    assert api.post(route + "records", {"records": [first]})["produced"][0]["offset"] == 10
    with api.open("GET", route + "download", order="oldest") as response:
        lines = [json.loads(line) for line in response]
    assert len(lines) == 11 and lines[0] == first and lines[10] == {**first, "offset": 10}
    for query, selected in (
        ({}, lines),
        ({"order": "newest", "from_offset": 3}, lines[:4]),
        ({"order": "oldest", "from_offset": 3}, lines[3:]),
    ):
        with api.open("GET", route + "download", **query) as response:
            assert [json.loads(line) for line in response] == selected


def test_produced_records_are_partitioned_as_in_java_and_a_rejection_counts_the_stored_ones(api, cluster, topic):
    api.post("topics", {"topic": topic, "partitions": 5, "configs": {"max.message.bytes": "1000"}})
    route, keys, expected = f"topics/{topic}/records", list("abcdefgh"), {}
    produced = api.post(route, {"records": [{"key": key, "value": "", "timestamp": str(LONG_MAX)} for key in keys]})[
        "produced"
    ]
    producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap, "partitioner": "murmur2"})
    for key in keys:
        producer.produce(topic, key=key, on_delivery=lambda _, m: expected.update({m.key().decode(): m.partition()}))
    producer.flush(kzlib.LIMIT)
    assert [(p["partition"], p["timestamp"]) for p in produced] == [(expected[key], LONG_MAX) for key in keys]
    error = api.error(route, {"records": [{"value": value} for value in ("stored", "x" * 2000, "never")]})
    assert error["kafka_error"] == "MESSAGE_TOO_LARGE" and "after 1 stored" in error["message"]
    assert [r["value"] for r in api.get(route)["records"] if r["value"]] == ["stored"]
    assert api.error(route, {"records": [{"value": "", "partition": 5}]})["code"] == "not_found"


@pytest.mark.slow
def test_a_tail_finds_new_partitions(api, topic):
    create(api, topic)
    with api.events(f"topics/{topic}/tail") as tail:
        next(tail)
        api.post(f"topics/{topic}/partitions", {"total": 2})
        api.post(f"topics/{topic}/records", {"records": [{"partition": 1, "value": "new"}]})
        assert next(data["records"] for _, data in tail if data["records"])[0]["value"] == "new"


def test_groups(api, change, topic):
    create(api, topic, values=["a", "b", "c"])
    group = HOSTILE + topic

    def lags():
        return [g["lag"] for g in api.get("groups", filter=topic, details=True)["items"]]

    change("reset-offsets", {"group": group, "topic": topic, "partitions": [0], "to": "offset", "value": 2}, lags, [1])
    change("reset-offsets", {"group": group, "to": "shift", "value": -1}, lags, [2])
    assert api.get("group", group=group)["partitions"][0]["next_record_offset"] == 1
    kzlib.wait_for(
        "the topic's group",
        lambda: (
            [(g["group"], g["lag"], g["lag_estimated"]) for g in api.get(f"topics/{topic}/groups")]
            == [(group, 2, False)]
        ),
    )
    change("reset-offsets", {"group": group, "to": "timestamp", "value": 1001}, lags, [3])
    create(api, topic + "-b")
    api.post("reset-offsets", {"group": group, "topic": topic + "-b", "to": "earliest"})

    def topics():
        return [p["topic"] for p in api.get("group", group=group)["partitions"]]

    change("delete-offsets", {"group": group, "topic": topic + "-b"}, topics, [topic])
    change("delete-groups", {"groups": [group]}, lags, [])
    assert api.error("group", group=group)["code"] == "not_found"


def test_partitions_with_negative_committed_offsets_are_listed_and_reset(api, cluster, topic):
    """KafkaJS commits -2 (earliest) or -1 (latest) to reset a group."""
    create(api, topic, partitions=2, values=["a", "b", "c"])
    api.post("reset-offsets", {"group": topic, "topic": topic, "to": "earliest"})
    with contextlib.closing(kafkawire.Connection(cluster.port)) as any_broker:
        port = any_broker.ask("FindCoordinator", 1, Key=topic)["Port"]
    with contextlib.closing(kafkawire.Connection(port)) as coordinator:
        negative = [dict(PartitionIndex=0, CommittedOffset=-2), dict(PartitionIndex=1, CommittedOffset=-1)]
        coordinator.ask("OffsetCommit", 2, GroupId=topic, Topics=[dict(Name=topic, Partitions=negative)])

    def offsets(rows):
        return [(row["current_offset"], row["log_end_offset"], row["lag"]) for row in rows]

    def groups(*words, check=0):
        return cluster.tool("consumer-groups", "--group", topic, "-o", "json", *words, check=check)

    def reset(*target):
        return [row["new_offset"] for row in json.loads(groups("--reset-offsets", "--all-topics", *target).stdout)]

    assert offsets(json.loads(groups("--describe").stdout)) == [(None, 3, None), (None, 0, None)]
    from_start = [(None, 3, 3), (None, 0, 0)]
    assert offsets(json.loads(cluster.tool("lag", topic, "-o", "json", check=0).stdout)) == from_start
    assert offsets(api.get("group", group=topic)["partitions"]) == from_start
    assert len(api.post("delete-offsets", {"group": topic, "topic": topic}, dry_run=True)["changes"]) == 2
    shifted = groups("--reset-offsets", "--all-topics", "--shift-by", 3, "--execute", check=1)
    assert "there is no current committed offset" in shifted.stderr
    assert reset("--to-current", "--dry-run") == [-2, -1]
    assert reset("--to-latest", "--execute") == [3, 0]


def test_a_group_with_members_is_not_changed(api, cluster, topic):
    create(api, topic)
    consumer = confluent_kafka.Consumer({"bootstrap.servers": cluster.bootstrap, "group.id": topic})
    consumer.subscribe([topic])
    kzlib.wait_for("an assignment", lambda: consumer.poll(0.1) or consumer.assignment())
    assert api.get("group", group=topic)["members"][0]["assignment"] == {topic: [0]}
    assert api.error("reset-offsets", {"group": topic, "to": "latest"})["code"] == "conflict"
    assert api.error("delete-groups", {"groups": [topic]}, dry_run=True)["code"] == "conflict"
    consumer.close()


def test_acls_users_and_quotas(api, change, topic):
    acl = {
        "resource_type": "GROUP",
        "name": topic,
        "pattern_type": "PREFIXED",
        "principal": "User:a b",
        "host": "*",
        "operation": "READ",
        "permission": "DENY",
    }

    def listed(what, *keys):
        return lambda: [[row[key] for key in keys] for row in api.get(what, filter=topic)["items"]]

    change("acls", {"acls": [acl]}, listed("acls", *acl), [list(acl.values())])
    assert api.error("delete-acls", {"acls": [{**acl, "pattern_type": "MATCH"}]})["code"] == "invalid_request"
    change("delete-acls", {"acls": [acl]}, listed("acls", *acl), [])
    user = {"user": topic, "mechanism": "SCRAM-SHA-512"}
    change("users", {**user, "password": "s3cret"}, listed("users", "key"), [["SCRAM-SHA-512"]], PASSWORD="s3cret")
    node = api.get("zookeeper/node", path=f"/config/users/{topic}")
    assert node["secret"] and node["data"] is None and node["stat"]["data_length"] > 100
    change("delete-user", user, listed("users", "key"), [])
    entity = {"user": topic, "client_id": "<default>"}
    change(
        "quotas",
        {**entity, "set": {"producer_byte_rate": 1e9}},
        listed("quotas", "client_id", "value"),
        [["<default>", 1e9]],
    )
    change("quotas", {**entity, "delete": ["producer_byte_rate"]}, listed("quotas", "value"), [])


def test_broker_configuration_and_its_secrets(api, change, cluster):
    key = "listener.name.other.ssl.key.password"
    change(
        "brokers/1/config",
        {"set": {key: "hunter2", "log.retention.ms": "1234567"}},
        lambda: overrides(api, "brokers/1"),
        {key: None, "log.retention.ms": "1234567"},
        LISTENER_NAME_OTHER_SSL_KEY_PASSWORD="hunter2",
    )
    assert api.get("zookeeper/node", path="/config/brokers/1")["data"] is None
    change("brokers/1/config", {"delete": [key, "log.retention.ms"]}, lambda: overrides(api, "brokers/1"), {})
    assert "hunter2" not in (cluster.data / "kz-dev.log").read_text()
    assert api.get("brokers/default/config") == []
    assert api.error("brokers/7/config")["code"] == "not_found"


def test_reassignment_and_election(api, change, topic):
    create(api, topic, replicas=1, values=["x" * 900_000] * 3)
    source = partitions(api, topic, "leader")[0]
    target, one = (source + 1) % 3, {"topic": topic, "partition": 0}
    assert api.get("reassignment-plan", topics=topic, brokers=target) == [
        {**one, "replicas": [source], "proposed": [target]}
    ]

    def adding():
        """Includes the replica count in the metadata, which trails the controller's list of reassignments."""
        return [r["adding"] for r in api.get("reassignments")], len(partitions(api, topic, "replicas")[0])

    change("reassignments", {"partitions": [{**one, "replicas": [target]}], "throttle": 1024}, adding, ([[target]], 2))
    assert api.error("clear-throttles", {"topics": [topic]})["code"] == "conflict"
    change("cancel-reassignments", {"partitions": [one]}, adding, ([], 1))
    kzlib.wait_for("the throttle to be removed", lambda: overrides(api, f"brokers/{source}") == {})
    api.post(f"topics/{topic}/config", {"set": {"leader.replication.throttled.replicas": "*"}})
    kzlib.wait_for("the throttle", lambda: overrides(api, f"topics/{topic}"))
    change(
        "clear-throttles",
        {"topics": [topic]},
        lambda: overrides(api, f"topics/{topic}") | overrides(api, f"brokers/{source}"),
        {},
    )
    change(
        "reassignments",
        {"partitions": [{**one, "replicas": [target, source]}]},
        lambda: len(partitions(api, topic, "isr")[0]),
        2,
    )
    change("elect-leaders", {"partitions": [one]}, lambda: partitions(api, topic, "leader"), [target])


def test_transactions(api, change, cluster, topic):
    create(api, topic)
    producer = confluent_kafka.Producer(
        {"bootstrap.servers": cluster.bootstrap, "transactional.id": topic, "transaction.timeout.ms": 900_000}
    )
    producer.init_transactions(kzlib.LIMIT)
    producer.begin_transaction()
    producer.produce(topic, b"open")
    producer.flush(kzlib.LIMIT)
    assert [t["state"] for t in api.get("transactions", filter=topic)["items"]] == ["Ongoing"]
    assert api.get("transaction", id=topic)["partitions"] == [f"{topic}-0"]
    assert api.get("hanging-transactions", topic=topic, minutes=0) == []
    change(
        "abort-transaction",
        {"topic": topic, "partition": 0, "start_offset": 0},
        lambda: partitions(api, topic, "end_offset"),
        [2],
    )


def test_znodes(api, change, topic):
    path = "/" + topic

    def names():
        return [c["path"] for c in api.get("zookeeper/children", path="/", filter=topic)["items"]]

    def data():
        node = api.get("zookeeper/node", path=path)
        return base64.b64decode(node["data"]) if node["encoding"] == "base64" else node["data"]

    change("zookeeper/create", {"path": path, "data": HOSTILE}, names, [path])
    assert data() == HOSTILE
    change("zookeeper/set", {"path": path, "data": "/wE=", "encoding": "base64", "version": 0}, data, b"\xff\x01")
    assert api.error("zookeeper/set", {"path": path, "data": "", "version": 0})["code"] == "conflict"
    assert api.post("zookeeper/create", {"path": path + "/nul", "data": "\0"})["command"] is None
    assert api.error("zookeeper/delete", {"path": path})["code"] == "conflict"
    change("zookeeper/delete", {"path": path, "recursive": True}, names, [])
    assert api.error("zookeeper/node", path=path)["code"] == "not_found"


def test_throughput(api, topic):
    create(api, topic)
    with api.events("throughput", topic=topic) as samples:
        assert next(samples)[1]["records_per_second"] == 0
        api.post(f"topics/{topic}/records", {"records": [{"value": "x" * 1000}]})
        assert any(
            sample["topics"] and sample["topics"][0]["topic"] == topic for (_, sample), _ in zip(samples, range(20))
        )
        assert next(samples)[1]["size_bytes"] > 1000


def test_a_failover_is_streamed(api, change, topic):
    create(api, topic)

    def running():
        return [b["id"] for b in running_brokers(api)]

    with api.events("replicas", topic=topic) as stream:
        views = (data["partitions"][0] for name, data in stream if name == "replicas" and data["partitions"])
        leader = next(views)["leader"]
        change("/api/dev/servers", {"server": str(leader), "action": "stop"}, running, sorted({0, 1, 2} - {leader}))
        next(view for view in views if view["leader"] != leader and leader not in view["isr"])
        change("/api/dev/servers", {"server": str(leader), "action": "start"}, running, [0, 1, 2])
        next(view for view in views if leader in view["isr"])


def test_sizes_and_changes_while_a_broker_is_down(api, topic):
    create(api, topic, 2, values=["x" * 3000])

    def row():
        return api.get("topics", filter=topic, details=True)["items"][0]

    size = kzlib.wait_for("the followers", lambda: (r := row())["size_bytes"] > 9000 and r)["size_bytes"] // 3
    assert (row()["replica_size_bytes"], row()["size_complete"]) == (size // 2, True)
    broker, began = partitions(api, topic, "leader")[0], time.time() * 1000
    api.post("/api/dev/servers", {"server": str(broker), "action": "stop"})
    try:
        down = kzlib.wait_for("the failover", lambda: (r := row())["under_replicated"] == 2 and r)
        assert (down["size_bytes"], down["replica_size_bytes"], down["size_complete"]) == (2 * size, size // 2, False)
        assert "at least" in json.dumps(api.post("delete-topics", {"topics": [topic]}, dry_run=True))
        kzlib.wait_for("the broker to be down", lambda: api.get("brokers")[-1]["state"] == "down")
    finally:
        api.post("/api/dev/servers", {"server": str(broker), "action": "start"})
    kzlib.wait_for("the replicas", lambda: row()["under_replicated"] == 0)
    with api.events("replicas") as stream:
        changes = [c for c in next(stream)[1]["changes"] if c["time_ms"] >= began - 1]
    assert {c["kind"] for c in changes if c["broker"] == broker} >= {"down", "left_isr", "up", "joined_isr"}
    assert any(c["kind"] == "elected" and c["broker"] != broker for c in changes)


@pytest.mark.slow
def test_records_stay_readable_while_brokers_crash_and_return(api, topic):
    create(api, topic, 3, values=["a"])
    for broker in range(3):
        for action in "kill", "start":
            api.post("/api/dev/servers", {"server": str(broker), "action": action})
            assert [r["value"] for r in api.get(f"topics/{topic}/records")["records"]] == ["a"]
        kzlib.wait_for("all replicas in sync", lambda: api.get("")["under_replicated"] == api.get("")["offline"] == 0)


@pytest.mark.slow
def test_a_stalled_tail_is_not_buffered_and_blocks_nobody(kz, api, cluster, tmp_path, topic):
    create(api, topic, replicas=1)
    with console.Console(kz, tmp_path, "-b", cluster.bootstrap) as ui, socket.socket() as stalled:
        stalled.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        stalled.connect(("127.0.0.1", ui.api().port))
        stalled.sendall(f"GET /api/clusters/default/topics/{topic}/tail HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        kzlib.wait_for("the first event", lambda: b"cursor" in stalled.recv(4096))
        producer = confluent_kafka.Producer({"bootstrap.servers": cluster.bootstrap})
        for _ in range(40):
            producer.produce(topic, b"x" * 900_000)
        producer.flush(kzlib.LIMIT)
        before = ui.resident_mb()
        with ui.api().events(f"topics/{topic}/tail", cursor="f0") as tail:
            next(data for _, data in tail if data["records"] and data["records"][-1]["offset"] == 39)
        assert os.environ.get("KZ_SANITIZER") or ui.resident_mb() - before < 25


@pytest.mark.slow
def test_an_unreachable_cluster_is_reported_and_recovers(kz, tmp_path):
    dev = kzlib.Dev(kz, tmp_path, ["--no-ui"])
    with (
        console.Console(kz, tmp_path / "ui", "-b", dev.bootstrap, "--zookeeper", dev.zookeeper) as ui,
        ui.api().events("replicas") as stream,
    ):
        api, began = ui.api(), time.monotonic()
        assert api.error("topics")["code"] == "cluster_unreachable"
        assert time.monotonic() - began < 25 * kzlib.SLOW
        assert next(stream)[1]["code"] == "cluster_unreachable"
        assert api.error("zookeeper/children", path="/")["code"] == "cluster_unreachable"
        dev.start()
        try:
            assert "web console" not in dev.log()
            next(data for name, data in stream if name == "replicas")
            kzlib.wait_for("the list of topics", lambda: api.get("topics")["total"] == 0)
            kzlib.wait_for("ZooKeeper", lambda: api.get("zookeeper/children", path="/")["total"])
            assert api.error("acls")["code"] == api.error("/api/dev/status")["code"] == "unsupported"
        finally:
            dev.stop()


def test_kz_dev_survives_a_taken_port_and_stays_on_loopback(kz, tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        dev = kzlib.Dev(kz, tmp_path, ["--ui-port", taken.getsockname()[1]]).start()
        dev.stop()
        assert "the web console is not available: cannot listen on" in dev.log()
    dev.options = ["--host", "0.0.0.0", "--advertised-host", "127.0.0.1"]
    dev.start().stop()
    assert console.dev_url(dev).startswith("http://127.0.0.1:")
