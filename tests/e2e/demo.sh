#!/usr/bin/env bash
# `make demo`: sends records through three brokers and three ZooKeeper servers to a consumer group. It kills the partition's leader and
# ZooKeeper's leader while they flow, and then compares the output with the input.
set -euo pipefail
kz=${1:-build/kz}
dir=$(mktemp -d /tmp/kz-demo.XXXXXX)
cleanup() {
  exec 2> /dev/null
  for job in $(jobs -p); do kill -9 "$job" || true; done  # a minimal system has only the shell's kill
  wait
  rm -rf "$dir"
}
trap cleanup EXIT
export KZ_CONFIG=$dir/kz.toml KZ_CONTEXT='' LC_ALL=C
touch "$KZ_CONFIG" "$dir/server.log" "$dir/out"

dev() { "$kz" dev "$@" --data-dir "$dir/data"; }
fail() {
  echo "demo failed: $1" >&2
  tail -n 20 "$dir"/*.log "$dir"/data/*.log >&2
  exit 1
}
await() {  # $1: what to wait for; the rest: a command that succeeds when it has happened
  local deadline=$((SECONDS + 60))
  until "${@:2}"; do
    kill -0 "$server" && [ $SECONDS -lt $deadline ] || fail "gave up waiting for $1"
    sleep 0.02
  done
}
consumed() { [ "$(wc -l < "$dir/out")" -ge "$1" ]; }
partition_leader() { "$kz" topics describe orders -b "$brokers" -o jsonl | sed -E 's/.*"leader":([0-9]+).*/broker \1/'; }
zookeeper_leader() { dev status | awk '$NF == "leader" { sub(/.*:/, "server ", $1); print $1 }'; }

fail_over() {  # $1: the server to kill; $2: a function that prints the leader
  local first killed pause
  first=$(wc -l < "$dir/out")
  killed=$(dev kill "$1")
  await "records after the failover" consumed $(($(wc -l < "$dir/in") + 100))
  pause=$(tail -n "+$first" "$dir/out" | awk 'NR > 1 && $1 - last > max { max = $1 - last } { last = $1 } END { printf "%d", max * 1000 }')
  printf '\n$ kz dev kill %s\n%s; the new leader is %s. The longest pause between two records was %d ms.\n' "$1" "$killed" "$($2)" "$pause"
}

echo '$ kz dev --brokers 3 --zookeepers 3 --topic orders:1'
"$kz" dev --brokers 3 --zookeepers 3 --topic orders:1 --no-ui --port 0 --zookeeper-port 0 --data-dir "$dir/data" > "$dir/server.log" 2>&1 &
server=$!
await "the cluster" grep -q Ctrl-C "$dir/server.log"
brokers=$(sed -n 's/.*brokers 0 to 2 on //p' "$dir/server.log")
dev status

# Each line of the output starts with its time of arrival.
"$kz" console-consumer -b "$brokers" --topic orders --group billing --from-beginning 2> "$dir/consumer.log" |
  while read -r record; do echo "$EPOCHREALTIME $record"; done > "$dir/out" &
dev wait group billing --members 1
sent=0
until [ -e "$dir/enough" ]; do
  echo "order $((++sent))"
  sleep 0.005
done | tee "$dir/in" | "$kz" console-producer -b "$brokers" --topic orders --producer-property linger.ms=0 \
  --producer-property acks=all --producer-property enable.idempotence=true --producer-property retries=100 2> "$dir/producer.log" &
producer=$!
await "the first records" consumed 100
printf '\nA producer writes to orders, which has three replicas and is led by %s. The group billing reads it.\n' "$(partition_leader)"

fail_over leader:orders-0 partition_leader
fail_over zookeeper:leader zookeeper_leader

touch "$dir/enough"
wait $producer || fail "the producer failed"
records=$(wc -l < "$dir/in")
await "the last record" consumed "$records"
cut -d ' ' -f 2- "$dir/out" | cmp - "$dir/in" || fail "the consumed records differ from the produced records"

kz=$(printf %q "$kz")  # the path may contain spaces
cat << END

demo passed: all $records records arrived once and in order

Try it yourself:
  $kz dev --brokers 3 --zookeepers 3 --topic orders:6    # also starts the web console
and in another terminal:
  echo hello | $kz produce orders
  $kz dev pause controller
  $kz dev fault add --api produce --drop-response --times 1
  $kz help dev
END
