"""kz and the real JMX exporter in Apache's servers give the same series for the same rules.

Both reload a changed file, so one cluster serves all the files in jmx/."""

import contextlib
import pathlib
import re

import pytest
import yaml
from kazoo.client import KazooClient

import kzlib
from kzlib import jmx
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Broker, Cluster
from kzlib.zookeeper.ensemble import Ensemble

FILES = pathlib.Path(__file__).with_name("jmx")
STYLES = ["sample", "operator", "vendor", "none"]
ABSENT_MBEANS = [line for line in (FILES / "remainder.txt").read_text().splitlines() if not line.startswith("#")]
# The attributes that kz does not have, in MBeans that it has. The pattern sees a name in lowercase, without "_".
ABSENT_ATTRIBUTES = re.compile(
    "socketservermetrics(expired|failed|incoming|io|networkio|outgoing|reauthentication|request|response|select|success)"
    "|zookeeper.*(commitproc|electiontype|nonmtls|observermasterpacket|pendingrevalidation|responsecaching|tick$"
    "|txnlogelapsed|maxconcurrent)"
)
ONLY_KZ = re.compile("groupcoordinatormetrics")  # Apache has these MBeans with KRaft
REQUESTS = {"Produce", "Fetch", "FetchConsumer", "FetchFollower"}  # the brokers get different requests otherwise
# The values of these labels depend on the instance, on timing or on the versions that the brokers have agreed on.
VOLATILE_LABELS = {"networkprocessor", "logdirectory", "version", "error"}


def start_with_exporter(start, directory, version):
    """Starts a server of either implementation. Returns the exporter's port and its file of rules."""
    port = kzlib.free_port()
    rules = directory / f"rules-{port}.yml"
    rules.write_text("rules: []")
    jar = kzlib.peers() / f"jmx-exporter-{version}/libs/jmx_prometheus_javaagent-{version}.jar"
    link = directory / f"jmx-exporter{port}.jar"  # kz has to find the version in the jar
    link.symlink_to(jar)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("JAVA_TOOL_OPTIONS", jmx.agent(port, rules, link))
        start()
    return port, rules


def scrape_with(exporter, style, excluded=()):
    port, rules = exporter
    text = (FILES / f"{style}.yml").read_text()
    jmx.replace_rules(rules, text + yaml.safe_dump({"blacklistObjectNames": list(excluded)}))
    return jmx.series(port)


def shapes(found):
    """Returns the servers' series without what differs between two instances of one implementation."""
    out = set()
    for name, labels in found:
        labels = {key: "*" if key.lower().replace("_", "") in VOLATILE_LABELS else value for key, value in labels}
        if not re.match("kafka|zookeeper|org_apache", name) or labels.get("request", "Fetch") not in REQUESTS:
            continue
        if "clientSoftwareName" in labels and labels["clientSoftwareName"] != "probe":
            continue  # Apache keeps the series of connections that are closed
        if labels.get("client_id", "a:b").strip('"') != "a:b":
            continue  # Apache also measures the clients that have no quota
        text = name + str(sorted(labels.items()))
        if "fetcherlag" in text.lower():  # each broker follows the other's partition
            text = re.sub(r"(?<=[Tt]hread[-_]0[-_])[01]|(?<='partition', ')[01]", "*", text)
        out.add(re.sub(r"(?<=port)\d+|0x[0-9a-f]+", "*", text))
    return out


def assert_same_series(ours, theirs, at_least):
    def without(pattern, series):
        return sorted(s for s in series if not pattern.search(s.partition("[")[0].lower().replace("_", "")))

    ours, theirs = shapes(ours), shapes(theirs)
    missing, added = without(ABSENT_ATTRIBUTES, theirs - ours), without(ONLY_KZ, ours - theirs)
    assert not missing + added, "\n".join(["missing in kz:", *missing, "only in kz:", *added])
    assert len(ours & theirs) >= at_least


@pytest.fixture(scope="module", params=["0.20.0", "1.0.1"])
def brokers(kz, tmp_path_factory, request):
    """The exporters of kz and of Apache. Each broker leads one partition, follows the other, and gets the same load."""
    directory = tmp_path_factory.mktemp("jmx")
    with contextlib.ExitStack() as stack:
        cluster = stack.enter_context(contextlib.closing(Cluster(kz, directory, (), "log.retention.ms=-1\n")))
        exporters = []
        for implementation in "kz", "3.9.1":
            cluster.brokers.append(Broker(cluster, len(exporters), implementation))
            exporters.append(start_with_exporter(cluster.brokers[-1].start, directory, request.param))
        quotas = "producer_byte_rate=100000000,consumer_byte_rate=100000000,request_percentage=1000"
        cluster.tool("configs", "--alter", "--client", "a:b", "--add-config", quotas, check=0)
        cluster.tool("topics", "--create", "--topic", "t.x", "--replica-assignment", "0:1,1:0", check=0)
        cluster.wait_in_sync("t.x")
        for broker in cluster.brokers:
            c = stack.enter_context(contextlib.closing(kafkawire.Connection(broker.port, client="a:b")))
            c.ask("ApiVersions", 3, ClientSoftwareName="probe", ClientSoftwareVersion="1.0")
            batch = kafkawire.batch(*[(None, b"new", 1)] * 3)
            for version, records in [(7, batch)] * 5 + [(2, kafkawire.message(1, b"old", 1))]:
                data = [{"Name": "t.x", "PartitionData": [{"Index": broker.id, "Records": records}]}]
                response = c.ask("Produce", version, Acks=-1, TimeoutMs=30000, TopicData=data)
                assert response["Responses"][0]["PartitionResponses"][0]["ErrorCode"] == 0
            for version in 11, 3:
                partition = {"Partition": broker.id, "FetchOffset": 0, "PartitionMaxBytes": 1 << 20}
                topics = [{"Topic": "t.x", "Partitions": [partition]}]
                c.ask("Fetch", version, ReplicaId=-1, MinBytes=1, MaxBytes=1 << 20, Topics=topics)
        yield exporters


@pytest.mark.parametrize("style", STYLES)
def test_brokers_have_the_same_series(brokers, style):
    ours, theirs = scrape_with(brokers[0], style), scrape_with(brokers[1], style, ABSENT_MBEANS)
    assert_same_series(ours, theirs, 100)


def test_brokers_count_the_same(brokers):
    ours, theirs = (scrape_with(exporter, "vendor") for exporter in brokers)
    traffic = "kafka_server_brokertopicmetrics_"
    expected = [
        (traffic + "messagesinpersec", {"topic": "t.x"}, 16),
        (traffic + "totalproducerequestspersec", {"topic": "t.x"}, 6),
        (traffic + "producemessageconversionspersec", {"topic": "t.x"}, 1),
        (traffic + "fetchmessageconversionspersec", {"topic": "t.x"}, 16),
        (traffic + "bytesinpersec", {"topic": "t.x"}, None),
        (traffic + "replicationbytesinpersec", {}, None),
        (traffic + "replicationbytesoutpersec", {}, None),
        ("kafka_network_requestmetrics_requestspersec", {"request": "Produce", "version": "7"}, 5),
        ("kafka_network_requestmetrics_requestspersec", {"request": "FetchConsumer"}, 2),
        ("kafka_network_requestmetrics_errorspersec", {"request": "Produce", "error": "NONE"}, 6),
        ("kafka_network_requestmetrics_responsesendtimems", {"request": "Produce"}, 6),
        ("kafka_log_log_logendoffset", {}, 32),
        ("kafka_log_log_size", {}, None),
        ("kafka_server_replicamanager_leadercount", {}, 1),
        ("kafka_server_sessionexpirelistener_zookeepersyncconnectspersec", {}, 1),
        ("kafka_controller_controllerstats_uncleanleaderelectionspersec", {}, 0),
    ]
    values = [[jmx.total(found, name, **labels) for name, labels, _ in expected] for found in (ours, theirs)]
    assert values[0] == values[1]
    assert all(got == wanted if wanted is not None else got > 0 for got, (_, _, wanted) in zip(values[0], expected))


@pytest.fixture(scope="module")
def zookeepers(kz, tmp_path_factory):
    """{role: (kz's exporter, Apache's exporter)}. Each server has had the same requests, and has one session."""
    roles = {}
    with contextlib.ExitStack() as stack:
        for kind in "kz", "apache":
            directory = tmp_path_factory.mktemp("jmx")
            ensemble = stack.enter_context(Ensemble(kz, directory, dict.fromkeys((1, 2, 3), kind), observers=[3]))
            single = stack.enter_context(Ensemble(kz, directory / "single", {1: kind}))
            members = dict(zip(("follower", "leader", "observer"), ensemble.members.values()), standalone=single[1])
            for role, member in members.items():
                roles.setdefault(role, []).append(start_with_exporter(member.start, directory, "0.20.0"))
            for role, member in members.items():
                kzlib.wait_for(f"the {role}", lambda: member.mode() == role)
            for role, member in members.items():
                client = KazooClient(member.address, timeout=10)
                client.start(kzlib.LIMIT)
                stack.callback(client.stop)
                client.get(client.create(f"/{role}"), watch=print)
            ensemble.wait_equal()
        yield roles


@pytest.mark.parametrize("style", STYLES)
def test_zookeeper_servers_have_the_same_series(zookeepers, style):
    for role, exporters in zookeepers.items():
        assert_same_series(*(scrape_with(e, style) for e in exporters), 2 if role == "standalone" else 20)


def test_zookeeper_servers_have_the_same_values(zookeepers):
    # Times, sizes of files, and what the tests' own polling and the clients' pings add to.
    differing = re.compile("latency|packets|dirsize|responsesize|proposalsize|electiontime|fsync")
    for role, exporters in zookeepers.items():
        ours, theirs = (scrape_with(e, "sample") for e in exporters)
        compared = [key for key in ours if key[0].startswith("zookeeper") and not differing.search(key[0])]
        assert {key: ours[key] for key in compared} == {key: theirs[key] for key in compared}, role
        assert [jmx.total(ours, f"zookeeper_{name}") for name in ("watchcount", "numaliveconnections")] == [1, 1]
        assert jmx.total(ours, "zookeeper_packetsreceived") >= 3
