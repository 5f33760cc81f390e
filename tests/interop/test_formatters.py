"""Message formatters for internal topics: kz's console consumer prints the same output as Apache's."""

import confluent_kafka
import pytest

import kzlib

OFFSETS = "kafka.coordinator.group.GroupMetadataManager$OffsetsMessageFormatter"
GROUPS = "kafka.coordinator.group.GroupMetadataManager$GroupMetadataMessageFormatter"


@pytest.fixture(scope="module")
def groups(dev):
    """Commits offsets for three groups: one with a single member, one with several, and one whose member has left."""
    dev.create_topic("read", 4)
    consumers = []
    for group, count in (("alone", 1), ("many", 3), ("gone", 1)):
        for i in range(count):
            c = confluent_kafka.Consumer(
                {
                    "bootstrap.servers": dev.bootstrap,
                    "group.id": group,
                    "client.id": f"c{i}",
                    **({"group.instance.id": f"static-{i}"} if group == "many" else {}),
                }
            )
            c.subscribe(["read"])
            consumers.append(c)
    kzlib.wait_for("assignments", lambda: [c.poll(0.05) for c in consumers] and all(c.assignment() for c in consumers))
    for c in consumers:
        c.commit(
            offsets=[confluent_kafka.TopicPartition(p.topic, p.partition, 5) for p in c.assignment()],
            asynchronous=False,
        )
    consumers[-1].close()
    yield
    for c in consumers[:-1]:
        c.close()


def of_groups(text):
    return sorted(
        l for l in text.splitlines() if l.startswith(("[alone,", "[many,", "[gone,", "alone::", "many::", "gone::"))
    )


@pytest.mark.parametrize("formatter", ["OffsetsMessageFormatter", "GroupMetadataMessageFormatter"])
def test_json_formatters_print_like_apache(dev, groups, java, classes, formatter):
    partition = 17  # of the group "many"
    end = dev.tool("get-offsets", "--topic-partitions", f"__consumer_offsets:{partition}", check=0).stdout
    args = [
        classes(kzlib.KAFKA_RELEASE, "console-consumer"), "--bootstrap-server", dev.bootstrap,
        "--topic", "__consumer_offsets", "--partition", partition, "--from-beginning",
        "--max-messages", int(end.split(":")[-1]), "--formatter", "org.apache.kafka.tools.consumer." + formatter,
    ]  # fmt: skip
    theirs = java(kzlib.KAFKA_RELEASE).run(*args).stdout
    assert '"group":"many"' in theirs
    assert kzlib.run(dev.kz, *args, check=0).stdout == theirs


@pytest.mark.parametrize("release", [kzlib.KAFKA_RELEASE, "2.7.1"])
@pytest.mark.parametrize("formatter", [OFFSETS, GROUPS])
def test_internal_topics_are_formatted_like_apache(dev, groups, classes, release, formatter):
    args = [
        "--bootstrap-server", dev.bootstrap, "--topic", "__consumer_offsets", "--from-beginning",
        "--formatter", formatter, "--consumer-property", "exclude.internal.topics=false", "--timeout-ms",
    ]  # fmt: skip
    theirs = kzlib.java_tool(release, classes(release, "console-consumer"), *args, 15000)
    mine = kzlib.read_with_retries(
        lambda ms: of_groups(kzlib.run(dev.kz, "console-consumer", *args, ms).stdout),
        lambda found: len(found) >= len(of_groups(theirs.stdout)),
    )
    if release == "2.7.1":  # 2.7.1 prints a missing instance id as Some(null) and an extra comma; kz follows 3.9.1
        theirs.stdout = theirs.stdout.replace("groupInstanceId=Some(null)", "groupInstanceId=None").replace(
            "List(range), )", "List(range))"
        )
    # The output also has records of the console consumers' own groups, so compare only the three test groups.
    assert mine == of_groups(theirs.stdout), "\n".join(mine + ["---"] + of_groups(theirs.stdout))
    assert len(mine) >= 3
