#!/usr/bin/env bash
# Builds the archives of MIT Kerberos for the static binary into build/krb5-PRESET, because Debian packages none.
# The source, with Debian's patches, comes from this system's apt sources. Does not need root.
# The result is kept until this script or the version of libkrb5-dev changes. The compiler uses that package's headers.
# usage: static-krb5.sh static|arm64
set -euo pipefail
cd "$(dirname "$0")/.."
case ${1:-} in
  static) sysroot='' target=() ;;
  arm64)
    sysroot=$PWD/build/sysroot-arm64
    # configure cannot run its test programs, so it is given their results.
    target=(--host=aarch64-linux-gnu "CC=clang-22 --target=aarch64-linux-gnu --sysroot=$sysroot" LDFLAGS=-fuse-ld=lld
      AR=aarch64-linux-gnu-ar RANLIB=aarch64-linux-gnu-ranlib
      "krb5_cv_attr_constructor_destructor=yes,yes" ac_cv_func_regcomp=yes ac_cv_printf_positional=yes)
    ;;
  *) echo "usage: static-krb5.sh static|arm64" >&2; exit 2 ;;
esac
result=$PWD/build/krb5-$1
jobs=${JOBS:-$(scripts/jobs.sh)}

if ! packages=$(dpkg-query --admindir="$sysroot/var/lib/dpkg" -W libkrb5-dev libkeyutils-dev); then
  echo "The static binary needs Debian's libkrb5-dev and libkeyutils-dev. Run scripts/packages.sh ${1/static/release}." >&2
  exit 1
fi
inputs="$packages $(sha256sum < scripts/static-krb5.sh)"
[ "$(cat "$result/inputs" 2> /dev/null)" != "$inputs" ] || exit 0

echo "Building MIT Kerberos from Debian's source package into build/krb5-$1"
mkdir -p build
work=$(mktemp -d "$result.XXXXXX")
trap 'rm -rf "$work"' EXIT
# shellcheck source=scripts/private-apt.sh
. scripts/private-apt.sh
cd "$work"

# Most systems list only binary packages. The same repositories have the source packages.
list='' parts=''
eval "$(apt-config shell list Dir::Etc::SourceList/f parts Dir::Etc::SourceParts/d)"
mkdir sources result
for file in "$list" "$parts"*.list "$parts"*.sources; do
  [ ! -f "$file" ] || sed -E '/^\s*deb-src\s/d; s/^\s*deb\s/deb-src /; s/^Types:.*/Types: deb-src/' "$file" > "sources/${file##*/}"
done
sources=(-o Dir::Etc::SourceList=/dev/null -o Dir::Etc::SourceParts="$work/sources")
private_apt "${sources[@]}" update
private_apt "${sources[@]}" source --download-only krb5 > /dev/null

quietly() { "$@" > "$work/log" 2>&1 || { tail -n 40 "$work/log" >&2; echo "static-krb5.sh: $1 failed" >&2; exit 1; }; }
quietly dpkg-source --extract krb5_*.dsc source
dpkg-parsechangelog -l source/debian/changelog -S Version > result/version
# apt only warns if a repository is unreachable, and the security repository has the newest version.
installed=$(dpkg-query --admindir="$sysroot/var/lib/dpkg" -W -f '${source:Version}' libkrb5-dev)
if dpkg --compare-versions "$(cat result/version)" lt "$installed"; then
  echo "The source of krb5 is version $(cat result/version), older than the installed $installed. Check your apt sources." >&2
  exit 1
fi

cd source/src
# The directories are Debian's, so that both kinds of build read the same files. A static binary cannot load the plugins for
# PKINIT and TLS. With weak references to pthreads, the library would run without locks unless something else links them all.
quietly ./configure --prefix=/usr --sysconfdir=/etc --localstatedir=/etc --without-krb5-config --enable-static --disable-shared \
  --disable-nls --disable-pkinit --with-tls-impl=no --with-keyutils --without-lmdb --without-libedit --without-system-verto \
  CFLAGS="-O2 -g -fPIE -fcommon -fstack-protector-strong -ffile-prefix-map=$work/source=krb5" CPPFLAGS=-D_FORTIFY_SOURCE=2 \
  LDFLAGS= krb5_cv_pragma_weak_ref=no "${target[@]}"
for directory in util/support util/et include util/profile lib/crypto lib/krb5 lib/gssapi; do
  MAKEFLAGS='' quietly make -C $directory -j "$jobs"
done
cp -L lib/lib{gssapi_krb5,krb5,k5crypto,com_err,krb5support}.a "$work/result"

echo "$inputs" > "$work/result/inputs"
rm -rf "$result"
mv "$work/result" "$result"
