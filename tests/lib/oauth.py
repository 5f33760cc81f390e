"""An identity provider."""
import base64
import http.server
import json
import threading
import time

import kzlib


def url64(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class Provider:
    """Issues OAuth tokens, and serves the keys to check them by."""

    def __init__(self, directory, seconds=300):
        self.seconds = seconds  # that a token lasts
        self.asked = 0
        self.key = directory / "provider.key"
        kzlib.run("openssl", "genrsa", "-out", self.key, "2048", check=0)
        modulus = kzlib.run("openssl", "rsa", "-in", self.key, "-noout", "-modulus", check=0).stdout.strip().removeprefix("Modulus=")
        self.keys = json.dumps({"keys": [{"kty": "RSA", "use": "sig", "kid": "1", "n": url64(bytes.fromhex(modulus)), "e": "AQAB"}]})
        self.file = directory / "keys.json"
        self.file.write_text(self.keys)
        provider = self

        class Answers(http.server.BaseHTTPRequestHandler):
            def answer(self, body):
                self.send_response(200)
                self.end_headers()
                self.wfile.write(body.encode())

            def do_GET(self):
                self.answer(provider.keys)

            def do_POST(self):
                allowed = self.headers["Authorization"] == "Basic " + base64.b64encode(b"kz:client-secret").decode()
                provider.asked += 1
                self.answer(json.dumps({"access_token": provider.token("carol", provider.seconds)} if allowed else {}))

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Answers)
        self.url = f"http://127.0.0.1:{self.server.server_port}/token"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def token(self, user, seconds=300, **claims):
        now = int(time.time())
        body = {"sub": user, "iat": now - 1, "exp": now + seconds, "aud": "kafka", **claims}
        text = url64(b'{"alg":"RS256","kid":"1"}') + "." + url64(json.dumps(body).encode())
        signature = self.key.parent / "signature"
        kzlib.run("openssl", "dgst", "-sha256", "-sign", self.key, "-out", signature, input=text, check=0)
        return text + "." + url64(signature.read_bytes())
