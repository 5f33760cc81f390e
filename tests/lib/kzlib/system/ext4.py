"""Real ext4 file systems on loop devices, which can fill up and lose power. They need root."""

import contextlib
import errno
import fcntl
import os
import shutil
import struct
import tempfile
import uuid

import kzlib
from kzlib.system import namespaces
from kzlib.system.slow_disk import Unsupported, finally_run

EXT4_IOC_SHUTDOWN = 0x8004587D  # from linux/ext4.h
EXT4_GOING_FLAGS_NOLOGFLUSH = 2
BLOCK_BYTES = 4096


class Disk:
    """A file system that is mounted at `path`. Its image has no name, and its loop device is released by the last
    unmount."""

    def __init__(self, path, megabytes):
        self.path = path
        self.filler = path / "filler"
        self.image = self.mount(
            lambda image: kzlib.run("mkfs.ext4", "-q", "-b", BLOCK_BYTES, image, f"{megabytes}M", check=0)
        )

    def mount(self, write_image):
        with tempfile.NamedTemporaryFile(dir=self.path.parent) as image:
            write_image(image.name)
            mounted = kzlib.run("mount", "-o", "loop,noatime", image.name, self.path)
            if mounted.returncode:
                raise Unsupported(f"cannot mount a loop device: {mounted.stderr.strip()}")
            return os.dup(image.fileno())

    @contextlib.contextmanager
    def root(self):
        fd = os.open(self.path, os.O_RDONLY)
        try:
            yield fd
        finally:
            os.close(fd)

    def sync(self):
        kzlib.run("sync", "--file-system", self.path, check=0)

    def fill(self):
        """Allocates every free block. A write still succeeds up to the end of the file's last block."""
        with open(self.filler, "ab") as filler:
            for _ in range(2):  # writing back delayed allocations releases the blocks that were reserved for them
                self.sync()
                step = 1 << 30
                while step >= BLOCK_BYTES:
                    try:
                        os.posix_fallocate(filler.fileno(), os.fstat(filler.fileno()).st_size, step)
                    except OSError as e:
                        if e.errno != errno.ENOSPC:
                            raise
                        step //= 2

    def free(self):
        """Undoes fill(), durably."""
        self.filler.unlink()
        with self.root() as fd:
            os.fsync(fd)

    def cut_power(self):
        """Discards everything that has not reached the device, and mounts the file system again. Kill its users
        first."""
        with self.root() as fd:
            fcntl.ioctl(fd, EXT4_IOC_SHUTDOWN, struct.pack("I", EXT4_GOING_FLAGS_NOLOGFLUSH))
        kzlib.run("umount", "--lazy", self.path, check=0)
        # Another mount namespace may keep the failed file system alive. Mounting the same image would return that one.
        old = self.image
        self.image = self.mount(
            lambda image: kzlib.run("cp", "--sparse=always", f"/proc/{os.getpid()}/fd/{old}", image, check=0)
        )
        os.close(old)


@contextlib.contextmanager
def mounted(path, megabytes=128):
    """Creates the directory, mounts an empty file system on it, and yields the Disk. Raises Unsupported."""
    assert os.geteuid() == 0, "only root can mount a loop device; a test needs @pytest.mark.root"
    if not shutil.which("mkfs.ext4"):
        raise Unsupported("needs mkfs.ext4; install e2fsprogs")
    path.mkdir()
    disk = Disk(path, megabytes)
    with finally_run('umount --lazy "$1"', path):
        try:
            (path / "lost+found").rmdir()
            disk.sync()
            yield disk
        finally:
            os.close(disk.image)


def after_reboot(directory):
    """Returns a prefix for command lines that gives them a new boot id. A broker then knows that the page cache of its
    last run is gone."""
    boot_id = directory / f"boot-{uuid.uuid4()}"
    boot_id.write_text(f"{uuid.uuid4()}\n")
    return namespaces.unshare(
        "--mount", "--propagation", "slave", "sh",
        "-c", 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"', boot_id,
    )  # fmt: skip
