# Bitnami's images with ZooKeeper.
services:
  zookeeper:
    image: kz-zookeeper
    volumes: ["zookeeper:/bitnami"]
    environment:
      - ALLOW_ANONYMOUS_LOGIN=yes
  kafka:
    image: kz-kafka
    depends_on: [zookeeper]
    ports: ["9092:9093"]
    volumes: ["kafka:/bitnami"]
    environment:
      - ALLOW_PLAINTEXT_LISTENER=yes
      - KAFKA_BROKER_ID=1
      - KAFKA_CFG_ZOOKEEPER_CONNECT=zookeeper:2181
      - KAFKA_CFG_LISTENERS=CLIENT://:9092,EXTERNAL://:9093
      - KAFKA_CFG_ADVERTISED_LISTENERS=CLIENT://kafka:9092,EXTERNAL://localhost:9092
      - KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CLIENT:PLAINTEXT,EXTERNAL:PLAINTEXT
      - KAFKA_INTER_BROKER_LISTENER_NAME=CLIENT
volumes:
  zookeeper:
  kafka:
