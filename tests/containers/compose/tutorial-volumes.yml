# Adds volumes to tutorial.yml, at the paths of wurstmeister's images.
version: '3'
services:
  li-zookeeper:
    volumes: ["zookeeper:/opt/zookeeper-3.4.13/data"]
  li-kafka-1:
    volumes: ["kafka-1:/kafka"]
  li-kafka-2:
    volumes: ["kafka-2:/kafka"]
  li-kafka-3:
    volumes: ["kafka-3:/kafka"]
volumes:
  zookeeper:
  kafka-1:
  kafka-2:
  kafka-3:
