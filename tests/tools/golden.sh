#!/usr/bin/env bash
# `make golden`: regenerates the golden data using Apache's software, which tests/tools/peers.sh downloads.
set -euo pipefail
cd "$(dirname "$0")/../.."
tests/tools/peers.sh
PATH=$PWD/build/peers/jdk/bin:$PATH
libs=build/peers/kafka-3.4.0/libs
newest=build/peers/kraft-3.9.1/libs
scripts/python.sh tests/tools/renew_kafka_schema.py $newest build/peers/kraft-4.4.0/libs
scripts/python.sh tests/tools/renew_kafka_messages.sh $newest
java -cp "$newest/*" tests/tools/KafkaConfigGolden.java tests/golden/kafka_config
tests/tools/renew_record_golden.sh $libs
tests/tools/renew_tls_stores.sh
for release in 3.4.0 2.7.1; do scripts/python.sh tests/tools/record_kafka_files.py $release; done
tests/tools/record_kafka_dumps.sh $newest

work=$(mktemp -d)
trap 'kill $(jobs -p) 2> /dev/null || true; rm -rf "$work"' EXIT
port=$((20000 + RANDOM % 20000))
printf 'tickTime=2000\ndataDir=%s/zk\nclientPort=%s\nadmin.enableServer=false\n4lw.commands.whitelist=*\n' "$work" $port > "$work/zoo.cfg"
java -Xmx256M -cp 'build/peers/zookeeper-3.9.4/libs/*' org.apache.zookeeper.server.quorum.QuorumPeerMain "$work/zoo.cfg" > "$work/zk.log" 2>&1 &
broker=$((port + 1))
printf '%s\n' broker.id=0 "listeners=PLAINTEXT://127.0.0.1:$broker" "log.dirs=$work/kafka" "zookeeper.connect=127.0.0.1:$port" \
  log.segment.bytes=1073741824 log.retention.hours=100 num.network.threads=3 offsets.topic.replication.factor=1 \
  ssl.key.password=secret > "$work/server.properties"
java -Xmx384M -cp "$newest/*" kafka.Kafka "$work/server.properties" > "$work/kafka.log" 2>&1 &
for _ in $(seq 300); do
  (exec 3<> /dev/tcp/127.0.0.1/$broker) 2> /dev/null && break
  read -rt 0.2 < <(:) || true
done
scripts/python.sh tests/tools/record_describe_configs.py 127.0.0.1:$broker
git diff --stat -- tests/golden
