"""monitor.py ADDRESS PATH SECONDS: is an outside monitor at this loopback address. Exit code 0 once
PATH is requested.
"""

import http.server
import sys
import time

ADDRESS, PATH, SECONDS = sys.argv[1:]
seen = set()


class Monitor(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        seen.add(self.path)
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


host, port = ADDRESS.split(":")
server, end = http.server.HTTPServer((host, int(port)), Monitor), time.monotonic() + int(SECONDS)
server.timeout = 1
while not seen and time.monotonic() < end:
    server.handle_request()
sys.exit(0 if seen == {PATH} else f"the monitor saw: {sorted(seen)}")
