# ZooKeeper, three brokers and the web console. ../README.md shows how to start them.
# Programs on this machine connect to localhost:9092 to 9094, and other containers to kafka1:19092 to kafka3:19092.
x-broker: &broker
  image: kz-kafka
  depends_on: [zookeeper]
  stop_grace_period: 1m # the last in-sync replica of a partition waits 10 s for another one

x-broker-environment: &broker-environment
  KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,INTERNAL:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INTERNAL
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 3
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0

services:
  zookeeper:
    image: kz-zookeeper
    volumes: ["zookeeper:/data"]

  kafka1:
    <<: *broker
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["kafka1:/var/lib/kafka/data"]
    environment:
      <<: *broker-environment
      KAFKA_BROKER_ID: 1
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9092,INTERNAL://kafka1:19092

  kafka2:
    <<: *broker
    ports: ["127.0.0.1:9093:9093"]
    volumes: ["kafka2:/var/lib/kafka/data"]
    environment:
      <<: *broker-environment
      KAFKA_BROKER_ID: 2
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9093,INTERNAL://kafka2:19092

  kafka3:
    <<: *broker
    ports: ["127.0.0.1:9094:9094"]
    volumes: ["kafka3:/var/lib/kafka/data"]
    environment:
      <<: *broker-environment
      KAFKA_BROKER_ID: 3
      KAFKA_ADVERTISED_LISTENERS: HOST://localhost:9094,INTERNAL://kafka3:19092

  console:
    image: kz-ui
    ports: ["127.0.0.1:8080:8080"]
    environment:
      KAFKA_MAP_KAFKA_SERVERS: kafka1:19092,kafka2:19092,kafka3:19092
      KZ_UI_PASSWORD: ${CONSOLE_PASSWORD:?choose a password for the console and put it in .env}

volumes:
  zookeeper:
  kafka1:
  kafka2:
  kafka3:
