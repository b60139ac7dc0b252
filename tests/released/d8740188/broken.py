"""broken.py TOTAL <LINES: prints the lines that no pattern of ../broken.txt excuses, and a sum;
exit code 1 then. The other checks import this.

A line of that optional file is `PATTERN => WORDS`. PATTERN matches a whole line of a check, and `*`
stands for any text.
WORDS are those of the upgrade step. They must stand in CHANGELOG.md of the working directory, or in
the file that CHANGELOG names.
"""

import os
import pathlib
import re
import sys

LIST = pathlib.Path(__file__).resolve().parent.parent / "broken.txt"


def patterns():
    for line in LIST.read_text(encoding="utf8").splitlines() if LIST.exists() else []:
        if not line.strip() or line.startswith("#"):
            continue
        pattern, _, words = (" ".join(part.split()) for part in line.partition(" => "))
        if not words or not re.search(r"\w", pattern):
            sys.exit(f"broken.txt needs PATTERN => WORDS: {line}")
        changelog = pathlib.Path(os.environ.get("CHANGELOG", "CHANGELOG.md"))
        if not changelog.exists() or words not in " ".join(
            changelog.read_text(encoding="utf8").split()
        ):
            sys.exit(f"broken.txt names an upgrade step that {changelog} does not have: {words}")
        yield re.compile(".*".join(map(re.escape, pattern.split("*"))))


PATTERNS = list(patterns())


def unexcused(lines):
    return [
        line
        for line in lines
        if not any(pattern.fullmatch(" ".join(line.split())) for pattern in PATTERNS)
    ]


def report(lines, total):
    """Prints what is not excused and a sum, and ends."""
    left = unexcused(lines)
    on_purpose = f" ({len(lines) - len(left)} more on purpose)" * (left != lines)
    print(*left, f"{len(left)} gone or changed{on_purpose}, of {total}", sep="\n")
    sys.exit(bool(left))


if __name__ == "__main__":
    report([line for line in sys.stdin.read().splitlines() if line], sys.argv[1])
