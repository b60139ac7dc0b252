"""Pebble's directory, with renewal information (RFC 9773) that calls every certificate due.

The file `asked` gets a line for each question, which names the certificate.
"""

import http.client
import http.server
import json
import ssl

HOST = "203.0.113.5"
pebble = http.client.HTTPSConnection(HOST, 14000, context=ssl.create_default_context(cafile="server-root.crt"))
pebble.request("GET", "/dir", headers={"User-Agent": "test"})
DIRECTORY = json.load(pebble.getresponse()) | {"renewalInfo": f"https://{HOST}:14001/renewal"}
ADVICE = {"suggestedWindow": {"start": "2020-01-01T00:00:00Z", "end": "2020-01-02T00:00:00Z"}}


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path != "/dir":
            with open("asked", "a") as asked:
                print(self.path, file=asked)
        body = json.dumps(DIRECTORY if self.path == "/dir" else ADVICE).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.send_header("Retry-After", "3600")
        self.end_headers()
        self.wfile.write(body)


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain("server.crt", "server.key")
server = http.server.ThreadingHTTPServer((HOST, 14001), Handler)
server.socket = tls.wrap_socket(server.socket, server_side=True)
server.serve_forever()
