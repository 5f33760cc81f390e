#!/bin/bash
# The command of wurstmeister's ZooKeeper image.
exec kz container run zookeeper
