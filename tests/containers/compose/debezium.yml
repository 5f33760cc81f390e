# Debezium's images, whose variables have no prefix.
services:
  zookeeper:
    image: kz-zookeeper
  kafka:
    image: kz-kafka
    ports: ["9092:9092"]
    environment:
      - ZOOKEEPER_CONNECT=zookeeper:2181
      - ADVERTISED_HOST_NAME=192.0.2.10
