"""Runs a command for which the system calls that are newer than a Linux release fail with ENOSYS. Its children inherit
that. Newer flags of old system calls still work.

usage: old_kernel.py 3.10|4.15 COMMAND..."""

import ctypes
import errno
import os
import struct
import sys

# The number of each release's last system call. Source: the kernel's syscall_64.tbl and asm-generic/unistd.h.
LAST_CALL = {"3.10": {"x86_64": 313, "aarch64": 273}, "4.15": {"x86_64": 332, "aarch64": 291}}

# Source: seccomp(2).
LOAD_WORD, JUMP_IF_GREATER, RETURN = 0x20, 0x25, 0x06
RETURN_ERRNO, RETURN_ALLOW = 0x00050000, 0x7FFF0000
PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, SECCOMP_MODE_FILTER = 22, 38, 2
UNAME26 = 0x0020000  # Source: personality(2).


def launcher(release):
    """Returns a prefix for a command line."""
    return [sys.executable, "-IS", __file__, release]


def prctl(*arguments):
    if ctypes.CDLL(None, use_errno=True).prctl(*map(ctypes.c_ulong, arguments)) != 0:
        raise OSError(ctypes.get_errno(), "prctl")


def main(release, *command):
    steps = [
        (LOAD_WORD, 0, 0, 0),  # the number of the call
        (JUMP_IF_GREATER, 0, 1, LAST_CALL[release][os.uname().machine]),
        (RETURN, 0, 0, RETURN_ERRNO | errno.ENOSYS),
        (RETURN, 0, 0, RETURN_ALLOW),
    ]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    program = ctypes.create_string_buffer(struct.pack("HP", len(steps), ctypes.addressof(code)))
    # OpenSSL reads /dev/urandom instead of calling getrandom() only if uname() reports a release before 4.8.
    if release == "3.10":
        ctypes.CDLL(None).personality(UNAME26)
    if os.geteuid() != 0:  # root needs no such promise, which would break sudo
        prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
    prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, ctypes.addressof(program), 0, 0)
    os.execvp(command[0], command)


if __name__ == "__main__":
    main(*sys.argv[1:])
