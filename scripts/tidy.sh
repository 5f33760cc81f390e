#!/usr/bin/env bash
# Runs clang-tidy on the given files or folders, by default on the whole product. .clang-tidy lists the checks.
# With --new, it checks the files of new-files.sh, tests included, and reports nothing in older ones.
# Each folder is checked as one unit, because most of the time goes into library headers. Clean units are cached by their content.
set -euo pipefail
cd "$(dirname "$0")/.."
# shellcheck source=scripts/gcc-library.sh
. scripts/gcc-library.sh
LIBRARY=$(clang_compile_option)
export LIBRARY CACHE=${XDG_CACHE_HOME:-$HOME/.cache}/kz-tidy
mkdir -p "$CACHE" build/tidy

check() {  # FILE_OR_FOLDER
  local flags=(-std=c++23 "$LIBRARY" -I. -DSPDLOG_FMT_EXTERNAL -DSPDLOG_COMPILED_LIB '-DKZ_VERSION=""' '-DKZ_BUILT_ON=""'
    '-DKZ_SOURCE_DIR=""')
  local unit=$1 key errors
  if [ -d "$1" ]; then
    unit=build/tidy/${1//\//_}.cc
    printf '#include "%s"\n' "$1"/*.cc > "$unit"
  fi
  key=$({ cat .clang-tidy; clang-tidy-22 --version; echo "${FILTER:-}"; clang++-22 "${flags[@]}" -E -C -P "$unit"; } | sha256sum | cut -c1-40)
  [ ! -e "$CACHE/$key" ] || return 0
  # Standard error has the count of the suppressed warnings, and the cause of a crash.
  { errors=$(clang-tidy-22 --quiet --config-file=.clang-tidy ${FILTER:+"--header-filter=$FILTER"} "$unit" -- "${flags[@]}" 2>&1 >&3); } 3>&1 ||
    { echo "$errors" >&2; return 1; }
  touch "$CACHE/$key"
}
export -f check

units=("$@")
if [ "${1:-}" = --new ]; then
  files=$(scripts/new-files.sh '*.cc' '*.h')
  FILTER="(^|/)($(paste -sd '|' <<< "$files"))\$"
  export FILTER
  rm -f build/tidy/new_*.cc
  while read -r file; do echo "#include \"$file\"" >> "build/tidy/new_${file%%/*}.cc"; done <<< "$files"
  units=(build/tidy/new_*.cc)
fi
((${#units[@]})) || mapfile -t units < <(find core net storage cmd -name '*.cc' -printf '%h\n' | sort -u)
# shellcheck disable=SC2016
printf '%s\0' "${units[@]}" | xargs -0 -P "${JOBS:-$(scripts/jobs.sh)}" -n 1 bash -c 'check "$1"' _
echo "clang-tidy: ${#units[@]} units are clean"
