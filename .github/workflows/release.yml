# Builds and publishes a release when a tag such as v1.2.3 is pushed. The tag must match the version in CMakeLists.txt.
# The repository variable IMAGE_REGISTRY (HOST/NAMESPACE) says where the images go; without it, they are built but not pushed.
# The login is the secrets IMAGE_REGISTRY_USER and IMAGE_REGISTRY_PASSWORD, or else the workflow's own token.
# The repository variable PACKAGE_MAINTAINER ("NAME <ADDRESS>") goes into the deb.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    name: Build for ${{ matrix.arch }}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    container:
      image: debian:12
      options: --privileged --init # the tests boot systemd, and podman builds the images
      volumes: ["/var/lib/containers"] # podman's storage cannot be on the container's overlay
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    env:
      PACKAGE_MAINTAINER: ${{ vars.PACKAGE_MAINTAINER }}
    steps:
      - run: apt-get update -qq && apt-get install -y -qq git make ca-certificates
      - uses: actions/checkout@v4
      - uses: ./.github/actions/tools
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Compare the tag with the version
        run: grep "^project(kz VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt
      - run: make packages-release packages-containers
      - run: make test-release test-packages image
      - name: Save the images
        run: |
          mkdir images
          for name in kz kz-kafka kz-zookeeper kz-ui; do
            podman save --format docker-archive --output "images/$name-${{ matrix.arch }}.tar" "$name:latest"
          done
          podman save --format docker-archive --output "images/testcontainers-${{ matrix.arch }}.tar" kz-kafka:7.6.0
      - run: mv dist/kz.debug "dist/kz-${GITHUB_REF_NAME#v}-linux-$(uname -m).debug"
      - uses: actions/upload-artifact@v4
        with:
          name: files-${{ matrix.arch }}
          path: |
            dist/kz-*
            dist/kz_*
            dist/*.whl
          if-no-files-found: error
      - uses: actions/upload-artifact@v4
        with:
          name: images-${{ matrix.arch }}
          path: images
          if-no-files-found: error

  images:
    name: Push the images
    needs: build
    if: vars.IMAGE_REGISTRY != ''
    runs-on: ubuntu-24.04
    permissions:
      packages: write
    env:
      REGISTRY: ${{ vars.IMAGE_REGISTRY }}
    steps:
      - uses: actions/download-artifact@v4
        with:
          pattern: images-*
          merge-multiple: true
      - name: Log in
        env:
          LOGIN: ${{ secrets.IMAGE_REGISTRY_USER || github.actor }}
          PASSWORD: ${{ secrets.IMAGE_REGISTRY_PASSWORD || github.token }}
        run: printenv PASSWORD | podman login --username "$LOGIN" --password-stdin "${REGISTRY%%/*}"
      - name: Push one manifest list per image
        run: |
          for name in kz kz-kafka kz-zookeeper kz-ui testcontainers; do
            podman manifest create "$name-list"
            for arch in amd64 arm64; do podman manifest add "$name-list" "docker-archive:$name-$arch.tar"; done
          done
          podman manifest push --all --format v2s2 testcontainers-list "docker://$REGISTRY/kz-kafka:7.6.0"
          for name in kz kz-kafka kz-zookeeper kz-ui; do
            for tag in "${GITHUB_REF_NAME#v}" latest; do
              podman manifest push --all --format v2s2 "$name-list" "docker://$REGISTRY/$name:$tag"
            done
          done

  files:
    name: Publish the files
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v4
        with:
          pattern: files-*
          merge-multiple: true
      - run: sha256sum -- kz* > SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --verify-tag --generate-notes kz* SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
