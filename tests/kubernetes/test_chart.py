"""What the chart renders and rejects, without a cluster."""

import json

import pytest
import yaml

import kzlib
from kzlib.system import kubernetes

EVERYTHING = {
    "tls": {"secretName": "tls"},
    "scram": {"secretName": "users", "acls": True},
    "kafka": {"racksFromZones": True, "antiAffinity": "required", "external": {"enabled": True}},
    "console": {"enabled": True},
    "serviceMonitor": {"enabled": True},
}


def helm(*argv, values, check=0):
    return kzlib.run(
        kubernetes.program("helm"), *argv, kubernetes.CHART, "--values=-", input=json.dumps(values), check=check
    )


def render(values):
    """Returns the objects by kind and name."""
    documents = filter(None, yaml.safe_load_all(helm("template", "kz", values=values).stdout))
    return {(document["kind"], document["metadata"]["name"]): document for document in documents}


def settings(text):
    return dict(line.split("=", 1) for line in text.splitlines() if not line.startswith("#"))


def test_lint():
    helm("lint", "--strict", values=EVERYTHING)


def test_the_version_is_that_of_kz(kz):
    chart = yaml.safe_load((kubernetes.CHART / "Chart.yaml").read_text())
    assert chart["version"] == chart["appVersion"] == kzlib.run(kz, "--version", check=0).stdout.split()[1]


@pytest.mark.parametrize("brokers", [1, 2, 3, 4])
def test_timeouts_and_replication_are_those_of_deploy(kz, tmp_path, brokers):
    kzlib.run(kz, "deploy", "init", *(f"kafka{i}" for i in range(brokers)), cwd=tmp_path, check=0)
    kzlib.run(kz, "deploy", "render", "out", cwd=tmp_path, check=0)
    objects = render({"kafka": {"replicas": brokers}})
    placement = ("broker.id", "listeners", "advertised.", "log.dirs", "dataDir", "server.")
    for name, file in ("kz-kafka", "server.properties"), ("kz-zookeeper", "zoo.cfg"):
        deploy = settings(next((tmp_path / "out/kafka0").rglob(file)).read_text())
        deploy.pop("zookeeper.connect", None)
        wanted = {key: value for key, value in deploy.items() if not key.startswith(placement)}
        assert {"tickTime", "zookeeper.session.timeout.ms"} & wanted.keys()
        chart = settings(objects["ConfigMap", name]["data"][file])
        assert {key: chart.get(key) for key in wanted} == wanted


def test_values_keep_their_form():
    config = {"log.retention.ms": 604800000, "auto.create.topics.enable": False, "log.flush.interval.ms": 0}
    text = render({"kafka": {"config": {**config, "broker.rack": "a\\b"}}})["ConfigMap", "kz-kafka"]["data"]
    wanted = {**{key: json.dumps(value) for key, value in config.items()}, "broker.rack": "a\\\\b"}
    assert wanted.items() <= settings(text["server.properties"]).items()


def test_pods_are_spread_over_nodes_and_zones():
    objects = render(EVERYTHING)
    for name, kind in ("kz-kafka", "required"), ("kz-zookeeper", "preferred"):
        workload = objects["StatefulSet", name]["spec"]
        pod = workload["template"]["spec"]
        (term,) = pod["affinity"]["podAntiAffinity"][f"{kind}DuringSchedulingIgnoredDuringExecution"]
        assert term.get("podAffinityTerm", term)["labelSelector"] == workload["selector"]
        assert pod["topologySpreadConstraints"][0]["labelSelector"] == workload["selector"]


def test_internal_topics_grow_unless_a_factor_is_set():
    def cap(config):
        data = render({"kafka": {"config": config}})["ConfigMap", "kz-kafka"]["data"]
        return settings(data["server.properties"]).get("kz.internal.topics.replication.cap")

    assert [cap({}), cap({"offsets.topic.replication.factor": 2})] == ["true", None]


def test_a_broker_does_not_lose_its_protection_unnoticed(tmp_path):
    def start(**scram):
        objects = render({"tls": {"secretName": "tls"}, "scram": scram})
        (tmp_path / "server.properties").write_text(objects["ConfigMap", "kz-kafka"]["data"]["server.properties"])
        (container,) = objects["StatefulSet", "kz-kafka"]["spec"]["template"]["spec"]["containers"]
        removed = [variable["value"] for variable in container["env"] if variable["name"] == "REMOVED_PROTECTION"]
        script = objects["ConfigMap", "kz-tools"]["data"]["check-protection.sh"]
        result = kzlib.run("bash", "-c", script, "check", tmp_path / "server.properties", tmp_path, *removed)
        return "started" if result.returncode == 0 else result.stdout

    assert start() == start(secretName="users", acls=True) == "started"
    assert "scram.remove=logins" in start() and "scram.remove=logins" in start(remove="acls")
    assert "scram.remove=acls" in start(secretName="users")
    assert start(secretName="users", remove="acls") == start(secretName="users") == "started"
    assert start(secretName="users", acls=True) == start(remove="logins") == start() == "started"


@pytest.mark.parametrize(
    "values, message",
    [
        ({"replicaCount": 3}, "replicaCount"),
        ({"kafka": {"external": {"enable": True}}}, "'enable' not allowed"),
        ({"zookeeper": {"replicas": 2}}, "/zookeeper/replicas"),
        ({"kafka": {"config": {"log.dirs": "/tmp"}}}, "remove log.dirs, which the chart sets"),
        ({"kafka": {"config": {"broker.id": 1}}}, "remove broker.id, which the chart sets"),
        ({"kafka": {"config": {"log.flush.interval.messages": 2**63 - 1}}}, "in quotes"),
        ({"fullnameOverride": "1st"}, "cannot begin the name of a Service"),
        ({"fullnameOverride": "kz.prod"}, "cannot begin the name of a Service"),
        ({"zookeeper": {"enabled": False}}, "Set externalZookeeper"),
        ({"externalZookeeper": "zookeeper:2181"}, "Set externalZookeeper"),
        ({"scram": {"secretName": "users"}}, "requires tls.secretName"),
        ({"scram": {"acls": True}}, "requires scram.secretName"),
        ({**EVERYTHING, "scram": {"secretName": "users", "remove": "logins"}}, "contradicts scram.secretName"),
        ({**EVERYTHING, "scram": {**EVERYTHING["scram"], "remove": "acls"}}, "contradicts scram.acls"),
        ({"kafka": {"external": {"enabled": True, "type": "LoadBalancer"}}}, "contains {id}"),
    ],
)
def test_rejected_values(values, message):
    assert message in helm("template", "kz", values=values, check=1).stderr
