"""Every request in every version, with and without each right, sent to Apache Kafka 3.4.0 and to kz: both refuse the same.

    python3 tests/interop/test_rights.py      prints all differences, the allowed ones marked
"""
import collections
import os
import pathlib
import re
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))

import kafka_requests  # noqa: E402
import kafkawire  # noqa: E402
import kzlib  # noqa: E402
import secured  # noqa: E402
import test_kafka_answers  # noqa: E402
from kafka_cluster import Cluster  # noqa: E402

# As in test_kafka_answers.py, and beside what it allows.
ALLOWED = {
    r".* \| .*ErrorMessage": "Apache's writes its own objects into some of them",
    r".*topics: twice \| CreateTopics \| .*ErrorCode": "refused for its name as well as for the right: who comes first differs",
    r".*configs: .* \| (Incremental)?AlterConfigs \| .*ErrorCode": "the same: Apache's first looks at the change",
    r".*produce: garbage \| Produce \| .*ErrorCode": "the same: Apache's first looks for records of transactions",
    r".*security: .* \| DescribeUserScramCredentials \| .*": "Apache's answers with a user without a name for each",
}
TOPIC, GROUP, CLUSTER, TRANSACTION, TOKEN, USER = KINDS = range(2, 8)
# In the order of their turns: each finds what those before it have left.
OPERATIONS = dict(Write=4, Read=3, Create=5, Alter=7, ClusterAction=9, DescribeConfigs=10, AlterConfigs=11, IdempotentWrite=12, CreateTokens=13,
                  DescribeTokens=14, Describe=8, Delete=6, All=2)
# What each user may do, on all resources of the kind: nothing, what leads past the first refusals, everything on one kind, and one
# operation on everything.
RIGHTS = {"stranger": [], "reader": [(GROUP, "Read"), (TOPIC, "Describe"), (TRANSACTION, "Write")],
          "groups": [(GROUP, "All")], "transactions": [(TRANSACTION, "All")], "topics": [(TOPIC, "All")], "cluster": [(CLUSTER, "All")],
          **{operation: [(kind, operation) for kind in KINDS] for operation in OPERATIONS}}
UNANSWERED = [("None", "DescribeUserScramCredentials")]  # by Apache's, when it refuses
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


def answers(kz, directory, make):
    """By right: what was answered, and where."""
    login = kzlib.free_port()
    users = " ".join(f'user_{name}="secret"' for name in RIGHTS)
    cluster = Cluster(kz, directory, makes=(make,), extra_of=lambda b: SETTINGS.format(port=b.port, login=login, users=users))
    out = {}
    try:
        broker = cluster.brokers[0]
        with secured.connect(broker.port) as admin:
            granted = admin.ask("CreateAcls", 3, Creations=[
                dict(ResourceType=kind, ResourceName="kafka-cluster" if kind == CLUSTER else "*", ResourcePatternType=3, Principal=f"User:{name}",
                     Host="*", Operation=OPERATIONS[operation], PermissionType=3) for name, rights in RIGHTS.items() for kind, operation in rights])
            assert all(r["ErrorCode"] == 0 for r in granted["Results"]), granted
            for name in RIGHTS:
                out[name] = kafka_requests.Broker(login, broker.data, helper=admin, login=(name, "secret"), left_out=UNANSWERED).converse()
    finally:
        cluster.close()
    return out, Place(login, broker.data)


def differences(kz, directory):
    directory = pathlib.Path(directory)
    (directory / "apache").mkdir()
    (directory / "kz").mkdir()
    theirs, apache = answers(kz, directory / "apache", "3.4.0")
    ours, here = answers(kz, directory / "kz", "kz")
    served = {(api["ApiKey"], v) for api in theirs["All"]["cluster: all", "ApiVersions", 3]["ApiKeys"] for v in range(api["MinVersion"], api["MaxVersion"] + 1)}
    for name in RIGHTS:
        never = {(kafkawire.REQUESTS[key], v) for key, v in served} - {(api, v) for _, api, v in ours[name]}
        assert not never, f"{name} has not sent {sorted(never)}"
        for (line, a, b), versions in test_kafka_answers.differences(theirs[name], ours[name], apache, here).items():
            yield f"{name}: {line}", a, b, versions


def reason(line):
    own = next((why for pattern, why in ALLOWED.items() if re.fullmatch(pattern, line)), None)
    return own or test_kafka_answers.reason(line.partition(": ")[2])


def test_refusals(kz, tmp_path):
    unexpected = [f"{line} v{versions}\n    Apache {a[:300]}\n    kz     {b[:300]}" for line, a, b, versions in differences(kz, tmp_path) if not reason(line)]
    assert not unexpected, f"{len(unexpected)}\n" + "\n".join(unexpected[:40])


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as where:
        for line, a, b, versions in differences(os.environ.get("KZ", str(kzlib.REPO / "build" / "kz")), where):
            print(f"{'(' + reason(line) + ') ' if reason(line) else ''}{line} v{versions}\n    Apache {a[:400]}\n    kz     {b[:400]}")
