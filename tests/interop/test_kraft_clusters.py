"""Runs kz's tools against Apache Kafka 3.9 and 4.4 in KRaft mode, using the current option names."""

import json
import re

import pytest

import kzlib

# A consumer that uses server-side assignment (KIP-848) and runs until it is killed.
MEMBER = """
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.KafkaConsumer;
class Member {
  public static void main(String[] args) {
    String bytes = "org.apache.kafka.common.serialization.ByteArrayDeserializer";
    var consumer = new KafkaConsumer<byte[], byte[]>(Map.of("bootstrap.servers", args[0], "group.id", "new",
        "group.protocol", "consumer", "key.deserializer", bytes, "value.deserializer", bytes));
    consumer.subscribe(List.of("orders"));
    while (true) consumer.poll(Duration.ofMillis(100));
  }
}
"""


RELEASES = ["3.9.1", "4.4.0"]


@pytest.fixture(scope="module")
def clusters(tmp_path_factory):
    """Starts one broker per release, concurrently."""
    brokers = {release: kzlib.KraftBroker(release, tmp_path_factory.mktemp("kraft-" + release)) for release in RELEASES}
    yield brokers
    for broker in brokers.values():
        broker.kill()


@pytest.mark.parametrize("release", RELEASES)
def test_common_admin_tasks(kz, clusters, release, tmp_path):
    cluster = clusters[release].wait_ready()
    newest = release == RELEASES[-1]

    def tool(name, *args, status=0, **kw):
        return kzlib.run(kz, name, "--bootstrap-server", cluster.bootstrap, *args, check=status, **kw)

    def rows(name, *args, **kw):
        return json.loads(tool(name, *args, "-o", "json", **kw).stdout)

    # Topics and records.
    assert tool("topics", "--create", "--topic", "orders", "--partitions", 2).stdout == "Created topic orders.\n"
    tool("topics", "--alter", "--topic", "orders", "--partitions", 3)
    kzlib.wait_for(
        "the third partition", lambda: "PartitionCount: 3" in tool("topics", "--describe", "--topic", "orders").stdout
    )
    tool(
        "console-producer", "--topic", "orders", "--reader-property", "parse.key=true",
        "--command-property", "linger.ms=1", input="".join(f"k{i}\tv{i}\n" for i in range(30)),
    )  # fmt: skip
    read = tool(
        "console-consumer", "--topic", "orders", "--from-beginning", "--max-messages", 30, "--group", "billing",
        "--formatter-property", "print.key=true", "--command-property", "client.id=day",
    ).stdout  # fmt: skip
    assert sorted(read.splitlines()) == sorted(f"k{i}\tv{i}" for i in range(30))

    # Groups, with the classic and the consumer protocol.
    assert sum(p["lag"] for p in rows("consumer-groups", "--describe", "--group", "billing")) == 0
    assert {"group": "billing", "type": "Classic", "protocol": "consumer", "state": "Empty"} in rows("groups", "--list")
    assert [g["group"] for g in rows("groups", "--list", "--consumer")] == ["billing"]
    assert rows("consumer-groups", "--list", "--type", "classic") == [
        {"group": "billing", "type": "Classic", "state": "Empty"}
    ]
    assert rows("consumer-groups", "--list", "--type=consumer") == []
    if newest:
        member = tmp_path / "Member.java"
        member.write_text(MEMBER)
        consumer = kzlib.Process(
            ["java", "-Xmx128M", "-XX:TieredStopAtLevel=1", "-cp", cluster.classpath, member, cluster.bootstrap],
            tmp_path / "member.log",
        )
        kzlib.wait_for(
            "the group", lambda: [g["type"] for g in rows("groups", "--list") if g["group"] == "new"] == ["Consumer"]
        )
        members = kzlib.wait_for(
            "its assignment",
            lambda: [
                m for m in rows("consumer-groups", "--describe", "--group", "new", "--members") if m["partitions"] == 3
            ],
        )
        assert members[0]["assignment"] == {"orders": [0, 1, 2]}
        consumer.kill()
    tool("consumer-groups", "--reset-offsets", "--group", "billing", "--topic", "orders", "--to-earliest", "--execute")
    assert sum(g["lag"] for g in rows("lag", status=0) if g["group"] == "billing") == 30
    assert tool("get-offsets", "--topic", "orders").stdout.count("orders:") == 3
    assert (
        tool("get-offsets", "--topic", "orders", "--partitions", 0, "--time", "earliest-local").stdout == "orders:0:0\n"
    )

    # Configs, quotas, users and ACLs.
    tool("configs", "--alter", "--topic", "orders", "--add-config", "retention.ms=86400000")
    tool("configs", "--alter", "--broker", 0, "--add-config", "log.cleaner.threads=2")
    kzlib.wait_for(
        "the broker's configuration",
        lambda: "log.cleaner.threads=2" in tool("configs", "--describe", "--broker", 0).stdout,
    )
    tool(
        "configs", "--alter", "--entity-type", "users", "--entity-name", "ann",
        "--add-config", "producer_byte_rate=1000000",
    )  # fmt: skip
    tool("configs", "--alter", "--user", "ann", "--add-config", "SCRAM-SHA-256=[password=secret]")
    kzlib.wait_for(
        "the SCRAM credential",
        lambda: "SCRAM-SHA-256=iterations=4096" in tool("configs", "--describe", "--user", "ann").stdout,
    )
    tool("acls", "--add", "--allow-principal", "User:ann", "--operation", "Read", "--topic", "orders")
    kzlib.wait_for("the ACL", lambda: "User:ann" in tool("acls", "--list").stdout)
    assert (
        tool(
            "client-metrics", "--alter", "--name", "basic", "--metrics", "org.apache.kafka.producer",
            "--interval", 60000,
        ).stdout
        == "Altered client metrics config for basic.\n"
    )  # fmt: skip
    assert tool("client-metrics", "--list").stdout == "basic\n"
    assert "interval.ms=60000" in tool("client-metrics", "--describe").stdout
    assert rows("client-metrics", "--list") == [{"name": "basic"}]
    assert {"name": "basic", "key": "interval.ms", "value": "60000"} in rows(
        "client-metrics", "--describe", "--name", "basic"
    )
    assert (
        "interval.ms"
        in tool("configs", "--describe", "--entity-type", "client-metrics", "--entity-name", "basic").stdout
    )
    tool("client-metrics", "--delete", "--name", "basic")

    # Cluster metadata and features.
    assert rows("metadata-quorum", "describe", "--status")[0]["leader"] == 0
    assert " ms ago" in tool("metadata-quorum", "describe", "--replication", "--human-readable").stdout
    of_node, of_any = rows("features", "describe", "--node-id", 0), rows("features", "describe")
    assert [{**f, "epoch": 0} for f in of_node] == [
        {**f, "epoch": 0} for f in of_any
    ]  # the epoch increases with every metadata write
    assert (
        kzlib.run(kz, "features", "feature-dependencies", "--feature", "group.version=1", check=0).stdout
        == "group.version=1 has no dependencies.\n"
    )
    fenced = ["--include-fenced-brokers"] if newest else []
    endpoints = json.loads(
        kzlib.run(
            kz, "cluster", "list-endpoints", "--bootstrap-server", cluster.bootstrap, *fenced, "-o", "json", check=0
        ).stdout
    )
    assert [(e["broker"], e["state"], e["endpoint_type"]) for e in endpoints] == [(0, "unfenced", "broker")]
    features = {f["feature"]: f for f in rows("features", "describe")}
    assert features["metadata.version"]["finalized"].startswith(release[:3])
    assert ("group.version" in features) == newest
    assert (
        "metadata.version can be upgraded to"
        in tool("features", "upgrade", "--dry-run", "--metadata", release[:3]).stdout
    )
    assert "group.version=1\n" in tool("features", "version-mapping", "--release-version", "4.0").stdout
    assert (
        "Cluster ID: kz-"
        in kzlib.run(kz, "cluster", "cluster-id", "--bootstrap-server", cluster.bootstrap, check=0).stdout
    )
    assert rows("log-dirs", "--describe")
    status = json.loads(kzlib.run(kz, "status", "--bootstrap-server", cluster.bootstrap, "-o", "json", check=0).stdout)
    assert status["healthy"] and status["zookeeper"] == []
    tool("doctor")
    assert "ListGroups" in tool("broker-api-versions").stdout

    # Direct connections to the controller.
    def by_controller(name, *args):
        return kzlib.run(kz, name, "--bootstrap-controller", cluster.controller, *args, check=0).stdout

    assert json.loads(by_controller("metadata-quorum", "describe", "--status", "-o", "json"))[0]["leader"] == 0
    assert by_controller(
        "metadata-quorum", "--command-config", cluster.properties, "add-controller", "--dry-run"
    ).startswith("DRY RUN of adding controller 0 with directory id ")
    assert "metadata.version" in by_controller("features", "describe")
    assert "User:ann" in by_controller("acls", "--list")
    assert by_controller("reassign-partitions", "--list") == "No partition reassignments found.\n"
    endpoints = json.loads(
        kzlib.run(
            kz, "cluster", "list-endpoints", "--bootstrap-controller", cluster.controller, "-o", "json", check=0
        ).stdout
    )
    assert [(e["controller"], e["endpoint_type"]) for e in endpoints] == [(0, "controller")]
    rejected = kzlib.run(kz, "acls", "--bootstrap-controller", cluster.bootstrap, "--list", check=1).stderr
    assert "No KRaft controller responds" in rejected

    # Commands added in Kafka 4.4.
    versions = kzlib.run(kz, "cluster", "api-versions", "--bootstrap-server", cluster.bootstrap, check=0).stdout
    assert versions.startswith(f"{cluster.bootstrap} (id: 0 rack: null isFenced: false) -> (\n\tProduce(0): ")
    assert "UNKNOWN" not in versions and ("UnregisterController(94): 0 [usable: 0]\n)\n" in versions) == newest
    assert "Vote(52)" in kzlib.run(kz, "cluster", "api-versions", "-C", cluster.controller, check=0).stdout
    gone = kzlib.run(
        kz, "kafka-cluster.sh", "unregister-controller", "--id", 7, "--bootstrap-server", cluster.bootstrap,
        check=1 if newest else 0,
    )  # fmt: skip
    if newest:
        assert gone.stderr.startswith(
            "org.apache.kafka.common.errors.ControllerIdNotRegisteredException: Controller ID 7 is not"
        )
    else:
        assert gone.stdout == "The target cluster does not support the controller unregistration API.\n"
    voter = [
        "remove-controller",
        "--controller-id",
        7,
        "--controller-directory-id",
        "AAAAAAAAAAAAAAAAAAAAAQ",
        "--unregister",
    ]
    assert tool("metadata-quorum", *voter, "--dry-run").stdout == (
        "DRY RUN of removing KRaft controller 7 with directory id AAAAAAAAAAAAAAAAAAAAAQ\n"
        "DRY RUN of unregistering KRaft controller 7\n"
    )
    assert (
        "To unregister the controller from the cluster, run `kafka-cluster.sh unregister-controller --id 7`."
        in tool("metadata-quorum", *voter, status=1).stderr
    )

    # Reassignments, elections and deletions.
    moves = tmp_path / "moves.json"
    moves.write_text('{"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[0]}]}')
    tool("reassign-partitions", "--execute", "--disallow-replication-factor-change", "--reassignment-json-file", moves)
    kzlib.wait_for(
        "the reassignment to complete",
        lambda: "is completed" in tool("reassign-partitions", "--verify", "--reassignment-json-file", moves).stdout,
    )
    tool("leader-election", "--election-type", "preferred", "--all-topic-partitions")
    cut = tmp_path / "cut.json"
    cut.write_text('{"version":1,"partitions":[{"topic":"orders","partition":0,"offset":-1}]}')
    assert "low_watermark" in tool("delete-records", "--offset-json-file", cut).stdout
    assert rows("transactions", "list") == []
    tool("consumer-groups", "--delete", "--group", "billing")
    tool("topics", "--delete", "--topic", "orders")


def test_quorum_output_matches_kafka_3_9_tools(kz, clusters, java, classes):
    cluster = clusters[kzlib.KAFKA_RELEASE].wait_ready()
    for line in "metadata-quorum describe --status", "metadata-quorum describe --replication", "features describe":
        tool, *args = line.split()
        words = [classes(kzlib.KAFKA_RELEASE, tool), "--bootstrap-server", cluster.bootstrap, *args]
        theirs, ours = (
            re.sub(r"(?<=\s)\d+ *(?=[\t\n])", "n", p.stdout)  # offsets and times advance
            for p in (java(kzlib.KAFKA_RELEASE).run(*words), kzlib.run(kz, *words, check=0))
        )
        assert ours == theirs


# kz prints `features` and `metadata-quorum` as 3.9 does. For them, only the fields common to both are compared.
KAFKA_4_TOOLS = {
    "GroupsCommand": ["--list", "--list --consumer", "--list --group-type share"],
    "ClientMetricsCommand": ["--list", "--describe --name compared", "--describe --name nope"],
    "MetadataQuorumCommand": ["describe --status"],
    "FeatureCommand": ["describe"],
    "ClusterTool": ["cluster-id", "list-endpoints"],
}


def test_output_matches_kafka_4_tools(kz, clusters):
    cluster = clusters[RELEASES[-1]].wait_ready()
    at = ["--bootstrap-server", cluster.bootstrap]
    kzlib.run(kz, "topics", *at, "--create", "--topic", "compared", check=0)
    kzlib.wait_for(
        "the topic to reach the broker's metadata",
        lambda: kzlib.run(
            kz, "consumer-groups", *at, "--reset-offsets", "--group", "compared", "--topic", "compared",
            "--to-earliest", "--execute", check=0,
        ),
    )  # fmt: skip
    kzlib.run(kz, "client-metrics", *at, "--alter", "--name", "compared", "--interval", 60000, check=0)
    kzlib.wait_for("the subscription", lambda: "compared" in kzlib.run(kz, "client-metrics", *at, "--list").stdout)
    java = [*kzlib.Jvm.command("128M"), "-cp", f"{cluster.classpath}:{kzlib.peers()}/kafka-tools-{RELEASES[-1]}/libs/*"]
    wrong = []
    for tool, lines in KAFKA_4_TOOLS.items():
        for line in lines:
            words = [
                "org.apache.kafka.tools." + tool,
                *(line.split() + at if tool == "ClusterTool" else at + line.split()),
            ]
            results = [kzlib.run(*program, *words) for program in (java, [kz, "run-class"])]
            older = tool in ("MetadataQuorumCommand", "FeatureCommand")
            theirs, ours = (
                (
                    p.returncode,
                    re.sub(r"\b(Epoch|HighWatermark|CurrentVoters):.*", "", p.stdout).split()
                    if older
                    else sorted(p.stdout.split("\n")),
                )
                for p in results
            )  # the order of groups is nondeterministic
            if theirs != ours:
                wrong.append(f"{tool} {line}\n  Apache {theirs}\n  kz     {ours}")
    assert not wrong, "\n".join(wrong)
