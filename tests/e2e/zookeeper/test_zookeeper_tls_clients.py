"""kz's ZooKeeper clients over TLS, against kz and Apache ZooKeeper: zk-cli, zookeeper-shell, topics, the broker and
zk-server status."""

import ssl
import urllib.request

import pytest

import kzlib
from kzlib import run, wait_for
from kzlib.security import certs
from kzlib.system import namespaces
from kzlib.zookeeper import zklib

NETTY = "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n"
REVERSE_DNS = {"zookeeper.ssl.allowReverseDnsLookup": "true"}


@pytest.fixture(scope="module")
def ca(tmp_path_factory):
    authority = certs.Authority(tmp_path_factory.mktemp("ca"))
    authority.issue("server", names="DNS:localhost")
    authority.issue("elsewhere", names="DNS:elsewhere.test")
    authority.issue("client")
    return authority


def server_keys(ca, name="server"):
    return certs.lines(certs.java_keys(ca.store(name, "p12"), ca.trust("jks"), prefix="ssl."))


@pytest.fixture(scope="module")
def ours(kz, ca, tmp_path_factory):
    """Accepts only TLS 1.3, like Apache ZooKeeper 3.9 by default."""
    secure = kzlib.free_port()
    extra = f"secureClientPort={secure}\nssl.enabledProtocols=TLSv1.3\n{server_keys(ca)}"
    server = zklib.ZkServer(kz, tmp_path_factory.mktemp("zk"), extra).start()
    server.secure = secure
    yield server
    server.stop()


@pytest.fixture(scope="module")
def apache(ca, tmp_path_factory):
    secure = kzlib.free_port()
    extra = f"secureClientPort={secure}\n{NETTY}{server_keys(ca)}"
    server = kzlib.ApacheZooKeeper(tmp_path_factory.mktemp("apache"), extra=extra).wait_ready()
    server.secure = secure
    yield server
    server.stop()


def client_flags(ca, kind="jks", **more):
    return " ".join(
        [
            "-Dzookeeper.client.secure=true",
            *certs.flags(certs.java_keys(ca.store("client", kind), ca.trust(kind))),
            *certs.flags(more),
        ]
    )


@pytest.mark.parametrize("source", ["file", "flags"])
def test_a_credential_that_is_stored_with_a_certificate_is_protected(kz, ca, ours, source, tmp_path):
    settings = tmp_path / "client.properties"
    settings.write_text(
        f"zookeeper.ssl.client.enable=true\nzookeeper.ssl.keystore.location={ca.store('client', 'p12')}\n"
        f"zookeeper.ssl.keystore.password={certs.STORE_PASSWORD}\nzookeeper.ssl.truststore.location={ca.pem}\n"
    )
    run(
        kz, "kafka-configs.sh", "--zookeeper", f"localhost:{ours.secure}", "--alter", "--user", source,
        "--add-config", "SCRAM-SHA-256=[password=secret]", *(["--zk-tls-config-file", settings] * (source == "file")),
        env={"KAFKA_OPTS": client_flags(ca) if source == "flags" else ""}, check=0,
    )  # fmt: skip
    get = "get", f"/config/users/{source}"
    run(kz, "zk-cli", "-server", f"localhost:{ours.secure}", *get, env={"CLIENT_JVMFLAGS": client_flags(ca)}, check=0)
    assert "Insufficient permission" in run(kz, "zk-cli", "-server", ours.address, *get, check=1).stderr


@pytest.mark.parametrize("which", ["ours", pytest.param("apache", marks=pytest.mark.jvm)])
def test_zk_cli_over_tls(kz, ca, which, request, tmp_path):
    server = request.getfixturevalue(which)

    def cli(*words, flags, status=0):
        return run(
            kz, "zk-cli", "-server", f"localhost:{server.secure}", "-timeout", 4000 if status else 30000, *words,
            env={"CLIENT_JVMFLAGS": flags}, check=status,
        )  # fmt: skip

    cli("create", "/shell", "x" * 100000, flags=client_flags(ca))
    assert cli("get", "/shell", flags=client_flags(ca, "p12")).stdout.splitlines()[-1] == "x" * 100000
    # The same settings from a file: -client-configuration, and -zk-tls-config-file with Kafka's key names.
    settings = tmp_path / "client.properties"
    settings.write_text("zookeeper.client.secure=true\n" + certs.lines(certs.java_keys(ca.dir / "client.pem", ca.pem)))
    assert "x" * 100000 in cli("-client-configuration", settings, "get", "/shell", flags="").stdout
    settings.write_text(
        f"zookeeper.ssl.client.enable=true\nzookeeper.ssl.keystore.location={ca.store('client', 'p12')}\n"
        f"zookeeper.ssl.keystore.password={certs.STORE_PASSWORD}\nzookeeper.ssl.truststore.location={ca.pem}\n"
    )
    run(kz, "zookeeper-shell", f"localhost:{server.secure}", "ls", "/", "-zk-tls-config-file", settings, check=0)
    p = run(kz, "zookeeper-shell", f"localhost:{server.secure}", "-zk-tls-config-file", settings, "ls", "/", check=0)
    assert "shell" in p.stdout
    # Host name verification succeeds, because 127.0.0.1 resolves to localhost and reverse DNS is allowed.
    p = run(
        kz,
        "zk-cli",
        "-server",
        f"127.0.0.1:{server.secure}",
        "get",
        "/shell",
        env={"CLIENT_JVMFLAGS": client_flags(ca, **REVERSE_DNS)},
        check=0,
    )
    # Failures report their cause.
    untrusted = certs.Authority(tmp_path, "another authority").issue("untrusted")
    flags = " ".join(["-Dzookeeper.client.secure=true", *certs.flags(certs.java_keys(untrusted, ca.pem))])
    p = cli("get", "/shell", flags=flags, status=1)
    assert "certificate" in p.stderr or which == "apache", p.stderr
    p = cli("get", "/shell", flags="", status=1)
    assert "uses TLS" in p.stderr or which == "apache", p.stderr
    p = cli("get", "/shell", flags=client_flags(ca).replace(str(ca.trust("jks")), "/none.jks"), status=1)
    assert p.stderr == "zookeeper.ssl.trustStore.location=/none.jks: No such file or directory\n"
    p = run(
        kz, "zk-cli", "-server", f"localhost:{server.port}", "-timeout", 3000, "get", "/shell",
        env={"CLIENT_JVMFLAGS": client_flags(ca)}, check=1,
    )  # fmt: skip
    assert "closed the connection during the TLS handshake" in p.stderr, p.stderr


def test_security_migration_takes_tls_from_system_properties(kz, ca, jaas, tmp_path):
    secure = kzlib.free_port()
    extra = f"secureClientPort={secure}\n{server_keys(ca)}"
    server = zklib.ZkServer(kz, tmp_path, extra, env={"SERVER_JVMFLAGS": jaas["server"]}).start()
    try:
        words = "--zookeeper.acl", "secure", "--zookeeper.connect", f"localhost:{secure}"
        flags = f"{jaas['client']} {client_flags(ca)}"
        run(kz, "zookeeper-security-migration", *words, env={"KAFKA_OPTS": flags}, check=0)
    finally:
        server.stop()


def test_certificate_for_another_host_is_rejected(kz, ca, tmp_path):
    secure = kzlib.free_port()
    server = zklib.ZkServer(kz, tmp_path, f"secureClientPort={secure}\n" + server_keys(ca, "elsewhere")).start()
    try:

        def ask(flags, status):
            return run(
                kz, "zk-cli", "-server", f"localhost:{secure}", "-timeout", 4000 if status else 30000, "ls", "/",
                env={"CLIENT_JVMFLAGS": flags}, check=status,
            )  # fmt: skip

        assert "the certificate does not match the host name" in ask(client_flags(ca), 1).stderr
        ask(client_flags(ca, **{"zookeeper.ssl.hostnameVerification": "false"}), 0)
        # Trailing whitespace in a value must not disable a security setting.
        file = tmp_path / "client.properties"
        file.write_text(
            "zookeeper.client.secure=true \nzookeeper.ssl.hostnameVerification=true \n"
            + certs.lines(certs.java_keys(ca.dir / "client.pem", ca.pem))
        )
        p = run(
            kz, "zk-cli", "-server", f"localhost:{secure}", "-timeout", 4000, "-client-configuration", file, "ls", "/",
            check=1,
        )  # fmt: skip
        assert "the certificate does not match the host name" in p.stderr
        file.write_text(
            "zookeeper.ssl.client.enable=true \nzookeeper.ssl.endpoint.identification.algorithm=HTTPS \n"
            f"zookeeper.ssl.keystore.location={ca.dir}/client.pem \nzookeeper.ssl.truststore.location={ca.pem} \n"
        )
        p = run(
            kz, "zookeeper-shell", f"localhost:{secure}", "-zk-tls-config-file", file, "-timeout", 4000, "ls", "/",
            check=1,
        )  # fmt: skip
        assert "the certificate does not match the host name" in p.stderr
    finally:
        server.stop()


def test_a_port_on_all_addresses_finds_the_name_of_an_ipv4_client(kz, ca, tmp_path):
    secure = kzlib.free_port()
    extra = f"secureClientPort={secure}\nssl.clientHostnameVerification=true\nssl.allowReverseDnsLookup=true\n"
    server = zklib.ZkServer(kz, tmp_path, extra + server_keys(ca)).start()
    flags = ["-Dzookeeper.client.secure=true", *certs.flags(certs.java_keys(ca.dir / "server.pem", ca.pem))]
    flags.append("-Dzookeeper.ssl.allowReverseDnsLookup=true")
    try:
        run(
            kz, "zk-cli", "-server", f"127.0.0.1:{secure}", "ls", "/", env={"CLIENT_JVMFLAGS": " ".join(flags)}, check=0
        )
    finally:
        server.stop()


def test_clients_trust_reverse_dns_only_on_request(kz, ca, ours, tmp_path):
    """The server's certificate has only the name localhost."""
    address = f"127.0.0.1:{ours.secure}"
    rejection = "it lacks the peer's IP address, and allowReverseDnsLookup is false"
    shell = kz, "zk-cli", "-server", address, "-timeout"
    assert rejection in run(*shell, 2000, "ls", "/", env={"CLIENT_JVMFLAGS": client_flags(ca)}, check=1).stderr
    run(*shell, 30000, "ls", "/", env={"CLIENT_JVMFLAGS": client_flags(ca, **REVERSE_DNS)}, check=0)

    properties = tmp_path / "server.properties"
    properties.write_text(
        f"broker.id=0\nlisteners=PLAINTEXT://127.0.0.1:{kzlib.free_port()}\nlog.dirs={tmp_path}/logs\n"
        f"zookeeper.connect={address}/reverse\nzookeeper.ssl.client.enable=true\n"
        f"zookeeper.ssl.keystore.location={ca.dir}/client.pem\nzookeeper.ssl.truststore.location={ca.pem}\n"
    )
    broker = kzlib.Process([kz, "kafka-server-start", properties], tmp_path / "broker.log")
    try:
        wait_for("the broker to reject the server", lambda: rejection in broker.output())
    finally:
        broker.stop()


def test_a_reverse_dns_name_must_resolve_to_the_address(kz, ca, tmp_path):
    """The server has the certificate of another address, and gives that address as its reverse DNS name."""
    ca.issue("other", names="IP:192.0.2.1")
    (tmp_path / "hosts").write_text("127.0.0.1 192.0.2.1\n")
    secure = kzlib.free_port()
    server = zklib.ZkServer(kz, tmp_path, f"secureClientPort={secure}\n" + server_keys(ca, "other")).start()
    try:
        p = run(
            *namespaces.with_hosts_file(tmp_path / "hosts"),
            kz, "zk-cli", "-server", f"127.0.0.1:{secure}", "-timeout", 4000, "ls", "/",
            env={"CLIENT_JVMFLAGS": client_flags(ca, **REVERSE_DNS)}, check=1,
        )  # fmt: skip
        assert "the certificate does not match the host name" in p.stderr
    finally:
        server.stop()


@pytest.mark.parametrize("which", ["ours", pytest.param("apache", marks=pytest.mark.jvm)])
def test_broker_connects_to_zookeeper_over_tls(kz, ca, which, request, tmp_path):
    server = request.getfixturevalue(which)
    port = kzlib.free_port()
    properties = tmp_path / "server.properties"
    properties.write_text(
        f"broker.id=0\nlisteners=PLAINTEXT://127.0.0.1:{port}\nlog.dirs={tmp_path}/logs\n"
        f"zookeeper.connect=localhost:{server.secure}/kafka\nzookeeper.ssl.client.enable=true\n"
        "zookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty\n"
        f"zookeeper.ssl.keystore.location={ca.store('client', 'jks')}\n"
        f"zookeeper.ssl.keystore.password={certs.STORE_PASSWORD}\n"
        f"zookeeper.ssl.truststore.location={ca.trust('jks')}\n"
        f"zookeeper.ssl.truststore.password={certs.STORE_PASSWORD}\n"
    )
    broker = kzlib.Process([kz, "kafka-server-start", properties], tmp_path / "broker.log")
    try:
        wait_for("the broker", lambda: kzlib.can_connect(port))
        run(kz, "topics", "--bootstrap-server", f"127.0.0.1:{port}", "--create", "--topic", "t", check=0)
        p = run(
            kz, "topics", "--zookeeper", f"localhost:{server.secure}/kafka", "--list",
            env={"KAFKA_OPTS": client_flags(ca)}, check=0,
        )  # fmt: skip
        assert p.stdout == "t\n"
        p = run(kz, "status", "--bootstrap-server", f"127.0.0.1:{port}", env={"KAFKA_OPTS": client_flags(ca)})
        assert [f"localhost:{server.secure}", "standalone"] in map(str.split, p.stdout.splitlines())
        assert "zookeeper.ssl" not in broker.output()
    finally:
        broker.stop()


def test_status_with_only_a_secure_client_port(kz, ca, tmp_path):
    secure = kzlib.free_port()
    home = tmp_path / "conf"
    home.mkdir()
    (home / "zoo.cfg").write_text(
        f"dataDir={tmp_path}/data\nsecureClientPort={secure}\nadmin.enableServer=false\n{server_keys(ca)}"
    )
    server = kzlib.Process([kz, "zk-server", "start-foreground", home / "zoo.cfg"], tmp_path / "log")
    try:

        def status(flags):
            return run(kz, "zk-server", "--config", home, "status", env={"CLIENT_JVMFLAGS": flags})

        wait_for("the server", lambda: status(client_flags(ca)).returncode == 0)
        p = status(client_flags(ca))
        assert p.stdout.endswith(
            f"Client port found: {secure}. Client address: localhost. Client SSL: true.\nMode: standalone\n"
        ), p.stdout
        p = status("")
        assert p.returncode == 1 and "provided all the Client SSL connection related parameters" in p.stdout
    finally:
        server.stop()


@pytest.mark.parametrize("key,plain_works", [("admin.forceHttps", False), ("admin.portUnification", True)])
def test_admin_server_over_https(kz, ca, tmp_path, key, plain_works):
    admin = kzlib.free_port()
    keys = certs.lines(certs.java_keys(ca.store("server", "p12"), ca.trust("p12"), prefix="ssl.quorum."))
    server = zklib.ZkServer(kz, tmp_path, f"{key}=true\n{keys}")
    server.config.write_text(server.config.read_text().replace("admin.enableServer=false", f"admin.serverPort={admin}"))
    server.start()
    try:
        context = ssl.create_default_context(cafile=str(ca.pem))
        for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
            context.minimum_version = context.maximum_version = version
            with urllib.request.urlopen(f"https://localhost:{admin}/commands/ruok", context=context) as response:
                assert response.headers["Strict-Transport-Security"] == "max-age=86400; includeSubDomains"
                assert b'"ruok"' in response.read()
        if plain_works:
            assert b'"ruok"' in urllib.request.urlopen(f"http://localhost:{admin}/commands/ruok").read()
            mntr = kzlib.four_letter(server.port, "mntr")
            assert "zk_insecure_admin_count\t1\n" in mntr
        else:
            with pytest.raises(OSError):
                urllib.request.urlopen(f"http://localhost:{admin}/commands/ruok")
    finally:
        server.stop()
