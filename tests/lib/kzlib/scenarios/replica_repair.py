"""Damage to the log of a stopped follower, which it must repair from the leader. Broker 0 leads, and may be Apache's.
Broker 1 is the follower."""

import contextlib
import struct
import time

import kzlib
from kzlib.kafka import kafkawire

CONFIG = "auto.leader.rebalance.enable=false\n"
RECORDS = 40


def _batch(prefix, offset):
    return kafkawire.batch((None, f"{prefix}{offset:0100}".encode(), int(time.time() * 1000)))


def write_and_stop_follower(cluster, topic, segment_bytes):
    """Returns the follower's segment files."""
    leader, follower = cluster.brokers
    cluster.tool(
        "topics", "--create", "--topic", topic, "--replica-assignment", "0:1",
        f"--config=segment.bytes={segment_bytes}", check=0,
    )  # fmt: skip
    cluster.wait_in_sync(topic)
    with contextlib.closing(kafkawire.Connection(leader.port)) as connection:
        for offset in range(RECORDS):
            data = [dict(Name=topic, PartitionData=[dict(Index=0, Records=_batch("r", offset))])]
            response = connection.ask("Produce", 7, Acks=-1, TimeoutMs=kzlib.LIMIT * 1000, TopicData=data)
            assert response["Responses"][0]["PartitionResponses"][0]["ErrorCode"] == 0
    follower.stop()
    return sorted((follower.data / f"{topic}-0").glob("*.log"))


def lose_segments(cluster):
    segments = write_and_stop_follower(cluster, "gap", 1000)
    segments[1].unlink()
    segments[2].unlink()
    segments[4].write_bytes(b"")
    segments[6].write_bytes(segments[6].read_bytes()[:256])  # inside the second batch
    cluster.brokers[1].start()
    cluster.wait_in_sync("gap")
    logs = cluster.logs("gap", 0)
    assert logs[1] == logs[0]
    assert not list(segments[0].parent.glob("set-aside-*"))
    assert "gap-0" not in cluster.tool("status").stdout


def replace_records(cluster, first, end):
    """Gives the follower other records from offset `first` on, in the same leader epoch."""
    topic = f"other-{first}-{end}"
    (segment,) = write_and_stop_follower(cluster, topic, 1 << 20)
    original = segment.read_bytes()
    epoch = original[12:16]
    batches = {offset: _batch("x", offset) for offset in range(first, end)}
    other = b"".join(struct.pack(">q", offset) + b[8:12] + epoch + b[16:] for offset, b in batches.items())
    segment.write_bytes(original[: len(original) // RECORDS * first] + other)
    segment.with_suffix(".index").unlink()
    cluster.brokers[1].start()
    cluster.wait_in_sync(topic)
    kzlib.wait_for("the leader's records", lambda: cluster.logs(topic, 0) == {0: original, 1: original})
    assert sum(saved.stat().st_size for saved in segment.parent.glob("set-aside-*/*.log")) == len(other)
    assert f"{topic}-0 lacks records" in cluster.tool("status").stdout
