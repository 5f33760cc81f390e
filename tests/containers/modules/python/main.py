"""Starts an image with the Kafka module of Testcontainers for Python, produces a record and consumes it in a group.

usage: main.py IMAGE zookeeper|kraft"""

import sys

from kafka import KafkaConsumer, KafkaProducer
from testcontainers.community.kafka import KafkaContainer

image, mode = sys.argv[1:]
definition = KafkaContainer(image)
with definition.with_kraft() if mode == "kraft" else definition as container:
    settings = {"bootstrap_servers": container.get_bootstrap_server(), "bootstrap_timeout_ms": 60000}
    producer = KafkaProducer(**settings)
    producer.send("greetings", b"hello").get()
    producer.close()
    consumer = KafkaConsumer("greetings", group_id="readers", auto_offset_reset="earliest", **settings)
    print("consumed", next(consumer).value.decode())
    consumer.close()
