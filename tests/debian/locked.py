#!/usr/bin/env python3
"""Installs a locked first machine from the packages in QEMU, and pulls its plug.

    tests/debian/locked.py ROOT target/publish

first_day.py says what ROOT is and what this needs. The machine runs systemd. Its router is
the bridge, and its unlock server is an off-site node in namespaces.
"""

import base64
import mmap
import os
import re
import signal
import socket
import time
from pathlib import Path

from first_day import (
    BOOT_SECONDS_MAX,
    KEY_PATTERN,
    Terminal,
    connect,
    enter_namespaces,
    install,
    sh,
)

ROUTER = "02:00:5e:10:20:30"
PAGE_SECONDS_MAX = 300
SHELL = """[Service]
Environment=HOME=/root PLANTAO_LANG=pt-br TERM=dumb SYSTEMD_PAGER= PS1=ready:
ExecStartPre=/bin/sh -ec 'until ip link set eth0 up; do sleep 1; done; \\
    ip address add 10.0.0.1/24 dev eth0; ip route add default via 10.0.0.254'
ExecStartPre=/bin/sh -ec 'mkdir -p /media/autoridade; mount /dev/vdb /media/autoridade'
ExecStart=/bin/sh -i
StandardInput=tty
TTYPath=/dev/ttyS0
"""
SETUP = "plantaod setup --network clinica --name centro --host 10.0.0.1 --country BR"
CA_DRIVE = "--authority /media/autoridade"
KEYS = """/etc/plantao/keys/storage.key /etc/plantao/keys/root.key /etc/plantao/tls/node.key
/var/lib/plantao-web/web.key ~/.config/plantao/clinica/centro.key""".split()


class Machine(Terminal):
    """A shell on the serial port of a machine that has just been switched on."""

    def __init__(self, root: Path) -> None:
        self.image = Path(f"{root}.img")
        disks = (f"-drive file={root}.{disk},format=raw,if=virtio" for disk in ["img", "stick"])
        line = "-nic tap,ifname=line,script=no,downscript=no,model=virtio-net-pci"
        kernel = f"-kernel {root}/vmlinuz -initrd {root}/initrd.img"
        qemu = f"qemu-system-x86_64 -m 1024 -nographic {' '.join(disks)} {line} {kernel} -append"
        options = "root=/dev/vda rw quiet net.ifnames=0 systemd.wants=shell.service"
        self.start([*qemu.split(), options], BOOT_SECONDS_MAX)
        self.expect("ready:")

    def begin(self, command: str) -> None:
        os.write(self.file, f"{command}; echo ended $?.\n".encode())

    def end(self, code: int = 0) -> str:
        said = self.expect(r"(?s).*?ended \d+\.")
        assert said.endswith(f"ended {code}."), "the command ended with another code"
        return said

    def run(self, command: str, code: int = 0) -> str:
        self.begin(command)
        return self.end(code)

    def retry(self, command: str) -> str:
        """An emulated machine may be too slow for a time limit, or may just be electing."""
        return self.run(f"(for _ in $(seq 10); do {command} && exit; sleep 3; done; false)")

    def confirm_unlock_code(self) -> str:
        unlock_code = self.expect(f"de novo:\\s+({KEY_PATTERN})")
        self.answer("Código de desbloqueio: ", unlock_code)
        return unlock_code

    def keys(self) -> list[bytes]:
        """The secret bytes of each key file."""
        found = []
        for key in KEYS:
            file = base64.b64decode(
                re.findall(r"<(\S+)>", self.run(f'echo "<$(base64 -w0 {key})>"'))[0]
            )
            if file.startswith(b"-----"):
                der = base64.b64decode(b"".join(file.splitlines()[1:-1]))
                found.append(der.split(b"\x04\x20", 1)[1][:32])
            else:
                found.append(file)
        return found

    def pull_plug(self) -> None:
        os.kill(self.pid, signal.SIGKILL)
        os.waitpid(self.pid, 0)

    def count_on_disk(self, secrets: list[bytes]) -> int:
        with (
            self.image.open("rb") as file,
            mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as disk,
        ):
            # In a PEM file, a line ends after the first 12 bytes of the secret.
            forms = ([one, one.hex().encode(), base64.b64encode(one[:12])] for one in secrets)
            return sum(any(disk.find(form) >= 0 for form in of_one) for of_one in forms)


def wait_for_page(words: str) -> None:
    until, said = time.monotonic() + PAGE_SECONDS_MAX, ""
    while True:
        try:
            with socket.create_connection(("10.0.0.1", 7480), timeout=10) as page:
                page.sendall(b"GET / HTTP/1.0\r\n\r\n")
                if words in (said := page.makefile("rb").read().decode()):
                    return
        except OSError:
            pass
        assert time.monotonic() < until, f"the page does not say {words}: {said}"
        time.sleep(1)


def set_up(machine: Machine, off_site: Path) -> tuple[str, str]:
    """Returns the unlock code and the recovery key."""
    machine.run("fallocate -l 16M /swap && mkswap -q /swap && swapon /swap")
    assert "swapoff" in machine.run(f"{SETUP} {CA_DRIVE}", 1)
    machine.run("swapoff /swap && ! test -e /etc/plantao/lock")
    assert "pendrive" in machine.run(f"{SETUP} {CA_DRIVE} --card-file ~/cartao", 1)
    machine.begin(f"{SETUP} {CA_DRIVE}")
    unlock_code = machine.confirm_unlock_code()
    recovery_key = machine.expect(f"de novo:\\s+({KEY_PATTERN})")
    machine.answer("como você a anotou: ", recovery_key)
    machine.end()
    machine.retry("plantao status | grep PLT-2382")

    machine.begin("plantao member add cofre --off-site --country BR --timeout 120")
    machine.answer("Chave de recuperação: ", recovery_key)
    joining = Terminal(off_site, machine.expect(r"(plantaod join \S+)\s"))
    joining.answer("]:", "")
    machine.answer("[s/N]", "s")
    joining.succeed()
    machine.end()
    machine.run("plantao unit add centro --name Centro --timeout 120")
    machine.retry("plantaod lock | grep cofre")
    # The node writes its next key from inside its sandbox.
    nodes = "--admin-endpoint 10.0.0.1:7401 --admin-endpoint 10.0.0.3:7401"
    machine.run(f"(umask 077; echo {recovery_key} >/dev/shm/papel)")
    for step in ["start", "switch"]:
        machine.retry(f"plantao pki rotate-ca {step} --yes --recovery-file /dev/shm/papel {nodes}")
    return unlock_code, recovery_key


def main() -> None:
    work, debian, release = enter_namespaces(__file__)
    root = work / "centro"
    sh(f"ip link set switch address {ROUTER}; ip address add 10.0.0.254/24 dev switch")
    sh("ip tuntap add line mode tap; ip link set line master switch up")
    for name in ["centro", "cofre"]:
        install(work / name, debian, release)
    connect(work / "cofre", 3)
    (root / "etc/systemd/system/shell.service").write_text(SHELL)
    sh(f"umount {root}/proc; mkfs.ext4 -q -d {root} {root}.img 4G; mkfs.ext4 -q {root}.stick 16M")

    machine = Machine(root)
    unlock_code, recovery_key = set_up(machine, work / "cofre")
    keys = machine.keys()
    machine.run("systemctl restart plantao-unlock && cat /etc/plantao/keys/* >/dev/null && sync")
    machine.pull_plug()
    assert (
        machine.count_on_disk(
            [*keys, *(one.encode() for one in [unlock_code, recovery_key, ROUTER])]
        )
        == 0
    )

    machine = Machine(root)
    wait_for_page("PODE TRABALHAR")
    assert "Centro" in machine.retry("plantao unit list --timeout 120")
    machine.pull_plug()
    print("\nthe machine has lost its power, and serves again with nobody at it")

    sh("ip link set switch address 02:00:5e:66:66:66")
    machine = Machine(root)
    wait_for_page("outro roteador")
    assert "trancado" in machine.run("! plantao unit list")
    machine.begin("plantaod lock card")
    machine.answer("Código de desbloqueio: ", unlock_code)
    machine.end()
    wait_for_page("PODE TRABALHAR")

    # The control: without the lock, the same search finds every key.
    machine.run("plantaod lock --off && sync")
    assert machine.count_on_disk(keys) == len(keys)
    machine.begin(f"plantaod lock {CA_DRIVE}")
    machine.answer("Chave de recuperação: ", recovery_key)
    machine.confirm_unlock_code()
    assert "Chaves antigas" in machine.end()
    assert not set(keys) & set(machine.keys())
    machine.retry("plantaod lock | grep cofre")
    machine.pull_plug()
    machine = Machine(root)
    wait_for_page("PODE TRABALHAR")
    print("\nthe lock works under systemd")


if __name__ == "__main__":
    main()
