#!/bin/sh
# Builds the Python wheel around a kz binary. pip downloads the build backend.
# usage: wheel.sh BINARY OUTDIR
set -eu
[ $# -eq 2 ] || { echo "usage: $0 BINARY OUTDIR" >&2; exit 2; }
kz=$(realpath "$1") out=$(realpath -m "$2")
cd "$(dirname "$0")/.."
# shellcheck source=scripts/target.sh
. scripts/target.sh
notices=$(mktemp)
trap 'rm -f "$notices"' EXIT
chmod 644 "$notices"
scripts/third-party-notices.sh "$sysroot" > "$notices"
KZ_BINARY=$kz KZ_THIRD_PARTY_NOTICES=$notices \
  scripts/python.sh --env wheel -m pip wheel --quiet --no-deps --wheel-dir "$out" ./packaging/python
