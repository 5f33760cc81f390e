#!/usr/bin/env bash
# Builds the libFuzzer targets, by default all, and runs JOBS of them at a time. A finding does not stop the other targets.
# A target starts from its seeds in tests/fuzz/corpus, its archive in tests/fuzz/minimized, and what earlier runs left in build/fuzz/corpus.
# usage: fuzz.sh SECONDS [TARGET...]     runs each target for that time; changes only build/
#        fuzz.sh minimize [TARGET...]    replaces each archive by the inputs that are needed to reach the same code
set -euo pipefail
cd "$(dirname "$0")/../.."

libfuzzer() {  # NAME ARGUMENT...
  "build/fuzz/tests/$1" -timeout=30 -rss_limit_mb=2048 -artifact_prefix="build/fuzz/crashes/$1-" "${@:2}" > "build/fuzz/logs/$1.log" 2>&1
}

fail() {  # NAME
  printf '%s\n%s: FAILED. The output is in build/fuzz/logs/%s.log.\n' "$(tail -30 "build/fuzz/logs/$1.log")" "$1" "$1" >&2
  exit 1
}

collect_corpus() {  # NAME
  mkdir -p "build/fuzz/corpus/$1"
  [ ! -d "tests/fuzz/corpus/$1" ] || cp "tests/fuzz/corpus/$1"/* "build/fuzz/corpus/$1"
  [ ! -f "tests/fuzz/minimized/$1.tar.xz" ] || tar -xf "tests/fuzz/minimized/$1.tar.xz" -C "build/fuzz/corpus/$1"
}

run() {  # SECONDS NAME
  collect_corpus "$2"
  libfuzzer "$2" -max_total_time="$1" "build/fuzz/corpus/$2" || fail "$2"
  echo "$2: $(grep -w DONE "build/fuzz/logs/$2.log")"
}

minimize() {  # NAME
  local kept=build/fuzz/minimized/$1
  collect_corpus "$1"
  rm -rf "$kept"
  mkdir -p "$kept" tests/fuzz/minimized
  # With counters, libFuzzer would also keep the many inputs that only repeat a loop more often.
  libfuzzer "$1" -merge=1 -use_counters=0 "$kept" "build/fuzz/corpus/$1" || fail "$1"
  tar -cJf "$kept.tar.xz" --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner -C "$kept" .
  mv "$kept.tar.xz" tests/fuzz/minimized
  echo "$1: kept $(find "$kept" -type f | wc -l) inputs"
}
export -f libfuzzer fail collect_corpus run minimize

if [ "${1:-}" = minimize ]; then
  action=(minimize)
elif [[ ${1:-} =~ ^[1-9][0-9]*$ ]]; then
  action=(run "$1")
else
  echo "fuzz.sh: '${1:-}' is not a time. Give a number of seconds, for example TIME=60." >&2
  exit 2
fi
shift
names=("${@/%/_fuzz}")
((${#names[@]} > 0)) || mapfile -t names < <(basename -s .cc tests/fuzz/*_fuzz.cc | grep -vx canary_fuzz)
for name in "${names[@]}"; do
  [ -f "tests/fuzz/$name.cc" ] || { echo "fuzz.sh: there is no target '${name%_fuzz}'. Use the NAME of a tests/fuzz/NAME_fuzz.cc." >&2; exit 2; }
done

scripts/build.sh fuzz canary_fuzz "${names[@]}"
mkdir -p build/fuzz/{crashes,logs}
if libfuzzer canary_fuzz -max_total_time=30 -exact_artifact_path=/dev/null; then
  echo "fuzz.sh: libFuzzer did not find the deliberate bug in canary_fuzz, so the fuzzing setup is broken." >&2
  exit 1
fi
printf '%s\n' "${names[@]}" | xargs -P "${JOBS:-$(scripts/jobs.sh)}" -n 1 bash -euc '"$@"' _ "${action[@]}"
