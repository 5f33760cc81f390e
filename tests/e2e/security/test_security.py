"""TLS, SASL and ACLs with Debian's clients and kz's tools: which clients are authenticated and authorized, and what the
broker logs."""

import concurrent.futures
import contextlib
import re
import socket
import ssl
import uuid

import confluent_kafka
import pytest

import kzlib
from kzlib.kafka.cluster import Cluster
from kzlib.security import certs, secured

TOPIC, GROUP, READ, WRITE, CREATE = 2, 3, 3, 4, 5


class Secured(Cluster):
    """One broker with a listener for each security protocol. Unauthenticated clients are User:ANONYMOUS, which is a
    super user here."""

    def __init__(self, kz, directory):
        self.authority, stores = secured.stores(directory / "certs")
        self.ports = {name: kzlib.free_port() for name in ("SSL", "MUTUAL", "SASL_PLAINTEXT", "SASL_SSL")}

        def listeners(broker):
            named = [("PLAINTEXT", broker.port), *self.ports.items()]
            return (
                f"listeners={','.join(f'{name}://localhost:{port}' for name, port in named)}\n"
                "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SSL:SSL,MUTUAL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,"
                "SASL_SSL:SASL_SSL\n"
                "listener.name.mutual.ssl.client.auth=required\nssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/L\n"
                "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512\noffsets.topic.replication.factor=1\n"
                f"{stores}"
                f"listener.name.sasl_plaintext.plain.sasl.jaas.config={secured.PLAIN}\n"
                f"listener.name.sasl_ssl.plain.sasl.jaas.config={secured.PLAIN}\n"
                f"listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config={secured.SCRAM[:-1]} "
                'kzReservedUser="reserved";\n'
                "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:ANONYMOUS;User:admin\n"
            )

        super().__init__(kz, directory, implementations=("kz",), extra_of=listeners)
        self.broker = self.brokers[0]
        with self.admin() as admin:
            secured.allow(admin, "*", READ, GROUP, "*")

    def at(self, listener):
        return f"localhost:{self.ports[listener]}"

    def admin(self):
        return secured.connect(self.broker.port)


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    c = Secured(kz, tmp_path_factory.mktemp("secured"))
    yield c
    c.close()


def round_trip(server, topic, config, value="hello"):
    """Produces one record and consumes it. Returns its value, or the error text."""
    errors = []

    def failed(error):
        if "Connect to ipv6#[::1]" in error.str():  # the broker binds 127.0.0.1, which librdkafka tries next
            return
        if error.code() != confluent_kafka.KafkaError._ALL_BROKERS_DOWN:  # the cause is reported as a separate error
            errors.append(error.str())

    producer = confluent_kafka.Producer({"bootstrap.servers": server, "error_cb": failed, **config})
    producer.produce(topic, value, on_delivery=lambda e, m: e and errors.append(e.str()))
    kzlib.wait_for("a delivery report or an error", lambda: producer.flush(0.1) == 0 or errors)
    if errors:
        producer.purge()
        return " ".join(errors)
    consumer = confluent_kafka.Consumer(
        {"bootstrap.servers": server, "group.id": str(uuid.uuid4()), "auto.offset.reset": "earliest", **config}
    )
    consumer.assign([confluent_kafka.TopicPartition(topic, 0, 0)])
    message = consumer.poll(kzlib.LIMIT)
    consumer.close()
    assert message is not None
    return message.error().str() if message.error() else message.value().decode()


def test_ssl_principal_comes_from_the_client_certificate(cluster, topic):
    cluster.create_topic(topic, 1, 1)
    with cluster.admin() as admin:
        for operation in READ, WRITE:
            secured.allow(admin, "carol", operation, TOPIC, topic)
    config = secured.librdkafka("SSL", cluster.authority)
    # without a client certificate, the principal is the super user ANONYMOUS
    assert "authorization failed" not in round_trip(cluster.at("SSL"), topic, config)
    for name in "Carol", "Dave":
        cluster.authority.issue(name)
        config |= {
            "ssl.key.location": str(cluster.authority.dir / f"{name}.key"),
            "ssl.certificate.location": str(cluster.authority.dir / f"{name}.crt"),
        }
        got = round_trip(cluster.at("MUTUAL"), topic, config)
        assert got == "hello" if name == "Carol" else "authorization failed" in got, (name, got)


def test_invalid_client_certificates_are_logged(cluster, tmp_path, topic):
    untrusted = certs.Authority(tmp_path / "other")
    for authority, days, reason in (
        (cluster.authority, -1, "certificate has expired"),
        (untrusted, 30, "unable to get local issuer certificate"),
    ):
        authority.issue("Mallory", days=days)
        config = secured.librdkafka(
            "SSL",
            cluster.authority,
            **{
                "ssl.key.location": str(authority.dir / "Mallory.key"),
                "ssl.certificate.location": str(authority.dir / "Mallory.crt"),
            },
        )
        assert round_trip(cluster.at("MUTUAL"), topic, config) != "hello"
        secured.wait_for_log(cluster.broker, reason)


@pytest.mark.parametrize("protocol", [pytest.param("SASL_PLAINTEXT", marks=pytest.mark.slow), "SASL_SSL"])
def test_users_and_passwords(cluster, topic, protocol):
    cluster.create_topic(topic, 1, 1)
    with cluster.admin() as admin:
        secured.set_scram(admin, "alice", "wonder-256", 1)
        secured.set_scram(admin, "alice", "wonder-512", 2)
        for operation in READ, WRITE:
            secured.allow(admin, "alice", operation, TOPIC, topic)
    ca = cluster.authority if protocol == "SASL_SSL" else None
    for mechanism, password in (
        ("PLAIN", "alice-secret"),
        ("SCRAM-SHA-256", "wonder-256"),
        ("SCRAM-SHA-512", "wonder-512"),
    ):
        right = secured.librdkafka(protocol, ca, mechanism, "alice", password)
        assert round_trip(cluster.at(protocol), topic, right) == "hello", mechanism
        wrong = secured.librdkafka(protocol, ca, mechanism, "alice", "guessed")
        assert "Authentication failed" in round_trip(cluster.at(protocol), topic, wrong), mechanism
    secured.wait_for_log(cluster.broker, "the password of alice is wrong")
    assert "wonder" not in cluster.broker.process.output()


def test_acl_changes_take_effect_without_a_restart(cluster, topic):
    cluster.create_topic(topic, 1, 1)
    admin_config = secured.librdkafka("SASL_PLAINTEXT", None, "PLAIN", "admin", "admin-secret")
    alice = secured.librdkafka("SASL_PLAINTEXT", None, "PLAIN", "alice", "alice-secret")
    assert round_trip(cluster.at("SASL_PLAINTEXT"), topic, admin_config) == "hello"
    assert "authorization failed" in round_trip(cluster.at("SASL_PLAINTEXT"), topic, alice)
    secured.wait_for_log(
        cluster.broker,
        "Principal = User:alice is Denied Operation = Describe from host = 127.0.0.1 on resource = "
        f"Topic:LITERAL:{topic} "
        "for request = Metadata with resourceRefCount = 1",
    )
    with cluster.admin() as admin:
        for operation in READ, WRITE:
            secured.allow(admin, "alice", operation, TOPIC, topic[:4], prefixed=True)
    assert round_trip(cluster.at("SASL_PLAINTEXT"), topic, alice) == "hello"


@pytest.mark.slow
def test_brokers_that_change_the_same_acls_at_once_all_succeed(kz, tmp_path):
    settings = "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:ANONYMOUS\n"
    with contextlib.closing(Cluster(kz, tmp_path, extra=settings)) as cluster:

        def add(number):
            with secured.connect(cluster.brokers[number % 3].port) as admin:
                for user in range(15):
                    secured.allow(admin, f"user-{number}-{user}", READ, TOPIC, "shared")

        with concurrent.futures.ThreadPoolExecutor(9) as pool:
            list(pool.map(add, range(9)))

        def users(broker):
            acls = kzlib.run(kz, "acls", "--bootstrap-server", f"127.0.0.1:{broker.port}", "--list", check=0).stdout
            return set(re.findall(r"user-\d+-\d+", acls))

        wanted = {f"user-{number}-{user}" for number in range(9) for user in range(15)}
        kzlib.wait_for("every ACL on every broker", lambda: all(users(cluster.brokers[i]) == wanted for i in range(3)))


def test_topic_name_cannot_forge_a_log_line(kz, tmp_path):
    dev = kzlib.Dev(
        kz, tmp_path, ["--verbose"], "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\n"
    ).start()
    try:
        with secured.connect(dev.port) as client:
            client.ask("Metadata", 1, Topics=[{"Name": "x\r\n[2026] INFO forged"}])
        kzlib.wait_for("the denial to be logged", lambda: "forged" in dev.log())
        assert r"Topic:LITERAL:x\u000d\u000a[2026] INFO forged for request" in dev.log()
    finally:
        dev.stop()


def test_kz_tools_use_tls_and_sasl(cluster, tmp_path, topic):
    file = tmp_path / "client.properties"
    server = ["--bootstrap-server", cluster.at("SASL_SSL")]
    with cluster.admin() as admin:
        secured.set_scram(admin, "admin", "admin-secret")
    secured.client_file(file, "SASL_SSL", cluster.authority, "SCRAM-SHA-512", "admin", "admin-secret")
    kzlib.run(
        cluster.kz, "topics", *server, "--command-config", file, "--create", "--topic", topic,
        "--replication-factor", 1, check=0,
    )  # fmt: skip
    kzlib.run(
        cluster.kz, "console-producer", *server, "--producer.config", file, "--topic", topic, input="one\ntwo\n",
        check=0,
    )  # fmt: skip
    read = kzlib.run(
        cluster.kz, "console-consumer", *server, "--consumer.config", file, "--topic", topic, "--from-beginning",
        "--max-messages", 2, check=0,
    )  # fmt: skip
    assert read.stdout == "one\ntwo\n"
    secured.client_file(file, "SASL_SSL", cluster.authority, "PLAIN", "admin", "wrong")
    rejected = kzlib.run(cluster.kz, "topics", *server, "--command-config", file, "--list", check=1)
    assert "kz topics: Authentication failed: Invalid username or password\n" in rejected.stderr
    for command in ("status", "lag"):
        rejected = kzlib.run(cluster.kz, command, *server, "--command-config", file, check=1)
        assert f"kz {command}: Authentication failed: Invalid username or password\n" in rejected.stderr
    rejected = kzlib.run(
        cluster.kz, "console-producer", *server, "--producer.config", file, "--topic", topic, input="x\n", check=1
    )
    assert "SaslAuthenticationException: Authentication failed" in rejected.stderr
    secured.client_file(file, "SSL", certs.Authority(tmp_path / "other"))
    rejected = kzlib.run(
        cluster.kz, "topics", "--bootstrap-server", cluster.at("SSL"), "--command-config", file, "--list", check=1
    )
    assert "kz topics: SSL handshake failed" in rejected.stderr


def test_a_reserved_user_name_cannot_log_in(cluster, topic):
    with cluster.admin() as admin:
        secured.set_scram(admin, "reserved", "secret")
    config = secured.librdkafka("SASL_SSL", cluster.authority, "SCRAM-SHA-512", "reserved", "secret")
    kzlib.wait_for(
        "the rejection",
        lambda: "The user name reserved is reserved" in round_trip(cluster.at("SASL_SSL"), topic, config),
    )


def test_a_renewed_certificate_needs_no_restart(cluster):
    before = kzlib.run("openssl", "s_client", "-connect", cluster.at("SSL"), "-showcerts", input="").stdout
    cluster.authority.issue("broker", names=certs.HERE)
    (cluster.authority.dir / "broker.p12").unlink()
    cluster.authority.store("broker", "p12")
    kzlib.wait_for(
        "the new certificate",
        lambda: (
            kzlib.run("openssl", "s_client", "-connect", cluster.at("SSL"), "-showcerts", input="").stdout.split(
                "-----BEGIN"
            )[1]
            != before.split("-----BEGIN")[1]
        ),
    )


def test_secrets_are_not_described(cluster):
    with cluster.admin() as admin:
        response = admin.ask(
            "DescribeConfigs",
            4,
            IncludeSynonyms=True,
            IncludeDocumentation=False,
            Resources=[{"ResourceType": 4, "ResourceName": "0", "ConfigurationKeys": None}],
        )
    assert "-secret" not in str(response) and certs.STORE_PASSWORD not in str(response)


def test_brokers_authenticate_to_each_other(kz, tmp_path):
    """Three brokers with only a SASL_SSL listener. Control requests, replica fetches and ISR changes all need
    authentication."""
    authority, stores = secured.stores(tmp_path / "certs", "pem")

    def extra(broker):
        return (
            f"listeners=SASL_SSL://localhost:{broker.port}\nsecurity.inter.broker.protocol=SASL_SSL\n"
            "sasl.enabled.mechanisms=PLAIN\n"
            "sasl.mechanism.inter.broker.protocol=PLAIN\n"
            f"listener.name.sasl_ssl.plain.sasl.jaas.config={secured.PLAIN}\n{stores}"
            "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=User:admin\n"
        )

    cluster = Cluster(kz, tmp_path, extra_of=extra)
    try:
        file = secured.client_file(
            tmp_path / "admin.properties", "SASL_SSL", authority, "PLAIN", "admin", "admin-secret"
        )
        servers = ",".join(f"localhost:{b.port}" for b in cluster.brokers)
        tool = lambda name, option, *args, **kw: kzlib.run(
            kz, name, "--bootstrap-server", servers, option, file, *args, check=0, **kw
        )
        kzlib.wait_for(
            "topic creation, which needs all three brokers",
            lambda: tool(
                "topics", "--command-config", "--create", "--if-not-exists", "--topic", "t", "--partitions", 3,
                "--replication-factor", 3,
            ),
        )  # fmt: skip
        tool(
            "console-producer", "--producer.config", "--topic", "t", "--request-required-acks", "all",
            input="".join(f"{i}\n" for i in range(500)),
        )  # fmt: skip
        for p in range(3):
            kzlib.wait_for(f"equal replicas of t-{p}", lambda: len(set(cluster.logs("t", p).values())) == 1)
        for killed in False, True:
            if killed:
                cluster.brokers[1].kill()
            read = tool(
                "console-consumer", "--consumer.config", "--topic", "t", "--from-beginning", "--max-messages", 500
            )
            assert sorted(map(int, read.stdout.split())) == list(range(500))
    finally:
        cluster.close()


@pytest.mark.slow
def test_controller_uses_the_control_plane_listener(kz, tmp_path, topic):
    authority, stores = secured.stores(tmp_path / "certs")
    ports = [kzlib.free_port() for _ in range(2)]

    def listeners(broker):
        return (
            f"listeners=PLAINTEXT://localhost:{broker.port},CONTROLLER://localhost:{ports[broker.id]}\n"
            "control.plane.listener.name=CONTROLLER\n"
            "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:SSL\noffsets.topic.replication.factor=2\n"
            f"{stores}"
        )

    def connections():
        """Counts the established connections to the control plane ports."""
        lines = [line.split() for name in ("tcp", "tcp6") for line in open(f"/proc/net/{name}")]
        return sum(1 for line in lines if line[3] == "01" and int(line[1].rpartition(":")[2], 16) in ports)

    cluster = Cluster(kz, tmp_path, implementations=("kz", "kz"), extra_of=listeners)
    try:
        cluster.create_topic(topic, 4, 2)
        cluster.wait_in_sync(topic)
        assert connections() > 0
        cluster.brokers[0].stop()
        cluster.brokers[0].start()
        cluster.wait_in_sync(topic)
    finally:
        cluster.close()


def test_config_change_with_an_unloadable_store_is_rejected(kz, cluster, tmp_path):
    def configs(*words, status=0):
        p = kzlib.run(
            kz, "configs", "--bootstrap-server", f"localhost:{cluster.broker.port}", "--entity-type", "brokers",
            "--entity-name", cluster.broker.id, *words, check=status,
        )  # fmt: skip
        return p.stdout + p.stderr

    key, file = "listener.name.mutual.ssl.truststore.location", tmp_path / "trust.p12"
    assert f"{file}: No such file" in configs("--alter", "--add-config", f"{key}={file}", status=1)
    assert "the password is wrong" in configs(
        "--alter", "--add-config", "listener.name.ssl.ssl.keystore.password=guess", status=1
    )
    assert "listener.name" not in configs("--describe")
    usual = cluster.authority.trust("p12")
    file.write_bytes(usual.read_bytes())
    usual.unlink()
    try:
        configs("--alter", "--add-config", "log.cleaner.backoff.ms=1000")  # does not load any store
        configs("--alter", "--add-config", f"{key}={file}")  # does not load the stores of other listeners
    finally:
        usual.write_bytes(file.read_bytes())
    configs("--alter", "--delete-config", f"{key},log.cleaner.backoff.ms")


def test_listener_key_store_can_be_configured_only_in_zookeeper(kz, tmp_path):
    authority = certs.Authority(tmp_path / "certs")
    authority.issue("broker", names=certs.HERE)
    cluster = Cluster(kz, tmp_path, implementations=("kz",), extra="offsets.topic.replication.factor=1\n")
    try:
        broker, tls = cluster.brokers[0], kzlib.free_port()
        broker.stop()
        key = "listener.name.ssl.ssl.keystore."
        kzlib.run(
            kz,
            "configs",
            "--zookeeper",
            cluster.zookeeper,
            "--alter",
            "--entity-type",
            "brokers",
            "--entity-name",
            broker.id,
            "--add-config",
            f"{key}location={authority.store('broker', 'p12')},{key}type=PKCS12,{key}password={certs.STORE_PASSWORD},"
            "password.encoder.secret=one",
            check=0,
        )
        listeners = f"listeners=PLAINTEXT://127.0.0.1:{broker.port},SSL://127.0.0.1:{tls}\n"
        broker.extra = f"{listeners}password.encoder.secret=one\n"
        broker.start()
        assert ssl.get_server_certificate(("127.0.0.1", tls)).strip() in (authority.dir / "broker.crt").read_text()
        broker.stop()
        broker.extra = f"{listeners}password.encoder.secret=two\n"
        broker.start(wait=False)
        assert broker.process.wait_for_exit() != 0
        assert f"Dynamic password config {key}password could not be decoded" in broker.process.output()
        assert "the password is wrong" in broker.process.output()
    finally:
        cluster.close()


def test_a_trust_store_may_have_more_names_than_a_handshake_can_list(kz, tmp_path):
    authority, stores = secured.stores(tmp_path / "certs", "pem")
    long_name = "/CN=pinned" + f"/OU={'u' * 60}" * 400  # 28 KB
    pinned = [authority.issue(f"pinned{i}", f"{long_name}/O={i}").with_suffix(".crt").read_text() for i in range(3)]
    trust = tmp_path / "trust.pem"
    trust.write_text(authority.pem.read_text() + "".join(pinned))
    port = kzlib.free_port()
    context = ssl.create_default_context(cafile=authority.pem)
    context.load_cert_chain(authority.issue("alice"))

    def settings(broker):
        return (
            f"listeners=PLAINTEXT://localhost:{broker.port},SSL://localhost:{port}\nssl.client.auth=required\n"
            f"{stores}ssl.truststore.location={trust}\n"
        )

    with (
        contextlib.closing(Cluster(kz, tmp_path, implementations=("kz",), extra_of=settings)),
        context.wrap_socket(socket.create_connection(("localhost", port)), server_hostname="localhost") as client,
    ):
        assert client.getpeercert()


@pytest.mark.slow
def test_a_broker_starts_without_the_key_store_that_a_dynamic_change_has_replaced(kz, tmp_path):
    authority, stores = secured.stores(tmp_path / "certs", "pem")
    cluster = Cluster(
        kz,
        tmp_path,
        implementations=("kz",),
        extra_of=lambda b: f"listeners=SSL://localhost:{b.port}\nsecurity.inter.broker.protocol=SSL\n{stores}",
    )
    try:
        broker = cluster.brokers[0]
        kzlib.run(
            kz, "configs", "--bootstrap-server", f"localhost:{broker.port}",
            "--command-config", secured.client_file(tmp_path / "admin.properties", "SSL", authority),
            "--alter", "--entity-type", "brokers", "--entity-name", broker.id, "--add-config",
            f"listener.name.ssl.ssl.keystore.location={authority.issue('next', '/CN=broker', certs.HERE)}", check=0,
        )  # fmt: skip
        (authority.dir / "broker.pem").unlink()
        broker.stop()
        broker.start()
    finally:
        cluster.close()


def test_brokers_use_renewed_certificates_between_each_other(kz, tmp_path):
    """One running broker renews its certificate with a new subject. The other restarts and authorizes only the new
    principal."""
    authority, stores = secured.stores(tmp_path / "certs", "pem")
    cluster = Cluster(
        kz,
        tmp_path,
        implementations=("kz", "kz"),
        extra_of=lambda b: (
            f"listeners=SSL://localhost:{b.port}\nsecurity.inter.broker.protocol=SSL\nssl.client.auth=required\n"
            "ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/\n"
            "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\n"
            f"super.users=User:admin;User:renewed;User:broker\n{stores}"
        ),
    )
    try:
        file = secured.client_file(tmp_path / "admin.properties", "SSL", authority, key=authority.issue("admin"))
        tool = lambda *args: kzlib.run(
            kz, args[0], "--bootstrap-server", f"localhost:{cluster.brokers[0].port}", "--command-config", file,
            *args[1:], check=0,
        )  # fmt: skip
        kzlib.wait_for(
            "topic creation, which needs both brokers",
            lambda: tool(
                "topics", "--create", "--if-not-exists", "--topic", "t", "--partitions", 1, "--replication-factor", 2
            ),
        )
        authority.issue("broker", subject="/CN=renewed", names=certs.HERE)
        # Any change starts a reload of the stores. Only a change of the stores themselves waits for it.
        tool(
            "configs", "--alter", "--entity-type", "brokers", "--entity-name", 0,
            "--add-config", "log.cleaner.threads=2",
        )  # fmt: skip
        handshake = "openssl", "s_client", "-connect", f"127.0.0.1:{cluster.brokers[0].port}"
        kzlib.wait_for("the renewed certificate", lambda: re.search("CN ?= ?renewed", kzlib.run(*handshake).stdout))
        other = cluster.brokers[1]
        other.stop()
        other.extra = other.extra.replace(";User:broker", "")
        other.start()
        kzlib.wait_for(
            "both in sync",
            lambda: "Isr: 0,1" in (text := tool("topics", "--describe", "--topic", "t").stdout) or "Isr: 1,0" in text,
        )
        assert "CN=broker" not in other.process.output()
    finally:
        cluster.close()


@pytest.mark.slow
def test_stores_that_would_break_inter_broker_tls_are_rejected(kz, tmp_path):
    authority, stores = secured.stores(tmp_path / "certs", "pem")
    other = certs.Authority(tmp_path / "other", "another authority")
    key, both = other.issue("broker", names=certs.HERE), tmp_path / "both.pem"
    both.write_text(authority.pem.read_text() + other.pem.read_text())
    cluster = Cluster(
        kz,
        tmp_path,
        implementations=("kz",),
        extra_of=lambda b: (
            f"listeners=SSL://localhost:{b.port}\nsecurity.inter.broker.protocol=SSL\nssl.client.auth=required\n"
            f"{stores}"
        ),
    )
    broker = cluster.brokers[0]
    file = secured.client_file(tmp_path / "admin.properties", "SSL", authority, key=authority.issue("admin"))

    def change(status, **stores):
        p = kzlib.run(
            kz, "configs", "--bootstrap-server", f"localhost:{broker.port}", "--command-config", file, "--alter",
            "--broker", 0, "--add-config",
            ",".join(f"listener.name.ssl.ssl.{name}.location={path}" for name, path in stores.items()), check=status,
        )  # fmt: skip
        return p.stdout + p.stderr

    try:
        assert "brokers could not authenticate each other" in change(1, keystore=key)
        assert "brokers could not authenticate each other" in change(1, truststore=other.pem)
        assert "to the trust stores first" in change(1, keystore=key, truststore=both)
        broker.stop()
        usual, broker.extra = broker.extra, f"{broker.extra}ssl.keystore.location={key}\n"
        assert broker.start(wait=False).process.wait_for_exit() == 1
        assert "brokers could not authenticate each other" in broker.process.output()
        broker.extra = usual
        broker.start()
        change(0, truststore=both)
        change(0, keystore=key)
    finally:
        cluster.close()


def test_one_file_as_key_store_and_trust_store(kz, tmp_path):
    authority = certs.Authority(tmp_path / "certs")
    authority.issue("broker", names=certs.HERE)
    store = authority.store("broker", "jks")  # contains only the private key entry
    stores = "".join(
        f"ssl.{name}.location={store}\nssl.{name}.password={certs.STORE_PASSWORD}\n"
        for name in ("keystore", "truststore")
    )
    Cluster(
        kz,
        tmp_path,
        implementations=("kz",),
        extra_of=lambda b: (
            f"listeners=SSL://localhost:{b.port}\nsecurity.inter.broker.protocol=SSL\nssl.client.auth=required\n"
            f"{stores}"
        ),
    ).close()
