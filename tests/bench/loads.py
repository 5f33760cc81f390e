"""The same load by two clients: records are written to a topic of one partition and read again. Each gives MB/s of both.

authority: the file of the certificate to trust; None: without TLS."""
import json
import re

import kzlib

RECORDS, SIZE = 800_000, 1024
MIB = 1.048576  # what Apache's tools, and so kz's, call a MB


def by_kz(build, servers, topic, authority=None):
    tls = ["security.protocol=SSL", "ssl.truststore.type=PEM", f"ssl.truststore.location={authority}"] if authority else []
    wrote = kzlib.run(build / "kz", "producer-perf-test", "--topic", topic, "--num-records", RECORDS, "--record-size", SIZE, "--throughput", -1,
                      "--producer-props", f"bootstrap.servers={servers}", "batch.size=262144", "linger.ms=5", *tls, timeout=300, check=0)
    read = kzlib.run(build / "kz", "consumer-perf-test", "--bootstrap-server", servers, "--topic", topic, "--messages", RECORDS, "--timeout", 60000,
                     "--hide-header", *(word for p in tls for word in ("--command-property", p)), timeout=300, check=0)
    return float(re.findall(r"\(([\d.]+) MB/sec\)", wrote.stdout)[-1]) * MIB, float(read.stdout.split(",")[8]) * MIB


def by_librdkafka(build, servers, topic, authority=None):
    tls = ["security.protocol=SSL", f"ssl.ca.location={authority}"] if authority else []
    return [json.loads(kzlib.run(build / "tests/bench/kz_kafka_load", mode, servers, topic, *numbers, *tls, timeout=300, check=0).stdout)["mb_s"]
            for mode, *numbers in (("produce", RECORDS, SIZE), ("fetch", RECORDS))]
