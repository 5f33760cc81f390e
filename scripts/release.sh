#!/bin/sh
# `make release`: dist/kz, one file that runs on any Linux with this processor, and dist/kz-VERSION-linux-PROCESSOR.tar.gz: the same
# with the homes that scripts name, man pages and completions, as install.sh lays them.
set -eu
cd "$(dirname "$0")/../.."
# Not on the terminal: the linker warns of calls that may load libraries at run time, and cmd/static/system.cc sees to it that they do not.
scripts/build.sh kz_static "${1:-$(nproc)}" | cat
mkdir -p dist
install -m 755 build/kz_static dist/kz
name=kz-$(dist/kz --version | sed -E 's/^kz ([^ ]+).*/\1/')-linux-$(uname -m)
tree=$(mktemp -d)
trap 'rm -rf "$tree"' EXIT
scripts/install.sh dist/kz "$tree/$name" "" /kafka /zookeeper > /dev/null
rm -f dist/kz-*.tar.gz
# The same commit gives the same archive.
tar -C "$tree" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$(git log -1 --format=%ct 2> /dev/null || echo 0)" -c "$name" |
  gzip -n9 > "dist/$name.tar.gz"
ls -sh "dist/kz" "dist/$name.tar.gz"
