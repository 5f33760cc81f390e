#!/usr/bin/env bash
# The test lanes behind `make test`, `make interop`, `make check`, `make sanitizers`, `make unit`, `make precommit` and `make bench`.
set -euo pipefail
cd "$(dirname "$0")/../.."
jobs=${JOBS:-$(nproc)}
step() { printf '\n== %s (%s)\n' "$*" "$(date +%T)"; }

built() {  # log command...: ends the lane with the errors or warnings of a build
  "${@:2}" >> "$1" 2>&1 || { grep -E 'error|FAILED' -A3 "$1" | head -60; exit 1; }
  # Not -Werror: `make` shares these objects, and must build with compilers that know more warnings.
  if grep -A3 'warning: .*\[-W' "$1"; then exit 1; fi
}

configure_and_build() {  # preset [target...]
  local preset=$1 dir=build
  shift
  [ "$preset" = release ] || dir=build/$preset
  mkdir -p build/logs
  local log=build/logs/build-$preset.log
  cmake --preset "$preset" -DBUILD_TESTING=ON > "$log" 2>&1 || { cat "$log"; exit 1; }
  built "$log" cmake --build "$dir" -j "$jobs" ${1:+--target "$@"}
}

pytest_run() { KZ=$1 timeout "${PYTEST_LIMIT:-2700}" /usr/bin/python3 -m pytest -q -p no:cacheprovider "${@:2}"; }

# Tests beside each other: they wait for disks, timeouts and starts half of the time. On a busy machine a peer may run out of patience, so
# what fails is tried again alone, if it is three tests at most. What concerns records, or was found by a sanitizer, is never the machine's fault.
pytest_beside() {
  local log=build/logs/pytest.log failed
  mkdir -p build/logs
  pytest_run "$1" -n $((jobs + 1)) --dist loadgroup "${@:2}" 2>&1 | tee "$log" && return
  mapfile -t failed < <(sed -nE '/^(FAILED|ERROR) tests/ { s/^[A-Z]+ //; s/(@| - ).*//; p }' "$log" | sort -u)
  if ((${#failed[@]} == 0 || ${#failed[@]} > 3)) || grep -qE '^E .*(records lost|doubled|out of order|Sanitizer|runtime error)' "$log"; then return 1; fi
  step "again, alone: ${failed[*]}"
  pytest_run "$1" "${failed[@]}"
}

# ASan and UBSan see everything; TSan what has threads: net, storage, the servers.
build_with_asan() { configure_and_build asan; }
build_with_tsan() { configure_and_build tsan kz kz_test_net kz_test_storage kz_test_server; }

format_check() { git ls-files '*.h' '*.cc' | xargs clang-format-19 --dry-run -Werror; }

case ${1:?lane} in
  test)
    step build
    configure_and_build release kz
    step man pages and completions
    scripts/docs.sh build/kz --check
    # These need the program alone and wait half of their time: the compiler takes what they leave of the processors.
    step "end to end, while the unit tests are built"
    nice -n 19 ninja -C build -j "$jobs" > build/logs/build-tests.log 2>&1 &
    compiler=$!
    trap 'jobs -p | xargs -r kill' EXIT
    pytest_beside "$PWD/build/kz" tests/e2e tests/cli
    built build/logs/build-tests.log wait $compiler
    step unit tests
    ctest --test-dir build --output-on-failure -j "$jobs"
    ;;
  interop)
    step build
    configure_and_build release
    tests/tools/peers.sh
    step interop
    pytest_beside "$PWD/build/kz" tests/interop
    step "the file that travels"
    scripts/release.sh "$jobs"
    pytest_run "$PWD/dist/kz" tests/release tests/e2e/test_install.py tests/e2e/test_zk_cli_terminal.py
    ;;
  check)
    step clang-format and pyflakes
    format_check
    git ls-files '*.py' | xargs pyflakes3
    step clang-tidy
    scripts/tidy.sh
    step "build with asan and ubsan"
    build_with_asan
    step "unit tests with asan and ubsan"
    ASAN_OPTIONS=detect_stack_use_after_return=1:detect_leaks=1 ctest --test-dir build/asan --output-on-failure -j "$jobs" --timeout 900
    step "end to end with asan and ubsan"
    KZ_SANITIZER=asan pytest_beside "$PWD/build/asan/kz" tests/e2e/test_kcat.py tests/e2e/test_robustness.py tests/e2e/test_zookeeper.py tests/e2e/test_new_user.py
    step "build with tsan"
    build_with_tsan
    step "unit tests with tsan"
    export TSAN_OPTIONS="suppressions=$PWD/tests/tools/tsan.supp exitcode=66 halt_on_error=1"
    ctest --test-dir build/tsan --output-on-failure -j "$jobs" --timeout 900 -R 'unit_(net|storage|server)$'
    step "end to end with tsan"
    KZ_SANITIZER=tsan pytest_beside "$PWD/build/tsan/kz" tests/e2e/test_kcat.py tests/e2e/test_robustness.py
    ;;
  sanitizers)
    build_with_asan
    build_with_tsan
    ;;
  unit)
    configure_and_build debug "kz_test_${T:?which tests? T=storage, or another folder of tests/unit}"
    "build/debug/tests/kz_test_$T" ${F:+"--source-file=*$F*"}
    ;;
  precommit)
    configure_and_build release
    command -v clang-format-19 > /dev/null && format_check
    ctest --test-dir build --output-on-failure -j "$jobs"
    scripts/docs.sh build/kz --check
    ;;
  bench)
    configure_and_build release
    tests/tools/peers.sh
    for bench in "run.py build" "zk_bench.py build" "tools.py build --apache" "kafka_cluster.py build/kz build" "tls.py build --apache" \
      "exactly_once.py build/kz" "cleaning.py build" "idle_partitions.py build/kz" "metrics.py build/kz"; do
      [[ $bench == "${B:-}"* ]] || continue
      step "$bench"
      # shellcheck disable=SC2086
      /usr/bin/python3 tests/bench/$bench
    done
    ;;
  *) echo "no lane $1" >&2; exit 2 ;;
esac
