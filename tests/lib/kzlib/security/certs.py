"""Generates test certificates and key stores on demand, using openssl and keytool."""

import pathlib

import kzlib

STORE_PASSWORD = "changeit"
HERE = "DNS:localhost,IP:127.0.0.1"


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
            kzlib.run(
                "keytool", "-importcert", "-noprompt", "-alias", "ca", "-file", self.pem, "-keystore", store,
                "-storetype", {"p12": "PKCS12", "jks": "JKS"}[kind], "-storepass", STORE_PASSWORD, check=0,
            )  # fmt: skip
        return store

    def store(self, name, kind):
        """Returns a key store (NAME.p12 or NAME.jks) with the key and certificate from issue(name)."""
        p12, wanted = self.dir / f"{name}.p12", self.dir / f"{name}.{kind}"
        if not p12.exists():
            self._openssl(
                "pkcs12", "-export", "-in", self.dir / f"{name}.pem", "-name", name, "-out", p12,
                "-passout", f"pass:{STORE_PASSWORD}",
            )  # fmt: skip
        if not wanted.exists():
            kzlib.run(
                "keytool", "-importkeystore", "-noprompt", "-srckeystore", p12, "-srcstorepass", STORE_PASSWORD,
                "-destkeystore", wanted, "-deststoretype", "JKS", "-deststorepass", STORE_PASSWORD, check=0,
            )  # fmt: skip
        return wanted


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
