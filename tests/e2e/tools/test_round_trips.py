"""The tools give the same results when they send many requests at once, and need few requests for much data."""

import contextlib
import json
import random
import select
import socket
import threading

import pytest

import kzlib

MANY = 150
NAMES = [f"n{i:03}" for i in range(MANY)]
AUTHORIZER = "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nallow.everyone.if.no.acl.found=true\n"


class LockStepRelay:
    """Forwards 127.0.0.2:PORT to 127.0.0.1:PORT in rounds: all requests that a client sends without waiting, and then
    their responses. Both protocols have one response for each request, and a length before each."""

    def __init__(self, port):
        self.port, self.rounds = port, []
        self.server = socket.create_server(("127.0.0.2", port))
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=(self.server.accept()[0], self.rounds), daemon=True).start()

    @staticmethod
    def frame(source):
        data, size = b"", 4
        while len(data) < size:
            if not (more := source.recv(size - len(data))):
                raise ConnectionError
            data += more
            size = 4 + int.from_bytes(data[:4]) if len(data) >= 4 else 4
        return data

    def serve(self, client, rounds):
        with client, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self.port)) as server:
            while True:
                requests = [self.frame(client)]
                while select.select([client], [], [], 0.005)[0]:
                    requests.append(self.frame(client))
                rounds.append(len(requests))
                server.sendall(b"".join(requests))
                client.sendall(b"".join(self.frame(server) for _ in requests))


@pytest.fixture(scope="module")
def far(kz, tmp_path_factory):
    """A `kz dev` with MANY topics. Its quickly() runs a command that must not wait for a round trip for each item."""
    directory = tmp_path_factory.mktemp("far")
    dev = kzlib.Dev(kz, directory, ["--advertised-host", "127.0.0.2", *each("--topic")], AUTHORIZER)
    relays = [LockStepRelay(dev.port), LockStepRelay(dev.zk_port)]
    dev.far_bootstrap, dev.far_zookeeper = f"127.0.0.2:{dev.port}", f"127.0.0.2:{dev.zk_port}"

    def quickly(*words, **options):
        rounds = []
        for relay in relays:
            relay.rounds = rounds  # of new connections
        result = kzlib.run(kz, *words, **{"check": 0} | options)
        assert 0 < len(rounds) < MANY / 2
        return result

    dev.quickly = quickly
    yield dev.start()
    dev.stop()
    for relay in relays:
        relay.server.shutdown(socket.SHUT_RDWR)
        relay.server.close()


def each(option, names=NAMES):
    return [word for name in names for word in (option, name)]


def zk_shell(dev, *lines):
    return kzlib.run(dev.kz, "zk-cli", "-server", dev.zookeeper, input="\n".join(lines) + "\n", check=0).stdout


def test_a_large_input_fills_the_topics_batches_and_a_set_batch_size_stays(start_dev, tmp_path):
    cluster = start_dev(topics={"large": 1, "set": 1})
    cluster.run("topics", "create", "small", "--config", "max.message.bytes=30000")
    lines = "".join(f"{i:0999}\n" for i in range(3000))
    (tmp_path / "input").write_text(lines)
    (tmp_path / "client").write_text("batch.size=16384\n")
    for topic, options in ("large", []), ("small", []), ("set", ["--command-config", tmp_path / "client"]):
        cluster.run("produce", topic, tmp_path / "input", *options)
        assert cluster.run("consume", topic) == lines
    requests = {topic: cluster.requests("produce", topic=topic) for topic in ("large", "small", "set")}
    assert len(requests["large"]) < 50 and len(requests["set"]) > 180
    assert not any(request["error"] for request in requests["small"])


@pytest.mark.parametrize("codec", ["gzip", "snappy", "lz4", "zstd"])
def test_batches_that_other_threads_compress_keep_their_order(dev, topic, codec, tmp_path):
    dev.create_topic(topic, 3)
    (tmp_path / "input").write_text("".join(f"{i % 7}:{i:0299}\n" for i in range(20000)))
    dev.tool("produce", topic, tmp_path / "input", "-K", ":", "--compression", codec, check=0)
    lines = dev.tool("consume", topic, "--format", r"%k %v\n", check=0).stdout.splitlines()
    for key in range(7):
        assert [int(line[2:]) for line in lines if line[0] == str(key)] == list(range(key, 20000, 7))


def test_consume_reads_only_a_little_ahead_of_its_reader(start_dev):
    cluster = start_dev(topics={"large": 1})
    cluster.run("produce", "large", input="".join(f"{i:099999}\n" for i in range(800)))
    assert cluster.run("consume", "large", "--where", "@value ~ 1", "-n", 1) == f"{1:099999}\n"
    assert len(cluster.requests("fetch", topic="large")) < 10  # all 80 MB take more than 20


def test_a_tail_has_the_order_of_the_whole_topic(dev, topic):
    dev.create_topic(topic, 2)
    records = [{"partition": p, "timestamp": t, "value": str(t)} for p, t in ((0, 5), (0, 1), (1, 3))]
    lines = "\n".join(map(json.dumps, records))
    dev.tool("produce", topic, "--input", "jsonl", "--allow-expired", input=lines, check=0)
    for options in [], ["--tail", 3]:
        assert dev.tool("consume", topic, *options, check=0).stdout.split() == ["3", "5", "1"]


def test_a_large_input_does_not_wait_for_the_topics_limit(start_dev):
    cluster = start_dev(topics={"large": 1})
    cluster.fault("describe-configs", delay_ms=600_000)
    lines = "".join(f"{i:0999}\n" for i in range(1000))
    cluster.run("produce", "large", "--timeout", "10m", input=lines)
    assert cluster.run("consume", "large") == lines


def test_many_topics_keep_their_order_and_their_tails(start_dev):
    names = [f"t{i}" for i in range(40)]
    cluster = start_dev(topics=dict.fromkeys(names, 1))
    counts = {name: 3000 if name == "t3" else 0 if name == "t5" else 3 for name in names}
    values = {name: [f"{name}-{i}" for i in range(count)] for name, count in counts.items()}
    for name in names:
        cluster.run("produce", name, input="".join(value + "\n" for value in values[name]))
    assert cluster.run("consume", *names).split() == [value for name in names for value in values[name]]
    assert cluster.run("consume", *names, "--tail", 2).split() == [v for name in names for v in values[name][-2:]]


def test_a_tail_that_is_too_large_to_keep_is_read_again(dev, topic):
    dev.create_topic(topic)
    lines = [f"{i:0500000}\n" for i in range(40)]
    dev.tool("produce", topic, input="".join(lines), check=0)
    assert dev.tool("consume", topic, "--tail", 38, "--grep", "^0", check=0).stdout == "".join(lines[2:])


def test_znodes_are_imported_exported_and_measured_together(far):
    acl = [{"scheme": "world", "id": "anyone", "permissions": "r"}]
    paths = [".", *(name + leaf for name in NAMES for leaf in ("", "/leaf"))]
    nodes = [{"path": path, "data": None, "acl": acl} for path in paths]
    shell = "zk-cli", "-server", far.far_zookeeper
    far.quickly(*shell, input="\n".join(["addauth digest alice:secret", "import /imported", *map(json.dumps, nodes)]))
    assert list(map(json.loads, far.quickly(*shell, "export", "/imported").stdout.splitlines())) == nodes
    assert json.loads(far.quickly(*shell, "du", "/imported", "-o", "json").stdout)[0]["znodes"] == len(nodes)


def test_a_tree_of_znodes_is_listed_in_order_and_deleted(dev, topic):
    rng, root = random.Random(1), f"/{topic}"
    children = {root: []}
    for i in range(2500):
        parent = rng.choice(list(children)[: rng.choice([1, 20, i + 1])])
        children[parent].append(path := f"{parent}/{rng.randrange(10**9)}")
        children[path] = []

    def below(path):
        return sorted(children[path]) + [deeper for child in sorted(children[path]) for deeper in below(child)]

    shell = dev.kz, "zk-cli", "-server", dev.zookeeper
    kzlib.run(*shell, input="".join(f"create {path}\n" for path in children), check=0)
    listed = kzlib.run(*shell, "ls", "-R", root, check=0).stdout.splitlines()
    assert [line for line in listed if line.startswith(root)] == [root, *below(root)]
    rows = json.loads(kzlib.run(*shell, "-o", "json", "ls", "-R", root, check=0).stdout)
    assert [row["path"] for row in rows] == [root, *below(root)]
    kzlib.run(*shell, "deleteall", root, check=0)
    kzlib.run(*shell, "stat", root, check=1)


def test_the_offsets_of_many_groups_are_planned_together(dev, topic, tmp_path):
    dev.create_topic(topic)
    dev.tool("produce", topic, input="x\n" * 300, check=0)
    groups = [f"{topic}-{i:03}" for i in range(130)]
    (tmp_path / "plan").write_text("".join(f"{group},{topic},0,{i}\n" for i, group in enumerate(groups)))
    reset = ["consumer-groups", "--reset-offsets", *(word for group in groups for word in ("--group", group))]
    dev.tool(*reset, "--from-file", tmp_path / "plan", "--execute", "--yes", check=0)
    plan = json.loads(dev.tool(*reset, "--all-topics", "--shift-by", 7, "--dry-run", "-o", "json", check=0).stdout)
    assert [(row["group"], row["new_offset"]) for row in plan] == [(group, i + 7) for i, group in enumerate(groups)]


def test_the_offsets_of_many_groups_are_committed_and_deleted_together(far):
    groups = ["consumer-groups", "-b", far.far_bootstrap]
    reset = [*groups, "--reset-offsets", "--to-earliest", "--execute", "--yes"]
    kzlib.run(far.kz, *reset, "--group", "wide", *each("--topic"), check=0)  # also creates __consumer_offsets
    far.quickly(*groups, "--delete-offsets", "--group", "wide", *each("--topic"), "--yes")
    far.quickly(*reset, *each("--group"), "--topic", NAMES[0])
    rows = json.loads(far.quickly(*groups, "--describe", "--all-groups", "-o", "json").stdout)
    assert [row["group"] for row in rows] == NAMES


def test_a_reset_that_fails_in_part_names_each_group(kz, start_dev):
    cluster = start_dev(topics={"t": 1})
    reset = ["consumer-groups", "-b", cluster.bootstrap_servers, "--reset-offsets", "--to-earliest", "--topic", "t"]
    cluster.fault("offset-commit", error="GROUP_AUTHORIZATION_FAILED", group="n001")
    failed = kzlib.run(kz, *reset, *each("--group"), "--execute", "--yes", check=1)
    applied = [name for name in NAMES[:100] if name != "n001"]
    assert (
        f"the reset failed for group 'n001' and was already applied to {', '.join(applied)} "
        f"and was not tried for {', '.join(NAMES[100:])}"
    ) in failed.stderr
    rows = json.loads(cluster.run("consumer-groups", "--describe", "--all-groups", "-o", "json"))
    assert [row["group"] for row in rows] == applied


@pytest.mark.parametrize("store", ["broker", "zookeeper"])
def test_the_acls_of_many_resources_change_together(far, store):
    zookeeper = ["--authorizer-properties", f"zookeeper.connect={far.far_zookeeper}"]
    acls = ["acls", *(["-b", far.far_bootstrap] if store == "broker" else zookeeper), "-o", "json"]
    change = [*acls, "--allow-principal", "User:a", "--operation", "Write", *each("--transactional-id")]

    def names(*words):
        return [row["name"] for row in json.loads(far.quickly(*words).stdout)]

    assert names(*change, "--add", "--dry-run") == names(*change, "--add") == names(*acls, "--list") == NAMES
    kzlib.wait_for("the broker", lambda: names("acls", "-b", far.far_bootstrap, "--list", "-o", "json") == NAMES)
    assert names(*change, "--add", "--dry-run") == []
    assert names(*change, "--remove", "--dry-run", "--resource-pattern-type", "match") == NAMES
    assert names(*change, "--remove", "--force") == []
    kzlib.wait_for("the broker", lambda: names("acls", "-b", far.far_bootstrap, "--list", "-o", "json") == [])


def test_an_acl_change_that_fails_in_part_names_each_resource(own_dev):
    acls = [own_dev.kz, "acls", "--authorizer-properties", f"zookeeper.connect={own_dev.zookeeper}"]
    kzlib.run(*acls, "--add", "--allow-principal", "User:x", "--topic", "b", check=0)
    zk_shell(own_dev, "setAcl /kafka-acl/Topic/b world:anyone:r")
    failed = kzlib.run(*acls, "--add", "--allow-principal", "User:y", *each("--topic", "abc"), check=1)
    assert "failed for Topic b (literal) and was already applied to Topic a (literal), Topic c" in failed.stderr
    rows = json.loads(kzlib.run(*acls, "--list", "-o", "json", check=0).stdout)
    assert [(row["name"], row["principal"]) for row in rows] == [("a", "User:y"), ("b", "User:x"), ("c", "User:y")]
    assert zk_shell(own_dev, "ls /kafka-acl-changes").count("acl_changes_") == 3


def test_the_acls_of_a_tree_are_set_together(far):
    paths = ["/tree"] + [f"/tree/{name}{leaf}" for name in NAMES for leaf in ("", "/leaf")]
    zk_shell(far, *(f"create {path}" for path in paths))
    far.quickly("zk-cli", "-server", far.far_zookeeper, "setAcl", "-R", "/tree", "world:anyone:cra")
    assert zk_shell(far, *(f"getAcl {path}" for path in paths)).count(": cra\n") == len(paths)


def test_a_recursive_set_acl_reports_all_that_it_left_out(dev, topic):
    acls = {"": "cra", "/a": "cra", "/a/x": "r", "/a-b": "cra", "/a-b/y": "r", "/b": "c", "/b/z": "ra", "/c": "cra"}
    acls |= {"/c/d": "ra"}
    zk_shell(dev, *(f"create /{topic}{path} x world:anyone:{acl}" for path, acl in acls.items()))
    failed = kzlib.run(
        dev.kz, "zk-cli", "-server", dev.zookeeper, "setAcl", "-R", f"/{topic}", "world:anyone:wra", check=1
    )
    unchanged = "".join(f"KeeperErrorCode = NoAuth for /{topic}{path}" for path in ("/b", "/a/x", "/a-b/y"))
    assert unchanged in failed.stdout and f"Insufficient permission : /{topic}/b" in failed.stderr
    assert ": rwa\n" in zk_shell(dev, f"getAcl /{topic}/c/d")


def test_many_topics_are_read_and_changed_together_through_zookeeper(far, tmp_path):
    zookeeper = "--zookeeper", far.far_zookeeper

    def configs():
        return far.quickly("configs", *zookeeper, "--describe", "--entity-type", "topics").stdout

    topics = "topics", *zookeeper, "--topic", "n.*", "--yes"
    far.quickly(*topics, "--alter", "--config", "retention.ms=999999999", "--partitions", 2)
    assert configs().count("retention.ms=999999999") == MANY
    assert far.quickly(*topics, "--describe").stdout.count("Partition: 1") == MANY

    plan = tmp_path / "plan.json"
    plan.write_text(json.dumps({"partitions": [{"topic": name, "partition": 0, "replicas": [0]} for name in NAMES]}))
    reassign = "reassign-partitions", *zookeeper, "--reassignment-json-file", plan
    far.quickly(*reassign, "--execute", "--throttle", 1000000, "--yes")
    assert configs().count("leader.replication.throttled.replicas") == MANY
    kzlib.wait_for("the reassignment", lambda: "Clearing" in far.quickly(*reassign, "--verify").stdout)
    assert "throttled" not in configs()
    far.quickly("preferred-replica-election", *zookeeper)
    assert far.quickly(*topics, "--delete").stdout.count("is marked for deletion") == MANY


def test_a_change_of_topics_through_zookeeper_that_fails_in_part_names_each_znode(own_dev):
    for name in "abc":
        own_dev.create_topic(name)
    zk_shell(own_dev, "setAcl /config/topics/b world:anyone:r")
    topics = own_dev.kz, "topics", "--zookeeper", own_dev.zookeeper, "--topic", "[abc]"
    failed = kzlib.run(*topics, "--alter", "--config", "retention.ms=999999999", "--partitions", 2, check=1)
    assert "failed for /config/topics/b and was already applied to /config/topics/a, /config/topics/c" in failed.stderr
    described = kzlib.run(*topics, "--describe", check=0).stdout
    assert described.count("retention.ms=999999999") == 2
    assert described.count("Partition: 1") == 1 and "Topic: a\tPartition: 1" in described


def test_a_deleteall_that_fails_at_the_deepest_znode_deletes_nothing(own_dev):
    paths = ["/r", "/r/a", "/r/a/locked", "/r/a/locked/x", "/r/b", "/r/b/c"]
    zk_shell(own_dev, *(f"create {path}" for path in paths), "setAcl /r/a/locked world:anyone:r")
    kzlib.run(own_dev.kz, "zk-cli", "-server", own_dev.zookeeper, "deleteall", "-b", 0, "/r", check=1)
    assert set(paths) <= set(zk_shell(own_dev, "ls -R /r").split())


def test_a_broker_that_rejects_one_resource_adds_the_acls_of_the_others(far):
    acls = far.kz, "acls", "-b", far.bootstrap, "--allow-principal", "User:a"
    failed = kzlib.run(*acls, "--add", *each("--group", ["a", "b/c", "d"]), check=1)
    assert "failed for Group b/c (literal) and was already applied to Group a (literal), Group d" in failed.stderr
    assert failed.stdout.count("Adding ACLs") == 2  # like Apache's tool, which stops there
    assert "Would change nothing" in kzlib.run(*acls, "--add", *each("--group", "ad"), "--dry-run", check=0).stdout
    kzlib.run(*acls, "--remove", "--force", *each("--group", "ad"), check=0)
