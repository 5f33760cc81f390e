"""The binary works with the system calls of Linux 3.10, and on an x86-64 processor without SSE4.2."""

import contextlib
import os
import pathlib
import random
import re
import shlex
import signal
import sys

import pytest

import kzlib
from kzlib.kafka.cluster import Cluster
from kzlib.security import secured
from kzlib.system import old_kernel

OLD_KERNEL = old_kernel.launcher("3.10")
OLD_PROCESSOR = ["qemu-x86_64", "-cpu", "qemu64"]  # has SSE3, but no SSSE3, SSE4, POPCNT, PCLMULQDQ, AES-NI or AVX
CODECS = "none", "gzip", "snappy", "lz4", "zstd"

only_x86 = pytest.mark.skipif(os.uname().machine != "x86_64", reason="SSE4.2 is an extension of x86-64")


def with_launcher(launcher, kz, directory):
    script = directory / "kz"
    script.write_text(f'#!/bin/sh\nexec {shlex.join([*launcher, str(kz)])} "$@"\n')
    script.chmod(0o755)
    return script


def test_the_old_kernel_lacks_newer_calls():
    failed = kzlib.run(*OLD_KERNEL, sys.executable, "-c", "import os; os.getrandom(1)", check=1)
    assert "Function not implemented" in failed.stderr


@only_x86
def test_the_old_processor_lacks_sse42(tmp_path):
    source = 'int main() { asm volatile("crc32 %%eax, %%eax" ::: "eax"); }'
    kzlib.run("g++", "-x", "c++", "-o", tmp_path / "crc", "-", input=source, check=0)
    kzlib.run(*OLD_PROCESSOR, tmp_path / "crc", check=-signal.SIGILL, cwd=tmp_path)


def test_the_c_library_accepts_linux_3_10(kz):
    major, minor = re.search(r"OS: Linux, ABI: (\d+)\.(\d+)", kzlib.run("readelf", "-n", kz, check=0).stdout).groups()
    assert (int(major), int(minor)) <= (3, 10)


@pytest.mark.parametrize(
    "launcher", [pytest.param(OLD_KERNEL, id="kernel"), pytest.param(OLD_PROCESSOR, id="processor", marks=only_x86)]
)
def test_servers_and_tools_work(kz, tmp_path, launcher):
    """Records of each codec go over TLS and survive a crash. A tool on the real machine checks their CRCs too."""
    old_kz, port = with_launcher(launcher, kz, tmp_path), kzlib.free_port()
    authority, stores = secured.stores(tmp_path / "ca", "pem")
    tls = ["-b", f"localhost:{port}", "--command-config", secured.client_file(tmp_path / "client", "SSL", authority)]

    def listeners(broker):
        return f"listeners=PLAINTEXT://127.0.0.1:{broker.port},SSL://localhost:{port}\n{stores}"

    # The CRC code has a separate path for batches of more than 14 KiB.
    records = [f"{codec} {random.Random(codec).randbytes(20_000).hex()}" for codec in CODECS]
    with contextlib.closing(Cluster(old_kz, tmp_path, ["kz"], extra_of=listeners)) as cluster:
        (broker,) = cluster.brokers
        kzlib.run(old_kz, "topics", "create", "t", *tls, check=0)
        for codec, record in zip(CODECS, records):
            kzlib.run(old_kz, "produce", "t", *tls, "--compression", codec, input=record + "\n", check=0)
        broker.kill()
        broker.start()
        for reader in old_kz, kz:
            read = kzlib.run(reader, "consume", "t", *tls, "--from-beginning", "--max-messages", len(records), check=0)
            assert read.stdout.splitlines() == records
        assert broker.stop() == 128 + signal.SIGTERM


def test_the_watchdog_closes_inherited_files_on_an_old_kernel(kz, tmp_path):
    launcher = ["sh", "-c", 'exec "$@" 7< "$0"', __file__, *OLD_KERNEL]
    with contextlib.closing(Cluster(with_launcher(launcher, kz, tmp_path), tmp_path, ["kz"])) as cluster:
        pid = cluster.brokers[0].process.pid
        watchdog = kzlib.wait_for("the watchdog", lambda: kzlib.processes(f"watchdog of broker process {pid}\\b"))[0]
        assert pathlib.Path(f"/proc/{pid}/fd/7").exists()
        assert sorted(os.listdir(f"/proc/{watchdog}/fd")) == ["0", "1", "2", "3"]


def test_deploy_names_the_kernel_that_it_needs(kz, tmp_path):
    kzlib.run(kz, "deploy", "init", "--local", 1, "--data-dir", tmp_path / "hosts", cwd=tmp_path, check=0)
    failed = kzlib.run(*OLD_KERNEL, kz, "deploy", "check", cwd=tmp_path, check=1)
    assert "needs Linux 3.17" in failed.stdout + failed.stderr
