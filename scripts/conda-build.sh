#!/bin/sh
# Builds build/conda/build/kz with conda-forge's current compiler and libraries, which stand in for distributions newer than Debian 12.
set -eu
cd "$(dirname "$0")/.."
command -v micromamba > /dev/null || { echo "micromamba is not installed. It is needed to fetch conda-forge's toolchain." >&2; exit 1; }
env=$PWD/build/conda/env
[ -d "$env" ] || micromamba create --yes --quiet --prefix "$env" --override-channels --channel conda-forge \
  gxx_linux-64 nodejs cmake ninja pkg-config libboost-devel openssl zlib snappy 'spdlog>=1.15' cli11 tomlplusplus libdeflate libedit libprotobuf lz4-c re2 zstd \
  krb5 yaml
# -O0 overrides the -O2 in conda's CXXFLAGS, which would double the time of this check.
micromamba run --prefix "$env" cmake -S . -B build/conda/build -G Ninja -DCMAKE_PREFIX_PATH="$env" -DCMAKE_BUILD_TYPE=Debug \
  -DCMAKE_CXX_FLAGS_DEBUG=-O0 -DCMAKE_UNITY_BUILD=ON
micromamba run --prefix "$env" cmake --build build/conda/build -j "${JOBS:-$(scripts/jobs.sh)}"
