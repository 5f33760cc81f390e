"""Builds the benchmarks' Go programs."""

import functools
import pathlib
import subprocess

import kzlib


@functools.cache
def go_program(name):
    """Builds the program in the folder `name` next to this file, and returns its path."""
    program = kzlib.REPO / "build" / name
    source = pathlib.Path(__file__).resolve().with_name(name)
    subprocess.run(["go", "build", "-buildvcs=false", "-o", program, "."], cwd=source, check=True)
    return program
