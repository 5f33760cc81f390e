"""The arm64 binary under test. The fixture `kz` is the one for this machine."""

import os
import pathlib

import pytest

import kzlib


@pytest.fixture(scope="session")
def arm64_binary():
    path = pathlib.Path(os.environ.get("KZ_ARM64", kzlib.REPO / "dist/arm64/kz"))
    assert path.exists(), f"{path} does not exist; run `make release ARCH=arm64` first"
    return path


@pytest.fixture(scope="session")
def binaries(kz, arm64_binary, tmp_path_factory):
    """Commands that run kz, by name: x86_64, and arm64_4k, arm64_16k and arm64_64k for each page size.

    The scripts name qemu, so that the tests register no binfmt handler. kz therefore cannot execute itself."""
    found = {"x86_64": kz}
    for kib in 4, 16, 64:
        script = found[f"arm64_{kib}k"] = tmp_path_factory.mktemp("qemu") / "kz"
        script.write_text(f'#!/bin/sh\nexec qemu-aarch64 -p {kib * 1024} "{arm64_binary}" "$@"\n')
        script.chmod(0o755)
    return found
