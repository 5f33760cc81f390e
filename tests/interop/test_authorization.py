"""Sends every version of every request to Apache Kafka 3.9.1 and to kz with different ACLs. Both must authorize the
same requests.

Run this file as a script, with PYTHONPATH=tests/lib, to print all differences, including the allowed ones with their
reasons."""

import collections
import pathlib
import re
import tempfile

import kafka_requests
import kzlib
import test_kafka_responses
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Cluster
from kzlib.security import secured

# Intentional differences, in addition to those in test_kafka_responses.py.
ALLOWED = {
    r".* \| .*ErrorMessage": "some of Apache's messages contain Java object dumps",
    r".*topics: twice \| CreateTopics \| .*ErrorCode": "both invalid and unauthorized; the order of the checks differs",
    r".*configs: .* \| (Incremental)?AlterConfigs \| .*ErrorCode": "Apache validates the change before authorizing it",
    r".*produce: garbage \| Produce \| .*ErrorCode": "Apache scans for transactional records before authorizing",
    r".*group, protocol 1: .* \| OffsetFetch \| \.Topics": "like Kafka 3.4, kz reports a denied group in each "
    "partition; 3.9 returns none, and no error",
    r".*security: .* \| DescribeUserScramCredentials \| .*": "Apache returns a result with an empty user name for "
    "each user",
}
TOPIC, GROUP, CLUSTER, TRANSACTION, TOKEN, USER = KINDS = range(2, 8)
# Order matters: each user sees the state that the previous users left.
OPERATIONS = dict(
    Write=4,
    Read=3,
    Create=5,
    Alter=7,
    ClusterAction=9,
    DescribeConfigs=10,
    AlterConfigs=11,
    IdempotentWrite=12,
    CreateTokens=13,
    DescribeTokens=14,
    Describe=8,
    Delete=6,
    All=2,
)
# The ACLs of each user, on all resources of a type: none, just enough to pass the first authorization checks, all
# operations on one resource type, or one operation on all resource types.
PERMISSIONS = {
    "nobody": [],
    "reader": [(GROUP, "Read"), (TOPIC, "Describe"), (TRANSACTION, "Write")],
    "groups": [(GROUP, "All")],
    "transactions": [(TRANSACTION, "All")],
    "topics": [(TOPIC, "All")],
    "cluster": [(CLUSTER, "All")],
    **{operation: [(kind, operation) for kind in KINDS] for operation in OPERATIONS},
}
NO_RESPONSE = [("None", "DescribeUserScramCredentials")]  # Apache sends no response when it denies this request
SETTINGS = """listeners=PLAINTEXT://127.0.0.1:{port},LOGIN://127.0.0.1:{login}
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,LOGIN:SASL_PLAINTEXT
sasl.enabled.mechanisms=PLAIN
listener.name.login.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required {users};
delegation.token.secret.key=secret
authorizer.class.name=kafka.security.authorizer.AclAuthorizer
super.users=User:ANONYMOUS
zookeeper.session.timeout.ms=20000
auto.leader.rebalance.enable=false
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=5
"""
Place = collections.namedtuple("Place", "port data")


def responses(kz, directory, implementation):
    """Returns the responses by user, and the broker's port and data directory."""
    login = kzlib.free_port()
    users = " ".join(f'user_{name}="secret"' for name in PERMISSIONS)
    cluster = Cluster(
        kz,
        directory,
        implementations=(implementation,),
        extra_of=lambda b: SETTINGS.format(port=b.port, login=login, users=users),
    )
    out = {}
    try:
        broker = cluster.brokers[0]
        with secured.connect(broker.port) as admin:
            granted = admin.ask(
                "CreateAcls",
                3,
                Creations=[
                    dict(
                        ResourceType=kind,
                        ResourceName="kafka-cluster" if kind == CLUSTER else "*",
                        ResourcePatternType=3,
                        Principal=f"User:{name}",
                        Host="*",
                        Operation=OPERATIONS[operation],
                        PermissionType=3,
                    )
                    for name, permissions in PERMISSIONS.items()
                    for kind, operation in permissions
                ],
            )
            assert all(r["ErrorCode"] == 0 for r in granted["Results"]), granted
            for name in PERMISSIONS:
                out[name] = kafka_requests.RequestRecorder(
                    login, broker.data, helper=admin, login=(name, "secret"), skipped=NO_RESPONSE
                ).run_requests()
    finally:
        cluster.close()
    return out, Place(login, broker.data)


def differences(kz, directory):
    directory = pathlib.Path(directory)
    (directory / "apache").mkdir()
    (directory / "kz").mkdir()
    theirs, apache = responses(kz, directory / "apache", "3.9.1")
    ours, here = responses(kz, directory / "kz", "kz")
    served = {
        (kafkawire.REQUESTS[api["ApiKey"]], v)
        for api in theirs["All"]["cluster: all", "ApiVersions", 3]["ApiKeys"]
        for v in range(api["MinVersion"], api["MaxVersion"] + 1)
        if kafkawire.REQUESTS[api["ApiKey"]] not in test_kafka_responses.STUBS
    }
    for name in PERMISSIONS:
        never = served - {(api, v) for _, api, v in ours[name]}
        assert not never, f"{name} has not sent {sorted(never)}"
        for (line, a, b), versions in test_kafka_responses.differences(theirs[name], ours[name], apache, here).items():
            yield f"{name}: {line}", a, b, versions


def reason(line):
    own = next((why for pattern, why in ALLOWED.items() if re.fullmatch(pattern, line)), None)
    return own or test_kafka_responses.reason(line.partition(": ")[2])


def test_authorization_matches_apache(kz, tmp_path):
    unexpected = [
        f"{line} v{versions}\n    Apache {a[:300]}\n    kz     {b[:300]}"
        for line, a, b, versions in differences(kz, tmp_path)
        if not reason(line)
    ]
    assert not unexpected, f"{len(unexpected)}\n" + "\n".join(unexpected[:40])


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as where:
        for line, a, b, versions in differences(kzlib.KZ, where):
            print(
                f"{'(' + reason(line) + ') ' if reason(line) else ''}{line} v{versions}\n    Apache {a[:400]}\n"
                f"    kz     {b[:400]}"
            )
