"""The mail server that mail.rs describes. Its arguments are an address and, optionally, a file for message ids."""

import email, email.policy, os, re, socketserver, sys


class Session(socketserver.StreamRequestHandler):
    def handle(self):
        say, to = lambda text: self.wfile.write(text.encode() + b"\r\n"), []
        say("220 x")
        for line in self.rfile:
            command, is_full = line.decode(), os.path.exists("full")
            if command.startswith("RCPT") and "<ti@" in command and is_full:
                say("452 mailbox full")
            elif command.startswith("DATA"):
                say("354 x")
                data = b""
                while (line := self.rfile.readline()) != b".\r\n":
                    if not line:
                        return  # The sender was killed.
                    data += line
                if "rh" in to and is_full:
                    say("451 later")
                    continue
                subject = email.message_from_bytes(data, policy=email.policy.default)["subject"]
                with open("mails", "a", encoding="utf-8") as mails:
                    mails.writelines(f"{one} {subject}\n" for one in to)
                if len(sys.argv) > 2:
                    with open(sys.argv[2], "ab") as ids:
                        ids.writelines(one + b"\n" for one in re.findall(rb"^Message-ID: <([^@\n]*)@", data, re.M))
                say("250 x")
            else:
                to += [command.split("<")[1].split("@")[0]] if command.startswith("RCPT") else []
                say("250 x")


socketserver.ThreadingTCPServer.allow_reuse_address = True
server = socketserver.ThreadingTCPServer((sys.argv[1], 2525), Session)
print("ready", flush=True)
server.serve_forever()
