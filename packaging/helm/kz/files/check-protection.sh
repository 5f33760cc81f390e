# shellcheck shell=bash
# Fails if a broker would start without the logins or the ACLs that protected its volume. Unlike the chart's own check,
# this also covers a rollback, a new installation, and tools that render the chart without the cluster.
# usage: check-protection.sh SERVER_PROPERTIES VOLUME [logins|acls]
set -euo pipefail
properties=$1 volume=$2 removed=${3:-}

check() { # NAME PATTERN REMEDY
  local mark=$volume/.kz-requires-$1
  if grep -q "$2" "$properties"; then
    [ -e "$mark" ] || { touch "$mark" && sync "$mark" "$volume"; }
  elif [[ $removed == "$1" || $removed == logins ]]; then
    rm -f "$mark"
  elif [ -e "$mark" ]; then
    echo "This broker has run with $1, and the new values have none. Set $3 again. To run without them, upgrade with \
--set scram.remove=$1."
    exit 1
  fi
}

check logins '^listener.security.protocol.map=CLIENT:SASL' scram.secretName
check acls '^authorizer.class.name=.' scram.acls=true
