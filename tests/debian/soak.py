"""Runs three installed nodes behind NAT under load, with drawn faults, imports and backups.

    soak.py ROOT RELEASE MINUTES SEED OUT

`.ci/run soak` starts it, and docs/testing.md says what must hold.
The machines are those of first_day.py, installed as tests/it/scripts/install-behind-nat.md says.
"""

import os
import random
import re
import shutil
import signal
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from pathlib import Path
from statistics import median
from threading import Event

from first_day import ENVIRONMENT, PAGE, enter_namespaces, follow, prepare_machines, sh
from network import Network
from workstations import Ledger, Workstation, new_name

UNITS = {"centro": "10.0.0.1", "jardins": "10.0.0.2"}
NODES = [*UNITS, "cofre"]
# Workstations have an address outside this range, so they reach their node as in a local network.
INTERNET = "10.0.0.1-10.0.0.4"
# As in chaos/src/process/nat.rs, each unit is its own NAT.
NAT = f"""table ip provider {{
    chain leaving {{ type nat hook postrouting priority srcnat;
        oif eth0 ip daddr {INTERNET} masquerade fully-random; }}
    chain arriving {{ type filter hook input priority -1;
        iif eth0 ip saddr {INTERNET} ct state != established drop; }}
}}"""
INCOMING = f"type filter hook input priority -2; iif eth0 ip saddr {INTERNET}"
OUTGOING = f"type filter hook output priority -2; oif eth0 ip daddr {INTERNET}"
DROPS = {
    "isolate": [INCOMING, OUTGOING],
    "one-way": [INCOMING],
    "loss": [f"{INCOMING} numgen random mod 100 < 15"],
}
KILLS = ["kill", "kill-all"]
OTHER_FAULTS = [*DROPS, "pause", "nat-flush", "switchover"]
# The engine's caches and memtables take over 70 MiB when full. A clinic's load would fill them
# during the whole run, and look like a leak. So one large import fills them after the last kill.
PATIENTS_IMPORTED, PATIENTS_TO_FILL = 200, 20_000
# From the third fifth of the run to the last. Memtables come and go, and thread pools vary.
GROWTH_MAX = {"memory_mib": 32, "files": 16, "threads": 8}
# The promises of chaos/README.md and docs/operations/backups.md.
MEMORY_MIB_MAX = 512
ARCHIVE_SECONDS_MAX = 30
ATTACH = "plantao backup attach backup --country BR"


class Site:
    """The machines. They have no systemd, so this class starts the nodes."""

    def __init__(self, work: Path) -> None:
        self.work = work
        self.office = work / "escritorio" / "root"
        self.nodes: dict[str, subprocess.Popen[bytes]] = {}

    def install(self) -> None:
        for unit in UNITS:
            sh(f"ip netns exec {unit} nft '{NAT}'")
        page = PAGE.with_name("install-behind-nat.md").read_text()
        page = page.replace("203.0.113.3", "10.0.0.3").replace("192.168.0.10", UNITS["centro"])
        (self.office / "papel").touch(0o600)
        (self.office / "papel").write_text(follow(self.work, page))
        authority = "--dir /media/autoridade --recovery-file papel"
        assert self.run(f"plantao pki issue {authority} --name desk --role integration --out .")
        for unit in UNITS:
            assert self.run(f"plantao unit add {unit} --name {unit}")
            assert self.run(f"plantao room add {unit}-sala --unit {unit} --name Sala")
            assert self.run(f"plantao practitioner add {unit}-prof --unit {unit} --name {unit}")
        assert self.run("plantao doctor | grep 'por meio de cofre'"), "the NAT has no effect"
        for name in NODES:
            pid = self.processes(name)["plantaod"]
            os.kill(pid, signal.SIGTERM)
            os.waitpid(pid, 0)
            self.start(name)

    def start(self, name: str) -> None:
        """Starts a node with the user, the command and the allocator's settings of its service."""
        root = self.work / name
        service = (root / "usr/lib/systemd/system/plantaod.service").read_text()
        command = " ".join(re.findall(r"(?m)^(?:Environment=(?=MIMALLOC)|ExecStart=)(.*)", service))
        line = f"ip netns exec {name} chroot --userspec plantao:plantao {root} env -i {command}"
        with (root / "var/log/plantaod.log").open("ab") as log:
            self.nodes[name] = subprocess.Popen(line.split(), stdout=log, stderr=log)

    def processes(self, name: str) -> dict[str, int]:
        """The node and the page. Both are children of this script, which is process 1."""
        found = {}
        for pid in subprocess.check_output(["ip", "netns", "pids", name], text=True).split():
            try:
                status = Path(f"/proc/{pid}/status").read_text()
            except OSError:
                continue
            if "PPid:\t1\n" in status:
                found[status.split()[1]] = int(pid)
        return found

    def run(self, command: str) -> bool:
        """Runs a command in the office. A fault may make it fail, but not hang or find damage."""
        enter = f"ip netns exec escritorio chroot {self.office.parent} sh -c".split()
        ended = subprocess.run(
            [*enter, f"cd; {command} 2>&1"],
            env=ENVIRONMENT,
            input="",
            capture_output=True,
            text=True,
            timeout=600,
        )
        print(f"escritorio# {command}: {ended.returncode}", flush=True)
        if ended.returncode:
            print(ended.stdout, ended.stderr, flush=True)
        assert ended.returncode not in (9, 101), "the command found damaged data, or panicked"
        return ended.returncode == 0

    def client(self, unit: str) -> Network:
        return Network(str(self.office / "desk.crt"), [f"{UNITS[unit]}:7400"])

    def inject(self, fault: str, name: str, seconds: int) -> None:
        if fault in KILLS:
            victims = NODES if fault == "kill-all" else [name]
            for victim in victims:
                self.nodes[victim].kill()
            time.sleep(seconds)
            for victim in victims:
                assert self.nodes[victim].wait() == -signal.SIGKILL, f"{victim} ended by itself"
                self.start(victim)
        elif fault in DROPS:
            chains = [f"chain c{nth} {{ {rule} drop; }};" for nth, rule in enumerate(DROPS[fault])]
            sh(f"ip netns exec {name} nft 'table ip fault {{ {' '.join(chains)} }}'")
            time.sleep(seconds)
            sh(f"ip netns exec {name} nft delete table ip fault")
        elif fault == "pause":
            self.nodes[name].send_signal(signal.SIGSTOP)
            time.sleep(seconds)
            self.nodes[name].send_signal(signal.SIGCONT)
        elif fault == "nat-flush":
            for unit in UNITS:
                sh(f"ip netns exec {unit} conntrack --flush")
        else:
            self.run(f"plantao switchover --to {name} --reason ensaio --yes")


def usage(pid: int) -> dict[str, int]:
    status = dict(re.findall(r"(\w+):\s+(\d+)", Path(f"/proc/{pid}/status").read_text()))
    assert "RssAnon" in status, f"process {pid} ended by itself"
    assert int(status["VmHWM"]) >> 10 <= MEMORY_MIB_MAX, f"a process took {status['VmHWM']} KiB"
    return {
        "memory_mib": (int(status["RssAnon"]) + int(status["VmSwap"])) >> 10,
        "files": len(os.listdir(f"/proc/{pid}/fd")),
        "threads": int(status["Threads"]),
    }


class Soak:
    """The activities of one run. Each has a thread, and returns whether it succeeded."""

    def __init__(self, site: Site, seconds: int, seed: int) -> None:
        self.site, self.seconds, self.chance = site, seconds, random.Random(seed)
        self.ledger, self.failed = Ledger(), Event()
        self.workstations = {
            unit: Workstation(site.client(unit), nth, self.ledger) for nth, unit in enumerate(UNITS)
        }
        self.pages = {f"{unit}-page": site.processes(unit)["plantao-web"] for unit in UNITS}
        self.samples: dict[tuple[str, str], list[tuple[float, int]]] = defaultdict(list)
        self.exports, self.export, self.is_filled = 0, list[str](), False
        self.began = time.monotonic()

    def progress(self) -> float:
        return (time.monotonic() - self.began) / self.seconds

    def repeat(self, name: str, activity: Callable[[], bool], pause_seconds: float) -> None:
        results = []
        try:
            while self.progress() < 1 and not self.failed.is_set():
                results.append(activity())
                self.failed.wait(min(pause_seconds, (1 - self.progress()) * self.seconds))
        except BaseException:
            self.failed.set()
            raise
        print(f"{name}: {sum(results)} of {len(results)} succeeded", flush=True)
        assert self.failed.is_set() or 2 * sum(results) > len(results), f"{name} mostly failed"

    def draw_fault(self) -> bool:
        # A restart would hide a leak, so the processes live on after the first fifth.
        fault = self.chance.choice(KILLS if self.progress() < 0.2 else OTHER_FAULTS)
        name, seconds = self.chance.choice(NODES), self.chance.randint(2, 20)
        print(f"{self.progress():.0%}: {fault}, {name}, {seconds} s", flush=True)
        self.site.inject(fault, name, seconds)
        return True

    def import_patients(self) -> bool:
        """Repeats an interrupted import, as the manual says, or else begins the next one."""
        if not self.export:
            fills = not self.is_filled and self.progress() > 0.22
            patients = PATIENTS_TO_FILL if fills else PATIENTS_IMPORTED
            self.exports, self.export = self.exports + 1, [new_name() for _ in range(patients)]
            self.is_filled |= fills
        rows = (f"{self.exports}-{nth};{name};25/01/1981\n" for nth, name in enumerate(self.export))
        (self.site.office / "pacientes.csv").write_text("Código;Nome;Nascimento\n" + "".join(rows))
        tool = "plantao --cert desk.crt --key desk.key"
        if not self.site.run(f"{tool} import --unit centro --source antigo pacientes.csv"):
            return False
        self.ledger.names.update(self.export)
        self.export = []
        return True

    def open_pages(self) -> bool:
        shown = []
        for address in UNITS.values():
            page = HTTPConnection(address, 7480, timeout=60)
            page.request("GET", "/")
            shown.append(page.getresponse().read())
            page.close()
        return any(b"PODE TRABALHAR" in text for text in shown)

    def measure(self) -> bool:
        if self.progress() > 0.4:
            nodes = {name: node.pid for name, node in self.site.nodes.items()}
            for name, pid in (nodes | self.pages).items():
                for resource, amount in usage(pid).items():
                    self.samples[name, resource].append((self.progress(), amount))
        return True

    def work(self) -> None:
        activities: list[tuple[str, Callable[[], bool], float]] = [
            *(
                (f"visits in {unit}", workstation.visit, 1)
                for unit, workstation in self.workstations.items()
            ),
            ("pages", self.open_pages, 1),
            ("faults", self.draw_fault, 25),
            ("imports", self.import_patients, self.seconds / 15),
            ("backups", lambda: self.site.run(ATTACH), self.seconds / 10),
            ("measurements", self.measure, 5),
        ]
        with ThreadPoolExecutor(len(activities)) as threads:
            for running in [threads.submit(self.repeat, *activity) for activity in activities]:
                running.result()

    def check_data(self) -> None:
        assert all(workstation.visit() for workstation in self.workstations.values()), (
            "a unit has not recovered"
        )
        archived = time.monotonic() + ARCHIVE_SECONDS_MAX
        counts = {kind: len(items) for kind, items in vars(self.ledger).items()}
        print(f"acknowledged: {counts}", flush=True)
        assert all(counts.values()), "the run proves nothing about one kind of write"
        for unit in UNITS:
            self.ledger.check_node(self.site.client(unit))
        assert self.site.run("plantao digest --wait 60")
        time.sleep(max(0, archived - time.monotonic()))
        assert self.site.run(ATTACH)
        assert self.site.run(
            "plantaod extract --from backup --recovery-file papel --out documentos"
        )
        self.ledger.check_extract(self.site.office / "documentos")

    def check_levels(self) -> None:
        growing = []
        for (name, resource), samples in self.samples.items():
            middle = median(amount for progress, amount in samples if progress < 0.6)
            end = median(amount for progress, amount in samples if progress > 0.8)
            print(f"{name:13} {resource:10} {middle:4.0f} -> {end:4.0f}")
            if end - middle > GROWTH_MAX[resource]:
                growing.append(f"{resource} of {name}")
        assert not growing, f"these do not level off: {growing}"

    def save(self, out: Path) -> None:
        for name in NODES:
            for log in (self.site.work / name / "var/log").glob("plantao*.log"):
                shutil.copy(log, out / f"{name}-{log.name}")
        with (out / "usage.csv").open("w") as table:
            print("process,resource,second,amount", file=table)
            for key, samples in self.samples.items():
                for progress, amount in samples:
                    print(*key, round(progress * self.seconds), amount, sep=",", file=table)


def main() -> None:
    os.environ.update(GRPC_ENABLE_FORK_SUPPORT="0", no_grpc_proxy=",".join(UNITS.values()))
    work, debian, release = enter_namespaces(__file__)
    minutes, seed, out = sys.argv[4:]
    assert int(minutes) >= 2, "a run needs at least 2 minutes"
    print(f"to repeat: PLANTAO_SOAK_MINUTES={minutes} PLANTAO_CHAOS_SEED={seed} .ci/run soak")
    sh("ip address add 10.0.0.254/24 dev switch")
    prepare_machines(work, debian, release)
    site = Site(work)
    site.install()
    soak = Soak(site, 60 * int(minutes), int(seed))
    try:
        soak.work()
        soak.check_data()
        soak.check_levels()
    finally:
        soak.save(Path(out))
    print("nothing acknowledged is lost, and memory, open files and threads level off")


if __name__ == "__main__":
    main()
