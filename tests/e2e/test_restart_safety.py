"""Brokers that come back with less data than they had, and copies of a running broker's directory."""

import contextlib
import json
import os
import shutil
import signal
import urllib.request

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Broker, Cluster
from kzlib.scenarios import lossy_restart
from kzlib.scenarios.lossy_restart import create, produce

# Frozen brokers must keep their sessions, also on a slow machine.
CONFIG = "zookeeper.session.timeout.ms=20000\ncontrolled.shutdown.max.retries=0\n"
UNCLEAN_ELECTION = "leader-election", "--election-type", "unclean", "--all-topic-partitions"


@pytest.fixture
def cluster(kz, tmp_path):
    ports = {}
    created = Cluster(
        kz, tmp_path, extra=CONFIG, extra_of=lambda b: f"kz.metrics.port={ports.setdefault(b.id, kzlib.free_port())}\n"
    )
    created.metrics = lambda b: urllib.request.urlopen(f"http://127.0.0.1:{ports[b.id]}/metrics").read().decode()
    yield created
    created.close()


@pytest.fixture
def single(kz, tmp_path):
    created = Cluster(kz, tmp_path, implementations=["kz"], extra=CONFIG)
    yield created
    created.close()


def stop_leader_last(cluster):
    """Stops the brokers so that broker 0 is the last ISR member of t-0. Returns the log, which is the same on all
    three."""
    create(cluster, cluster.brokers)
    produce(cluster)
    first, second, third = cluster.brokers
    produce(cluster, 1, "last")  # propagates the high watermark of the earlier records to the followers
    for b, isr in ((third, [0, 1]), (second, [0])):
        b.stop()
        kzlib.wait_for("the ISR to shrink", lambda: cluster.partitions("t", first)[0][2] == isr)
    first.stop()
    return cluster.logs("t", 0)[0]


def kill_all_unseen(cluster):
    """No controller sees a failure, so the ISRs stay as they are."""
    for b in cluster.brokers:
        b.process.kill(signal.SIGSTOP)
    for b in cluster.brokers:
        b.kill()


def fail_to_start(cluster, broker):
    """A start that loads the logs and then finds its port taken."""
    extra, broker.extra = broker.extra, f"listeners=PLAINTEXT://{cluster.zookeeper}\n"
    broker.start(wait=False)
    assert broker.process.p.wait(kzlib.LIMIT) == 1
    broker.extra = extra


def offline_in_metadata(broker):
    with contextlib.closing(kafkawire.Connection(broker.port)) as connection:
        return connection.ask("Metadata", 5, Topics=[dict(Name="t")])["Topics"][0]["Partitions"][0]["OfflineReplicas"]


def offline_replicas(cluster):
    found = json.loads(cluster.tool("status", "-o", "json", check=1).stdout)["offline_replicas"]
    return [(r["state"], r["log_end_offset"], r["awaited"]) for r in found if r["partition"] == "t-0"]


def wait_equal_logs(cluster):
    cluster.wait_in_sync("t")
    kzlib.wait_for("equal logs", lambda: len(logs := cluster.logs("t", 0)) == 3 and len(set(logs.values())) == 1)
    return cluster.logs("t", 0)[0]


@pytest.mark.parametrize("starts_first", ["a newer log", "the old log"])
def test_the_best_log_leads_after_zookeeper_returns_to_an_older_state(cluster, starts_first):
    state = "/brokers/topics/t/partitions/0/state"
    zk_cli = [cluster.kz, "zk-cli", "-server", cluster.zookeeper]
    create(cluster, cluster.brokers)
    produce(cluster, 10)
    backup = next(
        line for line in kzlib.run(*zk_cli, "get", state, check=0).stdout.splitlines() if "leader_epoch" in line
    )
    first, second, third = cluster.brokers
    first.stop()  # the leader in the backup misses the later records
    produce(cluster, 10, "later")
    third.stop()
    second.stop()
    best = cluster.logs("t", 0)[second.id]
    kzlib.run(*zk_cli, "set", state, backup, check=0)
    if (
        starts_first == "the old log"
    ):  # it has no evidence that ZooKeeper is old, so docs/backup-restore.md deletes the run ids
        for b in cluster.brokers:
            kzlib.run(*zk_cli, "delete", f"/brokers/seqid/kz-run-{b.id}", check=0)
    for b in (first, third, second) if starts_first == "the old log" else (third, first, second):
        b.start()
    assert wait_equal_logs(cluster) == best
    assert starts_first == "the old log" or "ZooKeeper is older than this broker's logs" in third.process.output()


@pytest.mark.parametrize(
    "restore", [["delete"], ["set", '{"version":1,"broker":0,"block_start":"0","block_end":"0"}']], ids=lambda r: r[0]
)
def test_producer_ids_are_not_issued_again_after_zookeeper_returns_to_an_older_state(single, restore):
    (broker,) = single.brokers
    single.create_topic("t", 1, 1)
    produce(single, 5)
    produce(single, 5)
    broker.stop()
    kzlib.run(
        single.kz, "zk-cli", "-server", single.zookeeper, restore[0], "/latest_producer_id_block", *restore[1:], check=0
    )
    broker.start()
    produce(single, 5)
    assert single.tool("get-offsets", "--topic", "t", check=0).stdout == "t:0:15\n"
    broker.stop()
    assert "which ZooKeeper has not issued" not in broker.start().process.output()


@pytest.mark.parametrize("loss", ["tail", "disk", "old copy"])
def test_controller_that_restarts_undetected_loses_no_acknowledged_record(cluster, loss):
    lossy_restart.restart_undetected(cluster, loss)


@pytest.mark.parametrize("remedy", ["unclean election", "restored disk"])
def test_the_last_isr_member_does_not_lead_with_an_empty_disk(cluster, remedy):
    full_log = stop_leader_last(cluster)
    last = cluster.brokers[0]
    last.data.rename(cluster.dir / "unmounted")
    for b in cluster.brokers[::-1]:
        b.start()
    last.kill()  # the data loss must be remembered after a crash, when the directory is no longer empty
    last.start()
    assert "It will not lead them" in last.process.output() and "--election-type unclean" in last.process.output()
    kzlib.wait_for(
        "the controller to mark the replica offline",
        lambda: any("replicas on broker 0 as offline" in b.process.output() for b in cluster.brokers),
    )
    cluster.wait_everywhere("no leader", "t", lambda found: found[0][0] == -1)
    assert cluster.logs("t", 0) == {1: full_log, 2: full_log}
    kzlib.wait_for("the metadata to list the replica as offline", lambda: offline_in_metadata(last) == [0])
    assert "its data is missing" in cluster.tool("status", check=1).stdout
    assert offline_replicas(cluster)[0] == ("no log", None, True)
    assert "t-0: broker 1 would lead" in cluster.tool(*UNCLEAN_ELECTION, "--dry-run", check=0).stdout

    if remedy == "unclean election":
        cluster.tool(*UNCLEAN_ELECTION, check=0)
    else:
        last.stop()
        shutil.rmtree(last.data)
        (cluster.dir / "unmounted").rename(last.data)
        last.start()
    assert wait_equal_logs(cluster) == full_log


def test_a_failed_start_does_not_hide_that_a_log_is_shorter_than_its_checkpoint(cluster):
    full_log = stop_leader_last(cluster)
    last = cluster.brokers[0]
    last.start().kill()  # its session file now says that this run lost nothing
    os.truncate(last.data / "t-0" / f"{0:020}.log", len(full_log) // 2)
    fail_to_start(cluster, last)
    for b in cluster.brokers:
        b.start()
    assert wait_equal_logs(cluster) == full_log


def test_a_gap_that_recovery_leaves_in_a_log_is_reported(single):
    (broker,) = single.brokers
    single.tool("topics", "--create", "--topic", "t", "--config", "segment.bytes=1000", check=0)
    produce(single, 40)
    broker.stop()
    _, damaged, following, *_ = sorted((broker.data / "t-0").glob("*.log"))
    damaged.write_bytes(damaged.read_bytes()[:-1])
    damaged.with_suffix(".index").unlink()
    lost = int(following.stem) - 1
    assert f"now has a gap from offset {lost} to {lost}," in broker.start().process.output()


@pytest.mark.parametrize("loss", ["second disk", "hot backup", "directory, then a failed start"])
def test_lost_log_is_not_mistaken_for_one_that_was_never_created(kz, tmp_path, loss):
    cluster = Cluster(
        kz,
        tmp_path,
        implementations=["kz"] * 2,
        log_dirs=2,
        extra=CONFIG + "replica.high.watermark.checkpoint.interval.ms=50\n",
    )
    try:
        last, follower = cluster.brokers
        cluster.tool("topics", "--create", "--topic", "fills-the-first-disk", "--replica-assignment", "0", check=0)
        kzlib.wait_for("its log", (last.data / "fills-the-first-disk-0").exists)
        last.process.kill(signal.SIGSTOP)
        for directory in last.dirs:
            shutil.copytree(directory, f"{directory}.backup")
        last.process.kill(signal.SIGCONT)
        create(cluster, cluster.brokers)
        produce(cluster, 5)
        kzlib.wait_for("a checkpoint", lambda: "t 0 5" in (last.dirs[1] / "replication-offset-checkpoint").read_text())
        follower.stop()
        kzlib.wait_for("the ISR to shrink", lambda: cluster.partitions("t", last)[0][2] == [0])
        last.kill()
        if loss == "second disk":
            shutil.rmtree(last.dirs[1])
        elif loss == "hot backup":
            for directory in last.dirs:
                shutil.rmtree(directory)
                shutil.copytree(f"{directory}.backup", directory)
        else:
            shutil.rmtree(last.dirs[1] / "t-0")
            fail_to_start(cluster, last)
        last.start()
        assert "It will not lead them" in last.process.output()
    finally:
        cluster.close()


def test_a_backup_from_a_clean_shutdown_does_not_lead_after_all_brokers_were_killed(cluster):
    create(cluster, cluster.brokers)
    victim = cluster.brokers[0]
    victim.stop()
    shutil.copytree(victim.data, cluster.dir / "backup")
    victim.start()
    cluster.wait_in_sync("t")
    produce(cluster)
    full_log = wait_equal_logs(cluster)
    kill_all_unseen(cluster)
    shutil.rmtree(victim.data)
    (cluster.dir / "backup").rename(victim.data)
    for b in cluster.brokers:
        b.start()
    assert wait_equal_logs(cluster) == full_log


def test_the_last_replica_does_not_leave_the_isr_to_a_former_replica(cluster):
    """A controller that dies during a reassignment can leave such an ISR."""
    zk_cli = [cluster.kz, "zk-cli", "-server", cluster.zookeeper]
    create(cluster, cluster.brokers)
    produce(cluster)
    kill_all_unseen(cluster)
    topic = json.loads(
        next(
            line
            for line in kzlib.run(*zk_cli, "get", "/brokers/topics/t", check=0).stdout.splitlines()
            if "topic_id" in line
        )
    )
    kzlib.run(
        *zk_cli,
        "set",
        "/brokers/topics/t",
        json.dumps(dict(topic, partitions={"0": [0, 1]}), separators=(",", ":")),
        check=0,
    )
    for b in cluster.brokers[:2]:
        kzlib.run(*zk_cli, "delete", f"/brokers/seqid/kz-run-{b.id}", check=0)  # as after a power failure
        b.start()
    cluster.wait_in_sync("t")
    assert cluster.tool("get-offsets", "--topic", "t", check=0).stdout == f"t:0:{lossy_restart.RECORDS}\n"


def shorten_log(broker, log, fraction):
    """Leaves the broker's clean shutdown marker in place, as a careless restore would."""
    os.truncate(broker.data / "t-0" / f"{0:020}.log", int(len(log) * fraction))


def test_the_best_log_leads_when_the_last_isr_member_lost_records(cluster):
    full_log = stop_leader_last(cluster)
    last, second, third = cluster.brokers
    shorten_log(last, full_log, 0.3)
    shorten_log(second, full_log, 0.6)
    last.start()
    second.start()
    kzlib.wait_for(
        "both replicas to report",
        lambda: [end is not None for _, end, _ in offline_replicas(cluster)] == [True, True, False],
    )
    (_, short, _), (_, longer, _), absent = offline_replicas(cluster)
    assert 0 < short < longer <= lossy_restart.RECORDS and absent == ("down", None, True)
    status = cluster.tool("status", check=1).stdout
    assert "replicas of offline partitions" in status and "start broker 2, or accept data loss" in status
    preview = cluster.tool(*UNCLEAN_ELECTION, "--dry-run", check=0).stdout
    assert (
        f"t-0: broker 1 would lead (end offset {longer}, leader epoch 0); any newer records on broker 2 would be lost"
        in preview
    )

    third.start()
    assert wait_equal_logs(cluster) == full_log


def test_status_shows_that_a_partition_waits_for_a_replica_with_the_log_of_another_topic(cluster):
    shorten_log(cluster.brokers[0], stop_leader_last(cluster), 0.5)
    (cluster.brokers[2].data / "t-0" / "partition.metadata").write_text("version: 0\ntopic_id: AAAAAAAAAAcAAAAAAAAABw")
    for b in cluster.brokers:
        b.start()
    kzlib.wait_for(
        "broker 2 alone to be awaited",
        lambda: [awaited for _, _, awaited in offline_replicas(cluster)] == [False, False, True],
    )


def test_followers_save_the_committed_records_that_an_unclean_election_gives_up(cluster):
    full_log = stop_leader_last(cluster)
    last = cluster.brokers[0]
    shorten_log(last, full_log, 0.5)
    last.start()
    cluster.wait_everywhere("no leader", "t", lambda found: found[0][0] == -1)
    cluster.tool(*UNCLEAN_ELECTION, check=0)
    for b in cluster.brokers[1:]:
        b.start()
    kept = wait_equal_logs(cluster)
    assert len(kept) < len(full_log)
    for follower in cluster.brokers[1:]:
        (saved,) = follower.data.glob("t-0/set-aside-offsets-*/*.log")
        assert kept + saved.read_bytes() == full_log
        assert "Possible data loss" in follower.process.output() and str(saved.parent) in follower.process.output()
        assert "\nkz_replicas_with_set_aside_records 1\n" in cluster.metrics(follower)
    assert str(saved.parent) in cluster.tool("status").stdout
    assert str(saved.parent) in kzlib.run(cluster.kz, "doctor", follower.process.p.args[-1]).stdout
    assert "payload: r99" in kzlib.run(cluster.kz, "dump-log", "--print-data-log", "--files", saved, check=0).stdout

    assert kzlib.run(cluster.kz, "set-aside", saved.parent, "-b", "127.0.0.1:1", check=0).stdout.endswith("  last0\n")
    saved.write_bytes(full_log)  # the partition still has the first records, which must not be produced again
    assert cluster.tool("set-aside", saved.parent, "--missing", check=0).stdout.count("\n") < lossy_restart.RECORDS
    cluster.tool("set-aside", saved.parent, "--replay", check=0)
    assert cluster.tool("consume", "t", check=0).stdout.split() == [
        *(f"r{i}" for i in range(lossy_restart.RECORDS)),
        "last0",
    ]


def test_brokers_that_were_all_killed_serve_again_without_the_one_that_stays_down(cluster):
    create(cluster, cluster.brokers)
    produce(cluster)
    kill_all_unseen(cluster)
    for b in cluster.brokers[1:]:
        b.start()
    produce(cluster, 1, "after")
    assert cluster.tool("get-offsets", "--topic", "t", check=0).stdout == f"t:0:{lossy_restart.RECORDS + 1}\n"


def test_an_old_copy_of_a_recreated_topic_is_set_aside_and_replicated_again(cluster):
    create(cluster, cluster.brokers)
    produce(cluster, 5, "old")
    victim = cluster.brokers[2]
    victim.stop()
    shutil.copytree(victim.data, cluster.dir / "backup")
    victim.start()
    cluster.tool("topics", "--delete", "--topic", "t", check=0)
    kzlib.wait_for(
        "the deletion",
        lambda: (
            "t"
            not in kzlib.run(
                cluster.kz, "zk-cli", "-server", cluster.zookeeper, "ls", "/brokers/topics", check=0
            ).stdout.splitlines()[-1]
        ),
    )
    create(cluster, cluster.brokers)
    produce(cluster, 5, "new")
    victim.stop()
    shutil.rmtree(victim.data)
    (cluster.dir / "backup").rename(victim.data)
    victim.start()
    log = wait_equal_logs(cluster)
    assert b"new4" in log and b"old" not in log
    (saved,) = victim.data.glob("t-0/set-aside-topic-*/*.log")
    assert b"old4" in saved.read_bytes()


@pytest.mark.parametrize("expired", [False, True])
def test_no_isr_member_replaces_its_log_when_zookeeper_loses_the_topic_id(cluster, expired):
    def zk(*command):
        return kzlib.run(cluster.kz, "zk-cli", "-server", cluster.zookeeper, *command, check=0).stdout.splitlines()[-1]

    def rewrite_topic(data):
        zk("set", "/brokers/topics/t", data)
        zk("delete", "/controller")

    create(cluster, cluster.brokers)
    produce(cluster, 5)
    if expired:
        offsets = cluster.dir / "offsets.json"
        offsets.write_text(json.dumps({"version": 1, "partitions": [{"topic": "t", "partition": 0, "offset": 5}]}))
        cluster.tool("delete-records", "--offset-json-file", offsets, check=0)
    log, topic = wait_equal_logs(cluster), zk("get", "/brokers/topics/t")
    rewrite_topic(
        json.dumps({"version": 1, "partitions": {"0": [0, 1, 2]}})
    )  # as the tools of Kafka 2.7 do with --zookeeper
    for b in cluster.brokers:
        kzlib.wait_for("the error", lambda: f"set topic_id to {json.loads(topic)['topic_id']}" in b.process.output())
    assert wait_equal_logs(cluster) == log
    rewrite_topic(topic)
    produce(cluster, 1, "last")
    assert wait_equal_logs(cluster).startswith(log)


def test_a_follower_fetches_the_records_that_a_corrupt_offset_has_hidden(cluster):
    create(cluster, cluster.brokers)
    produce(cluster, 5)
    log, victim = wait_equal_logs(cluster), cluster.brokers[2]
    victim.kill()
    corrupt = bytearray(log)
    corrupt[2 * len(log) // 5 + 5] ^= 1  # the third batch's base offset, which its CRC does not cover
    (victim.data / f"t-0/{0:020}.log").write_bytes(corrupt)
    victim.start()
    assert wait_equal_logs(cluster) == log


@pytest.mark.parametrize("broker_id, error", [(0, "Broker id 0 is taken"), (9, "doesn't match stored broker.id")])
def test_broker_on_a_copied_directory_does_not_affect_the_running_broker(single, broker_id, error):
    def registration():
        return kzlib.run(
            single.kz, "zk-cli", "-server", single.zookeeper, "stat", "/brokers/ids/0", check=0
        ).stdout.partition("cZxid")[2]

    before = registration()
    copy = Broker(single, broker_id)
    copy.dirs, copy.starts = [single.dir / "copy"], 100
    shutil.copytree(single.brokers[0].data, copy.dirs[0])
    copy.start(wait=False)
    assert copy.process.p.wait(kzlib.LIMIT) == 1
    assert error in copy.process.output()
    assert registration() == before != ""


def test_a_killed_broker_closes_its_old_session_even_after_a_failed_start(single):
    (broker,) = single.brokers
    assert (broker.data / ".kz_zookeeper_session").stat().st_mode & 0o777 == 0o600
    os.kill(lossy_restart.watchdog(broker), signal.SIGKILL)
    broker.kill()
    fail_to_start(single, broker)
    assert "Closing session" not in broker.process.output()
    broker.start()
    assert "Closing session" in broker.process.output() and "waiting for its expiry" not in broker.process.output()


def test_a_stopped_watchdog_does_not_delay_the_shutdown(single):
    (broker,) = single.brokers
    os.kill(lossy_restart.watchdog(broker), signal.SIGSTOP)
    broker.process.p.terminate()
    broker.process.p.wait(kzlib.LIMIT)


@pytest.fixture
def four(kz, tmp_path):
    created = Cluster(kz, tmp_path, implementations=["kz"] * 4, extra=CONFIG)
    yield created
    created.close()


def take_offline(cluster):
    """Creates t-0 on the brokers other than the controller, and stops them, the leader last. Returns the controller,
    the replicas and their common log."""
    controller = lossy_restart.controller(cluster)
    replicas = [b for b in cluster.brokers if b is not controller]
    create(cluster, replicas)
    produce(cluster)
    produce(cluster, 1, "last")  # propagates the high watermark of the earlier records to the followers
    for b in replicas[:0:-1]:
        b.stop()
        kzlib.wait_for("the ISR to shrink", lambda: b.id not in cluster.partitions("t", controller)[0][2])
    replicas[0].stop()
    kzlib.wait_for("no leader", lambda: cluster.partitions("t", controller)[0][0] == -1)
    return controller, replicas, cluster.logs("t", 0)[replicas[0].id]


@contextlib.contextmanager
def unclean_election(controller, reporter, silent):
    """Runs the body after `reporter` has reported its log, while the controller waits for the report of `silent`."""
    server = f"127.0.0.1:{controller.port}"
    silent.process.kill(signal.SIGSTOP)
    with contextlib.closing(kafkawire.Connection(controller.port)) as connection:
        sent = connection.send("ElectLeaders", 2, ElectionType=1, TopicPartitions=None, TimeoutMs=0)
        # The controller sends its requests to a broker in order, so this topic's LeaderAndIsr follows the report.
        marker = "--create", "--topic", "marker", "--replica-assignment", reporter.id
        kzlib.run(controller.cluster.kz, "topics", "--bootstrap-server", server, *marker, check=0)
        kzlib.wait_for("the report", (reporter.data / "marker-0").exists)
        yield
        silent.process.kill(signal.SIGCONT)
        connection.receive(sent)


def elected(cluster, controller):
    kzlib.wait_for("a leader", lambda: cluster.partitions("t", controller)[0][0] >= 0)
    return cluster.partitions("t", controller)[0][0]


def test_an_unclean_election_ignores_the_report_of_a_replica_that_has_lost_records_since(four):
    controller, (_, victim, silent), full_log = take_offline(four)
    victim.start()
    silent.start()
    with unclean_election(controller, victim, silent):
        victim.kill()
        shorten_log(victim, full_log, 0.5)
        victim.start()
    four.tool(*UNCLEAN_ELECTION)  # has an effect only on a machine so slow that the first one ended before the restart
    assert elected(four, controller) == silent.id


def test_an_unclean_election_includes_a_replica_that_returns_while_the_logs_are_compared(four):
    controller, (last, silent, best), full_log = take_offline(four)
    for b in silent, last:  # in this order, the controller has read the newest state
        shorten_log(b, full_log, 0.5)
        b.start()
    with unclean_election(controller, last, silent):
        best.start()
    assert elected(four, controller) == best.id
