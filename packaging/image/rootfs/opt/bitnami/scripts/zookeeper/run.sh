#!/bin/bash
# The command of Bitnami's ZooKeeper image.
exec kz container run zookeeper
