# An ensemble of the official ZooKeeper image, and a broker with variables of several images and a misspelled one.
x-servers: &servers server.1=zoo1:2888:3888;2181 server.2=zoo2:2888:3888;2181 server.3=zoo3:2888:3888;2181
services:
  zoo1:
    image: kz-zookeeper
    hostname: zoo1
    environment:
      ZOO_MY_ID: 1
      ZOO_SERVERS: *servers
  zoo2:
    image: kz-zookeeper
    hostname: zoo2
    environment:
      ZOO_MY_ID: 2
      ZOO_SERVERS: *servers
  zoo3:
    image: kz-zookeeper
    hostname: zoo3
    environment:
      ZOO_MY_ID: 3
      ZOO_SERVERS: *servers
  kafka:
    image: kz-kafka
    ports: ["9092:9092"]
    environment:
      ALLOW_PLAINTEXT_LISTENER: "yes"
      KAFKA_CFG_ZOOKEEPER_CONNECT: zoo1:2181,zoo2:2181,zoo3:2181
      KAFKA_ADVERTISED_HOST_NAME: localhost
      KAFKA_CREATE_TOPICS: clicks:2:1
      KAFKA_LOG4J_ROOT_LOGLEVEL: WARN
      KAFKA_HEAP_OPTS: -Xmx512m
      KAFKA_NUM_PARTITONS: 5
