"""TLS between the servers of an ensemble: kz alone and mixed with Apache ZooKeeper, the change from plain to TLS under load, and
members that do not fit."""
import shutil
import socket
import ssl

import pytest

import certs
import kzlib
import zkensemble
import zklib
from kzlib import wait_for
from zkensemble import Ensemble
from zkload import Load, equal_trees

TLS = "sslQuorum=true\n"
MODULE = "org.apache.zookeeper.server.auth.DigestLoginModule"


@pytest.fixture(scope="session")
def authority(tmp_path_factory):
    return certs.Authority(tmp_path_factory.mktemp("ca"))


def stores(key, trust):
    return certs.lines(certs.java_keys(key, trust, "ssl.quorum."))


@pytest.fixture(scope="session")
def keys(authority):
    """The settings of a member whose certificate is good on this machine."""
    return stores(authority.issue("server", names=certs.HERE), authority.trust("p12"))


def election_port(member):
    line = next(line for line in member.config.read_text().splitlines() if line.startswith(f"server.{member.sid}="))
    return int(line.split(":")[2])


def speaks(authority, port):
    """The protocol of a TLS connection to this port, by another implementation than the servers'."""
    context = ssl.create_default_context(cafile=authority.pem)
    context.load_cert_chain(authority.dir / "server.pem")
    with socket.create_connection(("127.0.0.1", port), timeout=kzlib.LIMIT) as s, context.wrap_socket(s, server_hostname="localhost") as t:
        return t.version()


def write(ensemble, path):
    """A write and its reads on every running member."""
    c = zklib.client(ensemble.addresses, timeout=20)
    wait_for(f"a write of {path}", lambda: c.retry(c.ensure_path, path))
    ensemble.wait_equal()
    c.stop()
    c.close()


@pytest.mark.parametrize("kinds", [{1: "kz", 2: "kz", 3: "kz"}, {1: "kz", 2: "apache", 3: "kz"}, {1: "apache", 2: "kz", 3: "apache"}],
                         ids=["kz", "mostly kz", "mostly Apache"])
def test_servers_speak_tls_and_authenticate_inside_it(kz, authority, keys, tmp_path, kinds):
    """The first leader is the third server, the next one the second: with Apache's among them, each make leads the other."""
    jaas = tmp_path / "jaas.conf"
    jaas.write_text(f'QuorumServer {{ {MODULE} required user_peer="secret"; }};\n'
                    f'QuorumLearner {{ {MODULE} required username="peer" password="secret"; }};\n')
    sasl = "".join(f"quorum.auth.{key}=true\n" for key in ("enableSasl", "learnerRequireSasl", "serverRequireSasl"))
    login = f"java.security.auth.login.config={jaas}"
    with Ensemble(kz, tmp_path / "e", kinds, extra=TLS + keys + sasl + login + "\n", jvm=["-D" + login], tick_ms=1000) as e:
        e.start(2, 3).wait_serving()
        e.start(1)
        leader = e.wait_serving()
        write(e, "/one")
        assert speaks(authority, election_port(e[3])) == "TLSv1.2"
        # A member that comes back has missed more than the leader keeps in memory.
        e[1].kill()
        c = zklib.client(e[leader].address, timeout=20)
        for i in range(700):
            c.create_async(f"/missed{i}", b"x" * 1000)
        c.retry(c.ensure_path, "/last")
        c.stop()
        c.close()
        e[1].start()
        wait_for("it is back", lambda: e[1].mode() == "follower")
        e.wait_equal()
        e[leader].kill()
        e.wait_serving()
        write(e, "/two")


def test_observers_of_followers_speak_tls(kz, authority, tmp_path):
    hosts = {1: "127.0.0.2", 2: "127.0.0.3", 3: "127.0.0.4", 4: "127.0.0.5"}
    names = ",".join("IP:" + host for host in ["127.0.0.1", *hosts.values()])
    extra = TLS + stores(authority.issue("hosts", names=names), authority.pem)
    extra += f"observerMasterPort={zkensemble.free_ports(1)[0]}\n"
    with Ensemble(kz, tmp_path, {1: "kz", 2: "kz", 3: "kz", 4: "kz"}, observers=(4,), hosts=hosts, extra=extra) as e:
        e.start().wait_serving()
        wait_for("it observes", lambda: e[4].mode() == "observer")
        assert "Observing new leader" in e[4].process.output()
        c = zklib.client(e[4].address)
        c.create("/a", b"1")
        assert c.get("/a")[0] == b"1"
        c.stop()
        c.close()


def test_a_running_ensemble_changes_to_tls_under_load(kz, tmp_path):
    """The administrator's guide, "Upgrading existing non-TLS cluster with no downtime", with its key stores."""
    def keytool(*args):
        kzlib.run("keytool", *args, "-storepass", "password", check=0)

    store, trust, certificate = (tmp_path / name for name in ("keystore.jks", "truststore.jks", "localhost.cer"))
    keytool("-genkeypair", "-alias", "localhost", "-keyalg", "RSA", "-keysize", "2048", "-dname", "cn=localhost", "-keypass", "password",
            "-keystore", store)
    keytool("-exportcert", "-alias", "localhost", "-keystore", store, "-file", certificate, "-rfc")
    keytool("-importcert", "-noprompt", "-alias", "localhost", "-file", certificate, "-keystore", trust)
    settings = ("serverCnxnFactory=org.apache.zookeeper.server.NettyServerCnxnFactory\n"
                f"ssl.quorum.keyStore.location={store}\nssl.quorum.keyStore.password=password\n"
                f"ssl.quorum.trustStore.location={trust}\nssl.quorum.trustStore.password=password\n")
    steps = ["sslQuorum=false\nportUnification=true\n", "sslQuorum=true\nportUnification=true\n",
             "sslQuorum=true\nportUnification=false\n"]
    with Ensemble(kz, tmp_path / "e", {1: "kz", 2: "apache", 3: "kz"}, tick_ms=1000) as e:
        plain = {sid: m.config.read_text() for sid, m in e.members.items()}
        e.start().wait_serving()
        load = Load(e.addresses)
        try:
            load.wait_more(100)
            for step in steps:
                for sid, m in e.members.items():
                    m.process.stop()
                    m.config.write_text(plain[sid] + step + settings)
                    e.wait_serving()
                    m.start()
                    wait_for(f"server {sid} serves after {step.split()}", lambda m=m: m.mode() in ("follower", "leader"))
                    e.wait_serving()
                    load.wait_more(50)
        finally:
            load.stopping.set()
        load.stop()
        load.assert_kept(equal_trees(e))
        with socket.create_connection(("127.0.0.1", election_port(e[1])), timeout=kzlib.LIMIT) as s:
            s.sendall(b"\xff" * 8 + b"plain")
            assert s.recv(100)[:1] in (b"\x15", b"")  # an alert, or nothing


def lines_of(member, *words):
    return [line for line in member.process.output().splitlines() if all(word in line for word in words)]


STRANGERS = {
    "unknown authority": (lambda own, other: TLS + stores(other.issue("server", names=certs.HERE), own.pem),
                          "self-signed certificate in certificate chain", "alert"),
    "another host": (lambda own, other: TLS + stores(own.issue("elsewhere", names="DNS:elsewhere.test"), own.pem),
                     "the certificate does not match the host name", "the peer closed the connection without sending data"),
    "plain": (lambda own, other: "", "the peer does not use TLS", "check sslQuorum"),
}


@pytest.mark.parametrize("name", STRANGERS)
def test_who_does_not_fit_stays_outside_and_both_sides_say_why(kz, authority, keys, tmp_path, name):
    settings, refusal, complaint = STRANGERS[name]
    with Ensemble(kz, tmp_path / "e", {1: "kz", 2: "kz", 3: "kz"}, extra=TLS + keys) as e:
        config = e[3].config
        good = config.read_text()
        config.write_text(good.replace(TLS + keys, settings(authority, certs.Authority(tmp_path / "other", "other authority"))))
        e.start(3, 1, 2)
        wait_for("the others serve", lambda: {e[1].mode(), e[2].mode()} == {"leader", "follower"})
        write_to = zklib.client(e[1].address)
        write_to.create("/a", b"1")
        write_to.stop()
        write_to.close()
        wait_for("the others say why", lambda: lines_of(e[1], "TLS handshake with /127.0.0.1", refusal))
        wait_for("it says why", lambda: lines_of(e[3], f"127.0.0.1:{election_port(e[1])}", complaint))
        assert e[3].mode() is None
        e[3].stop()
        config.write_text(good)
        e[3].start()
        wait_for("it fits now", lambda: e[3].mode() == "follower")
        # Not at each attempt.
        assert len(lines_of(e[1], "TLS handshake with /127.0.0.1", refusal)) == 1
        before = (e[3].dir / "kz-1.log").read_text().splitlines()
        assert len([line for line in before if f"127.0.0.1:{election_port(e[1])}" in line and complaint in line]) == 1


def test_renewed_certificates_are_used_without_a_restart(kz, authority, tmp_path):
    old, new = authority, certs.Authority(tmp_path / "new", "new authority")
    key, trust = tmp_path / "server.pem", tmp_path / "trust.pem"
    shutil.copy(old.issue("renewed", names=certs.HERE), key)
    shutil.copy(old.pem, trust)
    with Ensemble(kz, tmp_path / "e", {1: "kz", 2: "kz", 3: "kz"}, extra=TLS + "sslQuorumReloadCertFiles=true\n" + stores(key, trust)) as e:
        e.start().wait_serving()
        trust.write_text("nonsense")
        for m in e.members.values():
            wait_for("the complaint", lambda m=m: lines_of(m, f"ssl.quorum.trustStore.location={trust}"))
        shutil.copy(new.issue("server", names=certs.HERE), key)
        shutil.copy(new.pem, trust)
        for m in e.members.values():
            wait_for("the new certificates", lambda m=m: lines_of(m, "stores have changed"))
        assert speaks(new, election_port(e[1])) == "TLSv1.2"
        e[2].stop()
        e[2].start()
        wait_for("it is back", lambda: e[2].mode() in ("follower", "leader"))
        write(e, "/a")


def test_settings_that_cannot_work_are_named(kz, authority, tmp_path):
    with Ensemble(kz, tmp_path, {1: "kz", 2: "kz"}) as e:
        config = e[1].config.read_text()

        def refused(extra):
            e[1].config.write_text(config + extra)
            return kzlib.run(kz, "zk-server", "start-foreground", e[1].config, check=2).stderr

        assert "ssl.quorum.keyStore.location is not set" in refused(TLS)
        assert "ssl.quorum.keyStore.location=/none.jks: No such file or directory" in refused(TLS + "ssl.quorum.keyStore.location=/none.jks\n")
        assert "ssl.quorum.clientAuth=maybe" in refused("portUnification=true\nssl.quorum.clientAuth=maybe\n")
