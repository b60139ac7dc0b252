"""Books the next free half hour of a professional, with fhirpy."""

import os
from datetime import UTC, datetime, timedelta
from uuid import uuid4

import requests
from fhirpy import SyncFHIRClient
from fhirpy.base.exceptions import OperationOutcome

FHIR, HALF_HOUR = os.environ["FHIR"], timedelta(minutes=30)

secret = (os.environ["CLIENT_ID"], os.environ["CLIENT_SECRET"])
login = requests.post(f"{FHIR}/token", {"grant_type": "client_credentials"}, auth=secret)
login.raise_for_status()
client = SyncFHIRClient(FHIR, authorization=f"Bearer {login.json()['access_token']}")

# Finds or creates the patient whom your program knows as number 4711.
patient = client.resource(
    "Patient",
    identifier=[{"system": "urn:my-product", "value": "4711"}],
    name=[{"given": ["Ana"], "family": "Exemplo"}],
    birthDate="1980-02-29",
).create(identifier="urn:my-product|4711")
actors = [patient, client.resources("Practitioner").first(), client.resources("Location").first()]

start = datetime.now(UTC).replace(minute=30, second=0, microsecond=0)
booking = client.resource("Appointment", id=str(uuid4()), status="booked")
booking["participant"] = [{"actor": actor, "status": "accepted"} for actor in actors]
while True:
    start += HALF_HOUR
    booking["start"], booking["end"] = start.isoformat(), (start + HALF_HOUR).isoformat()
    try:
        booking.save()
        break
    except OperationOutcome as refusal:
        if "PLT-1204" not in str(refusal):  # That code says that the slot is taken.
            raise
print("booked", booking["id"], booking["start"])
