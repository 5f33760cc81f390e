"""Installs Apache Kafka and ZooKeeper on simulated hosts, the way people do by hand.

The jars are Apache's. Maven Central has no start scripts, so the scripts here are stand-ins. They give the JVM the same
command line, environment and output files as kafka-server-start.sh @ 3.4.0 and zkServer.sh @ 3.5.7 do."""

import io
import tarfile

import kzlib

KAFKA_HOME = "/usr/local/kafka"
ZOOKEEPER_HOME = "/usr/local/zookeeper"
KAFKA_CONFIG = f"{KAFKA_HOME}/config/server.properties"
ZOOKEEPER_CONFIG = f"{ZOOKEEPER_HOME}/conf/zoo.cfg"
KAFKA_DATA = "/srv/kafka"
ZOOKEEPER_DATA = "/srv/zookeeper"
# The JVM options that need the least CPU time.
CHEAP_JVM = "-XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote"

KAFKA_SERVER_START = r"""#!/bin/bash
bin=$(dirname "$0")
: "${LOG_DIR:=$bin/../logs}" "${KAFKA_LOG4J_OPTS:=-Dlog4j.configuration=file:$bin/../config/log4j.properties}"
export KAFKA_LOG4J_OPTS="-Dkafka.logs.dir=$LOG_DIR $KAFKA_LOG4J_OPTS"
export KAFKA_HEAP_OPTS=${KAFKA_HEAP_OPTS:--Xmx1G -Xms1G}
jmx="-Dcom.sun.management.jmxremote.authenticate=false -Dcom.sun.management.jmxremote.ssl=false"
jmx+=" ${JMX_PORT:+-Dcom.sun.management.jmxremote.port=$JMX_PORT}"
for jar in "$bin"/../libs/*; do CLASSPATH=${CLASSPATH:+$CLASSPATH:}$jar; done
mkdir -p "$LOG_DIR"
java=(java $KAFKA_HEAP_OPTS ${KAFKA_JVM_PERFORMANCE_OPTS:--server} $jmx $KAFKA_LOG4J_OPTS
  -cp "$CLASSPATH" $KAFKA_OPTS kafka.Kafka)
[ "$1" = -daemon ] || exec "${java[@]}" "$@"
nohup "${java[@]}" "${@:2}" > "$LOG_DIR/kafkaServer.out" 2>&1 < /dev/null &
"""

KAFKA_SERVER_STOP = """#!/bin/sh
pkill -f '^java .* kafka[.]Kafka '
"""

ZK_SERVER = r"""#!/bin/bash
bin=$(cd "$(dirname "$0")" && pwd)
config=${2:-$bin/../conf/zoo.cfg}
pid_file=$(sed -n 's/^dataDir=//p' "$config")/zookeeper_server.pid
if [ "$1" = status ]; then
  exec 3<> /dev/tcp/localhost/2181 && echo srvr >&3 && grep Mode: <&3
  exit
elif [ "$1" = stop ]; then
  kill "$(cat "$pid_file")"
  exec rm "$pid_file"
fi
if [ -f "$pid_file" ] && kill -0 "$(cat "$pid_file")" 2> /dev/null; then
  echo "already running as process $(cat "$pid_file")."
  exit 1
fi
export SERVER_JVMFLAGS="-Xmx${ZK_SERVER_HEAP:-1000}m $SERVER_JVMFLAGS"
name=zookeeper-$USER-server-$HOSTNAME
mkdir -p "${ZOO_LOG_DIR:=$bin/../logs}"
nohup java "-Dzookeeper.log.dir=$ZOO_LOG_DIR" "-Dzookeeper.log.file=$name.log" -Dzookeeper.root.logger=INFO,CONSOLE \
  -XX:+HeapDumpOnOutOfMemoryError -XX:OnOutOfMemoryError='kill -9 %p' \
  -cp "$(printf '%s:' "$bin"/../lib/*.jar)$bin/../conf:" \
  $SERVER_JVMFLAGS $JVMFLAGS org.apache.zookeeper.server.quorum.QuorumPeerMain "$config" \
  > "$ZOO_LOG_DIR/$name.out" 2>&1 < /dev/null &
echo -n $! > "$pid_file"
"""

LOG4J = """log4j.rootLogger=INFO, out
log4j.appender.out=org.apache.log4j.{appender}
log4j.appender.out.layout=org.apache.log4j.PatternLayout
log4j.appender.out.layout.ConversionPattern=[%d] %p %m (%c)%n
"""

FILE_APPENDER = "FileAppender\nlog4j.appender.out.File=${kafka.logs.dir}/server.log"

ZOO_CFG = f"""tickTime=2000
initLimit=30
syncLimit=15
dataDir={ZOOKEEPER_DATA}
clientPort=2181
preAllocSize=1024
admin.enableServer=false
server.1=kafka1:2888:3888
server.2=kafka2:2888:3888
server.3=kafka3:2888:3888
"""

SERVER_PROPERTIES = f"""log.dirs={KAFKA_DATA}
zookeeper.connect=kafka1:2181,kafka2:2181,kafka3:2181/kafka
zookeeper.session.timeout.ms=40000
zookeeper.connection.timeout.ms=120000
min.insync.replicas=2
offsets.topic.num.partitions=3
group.initial.rebalance.delay.ms=0
log.cleaner.dedupe.buffer.size=2097152
log.index.size.max.bytes=65536
"""


def jars(release, directory):
    newest = release == "kafka-3.9.1"  # downloaded for the KRaft tests, with another logging library
    libs = kzlib.peers() / ("kraft-3.9.1" if newest else release) / "libs"
    assert libs.is_dir(), f"{release} is missing; run tests/tools/peers.sh"
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w", dereference=True) as tar:
        tar.add(
            libs, directory.lstrip("/"), filter=lambda entry: None if newest and "slf4j-simple" in entry.name else entry
        )
        for jar in kzlib.log4j_jars() if newest else []:
            tar.add(jar, f"{directory.lstrip('/')}/{jar.name}")
    return archive.getvalue()


def install(hosts, kafka, zookeeper):
    """Installs these releases of both servers on each host, for root."""
    archives = [jars(f"kafka-{kafka}", f"{KAFKA_HOME}/libs"), jars(f"zookeeper-{zookeeper}", f"{ZOOKEEPER_HOME}/lib")]
    for number, host in enumerate(hosts, 1):
        for archive in archives:
            host.run("tar", "--no-same-owner", "-xC", "/", input=archive)
        host.sh(f"mkdir -p /usr/local/bin; ln -sf {kzlib.apache.APACHE_JDK_BIN}/java /usr/local/bin")
        host.write(f"{ZOOKEEPER_DATA}/myid", f"{number}\n")
        files = {
            f"{KAFKA_HOME}/bin/kafka-server-start.sh": KAFKA_SERVER_START,
            f"{KAFKA_HOME}/bin/kafka-server-stop.sh": KAFKA_SERVER_STOP,
            f"{KAFKA_HOME}/config/log4j.properties": LOG4J.format(appender=FILE_APPENDER),
            # The comment is not UTF-8.
            KAFKA_CONFIG: "# 配置\n".encode("gbk") + f"{SERVER_PROPERTIES}broker.id={number}\n".encode(),
            f"{ZOOKEEPER_HOME}/bin/zkServer.sh": ZK_SERVER,
            f"{ZOOKEEPER_HOME}/conf/log4j.properties": LOG4J.format(appender="ConsoleAppender"),
            ZOOKEEPER_CONFIG: ZOO_CFG,
        }
        for path, content in files.items():
            host.run("sh", "-ec", 'mkdir -p "${0%/*}"; cat > "$0"', path, input=content)
        host.sh(f"chmod +x {KAFKA_HOME}/bin/* {ZOOKEEPER_HOME}/bin/*; mkdir {KAFKA_DATA}")
