"""No client can hang a broker or exhaust its memory. Other clients are served during an attack, and the log identifies
the attacker."""

import concurrent.futures
import contextlib
import ctypes
import functools
import gzip
import os
import pathlib
import select
import signal
import socket
import struct
import time
import urllib.error
import urllib.request

import pytest

import kzlib
from kzlib.kafka import kafkawire

MIB = 1 << 20
GZIP = 1
NOW = int(time.time() * 1000)
needs_memory_limit = pytest.mark.skipif(
    bool(os.environ.get("KZ_SANITIZER")), reason="sanitizers do not run under ulimit -d"
)


class SmallBroker(contextlib.ExitStack):
    """A broker with 600 MiB of memory, one network thread, a second listener with SASL, and the topic t."""

    def __init__(self, kz, zookeeper, directory, properties=""):
        super().__init__()
        self.port, self.sasl_port, self.metrics_port = (kzlib.free_port() for _ in range(3))
        path = directory / "server.properties"
        path.write_text(f"""broker.id=0
zookeeper.connect={zookeeper}/{directory.name}
log.dirs={directory}/logs
listeners=PLAINTEXT://127.0.0.1:{self.port},SASL_PLAINTEXT://127.0.0.1:{self.sasl_port}
sasl.enabled.mechanisms=SCRAM-SHA-256
listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config=\
org.apache.kafka.common.security.scram.ScramLoginModule required;
kz.metrics.port={self.metrics_port}
num.network.threads=1
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
group.initial.rebalance.delay.ms=0
{properties}""")
        limit = "" if os.environ.get("KZ_SANITIZER") else "ulimit -d 614400; "
        self.process = kzlib.Process(
            ["sh", "-c", f'{limit}exec "$0" kafka-server-start "$1"', kz, path], directory / "broker.log"
        )
        self.callback(self.process.stop)
        self.logged("Ready to serve as the new controller")
        self.client = kafkawire.Connection(self.port)
        self.callback(self.client.close)
        self.create("t")

    def logged(self, text):
        kzlib.wait_for(text, lambda: self.process.assert_alive() or text in self.process.output())

    def create(self, topic, partitions=1, **configs):
        configs = [{"Name": key.replace("_", "."), "Value": str(value)} for key, value in configs.items()]
        kzlib.wait_for(
            topic,
            lambda: (
                self.client.ask(
                    "CreateTopics",
                    3,
                    timeoutMs=60000,
                    Topics=[{"Name": topic, "NumPartitions": partitions, "ReplicationFactor": 1, "Configs": configs}],
                )["Topics"][0]["ErrorCode"]
                == 0
            ),
        )

    def produce(self, records, topic="t", partition=0):
        response = self.client.ask("Produce", 7, **produce_of(records, topic=topic, partition=partition))
        return response["Responses"][0]["PartitionResponses"][0]["ErrorCode"]

    def offset(self, timestamp=-1):
        response = self.client.ask(
            "ListOffsets", 1, ReplicaId=-1, Topics=[{"Name": "t", "Partitions": [{"Timestamp": timestamp}]}]
        )
        return response["Topics"][0]["Partitions"][0]["Offset"]

    def send(self, data, port=None):
        """Sends on a new connection that stays open and is never read."""
        s = self.enter_context(socket.socket())
        s.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        s.settimeout(kzlib.LIMIT)
        s.connect(("127.0.0.1", port or self.port))
        with contextlib.suppress(ConnectionError):
            s.sendall(data)
        return s

    def peak_mib(self):
        return int(pathlib.Path(f"/proc/{self.process.pid}/status").read_text().split("VmHWM:")[1].split()[0]) // 1024


@pytest.fixture
def broker(kz, dev, tmp_path):
    with SmallBroker(kz, dev.zookeeper, tmp_path) as started:
        yield started


def request(name, version, padding=0, **values):
    """Encodes a request with its size prefix. The version must not use tagged fields."""
    header = struct.pack(">hhih", kafkawire.MESSAGES[name + "Request"].key, version, 1, 7) + b"mallory"
    body = header + kafkawire.encode(name + "Request", version, values) + bytes(padding)
    return struct.pack(">i", len(body)) + body


def produce_of(records, copies=1, acks=1, topic="t", partition=0):
    return {
        "Acks": acks,
        "TimeoutMs": 60000,
        "TopicData": [{"Name": topic, "PartitionData": [{"Index": partition, "Records": records}] * copies}],
    }


def fetch_of(offset=0, replica=-1, **more):
    return {
        "ReplicaId": replica,
        "MaxBytes": 50 * MIB,
        **more,
        "Topics": [{"Topic": "t", "Partitions": [{"FetchOffset": offset, "PartitionMaxBytes": 50 * MIB}]}],
    }


def record(value=b"x", **header):
    return kafkawire.batch((None, value, NOW), **header)


@functools.cache
def zeros(mib):
    """A gzip batch with one record of `mib` MiB of zeros."""
    head = b"\0" + kafkawire.varint(0) * 2 + kafkawire.varint(-1) + kafkawire.varint(mib * MIB)
    body = (
        gzip.compress(kafkawire.varint(len(head) + mib * MIB + 1) + head)
        + gzip.compress(bytes(MIB)) * mib
        + gzip.compress(b"\0")
    )
    return record(attributes=GZIP, body=body)


def await_response(s):
    with contextlib.suppress(ConnectionError):
        s.recv(1, socket.MSG_PEEK)


def message_offsets(records):
    out, at = [], 0
    while at < len(records):
        offset, size = struct.unpack_from(">qi", records, at)
        out.append(offset)
        at += 12 + size
    return out


def test_old_sequence_number_many_segments_back_is_rejected(broker):
    broker.create("small", segment_bytes=100)
    for _ in range(70):
        assert broker.produce(record(), "small") == 0
    assert [broker.produce(record(producer=1, epoch=0, sequence=100), "small") for _ in range(2)] == [
        6,
        0,
    ]  # a new leader wants a retry
    broker.client.close()  # the next gaps on this connection would get the same error
    assert broker.produce(record(producer=1, epoch=0, sequence=5), "small") == 45  # OUT_OF_ORDER_SEQUENCE_NUMBER
    assert broker.produce(record(), "small") == 0


def test_searches_for_old_batches_are_limited(broker):
    broker.create("small", segment_bytes=100)
    batches = [record(producer=1, epoch=0, sequence=n) for n in range(70)]
    for batch in batches:
        assert broker.produce(batch, "small") == 0
    results = broker.client.ask("Produce", 7, **produce_of(batches[0], copies=1000, topic="small"))["Responses"][0][
        "PartitionResponses"
    ]
    assert (results[0]["ErrorCode"], results[0]["BaseOffset"]) == (0, 0)
    assert results[-1]["ErrorCode"] == 45
    kzlib.wait_for("the budget to recover", lambda: broker.produce(batches[0], "small") == 0)


@pytest.mark.slow
@needs_memory_limit
def test_down_conversion_for_clients_that_never_read_has_bounded_memory(broker):
    batch = record(bytes(250_000))
    for _ in range(120):
        assert broker.produce(batch) == 0
    for _ in range(25):
        await_response(broker.send(request("Fetch", 3, **fetch_of())))
    read = []
    while len(read) < 120:
        offsets = message_offsets(
            broker.client.ask("Fetch", 3, **fetch_of(len(read)))["Responses"][0]["Partitions"][0]["Records"]
        )
        assert offsets
        read += offsets
    assert read == list(range(120))
    assert broker.peak_mib() < 200


def test_down_conversion_starves_no_partition(broker):
    broker.create("two", 2)
    for partition in (0, 0, 0, 1, 1, 1):
        assert broker.produce(zeros(1), "two", partition) == 0
    topics = [{"Topic": "two", "Partitions": [{"Partition": p, "PartitionMaxBytes": MIB} for p in (0, 1)]}]
    served = set()
    for _ in range(20):
        partitions = broker.client.ask("Fetch", 2, ReplicaId=-1, Topics=topics)["Responses"][0]["Partitions"]
        served |= {p["PartitionIndex"] for p in partitions if p["Records"]}
    assert served == {0, 1}


@needs_memory_limit
@pytest.mark.parametrize("replica, budget", [(-1, "clients"), (1, "inter-broker traffic")])
def test_unread_responses_are_evicted(broker, replica, budget):
    # The response repeats the invalid names: 19 MB.
    metadata = request("Metadata", 1, Topics=[{"Name": f"{i:032000}"} for i in range(600)])
    for _ in range(12):
        s = broker.send(request("Fetch", 4, **fetch_of(replica=replica)))
        s.recv(struct.unpack(">i", s.recv(4, socket.MSG_WAITALL))[0], socket.MSG_WAITALL)
        s.sendall(metadata)
        await_response(s)
    broker.logged(f"(listener PLAINTEXT, principal User:ANONYMOUS, client id mallory): the memory budget for {budget}")
    assert broker.produce(record()) == 0


@needs_memory_limit
def test_padded_long_polls_hold_no_memory(broker):
    polls = [
        broker.send(request("Fetch", 4, padding=45 * MIB, **fetch_of(MaxWaitMs=2**31 - 1, MinBytes=1)))
        for _ in range(6)
    ]
    assert broker.produce(record()) == 0
    for s in polls:
        assert s.recv(4)
    assert broker.peak_mib() < 200


@needs_memory_limit
def test_long_polls_do_not_pin_the_budget_for_requests(broker):
    for partitions in [1200] + [67] * 9 + [5] * 12 + [2] * 4:
        forgotten = [{"Topic": "x" * 30000, "Partitions": [0] * partitions}]
        broker.send(request("Fetch", 7, **fetch_of(MaxWaitMs=2**31 - 1, MinBytes=1, ForgottenTopicsData=forgotten)))
        broker.offset()  # ensures that the only network thread has read the long poll
    assert broker.client.ask(
        "Metadata", 4, Topics=[{"Name": f"topic-{i}"} for i in range(3000)], AllowAutoTopicCreation=False
    )


@needs_memory_limit
def test_a_request_is_limited_by_the_memory_of_the_broker(broker):
    assert (
        broker.client.ask("DescribeLogDirs", 1, Topics=[{"Topic": "t" * 30000, "Partitions": list(range(2000))}])
        is None
    )
    broker.logged("would use too much memory: send fewer entries per request")


@needs_memory_limit
def test_group_members_have_a_budget(broker):
    def join(group, size):
        return broker.client.ask(
            "JoinGroup",
            1,
            GroupId=group,
            SessionTimeoutMs=600_000,
            RebalanceTimeoutMs=600_000,
            ProtocolType="p",
            Protocols=[{"Name": "n", "Metadata": bytes(size)}],
        )

    broker.client.ask("FindCoordinator", 0, Key="g")
    kzlib.wait_for("the coordinator", lambda: join("first", 1)["ErrorCode"] == 0)
    joined = [join(f"g{i}", 10 * MIB) for i in range(4)]
    assert [j["ErrorCode"] for j in joined] == [0, 0, 0, 15]  # COORDINATOR_NOT_AVAILABLE
    broker.logged("Rejecting requests from /127.0.0.1 that need more memory for group members")
    for _ in range(3):  # MEMBER_ID_REQUIRED: the metadata is not kept, so it is not charged
        assert (
            broker.client.ask(
                "JoinGroup",
                4,
                GroupId="pending",
                SessionTimeoutMs=600_000,
                RebalanceTimeoutMs=600_000,
                ProtocolType="p",
                Protocols=[{"Name": "n", "Metadata": bytes(10 * MIB)}],
            )["ErrorCode"]
            == 79
        )
    assert join("small", 100)["ErrorCode"] == 0
    assert broker.client.ask("LeaveGroup", 0, GroupId="g0", MemberId=joined[0]["MemberId"])["ErrorCode"] == 0
    assert join("g3", 10 * MIB)["ErrorCode"] == 0
    assert (
        broker.client.ask(
            "SyncGroup",
            0,
            GroupId="g1",
            GenerationId=1,
            MemberId=joined[1]["MemberId"],
            Assignments=[{"MemberId": joined[1]["MemberId"], "Assignment": bytes(10 * MIB)}],
        )["ErrorCode"]
        == 15
    )


def commit_offset(client, name):
    topics = [{"Name": "t", "Partitions": [{"PartitionIndex": 0, "CommittedOffset": 1}]}]
    return client.ask("OffsetCommit", 5, GroupId=name, Topics=topics)["Topics"][0]["Partitions"][0]["ErrorCode"]


def init_producer(client, name):
    return client.ask("InitProducerId", 0, TransactionalId=name, TransactionTimeoutMs=60_000)["ErrorCode"]


@pytest.mark.slow
@needs_memory_limit
@pytest.mark.parametrize(
    "create, key_type, use",
    [(commit_offset, 0, "groups and committed offsets"), (init_producer, 1, "transactional ids")],
)
def test_a_client_that_exhausts_a_budget_does_not_shut_out_others(broker, create, key_type, use):
    broker.client.ask("FindCoordinator", 1, Key="first", KeyType=key_type)
    kzlib.wait_for("the coordinator", lambda: create(broker.client, "first") == 0)
    assert (
        next(filter(None, (create(broker.client, f"{n:08}" * 4000) for n in range(1000)))) == 15
    )  # COORDINATOR_NOT_AVAILABLE
    broker.logged(f"Rejecting requests from /127.0.0.1 that need more memory for {use}")
    assert create(broker.client, f"{0:08}" * 4000) == 0
    with contextlib.closing(kafkawire.Connection(broker.port)) as other:
        other.socket = socket.create_connection(other.address, kzlib.LIMIT, ("127.0.0.2", 0))
        assert [create(other, f"other{n:03}" * 4000) for n in range(10)] == [0] * 10


@needs_memory_limit
@pytest.mark.parametrize("attack", ["announce", "nonce", "versions"])
def test_unauthenticated_connections_have_their_own_budget(broker, attack):
    broker.client.ask(
        "AlterUserScramCredentials",
        0,
        Upsertions=[
            {"Name": "admin", "Mechanism": 1, "Iterations": 4096, "Salt": b"salt", "SaltedPassword": b"x" * 32}
        ],
    )
    kzlib.wait_for("the user", lambda: broker.client.ask("DescribeUserScramCredentials", 0, Users=None)["Results"])
    handshake = request("SaslHandshake", 1, Mechanism="SCRAM-SHA-256")
    data = {
        "announce": struct.pack(">i", 500_000) + b"\0",
        "nonce": handshake + request("SaslAuthenticate", 1, AuthBytes=b"n,,n=admin,r=" + b"a" * 100_000),
        "versions": request("ApiVersions", 0) * 100,
    }[attack]
    for _ in range(200):
        broker.send(data, broker.sasl_port)
    broker.logged(
        "too many ApiVersions requests" if attack == "versions" else "the memory budget for unauthenticated connections"
    )
    assert broker.produce(record(bytes(300_000))) == 0
    with contextlib.closing(kafkawire.Connection(broker.sasl_port)) as login:
        assert login.ask("SaslHandshake", 1, Mechanism="SCRAM-SHA-256")["ErrorCode"] == 0


def test_others_are_served_during_large_decompression(broker):
    attacker = broker.send(request("Produce", 7, **produce_of(zeros(100), copies=100)))
    kzlib.wait_for("the first batch", lambda: broker.offset() > 0)
    assert broker.produce(record()) == 0
    assert not select.select([attacker], [], [], 0)[0]


@pytest.mark.slow
@needs_memory_limit
def test_replication_continues_during_attacks(kz, dev, broker, tmp_path):
    properties = tmp_path / "follower.properties"
    properties.write_text(
        f"broker.id=1\nzookeeper.connect={dev.zookeeper}/{tmp_path.name}\nlog.dirs={tmp_path}/follower\n"
        f"listeners=PLAINTEXT://127.0.0.1:{kzlib.free_port()}\n"
    )
    follower = kzlib.Process([kz, "kafka-server-start", properties], tmp_path / "follower.log")
    broker.callback(follower.kill)
    kzlib.wait_for("the follower", lambda: len(broker.client.ask("Metadata", 1, Topics=[])["Brokers"]) == 2)
    kzlib.run(
        kz, "topics", "--bootstrap-server", f"127.0.0.1:{broker.port}", "--create", "--topic", "replicated",
        "--replica-assignment", "0:1", "--config", "min.insync.replicas=2", check=0,
    )  # fmt: skip
    for _ in range(40):
        assert broker.produce(record(bytes(250_000))) == 0
    attacks = [
        (25, request("Fetch", 3, **fetch_of()), None),
        (12, request("Metadata", 1, Topics=[{"Name": f"{i:032000}"} for i in range(600)]), None),
        (4, request("Fetch", 4, padding=45 * MIB, **fetch_of(40, MaxWaitMs=2**31 - 1, MinBytes=2**30)), None),
        (200, struct.pack(">i", 500_000) + b"\0", broker.sasl_port),
        (2, request("Produce", 7, **produce_of(zeros(100), copies=100)), None),
    ]
    for connections, data, port in attacks:
        for _ in range(connections):
            broker.send(data, port)
        response = broker.client.ask("Produce", 7, **produce_of(record(bytes(300_000)), acks=-1, topic="replicated"))
        assert response["Responses"][0]["PartitionResponses"][0]["ErrorCode"] == 0
    assert "Cannot fetch from broker 0" not in follower.output()


@pytest.mark.slow
@needs_memory_limit
def test_the_configurations_in_a_create_topics_response_are_bounded(broker):
    policy_violation = 44
    topics = [dict(Name=str(i), NumPartitions=1, ReplicationFactor=1) for i in range(15_000)]
    results = broker.client.ask("CreateTopics", 5, validateOnly=True, Topics=topics)["Topics"]
    assert [result["ErrorCode"] for result in results] == [0] * len(topics)
    assert len(results[1000]["Configs"]) > 20
    assert not results[-1]["Configs"] and results[-1]["TopicConfigErrorCode"] == policy_violation


@needs_memory_limit
def test_requests_wait_for_worker_memory(broker):
    """Together, the requests exceed the memory budget for requests in flight after their first batches are appended."""
    broker.create("recompressed", compression_type="lz4")
    data = request("Produce", 7, **produce_of(record(os.urandom(900_000)), copies=12, topic="recompressed"))
    with concurrent.futures.ThreadPoolExecutor(10) as pool:
        assert all(pool.map(lambda _: broker.send(data).recv(4), range(10)))


@needs_memory_limit
def test_a_request_waits_for_the_memory_of_its_decoded_form(broker):
    def join(member="", protocols=1):
        names = [{"Name": f"n{i}", "Metadata": b""} for i in range(protocols)]
        return dict(
            GroupId="g",
            MemberId=member,
            SessionTimeoutMs=600_000,
            RebalanceTimeoutMs=600_000,
            ProtocolType="p",
            Protocols=names,
        )

    broker.client.ask("FindCoordinator", 0, Key="g")
    first = kzlib.wait_for("the coordinator", lambda: broker.client.ask("JoinGroup", 1, **join())["MemberId"])

    # The second member's request holds about 15 MiB until the first member has joined again.
    broker.send(request("JoinGroup", 1, **join(protocols=120_000)))
    rebalance_in_progress = 27
    heartbeat = dict(GroupId="g", GenerationId=1, MemberId=first)
    kzlib.wait_for(
        "the rebalance", lambda: broker.client.ask("Heartbeat", 0, **heartbeat)["ErrorCode"] == rebalance_in_progress
    )

    large = broker.send(request("DescribeLogDirs", 1, Topics=[{"Topic": "t" * 30000, "Partitions": list(range(1000))}]))
    no_acks = broker.send(request("Produce", 7, **produce_of(record(), copies=1000, acks=0, topic="t" * 30000)))
    broker.logged("until memory for requests is free: its DescribeLogDirs request needs")
    broker.logged("until memory for requests is free: its Produce request needs")

    no_acks.close()
    broker.logged("Dropped batches of a Produce request with acks=0")

    assert broker.client.ask("JoinGroup", 1, **join(first))["ErrorCode"] == 0
    assert large.recv(4)


@pytest.mark.slow
@needs_memory_limit
def test_jobs_of_closed_connections_are_bounded(broker):
    data = request("Produce", 7, **produce_of(zeros(60), acks=0))
    for _ in range(1500):
        broker.send(data).close()
    broker.logged("Dropped batches of a Produce request with acks=0 from /127.0.0.1:")


@pytest.mark.slow
def test_decompression_per_request_is_bounded(broker):
    codes = broker.client.ask("Produce", 7, **produce_of(zeros(100), copies=25))["Responses"][0]["PartitionResponses"]
    assert [p["ErrorCode"] for p in codes] == [0] * 22 + [10] * 3  # MESSAGE_TOO_LARGE
    broker.logged("Rejected 3 batches from /127.0.0.1:")


@pytest.mark.parametrize("acks", [0, 1, -1])
def test_offloaded_batches_keep_their_order(broker, acks):
    later = kafkawire.batch((None, b"later", NOW + 1))
    s = broker.send(
        request("Produce", 7, **produce_of(zeros(20), 2, acks)) + request("Produce", 7, **produce_of(later, 1, acks))
    )
    if acks == 0:
        s.close()
    kzlib.wait_for("all batches", lambda: broker.offset() == 3)
    assert broker.offset(NOW + 1) == 2


@pytest.mark.slow
@needs_memory_limit
def test_a_huge_batch_is_never_held_in_memory(broker):
    assert broker.produce(zeros(250)) == 0
    assert broker.offset(NOW) == 0
    assert (
        broker.client.ask("Fetch", 3, **fetch_of())["Responses"][0]["Partitions"][0]["ErrorCode"] == 10
    )  # MESSAGE_TOO_LARGE
    broker.logged("is too large to down-convert for /127.0.0.1:")
    broker.create("recompressed", compression_type="lz4")
    assert broker.produce(zeros(250), "recompressed") == 10
    assert broker.produce(zeros(10), "recompressed") == 0
    assert broker.peak_mib() < 200


@pytest.mark.slow
def test_live_and_ready_report_a_stuck_thread(broker):
    def page(name):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            return 200, opener.open(f"http://127.0.0.1:{broker.metrics_port}/{name}").read().decode()
        except urllib.error.HTTPError as error:
            return error.code, error.read().decode()

    thread = next(thread for thread, name in broker.process.threads().items() if name == "network-0")
    seize, interrupt, detach, all_children = 0x4206, 0x4207, 17, 0x40000000
    ptrace = ctypes.CDLL(None).ptrace
    if ptrace(seize, thread, None, None) != 0:
        pytest.skip("ptrace is not permitted")
    ptrace(interrupt, thread, None, None)
    os.waitpid(thread, all_children)
    try:
        broker.logged("The broker is not live: thread network-0 has been stuck")
        for name in ("live", "ready"):
            status, text = page(name)
            assert status == 503 and "thread network-0 has been stuck" in text
    finally:
        ptrace(detach, thread, None, None)
    kzlib.wait_for("/live", lambda: page("live")[0] == 200)


def test_shutdown_has_a_deadline(kz, own_dev, tmp_path):
    with SmallBroker(kz, own_dev.zookeeper, tmp_path, "kz.shutdown.timeout.ms=200") as broker:
        own_dev.process.kill(signal.SIGSTOP)  # the shutdown waits for ZooKeeper
        try:
            broker.process.kill(signal.SIGTERM)
            assert broker.process.wait_for_exit() == 1
        finally:
            own_dev.process.kill(signal.SIGCONT)
        assert "Shutdown did not finish within 200 ms" in broker.process.output()
