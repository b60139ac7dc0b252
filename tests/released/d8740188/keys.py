"""keys.py PLANTAO CONTEXTS LIST [--make]: runs each command of LIST, and names each of its keys
that is gone or has another type; exit code 1 then.

A command is a line `== CONTEXT ARGUMENTS`, and a key a line `PATH TYPE`. More keys may be there,
and any value may be null.
The type `null` says only that the key is there, and three keys have their value instead of a type.
With --make, it prints the commands with the keys that they have now.
"""

import json
import pathlib
import re
import subprocess
import sys

import broken

PLANTAO, CONTEXTS, LIST, *MAKE = sys.argv[1:]
TYPES = {
    dict: "object",
    list: "list",
    str: "text",
    bool: "boolean",
    int: "number",
    float: "number",
    type(None): "null",
}


def keys(value, path=""):
    if path:
        yield path, TYPES[type(value)]
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from keys(inner, f"{path}.{key}".lstrip("."))
    elif isinstance(value, list):
        for inner in value:
            yield from keys(inner, f"{path}[]")


def ask(command):
    """For each key, the types of its values. A command that fails prints its document on standard
    error.
    """
    answer = subprocess.run(
        [
            PLANTAO,
            "--config",
            CONTEXTS,
            "--quiet",
            "--timeout",
            "180",
            "--context",
            *command.split(),
            "-o",
            "json",
        ],
        capture_output=True,
        stdin=subprocess.DEVNULL,
        cwd=pathlib.Path(__file__).with_name("data"),
    )
    try:
        document, found = json.loads(answer.stdout or answer.stderr), {}
    except ValueError:
        return {}
    for path, kind in keys(document):
        found.setdefault(path, set()).add(kind)
    # Scripts choose by these values.
    return found | {
        key: {json.dumps(document[key])}
        for key in ("kind", "message_type", "schema_version")
        if key in document
    }


with open(LIST, encoding="utf8") as file:
    commands = [part.splitlines() for part in re.split(r"(?m)^== ", file.read())[1:]]
wrong, count = [], 0
for command, *lines in commands:
    found = ask(command)
    if MAKE:
        print(
            f"== {command}",
            *(
                f"{path} {min(kinds - {'null'}, default='null')}"
                for path, kinds in sorted(found.items())
            ),
            "",
            sep="\n",
        )
    for path, kind in map(str.split, filter(None, lines)):
        count += 1
        if path not in found:
            wrong.append(f"{command}: no key {path}")
        elif kind != "null" and found[path] - {kind, "null"}:
            wrong.append(f"{command}: {path} is {', '.join(sorted(found[path]))} instead of {kind}")
if not MAKE:
    broken.report(
        wrong if count else ["no keys are listed"], f"{count} keys of {len(commands)} commands"
    )
