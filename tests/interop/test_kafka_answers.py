"""Every request in every version, sent to Apache Kafka 3.4.0 and to kz: the answers are the same but for what ALLOWED names.

    python3 tests/interop/test_kafka_answers.py      prints all differences, the allowed ones marked
"""
import os
import pathlib
import re
import sys
import tempfile
import uuid


sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lib"))

import kafka_requests  # noqa: E402
import kzlib  # noqa: E402

# Label, API and path of a difference, as `differences` writes them: why it may be.
ALLOWED = {
    r"cluster: .* \| ApiVersions \| \.ApiKeys": "nobody forwards requests to a broker of a cluster with ZooKeeper",
    r"topics: assigned: nobody \| CreateTopics \| .*": "Apache's makes a topic whose partition nobody can ever lead",
    r"configs: (0|77) 'x' \| DescribeConfigs \| .*ErrorMessage": "ours names the type",
    r"configs: (append to nothing known|operation 9) \| IncrementalAlterConfigs \| .*": "Apache's fails inside and says nothing; ours names the mistake",
    r"produce: .* \| Produce \| .*LogStartOffset": "no client reads it beside these errors",
    r"produce: internal topic \| Produce \| .*ErrorCode": "the topic is refused before anybody looks whether it exists",
    r"produce: garbage \| Produce \| .*ErrorMessage": "clients show their own text for the code, as for all others",
    r"fetch: no bytes \| Fetch \| .*Records": "a client whose limit is below the size of a message gets one and not nothing for ever",
    r"between_brokers: no broker \| ControlledShutdown \| \.ErrorCode": "Apache's fails inside when there is an epoch; ours says the same as without",
    r"administration: .* \| DescribeLogDirs \| .*Topics": "Apache's adds the names of all topics that were not asked for",
    r"deletion: both \| DeleteTopics \| .*ErrorMessage": "ours says what is wrong",
}

SETTINGS = "auto.leader.rebalance.enable=false\n"
MEMBER = re.compile(r"^(.*)-[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$")
OWN = {"ClusterId": "cluster", "TotalBytes": "bytes", "UsableBytes": "bytes", "SessionId": "session", "ProducerId": "producer",
       "TokenId": "token", "Hmac": "hmac"}


def batches(data):
    """What a fetch brought, without times and checksums. Apache's answers may end in a part of a batch, which clients drop."""
    out = []
    while len(data) >= 17 and (size := 12 + int.from_bytes(data[8:12], "big", signed=True)) <= len(data) and size > 12:
        out.append((int.from_bytes(data[:8], "big"), size, data[16]))
        data = data[size:]
    return out


def normal(value, broker, name=""):
    """Without what differs between two runs of one broker; lists in a common order."""
    if isinstance(value, dict):
        return {k: normal(v, broker, k) for k, v in value.items()}
    if isinstance(value, list):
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
        return [d for k in sorted(a.keys() | b.keys()) for d in compare(a.get(k, "absent"), b.get(k, "absent"), f"{path}.{k}")]
    if isinstance(a, list) and isinstance(b, list) and len(a) == len(b):
        return [d for x, y in zip(a, b) for d in compare(x, y, path)]
    return [] if a == b else [(path, a, b)]


def differences(theirs, ours, apache, kz):
    """Lines 'LABEL | API | .PATH' with the versions and both values."""
    found = {}
    for key in theirs:
        if theirs[key] == ours.get(key, "not asked"):
            continue
        label, api, version = key
        for path, a, b in compare(normal(theirs[key], apache), normal(ours.get(key, "not asked"), kz)):
            found.setdefault((f"{label} | {api} | {path}", str(a), str(b)), []).append(version)
    return found


def reason(line):
    return next((why for pattern, why in ALLOWED.items() if re.fullmatch(pattern, line)), None)


def converse(kz, directory):
    directory = pathlib.Path(directory)
    zk = kzlib.ApacheZooKeeper(directory / "apache").wait_ready()
    apache = kzlib.ApacheBroker("3.4.0", directory / "apache", zk.address, extra=SETTINGS)
    try:
        theirs = kafka_requests.Broker(apache.wait_ready().port, apache.data).converse()
    finally:
        apache.kill()
        zk.kill()
    dev = kzlib.Dev(kz, directory, properties=SETTINGS + "broker.id=0\n")
    dev.start()
    dev.data = dev.data / "kafka"
    try:
        ours = kafka_requests.Broker(dev.port, dev.data).converse()
    finally:
        dev.stop()
    return differences(theirs, ours, apache, dev)


def test_answers(kz, tmp_path):
    found = converse(kz, tmp_path)
    unexpected = [f"{line} v{versions}\n    Apache {a[:300]}\n    kz     {b[:300]}"
                  for (line, a, b), versions in found.items() if not reason(line)]
    assert not unexpected, "\n".join(unexpected[:40])
    unused = [p for p in ALLOWED if not any(re.fullmatch(p, line) for line, _, _ in found)]
    assert not unused, f"these differences are gone, and so may be their reasons: {unused}"


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as where:
        for (line, a, b), versions in converse(os.environ.get("KZ", str(kzlib.REPO / "build" / "kz")), where).items():
            print(f"{'(' + reason(line) + ') ' if reason(line) else ''}{line} v{versions}\n    Apache {a[:400]}\n    kz     {b[:400]}")
