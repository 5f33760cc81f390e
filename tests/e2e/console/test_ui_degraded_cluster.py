"""The console when a change can do harm, or a part of the cluster is down."""

import concurrent.futures
import select
import socket

import pytest

import kzlib
from kzlib.tools import console


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    properties = "password.encoder.secret=0123456789ab\noffsets.topic.num.partitions=1\n"
    dev = kzlib.Dev(kz, tmp_path_factory.mktemp("dev"), ["--brokers", "2"], properties)
    dev.port = kzlib.free_port(2)
    yield dev.start()
    dev.stop()


@pytest.fixture
def api(cluster):
    return console.Api(console.dev_url(cluster))


def fill(cluster, topic, count):
    cluster.create_topic(topic)
    cluster.tool("produce", topic, input="record\n" * count, check=0)


def test_simultaneous_changes_of_a_broker_with_a_password_all_apply(api):
    def values():
        return {row["key"]: row["value"] for row in api.get("brokers/0/config") if row["overridden"]}

    password = "listener.name.tls.ssl.key.password"
    api.post("brokers/0/config", {"set": {password: "secret"}})
    kzlib.wait_for("the password", values)
    wanted = {"max.connections": "1001", "max.connections.per.ip": "1002", "log.retention.ms": "2000000000"}
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda key: api.post("brokers/0/config", {"set": {key: wanted[key]}}), wanted))
    kzlib.wait_for("all changes", lambda: values() == {**wanted, password: None})
    api.post("brokers/0/config", {"delete": list(wanted)})


def test_history_is_kept_with_gaps_and_only_for_opened_clusters(kz, cluster, topic, tmp_path):
    def lags():
        return [sample["lag"] for sample in api.get("lag-history", group=topic)]

    fill(cluster, topic, 5)
    with socket.create_server(("127.0.0.1", 0)) as unopened:
        addresses = {"opened": cluster.bootstrap, "unopened": f"127.0.0.1:{unopened.getsockname()[1]}"}
        toml = "".join(f'[contexts.{name}]\nbootstrap-server = "{address}"\n' for name, address in addresses.items())
        with console.Console(kz, tmp_path, toml=toml) as started:
            api = started.api("opened")
            api.post("reset-offsets", {"group": topic, "topic": topic, "to": "offset", "value": 2})
            assert kzlib.wait_for("the first sample", lags)[0] == 3
            api.post(f"topics/{topic}/records", {"records": [{"value": "x"}]})
            api.post("delete-groups", {"groups": [topic]})
            kzlib.wait_for("a gap", lambda: lags()[-1] is None)
            assert lags()[0] == 3
            for query in {"topic": topic}, {}:
                assert api.get("throughput-history", **query)[0]["records_per_second"] is None
                for rate in "records_per_second", "bytes_per_second":
                    kzlib.wait_for(rate, lambda: any(sample[rate] for sample in api.get("throughput-history", **query)))
            assert select.select([unopened], [], [], 0)[0] == []


def test_previews_show_the_effect(api, cluster, topic):
    def preview(path, /, **body):
        return api.post(path, body, dry_run=True)

    fill(cluster, topic, 5)
    api.post(f"topics/{topic}/config", {"set": {"retention.ms": "3d"}})
    kzlib.wait_for("the value", lambda: "259200000" in [row["value"] for row in api.get(f"topics/{topic}/config")])
    lowered = preview(f"topics/{topic}/config", set={"retention.ms": "0", "retention.bytes": "10GB"})
    assert [(c["before"], c["after"]) for c in lowered["changes"]] == [
        ("unlimited (-1), the default", "10 GB (10000000000)"),
        ("3d (259200000)", "0 ms (0)"),
    ]
    assert (
        "older than 0 ms will be deleted" in lowered["warnings"][1] and "5 of the topic's 5" in lowered["warnings"][2]
    )
    assert preview(f"topics/{topic}/config", set={"retention.ms": "4d"})["warnings"] == []

    api.post("reset-offsets", {"group": "billing", "topic": topic, "to": "earliest"})
    deleted = preview("delete-topics", topics=[topic])
    assert "about 5 records" in deleted["changes"][0]["before"] and "billing" in deleted["warnings"][1]

    cluster.create_topic(topic + "-wide", 60)
    znodes = preview("zookeeper/delete", path="/brokers", recursive=True)
    assert len(znodes["changes"]) > 120 and "Kafka's own metadata" in znodes["warnings"][0]


def test_lists_are_sorted_by_size_and_lag_across_pages(api, cluster, topic):
    for name, count in ("a", 20), ("b", 300), ("c", 1):
        fill(cluster, topic + name, count)
        api.post("reset-offsets", {"group": topic + name, "topic": topic + name, "to": "earliest"})
    for path, sort, key in ("topics", "size", "topic"), ("groups", "lag", "group"):
        pages = (api.get(path, filter=topic, sort=sort, descending=True, limit=1, offset=i) for i in range(3))
        assert [page["items"][0][key][-1] for page in pages] == ["b", "a", "c"]


def test_an_offline_partition_hides_only_itself(api, cluster, topic):
    cluster.tool("topics", "create", topic, "--replica-assignment", "0,1", check=0)
    for partition in 0, 1:
        cluster.tool("produce", topic, "-p", partition, input=f"record-{partition}\n", check=0)
    api.post("/api/dev/servers", {"server": "1", "action": "stop"})
    kzlib.wait_for("the partition to be offline", lambda: api.get("topics", filter=topic)["items"][0]["offline"])
    page = api.get(f"topics/{topic}/records")
    assert [record["value"] for record in page["records"]] == ["record-0"]
    assert f"{topic}-1 is offline" in page["progress"]["left_out"][0]
    with api.open("GET", f"topics/{topic}/search", q="record") as response:
        events = response.read().decode()
    assert "record-0" in events and "is offline" in events and "failure" not in events
    assert "offline" in api.error(f"topics/{topic}/download")["message"]
    assert "offline" in api.error(f"topics/{topic}/download", check=True)["message"]

    cluster.tool("produce", topic, "-p", 0, input="newest\n", check=0)
    first = api.get(f"topics/{topic}/records", limit=1)
    api.post("/api/dev/servers", {"server": "1", "action": "start"})
    kzlib.wait_for("the partition", lambda: not api.get(f"topics/{topic}/records")["progress"]["left_out"])
    rest = api.get(f"topics/{topic}/records", cursor=first["next"])["records"]
    assert sorted(record["value"] for record in rest) == ["record-0", "record-1"]
    with api.events(f"topics/{topic}/tail", cursor=first["newer"]) as events:
        next(events)
        cluster.tool("produce", topic, "-p", 1, input="new\n", check=0)
        assert next(data["records"] for _, data in events if data["records"])[0]["value"] == "new"


def test_the_lag_in_a_topic_is_unknown_while_a_partition_is_offline(kz, tmp_path):
    dev = kzlib.Dev(kz, tmp_path, ["--brokers", "2"], "offsets.topic.num.partitions=1\n")
    dev.port = kzlib.free_port(2)
    try:
        api = console.Api(console.dev_url(dev.start()))
        dev.tool("topics", "create", "orders", "--replica-assignment", "0,1", check=0)
        dev.tool("produce", "orders", "-p", 1, input="record\n", check=0)
        api.post("reset-offsets", {"group": "billing", "topic": "orders", "to": "earliest"})

        def lags():
            response = api.request("GET", "topics/orders/groups")
            return response.status == 200 and [row["lag"] for row in response.json]

        kzlib.wait_for("the lag", lambda: lags() == [1])
        api.post("/api/dev/servers", {"server": "1", "action": "stop"})
        kzlib.wait_for("an unknown lag", lambda: lags() == [None])
    finally:
        dev.stop()


def test_the_list_of_groups_says_when_a_coordinator_is_offline(kz, tmp_path):
    dev = kzlib.Dev(
        kz, tmp_path, ["--brokers", "2"], "offsets.topic.num.partitions=2\noffsets.topic.replication.factor=1\n"
    )
    dev.port = kzlib.free_port(2)
    try:
        api = console.Api(console.dev_url(dev.start()))
        fill(dev, "orders", 1)
        api.post("reset-offsets", {"group": "billing", "topic": "orders", "to": "earliest"})
        kzlib.wait_for("all coordinators", lambda: "incomplete" not in api.get("groups"))
        api.post("/api/dev/servers", {"server": "1", "action": "stop"})
        kzlib.wait_for("the note", lambda: api.request("GET", "groups").json.get("incomplete"))
    finally:
        dev.stop()
