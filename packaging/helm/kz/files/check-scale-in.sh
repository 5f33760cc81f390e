# shellcheck shell=bash source-path=SCRIPTDIR
# Runs before an upgrade or a rollback, and fails if a broker that would be removed still has replicas.
# usage: check-scale-in.sh BROKER_COUNT FIRST_REMOVED_POD
set -euo pipefail
source "${0%/*}/common.sh"
keep_keystore_current

if topics=$(timeout 20 kz topics --describe); then
  brokers=$(sed -n 's/.*Leader: [^R]*Replicas: \([0-9,]*\).*/\1/p' <<< "$topics" | tr , '\n' | sort -nu |
    awk -v count="$1" '$1 >= count' | xargs)
  [ -n "$brokers" ] || exit 0
  echo "kafka.replicas=$1 would remove brokers that have replicas. Run 'kz decommission $brokers' in a broker's pod first."
  exit 1
fi
# An upgrade that removes no broker may be the one that repairs the cluster.
name_is_gone "$2" && exit 0
echo "Cannot check whether the brokers from $1 on have replicas, because no broker responds. --no-hooks skips this check."
exit 1
