"""The console with several users: roles for parts of the clusters, single sign-on, and limits that nobody can use up
for the others."""

import contextlib
import http.client
import json
import os
import select
import signal
import socket
import ssl

import pytest

import kzlib
from kzlib.tools import console


def connect(port, source):
    return socket.create_connection(("127.0.0.1", port), kzlib.LIMIT, source_address=(source, 0))


def proxied(request, user):
    """The text of a request without a body, as the sign-on proxy sends it."""
    headers = f"Host: localhost\r\nX-Forwarded-User: {user}\r\nX-Forwarded-Groups: readers\r\n"
    return f"{request} HTTP/1.1\r\n{headers}\r\n".encode()


def read_status(connection):
    with http.client.HTTPResponse(connection) as response:
        response.begin()
        response.read()
        return response.status


def session_status(connection, user):
    connection.sendall(proxied("GET /api/session", user))
    return read_status(connection)


@pytest.fixture(scope="module")
def team(kz, dev, tmp_path_factory):
    toml = (
        '[ui]\nsign-on-proxy = ["127.0.0.1"]\n[ui.groups]\nops = ["admin"]\nreaders = ["read@prod"]\n'
        + console.user_table("ann", "pw", "admin@dev", "read@prod", "admin@prod/ann.")
        + console.user_table("bob", "pw", "produce@dev")
        + "".join(f'[contexts.{name}]\nbootstrap-server = "{dev.bootstrap}"\n' for name in ("dev", "prod"))
    )
    directory = tmp_path_factory.mktemp("team")
    with console.Console(kz, directory, "--audit-log", directory / "audit.log", toml=toml) as started:
        started.audit_log = directory / "audit.log"
        yield started


def test_roles_apply_per_cluster_and_per_topic_prefix(team, topic):
    ann = team.api("prod").log_in("ann", "pw")
    ann.post("/api/clusters/dev/topics", {"topic": topic})
    ann.post("topics", {"topic": "ann." + topic})
    ann.get(f"topics/{topic}/records")
    ann.post(f"topics/ann.{topic}/records", {"records": [{"value": "x"}]})
    for path, body in [
        ("topics", {"topic": "other"}),
        ("delete-topics", {"topics": ["ann." + topic, topic]}),
        (f"topics/{topic}/records", {"records": [{"value": "x"}]}),
        (f"topics/{topic}/config", {"set": {"retention.ms": "1"}}),
        ("brokers/default/config", {"set": {"log.retention.ms": "1"}}),
        ("delete-groups", {"groups": ["g"]}),
        ("zookeeper/delete", {"path": "/brokers", "padding": "x" * 40_000}),
    ]:
        assert ann.error(path, body)["code"] == "forbidden", path
    entries = [json.loads(line.partition("Audit: ")[2]) for line in team.audit_log.read_text().splitlines()]
    denied = {(entry["cluster"], entry["action"]) for entry in entries if entry["result"] == "forbidden"}
    assert denied >= {
        ("prod", f"POST /api/clusters/prod/{target}")
        for target in (
            f"topics/{topic}/config",
            "delete-groups groups=g",
            "zookeeper/delete path=/brokers",
            "topics topic=other",
        )
    }
    ann.post("delete-topics", {"topics": ["ann." + topic]})

    bob = team.api("prod").log_in("bob", "pw")
    assert [cluster["name"] for cluster in bob.get("/api/clusters")] == ["dev"]
    assert bob.get("/api/session")["cluster_permissions"] == {"dev": ["view", "produce"]}
    assert bob.error("topics")["code"] == "forbidden"


def test_only_the_proxy_can_name_a_user(team):
    def status(source, user, groups, method="GET"):
        port = team.api().port
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, source_address=(source, 0))) as c:
            headers = {"X-Forwarded-User": user, "X-Forwarded-Groups": groups, "Content-Type": "application/json"}
            c.request(method, "/api/clusters/prod/topics", '{"topic": "sso"}' if method == "POST" else None, headers)
            return c.getresponse().status

    assert status("127.0.0.1", "carol", "staff, readers") == 200
    assert status("127.0.0.1", "carol", "readers", "POST") == 403
    assert status("127.0.0.1", "ann", "staff") == 403  # not the user ann of kz.toml
    assert status("127.0.0.1", "eve, carol", "ops") == 401
    assert status("127.0.0.9", "carol", "ops") == 401
    assert status("127.0.0.1", "carol", "ops", "POST") == 200
    assert '"user":"carol"' in team.audit_log.read_text()


def test_a_client_cannot_add_groups_to_those_of_the_proxy(team):
    request = proxied("GET /api/clusters/prod/topics", "carol")
    with connect(team.api().port, "127.0.0.1") as s:
        s.sendall(request.replace(b"Host:", b"x-forwarded-groups: ops\r\nHost:"))
        assert read_status(s) == 401


def test_a_trailer_adds_no_group(team):
    body = b'{"topic": "by-trailer"}'
    with socket.create_connection(("127.0.0.1", team.api().port)) as s:
        s.sendall(
            b"POST /api/clusters/prod/topics HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
            b"X-Forwarded-User: carol\r\nX-Forwarded-Groups: readers\r\nTransfer-Encoding: chunked\r\n\r\n"
            b"%x\r\n%s\r\n0\r\nX-Forwarded-Groups: ops\r\n\r\n" % (len(body), body)
        )
        assert s.makefile("rb").readline().split()[1] == b"403"


def test_nobody_pushes_out_the_history_of_others_and_downloads_are_audited(team, topic):
    ann, bob = (team.api("dev").log_in(name, "pw") for name in ("ann", "bob"))
    name = topic.ljust(249, "t")
    ann.post("topics", {"topic": name})
    for _ in range(80):
        bob.post(f"topics/{name}/records", {"records": [{"partition": 0, "value": ""}] * 100})
    with ann.open("GET", f"topics/{name}/download") as response:
        response.read()
    assert team.audit_log.stat().st_size < 1.2 * 2**20 < team.audit_log.with_name("audit.log-user-bob").stat().st_size
    assert f"Download records of topic {name}" in team.audit_log.read_text()


def test_the_user_with_the_most_streams_gives_way(team):
    ann, bob = (team.api("dev").log_in(name, "pw") for name in ("ann", "bob"))
    with contextlib.ExitStack() as stack:
        statuses = [stack.enter_context(bob.open("GET", "replicas")).status for _ in range(129)]
        assert statuses == [200] * 128 + [429]
        assert stack.enter_context(ann.open("GET", "replicas")).status == 200


def test_pipelined_requests_take_turns_with_those_of_others(team):
    """The audit log shows the order of the denied changes."""
    request, port = "POST /api/clusters/prod/elect-leaders", team.api().port
    with connect(port, "127.0.0.1") as hog, connect(port, "127.0.0.1") as other:
        assert session_status(other, "other") == session_status(hog, "hog") == 200
        kzlib.freeze(team.pid)
        try:
            hog.sendall(proxied(request, "hog") * 200)
            other.sendall(proxied(request, "other"))
        finally:
            os.kill(team.pid, signal.SIGCONT)
        assert read_status(other) == 403
    assert team.audit_log.read_text().partition('"user":"other"')[0].count('"user":"hog"') < 20


def test_silent_sockets_from_many_addresses_do_not_displace_the_proxy(team):
    port = team.api().port
    with contextlib.ExitStack() as stack:
        users = [stack.enter_context(connect(port, "127.0.0.1")) for _ in range(40)]
        assert {session_status(connection, "carol") for connection in users} == {200}
        for i in range(300):
            last = stack.enter_context(connect(port, f"127.0.1.{i % 64 + 1}"))
        assert session_status(last, "eve") == 200  # all have been accepted
        assert {session_status(connection, "carol") for connection in users} == {200}


def test_one_user_behind_the_proxy_cannot_use_up_the_calls(kz, tmp_path):
    toml = '[ui]\nsign-on-proxy = ["127.0.0.1"]\n[ui.groups]\nreaders = ["view"]\n'
    with (
        socket.create_server(("127.0.0.1", 0)) as silent_broker,
        console.Console(kz, tmp_path, "-b", f"127.0.0.1:{silent_broker.getsockname()[1]}", toml=toml) as started,
        contextlib.ExitStack() as stack,
    ):
        other, *calls = [stack.enter_context(connect(started.api().port, "127.0.0.1")) for _ in range(66)]
        for connection in calls:
            connection.sendall(proxied("GET /api/clusters/default/topics", "eve"))
        answered, _, _ = select.select(calls, [], [], kzlib.LIMIT)
        assert [read_status(connection) for connection in answered] == [429]
        assert session_status(other, "carol") == 200


def test_silent_sockets_do_not_shut_https(kz, tmp_path):
    key, certificate = tmp_path / "key.pem", tmp_path / "certificate.pem"
    kzlib.run(
        "openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=localhost",
        "-addext", "subjectAltName=DNS:localhost", "-keyout", key, "-out", certificate, check=0,
    )  # fmt: skip
    tls = ssl.create_default_context(cafile=certificate)
    with (
        console.Console(kz, tmp_path, "--tls-key", key, "--tls-certificate", certificate) as started,
        contextlib.ExitStack() as stack,
    ):
        port = started.api().port
        early = stack.enter_context(connect(port, "127.0.0.1"))
        for _ in range(300):
            stack.enter_context(connect(port, "127.0.0.9"))
        assert console.Api(started.url, tls=tls).get("/api/session")["authenticated"]
        stack.enter_context(tls.wrap_socket(early, server_hostname="localhost"))  # it was not evicted


def test_silent_sockets_do_not_shut_the_metrics_port(kz, tmp_path):
    port = kzlib.free_port()
    dev = kzlib.Dev(kz, tmp_path, [], f"kz.metrics.port={port}\n").start()
    try:
        with contextlib.ExitStack() as stack:
            for _ in range(250):
                stack.enter_context(connect(port, "127.0.0.9"))
            scraper = stack.enter_context(connect(port, "127.0.0.1"))
            scraper.sendall(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")
            assert scraper.recv(12) == b"HTTP/1.1 200"
    finally:
        dev.stop()
