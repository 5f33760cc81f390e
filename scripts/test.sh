#!/usr/bin/env bash
# The test suites behind the Makefile's targets.
# usage: test.sh test|long|sim|distance|lint|ui|interop|apps|asan|tsan|release|packages|deploy|images|kubernetes|builds|arm64|unit|bench
#                [pytest arguments, for distance, ui, interop, apps, deploy and kubernetes; a pytest mark expression, for long]
set -euo pipefail
cd "$(dirname "$0")/.."
export JOBS=${JOBS:-$(scripts/jobs.sh)}
PATH=$PATH:$PWD/build/environment/bin  # has ctest if packages.sh has used conda

step() { printf '\n== %s (%s)\n' "$*" "$(date +%T)"; }

# Fails on warnings. The dev preset has no -Werror, because `make demo` must also work with compilers that know more warnings.
build() {  # PRESET TARGET...
  local status=0 log=build/$1/build.log
  scripts/build.sh "$@" | cat || status=$?
  grep -A3 'warning: .*\[-W' "$log" || return $status
  # Deletes the objects that caused warnings. Otherwise a second run would not compile them, and would pass.
  awk '/^\[[0-9]+\/[0-9]+\] / { output = $NF } /warning: .*\[-W/ { print output }' "$log" | (cd "build/$1" && xargs rm -f)
  return 1
}

wrapper=()  # a command that runs pytest

pytest() {  # BINARY ARGUMENT...
  KZ=$PWD/$1 timeout 3h "${wrapper[@]}" scripts/python.sh -m pytest -q -p no:cacheprovider "${@:2}"
}

# The tests wait for timeouts half of the time, so there are two workers for each core.
pytest_parallel() {  # BINARY ARGUMENT...
  pytest "$@" -n $((2 * JOBS)) --dist loadgroup
}

run_ctest() {  # PRESET ARGUMENT...
  ctest --test-dir "build/$1" --output-on-failure --no-tests=error -j "$JOBS" "${@:2}"
}

# Runs the C++ tests and the Python tests of `make test` or `make test-long`. Both run to the end, whatever fails. One summary follows.
run_all_and_summarize() {  # CTEST_LABEL_OPTION PYTEST_MARKS
  local status=0 results=$PWD/build/dev/results
  rm -rf "$results"
  step "Unit and simulation tests"
  run_ctest dev "$1" long --timeout 3600 --output-junit "$results/ctest.xml" || status=1
  step "End-to-end tests"
  pytest_parallel build/dev/kz tests/{style,model,e2e,cli} -m "$2" -rN --junitxml "$results/pytest.xml" || status=1
  step Summary
  scripts/python.sh scripts/test-summary.py "$results"/{pytest,ctest}.xml && return $status
}

# The web console's type checker, formatter and accessibility checker. The build does not use this node_modules.
install_web_tools() { (cd cmd/ui/web && npm ci --prefer-offline --silent); }

case ${1:?which suite?} in
  test)
    step Build
    scripts/python.sh -c ''  # a missing Python is reported before the long build
    build dev kz kz_unit_tests
    run_all_and_summarize --label-exclude 'not (jvm or slow or root)'
    ;;
  long)
    step Build
    scripts/python.sh -c ''
    build dev all
    tests/tools/peers.sh
    run_all_and_summarize --label-regex "${2:-jvm or slow or root}"
    ;;
  sim)
    step "Simulation tests with all their seeds"
    build soak kz_test_{cluster,ensemble,zab,storage,client,admin}
    run_ctest soak -R 'unit_(cluster|ensemble|zab|storage|client|admin)(_slow)?$'
    ;;
  distance)
    step "Replication and ZooKeeper with a round trip of ${ROUND_TRIP_MS:=4} ms"
    build dev kz
    tests/tools/peers.sh
    (($# > 1)) || set -- distance tests/e2e/{replication,zookeeper}
    wrapper=(tests/tools/distance.sh "$ROUND_TRIP_MS")
    pytest_parallel build/dev/kz "${@:2}"
    ;;
  lint)
    step "clang-format and ruff"
    git ls-files '*.h' '*.cc' | xargs clang-format-22 --dry-run -Werror
    scripts/ruff.sh check
    step "mypy, for the new Python sources"
    scripts/new-files.sh '*.py' ':!:tests/*' ':!:*/test_*.py' > build/new-python-files
    xargs -r -d '\n' -a build/new-python-files scripts/python.sh --env lint -m mypy --strict --follow-imports=silent --cache-dir=build/mypy
    step shellcheck
    shellcheck scripts/*.sh examples/*/*.sh .ci/* tests/tools/distance.sh
    git ls-files packaging/image/rootfs | grep -v /etc/kz-image | xargs shellcheck
    shellcheck packaging/helm/kz/files/*.sh
    shellcheck --shell=sh packaging/*.sh packaging/cpack/*.sh packaging/cpack/*/p*
    step "The web console's types and formatting"
    install_web_tools
    (cd cmd/ui/web && npm run --silent check)
    ;;
  ui)
    step The web console in Chromium
    build dev kz
    install_web_tools
    if (($# == 1)); then
      tests/tools/peers.sh
      set -- ui tests/ui
    fi
    pytest build/dev/kz "${@:2}"
    ;;
  interop)
    step Interoperability tests
    build dev all
    tests/tools/peers.sh
    (($# > 1)) || set -- interop tests/interop
    pytest_parallel build/dev/kz "${@:2}"
    ;;
  apps)
    step Real applications
    build dev kz
    tests/tools/apps.sh
    (($# > 1)) || set -- apps tests/apps
    pytest build/dev/kz "${@:2}"
    ;;
  asan)
    step AddressSanitizer and UndefinedBehaviorSanitizer
    build asan all
    ASAN_OPTIONS=detect_stack_use_after_return=1:detect_leaks=1 run_ctest asan --timeout 1800
    KZ_SANITIZER=asan pytest_parallel build/asan/kz tests/{e2e,cli} -m 'not jvm'
    ;;
  tsan)
    step ThreadSanitizer
    build tsan kz kz_test_{base,text,bytes,net,storage,server}
    export TSAN_OPTIONS="suppressions=$PWD/tests/tools/tsan.supp exitcode=66 halt_on_error=1"
    run_ctest tsan --timeout 900 -R 'unit_(base|text|bytes|net|storage|server)(_slow)?$'
    KZ_SANITIZER=tsan pytest_parallel build/tsan/kz tests/e2e/*/test_{kcat,robustness,faults_under_load,blocked_disk,slow_log,missing_files}.py \
      tests/e2e/*/test_{long_reads,consume_interruptions,mirror_maker,ui_records}.py -m 'not jvm'
    ;;
  release)
    step The static binary
    pytest dist/kz tests/release
    tests/tools/peers.sh
    pytest_parallel dist/kz tests/e2e tests/cli
    ;;
  packages)
    step The deb, the rpm and the archives
    pytest dist/kz tests/packages
    ;;
  deploy)
    step "kz deploy on hosts with systemd and sshd"
    build dev kz
    tests/tools/peers.sh
    (($# > 1)) || set -- deploy tests/deploy
    pytest build/dev/kz -n "$JOBS" --dist loadfile "${@:2}"
    ;;
  images)
    step The container images
    pytest dist/kz tests/containers
    ;;
  kubernetes)
    step The Helm chart
    tests/tools/kubernetes.sh
    (($# > 1)) || set -- kubernetes tests/kubernetes
    pytest dist/kz "${@:2}"
    ;;
  builds)
    step "Plain CMake with GCC, without tests/, a unity build or a precompiled header"
    # Both of them hide missing #include lines, which tests/style/test_layering.py relies on.
    mkdir -p build/plain/source
    git ls-files -z -- . ':!tests' | xargs -0 cp -p --parents -t build/plain/source
    CXX=g++ cmake -S build/plain/source -B build/plain/build -G Ninja -DCMAKE_BUILD_TYPE=None -DKZ_WERROR=ON \
      -DCMAKE_DISABLE_PRECOMPILE_HEADERS=ON
    cmake --build build/plain/build -j "$JOBS"
    pytest build/plain/build/kz tests/e2e/install/test_cmake_install.py
    step "conda-forge's current compiler and libraries"
    scripts/conda-build.sh
    tests/e2e/demo.sh build/conda-forge/kz
    step "The GitHub workflows"
    # Debian 12 does not package actionlint.
    [ -d build/conda/actionlint ] ||
      micromamba create --yes --quiet --prefix "$PWD/build/conda/actionlint" --override-channels --channel conda-forge actionlint
    build/conda/actionlint/bin/actionlint
    ;;
  arm64)
    [ "$(uname -m)" != aarch64 ] || { echo "Nothing to emulate: on this machine, all other suites test arm64."; exit; }
    step "The release for arm64"
    build arm64 kz kz_null_broker kz_unit_tests
    scripts/release.sh arm64
    step "Unit tests under qemu"
    run_ctest arm64 --timeout 3600 -R '^unit_'
    for bytes in 16384 65536; do qemu-aarch64 -p $bytes build/arm64/tests/kz_test_storage --source-file='*page_cache*,*posix_fs*'; done
    step "Servers under qemu, alone and together with x86-64"
    build dev kz
    pytest build/dev/kz tests/arm64
    ;;
  unit)
    build dev "kz_test_${T:?name a folder of tests/unit, for example T=storage}"
    "build/dev/tests/kz_test_$T" ${F:+"--source-file=*$F*"}
    ;;
  bench)
    tests/tools/peers.sh
    if [ -z "${B:-}" ]; then
      scripts/release.sh
      exec scripts/python.sh tests/bench/report.py dist/kz
    fi
    build optimized kz kz_bench
    tree=build/optimized
    for bench in "run.py $tree" "zk_bench.py $tree" "tools.py $tree --apache" "kafka_cluster.py $tree/kz $tree" "tls.py $tree --apache" \
      "exactly_once.py $tree/kz" "cleaning.py $tree" "idle_partitions.py $tree/kz" "metrics.py $tree/kz" "ui.py $tree/kz" \
      "jmx_scrape.py $tree/kz" "failover.py $tree/kz leader" "failover.py $tree/kz controller" "coordination.py $tree/kz" \
      "fleet.py kz=$tree/kz --null-broker $tree/tests/bench/kz_null_broker --apache --sweep 1000 5000 20000 50000" \
      "data_tools.py $tree/kz" "network.py $tree/kz" "deploy.py dist/kz" "host_failover.py dist/kz" "container_start.py dist/kz"; do
      [[ $bench == "$B"* ]] || continue
      step "$bench"
      if [[ $bench == *dist/kz ]]; then scripts/release.sh; fi
      # shellcheck disable=SC2086
      scripts/python.sh tests/bench/$bench
    done
    ;;
  *)
    echo "test.sh: unknown suite '$1'" >&2
    exit 2
    ;;
esac
