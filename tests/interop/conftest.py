"""Fixtures for running Apache's tools in the output comparison tests."""

import functools
import pathlib
import zipfile

import pytest

import kzlib


@pytest.fixture(scope="module")
def java():
    jvms = {}

    def tools(release):
        if release not in jvms:
            jvms[release] = kzlib.JavaTools(release)
        return jvms[release]

    yield tools
    for jvm in jvms.values():
        jvm.close()


@pytest.fixture(scope="module")
def classes(kz):
    """Returns a function that maps a release and a kz command to the main class that Apache's script runs, or None."""
    names = {line.split()[0]: line.split() for line in kzlib.run(kz, "help", "--names", check=0).stdout.splitlines()}

    @functools.cache
    def files(release):
        folders = [pathlib.Path(libs).parent for libs in kzlib.kafka_classpath(release).split(":")]
        return {name for libs in folders for jar in libs.glob("kafka*.jar") for name in zipfile.ZipFile(jar).namelist()}

    def main_class(release, tool):
        found = [name for name in names[tool] if name.replace(".", "/") + ".class" in files(release)]
        # A tool that has moved to org.apache.kafka leaves a class behind, which prints a deprecation warning.
        return max(found, key=lambda name: name.startswith("org.apache."), default=None)

    return main_class
