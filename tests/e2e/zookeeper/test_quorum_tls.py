"""Quorum TLS: kz only and mixed with Apache ZooKeeper, a rolling upgrade from plaintext to TLS under load, and
misconfigured members."""

import shutil
import socket
import ssl

import pytest

import kzlib
from kzlib import wait_for
from kzlib.apache import ALLOW_DIGEST_MD5
from kzlib.security import certs
from kzlib.zookeeper import zklib
from kzlib.zookeeper.ensemble import Ensemble, free_ports
from kzlib.zookeeper.load import ZkLoad, equal_trees

TLS = "sslQuorum=true\n"
MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule"


@pytest.fixture(scope="session")
def authority(tmp_path_factory):
    return certs.Authority(tmp_path_factory.mktemp("ca"))


def stores(key, trust):
    return certs.lines(certs.java_keys(key, trust, "ssl.quorum."))


@pytest.fixture(scope="session")
def keys(authority):
    """TLS settings with a certificate that is valid for this host."""
    return stores(authority.issue("server", names=certs.HERE), authority.trust("p12"))


def election_port(member):
    line = next(line for line in member.config.read_text().splitlines() if line.startswith(f"server.{member.sid}="))
    return int(line.split(":")[2])


def tls_version(authority, port):
    """Connects with Python's ssl module, independently of the servers' code, and returns the negotiated protocol
    version."""
    context = ssl.create_default_context(cafile=authority.pem)
    context.load_cert_chain(authority.dir / "server.pem")
    with (
        socket.create_connection(("127.0.0.1", port), timeout=kzlib.LIMIT) as s,
        context.wrap_socket(s, server_hostname="localhost") as t,
    ):
        return t.version()


def write(ensemble, path):
    """Writes a znode and waits until every running member has applied it."""
    c = zklib.client(ensemble.addresses)
    wait_for(f"a write of {path}", lambda: c.retry(c.ensure_path, path))
    ensemble.wait_equal()
    c.stop()
    c.close()


@pytest.mark.parametrize(
    "kinds",
    [
        {1: "kz", 2: "kz", 3: "kz"},
        pytest.param({1: "kz", 2: "apache", 3: "kz"}, marks=pytest.mark.jvm),
        pytest.param({1: "apache", 2: "kz", 3: "apache"}, marks=pytest.mark.jvm),
    ],
    ids=["kz", "mostly kz", "mostly Apache"],
)
def test_servers_use_sasl_over_tls(kz, authority, keys, tmp_path, kinds):
    """Server 3 leads first and server 2 next, so in a mixed ensemble each implementation leads the other."""
    jaas = tmp_path / "jaas.conf"
    jaas.write_text(
        f'QuorumServer {{ {MODULE} required user_peer="secret"; }};\n'
        f'QuorumLearner {{ {MODULE} required username="peer" password="secret"; }};\n'
    )
    sasl = "".join(f"quorum.auth.{key}=true\n" for key in ("enableSasl", "learnerRequireSasl", "serverRequireSasl"))
    login = f"java.security.auth.login.config={jaas}"
    with Ensemble(
        kz,
        tmp_path / "e",
        kinds,
        extra=TLS + keys + sasl + login + "\n",
        jvm=["-D" + login, ALLOW_DIGEST_MD5],
        tick_ms=1000,
    ) as e:
        e.start(2, 3).wait_serving()
        e.start(1)
        leader = e.wait_serving()
        write(e, "/one")
        assert tls_version(authority, election_port(e[3])) == "TLSv1.3"
        # The restarted member has missed more transactions than the leader keeps in memory.
        e[1].kill()
        c = zklib.client(e[leader].address)
        for i in range(700):
            c.create_async(f"/missed{i}", b"x" * 1000)
        c.retry(c.ensure_path, "/last")
        c.stop()
        c.close()
        e[1].start()
        wait_for("the server to rejoin", lambda: e[1].mode() == "follower")
        e.wait_equal()
        e[leader].kill()
        e.wait_serving()
        write(e, "/two")


def test_observer_master_connections_use_tls(kz, authority, tmp_path):
    hosts = {1: "127.0.0.2", 2: "127.0.0.3", 3: "127.0.0.4", 4: "127.0.0.5"}
    names = ",".join("IP:" + host for host in ["127.0.0.1", *hosts.values()])
    extra = TLS + stores(authority.issue("hosts", names=names), authority.pem)
    extra += f"observerMasterPort={free_ports(1)[0]}\n"
    with Ensemble(kz, tmp_path, {1: "kz", 2: "kz", 3: "kz", 4: "kz"}, observers=(4,), hosts=hosts, extra=extra) as e:
        e.start().wait_serving()
        wait_for("the observer to serve", lambda: e[4].mode() == "observer")
        assert "Observing new leader" in e[4].process.output()
        c = zklib.client(e[4].address)
        c.create("/a", b"1")
        assert c.get("/a")[0] == b"1"
        c.stop()
        c.close()


@pytest.mark.jvm
def test_rolling_upgrade_to_tls_under_load(kz, tmp_path):
    """Follows "Upgrading existing non-TLS cluster with no downtime" in the ZooKeeper Administrator's Guide, including
    its key stores."""

    def keytool(*args):
        kzlib.run("keytool", *args, "-storepass", "password", check=0)

    store, trust, certificate = (tmp_path / name for name in ("keystore.jks", "truststore.jks", "localhost.cer"))
    keytool(
        "-genkeypair", "-alias", "localhost", "-keyalg", "RSA", "-keysize", "2048", "-dname", "cn=localhost",
        "-keypass", "password", "-keystore", store,
    )  # fmt: skip
    keytool("-exportcert", "-alias", "localhost", "-keystore", store, "-file", certificate, "-rfc")
    keytool("-importcert", "-noprompt", "-alias", "localhost", "-file", certificate, "-keystore", trust)
    settings = (
        "serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n"
        f"ssl.quorum.keyStore.location={store}\nssl.quorum.keyStore.password=password\n"
        f"ssl.quorum.trustStore.location={trust}\nssl.quorum.trustStore.password=password\n"
    )
    steps = [
        "sslQuorum=false\nportUnification=true\n",
        "sslQuorum=true\nportUnification=true\n",
        "sslQuorum=true\nportUnification=false\n",
    ]
    hosts = dict.fromkeys((1, 2, 3), "localhost")  # the name in the certificate
    with Ensemble(kz, tmp_path / "e", {1: "kz", 2: "apache", 3: "kz"}, tick_ms=1000, hosts=hosts) as e:
        plain = {sid: m.config.read_text() for sid, m in e.members.items()}
        e.start().wait_serving()
        load = ZkLoad(e.addresses, pause=0.05)  # a faster load only slows down the start of each JVM
        try:
            load.wait_for_progress()
            for step in steps:
                for sid, m in e.members.items():
                    m.process.stop()
                    m.config.write_text(plain[sid] + step + settings)
                    e.wait_serving()
                    m.start()
                    wait_for(
                        f"server {sid} to serve after {step.split()}", lambda m=m: m.mode() in ("follower", "leader")
                    )
                    e.wait_serving()
                    load.wait_for_progress()
        finally:
            load.stopping.set()
        load.stop()
        load.assert_kept(equal_trees(e))
        with socket.create_connection(("127.0.0.1", election_port(e[1])), timeout=kzlib.LIMIT) as s:
            s.sendall(b"\xff" * 8 + b"plain")
            assert s.recv(100)[:1] in (b"\x15", b"")  # a TLS alert, or the connection is closed


def lines_of(member, *words):
    return [line for line in member.process.output().splitlines() if all(word in line for word in words)]


@pytest.mark.parametrize(
    "host, lookup, failure",
    [
        ("localhost", "", None),
        ("localhost", "false", "TLS handshake with /"),
        ("127.0.0.1", "", "Cannot open channel"),
        ("127.0.0.1", "true", None),
    ],
)
def test_by_default_reverse_dns_names_only_a_connecting_server(kz, authority, tmp_path, host, lookup, failure):
    extra = TLS + stores(authority.issue("named", names="DNS:localhost"), authority.pem)
    extra += f"ssl.quorum.allowReverseDnsLookup={lookup}\n" if lookup else ""
    with Ensemble(kz, tmp_path, {1: "kz", 2: "kz"}, extra=extra, hosts={1: host, 2: host}) as e:
        e.start()
        if failure:
            wait_for("the rejection", lambda: any(lines_of(e[n], failure, "allowReverseDnsLookup") for n in (1, 2)))
            assert e.modes() == {1: None, 2: None}
        else:
            e.wait_serving()


MISCONFIGURATIONS = {
    "unknown authority": (
        lambda own, other: TLS + stores(other.issue("server", names=certs.HERE), own.pem),
        "peer did not return a certificate",
        "alert",
    ),
    "another host": (
        lambda own, other: TLS + stores(own.issue("elsewhere", names="DNS:elsewhere.test"), own.pem),
        "the certificate does not match the host name",
        "the peer closed the connection without sending data",
    ),
    "plain": (lambda own, other: "", "the peer does not use TLS", "check sslQuorum"),
}


@pytest.mark.parametrize("name", MISCONFIGURATIONS)
def test_misconfigured_member_is_rejected_and_both_sides_log_the_reason(kz, authority, keys, tmp_path, name):
    settings, peer_message, own_message = MISCONFIGURATIONS[name]
    with Ensemble(kz, tmp_path / "e", {1: "kz", 2: "kz", 3: "kz"}, extra=TLS + keys) as e:
        config = e[3].config
        good = config.read_text()
        config.write_text(
            good.replace(TLS + keys, settings(authority, certs.Authority(tmp_path / "other", "other authority")))
        )
        e.start(3, 1, 2)
        wait_for("the other servers to form a quorum", lambda: {e[1].mode(), e[2].mode()} == {"leader", "follower"})
        write_to = zklib.client(e[1].address)
        write_to.create("/a", b"1")
        write_to.stop()
        write_to.close()
        wait_for("server 1 to log the reason", lambda: lines_of(e[1], "TLS handshake with /127.0.0.1", peer_message))
        wait_for("server 3 to log the reason", lambda: lines_of(e[3], f"127.0.0.1:{election_port(e[1])}", own_message))
        assert e[3].mode() is None
        e[3].stop()
        config.write_text(good)
        e[3].start()
        wait_for("server 3 to join", lambda: e[3].mode() == "follower")
        # The reason is logged once, not for every attempt.
        assert len(lines_of(e[1], "TLS handshake with /127.0.0.1", peer_message)) == 1
        before = (e[3].dir / "kz-1.log").read_text().splitlines()
        assert len([line for line in before if f"127.0.0.1:{election_port(e[1])}" in line and own_message in line]) == 1


def test_tls_alert_is_logged_after_a_connection_that_ended_without_it(kz, tmp_path):
    with (
        Ensemble(kz, tmp_path / "e", {1: "kz", 2: "kz", 3: "kz"}) as e,
        socket.create_server(("127.0.0.1", election_port(e[1]))) as peer,
    ):
        peer.settimeout(kzlib.LIMIT)
        e.start(3)
        for response, reason in (b"", "without sending data"), (b"\x15\x03\x03\x00\x02\x02\x46", "check sslQuorum"):
            with peer.accept()[0] as connection:
                connection.sendall(response)
                connection.shutdown(socket.SHUT_WR)
                wait_for(reason, lambda reason=reason: lines_of(e[3], "Connection broken for id 1", reason))


def test_renewed_certificates_are_used_without_a_restart(kz, authority, tmp_path):
    old, new = authority, certs.Authority(tmp_path / "new", "new authority")
    key, trust = tmp_path / "server.pem", tmp_path / "trust.pem"
    shutil.copy(old.issue("renewed", names=certs.HERE), key)
    shutil.copy(old.pem, trust)
    with Ensemble(
        kz,
        tmp_path / "e",
        {1: "kz", 2: "kz", 3: "kz"},
        extra=TLS + "sslQuorumReloadCertFiles=true\n" + stores(key, trust),
    ) as e:
        e.start().wait_serving()
        trust.write_text("nonsense")
        for m in e.members.values():
            wait_for(
                "the trust store error to be logged", lambda m=m: lines_of(m, f"ssl.quorum.trustStore.location={trust}")
            )
        shutil.copy(new.issue("server", names=certs.HERE), key)
        shutil.copy(new.pem, trust)
        for m in e.members.values():
            wait_for("the new certificates", lambda m=m: lines_of(m, "stores have changed"))
        assert tls_version(new, election_port(e[1])) == "TLSv1.3"
        e[2].stop()
        e[2].start()
        wait_for("the server to rejoin", lambda: e[2].mode() in ("follower", "leader"))
        write(e, "/a")


def test_invalid_tls_settings_are_reported(kz, authority, tmp_path):
    with Ensemble(kz, tmp_path, {1: "kz", 2: "kz"}) as e:
        config = e[1].config.read_text()

        def startup_error(extra):
            e[1].config.write_text(config + extra)
            return kzlib.run(kz, "zk-server", "start-foreground", e[1].config, check=2).stderr

        assert "ssl.quorum.keyStore.location is not set" in startup_error(TLS)
        assert "ssl.quorum.keyStore.location=/none.jks: No such file or directory" in startup_error(
            TLS + "ssl.quorum.keyStore.location=/none.jks\n"
        )
        assert "ssl.quorum.clientAuth=maybe" in startup_error("portUnification=true\nssl.quorum.clientAuth=maybe\n")
