"""A FHIR program of version 0.4.0. It gets a token, calls each interaction, and checks status,
headers and shape of each answer.

It reads FHIR, FHIR_CA, CLIENT_ID and CLIENT_SECRET, and needs the role `integration`. Exit code 1
at the first answer that differs.
An answer may have more members, and a list more items. No wording is compared.
"""

import base64
import datetime
import http.client
import json
import os
import pathlib
import ssl
import struct
import sys
import time
import urllib.parse
import uuid
import zlib

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent))
import broken

BASE = os.environ["FHIR"]
TLS = ssl.create_default_context(cafile=os.environ["FHIR_CA"])
FHIR_JSON, FORM = "application/fhir+json", "application/x-www-form-urlencoded"
OWN, CPF = "urn:released-program", "https://saude.gov.br/fhir/sid/cpf"
CODE = {"coding": [{"system": OWN, "code": "c1"}], "text": "primeiro"}
CATEGORY = [{"coding": [{"system": OWN, "code": "k1"}]}]
DAY = "2026-03-10T10:00:00-03:00"
# For each clinical type: the member that names the patient, and its other members.
CLINICAL: dict[str, tuple[str, dict]] = {
    "AllergyIntolerance": (
        "patient",
        {"recordedDate": DAY, "code": CODE, "category": ["medication"]},
    ),
    "CarePlan": (
        "subject",
        {"created": DAY, "category": CATEGORY, "status": "active", "intent": "plan"},
    ),
    "ClinicalImpression": ("subject", {"date": DAY, "code": CODE, "status": "completed"}),
    "Composition": (
        "subject",
        {
            "date": DAY,
            "category": CATEGORY,
            "status": "final",
            "type": CODE,
            "title": "Resumo",
            "author": [{"display": "Dra. Exemplo"}],
        },
    ),
    "Condition": ("subject", {"recordedDate": DAY, "code": CODE, "category": CATEGORY}),
    "DiagnosticReport": (
        "subject",
        {"effectiveDateTime": DAY, "code": CODE, "category": CATEGORY, "status": "final"},
    ),
    "Encounter": (
        "subject",
        {"period": {"start": DAY, "end": DAY}, "status": "finished", "class": {"code": "AMB"}},
    ),
    "FamilyMemberHistory": (
        "patient",
        {"date": DAY, "status": "completed", "relationship": {"text": "mãe"}},
    ),
    "Immunization": (
        "patient",
        {"occurrenceDateTime": DAY, "vaccineCode": CODE, "status": "completed"},
    ),
    "MedicationRequest": (
        "subject",
        {
            "authoredOn": DAY,
            "medicationCodeableConcept": CODE,
            "category": CATEGORY,
            "status": "active",
            "intent": "order",
        },
    ),
    "MedicationStatement": (
        "subject",
        {
            "effectiveDateTime": DAY,
            "medicationCodeableConcept": CODE,
            "category": CATEGORY[0],
            "status": "active",
        },
    ),
    "Observation": (
        "subject",
        {
            "effectiveDateTime": DAY,
            "code": CODE,
            "category": CATEGORY,
            "status": "final",
            "valueQuantity": {"value": 71.5, "unit": "kg"},
        },
    ),
    "Procedure": (
        "subject",
        {"performedDateTime": DAY, "code": CODE, "category": CATEGORY[0], "status": "completed"},
    ),
    "QuestionnaireResponse": ("subject", {"authored": DAY, "status": "completed"}),
    "ServiceRequest": (
        "subject",
        {
            "authoredOn": DAY,
            "code": CODE,
            "category": CATEGORY,
            "status": "active",
            "intent": "order",
        },
    ),
}
token, calls = None, 0


def fits(got, wanted):
    """A type stands for any value of it. Each item of a wanted list fits some item."""
    if isinstance(wanted, type):
        return isinstance(got, wanted)
    if isinstance(wanted, dict):
        return isinstance(got, dict) and all(
            key in got and fits(got[key], value) for key, value in wanted.items()
        )
    if isinstance(wanted, list):
        return isinstance(got, list) and all(any(fits(one, item) for one in got) for item in wanted)
    return got == wanted


def expect(what, got, wanted):
    if not fits(got, wanted) and broken.unexcused([f"FAILED {what}"]):
        sys.exit(f"FAILED {what}\n  wanted {wanted}\n  got    {str(got)[:1500]}")


def call(method, path, status, shape=object, body=None, **headers):
    """Returns the answer and its headers. It repeats what the manual says was not done."""
    global calls
    calls += 1
    url = urllib.parse.urlsplit(
        path if path.startswith(f"{BASE}/") else f"{BASE}/{path}".rstrip("/")
    )
    sent = {"Authorization": token and f"Bearer {token}", "Content-Type": body and FHIR_JSON} | {
        name.replace("_", "-"): value for name, value in headers.items()
    }
    patience = time.monotonic() + 120
    while True:
        connection = http.client.HTTPSConnection(url.netloc, context=TLS, timeout=120)
        try:
            connection.connect()
        except (ConnectionError, ssl.SSLEOFError):
            if time.monotonic() > patience:
                raise
        else:
            connection.request(
                method,
                urllib.parse.quote(url.path + "?" * bool(url.query) + url.query, safe="/?&=%:$,+"),
                json.dumps(body) if isinstance(body, dict) else body,
                {name: value for name, value in sent.items() if value},
            )
            answer = connection.getresponse()
            content = answer.read()
            if answer.status != 503 or time.monotonic() > patience:
                break
        time.sleep(0.5)
    connection.close()
    kind = answer.headers.get_content_type()
    got = json.loads(content) if kind.endswith("json") else content
    expect(
        f"{method} {path}",
        {"status": answer.status, "body": got},
        {"status": status, "body": shape},
    )
    if isinstance(got, dict) and "resourceType" in got:
        expect(f"{method} {path}: media type", kind, FHIR_JSON)
    return got, answer.headers


def get(path, shape):
    return call("GET", path, 200, shape)[0]


def refused(method, path, status, body=None, code=str, **headers):
    call(
        method,
        path,
        status,
        {
            "resourceType": "OperationOutcome",
            "issue": [{"severity": "error", "code": str, "details": {"coding": [{"code": code}]}}],
        },
        body,
        **headers,
    )


def address(resource):
    return f"{resource['resourceType']}/{resource['id']}"


def to(resource):
    return {"reference": address(resource)}


def write(method, resource, status, kept=None, **headers):
    """The answer has the members that were sent, or those of `kept`, with a version that its
    headers repeat.
    """
    kept = kept or {key: value for key, value in resource.items() if key != "meta"}
    path = resource["resourceType"] if method == "POST" else address(resource)
    stored, answered = call(
        method, path, status, {"id": str, "meta": {"versionId": str}} | kept, resource, **headers
    )
    version = stored["meta"]["versionId"]
    expect(
        f"{method} {path}: headers",
        [answered["ETag"], answered["Location"]],
        [f'W/"{version}"', f"{BASE}/{address(stored)}/_history/{version}"],
    )
    return stored


def create(resource, kept=None):
    """Creates with POST, and reads by id and by the address in Location."""
    stored = write("POST", resource, 201, kept)
    for path in (address(stored), f"{address(stored)}/_history/{stored['meta']['versionId']}"):
        get(path, stored | {"meta": stored["meta"] | {"lastUpdated": str}})
    finds(f"{stored['resourceType']}?_id={stored['id']}", stored)
    return stored


def entries(path, kind="searchset"):
    """Of all pages."""
    found = []
    while path:
        page = get(
            path,
            {"resourceType": "Bundle", "type": kind, "link": [{"relation": "self", "url": str}]},
        )
        found += page.get("entry", [])
        path = next((link["url"] for link in page["link"] if link["relation"] == "next"), None)
    return found


def finds(path, *resources):
    expect(
        path,
        entries(path),
        [
            {
                "fullUrl": f"{BASE}/{address(one)}",
                "search": {"mode": "match"},
                "resource": {"id": one["id"]},
            }
            for one in resources
        ],
    )


def misses(path, resource):
    expect(
        f"{path} leaves out",
        [entry for entry in entries(path) if entry["resource"].get("id") == resource["id"]] == [],
        True,
    )


def parameters(kind):
    members = CLINICAL[kind][1]
    return (
        ["patient", "date"]
        + ["code"] * (CODE in [value for key, value in members.items() if key != "type"])
        + ["category"] * ("category" in members)
    )


def sign_in():
    global token
    reads = ["read", "search-type"]
    offers = {
        "Patient": ["identifier", "name", "given", "family", "phone", "birthdate"],
        "Appointment": ["identifier", "patient", "practitioner", "location", "date", "status"],
        "Consent": ["patient", "identifier", "status"],
        "DocumentReference": ["patient", "subject", "identifier", "date", "status"],
    } | {kind: parameters(kind) for kind in CLINICAL}
    types = [
        (kind, reads + ["create", "update"], ["_id", *names]) for kind, names in offers.items()
    ]
    types += [
        (kind, reads, ["_id", "name"]) for kind in ("Organization", "Practitioner", "Location")
    ]
    get(
        "metadata",
        {
            "resourceType": "CapabilityStatement",
            "fhirVersion": "4.0.1",
            "format": ["json"],
            "rest": [
                {
                    "security": {
                        "extension": [
                            {"extension": [{"url": "token", "valueUri": f"{BASE}/token"}]}
                        ]
                    },
                    "interaction": [
                        {"code": code} for code in ("transaction", "batch", "history-system")
                    ],
                    "resource": [
                        {"type": "Binary", "interaction": [{"code": "read"}]},
                        {
                            "type": "Patient",
                            "conditionalCreate": True,
                            "operation": [{"name": "everything"}],
                        },
                    ]
                    + [
                        {
                            "type": kind,
                            "interaction": [{"code": code} for code in codes],
                            "searchParam": [{"name": name} for name in names],
                        }
                        for kind, codes, names in types
                    ],
                }
            ],
        },
    )
    refused("GET", "Patient", 401)

    client, secret, grant = (
        os.environ["CLIENT_ID"],
        os.environ["CLIENT_SECRET"],
        "grant_type=client_credentials",
    )
    issued = {"access_token": str, "token_type": "Bearer", "expires_in": int}
    call(
        "POST",
        "token",
        401,
        {"error": "invalid_client"},
        f"{grant}&client_id={client}&client_secret={secret[::-1]}",
        Content_Type=FORM,
    )
    call(
        "POST",
        "token",
        200,
        issued,
        f"{grant}&client_id={client}&client_secret={secret}",
        Content_Type=FORM,
    )
    basic = "Basic " + base64.b64encode(f"{client}:{secret}".encode()).decode()
    token = call("POST", "token", 200, issued, grant, Content_Type=FORM, Authorization=basic)[0][
        "access_token"
    ]


def directory():
    found = []
    for kind in ("Organization", "Practitioner", "Location"):
        one = entries(kind)[0]["resource"]
        get(
            address(one),
            {
                "resourceType": kind,
                "id": one["id"],
                "name": [{"text": str}] if kind == "Practitioner" else str,
            },
        )
        name = one["name"][0]["text"] if kind == "Practitioner" else one["name"]
        finds(f"{kind}?name={name.split()[0]}", one)
        found.append(one)
    return found


def patients(unit):
    sent = {
        "resourceType": "Patient",
        "identifier": [{"system": OWN, "value": "4711"}, {"system": CPF, "value": "39053344705"}],
        "name": [{"use": "official", "given": ["Quitéria"], "family": "Zanetti Brum"}],
        "birthDate": "1931-02-28",
        "gender": "female",
        "telecom": [{"system": "phone", "value": "11955550177", "use": "mobile"}],
        "managingOrganization": to(unit),
    }
    condition = {"If_None_Exist": f"identifier={OWN}|4711"}
    patient = write("POST", sent, 201, **condition)
    write("POST", sent, 200, patient, **condition)
    stranger = {
        "resourceType": "Patient",
        "identifier": sent["identifier"][:1],
        "name": [{"text": "Xisto Outro"}],
        "birthDate": "2001-01-01",
        "managingOrganization": to(unit),
    }
    refused("POST", "Patient", 409, stranger, **condition)
    other = create(stranger | {"identifier": [{"system": OWN, "value": "4712"}]})
    own = {
        "resourceType": "Patient",
        "id": str(uuid.uuid4()),
        "name": [{"text": "Yara Própria"}],
        "managingOrganization": to(unit),
    }
    write("PUT", own, 201)
    write("PUT", own, 200)

    for query in (
        f"identifier={OWN}|4711",
        f"identifier={CPF}|39053344705",
        "name=quiteria",
        "phone=11955550177",
        "birthdate=1931-02-28",
    ):
        finds(f"Patient?{query}", patient)
        misses(f"Patient?{query}", other)
    finds("Patient", patient, other, own)
    page = get(
        "Patient?_count=1",
        {"meta": {"lastUpdated": str}, "link": [{"relation": "next", "url": str}]},
    )
    expect("a page of one", len(page["entry"]), 1)
    get(f"Patient?identifier={OWN}|4711&_count=0", {"total": 1})

    changed = sent | {"id": patient["id"], "telecom": [{"system": "phone", "value": "11955550178"}]}
    refused("PUT", address(patient), 428, changed)
    patient = write("PUT", changed, 200, changed | {"meta": {"versionId": "2"}}, If_Match='W/"1"')
    refused("PUT", address(patient), 412, changed | {"gender": "other"}, If_Match='W/"1"')
    return patient, other


def agenda(patient, other, professional, room):
    day = datetime.date.today() + datetime.timedelta(days=300)

    def slot(hour):
        return {"start": f"{day}T{hour}:00:00Z", "end": f"{day}T{hour}:30:00Z"}

    def book(who, hour):
        return {
            "resourceType": "Appointment",
            "status": "booked",
            "participant": [
                {"actor": to(one), "status": "accepted"} for one in (who, professional, room)
            ],
        } | slot(hour)

    def begins(booking, hour):
        expect(
            "the start of a booking",
            datetime.datetime.fromisoformat(booking["start"]),
            datetime.datetime.fromisoformat(slot(hour)["start"]),
        )

    kept = {
        "status": "booked",
        "start": str,
        "end": str,
        "participant": [{"actor": to(one)} for one in (patient, professional, room)],
    }
    booking = create(book(patient, 13), kept)
    begins(booking, 13)
    refused("POST", "Appointment", 409, book(other, 13), "PLT-1204")
    booking = write(
        "PUT",
        booking | slot(14) | {"serviceType": [{"text": "Peeling"}]},
        200,
        kept | {"serviceType": [{"text": "Peeling"}]},
    )
    begins(booking, 14)
    for query in (
        f"patient={patient['id']}",
        f"practitioner={professional['id']}&date={day}",
        f"location={address(room)}&date=ge{day}&date=le{day}",
        f"patient={address(patient)}&status=booked,arrived",
    ):
        finds(f"Appointment?{query}", booking)
    for query in ("status=cancelled", f"date=gt{day}", f"date=lt{day}"):
        misses(f"Appointment?patient={patient['id']}&{query}", booking)
    write(
        "PUT",
        booking | {"status": "cancelled", "cancelationReason": {"text": "a pedido"}},
        200,
        {"status": "cancelled"},
    )

    # Two bookings of the past, one kept and one missed.
    day -= datetime.timedelta(days=2000)
    for hour, statuses in ((13, ["arrived", "fulfilled"]), (14, ["noshow"])):
        past = write("PUT", book(patient, hour) | {"id": str(uuid.uuid4())}, 201, kept)
        for status in statuses:
            past = write("PUT", past | {"status": status}, 200, {"status": status})
    return booking


def chart(patient):
    of, records = f"patient={patient['id']}", {}
    for kind, (member, members) in CLINICAL.items():
        record = records[kind] = create({"resourceType": kind, member: to(patient)} | members)
        values = {
            "patient": "",
            "date": "&date=2026-03-10",
            "code": f"&code={OWN}|c1",
            "category": "&category=" + ("medication" if kind == "AllergyIntolerance" else "k1"),
        }
        for name in parameters(kind):
            finds(f"{kind}?{of}{values[name]}", record)
            if name != "patient":
                misses(f"{kind}?{of}&{name}={'2026-03-11' if name == 'date' else 'none'}", record)
        records[kind] = write("PUT", record | {"language": "pt-BR"}, 200)
    withdrawn = records.pop("Procedure")
    call("PUT", address(withdrawn), 200, body=withdrawn | {"status": "entered-in-error"})
    refused("GET", address(withdrawn), 410)
    return list(records.values()), withdrawn


def picture():
    def chunk(kind, data):
        return (
            struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))
        )

    return (
        b"\x89PNG\r\n\x1a\n"
        + chunk(b"IHDR", struct.pack(">IIBBBBB", 1, 1, 8, 0, 0, 0, 0))
        + chunk(b"IDAT", zlib.compress(b"\0\x80"))
        + chunk(b"IEND", b"")
    )


def files(patient):
    def document(kind, title, media, content):
        return {
            "resourceType": "DocumentReference",
            "status": "current",
            "subject": to(patient),
            "type": {"text": kind},
            "description": "do programa",
            "content": [
                {
                    "attachment": {
                        "contentType": media,
                        "title": title,
                        "data": base64.b64encode(content).decode(),
                    }
                }
            ],
        }

    def store(kind, title, media, content):
        sent = document(kind, title, media, content)
        stored = create(
            sent,
            sent
            | {
                "content": [
                    {"attachment": {"contentType": media, "url": str, "size": len(content)}}
                ]
            },
        )
        url = stored["content"][0]["attachment"]["url"]
        expect(
            "the media type of a file", call("GET", url, 200, content)[1].get_content_type(), media
        )
        call(
            "GET",
            url,
            200,
            {
                "resourceType": "Binary",
                "contentType": media,
                "data": base64.b64encode(content).decode(),
            },
            Accept=FHIR_JSON,
        )
        finds(f"DocumentReference?patient={patient['id']}", stored)
        return stored, url

    report, _ = store("report", "laudo.pdf", "application/pdf", b"%PDF-1.4\n% laudo\n%%EOF\n")
    purposes = [
        {"system": "urn:plantao:consent-purpose", "code": code}
        for code in (
            "treatment",
            "clinical-images",
            "sharing",
            "research",
            "marketing",
            "publication",
        )
    ]
    kept = {
        "resourceType": "Consent",
        "status": "active",
        "patient": to(patient),
        "provision": {"purpose": purposes},
    }
    consent = create(
        kept | {"dateTime": DAY, "scope": {"text": "treatment"}, "category": [{"text": "termo"}]},
        kept,
    )
    finds(f"Consent?patient={patient['id']}", consent)
    _, url = store("before", "antes.png", "image/png", picture())
    write("PUT", consent | {"status": "inactive"}, 200, {"status": "inactive"})
    refused("GET", url, 403)
    wrong, _ = store("contract", "errado.pdf", "application/pdf", b"%PDF-1.4\n% errado\n%%EOF\n")
    call("PUT", address(wrong), 200, body=wrong | {"status": "entered-in-error"})
    refused("GET", address(wrong), 410)
    return [report, consent]


def own_numbers(unit, patient, professional, room):
    """Bookings and files by identifier, a cancellation that is taken back, a replaced report, and a
    consent without a purpose.
    """

    def number(value):
        return {"identifier": [{"system": OWN, "value": value}]}

    def report(value, **more):
        data = base64.b64encode(f"%PDF-1.4\n% {value}\n%%EOF\n".encode()).decode()
        sent = (
            {
                "resourceType": "DocumentReference",
                "status": "current",
                "subject": to(patient),
                "type": {"text": "report"},
            }
            | number(value)
            | more
        )
        return create(
            sent | {"content": [{"attachment": {"contentType": "application/pdf", "data": data}}]},
            sent,
        )

    day = datetime.date.today() + datetime.timedelta(days=310)
    sent = {
        "resourceType": "Appointment",
        "status": "booked",
        "comment": "trazer exames",
        "participant": [
            {"actor": to(one), "status": "accepted"} for one in (room, professional, patient)
        ],
    } | number("ag-1")
    booking = create(sent | {"start": f"{day}T15:00:00Z", "end": f"{day}T15:30:00Z"}, sent)
    for status in ("cancelled", "booked"):
        booking = write("PUT", booking | {"status": status}, 200, sent | {"status": status})
    for query in (
        f"identifier={OWN}|ag-1",
        f"date={day}",
        f"date={day}&location.organization={unit['id']}",
        f"patient={patient['id']}&_sort=date",
    ):
        finds(f"Appointment?{query}", booking)
    misses(f"Appointment?identifier={OWN}|ag-2", booking)
    call(
        "POST",
        "Appointment/_search",
        200,
        {"entry": [{"resource": {"id": booking["id"]}}]},
        f"patient={patient['id']}",
        Content_Type=FORM,
    )

    first = report("laudo-1")
    second = report("laudo-2", relatesTo=[{"code": "replaces", "target": to(first)}])
    get(address(first), {"status": "superseded"})
    finds(f"DocumentReference?identifier={OWN}|laudo-2", second)
    misses(f"DocumentReference?identifier={OWN}|laudo-2", first)

    sent = {
        "resourceType": "Consent",
        "status": "active",
        "patient": to(patient),
        "dateTime": DAY,
        "scope": {
            "coding": [
                {
                    "system": "http://terminology.hl7.org/CodeSystem/consentscope",
                    "code": "patient-privacy",
                }
            ]
        },
        "category": [{"coding": [{"system": "http://loinc.org", "code": "59284-0"}]}],
    }
    create(
        sent,
        sent
        | {
            "provision": {"purpose": [{"system": "urn:plantao:consent-purpose", "code": "privacy"}]}
        },
    )


def bundles(unit, patient):
    def entry(resource, **more):
        return {
            "resource": resource,
            "request": {"method": "POST", "url": resource["resourceType"]},
            **more,
        }

    def post(kind, status, shape, *items):
        return call(
            "POST",
            "",
            status,
            shape,
            {"resourceType": "Bundle", "type": kind, "entry": list(items)},
        )[0]

    def person(number):
        return {
            "resourceType": "Patient",
            "identifier": [{"system": OWN, "value": number}],
            "name": [{"text": f"Zilda Lote {number}"}],
            "managingOrganization": to(unit),
        }

    def note(about):
        return {
            "resourceType": "Observation",
            "status": "final",
            "code": CODE,
            "subject": {"reference": about},
        }

    link, nobody = f"urn:uuid:{uuid.uuid4()}", f"Patient/{uuid.uuid4()}"
    done = {"response": {"status": "201 Created", "location": str, "etag": 'W/"1"'}}
    new, written = post(
        "transaction",
        200,
        {"type": "transaction-response", "entry": [done]},
        entry(person("1"), fullUrl=link),
        entry(note(link)),
    )["entry"]
    get(written["response"]["location"], {"subject": to(new["resource"])})
    post(
        "transaction",
        int,
        {"resourceType": "OperationOutcome"},
        entry(person("2")),
        entry(note(nobody)),
    )
    get(f"Patient?identifier={OWN}|2&_count=0", {"total": 0})

    reads = [
        {"request": {"method": "GET", "url": path}}
        for path in (address(patient), f"Observation/{uuid.uuid4()}")
    ]
    answers = post("batch", 200, {"type": "batch-response"}, entry(note(address(patient))), *reads)[
        "entry"
    ]
    expect(
        "the entries of a batch",
        " ".join(one["response"]["status"][:3] for one in answers),
        "201 200 404",
    )
    expect("a read in a batch", answers[1]["resource"], patient)


def main():
    sign_in()
    since = get("Patient?_count=1", {"meta": {"lastUpdated": str}})["meta"]["lastUpdated"]
    unit, professional, room = directory()
    patient, other = patients(unit)
    booking = agenda(patient, other, professional, room)
    records, withdrawn = chart(patient)
    everything = [patient, booking, *records, *files(patient)]
    bundles(unit, patient)
    own_numbers(unit, other, professional, room)

    finds(f"{address(patient)}/$everything?_count=7", *everything)
    changes = [
        {"request": {"method": "PUT", "url": address(one)}, "resource": {"id": one["id"]}}
        for one in everything
    ]
    expect(
        "_history",
        entries(f"_history?_since={since}&_count=20", "history"),
        changes + [{"request": {"method": "DELETE", "url": address(withdrawn)}}],
    )

    refused("GET", "Patient?no-such-parameter=1", 400)
    refused(
        "POST",
        "Patient",
        400,
        {"resourceType": "Patient", "name": [{"text": "Sem Forma"}], "noSuchMember": 1},
    )
    refused("GET", f"Patient/{uuid.uuid4()}", 404)
    print(f"{calls} FHIR calls were answered as in 0.4.0")


main()
