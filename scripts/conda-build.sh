#!/bin/sh
# Builds build/conda-forge/kz as `make demo` does on a system without apt: with conda-forge's current compiler and libraries.
set -eu
cd "$(dirname "$0")/.."
scripts/conda-env.sh build/conda/env || { echo "Cannot create the environment. It needs conda, mamba or micromamba." >&2; exit 1; }
CXX='' KZ_CONDA_ENVIRONMENT=$PWD/build/conda/env exec scripts/build.sh conda-forge kz
