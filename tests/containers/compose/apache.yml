# apache/kafka without any variable. Its default is one node on localhost:9092.
services:
  kafka:
    image: kz-kafka
    ports: ["9092:9092"]
