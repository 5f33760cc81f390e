"""A reverse proxy in front of the console."""

import contextlib
import http.client
import http.server
import threading
import urllib.parse


@contextlib.contextmanager
def reverse_proxy(port, prefix, upstream, identity=None):
    """Forwards the paths below `prefix` without it, and replaces the Host header, as nginx does by default. Adds
    the headers that `identity` has at the time of each request."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def forward(self):
            if not self.path.startswith(prefix):
                return self.send_error(404)
            with (
                contextlib.suppress(OSError),
                contextlib.closing(http.client.HTTPConnection(urllib.parse.urlparse(upstream).netloc)) as connection,
            ):
                connection.request(
                    self.command,
                    self.path[len(prefix) - 1 :],
                    self.rfile.read(int(self.headers.get("Content-Length", 0))) or None,
                    {name: value for name, value in self.headers.items() if name != "Host"} | (identity or {}),
                )
                response = connection.getresponse()
                self.send_response_only(response.status)
                for name, value in response.getheaders():
                    if name.lower() not in ("transfer-encoding", "connection"):
                        self.send_header(name, value)
                self.end_headers()
                while chunk := response.read1():
                    self.wfile.write(chunk)

        do_GET = do_POST = forward

    with http.server.ThreadingHTTPServer(("127.0.0.1", port), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()
