# cp-zookeeper and cp-kafka without KAFKA_LISTENERS, with health checks and a container that creates a topic.
services:
  zookeeper:
    image: kz-zookeeper
    environment:
      ZOOKEEPER_CLIENT_PORT: 32181
      ZOOKEEPER_TICK_TIME: 2000
      KAFKA_OPTS: -Dzookeeper.4lw.commands.whitelist=ruok,stat,srvr
    healthcheck:
      test: echo ruok | nc localhost 32181 | grep imok
  kafka:
    image: kz-kafka
    depends_on:
      zookeeper:
        condition: service_healthy
    ports: ["29092:29092"]
    environment:
      KAFKA_BROKER_ID: 1
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:32181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092,PLAINTEXT_HOST://localhost:29092
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,PLAINTEXT_HOST:PLAINTEXT
      KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      KAFKA_JMX_PORT: 9101
      KAFKA_JMX_HOSTNAME: localhost
      CONFLUENT_SUPPORT_METRICS_ENABLE: "false"
    healthcheck:
      test: kafka-topics --bootstrap-server kafka:9092 --list
  setup:
    image: kz-kafka
    depends_on: [kafka]
    environment:
      KAFKA_BROKER_ID: ignored
      KAFKA_ZOOKEEPER_CONNECT: ignored
    command: >-
      bash -c 'cub kafka-ready -b kafka:9092 1 80 &&
      kafka-topics --bootstrap-server kafka:9092 --create --if-not-exists --topic prepared --partitions 4'
