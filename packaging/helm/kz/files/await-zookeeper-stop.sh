# shellcheck shell=bash source-path=SCRIPTDIR
# The preStop hook of a ZooKeeper server: waits until the others are a quorum, or all pods are being deleted. See
# await-broker-stop.sh.
# usage: await-zookeeper-stop.sh READY_SERVICE HEADLESS_SERVICE SERVER...
source "${0%/*}/common.sh"
service=$1 headless=$2
shift 2

while ! name_is_gone "$service" && is_serving 127.0.0.1; do
  if acquire_stop_lock "$headless"; then
    others=0
    for server; do
      if [[ $server != "$HOSTNAME".* ]] && is_serving "$server"; then others=$((others + 1)); fi
    done
    ((2 * others <= $#)) || break
    report_wait "ZooKeeper would lose its quorum: only $others of the other servers serve requests."
  fi
  release_stop_lock
done
