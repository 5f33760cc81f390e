"""Brokers that come back with less data than they had, and copies of a running broker's directory."""

import contextlib
import json
import os
import re
import shutil
import signal
import urllib.request

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Broker, Cluster
from kzlib.scenarios import lossy_restart
from kzlib.scenarios.lossy_restart import create, produce

# No wait for a replica ends, also on a slow machine.
CONFIG = "controlled.shutdown.max.retries=0\nkz.leader.election.wait.ms=-1\n"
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
    if starts_first == "the old log":  # it cannot know that ZooKeeper is old, so docs/backup-restore.md says this
        for b in cluster.brokers:
            (b.data / ".kafka_cleanshutdown").unlink()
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


def test_the_last_isr_member_does_not_lead_with_an_empty_disk(cluster):
    full_log = stop_leader_last(cluster)
    last = cluster.brokers[0]
    shutil.rmtree(last.data)
    last.start()
    kzlib.wait_for("a lost log", lambda: offline_replicas(cluster)[0] == ("lost", None, False))
    last.stop()  # this marker must not vouch for the empty log
    for b in cluster.brokers:
        b.start()
    assert wait_equal_logs(cluster) == full_log


def test_the_last_leader_leads_at_once_after_a_clean_shutdown(cluster):
    stop_leader_last(cluster)
    fail_to_start(cluster, cluster.brokers[0])
    cluster.brokers[0].start()
    cluster.wait_everywhere("a leader", "t", lambda found: found[0][0] == 0)


def test_a_failed_start_does_not_hide_that_a_log_has_lost_records(cluster):
    full_log = stop_leader_last(cluster)
    last = cluster.brokers[0]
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


@pytest.mark.parametrize("stale", [0, 2], ids=["the last ISR member", "another replica"])
def test_a_log_with_another_topic_id_does_not_lead(cluster, stale):
    full_log = stop_leader_last(cluster)
    shorten_log(cluster.brokers[0], full_log, 0.5)
    metadata = cluster.brokers[stale].data / "t-0" / "partition.metadata"
    metadata.write_text("version: 0\ntopic_id: AAAAAAAAAAcAAAAAAAAABw")
    for b in cluster.brokers:
        b.start()
    if stale == 0:  # as with Apache, the partition waits for its ISR
        expected = [("unusable", None, True), ("up", 101, False), ("up", 101, False)]
        kzlib.wait_for("the status", lambda: offline_replicas(cluster) == expected)
    else:
        cluster.wait_everywhere("a leader", "t", lambda found: found[0][0] in (0, 1) and found[0][2] == [0, 1])

    cluster.brokers[stale].stop()
    shutil.rmtree(metadata.parent)
    cluster.brokers[stale].start()
    assert wait_equal_logs(cluster) == full_log


def test_status_shows_how_long_a_partition_waits(kz, tmp_path):
    with contextlib.closing(Cluster(kz, tmp_path, extra=CONFIG + "kz.leader.election.wait.ms=600000\n")) as cluster:
        shorten_log(cluster.brokers[0], stop_leader_last(cluster), 0.5)
        cluster.brokers[0].start()
        advice = kzlib.wait_for(
            "the wait", lambda: re.search(r"start brokers 1, 2, or wait (\d+) s", cluster.tool("status").stdout)
        )
        assert 300 < int(advice[1]) <= 601


def test_status_promises_no_election_after_the_isr_has_failed_again(kz, tmp_path):
    with contextlib.closing(Cluster(kz, tmp_path, extra=CONFIG + "kz.leader.election.wait.ms=600000\n")) as cluster:
        full_log = stop_leader_last(cluster)
        last, shorter, _ = cluster.brokers
        shorten_log(last, full_log, 0.6)
        shorten_log(shorter, full_log, 0.3)
        shorter.start()
        last.start()
        kzlib.wait_for("the wait", lambda: ", or wait " in cluster.tool("status").stdout)
        last.kill()
        kzlib.wait_for("the remedy", lambda: "start broker 0, or accept data loss" in cluster.tool("status").stdout)


def test_an_emptied_replica_does_not_lead_when_zookeeper_has_lost_the_topic_id(cluster):
    full_log = stop_leader_last(cluster)
    last, *others = cluster.brokers
    (last.data / "t-0" / "partition.metadata").write_text("version: 0\ntopic_id: AAAAAAAAAAcAAAAAAAAABw")
    for b in others:
        shutil.rmtree(b.data / "t-0")
    for b in cluster.brokers:
        b.start()
    kzlib.wait_for("the cause", lambda: "has topic id" in cluster.tool("status").stdout)
    cluster.create_topic("later", 1, 3)  # the controller has had the reports by now
    assert cluster.partitions("t", last)[0][0] == -1 and cluster.logs("t", 0)[0] == full_log


def test_status_advises_no_unclean_election_without_a_replica(cluster):
    cluster.tool("topics", "--create", "--topic", "t", "--replica-assignment", "2", check=0)
    cluster.brokers[2].stop()
    status = kzlib.wait_for("the problem", lambda: "is offline" in (out := cluster.tool("status").stdout) and out)
    assert "start broker 2; no replica is available" in status and "--election-type unclean" not in status


@pytest.mark.slow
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


def write_keyed(cluster, count):
    """Writes `count` records with the same key, one per batch."""
    kzlib.run(
        "kcat", "-b", cluster.bootstrap, "-P", "-t", "t", "-K", ":", "-X", "acks=all", "-X", "batch.num.messages=1",
        input="key:value\n" * count, check=0,
    )  # fmt: skip


@contextlib.contextmanager
def late_replica(kz, directory, policy, kept):
    """All brokers crash. Two return with the fraction `kept` of the log, and take a write after the wait. Yields the
    third broker once it has caught up, and the log from before the crash. No checkpoint says what was committed."""
    config = CONFIG + "kz.leader.election.wait.ms=500\nreplica.high.watermark.checkpoint.interval.ms=3600000\n"
    with contextlib.closing(Cluster(kz, directory, extra=config + f"log.cleanup.policy={policy}\n")) as cluster:
        create(cluster, cluster.brokers)
        write_keyed(cluster, 100)
        full_log = wait_equal_logs(cluster)
        kill_all_unseen(cluster)
        late, *early = cluster.brokers
        for b in early:
            if kept < 1:
                shorten_log(b, full_log, kept)
            b.start(wait=False)
        for b in early:
            b.wait_ready()
        write_keyed(cluster, 1)
        late.start()
        wait_equal_logs(cluster)
        yield late, full_log


@pytest.mark.slow
@pytest.mark.parametrize("policy", ["delete", "compact"])
def test_a_replica_that_returns_after_the_wait_reports_the_records_that_the_leader_lacks(kz, tmp_path, policy):
    with late_replica(kz, tmp_path, policy, kept=0.5) as (late, full_log):
        (saved,) = late.data.glob("t-0/set-aside-offsets-*/*.log")
        assert full_log.endswith(saved.read_bytes())


@pytest.mark.slow
@pytest.mark.parametrize("policy", ["delete", "compact"])
def test_a_replica_that_returns_after_the_wait_reports_nothing_if_the_leader_has_its_records(kz, tmp_path, policy):
    with late_replica(kz, tmp_path, policy, kept=1) as (late, _):
        assert not list(late.data.glob("t-0/set-aside-offsets-*"))
        assert "Possible data loss" not in late.process.output()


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
    kzlib.freeze(lossy_restart.watchdog(broker))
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


@pytest.mark.slow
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
