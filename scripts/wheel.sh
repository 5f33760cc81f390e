#!/bin/sh
# Builds the Python wheel around a kz binary. pip downloads the build backend.
# usage: wheel.sh BINARY OUTDIR
set -eu
[ $# -eq 2 ] || { echo "usage: $0 BINARY OUTDIR" >&2; exit 2; }
repository=$(dirname "$(realpath "$0")")/..
notices=$(mktemp)
trap 'rm -f "$notices"' EXIT
chmod 644 "$notices"
"$repository/scripts/third-party-notices.sh" > "$notices"
KZ_BINARY=$(realpath "$1") KZ_THIRD_PARTY_NOTICES=$notices \
  /usr/bin/python3 -m pip wheel --quiet --no-deps --wheel-dir "$2" "$repository/packaging/python"
