"""Runs Kafka clusters for tests with the kz binary that this package contains."""

from kz._cluster import BINARY, Cluster, ClusterError, Fault

__all__ = ["BINARY", "Cluster", "ClusterError", "Fault"]
