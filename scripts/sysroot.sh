#!/usr/bin/env bash
# Unpacks Debian packages for arm64, with their dependencies, into build/sysroot-arm64. They come from this system's apt sources.
# GCC 16's C++ library, which Debian 12 lacks, comes from conda-forge.
# The cross compiler takes its libraries from there, and the container images take their programs. Does not need root.
# Installing them with dpkg's multiarch support would upgrade the system's own libraries, and cannot provide a second bash.
# A sysroot with the same list of packages is kept. Remove it to get newer versions.
# usage: sysroot.sh PACKAGE...
set -euo pipefail
cd "$(dirname "$0")/.."
sysroot=$PWD/build/sysroot-arm64
gcc=(lib{stdcxx,gcc}-devel_linux-aarch64=16)
[ "$(cat "$sysroot/packages" 2> /dev/null)" != "$* ${gcc[*]}" ] || exit 0
command -v micromamba > /dev/null || { echo "micromamba is not installed. It is needed to fetch GCC's library for arm64." >&2; exit 1; }

echo "Unpacking Debian packages for arm64 into build/sysroot-arm64: $*" | fold -s -w 78
mkdir -p build
work=$(mktemp -d "$sysroot.XXXXXX")
trap 'rm -rf "$work"' EXIT
root=$work/root database=$work/root/var/lib/dpkg
mkdir -p "$database/info"
# shellcheck source=scripts/private-apt.sh
. scripts/private-apt.sh
options=(-o APT::Architecture=arm64 -o APT::Architectures=arm64)
private_apt "${options[@]}" update
private_apt "${options[@]}" install --download-only --no-install-recommends "$@"

# dpkg-query reads the versions and the lists of files, for the license notices.
for deb in "$work"/archives/*.deb; do
  package=$(basename "$deb" | cut -d_ -f1)
  dpkg-deb --vextract "$deb" "$root" | sed -E 's|^\./$|/.|; s|^\./|/|; s|/$||' > "$database/info/$package.list"
  { dpkg-deb --field "$deb" && printf 'Status: install ok installed\n\n'; } >> "$database/status"
done
# Absolute paths, in links and in Snappy's CMake files, would lead to this system's own files.
# shellcheck disable=SC2016
find "$root" -name '*.cmake' -exec sed -i 's|"/usr/|"${CMAKE_SYSROOT}/usr/|g' {} +
find "$root" -type l -lname '/*' | while read -r link; do ln -sfnr "$root$(readlink "$link")" "$link"; done

micromamba create --yes --quiet --prefix "$root/opt/gcc" --override-channels --channel conda-forge --no-deps "${gcc[@]}"

echo "$* ${gcc[*]}" > "$root/packages"
rm -rf "$sysroot"
mv "$root" "$sysroot"
