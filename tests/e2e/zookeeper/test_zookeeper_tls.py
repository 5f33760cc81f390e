"""TLS on ZooKeeper's client ports with kazoo, Apache's zkCli and raw sockets: which clients are accepted, and what the
server logs."""

import json
import socket
import ssl
import urllib.request

import pytest
from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError
from kazoo.security import make_acl

import kzlib
from kzlib import run, wait_for
from kzlib.security import certs
from kzlib.zookeeper import zklib

NETTY = ["-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty", "-Dzookeeper.client.secure=true"]


@pytest.fixture(scope="module")
def ca(tmp_path_factory):
    authority = certs.Authority(tmp_path_factory.mktemp("ca"))
    authority.issue("server", names=certs.HERE)
    authority.issue("alice", subject="/C=DE/O=Example, Inc/CN=alice")
    authority.issue("boss")
    authority.issue("late", days=-1)
    return authority


@pytest.fixture(scope="module")
def server(kz, ca, tmp_path_factory):
    """A server with a plaintext port and a TLS port, using JKS and PKCS12 stores."""
    secure = kzlib.free_port()
    admin = kzlib.free_port()
    settings = certs.lines(certs.java_keys(ca.store("server", "jks"), ca.trust("p12"), prefix="ssl."))
    s = zklib.ZkServer(
        kz,
        tmp_path_factory.mktemp("zk"),
        f"secureClientPort={secure}\nserverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n"
        f"X509AuthenticationProvider.superUser=CN=boss\n{settings}",
    )
    s.config.write_text(s.config.read_text().replace("admin.enableServer=false", f"admin.serverPort={admin}"))
    s.secure, s.admin = secure, admin
    s.start()
    yield s
    s.stop()


def client(port, ca, who):
    c = KazooClient(
        f"127.0.0.1:{port}",
        timeout=kzlib.LONG_TIMEOUT_MS / 1000,
        use_ssl=True,
        ca=str(ca.pem),
        certfile=str(ca.dir / f"{who}.crt"),
        keyfile=str(ca.dir / f"{who}.key"),
    )
    c.start(kzlib.LIMIT)
    return c


def tls(port, ca, who=None, version=None):
    context = ssl.create_default_context(cafile=str(ca.pem))
    if version:
        context.minimum_version = context.maximum_version = version
    if who:
        context.load_cert_chain(ca.dir / f"{who}.pem")
    return context.wrap_socket(
        socket.create_connection(("127.0.0.1", port), timeout=kzlib.LIMIT), server_hostname="localhost"
    )


def four_letter_word(sock, text):
    with sock:
        sock.sendall(text.encode())
        out = b""
        while chunk := sock.recv(65536):
            out += chunk
        return out.decode()


def test_client_certificate_is_an_x509_identity(server, ca):
    alice, super_user = client(server.secure, ca, "alice"), client(server.secure, ca, "boss")
    try:
        name = "CN=alice,O=Example\\, Inc,C=DE"
        alice.create("/hers", b"x" * 300000, acl=[make_acl("x509", name, all=True)])
        assert len(alice.get("/hers")[0]) == 300000
        alice.create("/auth", b"", acl=[make_acl("auth", "", all=True)])
        assert [a.id.id for a in alice.get_acls("/auth")[0]] == [name]
        plain = zklib.client(server.address)
        with pytest.raises(NoAuthError):
            plain.get("/hers")
        plain.stop()
        plain.close()
        assert len(super_user.get("/hers")[0]) == 300000  # the super user
        assert alice.exists("/hers")

        def connections():
            return json.load(urllib.request.urlopen(f"http://127.0.0.1:{server.admin}/commands/connections"))

        kzlib.wait_for(
            "the other connections to close",
            lambda: len((now := connections())["secure_connections"]) == 2 and now["connections"] == [],
        )
    finally:
        for c in (alice, super_user):
            c.stop()
            c.close()


@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3], ids=["3.8", "3.9"])
def test_the_default_serves_the_tls_version_of_each_java_client(server, ca, version):
    assert four_letter_word(tls(server.secure, ca, "alice", version), "ruok") == "imok"


def test_four_letter_words(server, ca):
    assert four_letter_word(tls(server.secure, ca, "alice"), "ruok") == "imok"
    assert f"secureClientPort={server.secure}\n" in four_letter_word(tls(server.secure, ca, "alice"), "conf")
    # After the earlier connections have closed, cons lists only its own.
    kzlib.wait_for(
        "one connection", lambda: four_letter_word(tls(server.secure, ca, "alice"), "cons").count("queued") == 1
    )
    kzlib.wait_for("one connection", lambda: kzlib.four_letter(server.port, "cons").count("queued") == 1)
    mntr = dict(line.split("\t") for line in kzlib.four_letter(server.port, "mntr").splitlines())
    assert mntr["zk_outstanding_tls_handshake"] == "0"


def test_each_failed_handshake_is_logged_once(server, ca, tmp_path):
    other = certs.Authority(tmp_path, "another authority")
    other.issue("untrusted")

    def expect_log_line(fragment, attempt):
        before = server.process.output().count(fragment)
        attempt()
        wait_for(fragment, lambda: server.process.output().count(fragment) == before + 1)

    def handshake(authority, who):
        def attempt():
            try:
                sock = tls(server.secure, ca, None) if who is None else None
                if sock is None:
                    context = ssl.create_default_context(cafile=str(ca.pem))
                    context.load_cert_chain(authority.dir / f"{who}.pem")
                    sock = context.wrap_socket(
                        socket.create_connection(("127.0.0.1", server.secure), timeout=kzlib.LIMIT),
                        server_hostname="localhost",
                    )
                sock.sendall(b"ruok")
                assert sock.recv(4) == b""
            except ssl.SSLError, ConnectionError:
                pass

        return attempt

    expect_log_line("certificate has expired (CN=late)", handshake(ca, "late"))
    expect_log_line("(CN=untrusted)", handshake(other, "untrusted"))
    expect_log_line("peer did not return a certificate", handshake(ca, None))

    def plain():
        with socket.create_connection(("127.0.0.1", server.secure), timeout=kzlib.LIMIT) as s:
            s.sendall(b"ruok")
            s.recv(100)

    expect_log_line("the peer does not use TLS", plain)

    def tls_on_the_plain_port():
        with pytest.raises((ssl.SSLError, ConnectionError)):
            tls(server.port, ca, "alice")

    expect_log_line("connected to a plaintext port; use secureClientPort", tls_on_the_plain_port)
    assert kzlib.four_letter(server.port, "ruok") == "imok"


@pytest.mark.jvm
def test_apaches_shell(server, ca):
    settings = certs.flags(certs.java_keys(ca.store("alice", "jks"), ca.trust("jks")))
    shell = [*kzlib.zookeeper_tool("ZooKeeperMain", *NETTY, *settings), "-server", f"localhost:{server.secure}"]
    p = run(*shell, "create", "/by-java", "hello", check=0)
    assert "Created /by-java" in p.stdout + p.stderr
    assert "hello" in run(*shell, "get", "/by-java", check=0).stdout


def test_port_unification(kz, ca, tmp_path):
    settings = certs.lines(certs.java_keys(ca.dir / "server.pem", ca.pem, prefix="ssl."))
    s = zklib.ZkServer(kz, tmp_path, f"client.portUnification=true\n{settings}").start()
    try:
        with_tls, without = client(s.port, ca, "alice"), zklib.client(s.address)
        with_tls.create("/a", b"1")
        assert without.get("/a")[0] == b"1"
        assert four_letter_word(tls(s.port, ca, "alice"), "ruok") == "imok"
        for c in (with_tls, without):
            c.stop()
            c.close()
    finally:
        s.stop()


@pytest.mark.parametrize(
    "settings,expected",
    [
        ("", "ssl.trustStore.location is not set"),
        ("ssl.clientAuth=none\n", "ssl.keyStore.location is not set: a TLS port needs a key and its certificate"),
        (
            "ssl.clientAuth=none\nssl.keyStore.location=/none.p12\n",
            "ssl.keyStore.location=/none.p12: No such file or directory",
        ),
        ("ssl.clientAuth=none\nssl.keyStore.location={jks}\nssl.keyStore.password=wrong\n", "the password is wrong"),
        ("ssl.authProvider=mine\n", "No auth provider configured for the SSL authentication scheme 'mine'"),
    ],
)
def test_invalid_tls_settings_fail_the_start(kz, ca, tmp_path, settings, expected):
    s = zklib.ZkServer(
        kz, tmp_path, f"secureClientPort={kzlib.free_port()}\n" + settings.format(jks=ca.store("server", "jks"))
    ).launch()
    assert s.process.wait_for_exit() != 0
    assert expected in s.process.output()
