"""A release with TLS, SCRAM and ACLs from secrets, the console, and load balancers for clients outside."""

import base64
import json
import socket
import ssl
import urllib.request

import pytest

import kzlib
from kzlib.deploy.verified_load import DeploymentLoad
from kzlib.security import certs
from kzlib.system import kubernetes

PASSWORDS = {"alice": 'a"li$ce\\secret', "bob": "bob-secret", "kz-host": "reserved"}
ADDRESSES = [f"192.0.2.1{number}" for number in range(3)]


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return certs.Authority(tmp_path_factory.mktemp("ca"))


def issue(release, authority, name):
    """Returns a Secret with a certificate for the names that docs/kubernetes.md lists."""
    names = [f"DNS:*.{release.domain}", f"DNS:*.kz-kafka-headless.{release.domain}", *(f"IP:{a}" for a in ADDRESSES)]
    authority.issue(name, names=",".join(names))
    files = {"tls.crt": f"{name}.crt", "tls.key": f"{name}.key", "ca.crt": "ca.pem"}
    data = {key: (authority.dir / file).read_text() for key, file in files.items()}
    return {"metadata": {"name": "tls"}, "type": "kubernetes.io/tls", "stringData": data}


def login(authority, user, password=None):
    return {
        "security.protocol": "SASL_SSL",
        "ssl.ca.location": str(authority.pem),
        "sasl.mechanism": "SCRAM-SHA-512",
        "sasl.username": user,
        "sasl.password": password or PASSWORDS[user],
    }


@pytest.fixture(scope="module")
def load(release, authority):
    release.api("POST", "secrets", issue(release, authority, "first"))
    release.api("POST", "secrets", {"metadata": {"name": "users"}, "stringData": PASSWORDS})
    values = {
        "tls": {"secretName": "tls"},
        "scram": {"secretName": "users", "acls": True},
        "kafka": {"external": {"enabled": True, "type": "LoadBalancer", "host": "192.0.2.1{id}"}},
        "console": {"enabled": True},
    }
    release.install(values, wait=False)
    for number, address in enumerate(ADDRESSES):  # as a cloud's controller does
        status = {"status": {"loadBalancer": {"ingress": [{"ip": address}]}}}
        release.api("PATCH", f"services/kz-kafka-{number}-external/status", status)
    release.wait_until_rolled_out()
    release.exec(
        "kz-kafka-0", "kz acls --add --allow-principal User:alice --producer --consumer --topic load --group load"
    )
    volumes = kubernetes.ZooKeeperVolumes(release)
    with DeploymentLoad(volumes, f"{ADDRESSES[0]}:9094", login(authority, "alice")) as load:
        yield load


def test_helm_test(release, load):
    release.helm("test", "kz", "--logs")
    assert not any(pod.restarts for pod in release.pods().values())
    load.verify()


@pytest.mark.parametrize(
    "user, password, expected",
    [
        ("alice", None, "with 6 partitions"),
        ("alice", "wrong", "SASL authentication error"),
        ("bob", None, "Topic authorization failed"),
        ("kz-host", None, "SASL authentication error"),
    ],
)
def test_logins(release, authority, load, user, password, expected):
    assert expected in describe(release, authority, user, password)


def describe(release, authority, user, password):
    """Returns what kcat says about the topic."""
    settings = [f"-X{key}={value}" for key, value in login(authority, user, password).items()]
    result = release.cluster.run("kcat", "-L", "-m3", "-tload", "-b", f"kz-kafka.{release.domain}:9092", *settings)
    return result.stdout + result.stderr


def test_the_other_ports_need_a_certificate(release, authority, load):
    pods = release.pods()
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection((pods["kz-zookeeper-0"].address, 2181))
    for host, port in ("kz-zookeeper-0", 2281), ("kz-zookeeper-0", 3888), ("kz-kafka-0.kz-kafka-headless", 9093):
        connect(release, authority, host, port).close()
        with pytest.raises(ssl.SSLError, match="handshake failure|certificate required"):
            with connect(release, authority, host, port, certificate=False) as connection:
                connection.recv(1)


def connect(release, authority, host, port, certificate=True):
    context = ssl.create_default_context(cafile=authority.pem)
    if certificate:
        context.load_cert_chain(authority.dir / "first.pem")
    connection = socket.create_connection((release.resolve(host), port), kzlib.LIMIT)
    return context.wrap_socket(connection, server_hostname=f"{host}.{release.domain}")


def test_the_console(release, load):
    password = base64.b64decode(release.api("GET", "secrets/kz-console")["data"]["password"]).decode()
    url = f"http://{release.resolve('kz-console')}:8080/api"
    browser = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor())
    with pytest.raises(urllib.error.HTTPError, match="401"):
        browser.open(f"{url}/clusters/default/topics")
    body = json.dumps({"user": "admin", "password": password}).encode()
    browser.open(urllib.request.Request(f"{url}/login", body, {"Content-Type": "application/json"}))
    assert b'"load"' in browser.open(f"{url}/clusters/default/topics").read()
    assert b"brokers" in browser.open(f"{url}/clusters/default/zookeeper/children?path=/").read()


def test_a_renewed_certificate_needs_no_restart(cluster, release, authority, load):
    before = release.pods()
    release.api("PUT", "secrets/tls", issue(release, authority, "second"))
    release.kubectl("annotate", "pods", "--all", "renewed=yes")  # the kubelet would notice only after a minute

    def is_renewed(host, port):
        with connect(release, authority, host, port) as connection:
            return connection.getpeercert()["subject"] == ((("commonName", "second"),),)

    for number in range(3):
        for host, port in (f"kz-kafka-{number}.kz-kafka-headless", 9092), (f"kz-zookeeper-{number}", 2281):
            cluster.wait_for(f"the new certificate on {host}", lambda: is_renewed(host, port))
    assert release.pods() == before


def test_a_restart_applies_new_passwords(release, authority, load):
    release.api("PATCH", "secrets/users", {"stringData": {"bob": "changed"}})
    release.kubectl("delete", "pod", "kz-kafka-2", "kz-zookeeper-2")
    release.wait_until_rolled_out()
    assert "Topic authorization failed" in describe(release, authority, "bob", "changed")
    load.verify()


def test_removing_a_user(cluster, release, authority, load):
    release.api("PATCH", "secrets/users", {"data": {"bob": None}})
    release.kubectl("delete", "pod", "kz-kafka-1")
    release.wait_until_rolled_out()
    cluster.wait_for(
        "the rejection", lambda: "SASL authentication error" in describe(release, authority, "bob", "changed")
    )


def test_an_upgrade_does_not_drop_the_logins_or_the_acls(release, load):
    tls = {"tls": {"secretName": "tls"}}
    assert "scram.remove=logins" in release.apply("upgrade", tls, check=1).stderr
    assert "scram.remove=acls" in release.apply("upgrade", {**tls, "scram": {"secretName": "users"}}, check=1).stderr
    release.apply("upgrade", {**tls, "scram": {"remove": "logins"}}, "--dry-run=server", wait=False)


def test_a_password_with_a_separator_is_rejected(cluster, release, load):
    release.api("PATCH", "secrets/users", {"stringData": {"bob": "a,b"}})
    release.kubectl("annotate", "pod", "kz-kafka-0", "changed=yes")
    cluster.wait_for("the new file", lambda: release.exec("kz-kafka-0", "grep , /etc/kz-scram/bob"))
    assert "SCRAM password of bob" in release.exec("kz-kafka-0", "bash /etc/kz/start.sh", check=1).stderr
