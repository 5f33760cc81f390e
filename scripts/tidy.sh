#!/usr/bin/env bash
# clang-tidy over the sources; .clang-tidy has the checks. Takes files as arguments, else all of ours. What was found clean is
# remembered by its preprocessed text, so that a second run looks at changed files alone.
set -euo pipefail
cd "$(dirname "$0")/../.."
export KNOWN=${XDG_CACHE_HOME:-$HOME/.cache}/kz-tidy
mkdir -p "$KNOWN"

look_at() {
  local flags=(-std=c++23 -I. -DBOOST_ALL_NO_LIB -DSPDLOG_FMT_EXTERNAL -DSPDLOG_COMPILED_LIB '-DKZ_VERSION=""' '-DKZ_BUILT_ON=""' -Wno-deprecated-declarations)
  local key
  key=$({ cat .clang-tidy; clang++-19 "${flags[@]}" -E -P "$1"; } | sha256sum | cut -c1-40)
  [ ! -e "$KNOWN/$key" ] || return 0
  clang-tidy-19 --quiet --config-file=.clang-tidy "$1" -- "${flags[@]}" 2> /dev/null || return 1
  touch "$KNOWN/$key"
}
export -f look_at

# Sixty files of a layer at once: every check walks through all of the libraries' headers, once for them all.
# One that is named is looked at alone.
if [ $# -gt 0 ]; then
  files=("$@")
  looks=("$@")
else
  mapfile -t files < <(git ls-files 'core/*.cc' 'net/*.cc' 'storage/*.cc' 'cmd/*.cc' | grep -vE '/(fmt|json|spdlog|openssl)[.]cc$')  # libraries
  together=$(mktemp -d)
  trap 'rm -rf "$together"' EXIT
  looks=()
  for f in "${files[@]}"; do
    [[ $f =~ ^(core/[a-z]+|cmd/server|[a-z]+)/ ]]
    if [ "${BASH_REMATCH[1]}" != "${last:-}" ] || [ "$count" = 60 ]; then
      last=${BASH_REMATCH[1]} count=0
      looks+=("$together/${#looks[@]}.cc")
    fi
    echo "#include \"$f\"  // NOLINT(bugprone-suspicious-include)" >> "${looks[-1]}"
    count=$((count + 1))
  done
fi
printf '%s\0' "${looks[@]}" | xargs -0 -P "$(nproc)" -n 1 bash -c 'look_at "$1"' _
echo "clang-tidy: ${#files[@]} files clean"
