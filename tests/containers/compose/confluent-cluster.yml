# An ensemble of cp-zookeeper and three cp-kafka brokers that set KAFKA_LISTENERS.
x-zookeeper: &zookeeper
  ZOOKEEPER_CLIENT_PORT: 2181
  ZOOKEEPER_INIT_LIMIT: 10
  ZOOKEEPER_SYNC_LIMIT: 5
  ZOOKEEPER_SERVERS: zk1:2888:3888;zk2:2888:3888;zk3:2888:3888
x-kafka: &kafka
  KAFKA_ZOOKEEPER_CONNECT: zk1:2181,zk2:2181,zk3:2181/chroot
  KAFKA_LISTENERS: INSIDE://0.0.0.0:9092,OUTSIDE://0.0.0.0:9094
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INSIDE
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS: 3
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
  KAFKA_LOG4J_LOGGERS: kafka.controller=INFO,state.change.logger=INFO
services:
  zk1:
    image: kz-zookeeper
    environment:
      <<: *zookeeper
      ZOOKEEPER_SERVER_ID: 1
  zk2:
    image: kz-zookeeper
    environment:
      <<: *zookeeper
      ZOOKEEPER_SERVER_ID: 2
  zk3:
    image: kz-zookeeper
    environment:
      <<: *zookeeper
      ZOOKEEPER_SERVER_ID: 3
  kafka1:
    image: kz-kafka
    ports: ["29092:9094"]
    environment:
      <<: *kafka
      KAFKA_BROKER_ID: 1
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka1:9092,OUTSIDE://localhost:29092
  kafka2:
    image: kz-kafka
    ports: ["29093:9094"]
    environment:
      <<: *kafka
      KAFKA_BROKER_ID: 2
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka2:9092,OUTSIDE://localhost:29093
  kafka3:
    image: kz-kafka
    ports: ["29094:9094"]
    environment:
      <<: *kafka
      KAFKA_BROKER_ID: 3
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka3:9092,OUTSIDE://localhost:29094
