# The commands of Confluent's Helm charts. They derive the ids from the pod's name, and Kubernetes adds variables for each service.
services:
  zookeeper:
    image: kz-zookeeper
    hostname: zookeeper-0
    environment:
      ZOOKEEPER_CLIENT_PORT: 2181
      ZOOKEEPER_AUTOPURGE_PURGE_INTERVAL: 24
      ZOOKEEPER_SERVERS: zookeeper-0.headless:2888:3888
    command:
      - bash
      - -c
      - |
        export ZOOKEEPER_SERVER_ID=$$(($${HOSTNAME##*-} + 1))
        export ZOOKEEPER_SERVERS=$$(echo $$ZOOKEEPER_SERVERS | sed "s/$$HOSTNAME.headless/0.0.0.0/")
        /etc/confluent/docker/run
  kafka:
    image: kz-kafka
    hostname: kafka-7
    ports: ["31097:31097"]
    environment:
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,EXTERNAL:PLAINTEXT
      KAFKA_LOG_DIRS: /opt/kafka/data-0/logs
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 1
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
      KAFKA_PORT: tcp://10.96.0.20:9092
      KAFKA_SERVICE_HOST: 10.96.0.20
    command:
      - sh
      - -exc
      - |
        export KAFKA_BROKER_ID=$${HOSTNAME##*-}
        export KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://$$(hostname -i):9092,EXTERNAL://localhost:$$((31090 + KAFKA_BROKER_ID))
        exec /etc/confluent/docker/run
