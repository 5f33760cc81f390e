#!/usr/bin/env bash
# Installs Kubernetes, etcd, CoreDNS and Helm from conda-forge in build/conda/kubernetes, unless they are there.
set -euo pipefail
cd "$(dirname "$0")/../.."
prefix=$PWD/build/conda/kubernetes
[ ! -f "$prefix/.complete" ] || exit 0
command -v micromamba > /dev/null || { echo "micromamba is not installed. It is needed to fetch Kubernetes." >&2; exit 1; }
rm -rf "$prefix"
micromamba create --yes --quiet --prefix "$prefix" --override-channels --channel conda-forge \
  kubernetes-{server,node,client}=1.34 kubernetes-helm=4.2 etcd=3.4 coredns=1.8
touch "$prefix/.complete"
