"""Sends every version of every request to Apache Kafka 3.9.1 and to kz. The responses must be equal, except as listed
in ALLOWED.

Run this file as a script, with PYTHONPATH=tests/lib, to print all differences, including the allowed ones with their
reasons."""

import contextlib
import pathlib
import re
import tempfile
import uuid

import kafka_requests
import kzlib
from kzlib.kafka import kafkawire

# Intentional differences. Each key is a pattern for "LABEL | API | PATH" as produced by differences(); the value is the
# reason.
ALLOWED = {
    r"topics: remote\..*=true \| CreateTopics \| .*ErrorMessage": "kz says that it has no tiered storage",
    r"topics: assigned: nobody \| CreateTopics \| .*": "Apache creates a partition without replicas, "
    "which can never have a leader",
    r"configs: (0|77) 'x' \| DescribeConfigs \| .*ErrorMessage": "kz's message includes the resource type",
    r"configs: (append to nothing known|operation 9) \| IncrementalAlterConfigs \| "
    r".*": "Apache returns an internal error; kz describes the problem",
    r"produce: .* \| Produce \| .*LogStartOffset": "clients ignore the field for these errors",
    r"produce: internal topic \| Produce \| .*ErrorCode": "kz rejects an internal topic before checking that it exists",
    r"produce: garbage \| Produce \| .*ErrorMessage": "clients use their default message for the error code",
    r"fetch: no bytes \| Fetch \| .*Records": "kz returns one oversized message, so that the client makes progress",
    r"fetch: largest timestamp, early version \| ListOffsets \| .*": "like Kafka 3.4, kz finds the largest timestamp "
    "before version 7, for kcat",
    r"between_brokers: no broker \| ControlledShutdown \| \.ErrorCode": "Apache returns an internal error if an epoch "
    "is set; kz responds as without one",
    r"configs: 8 '9' \| IncrementalAlterConfigs \| .*ErrorMessage": "Apache's message has its own id twice",
    r"transactions: tx4, verification, its own \| AddPartitionsToTxn \| "
    r".*PartitionErrorCode": "senders of version 4 do not know TRANSACTION_ABORTABLE",
    r"deletion: both \| DeleteTopics \| .*ErrorMessage": "kz's message describes the problem",
}

# Apache advertises these APIs in ZooKeeper mode, but rejects every request. kz has no Envelope, and serves the other
# two like Kafka 4.4.
STUBS = {"Envelope", "ConsumerGroupHeartbeat", "ConsumerGroupDescribe"}
SETTINGS = "auto.leader.rebalance.enable=false\n"
MEMBER = re.compile(r"^(.*)-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$")
OWN = {
    "ClusterId": "cluster",
    "TotalBytes": "bytes",
    "UsableBytes": "bytes",
    "SessionId": "session",
    "ProducerId": "producer",
    "TokenId": "token",
    "Hmac": "hmac",
}


def batches(data):
    """Summarizes fetched batches without timestamps and checksums. Ignores a trailing partial batch, as clients do."""
    out = []
    while len(data) >= 17 and (size := 12 + int.from_bytes(data[8:12], "big", signed=True)) <= len(data) and size > 12:
        out.append((int.from_bytes(data[:8], "big"), size, data[16]))
        data = data[size:]
    return out


def normal(value, broker, name=""):
    """Masks values that vary between runs, and sorts lists."""
    if isinstance(value, dict):
        return {k: normal(v, broker, k) for k, v in value.items()}
    if isinstance(value, list):
        if name == "ApiKeys":
            value = [api for api in value if kafkawire.REQUESTS[api["ApiKey"]] not in STUBS]
        return sorted((normal(v, broker, name) for v in value), key=str)
    if name in OWN and value not in (0, -1, None, "", b""):
        return OWN[name]
    if name == "Records" and value is not None:
        return batches(value)
    if isinstance(value, uuid.UUID):
        return "id" if value.int else "no id"
    if isinstance(value, int) and not isinstance(value, bool) and value > 1 << 40:
        return "now" if value < 1 << 42 else value
    if name == "Port" and value == broker.port:
        return "port"
    if isinstance(value, str):
        value = value.replace(str(broker.data), "DATA").replace(str(broker.port), "PORT")
        return re.sub(r"\b1[0-9]{12}\b", "now", MEMBER.sub(r"\1-member", value))
    return value


def compare(a, b, path=""):
    if isinstance(a, dict) and isinstance(b, dict):
        return [
            d
            for k in sorted(a.keys() | b.keys())
            for d in compare(a.get(k, "absent"), b.get(k, "absent"), f"{path}.{k}")
        ]
    if isinstance(a, list) and isinstance(b, list) and len(a) == len(b):
        return [d for x, y in zip(a, b) for d in compare(x, y, path)]
    return [] if a == b else [(path, a, b)]


def differences(theirs, ours, apache, kz):
    """Returns {("LABEL | API | .PATH", Apache's value, kz's value): versions}."""
    found = {}
    for key in theirs:
        if theirs[key] == ours.get(key, "not sent"):
            continue
        label, api, version = key
        for path, a, b in compare(normal(theirs[key], apache), normal(ours.get(key, "not sent"), kz)):
            found.setdefault((f"{label} | {api} | {path}", str(a), str(b)), []).append(version)
    return found


def reason(line):
    return next((why for pattern, why in ALLOWED.items() if re.fullmatch(pattern, line)), None)


def run_requests(kz, directory):
    directory = pathlib.Path(directory)
    zk = kzlib.ApacheZooKeeper(directory / "apache").wait_ready()
    apache = kzlib.ApacheBroker("3.9.1", directory / "apache", zk.address, extra=SETTINGS)
    try:
        # Apache reports that it has started before its controller has sent the first metadata.
        with contextlib.closing(kafkawire.Connection(apache.wait_ready().port)) as connection:
            kzlib.wait_for("Apache's metadata", lambda: connection.ask("Metadata", 1, Topics=[])["Brokers"])
        theirs = kafka_requests.RequestRecorder(apache.port, apache.data).run_requests()
    finally:
        apache.kill()
        zk.kill()
    dev = kzlib.Dev(kz, directory, properties=SETTINGS + "broker.id=0\n")
    dev.start()
    dev.data = dev.data / "kafka"
    try:
        ours = kafka_requests.RequestRecorder(dev.port, dev.data).run_requests()
    finally:
        dev.stop()
    return differences(theirs, ours, apache, dev)


def test_responses_match_apache(kz, tmp_path):
    found = run_requests(kz, tmp_path)
    unexpected = [
        f"{line} v{versions}\n    Apache {a[:300]}\n    kz     {b[:300]}"
        for (line, a, b), versions in found.items()
        if not reason(line)
    ]
    assert not unexpected, "\n".join(unexpected[:40])
    unused = [p for p in ALLOWED if not any(re.fullmatch(p, line) for line, _, _ in found)]
    assert not unused, f"these differences no longer occur; remove them from ALLOWED: {unused}"


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as where:
        for (line, a, b), versions in run_requests(kzlib.KZ, where).items():
            print(
                f"{'(' + reason(line) + ') ' if reason(line) else ''}{line} v{versions}\n    Apache {a[:400]}\n"
                f"    kz     {b[:400]}"
            )
