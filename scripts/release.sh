#!/bin/sh
# `make release` writes:
#   dist/kz                              a static binary for any Linux on this processor
#   dist/kz.debug                        its debug symbols; gdb finds them in the binary's directory
#   dist/kz-VERSION-linux-ARCH.tar.gz    the binary with the Kafka and ZooKeeper homes, man pages, completions and licenses
# All dates in them are SOURCE_DATE_EPOCH, by default the time of the last commit.
set -eu
cd "$(dirname "$0")/.."
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2> /dev/null || date +%s)}
export SOURCE_DATE_EPOCH

# The pipe hides the linker's warnings about glibc functions that load modules. cmd/static/system.cc prevents such loading.
{ scripts/build.sh static kz || touch build/static/failed; } | cat
if rm build/static/failed 2> /dev/null; then exit 1; fi

mkdir -p dist
objcopy --only-keep-debug --compress-debug-sections build/static/kz dist/kz.debug
objcopy --strip-all --add-gnu-debuglink=dist/kz.debug build/static/kz dist/kz

name=kz-$(dist/kz --version | sed -E 's/^kz ([^ ]+).*/\1/')-linux-$(uname -m)
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
scripts/install.sh dist/kz "$stage/$name" "" /kafka /zookeeper > /dev/null
install -m 644 README.md CHANGELOG.md LICENSE NOTICE "$stage/$name"
scripts/third-party-notices.sh > "$stage/$name/THIRD-PARTY-NOTICES"
rm -f dist/kz-*.tar.gz
tar -C "$stage" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" -c "$name" | gzip -n9 > "dist/$name.tar.gz"
ls -sh dist/kz dist/kz.debug "dist/$name.tar.gz"
