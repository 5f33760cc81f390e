#!/bin/bash
# The health check of Bitnami's ZooKeeper image. Charts use it as the liveness probe, so it must pass without a quorum.
exec kz container live zookeeper
