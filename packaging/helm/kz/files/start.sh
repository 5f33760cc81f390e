# shellcheck shell=bash source-path=SCRIPTDIR
# Adds the settings that differ between the pods of a StatefulSet, and starts the server.
# usage: start.sh [ZOOKEEPER_SERVER...]
set -euo pipefail
trap 'exit 143' TERM # process 1 ignores signals without a handler
source "${0%/*}/common.sh"

fail() {
  echo "$1" | tee /dev/termination-log >&2
  exit 1
}

configure_broker() {
  local id=$1 host=$HOSTNAME.$POD_DOMAIN file password problem
  problem=$(bash "${0%/*}/check-protection.sh" /mnt/shared/config/server.properties /var/lib/kafka \
    "${REMOVED_PROTECTION:-}") || fail "$problem"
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

has_joined_a_quorum() { grep -qs '[1-9]' /var/lib/zookeeper/data/version-2/currentEpoch; }

# Servers that have lost their volumes could elect a leader without the data. With db.autocreate=false, an empty server
# votes only if it finds the file `initialize`. This creates the file if all servers are empty, and otherwise waits
# for a quorum that the server can follow.
await_ensemble() {
  local data=/var/lib/zookeeper/data server others shown=''
  ! has_joined_a_quorum || return 0
  (umask 027 && mkdir -p $data)
  set_flag empty
  until [ -f $data/initialize ] || compgen -G "$data/version-2/snapshot.*" > /dev/null; do
    others=''
    for server; do
      [[ $server != "$HOSTNAME".* ]] || continue
      ! is_serving "$server" || break 2
      read_flag "$server" empty > /dev/null || others+=" ${server%%.*}"
    done
    if [ -z "$others" ]; then
      touch $data/initialize
    else
      [ "$others" = "$shown" ] || echo "This server has no data. It waits until the others have a quorum, or all are new. \
Down or not new:$others. See \"Replace a volume\" in docs/kubernetes.md."
      shown=$others
      sleep 1
    fi
  done
  {
    until has_joined_a_quorum; do sleep 1; done
    rm /tmp/flags/empty
    killall httpd
  } &
}

rm -rf /tmp/flags # of the previous container
case $KZ_ROLE in
  kafka) configure_broker "${HOSTNAME##*-}" ;;
  zookeeper)
    export ZOO_MY_ID=$((${HOSTNAME##*-} + 1))
    await_ensemble "$@"
    ;;
esac
keep_keystore_current
exec kz container run
