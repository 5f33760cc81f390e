# Host directories that the engine creates as root, and a container that only holds the tools. DATA is a directory of the test.
services:
  zookeeper:
    image: kz-zookeeper
    volumes: ["${DATA}/data:/data", "${DATA}/datalog:/datalog"]
  kafka:
    image: kz-kafka
    depends_on: [zookeeper]
    ports: ["9092:9092"]
    volumes: ["${DATA}/kafka:/var/lib/kafka/data"]
    environment:
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://localhost:9092
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: 0
  tools:
    image: kz-kafka
    command: sleep 1000
