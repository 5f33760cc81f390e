"""Background work that makes no progress is reported in the log, the metrics and `kz status`. See test_blocked_disk.py
for disks."""

import contextlib
import json
import time
import urllib.request

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Cluster


def test_a_future_timestamp_that_stops_retention_is_reported(kz, tmp_path):
    metrics_port = kzlib.free_port()
    with contextlib.closing(
        Cluster(kz, tmp_path, ("kz",), f"log.retention.check.interval.ms=200\nkz.metrics.port={metrics_port}\n")
    ) as cluster:
        [broker] = cluster.brokers
        cluster.create_topic("stuck", 1, 1)
        cluster.wait_in_sync("stuck")
        microseconds = int(time.time() * 1e6)
        with contextlib.closing(kafkawire.Connection(broker.port)) as connection:
            connection.ask(
                "Produce",
                7,
                Acks=1,
                TimeoutMs=30000,
                TopicData=[
                    dict(Name="stuck", PartitionData=[dict(Records=kafkawire.batch((None, b"x", microseconds)))])
                ],
            )
        problem = (
            "retention of stuck-0 is stalled: the segment at offset 0 has a record with the future timestamp "
            f"{microseconds}"
        )
        kzlib.wait_for("the warning", lambda: f"Stalled background work: {problem}" in broker.process.output())
        assert f"broker 0: {problem}" in cluster.tool("status", check=0).stdout
        warnings = json.loads(cluster.tool("status", "-o", "json", check=0).stdout)["warnings"]
        assert [w["arguments"]["timestamp"] for w in warnings if w["code"] == "retention_stalled"] == [microseconds]
        with urllib.request.urlopen(f"http://127.0.0.1:{metrics_port}/metrics") as response:
            assert f'\nkz_stalled_work{{logDirectory="{broker.data}",work="retention"}} 1\n' in response.read().decode()
        assert broker.process.output().count("Stalled background work") == 1


def test_a_future_timestamp_that_stops_compaction_is_reported_without_waiting_for_retention(kz, tmp_path):
    # Without the cleaner, the first check would come after 30 s.
    with contextlib.closing(Cluster(kz, tmp_path, ("kz",), "log.cleaner.backoff.ms=100\n")) as cluster:
        [broker] = cluster.brokers
        configs = "cleanup.policy=compact", "min.compaction.lag.ms=1", "segment.bytes=100"
        cluster.create_topic("stuck", 1, 1, *(f"--config={config}" for config in configs))
        with contextlib.closing(kafkawire.Connection(broker.port)) as connection:
            for timestamp in int(time.time() * 1e6), int(time.time() * 1e3):
                data = [dict(Name="stuck", PartitionData=[dict(Records=kafkawire.batch((b"k", b"x", timestamp)))])]
                connection.ask("Produce", 7, Acks=1, TimeoutMs=30000, TopicData=data)
        kzlib.wait_for("the warning", lambda: "compaction of stuck-0 is stalled" in broker.process.output(), seconds=15)
