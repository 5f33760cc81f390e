"""The console with a ZooKeeper that requires SASL or TLS, kz's and Apache's."""

import contextlib

import pytest

import kzlib
from kzlib.security import certs
from kzlib.tools import console
from kzlib.zookeeper import zklib

SASL = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\nsessionRequireClientSASLAuth=true\n"
NETTY = "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n"


@pytest.fixture(params=["kz", pytest.param("apache", marks=pytest.mark.jvm)])
def start_zookeeper(request, kz, tmp_path):
    with contextlib.ExitStack() as servers:

        def start(settings, *flags):
            if request.param == "kz":
                server = zklib.ZkServer(kz, tmp_path / "zk", settings, env={"SERVER_JVMFLAGS": " ".join(flags)})
            else:
                server = kzlib.ApacheZooKeeper(tmp_path / "zk", extra=settings, jvm=flags)
            servers.callback(server.stop)
            return server.start() if request.param == "kz" else server.wait_ready()

        yield start


def start_console(kz, tmp_path, address, flags):
    return console.Console(kz, tmp_path / "ui", "--zookeeper", address, env={"KAFKA_OPTS": flags})


def assert_edits_znodes(kz, api, address, flags):
    def shell(*command, check=0):
        return kzlib.run(kz, "zk-cli", "-server", address, *command, env={"CLIENT_JVMFLAGS": flags}, check=check)

    assert [server["mode"] for server in api.get("zookeeper")["servers"]] == ["standalone"]
    shell("create", "/mine", "first", "auth::cdrwa")
    assert api.get("zookeeper/node", path="/mine")["data"] == "first"
    api.post("zookeeper/set", {"path": "/mine", "data": "second", "version": 0})
    assert shell("get", "/mine").stdout.splitlines()[-1] == "second"
    api.post("zookeeper/delete", {"path": "/mine"})
    assert "does not exist" in shell("get", "/mine", check=1).stderr


def test_sasl(kz, start_zookeeper, jaas, tmp_path):
    address = start_zookeeper(SASL, jaas["server"]).address
    with start_console(kz, tmp_path, address, jaas["client"]) as ui:
        assert_edits_znodes(kz, ui.api(), address, jaas["client"])
    for flags in jaas["wrong"], "":
        with start_console(kz, tmp_path, address, flags) as ui:
            error = ui.api().error("zookeeper/children", path="/")
            assert error["code"] == "cluster_authentication" and "JAAS" in error["hint"]


def test_tls(kz, start_zookeeper, tmp_path):
    ours, other = certs.Authority(tmp_path / "ca"), certs.Authority(tmp_path / "other", "another authority")
    ours.issue("server", names=certs.HERE)
    ours.issue("client")
    port = kzlib.free_port()
    keys = certs.java_keys(ours.store("server", "p12"), ours.trust("jks"), prefix="ssl.")
    start_zookeeper(f"secureClientPort={port}\n{NETTY}{certs.lines(keys)}")
    address = f"localhost:{port}"

    def flags(trusted):
        keys = certs.java_keys(ours.store("client", "jks"), trusted.trust("jks"))
        return " ".join(["-Dzookeeper.client.secure=true", *certs.flags(keys)])

    with start_console(kz, tmp_path, address, flags(ours)) as ui:
        assert_edits_znodes(kz, ui.api(), address, flags(ours))
    with start_console(kz, tmp_path, address, flags(other)) as ui:
        error = ui.api().error("zookeeper/children", path="/")
        assert "certificate" in error["message"] + error.get("hint", "")
