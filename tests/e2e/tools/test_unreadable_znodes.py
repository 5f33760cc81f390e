"""An unreadable or malformed znode is not treated as empty. The tools report an error and change nothing."""

import contextlib
import json
import select
import socket
import threading

import pytest
from kazoo.security import OPEN_ACL_UNSAFE, make_acl

import kzlib
from kzlib.kafka.cluster import Cluster
from kzlib.zookeeper import zklib

ACLS = "acls --authorizer-properties zookeeper.connect={zk} --topic {topic} "


@pytest.fixture
def znodes(dev):
    client = zklib.client(dev.zookeeper)
    yield client
    client.stop()


@contextlib.contextmanager
def unreadable(znodes, path):
    znodes.set_acls(path, [make_acl("world", "anyone", write=True, create=True, delete=True, admin=True)])
    try:
        yield
    finally:
        znodes.set_acls(path, OPEN_ACL_UNSAFE)


def error_of(dev, line, **words):
    done = kzlib.run(dev.kz, *line.format(zk=dev.zookeeper, **words).split(), check=1)
    return done.stdout + done.stderr


@pytest.mark.parametrize(
    "line",
    [
        "configs --zookeeper {zk} --topic {topic} --alter --add-config segment.ms=9",
        "configs --zookeeper {zk} --topic {topic} --describe",
        "configs --bootstrap-server {at} --topic {topic} --alter --add-config segment.ms=9",
        "topics --zookeeper {zk} --topic {topic} --alter --config segment.ms=9",
        "topics --zookeeper {zk} --topic {topic} --describe",
        "reassign-partitions --zookeeper {zk} --execute --throttle 9999 --reassignment-json-file {plan}",
    ],
)
def test_unreadable_config_is_neither_overwritten_nor_shown_as_empty(dev, znodes, topic, tmp_path, line):
    dev.create_topic(topic)
    plan = tmp_path / "plan.json"
    plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": topic, "partition": 0, "replicas": [0]}]}))
    path, malformed = f"/config/topics/{topic}", b'{"version":1,"config":{"retention.ms":-1}}'
    with unreadable(znodes, path):
        assert path in error_of(dev, line, topic=topic, plan=plan, at=dev.bootstrap)
    znodes.set(path, malformed)
    assert f"kz zk-cli set {path} '" in error_of(dev, line, topic=topic, plan=plan, at=dev.bootstrap)
    assert znodes.get(path)[0] == malformed


@pytest.mark.parametrize(
    "path, line",
    [
        ("/brokers/topics", "topics --zookeeper {zk} --create --topic {topic} --partitions 1 --replication-factor 1"),
        ("/config/users", "configs --zookeeper {zk} --describe --entity-type users"),
        ("/kafka-acl/Topic", ACLS + "--remove --force"),
    ],
)
def test_a_failed_listing_is_an_error(dev, znodes, topic, path, line):
    dev.create_topic(topic, 1, "--config", "retention.ms=-1")
    znodes.ensure_path(path)
    with unreadable(znodes, path):
        assert f"NoAuth for {path}" in error_of(dev, line, topic=topic)
    assert b"retention.ms" in znodes.get(f"/config/topics/{topic}")[0]


def relay(listener, address, drop_response_to=None):
    """Relays one connection. After a request that contains `drop_response_to`, closes it instead of forwarding the
    response."""
    with listener.accept()[0] as client, socket.create_connection(tuple(address.split(":"))) as server:
        losing = False
        while True:
            source = select.select([client, server], [], [])[0][0]
            data = source.recv(65536)
            if not data or (losing and source is server):
                return
            losing = losing or (drop_response_to is not None and drop_response_to in data)
            (server if source is client else client).sendall(data)


def test_a_deletion_that_zookeeper_rejects_names_the_cause(dev, znodes, topic):
    dev.create_topic(topic)
    znodes.set_acls("/admin/delete_topics", [make_acl("world", "anyone", read=True, admin=True)])
    try:
        error = error_of(
            dev, "kafka-topics.sh --bootstrap-server {at} --delete --topic {topic}", at=dev.bootstrap, topic=topic
        )
    finally:
        znodes.set_acls("/admin/delete_topics", OPEN_ACL_UNSAFE)
    assert f"for the creation of /admin/delete_topics/{topic}" in error and "noauth" in error.lower().replace("_", "")


def test_acl_change_notification_is_created_after_a_lost_response(dev, znodes, topic):
    for path in "/kafka-acl/Topic", "/kafka-acl-changes":
        znodes.ensure_path(path)
    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(
            target=lambda: [relay(listener, dev.zookeeper, lost) for lost in (b"mallory", None)], daemon=True
        ).start()
        line = (
            ACLS.format(zk=f"127.0.0.1:{listener.getsockname()[1]}", topic=topic)
            + "--add --deny-principal User:mallory"
        )
        kzlib.run(dev.kz, *line.split(), check=0)
    assert len(znodes.get_children("/kafka-acl-changes")) == 1


def test_child_list_over_4_mb_breaks_neither_broker_nor_tool(kz, tmp_path):
    with contextlib.closing(Cluster(kz, tmp_path, implementations=("kz",))) as cluster:
        cluster.brokers[0].stop()
        client = zklib.client(cluster.zookeeper)
        for i in range(140):
            client.create(f"/config/users/{i:032000}")
        client.create("/config/users/alice", b'{"version":1,"config":{"producer_byte_rate":"5"}}')
        client.stop()
        cluster.brokers[0].start()
        for server in ("--zookeeper", cluster.zookeeper), ("--bootstrap-server", cluster.bootstrap):
            assert "alice" in kzlib.run(kz, "configs", *server, "--describe", "--entity-type", "users", check=0).stdout


def test_a_new_controller_sets_a_watch_again_that_zookeeper_has_dropped(kz, tmp_path):
    cluster = Cluster(kz, tmp_path, implementations=["kz"])
    znodes = zklib.client(cluster.zookeeper)
    try:
        with unreadable(znodes, "/admin/delete_topics"):
            znodes.create("/admin/delete_topics/unnoticed")
        epoch = znodes.get("/controller_epoch")[0]
        znodes.delete("/controller")
        kzlib.wait_for("a new controller", lambda: znodes.get("/controller_epoch")[0] != epoch)
        cluster.create_topic("t", 1, 1)
        znodes.create("/admin/delete_topics/t")
        kzlib.wait_for("the deletion", lambda: not znodes.exists("/brokers/topics/t"))
    finally:
        znodes.stop()
        cluster.close()


def test_delete_topics_names_the_unreadable_znode(dev, znodes, topic):
    dev.create_topic(topic)
    with unreadable(znodes, f"/brokers/topics/{topic}"):
        output = error_of(dev, "topics --bootstrap-server {at} --delete --topic {topic}", at=dev.bootstrap, topic=topic)
    assert f"NOAUTH for a read of /brokers/topics/{topic}" in output


def test_tools_do_not_treat_unreadable_or_malformed_znodes_as_absent(kz, tmp_path):
    server = zklib.ZkServer(
        kz, tmp_path
    ).start()  # no broker, because the controller would remove the znodes under /admin
    client = zklib.client(server.address)

    def tool(line, check):
        done = kzlib.run(kz, *line.format(zk=server.address).split(), check=check)
        return done.stdout + done.stderr

    try:
        client.create(
            "/config/topics/t", b'{"version":1,"config":{"segment.ms":"9"}}', makepath=True
        )  # left over from a deleted topic
        tool("topics --zookeeper {zk} --create --topic t --replica-assignment 0 --config retention.ms=5", 0)
        assert json.loads(client.get("/config/topics/t")[0])["config"] == {"retention.ms": "5"}
        assert (
            client.exists("/config/topics/t").mzxid == client.exists("/brokers/topics/t").czxid
        )  # written in one multi
        plan = tmp_path / "plan.json"
        plan.write_text(json.dumps({"version": 1, "partitions": [{"topic": "t", "partition": 0, "replicas": [0]}]}))
        client.create("/brokers/ids/0", b'{"version":1,"host":"localhost","port":9}', makepath=True)
        client.ensure_path("/a/b")
        tool("zk-cli -server {zk} setquota -n 5 /a", 0)
        for path, line in [
            ("/admin/delete_topics/t", "topics --zookeeper {zk} --list"),
            (
                "/admin/reassign_partitions",
                f"reassign-partitions --zookeeper {{zk}} --execute --throttle 9 --reassignment-json-file {plan}",
            ),
            ("/zookeeper/quota/a", "zk-cli -server {zk} setquota -n 5 /a/b"),
        ]:
            client.ensure_path(path)
            with unreadable(client, path):
                assert path in tool(line, 1)
        assert b"throttled" not in client.get("/config/topics/t")[0] and not client.exists("/zookeeper/quota/a/b")
        client.set("/brokers/topics/t", b"{")
        assert "no valid replica assignment" in tool("topics --zookeeper {zk} --describe --topic t", 1)
    finally:
        client.stop()
        server.stop()
