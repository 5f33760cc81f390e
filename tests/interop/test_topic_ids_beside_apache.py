"""Topic ids in a cluster with Apache's broker, and what that broker does with a log that has another id."""

import contextlib

import kzlib
from kzlib.kafka.cluster import Cluster, make_controller
from kzlib.scenarios import topic_ids


def test_the_protocol_version_is_raised_and_lowered_under_load(kz, tmp_path):
    brokers = ["kz", "3.9.1", "kz"]
    with contextlib.closing(Cluster(kz, tmp_path, brokers, extra_of=lambda _: topic_ids.OLD_PROTOCOL)) as cluster:
        topic_ids.upgrade_and_roll_back(cluster)


def test_apache_keeps_the_log_of_a_deleted_topic_and_does_not_restore_a_dropped_id(kz, tmp_path):
    with contextlib.closing(Cluster(kz, tmp_path, ["kz", "kz"])) as cluster:
        apache = cluster.brokers[1]
        old = topic_ids.recreate_while_down(cluster, apache)
        apache.stop()
        apache.implementation = "3.9.1"
        apache.start()
        kzlib.wait_for("the error", lambda: "does not match the topic ID" in apache.process.output())

        make_controller(cluster, apache)
        kzlib.wait_for("the failover", lambda: "Ready to serve as the new controller" in apache.process.output())
        topic_ids.rewrite_without_id(cluster, partitions=2)
        cluster.wait_everywhere("the new partition", "t", lambda found: len(found) == 2)
        assert topic_ids.id_in_zookeeper(cluster) is None
        assert cluster.logs("t", 0)[apache.id] == old and cluster.partitions("t")[0][2] == [0]
