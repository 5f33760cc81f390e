#!/bin/sh
# Regenerates tests/golden/records: batches written by Apache Kafka 3.4.0 and by kafka-python.
#   tests/tools/renew_record_golden.sh LIBS    LIBS: the libs/ directory of a Kafka 3.4.0 distribution; needs java 11+
set -eu
[ $# -eq 1 ] || { sed -n 2,3p "$0" >&2; exit 2; }
here=$(cd "$(dirname "$0")" && pwd)
golden=$here/../golden/records
mkdir -p "$golden"
java -cp "$1/*" "$here/KafkaRecordGolden.java" "$golden/java.txt"
"$here/../../scripts/python.sh" "$here/kafka_python_records.py" > "$golden/kafka_python.txt"
