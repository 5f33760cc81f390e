"""A request for many topics, ACLs or users takes few round trips to ZooKeeper, and keeps each entry's result right."""

import contextlib
import json

import pytest
from kazoo.client import KazooClient
from kazoo.security import OPEN_ACL_UNSAFE, make_acl

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Cluster
from kzlib.zookeeper.relay import ZkRelay
from kzlib.zookeeper.zklib import ZkServer

COUNT = 300
ROUND_TRIPS_MAX = COUNT // 4
TIMEOUT_MS = kzlib.LIMIT * 1000
TOPIC, BROKER, LITERAL, ANY, READ, ALLOW = 2, 4, 3, 1, 3, 3
TIMED_OUT, INVALID_TOPIC, EXISTS, INVALID_PARTITIONS, INVALID_CONFIG, INVALID_REQUEST = 7, 17, 36, 37, 40, 42


def codes(results):
    return [result["ErrorCode"] for result in results]


class DistantBroker:
    """A broker behind a ZkRelay. Each request returns its error codes."""

    def __init__(self, relay, zk, connection):
        self.relay, self.zk, self.ask = relay, zk, connection.ask
        kzlib.wait_for("the controller", lambda: self.create([""]) == [INVALID_TOPIC])

    def create(self, names, options=None):
        topics = [{"Name": n, "NumPartitions": 1, "ReplicationFactor": 1, **(options or {}).get(n, {})} for n in names]
        return codes(self.ask("CreateTopics", 4, Topics=topics, timeoutMs=TIMEOUT_MS)["Topics"])

    def grow(self, names):
        topics = [dict(Name=name, Count=2, Assignments=None) for name in names]
        return codes(self.ask("CreatePartitions", 3, Topics=topics, TimeoutMs=TIMEOUT_MS)["Results"])

    def alter(self, names, more=()):
        resources = [
            dict(ResourceType=kind, ResourceName=name, Configs=[dict(Name=key, Value="123456789")])
            for kind, name, key in [*((TOPIC, name, "retention.ms") for name in names), *more]
        ]
        return codes(self.ask("IncrementalAlterConfigs", 1, Resources=resources)["Responses"])

    def delete(self, names):
        return codes(self.ask("DeleteTopics", 5, TopicNames=names, TimeoutMs=TIMEOUT_MS)["Responses"])

    def allow(self, names):
        entry = dict(Principal="User:a", Host="*", Operation=READ, PermissionType=ALLOW)
        acls = [dict(ResourceType=TOPIC, ResourceName=name, ResourcePatternType=LITERAL, **entry) for name in names]
        return codes(self.ask("CreateAcls", 3, Creations=acls)["Results"])

    def revoke(self, names):
        """Returns the names that each filter has matched. The name None matches all."""
        rest = dict(PatternTypeFilter=LITERAL, PrincipalFilter=None, HostFilter=None, Operation=ANY, PermissionType=ANY)
        filters = [dict(ResourceTypeFilter=TOPIC, ResourceNameFilter=name, **rest) for name in names]
        results = self.ask("DeleteAcls", 3, Filters=filters)["FilterResults"]
        assert not any(codes(results)) and not any(any(codes(r["MatchingAcls"])) for r in results)
        return [[acl["ResourceName"] for acl in result["MatchingAcls"]] for result in results]

    def set_quotas(self, changes):
        """Each change is ("USER" or "USER/CLIENT", rate). The rate None removes the quota."""
        entries = [
            dict(
                Entity=[dict(EntityType=t, EntityName=n) for t, n in zip(("user", "client-id"), entity.split("/"))],
                Ops=[dict(Key="producer_byte_rate", Value=float(rate or 0), Remove=rate is None)],
            )
            for entity, rate in changes
        ]
        return codes(self.ask("AlterClientQuotas", 1, Entries=entries)["Entries"])

    def add_credentials(self, users):
        secret = dict(Mechanism=1, Iterations=4096, Salt=b"salt", SaltedPassword=b"x" * 32)
        upsertions = [dict(Name=user, **secret) for user in users]
        return codes(self.ask("AlterUserScramCredentials", 0, Upsertions=upsertions)["Results"])

    def remove_credentials(self, users):
        deletions = [dict(Name=user, Mechanism=1) for user in users]
        return codes(self.ask("AlterUserScramCredentials", 0, Deletions=deletions)["Results"])

    def config(self, entity):
        return json.loads(self.zk.get(f"/config/{entity}")[0])["config"]

    def children(self, path):
        return sorted(self.zk.get_children(path))


@pytest.fixture
def broker(kz, tmp_path):
    with contextlib.ExitStack() as stack:
        zookeeper = ZkServer(kz, tmp_path, env={"SERVER_JVMFLAGS": "-Djute.maxbuffer=80000"})
        zookeeper.start()
        stack.callback(zookeeper.kill)
        relay = stack.enter_context(contextlib.closing(ZkRelay(zookeeper.port)))
        extra = "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:ANONYMOUS\n"
        cluster = Cluster(kz, tmp_path, ["kz"], extra, zookeeper=relay.address)
        stack.callback(cluster.close)
        zk = KazooClient(f"127.0.0.1:{zookeeper.port}", timeout=kzlib.LIMIT)
        zk.start(kzlib.LIMIT)
        stack.callback(zk.close)
        stack.callback(zk.stop)
        connection = stack.enter_context(contextlib.closing(kafkawire.Connection(cluster.brokers[0].port)))
        yield DistantBroker(relay, zk, connection)


@pytest.mark.slow
@pytest.mark.parametrize("connection", ["stays", "is lost"])
def test_the_entries_of_a_request_share_their_round_trips(broker, connection):
    names = [f"many.{i:03}" for i in range(COUNT)]

    def check(request, expected):
        broker.relay.reset()
        broker.relay.drop_after(COUNT // 2 if connection == "is lost" else 0, "/many.")
        assert request(names) == expected
        assert broker.relay.drop_countdown == 0
        assert broker.relay.round_trips < ROUND_TRIPS_MAX
        assert broker.relay.listings("/brokers/topics") < 10

    check(broker.create, [0] * COUNT)
    check(broker.grow, [0] * COUNT)
    assert all(broker.zk.exists(f"/brokers/topics/{name}/partitions/1/state") for name in names)
    check(broker.alter, [0] * COUNT)
    assert all(b"123456789" in broker.zk.get(f"/config/topics/{name}")[0] for name in names)
    check(broker.delete, [0] * COUNT)
    assert not any(map(broker.children, ["/brokers/topics", "/config/topics", "/admin/delete_topics"]))
    check(broker.allow, [0] * COUNT)
    assert broker.children("/kafka-acl/Topic") == names
    check(broker.revoke, [[name] for name in names])
    assert broker.children("/kafka-acl/Topic") == []


@pytest.mark.slow
@pytest.mark.parametrize("connection", ["stays", "is lost"])
def test_the_quotas_and_credentials_of_a_request_share_their_round_trips(broker, connection):
    users = [f"many.{i:03}" for i in range(COUNT)]
    entities = [entity for user in users for entity in (user, f"{user}/app", f"many.shared/{user}")]

    def check(request, entries):
        broker.relay.reset()
        broker.relay.drop_after(COUNT // 2 if connection == "is lost" else 0, "/many.")
        assert request(entries) == [0] * len(entries)
        assert broker.relay.drop_countdown == 0
        assert broker.relay.round_trips < ROUND_TRIPS_MAX

    check(broker.add_credentials, users)
    check(broker.set_quotas, [(entity, 5) for entity in entities])
    for user in users:
        assert set(broker.config(f"users/{user}")) == {"SCRAM-SHA-256", "producer_byte_rate"}
        assert broker.config(f"users/{user}/clients/app") == {"producer_byte_rate": "5"}
    assert broker.children("/config/users/many.shared/clients") == users
    check(broker.remove_credentials, users)
    check(broker.set_quotas, [(entity, None) for entity in entities])
    assert broker.children("/config/users") == []


def test_the_quotas_of_one_user_change_in_the_order_of_the_request(broker):
    changes = [("a", 1), ("b/x", 1), ("a", None), ("c", 0.5), ("b", 2), ("a", 3), ("b/x", None), ("d", 4), ("b", None)]
    assert broker.set_quotas(changes) == [0, 0, 0, INVALID_REQUEST, 0, 0, 0, 0, 0]
    assert broker.children("/config/users") == ["a", "d"]
    assert broker.config("users/a") == {"producer_byte_rate": "3"}


def test_each_topic_of_a_creation_has_its_own_result(broker):
    assert broker.create(["old", "x.y"]) == [0, 0]
    broker.zk.create("/config/topics/left-over", b'{"version":1,"config":{"segment.ms":"9"}}')
    expected = {
        "a.b": 0, "a_b": INVALID_TOPIC, "x_y": INVALID_TOPIC, "old": EXISTS, "a/b": INVALID_TOPIC,
        "c.d": INVALID_CONFIG, "c_d": 0, "none": INVALID_PARTITIONS, "huge": INVALID_REQUEST, "left-over": 0,
    }  # fmt: skip
    options = {
        "c.d": dict(Configs=[dict(Name="unknown", Value="1")]),
        "none": dict(NumPartitions=0),
        # The znode exceeds jute.maxbuffer, so ZooKeeper closes the connection.
        "huge": dict(NumPartitions=9000),
    }
    assert dict(zip(expected, broker.create(expected, options))) == expected
    created = ["a.b", "c_d", "left-over", "old", "x.y"]
    assert broker.children("/brokers/topics") == broker.children("/config/topics") == created
    assert json.loads(broker.zk.get("/config/topics/left-over")[0])["config"] == {}


def test_topics_that_are_being_deleted_are_created_again_with_the_others(broker):
    assert broker.create(["a.1", "a.2"]) == [0, 0]
    assert codes(broker.ask("DeleteTopics", 5, TopicNames=["a.1", "a.2"], TimeoutMs=0)["Responses"]) == [TIMED_OUT] * 2
    assert broker.create(["a.1", "new", "a.2"]) == [0, 0, 0]
    assert broker.children("/brokers/topics") == ["a.1", "a.2", "new"]


def test_a_topic_whose_znodes_cannot_be_removed_keeps_its_request_and_holds_up_no_other(broker):
    assert broker.create(["a", "b", "c", "d"]) == [0] * 4
    broker.zk.set_acls("/brokers/topics/b/partitions/0", [make_acl("world", "anyone", read=True, admin=True)])
    broker.zk.set_acls("/brokers/topics/c/partitions", [make_acl("world", "anyone", delete=True, admin=True)])
    broker.delete(["a", "b", "c", "d"])
    assert broker.children("/brokers/topics") == broker.children("/admin/delete_topics") == ["b", "c"]

    for path in "b/partitions/0", "c/partitions":
        broker.zk.set_acls(f"/brokers/topics/{path}", OPEN_ACL_UNSAFE)
    assert broker.create(["e"]) == broker.delete(["e"]) == [0]
    kzlib.wait_for("the repeated deletions", lambda: not broker.children("/admin/delete_topics"))
    assert broker.children("/brokers/topics") == []


def test_a_cluster_default_is_written_between_the_topics_that_surround_it(broker):
    assert broker.create(["a", "b", "c"]) == [0] * 3
    broker.zk.ensure_path("/config/brokers/<default>")
    assert broker.alter(["a", "b"], [(BROKER, "", "log.retention.ms"), (TOPIC, "c", "retention.ms")]) == [0] * 4
    paths = "topics/a", "topics/b", "brokers/<default>", "topics/c"
    zxids = [broker.zk.exists(f"/config/{path}").mzxid for path in paths]
    assert zxids == sorted(zxids)


@pytest.mark.slow
def test_acls_beyond_one_batch_are_reported_for_their_first_filter(broker):
    names = [f"t{i:04}" for i in range(2100)]
    assert broker.allow([*names, "a/b", names[0]]) == [0] * len(names) + [INVALID_REQUEST, 0]
    assert broker.revoke([names[-1], "missing", None, names[0]]) == [names[-1:], [], names[:-1], []]
    assert broker.children("/kafka-acl/Topic") == []
