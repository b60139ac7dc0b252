"""mail.py ADDRESS COMMAND…: is a mail server at this loopback address while the command runs.
Prints the logins, senders and recipients that it saw.
"""

import base64
import re
import socketserver
import subprocess
import sys
import threading

seen = set()


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = daemon_threads = True


class Conversation(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 ready\r\n")
        for line in self.rfile:
            verb, answer = line[:4].upper(), b"250 ok"
            if verb == b"EHLO":
                answer = b"250-hello\r\n250 AUTH PLAIN"
            elif verb == b"AUTH":
                seen.add(
                    "login " + " ".join(base64.b64decode(line.split()[2]).decode().split("\0")[1:])
                )
                answer = b"235 ok"
            elif verb in (b"MAIL", b"RCPT"):
                seen.add(
                    ("from " if verb == b"MAIL" else "to ")
                    + re.findall("<(.*?)>", line.decode())[0]
                )
            elif verb == b"DATA":
                self.wfile.write(b"354 go on\r\n")
                while self.rfile.readline() not in (b".\r\n", b""):
                    pass
            elif verb == b"QUIT":
                answer = b"221 bye"
            self.wfile.write(answer + b"\r\n")


host, port = sys.argv[1].split(":")
threading.Thread(target=Server((host, int(port)), Conversation).serve_forever, daemon=True).start()
code = subprocess.run(sys.argv[2:], stdout=subprocess.DEVNULL).returncode
print(*sorted(seen), sep="; ")
sys.exit(code)
