# wurstmeister's images with the host name and port variables of Kafka 2, and no broker id or replication factor.
version: "2"
services:
  zookeeper:
    image: kz-zookeeper
  kafka:
    image: kz-kafka
    ports: ["29092:9092"]
    environment:
      HOSTNAME_COMMAND: echo 192.0.2.10
      KAFKA_ADVERTISED_PORT: 29092
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_CREATE_TOPICS: clicks:3:1,profiles:1:1:compact
