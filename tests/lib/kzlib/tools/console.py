"""Starts the web console and calls its API. Every response is validated against docs/reference/openapi.yaml."""

import base64
import contextlib
import hashlib
import http.client
import json
import pathlib
import re
import urllib.parse

import jsonschema
import yaml

import kzlib

SPEC = yaml.safe_load((kzlib.REPO / "docs/reference/openapi.yaml").read_text())
OPERATIONS = [
    (method.upper(), path, operation)
    for path, methods in SPEC["paths"].items()
    for method, operation in methods.items()
]


def validate(value, schema):
    jsonschema.Draft202012Validator({**schema, "components": SPEC["components"]}).validate(value)


def documented_content(method, path, status):
    """Returns the documented response of a request, by content type."""
    operation = next(
        (o for m, pattern, o in OPERATIONS if m == method and re.fullmatch(re.sub(r"{\w+}", "[^/]+", pattern), path)),
        None,
    )
    assert operation or status != 200, f"{method} {path} is not documented"
    response = operation["responses"]["200"] if status == 200 else SPEC["components"]["responses"]["Error"]
    return (
        SPEC["components"]["responses"][response["$ref"].rpartition("/")[2]]["content"]
        if "$ref" in response
        else response["content"]
    )


def user_table(name, password, *roles):
    """Returns a user for kz.toml, with a hash that is quick to check."""
    salt = name.encode().ljust(16, b".")
    key = hashlib.pbkdf2_hmac("sha256", password.encode(), salt, 4096)
    encoded = ":".join(base64.b64encode(part).decode() for part in (salt, key))
    return f'[ui.users.{name}]\npassword-hash = "pbkdf2-sha256:4096:{encoded}"\nroles = {json.dumps(roles)}\n'


class Api:
    """One client of a console, with its own session. A path without a leading slash is relative to the cluster."""

    def __init__(self, url, cluster="dev", tls=None):
        self.url = url
        self.cluster = cluster
        self.tls = tls
        self.port = urllib.parse.urlsplit(url).port
        self.cookie = None

    def path(self, path):
        return path if path.startswith("/") else f"/api/clusters/{self.cluster}/{path}".rstrip("/")

    def open(self, method, path, /, body=None, headers=None, **query):
        """Sends a request and returns the unread response."""
        connection = (
            http.client.HTTPSConnection("localhost", self.port, timeout=kzlib.LIMIT, context=self.tls)
            if self.tls
            else http.client.HTTPConnection("127.0.0.1", self.port, timeout=kzlib.LIMIT)
        )
        query = urllib.parse.urlencode({k: json.dumps(v) if isinstance(v, bool) else v for k, v in query.items()})
        connection.request(
            method,
            self.path(path) + ("?" + query if query else ""),
            None if body is None else json.dumps(body),
            {
                "Connection": "close",
                "Content-Type": "application/json",
                **({"Cookie": self.cookie} if self.cookie else {}),
                **(headers or {}),
            },
        )
        return connection.getresponse()

    def request(self, method, path, /, body=None, headers=None, **query):
        """Returns the response with its validated body in `json`."""
        with self.open(method, path, body, headers, **query) as response:
            response.json = json.loads(response.read())
        validate(
            response.json, documented_content(method, self.path(path), response.status)["application/json"]["schema"]
        )
        return response

    def get(self, path, /, **query):
        response = self.request("GET", path, **query)
        assert response.status == 200, response.json
        return response.json

    def post(self, path, /, body, **query):
        response = self.request("POST", path, body, **query)
        assert response.status == 200, response.json
        return response.json

    def error(self, path, /, body=None, headers=None, **query):
        """Sends a GET, or with a body a POST, that must fail. Returns the error."""
        response = self.request("GET" if body is None else "POST", path, body, headers, **query)
        assert response.status != 200, response.json
        return response.json["error"]

    def log_in(self, user, password):
        response = self.request("POST", "/api/login", {"user": user, "password": password})
        assert response.status == 200, response.json
        self.set_cookie = response.getheader("Set-Cookie")
        self.cookie = self.set_cookie.partition(";")[0]
        return self

    @contextlib.contextmanager
    def events(self, path, /, **query):
        """Opens a stream, and yields an iterator of (name, data)."""
        schemas = documented_content("GET", self.path(path), 200)["text/event-stream"]["x-events"]

        def read(response):
            for line in response:
                if line.startswith(b"event: "):
                    name, data = line[7:-1].decode(), json.loads(response.readline().removeprefix(b"data: "))
                    validate(data, schemas[name])
                    yield name, data

        with self.open("GET", path, **query) as response:
            assert response.status == 200, response.read()
            yield read(response)


def dev_url(dev):
    """Returns the URL of the console of a running kzlib.Dev."""
    return re.search(r"^web console on (\S+)$", dev.log(), re.M)[1]


class Console(kzlib.Process):
    """`kz ui` on a free port, at `url`. `toml` is its kz.toml. Use it in a `with` statement, or call stop()."""

    def __init__(self, kz, directory, *options, toml="", env=None):
        directory = pathlib.Path(directory)
        directory.mkdir(parents=True, exist_ok=True)
        self.config = directory / "kz.toml"
        self.config.write_text(toml)
        (directory / "ui.log").write_text("")
        super().__init__(
            [kz, "ui", *([] if "--port" in options else ["--port", 0]), *options],
            directory / "ui.log",
            env={"KZ_CONFIG": str(self.config), **(env or {})},
        )

        def started():
            self.assert_alive()
            return re.search(r"kz ui started: (\S+)\n", self.output())

        self.url = kzlib.wait_for("kz ui to start", started)[1]

    def api(self, cluster="default", tls=None):
        return Api(self.url, cluster, tls)

    def audit(self):
        return [json.loads(entry) for entry in re.findall(r"Audit: (.*) \(kz\.ui\.audit\)$", self.output(), re.M)]

    def resident_mb(self):
        return int(re.search(r"VmRSS:\s+(\d+)", pathlib.Path(f"/proc/{self.pid}/status").read_text())[1]) / 1024

    def cpu_ns(self, thread):
        """The processor time of the threads with this name."""
        tasks = pathlib.Path(f"/proc/{self.pid}/task").iterdir()
        return sum(
            int((t / "schedstat").read_text().split()[0]) for t in tasks if (t / "comm").read_text() == thread + "\n"
        )

    def __enter__(self):
        return self

    def __exit__(self, *failure):
        assert self.stop() == 0, self.output()[-3000:]
