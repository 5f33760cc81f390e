# shellcheck shell=sh disable=SC2034,SC2154
# Sourced by the scripts that pack the binary $kz, in the root of the repository.
# Describes the system that the binary is for:
#   machine        as `uname -m` prints it
#   sysroot        the directory with that system's Debian packages; empty for this system
#   KZ_EMULATOR    the program that runs the binary here; empty if it needs none
machine=$(uname -m) sysroot='' KZ_EMULATOR=''
if [ "$machine" != aarch64 ] && [ "$(od -An -tx1 -j18 -N2 "$kz")" = " b7 00" ]; then  # e_machine of the ELF header
  machine=aarch64 sysroot=$PWD/build/sysroot-arm64 KZ_EMULATOR=qemu-aarch64
  if [ ! -d "$sysroot" ] || ! command -v $KZ_EMULATOR > /dev/null; then
    echo "$kz was built for arm64. Run scripts/packages.sh arm64 to install what packing it needs." >&2
    exit 1
  fi
fi
export KZ_EMULATOR
