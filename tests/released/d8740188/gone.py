"""gone.py OLD <NEW: what the help pages in OLD offer and those in NEW do not, a line each; exit
code 1 then. Prose is not compared.
"""

import re
import sys

import broken


def offers(text):
    """For each command: its flags, and their short forms, listed values and variables."""
    found = {}
    for page in re.split(r"(?m)^== ", text)[1:]:
        command, _, body = page.partition("\n")
        # A command that takes arguments answers with its own page for a subcommand that is gone. An
        # alias has other words, but as many.
        usage = re.search(r"(?m)^Usage:((?: [a-z0-9][a-z0-9-]*)+)", body)
        if not usage or len(usage[1].split()) != len(command.split()):
            continue
        offered = found[command.strip()] = set()
        body = re.split(r"(?m)^Examples:", body)[0]
        for entry in re.split(r"\n(?=\S| {2}[-<\[]| {6}--)", body):
            head = re.match(r" +(?:(-\w), )?(--[a-z0-9-]+)| +[<\[]", entry)
            if not head:
                continue
            name, entry = head[2] or "argument", " ".join(entry.split())
            offered.update(filter(None, head.groups()))
            offered.update(
                f"{name} from {variable}" for variable in re.findall(r"\[env: (\w+)", entry)
            )
            for aliases in re.findall(r"\[alias(?:es)?: ([^\]]+)\]", entry):
                offered.update(aliases.split(", "))
            for values in re.findall(r"\[(?:possible )?values: ([^\]]+)\]", entry):
                offered.update(f"{name} {value}" for value in values.split(", "))
            # Long help pages have a line for each value.
            offered.update(
                f"{name} {value}"
                for value in re.findall(r" - ([\w-]+)", entry.partition("Possible values:")[2])
            )
    return found


with open(sys.argv[1], encoding="utf8") as file:
    pages = file.read()
old, new = offers(pages), offers(sys.stdin.buffer.read().decode())
if not old or len(old) != len(re.findall(r"(?m)^== ", pages)):
    sys.exit(f"the help pages of {sys.argv[1]} cannot be read")
gone = [f"{command}: no such command" for command in old if command not in new]
for command in filter(new.__contains__, old):
    # A flag may become a global one. The program's own --version is not global, and some commands
    # have a flag of that name.
    everywhere = new.get(command.split()[0], set()) - {"--version", "-V"}
    gone += [f"{command}: {item}" for item in sorted(old[command] - new[command] - everywhere)]
broken.report(
    gone, f"{len(old)} commands with {sum(map(len, old.values()))} flags, values and variables"
)
