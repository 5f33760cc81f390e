#!/usr/bin/env bash
# `make image`: builds kz-kafka, kz-zookeeper, kz-ui and kz for the architecture of KZ, with the tags latest and kz's version.
# ENGINE selects docker or podman; the default is the first of them that works. CONTEXT is the directory for the build context.
# usage: image.sh KZ CONTEXT
set -euo pipefail
kz=${1:?usage: image.sh KZ CONTEXT} context=${2:?usage: image.sh KZ CONTEXT}
kz=$(realpath "$kz") context=$(realpath -m "$context")
cd "$(dirname "$0")/.."
# shellcheck source=scripts/target.sh
. scripts/target.sh

if [ -z "${ENGINE:-}" ]; then
  if docker info > /dev/null 2>&1; then ENGINE=docker; else ENGINE=podman; fi
fi
command -v "$ENGINE" > /dev/null || { echo "$ENGINE is not installed. Start Docker, or install podman." >&2; exit 1; }
export BUILDAH_FORMAT=docker # podman's default format has no HEALTHCHECK

version=$($KZ_EMULATOR "$kz" --version | cut -d' ' -f2)
architecture=$(dpkg --print-architecture) platform=()
if [ -n "$sysroot" ]; then
  architecture=arm64 platform=(--platform=linux/arm64)
  export DOCKER_BUILDKIT=1 # Docker's legacy builder can start from scratch only with its own architecture
fi
mkdir -p "$context"
scripts/image-rootfs.sh "$kz" "$context/rootfs-$architecture.tar"
cp packaging/image/Containerfile "$context"

build() { # TARGET TAG...
  local tags=("${@:2}")
  "$ENGINE" build --quiet --file "$context/Containerfile" --target "$1" "${tags[@]/#/--tag=}" --build-arg TARGETARCH="$architecture" \
    --build-arg VERSION="$version" --build-arg REVISION="$(git rev-parse HEAD 2> /dev/null)" "${platform[@]}" "$context" > /dev/null
  echo "built: ${tags[*]}"
}
for image in kz-kafka kz-zookeeper kz-ui kz; do build $image $image:latest "$image:$version"; done
# Testcontainers reads the tag as a version of Confluent's image. Its Python module accepts no suffix such as -kz.
build kz-kafka-testcontainers kz-kafka:7.6.0
