"""A replica that is known to have lost its log does not lead by itself. One that has never had a log does."""

import contextlib
import json
import re
import shutil
import signal
import subprocess
import urllib.request

import pytest

import kzlib
from kzlib.kafka.cluster import Cluster, controller_id
from kzlib.scenarios.lossy_restart import produce

CONFIG = "controlled.shutdown.max.retries=0\nkz.leader.election.wait.ms=200\noffsets.topic.replication.factor=1\n"
ACCEPT = "kz leader-election --election-type unclean --lost-partitions"


@pytest.fixture
def start(kz, tmp_path):
    with contextlib.ExitStack() as stack:

        def cluster(brokers, extra="", **options):
            created = Cluster(kz, tmp_path, ["kz"] * brokers, CONFIG + extra, **options)
            return stack.enter_context(contextlib.closing(created))

        yield cluster


def create(cluster, topic, assignment, *options):
    cluster.tool("topics", "--create", "--topic", topic, "--replica-assignment", assignment, *options, check=0)
    cluster.wait_in_sync(topic)


def wait_for_leader(cluster, topic="t"):
    cluster.wait_everywhere("a leader", topic, lambda found: all(p[0] >= 0 for p in found.values()))


def end_offset(cluster):
    wait_for_leader(cluster)
    return int(cluster.tool("get-offsets", "--topic", "t", check=0).stdout.split(":")[2])


def wait_for_lost(cluster):
    """Returns the problem that `kz status` reports. No election can follow it, because the controller has the same
    reports."""

    def find():
        problems = json.loads(cluster.tool("status", "-o", "json").stdout or "{}").get("problems", [])
        return next((p for p in problems if "(lost log)" in p["problem"]), None)

    return kzlib.wait_for("kz status to report a lost log", find)


def accept_loss(cluster):
    return cluster.tool(*ACCEPT.split()[1:], check=0)


def unmount(broker):
    """Returns where the data is now."""
    return broker.data.rename(broker.data.with_name(f"disk-{broker.id}"))


def mount(broker, disk):
    shutil.rmtree(broker.data)
    disk.rename(broker.data)


def test_a_single_broker_waits_for_its_disk_and_stays_ready(start):
    port = kzlib.free_port()
    cluster = start(1, f"kz.metrics.port={port}\n")
    (broker,) = cluster.brokers
    create(cluster, "t", "0")
    produce(cluster, 10)
    broker.stop()
    disk = unmount(broker)
    for _ in range(2):  # at the second start, the directory is no longer new
        broker.start()
        assert "has lost the logs of 1 partitions for which it was in sync: t-0." in broker.process.output()
        assert f"`{ACCEPT} --bootstrap-server 127.0.0.1:{broker.port}`" in broker.process.output()
        problem = wait_for_lost(cluster)
        assert problem["problem"] == "1 partition is offline (lost log): t-0"
        assert problem["remedy"].startswith("mount the disk of broker 0") and ACCEPT in problem["remedy"]
        assert urllib.request.urlopen(f"http://127.0.0.1:{port}/ready").status == 200
        assert "offline (lost log): t-0" in kzlib.run(cluster.kz, "doctor", "-b", cluster.bootstrap, check=1).stdout
        assert cluster.partitions("t")[0][0] == -1
        broker.stop()
    mount_point = shutil.copytree(broker.data, cluster.dir / "mount-point")
    mount(broker, disk)
    broker.start()
    assert end_offset(cluster) == 10

    broker.stop()
    mount(broker, mount_point)  # it has a meta.properties by now
    broker.start()
    wait_for_lost(cluster)
    assert cluster.partitions("t")[0][0] == -1


@pytest.mark.parametrize("command", ["rm -r ./*", "find . -type f -delete"])
def test_an_emptied_directory_has_lost_its_logs(start, command):
    cluster = start(1)
    (broker,) = cluster.brokers
    create(cluster, "t", "0")
    produce(cluster, 10)
    broker.stop()
    subprocess.run(["sh", "-c", command], cwd=broker.data, check=True)
    broker.start()
    assert wait_for_lost(cluster)["problem"] == "1 partition is offline (lost log): t-0"


def test_kz_dev_names_lost_partitions_on_the_terminal(kz, tmp_path):
    dev = kzlib.Dev(kz, tmp_path, ["--topic", "t"])
    try:
        dev.start().stop()
        assert "lost log" not in dev.log()
        shutil.rmtree(dev.data / "kafka")
        output = dev.start().log()
        assert "kz dev: 1 partition is offline (lost log): t-0" in output and ACCEPT in output
    finally:
        dev.stop()


def test_one_command_accepts_the_loss_and_touches_no_other_partition(start):
    cluster = start(2)
    first, second = cluster.brokers
    second.stop()
    create(cluster, "t", "0")
    produce(cluster, 10)
    cluster.tool("consume", "t", "--group", "g", check=0)
    first.stop()
    shutil.rmtree(first.data)
    first.start()
    second.start()
    # Another offline partition, for which an unclean election would choose broker 0.
    create(cluster, "other", "1:0")
    first.stop()
    kzlib.wait_for("the ISR to shrink", lambda: cluster.partitions("other", second)[0][2] == [1])
    second.stop()
    first.start()
    assert wait_for_lost(cluster)["problem"].startswith("6 partitions are offline (lost log): t-0, __consumer_offsets")

    preview = cluster.tool(*ACCEPT.split()[1:], "--dry-run", check=0)
    assert "t-0: broker 0 would lead (no log)" in preview.stdout + preview.stderr
    assert cluster.partitions("t")[0][0] == -1
    elected = set(re.findall(r"\w+-\d", accept_loss(cluster).stdout))
    assert elected == {"t-0", *(f"__consumer_offsets-{i}" for i in range(5))}
    produce(cluster, 3)
    assert end_offset(cluster) == 3
    assert cluster.partitions("other")[0][0] == -1
    assert "No partition is offline because of a lost log" in accept_loss(cluster).stdout

    first.stop()
    assert "has lost the logs" not in first.start().process.output()
    assert end_offset(cluster) == 3


def stop_in_order(cluster, *ids):
    for position, broker_id in enumerate(ids):
        cluster.brokers[broker_id].stop()
        if rest := sorted(ids[position + 1 :]):
            cluster.wait_everywhere("the ISR to shrink", "t", lambda found: sorted(found[0][2]) == rest)


def test_an_empty_disk_waits_for_the_other_replicas_beyond_the_wait(start):
    cluster = start(3)
    create(cluster, "t", "0:1:2")
    produce(cluster, 10)
    stop_in_order(cluster, 0, 1, 2)
    unmount(cluster.brokers[2])
    cluster.brokers[2].start()
    assert wait_for_lost(cluster)["remedy"].startswith("start brokers 0, 1, or mount the disk of broker 2")
    for broker in cluster.brokers[:2]:
        broker.start()
    cluster.wait_in_sync("t")
    assert end_offset(cluster) == 10


def test_a_partition_stays_offline_if_every_replica_is_empty(start):
    cluster = start(2)
    create(cluster, "t", "0:1")
    produce(cluster, 10)
    stop_in_order(cluster, 0, 1)
    disks = [unmount(broker) for broker in cluster.brokers]
    for broker in cluster.brokers:
        broker.start()
    wait_for_lost(cluster)
    cluster.brokers[0].stop()  # the replica outside the ISR must not gain a log by a restart
    cluster.brokers[0].start()
    assert wait_for_lost(cluster)["remedy"].startswith("mount the disk of broker 1")
    cluster.brokers[0].stop()
    mount(cluster.brokers[0], disks[0])
    cluster.brokers[0].start()
    assert end_offset(cluster) == 10


@pytest.mark.parametrize("removed", ["t-0", "t-0/*"])
def test_a_checkpoint_proves_that_a_deleted_log_had_records(start, removed):
    cluster = start(1)
    (broker,) = cluster.brokers
    create(cluster, "t", "0")
    create(cluster, "empty", "0")
    produce(cluster, 10)
    broker.stop()
    for path in [*broker.data.glob(removed), broker.data / "empty-0"]:
        shutil.rmtree(path) if path.is_dir() else path.unlink()
    broker.extra = f"listeners=PLAINTEXT://{cluster.zookeeper}\n"  # this start fails after it has loaded the logs
    assert broker.start(wait=False).process.p.wait(kzlib.LIMIT) == 1
    broker.extra = ""
    for _ in range(2):
        broker.start()
        assert wait_for_lost(cluster)["problem"] == "1 partition is offline (lost log): t-0"
        wait_for_leader(cluster, "empty")
        broker.stop()


def test_a_broker_that_was_killed_before_it_created_a_log_needs_no_command(start):
    """Its checkpoints also list the records of an earlier topic with that name."""
    cluster = start(2)
    victim = next(b for b in cluster.brokers if b.id != controller_id(cluster))
    create(cluster, "t", str(victim.id))
    produce(cluster, 10)
    victim.stop()
    victim.start()
    (controller,) = (b for b in cluster.brokers if b is not victim)
    cluster.tool("topics", "--delete", "--topic", "t", check=0)
    kzlib.wait_for("the deletion", lambda: "Deletion of topic t successfully completed" in controller.process.output())
    victim.process.kill(signal.SIGSTOP)
    create_at_controller = [cluster.kz, "topics", "--bootstrap-server", f"127.0.0.1:{controller.port}", "--create"]
    creation = kzlib.Process(
        [*create_at_controller, "--topic", "t", "--replica-assignment", str(victim.id)], cluster.dir / "create.log"
    )
    state = [cluster.kz, "zk-cli", "-server", cluster.zookeeper, "get", "/brokers/topics/t/partitions/0/state"]
    kzlib.wait_for("the first ISR", lambda: f'"isr":[{victim.id}]' in kzlib.run(*state).stdout)
    victim.kill()
    creation.stop()
    assert not (victim.data / "t-0").exists()
    assert "has lost the logs" not in victim.start().process.output()
    assert end_offset(cluster) == 0


def test_unclean_elections_need_no_command(start):
    cluster = start(1)
    (broker,) = cluster.brokers
    create(cluster, "t", "0", "--config", "unclean.leader.election.enable=true")
    produce(cluster, 10)
    broker.stop()
    unmount(broker)
    broker.start()
    assert end_offset(cluster) == 0
    assert "whose logs it has lost (first: t-0)" in broker.process.output()


def test_a_topic_that_was_deleted_meanwhile_is_no_lost_log(kz, start_dev):
    cluster = start_dev(brokers=3, config={"zookeeper.session.timeout.ms": 40000})
    cluster.kill(2, keep_session=True)  # so it joins the ISR of a topic that it never hears of
    zookeeper = ["--zookeeper", cluster.zookeeper, "--topic", "short-lived"]
    kzlib.run(kz, "topics", "--create", *zookeeper, "--replica-assignment", "2:1:0", check=0)
    kzlib.wait_for("its creation", lambda: "short-lived" in cluster.run("topics", "list"))
    kzlib.run(kz, "topics", "--delete", *zookeeper, check=0)
    kzlib.wait_for("the deletion", lambda: "Deletion of topic short-lived (re)started" in cluster.log())
    cluster.start(2)
    kzlib.wait_for("its end", lambda: "Deletion of topic short-lived successfully completed" in cluster.log())
    assert not re.search("has lost|were not found", cluster.log())
