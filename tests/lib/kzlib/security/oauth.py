"""A fake OAuth identity provider."""

import base64
import http.server
import json
import threading
import time

import kzlib


def url64(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Provider:
    """Issues OAuth tokens and serves the JWKS for verifying them. The path /moved redirects. `tls` is an SSLContext."""

    def __init__(self, directory, seconds=300, tls=None):
        self.seconds = seconds  # token lifetime
        self.asked = 0
        self.credentials = "kz:client-secret"
        self.errors = []  # (status, body) of the next responses to token requests
        self.key = directory / "provider.key"
        kzlib.run("openssl", "genrsa", "-out", self.key, "2048", check=0)
        modulus = (
            kzlib.run("openssl", "rsa", "-in", self.key, "-noout", "-modulus", check=0)
            .stdout.strip()
            .removeprefix("Modulus=")
        )
        self.keys = json.dumps(
            {"keys": [{"kty": "RSA", "use": "sig", "kid": "1", "n": url64(bytes.fromhex(modulus)), "e": "AQAB"}]}
        )
        self.file = directory / "keys.json"
        self.file.write_text(self.keys)
        provider = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def respond(self, body, status=200):
                """Responds like an Envoy proxy: rejects HTTP/1.0 and uses chunked encoding."""
                if self.path == "/moved":
                    self.send_response(307 if self.command == "POST" else 302)
                    self.send_header("Location", "token")
                    self.send_header("Content-Length", "0")
                    return self.end_headers()
                self.send_response(status if self.request_version == "HTTP/1.1" else 426)
                self.send_header("Transfer-Encoding", "chunked")
                self.end_headers()
                for chunk in body[:1], body[1:], "":
                    self.wfile.write(f"{len(chunk):x}\r\n{chunk}\r\n".encode())

            def do_GET(self):
                self.respond(provider.keys)

            def do_POST(self):
                allowed = (
                    self.headers["Authorization"] == "Basic " + base64.b64encode(provider.credentials.encode()).decode()
                )
                self.rfile.read(int(self.headers["Content-Length"]))
                provider.asked += 1
                if provider.errors:
                    status, body = provider.errors.pop(0)
                    return self.respond(json.dumps(body), status)
                self.respond(json.dumps({"access_token": provider.token("carol", provider.seconds)} if allowed else {}))

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if tls:
            self.server.socket = tls.wrap_socket(self.server.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server.server_port}/token"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def token(self, user, seconds=300, header=None, **claims):
        now = int(time.time())
        body = {"sub": user, "iat": now + min(seconds, 0) - 1, "exp": now + seconds, "aud": "kafka", **claims}
        return self.sign(json.dumps({"alg": "RS256", "kid": "1", **(header or {})}), json.dumps(body))

    def sign(self, header, claims):
        text = url64(header.encode()) + "." + url64(claims.encode())
        signature = self.key.parent / "signature"
        kzlib.run("openssl", "dgst", "-sha256", "-sign", self.key, "-out", signature, input=text, check=0)
        return text + "." + url64(signature.read_bytes())
