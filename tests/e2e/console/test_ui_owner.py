"""Without users, the console and the API of `kz dev --ephemeral` serve only their owner."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import tempfile
import urllib.parse

import pytest

import kzlib
from kzlib.tools import console, other_user


def fetch(url, connect=socket.create_connection, headers=None, body=None):
    """Returns the response, with its content in `text`."""
    parts = urllib.parse.urlsplit(url)
    with contextlib.closing(http.client.HTTPConnection(parts.netloc)) as connection:
        connection.sock = connect((parts.hostname, parts.port), kzlib.LIMIT)
        target = parts.path + ("?" + parts.query if parts.query else "")
        headers = {"Content-Type": "application/json", **(headers or {})}
        connection.request("GET" if body is None else "POST", target, body, headers)
        response = connection.getresponse()
        response.text = response.read().decode()
    return response


def token_in(output):
    return re.search(r"open http\S+/\?token=(\w{40})\n", output)[1]


@pytest.fixture(scope="module")
def cluster(kz, tmp_path_factory):
    dev = kzlib.Dev(kz, tmp_path_factory.mktemp("owner"), ["--topic", "payroll", "--api-port", 0]).start()
    yield dev
    dev.stop()


@pytest.fixture(params=["kz ui", "kz dev"])
def served(request, kz, cluster, tmp_path):
    """The URL of a console without users, the URL of its cluster's API, and its token."""
    if request.param == "kz dev":
        yield console.dev_url(cluster), console.dev_url(cluster) + "api/clusters/dev/", token_in(cluster.log())
        return
    with console.Console(kz, tmp_path, "-b", cluster.bootstrap) as ui:
        yield ui.url, ui.url + "api/clusters/default/", token_in(ui.output())


def test_the_owner_needs_no_token(served):
    url, api, token = served
    assert "payroll" in fetch(api + "topics").text
    assert fetch(url).status == 200
    assert fetch(f"{url}?token={token}").getheader("Location") == "./"
    outdated = fetch(f"{url}?token=old")
    assert (outdated.status, outdated.getheader("Set-Cookie")) == (303, None)


@pytest.mark.root
def test_another_user_needs_the_token(served):
    url, api, token = served
    for headers in {}, {"Authorization": "Bearer "}, {"Authorization": "Bearer " + token[:-1]}:
        for path, body in ("topics/payroll/download", None), ("delete-topics", '{"topics": ["payroll"]}'):
            response = fetch(api + path, other_user.connect, headers, body)
            assert (response.status, json.loads(response.text)["error"]["code"]) == (403, "forbidden")
    for query in "", "?token=", "?token=wrong":
        page = fetch(url + query, other_user.connect)
        assert (page.status, page.getheader("Set-Cookie")) == (403, None)
        assert "serves only its owner" in page.text and token not in page.text

    cookie = fetch(f"{url}?token={token}", other_user.connect).getheader("Set-Cookie").partition(";")[0]
    for headers in {"Cookie": cookie}, {"Authorization": "Bearer " + token}:
        assert "payroll" in fetch(api + "topics", other_user.connect, headers).text


@pytest.mark.root
def test_a_closed_socket_does_not_count_as_roots(kz, cluster, tmp_path):
    body = '{"topics": ["payroll"]}'
    request = (
        "POST /api/clusters/default/delete-topics HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
        f"Content-Length: {len(body)}\r\n\r\n{body}"
    )
    with console.Console(kz, tmp_path, "-b", cluster.bootstrap) as ui:
        kzlib.freeze(ui.pid)
        with other_user.connect(("127.0.0.1", ui.api().port), kzlib.LIMIT) as connection:
            connection.sendall(request.encode())
        os.kill(ui.pid, signal.SIGCONT)
        assert "payroll" in fetch(ui.url + "api/clusters/default/topics").text
        assert ui.audit() == []


@pytest.mark.root
def test_the_api_is_open_only_by_choice(kz, cluster):
    chosen = re.search(r"HTTP API on (\S+)", cluster.log())[1]
    assert fetch(chosen + "/status", other_user.connect).status == 200

    argv = [kz, "dev", "--ephemeral", "--secure"]
    with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        ready = json.loads(process.stdout.readline())
        status = ready["api_url"] + "/status"
        assert "password" in fetch(status).text
        assert fetch(status, other_user.connect).status == 403
        assert "password" in fetch(status, other_user.connect, {"Authorization": "Bearer " + ready["api_token"]}).text


def test_a_file_that_others_can_read_gets_no_token(kz):
    with tempfile.TemporaryDirectory(dir="/tmp") as name:
        log = pathlib.Path(name) / "ui.log"
        log.touch()
        log.chmod(0o644)
        log.parent.chmod(0o755)
        with console.Console(kz, name) as ui:
            assert "other users can read this file" in ui.output() and "token=" not in ui.output()
