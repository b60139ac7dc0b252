#!/usr/bin/env python3
"""Prints the licences and notices of every crate in the programs that clinics install.

.ci/deny.toml decides which licences are acceptable. This script only collects their texts.
"""

import json
import re
import subprocess
import sys
from collections import defaultdict
from pathlib import Path
from typing import Any

PROGRAMS = "-p plantao-node -p plantao-cli -p plantao-web"
NOTICE = re.compile(r"(un)?licen[cs]e|copying|copyright|notice", re.IGNORECASE)
# The licence of jpeg-encoder asks for the sentence about JPEG.
INTRODUCTION = """Third-party software in Plantão

The programs contain the Rust standard library (MIT OR Apache-2.0) and the crates below.
This software is based in part on the work of the Independent JPEG Group.
The texts follow the list. If a crate ships no text, the standard text of its licence applies.
"""


def cargo(arguments: str) -> str:
    command = ["cargo", "--locked", "--quiet", "--color", "never", *arguments.split()]
    return subprocess.check_output(command, cwd=Path(__file__).parent, encoding="utf-8")


def shipped_crates() -> list[dict[str, Any]]:
    # `metadata` alone would include the crates that only tests use.
    tree = cargo(f"tree {PROGRAMS} --edges normal --prefix none")
    shipped = set(re.findall(r"(?m)^(\S+) v(\S+)", tree))
    known = json.loads(cargo("metadata --format-version 1"))["packages"]
    crates = {(crate["name"], crate["version"]): crate for crate in known}
    return [crates[key] for key in sorted(shipped) if crates[key]["source"]]


def notices(folder: Path) -> set[str]:
    """Searches subfolders too, because bundled C code has its own licence there."""
    return {
        file.read_text(encoding="utf-8", errors="replace").strip()
        for file in folder.rglob("*")
        if NOTICE.match(file.name) or file.parent.name == "LICENSES"
        if file.is_file() and file.suffix != ".rs"
    }


def main() -> None:
    lines = [INTRODUCTION]
    crates_of: dict[str, list[str]] = defaultdict(list)
    for crate in shipped_crates():
        name = f"{crate['name']} {crate['version']}"
        lines.append(f"{name}: {crate['license'] or 'see its text'}")
        lines += [f"    {line}" for line in [*crate["authors"], crate["repository"]] if line]
        for text in sorted(notices(Path(crate["manifest_path"]).parent)):
            crates_of[text].append(name)
    for text, names in crates_of.items():
        lines += ["", "=" * 80, *names, "=" * 80, text]
    sys.stdout.buffer.write("\n".join([*lines, ""]).encode())


if __name__ == "__main__":
    main()
