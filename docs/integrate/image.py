"""Stores a photograph of a patient and reads it back: image.py CERTIFICATE FILE HOST:PORT..."""

import hashlib
import sys
import time
from pathlib import Path

from network import Network, header, new_id, now_ms
from plantao.public.v1 import consents_pb2 as consents
from plantao.public.v1 import images_pb2 as images
from plantao.public.v1 import patients_pb2 as patients
from plantao.public.v1.consents_pb2_grpc import ConsentServiceStub
from plantao.public.v1.images_pb2_grpc import ImageServiceStub
from plantao.public.v1.patients_pb2_grpc import PatientServiceStub

TYPES = {".jpg": images.MEDIA_TYPE_JPEG, ".png": images.MEDIA_TYPE_PNG}

network = Network(sys.argv[1], sys.argv[3:])
file = Path(sys.argv[2])
photo = file.read_bytes()

everybody = patients.ListPatientsRequest()
patient = network.call(PatientServiceStub, "ListPatients", everybody).patients[0]

# Without the patient's consent the cluster refuses the image.
consent = consents.GrantConsentRequest(
    header=header(),
    consent_id=new_id(),
    patient_id=patient.id,
    unit_id=patient.unit_id,
    purposes=[consents.PURPOSE_CLINICAL_IMAGES],
    valid_from_ms=now_ms() - 60_000,
)
network.call(ConsentServiceStub, "GrantConsent", consent)

upload_id, image_id = new_id(), new_id()
begin = images.BeginUploadRequest(
    header=header(),
    upload_id=upload_id,
    image_id=image_id,
    patient_id=patient.id,
    unit_id=patient.unit_id,
    consent_id=consent.consent_id,
    kind="before",
    media_type=TYPES[file.suffix],
    bytes=len(photo),
    taken_ms=now_ms(),
)
begun = network.call(ImageServiceStub, "BeginUpload", begin)
refusal = begun.outcome.rejection
if refusal.code:
    sys.exit(f"not begun: {refusal.message} (PLT-{refusal.code})")

# Each chunk has a call of its own, so a slow line loses nothing at the call's deadline.
upload = begun.upload
while upload.next_sequence < upload.chunk_count:
    start = upload.next_sequence * upload.chunk_bytes
    data = photo[start : start + upload.chunk_bytes]
    chunk = images.UploadRequest(upload_id=upload_id, sequence=upload.next_sequence, data=data)
    upload = network.call(ImageServiceStub, "Upload", [chunk]).upload

finish = images.FinishUploadRequest(
    header=header(),
    upload_id=upload_id,
    sha256=hashlib.sha256(photo).digest(),
    bytes=len(photo),
)
result = network.call(ImageServiceStub, "FinishUpload", finish)
while result.HasField("waiting"):  # Not safe yet: a second site has to store it.
    time.sleep(result.waiting.retry_after_ms / 1000)
    result = network.call(ImageServiceStub, "FinishUpload", finish)
if not result.HasField("committed"):
    sys.exit(f"not stored: {result.rejection.message} (PLT-{result.rejection.code})")

image = images.ReadImageRequest(image_id=image_id)
read = b"".join(part.data for part in network.call(ImageServiceStub, "ReadImage", image))
print("stored, and read back whole" if read == photo else "damaged")
