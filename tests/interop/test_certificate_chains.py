"""kz and Java decide on a generated matrix of certificate chains. kz must never accept a chain that Java rejects. It
may reject more only for the reasons in docs/reference/differences.md.

One JVM asks Java's trust manager about every cell. kz gets real handshakes: a ZooKeeper server for the chains of
clients, and a tool for those of servers. The certificates are encoded here, because openssl cannot write all shapes."""

import base64
import dataclasses
import functools
import hashlib
import itertools
import socket
import ssl
import subprocess
import time

import pytest

import kzlib
from kzlib.security import certs
from kzlib.security.certs import INTEGER, OCTETS, SEQUENCE, SET, der, oid
from kzlib.zookeeper import zklib

BITS, UTF8, IA5, UTC_TIME, TRUE = 0x03, 0x0C, 0x16, 0x17, b"\x01\x01\xff"
ECDSA_WITH = {"sha256": "2a8648ce3d040302", "sha1": "2a8648ce3d0401"}
CURVES = {  # the order, and the generator's x coordinate (FIPS 186-4)
    "P-256": (
        0xFFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551,
        0x6B17D1F2E12C4247F8BCE6E563A440F277037D812DEB33A0F4A13945D898C296,
    ),
    "P-192": (0xFFFFFFFFFFFFFFFFFFFFFFFF99DEF836146BC9B1B4D22831, 0x188DA80EB03090F67CBF20EB43A18800F4FF0AFD82FF1012),
    "secp256k1": (
        0xFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFFEBAAEDCE6AF48A03BBFD25E8CD0364141,
        0x79BE667EF9DCBBAC55A06295CE870B07029BFCDB2DCE28D959F2815B16F81798,
    ),
}


def integer(value):
    return der(INTEGER, value.to_bytes(value.bit_length() // 8 + 1, "big"))


class Key:
    def __init__(self, file, curve):
        kzlib.run("openssl", "ecparam", "-genkey", "-noout", "-name", curve, "-out", file, check=0)
        self.file, self.curve = file, curve
        self.public = certs.pem_blocks(kzlib.run("openssl", "pkey", "-in", file, "-pubout").stdout, "PUBLIC KEY")[0]
        private = certs.pem_blocks(file.read_text(), "EC PRIVATE KEY")[0]  # RFC 5915
        self.size = private[6]
        self.secret = int.from_bytes(private[7 : 7 + self.size], "big")

    def sign(self, data, digest):
        """ECDSA with the nonce 1. That reveals the key, but saves a thousand runs of openssl."""
        order, r = CURVES[self.curve]
        hashed = int.from_bytes(hashlib.new(digest, data).digest()[: self.size], "big")
        return der(SEQUENCE, integer(r), integer((hashed + r * self.secret) % order))


def extension(identifier, value, critical=False):
    return der(SEQUENCE, oid(identifier), TRUE if critical else b"", der(OCTETS, value))


def flags(first_byte):
    return der(BITS, bytes([(first_byte & -first_byte).bit_length() - 1, first_byte]))


def usages(*identifiers, critical=False):
    return extension("551d25", der(SEQUENCE, *map(oid, identifiers)), critical)


def only_below(domain):
    return extension("551d1e", der(SEQUENCE, der(0xA0, der(SEQUENCE, der(0x82, domain)))), True)


def policy(*qualifiers):
    return extension("551d20", der(SEQUENCE, der(SEQUENCE, oid("2a0304"), *qualifiers)), True)


SERVER_AUTH, CLIENT_AUTH, NETSCAPE_TYPE = "2b06010505070301", "2b06010505070302", "6086480186f8420101"
CRL_DISTRIBUTION_POINT = der(SEQUENCE, der(0xA0, der(0xA0, der(0x86, b"http://x/"))))
EXTENSIONS = {
    "ca": extension("551d13", der(SEQUENCE, TRUE), True),
    "not-ca": extension("551d13", der(SEQUENCE)),
    "pathlen-0": extension("551d13", der(SEQUENCE, TRUE, der(INTEGER, b"\0")), True),
    "pathlen-1": extension("551d13", der(SEQUENCE, TRUE, der(INTEGER, b"\1")), True),
    "signature": extension("551d0f", flags(0x80), True),
    "encipherment": extension("551d0f", flags(0x20), True),
    "agreement": extension("551d0f", flags(0x08), True),
    "cert-sign": extension("551d0f", flags(0x04), True),
    "signature+cert-sign": extension("551d0f", flags(0x84), True),
    "server": usages(SERVER_AUTH),
    "client": usages(CLIENT_AUTH),
    "both": usages(SERVER_AUTH, CLIENT_AUTH, critical=True),
    "any": usages("551d2500"),
    "email": usages("2b06010505070304"),
    "step-up": usages("6086480186f8420401"),
    "netscape-client": extension(NETSCAPE_TYPE, flags(0x80)),
    "netscape-server": extension(NETSCAPE_TYPE, flags(0x40)),
    "netscape-ca": extension(NETSCAPE_TYPE, flags(0x04)),
    "netscape-critical": extension(NETSCAPE_TYPE, flags(0xC4), True),
    "unknown-critical": extension("2a0304", der(certs.NULL), True),
    "crl-critical": extension("551d1f", der(SEQUENCE, CRL_DISTRIBUTION_POINT), True),
    "policy": policy(),
    "qualified-policy": policy(der(SEQUENCE, der(SEQUENCE, oid("2b06010505070201"), der(IA5, b"http://x/")))),
    "needs-policy": extension("551d24", der(SEQUENCE, der(0x80, b"\0")), True),
    "named": extension("551d11", der(SEQUENCE, der(0x82, b"host.inside.test"))),
    "only-inside": only_below(b"inside.test"),
    "only-outside": only_below(b"outside.test"),
    "key-id": extension("551d0e", der(OCTETS, b"1")),
    "other-key-id": extension("551d23", der(SEQUENCE, der(0x80, b"2"))),
}


@dataclasses.dataclass(frozen=True, repr=False)
class Shape:
    """A certificate. `words` are keys of EXTENSIONS, or v1, expired, future, sha1. No issuer means self-signed."""

    name: str
    words: str = ""
    issuer: "Shape | None" = None
    key: str = ""  # the default is the key that has the certificate's name

    def __repr__(self):
        return f"{self.name}({' '.join(self.words.split() + [f'key={self.key}'] * bool(self.key))})"

    def has(self, *words):
        return any(word in self.words.split() for word in words)

    def path(self):
        return [self] + (self.issuer.path() if self.issuer else [])


def chain(*words):
    """Returns the peer's certificate and its issuers, given their words in that order."""
    names = ["peer", "lower", "upper"][: len(words) - 1] + ["root" if len(words) > 1 else "peer"]
    last = None
    for name, own in reversed(list(zip(names, words))):
        last = Shape(name, own, last)
    return last.path()


def combinations(*choices):
    return [" ".join(words).strip() for words in itertools.product(*choices)]


PEERS = [
    *combinations(["", "signature", "encipherment", "agreement"], ["", "server", "client", "both", "any", "email"]),
    *"v1 ca not-ca cert-sign step-up netscape-client netscape-server netscape-critical unknown-critical".split(),
    *"crl-critical policy qualified-policy expired future sha1".split(),
    "any netscape-server",
    "any netscape-client",
]
ISSUERS = [
    *combinations(["", "not-ca", "ca", "pathlen-0"], ["", "signature", "cert-sign", "signature+cert-sign"]),
    *combinations(["ca"], "server client both any email netscape-client netscape-critical unknown-critical".split()),
    *combinations(["ca"], "crl-critical qualified-policy expired future sha1".split()),
    "v1",
    "netscape-ca",
]


def cells():
    """Yields the certificates that the peer presents, and those in the trust store."""
    for words in PEERS:
        peer, root = chain(words, "ca")
        yield [peer], [root]
        yield [peer], [peer, root]
        yield [peer, root], [peer]
        yield chain(words), chain(words)
    for words in ISSUERS:
        peer, root = chain("", words)
        yield [peer], [root]
        yield [peer, root], [root]
        yield [peer, root], [peer]
        peer, lower, root = chain("", words, "ca")
        for trusted in [root], [lower], [lower, root]:
            yield [peer, lower], trusted
        peer, lower, root = chain("", "ca", words)
        for trusted in [root], [lower]:
            yield [peer, lower, root], trusted
        namesake = Shape("root", "", root, key="peer")
        yield [namesake], [root]
    for words in itertools.product(["ca", "pathlen-0", "pathlen-1"], repeat=2):
        path = chain("", "ca", *words)
        for anchor in path[1:]:
            yield path, [anchor]
    for words in itertools.product(["", "policy"], ["ca needs-policy", "ca needs-policy policy"]):
        path = chain(*words, "ca")
        for anchor in path[1:]:
            yield path, [anchor]
    for words in "ca only-inside", "ca only-outside":
        path = chain("named", words, "ca")
        for anchor in path[1:]:
            yield path, [anchor]
    yield from special_cells()


def special_cells():
    peer, lower, upper, root = chain("", "ca", "ca", "ca")
    yield [peer, upper, lower], [root]
    yield [peer, lower], [root]
    yield [peer], [lower]
    yield [peer, lower, upper, root], [Shape("other", "ca")]

    # CAs that share a name.
    first, second, forged = (Shape("root", "ca", key=key) for key in ("root", "upper", "lower"))
    for issuer, name in itertools.product([first, second, forged], ["peer", "root"]):
        for words in "", "v1", "sha1", "expired", "client", "crl-critical":
            yield [Shape(name, words, issuer, key="peer")], [first, second]
    old = Shape("root", "ca expired")
    yield [Shape("peer", "", old), old], [first]
    yield [Shape("peer", "", first), old], [old, first]
    yield [Shape("peer", "", first), first], [Shape("root", "not-ca")]
    yield [Shape("upper", "", upper, key="peer"), upper], [root]
    rollover = Shape("root", "ca", root, key="lower")
    yield [Shape("peer", "", rollover), rollover], [root]
    constrained = Shape("root", "ca only-inside")
    yield [Shape("root", "named", constrained, key="peer")], [constrained]

    # A peer that has the name, or the name and the key, of a trusted one.
    yield [Shape("peer", "client")], [Shape("peer")]
    yield [Shape("peer")], [Shape("peer", key="root")]
    yield [Shape("peer")], [Shape("peer", "ca", key="root")]

    for key in "short", "other-curve":
        root = Shape("root", "ca", key=key)
        yield [Shape("peer", "", root)], [root]
        yield [Shape("root", "", root, key="peer")], [root]
    path = chain("other-key-id", "ca key-id", "ca")
    yield path[:1], [path[1]]
    yield path, [path[2]]


def is_documented_as_stricter(presented, trusted):
    """The list in docs/reference/differences.md."""
    path = presented[0].path()
    anchor = next((shape for shape in path if shape in trusted), None)
    if anchor is None:
        return False
    below = path[: path.index(anchor)]
    has_name_of_ca = any(shape.name == shape.issuer.name for shape in below)
    return (
        anchor.has("expired", "future", "only-outside")
        or any(shape.has("sha1", "other-key-id") for shape in below)
        or (bool(below) and anchor.has("v1") and anchor.issuer is not None)
        or (has_name_of_ca and (len(below) > 1 or anchor.has("only-inside")))
    )


class Matrix:
    """Writes each cell to a numbered directory. The number is part of every name, so one trust store can hold all."""

    def __init__(self, directory):
        self.dir, self.cells = directory, list(cells())
        self.serials = itertools.count(1)
        self.key, self.encode = functools.cache(self.key), functools.cache(self.encode)
        for number, (presented, trusted) in enumerate(self.cells):
            (directory / str(number)).mkdir()
            for name, shapes in ("chain.pem", presented), ("trust.pem", trusted):
                self.file(number, name).write_text("".join(self.encode(number, shape) for shape in shapes))

    def file(self, number, name):
        return self.dir / str(number) / name

    def key(self, name):
        return Key(self.dir / f"{name}.key", {"short": "P-192", "other-curve": "secp256k1"}.get(name, "P-256"))

    def encode(self, number, shape):
        def name(of):
            return der(SEQUENCE, der(SET, der(SEQUENCE, oid("550403"), der(UTF8, f"{of.name} {number}".encode()))))

        def day(offset):
            return der(UTC_TIME, time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + offset * 86400)).encode())

        issuer, digest = shape.issuer or shape, "sha1" if shape.has("sha1") else "sha256"
        algorithm = der(SEQUENCE, oid(ECDSA_WITH[digest]))
        extensions = b"".join(EXTENSIONS.get(word, b"") for word in shape.words.split())
        body = der(
            SEQUENCE,
            b"" if shape.has("v1") else der(0xA0, der(INTEGER, b"\2")),
            integer(next(self.serials)),
            algorithm,
            name(issuer),
            der(SEQUENCE, day(1 if shape.has("future") else -2), day(-1 if shape.has("expired") else 2)),
            name(shape),
            self.key(shape.key or shape.name).public,
            der(0xA3, der(SEQUENCE, extensions)) if extensions else b"",
        )
        signature = self.key(issuer.key or issuer.name).sign(body, digest)
        text = base64.encodebytes(der(SEQUENCE, body, algorithm, der(BITS, b"\0" + signature))).decode()
        return f"-----BEGIN CERTIFICATE-----\n{text}-----END CERTIFICATE-----\n"

    def presenting(self, number, protocol):
        """Returns a context that presents the cell's chain, however weak it is, and verifies nothing."""
        context = ssl.SSLContext(protocol)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.set_ciphers("DEFAULT@SECLEVEL=0")
        context.load_cert_chain(self.file(number, "chain.pem"), self.key("peer").file)
        return context

    def disagreements(self, java_accepts, kz_accepts):
        assert {True, False} == set(java_accepts.values())
        return [
            f"kz {'accepts' if accepted else 'rejects'} {self.cells[number][0]} with trusted {self.cells[number][1]}"
            for number, accepted in kz_accepts.items()
            if accepted != (java_accepts[number] and not is_documented_as_stricter(*self.cells[number]))
        ]


@pytest.fixture(scope="module")
def matrix(tmp_path_factory):
    return Matrix(tmp_path_factory.mktemp("chains"))


@pytest.fixture(scope="module")
def java_verdicts(matrix):
    program = kzlib.REPO / "tests/interop/ChainVerdicts.java"
    lines = kzlib.run("java", "-XX:TieredStopAtLevel=1", program, matrix.dir, check=0).stdout.splitlines()
    rows = [line.split() for line in lines]
    return {role: {int(row[0]): row[i] == "true" for row in rows} for i, role in ((1, "client"), (2, "server"))}


def test_chains_of_clients(kz, matrix, java_verdicts, tmp_path):
    numbers, port, trust = range(len(matrix.cells)), kzlib.free_port(), tmp_path / "trust.pem"
    trust.write_text("".join(matrix.file(number, "trust.pem").read_text() for number in numbers))
    stores = certs.java_keys(certs.Authority(tmp_path / "ca").issue("server"), trust, prefix="ssl.")

    def is_served(number):
        with socket.create_connection(("127.0.0.1", port), kzlib.LIMIT) as plain:
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            context = matrix.presenting(number, ssl.PROTOCOL_TLS_CLIENT)
            try:
                with context.wrap_socket(plain) as connection:
                    connection.sendall(b"ruok")
                    return connection.recv(4) == b"imok"
            except ssl.SSLError, ConnectionError:
                return False

    server = zklib.ZkServer(kz, tmp_path / "zk", f"secureClientPort={port}\n" + certs.lines(stores)).start()
    try:
        wrong = matrix.disagreements(java_verdicts["client"], {number: is_served(number) for number in numbers})
    finally:
        server.stop()
    assert not wrong, "\n".join(wrong)


def test_chains_of_servers(kz, matrix, java_verdicts, tmp_path):
    def is_trusted(number):
        (tmp_path / "client").write_text(
            "security.protocol=SSL\nssl.endpoint.identification.algorithm=\nssl.truststore.type=PEM\n"
            f"ssl.truststore.location={matrix.file(number, 'trust.pem')}\n"
        )
        context = matrix.presenting(number, ssl.PROTOCOL_TLS_SERVER)
        with socket.create_server(("127.0.0.1", 0)) as listener:
            listener.settimeout(kzlib.LIMIT)
            address = f"127.0.0.1:{listener.getsockname()[1]}"
            command = [kz, "topics", "--bootstrap-server", address, "--command-config", tmp_path / "client", "--list"]
            with subprocess.Popen(command, stderr=subprocess.DEVNULL) as tool:
                try:
                    with context.wrap_socket(listener.accept()[0], server_side=True):
                        return True
                except ssl.SSLError, ConnectionError:
                    return False
                finally:
                    tool.kill()

    wrong = matrix.disagreements(java_verdicts["server"], {n: is_trusted(n) for n in range(len(matrix.cells))})
    assert not wrong, "\n".join(wrong)
