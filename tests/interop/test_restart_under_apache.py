"""A kz broker restarts with less data, and an Apache broker becomes the next controller."""
import pytest

import kafka_cluster
import lossy_restart


@pytest.mark.parametrize("release, loss", [("3.4.0", "tail"), ("3.4.0", "disk"), ("2.7.1", "disk")])
def test_no_acknowledged_record_is_lost_under_an_apache_controller(kz, tmp_path, release, loss):
    # kz starts first and becomes the controller. An Apache broker takes over while it restarts.
    cluster = kafka_cluster.Cluster(kz, tmp_path, implementations=["kz"],
                                    extra=f"zookeeper.session.timeout.ms=20000\ninter.broker.protocol.version={release[:3]}\n")
    try:
        cluster.brokers += [kafka_cluster.Broker(cluster, i, release).start(wait=False) for i in (1, 2)]
        for b in cluster.brokers:
            b.wait_ready()
        for b in cluster.brokers:
            b.wait_known()
        lossy_restart.restart_undetected(cluster, loss)
        assert lossy_restart.controller(cluster).implementation == release
    finally:
        cluster.close()
