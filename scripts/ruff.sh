#!/bin/sh
# Checks or formats the Python sources with ruff; see .ruff.toml.
# usage: ruff.sh check|format
set -eu
cd "$(dirname "$0")/.."

ruff() { git ls-files -z '*.py' | xargs -0 scripts/python.sh --env lint -m ruff "$@"; }

case ${1:-} in
  check)
    ruff format --quiet --diff
    ruff check --quiet
    ;;
  format)
    ruff check --quiet --select I --fix
    ruff format --quiet
    ;;
  *) echo "usage: ruff.sh check|format" >&2; exit 2 ;;
esac
