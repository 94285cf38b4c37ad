"""Serves the current directory on loopback, and prints its address and then each request.

The query words `redirect`, `truncate`, `no-length` and `oversized` change the response. A request for
a proxy is answered from the same files, and never forwarded.
"""

import contextlib
import http.server
import signal
from pathlib import Path
from urllib.parse import urlsplit


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        url = urlsplit(self.path)
        words, file = url.query.split("&"), Path(url.path.lstrip("/")).resolve()
        if not (file.is_relative_to(Path.cwd()) and file.is_file()):
            self.send_error(404)
        elif "redirect" in words:
            self.send_response(302)
            self.send_header("Location", url.path)
            self.end_headers()
        elif "oversized" in words:
            self.send_oversized(announces_length="no-length" not in words)
        else:
            body = file.read_bytes()
            self.send_response(200)
            if "no-length" not in words:
                self.send_header("Content-Length", str(len(body)))
            self.send_header("Connection", "close")
            self.end_headers()
            self.wfile.write(body[: len(body) // 2] if "truncate" in words else body)

    def send_oversized(self, announces_length):
        """Sends 1 GiB and 1 MiB, or until the client hangs up."""
        self.send_response(200)
        if announces_length:
            self.send_header("Content-Length", str(1025 << 20))
        self.end_headers()
        with contextlib.suppress(ConnectionError):
            for _ in range(1025):
                self.wfile.write(bytes(1 << 20))


if __name__ == "__main__":
    signal.alarm(300)
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        print(f"127.0.0.1:{server.server_port}", flush=True)
        server.serve_forever()
