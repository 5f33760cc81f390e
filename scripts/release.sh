#!/bin/sh
# `make release` writes:
#   dist/kz          a static binary for any Linux on this processor
#   dist/kz.debug    its debug symbols; gdb finds them in the binary's directory
# and next to them the Python wheel (wheel.sh) and the archives, packages and checksums (dist.sh).
# All dates in them are SOURCE_DATE_EPOCH, by default the time of the last commit.
# A cross build, for arm64 on another architecture, writes to dist/arm64 instead.
# usage: release.sh [amd64|arm64]
set -eu
cd "$(dirname "$0")/.."
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2> /dev/null || date +%s)}
export SOURCE_DATE_EPOCH

for program in cpack dpkg-deb rpmbuild; do
  command -v $program > /dev/null || { echo "$program is not installed. scripts/packages.sh release installs what a release needs." >&2; exit 1; }
done

case ${1:-}:$(uname -m) in
  :* | amd64:x86_64 | arm64:aarch64) preset=static dist=dist objcopy=objcopy ;;
  arm64:*) preset=arm64 dist=dist/arm64 objcopy=aarch64-linux-gnu-objcopy ;;
  *) echo "release.sh: cannot build for '$1' on $(uname -m). Use ARCH=arm64, or leave ARCH out to build for this machine." >&2; exit 2 ;;
esac

# GNU ld warns about glibc functions that load modules. cmd/static/system.cc prevents such loading.
scripts/build.sh $preset kz

mkdir -p $dist
$objcopy --only-keep-debug --compress-debug-sections build/$preset/kz $dist/kz.debug
$objcopy --strip-all --add-gnu-debuglink=$dist/kz.debug build/$preset/kz $dist/kz

rm -f $dist/*.tar.gz $dist/*.deb $dist/*.rpm $dist/*.whl
scripts/wheel.sh $dist/kz $dist
scripts/dist.sh $dist/kz $dist
ls -sh1 $dist
