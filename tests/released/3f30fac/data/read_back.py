"""read_back.py BIN_DIR DIR EXPECTED [--restored | --finalized] ENDPOINT…: asks each endpoint the
questions in EXPECTED. Prints each difference; exit code 1 then.
read_back.py BIN_DIR DIR --make ENDPOINT: prints a new EXPECTED.

Keys that EXPECTED does not know are passed over: a later version may add some. A list that `grows`
may have more items.
Of lists whose items have an id, only records must keep their order.
"""

import concurrent.futures
import hashlib
import json
import subprocess
import sys

BIN, DIR, EXPECTED, *ENDPOINTS = sys.argv[1:]
YEARS = "--from 2026-01-01 --to 2027-12-31"
# These depend on the day, on the node that answers or on where copies lie, or they are prose.
NOT_COMPARED = {
    "as_of",
    "status",
    "copies",
    "sites",
    "off_site",
    "awaits_off_site",
    "awaits_off_site_ms",
    "off_site_late",
    "review_due",
    "link",
    "waiting",
    "finding",
    "lease_days_left",
}


def ask(question, endpoint):
    words = question["ask"].split()
    is_raw = "--raw" in words or "--out" in words
    command = [
        f"{BIN}/plantao",
        "--config",
        f"{DIR}/contexts.toml",
        "--context",
        question["as"],
        "--endpoint",
        endpoint,
        "--timeout",
        "180",
        *words,
    ]
    answer = subprocess.run(
        command + ([] if is_raw else ["-o", "json"]), capture_output=True, stdin=subprocess.DEVNULL
    )
    if answer.returncode:
        return {"exit_code": answer.returncode, "error": answer.stderr.decode().strip()}
    return (
        {"sha256": hashlib.sha256(answer.stdout).hexdigest()}
        if is_raw
        else json.loads(answer.stdout)
    )


def differences(path, wanted, got, grows):
    if isinstance(wanted, dict) and isinstance(got, dict):
        for key, value in wanted.items():
            yield from differences(f"{path} {key}", value, got.get(key, "absent"), grows)
    elif isinstance(wanted, list) and isinstance(got, list):
        if grows:
            # One entry of the trail can be several accesses, so the key need not be unique.
            for item in wanted:
                found = [
                    list(differences(f"{path} {item[grows]}", item, other, None))
                    for other in got
                    if other.get(grows) == item[grows]
                ]
                yield from min(found, key=len, default=[f"{path}: no {grows} {item[grows]}"])
            return
        if len(wanted) != len(got):
            yield f"{path}: {len(got)} items instead of {len(wanted)}"
        if not path.endswith(" records") and all(
            isinstance(item, dict) and "id" in item for item in wanted + got
        ):
            wanted, got = (sorted(items, key=lambda item: item["id"]) for items in (wanted, got))
        for number, (one, other) in enumerate(zip(wanted, got, strict=False)):
            yield from differences(f"{path} {number}", one, other, None)
    elif wanted != got:
        yield (
            f"{path}: {json.dumps(got, ensure_ascii=False)} "
            f"instead of {json.dumps(wanted, ensure_ascii=False)}"
        )


def check(question, endpoint):
    got, path = ask(question, endpoint), f"{endpoint} {question['ask']}:"
    if "exit_code" in got and "exit_code" not in question["answer"]:
        return [f"{path} exit code {got['exit_code']}, {got['error']}"]
    if question["ask"] == "upgrade status":
        # A later version may raise the level by itself.
        got["level"] = min(got["level"], question["answer"]["level"])
    return list(differences(path, question["answer"], got, question.get("grows")))


def compared(value):
    if isinstance(value, dict):
        # Lists of images have no digests yet, and a document that is not text is compared with
        # --raw.
        return {
            key: compared(inner)
            for key, inner in value.items()
            if key not in NOT_COMPARED
            and (key, inner) != ("sha256", None)
            and not (key == "document" and "\ufffd" in inner)
        }
    return [compared(inner) for inner in value] if isinstance(value, list) else value


def make(endpoint):
    questions = []

    def note(role, words, keep=compared, **more):
        question = {"as": role, "ask": words, **more}
        answer = ask(question, endpoint)
        if "exit_code" in answer:
            sys.exit(f"{words}: {answer}")
        questions.append(question | {"answer": keep(answer)})
        return answer

    def read(words):
        return note("integration", words)

    for kind in ("unit", "practitioner", "room"):
        read(f"{kind} list")
    for text in ("conceicao", "46258753906", "0102", "maria", "--name otavio"):
        read(f"patient find {text}")
    for label in ("1", "odonto:1", "maria"):
        read(f"patient get {label}")
    for unit in ("centro", "manaus"):
        read(f"agenda list --unit {unit} --day 2026-12-14")
    seen = set()

    def once(items):
        """A merged patient's lists also hold the other's items."""
        new = []
        for item in items:
            if item["id"] not in seen:
                seen.add(item["id"])
                new.append(item)
        return new

    patients = read("patient list")["patients"]
    for patient in patients:
        of = f"--patient {patient['id']}"
        for version in range(1, patient["version"] + 1):
            read(f"patient get {patient['id']} --version {version}")
        for booking in once(read(f"agenda list {of} {YEARS}")["appointments"]):
            read(f"agenda get {booking['id']} --content")
            read(f"agenda history {booking['id']}")
        for record in once(read(f"record list {of}")["records"]):
            for version in range(1, record["version"] + 1):
                read(f"record get {record['id']} --version {version}")
            read(f"record get {record['id']} --raw")
        for consent in once(read(f"consent list {of}")["consents"]):
            read(f"consent get {consent['id']}")
        for image in once(read(f"image list {of}")["images"]):
            read(f"image show {image['id']}")
            read(f"image get {image['id']} --out -")
            read(f"image get {image['id']} --thumbnail --out -")
    note("legado", "person list")
    note("legado", "notice show")
    note("legado", "drill list", grows="number")
    # The others expire.
    note(
        "legado",
        "pki list",
        grows="serial",
        restored=False,
        keep=lambda answer: {
            "certificates": [compared(one) for one in answer["certificates"] if one["leased"]]
        },
    )
    note(
        "legado",
        "member list",
        restored=False,
        keep=lambda answer: {
            "cluster_id": answer["cluster_id"],
            "members": [
                {
                    key: member[key]
                    for key in (
                        "node_id",
                        "name",
                        "standing",
                        "site",
                        "medium",
                        "keyed",
                        "peer_address",
                        "joined",
                    )
                }
                for member in answer["members"]
            ],
        },
    )
    note("legado", "upgrade status", keep=lambda answer: {"level": answer["level"]})
    for patient in patients:
        note("dpo", f"audit who --patient {patient['id']} --since 2026-01-01", grows="sequence")
    note("auditor", "audit list --from 1 --limit 120")
    print(
        "[",
        ",\n".join(json.dumps(question, ensure_ascii=False) for question in questions),
        "]",
        sep="\n",
    )


def main():
    if EXPECTED == "--make":
        return make(*ENDPOINTS)
    with open(EXPECTED, encoding="utf8") as file:
        questions = [
            question
            for question in json.load(file)
            if question.get("restored", True) or "--restored" not in ENDPOINTS
        ]
    if "--finalized" in ENDPOINTS:
        questions = [question for question in questions if question["ask"] != "upgrade status"]
    asked = [
        (question, endpoint)
        for endpoint in ENDPOINTS
        if not endpoint.startswith("--")
        for question in questions
    ]
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        found = sum(pool.map(lambda pair: check(*pair), asked), [])
    for line in found:
        print(line)
    sys.exit(len(found) > 0)


main()
