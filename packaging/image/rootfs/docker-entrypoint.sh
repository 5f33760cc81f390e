#!/bin/bash
# The entry point of the official ZooKeeper image and of Debezium's images.
case "$*" in
  "" | start) exec kz container run ;;
  *zkServer.sh\ start-foreground) exec kz container run zookeeper ;;
esac
exec "$@"
