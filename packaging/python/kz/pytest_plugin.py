"""The kz_cluster fixture. pytest loads this module automatically."""

from collections.abc import Iterator

import pytest

from kz import Cluster


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers", "kz(brokers=1, zookeepers=1, ...): the arguments of the kz_cluster fixture's kz.Cluster"
    )


@pytest.fixture
def kz_cluster(request: pytest.FixtureRequest) -> Iterator[Cluster]:
    """A running kz.Cluster for this test alone. It has one broker, unless the test has a mark such as
    @pytest.mark.kz(brokers=3)."""
    mark = request.node.get_closest_marker("kz")
    with Cluster(*mark.args, **mark.kwargs) if mark else Cluster() as cluster:
        yield cluster
