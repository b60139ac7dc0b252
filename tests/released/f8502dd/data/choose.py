"""choose.py CLINIC_DIR OUT: 5 patients of a clinic's FHIR files with 200 records, 2 consents, 19
bookings and 2 images.
"""

import csv
import json
import pathlib
import shutil
import sys

source, out = map(pathlib.Path, sys.argv[1:])
IMAGES = ("images/0010-before.jpg", "images/dicom-06.dcm")
PATIENTS, RECORDS, BOOKINGS = 5, 202, 19


def lines(name):
    return (source / name).read_bytes().splitlines(keepends=True)


def of(line, patients):
    return next((patient for patient in patients if patient.encode() in line), None)


(out / "images").mkdir(parents=True)
for name in ("organizations.ndjson", "practitioners.ndjson", "locations.ndjson"):
    shutil.copy(source / name, out)
with open(source / "images.csv") as rows:
    pictures = [row for row in csv.DictReader(rows) if row["path"] in IMAGES]
with open(out / "images.csv", "w") as rows:
    table = csv.DictWriter(rows, pictures[0])
    table.writeheader()
    table.writerows(pictures)
for picture in pictures:
    shutil.copy(source / picture["path"], out / "images")

shown = [picture["patient_id"] for picture in pictures]
registered = lines("patients.ndjson")
chosen = (
    shown + [id_ for id_ in (json.loads(line)["id"] for line in registered) if id_ not in shown]
)[:PATIENTS]
(out / "patients.ndjson").write_bytes(b"".join(line for line in registered if of(line, chosen)))

consents, records = [], {patient: [] for patient in chosen}
for line in lines("records.ndjson"):
    patient = of(line, chosen)
    if patient in shown and b'"resourceType":"Consent"' in line and b'"clinical-images"' in line:
        consents.append(line)
    elif patient and b'"resourceType":"Consent"' not in line:
        records[patient].append(line)
share = (RECORDS - len(consents)) // PATIENTS + 1
(out / "records.ndjson").write_bytes(
    b"".join((consents + sum((own[:share] for own in records.values()), []))[:RECORDS])
)
bookings = [line for line in lines("appointments.ndjson") if of(line, chosen)]
(out / "appointments.ndjson").write_bytes(b"".join(bookings[:BOOKINGS]))
