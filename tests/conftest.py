"""Shared by the end-to-end, transcript and interop tests: the binary under test and a server to talk to."""
import os
import pathlib
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).parent / "lib"))

import kzlib  # noqa: E402

pytest_plugins = ["retry"]


@pytest.hookimpl(tryfirst=True)  # before xdist looks for the groups
def pytest_collection_modifyitems(config, items):
    """With pytest -n N --dist loadgroup tests go to whoever is free, but those that share servers of their file stay together, and come
    first: single ones fill the end."""
    for item in items:
        shared = [name for name, made in item._fixtureinfo.name2fixturedefs.items() if made[-1].scope == "module"]
        if shared:
            params = item.callspec.params if hasattr(item, "callspec") else {}
            item.add_marker(pytest.mark.xdist_group(" ".join([item.path.name, *(str(params[name]) for name in shared if name in params)])))
    if hasattr(config, "workerinput"):
        items.sort(key=lambda item: item.get_closest_marker("xdist_group") is None)


@pytest.fixture(scope="session")
def kz():
    """Path of the kz binary."""
    path = os.environ.get("KZ", str(kzlib.REPO / "build" / "kz"))
    assert os.access(path, os.X_OK), f"{path} is not there: make"
    return path


@pytest.fixture(scope="session", autouse=True)
def patient_clients():
    """kafka-python gives a broker two seconds to say its release."""
    import kafka
    import kafka.admin
    for client in (kafka.KafkaConsumer, kafka.KafkaProducer, kafka.admin.KafkaAdminClient):
        client.DEFAULT_CONFIG["api_version_auto_timeout_ms"] = kzlib.LIMIT * 1000


@pytest.fixture(scope="module")
def dev(kz, tmp_path_factory):
    """One `kz dev` (ZooKeeper and broker) for all tests of a file."""
    server = kzlib.Dev(kz, tmp_path_factory.mktemp("dev"))
    server.start()
    yield server
    server.stop()


@pytest.fixture
def own_dev(kz, tmp_path):
    """A `kz dev` of the test's own, for tests that kill or break it."""
    server = kzlib.Dev(kz, tmp_path)
    server.start()
    yield server
    server.stop()


@pytest.fixture(scope="session")
def jaas(tmp_path_factory):
    """Logins for ZooKeeper's servers and their users, in files server.conf, client.conf and wrong.conf; as JVM flags."""
    module = "org.apache.zookeeper.server.auth.DigestLoginModule"
    directory = tmp_path_factory.mktemp("jaas")
    (directory / "server.conf").write_text(f'Server {{\n  {module} required\n  user_super="adminsecret"\n  user_bob="bobsecret";\n}};\n'
                                           f'QuorumServer {{ {module} required user_peer="peersecret"; }};\n'
                                           f'QuorumLearner {{ {module} required username="peer" password="peersecret"; }};\n')
    (directory / "client.conf").write_text(f'Client {{\n  {module} required username="bob" password="bobsecret";\n}};\n')
    (directory / "wrong.conf").write_text(f'Client {{ {module} required username="bob" password="nonsense"; }};\n')
    return {name: f"-Djava.security.auth.login.config={directory}/{name}.conf" for name in ("server", "client", "wrong")}


_topic = 0


@pytest.fixture
def topic(request):
    """A topic name no other test uses."""
    global _topic
    _topic += 1
    return f"t{_topic}-" + "".join(c if c.isalnum() else "-" for c in request.node.name)[:60].strip("-")
