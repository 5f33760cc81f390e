# shellcheck shell=bash source-path=SCRIPTDIR
# `helm test`: checks each component whose Service is in a variable.
set -euo pipefail
source "${0%/*}/common.sh"
keep_keystore_current
set -x

if [ -v TEST_ZOOKEEPER ]; then
  kz zk-cli -server "$TEST_ZOOKEEPER" create -e -s /kz-helm-test
fi
if [ -v TEST_KAFKA ]; then
  nc -z -w 10 "$TEST_KAFKA" 9092
  kz status
  kz topics create kz-helm-test --if-not-exists --config retention.ms=3600000
  record=$(date +%s)-$RANDOM
  kz produce kz-helm-test <<< "$record"
  kz consume kz-helm-test | grep "$record"
fi
if [ -v TEST_CONSOLE ]; then
  wget -Y off -q -O /dev/null --header 'Host: localhost' "http://$TEST_CONSOLE:8080/"
fi
