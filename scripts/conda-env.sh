#!/bin/sh
# Creates the conda environment of environment.yml in DIRECTORY, with micromamba, mamba or conda. Does not need root.
# The environment is kept until that file changes. A copy of the file in DIRECTORY marks it as complete.
# Exits with status 3, and prints nothing, if none of the three programs is installed.
# usage: conda-env.sh DIRECTORY (relative to the repository)
set -eu
cd "$(dirname "$0")/.."
environment=$PWD/${1:?usage: conda-env.sh DIRECTORY}
if cmp -s environment.yml "$environment/environment.yml"; then exit 0; fi

# After `conda init` and its equivalents, the programs may be shell functions, and only these variables name the files.
for program in micromamba mamba conda "${MAMBA_EXE:-}" "${CONDA_EXE:-}"; do
  command -v "$program" > /dev/null || continue
  echo "Installing the packages of environment.yml into $1 with $program"
  rm -rf "$environment"
  # Older versions of conda do not know --yes here.
  CONDA_ALWAYS_YES=true MAMBA_ALWAYS_YES=true "$program" env create --quiet --prefix "$environment" --file environment.yml || exit 1
  cp environment.yml "$environment"
  exit 0
done
exit 3
