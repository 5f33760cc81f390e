"""What docs/reference/dev-api.md promises when a verb of `kz dev` returns, as raw requests see it.

The assertion after a verb never retries, because the verb must not return early."""

import datetime
import json
import os
import select
import subprocess

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.tools.faulty_dev import FaultyDev, produce
from kzlib.zookeeper import zkwire

NOT_LEADER, INVALID_TOPIC, AFTER_APPEND, UNKNOWN_MEMBER, REBALANCING = 6, 17, 20, 25, 27
DUPLICATE_SEQUENCE, INVALID_FETCH_SESSION_EPOCH, PRODUCER_FENCED = 46, 71, 90
LONG = kzlib.LONG_TIMEOUT_MS
FEW_PARTITIONS = "offsets.topic.num.partitions=1\ntransaction.state.log.num.partitions=1\n"


@pytest.fixture
def three(kz, tmp_path):
    properties = FEW_PARTITIONS + "min.insync.replicas=2\n"
    with FaultyDev(kz, tmp_path, "--brokers", 3, "--topic", "t:3", properties=properties) as cluster:
        yield cluster


@pytest.fixture
def one(kz, tmp_path):
    with FaultyDev(kz, tmp_path, "--topic", "t:2", properties=FEW_PARTITIONS) as cluster:
        yield cluster


def partitions(cluster, broker, topic="t"):
    """Returns the leader and the ISR of each partition, as this broker knows them."""
    with cluster.connect(broker) as c:
        found = c.ask("Metadata", 1, Topics=[dict(Name=topic)])["Topics"][0]["Partitions"]
    return {p["PartitionIndex"]: (str(p["LeaderId"]), {str(i) for i in p["IsrNodes"]}) for p in found}


def all_in_sync(cluster):
    return all(isr == set("012") for broker in "012" for _, isr in partitions(cluster, broker).values())


def send_record(connection, partition, acks=-1):
    """Does not wait for the response."""
    data = [dict(Name="t", PartitionData=[dict(Index=partition, Records=kafkawire.batch((None, b"x", 1)))])]
    connection.send("Produce", 9, Acks=acks, TimeoutMs=LONG, TopicData=data)


def fetch_fields(offsets, **more):
    wanted = [dict(Partition=p, FetchOffset=offset, PartitionMaxBytes=1 << 20) for p, offset in offsets.items()]
    return dict(ReplicaId=-1, Topics=[dict(Topic="t", Partitions=wanted)] if wanted else [], **more)


def await_pending(cluster, api):
    kzlib.wait_for(
        "the request to arrive", lambda: cluster.api.get("/api/dev/requests", api=api)[-1]["response"] == "pending"
    )


def await_coordinator(cluster, key, key_type=0):
    with cluster.connect("0") as c:
        kzlib.wait_for(
            "a coordinator", lambda: c.ask("FindCoordinator", 3, Key=key, KeyType=key_type)["ErrorCode"] == 0
        )
    cluster.do("wait stable")


class SoleMember:
    """A member of a classic group. join() requires that it is the only one, and assigns it both partitions of t."""

    def __init__(self, connection, group="g"):
        self.c, self.group, self.id, self.generation = connection, group, "", -1

    def send_join(self):
        subscription = b"\0\0" + kafkawire.encode("ConsumerProtocolSubscription", 0, dict(Topics=["t"]))
        return self.c.send(
            "JoinGroup", 3, GroupId=self.group, MemberId=self.id, SessionTimeoutMs=LONG, RebalanceTimeoutMs=LONG,
            ProtocolType="consumer", Protocols=[dict(Name="range", Metadata=subscription)],
        )  # fmt: skip

    def join(self):
        joined = self.c.receive(self.send_join())
        self.id, self.generation = joined["MemberId"], joined["GenerationId"]
        assigned = dict(AssignedPartitions=[dict(Topic="t", Partitions=[0, 1])])
        assignment = b"\0\0" + kafkawire.encode("ConsumerProtocolAssignment", 0, assigned)
        assert self.ask("SyncGroup", Assignments=[dict(MemberId=self.id, Assignment=assignment)])["ErrorCode"] == 0
        return self

    def ask(self, api, **fields):
        return self.c.ask(api, 3, GroupId=self.group, MemberId=self.id, GenerationId=self.generation, **fields)

    def heartbeat(self):
        return self.ask("Heartbeat")["ErrorCode"]

    def commit(self, partition, offset):
        topics = [dict(Name="t", Partitions=[dict(PartitionIndex=partition, CommittedOffset=offset)])]
        fields = dict(GroupId=self.group, MemberId=self.id, GenerationIdOrMemberEpoch=self.generation, Topics=topics)
        return self.c.ask("OffsetCommit", 3, **fields)["Topics"][0]["Partitions"][0]["ErrorCode"]


def describe(connection, group="g"):
    found = connection.ask("DescribeGroups", 0, Groups=[group])["Groups"][0]
    return found["GroupState"], [member["MemberId"] for member in found["Members"]]


def test_a_killed_broker_leads_as_long_as_it_keeps_its_session(three):
    leader = three.find("leader:t-0")
    other = min(set("012") - {leader["name"]})
    three.do("kill leader:t-0 --keep-session")
    with pytest.raises(ConnectionRefusedError):
        kzlib.can_connect(leader["port"])
    assert partitions(three, other)[0] == (leader["name"], set("012"))
    assert "timed out" in three.do("wait stable --timeout 50ms", check=1)

    three.do(f"expire-session --path /brokers/ids/{leader['id']}")
    successor, isr = partitions(three, other)[0]
    assert isr == set("012") - {leader["name"]}
    with three.connect(successor) as c:
        assert produce(c, 0) == {0: (0, 0)}

    three.do("start leader:t-0")
    assert all_in_sync(three)


def test_a_broker_that_clients_cannot_reach_still_replicates(three):
    leader = partitions(three, "0")[0][0]
    follower = min(set("012") - {leader})
    with three.connect(follower) as silent, three.connect(leader) as c:
        silent.ask("ApiVersions", 0)
        three.do(f"isolate {follower} --from clients")
        sent = silent.send("ApiVersions", 0)
        assert three.find(follower)["state"] == "unreachable"
        three.do("wait stable")
        assert produce(c, 0) == {0: (0, 0)}
        assert partitions(three, leader)[0] == (leader, set("012"))
        assert select.select([silent.socket], [], [], 0.1)[0] == []

        three.do("heal")
        assert silent.receive(sent)["ErrorCode"] == 0


def test_a_restart_keeps_enough_replicas_in_sync_and_no_leader_moves_by_itself(three):
    three.do("restart")
    assert all_in_sync(three)

    three.do("kill leader:t-0")
    with three.connect("leader:t-0") as c:
        assert produce(c, 0) == {0: (0, 0)}
        resource = dict(ResourceType=4, ResourceName=three.find("leader:t-0")["name"])
        resource["ConfigurationKeys"] = ["auto.leader.rebalance.enable"]
        assert c.ask("DescribeConfigs", 1, Resources=[resource])["Results"][0]["Configs"][0]["Value"] == "false"


@pytest.mark.parametrize("controller", [False, True])
def test_a_broker_whose_session_expired_has_lost_its_roles_and_is_in_sync_again(three, controller):
    first = three.find("controller")["name"]
    name = first if controller else min(set("012") - {first})
    three.do(f"expire-session --path {'/controller' if controller else '/brokers/ids/' + name}")
    assert all_in_sync(three)
    assert name not in [leader for broker in "012" for leader, _ in partitions(three, broker).values()]
    assert three.find("controller")["name"] != name
    with three.connect("zookeeper:1") as c:
        assert c.call("exists", zkwire.buf(f"/brokers/ids/{name}") + b"\0")[2] == 0


def test_the_coordinator_is_named_by_its_group(three):
    assert "no group has a coordinator yet" in three.do("kill coordinator:g", check=1)
    await_coordinator(three, "g")
    old = three.find("coordinator:g")["name"]
    with three.connect(old) as c:
        member = SoleMember(c).join()

    three.do("kill coordinator:g")
    with three.connect("coordinator:g") as member.c:
        assert member.heartbeat() == 0
    assert f"broker {old} started" in three.do("start coordinator:g")


@pytest.mark.parametrize("brokers, killed", [(3, "1"), pytest.param(5, "024", marks=pytest.mark.slow)])
def test_topics_are_created_automatically_while_brokers_are_down(kz, tmp_path, brokers, killed):
    with FaultyDev(kz, tmp_path, "--brokers", brokers, properties=FEW_PARTITIONS + "num.partitions=4\n") as cluster:
        for name in killed:
            cluster.do(f"kill {name}")
        live = {str(i) for i in range(brokers)} - set(killed)
        with cluster.connect(min(live)) as c:
            names = ["t", "not valid", "__consumer_offsets", "u"]
            topics = c.ask("Metadata", 1, Topics=[dict(Name=name) for name in names])["Topics"]
        assert [t["Name"] for t in topics if t["ErrorCode"] == INVALID_TOPIC] == ["not valid"]

        for topic in "tu":
            kzlib.wait_for("the topic", lambda: len(partitions(cluster, min(live), topic)) == 4)
            assert {leader for leader, _ in partitions(cluster, min(live), topic).values()} == live
        cluster.do("wait stable")
        with cluster.connect("leader:t-0") as c:
            assert produce(c, 0) == {0: (0, 0)}

        for name in killed:
            cluster.do(f"start {name}")
        assert {len(isr) for _, isr in partitions(cluster, killed[0]).values()} == {3}


def test_evict_removes_one_member_or_all(one):
    await_coordinator(one, "g")
    assert "group g does not exist" in one.do("evict g", check=1)
    with one.connect("0", client="first") as a, one.connect("0", client="second") as b:
        first = SoleMember(a).join()
        joining = SoleMember(b).send_join()
        kzlib.wait_for("the second member", lambda: first.heartbeat() == REBALANCING)
        assert first.id in one.do("evict g --member third", check=1)
        assert one.api.post("/api/dev/evict", {"group": "g", "member": "first"})["members"] == [first.id]
        assert first.commit(0, 0) == UNKNOWN_MEMBER
        second = b.receive(joining)["MemberId"]
        assert describe(a)[1] == [second]

        joining = SoleMember(a).send_join()
        kzlib.wait_for("both members", lambda: len(describe(b)[1]) == 2)
        assert len(one.api.post("/api/dev/evict", {"group": "g"}, dry_run=True)["members"]) == len(describe(b)[1]) == 2
        assert f"member {second} evicted\n" in one.do("evict g")
        assert describe(b) == ("Empty", [])
        assert a.receive(joining)["ErrorCode"] == UNKNOWN_MEMBER


def test_wait_group_waits_for_positions_or_for_commits(one):
    def waits(options=""):
        return one.do(f"wait group g --timeout 10ms {options}", check=1)

    await_coordinator(one, "g")
    with one.connect("0") as c, one.connect("0", client="other") as other:
        member = SoleMember(c).join()
        other.ask("Fetch", 11, **fetch_fields({0: 0, 1: 0}))
        assert "has not fetched t-0" in waits()
        c.ask("Fetch", 11, **fetch_fields({0: 0, 1: 5}))  # an offset that is out of range is no position
        kzlib.wait_for("t-0 to count", lambda: "has not fetched t-1" in waits())
        c.ask("Fetch", 11, **fetch_fields({1: 0}))
        one.do("wait group g")
        member.join()
        assert "has not fetched t-0" in waits()

        produce(c, 0, 1)
        assert "a lag of 2, and it has committed no offset" in waits("--lag 0")
        assert member.commit(0, 1) == 0
        assert "a lag of 1" in waits("--lag 0")
        one.do("wait group g --lag 1")
        assert member.commit(1, 1) == 0
        one.do("evict g")
        assert one.api.get("/api/dev/wait-group", group="g", lag=0) == {"group": "g", "state": "Empty", "members": 0}


def test_wait_group_takes_no_other_fetch_for_a_position(three):
    def waits():
        return three.do("wait group h --timeout 10ms", check=1)

    def fetch(connection):
        connection.ask("Fetch", 11, **fetch_fields({0: 0, 1: 0}))

    await_coordinator(three, "g")
    with three.connect("coordinator:g") as c:
        SoleMember(c, "g").join()
        SoleMember(c, "h").join()
        three.do("kill coordinator:g")  # it closes their connection, so they may still be alive
        three.do("start coordinator:g")
    with three.connect("coordinator:g") as c:
        SoleMember(c, "killed").join()

    with three.connect("0") as first, three.connect("1") as second:  # at least one of them is a follower
        fetch(first)
        kzlib.wait_for("only the live groups", lambda: "the groups g, h read t-0 with the same client.id" in waits())
        fetch(second)
        assert "no member of group h is assigned t-2" in waits()  # the first two partitions have their positions

        three.do("fault add --api fetch --partition 0 --error OFFSET_OUT_OF_RANGE --times 2")
        fetch(first)
        fetch(second)
        assert "has not fetched t-0" in waits()

    three.tool("topics", "--delete", "--topic", "t", check=0)
    assert "no topic of group h exists: t" in waits()


def test_a_member_whose_response_was_dropped_still_counts_as_connected(one):
    await_coordinator(one, "g")
    with one.connect("0") as dropped, one.connect("0") as c:
        member = SoleMember(dropped, "g").join()
        SoleMember(c, "h").join()
        one.do("fault add --api heartbeat --group g --drop-response --times 1")
        assert member.ask("Heartbeat") is None
        c.ask("Fetch", 11, **fetch_fields({0: 0, 1: 0}))
        kzlib.wait_for(
            "both groups", lambda: "the groups g, h read t-0" in one.do("wait group h --timeout 200ms", check=1)
        )


def test_a_second_fetch_rule_does_not_cancel_a_delay(one):
    with one.connect("0") as c, one.connect("0") as producer:
        one.do("fault add --api fetch --delay 10m --times 1")
        c.send("Fetch", 11, MaxWaitMs=LONG, MinBytes=1, **fetch_fields({0: 0}))
        one.do("fault wait 1")
        one.do("fault add --api fetch --topic other --error NOT_LEADER_OR_FOLLOWER")
        produce(producer, 0)
        assert select.select([c.socket], [], [], 0.3)[0] == []


def test_an_error_about_a_member_changes_its_group(one):
    await_coordinator(one, "g")
    with one.connect("0") as c:
        for error in "REBALANCE_IN_PROGRESS", "ILLEGAL_GENERATION":
            member = SoleMember(c, error).join()
            one.do(f"fault add --api heartbeat --error {error} --times 1")
            assert member.heartbeat() != 0
            assert describe(c, error) == ("PreparingRebalance", [member.id])

        for error in "UNKNOWN_MEMBER_ID", "FENCED_INSTANCE_ID":
            member = SoleMember(c).join()
            one.do(f"fault add --api offset-commit --error {error} --times 1")
            assert member.commit(0, 0) != 0
            assert describe(c) == ("Empty", [])

        fields = dict(GroupId="new", MemberId="m", RebalanceTimeoutMs=LONG, SubscribedTopicNames=["t"])
        joined = c.ask("ConsumerGroupHeartbeat", 1, TopicPartitions=[], **fields)
        one.do("fault add --api consumer-group-heartbeat --error FENCED_MEMBER_EPOCH --times 1")
        assert joined["ErrorCode"] == 0
        errors = [c.ask("ConsumerGroupHeartbeat", 1, MemberEpoch=joined["MemberEpoch"], **fields) for _ in range(2)]
        assert [e["ErrorCode"] for e in errors] == [110, UNKNOWN_MEMBER]


def test_an_injected_fence_aborts_the_transaction(one):
    await_coordinator(one, "x", key_type=1)
    with one.connect("0") as c:

        def initialize():
            response = c.ask("InitProducerId", 2, TransactionalId="x", TransactionTimeoutMs=LONG)
            return response["ErrorCode"] == 0 and response

        new = kzlib.wait_for("a producer id", initialize)
        producer = dict(TransactionalId="x", ProducerId=new["ProducerId"], ProducerEpoch=new["ProducerEpoch"])
        old_names = {"V3AndBelow" + name: value for name, value in producer.items()}
        c.ask("AddPartitionsToTxn", 3, V3AndBelowTopics=[dict(Name="t", Partitions=[0])], **old_names)
        records = kafkawire.batch((None, b"x", 1), producer=new["ProducerId"], epoch=0, sequence=0, attributes=0x10)
        data = [dict(Name="t", PartitionData=[dict(Index=0, Records=records)])]
        c.ask("Produce", 9, TransactionalId="x", Acks=-1, TimeoutMs=LONG, TopicData=data)

        def aborted():
            response = c.ask("Fetch", 11, **fetch_fields({0: 0}, IsolationLevel=1))
            return response["Responses"][0]["Partitions"][0]["AbortedTransactions"]

        one.do("fault add --api end-txn --error PRODUCER_FENCED --times 1")
        assert c.ask("EndTxn", 3, Committed=True, **producer)["ErrorCode"] == PRODUCER_FENCED
        assert kzlib.wait_for("the abort", aborted) == [{"ProducerId": new["ProducerId"], "FirstOffset": 0}]
        assert c.ask("EndTxn", 3, Committed=True, **producer)["ErrorCode"] == PRODUCER_FENCED


def test_a_fence_at_a_leader_reaches_the_coordinator_on_another_broker(three):
    await_coordinator(three, "x", key_type=1)
    coordinator = three.find("leader:__transaction_state-0")["name"]
    with three.connect(coordinator) as c, three.connect(min(set("012") - {coordinator})) as other:

        def epoch():
            return c.ask("DescribeTransactions", 0, TransactionalIds=["x"])["TransactionStates"][0]["ProducerEpoch"]

        fields = dict(TransactionalId="x", TransactionTimeoutMs=LONG)
        kzlib.wait_for("a producer id", lambda: c.ask("InitProducerId", 2, **fields)["ErrorCode"] == 0)
        before = epoch()
        three.do("fault add --api produce --error INVALID_PRODUCER_EPOCH --times 1")
        data = [dict(Name="t", PartitionData=[dict(Index=0, Records=kafkawire.batch((None, b"x", 1)))])]
        other.ask("Produce", 9, TransactionalId="x", Acks=-1, TimeoutMs=LONG, TopicData=data)
        kzlib.wait_for("the next epoch", lambda: epoch() == before + 1)


def test_the_records_are_written_if_the_fault_says_so(one):
    with one.connect("0") as c, one.connect("0") as other:
        one.do("fault add --api produce --partition 1 --error NOT_ENOUGH_REPLICAS_AFTER_APPEND --times 1")
        one.do("fault add --api produce --error DUPLICATE_SEQUENCE_NUMBER --times 1")
        assert produce(c, 0, 1) == {0: (0, 0), 1: (AFTER_APPEND, 0)}
        assert produce(c, 1)[1][0] == DUPLICATE_SEQUENCE

        one.do("fault add --api produce --drop-response --times 1")
        send_record(other, 1)
        one.api.get("/api/dev/wait-fault", id=3)
        assert produce(c, 1) == {1: (0, 3)}
        assert other.socket.recv(1) == b""


def test_fault_wait_waits_until_a_dropped_request_was_executed(three):
    leader = partitions(three, "0")[0][0]
    follower = min(set("012") - {leader, three.find("controller")["name"]})
    three.do(f"pause {follower}")
    three.do("fault add --api produce --drop-response --times 1")
    with three.connect(leader) as c:
        send_record(c, 0)
        await_pending(three, "produce")
        assert "0 of 1 hits" in three.do("fault wait 1 --timeout 10ms", check=1)
        three.do("resume")
        three.do("fault wait 1")
        assert c.socket.recv(1) == b""


@pytest.mark.parametrize("incremental", [False, True])
def test_a_rule_reaches_the_fetch_that_is_already_waiting(one, incremental):
    with one.connect("0") as c, one.connect("0") as producer:
        session = c.ask("Fetch", 11, **fetch_fields({0: 0}, SessionEpoch=0))["SessionId"]
        fields = fetch_fields({}, SessionId=session, SessionEpoch=1) if incremental else fetch_fields({0: 0})
        waiting = c.send("Fetch", 11, MaxWaitMs=LONG, MinBytes=1, **fields)
        await_pending(one, "fetch")
        one.do("fault add --api fetch --topic t --error NOT_LEADER_OR_FOLLOWER --times 1")
        produce(producer, 0)

        response = c.receive(waiting)
        if incremental:
            assert (response["ErrorCode"], response["Responses"]) == (INVALID_FETCH_SESSION_EPOCH, [])
            response = c.ask("Fetch", 11, **fetch_fields({0: 0}, SessionEpoch=0))
        [partition] = response["Responses"][0]["Partitions"]
        assert partition["ErrorCode"] == NOT_LEADER and not partition["Records"]
        assert one.api.get("/api/dev/requests", api="fetch", topic="t")[-1]["fault"] == 1
        assert c.ask("Fetch", 11, **fetch_fields({0: 0}))["Responses"][0]["Partitions"][0]["Records"]


def test_the_request_log_has_the_recent_requests_of_clients(three):
    def logged(**filters):
        return three.api.get("/api/dev/requests", **filters)

    assert logged() == []
    leader = three.find("leader:t-0")["id"]
    other = (leader + 1) % 3
    three.do("fault add --api produce --error NOT_ENOUGH_REPLICAS --times 1")
    with three.connect(str(leader), client="a") as a, three.connect(str(other), client="b") as b:
        for c in a, a, b:
            produce(c, 0)
        send_record(a, 0, acks=0)
        a.ask("DescribeGroups", 0, Groups=["g"])

        rows = logged(api="produce")
        assert rows == json.loads(three.do("requests --api produce -o json")) == logged(topic="t")
        age = datetime.datetime.now(datetime.UTC) - datetime.datetime.fromisoformat(rows[0].pop("time"))
        assert 0 <= age.total_seconds() < kzlib.LIMIT
        assert rows[0] == dict(
            broker=leader, client_id="a", api="produce", version=9, group=None, topics=["t"], response="sent",
            error="NOT_ENOUGH_REPLICAS", fault=1,
        )  # fmt: skip
        outcomes = [(row["response"], row["error"], row["fault"]) for row in rows[1:]]
        assert outcomes == [("sent", None, None), ("sent", "NOT_LEADER_OR_FOLLOWER", None), ("none", None, None)]
        assert logged(broker=other) == logged(client_id="b") == [rows[2]]
        assert [row["api"] for row in logged(group="g")] == ["describe-groups"]
        assert "NOT_ENOUGH_REPLICAS" in three.do("requests")
        assert "not logged" in three.do("requests --api zookeeper.create", check=1)

        for sent in [b.send("ApiVersions", 0) for _ in range(1000)] + [b.send("ApiVersions", 1)]:
            b.receive(sent)
        versions = [row["version"] for row in json.loads(three.do("requests --api api-versions -o json"))]
        assert versions == [0] * 999 + [1]
        assert len(logged(api="produce")) == 4

        b.client = "c" * 30000
        b.ask("Metadata", 4, Topics=[dict(Name=f"{i:0200}") for i in range(500)], AllowAutoTopicCreation=False)
        assert len(json.dumps(logged(api="metadata"))) < 8000


def test_the_request_log_has_no_records_and_no_credentials(kz, tmp_path):
    with FaultyDev(kz, tmp_path, "--secure", "--topic", "t") as secure:
        secure.tool("produce", "t", input="confidential\n", check=0)
        password = secure.api.get("/api/dev/status")["security"]["librdkafka"]["sasl.password"]
        log = secure.do("requests -o json")
        assert {"sasl-authenticate", "produce"} <= {row["api"] for row in json.loads(log)}
        assert "confidential" not in log and password not in log


def test_the_help_of_a_verb_says_how_to_name_a_server(kz):
    for verb in "start stop restart kill pause resume isolate heal evict requests".split():
        text = kzlib.run(kz, "dev", verb, "--help", check=0).stdout
        assert text.startswith(f"Usage: kz dev {verb}") and "\n\n\n" not in text
        assert ("coordinator:GROUP" in text) == (verb not in ("evict", "requests"))


@pytest.mark.parametrize("client", ["http", "command"])
def test_a_wait_ends_when_its_client_has_gone(one, client):
    """Each wait holds a thread and one of a limited number of slots."""
    threads = lambda: len(os.listdir(f"/proc/{one.process.pid}/task"))
    commands = {
        "http": ["curl", "-s", f"http://127.0.0.1:{one.api.port}/api/dev/wait-group?group=none&timeout_ms=600000"],
        "command": [one.kz, "dev", "wait", "group", "none", "--timeout", "10m", "--data-dir", one.data],
    }
    before = threads()
    clients = [subprocess.Popen(commands[client]) for _ in range(20)]
    try:
        # The margins allow for the servers' own threads, some of which come and go.
        kzlib.wait_for("the waits to begin", lambda: threads() >= before + 15)
    finally:
        for process in clients:
            process.kill()
            process.wait()
    kzlib.wait_for("the waits to end", lambda: threads() < before + 10)
