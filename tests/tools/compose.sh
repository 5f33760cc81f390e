#!/usr/bin/env bash
# Installs Docker Compose v2 from conda-forge in build/peers/compose, unless it is there. Debian 12 has only version 1.
set -euo pipefail
cd "$(dirname "$0")/../.."
prefix=$PWD/build/peers/compose
[ ! -f "$prefix/.complete" ] || exit 0
command -v micromamba > /dev/null || { echo "micromamba is not installed. It is needed to fetch Docker Compose." >&2; exit 1; }
rm -rf "$prefix"
micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge 'docker-compose=5.5'
touch "$prefix/.complete"
