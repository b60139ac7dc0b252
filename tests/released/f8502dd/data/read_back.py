"""read_back.py BIN_DIR DIR EXPECTED: what a unit of the network in DIR reads otherwise than
EXPECTED says, a line each; exit code 1 then.
read_back.py BIN_DIR DIR <SEEN: makes EXPECTED.

Keys that EXPECTED does not know are passed over: a later version may add some.
"""

import concurrent.futures
import hashlib
import json
import subprocess
import sys

BIN, DIR, *EXPECTED = sys.argv[1:]
UNITS = {"centro": "127.0.0.1:18410", "jardins": "127.0.0.1:18420"}
YEARS = ("--from", "2026-01-01 00:00", "--to", "2028-01-01 00:00")


def plantao(unit, *words, context="legado", raw=False):
    command = [
        f"{BIN}/plantao",
        "--config",
        f"{DIR}/contexts.toml",
        "--context",
        context,
        "--endpoint",
        UNITS[unit],
        *words,
    ]
    answer = subprocess.run(command if raw else [*command, "-o", "json"], capture_output=True)
    if answer.returncode:
        sys.exit(
            f"{' '.join(words)} at {unit}: exit code {answer.returncode}, "
            f"{answer.stderr.decode().strip()}"
        )
    return hashlib.sha256(answer.stdout).hexdigest() if raw else json.loads(answer.stdout)


def read(unit, seen):
    """`seen` has the watch position and the last entry of the trail that count."""

    def each(function, items):
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            return list(pool.map(function, sorted(items, key=lambda item: item["id"])))

    def patient(item):
        return plantao(unit, "patient", "get", item["id"])["patient"]

    def with_document(kind):
        return lambda item: (
            item | {"sha256": plantao(unit, kind, "get", item["id"], "--raw", raw=True)}
        )

    def record(item):
        versions = range(1, item["version"] + 1)
        return item | {
            "sha256": [
                plantao(
                    unit, "record", "get", item["id"], "--raw", "--version", str(version), raw=True
                )
                for version in versions
            ]
        }

    def image(item):
        shown = plantao(unit, "image", "show", item["id"])["image"]
        stable = (
            "id",
            "patient_id",
            "unit_id",
            "consent_id",
            "upload_id",
            "image_kind",
            "media_type",
            "bytes",
            "taken",
            "committed",
            "sha256",
            "thumbnail",
        )
        return {key: shown[key] for key in stable} | {
            "read": plantao(unit, "image", "get", item["id"], "--out", "-", raw=True)
        }

    def of_patients(plural, *words):
        return [
            item
            for patient in patients
            for item in plantao(unit, *words, "--patient", patient["id"])[plural]
        ]

    patients = each(patient, plantao(unit, "patient", "list")["patients"])
    entry = plantao(
        unit,
        "audit",
        "list",
        "--from",
        str(seen["trail_entry"]),
        "--limit",
        "1",
        context="legado-auditoria",
    )["entries"]
    changes = subprocess.run(
        [
            "timeout",
            "60",
            f"{BIN}/plantao",
            "--config",
            f"{DIR}/contexts.toml",
            "--endpoint",
            UNITS[unit],
            "watch",
            "-o",
            "jsonl",
            "--from",
            str(seen["watch_from"]),
            "--count",
            str(seen["watch_count"]),
        ],
        capture_output=True,
    )
    return {
        "units": plantao(unit, "unit", "list")["units"],
        "practitioners": plantao(unit, "practitioner", "list")["practitioners"],
        "rooms": plantao(unit, "room", "list")["rooms"],
        "patients": patients,
        "appointments": each(
            with_document("agenda"), of_patients("appointments", "agenda", "list", *YEARS)
        ),
        "records": each(record, of_patients("records", "record", "list")),
        "consents": each(with_document("consent"), of_patients("consents", "consent", "list")),
        "images": each(image, of_patients("images", "image", "list")),
        "trail": entry,
        "changes": [json.loads(line) for line in changes.stdout.splitlines()],
    }


def differences(path, wanted, got):
    if isinstance(wanted, dict) and isinstance(got, dict):
        for key, value in wanted.items():
            yield from differences(f"{path} {key}", value, got.get(key))
    elif isinstance(wanted, list) and isinstance(got, list):
        if len(wanted) != len(got):
            yield f"{path}: {len(got)} instead of {len(wanted)}"
        for number, (one, other) in enumerate(zip(wanted, got, strict=False)):
            yield from differences(
                f"{path} {one['id'] if isinstance(one, dict) and 'id' in one else number}",
                one,
                other,
            )
    elif wanted != got:
        yield f"{path}: {json.dumps(got)} instead of {json.dumps(wanted)}"


def main():
    if not EXPECTED:
        seen = json.load(sys.stdin)
        one, other = (read(unit, seen) for unit in UNITS)
        if one != other:
            sys.exit("the units read different things")
        json.dump({"seen": seen, "read": one}, sys.stdout, indent=1, ensure_ascii=False)
        return
    with open(EXPECTED[0]) as file:
        expected = json.load(file)
    found = [
        line
        for unit in UNITS
        for line in differences(unit, expected["read"], read(unit, expected["seen"]))
    ]
    for line in found:
        print(line)
    sys.exit(len(found) > 0)


main()
