"""A coordinator that may have been deposed responds only after its in-sync followers have confirmed it."""

import pytest

import kzlib
from kzlib.tools.faulty_dev import FaultyDev

pytestmark = pytest.mark.slow

LOADING, NOT_COORDINATOR = 14, 16
SETTINGS = {
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "transaction.state.log.min.isr": 1,
    "min.insync.replicas": 1,
    # Far above the time for a confirmation, which must not wait for the end of a fetch.
    "replica.fetch.wait.max.ms": 5000,
}
GROUPS, TRANSACTIONS = "leader:__consumer_offsets-0", "leader:__transaction_state-0"
PARTITION = [dict(Name="t", PartitionIndexes=[0])]


def start(kz, directory, brokers):
    overrides = [word for key, value in SETTINGS.items() for word in ("--override", f"{key}={value}")]
    return FaultyDev(kz, directory, "--brokers", brokers, "--topic", "t:1", *overrides, fast_failover=True)


def coordinator(cluster, selector):
    """Returns the name of the broker that coordinates the group or the transactional id g."""
    with cluster.connect("controller") as c:
        lookup = dict(Key="g", KeyType=int(selector == TRANSACTIONS))
        kzlib.wait_for("a coordinator", lambda: c.ask("FindCoordinator", 3, **lookup)["ErrorCode"] == 0)
    cluster.do("wait stable")
    return cluster.find(selector)["name"]


def commit(connection, offset):
    topics = [dict(Name="t", Partitions=[dict(PartitionIndex=0, CommittedOffset=offset)])]

    def error():
        response = connection.ask("OffsetCommit", 7, GroupId="g", GenerationIdOrMemberEpoch=-1, Topics=topics)
        return response["Topics"][0]["Partitions"][0]["ErrorCode"]

    kzlib.wait_for("the commit", lambda: error() == 0)


def committed(connection, version):
    """Returns the error, or else the offset."""
    if version >= 8:
        (response,) = connection.ask("OffsetFetch", version, Groups=[dict(GroupId="g", Topics=PARTITION)])["Groups"]
    else:
        response = connection.ask("OffsetFetch", version, GroupId="g", Topics=PARTITION)
    if response.get("ErrorCode"):
        return response["ErrorCode"]
    (partition,) = response["Topics"][0]["Partitions"]
    return partition["ErrorCode"] or partition["CommittedOffset"]


def test_an_isolated_coordinator_returns_no_outdated_group(kz, tmp_path):
    with start(kz, tmp_path, 3) as cluster:
        name = coordinator(cluster, GROUPS)
        with cluster.connect(name) as old:
            commit(old, 100)
            cluster.do(f"isolate {name}")
            cluster.do("wait stable")
            with cluster.connect(GROUPS) as new:
                commit(new, 200)
                assert committed(new, 7) == 200

            assert [committed(old, version) for version in (1, 7, 9)] == [NOT_COORDINATOR] * 3
            assert old.ask("DescribeGroups", 5, Groups=["g"])["Groups"][0]["ErrorCode"] == NOT_COORDINATOR
            assert old.ask("DeleteGroups", 2, GroupsNames=["g"])["Results"][0]["ErrorCode"] == NOT_COORDINATOR
            assert old.ask("ListGroups", 4)["ErrorCode"] == LOADING


def test_an_isolated_coordinator_returns_no_outdated_transaction(kz, tmp_path):
    def init(connection):
        return connection.ask("InitProducerId", 1, TransactionalId="g", TransactionTimeoutMs=60000)["ErrorCode"]

    with start(kz, tmp_path, 3) as cluster:
        name = coordinator(cluster, TRANSACTIONS)
        with cluster.connect(name) as old:
            kzlib.wait_for("a producer id", lambda: init(old) == 0)
            cluster.do(f"isolate {name}")
            cluster.do("wait stable")

            (state,) = old.ask("DescribeTransactions", 0, TransactionalIds=["g"])["TransactionStates"]
            assert state["ErrorCode"] == NOT_COORDINATOR
            assert old.ask("ListTransactions", 0)["ErrorCode"] == LOADING
            # The successor may have given out this epoch.
            end = old.ask("EndTxn", 3, TransactionalId="g", ProducerId=0, ProducerEpoch=1, Committed=True)
            assert end["ErrorCode"] == NOT_COORDINATOR


@pytest.mark.parametrize("brokers", [1, 3])
def test_groups_work_while_zookeeper_is_down(kz, tmp_path, brokers):
    with start(kz, tmp_path, brokers) as cluster:
        with cluster.connect(coordinator(cluster, GROUPS)) as c:
            commit(c, 100)
            cluster.do("kill zookeeper:1")
            for offset in 200, 300:
                commit(c, offset)
                assert [committed(c, version) for version in (1, 7, 9)] == [offset] * 3
            assert [group["GroupId"] for group in c.ask("ListGroups", 4)["Groups"]] == ["g"]
