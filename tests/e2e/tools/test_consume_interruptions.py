"""`kz consume` prints every record, or says what is missing."""

import contextlib
import json
import signal

import pytest

import kzlib
from kzlib.kafka.cluster import Cluster


def lines(prefix, count):
    return "".join(f"{prefix}{i}\n" for i in range(count))


@contextlib.contextmanager
def following(server, topic, tmp_path, *options):
    command = [server.kz, "consume", "-b", server.bootstrap, topic, "-f", *options]
    follower = kzlib.Process(command, tmp_path / "consumed")
    try:
        yield follower
    finally:
        follower.kill()


@contextlib.contextmanager
def frozen_after(follower, line):
    kzlib.wait_for(line, lambda: line in follower.output().splitlines())
    follower.kill(signal.SIGSTOP)
    yield
    follower.kill(signal.SIGCONT)


def assert_fails_with(follower, message):
    kzlib.wait_for("an error or a new record", lambda: message in follower.output() or "new9" in follower.output())
    assert message in follower.output() and follower.wait_for_exit() == 1


@pytest.mark.parametrize("options", ["", "--follow", "-o json", "--tail 1"])
def test_a_full_disk_is_an_error(dev, topic, options):
    dev.create_topic(topic)
    dev.tool("produce", topic, input="one\n", check=0)
    p = kzlib.run("bash", "-c", f'"$0" consume -b {dev.bootstrap} {topic} {options} > /dev/full', dev.kz, check=1)
    assert "No space left on device" in p.stderr


def test_a_recreated_topic_is_an_error(dev, topic, tmp_path):
    dev.create_topic(topic)
    dev.tool("produce", topic, input=lines("old", 5), check=0)
    with following(dev, topic, tmp_path) as follower:
        with frozen_after(follower, "old4"):
            dev.tool("topics", "--delete", "--topic", topic, check=0)
            kzlib.wait_for("the new topic", lambda: dev.tool("topics", "create", topic).returncode == 0)
            dev.tool("produce", topic, input=lines("new", 10), check=0)
        assert_fails_with(follower, "was deleted and created again")


def test_a_group_reads_a_recreated_topic_from_its_start(dev, topic, tmp_path):
    dev.create_topic(topic)
    dev.tool("produce", topic, input=lines("old", 5), check=0)
    with following(dev, topic, tmp_path, "--group", topic) as follower:
        with frozen_after(follower, "old4"):
            dev.tool("topics", "--delete", "--topic", topic, check=0)
            kzlib.wait_for("the new topic", lambda: dev.tool("topics", "create", topic).returncode == 0)
            dev.tool("produce", topic, input=lines("new", 10), check=0)
        kzlib.wait_for("the last record", lambda: "new9" in follower.output())
        assert lines("new", 10) in follower.output()
        assert follower.output().count("was deleted and created again") == 1


@pytest.mark.slow
def test_a_topic_that_is_briefly_unknown_after_an_outage_is_not_deleted(own_dev, topic):
    own_dev.create_topic(topic)
    own_dev.tool("produce", topic, input="first\n", check=0)
    # The retries are 100 ms apart, so the outage is longer than the five seconds that an unknown topic gets.
    for error, times in ("NOT_LEADER_OR_FOLLOWER", 55), ("UNKNOWN_TOPIC_OR_PARTITION", 1):
        fault = "--api", "fetch", "--error", error, "--times", times
        kzlib.run(own_dev.kz, "dev", "fault", "add", *fault, "--data-dir", own_dev.data, check=0)
    assert own_dev.tool("consume", topic, "--follow", "-n", 1, check=0).stdout == "first\n"


def test_deleted_records_are_reported_while_following(dev, topic, tmp_path):
    dev.create_topic(topic)
    dev.tool("produce", topic, input="old\n", check=0)
    offsets = tmp_path / "offsets.json"
    offsets.write_text(json.dumps({"version": 1, "partitions": [{"topic": topic, "partition": 0, "offset": 4}]}))
    with following(dev, topic, tmp_path) as follower:
        with frozen_after(follower, "old"):
            dev.tool("produce", topic, input=lines("new", 4), check=0)
            dev.tool("delete-records", "--offset-json-file", offsets, check=0)
        kzlib.wait_for("the remaining record", lambda: "new3" in follower.output())
        assert "retention deleted 3 offsets" in follower.output()


@pytest.mark.slow
def test_only_an_unclean_election_is_an_error(kz, tmp_path):
    with contextlib.closing(Cluster(kz, tmp_path)) as c:
        unclean = "--config", "unclean.leader.election.enable=true"
        c.tool("topics", "create", "t", "--replica-assignment", "0:1", *unclean, check=0)
        c.wait_in_sync("t")
        with following(c, "t", tmp_path) as follower:
            c.tool("produce", "t", input=lines("kept", 5), check=0)
            kzlib.wait_for("the first records", lambda: "kept4" in follower.output())
            c.brokers[0].stop()
            c.tool("produce", "t", input=lines("lost", 5), check=0)
            with frozen_after(follower, "lost4"):
                c.brokers[1].stop()
                c.brokers[0].start()
                c.wait_everywhere("the unclean leader", "t", lambda found: found[0][0] == 0)
                c.tool("produce", "t", input=lines("new", 10), check=0)
            assert_fails_with(follower, "a new leader has truncated the log from offset 10 to 5")
