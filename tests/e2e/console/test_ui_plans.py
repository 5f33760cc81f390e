"""The console applies the plan that it previewed, or reports a conflict: znodes, settings, topics and access."""

import base64
import contextlib
import hashlib
import hmac
import json

import kazoo.client
import pytest
from kazoo.security import make_acl

import kzlib
from kzlib.tools import console

SHA_256, SHA_512 = "SCRAM-SHA-256", "SCRAM-SHA-512"


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    properties = "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:ANONYMOUS\n"
    dev = kzlib.Dev(kz, tmp_path_factory.mktemp("dev"), properties=properties)
    yield dev.start()
    dev.stop()


@pytest.fixture
def api(cluster):
    return console.Api(console.dev_url(cluster))


@pytest.fixture
def zk(cluster):
    with contextlib.closing(kazoo.client.KazooClient(cluster.zookeeper, timeout=kzlib.LIMIT)) as client:
        client.start(kzlib.LIMIT)
        yield client
        client.stop()


def planned(api, path, body):
    """Previews a change, and returns the request that applies its plan."""
    return {**body, **api.post(path, body, dry_run=True)["apply"]}


def wait_for_setting(api, topic, key, value):
    kzlib.wait_for(
        f"{key}={value}", lambda: (key, value) in [(r["key"], r["value"]) for r in api.get(f"topics/{topic}/config")]
    )


@pytest.mark.parametrize("meanwhile", ["create", "set", "replace"])
def test_a_subtree_that_changed_since_the_preview_stays(api, zk, topic, meanwhile):
    root = f"/{topic}"
    zk.create(f"{root}/a/b", makepath=True)
    body = {"path": root, "recursive": True}
    outdated = planned(api, "zookeeper/delete", body)
    if meanwhile == "set":
        zk.set(f"{root}/a/b", b"theirs")
    else:
        if meanwhile == "replace":
            zk.delete(f"{root}/a/b")
        zk.create(f"{root}/a/c")
    error = api.error("zookeeper/delete", outdated)
    assert error["code"] == "conflict" and "was 3 znodes" in error["message"]
    assert zk.get_children(f"{root}/a")
    current = planned(api, "zookeeper/delete", body)
    for _ in range(2):
        api.post("zookeeper/delete", current)
        assert not zk.exists(root)


def test_a_subtree_with_a_read_only_part_stays_whole(api, zk, topic):
    root = f"/{topic}"
    zk.create(f"{root}/30-locked/child", makepath=True)
    zk.set_acls(f"{root}/30-locked", [make_acl("world", "anyone", read=True)])
    for i in range(60):
        zk.create(f"{root}/{i}/leaf", makepath=True)
    error = api.error("zookeeper/delete", {"path": root, "recursive": True})
    assert error["missing_acl"] == {"operation": "DELETE", "resource_type": "ZNODE", "name": f"{root}/30-locked"}
    assert "0 of the 123 znodes were deleted" in error["message"]
    assert all(zk.exists(f"{root}/{i}/leaf") for i in range(60))


def test_a_deletion_of_several_requests_counts_what_it_deleted(api, zk, topic):
    root = f"/{topic}"
    zk.create(f"{root}/a", makepath=True)
    for i in range(100):
        zk.create(f"{root}/a/{i:010000}")
    zk.set_acls(root, [make_acl("world", "anyone", read=True)])
    error = api.error("zookeeper/delete", {"path": root, "recursive": True})
    deleted = 100 - zk.exists(f"{root}/a").numChildren
    assert deleted > 0 and f"{deleted} of the 102 znodes were deleted" in error["message"]


def test_an_edit_notices_a_znode_that_was_created_again(api, zk, topic):
    path = f"/{topic}"
    creation = planned(api, "zookeeper/create", {"path": path, "data": "first"})
    for _ in range(2):
        api.post("zookeeper/create", creation)
    body = {"path": path, "data": "mine", "version": 0}
    outdated = planned(api, "zookeeper/set", body)
    zk.delete(path)
    zk.create(path, b"theirs")
    assert api.error("zookeeper/set", outdated)["code"] == api.error("zookeeper/create", creation)["code"] == "conflict"
    assert zk.get(path)[0] == b"theirs"
    current = planned(api, "zookeeper/set", body)
    for _ in range(2):
        api.post("zookeeper/set", current)
        data, stat = zk.get(path)
        assert (data, stat.version) == (b"mine", 1)


def test_only_a_clusters_own_directories_hold_credentials_and_metadata(api, zk):
    path = "/myapp/config/users/limits"
    zk.create(path, b"10", makepath=True)
    assert api.get("zookeeper/node", path=path)["data"] == "10"
    assert api.post("zookeeper/set", {"path": path, "data": "20", "version": 0})["warnings"] == []
    assert zk.get(path)[0] == b"20"

    zk.create("/myapp/config/changes")
    assert api.get("zookeeper/node", path=path)["data"] is None
    assert api.error("zookeeper/set", {"path": path, "data": "30", "version": 1})["code"] == "forbidden"
    edit = {"path": "/brokers/topics", "data": "x", "version": 0}
    assert "Kafka's own metadata" in api.post("zookeeper/set", edit, dry_run=True)["warnings"][0]


def test_children_have_the_exact_name_first_and_include_the_unreadable(api, zk, topic):
    root = f"/{topic}"
    for name in "15", "25", "5":
        zk.create(f"{root}/{name}", makepath=True)
    zk.create(f"{root}/secret", acl=[make_acl("ip", "192.0.2.1", all=True)])
    assert api.get("zookeeper/children", path=root, filter="5", limit=1)["items"][0]["path"] == f"{root}/5"
    listed = api.get("zookeeper/children", path=root)
    assert (listed["total"], len(listed["items"]), listed["unreadable"]) == (4, 3, [f"{root}/secret"])
    assert api.error("zookeeper/delete", {"path": root, "recursive": True})["missing_acl"]["name"] == f"{root}/secret"


def test_a_setting_that_changed_since_the_preview_stays(api, cluster, topic):
    cluster.create_topic(topic, 1, "--config", "retention.ms=1000")
    route, body = f"topics/{topic}/config", {"set": {"retention.ms": "2000"}}
    outdated = planned(api, route, body)
    api.post(route, {"set": {"retention.ms": "30d"}})
    wait_for_setting(api, topic, "retention.ms", "2592000000")
    error = api.error(route, outdated)
    assert error["code"] == "conflict" and "(1000) and is now 30d" in error["message"]
    for change, value in (body, "2000"), ({"delete": ["retention.ms"]}, "604800000"):
        current = planned(api, route, change)
        for _ in range(2):
            api.post(route, current)
            wait_for_setting(api, topic, "retention.ms", value)


def test_a_quota_names_its_entity_and_unit_and_is_not_overwritten(api, topic):
    body = {"user": topic, "set": {"producer_byte_rate": 1000}}
    subject = api.post("quotas", body, dry_run=True)["changes"][0]["subject"]
    assert subject == f"producer_byte_rate of user {topic}, in bytes per second"
    outdated = planned(api, "quotas", body)
    api.post("quotas", {"user": topic, "set": {"producer_byte_rate": 5000}})
    kzlib.wait_for("the quota", lambda: api.get("quotas", filter=topic)["items"])
    assert api.error("quotas", outdated)["code"] == "conflict"


def test_warnings_follow_the_cleanup_policy(api, cluster, topic):
    def warnings(resource, key, value):
        return api.post(f"{resource}/config", {"set": {key: value}}, dry_run=True)["warnings"]

    cluster.create_topic(topic, 1, "--config", "cleanup.policy=compact", "--config", "min.compaction.lag.ms=86400000")
    assert warnings(f"topics/{topic}", "retention.ms", "7") == []
    assert "once they are 1h old" in warnings(f"topics/{topic}", "min.compaction.lag.ms", "1h")[0]
    assert "Tombstones" in warnings(f"topics/{topic}", "delete.retention.ms", "1h")[0]
    broker = f"brokers/{api.get('')['controller']}"
    assert warnings(broker, "log.retention.ms", "30d") == []
    assert "older than 1d" in warnings(broker, "log.retention.ms", "1d")[0]


def test_a_misspelled_key_gets_the_nearest_one(api, cluster, topic):
    error = api.error("brokers/default/config", {"set": {"log.retension.ms": "1"}})
    assert error["hint"] == "did you mean log.retention.ms?" and api.get("brokers/default/config") == []
    cluster.create_topic(topic)
    assert api.error(f"topics/{topic}/config", {"set": {"retension.ms": "1"}})["hint"] == "did you mean retention.ms?"
    plugin = api.post("brokers/default/config", {"set": {"my.plugin.level": "1"}}, dry_run=True)
    assert "does not know my.plugin.level" in plugin["warnings"][0]


def test_no_old_password_survives(api, zk, topic):
    def credentials():
        text = zk.get(f"/config/users/{topic}")[0] if zk.exists(f"/config/users/{topic}") else b'{"config": {}}'
        return {k: dict(f.split("=", 1) for f in v.split(",")) for k, v in json.loads(text)["config"].items()}

    def accepting(password):
        """The mechanisms whose stored key belongs to this password (RFC 5802)."""
        out = []
        for mechanism, stored in credentials().items():
            digest = "sha" + mechanism[-3:]
            salted = hashlib.pbkdf2_hmac(digest, password, base64.b64decode(stored["salt"]), int(stored["iterations"]))
            key = hashlib.new(digest, hmac.digest(salted, b"Client Key", digest)).digest()
            if key == base64.b64decode(stored["stored_key"]):
                out.append(mechanism)
        return sorted(out)

    def wait_for_rows(count):
        kzlib.wait_for("the credentials", lambda: api.get("users", filter=topic)["total"] == count)

    api.post("users", {"user": topic, "mechanism": SHA_512, "password": "old", "create": True})
    wait_for_rows(1)
    again = {"user": topic, "mechanism": SHA_256, "password": "new"}
    assert api.error("users", {**again, "create": True})["code"] == "conflict" and accepting(b"old") == [SHA_512]
    api.post("users", planned(api, "users", again))
    assert (accepting(b"old"), accepting(b"new")) == ([], [SHA_256, SHA_512])
    wait_for_rows(2)
    deletion = planned(api, "delete-user", {"user": topic})
    for _ in range(2):
        api.post("delete-user", deletion)
        assert credentials() == {}
        wait_for_rows(0)


def test_an_acl_is_trimmed_and_must_be_able_to_match(api, cluster, topic):
    acl = {
        "resource_type": "TOPIC", "name": topic, "pattern_type": "LITERAL", "principal": "User:eq", "host": "*",
        "operation": "READ", "permission": "DENY",
    }  # fmt: skip
    api.post("acls", {"acls": [{**acl, "name": topic + " ", "principal": "User:eq ", "host": " *"}]})
    assert kzlib.wait_for("the ACL", lambda: api.get("acls", filter=topic)["items"]) == [acl]
    for key, value in [
        ("principal", "user:app"), ("principal", "User: app"), ("host", "localhost"), ("host", "::1"),
        ("host", "10.0.0.0/8"), ("host", "10.0.0.256"), ("name", "orders*"),
    ]:  # fmt: skip
        bad = {**acl, key: value}
        error = api.error("acls", {"acls": [bad]})
        assert error["code"] == "invalid_request" and f"'{value}'" in error["message"]
        options = "--deny-principal", bad["principal"], "--deny-host", bad["host"], "--topic", bad["name"]
        assert error["message"] in cluster.tool("acls", "--add", *options, check=1).stderr
    for key, value in ("principal", "Group:ops"), ("host", "10.0.0.1"), ("host", "0:0:0:0:0:0:0:1"), ("name", "*"):
        assert api.post("acls", {"acls": [{**acl, key: value}]}, dry_run=True)["changes"]


def test_deleting_records_names_compaction_and_keeps_to_the_previewed_end(api, cluster, topic, tmp_path):
    body = {"offsets": [{"partition": 0, "offset": -1}]}
    cluster.create_topic(topic + "-c", 1, "--config", "cleanup.policy=compact")
    assert "is compacted" in api.error(f"topics/{topic}-c/delete-records", body, dry_run=True)["message"]
    offsets = tmp_path / "offsets.json"
    offsets.write_text(json.dumps({"partitions": [{"topic": topic + "-c", **body["offsets"][0]}]}))
    assert "is compacted" in cluster.tool("delete-records", "--offset-json-file", offsets, check=1).stderr

    cluster.create_topic(topic)
    cluster.tool("produce", topic, input="seen\n", check=0)
    plan = planned(api, f"topics/{topic}/delete-records", body)
    cluster.tool("produce", topic, input="later\n", check=0)
    api.post(f"topics/{topic}/delete-records", plan)
    assert [record["value"] for record in api.get(f"topics/{topic}/records")["records"]] == ["later"]


def test_deleting_topics_skips_one_that_is_gone_and_spares_a_new_one(api, cluster, topic):
    cluster.create_topic(topic)
    body = {"topics": [topic, "gone"]}
    preview = api.post("delete-topics", body, dry_run=True)
    assert [c["subject"] for c in preview["changes"]] == [topic] and preview["warnings"][1].endswith(": gone")
    for _ in range(2):
        api.post("delete-topics", {**body, **preview["apply"]})
    error = api.error("delete-topics", {"topics": [topic]})
    assert (error["code"], error["message"]) == ("not_found", f"Already deleted, or never created: {topic}")
    kzlib.wait_for("the name to be free", lambda: cluster.tool("topics", "create", topic).returncode == 0)
    assert api.error("delete-topics", {**body, **preview["apply"]})["code"] == "conflict"
