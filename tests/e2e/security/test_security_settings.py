"""A security setting takes effect from every source that Apache reads it from, or else the server fails to start.
tests/interop/test_jvm_security.py compares the details with Apache."""

import contextlib
import json
import socket
import urllib.request

import pytest

import kzlib
from kzlib import run
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Cluster
from kzlib.security import certs, secured
from kzlib.security.oauth import Provider
from kzlib.zookeeper import zklib

PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required"
SASL_PROVIDER = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n"


def jaas(directory, text, name="jaas.conf"):
    (directory / name).write_text(text)
    return f"-Djava.security.auth.login.config={directory / name}"


def broker_file(directory, zookeeper, port, extra=""):
    path = directory / "server.properties"
    path.write_text(
        f"broker.id=1\nlisteners=PLAINTEXT://localhost:{port}\nlog.dir={directory}/data\n"
        f"zookeeper.connect={zookeeper}/{directory.name}\n{extra}"
    )
    return path


@contextlib.contextmanager
def running_broker(kz, file, env=None):
    process = kzlib.Process([kz, "kafka-server-start", file], file.parent / "broker.log", env=env)
    try:
        kzlib.wait_for(
            "the broker to start",
            lambda: process.assert_alive() or "started (kafka.server.KafkaServer)" in process.output(),
        )
        yield process
    finally:
        process.stop()


@pytest.fixture(scope="module")
def zookeeper(kz, tmp_path_factory):
    server = zklib.ZkServer(kz, tmp_path_factory.mktemp("zk")).start()
    yield server.address
    server.stop()


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    created = certs.Authority(tmp_path_factory.mktemp("certs"))
    created.issue("broker", names=certs.HERE)
    return created


@pytest.mark.parametrize(
    "script, variable",
    [
        *(
            ("zookeeper-server-start", v)
            for v in (
                "EXTRA_ARGS",
                "KAFKA_HEAP_OPTS",
                "KAFKA_JMX_OPTS",
                "KAFKA_JVM_PERFORMANCE_OPTS",
                "JAVA_TOOL_OPTIONS",
            )
        ),
        ("zk-server start-foreground", "JDK_JAVA_OPTIONS"),
        ("zk-server start-foreground", "_JAVA_OPTIONS"),
    ],
)
def test_zookeeper_requires_sasl_by_any_variable(kz, tmp_path, script, variable):
    server = zklib.ZkServer(kz, tmp_path, SASL_PROVIDER)
    login = (
        jaas(
            tmp_path, f'Server {{ {PLAIN} user_a="${{pw}}"; }}; Client {{ {PLAIN} username="a" password="${{pw}}"; }};'
        )
        + " -Dpw=b"
    )
    process = kzlib.Process(
        [kz, *script.split(), server.config],
        tmp_path / "zk.log",
        env={variable: f"{login} -Dzookeeper.sessionRequireClientSASLAuth=true"},
    )
    try:
        kzlib.wait_for("ZooKeeper", lambda: process.assert_alive() or kzlib.four_letter(server.port, "ruok") == "imok")
        assert (
            "Created /x"
            in run(kz, "zookeeper-shell.sh", server.address, "create", "/x", env={"KAFKA_OPTS": login}, check=0).stderr
        )
        p = run(kz, "zookeeper-shell.sh", server.address, "create", "/y", check=1)
        assert "KeeperErrorCode" in p.stderr, p.stderr
    finally:
        process.stop()


@pytest.mark.parametrize(
    "settings, flags, message",
    [
        ("authProvider.1=com.example.Ldap\n", "", "authProvider.1=com.example.Ldap: Java classes cannot be loaded"),
        ("{tls}ssl.crl=true\n", "", "ssl.crl=true: kz does not check certificates for revocation"),
        ("{tls}ssl.context.supplier.class=my.Own\n", "", "my.Own: Java classes cannot be loaded"),
        ("{tls}", "-Dcom.sun.net.ssl.checkRevocation=true", "checkRevocation=true: kz does not check"),
        ("", "-Djava.security.manager", "cannot apply a Java security policy"),
        ("", "@/no/such/file", "SERVER_JVMFLAGS: @/no/such/file: "),
    ],
)
def test_zookeeper_does_not_start_with_a_setting_that_it_cannot_honor(
    kz, tmp_path, authority, settings, flags, message
):
    tls = f"secureClientPort={kzlib.free_port()}\n" + certs.lines(
        certs.java_keys(authority.dir / "broker.pem", authority.pem, "ssl.")
    )
    p = run(
        kz,
        "zk-server",
        "start-foreground",
        zklib.ZkServer(kz, tmp_path, settings.format(tls=tls)).config,
        env={"SERVER_JVMFLAGS": flags},
    )
    assert p.returncode in (1, 2) and message in p.stderr, p.stderr


TLS = (
    "listeners=PLAINTEXT://localhost:{port},SSL://localhost:{other}\nssl.keystore.type=PEM\n"
    "ssl.keystore.location={key}\n"
)
SASL = "listeners=PLAINTEXT://localhost:{port},SASL_PLAINTEXT://localhost:{other}\n"


@pytest.mark.parametrize(
    "settings, env, message",
    [
        (TLS + "ssl.trustmanager.algorithm=Spiffe", {}, "ssl.trustmanager.algorithm=Spiffe: Java classes"),
        (TLS + "ssl.truststore.password=x\nssl.truststore.locaton=t.jks", {}, "but ssl.truststore.location is not"),
        (TLS + "ssl.enabled.protocols=TLSv1.1", {}, "ssl.enabled.protocols=TLSv1.1: must be TLSv1.2 or TLSv1.3"),
        (TLS + "ssl.principal.mapping.rules=RULE:(?iu)CN=(.*)/$1/", {}, "(?iu) is not supported"),
        (TLS, {"EXTRA_ARGS": "-Djdk.tls.namedGroups=secp384r1"}, "-Djdk.tls.namedGroups=secp384r1: kz cannot apply"),
        (TLS, {"KAFKA_OPTS": "-Djavax.net.ssl.trustStore=/none"}, "-Djavax.net.ssl.trustStore=/none: No such file"),
        (
            TLS,
            {"KAFKA_LISTENER_NAME_MY_TLS_SSL_CLIENT_AUTH": "required"},
            "write an underscore in a listener's name as __",
        ),
        (
            SASL
            + "sasl.enabled.mechanisms=PLAIN\nlistener.name.sasl_plaintext.plain.sasl.jaas.config=my.PlainLoginModule "
            "required user_a=b;",
            {},
            "the login module my.PlainLoginModule is not built in",
        ),
        (
            SASL + "sasl.enabled.mechanisms=OAUTHBEARER\n"
            f"listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config={OAUTH};",
            {},
            "set sasl.oauthbearer.jwks.endpoint.url",
        ),
        (
            "",
            {"KAFKA_OPTS": "-Djava.security.properties={dir}/java.security"},
            "java.security:2: kz cannot apply the Java security property jdk.tls.",
        ),
        (
            "",
            {"KAFKA_OPTS": "-Duser.home={dir}"},
            ".java.login.config: section Client: Krb5LoginModule has no credentials",
        ),
    ],
)
def test_a_broker_does_not_start_with_a_setting_that_it_cannot_honor(
    kz, tmp_path, zookeeper, authority, settings, env, message
):
    (tmp_path / "java.security").write_text("networkaddress.cache.ttl=1\njdk.tls.disabledAlgorithms=TLSv1.2\n")
    jaas(tmp_path, "Client { com.sun.security.auth.module.Krb5LoginModule required; };", ".java.login.config")
    port = kzlib.free_port()
    file = broker_file(
        tmp_path, zookeeper, port, settings.format(port=port, other=kzlib.free_port(), key=authority.dir / "broker.pem")
    )
    p = run(
        kz, "kafka-server-start", file, env={name: value.format(dir=tmp_path) for name, value in env.items()}, check=1
    )
    assert message in p.stderr, p.stderr


def test_a_broker_starts_with_leftovers_that_let_nobody_in(kz, tmp_path, zookeeper):
    """PLAIN has no users, the JAAS section has a custom module, and another mechanism's module has the broker's
    password."""
    port, other = kzlib.free_port(), kzlib.free_port()
    scram = "org.apache.kafka.common.security.scram.ScramLoginModule required"
    option = jaas(
        tmp_path,
        f'KafkaServer {{ my.AuditModule optional; {scram} username="a" password="b"; {PLAIN}; }};',
        'the "jaas" file',
    )
    file = broker_file(
        tmp_path,
        zookeeper,
        port,
        SASL.format(port=port, other=other) + "sasl.enabled.mechanisms=SCRAM-SHA-512,PLAIN\n"
        "security.inter.broker.protocol=SASL_PLAINTEXT\nsasl.mechanism.inter.broker.protocol=PLAIN\n",
    )
    broker = kzlib.Process(
        [kz, "kafka-run-class.sh", "-name", "x", "-Xmx1G", "-cp", "libs", option, "kafka.Kafka", file],
        tmp_path / "broker.log",
    )
    try:
        kzlib.wait_for(
            "the broker to start",
            lambda: broker.assert_alive() or "started (kafka.server.KafkaServer)" in broker.output(),
        )
        assert (
            "has no users for PLAIN" in broker.output() and "ignores the login module my.AuditModule" in broker.output()
        )
        config = secured.client_file(tmp_path / "client.properties", "SASL_PLAINTEXT", None, "PLAIN", "a", "b")
        assert (
            "Authentication failed"
            in run(kz, "topics", "-b", f"localhost:{other}", "--command-config", config, "--list", check=1).stderr
        )
    finally:
        broker.stop()


@pytest.mark.parametrize("version", ["", "inter.broker.protocol.version=3.9\n"])
def test_host_name_and_port_of_kafka_2_restrict_the_listener(kz, tmp_path, zookeeper, version):
    port = kzlib.free_port()
    file = broker_file(tmp_path, zookeeper, port, f"host.name=127.0.0.5\nport={port}\n{version}")
    file.write_text(file.read_text().replace("listeners=", "#listeners="))
    with running_broker(kz, file, {"KAFKA_PORT": "tcp://10.0.0.1:9092"}) as broker:  # as Kubernetes sets it
        assert f"Using listeners=PLAINTEXT://127.0.0.5:{port} from host.name and port" in broker.output()
        run(kz, "topics", "-b", f"127.0.0.5:{port}", "--list", check=0)
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.1", port))


@pytest.mark.parametrize("options", ["", "-Djava.net.preferIPv4Stack=True"])
def test_the_wildcard_address_includes_ipv6_as_in_java(kz, tmp_path, options):
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        pytest.skip("this machine has no IPv6")

    def accepts_ipv6(port):
        with socket.socket(socket.AF_INET6) as client:
            return client.connect_ex(("::1", port)) == 0

    client_port, port, env = kzlib.free_port(), kzlib.free_port(), {"KAFKA_OPTS": options}
    zoo_cfg = tmp_path / "zoo.cfg"
    zoo_cfg.write_text(
        f"dataDir={tmp_path}/zk\nclientPort={client_port}\nclientPortAddress=0.0.0.0\nadmin.enableServer=false\n"
    )
    listeners = f"listeners=PLAINTEXT://0.0.0.0:{port}\nadvertised.listeners=PLAINTEXT://127.0.0.1:{port}\n"
    server = kzlib.Process([kz, "zookeeper-server-start", zoo_cfg], tmp_path / "zk.log", env=env)
    try:
        with running_broker(kz, broker_file(tmp_path, f"127.0.0.1:{client_port}", port, listeners), env):
            assert [accepts_ipv6(client_port), accepts_ipv6(port)] == [not options] * 2
    finally:
        server.stop()


def test_an_expired_certificate_in_the_trust_store_is_named_as_a_difference(kz, tmp_path, zookeeper, authority):
    late = authority.issue("late", days=-1)
    trust = tmp_path / "trust.pem"
    trust.write_text(late.with_suffix(".crt").read_text() + authority.pem.read_text())
    key, secure = authority.dir / "broker.pem", kzlib.free_port()

    def findings(file, text):
        file.write_text(text)
        found = json.loads(run(kz, "doctor", "--offline", "-o", "json", file).stdout)
        return " ".join(f"{each['finding']} {each['remedy']}" for each in found)

    def broker(key):
        return (
            f"zookeeper.connect={zookeeper}\nlog.dir={tmp_path}/data\nlisteners=SSL://localhost:{secure}\n"
            f"inter.broker.listener.name=SSL\nssl.keystore.type=PEM\nssl.keystore.location={key}\n"
            f"ssl.truststore.type=PEM\nssl.truststore.location={trust}\n"
        )

    warning = "has an expired certificate: /CN=late. Apache's servers ignore the dates"
    assert findings(tmp_path / "server.properties", broker(key)).count(warning) == 1
    assert "certificate has expired; it is in the trust store" in findings(tmp_path / "server.properties", broker(late))
    assert warning in findings(
        tmp_path / "zoo.cfg",
        f"dataDir={tmp_path}/zk\nsecureClientPort={secure}\nadmin.enableServer=false\n"
        f"ssl.keyStore.location={key}\nssl.trustStore.location={trust}\n",
    )


def test_a_server_rejects_a_dsa_key_with_the_remedy(kz, tmp_path, zookeeper):
    run("openssl", "dsaparam", "-out", tmp_path / "parameters", 1024, check=0)
    key = tmp_path / "dsa.pem"
    new = "openssl", "req", "-x509", "-nodes", "-newkey", f"dsa:{tmp_path}/parameters", "-subj", "/CN=localhost"
    key.write_text(run(*new, "-keyout", "/dev/stdout", check=0).stdout)
    port = kzlib.free_port()
    listeners = f"listeners=PLAINTEXT://localhost:{port},SSL://localhost:{kzlib.free_port()}\n"
    file = broker_file(tmp_path, zookeeper, port, f"{listeners}ssl.keystore.type=PEM\nssl.keystore.location={key}\n")
    assert "DSA key; create an RSA or EC key" in run(kz, "kafka-server-start", file, check=1).stderr
    assert "DSA key" in run(kz, "doctor", file, check=1).stdout


def test_obsolete_cryptography_is_reported_with_a_fix(kz, tmp_path, authority):
    def problem(key):
        config = secured.client_file(tmp_path / "client.properties", "SSL", authority, key=key)
        config.write_text(config.read_text() + "ssl.key.password=secret\n")
        return run(
            kz, "topics", "--bootstrap-server", "localhost:1", "--command-config", config, "--list", check=1
        ).stderr

    key, certificate = authority.dir / "broker.key", authority.dir / "broker.crt"
    sha1 = run(
        "openssl", "x509", "-req", "-in", key.with_suffix(".csr"), "-CA", authority.pem,
        "-CAkey", authority.dir / "ca.key", "-sha1", check=0,
    ).stdout  # fmt: skip
    (tmp_path / "sha1.pem").write_text(key.read_text() + sha1)
    assert "signed with SHA-1 or MD5, which can be forged; have it reissued" in problem(tmp_path / "sha1.pem")
    des = run(
        "openssl", "pkcs8", "-topk8", "-v1", "PBE-MD5-DES", "-provider", "legacy", "-provider", "default", "-in", key,
        "-passout", "pass:secret", check=0,
    )  # fmt: skip
    (tmp_path / "des.pem").write_text(des.stdout + certificate.read_text())
    assert "Obsolete key encryption" in problem(tmp_path / "des.pem")


def test_one_variable_allows_sha1_certificates_and_nothing_else(kz, tmp_path, zookeeper):
    def openssl(*args):
        return run("openssl", *args, cwd=tmp_path, check=0).stdout

    # Two authorities with the same name. RSA, because there is no ECDSA with MD5.
    for name in "ca", "forger":
        openssl(
            "req", "-x509", "-newkey", "rsa:1024", "-nodes", "-subj", "/CN=ca", "-keyout", name, "-out", name + ".crt"
        )
    openssl(
        "req",
        "-newkey",
        "ec",
        "-pkeyopt",
        "group:P-256",
        "-nodes",
        "-subj",
        "/CN=localhost",
        "-keyout",
        "key",
        "-out",
        "csr",
    )
    for issuer, digest in ("ca", "sha256"), ("ca", "sha1"), ("ca", "md5"), ("forger", "sha1"):
        certificate = openssl("x509", "-req", "-in", "csr", "-CA", issuer + ".crt", "-CAkey", issuer, "-" + digest)
        (tmp_path / f"{issuer}-{digest}.pem").write_text((tmp_path / "key").read_text() + certificate)

    def stores(name):
        return (
            f"ssl.keystore.type=PEM\nssl.keystore.location={tmp_path}/{name}.pem\n"
            f"ssl.truststore.type=PEM\nssl.truststore.location={tmp_path}/ca.crt\n"
        )

    def accepts(name):
        # In TLS 1.2, the handshake fails if the server rejects the client's certificate.
        return 0 == run(
            "openssl", "s_client", "-connect", f"localhost:{secure}", "-tls1_2", "-cipher", "DEFAULT:@SECLEVEL=0",
            "-cert", tmp_path / f"{name}.pem",
        ).returncode  # fmt: skip

    port, secure, allow = kzlib.free_port(), kzlib.free_port(), {"KZ_TLS_ALLOW_SHA1": "true"}
    common = f"listeners=PLAINTEXT://localhost:{port},SSL://localhost:{secure}\nssl.client.auth=required\n"
    with running_broker(kz, broker_file(tmp_path, zookeeper, port, common + stores("ca-sha256"))):
        assert accepts("ca-sha256") and not accepts("ca-sha1")
    (tmp_path / "broker.log").unlink()
    file = broker_file(tmp_path, zookeeper, port, common + stores("ca-sha1"))
    assert "KZ_TLS_ALLOW_SHA1=true" in run(kz, "kafka-server-start", file, check=1).stderr
    with running_broker(kz, file, allow) as broker:
        assert [accepts(name) for name in ("ca-sha1", "ca-md5", "forger-sha1")] == [True, False, False]
        assert "accepting certificates signed with SHA-1" in broker.output()
        (tmp_path / "client").write_text("security.protocol=SSL\n" + stores("ca-sha1"))
        run(
            kz,
            "topics",
            "-b",
            f"localhost:{secure}",
            "--command-config",
            tmp_path / "client",
            "--list",
            env=allow,
            check=0,
        )


def test_container_variables_secure_a_broker(kz, tmp_path, zookeeper):
    port, secure = kzlib.free_port(), kzlib.free_port()
    env = {
        "KAFKA_AUTHORIZER_CLASS_NAME": "kafka.security.auth.SimpleAclAuthorizer",
        "KAFKA_SUPER_USERS": "User:ANONYMOUS;User:admin",
        "KAFKA_LISTENERS": f"PLAINTEXT://localhost:{port},SASL_PLAINTEXT://localhost:{secure}",
        "KAFKA_SASL_ENABLED_MECHANISMS": "PLAIN",
        "KAFKA_LISTENER_NAME_SASL__PLAINTEXT_PLAIN_SASL_JAAS_CONFIG": secured.PLAIN,
        "KAFKA_LOG_DIR": str(tmp_path / "logs"),
        "KAFKA_TYPO": "hidden",
    }
    with running_broker(kz, broker_file(tmp_path, zookeeper, port), env) as broker:
        for user, status in ("alice", 1), ("admin", 0):
            config = secured.client_file(
                tmp_path / "client.properties", "SASL_PLAINTEXT", None, "PLAIN", user, f"{user}-secret"
            )
            run(
                kz, "acls", "--bootstrap-server", f"localhost:{secure}", "--command-config", config, "--list",
                check=status,
            )  # fmt: skip
        assert (
            "match no configuration key: KAFKA_LOG_DIR, KAFKA_TYPO" in broker.output()
            and "hidden" not in broker.output()
        )
    assert (tmp_path / "data/meta.properties").exists() and not (tmp_path / "logs").exists()


def oauth_client(path, options, more=""):
    path.write_text(
        f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\nsasl.jaas.config={OAUTH} {options};\n{more}"
    )
    return path


def test_brokers_and_tools_log_in_with_unsecured_tokens(kz, tmp_path):
    def settings(broker):
        return (
            f"listeners=SASL_PLAINTEXT://127.0.0.1:{broker.port}\nsecurity.inter.broker.protocol=SASL_PLAINTEXT\n"
            "sasl.enabled.mechanisms=OAUTHBEARER\nsasl.mechanism.inter.broker.protocol=OAUTHBEARER\n"
            f'listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config={OAUTH} unsecuredLoginStringClaim_sub="admin";'
            "\n"
            "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:admin\n"
        )

    with contextlib.closing(Cluster(kz, tmp_path, implementations=("kz", "kz"), extra_of=settings)) as cluster:
        admin = oauth_client(tmp_path / "admin.properties", 'unsecuredLoginStringClaim_sub="admin"')
        for broker in cluster.brokers:  # each broker gets the metadata from the controller, which must authenticate
            kzlib.wait_for(
                "both brokers",
                lambda: (
                    run(
                        kz,
                        "broker-api-versions",
                        "--bootstrap-server",
                        f"127.0.0.1:{broker.port}",
                        "--command-config",
                        admin,
                    ).stdout.count("(id: ")
                    == 2
                ),
            )
        cluster.tool("acls", "--command-config", admin, "--list", check=0)
        cluster.tool(
            "acls",
            "--command-config",
            oauth_client(tmp_path / "eve.properties", 'unsecuredLoginStringClaim_sub="eve"'),
            "--list",
            check=1,
        )
        assert "WARN" in next(
            line
            for line in cluster.brokers[0].process.output().splitlines()
            if "accepts unsecured OAUTHBEARER tokens" in line
        )


def test_keys_and_tokens_come_from_a_provider_that_requires_http_1_1(kz, tmp_path, zookeeper):
    provider, port, secure = Provider(tmp_path), kzlib.free_port(), kzlib.free_port()
    settings = (
        SASL.format(port=port, other=secure)
        + f"sasl.enabled.mechanisms=OAUTHBEARER\nsasl.oauthbearer.jwks.endpoint.url={provider.url}\n"
        "sasl.oauthbearer.expected.audience=kafka\n"
        f'listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config={OAUTH} unsecuredLoginStringClaim_sub="unused";\n'
    )
    with running_broker(kz, broker_file(tmp_path, zookeeper, port, settings)):

        def status(*how):
            return run(
                kz, "topics", "--bootstrap-server", f"localhost:{secure}",
                "--command-config", oauth_client(tmp_path / "c", *how), "--list",
            ).returncode  # fmt: skip

        kzlib.wait_for(
            "a login",
            lambda: (
                status(
                    'clientId="kz" clientSecret="client-secret"', f"sasl.oauthbearer.token.endpoint.url={provider.url}"
                )
                == 0
            ),
        )
        assert (
            status('unsecuredLoginStringClaim_sub="admin"') == 1
        )  # a listener with a JWKS endpoint accepts only signed tokens


@pytest.mark.slow
def test_a_token_is_not_called_invalid_before_the_broker_has_the_keys(kz, tmp_path, zookeeper):
    """Java's clients connect again after a disconnect, but give up after an authentication error."""
    provider, port, secure = Provider(tmp_path), kzlib.free_port(), kzlib.free_port()
    keys, provider.keys = provider.keys, "not yet"
    message = f"n,,\1auth=Bearer {provider.token('carol')}\1\1".encode()
    settings = (
        SASL.format(port=port, other=secure)
        + f"sasl.enabled.mechanisms=OAUTHBEARER\nsasl.oauthbearer.jwks.endpoint.url={provider.url}\n"
        "sasl.oauthbearer.expected.audience=kafka\n"
    )

    def log_in():
        with secured.connect(secure) as c:
            c.ask("SaslHandshake", 1, Mechanism="OAUTHBEARER")
            return c.ask("SaslAuthenticate", 2, AuthBytes=message)

    with running_broker(kz, broker_file(tmp_path, zookeeper, port, settings)):
        assert log_in() is None
        provider.keys = keys
        response = kzlib.wait_for("a response to the token", log_in)
        assert (response["ErrorCode"], response["AuthBytes"]) == (0, b"")

    (tmp_path / "broker.log").unlink()
    with running_broker(kz, broker_file(tmp_path, zookeeper, port, settings)):
        assert log_in()["ErrorCode"] == 0  # the start has waited for the keys


def test_an_openssl_without_random_numbers_is_an_error_and_no_crash(kz, tmp_path):
    (tmp_path / "openssl.cnf").write_text("openssl_conf=main\n[main]\nrandom=generator\n[generator]\nrandom=none\n")
    client = secured.client_file(tmp_path / "client", "SSL")
    env = {"OPENSSL_CONF": str(tmp_path / "openssl.cnf")}
    failed = run(kz, "topics", "list", "-b", "127.0.0.1:1", "--command-config", client, env=env, check=1)
    assert "OpenSSL cannot be initialized" in failed.stderr


def test_the_admin_server_shows_no_password(kz, tmp_path):
    port = kzlib.free_port()
    server = zklib.ZkServer(
        kz,
        tmp_path,
        f"admin.enableServer=true\nadmin.serverPort={port}\nssl.keyStore.password=HIDDEN\\\n  HIDDEN\n"
        "#ssl.trustStore.password=HIDDEN\nDigestAuthenticationProvider.superDigest: super:HIDDEN\n"
        "SSL.KEY.PASSWORD HIDDEN\nsnapCount=77\n",
        env={"SERVER_JVMFLAGS": "-Dzookeeper.ssl.quorum.keyStore.password=HIDDEN"},
    ).start()
    try:
        for command in "initial_configuration", "system_properties":
            page = kzlib.wait_for(
                command, lambda: urllib.request.urlopen(f"http://127.0.0.1:{port}/commands/{command}").read().decode()
            )
            assert "HIDDEN" not in page and "ssl.keyStore.password" in page and "77" in page, page
    finally:
        server.stop()


def test_a_broker_starts_if_gssapi_is_listed_but_unused(kz, tmp_path, zookeeper):
    port, other = kzlib.free_port(), kzlib.free_port()
    file = broker_file(
        tmp_path, zookeeper, port, SASL.format(port=port, other=other) + "sasl.enabled.mechanisms=GSSAPI,PLAIN\n"
    )
    with running_broker(kz, file, {"KAFKA_OPTS": jaas(tmp_path, f'KafkaServer {{ {PLAIN} user_a="b"; }};')}) as broker:
        assert "does not offer GSSAPI" in broker.output()
        config = secured.client_file(tmp_path / "client.properties", "SASL_PLAINTEXT", None, "PLAIN", "a", "b")
        run(kz, "topics", "-b", f"localhost:{other}", "--command-config", config, "--list", check=0)
        with contextlib.closing(kafkawire.Connection(other)) as connection:
            assert connection.ask("SaslHandshake", 1, Mechanism="GSSAPI")["Mechanisms"] == ["PLAIN"]


def test_doctor_reports_a_listener_that_has_no_mechanism_left(kz, tmp_path, zookeeper):
    port, other = kzlib.free_port(), kzlib.free_port()
    settings = SASL.format(port=port, other=other) + "sasl.kerberos.service.name=kafka\n"
    env = {"KAFKA_OPTS": jaas(tmp_path, f'KafkaServer {{ {PLAIN} user_a="b"; }};')}
    report = run(kz, "doctor", broker_file(tmp_path, zookeeper, port, settings), env=env, check=None).stdout
    assert "no client can log in" in report, report


@pytest.mark.parametrize("value, logs_in", [("True", True), ("no", False)])
def test_only_true_enables_the_login_to_zookeeper(kz, tmp_path, value, logs_in):
    login = jaas(tmp_path, f'Server {{ {PLAIN} user_a="b"; }}; Client {{ {PLAIN} username="a" password="b"; }};')
    server = zklib.ZkServer(kz, tmp_path, SASL_PROVIDER, env={"SERVER_JVMFLAGS": login}).start()
    try:
        env = {"CLIENT_JVMFLAGS": f"{login} -Dzookeeper.sasl.client={value}"}
        shell = run(kz, "zk-cli", "-server", server.address, "whoami", env=env, check=0)
    finally:
        server.kill()
    assert ("sasl: a" in shell.stdout) == logs_in
    assert (f"zookeeper.sasl.client={value}: not a boolean" in shell.stderr) != logs_in


@pytest.mark.parametrize(
    "setting, status, message",
    [
        ("zookeeper.set.acl=yes", 1, "Invalid value yes for configuration zookeeper.set.acl"),
        ("zookeeper.ssl.client.enable=1", 1, "Invalid value 1 for configuration zookeeper.ssl.client.enable"),
        ("zookeeper.ssl.endpoint.identification.algorithm=true", 0, "turns off host name verification"),
    ],
)
def test_acls_does_not_take_a_misspelled_protection_for_false_in_silence(kz, dev, setting, status, message):
    option = "--authorizer-properties"
    listed = run(kz, "acls", option, f"zookeeper.connect={dev.zookeeper}", option, setting, "--list", check=status)
    assert message in listed.stdout + listed.stderr
