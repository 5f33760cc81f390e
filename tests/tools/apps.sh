#!/usr/bin/env bash
# Downloads the applications of tests/apps into build/peers. Does nothing if they are present.
# docs/reference/compatibility.md lists their versions.
set -euo pipefail
cd "$(dirname "$0")/../.."
source tests/tools/maven.sh
tests/tools/jdk.sh

# Kafka Connect, its file connectors, and MirrorMaker 2. (Maven downloads Spring Boot when the test builds examples/spring-boot.)
exclude=slf4j-reload4j maven connect-3.9.1 org.apache.kafka:connect-runtime:3.9.1 org.apache.kafka:connect-file:3.9.1 \
  org.apache.kafka:connect-mirror:3.9.1 org.slf4j:slf4j-simple:1.7.36

# Flink, at the versions in the example's pom.xml.
if ! cmp -s examples/flink/pom.xml $peers/flink/.complete; then
  echo "fetching flink"
  rm -rf $peers/flink
  mkdir -p $peers/flink
  cp examples/flink/pom.xml $peers/flink
  mvn -q -B -f $peers/flink/pom.xml dependency:copy-dependencies -DoutputDirectory=libs > $peers/flink.log 2>&1 || { tail -5 $peers/flink.log >&2; exit 1; }
  cp $peers/flink/pom.xml $peers/flink/.complete
fi

# Installing Debian's PostgreSQL would create a database and start a service, so the packages are only unpacked.
if [ ! -e $peers/postgresql/.complete ]; then
  echo "fetching postgresql"
  rm -rf $peers/postgresql
  mkdir -p $peers/postgresql
  (cd $peers/postgresql && apt-get download -qq postgresql-15 postgresql-client-15 && dpkg -x postgresql-15_*.deb . &&
    dpkg -x postgresql-client-15_*.deb . && rm ./*.deb) > $peers/postgresql.log 2>&1 || { tail -5 $peers/postgresql.log >&2; exit 1; }
  touch $peers/postgresql/.complete
fi
