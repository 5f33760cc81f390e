#!/bin/bash
# The health check of Bitnami's ZooKeeper image.
exec kz container health zookeeper
