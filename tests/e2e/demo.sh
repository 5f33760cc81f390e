#!/usr/bin/env bash
# `make demo`: starts ZooKeeper and a broker in a temporary directory, produces a text file to a topic with 3 partitions and consumes it.
# Then it kills the server with SIGKILL, restarts it and verifies that every record is still there.
set -euo pipefail
kz=$(realpath "${1:-build/kz}")
dir=$(mktemp -d /tmp/kz-demo.XXXXXX)
server=
cleanup() {
  [ -z "$server" ] || kill -9 "$server" 2> /dev/null || true
  wait 2> /dev/null || true
  rm -rf "$dir"
}
trap cleanup EXIT

input=/var/lib/dpkg/status
[ -r $input ] || { input=$dir/words; seq 1 20000 | sed 's/.*/line number & of the sample input/' > "$input"; }
awk '{ print NR "\t" $0 }' $input > "$dir/in"
lines=$(wc -l < "$dir/in")

now() { date +%s%N; }
report() { printf '  %-46s %6d ms\n' "$1" $((($(now) - $2) / 1000000)); }

start_server() {
  "$kz" dev --data-dir "$dir/data" --zookeeper-port "${zk_port:-0}" --port "${port:-0}" > "$dir/server.log" 2>&1 &
  server=$!
  for _ in $(seq 1 2000); do
    address=$(sed -nE 's/.*broker on ([^ ,]+).*/\1/p' "$dir/server.log" | head -1)
    [ -n "$address" ] && return 0
    kill -0 $server 2> /dev/null || break
    read -rt 0.005 < <(:) || true
  done
  echo "kz dev did not start:" >&2
  cat "$dir/server.log" >&2
  exit 1
}

read_back() {  # $1: output file. The key is the line number, so sorting by key restores the order of the input.
  timeout 120 "$kz" console-consumer --bootstrap-server "$address" --topic demo --from-beginning --max-messages "$lines" \
    --property print.key=true > "$1" 2> "$dir/consumer.err" || { cat "$dir/consumer.err" >&2; exit 1; }
  sort -n -k1,1 -s "$1" | cmp - "$dir/in" || { echo "the consumed records differ from the produced records" >&2; exit 1; }
}

echo "kz demo: sending the $lines lines of $input through a Kafka topic"
t=$(now); start_server; report "start ZooKeeper and a broker ($address)" "$t"
t=$(now); "$kz" topics --bootstrap-server "$address" --create --topic demo --partitions 3 --replication-factor 1 > "$dir/create.out"
grep -q '^Created topic demo\.$' "$dir/create.out"; report "create topic demo with 3 partitions" "$t"
t=$(now); "$kz" console-producer --bootstrap-server "$address" --topic demo --property parse.key=true < "$dir/in"; report "produce $lines records" "$t"
t=$(now); read_back "$dir/out1"; report "consume them and compare with the input" "$t"
port=${address##*:}
t=$(now); kill -9 $server; wait $server 2> /dev/null || true; start_server; report "kill the server with SIGKILL and restart it" "$t"
t=$(now); read_back "$dir/out2"; report "consume and compare again" "$t"
kill -TERM $server
wait $server 2> /dev/null || true
server=
echo "demo passed: all $lines records survived the crash"
