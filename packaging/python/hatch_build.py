"""Adds the kz binary and the licenses to the wheel, and derives the platform tag from the binary.

KZ_BINARY names the binary. A relative path starts at the top of the repository. The default is dist/kz if it exists,
or else a binary that is built now.
KZ_THIRD_PARTY_NOTICES optionally names a file with the licenses of the libraries in it."""

import os
import pathlib
import struct
import subprocess

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

# Source: the ELF specification of the System V ABI.
ELF64_LITTLE_ENDIAN = b"\x7fELF\x02\x01"
MACHINES = {62: "x86_64", 183: "aarch64"}
PT_INTERP = 3


def platform_tag(binary):
    """Only a static binary runs with any C library. Source of the tags: PEP 600 and PEP 656."""
    elf = binary.read_bytes()
    machine = MACHINES.get(int.from_bytes(elf[18:20], "little"))
    if not elf.startswith(ELF64_LITTLE_ENDIAN) or not machine:
        raise SystemExit(
            f"{binary} is not a Linux executable for x86-64 or arm64. Set KZ_BINARY to the path of a kz binary."
        )
    table, entry_bytes, entries = struct.unpack_from("<Q14xHH", elf, 32)  # e_phoff, e_phentsize, e_phnum
    if any(struct.unpack_from("<I", elf, table + i * entry_bytes)[0] == PT_INTERP for i in range(entries)):
        return f"linux_{machine}"
    return f"manylinux_2_17_{machine}.musllinux_1_1_{machine}"


def find_or_build(repository: pathlib.Path) -> pathlib.Path:
    if (release := repository / "dist/kz").is_file():
        return release
    if subprocess.run([repository / "scripts/build.sh", "optimized", "kz"], stdin=subprocess.DEVNULL).returncode == 0:
        return repository / "build/optimized/kz"
    # pip has deleted its clone when the user reads this, so the remedy cannot be one of its scripts.
    missing = subprocess.run([repository / "scripts/packages.sh", "--missing", "build"], capture_output=True, text=True)
    raise SystemExit(f"Cannot build kz.\n{missing.stdout}To skip the build, set KZ_BINARY to the path of a kz binary.")


class BinaryHook(BuildHookInterface):
    def initialize(self, version, build_data):
        repository = pathlib.Path(self.root).resolve().parents[1]
        binary = repository / (os.environ.get("KZ_BINARY") or find_or_build(repository))
        if not binary.is_file():
            raise SystemExit(
                f"{binary} does not exist. Run `make release` in {repository}, or set KZ_BINARY to the path of a kz "
                "binary."
            )
        build_data["tag"] = f"py3-none-{platform_tag(binary)}"
        build_data["pure_python"] = False
        files = build_data["force_include"]
        files[str(binary)] = "kz/bin/kz"
        for name in "LICENSE", "NOTICE":
            files[str(repository / name)] = f"kz/licenses/{name}"
        if notices := os.environ.get("KZ_THIRD_PARTY_NOTICES"):
            files[notices] = "kz/licenses/THIRD-PARTY-NOTICES"
