"""Fixtures shared by the end-to-end, transcript and interop tests: the binary under test and running servers."""

import contextlib
import os

import pytest
from kz import Cluster

import kzlib

pytest_plugins = [
    "kzlib.plugins.client_cleanup",
    "kzlib.plugins.fresh_fixtures",
    "kzlib.plugins.jvm_guard",
    "kzlib.plugins.environment",  # after jvm_guard, which pytest must import first to rewrite its assertions
    "kzlib.plugins.root",
]
# A failed assertion of these modules then shows its values.
pytest.register_assert_rewrite("kzlib.scenarios.dev_consumers", "kzlib.scenarios.dev_races")


def scheduling_rank(item):
    if item.get_closest_marker("xdist_group"):
        return 0  # also for a slow test, because the tests of a group keep their order
    return 1 if item.get_closest_marker("slow") else 2


@pytest.hookimpl(tryfirst=True)  # must run before xdist reads the group marks
def pytest_collection_modifyitems(config, items):
    """Groups tests for `pytest -n N --dist loadgroup`.

    Tests that share a module-scoped server run on the same worker. These groups are scheduled first, then the other
    slow tests. The rest fills the gaps at the end of the run."""
    for item in items:
        shared = [
            name
            for name, definitions in item._fixtureinfo.name2fixturedefs.items()
            if definitions[-1].scope == "module"
        ]
        if shared:
            params = item.callspec.params if hasattr(item, "callspec") else {}
            item.add_marker(
                pytest.mark.xdist_group(
                    " ".join([item.path.name, *(str(params[name]) for name in shared if name in params)])
                )
            )
    if hasattr(config, "workerinput"):
        items.sort(key=scheduling_rank)


@pytest.fixture(scope="session")
def kz():
    """Path of the kz binary."""
    assert os.access(kzlib.KZ, os.X_OK), f"{kzlib.KZ} does not exist or is not executable; run `make` first"
    return kzlib.KZ


@pytest.fixture(scope="session", autouse=True)
def longer_client_timeouts():
    """Raises kafka-python's timeout for its first connection to one that allows for a busy machine."""
    import kafka
    import kafka.admin

    for client in (kafka.KafkaConsumer, kafka.KafkaProducer, kafka.admin.KafkaAdminClient):
        client.DEFAULT_CONFIG["bootstrap_timeout_ms"] = kzlib.LIMIT * 1000


@pytest.fixture(scope="session", autouse=True)
def own_directory_for_nested_pytest(tmp_path_factory):
    """A pytest that a test starts would otherwise delete the temporary files of earlier runs when it exits. That can
    take minutes, and they may be the logs of a failure."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PYTEST_DEBUG_TEMPROOT", str(tmp_path_factory.mktemp("nested")))
        yield


@pytest.fixture(scope="module")
def dev(kz, tmp_path_factory):
    """One `kz dev` (ZooKeeper and broker) for all tests of a file."""
    server = kzlib.Dev(kz, tmp_path_factory.mktemp("dev"))
    server.start()
    yield server
    server.stop()


@pytest.fixture
def own_dev(kz, tmp_path):
    """A dedicated `kz dev`, for tests that kill the server or corrupt its data."""
    server = kzlib.Dev(kz, tmp_path)
    server.start()
    yield server
    server.stop()


@pytest.fixture
def start_dev(kz):
    """Starts `kz dev` through the Python package, with the arguments of its Cluster."""
    with contextlib.ExitStack() as stack:
        yield lambda **options: stack.enter_context(Cluster(binary=kz, timeout=kzlib.LIMIT, **options))


@pytest.fixture(scope="session")
def jaas(tmp_path_factory):
    """Writes ZooKeeper JAAS files (server.conf, client.conf, wrong.conf) and returns the JVM flag for each, by name."""
    module = "org.apache.zookeeper.server.auth.DigestLoginModule"
    directory = tmp_path_factory.mktemp("jaas")
    (directory / "server.conf").write_text(
        f'Server {{\n  {module} required\n  user_super="adminsecret"\n  user_bob="bobsecret";\n}};\n'
        f'QuorumServer {{ {module} required user_peer="peersecret"; }};\n'
        f'QuorumLearner {{ {module} required username="peer" password="peersecret"; }};\n'
    )
    (directory / "client.conf").write_text(
        f'Client {{\n  {module} required username="bob" password="bobsecret";\n}};\n'
    )
    (directory / "wrong.conf").write_text(f'Client {{ {module} required username="bob" password="nonsense"; }};\n')
    return {
        name: f"-Djava.security.auth.login.config={directory}/{name}.conf" for name in ("server", "client", "wrong")
    }


_topic = 0


@pytest.fixture
def topic(request):
    """A topic name no other test uses."""
    global _topic
    _topic += 1
    return f"t{_topic}-" + "".join(c if c.isalnum() else "-" for c in request.node.name)[:60].strip("-")
