#!/usr/bin/env python3
"""Records an Apache broker's DescribeConfigs responses in tests/golden/kafka_config/describe_*.tsv.

usage: record_describe_configs.py HOST:PORT     (a 3.9.1 broker with id 0 and a server.properties that sets, in addition
to listeners, zookeeper.connect and log.dirs: log.segment.bytes=1073741824 log.retention.hours=100 num.network.threads=3
offsets.topic.replication.factor=1 ssl.key.password=secret)

Needs kafka-python. Creates the topic "described". Entries keep the broker's order: name, value, read-only, source,
sensitive, synonyms (name=value@source, joined by a space); null is \\N. listeners, zookeeper.connect and log.dirs are
omitted.
"""

import pathlib
import sys
import time

from kafka.admin import ConfigResource, ConfigResourceType, ConfigSourceType, KafkaAdminClient, NewTopic

OUT = pathlib.Path(__file__).resolve().parent.parent / "golden" / "kafka_config"
OWN = {"listeners", "zookeeper.connect", "log.dirs"}


def text(value):
    return "\\N" if value is None else value


def record(admin, kind, name, path):
    described = admin.describe_configs([ConfigResource(kind, name)], include_synonyms=True, config_filter="all")
    with open(path, "w", encoding="utf-8") as f:
        for key, entry in described[kind.name.lower()][name].items():
            if key in OWN:
                continue
            shown = " ".join(
                f"{s['name']}={text(s['value'])}@{ConfigSourceType[s['source']].value}" for s in entry["synonyms"]
            )
            numbers = entry["read_only"], ConfigSourceType[entry["config_source"]].value, entry["is_sensitive"]
            print(key, text(entry["value"]), *map(int, numbers), shown, sep="\t", file=f)


def main():
    admin = KafkaAdminClient(bootstrap_servers=sys.argv[1])
    overrides = {"retention.ms": "100000", "max.message.bytes": "64000", "cleanup.policy": "compact,delete"}
    admin.create_topics([NewTopic("described", 3, 1, topic_configs=overrides)])
    time.sleep(1)
    record(admin, ConfigResourceType.TOPIC, "described", OUT / "describe_topic.tsv")
    record(admin, ConfigResourceType.BROKER, "0", OUT / "describe_broker.tsv")


main()
