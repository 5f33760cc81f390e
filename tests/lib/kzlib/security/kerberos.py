"""A Kerberos realm with MIT's KDC in a private directory, and the JAAS files and properties that use it."""

import contextlib
import pathlib
import signal
import socket

import pytest

import kzlib

MODULE = "com.sun.security.auth.module.Krb5LoginModule"
NAME = "KZ.TEST"
ZOOKEEPER_PROVIDER = "authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider\n"
QUORUM = (
    "quorum.auth.enableSasl=true\nquorum.auth.learnerRequireSasl=true\nquorum.auth.serverRequireSasl=true\n"
    "quorum.auth.kerberos.servicePrincipal=zookeeper/_HOST\n"
)
# Where scripts/packages.sh unpacks the KDC, unless it is installed.
UNPACKED = kzlib.REPO / "build/krb5-kdc"
UNPACKED_PLUGINS = next(UNPACKED.glob("usr/lib/*/krb5/plugins"), None)


def admin_program(name):
    return UNPACKED / "usr/sbin" / name if UNPACKED_PLUGINS else kzlib.require(name)


def install_kdc(host):
    """Makes the KDC's programs work on a host of hosts.Network as if their packages were installed."""
    if UNPACKED_PLUGINS:
        host.run("cp", "-r", f"{UNPACKED}/usr/sbin/.", "/usr/local/bin")
        host.run("mount", "--bind", UNPACKED_PLUGINS, f"/{UNPACKED_PLUGINS.relative_to(UNPACKED)}")


class Realm:
    """The realm KZ.TEST. `env` makes MIT's library and Java use it.

    host: where the KDC listens.
    lifetime: the maximum lifetime of tickets.
    kdc_clock: an offset for the KDC's clock, such as "+20m"."""

    def __init__(self, directory, host="127.0.0.1", lifetime="1h", kdc_clock=None):
        self.dir = pathlib.Path(directory)
        self.dir.mkdir(parents=True, exist_ok=True)
        self.host, self.port = host, kzlib.free_port()
        self.conf = self.dir / "krb5.conf"
        # TCP, because a closed UDP port is retried for a long time.
        self.conf.write_text(
            f"[libdefaults]\ndefault_realm = {NAME}\ndns_lookup_kdc = false\ndns_lookup_realm = false\n"
            f'dns_canonicalize_hostname = false\nqualify_shortname = ""\nudp_preference_limit = 1\n'
            f"[realms]\n{NAME} = {{\nkdc = {host}:{self.port}\n}}\n"
        )
        profile = self.dir / "kdc.conf"
        profile.write_text(
            f"[realms]\n{NAME} = {{\ndatabase_name = {self.dir}/principals\nkey_stash_file = {self.dir}/stash\n"
            f"acl_file = {self.dir}/acl\nkdc_listen = {host}:{self.port}\nkdc_tcp_listen = {host}:{self.port}\n"
            f"max_life = {lifetime}\ndefault_principal_flags = +preauth\n}}\n[logging]\nkdc = STDERR\n"
            + (f"[dbmodules]\ndb_module_dir = {UNPACKED_PLUGINS}/kdb\n" if UNPACKED_PLUGINS else "")
        )
        self.jvm = f"-Djava.security.krb5.conf={self.conf}"
        self.env = {"KRB5_CONFIG": str(self.conf), "KRB5CCNAME": f"FILE:{self.dir}/no-tickets"}
        self.admin_env = {**self.env, "KRB5_KDC_PROFILE": str(profile)}
        kzlib.run(admin_program("kdb5_util"), "create", "-s", "-P", "master", env=self.admin_env, check=0)
        if kdc_clock:
            library = kzlib.run("faketime", "-f", "+0", "printenv", "LD_PRELOAD", check=0).stdout.strip()
            self.admin_env |= {"LD_PRELOAD": library, "FAKETIME": kdc_clock}
        self.keytabs = {}
        self.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

    def start(self):
        self.kdc = kzlib.Process([admin_program("krb5kdc"), "-n"], self.dir / "kdc.log", env=self.admin_env)

        def ready():
            self.kdc.assert_alive()
            with socket.create_connection((self.host, self.port)):
                return True

        kzlib.wait_for("the KDC", ready)

    def stop(self):
        self.kdc.stop(signal.SIGKILL)

    @contextlib.contextmanager
    def hung(self):
        """The KDC accepts connections but does not respond."""
        self.kdc.kill(signal.SIGSTOP)
        try:
            yield
        finally:
            self.kdc.kill(signal.SIGCONT)

    def kadmin(self, *command):
        return kzlib.run(admin_program("kadmin.local"), *command, env=self.admin_env, check=0)

    def keytab(self, principal):
        """Creates the principal on first use. Returns the path of its keytab."""
        if principal not in self.keytabs:
            self.keytabs[principal] = self.dir / (principal.replace("/", "_") + ".keytab")
            self.kadmin("addprinc", "-randkey", principal)
            self.rotate(principal)
        return self.keytabs[principal]

    def rotate(self, principal, keytab=None):
        """Gives the principal a new key, and adds it to `keytab`, by default the principal's own."""
        self.kadmin("ktadd", "-k", keytab or self.keytabs[principal], principal)

    def kinit(self, principal):
        """Returns the environment of a user who has run kinit."""
        env = {**self.env, "KRB5CCNAME": f"FILE:{self.keytab(principal)}.cache"}
        kzlib.run("kinit", "-k", "-t", self.keytab(principal), principal, env=env, check=0)
        return env

    def login(self, principal, options=""):
        """Returns the login module, as in sasl.jaas.config. A principal of None uses the ticket of kinit."""
        if principal is None:
            return f"{MODULE} required useTicketCache=true {options};"
        keytab = f'useKeyTab=true storeKey=true keyTab="{self.keytab(principal)}"'
        return f'{MODULE} required {keytab} principal="{principal}@{NAME}" {options};'

    def jaas(self, path, **sections):
        """Writes a JAAS file with a principal for each section. Returns the JVM options for it and for the realm."""
        pathlib.Path(path).write_text("".join(f"{name} {{ {self.login(p)} }};\n" for name, p in sections.items()))
        return f"-Djava.security.auth.login.config={path} {self.jvm}"

    def client_file(self, path, principal, more=""):
        """Writes a Kafka client's properties. Like many real files, it does not name the mechanism."""
        pathlib.Path(path).write_text(
            "security.protocol=SASL_PLAINTEXT\nsasl.kerberos.service.name=kafka\n"
            f"sasl.jaas.config={self.login(principal)}\n{more}"
        )
        return path

    def initiator(self, principal, service, mutual=False):
        """Returns a client's security context from python-gssapi, for tests that send the tokens themselves. The
        process's environment must contain `env`."""
        import gssapi

        def name(text):
            return gssapi.Name(f"{text}@{NAME}", gssapi.NameType.kerberos_principal)

        credentials = gssapi.Credentials(usage="initiate", store={"ccache": self.kinit(principal)["KRB5CCNAME"]})
        flags = gssapi.RequirementFlag.mutual_authentication if mutual else gssapi.RequirementFlag.integrity
        return gssapi.SecurityContext(name=name(service), creds=credentials, flags=flags, usage="initiate")


def broker_settings(port):
    """The lines of server.properties for a broker with Kerberos on its only listener."""
    return (
        f"listeners=SASL_PLAINTEXT://localhost:{port}\nsecurity.inter.broker.protocol=SASL_PLAINTEXT\n"
        "sasl.kerberos.service.name=kafka\nzookeeper.set.acl=true\n"
    )


@contextlib.contextmanager
def site(directory, **options):
    """Yields a Realm. Until the end of the block, every server that is started logs in to it, whether kz or Apache."""
    servers = dict.fromkeys(["KafkaServer", "Client"], "kafka/localhost")
    servers |= dict.fromkeys(["Server", "QuorumServer", "QuorumLearner"], "zookeeper/localhost")
    with Realm(pathlib.Path(directory) / "realm", **options) as realm, pytest.MonkeyPatch.context() as patch:
        patch.setenv("JAVA_TOOL_OPTIONS", realm.jaas(realm.dir / "servers.conf", **servers))
        patch.setenv("KRB5CCNAME", realm.env["KRB5CCNAME"])
        yield realm


def kcat(realm, principal, *args, **kw):
    """Runs kcat with the ticket of kinit."""
    options = "-X security.protocol=SASL_PLAINTEXT -X sasl.kerberos.min.time.before.relogin=0".split()
    # As in Apache Kafka, a listener on localhost binds only 127.0.0.1. Without -E, kcat exits after it has tried ::1.
    return kzlib.run("kcat", "-E", *options, *args, env=realm.kinit(principal), **kw)
