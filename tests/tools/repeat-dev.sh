#!/usr/bin/env bash
# Repeats the consumer tests of `kz dev` beside two busy loops: each scenario 20 times with librdkafka and 3 times with Java's
# client and franz-go, and each race 100 times. The output, with the logs of each failure, is also in build/repeat-dev.log.
# usage: [KZ=BINARY] repeat-dev.sh [pytest arguments]
set -euo pipefail
cd "$(dirname "$0")/../.."

loops=()
trap 'kill "${loops[@]}"' EXIT
for _ in 1 2; do
  # A loop also ends by itself if this script is killed.
  while kill -0 $$; do :; done 2> /dev/null &
  loops+=($!)
done

# The tests wait most of the time, so there are many more workers than cores.
KZ_REPEAT=1 scripts/python.sh -m pytest -q -p no:cacheprovider -n 12 --dist loadgroup --tb=short \
  tests/e2e/dev/test_dev_consumers.py tests/interop/test_dev_consumer_clients.py "$@" 2>&1 | tee build/repeat-dev.log
