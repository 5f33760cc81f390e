"""A stand-in for a Schema Registry, because Confluent's server is not available as a package. It stores schemas as
they are given, and implements the requests that serializers and kz send."""

import base64
import http.server
import json
import ssl
import threading
import urllib.parse
import uuid

import kzlib

EXAMPLE = kzlib.REPO / "examples/schemas"
COUNTER = json.dumps({"type": "record", "name": "Counter", "fields": [{"name": "n", "type": "long"}]})


def load_example(dev, topics=("orders", "payments", "reviews"), prefix=""):
    """Creates _schemas and the example's topics in a running kzlib.Dev."""
    for topic, name in ("_schemas", "schemas"), *((prefix + name, name) for name in topics):
        dev.create_topic(topic)
        dev.tool("produce", topic, "--input", "jsonl", EXAMPLE / f"{name}.jsonl", check=0)


def register_in_topic(dev, subject, version, schema_id, schema, **more):
    key = json.dumps({"keytype": "SCHEMA", "subject": subject, "version": version})
    value = json.dumps({"id": schema_id, "schema": schema, **more})
    dev.tool("produce", "_schemas", "--key", key, input=value, check=0)


class Registry(http.server.ThreadingHTTPServer):
    """Serves on loopback inside a `with` block. `user` is USER:PASSWORD, and `certificate` a PEM file with its key."""

    def __init__(self, user=None, certificate=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.authorization = user and "Basic " + base64.b64encode(user.encode()).decode()
        self.schemas = []  # as the values of the topic _schemas
        self.requests = []
        self.statuses = {}  # by path without the query, for errors
        self.script = []  # (status, body, headers) of the next responses, before the ordinary ones
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{self.server_port}"
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            self.socket = context.wrap_socket(self.socket, server_side=True)

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def versions(self, subject):
        return [entry for entry in self.schemas if entry["subject"] == subject]

    def register(self, subject, body):
        for entry in self.versions(subject):
            if entry["schema"] == body["schema"]:
                return entry
        number = len(self.schemas) + 1
        entry = {"subject": subject, "version": len(self.versions(subject)) + 1, "id": number}
        self.schemas.append({**entry, "guid": str(uuid.UUID(int=number)), **body, "deleted": False})
        return self.schemas[-1]

    def find(self, path):
        if len(path) == 3 and path[0] == "schemas" and path[1] in ("ids", "guids"):
            return [entry for entry in self.schemas if str(entry[path[1][:-1]]) == path[2]]
        if len(path) == 4 and path[::2] == ["subjects", "versions"]:
            return [entry for entry in self.versions(path[1]) if path[3] in ("latest", str(entry["version"]))]
        if path == ["subjects"]:
            return [sorted({entry["subject"] for entry in self.schemas})]
        if len(path) == 3 and path[::2] == ["subjects", "versions"] and self.versions(path[1]):
            return [[entry["version"] for entry in self.versions(path[1])]]
        return []

    def topic_records(self):
        """The content of _schemas, as input for `kz produce --input jsonl`."""
        lines = []
        for entry in self.schemas:
            key = {"keytype": "SCHEMA", "subject": entry["subject"], "version": entry["version"], "magic": 1}
            lines.append(json.dumps({"key": json.dumps(key), "value": json.dumps(entry)}) + "\n")
        return "".join(lines)


class Handler(http.server.BaseHTTPRequestHandler):
    def respond(self, entries):
        self.server.requests.append(self.path)
        status = 401 if self.headers["Authorization"] != self.server.authorization else 200 if entries else 404
        status = self.server.statuses.get(self.path.partition("?")[0], status)
        content = entries[-1] if status == 200 else {"error_code": status * 100 + 1, "message": ""}
        status, content, headers = self.server.script.pop(0) if self.server.script else (status, content, {})
        body = json.dumps(content).encode()
        self.send_response(status)
        for header in headers.items():
            self.send_header(*header)
        self.send_header("Content-Type", "application/vnd.schemaregistry.v1+json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def parts(self):
        return [urllib.parse.unquote(part) for part in urllib.parse.urlsplit(self.path).path.split("/")[1:]]

    def do_GET(self):
        self.respond(self.server.find(self.parts()))

    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.respond([self.server.register(self.parts()[1], body)])

    def log_message(self, *_):
        pass
