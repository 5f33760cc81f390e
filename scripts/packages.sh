#!/bin/sh
# Installs the Debian 12 packages that a task needs, and prints their names first. Needs root or sudo only if some are missing.
# On other systems it installs nothing and lists what is needed.
# "arm64" adds what a cross build needs: the tools, and the packages that sysroot.sh unpacks. An arm64 host needs neither.
# usage: packages.sh build|release|test|lint|interop|apps|ui|clang|systemd|deploy|image|containers|kubernetes|arm64
set -eu

libraries="libboost1.81-dev libboost-json1.81-dev libspdlog-dev libfmt-dev libcli11-dev libtomlplusplus-dev zlib1g-dev liblz4-dev
libzstd-dev libsnappy-dev libdeflate-dev libssl-dev libedit-dev libre2-dev libprotobuf-dev libprotoc-dev libkrb5-dev libyaml-dev"
build="clang-19 lld-19 g++ nodejs npm cmake ninja-build ccache pkg-config $libraries"
release="$build python3 python3-pip python3-venv rpm dpkg-dev file make libkeyutils-dev"
test="$build doctest-dev python3 python3-pytest python3-pytest-xdist python3-kafka python3-kazoo python3-pure-sasl
python3-jsonschema python3-yaml
python3-confluent-kafka python3-prometheus-client python3-snappy python3-lz4 python3-zstandard kafkacat zookeeper zookeeper-bin
librdkafka-dev libzookeeper-mt-dev default-jre-headless openssl netcat-openbsd procps time zsh fish iproute2 util-linux tzdata curl
e2fsprogs mount spin krb5-kdc krb5-admin-server krb5-user libsasl2-modules-gssapi-mit python3-gssapi faketime"
interop="$test python3-pip default-jdk-headless maven golang-go python3-pygal"
image="$release busybox-static netcat-openbsd ca-certificates tzdata"
sysroot=

case ${1:-} in
  build) wanted=$build ;;
  release) wanted=$release ;;
  test) wanted=$test ;;
  lint) wanted="git clang-format-19 python3-pip shellcheck nodejs npm" ;;
  interop) wanted=$interop ;;
  apps) wanted="$test python3-pip default-jdk-headless maven patroni python3-psycopg2 libxml2" ;;
  ui) wanted="$interop chromium fonts-inter fonts-jetbrains-mono fonts-noto-cjk" ;;
  clang) wanted="$test clang-tidy-19 libclang-rt-19-dev llvm-19" ;;
  systemd) wanted="$test $release systemd adduser lintian" ;;
  deploy) wanted="$interop systemd openssh-client openssh-server sudo nftables" ;;
  kubernetes) wanted="$test $image podman crun netavark iptables conntrack containerd runc containernetworking-plugins" ;;
  image) wanted=$image ;;
  containers) wanted="$interop $image podman crun netavark aardvark-dns iptables docker-compose docker.io" ;;
  arm64)
    wanted=$release
    if [ "$(uname -m)" != aarch64 ]; then
      wanted="$wanted binutils-aarch64-linux-gnu qemu-user"
      sysroot="$libraries libkeyutils-dev libstdc++-12-dev doctest-dev bash busybox-static coreutils netcat-openbsd"
    fi
    ;;
  *) echo "usage: packages.sh build|release|test|lint|interop|apps|ui|clang|systemd|deploy|image|containers|kubernetes|arm64" >&2; exit 2 ;;
esac

if ! grep -qs '^VERSION_CODENAME=bookworm' /etc/os-release; then
  echo "This is not Debian 12, so no packages are installed. kz needs GCC 12 or Clang 19, CMake 3.25 and Boost 1.81 or later."
  echo "Install your system's equivalents of these Debian packages:"
  echo "$wanted" | tr '\n' ' ' | fold -s -w 78 | sed 's/^/  /'
  echo
  exit 0
fi

# Some programs are often installed without apt.
program_of() {
  case $1 in
    maven) echo mvn ;;
    nodejs) echo node ;;
    docker.io) echo dockerd ;;
    golang-go) echo go ;;
    default-jre-headless) echo java ;;
    default-jdk-headless) echo javac ;;
    npm | shellcheck) echo "$1" ;;
  esac
}

missing=
for package in $wanted; do
  program=$(program_of "$package")
  if [ -n "$program" ] && command -v "$program" > /dev/null; then continue; fi
  dpkg-query -W -f '${Status}' "$package" 2> /dev/null | grep -q '^install ok installed$' || missing="$missing $package"
done

if [ -n "$missing" ]; then
  echo "Installing Debian packages:$missing" | fold -s -w 78
  sudo=
  if [ "$(id -u)" != 0 ]; then
    command -v sudo > /dev/null || { echo "sudo is not available. Run this as root: apt-get install$missing" >&2; exit 1; }
    sudo=sudo
  fi
  $sudo apt-get update -qq
  # shellcheck disable=SC2086
  $sudo env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends $missing > /dev/null
fi
# shellcheck disable=SC2086
[ -z "$sysroot" ] || "$(dirname "$0")/sysroot.sh" $sysroot
