#!/usr/bin/env bash
# Configures a CMake preset and builds targets in build/PRESET. The compiler is $CXX, or else that of the conda environment
# if packages.sh has created one, or else the oldest installed Clang from version 22 on with the library of g++, or else CMake's default.
# build/kz links to the binary that the dev or optimized preset built last.
# usage: build.sh PRESET TARGET...
set -euo pipefail
cd "$(dirname "$0")/.."
preset=$1
shift
tree=build/$preset
log=$tree/build.log
jobs=${JOBS:-$(scripts/jobs.sh)}

# shellcheck source=scripts/gcc-library.sh
. scripts/gcc-library.sh

installed() { command -v "$1" > /dev/null; }

# Prints one of Ninja's status lines for every 5% of the steps, and all other output.
show_progress() {
  local line shown=0 percent
  while IFS= read -r line; do
    if [[ $line =~ ^\[([0-9]+)/([0-9]+)\] ]]; then
      percent=$((100 * BASH_REMATCH[1] / BASH_REMATCH[2]))
      ((percent / 5 > shown / 5)) || continue
      shown=$percent
      printf '%4d%% after %d:%02d (step %d of %d)\n' "$percent" $((SECONDS / 60)) $((SECONDS % 60)) "${BASH_REMATCH[@]:1}"
    else
      printf '%s\n' "$line"
    fi
  done
}

# An upgraded package's headers have the date of the package, so Ninja misses them, and Clang then rejects the precompiled header.
remove_stale_precompiled_headers() {
  local pch headers
  while IFS= read -r pch; do
    mapfile -t headers < <(ninja -C "$tree" -t deps "$pch" | sed -n 's|^  */|/|p' | grep -vF "$PWD/")
    ((${#headers[@]} > 0)) || continue
    if [ -n "$(find -L "${headers[@]}" -cnewer "$tree/$pch" -print -quit 2> /dev/null)" ]; then rm "$tree/$pch"; fi
  done < <(find "$tree" -name '*.pch' -printf '%P\n')
}

environment=${KZ_CONDA_ENVIRONMENT:-$PWD/build/environment}
if [ -z "${CXX:-}" ] && [ -f "$environment/environment.yml" ] && [[ ! $preset =~ ^(static|arm64)$ ]]; then
  export PATH=$environment/bin:$PATH CXX=$environment/bin/g++ CMAKE_PREFIX_PATH=$environment
fi
for program in cmake ninja; do
  installed $program || { echo "$program is not installed. scripts/packages.sh build installs or lists what the build needs." >&2; exit 1; }
done
if [ "$preset" = arm64 ]; then
  unset CXX CXXFLAGS LDFLAGS  # they are for this machine; packaging/arm64.cmake names the cross compiler
elif [ -z "${CXX:-}" ] && installed g++; then
  for version in {22..40}; do
    installed "clang++-$version" || continue
    CXX=clang++-$version CXXFLAGS="$(clang_compile_option) ${CXXFLAGS:-}"
    [ "$preset" = static ] || LDFLAGS="$(clang_link_option) ${LDFLAGS:-}"
    export CXX CXXFLAGS LDFLAGS
    if installed "ld.lld-$version"; then export LDFLAGS="-fuse-ld=lld ${LDFLAGS:-}"; fi
    break
  done
fi
if installed ccache; then
  export KZ_COMPILER_LAUNCHER=ccache
  export CCACHE_SLOPPINESS=pch_defines,time_macros  # what ccache needs to work with precompiled headers
  export CCACHE_DEPEND=1                            # a miss does not run the preprocessor twice
fi

if [[ $preset =~ ^(static|arm64)$ ]]; then scripts/static-krb5.sh "$preset"; fi

options=()
# CMake reads these variables only when it creates a tree.
toolchain="${CXX:-} ${CXXFLAGS:-} ${LDFLAGS:-}"
if [ "$(cat "$tree/toolchain" 2> /dev/null)" != "$toolchain" ]; then
  options+=(--fresh)
  rm -f "$tree/toolchain"  # a configuration that fails also replaces the compiler
fi
# Only the tests need doctest. A tree that has them keeps them.
[ "$*" = kz ] || options+=(-DBUILD_TESTING=ON)
mkdir -p "$tree"
if ! cmake --preset "$preset" "${options[@]}" > "$log" 2>&1; then
  cat "$log" >&2
  echo "Configuration failed. scripts/packages.sh build installs or lists what the build needs." >&2
  exit 1
fi
echo "$toolchain" > "$tree/toolchain"
remove_stale_precompiled_headers

echo "Building $* in $tree with $jobs jobs"
if [ -t 1 ]; then
  cmake --build "$tree" -j "$jobs" --target "$@"
else
  NINJA_STATUS='[%f/%t] ' cmake --build "$tree" -j "$jobs" --target "$@" 2>&1 | tee -a "$log" | show_progress
fi
if [[ $preset =~ ^(dev|optimized)$ && " $* " =~ \ (kz|all)\  ]]; then ln -sf "$preset/kz" build/kz; fi
