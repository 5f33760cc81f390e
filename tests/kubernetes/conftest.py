"""Fixtures for the tests of the Helm chart: one Kubernetes cluster for the session, and a namespace for each file."""

import pytest

from kzlib.system import kubernetes


@pytest.fixture(scope="session")
def cluster(kz):
    with kubernetes.Kubernetes() as cluster:
        cluster.load_image(kz)
        cluster.start_node()
        yield cluster


@pytest.fixture(scope="module")
def release(cluster, request):
    """A release that is not installed yet. The file's tests run in the lab's network."""
    release = kubernetes.HelmRelease(cluster, request.path.stem.removeprefix("test_"))
    with cluster.network():
        yield release
    release.close()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    """Adds the pods, events and logs to the report of a failure."""
    report = (yield).get_result()
    if report.failed and "release" in getattr(item, "funcargs", {}):
        report.sections.append(("Kubernetes", item.funcargs["release"].describe()))
