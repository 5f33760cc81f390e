#!/usr/bin/env bash
# The functions of OpenSSL that the program's archives call, for cmd/dynamic/openssl.cc.
# usage: openssl_calls.sh OUTPUT LIBSSL LIBCRYPTO ARCHIVE...
set -euo pipefail
export LC_ALL=C
comm -12 <(nm -D --defined-only --without-symbol-versions -j "$2" "$3" | sort -u) <(nm -u -j "${@:4}" | sort -u) |
  sed -nE 's/^\w+$/KZ_OPENSSL_CALL(&)/p' > "$1.new"
if cmp -s "$1.new" "$1"; then rm "$1.new"; else mv "$1.new" "$1"; fi
