#!/usr/bin/env python3
"""Follows tests/it/scripts/install-direct.md on a clean Debian, from the packages.

    tests/debian/first_day.py ROOT target/publish

ROOT is a folder with Debian, as `on_clean_debian` in .ci/steps makes it.
Each machine is an overlay of ROOT in namespaces of its own, and each command has a terminal.
Then QEMU boots one machine twice under systemd, and plugs a backup disk into it.
Needs root, iproute2 and qemu-system-x86.
"""

import codecs
import os
import pty
import re
import select
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

PAGE = Path(__file__).resolve().parents[2] / "tests/it/scripts/install-direct.md"
MACHINES = ["centro", "jardins", "cofre", "escritorio"]
KEY_PATTERN = r"\w{4}(?:-\w{4}){7}"
ENVIRONMENT = {"HOME": "/root", "PATH": "/usr/sbin:/usr/bin", "PLANTAO_LANG": "pt-br"}
PATIENCE_SECONDS = 120
BOOT_SECONDS_MAX = 1500
BOOT = """set -e
page() { bash -c 'exec 3<>/dev/tcp/127.0.0.1/7480; printf "GET / HTTP/1.0\\n\\n" >&3; cat <&3'; }
# An emulated machine may be too slow for a time limit. Each of these commands may be repeated.
retry() { for _ in 1 2 3 4 5; do "$@" && return; done; return 1; }
plug() { echo 'hand: plug'; until blkid -p /dev/sda >/dev/null 2>&1; do sleep 1; done; }
unplug() { echo 'hand: unplug'; while [ -e /dev/sda ]; do sleep 1; done; }
if [ ! -e /etc/plantao/plantaod.toml ]; then
    mkdir -p /media/autoridade /media/backup && mount -t tmpfs stick /media/autoridade
    retry plantaod setup --network clinica --name centro --host localhost --no-lock \\
        --recovery-file /papel
    cat /papel
    plantao unit add centro --name Centro --timeout 120
    plug
    mount /dev/sda /media/backup
    retry plantao backup attach /media/backup/plantao --timeout 120
    umount /media/backup
    unplug
    exec systemctl reboot
fi
trap 'journalctl --no-pager -u plantao-backup; systemctl poweroff' EXIT
retry plantao unit list --timeout 120 | grep Centro
until page | grep 'PODE TRABALHAR'; do sleep 1; done
echo "runs as $(stat -c %U /proc/$(systemctl show -P MainPID plantaod)) after a reboot"

plantao unit add nova --name 'Unidade Nova' --timeout 120
plug
until page | grep -E 'Backup concluído|backup falhou|backup não foi feito'; do sleep 2; done
page | grep 'Pode desconectar o disco'
echo "mounts of the disk: $(cat /proc/[0-9]*/mountinfo 2>/dev/null | grep -c /dev/sda)"
unplug
while page | grep -qi backup; do sleep 2; done
echo "restarts of the backup service: $(systemctl show -P NRestarts plantao-backup)"
"""
UNIT = """[Unit]
FailureAction=poweroff
[Service]
Environment=HOME=/root PLANTAO_LANG=pt-br
ExecStart=/bin/sh /boot.sh
StandardOutput=tty
TTYPath=/dev/ttyS0
"""


def sh(line: str) -> None:
    subprocess.run(["sh", "-ec", line], check=True)


class Terminal:
    """One command as root on a machine."""

    def __init__(self, root: Path, command: str) -> None:
        print(f"\n{root.name}# {command}", flush=True)
        enter = ["ip", "netns", "exec", root.name, "unshare", "--uts", "chroot", str(root)]
        self.start([*enter, "sh", "-c", f"hostname {root.name}; cd; {command}"], PATIENCE_SECONDS)

    def start(self, command: list[str], patience_seconds: int) -> None:
        self.unread, self.patience_seconds = "", patience_seconds
        self.decoder = codecs.getincrementaldecoder("utf-8")("replace")
        self.pid, self.file = pty.fork()
        if self.pid == 0:
            os.execvpe(command[0], command, ENVIRONMENT)

    def read(self) -> bool:
        assert select.select([self.file], [], [], self.patience_seconds)[0], "the command is silent"
        try:
            text = self.decoder.decode(os.read(self.file, 65536))
        except OSError:
            return False
        print(text, end="", flush=True)
        self.unread += text
        return True

    def expect(self, pattern: str) -> str:
        while not (found := re.search(pattern, self.unread)):
            assert self.read(), f"no {pattern}"
        self.unread = self.unread[found.end() :]
        return found[found.lastindex or 0]

    def answer(self, question: str, answer: str) -> None:
        self.expect(re.escape(question))
        os.write(self.file, f"{answer}\n".encode())

    def succeed(self) -> None:
        while self.read():
            pass
        assert os.waitpid(self.pid, 0)[1] == 0, "the command failed"


def install(root: Path, debian: Path, release: Path) -> None:
    """Makes a machine, whose apt installs both packages from the release's repository."""
    layers = f"lowerdir={debian},upperdir={root}.upper,workdir={root}.work"
    sh(f"mkdir {root} {root}.upper {root}.work; mount -t overlay -o {layers} overlay {root}")
    (root / "etc/apt/sources.list").write_text("deb [signed-by=/mnt/plantao.gpg] file:/mnt ./\n")
    sh(f"""
        mount -t proc proc {root}/proc; mount --bind -o ro '{release}' {root}/mnt
        chroot {root} apt-get -qq update --error-on=any
        chroot {root} apt-get -qq -o Dpkg::Use-Pty=0 install plantaod plantao
        umount {root}/mnt
    """)


def connect(root: Path, number: int) -> None:
    name = root.name
    sh(f"""
        mount --rbind /dev {root}/dev
        ip netns add {name}
        ip link add {name} master switch up type veth peer name eth0 netns {name}
        ip -n {name} address add 10.0.0.{number}/24 dev eth0
        ip -n {name} link set eth0 up; ip -n {name} link set lo up
        mkdir -p {root}/media/chave {root}/media/autoridade
        mount -t tmpfs -o mode=755 keys {root}/media/chave
    """)


def prepare_machines(work: Path, debian: Path, release: Path) -> None:
    for number, machine in enumerate(MACHINES, 1):
        install(work / machine, debian, release)
        connect(work / machine, number)
    ca_drive = work / "centro/media/autoridade"
    sh(f"mount -t tmpfs stick {ca_drive}")
    sh(f"mount --bind {ca_drive} {work}/escritorio/media/autoridade")


def follow(work: Path, page: str) -> str:
    """Types the commands of a transcript, and returns the recovery key."""
    recovery_key = invitation = ""
    inviting: list[Terminal] = []
    steps = re.findall(r"(?m)^(\w+)# (.*)\n((?:(?!\w+# |```).*\n)*)", page)
    for machine, command, shown in steps:
        is_join = command.startswith("plantaod join")
        # These machines have no systemd, which the lock needs. locked.py installs one that has.
        flags = " --no-lock" if command.startswith("plantaod") else ""
        terminal = Terminal(work / machine, (invitation if is_join else command) + flags)
        if command == "plantaod setup":
            for question, typed in re.findall(r"(.*\]:) ?(.*)", shown):
                terminal.answer(question, typed)
            recovery_key = terminal.expect(KEY_PATTERN)
            terminal.answer("como você a anotou: ", recovery_key)
        if "member add" in command:
            terminal.answer("[BR]:", "")
        if "member add" in command or "context setup" in command:
            terminal.answer("Chave de recuperação: ", recovery_key)
        if "member add" in command:
            invitation = terminal.expect(r"(plantaod join \S+)\s")
            inviting.append(terminal)
            continue
        if is_join:
            if "@wait=" not in invitation:
                terminal.answer("]:", "")
            inviting[-1].expect(terminal.expect(r"Código (\d{4}-\d{4})"))
            inviting[-1].answer("[s/N]", "s")
            inviting.pop().succeed()
        terminal.succeed()
    return recovery_key


def boot(root: Path, disk: Path) -> str:
    """Runs BOOT, plugs and unplugs `disk` when it asks, and returns the recovery key."""
    (root / "boot.sh").write_text(BOOT)
    (root / "etc/systemd/system/trial.service").write_text(UNIT)
    sh(f"umount {root}/proc; mkfs.ext4 -q -d {root} {root}.img 6G; mkfs.ext4 -q {disk} 64M")
    machine = f"-m 1024 -nographic -nic none -drive file={root}.img,format=raw,if=virtio"
    port = f"-device virtio-scsi-pci -monitor unix:{root}.monitor,server,nowait"
    kernel = f"-kernel {root}/vmlinuz -initrd {root}/initrd.img"
    options = "root=/dev/vda rw quiet systemd.wants=trial.service"
    qemu = f"timeout {BOOT_SECONDS_MAX} qemu-system-x86_64 {machine} {port} {kernel} -append"
    orders = {
        "hand: plug": f"drive_add 0 if=none,id=disk,format=raw,file={disk}\n"
        "device_add scsi-hd,drive=disk,id=backup\n",
        "hand: unplug": "device_del backup\n",
    }
    said = ""
    with (
        subprocess.Popen(
            [*qemu.split(), options],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            errors="replace",
        ) as running,
        socket.socket(socket.AF_UNIX) as monitor,
    ):
        is_connected = False
        for line in running.stdout or []:
            print(line, end="", flush=True)
            said += line
            if order := orders.get(line.strip()):
                if not is_connected:
                    monitor.connect(f"{root}.monitor")
                    is_connected = True
                monitor.sendall(order.encode())
    for words in [
        "Serviço plantaod ativado",
        "runs as plantao after a reboot",
        "mounts of the disk: 0",
        "restarts of the backup service: 0",
    ]:
        assert words in said, f"no {words}"
    return str(re.findall(KEY_PATTERN, said)[0])


def check_backup(root: Path, disk: Path, recovery_key: str) -> None:
    """The disk was unmounted before it left, and holds the unit that only the service copied."""
    assert "needs_recovery" not in subprocess.check_output(["dumpe2fs", "-h", disk], text=True)
    sh(f"e2fsck -fn {disk}; debugfs -R 'rdump /plantao {root}/root' {disk}")
    (root / "root/outro-papel.txt").write_text(recovery_key)
    extract = "plantaod extract --from plantao --recovery-file outro-papel.txt --out documentos"
    Terminal(root, f"{extract} && grep -rl 'Unidade Nova' documentos").succeed()


def enter_namespaces(script: str) -> tuple[Path, Path, Path]:
    """Runs `script` again in namespaces. There, it returns a folder, ROOT and the release."""
    if os.getpid() != 1:
        # All mounts, links and processes end with these namespaces.
        alone = "unshare --mount --net --pid --fork --mount-proc --kill-child".split()
        with tempfile.TemporaryDirectory() as directory:
            sys.exit(subprocess.call([*alone, sys.executable, script, directory, *sys.argv[1:]]))
    sh("mount -t tmpfs run /run; ip link add switch up type bridge")
    return Path(sys.argv[1]), Path(sys.argv[2]).resolve(), Path(sys.argv[3]).resolve()


def main() -> None:
    work, debian, release = enter_namespaces(__file__)
    prepare_machines(work, debian, release)
    follow(work, PAGE.read_text())
    install(work / "booted", debian, release)
    recovery_key = boot(work / "booted", work / "backup.img")
    check_backup(work / "escritorio", work / "backup.img", recovery_key)
    print("the first day works as the transcript says")


if __name__ == "__main__":
    main()
