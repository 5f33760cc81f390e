#!/bin/sh
# Configures a CMake preset and builds targets in build/PRESET. Shows errors in full and little else.
# build/kz links to the binary that the dev or release preset built last.
# usage: build.sh PRESET TARGET...
set -eu
cd "$(dirname "$0")/.."
preset=$1
shift
tree=build/$preset
log=$tree/build.log

for program in cmake ninja; do
  command -v $program > /dev/null || { echo "$program is not installed. scripts/packages.sh build installs or lists what the build needs." >&2; exit 1; }
done
if command -v ccache > /dev/null; then
  export KZ_COMPILER_LAUNCHER=ccache
  export CCACHE_SLOPPINESS=pch_defines,time_macros  # what ccache needs to work with precompiled headers
fi

# Only the tests need doctest. A tree that has them keeps them.
case $* in kz) tests= ;; *) tests=-DBUILD_TESTING=ON ;; esac
mkdir -p "$tree"
if ! cmake --preset "$preset" $tests > "$log" 2>&1; then
  cat "$log" >&2
  echo "Configuration failed. scripts/packages.sh build installs or lists what the build needs." >&2
  exit 1
fi

if [ -t 1 ]; then
  cmake --build "$tree" -j "${JOBS:-$(nproc)}" --target "$@"
else
  echo "Building $* in $tree (several minutes the first time; the output is in $log)"
  cmake --build "$tree" -j "${JOBS:-$(nproc)}" --target "$@" >> "$log" 2>&1 || { grep -E -A5 'error|FAILED' "$log" | head -100 >&2; exit 1; }
fi
case $preset in dev | release) ln -sf "$preset/kz" build/kz ;; esac
