#!/usr/bin/env bash
# Downloads the third-party servers and clients that Debian does not package into build/peers. Does nothing if they are present.
# Maven Central: Apache Kafka 2.7.1, 3.4.0, 3.9.1 and 4.4.0 (with Kafka Streams), Apache ZooKeeper 3.5 to 3.9, Curator, Avro,
# the Prometheus JMX exporter.
# npm: kafkajs, node-zookeeper-client. PyPI: tests/interop/requirements.txt, into build/python. Debian: promtool, etcd.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tests/tools/maven.sh
tests/tools/jdk.sh

for release in 3.4.0 2.7.1; do
  exclude=slf4j-log4j12 maven kafka-$release org.apache.kafka:kafka_2.13:$release org.slf4j:slf4j-reload4j:1.7.36
  exclude=slf4j-log4j12,slf4j-reload4j,kafka-clients,log4j,reload4j maven kafka-tools-$release org.apache.kafka:kafka-tools:$release
done
maven kafka-4.4.0 org.apache.kafka:kafka-streams:4.4.0 org.slf4j:slf4j-simple:1.7.36
for release in 3.5.7 3.6.3 3.7.1; do
  maven zookeeper-$release org.apache.zookeeper:zookeeper:$release commons-cli:commons-cli:1.4 io.dropwizard.metrics:metrics-core:4.1.12.1 \
    org.xerial.snappy:snappy-java:1.1.7.7
done
exclude=logback-core,logback-classic maven zookeeper-3.8.4 org.apache.zookeeper:zookeeper:3.8.4 commons-cli:commons-cli:1.5.0 \
  io.dropwizard.metrics:metrics-core:4.1.12.1 org.xerial.snappy:snappy-java:1.1.10.5 org.slf4j:slf4j-simple:1.7.36
# The release that the tests compare kz with. With Jetty and Jackson, for the admin server.
exclude=logback-core,logback-classic maven zookeeper-3.9.4 org.apache.zookeeper:zookeeper:3.9.4 commons-cli:commons-cli:1.5.0 \
  io.dropwizard.metrics:metrics-core:4.1.12.1 org.xerial.snappy:snappy-java:1.1.10.5 org.slf4j:slf4j-simple:2.0.13 \
  org.eclipse.jetty:jetty-servlet:9.4.57.v20241219 com.fasterxml.jackson.core:jackson-databind:2.15.2
# ZooKeeper's archive has JLine for zkCli.sh, but its Maven artifact does not depend on it.
maven jline jline:jline:2.14.6
maven curator org.apache.curator:curator-recipes:5.9.0 org.apache.curator:curator-x-discovery:5.9.0 org.slf4j:slf4j-simple:1.7.36
maven avro org.apache.avro:avro:1.12.2
for release in 0.20.0 1.0.1; do
  maven jmx-exporter-$release io.prometheus.jmx:jmx_prometheus_javaagent:$release
done
# Apache Kafka 3.9 and 4.4 brokers, for the KRaft tests.
for release in 3.9.1 4.4.0; do
  exclude=slf4j-reload4j,slf4j-log4j12,rocksdbjni maven kraft-$release org.apache.kafka:kafka_2.13:$release org.slf4j:slf4j-simple:1.7.36
done
# The tools that the tests compare kz's with.
exclude=slf4j-reload4j,slf4j-log4j12,rocksdbjni maven kafka-tools-3.9.1 org.apache.kafka:kafka-tools:3.9.1
exclude=slf4j-reload4j,slf4j-log4j12,rocksdbjni,log4j-slf4j-impl,log4j-slf4j2-impl maven kafka-tools-4.4.0 org.apache.kafka:kafka-tools:4.4.0

if [ ! -e $peers/npm/node_modules/node-zookeeper-client ]; then
  echo "fetching kafkajs and node-zookeeper-client"
  mkdir -p $peers/npm
  (cd $peers/npm && npm init -y > /dev/null && npm install --no-audit --no-fund --silent kafkajs@2.2.4 node-zookeeper-client@1.1.3 > npm.log 2>&1) || { tail -5 $peers/npm/npm.log >&2; exit 1; }
fi

# Created here, so that no test has to wait for pip.
scripts/python.sh --env interop -c ''

# Installing these packages would start a service, so they are only unpacked.
for entry in prometheus:promtool etcd-server:etcd; do
  package=${entry%:*} program=${entry#*:}
  [ ! -x "$peers/$program" ] || continue
  echo "fetching $program"
  unpacked=$(mktemp -d)
  (cd "$unpacked" && apt-get download -qq "$package" && dpkg -x ./*.deb .) > "$peers/$program.log" 2>&1 || { tail -5 "$peers/$program.log" >&2; exit 1; }
  mv "$unpacked/usr/bin/$program" "$peers/$program"
  rm -rf "$unpacked"
done
