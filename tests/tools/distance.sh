#!/usr/bin/env bash
# Runs a command in network and pid namespaces of its own, in which loopback has the round-trip time of a real network.
# A test or a benchmark runs unchanged, as if each of its processes were on another host. It cannot reach other machines.
# This does what `tc ... netem delay` does, also on kernels without netem. The delay is measured before and after the command.
# Needs root, g++, iptables and libnetfilter-queue-dev.
# usage: distance.sh ROUND_TRIP_MS COMMAND...    for example: distance.sh 0.5 scripts/python.sh tests/bench/failover.py build/kz leader
set -euo pipefail
PATH=$PATH:/usr/sbin:/sbin

fail() { echo "distance.sh: $*" >&2; exit 1; }

[[ $# -ge 2 && $1 =~ ^[0-9]+(\.[0-9]+)?$ ]] || fail "usage: distance.sh ROUND_TRIP_MS COMMAND..."
[ "$(id -u)" = 0 ] || fail "only root can delay packets. Run this with sudo"

# The script runs a second time as the first process of the namespaces. When it exits, the kernel ends all others there.
if [ $$ != 1 ] || [ -z "${DISTANCE_PROGRAM:-}" ]; then
  directory=$(mktemp -d)
  trap 'rm -rf "$directory"' EXIT
  "${CXX:-g++}" -O2 -std=c++20 -o "$directory/distance" "$(dirname "$0")/distance.cc" -lnetfilter_queue -lnfnetlink
  DISTANCE_PROGRAM=$directory/distance unshare --net --pid --fork --mount-proc --kill-child "$0" "$@"
  exit
fi

one_way_us=$(LC_ALL=C awk -v ms="$1" 'BEGIN { printf "%d", ms * 500 }')
((one_way_us > 0)) || fail "a round trip of $1 ms is too short"
shift

# A refused connection takes one round trip. The fastest of several counts, because a busy machine slows down some of them.
check_delay() {
  local address fastest_us
  for address in "${addresses[@]}"; do
    # shellcheck disable=SC2016
    fastest_us=$(timeout 60 bash -c 'for _ in {1..20}; do
        start=${EPOCHREALTIME//[!0-9]}
        true 2> /dev/null < "/dev/tcp/$0/1"
        echo $((${EPOCHREALTIME//[!0-9]} - start))
      done' "$address" | sort -n | sed -n 1p) || fail "the packets to $address are not delivered"
    ((fastest_us >= 2 * one_way_us)) ||
      fail "the delay is not in force: a round trip to $address takes $fastest_us us instead of $((2 * one_way_us))"
    echo "distance.sh: a round trip to $address takes $fastest_us us" >&2
  done
}

ip link set lo up
# With real-time priority, the delay does not grow on a busy machine. Some containers do not allow it.
priority=(chrt --fifo 10)
"${priority[@]}" true 2> /dev/null || priority=()
"${priority[@]}" "$DISTANCE_PROGRAM" "$one_way_us"
unset DISTANCE_PROGRAM

addresses=(127.0.0.1)
iptables -A OUTPUT -o lo -j NFQUEUE --queue-num 0
if grep -qs ' lo$' /proc/net/if_inet6; then
  addresses+=(::1)
  ip6tables -A OUTPUT -o lo -j NFQUEUE --queue-num 0
fi

check_delay
"$@"
check_delay
