#!/bin/sh
# Installs the packages that a task needs with apt, and prints their names first. Needs root or sudo only if some are missing.
# If the system has no apt, or its libraries, GCC, CMake or Node.js are too old, those come from conda: see conda-env.sh.
# "arm64" adds what a cross build needs: the tools, and the packages that sysroot.sh unpacks. An arm64 host needs neither.
# With --missing, it only prints what the task lacks.
# usage: packages.sh [--missing] build|release|test|test-release|lint|tidy|site|interop|distance|apps|ui|clang|systemd|deploy|image|containers|kubernetes|arm64
set -eu
cd "$(dirname "$0")/.."

# BOOST and CLANG stand for the versions that choose_versions() finds. The formatter, the sanitizers and the cross build need Clang 22.
boost_min=1.81 clang_min=22
libraries="libboostBOOST-dev libboost-jsonBOOST-dev libboost-urlBOOST-dev libspdlog-dev libfmt-dev libcli11-dev libtomlplusplus-dev
zlib1g-dev liblz4-dev libzstd-dev libsnappy-dev libdeflate-dev libssl-dev libedit-dev libre2-dev libprotobuf-dev libprotoc-dev libkrb5-dev libyaml-dev"
build="clang-CLANG lld-CLANG g++ ninja-build ccache pkg-config $libraries"
release="$build rpm dpkg-dev file make libkeyutils-dev libjemalloc-dev"
# No package of this list may depend on Java or enable a service. zookeeper-bin has only the C client.
test="$build doctest-dev kcat zookeeper-bin
librdkafka-dev libzookeeper-mt-dev openssl netcat-openbsd procps time zsh fish iproute2 util-linux tzdata curl
mount xz-utils spin krb5-user libverto-dev libsasl2-modules-gssapi-mit faketime strace openssh-client"
# These would start a KDC at every boot, and so they are only unpacked. krb5-user and libverto-dev bring their libraries.
kdc="krb5-kdc krb5-admin-server" kdc_directory=build/krb5-kdc
interop="$test e2fsprogs jq default-jdk-headless"
image="$release busybox-static netcat-openbsd ca-certificates tzdata"
sysroot=

only_print=
if [ "${1:-}" = --missing ]; then only_print=yes && shift; fi
task=${1:-}
case $task in
  build) wanted=$build ;;
  release) wanted=$release ;;
  test) wanted=$test ;;
  test-release) wanted="$interop $release qemu-user" ;;
  lint) wanted="git clang-format-22 shellcheck" ;;
  tidy) wanted="$build git doctest-dev clang-22 clang-tidy-22" ;;
  site) wanted="git" ;;
  interop) wanted=$interop ;;
  distance) wanted="$interop iptables libnetfilter-queue-dev" ;;
  apps) wanted="$test default-jdk-headless patroni python3-kazoo libxml2" ;;  # Debian's Patroni uses Debian's kazoo
  ui) wanted="$interop chromium fonts-inter fonts-jetbrains-mono fonts-noto-cjk" ;;
  clang) wanted="$test libjemalloc-dev clang-22 lld-22 clang-tidy-22 libclang-rt-22-dev llvm-22" ;;
  systemd) wanted="$test $release systemd adduser lintian" ;;
  deploy) wanted="$interop python3 systemd openssh-server sudo nftables libkeyutils-dev libjemalloc-dev" ;;  # the archives quote their licenses
  kubernetes) wanted="$test $image podman crun netavark iptables conntrack containerd runc containernetworking-plugins" ;;
  image) wanted=$image ;;
  containers) wanted="$interop $image podman crun netavark aardvark-dns iptables docker-compose docker.io" ;;
  arm64)
    wanted=$release
    if [ "$(uname -m)" != aarch64 ]; then
      wanted="$wanted clang-22 lld-22 binutils-aarch64-linux-gnu qemu-user"
      sysroot="$libraries libkeyutils-dev libjemalloc-dev libstdc++-12-dev doctest-dev bash busybox-static coreutils netcat-openbsd"
    fi
    ;;
  *) echo "usage: packages.sh build|release|test|test-release|lint|tidy|site|interop|distance|apps|ui|clang|systemd|deploy|image|containers|kubernetes|arm64" >&2; exit 2 ;;
esac

# Some programs are often installed without apt.
program_of() {
  case $1 in
    docker.io) echo dockerd ;;
    shellcheck) echo "$1" ;;
  esac
}

# Reads package names. Among those of the form PREFIX VERSION SUFFIX, prints the lowest version that is at least MINIMUM.
lowest_version() {  # PREFIX MINIMUM SUFFIX
  sed -n "s/^$1\([0-9][0-9.]*\)$3\$/\1/p" | sort -V | while read -r version; do
    if printf '%s\n' "$2" "$version" | sort -CV; then echo "$version" && break; fi
  done
}

with_versions() { echo "$1" | sed "s/BOOST/${boost:-$boost_min}/g; s/CLANG/${clang:-$clang_min}/g"; }
has() { echo "$1" | grep -qxF "$2"; }
say() { echo "$*" | tr '\n' ' ' | fold -s -w 78 && echo; }

# Chooses the versions that are closest to the tested ones. Of the packages that are not installed, $missing gets those that apt
# offers, and $absent the others.
resolve() {
  offered=$(apt-cache pkgnames)
  installed=$(dpkg-query -W -f '${db:Status-Status} ${Package}\n' | sed -n 's/^installed //p')
  # The versions of Boost conflict with each other, so an installed one stays if it is new enough.
  boost=$(echo "$installed" | lowest_version libboost $boost_min -dev)
  [ -n "$boost" ] || boost=$(echo "$offered" | lowest_version libboost $boost_min -dev)
  clang=$(echo "$offered" | lowest_version clang- $clang_min '')
  names=$wanted
  [ -n "$clang" ] || names=$(echo "$wanted" | sed 's/[a-z]*-CLANG//g')  # GCC builds kz too
  missing='' absent=''
  for package in $(with_versions "$names" | tr -s ' ' '\n' | awk '!seen[$0]++'); do
    program=$(program_of "$package")
    if has "$installed" "$package" || { [ -n "$program" ] && command -v "$program" > /dev/null; }; then continue; fi
    if has "$offered" "$package"; then missing="$missing $package"; else absent="$absent $package"; fi
  done
}

lacks_kdc() {
  case $wanted in *krb5-user*) ;; *) return 1 ;; esac
  [ ! -d $kdc_directory ] && ! { has "$installed" krb5-kdc && has "$installed" krb5-admin-server; }
}

# The directory gets its name when it is complete.
unpack_kdc() {
  say "Unpacking into $kdc_directory: $kdc"
  rm -rf $kdc_directory.new && mkdir -p $kdc_directory.new || return
  # shellcheck disable=SC2086
  (cd $kdc_directory.new && apt-get download -qq -o APT::Sandbox::User=root $kdc) || return
  for file in "$kdc_directory".new/*.deb; do dpkg-deb --extract "$file" $kdc_directory.new || return; done
  mv $kdc_directory.new $kdc_directory
}

as_root() {
  if [ "$(id -u)" = 0 ]; then "$@"; return; fi
  command -v sudo > /dev/null || { echo "sudo is not available. Run this as root: scripts/packages.sh $task" >&2; exit 1; }
  sudo "$@"
}

at_least() {  # MINIMUM PROGRAM ARGUMENT
  printf '%s\n' "$1" "$("$2" "$3" 2> /dev/null | sed -n '1s/^[^0-9]*//p')" | sort -CV
}

# A compiler in $CXX says that the user has provided the requirements.
create_environment() {  # REASON
  if [ "$task" != lint ] && [ "$task" != site ] && [ -z "${CXX:-}" ]; then
    scripts/conda-env.sh build/environment || {
      [ $? = 3 ] || exit 1
      echo "$1, and conda, mamba and micromamba are missing: install one of them, or the requirements in docs/install.md."
    }
  fi
}

# For a system whose own packages cannot be used.
use_conda() {  # REASON
  create_environment "$1"
  [ "$task" = build ] || say "Install your system's equivalents of these Debian packages: $(with_versions "${wanted#"$build"}")"
  exit 0
}

has_apt() { command -v apt-get > /dev/null && command -v dpkg-query > /dev/null; }

if [ -n "$only_print" ]; then
  at_least 16 g++ -dumpversion || echo "Install GCC 16 or later."
  at_least 4.4 cmake --version || echo "Install CMake 4.4 or later."
  at_least 26 node --version || echo "Install Node.js 26 or later."
  if has_apt; then
    resolve
    [ -z "$missing$absent" ] || echo "Run: sudo apt-get update && sudo apt-get install$missing$absent"
  else
    say "Install your system's equivalents of these Debian packages: $(with_versions "$wanted")"
  fi
  exit 0
fi

has_apt || use_conda "This system has no apt"
resolve
# The lists of a new system are empty, and those of others may name versions that the mirrors no longer have. If the lists have only
# older versions of Boost, an update does not help. apt also offers the installed packages, even without lists.
if [ -n "$missing$absent" ] && { [ -n "$boost" ] || ! echo "$offered" | grep ^libboost | grep -qvxF "$installed"; }; then
  [ "$(id -u)" = 0 ] || echo "Packages are missing. Updating apt's package lists with sudo."
  # One broken repository of a third party is enough for an error.
  as_root apt-get update -qq || echo "apt-get update failed. Continuing with the lists that apt has." >&2
  resolve
fi
[ -n "$boost" ] || [ "$task" = lint ] || [ "$task" = site ] || use_conda "apt offers no Boost $boost_min or later"
if ! { at_least 16 g++ -dumpversion && at_least 4.4 cmake --version && at_least 26 node --version; }; then
  create_environment "The build needs GCC 16, CMake 4.4 and Node.js 26"
fi

if [ -n "$missing" ]; then
  say "Installing packages:$missing"
  # shellcheck disable=SC2086
  removed=$(apt-get --simulate install --no-install-recommends $missing | awk '$1 == "Remv" { print $2 }')
  if [ -n "$removed" ]; then
    say "apt removes these packages, which conflict with them: $removed"
    if [ -t 0 ]; then
      printf 'Continue? [y/N] ' && read -r answer
      case $answer in [yY]*) ;; *) exit 1 ;; esac
    fi
  fi
  # Ubuntu's needrestart would restart every service that still uses an old library.
  # The packages' own scripts print warnings that matter only if the installation fails. sudo prompts on the terminal.
  # shellcheck disable=SC2086
  if ! output=$(as_root env DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 \
    apt-get install -y -qq --no-install-recommends $missing 2>&1); then
    echo "$output" >&2
    exit 1
  fi
fi
if lacks_kdc; then unpack_kdc || echo "Cannot unpack $kdc, so the tests of Kerberos will fail. Run: sudo apt-get update" >&2; fi
# The user may have installed these in another way, so the task goes on.
[ -z "$absent" ] || say "apt does not offer these packages, so the steps that need them will fail:$absent." \
  "On Ubuntu, check that the component \"universe\" is enabled." >&2
# shellcheck disable=SC2046
[ -z "$sysroot" ] || scripts/sysroot.sh $(with_versions "$sysroot")
