"""Security features that Kafka gets from the JVM: system properties, JAAS, key stores, certificate rules, regular
expressions, tokens.

An Apache broker and a kz broker get the same files and environment. Each table runs against both, so Apache verifies
the expected values. A login's result is the principal that the broker assigns, or None if the broker rejects it."""

import contextlib
import json
import re
import socket
import ssl
import time

import pytest

import kzlib
from kzlib.kafka import kafkawire
from kzlib.kafka.cluster import Cluster
from kzlib.security import certs
from kzlib.security.oauth import Provider, url64

PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
OAUTH = "org.apache.kafka.common.security.oauthbearer.OAuthBearer"
PASSWORD = certs.STORE_PASSWORD

JAAS_FILE = rf"""
/* a comment */ file.KafkaServer {{ }};
KafkaServer {{
  {PLAIN}  // another
    user_escapes="a\tb\101\\\q\"" user_word=b-4.x$_ "user_quoted key"="v" user_umlaut="pä\366"
    / one slash starts a comment too user_hidden="x"
    user_twice="first" user_twice="second" user_both="one"
    user_tool="${{tool}}" user_launcher="${{launcher}}" user_line="${{line}}" user_last="${{last}}"
    user_file="${{file}}" user_quotes="${{quotes}}" user_parts="a${{/}}${{empty}}${{{{x}}}}${{";
  {PLAIN} user_both="two" user_later="v";
  org.apache.kafka.common.security.scram.ScramLoginModule optional user_scram="v";
}};
"""
PASSWORDS = [  # listener, user, password, accepted
    ("FILE", "escapes", 'a\tbA\\q"', True),
    ("FILE", "escapes", 'atb101\\q"', False),
    ("FILE", "word", "b-4.x$_", True),
    ("FILE", "quoted key", "v", True),
    ("FILE", "umlaut", "päö", True),
    ("FILE", "hidden", "x", False),
    ("FILE", "twice", "second", True),
    ("FILE", "twice", "first", False),
    ("FILE", "both", "one", True),
    ("FILE", "both", "two", False),
    ("FILE", "later", "v", True),
    ("FILE", "scram", "v", False),
    ("FILE", "tool", "a b", True),
    ("FILE", "tool", "${tool}", False),
    ("FILE", "launcher", "launcher", True),
    ("FILE", "line", "line", True),
    ("FILE", "last", "last", True),
    ("FILE", "file", "x #\ty", True),
    ("FILE", "quotes", '"q"', True),
    ("FILE", "parts", "a/${{x}}${", True),
    ("INLINE", "single", 'x"y', True),
    ("INLINE", "literal", "${tool}", True),
    ("INLINE", "literal", "a b", False),
    ("INLINE", "astral", "\U0001f511", True),
    ("INLINE", "latin", "é", True),
    ("INLINE", "word", "b-4.x$_", False),
]

MAPPINGS = [  # rule, common name, principal; {} stands for the start of the subject
    (r"{}(.*)/$1/L", "ÖLWERK İ ΟΔΟΣ", "ölwerk i\u0307 οδος"),
    (r"{}(.*)/$1/U", "straße-é", "STRASSE-É"),
    (r"{}(.)(.)/$2$1/", "é\U0001f511", "\U0001f511é"),
    (r"{}(\p{Lu}\pL+)/$1/", "Ünal", "Ünal"),
    (r"{}(\p{Lu}.*)/$1/", "ünal", None),
    (r"{}(\w+)/$1/", "müller", None),
    (r"{}([\w-.]+)/$1/", "a-b.c", "a-b.c"),
    (r"{}([^\P{L}]+)\d/$1/", "яЯ1", "яЯ"),
    (r"{}(?<user>[\u00e0-\xff]+)/${user}/", "éè", "éè"),
    (r"{}(.*)/$1/", "a\nb", None),
    (r"(?s){}(.*)/$1/", "a\nb", "a\nb"),
    (r"{}(a)$\s^b/$1/", "a\nb", None),
    (r"{}(.*?)/<$1>/", "lazy", "<>lazy"),
    (r"{}(a)\'(b)/$1\$$2$3/", "a'b", "a$b$3"),
    (r"(?i){}(é)/$1/", "É", None),
    (r"{}\Qa.\E\056(x)?/[$1]/", "a..", "[]"),
]

CLIENT_CERTIFICATES = [  # listener, certificate, principal
    ("P12", "client", "CN=client"),
    ("P12", "mine", "CN=mine"),
    ("P12", "outsider", None),
    ("P12", "no-signing", None),
    ("P12", "any-usage", "CN=any-usage"),
    ("P12", "server-only", None),
    ("P12", "unknown-critical", None),
    ("P12", "expired", None),
    ("P12", "no-subject", ""),
    ("P12", "odd-subject", r"1.2.840.113549.1.9.1=#1603614062,CN=a\,b\+c,O=\#x"),
    ("JKS", "client", "CN=client"),
    ("JKS", "mine", "CN=mine"),
    ("JKS", "outsider", None),
    ("JVM", "outsider", "CN=outsider"),
    ("JVM", "client", None),
    ("TEXT", "client", "CN=client"),
]

SERVER_CERTIFICATES = [  # subject, alternative names, more extensions, the host that the client dials, accepted
    ("/CN=localhost", "", "", "localhost", True),
    ("/CN=localhost", "DNS:other", "", "localhost", False),
    ("/CN=localhost", "IP:127.0.0.9", "", "localhost", True),
    ("/CN=localhost/CN=other", "", "", "localhost", False),
    ("/CN=127.0.0.1", "", "", "127.0.0.1", False),
    ("/CN=x", "DNS:127.0.0.1", "", "127.0.0.1", False),
    ("/CN=x", "IP:127.0.0.1", "", "127.0.0.1", True),
    ("/CN=x", "DNS:local*", "", "localhost", False),
    ("/CN=x", "DNS:LOCALHOST", "extendedKeyUsage=anyExtendedKeyUsage", "localhost", True),
    ("/CN=x", "DNS:localhost", "extendedKeyUsage=clientAuth", "localhost", False),
]

VERSIONS = [  # settings, the versions that are served
    ({"protocol": "SSL"}, ["1.2", "1.3"]),
    ({"protocol": "TLSv1.2", "enabled.protocols": "TLSv1.1,TLSv1.3"}, ["1.3"]),
    ({"protocol": "TLSv1", "enabled.protocols": "TLSv1,TLSv1.2"}, ["1.2"]),
    (
        {
            "cipher.suites": "SSL_RSA_WITH_3DES_EDE_CBC_SHA,TLS_EMPTY_RENEGOTIATION_INFO_SCSV,"
            "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256"
        },
        ["1.2"],
    ),
]


def property_value(text):
    units = text.replace("\\", "\\\\").encode("utf-16-be")
    return "".join(
        chr(u) if u < 128 else f"\\u{u:04x}"
        for u in (int.from_bytes(units[i : i + 2], "big") for i in range(0, len(units), 2))
    )


class Files:
    """The certificates, stores and settings that both brokers get."""

    def __init__(self, directory):
        self.dir = directory
        self.ca, self.other = certs.Authority(directory / "ca"), certs.Authority(directory / "other", "other authority")
        self.provider = Provider(directory)
        self.keys = {name: self.other.issue(name) for name in ("mine", "outsider")}
        for name, how in {
            "client": {},
            "broker": {"names": certs.HERE},
            "expired": {"days": -1},
            "second": {},
            "no-signing": {"more": "keyUsage=keyAgreement"},
            "any-usage": {"more": "extendedKeyUsage=anyExtendedKeyUsage"},
            "server-only": {"more": "extendedKeyUsage=serverAuth"},
            "unknown-critical": {"more": "1.2.3.4=critical,DER:05:00"},
            "no-subject": {"subject": "/", "names": "critical,URI:spiffe://x/y"},
            "odd-subject": {"subject": r"/O=#x/CN=a,b\+c/emailAddress=a@b"},
        }.items():
            self.keys[name] = self.ca.issue(name, **how)
        for i, (_, name, _) in enumerate(MAPPINGS):
            self.keys[f"mapped{i}"] = self.ca.issue(f"mapped{i}", f"/CN={name}/OU={i}")
        # Trust stores that also hold a key of the other authority, and a key store with three keys.
        self.trust = self.other.store("mine", "p12")
        self.keytool(
            "-importcert", "-alias", "ca", "-file", self.ca.pem, "-keystore", self.trust, "-storepass", PASSWORD
        )
        self.copy(self.trust, directory / "trust.jks", "JKS")
        self.three_keys = self.other.store("outsider", "p12")
        for name in "second", "client":
            self.copy(self.ca.store(name, "p12"), self.three_keys, "PKCS12")
        (directory / "jaas.conf").write_text(JAAS_FILE, encoding="utf-8")
        (directory / "arguments").write_text('# -Dfile=no\n-Dfile="x #\\t\\\n    y" # comment\n')
        self.environment = {
            "JAVA_TOOL_OPTIONS": "'-Dtool=a b' -Dlauncher=tool -Dline=tool",
            "_JAVA_OPTIONS": "-Dlast=last",
            "JDK_JAVA_OPTIONS": "-Dlauncher=launcher -Dline=launcher",
        }
        self.flags = [
            "-Dline=line",
            "-Dlast=line",
            "-Dempty",
            '-Dquotes="q"',
            f"@{directory}/arguments",
            f"-Dhere={directory}",
            "-Djava.security.auth.login.config==file:${here}/jaas.conf",
            f"-Djavax.net.ssl.trustStore={self.other.trust('p12')}",
            f"-Djavax.net.ssl.trustStorePassword={PASSWORD}",
        ]
        self.listeners = self.sasl_listeners() | self.tls_listeners()

    def keytool(self, *args):
        kzlib.run("keytool", "-J-XX:TieredStopAtLevel=1", "-noprompt", *args, check=0)

    def copy(self, source, target, kind):
        self.keytool(
            "-importkeystore", "-srckeystore", source, "-srcstorepass", PASSWORD, "-destkeystore", target,
            "-deststoretype", kind, "-deststorepass", PASSWORD,
        )  # fmt: skip

    def sasl_listeners(self):
        inline = (
            f'{PLAIN} user_single=\'x"y\' user_literal="${{tool}}" user_astral="\\ud83d\\udd11" user_latin="é"; '
            "// comment"
        )
        oauth = {
            "sasl.enabled.mechanisms": "OAUTHBEARER",
            "oauthbearer.sasl.jaas.config": f"{OAUTH}LoginModule required;",
        }
        listeners = {
            "FILE": {
                "plain.sasl.server.callback.handler.class": (
                    "org.apache.kafka.common.security.plain.internals.PlainServerCallbackHandler"
                )
            },
            "INLINE": {"plain.sasl.jaas.config": inline},
            "SIGNED": oauth
            | {
                "oauthbearer.sasl.server.callback.handler.class": f"{OAUTH}ValidatorCallbackHandler",
                "sasl.oauthbearer.jwks.endpoint.url": f"file://{self.provider.file}",
                "sasl.oauthbearer.expected.audience": "kafka",
            },
            "UNSECURED": oauth
            | {
                "oauthbearer.sasl.jaas.config": f'{OAUTH}LoginModule required unsecuredLoginStringClaim_sub="broker" '
                'unsecuredValidatorRequiredScope="read";'
            },
        }
        return {name: ("SASL_PLAINTEXT", settings) for name, settings in listeners.items()}

    def tls_listeners(self):
        def text(file):
            return " \\\n  ".join(file.read_text().splitlines())

        key = {"keystore.type": "PEM", "keystore.location": self.keys["broker"]}
        mutual = key | {"client.auth": "required"}
        p12 = mutual | {"truststore.type": "PKCS12", "truststore.location": self.trust, "truststore.password": PASSWORD}
        rules = ",".join("RULE:" + rule.replace("{}", f"OU={i},CN=", 1) for i, (rule, _, _) in enumerate(MAPPINGS))
        listeners = {
            "P12": p12,
            "JKS": mutual | {"truststore.location": self.dir / "trust.jks"},
            "JVM": mutual,
            "RULES": p12 | {"principal.mapping.rules": property_value(rules)},
            "TEXT": {
                "client.auth": "required",
                "keystore.type": "PEM",
                "truststore.type": "PEM",
                "keystore.key": text(self.ca.dir / "broker.key"),
                "keystore.certificate.chain": text(self.ca.dir / "broker.crt"),
                "truststore.certificates": text(self.ca.pem),
            },
            "CHOICE": mutual | {"truststore.type": "PEM", "truststore.location": self.ca.pem},
        }
        listeners |= {f"VERSIONS{i}": key | settings for i, (settings, _) in enumerate(VERSIONS)}
        for i, (subject, names, more, _, _) in enumerate(SERVER_CERTIFICATES):
            listeners[f"HOST{i}"] = key | {"keystore.location": self.ca.issue(f"host{i}", subject, names, more=more)}
        return {name: ("SSL", {f"ssl.{k}": v for k, v in settings.items()}) for name, settings in listeners.items()}


class AllListenersBroker:
    """One broker of either implementation with all listeners of Files."""

    def __init__(self, kz, files, zookeeper, kind):
        self.ports = {name: kzlib.free_port() for name in ("PLAINTEXT", *files.listeners)}
        hosts = {f"HOST{i}": row[3] for i, row in enumerate(SERVER_CERTIFICATES)}
        lines = {
            "broker.id": 1,
            "log.dirs": files.dir / f"data-{kind}",
            "zookeeper.connect": f"{zookeeper}/{kind}",
            "num.network.threads": 1,
            "zookeeper.connection.timeout.ms": 60000,
            "log.cleaner.enable": "false",
            "delegation.token.secret.key": "secret",
            "connection.failed.authentication.delay.ms": 0,
            "sasl.enabled.mechanisms": "PLAIN",
            "listeners": ",".join(
                f"{name}://{hosts.get(name, 'localhost')}:{port}" for name, port in self.ports.items()
            ),
            "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,"
            + ",".join(f"{n}:{p}" for n, (p, _) in files.listeners.items()),
        }
        for name, (_, settings) in files.listeners.items():
            lines |= {f"listener.name.{name.lower()}.{key}": value for key, value in settings.items()}
        properties = files.dir / f"{kind}.properties"
        properties.write_text(certs.lines(lines), encoding="latin-1")
        if kind == "kz":
            argv = [kz, "kafka-server-start", properties]
        else:
            logging = f"-Dlog4j.configuration=file:{kzlib.log4j('server-log4j', 'INFO', 'out', '[%d] %p %m (%c)')}"
            argv = [
                *kzlib.Jvm.command("384M"),
                logging,
                "-cp",
                kzlib.kafka_classpath("3.4.0"),
                *files.flags,
                "kafka.Kafka",
                properties,
            ]
        self.process = kzlib.Process(
            argv, files.dir / f"{kind}.log", env=files.environment | {"KAFKA_OPTS": " ".join(files.flags)}
        )
        kzlib.wait_for(
            "the broker to start",
            lambda: self.process.assert_alive() or "[KafkaServer id=1] started" in self.process.output(),
            2 * kzlib.LIMIT,
        )

    @staticmethod
    def principal(connection):
        """A delegation token belongs to the principal of the connection."""
        response = connection.ask("CreateDelegationToken", 2, Renewers=[], MaxLifetimeMs=-1)
        return response and response["PrincipalName"]

    def sasl(self, listener, mechanism, message):
        with contextlib.closing(kafkawire.Connection(self.ports[listener])) as c:
            assert c.ask("SaslHandshake", 1, Mechanism=mechanism)["ErrorCode"] == 0
            response = c.ask("SaslAuthenticate", 2, AuthBytes=message.encode())
            return self.principal(c) if response and response["ErrorCode"] == 0 and not response["AuthBytes"] else None

    def token(self, listener, token):
        return self.sasl(listener, "OAUTHBEARER", f"n,,\1auth=Bearer {token}\1\1")

    def tls(self, listener, key=None, version=None):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        if key:
            context.load_cert_chain(key)
        if version:
            context.minimum_version = context.maximum_version = ssl.TLSVersion["TLSv" + version.replace(".", "_")]
        with (
            contextlib.closing(kafkawire.Connection(self.ports[listener])) as c,
            contextlib.suppress(ssl.SSLError, ConnectionError),
        ):
            c.socket = context.wrap_socket(socket.create_connection(c.address, kzlib.LIMIT))
            return self.principal(c)
        return None


@pytest.fixture(scope="module")
def files(tmp_path_factory):
    return Files(tmp_path_factory.mktemp("jvm"))


@pytest.fixture(scope="module", params=["apache", "kz"])
def kind(request):
    return request.param


@pytest.fixture(scope="module")
def broker(kz, files, kind, tmp_path_factory):
    with contextlib.closing(Cluster(kz, tmp_path_factory.mktemp("zookeeper"), implementations=())) as cluster:
        started = AllListenersBroker(kz, files, cluster.zookeeper, kind)
        yield started
        started.process.kill()
        started.process.stop()


@pytest.fixture
def tool(kz, files, kind, java, classes, tmp_path):
    """Runs a tool of the same implementation as the broker, over TLS."""

    def run(name, server, settings, *args):
        config = tmp_path / "client.properties"
        config.write_text(
            certs.lines(
                {
                    "security.protocol": "SSL",
                    "ssl.truststore.type": "PEM",
                    "ssl.truststore.location": files.ca.pem,
                    **settings,
                }
            )
        )
        args = ["--bootstrap-server", server, "--command-config", config, *args]
        return kzlib.run(kz, name, *args) if kind == "kz" else java("3.4.0").run(classes("3.4.0", name), *args)

    return run


def test_jaas_grammar_and_system_properties(broker):
    assert [
        (at, user, password, broker.sasl(at, "PLAIN", f"\0{user}\0{password}") == user)
        for at, user, password, _ in PASSWORDS
    ] == PASSWORDS


def test_trust_stores_and_client_certificates(broker, files):
    assert [(at, name, broker.tls(at, files.keys[name])) for at, name, _ in CLIENT_CERTIFICATES] == CLIENT_CERTIFICATES


def test_principal_mapping_rules(broker, files):
    assert [
        (rule, name, broker.tls("RULES", files.keys[f"mapped{i}"])) for i, (rule, name, _) in enumerate(MAPPINGS)
    ] == MAPPINGS


def test_protocol_and_cipher_suite_names(broker):
    assert [
        (settings, [v for v in ("1.2", "1.3") if broker.tls(f"VERSIONS{i}", version=v) is not None])
        for i, (settings, _) in enumerate(VERSIONS)
    ] == VERSIONS


def test_signed_tokens(broker, files):
    now, provider = int(time.time()), files.provider
    twice = f'{{"sub":"a","sub":"b","aud":"kafka","iat":{now},"exp":{now + 600}}}'
    tokens = {
        "valid": (provider.token("a", nbf=now - 5, scope=["r", "w"]), "a"),
        "padded subject": (provider.token(" a "), "a"),
        "no kid": (provider.token("a", header={"kid": None}), "a"),
    }
    rejected = {
        "nbf as text": {"nbf": str(now)},
        "nbf in milliseconds": {"nbf": now * 1000},
        "nbf ahead": {"nbf": now + 200},
        "exp before iat": {"iat": now + 900},
        "crit": {"header": {"crit": ["x"], "x": 1}},
        "nested": {"header": {"cty": "JWT"}},
        "numeric kid": {"header": {"kid": 1}},
        "numeric iss": {"iss": 1},
        "numeric jti": {"jti": 1},
        "numeric aud": {"aud": ["kafka", 1]},
        "repeated scope": {"scope": ["r", "r"]},
        "blank scope": {"scope": " "},
        "blank subject": {"sub": " "},
    }
    tokens |= {name: (provider.token("a", **claims), None) for name, claims in rejected.items()}
    tokens["claim twice"] = (provider.sign('{"alg":"RS256","kid":"1"}', twice), None)
    tokens["unsecured"] = (unsecured({"sub": "a", "aud": "kafka", "iat": now, "exp": now + 600}), None)
    assert {name: broker.token("SIGNED", token) for name, (token, _) in tokens.items()} == {
        name: user for name, (_, user) in tokens.items()
    }


def unsecured(claims):
    return url64(b'{"alg":"none"}') + "." + url64(json.dumps(claims).encode()) + "."


def test_unsecured_tokens(broker, files):
    now = int(time.time())
    valid = {"sub": "a", "exp": now + 600, "scope": ["read", "write"]}
    assert broker.token("UNSECURED", unsecured(valid)) == "a"
    for wrong in {"scope": "write"}, {"exp": now - 5}, {"exp": "never"}, {"iat": now + 500}, {"sub": " "}, {"sub": 1}:
        assert broker.token("UNSECURED", unsecured(valid | wrong)) is None, wrong
    assert broker.token("UNSECURED", files.provider.token("a", scope="read")) is None


def test_a_tool_checks_the_certificate_of_the_server(broker, tool):
    def accepted(i, host):
        p = tool("topics", f"{host}:{broker.ports[f'HOST{i}']}", {}, "--list")
        assert p.returncode == 0 or re.search("SSL|TLS", p.stdout + p.stderr), p.stdout + p.stderr
        return p.returncode == 0

    assert [(*row[:4], accepted(i, row[3])) for i, row in enumerate(SERVER_CERTIFICATES)] == SERVER_CERTIFICATES


def test_a_tool_chooses_among_the_keys_that_the_server_trusts(broker, files, tool):
    p = tool(
        "delegation-tokens",
        f"localhost:{broker.ports['CHOICE']}",
        {"ssl.keystore.location": files.three_keys, "ssl.keystore.password": PASSWORD},
        "--create",
        "--max-life-time-period",
        -1,
    )
    assert set(re.findall(r"User:(\S+)", p.stdout)) == {"CN=client"}, p.stdout + p.stderr
