"""A broker and a tool reach their identity provider as Java does: through its proxies, after redirects and with
retries. They also follow its tokens and keys as these change."""

import contextlib
import http.server
import json
import select
import socket
import ssl
import threading
import urllib.parse

import pytest

import kzlib
from kzlib.security import certs
from kzlib.security.oauth import Provider, url64
from kzlib.tools import console
from kzlib.zookeeper import zklib

pytestmark = pytest.mark.slow

OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"


@contextlib.contextmanager
def proxy_to(port):
    """Yields the JVM options for a proxy that passes every request on to `port` on loopback, whatever its host is."""

    class Handler(http.server.BaseHTTPRequestHandler):
        rbufsize = 0  # a request's body must stay in the socket

        def relay(self, start):
            with socket.create_connection(("127.0.0.1", port)) as server, contextlib.suppress(ConnectionError):
                server.sendall(start)
                other = {server: self.connection, self.connection: server}
                while data := (source := select.select(other, [], [])[0][0]).recv(65536):
                    other[source].sendall(data)

        def do_CONNECT(self):
            self.wfile.write(b"HTTP/1.1 200 Connection established\r\n\r\n")
            self.relay(b"")

        def do_GET(self):
            url = urllib.parse.urlsplit(self.path)
            assert url.scheme == "http"
            headers = "".join(f"{name}: {value}\r\n" for name, value in self.headers.items())
            self.relay(f"{self.command} {url.path} HTTP/1.1\r\n{headers}\r\n".encode())

        do_POST = do_GET

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as proxy:
        threading.Thread(target=proxy.serve_forever, args=[0.01], daemon=True).start()
        yield f"-D{{0}}.proxyHost=127.0.0.1 -D{{0}}.proxyPort={proxy.server_port}"
        proxy.shutdown()


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    created = certs.Authority(tmp_path_factory.mktemp("certs"))
    created.issue("provider", names="DNS:login.invalid")
    return created


def provider_with_tls(directory, authority):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(authority.dir / "provider.pem")
    return Provider(directory, tls=context)


def write_client(directory, token_url, options="", properties=""):
    (directory / "client").write_text(
        "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n"
        f'sasl.jaas.config={OAUTH} clientId="kz" clientSecret="client-secret" {options};\n'
        f"sasl.oauthbearer.token.endpoint.url={token_url}\n{properties}"
    )
    return directory / "client"


def list_topics(kz, directory, port, token_url, options="", jvm_options="", properties=""):
    write_client(directory, token_url, options, properties)
    return kzlib.run(
        kz, "topics", "--bootstrap-server", f"127.0.0.1:{port}", "--command-config", directory / "client", "--list",
        env={"KAFKA_OPTS": jvm_options},
    )  # fmt: skip


@contextlib.contextmanager
def oauth_broker(kz, directory, keys_url, options="", jvm_options=""):
    """Yields the process and its OAUTHBEARER port."""
    zookeeper, port = zklib.ZkServer(kz, directory / "zk").start(), kzlib.free_port()
    (directory / "server.properties").write_text(
        f"broker.id=1\nlog.dir={directory}/data\nzookeeper.connect={zookeeper.address}\n"
        f"listeners=PLAINTEXT://127.0.0.1:{kzlib.free_port()},SASL_PLAINTEXT://127.0.0.1:{port}\n"
        "sasl.enabled.mechanisms=OAUTHBEARER\nsasl.oauthbearer.expected.audience=kafka\n"
        "sasl.oauthbearer.jwks.endpoint.refresh.ms=200\noffsets.topic.replication.factor=1\n"
        "offsets.topic.num.partitions=1\ngroup.initial.rebalance.delay.ms=0\n"
        f"sasl.oauthbearer.jwks.endpoint.url={keys_url}\n"
        f"listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config={OAUTH} {options};\n"
    )
    command = [kz, "kafka-server-start", directory / "server.properties"]
    broker = kzlib.Process(command, directory / "broker.log", env={"KAFKA_OPTS": jvm_options})
    try:
        kzlib.wait_for("the broker", lambda: broker.assert_alive() or "started (kafka.server" in broker.output())
        yield broker, port
    finally:
        broker.stop()
        zookeeper.stop()


def trust_options(store):
    return f'ssl.truststore.type="PEM" ssl.truststore.location="{store}"'


@pytest.mark.parametrize("scheme", ["http", "https"])
def test_keys_and_tokens_arrive_through_a_proxy_and_a_redirect(kz, tmp_path, authority, scheme):
    provider = provider_with_tls(tmp_path, authority) if scheme == "https" else Provider(tmp_path)
    url, trust = f"{scheme}://login.invalid/moved", trust_options(authority.pem)
    with proxy_to(provider.server.server_port) as proxy:
        jvm_options = proxy.format(scheme) + " -Dhttp.proxyPassword=hidden"
        with oauth_broker(kz, tmp_path, url, trust, jvm_options) as (broker, port):
            kzlib.wait_for("a login", lambda: list_topics(kz, tmp_path, port, url, trust, jvm_options).returncode == 0)
            assert "Ignoring -Dhttp.proxyPassword" in list_topics(kz, tmp_path, port, url, trust, jvm_options).stderr
            assert "Ignoring -Dhttp.proxyPassword" in broker.output() and "hidden" not in broker.output()


def test_the_providers_host_name_is_verified_through_a_tunnel_and_whatever_the_options_say(kz, tmp_path, authority):
    provider = provider_with_tls(tmp_path, authority)
    options = trust_options(authority.pem) + ' ssl.endpoint.identification.algorithm=""'
    with proxy_to(provider.server.server_port) as proxy:
        with oauth_broker(kz, tmp_path, provider.url, options, "") as (broker, port):
            kzlib.wait_for("the mismatch", lambda: "the certificate does not match the host name" in broker.output())
            for url in provider.url, "https://other.invalid/token":
                failed = list_topics(kz, tmp_path, port, url, options, proxy.format("https"))
                assert "the certificate does not match the host name" in failed.stderr
    assert provider.asked == 0


def test_a_broker_tries_the_providers_trust_store_again(kz, tmp_path, authority):
    provider, store = provider_with_tls(tmp_path, authority), tmp_path / "later.pem"
    url, trust = "https://login.invalid/token", trust_options(store)
    with proxy_to(provider.server.server_port) as proxy:
        jvm_options = proxy.format("https")
        with oauth_broker(kz, tmp_path, url, trust, jvm_options) as (broker, port):
            kzlib.wait_for("the error", lambda: "Cannot fetch keys from" in broker.output())
            store.write_text(authority.pem.read_text())
            kzlib.wait_for("a login", lambda: list_topics(kz, tmp_path, port, url, trust, jvm_options).returncode == 0)


@pytest.fixture
def secured(kz, tmp_path):
    """Yields a provider, and the port of a broker that trusts it."""
    provider = Provider(tmp_path)
    with oauth_broker(kz, tmp_path, provider.url) as (_, port):
        yield provider, port


def test_one_token_serves_all_connections_of_a_tool(kz, tmp_path, secured):
    provider, port = secured
    client = "-b", f"127.0.0.1:{port}", "--command-config", write_client(tmp_path, provider.url)
    kzlib.run(kz, "topics", "create", "t", *client, check=0)
    kzlib.run(kz, "produce", "t", *client, input="one\n", check=0)
    assert kzlib.run(kz, "consume", "t", "--group", "g", *client, check=0).stdout == "one\n"
    assert provider.asked == 3
    with console.Console(kz, tmp_path, *client) as ui:
        assert len(ui.api().get("topics/t/records")["records"]) == 1
    assert provider.asked == 4


def test_a_tool_refreshes_its_token_and_outlasts_a_failure(kz, tmp_path, secured):
    provider, port = secured
    client = "-b", f"127.0.0.1:{port}", "--command-config", write_client(tmp_path, provider.url)
    kzlib.run(kz, "topics", "create", "t", *client, check=0)
    provider.asked = 0
    provider.errors = [(200, {"access_token": provider.token("carol"), "expires_in": 1}), (400, {"error": "busy"})]
    follower = kzlib.Process([kz, "consume", "t", "--follow", *client], tmp_path / "follower.log")
    try:
        kzlib.wait_for("the refresh", lambda: follower.assert_alive() or provider.asked == 3)
        kzlib.run(kz, "produce", "t", *client, input="later\n", check=0)
        kzlib.wait_for("the record", lambda: follower.assert_alive() or "later" in follower.output())
    finally:
        follower.stop()


def test_a_tool_retries_temporary_errors_and_shows_the_others(kz, tmp_path, secured):
    provider, port = secured
    provider.errors = [(503, {}), (429, {})]
    assert list_topics(kz, tmp_path, port, provider.url).returncode == 0 and provider.asked == 3
    for status, body, reason in (
        (400, {"error": "invalid_client", "error_description": "Not client-secret"}, "invalid_client: Not [hidden]"),
        (200, {"access_token": "x" * 300_000}, "the token is larger than 256 KiB"),
    ):
        provider.errors = [(status, body)] * 100
        failed = list_topics(kz, tmp_path, port, provider.url)
        assert failed.returncode == 1 and reason in failed.stderr and "client-secret" not in failed.stderr


def test_the_secret_is_url_encoded_on_request(kz, tmp_path, secured):
    provider, port = secured
    for encodes, provider.credentials in ("false", "kz:a+b%41/="), ("true", "kz:a%2Bb%2541%2F%3D"):
        properties = f"sasl.oauthbearer.header.urlencode={encodes}\n"
        file = write_client(tmp_path, provider.url, properties=properties)
        file.write_text(file.read_text().replace("client-secret", "a+b%41/="))
        kzlib.run(kz, "topics", "list", "-b", f"127.0.0.1:{port}", "--command-config", file, check=0)


def test_a_token_file_may_have_a_byte_order_mark_or_be_a_pipe(kz, tmp_path, secured):
    provider, port = secured
    (file := tmp_path / "token").write_text("\ufeff" + provider.token("carol") + "\r\n\r\n")
    assert list_topics(kz, tmp_path, port, f"file://{file}").returncode == 0
    client = "-b", f"127.0.0.1:{port}", "--command-config", write_client(tmp_path, "file:///dev/stdin")
    kzlib.run(kz, "topics", "create", "t", *client, input=provider.token("carol"), check=0)


def test_a_withdrawn_key_is_no_longer_trusted(kz, tmp_path, secured):
    provider, port = secured
    published = provider.keys
    for provider.keys, status in ('{"keys": []}', 1), (published, 0):
        kzlib.wait_for("the keys", lambda s=status: list_topics(kz, tmp_path, port, provider.url).returncode == s)


@pytest.mark.parametrize("curve, size", [("Ed25519", 32), ("Ed448", 57)])
def test_eddsa_tokens_are_accepted(kz, tmp_path, curve, size):
    provider, key, text = Provider(tmp_path), tmp_path / "ed.key", tmp_path / "text"
    kzlib.run("openssl", "genpkey", "-algorithm", curve, "-out", key, check=0)
    kzlib.run("openssl", "pkey", "-in", key, "-pubout", "-outform", "DER", "-out", tmp_path / "public", check=0)
    x = url64((tmp_path / "public").read_bytes()[-size:])
    provider.keys = json.dumps({"keys": [{"kty": "OKP", "crv": curve, "kid": "1", "x": x}]})
    text.write_text(provider.token("carol", header={"alg": "EdDSA"}).rpartition(".")[0])
    kzlib.run("openssl", "pkeyutl", "-sign", "-rawin", "-inkey", key, "-in", text, "-out", tmp_path / "signed", check=0)
    signature = (tmp_path / "signed").read_bytes()
    with oauth_broker(kz, tmp_path, provider.url) as (_, port):
        for tried, status in (signature, 0), (signature[::-1], 1):
            (tmp_path / "token").write_text(f"{text.read_text()}.{url64(tried)}")
            assert list_topics(kz, tmp_path, port, f"file://{tmp_path}/token").returncode == status
