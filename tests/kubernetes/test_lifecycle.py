"""One release, installed without values, goes through upgrades and failures under an idempotent producer.

The tests run in this order, and each leaves a healthy cluster. load.verify() checks that no acknowledged record is lost
and, from ZooKeeper's transaction logs, that no partition was ever below min.insync.replicas."""

import json
import re
import time
import urllib.request

import pytest

import kzlib
from kzlib.deploy.verified_load import DeploymentLoad
from kzlib.system import kubernetes

BROKERS = [f"kz-kafka-{number}" for number in range(3)]


@pytest.fixture(scope="module")
def load(release):
    release.install()
    bootstrap = f"kz-kafka.{release.domain}:9092"
    # A request to a pod that has vanished gets no response; docs/kubernetes.md suggests these timeouts.
    config = {"socket.timeout.ms": 5000, "socket.connection.setup.timeout.ms": 2000}
    with DeploymentLoad(kubernetes.ZooKeeperVolumes(release), bootstrap, config) as load:
        yield load


def get(address, path):
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"http://{address}{path}") as response:
        return response.read().decode()


def uids(release, component=""):
    return {pod.uid for pod in release.pods(component).values()}


def assert_no_restarts(release):
    assert {name: pod.restarts for name, pod in release.pods().items() if pod.restarts} == {}


def test_install(release, load):
    assert len(release.pods("kafka")) == len(release.pods("zookeeper")) == 3
    release.helm("test", "kz", "--logs")
    assert "violates PodSecurity" in release.kubectl("run", "root", "--image=kz:next", check=1).stderr
    load.verify()


def test_upgrade_of_values(kz, cluster, release, load):
    # The Prometheus operator's resource, without its schema.
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    definition = {
        "group": "monitoring.coreos.com",
        "scope": "Namespaced",
        "names": {"kind": "ServiceMonitor", "plural": "servicemonitors"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
    }
    cluster.api(
        "POST",
        "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
        {"metadata": {"name": "servicemonitors.monitoring.coreos.com"}, "spec": definition},
    )
    before, zookeeper = release.pods("kafka"), uids(release, "zookeeper")
    kafka = {"config": {"num.partitions": 4}, "racksFromZones": True, "external": {"enabled": True}}
    release.upgrade({"kafka": kafka, "console": {"enabled": True}, "serviceMonitor": {"enabled": True}})
    assert uids(release, "zookeeper") == zookeeper
    assert all(pod.address != before[name].address for name, pod in release.pods("kafka").items())
    load.verify()

    outside = f"--bootstrap-server={kubernetes.NODE_ADDRESS}:30092"
    endpoints = kzlib.run(kz, "cluster", "list-endpoints", outside, check=0).stdout
    for number in range(3):
        assert re.search(rf"{number} +{kubernetes.NODE_ADDRESS} +{30092 + number} +{kubernetes.ZONE}", endpoints)
    kzlib.run(kz, "topics", "create", "outside", outside, check=0)
    kzlib.run(kz, "produce", "outside", "--partition=3", outside, input="hello\n", check=0)
    assert kzlib.run(kz, "consume", "outside", outside, check=0).stdout == "hello\n"


def test_a_broker_without_a_zone_does_not_start(release, load):
    assert "has no label topology" in release.exec(BROKERS[0], "ZONE= bash /etc/kz/start.sh", check=1).stderr


def test_the_service_monitor_finds_each_server_once(release, load):
    monitor = json.loads(release.kubectl("get", "servicemonitor", "kz", "--output=json").stdout)["spec"]
    selector = ",".join(f"{key}={value}" for key, value in monitor["selector"]["matchLabels"].items())
    jobs = []
    for service in release.api("GET", f"endpoints?labelSelector={selector}")["items"]:
        job = service["metadata"]["labels"][monitor["jobLabel"]]
        for subset in service["subsets"]:
            (port,) = (port["port"] for port in subset["ports"] if port["name"] == monitor["endpoints"][0]["port"])
            for address in subset["addresses"]:
                metric = {"kafka": "kafka_server_kafkaserver_brokerstate", "zookeeper": "znode_count"}[job]
                assert metric in get(f"{address['ip']}:{port}", "/metrics")
                jobs.append(job)
    assert sorted(jobs) == ["kafka"] * 3 + ["zookeeper"] * 3


def test_upgrade_of_the_image(release, load):
    release.upgrade({"image": {"tag": "next"}})
    assert {pod.image for pod in release.pods().values()} == {"kz:next"}
    assert_no_restarts(release)
    load.verify()


def test_rollback_of_a_bad_value(cluster, release, load):
    before = uids(release)
    bad = {"kafka": {"config": {"num.partitions": "many"}}, "zookeeper": {"config": {"tickTime": "long"}}}
    release.upgrade(bad, wait=False)
    for name in "kz-kafka-2", "kz-zookeeper-2":
        cluster.wait_for(f"{name} to fail", lambda: release.pods()[name].restarts)
    release.helm("rollback", "kz")
    release.wait_until_rolled_out()
    assert len(before & uids(release)) == len(before) - 2
    load.verify()


def test_a_rollout_waits_for_servers_that_are_down(cluster, release, load):
    release.exec("kz-kafka-1", "kz topics create offline --replica-assignment 0 -c min.insync.replicas=1")
    load.history.ignored_topics.add("offline")
    down = ["kz-kafka-0", "kz-zookeeper-0"]
    release.kubectl("set", "image", *(f"pod/{name}" for name in down), "*=localhost/missing")
    cluster.wait_for("two pods to be down", lambda: not any(release.pods()[name].ready for name in down))
    for name in "kz-kafka-1", "kz-zookeeper-1":
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}}
        cluster.wait_for(
            "the disruption budget to reject the eviction",
            lambda: cluster.request("POST", f"{release.path}/pods/{name}/eviction?dryRun=All", eviction)[0] == 429,
        )

    changed = {"podAnnotations": {"changed": "yes"}}
    release.upgrade({"kafka": changed, "zookeeper": changed}, wait=False)
    for name, reason in ("kz-kafka-2", "waiting for broker 0"), ("kz-zookeeper-2", "would lose its quorum"):
        cluster.wait_for(f"{name} to wait", lambda: reason in release.log(name))
    load.verify()

    # The operator accepts the outage. The broker becomes ready although a broker is down and a partition is offline.
    waiting = release.pods()["kz-kafka-2"]
    release.exec("kz-kafka-2", "kill 1")
    cluster.wait_for("kz-kafka-2", lambda: (pod := release.pods()["kz-kafka-2"]).uid != waiting.uid and pod.ready)
    cluster.wait_for("kz-kafka-1 to wait", lambda: "waiting for broker 0" in release.log("kz-kafka-1"))
    assert load.history.take_violations()

    release.kubectl("delete", "pod", *down, "--wait=false")
    release.wait_until_rolled_out()
    load.verify()


def test_pods_that_are_deleted_together_stop_one_at_a_time(release, load):
    release.kubectl("delete", "pod", *BROKERS[1:], "kz-zookeeper-1", "kz-zookeeper-2", "--wait=false")
    release.wait_until_rolled_out()
    load.verify()


def test_a_force_deleted_pod(cluster, release, load):
    controller = re.search(r'"brokerid":(\d+)', release.exec(BROKERS[0], "kz zk-cli get /controller").stdout)[1]
    name = f"kz-kafka-{controller}"
    old = release.pods()[name]
    release.kubectl("delete", "pod", name, "--force", "--grace-period=0")
    cluster.wait_for("the new pod", lambda: (pod := release.pods()[name]).uid != old.uid and pod.ready)
    load.history.allow_failover()
    load.verify()


def test_replacing_volumes(release, load):
    names = ["kz-kafka-1", "kz-zookeeper-1"]
    before = set(map(release.volume, names))
    release.kubectl("delete", "pvc", *(f"data-{name}" for name in names), "--wait=false")
    release.kubectl("delete", "pod", *names)
    release.wait_until_rolled_out()
    assert before.isdisjoint(map(release.volume, names))
    load.verify()


def test_the_loss_of_all_zookeeper_pods(cluster, release, load):
    brokers, servers = release.pods("kafka"), release.pods("zookeeper")
    node = f"/api/v1/nodes/{kubernetes.NODE}"
    cluster.api("PATCH", node, {"spec": {"unschedulable": True}})
    try:
        for name in servers:
            release.crash(name)
        for name in servers:
            release.api("DELETE", f"pods/{name}?gracePeriodSeconds=0")
        # For several session timeouts, the brokers accept writes. They stay live and keep their names.
        end = time.monotonic() + 10
        while time.monotonic() < end:
            load.await_progress()
        for name in brokers:
            assert get(release.resolve(f"{name}.kz-kafka-headless") + ":9404", "/live") == "live\n"
    finally:
        cluster.api("PATCH", node, {"spec": {"unschedulable": False}})
    release.wait_until_rolled_out()
    after = release.pods("kafka")
    assert all((after[name].uid, after[name].restarts) == (pod.uid, pod.restarts) for name, pod in brokers.items())
    load.verify_records()
    release.helm("test", "kz", "--logs")
    load.history.take_violations()


def test_scale_out_and_in(release, load):
    before = uids(release)
    release.upgrade({"kafka": {"replicas": 4}})
    assert before < uids(release)
    release.exec(BROKERS[0], "kz rebalance --topic load --max-disk-usage 100 --yes")
    assert list(release.volume("kz-kafka-3").glob("data/load-*"))
    load.verify()

    revision = json.loads(release.helm("status", "kz", "--output=json").stdout)["version"]
    rollback = release.helm("rollback", "kz", check=1)
    release.helm("rollback", "kz", revision)  # ends the state pending-rollback
    for rejected in rollback, release.upgrade({"kafka": {"replicas": 3}}, check=1):
        assert "kz decommission 3" in rejected.stdout + rejected.stderr
    assert not release.pods()["kz-kafka-3"].terminating
    release.exec(BROKERS[0], "kz decommission 3 --max-disk-usage 100 --yes")
    release.upgrade({"kafka": {"replicas": 3}})
    assert uids(release) == before
    load.verify()


def test_changes_that_a_rollout_cannot_make(release, load):
    assert "belongs to an ensemble of 3" in release.upgrade({"zookeeper": {"replicas": 5}}, check=1).stderr
    assert "TLS cannot be turned on or off" in release.upgrade({"tls": {"secretName": "tls"}}, check=1).stderr
    assert "fullnameOverride cannot change" in release.upgrade({"fullnameOverride": "other"}, check=1).stderr
    external = {"zookeeper": {"enabled": False}, "externalZookeeper": "other:2181"}
    assert "would remove the ZooKeeper" in release.upgrade(external, check=1).stderr


def test_uninstall_and_install_on_the_same_volumes(release, load):
    values = json.loads(release.helm("get", "values", "kz", "--output=json").stdout)
    password = release.api("GET", "secrets/kz-console")["data"]
    release.uninstall()
    assert "belongs to an ensemble of 3" in release.install({"zookeeper": {"replicas": 1}}, check=1).stderr
    release.install(values)
    assert release.api("GET", "secrets/kz-console")["data"] == password
    load.verify_records()
    release.helm("test", "kz", "--logs")


def test_deleting_the_namespace_does_not_wait_for_a_broker_that_is_gone(cluster, release, load):
    """Kubernetes deletes the pods of a namespace before its Services."""
    release.kubectl("set", "image", "pod/kz-kafka-0", "pod/kz-zookeeper-0", "*=localhost/missing")
    cluster.wait_for("two pods to be down", lambda: sum(not pod.ready for pod in release.pods().values()) == 2)
    release.close()
