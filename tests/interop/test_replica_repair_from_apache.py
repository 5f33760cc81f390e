"""A kz follower repairs its log from an Apache leader."""

import contextlib

from kzlib.kafka.cluster import Cluster
from kzlib.scenarios import replica_repair


def test_a_follower_repairs_its_log_from_an_apache_leader(kz, tmp_path):
    with contextlib.closing(Cluster(kz, tmp_path, ["3.9.1", "kz"], replica_repair.CONFIG)) as cluster:
        replica_repair.lose_segments(cluster)
        for first, end in (13, 30), (13, 41), (13, 50):
            replica_repair.replace_records(cluster, first, end)
