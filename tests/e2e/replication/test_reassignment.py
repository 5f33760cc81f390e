"""Partition reassignment through the Admin API and through /admin/reassign_partitions, under load and with broker
failures."""

import json
import random
import time

import pytest

import kzlib
from kzlib.kafka.cluster import Cluster
from kzlib.kafka.load import Load
from kzlib.kafka.reassignments import ask, controller_of, pause, reassign, reassignments_in_progress, resume


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    c = Cluster(kz, tmp_path_factory.mktemp("cluster"))
    yield c
    c.close()


@pytest.fixture(autouse=True)
def running(cluster):
    yield
    for broker in cluster.brokers:
        resume(broker)
        if not broker.process.alive():
            broker.start()


def wait_in_place(cluster, topic, replicas):
    """Waits until every partition has these replicas, all in sync, with one of them as leader."""

    def there():
        found = cluster.partitions(topic)
        return all(
            found.get(p, (-1, [], []))[1:] == (wanted, sorted(wanted)) and found[p][0] in wanted
            for p, wanted in replicas.items()
        )

    kzlib.wait_for(f"{topic} to have the replicas {replicas}", there)
    kzlib.wait_for("the reassignments to complete", lambda: not reassignments_in_progress(cluster, topic))


def wait_moved(cluster, topic, replicas):
    """Like wait_in_place, and also waits until the removed replicas are deleted from disk."""
    wait_in_place(cluster, topic, replicas)
    for p, wanted in replicas.items():
        kzlib.wait_for(
            f"only {wanted} to have a log of {topic}-{p}",
            lambda: {b.id for b in cluster.brokers if (b.data / f"{topic}-{p}").exists()} == set(wanted),
        )


def create(cluster, topic, assignment):
    cluster.tool("topics", "--create", "--topic", topic, "--replica-assignment", assignment, check=0)
    cluster.wait_in_sync(topic)


def test_moves_under_load(cluster, topic):
    """Rotates all partitions across the brokers. No acknowledged record may be lost, duplicated or reordered."""
    create(cluster, topic, "0:1,1:2,2:0")
    writer = Load(cluster.bootstrap, topic, 3)
    kzlib.wait_for("records", lambda: writer.count() > 200)
    for step in range(1, 5):
        wanted = {p: [(p + step) % 3, (p + step + 1) % 3] for p in range(3)}
        assert reassign(cluster, topic, **{f"p{p}": replicas for p, replicas in wanted.items()}) == {
            p: (0, None) for p in range(3)
        }
        wait_moved(cluster, topic, wanted)
        seen = writer.count()
        kzlib.wait_for("more records", lambda: writer.count() > seen + 100)
    assert reassign(cluster, topic, p0=[0, 1, 2], p1=[1], p2=[2, 1, 0]) == {p: (0, None) for p in range(3)}
    wait_moved(cluster, topic, {0: [0, 1, 2], 1: [1], 2: [2, 1, 0]})
    writer.stop()
    writer.check(cluster.bootstrap)


@pytest.mark.slow
def test_controller_failover_during_a_reassignment(cluster, topic):
    """The new controller continues the reassignment. `topics --describe` shows it while it is in progress."""
    old = controller_of(cluster)
    target, other = (b.id for b in cluster.brokers if b.id != old)
    create(cluster, topic, f"{old}:{other}")
    writer = Load(cluster.bootstrap, topic, 1)
    kzlib.wait_for("records", lambda: writer.count() > 200)
    pause(cluster.brokers[target])
    assert reassign(cluster, topic, p0=[target, other]) == {0: (0, None)}
    assert reassignments_in_progress(cluster, topic) == {0: ([target, other, old], [target], [old])}
    live = f"127.0.0.1:{cluster.brokers[other].port}"
    shown = kzlib.run(cluster.kz, "topics", "--bootstrap-server", live, "--describe", "--topic", topic, check=0).stdout
    assert "ReplicationFactor: 2" in shown and f"Adding Replicas: {target}\tRemoving Replicas: {old}" in shown
    cluster.brokers[old].kill()
    kzlib.wait_for("another controller", lambda: controller_of(cluster) != old)
    assert reassignments_in_progress(cluster, topic) == {0: ([target, other, old], [target], [old])}
    # A broker that is down when the reassignment completes keeps its log, so the old one must be back first.
    cluster.brokers[old].start()
    resume(cluster.brokers[target])
    wait_moved(cluster, topic, {0: [target, other]})
    writer.stop()
    writer.check(cluster.bootstrap)


def test_target_broker_fails_during_a_reassignment(cluster, topic):
    """The reassignment completes after the broker restarts."""
    controller = controller_of(cluster)
    new = next(b for b in cluster.brokers if b.id != controller)
    stays, goes = (b.id for b in cluster.brokers if b is not new)
    create(cluster, topic, f"{stays}:{goes}")
    writer = Load(cluster.bootstrap, topic, 1)
    pause(new)
    assert reassign(cluster, topic, p0=[new.id, stays]) == {0: (0, None)}
    new.kill()
    seen = writer.count()
    kzlib.wait_for("records", lambda: writer.count() > seen + 200)
    assert reassignments_in_progress(cluster, topic) == {0: ([new.id, stays, goes], [new.id], [goes])}
    new.start()
    wait_moved(cluster, topic, {0: [new.id, stays]})
    writer.stop()
    writer.check(cluster.bootstrap)


def test_a_move_completes_when_an_election_puts_its_target_into_the_isr(cluster, topic):
    source, target = (b for b in cluster.brokers if b.id != controller_of(cluster))
    create(cluster, topic, str(source.id))
    source.kill()
    kzlib.wait_for("the partition to go offline", lambda: cluster.partitions(topic)[0][0] == -1)
    assert reassign(cluster, topic, p0=[target.id]) == {0: (0, None)}
    source.start()
    wait_in_place(cluster, topic, {0: [target.id]})


@pytest.mark.slow
def test_moves_while_brokers_die(cluster, topic):
    """Reassignments are started, replaced and canceled at random while brokers are killed, including the controller."""
    create(cluster, topic, "0:1,1:2,2:0")
    seed = random.randrange(1 << 30)
    rng = random.Random(seed)
    writer = Load(cluster.bootstrap, topic, 3)
    for _ in range(6):
        wanted = {p: rng.sample(range(3), rng.choice((1, 2, 3))) for p in range(3)}
        reassign(cluster, topic, **{f"p{p}": rng.choice((None, [0], [1, 2])) for p in range(3)})
        assert reassign(cluster, topic, **{f"p{p}": replicas for p, replicas in wanted.items()}) == {
            p: (0, None) for p in range(3)
        }
        time.sleep(rng.uniform(0, 0.3))
        broker = rng.choice(cluster.brokers)
        broker.kill()
        time.sleep(rng.uniform(0, 1))
        broker.start()
        try:
            wait_in_place(cluster, topic, wanted)
        except AssertionError as e:
            raise AssertionError(f"seed {seed}: {e}") from e
    writer.stop()
    try:
        writer.check(cluster.bootstrap)
    except AssertionError as e:
        raise AssertionError(f"seed {seed}: {e}") from e


def test_replace_and_cancel(cluster, topic):
    controller = controller_of(cluster)
    away = next(b for b in cluster.brokers if b.id != controller)
    stays, other = (b.id for b in cluster.brokers if b is not away)
    create(cluster, topic, f"{stays},{stays}")
    writer = Load(cluster.bootstrap, topic, 2)
    pause(away)
    assert reassign(cluster, topic, p0=[away.id], p1=[away.id]) == {0: (0, None), 1: (0, None)}
    assert reassign(cluster, topic, p0=None, p1=[other]) == {0: (0, None), 1: (0, None)}
    assert reassign(cluster, topic, p0=None) == {0: (85, "No partition reassignment is in progress.")}
    resume(away)
    wait_moved(cluster, topic, {0: [stays], 1: [other]})
    writer.stop()
    writer.check(cluster.bootstrap)


def remove_replica_of_stopped_broker(cluster, topic):
    """Returns the id of the controller, which has the only replica now, and the other broker, which runs again."""
    controller = controller_of(cluster)
    away = next(b for b in cluster.brokers if b.id != controller)
    create(cluster, topic, f"{controller}:{away.id}")
    away.stop()
    assert reassign(cluster, topic, p0=[controller]) == {0: (0, None)}
    wait_in_place(cluster, topic, {0: [controller]})
    away.start()

    # Control requests are applied in order, so the broker has handled its return once it replicates a newer topic.
    create(cluster, topic + "-later", f"{away.id}")
    return controller, away


@pytest.mark.slow
def test_a_broker_keeps_a_replica_that_was_removed_while_it_was_down(cluster, topic):
    _, away = remove_replica_of_stopped_broker(cluster, topic)
    log = away.data / f"{topic}-0"
    assert log.exists()

    def unassigned():
        warnings = json.loads(cluster.tool("status", "-o", "json").stdout)["warnings"]
        return [w["warning"] for w in warnings if "no longer assigned" in w["warning"] and log.name in w["warning"]]

    assert [warning.split(":")[0] for warning in unassigned()] == [f"broker {away.id}"]

    away.stop()
    log.rename(away.data.parent / log.name)
    away.start()
    assert not unassigned()


@pytest.mark.slow
def test_a_topic_deletion_includes_the_log_that_a_broker_has_kept(cluster, topic):
    controller, away = remove_replica_of_stopped_broker(cluster, topic)
    assert (away.data / f"{topic}-0").exists()

    # The old log has another topic id, and would keep the new replica out of the ISR.
    cluster.tool("topics", "--delete", "--topic", topic, check=0)
    create(cluster, topic, f"{controller}:{away.id}")
    assert reassign(cluster, topic, p0=[away.id]) == {0: (0, None)}
    wait_in_place(cluster, topic, {0: [away.id]})


def test_invalid_reassignments_are_rejected(cluster, topic):
    create(cluster, topic, "0:1")
    for wanted, text in (
        ([], "Empty replica list specified in partition reassignment."),
        ([1, 1], "Duplicate replica ids in partition reassignment replica list: ArrayBuffer(1, 1)"),
        ([-1], "Invalid broker id in replica list: ArrayBuffer(-1)"),
        (
            [0, 7],
            "Replica assignment has brokers that are not alive. Replica list: ArrayBuffer(7), live broker list: "
            "Set(0, 1, 2)",
        ),
    ):
        assert reassign(cluster, topic, p0=wanted) == {0: (39, text)}
    assert reassign(cluster, topic, p5=[1]) == {5: (3, "The partition does not exist.")}
    assert cluster.partitions(topic)[0][1] == [0, 1]


def zk(cluster, *command):
    return kzlib.run(cluster.kz, "zk-cli", "-server", cluster.zookeeper, *command)


def test_moves_by_znode(cluster, topic):
    """Writes the znode as Kafka 2.7's tool does with --zookeeper."""
    create(cluster, topic, "0:1,1:2")
    wanted = {0: [2, 1], 1: [0, 2]}
    partitions = [{"topic": topic, "partition": p, "replicas": replicas} for p, replicas in wanted.items()]
    created = zk(
        cluster,
        "create",
        "/admin/reassign_partitions",
        json.dumps({"version": 1, "partitions": partitions}, separators=(",", ":")),
    )
    assert created.returncode == 0, created.stderr
    wait_moved(cluster, topic, wanted)
    kzlib.wait_for("the znode to be deleted", lambda: "reassign_partitions" not in zk(cluster, "ls", "/admin").stdout)


def test_elect_leaders_request(cluster, topic):
    """Reordering the replicas changes the preferred leader, which takes over after an ElectLeaders request."""
    create(cluster, topic, "0:1:2")

    def elect(kind):
        response = ask(
            cluster,
            "ElectLeaders",
            2,
            ElectionType=kind,
            TimeoutMs=30000,
            TopicPartitions=[dict(Topic=topic, Partitions=[0])],
        )
        return response["ReplicaElectionResults"][0]["PartitionResult"][0]["ErrorCode"]

    for order in [2, 1, 0], [1, 0, 2]:
        assert reassign(cluster, topic, p0=order) == {0: (0, None)}
        wait_moved(cluster, topic, {0: order})
        done = elect(0)
        if done == 0:
            break
        assert (
            done == 84
        )  # ELECTION_NOT_NEEDED: a new controller runs one preferred election a few seconds after it starts
    assert done == 0
    cluster.wait_everywhere("the new leader", topic, lambda found: found[0][0] == order[0])
    assert elect(0) == elect(1) == 84
