"""Two stock clients, unpatched. It prints what they have read, for the validators."""

import json
import os
from importlib import import_module
from typing import Any

from fhirpy import SyncFHIRClient

FHIR, PATIENT = os.environ["FHIR"], os.environ["PATIENT"]
AUTHORIZATION = f"Bearer {os.environ['TOKEN']}"


def samples(client: str) -> Any:
    return json.loads(os.environ["SAMPLES"].replace("CLIENT", client))


def model(kind: str) -> Any:
    return getattr(import_module(f"fhirclient.models.{kind.lower()}"), kind)


client: Any = SyncFHIRClient(FHIR, authorization=AUTHORIZATION)
for number in "1233":
    identifier = [{"system": "urn:p", "value": number}]
    new = client.resource("Patient", name=[{"text": "Ana Fhirpy"}], identifier=identifier)
    new.create(identifier=f"urn:p|{number}")
search = client.resources("Patient").search(name="fhirpy").limit(2)
found = search.fetch_all()
assert len(found) == search.count() == 3
found[0]["gender"] = "female"
found[0].save()
assert found[0]["meta"]["versionId"] == "2"
for sample in samples("fhirpy"):
    client.resource(sample["resourceType"], **sample).save()
note = client.resources("ClinicalImpression").search(patient=PATIENT).first()
assert note["summary"] == "Escrita na página"

server = import_module("fhirclient.client").FHIRClient({"app_id": "test", "api_base": FHIR}).server
server.session.headers["Authorization"] = AUTHORIZATION
assert server.capabilityStatement.fhirVersion == "4.0.1"
for name in ["Ana", "Bia", "Cris"]:
    model("Patient")({"name": [{"text": f"{name} Smart"}]}).create(server)
search = model("Patient").where({"name": "smart", "_count": "2"})
others = list(search.perform_resources_iter(server))
assert len(others) == 3
others[0].gender = "female"
assert others[0].update(server)["meta"]["versionId"] == "2"
for sample in samples("fhirclient"):
    model(sample["resourceType"])(sample).create(server)
assert model("ClinicalImpression").read(note["id"], server).summary == "Escrita na página"

print(json.dumps([one.serialize() for one in [*found, note]] + [one.as_json() for one in others]))
