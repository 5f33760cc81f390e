"""kz export and kz apply, on kz and on Apache Kafka."""

import contextlib
import tomllib
import types

import pytest

import kzlib
from kzlib.kafka.cluster import Cluster
from kzlib.tools.terminal import Terminal

AUTHORIZER = "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:ANONYMOUS\n"
STATE = """\
# Topics, ACLs and quotas for `kz apply`.

[topics."a.events"]
partitions = 2
replication-factor = 1
config."cleanup.policy" = "compact,delete"
config."min.cleanable.dirty.ratio" = "0.25"
config.preallocate = false
config."retention.ms" = -1

[topics.b]
partitions = 1
replication-factor = 1

[[acls]]
resource = "Topic"
name = "a.events"
principal = "User:CN=Zoë \\"Z\\""
operations = ["Read", "Write"]

[[acls]]
resource = "Topic"
name = "a."
pattern-type = "prefixed"
principal = "User:bob"
host = "10.0.0.7"
permission = "Deny"
operations = ["All"]

[[acls]]
resource = "Cluster"
name = "kafka-cluster"
principal = "User:bob"
operations = ["Describe"]

[[quotas]]
client-id-default = true
user = "alice"
request_percentage = 12.5

[[quotas]]
user-default = true
consumer_byte_rate = 2048
producer_byte_rate = 1024
"""
NOTHING = "topics = {}\nacls = []\nquotas = []\n"


def apply(server, directory, text, *options, check=0):
    (file := directory / "state.toml").write_text(text)
    return server.tool("apply", file, *options, check=check)


def export(server, *options):
    return server.tool("export", *options, check=0).stdout


def one_topic(name, *lines, partitions=1):
    return "\n".join([f'[topics."{name}"]', f"partitions = {partitions}", *lines, ""])


@contextlib.contextmanager
def with_authorizer(kz, directory, release):
    if not release.startswith("4."):
        with contextlib.closing(Cluster(kz, directory, [release], AUTHORIZER)) as cluster:
            yield cluster
        return
    broker = kzlib.KraftBroker(release, directory)
    try:
        address = broker.wait_ready().bootstrap
        yield types.SimpleNamespace(tool=lambda name, *args, **kw: kzlib.run(kz, name, "-b", address, *args, **kw))
    finally:
        broker.kill()


@pytest.mark.parametrize(
    "release", ["kz", *(pytest.param(r, marks=pytest.mark.jvm) for r in ("2.7.1", "3.9.1", "4.4.0"))]
)
def test_round_trip_and_pruning(kz, tmp_path, release):
    with with_authorizer(kz, tmp_path, release) as cluster:
        empty = export(cluster)
        assert "Would apply 9 changes" in apply(cluster, tmp_path, STATE, "--dry-run", check=2).stdout
        assert export(cluster) == empty
        apply(cluster, tmp_path, STATE)
        assert export(cluster) == STATE
        respelled = STATE.replace("compact,delete", "compact, delete").replace('"0.25"', "0.250")
        for text in STATE, respelled, "", "# nothing\n":
            assert apply(cluster, tmp_path, text, "--prune", "--dry-run").stdout == "No changes.\n"
        assert "kept without --prune: 9" in apply(cluster, tmp_path, NOTHING, "--yes").stdout

        part = export(cluster, "--topic", r"a\..*")
        parsed = tomllib.loads(part)
        assert (list(parsed["topics"]), len(parsed["acls"]), "quotas" in parsed) == (["a.events"], 1, False)
        assert apply(cluster, tmp_path, part, "--prune").stdout == "No changes.\n"
        assert "Applied 3 " in apply(cluster, tmp_path, "pattern = 'a.*'\n" + NOTHING, "--prune", "--yes").stdout
        assert "Applied 6 " in apply(cluster, tmp_path, NOTHING, "--prune", "--yes").stdout
        assert export(cluster) == empty


@pytest.mark.parametrize("release", ["kz", pytest.param("3.9.1", marks=pytest.mark.jvm)])
def test_without_an_authorizer(kz, tmp_path, release):
    with contextlib.closing(Cluster(kz, tmp_path, [release])) as cluster:
        assert "state.toml:15: the cluster has no authorizer" in apply(cluster, tmp_path, STATE, check=1).stderr
        apply(cluster, tmp_path, "acls = []\n" + one_topic("t"), "--prune")
        assert tomllib.loads(export(cluster)) == {"topics": {"t": {"partitions": 1, "replication-factor": 1}}}


@pytest.mark.parametrize(
    "text, line, message",
    [
        ("[topics.x]\npartitions = \n", 2, "TOML"),
        ("[topic.x]\n", 1, "unknown key 'topic'"),
        ("[topics.x.y]\npartitions = 1\n", 1, '[topics."a.b"]'),
        ("[topics.x]\n", 1, "partitions is missing"),
        (one_topic("x", partitions=2**32 + 1), 2, "from 1 to 2147483647"),
        (one_topic("x y"), 1, "name is invalid"),
        (one_topic("__consumer_offsets"), 1, "internal"),
        (one_topic("x.y") + one_topic("x_y"), 3, "collides"),
        (one_topic("x", "config.segment.ms = 9", "config.retention.ms = 'soon'"), 4, "soon"),
        (one_topic("x", "config.retension.ms = 1"), 3, "retension.ms"),
        (one_topic("x", "config.a.b = 1", "config.'a.b' = 2"), 4, "twice"),
        (one_topic("x", "replication-factor = 9"), 1, "9"),
        ("[[acls]]\nresource = 'Topic'\nname = 'x'\nprincipal = 'User:a'\noperations = ['Any']\n", 5, "'Any'"),
        ("[[quotas]]\nuser = 'a'\nproducer_rate = 5\n", 3, "producer_rate"),
        ("[[quotas]]\nproducer_byte_rate = 5\n", 1, "needs an entity"),
    ],
)
def test_an_error_names_its_line_and_changes_nothing(dev, topic, tmp_path, text, line, message):
    error = apply(dev, tmp_path, text + one_topic("a" + topic), check=1).stderr
    assert f"state.toml:{line}: " in error and message in error
    assert topic not in export(dev)


def test_partitions_only_grow_and_replicas_stay(dev, topic, tmp_path):
    dev.create_topic(topic, 2)
    assert "cannot reduce" in apply(dev, tmp_path, one_topic(topic), check=1).stderr
    error = apply(dev, tmp_path, one_topic(topic, "replication-factor = 2", partitions=2), check=1).stderr
    assert "state.toml:3: " in error and "kz rebalance" in error
    apply(dev, tmp_path, one_topic(topic, partitions=3))
    assert "partitions = 3" in export(dev, "--topic", topic)


def test_a_script_destroys_records_only_with_yes(dev, topic, tmp_path):
    apply(dev, tmp_path, one_topic(topic, "config.retention.ms = -1"))
    before = export(dev)
    shorter, compacted = "config.retention.ms = 5", "config.retention.ms = -1\nconfig.cleanup.policy = 'compact'"
    deleted = f"pattern = '{topic}'\n" + one_topic("other")
    for text in one_topic(topic, shorter), one_topic(topic, compacted), one_topic(topic), deleted:
        assert "--yes" in apply(dev, tmp_path, text, "--prune", check=1).stderr
        assert export(dev) == before
    apply(dev, tmp_path, one_topic(topic), "--yes")
    assert "retention.ms" not in export(dev, "--topic", topic)


def test_the_answer_applies_only_to_the_plan_that_was_shown(dev, topic, tmp_path):
    dev.create_topic(topic)
    (file := tmp_path / "state.toml").write_text(f"pattern = '{topic}'\ntopics = {{}}\n")
    for reply, recreated, status in ("n", False, 1), ("y", True, 1), ("y", False, 0):
        t = Terminal([dev.kz, "apply", file, "--prune", "-b", dev.bootstrap], tmp_path)
        t.expect(r"Apply 1 change\? \[y/N\] ")
        if recreated:
            dev.tool("topics", "delete", topic, check=0)
            dev.create_topic(topic)
        t.type(reply + "\r")
        assert (t.end(), "partitions" in export(dev, "--topic", topic)) == (status, status == 1)


def test_internal_topics_and_throttles_stay(own_dev, tmp_path):
    for name in "t", "__mine", "_kz_copy":
        own_dev.create_topic(name)
    own_dev.tool("configs", "set", "t", "leader.replication.throttled.replicas=0:0", check=0)
    run = "--client", "kz-rebalance.run", "--add-config", "controller_mutation_rate=1"
    own_dev.tool("configs", "--alter", *run, check=0)
    assert tomllib.loads(export(own_dev)) == {"topics": {"t": {"partitions": 1, "replication-factor": 1}}}
    assert apply(own_dev, tmp_path, "quotas = []\n" + one_topic("t"), "--prune").stdout == "No changes.\n"


def test_more_topics_than_one_request_holds(own_dev, tmp_path):
    topics = [one_topic(f"t{i}", f"config.segment.ms = {10**6 + i}") for i in range(260)]
    apply(own_dev, tmp_path, "".join(topics[:200]))
    assert "Applied 60 changes" in apply(own_dev, tmp_path, "".join(topics)).stdout
    assert apply(own_dev, tmp_path, "".join(topics), "--prune").stdout == "No changes.\n"


def test_a_comma_in_a_pattern_keeps_its_meaning(start_dev, tmp_path):
    cluster = start_dev(topics={"keep-1": 1, "keep-22": 1, "other": 1})
    assert cluster.run("export", "--topic", "keep-[0-9]{1,2}").count("[topics.") == 2
    (tmp_path / "state.toml").write_text("pattern = '(?!keep-[0-9]{1,2}$).*'\n[topics.app]\npartitions = 1\n")
    cluster.run("apply", tmp_path / "state.toml", "--prune", "--yes")
    assert cluster.run("topics", "--list").split() == ["app", "keep-1", "keep-22"]


def test_many_topics_are_created_in_few_requests(start_dev, tmp_path):
    cluster = start_dev()
    (tmp_path / "state.toml").write_text("".join(f"[topics.t{i}]\npartitions = 6\n" for i in range(100)))
    cluster.run("apply", tmp_path / "state.toml")
    assert len(cluster.run("topics", "--list").split()) == 100
    assert 0 < len(cluster.requests("create-topics")) <= 4


def test_many_quotas_are_set_in_few_requests_and_an_error_names_its_entity(kz, start_dev, tmp_path):
    cluster = start_dev()
    dev = types.SimpleNamespace(tool=lambda *args, **kw: kzlib.run(kz, *args, "-b", cluster.bootstrap_servers, **kw))
    quotas = [f"[[quotas]]\nuser = 'u{i:03}'\nconsumer_byte_rate = 1\nproducer_byte_rate = 2\n" for i in range(300)]
    wrong = [
        *quotas[:100],
        "[[quotas]]\nuser = 'wrong'\nconsumer_byte_rate = 1\nproducer_byte_rate = 0.5\n",
        *quotas[100:200],
        "[[quotas]]\nuser = 'zlater'\nproducer_byte_rate = 0.5\n",
    ]
    assert "state.toml:404: quota of user wrong" in apply(dev, tmp_path, "".join(wrong), check=1).stderr
    before = len(cluster.requests("alter-client-quotas"))
    apply(dev, tmp_path, "".join(quotas))
    assert len(cluster.requests("alter-client-quotas")) == before + 4
    assert tomllib.loads(export(dev))["quotas"] == tomllib.loads("".join(quotas))["quotas"]
