#!/bin/sh
# Prints the copyright notices and licenses of the libraries in the static binary, from the Debian packages that it was built with.
# usage: third-party-notices.sh [SYSROOT]
set -eu
sysroot=${1:-}
cd "$(dirname "$0")/.."
packages="libboost1.81-dev libbsd-dev libc6-dev libcli11-dev libdeflate-dev libedit-dev libfmt-dev libjemalloc-dev libkeyutils-dev liblz4-dev
libmd-dev libncurses-dev libprotobuf-dev libre2-dev libsnappy-dev libspdlog-dev libssl-dev libtomlplusplus-dev libyaml-dev libzstd-dev zlib1g-dev"

heading() { printf '\n%s\n%s\n\n' "$1" "$(echo "$1" | tr -c '\n' =)"; }

echo "The static kz binary contains the libraries below. Their source code is in the Debian 12 source packages, or the npm packages, of these versions."
echo "glibc and libkeyutils are under the LGPL 2.1. To link kz with other versions of them, run \`make release\` in kz's source tree."
for package in $packages; do
  file=$sysroot/usr/share/doc/$package/copyright
  [ -r "$file" ] || { echo "$file is missing. Build releases on Debian 12, after scripts/packages.sh build." >&2; exit 1; }
  heading "$package $(dpkg-query --admindir="$sysroot/var/lib/dpkg" -W -f '${Version}' "$package")"
  cat "$file"
done
# The compiler's own library may be newer than Debian's, under the same license.
heading "libstdc++ (GCC)"
cat "$sysroot/usr/share/doc/libstdc++-12-dev/copyright"
# static-krb5.sh builds MIT Kerberos from the source package, which may be newer than libkrb5-dev.
krb5=build/krb5-$([ -z "$sysroot" ] && echo static || echo arm64)
if [ -d "$krb5" ]; then
  heading "krb5 $(cat "$krb5/version")"
else # the binary was built elsewhere
  heading "krb5 $(dpkg-query --admindir="$sysroot/var/lib/dpkg" -W -f '${Version}' libkrb5-dev)"
fi
cat "$sysroot/usr/share/doc/libkrb5-dev/copyright"
# The npm packages in the web console. Every build directory installs them from the same lock file.
for node_modules in build/static/cmd/ui/web/node_modules build/*/cmd/ui/web/node_modules; do
  if [ -d "$node_modules" ]; then break; fi
done
if [ ! -d "$node_modules" ]; then # the binary was built elsewhere
  scratch=$(mktemp -d)
  trap 'rm -rf "$scratch"' EXIT
  cp cmd/ui/web/package.json cmd/ui/web/package-lock.json "$scratch"
  (cd "$scratch" && npm ci --omit=dev --ignore-scripts --prefer-offline --no-audit --no-fund >&2)
  node_modules=$scratch/node_modules
fi
for package in diff lossless-json preact uplot; do
  heading "$package $(sed -n 's/^[[:space:]]*"version": "\(.*\)",$/\1/p' "$node_modules/$package/package.json") (npm)"
  cat "$node_modules/$package"/LICENSE*
done
# Debian's notices refer to these instead of repeating them.
for license in Apache-2.0 GPL-2 GPL-3 LGPL-2 LGPL-2.1; do
  heading "/usr/share/common-licenses/$license"
  cat "/usr/share/common-licenses/$license"
done
