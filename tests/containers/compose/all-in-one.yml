# The kz image: ZooKeeper, a broker and the console.
services:
  kafka:
    image: kz
    ports: ["9092:9092", "2181:2181", "8080:8080"]
