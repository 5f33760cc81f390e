#!/usr/bin/env bash
# Regenerates tests/golden/kafka_dump: the output of Apache's kafka-dump-log for tests/golden/kafka_files/3.4.0.
# usage: record_kafka_dumps.sh DIRECTORY_OF_JARS
set -euo pipefail
shopt -s nullglob
cd "$(dirname "$0")/../.."
for partition in t-0 x-0; do
  files=$(ls tests/golden/kafka_files/3.4.0/$partition/*.{log,index,timeindex,txnindex,snapshot} | paste -sd,)
  java -cp "$1/*" kafka.tools.DumpLogSegments --print-data-log --files "$files" > tests/golden/kafka_dump/$partition.txt 2> /dev/null
done
