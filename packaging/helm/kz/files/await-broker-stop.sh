# shellcheck shell=bash source-path=SCRIPTDIR
# The preStop hook of a broker: waits until no partition needs it. Readiness alone is not enough, because a StatefulSet
# restarts its last pod even while another one is down. The wait also ends when no other pod is ready and staying, as
# when the release or its namespace is deleted. The name READY_SERVICE then disappears.
# usage: await-broker-stop.sh READY_SERVICE HEADLESS_SERVICE
source "${0%/*}/common.sh"

until name_is_gone "$1"; do
  if acquire_stop_lock "$2"; then
    verdict=$(timeout 30 kz can-stop "${HOSTNAME##*-}" --accept-outage 2>&1)
    case $? in
      0) break ;;
      2) ;;
      *) timeout 5 wget -Y off -q -O /dev/null http://127.0.0.1:9404/ready || break ;; # it serves no one
    esac
    report_wait "$(head -n 2 <<< "$verdict")"
  fi
  release_stop_lock
done
