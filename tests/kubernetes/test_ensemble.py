"""ZooKeeper alone, and a broker in another namespace that uses it as an external ZooKeeper."""

import contextlib
import re

import kazoo.client

import kzlib
from kzlib.system import kubernetes

ALONE = {"kafka": {"enabled": False}}


@contextlib.contextmanager
def session(release):
    client = kazoo.client.KazooClient(release.resolve("kz-zookeeper") + ":2181")
    client.start(kzlib.LIMIT)
    try:
        yield client
    finally:
        client.stop()
        client.close()


def test_the_scale_in_check_passes_before_the_first_installation(cluster, release):
    hook = release.helm("template", "kz", kubernetes.CHART, "--show-only=templates/scale-in-check.yaml").stdout
    release.kubectl("apply", "--filename=-", input=hook)
    cluster.wait_for("the hook", lambda: release.api("GET", "pods/kz-scale-in-check")["status"]["phase"] == "Succeeded")
    release.api("DELETE", "pods/kz-scale-in-check")


def test_a_broker_finds_an_external_zookeeper_that_appears_later(cluster, release):
    # The name needs a search domain. A longer timeout keeps the broker from resolving it again by a restart.
    values = {
        "zookeeper": {"enabled": False},
        "externalZookeeper": f"kz-zookeeper.{release.namespace}:2181/kafka",
        "kafka": {"replicas": 1, "config": {"zookeeper.connection.timeout.ms": 600000}},
    }
    with contextlib.closing(kubernetes.HelmRelease(cluster, "broker")) as broker:
        broker.install(values, wait=False)
        cluster.wait_for("the broker to wait", lambda: "kz-zookeeper.ensemble:2181" in broker.log("kz-kafka-0"))
        # The first attempt has the wrong image. The upgrade prints the command that completes the repair.
        release.install({**ALONE, "image": {"repository": "localhost/missing"}}, wait=False)
        notes = release.upgrade({"image": {"repository": "kz"}}, wait=False).stdout
        release.kubectl(*re.search(r"delete pod --selector .*", notes)[0].split())
        release.wait_until_rolled_out()
        broker.wait_until_rolled_out()
        assert {name: pod.restarts for name, pod in broker.pods().items()} == {"kz-kafka-0": 0}
        broker.helm("test", "kz", "--logs")
        assert "would rise from 1 to 2" in broker.upgrade({"kafka": {"replicas": 3}}, check=1).stderr
        grown = {"kafka": {"replicas": 3, "config": {"min.insync.replicas": 1}}}
        broker.apply("upgrade", grown, "--reuse-values", "--dry-run=server", wait=False)
        with session(release) as client:
            assert client.get_children("/kafka/brokers/ids") == ["0"]


def test_zookeeper_alone(release):
    assert sorted(release.pods()) == [f"kz-zookeeper-{number}" for number in range(3)]
    release.helm("test", "kz", "--logs")


def test_a_server_without_a_quorum_is_live_but_not_ready(cluster, release):
    release.kubectl("set", "image", "pod/kz-zookeeper-1", "*=localhost/missing")
    cluster.wait_for("a server to be down", lambda: not release.pods()["kz-zookeeper-1"].ready)
    # A forced deletion does not wait for the quorum. The cordon keeps the new pod from starting.
    forced = release.container_id("kz-zookeeper-2")
    release.kubectl("cordon", kubernetes.NODE)
    try:
        release.kubectl("delete", "pod", "kz-zookeeper-2", "--force", "--grace-period=0")
        cluster.wait_for("its container to stop", lambda: forced not in cluster.ctr("tasks", "list").stdout, 60)
        cluster.wait_for("the last server not to be ready", lambda: not release.pods()["kz-zookeeper-0"].ready)
        (container,) = release.api("GET", "pods/kz-zookeeper-0")["spec"]["containers"]
        release.kubectl("exec", "kz-zookeeper-0", "--", *container["livenessProbe"]["exec"]["command"])
    finally:
        release.kubectl("uncordon", kubernetes.NODE)
    release.kubectl("delete", "pod", "kz-zookeeper-1")
    release.wait_until_rolled_out()


def test_servers_that_lost_their_volumes_do_not_form_a_quorum(cluster, release):
    with session(release) as client:
        client.create("/survives", b"value")
    read = "kz zk-cli -server localhost:2181 get /survives"
    cluster.wait_for("the znode on the first server", lambda: release.exec("kz-zookeeper-0", read))
    release.kubectl("set", "image", "pod/kz-zookeeper-0", "*=localhost/missing")
    cluster.wait_for("a server to be down", lambda: not release.pods()["kz-zookeeper-0"].ready)
    lost = ["kz-zookeeper-1", "kz-zookeeper-2"]
    release.kubectl("delete", "pvc", *(f"data-{name}" for name in lost), "--wait=false")
    release.kubectl("delete", "pod", *lost)
    for name in lost:
        cluster.wait_for(f"{name} to wait", lambda: "not new: kz-zookeeper-0. " in release.log(name))
    release.kubectl("delete", "pod", "kz-zookeeper-2", "--timeout=60s")  # a waiting pod can be deleted

    release.kubectl("delete", "pod", "kz-zookeeper-0")
    release.exec("kz-zookeeper-1", "touch /var/lib/zookeeper/data/initialize")
    release.wait_until_rolled_out()
    for name in lost:
        assert "value" in release.exec(name, read).stdout


def test_the_procedure_that_changes_the_number_of_servers(cluster, release):
    with session(release) as client:
        client.create("/kept", b"value")

    def zxid(name):
        return release.exec(name, "echo srvr | nc localhost 2181 | grep Zxid").stdout

    cluster.wait_for("the same zxid on all servers", lambda: len(set(map(zxid, release.pods()))) == 1)
    release.uninstall()
    annotate = ["annotate", "--overwrite", "pvc", "--selector=app.kubernetes.io/component=zookeeper"]
    release.kubectl(*annotate, "kz/zookeeper-servers=7")
    assert "not a quorum" in release.install({**ALONE, "zookeeper": {"replicas": 7}}, check=1).stderr
    release.kubectl(*annotate, "kz/zookeeper-servers=5")
    release.install({**ALONE, "zookeeper": {"replicas": 5}})
    assert len(release.pods()) == 5
    for name in "kz-zookeeper-0", "kz-zookeeper-4":
        assert "value" in release.exec(name, "kz zk-cli -server localhost:2181 get /kept").stdout
