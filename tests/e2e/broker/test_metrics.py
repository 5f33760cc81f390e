"""The broker's /metrics, /live, /ready and /caught-up endpoints. The tests scrape them as Prometheus would and compare
the values with what clients did."""

import contextlib
import http.client
import os
import pathlib
import re
import resource
import signal
import socket
import time

import confluent_kafka
import pytest
from prometheus_client.parser import text_string_to_metric_families

import kzlib
from kzlib.kafka import kafkawire, reassignments
from kzlib.kafka.cluster import Cluster
from kzlib.zookeeper import zklib


def get(port, path="/metrics", method="GET", host="127.0.0.1"):
    c = http.client.HTTPConnection(host, port, timeout=kzlib.LIMIT)
    c.request(method, path)
    r = c.getresponse()
    body = r.read().decode()
    c.close()
    return r.status, body


class Metrics:
    """Samples by name and labels. Also checks format errors that the lenient Prometheus parser accepts."""

    def __init__(self, text):
        self.samples, heads = {}, re.findall(r"^# TYPE (\S+)", text, re.M)
        assert len(heads) == len(set(heads)), "duplicate metric family"
        assert text.endswith("\n")
        for family in text_string_to_metric_families(text):
            assert family.type != "unknown", family.name
            for s in family.samples:
                key = s.name, tuple(sorted(s.labels.items()))
                assert key not in self.samples, key
                self.samples[key] = s.value

    def __call__(self, name, **labels):
        return self.samples.get((name, tuple(sorted((k, str(v)) for k, v in labels.items()))))

    def sum(self, name, **labels):
        wanted = {(k, str(v)) for k, v in labels.items()}
        return sum(v for (n, have), v in self.samples.items() if n == name and wanted <= set(have))


def scrape(port):
    status, text = get(port)
    assert status == 200
    return Metrics(text)


def produce(bootstrap, topic, values, partition=0):
    p = confluent_kafka.Producer({"bootstrap.servers": bootstrap, "linger.ms": 5})
    failed = []
    for v in values:
        p.produce(topic, v, partition=partition, on_delivery=lambda e, m: e and failed.append(e))
    p.flush(kzlib.LIMIT)
    assert not failed


def consume(bootstrap, topic, group, count):
    """Reads and commits exactly `count` records."""
    c = confluent_kafka.Consumer(
        {
            "bootstrap.servers": bootstrap,
            "group.id": group,
            "auto.offset.reset": "earliest",
            "enable.auto.commit": False,
        }
    )
    c.subscribe([topic])
    got, deadline = 0, time.monotonic() + kzlib.LIMIT
    while got < count:
        assert time.monotonic() < deadline
        m = c.poll(1)
        if m and not m.error():
            c.commit(m, asynchronous=False)
            got += 1
    return c


@pytest.fixture(scope="module")
def monitored(kz, tmp_path_factory):
    server = kzlib.Dev(kz, tmp_path_factory.mktemp("metrics"), options=["--metrics-port", "0"])
    server.start()
    found = re.search(
        r"metrics on http://127.0.0.1:(\d+)/metrics, ZooKeeper on http://127.0.0.1:(\d+)/metrics\n", server.log()
    )
    server.metrics, server.zookeeper_metrics = map(int, found.groups())
    yield server
    server.stop()


def test_extreme_committed_offsets_do_not_overflow(monitored, topic):
    monitored.create_topic(topic, 4)
    produce(monitored.bootstrap, topic, [b"x"], 0)
    consume(monitored.bootstrap, topic, topic, 1).close()
    offsets = [{"PartitionIndex": p, "CommittedOffset": o} for p, o in enumerate([2**63 - 1, 2**63 - 1, -1, -(2**63)])]
    with contextlib.closing(kafkawire.Connection(monitored.port)) as client:
        client.ask("OffsetCommit", 2, GroupId=topic, Topics=[{"Name": topic, "Partitions": offsets}])
    metrics = scrape(monitored.metrics)
    assert metrics("kafka_consumergroup_current_offset_sum", consumergroup=topic, topic=topic) == pytest.approx(2**63)
    assert metrics("kafka_consumergroup_lag_sum", consumergroup=topic, topic=topic) == 0
    shift = ("--reset-offsets", "--group", topic, "--topic", f"{topic}:0", "--shift-by", 5, "--dry-run")
    assert monitored.tool("consumer-groups", *shift, check=0).stdout.split()[-1] == "1"  # the end, not the start


def test_topic_and_group_metrics_match_client_activity(monitored, topic):
    monitored.create_topic(topic, 2)
    before = scrape(monitored.metrics)
    produce(monitored.bootstrap, topic, [b"x" * 100] * 60, 0)
    produce(monitored.bootstrap, topic, [b"y" * 10] * 5, 1)
    reader = consume(monitored.bootstrap, topic, f"g-{topic}", 65)
    after = scrape(monitored.metrics)
    name = "kafka_server_brokertopicmetrics_"
    assert after(name + "messagesin_total", topic=topic) == 65
    written = after(name + "bytesin_total", topic=topic)
    assert 6050 < written < 12000
    assert after.sum("kafka_log_log_size", topic=topic) == written
    assert after(name + "bytesout_total", topic=topic) >= written  # a canceled fetch is repeated
    # The all-topics total includes __consumer_offsets.
    assert after(name + "messagesin_total") - before(name + "messagesin_total") >= 65
    assert after(name + "totalproducerequests_total", topic=topic) >= 2
    assert after(name + "failedproducerequests_total") == 0
    assert after("kafka_topic_partition_current_offset", topic=topic, partition=0) == 60
    assert after("kafka_topic_partition_current_offset", topic=topic, partition=1) == 5
    assert after("kafka_topic_partition_oldest_offset", topic=topic, partition=0) == 0
    assert after("kafka_log_log_logendoffset", topic=topic, partition=0) == 60
    assert after("kafka_topic_partitions", topic=topic) == 2
    assert after("kafka_consumergroup_members", consumergroup=f"g-{topic}") == 1
    assert after("kafka_consumergroup_current_offset_sum", consumergroup=f"g-{topic}", topic=topic) == 65
    assert after("kafka_consumergroup_lag_sum", consumergroup=f"g-{topic}", topic=topic) == 0
    reader.close()

    produce(monitored.bootstrap, topic, [b"z"] * 7, 1)
    later = scrape(monitored.metrics)
    assert later("kafka_consumergroup_lag", consumergroup=f"g-{topic}", topic=topic, partition=1) == 7
    assert later("kafka_consumergroup_lag", consumergroup=f"g-{topic}", topic=topic, partition=0) == 0
    assert later("kafka_consumergroup_members", consumergroup=f"g-{topic}") == 0

    # An oversized record is a client error. It counts as rejected bytes, not as a failed request.
    p = confluent_kafka.Producer({"bootstrap.servers": monitored.bootstrap, "message.max.bytes": 3000000})
    errors = []
    p.produce(topic, b"l" * 2000000, on_delivery=lambda e, m: errors.append(e))
    p.flush(kzlib.LIMIT)
    assert errors[0].code() == confluent_kafka.KafkaError.MSG_SIZE_TOO_LARGE
    rejected = scrape(monitored.metrics)
    assert rejected(name + "bytesrejected_total", topic=topic) > 2000000
    assert rejected(name + "failedproducerequests_total") == 0
    assert rejected(name + "messagesin_total", topic=topic) == 72


def test_request_counts_and_times(monitored, topic):
    monitored.create_topic(topic)
    count = ("kafka_network_requestmetrics_requests_total", "kafka_network_requestmetrics_totaltimems_count")
    before = scrape(monitored.metrics)
    consume_nothing = confluent_kafka.Consumer(
        {"bootstrap.servers": monitored.bootstrap, "group.id": "never", "fetch.wait.max.ms": 300}
    )
    consume_nothing.assign([confluent_kafka.TopicPartition(topic, 0, 0)])
    fetches = before.sum(count[1], request="FetchConsumer")
    kzlib.wait_for(
        "a fetch",
        lambda: (
            not consume_nothing.poll(0.5) and scrape(monitored.metrics).sum(count[1], request="FetchConsumer") > fetches
        ),
    )
    consume_nothing.close()
    after = scrape(monitored.metrics)
    for name in count:
        assert after.sum(name, request="FetchConsumer") > before.sum(name, request="FetchConsumer")
    assert after.sum(count[0], request="Fetch") == after.sum(count[0], request="FetchConsumer")
    times = {
        kind: after(f"kafka_network_requestmetrics_{kind}timems", request="FetchConsumer", quantile=quantile)
        for kind, quantile in (("total", "0.999"), ("local", "0.50"), ("remote", "0.999"))
    }
    assert 250 < times["total"] < 100_000  # the fetch waited for records
    assert 250 < times["remote"] < 100_000
    assert times["local"] < 250


def test_request_errors_are_counted_by_request_and_error(monitored, topic):
    monitored.create_topic(topic)
    produce(monitored.bootstrap, topic, [b"v"])  # waits for the leader
    before = scrape(monitored.metrics)
    data = [
        dict(Name=topic, PartitionData=[dict(Index=i, Records=kafkawire.batch((None, b"v", -1))) for i in range(3)])
    ]
    fetch = [dict(Topic=topic, Partitions=[dict(Partition=0, FetchOffset=100, PartitionMaxBytes=1000)])]
    with contextlib.closing(kafkawire.Connection(monitored.port)) as c:
        c.ask("Produce", 9, Acks=-1, TimeoutMs=60000, TopicData=data)
        assert c.ask("Produce", 9, Acks=0, TimeoutMs=60000, TopicData=data) is None  # the broker closes the connection
        c.ask("Fetch", 11, ReplicaId=-1, Topics=fetch)
        # Version 8 has an error code per group. The top-level field of the older versions must not count as a success.
        c.ask("OffsetFetch", 8, Groups=[])
        # The broker responds to an unsupported version of ApiVersions with version 0.
        name, _, correlation = c.send("ApiVersions", 99)
        assert c.receive((name, 0, correlation))["ErrorCode"] == 35
    after = scrape(monitored.metrics)

    def added(**labels):
        return after.sum("kafka_network_requestmetrics_errors_total", **labels) - before.sum(
            "kafka_network_requestmetrics_errors_total", **labels
        )

    assert added(request="Produce", error="UNKNOWN_TOPIC_OR_PARTITION") == 4
    assert added(request="Produce", error="NONE") == 2
    assert added(request="Fetch", error="OFFSET_OUT_OF_RANGE") == 1
    assert added(request="OffsetFetch") == 0
    assert added(request="ApiVersions", error="UNSUPPORTED_VERSION") == 1


def test_broker_and_process_metrics(monitored):
    p = scrape(monitored.metrics)
    assert p("kafka_server_kafkaserver_brokerstate") == 3
    assert p("kafka_controller_kafkacontroller_activecontrollercount") == 1
    assert p("kafka_controller_kafkacontroller_offlinepartitionscount") == 0
    assert p("kafka_brokers") == 1
    assert p("kafka_broker_info", id=0, address=monitored.bootstrap) == 1
    assert p("kafka_server_replicamanager_underreplicatedpartitions") == 0
    assert p("kafka_server_replicamanager_partitioncount") == p("kafka_server_replicamanager_leadercount")
    assert p("kafka_log_logmanager_logdirectoryoffline", logDirectory=monitored.data / "kafka") == 0
    assert 0 <= p("kafka_network_socketserver_networkprocessoravgidle_percent") <= 1
    with socket.create_connection(("127.0.0.1", monitored.port)):
        kzlib.wait_for(
            "the connection to be counted",
            lambda: (
                scrape(monitored.metrics)("kafka_server_socket_server_metrics_connection_count", listener="PLAINTEXT")
                >= 1
            ),
        )
    fds = len(list(pathlib.Path(f"/proc/{monitored.process.pid}/fd").iterdir()))
    assert abs(p("process_open_fds") - fds) < 20
    rss = int(pathlib.Path(f"/proc/{monitored.process.pid}/statm").read_text().split()[1]) * resource.getpagesize()
    assert 0.5 < p("process_resident_memory_bytes") / rss < 2
    assert p("process_cpu_seconds_total") > 0
    zookeeper = scrape(monitored.zookeeper_metrics)
    assert zookeeper("znode_count") > 5
    assert zookeeper("process_open_fds") > 5


def test_paths_and_methods(monitored):
    assert get(monitored.metrics, "/live") == (200, "live\n")
    assert get(monitored.metrics, "/ready") == (200, "ready\n")
    assert get(monitored.metrics, "/metrics?x=1")[0] == 200
    for path in ("/", "/metric", "/metrics/", "/ready/x", "/%00"):
        status, text = get(monitored.metrics, path)
        assert (status, text) == (404, "Not found. The endpoints are /metrics, /live, /ready and /caught-up.\n"), path
    for method in ("POST", "PUT", "DELETE", "PATCH"):
        assert get(monitored.metrics, "/metrics", method)[0] == 405, method
    assert get(monitored.metrics, "/metrics", "HEAD") == (200, "")
    with socket.create_connection(("127.0.0.1", monitored.metrics)) as s:
        s.sendall(b"\x00\x00\x00\x05hello, is this Kafka?\r\n\r\n")
        assert s.recv(100).startswith(b"HTTP/1.1 400 ")
    assert get(monitored.metrics, "/ready")[0] == 200


def listening(pid):
    """Addresses of the TCP ports that a process listens on, as (local address in hex, port)."""
    own, out = set(), set()
    for fd in pathlib.Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):  # closed meanwhile
            own.add(os.readlink(fd))
    for table in ("tcp", "tcp6"):
        for line in pathlib.Path(f"/proc/{pid}/net/{table}").read_text().splitlines()[1:]:
            fields = line.split()
            if fields[3] == "0A" and f"socket:[{fields[9]}]" in own:
                address, port = fields[1].split(":")
                out.add((address, int(port, 16)))
    return out


def test_metrics_endpoint_is_off_by_default_and_binds_to_loopback(kz, dev, tmp_path):
    """Starts a second broker on the ZooKeeper of `dev`, under its own chroot."""
    port, metrics = kzlib.free_port(), kzlib.free_port()
    properties = tmp_path / "server.properties"
    properties.write_text(
        f"broker.id=5\nlisteners=PLAINTEXT://127.0.0.1:{port}\nlog.dirs={tmp_path}/data\n"
        f"zookeeper.connect={dev.zookeeper}/metrics-test\noffsets.topic.replication.factor=1\n"
    )
    for override in ((), ("--override", f"kz.metrics.port={metrics}")):
        broker = kzlib.Process(
            [kz, "kafka-server-start", properties, *override], tmp_path / f"broker-{len(override)}.log"
        )
        kzlib.wait_for("the broker", lambda: "started (kafka.server.KafkaServer)" in broker.output())
        expected = {("0100007F", port)} | ({("0100007F", metrics)} if override else set())
        assert listening(broker.pid) == expected
        if override:
            kzlib.wait_for("the broker to be ready", lambda: get(metrics, "/ready") == (200, "ready\n"))
            taken = kzlib.run(
                kz, "kafka-server-start", properties, "--override", f"log.dirs={tmp_path}/other", *override
            )
            assert taken.returncode == 1
            assert f"kz.metrics.port={metrics}: cannot listen on 127.0.0.1:{metrics}: " in taken.stderr
        broker.stop()
    wrong = kzlib.run(kz, "kafka-server-start", properties, "--override", "kz.metrics.port=70000")
    assert wrong.returncode == 1 and "kz.metrics.port=70000" in wrong.stderr
    explained = kzlib.run(kz, "config", "explain", "kz.metrics.port", check=0).stdout
    assert "/metrics" in explained and "server.properties" in explained


def test_not_ready_while_it_waits_for_zookeeper(kz, tmp_path):
    metrics = kzlib.free_port()
    properties = tmp_path / "server.properties"
    properties.write_text(
        f"broker.id=1\nlisteners=PLAINTEXT://127.0.0.1:0\nlog.dirs={tmp_path}/data\nkz.metrics.port={metrics}\n"
        f"zookeeper.connect=127.0.0.1:{kzlib.free_port()}\n"
    )
    broker = kzlib.Process([kz, "kafka-server-start", properties], tmp_path / "broker.log")
    try:
        kzlib.wait_for("the metrics endpoint", lambda: get(metrics, "/live")[0] == 200)
        kzlib.wait_for("the reason", lambda: "ZooKeeper at 127.0.0.1" in get(metrics, "/ready")[1])
        assert get(metrics, "/ready")[0] == 503
        assert scrape(metrics)("kafka_server_kafkaserver_brokerstate") == 1
    finally:
        broker.stop()


@pytest.fixture
def logged_in(kz, jaas, tmp_path):
    """A ZooKeeper server, and a broker that logs in to it. `broker.events(name)` scrapes a counter of its session."""
    provider = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n"
    zookeeper = zklib.ZkServer(kz, tmp_path / "zk", provider, env={"SERVER_JVMFLAGS": jaas["server"]}).start()
    port, metrics = kzlib.free_port(), kzlib.free_port()
    properties = tmp_path / "server.properties"
    properties.write_text(
        f"broker.id=1\nlisteners=PLAINTEXT://127.0.0.1:{port}\nlog.dirs={tmp_path}/data\nkz.metrics.port={metrics}\n"
        f"zookeeper.connect={zookeeper.address}\nzookeeper.session.timeout.ms=3000\n"
        "zookeeper.connection.timeout.ms=60000\n"
    )
    broker = kzlib.Process(
        [kz, "kafka-server-start", properties], tmp_path / "broker.log", env={"KAFKA_OPTS": jaas["client"]}
    )
    broker.bootstrap = f"127.0.0.1:{port}"
    broker.events = lambda name: scrape(metrics)(f"kafka_server_sessionexpirelistener_zookeeper{name}_total")
    try:
        kzlib.wait_for(
            "the broker", lambda: broker.assert_alive() or "started (kafka.server.KafkaServer)" in broker.output()
        )
        yield zookeeper, broker
    finally:
        broker.stop()
        zookeeper.stop()


@pytest.mark.slow
def test_zookeeper_session_events(kz, logged_in):
    zookeeper, broker = logged_in
    before = {name: broker.events(name) for name in ("syncconnects", "disconnects", "expires")}
    assert before["syncconnects"] >= 1
    kzlib.freeze(broker.pid)
    try:
        kzlib.wait_for(
            "the session to expire",
            lambda: kzlib.run(kz, "zk-cli", "-server", zookeeper.address, "ls", "/brokers/ids").stdout.endswith("[]\n"),
        )
    finally:
        os.kill(broker.pid, signal.SIGCONT)
    for name, count in before.items():
        kzlib.wait_for(f"more {name}", lambda: broker.events(name) > count)
    assert broker.events("authfailures") == 0


@pytest.mark.slow
def test_rejected_zookeeper_logins_are_counted_and_retried(kz, logged_in, tmp_path):
    zookeeper, broker = logged_in
    (tmp_path / "other.conf").write_text(
        'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_bob="other"; };'
    )
    correct, zookeeper.env = (
        zookeeper.env,
        {"SERVER_JVMFLAGS": f"-Djava.security.auth.login.config={tmp_path}/other.conf"},
    )
    zookeeper.restart()
    kzlib.wait_for("a second rejected login", lambda: broker.events("authfailures") >= 2)
    zookeeper.env = correct
    zookeeper.restart()
    kzlib.wait_for(
        "the broker to create a topic",
        lambda: (
            kzlib.run(
                kz, "topics", "--bootstrap-server", broker.bootstrap, "--create", "--if-not-exists", "--topic", "t"
            ).returncode
            == 0
        ),
    )


def test_metrics_add_up_across_brokers(kz, tmp_path):
    """The sums over all brokers describe the cluster, and they reflect a broker failure."""
    ports = {}

    def extra(broker):
        ports[broker.id] = kzlib.free_port()
        return f"kz.metrics.port={ports[broker.id]}\n"

    cluster = Cluster(kz, tmp_path, extra_of=extra)
    try:
        cluster.create_topic("spread", 6, 1)
        cluster.create_topic("safe", 3, 3)
        for partition in range(6):
            produce(cluster.bootstrap, "spread", [b"v"] * (partition + 1), partition)
        produce(cluster.bootstrap, "safe", [b"v"] * 4)
        consume(cluster.bootstrap, "spread", "all", 21).close()
        produce(cluster.bootstrap, "spread", [b"v"] * 2, 5)
        produce(cluster.bootstrap, "spread", [b"v"] * 3, 4)

        def total(name, **labels):
            return sum(
                scrape(port).sum(name, **labels) for i, port in ports.items() if cluster.brokers[i].process.alive()
            )

        def wait_for_total(wanted, name, **labels):
            """Metadata and records reach the brokers at different times, so this polls."""
            kzlib.wait_for(f"{name} {labels} to be {wanted}", lambda: total(name, **labels) == wanted)

        wait_for_total(3, "kafka_brokers")
        wait_for_total(1, "kafka_controller_kafkacontroller_activecontrollercount")
        wait_for_total(6, "kafka_topic_partitions", topic="spread")
        wait_for_total(26, "kafka_topic_partition_current_offset", topic="spread")
        wait_for_total(9, "kafka_topic_partition_replicas", topic="safe")
        # The coordinator leads only some of these partitions. It queries the other leaders for their end offsets.
        wait_for_total(21, "kafka_consumergroup_current_offset", consumergroup="all")
        wait_for_total(5, "kafka_consumergroup_lag", consumergroup="all", topic="spread")
        wait_for_total(3, "kafka_consumergroup_lag", consumergroup="all", topic="spread", partition=4)
        # Each broker follows the two partitions of "safe" that it does not lead.
        for own, port in ports.items():
            fetchers = re.findall(
                r'consumerlag{clientId="ReplicaFetcherThread-0-(.)",topic="(?:safe|spread)"', get(port, "/metrics")[1]
            )
            assert sorted(map(int, fetchers)) == sorted(set(ports) - {own})
        replicated = "kafka_server_brokertopicmetrics_replicationbytes"
        assert 0 < total(replicated + "in_total") <= total(replicated + "out_total")
        for port in ports.values():
            kzlib.wait_for("every broker to be ready", lambda: get(port, "/ready") == (200, "ready\n"))

        shrinks = total("kafka_server_replicamanager_isrshrinks_total")
        cluster.brokers[2].kill()
        kzlib.wait_for(
            "the metrics to reflect the failure",
            lambda: (
                total("kafka_brokers") == 2
                and total("kafka_server_replicamanager_underreplicatedpartitions") > 0
                and total("kafka_controller_kafkacontroller_offlinepartitionscount") == 2
                and total("kafka_topic_partition_under_replicated_partition", topic="safe") == 3
            ),
        )
        wait_for_total(4, "kafka_topic_partition_current_offset", topic="safe")
        cluster.brokers[2].start()
        kzlib.wait_for(
            "the cluster to recover",
            lambda: (
                get(ports[2], "/ready")[0] == 200
                and total("kafka_server_replicamanager_underreplicatedpartitions") == 0
                and total("kafka_controller_kafkacontroller_offlinepartitionscount") == 0
            ),
        )
        kzlib.wait_for(
            "replicas to be counted as back in sync", lambda: total("kafka_server_replicamanager_isrexpands_total") > 0
        )
        assert total("kafka_server_replicamanager_isrshrinks_total") >= shrinks
    finally:
        cluster.close()


def test_caught_up_waits_for_the_isr_only_after_a_start(kz, tmp_path):
    ports = {}

    def extra(broker):
        ports[broker.id] = kzlib.free_port()
        return f"kz.metrics.port={ports[broker.id]}\nzookeeper.session.timeout.ms=300000\n"

    with contextlib.closing(Cluster(kz, tmp_path, extra_of=extra)) as cluster:
        controller = reassignments.controller_of(cluster)
        leader, follower = (broker for broker in cluster.brokers if broker.id != controller)

        def wait_for_response(path, *wanted):
            kzlib.wait_for(f"{wanted} from {path}", lambda: get(ports[follower.id], path) == wanted)

        for topic, replicas in ("copied", f"{leader.id}:{follower.id}"), ("moved", leader.id):
            cluster.tool("topics", "--create", "--topic", topic, "--replica-assignment", replicas, check=0)
            cluster.wait_in_sync(topic)

        # A partition without a leader does not keep the broker from being ready.
        follower.stop()
        leader.stop()
        follower.start()
        wait_for_response("/caught-up", 200, "ready\n")

        follower.stop()
        leader.start()
        cluster.wait_everywhere("a leader", "copied", lambda found: found[0][0] == leader.id)
        reassignments.pause(leader)
        follower.start()
        wait_for_response("/ready", 200, "ready\n")
        behind = "not ready: 1 of its partitions are not in sync yet, such as copied-0\n"
        assert get(ports[follower.id], "/caught-up") == (503, behind)
        reassignments.resume(leader)
        wait_for_response("/caught-up", 200, "ready\n")

        reassignments.pause(leader)
        reassignments.reassign(cluster, "moved", p0=[leader.id, follower.id])
        adding = (leader.id, [leader.id, follower.id], [leader.id])
        kzlib.wait_for("the new replica", lambda: cluster.partitions("moved", follower)[0] == adding)
        assert get(ports[follower.id], "/caught-up") == (200, "ready\n")


def test_an_incomplete_lag_has_no_sum_and_its_cause_is_logged_once(kz, tmp_path):
    """The brokers may replicate, but not describe topics. Each of them leads one partition."""
    ports = {}

    def extra(broker):
        ports[broker.id] = kzlib.free_port()
        return (
            f"kz.metrics.port={ports[broker.id]}\ninter.broker.listener.name=INTERNAL\n"
            f"listeners=PLAINTEXT://127.0.0.1:{broker.port},INTERNAL://127.0.0.1:{kzlib.free_port()}\n"
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,INTERNAL:SASL_PLAINTEXT\n"
            "sasl.enabled.mechanisms=PLAIN\nsasl.mechanism.inter.broker.protocol=PLAIN\n"
            "listener.name.internal.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule "
            'required username="broker" password="pw" user_broker="pw";\n'
            "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:ANONYMOUS\n"
            "allow.everyone.if.no.acl.found=true\n"
        )

    def total(name):
        return sum(scrape(port).sum(f"kafka_consumergroup_{name}") for port in ports.values())

    with contextlib.closing(Cluster(kz, tmp_path, extra_of=extra)) as cluster:
        cluster.create_topic("orders", 3, 1)
        cluster.tool(
            "acls", "--add", "--allow-principal", "User:app", "--operation", "Read", "--topic", "orders", check=0
        )
        for partition in range(3):
            produce(cluster.bootstrap, "orders", [b"v"] * 5, partition)
        reset = "--reset-offsets", "--group", "billing", "--topic", "orders", "--to-offset", 1, "--execute", "--yes"
        cluster.tool("consumer-groups", *reset, check=0)
        kzlib.wait_for("the lag of one partition", lambda: (total("current_offset_sum"), total("lag")) == (3, 4))
        assert not any("kafka_consumergroup_lag_sum{" in get(port)[1] for port in ports.values())

        def log():
            return "".join(cluster.brokers[i].process.output() for i in ports)

        remedy = "TOPIC_AUTHORIZATION_FAILED. Allow the brokers' principal to Describe"
        kzlib.wait_for("the cause", lambda: remedy in log())
        allow = "--add", "--allow-principal", "User:broker", "--operation", "Describe", "--topic", "*"
        cluster.tool("acls", *allow, check=0)
        kzlib.wait_for("the sum", lambda: total("lag_sum") == 12)
        assert log().count(remedy) == 1
