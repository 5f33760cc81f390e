"""The console producer, console consumer, topics and zk-cli against a running kz: round trips, groups, signals and
closed pipes."""

import itertools
import shlex
import signal
import subprocess
import threading

import pytest

import kzlib


def produce(dev, topic, text, *args, check=0):
    return dev.tool("console-producer", "--topic", topic, *args, input=text, check=check)


def consume(dev, topic, count, *args, check=0):
    return dev.tool(
        "console-consumer", "--topic", topic, "--from-beginning", "--max-messages", count, *args, check=check
    )


@pytest.mark.parametrize("codec", ["none", "gzip", "snappy", "lz4", "zstd"])
def test_every_codec_round_trip(dev, topic, codec):
    dev.create_topic(topic, 1)
    text = "".join(f"line {i} " + "x" * (i % 300) + "\n" for i in range(3000))
    produce(dev, topic, text, "--compression-codec", codec)
    p = consume(dev, topic, 3000)
    assert p.stdout == text
    assert p.stderr == "Processed a total of 3000 messages\n"


def test_keys_headers_and_nulls(dev, topic):
    dev.create_topic(topic, 1)
    produce(
        dev, topic, "a:1,b:-\tk\tv\n-\t-\t-\r\nx:\tk2\tlast without an end", "--property", "parse.key=true",
        "--property", "parse.headers=true", "--property", "null.marker=-",
    )  # fmt: skip
    p = consume(
        dev, topic, 3, "--property", "print.key=true", "--property", "print.headers=true",
        "--property", "print.offset=true", "--property", "print.partition=true", "--property", "key.separator=|",
    )  # fmt: skip
    assert p.stdout == (
        "Partition:0|Offset:0|a:1,b:null|k|v\n"
        "Partition:0|Offset:1|NO_HEADERS|null|null\n"
        "Partition:0|Offset:2|x:|k2|last without an end\n"
    )


def test_invalid_line_stops_the_producer_after_delivering_earlier_lines(dev, topic):
    dev.create_topic(topic, 1)
    p = produce(dev, topic, "k\tv\nnokey\nk\tw\n", "--property", "parse.key=true", check=1)
    assert p.stderr.splitlines()[0] == "kz console-producer: No key separator found on line number 2: 'nokey'"
    assert consume(dev, topic, 1).stdout == "v\n"


def test_sync_and_acks(dev, topic):
    dev.create_topic(topic, 1)
    produce(dev, topic, "a\nb\n", "--sync")
    produce(dev, topic, "c\n", "--request-required-acks", "0")
    produce(dev, topic, "d\n", "--request-required-acks", "1")
    assert sorted(consume(dev, topic, 4).stdout.split()) == ["a", "b", "c", "d"]


def test_partition_and_offset(dev, topic):
    dev.create_topic(topic, 1)
    produce(dev, topic, "a\nb\nc\n")
    p = dev.tool("console-consumer", "--topic", topic, "--partition", 0, "--offset", 1, "--max-messages", 2, check=0)
    assert p.stdout == "b\nc\n"
    p = dev.tool("console-consumer", "--topic", topic, "--partition", 0, "--timeout-ms", 500, check=0)
    assert p.stdout == ""
    logger = "org.apache.kafka.tools.consumer.ConsoleConsumer"
    assert f"ERROR Error processing message, terminating consumer process:  ({logger})" in p.stderr
    assert p.stderr.splitlines()[-2:] == [
        "org.apache.kafka.common.errors.TimeoutException",
        "Processed a total of 0 messages",
    ]


def test_include_subscribes_to_all_matching_topics(dev, topic):
    for i in range(2):
        dev.create_topic(f"{topic}.{i}", 1)
        produce(dev, f"{topic}.{i}", f"v{i}\n")
    p = dev.tool("console-consumer", "--include", topic + r"\.[01]", "--from-beginning", "--max-messages", 2, check=0)
    assert sorted(p.stdout.split()) == ["v0", "v1"]


def test_group_resumes_from_its_committed_offsets(dev, topic):
    dev.create_topic(topic, 3)
    produce(dev, topic, "".join(f"{i}\n" for i in range(30)))
    first = consume(dev, topic, 10, "--group", topic).stdout.split()
    second = consume(dev, topic, 20, "--group", topic).stdout.split()
    assert sorted(first + second, key=int) == [str(i) for i in range(30)]


def test_a_group_misses_nothing_between_two_runs(dev, topic):
    """The first run starts at the log end and receives nothing. It must still commit that position."""
    dev.create_topic(topic, 1)
    with subprocess.Popen(
        [
            str(dev.kz),
            "console-consumer",
            "--bootstrap-server",
            dev.bootstrap,
            "--topic",
            topic,
            "--group",
            topic,
            "--consumer-property",
            "auto.commit.interval.ms=100",
        ],
        stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL,
    ) as p:
        kzlib.wait_for(
            "the commit",
            lambda: (
                '"current_offset":0' in dev.tool("consumer-groups", "--describe", "--group", topic, "-o", "json").stdout
            ),
        )
        p.send_signal(signal.SIGINT)
    produce(dev, topic, "meanwhile\n")
    p = dev.tool("console-consumer", "--topic", topic, "--group", topic, "--max-messages", 1, check=0)
    assert p.stdout == "meanwhile\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    "strategy", ["RangeAssignor", "RoundRobinAssignor", "StickyAssignor", "CooperativeStickyAssignor"]
)
def test_two_members_share_and_one_takes_over(dev, topic, strategy):
    dev.create_topic(topic, 4)
    argv = [
        dev.kz, "console-consumer", "--bootstrap-server", dev.bootstrap, "--topic", topic, "--group", topic,
        "--from-beginning", "--property", "print.partition=true", "--consumer-property",
        f"partition.assignment.strategy=org.apache.kafka.clients.consumer.{strategy}",
    ]  # fmt: skip
    members = [
        subprocess.Popen([str(a) for a in argv], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) for _ in range(2)
    ]
    outs = [[], []]
    for m, out in zip(members, outs):
        threading.Thread(target=lambda m=m, out=out: out.extend(iter(m.stdout.readline, b"")), daemon=True).start()
    rounds = itertools.count()

    def read_by():
        """Produces forty records and waits until all are consumed. Returns the partitions that each member read
        from."""
        this = next(rounds)
        produce(dev, topic, "".join(f"{i}\t{this}.{i}\n" for i in range(40)), "--property", "parse.key=true")
        read = lambda: [{line for line in out if b"\t%d." % this in line} for out in outs]
        kzlib.wait_for(f"round {this} to be read", lambda: len(set.union(*read())) == 40)
        return [{line.split(b"\t")[0] for line in lines} for lines in read()]

    try:
        kzlib.wait_for("both members to own different partitions", lambda: all(by := read_by()) and not by[0] & by[1])
        members[0].send_signal(signal.SIGINT)
        assert members[0].wait(kzlib.LIMIT) == 130
        assert len(read_by()[1]) == 4, "the remaining member must take over all partitions"
    finally:
        for m in members:
            m.kill()


@pytest.mark.parametrize(
    "number", [signal.SIGINT, signal.SIGHUP], ids=lambda s: s.name
)  # Ctrl-C, and closing the terminal
def test_interrupted_consumer_prints_the_message_count(dev, topic, number):
    dev.create_topic(topic, 1)
    produce(dev, topic, "a\n")
    p = subprocess.Popen(
        [str(dev.kz), "console-consumer", "--bootstrap-server", dev.bootstrap, "--topic", topic, "--from-beginning"],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
    )
    assert p.stdout.readline() == b"a\n"
    p.send_signal(number)
    assert p.wait(kzlib.LIMIT) == 128 + number
    assert p.stderr.read() == b"Processed a total of 1 messages\n"


def test_closed_pipe_ends_the_consumer(dev, topic):
    dev.create_topic(topic, 1)
    produce(dev, topic, "a\nb\n")
    p = subprocess.Popen(
        [str(dev.kz), "console-consumer", "--bootstrap-server", dev.bootstrap, "--topic", topic, "--from-beginning"],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
    )
    assert p.stdout.readline() == b"a\n"
    p.stdout.close()
    assert p.wait(kzlib.LIMIT) == 1
    assert p.stderr.read().splitlines() == [
        b"Unable to write to standard out, closing consumer.",
        b"Processed a total of 2 messages",
    ]


def test_topics_through_zookeeper(dev, topic):
    def zk(*args, check=0):
        return dev.tool("topics", "--zookeeper", dev.zookeeper, *args, check=check).stdout

    assert zk("--create", "--topic", topic, "--partitions", 2, "--replication-factor", 1) == f"Created topic {topic}.\n"
    kzlib.wait_for("leaders", lambda: zk("--describe", "--topic", topic).count("Leader: 0") == 2)
    again = dev.tool(
        "topics", "--zookeeper", dev.zookeeper, "--create", "--topic", topic, "--partitions", 2,
        "--replication-factor", 1, check=1,
    )  # fmt: skip
    assert "already exists" in again.stderr
    assert "Adding partitions succeeded!" in zk("--alter", "--topic", topic, "--partitions", 3)
    kzlib.wait_for(
        "the new leader", lambda: dev.tool("topics", "--describe", "--topic", topic).stdout.count("Leader: 0") == 3
    )
    assert f"Updated config for topic {topic}." in zk("--alter", "--topic", topic, "--config", "retention.ms=5000")
    kzlib.wait_for(
        "the configuration", lambda: "retention.ms=5000" in dev.tool("topics", "--describe", "--topic", topic).stdout
    )
    assert f"Topic {topic} is marked for deletion." in zk("--delete", "--topic", topic)
    kzlib.wait_for("the deletion", lambda: topic not in zk("--list").split())


def test_zk_cli_from_standard_input(dev):
    script = (
        "create /cli 'two words'\nget /cli\nset -v 0 /cli x\nls -R /cli\ndelete -v 0 /cli\ndeleteall /cli\nstat /cli\n"
        "quit\n"
    )
    p = kzlib.run(dev.kz, "zk-cli", "-server", dev.zookeeper, input=script)
    assert p.returncode == 1  # the status of the last command before quit, as in Apache's zkCli
    assert p.stdout.startswith(f"Connecting to {dev.zookeeper}\n")
    assert "\nWATCHER::\n\nWatchedEvent state:SyncConnected type:None path:null zxid: -1\n" in p.stdout
    assert [l for l in p.stdout.splitlines() if l in ("two words", "/cli")] == ["two words", "/cli"]
    assert p.stderr.splitlines() == ["Created /cli", "version No is not valid : /cli", "Node does not exist: /cli"]
    assert kzlib.run(dev.kz, "zk-cli", "-server", dev.zookeeper, "get", "/nope").returncode == 1


def test_bootstrap_servers_in_a_config_file_override_the_context(dev, topic, tmp_path):
    (tmp_path / "kz.toml").write_text(
        f'context = "other"\n[contexts.other]\nbootstrap-server = "127.0.0.1:{kzlib.free_port()}"\n'
    )
    (tmp_path / "here").write_text(f"bootstrap.servers={dev.bootstrap}\n")
    env = {"KZ_CONFIG": str(tmp_path / "kz.toml")}
    assert kzlib.run(
        dev.kz, "cluster", "cluster-id", "--config", tmp_path / "here", env=env, check=0
    ).stdout.startswith("Cluster ID: ")
    kzlib.run(dev.kz, "topics", "--list", "--command-config", tmp_path / "here", env=env, check=0)
    one_record = [
        dev.kz, "producer-perf-test", "--topic", topic, "--num-records", 1, "--record-size", 1, "--throughput", -1,
    ]  # fmt: skip
    kzlib.run(*one_record, "--producer.config", tmp_path / "here", env=env, check=0)
    # A file without bootstrap.servers does not override the context.
    (tmp_path / "kz.toml").write_text(f'[contexts.only]\nbootstrap-server = "{dev.bootstrap}"\n')
    (tmp_path / "tuning").write_text("linger.ms=0\n")
    kzlib.run(*one_record, "--producer.config", tmp_path / "tuning", env=env, check=0)


def test_errors_of_kz_subcommands_are_one_line(dev, tmp_path):
    """Under Apache's script names, the tools print Java's error text instead. tests/interop/tools compares that."""
    (tmp_path / "plan").write_text('{"version":1,"partitions":[{"topic":"none","partition":0,"replicas":[7]}]}')
    (tmp_path / "bad").write_text("{x")
    for args, expected in [
        (["acls", "--list"], "No Authorizer is configured on the broker"),
        (
            ["acls", "--add", "--allow-principal", "alice", "--topic", "x"],
            "expected a string in format principalType:principalName but got alice",
        ),
        (
            ["reassign-partitions", "--execute", "--reassignment-json-file", tmp_path / "plan"],
            "cannot place none-0 on broker 7, which is down or does not exist",
        ),
        (
            ["reassign-partitions", "--execute", "--reassignment-json-file", tmp_path / "bad"],
            "The input string is not a valid JSON",
        ),
        (["log-dirs", "--describe", "--command-config", tmp_path / "no"], f"there is no file {tmp_path / 'no'}"),
        (["console-consumer", "--topic", "x", "--formatter", "x.Y"], "class not found: x.Y"),
        (
            ["delegation-tokens", "--describe"],
            "Delegation Token requests are not allowed on PLAINTEXT/1-way SSL channels "
            "and on delegation token authenticated channels.",
        ),
    ]:
        p = dev.tool(*args, check=1)
        lines = p.stderr.splitlines()
        assert (
            lines[0] == f"kz {args[0]}: {expected}"
            and all(l.startswith("hint: ") for l in lines[1:])
            and "Exception" not in p.stdout
        ), p


def test_closed_pipe_is_not_a_failure_but_a_full_device_is(dev, topic):
    dev.create_topic(topic, 2000, *kzlib.LONG_ADMIN_TIMEOUTS)  # the output exceeds the pipe buffer
    command = shlex.join([dev.kz, "topics", "--bootstrap-server", dev.bootstrap, "--describe", "--topic", topic])
    described = f"set -o pipefail; {command}"
    assert kzlib.run("bash", "-c", f"{described} | head -1", check=0).stdout.startswith(f"Topic: {topic}\t")
    assert "No space left on device" in kzlib.run("bash", "-c", f"{described} > /dev/full", check=1).stderr


def test_rejected_record_stops_a_synchronous_producer(dev, topic):
    dev.create_topic(topic, 1)
    args = "--topic", topic, "--sync", "--producer-property", "max.request.size=100"
    thrown, cause, *_ = dev.tool(
        "kafka-console-producer.sh", *args, input="x" * 200 + "\n", check=1
    ).stderr.splitlines()
    assert thrown.startswith(
        "java.util.concurrent.ExecutionException: org.apache.kafka.common.errors.RecordTooLargeException: "
        "The message is "
    )
    assert cause == thrown.replace("java.util.concurrent.ExecutionException", "Caused by")
    assert dev.tool("console-producer", *args, input="x" * 200 + "\n", check=1).stderr.startswith(
        "kz console-producer: The message is "
    )
