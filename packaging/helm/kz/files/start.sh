# shellcheck shell=bash source-path=SCRIPTDIR
# Adds the settings that differ between the pods of a StatefulSet, and starts the server.
set -euo pipefail
source "${0%/*}/common.sh"

fail() {
  echo "$1" | tee /dev/termination-log >&2
  exit 1
}

configure_broker() {
  local id=$1 host=$HOSTNAME.$POD_DOMAIN file password
  export KAFKA_BROKER_ID=$id KAFKA_ADVERTISED_LISTENERS=CLIENT://$host:9092,INTERNAL://$host:9093
  if [ -v EXTERNAL_HOST ]; then
    host=${EXTERNAL_HOST//'{id}'/$id}
    [[ $host != *:* ]] || host=[$host]
    KAFKA_ADVERTISED_LISTENERS+=,EXTERNAL://$host:$((${FIRST_NODE_PORT:-0} > 0 ? FIRST_NODE_PORT + id : 9094))
  fi
  if [ -v ZONE ]; then
    [ -n "$ZONE" ] || fail "kafka.racksFromZones is set, but this pod has no label topology.kubernetes.io/zone. Its node \
needs that label, and Kubernetes 1.35 or the feature gate PodTopologyLabelsAdmission copies it to new pods."
    export KAFKA_BROKER_RACK=$ZONE
  fi
  [ -d /etc/kz-scram ] || return 0
  export KAFKA_CLIENT_USERS='' KAFKA_CLIENT_PASSWORDS=''
  for file in /etc/kz-scram/*; do
    [ -f "$file" ] || fail "The Secret of scram.secretName has no users."
    password=$(< "$file")
    [[ $password =~ ^[^,\;[:space:]]+$ ]] ||
      fail "The SCRAM password of ${file##*/} must not be empty, or contain a comma, a semicolon or white space."
    KAFKA_CLIENT_USERS+=" ${file##*/}" KAFKA_CLIENT_PASSWORDS+=" $password"
  done
}

case $KZ_ROLE in
  kafka) configure_broker "${HOSTNAME##*-}" ;;
  zookeeper) export ZOO_MY_ID=$((${HOSTNAME##*-} + 1)) ;;
esac
keep_keystore_current
exec kz container run
