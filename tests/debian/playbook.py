#!/usr/bin/env python3
"""Runs the Ansible example of deploy/ansible against containers with systemd.

    tests/debian/playbook.py ROOT target/publish

ROOT is a folder with Debian, sshd, Python and Prometheus. Each server is an overlay of it.
Each unit is behind a NAT router of its own, and this script is the operator's computer.
PLANTAO_CHAOS_SEED chooses the tasks at which runs are killed.
Needs root, iproute2, nftables, ssh, systemd-nspawn, ansible-core and aiosmtpd.
"""

import json
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

from first_day import enter_namespaces, sh

DEPLOY = Path(__file__).resolve().parents[2] / "deploy"
# The last byte of each address, as in the example's inventory.
NUMBERS = {"centro": 1, "jardins": 2, "cofre": 3, "moema": 4, "monitor": 5}
UNITS = ["centro", "jardins", "moema"]
PATIENCE_SECONDS = 180
KILLS = 3
# A whole run has about three times as many tasks, so the kills spread over all of it.
TASKS_BETWEEN_KILLS = 20
CGROUPS = Path("/sys/fs/cgroup")


def until(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        assert time.monotonic() < deadline, f"still waiting for {what}"
        time.sleep(0.5)


def connect(name: str) -> None:
    """Gives a server a link to the operator's VPN, and one to the internet or to its router."""
    number, outside = NUMBERS[name], f"{name}-router" if name in UNITS else name
    sh(f"""
        ip netns add {name}; ip -n {name} link set lo up
        ip link add vpn{number} master vpn up type veth peer name vpn netns {name}
        ip -n {name} address add 10.9.0.{number}/24 dev vpn; ip -n {name} link set vpn up
        [ {outside} = {name} ] || ip netns add {outside}
        ip link add wan{number} master switch up type veth peer name wan netns {outside}
        ip -n {outside} address add 203.0.113.{number}/24 dev wan; ip -n {outside} link set wan up
    """)
    if name in UNITS:
        sh(f"""
            ip -n {outside} link add lan up type veth peer name lan netns {name}
            ip -n {outside} address add 192.168.0.1/24 dev lan
            ip -n {name} address add 192.168.0.10/24 dev lan; ip -n {name} link set lan up
            ip -n {name} route add default via 192.168.0.1
            ip netns exec {outside} sysctl -q net.ipv4.ip_forward=1
            ip netns exec {outside} nft 'add table ip nat
                add chain ip nat out {{ type nat hook postrouting priority srcnat; }}
                add rule ip nat out oif wan masquerade'
        """)


class Site:
    def __init__(self, work: Path, debian: Path, release: Path) -> None:
        self.work, self.debian, self.log = work, debian, ""
        self.containers: dict[str, subprocess.Popen[bytes]] = {}
        self.cgroup = CGROUPS / work.name
        self.ca, self.secrets = work / "ca", work / "secrets"
        shutil.copytree(DEPLOY, work / "deploy")
        sh(f"""
            mount -t cgroup2 cgroups {CGROUPS}
            cd {work}; mkdir ca secrets backup; mount -t tmpfs disk backup
            ssh-keygen -q -t ed25519 -N '' -f ssh-key
            dpkg-deb --extract {release}/plantao_*.deb cli
            ip link add vpn up type bridge; ip link set lo up
            ip address add 10.9.0.254/24 dev vpn; ip address add 203.0.113.254/24 dev switch
        """)
        self.ssh = f"-F /dev/null -i {work}/ssh-key -o StrictHostKeyChecking=no -o LogLevel=ERROR"
        self.ssh += " -o UserKnownHostsFile=/dev/null -o ConnectTimeout=5"
        mail = {"smtp": "127.0.0.1:25", "security": "none"}
        mail |= {"from": "avisos@clinica.example", "to": "dona@clinica.example"}
        self.values = {
            "plantao_packages": str(release),
            "plantao_ca": str(self.ca),
            "plantao_secrets": str(self.secrets),
            "plantao_backup": str(work / "backup"),
            "plantao_mail": mail,
            "ansible_ssh_common_args": self.ssh,
        }
        path = f"{work}/cli/usr/bin:{Path(sys.executable).parent}:/usr/sbin:/usr/bin"
        self.environment = {"HOME": str(work), "PATH": path, "LANG": "C.UTF-8"}
        self.environment |= {
            "ANSIBLE_HOME": str(work / "ansible"),
            "ANSIBLE_VERBOSITY": "3",
        }

    def boot(self, name: str) -> None:
        """Starts a server with an empty disk."""
        root, cgroup = self.work / name, self.cgroup / f"{name}-{time.monotonic_ns()}"
        layers = f"lowerdir={self.debian},upperdir={root}.upper,workdir={root}.work"
        sh(f"""
            rm -rf {root}.upper {root}.work; mkdir -p {root} {root}.upper {root}.work {cgroup}
            mount -t overlay -o {layers} overlay {root}
            install -D {self.work}/ssh-key.pub {root / "root"}/.ssh/authorized_keys
            rm -f {root}/etc/systemd/system/*.wants/prometheus* {root}/etc/machine-id
            systemd-machine-id-setup --root {root} 2>/dev/null
        """)
        start = f"""echo $$ >{cgroup}/cgroup.procs; exec systemd-nspawn --quiet --boot \
            --directory {root} --machine {name} --register no --keep-unit --console passive \
            --link-journal no --resolv-conf off --network-namespace-path /run/netns/{name}"""
        self.containers[name] = subprocess.Popen(["sh", "-ec", start], stdin=subprocess.DEVNULL)
        until(f"ssh on {name}", lambda: self.on(name, "true").returncode == 0)

    def switch_off(self, name: str) -> None:
        for cgroup in self.cgroup.glob(f"{name}-*"):
            (cgroup / "cgroup.kill").write_text("1")
        self.containers.pop(name).wait()
        sh(f"umount --lazy {self.work / name}; rm -rf /run/systemd/nspawn/*/{name}")

    def wipe(self, name: str) -> None:
        self.switch_off(name)
        self.boot(name)

    def end(self) -> None:
        for name in list(self.containers):
            self.switch_off(name)
        remove = ["find", str(self.cgroup), "-depth", "-type", "d", "-delete"]
        until(
            "the containers to end",
            lambda: not subprocess.call(remove, stderr=subprocess.DEVNULL),
        )

    def on(self, name: str, command: str) -> subprocess.CompletedProcess[str]:
        ssh = ["ssh", *self.ssh.split(), f"root@10.9.0.{NUMBERS[name]}", command]
        return subprocess.run(ssh, stdin=subprocess.DEVNULL, capture_output=True, text=True)

    def ask(self, command: str) -> Any:
        words = ["plantao", "--output", "json", *command.split()]
        return json.loads(
            subprocess.run(words, env=self.environment, stdout=subprocess.PIPE).stdout
        )

    def play(self, kill_at: int | None = None) -> tuple[int, str]:
        """Runs the playbook, and kills it with all its local processes during task `kill_at`."""
        words = "ansible-playbook --inventory inventory.yml install.yml --extra-vars".split()
        said, tasks = "", 0
        with subprocess.Popen(
            [*words, json.dumps(self.values)],
            cwd=self.work / "deploy/ansible",
            env=self.environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        ) as running:
            for line in running.stdout or []:
                said += line
                if re.match(r"TASK|changed:|fatal:|failed:|\w+ +: ok=", line):
                    print(line, end="", flush=True)
                tasks += line.startswith("TASK")
                if tasks == kill_at:
                    time.sleep(random.random())
                    os.killpg(running.pid, signal.SIGKILL)
                    print("killed")
                    break
        self.log += said
        return running.returncode, said

    def succeed(self) -> int:
        """Runs the playbook, and returns how many tasks have changed something."""
        code, said = self.play()
        assert code == 0, said[-6000:]
        return sum(map(int, re.findall(r" changed=(\d+)", said)))

    def fail(self, advice: str) -> None:
        code, said = self.play()
        assert code != 0 and advice in said, said[-6000:]


def check_cluster(site: Site) -> None:
    members = site.ask("member list --all")
    names = [member["name"] for member in members["members"]]
    assert (names, members["voters"]) == (["centro", "cofre", "jardins", "moema"], 3), members
    locks = {lock["name"]: lock["state"] for lock in site.ask("lock status")["locks"]}
    assert locks == dict.fromkeys(UNITS, "locked"), locks
    assert len(site.ask("room list")["rooms"]) == 4
    assert {person["login"] for person in site.ask("person list")["people"]} == {
        "renata",
        "paulo",
    }
    assert any(copy["restorable"] for copy in site.ask("backup status")["copies"])
    assert (site.work / "mails").read_text().count("MESSAGE FOLLOWS") >= len(names)
    for unit in UNITS:
        code = f"/dev/shm/{unit}"
        typed = next(site.secrets.glob(f"unlock-code-{unit}*")).read_text().strip()
        check = f"echo {typed} >{code}; plantaod lock card --card-file {code} && rm {code}"
        assert site.on(unit, check).returncode == 0, f"the unlock code of {unit} is wrong"

    def count_scraped() -> int:
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with opener.open("http://10.9.0.5:9090/api/v1/targets") as answer:
            targets = json.load(answer)["data"]["activeTargets"]
        return sum(target["health"] == "up" for target in targets)

    until("Prometheus", lambda: count_scraped() == len(names))


def faults(site: Site) -> set[str]:
    return {item["kind"] for item in site.ask("todo")["items"] if item["fault"]}


def check_frozen_programs_return(site: Site) -> None:
    """systemd restarts a frozen node and a frozen web app, and the cluster then has no fault."""
    services = "plantaod plantao-web"
    site.on("moema", f"systemctl kill --kill-whom main --signal STOP {services}")
    restarts = f"systemctl show --value --property NRestarts {services}"
    until("the watchdog", lambda: site.on("moema", restarts).stdout.split() == ["1", "1"])
    until("a cluster without faults", lambda: not faults(site))


def check_wrong_web_settings_are_a_fault(site: Site) -> None:
    site.on("jardins", "echo PLANTAO_WEB_HTTPS=443 >>/etc/plantao/web.env")
    until("the fault", lambda: faults(site) == {"page-would-not-start"})
    site.on("jardins", "sed -i '$d' /etc/plantao/web.env")


def check_disabled_services_are_faults(site: Site) -> None:
    site.on("jardins", "systemctl disable plantaod plantao-web")
    until("both faults", lambda: {"would-not-start", "page-would-not-start"} <= faults(site))
    site.on("jardins", "systemctl enable plantaod plantao-web")
    until("a cluster without faults", lambda: not faults(site))


def check_no_secret_is_left(site: Site) -> None:
    files = [site.secrets / "recovery-key", *site.secrets.glob("unlock-code-*")]
    secrets = [file.read_text().strip() for file in files]
    links = [json.loads(file.read_text())["link"] for file in site.secrets.glob("link-*")]
    assert len(secrets) == 1 + len(UNITS) and links
    assert not any(secret in site.log for secret in secrets + links)
    patterns = " ".join(f"-e {secret}" for secret in secrets)
    places = "/etc /root /run /tmp /var/tmp /var/log /var/lib/plantao* /media /dev/shm"
    for name in [*UNITS, "cofre"]:
        search = f"grep -rlsF -D skip {patterns} {places}; find {places} -name 'root-*.key'"
        found = site.on(name, f"{search}; journalctl | grep -F {patterns}; echo searched").stdout
        assert found == "searched\n", f"{name}: {found}"


def main() -> None:
    site = Site(*enter_namespaces(__file__))
    seed = int(os.environ.get("PLANTAO_CHAOS_SEED", "1"))
    print(f"seed {seed}")
    random.seed(seed)
    try:
        for name in NUMBERS:
            connect(name)
            site.boot(name)
        # A node sends e-mail without TLS only to its own server.
        for name in [*UNITS, "cofre"]:
            smtp = f"{sys.executable} -u -m aiosmtpd -n -l 127.0.0.1:25"
            sh(f"ip netns exec {name} {smtp} >>{site.work}/mails &")
        for kill in range(KILLS):
            first = 1 + kill * TASKS_BETWEEN_KILLS
            code, said = site.play(random.randrange(first, first + TASKS_BETWEEN_KILLS))
            assert code in (0, -signal.SIGKILL), said[-6000:]
        site.succeed()
        assert site.succeed() == 0, "the second run has changed something"
        check_cluster(site)
        check_no_secret_is_left(site)
        check_wrong_web_settings_are_a_fault(site)
        check_disabled_services_are_faults(site)
        check_frozen_programs_return(site)

        site.wipe("moema")
        site.fail("plantao member replace moema")
        files = site.work / "deploy/ansible/joins/moema"
        replaced = site.ask(
            f"member replace moema --request {files}.request --answer {files}.answer --reason teste"
            f" --confirm moema --dir {site.ca} --recovery-file {site.secrets}/recovery-key"
        )
        assert replaced["changed"], replaced
        site.succeed()
        site.wipe("centro")
        site.fail("plantao member replace centro")
        site.values["plantao_ca"] = str(site.work / "backup")
        site.fail("Mount the CA drive")
        assert site.on("centro", "ls /etc/plantao/plantaod.toml").returncode == 2
    finally:
        site.end()
    print("the Ansible example installs a cluster once")


if __name__ == "__main__":
    main()
