"""The tools that consume in a group: each record is written out once, and only what was written out is committed."""

import concurrent.futures
import signal
import subprocess
import time

import pytest

import kzlib

TOOLS = ["console-consumer", "consume"]


def fill(dev, topic, records, partitions=1):
    """Creates a topic. Returns its values, which have 100 bytes each."""
    dev.create_topic(topic, partitions)
    values = [f"{i:0100}" for i in range(records)]
    keyed = "".join(f"{i}\t{value}\n" for i, value in enumerate(values))
    dev.tool("console-producer", "--topic", topic, "--property", "parse.key=true", input=keyed, check=0)
    return values


def member(dev, tool, topic, *options):
    """Returns the command line of a member of the group that has the topic's name."""
    selection = [topic] if tool == "consume" else ["--topic", topic, "--from-beginning"]
    return [str(dev.kz), tool, "--bootstrap-server", dev.bootstrap, "--group", topic, *selection, *options]


def describe_group(dev, group, *options):
    """Returns the cells of the group's rows."""
    table = dev.tool("consumer-groups", "--describe", "--group", group, *options).stdout
    return [line.split() for line in table.splitlines() if line.startswith(group)]


def committed(dev, topic):
    return sum(int(row[3]) for row in describe_group(dev, topic) if row[3].isdigit())


@pytest.mark.slow
@pytest.mark.parametrize(
    "assignor, partitions", [("RangeAssignor", 1), ("RangeAssignor", 2), ("CooperativeStickyAssignor", 2)]
)
@pytest.mark.parametrize("tool", TOOLS)
def test_a_slow_reader_gets_no_record_twice_in_a_rebalance(dev, topic, tmp_path, tool, assignor, partitions):
    values = fill(dev, topic, 20000, partitions)

    def start(client_id):
        """The range assignor gives a single partition to the member with the lower client ID."""
        config = tmp_path / f"{client_id}.properties"
        config.write_text(
            f"client.id={client_id}\nheartbeat.interval.ms=100\nauto.commit.interval.ms=100\n"
            f"partition.assignment.strategy=org.apache.kafka.clients.consumer.{assignor}\n"
        )
        option = "--command-config" if tool == "consume" else "--consumer.config"
        return subprocess.Popen(member(dev, tool, topic, option, config), stdout=subprocess.PIPE, text=True)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        members = [start("a")]
        try:
            lines = [members[0].stdout.readline()]
            members.append(start("b"))
            second = pool.submit(members[1].stdout.readlines)
            kzlib.wait_for(
                "the second member",
                lambda: members[1].poll() is not None or len(describe_group(dev, topic, "--members")) == 2,
            )
            time.sleep(0.5)  # the slow reader: several heartbeats pass while the pipe is full
            first = pool.submit(members[0].stdout.readlines)
            if tool == "consume":
                assert [process.wait(kzlib.LIMIT) for process in members] == [0, 0]
            kzlib.wait_for("the last commit", lambda: committed(dev, topic) == len(values))
        finally:
            for process in members:
                process.kill()
                process.wait()
        lines += first.result() + second.result()

    assert len(lines) == len(values)
    assert {line.strip() for line in lines} == set(values)


@pytest.mark.slow
def test_all_partitions_are_assigned_if_a_cooperative_member_joins_an_eager_one(dev, topic, tmp_path):
    dev.create_topic(topic, 4)
    members = []

    def partition_counts():
        return [row[-1] for row in describe_group(dev, topic, "--members")]

    def join(setting, counts):
        command = member(dev, "console-consumer", topic, "--consumer-property", setting)
        members.append(kzlib.Process(command, tmp_path / f"member-{len(members)}"))
        kzlib.wait_for(f"members with {counts} partitions", lambda: partition_counts() == counts, 30)

    try:
        join("heartbeat.interval.ms=100", ["4"])  # the default strategies are range and cooperative-sticky
        join("partition.assignment.strategy=org.apache.kafka.clients.consumer.CooperativeStickyAssignor", ["2", "2"])
    finally:
        for process in members:
            process.stop(signal.SIGKILL)


@pytest.mark.slow
def test_a_leader_with_a_pattern_assigns_although_a_member_names_a_missing_topic(dev, topic, tmp_path):
    dev.create_topic(topic)
    members = []

    def join(heartbeat_ms, *selection):
        settings = [f"heartbeat.interval.ms={heartbeat_ms}", "allow.auto.create.topics=false"]
        options = [word for setting in settings for word in ("--consumer-property", setting)]
        command = [dev.kz, "console-consumer", "-b", dev.bootstrap, "--group", topic, *selection, *options]
        members.append(kzlib.Process(command, tmp_path / f"member-{len(members)}"))
        stable = ["Stable", str(len(members))]
        kzlib.wait_for(f"{len(members)} members", lambda: describe_group(dev, topic, "--state")[0][-2:] == stable, 30)

    try:
        join(100, "--include", topic)
        join(1000, "--topic", "missing")  # rejoins after the leader has refreshed its metadata
        join(100, "--topic", topic)
    finally:
        for process in members:
            process.stop(signal.SIGKILL)


@pytest.mark.parametrize("tool", [*TOOLS, "verifiable-consumer"])
def test_a_closed_pipe_is_a_failure_and_the_rest_is_not_committed(dev, topic, tool):
    fill(dev, topic, 5000)
    command = member(dev, tool, topic)
    if tool == "verifiable-consumer":
        command = [dev.kz, tool, "-b", dev.bootstrap, "--topic", topic, "--group-id", topic, "--verbose"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) as process:
        next(line for line in process.stdout if "0" * 100 in line)
        process.stdout.close()
        assert process.wait(kzlib.LIMIT) == 1
        assert "standard out" in process.stderr.read().lower()
    assert committed(dev, topic) < 1000  # the pipe holds 64 KiB


@pytest.mark.slow
def test_a_fetch_does_not_time_out_while_the_broker_throttles_it(dev, topic):
    values = fill(dev, topic, 2000)  # slightly more than the quota allows in its window of ten seconds
    quota = "--entity-type", "clients", "--entity-name", topic, "--add-config", "consumer_byte_rate=15000"
    dev.tool("configs", "--alter", *quota, check=0)
    options = "--consumer-property", f"client.id={topic}", "--consumer-property", "request.timeout.ms=2000"
    consumed = kzlib.run(*member(dev, "console-consumer", topic, "--max-messages", len(values), *options), check=0)
    assert consumed.stdout.split() == values
    assert "throttles this client" in consumed.stderr and "does not respond" not in consumed.stderr


def test_a_full_disk_is_a_failure_and_nothing_is_committed(dev, topic):
    fill(dev, topic, 3)
    with open("/dev/full", "w") as full:
        failed = subprocess.run(member(dev, "consume", topic), stdout=full, stderr=subprocess.PIPE, timeout=kzlib.LIMIT)
    assert failed.returncode == 1 and b"No space left on device" in failed.stderr
    assert committed(dev, topic) == 0


def test_a_rejected_commit_is_a_failure(own_dev, topic):
    fill(own_dev, topic, 3)
    fault = "--api", "offset-commit", "--error", "GROUP_AUTHORIZATION_FAILED"
    kzlib.run(own_dev.kz, "dev", "fault", "add", *fault, "--data-dir", own_dev.data, check=0)
    for tool in TOOLS:
        failed = kzlib.run(*member(own_dev, tool, topic, "--max-messages", "3"), check=1)
        assert "The offset commit failed with GROUP_AUTHORIZATION_FAILED" in failed.stderr


@pytest.mark.slow
def test_consume_ends_although_its_log_has_become_shorter(own_dev, topic):
    fill(own_dev, topic, 10)
    fault = "--api", "offset-fetch", "--error", "COORDINATOR_LOAD_IN_PROGRESS"
    kzlib.run(own_dev.kz, "dev", "fault", "add", *fault, "--data-dir", own_dev.data, check=0)
    with subprocess.Popen(member(own_dev, "consume", topic), stdout=subprocess.PIPE, text=True) as process:
        try:
            kzlib.wait_for("the member", lambda: topic in own_dev.tool("consumer-groups", "--list").stdout)
            kzlib.freeze(process.pid)
            own_dev.tool("topics", "--delete", "--topic", topic, check=0)
            values = fill(own_dev, topic, 3)
            kzlib.run(own_dev.kz, "dev", "fault", "clear", "--data-dir", own_dev.data, check=0)
            process.send_signal(signal.SIGCONT)
            assert process.communicate(timeout=kzlib.LIMIT)[0].split() == values
        finally:
            process.kill()
    assert process.returncode == 0
