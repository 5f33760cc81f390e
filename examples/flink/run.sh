#!/bin/sh
# Runs one Flink process in the foreground. ZOOKEEPER and BOOTSTRAP_SERVERS default to the addresses of `kz dev`.
# usage: run.sh jobmanager|taskmanager [-Dkey=value]...
set -eu
cd "$(dirname "$0")"

case ${1:-} in
  jobmanager) main="org.apache.flink.container.entrypoint.StandaloneApplicationClusterEntryPoint --job-classname RunningTotals" ;;
  taskmanager) main=org.apache.flink.runtime.taskexecutor.TaskManagerRunner ;;
  *) echo "usage: run.sh jobmanager|taskmanager [-Dkey=value]..." >&2; exit 2 ;;
esac
shift

mkdir -p state/tmp
# shellcheck disable=SC2086
exec java -Xmx384m -Djava.io.tmpdir="$PWD/state/tmp" -cp 'classes:libs/*' \
  --add-opens java.base/java.lang=ALL-UNNAMED --add-opens java.base/java.util=ALL-UNNAMED \
  --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow \
  $main --configDir . \
  -Dhigh-availability.zookeeper.quorum="${ZOOKEEPER:-localhost:2181}" \
  -Dhigh-availability.storageDir="file://$PWD/state/ha" \
  -Dexecution.checkpointing.dir="file://$PWD/state/checkpoints" "$@"
