#!/bin/sh
# Packs a finished binary for this processor architecture, or for arm64. The formats are:
#   tar   kz-VERSION-linux-ARCH.tar.gz              the layout of `make install`
#         kz-kafka-VERSION-linux-ARCH.tar.gz        a Kafka home, to unpack in place of Apache's archive
#         kz-zookeeper-VERSION-linux-ARCH.tar.gz    a ZooKeeper home, likewise
#   deb   kz_VERSION-RELEASE_ARCH.deb
#   rpm   kz-VERSION-RELEASE.ARCH.rpm
# The default is all three. SHA256SUMS then lists all archives, packages and wheels in OUTDIR.
# All dates are SOURCE_DATE_EPOCH, by default the time of the last commit. PACKAGE_RELEASE (default: 1) and PACKAGE_MAINTAINER
# ("NAME <ADDRESS>") go into the packages.
# usage: dist.sh BINARY OUTDIR [FORMAT...]
set -eu
[ $# -ge 2 ] || { echo "usage: dist.sh BINARY OUTDIR [tar|deb|rpm]..." >&2; exit 2; }
mkdir -p "$2"
kz=$(realpath "$1") out=$(realpath "$2")
shift 2
[ $# -gt 0 ] || set -- tar deb rpm
cd "$(dirname "$0")/.."
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2> /dev/null || date +%s)}
export SOURCE_DATE_EPOCH LC_ALL=C
umask 022

# shellcheck source=scripts/target.sh
. scripts/target.sh
version=$($KZ_EMULATOR "$kz" --version | sed -E 's/^kz ([^ ]+).*/\1/')
suffix=$version-linux-$machine
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
mkdir "$stage/docs"
scripts/third-party-notices.sh "$sysroot" > "$stage/docs/THIRD-PARTY-NOTICES"

archive() {  # DIRECTORY NAME
  install -m 644 README.md CHANGELOG.md LICENSE NOTICE "$stage"/docs/* "$stage/$1"
  packaging/remove-links.sh "$stage/$1"
  tar -C "$stage" --sort=name --owner=0 --group=0 --numeric-owner --mtime="@$SOURCE_DATE_EPOCH" -cf "$stage/archive.tar" "$1"
  gzip -n < "$stage/archive.tar" > "$out/$2.tar.gz"
}

archives() {
  scripts/install.sh "$kz" "$stage/kz-$suffix" "" /kafka /zookeeper > /dev/null
  archive "kz-$suffix" "kz-$suffix"
  # Install scripts find the unpacked directories with the patterns kafka_* and apache-zookeeper-*-bin.
  mv "$stage/kz-$suffix/kafka" "$stage/kafka_kz-$version"
  archive "kafka_kz-$version" "kz-kafka-$suffix"
  mv "$stage/kz-$suffix/zookeeper" "$stage/apache-zookeeper-kz-$version-bin"
  archive "apache-zookeeper-kz-$version-bin" "kz-zookeeper-$suffix"
}

run_cpack() {  # GENERATOR
  tree=$stage/$1
  {
    cmake -S packaging/cpack -B "$tree" -G Ninja -DKZ_FORMAT="$1" -DKZ_BINARY="$kz" -DKZ_VERSION="$version" -DKZ_DOCS="$stage/docs" \
      -DKZ_MACHINE="$machine" -DKZ_RELEASE="${PACKAGE_RELEASE:-1}" \
      -DKZ_MAINTAINER="${PACKAGE_MAINTAINER:-The kz authors <kz@packages.invalid>}" &&
      (cd "$tree" && cpack)
  } > "$stage/log" 2>&1 || { cat "$stage/log" >&2; exit 1; }
}

for format; do
  case $format in
    tar) archives ;;
    deb)
      run_cpack DEB
      mv "$stage"/DEB/*.deb "$out"
      ;;
    rpm)
      run_cpack RPM
      mv "$stage"/RPM/*.rpm "$out"
      ;;
    *) echo "dist.sh: unknown format '$format'; expected tar, deb or rpm" >&2; exit 2 ;;
  esac
done

cd "$out"
for file in *.tar.gz *.deb *.rpm *.whl; do
  if [ -e "$file" ]; then sha256sum "$file"; fi
done > SHA256SUMS
