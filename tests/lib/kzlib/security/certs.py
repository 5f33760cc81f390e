"""Generates test certificates and key stores on demand, using openssl."""

import base64
import hashlib
import hmac
import os
import pathlib
import re
import struct

import kzlib

STORE_PASSWORD = "changeit"
HERE = "DNS:localhost,IP:127.0.0.1"
INTEGER, OCTETS, NULL, OID, BMP_STRING, SEQUENCE, SET, EXPLICIT_0 = 0x02, 0x04, 0x05, 0x06, 0x1E, 0x30, 0x31, 0xA0


class Authority:
    """A certificate authority in its own directory. Its certificate is ca.pem; trust() also exports it as trust.p12 or
    trust.jks."""

    def __init__(self, directory, name="test authority"):
        self.dir = pathlib.Path(directory)
        self.dir.mkdir(parents=True, exist_ok=True)
        self.serial = 0
        self.pem = self.dir / "ca.pem"
        self._openssl(
            "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
            "-keyout", self.dir / "ca.key", "-out", self.pem, "-subj", f"/CN={name}", "-days", 30,
            "-addext", "keyUsage=critical,digitalSignature,keyCertSign,cRLSign",  # Python 3.13 requires it
        )  # fmt: skip

    def _openssl(self, *args):
        kzlib.run("openssl", *args, check=0)

    def issue(self, name, subject=None, names="", days=30, more=""):
        """Issues a certificate and writes NAME.key, NAME.crt and NAME.pem (key and chain). Returns the path of
        NAME.pem.

        `names` is the subjectAltName, and `more` is an additional extension. A negative `days` creates an expired
        certificate."""
        self.serial += 1
        key, request, certificate, both = (self.dir / f"{name}.{end}" for end in ("key", "csr", "crt", "pem"))
        extensions = self.dir / f"{name}.ext"
        extensions.write_text((f"subjectAltName={names}\n" if names else "basicConstraints=CA:FALSE\n") + more)
        self._openssl(
            "req", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", key, "-out", request,
            "-utf8", "-subj", subject or f"/CN={name}",
        )  # fmt: skip
        # OpenSSL 3.5 rejects a negative number of days, and 3.0 has no option for the start date.
        earlier = ["faketime", "-f", f"{days - 1}d"] if days < 0 else []
        kzlib.run(
            *earlier, "openssl", "x509", "-req", "-in", request, "-CA", self.pem, "-CAkey", self.dir / "ca.key",
            "-out", certificate, "-set_serial", self.serial, "-days", 1 if earlier else days, "-extfile", extensions,
            check=0,
        )  # fmt: skip
        both.write_text(key.read_text() + certificate.read_text() + self.pem.read_text())
        return both

    def trust(self, kind):
        """Returns a Java trust store with the CA certificate. `kind` is "p12" or "jks"."""
        store = self.dir / f"trust.{kind}"
        if not store.exists():
            store.write_bytes({"p12": pkcs12_trust_store, "jks": jks}[kind]("ca", self.pem.read_text()))
        return store

    def store(self, name, kind):
        """Returns a key store (NAME.p12 or NAME.jks) with the key and certificate from issue(name)."""
        pem, store = self.dir / f"{name}.pem", self.dir / f"{name}.{kind}"
        if store.exists():
            return store
        if kind == "jks":
            store.write_bytes(jks(name, pem.read_text()))
        else:
            self._openssl(
                "pkcs12", "-export", "-in", pem, "-name", name, "-out", store, "-passout", f"pass:{STORE_PASSWORD}"
            )
        return store
        if kind == "jks":
            store.write_bytes(jks(name, pem))
        else:
            source = self.dir / f"{name}.p12-source"
            source.write_text(pem)
            self._openssl(
                "pkcs12", "-export", "-in", source, "-name", name, "-out", store, "-passout", f"pass:{STORE_PASSWORD}"
            )
        return store


def pem_blocks(pem, label):
    return [base64.b64decode(text) for text in re.findall(f"-----BEGIN {label}-----([^-]+)", pem)]


def der(tag, *parts):
    data = b"".join(parts)
    size = len(data).to_bytes(1 if len(data) < 256 else 2, "big")
    return bytes([tag, *([0x80 + len(size)] if len(data) > 127 else []), *size]) + data


def oid(encoded):
    return der(OID, bytes.fromhex(encoded))


def pkcs12_trust_store(alias, pem):
    """Returns a PKCS12 file (RFC 7292) whose certificate Java trusts. OpenSSL 3.0 cannot write that attribute."""

    def typed(type_oid, value, *attributes):
        return der(SEQUENCE, oid(type_oid), der(EXPLICIT_0, value), *attributes)

    def data(content):
        return typed("2a864886f70d010701", der(OCTETS, content))

    name = der(SEQUENCE, oid("2a864886f70d010914"), der(SET, der(BMP_STRING, alias.encode("utf-16-be"))))
    trusted_for_any_usage = der(SEQUENCE, oid("6086480186f966adca7b0101"), der(SET, oid("551d2500")))
    certificate = typed("2a864886f70d01091601", der(OCTETS, pem_blocks(pem, "CERTIFICATE")[0]))
    bag = typed("2a864886f70d010c0a0103", certificate, der(SET, name, trusted_for_any_usage))
    content = der(SEQUENCE, data(der(SEQUENCE, bag)))
    salt, password = os.urandom(64), (STORE_PASSWORD + "\0").encode("utf-16-be")
    mac = hmac.digest(hashlib.sha256(b"\3" * 64 + salt + (password * 64)[:64]).digest(), content, "sha256")
    digest = der(SEQUENCE, der(SEQUENCE, oid("608648016503040201"), der(NULL)), der(OCTETS, mac))
    return der(SEQUENCE, der(INTEGER, b"\3"), data(content), der(SEQUENCE, digest, der(OCTETS, salt)))


def jks(alias, pem):
    """Returns a JKS file with one entry: a key with its chain, or a trusted certificate. core/tls/jks.cc describes the
    format. test_zookeeper_tls.py::test_apaches_shell checks that Java reads these files."""
    password = STORE_PASSWORD.encode("utf-16-be")

    def sized(size_format, data):
        return struct.pack(size_format, len(data)) + data

    def protected(key):
        stream = os.urandom(20)  # starts with the salt
        while len(stream) < 20 + len(key):
            stream += hashlib.sha1(password + stream[-20:]).digest()
        data = stream[:20] + bytes(a ^ b for a, b in zip(key, stream[20:])) + hashlib.sha1(password + key).digest()
        return der(SEQUENCE, der(SEQUENCE, oid("2b060104012a02110101"), der(NULL)), der(OCTETS, data))

    keys, chain = pem_blocks(pem, "PRIVATE KEY"), pem_blocks(pem, "CERTIFICATE")
    out = struct.pack(">4I", 0xFEEDFEED, 2, 1, 1 if keys else 2) + sized(">H", alias.encode()) + bytes(8)
    if keys:
        out += sized(">I", protected(keys[0])) + struct.pack(">I", len(chain))
    out += b"".join(sized(">H", b"X.509") + sized(">I", certificate) for certificate in chain)
    return out + hashlib.sha1(password + b"Mighty Aphrodite" + out).digest()


def java_keys(key=None, trust=None, prefix="zookeeper.ssl."):
    """Returns the ZooKeeper ssl.* settings for the given key store and trust store."""
    out = {}
    for name, store in (("keyStore", key), ("trustStore", trust)):
        if store:
            out[f"{prefix}{name}.location"] = str(store)
            if not str(store).endswith(".pem"):
                out[f"{prefix}{name}.password"] = STORE_PASSWORD
    return out


def lines(settings):
    return "".join(f"{key}={value}\n" for key, value in settings.items())


def flags(settings):
    return [f"-D{key}={value}" for key, value in settings.items()]
