"""The load of soak.py: workstations that serve patients, and a ledger of acknowledged writes.

The workstations call through the manual's example client, docs/integrate/network.py.
"""

import os
import re
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from hashlib import sha256
from pathlib import Path
from typing import Any
from uuid import UUID

from network import Network, NoAnswer, header, new_id, now_ms
from plantao.public.v1 import agenda_pb2 as agenda
from plantao.public.v1 import consents_pb2 as consents
from plantao.public.v1 import directory_pb2 as directory
from plantao.public.v1 import images_pb2 as images
from plantao.public.v1 import patients_pb2 as patients
from plantao.public.v1 import records_pb2 as records
from plantao.public.v1.agenda_pb2_grpc import AgendaServiceStub as Agenda
from plantao.public.v1.consents_pb2_grpc import ConsentServiceStub as Consents
from plantao.public.v1.directory_pb2_grpc import DirectoryServiceStub as Directory
from plantao.public.v1.images_pb2_grpc import ImageServiceStub as Images
from plantao.public.v1.patients_pb2_grpc import PatientServiceStub as Patients
from plantao.public.v1.records_pb2_grpc import RecordServiceStub as Records

SLOT_MS = 900_000
VISITS_PER_PHOTO = 20
PICTURE = Path(__file__).resolve().parents[2] / "docs/equipe/imagens/agenda.png"
NAME = r"Ana X[a-z]{16}"


def new_name() -> str:
    return "Ana X" + "".join(chr(ord("a") + byte % 26) for byte in os.urandom(16))


def digest(content: bytes) -> bytes:
    return sha256(content).digest()


@dataclass
class Ledger:
    """Acknowledged writes by their ids. Notes and photographs are kept as digests."""

    names: set[str] = field(default_factory=set)
    bookings: dict[bytes, tuple[bytes, int]] = field(default_factory=dict)
    notes: dict[bytes, tuple[bytes, bytes]] = field(default_factory=dict)
    photos: dict[bytes, bytes] = field(default_factory=dict)

    def check_node(self, node: Network) -> None:
        lost, listing = set(self.names), patients.ListPatientsRequest()

        def name_of(key: bytes) -> str:
            asked = patients.GetPatientRequest(patient_id=key)
            return str(node.call(Patients, "GetPatient", asked).patient.demographics.name)

        while True:
            page = node.call(Patients, "ListPatients", listing)
            # Each read waits for its entry in the audit trail to reach the disk.
            with ThreadPoolExecutor(16) as readers:
                lost.difference_update(readers.map(name_of, (one.id for one in page.patients)))
            if not page.next_page_token:
                break
            listing.page.token = page.next_page_token
        assert not lost, f"a node lacks {len(lost)} patients"
        for key, booking in self.bookings.items():
            request = agenda.GetAppointmentRequest(appointment_id=key)
            held = node.call(Agenda, "GetAppointment", request).appointment
            assert (held.patient_id, held.slot.start_ms) == booking, f"booking {key.hex()} differs"
        for key, note in self.notes.items():
            read = node.call(Records, "GetRecord", records.GetRecordRequest(record_id=key))
            assert (read.head.patient_id, digest(read.document)) == note, f"{key.hex()} differs"
        for key, photo in self.photos.items():
            parts = node.call(Images, "ReadImage", images.ReadImageRequest(image_id=key))
            assert digest(b"".join(part.data for part in parts)) == photo, f"{key.hex()} differs"

    def check_extract(self, folder: Path) -> None:
        files = {digest(file.read_bytes()) for file in folder.rglob("*") if file.is_file()}
        names = set(re.findall(NAME, (folder / "pacientes.csv").read_text()))
        booked = (folder / "agenda.csv").read_text()
        lost = {
            "patients": len(self.names - names),
            "bookings": sum(str(UUID(bytes=key)) not in booked for key in self.bookings),
            "notes": sum(note not in files for _, note in self.notes.values()),
            "photographs": len(set(self.photos.values()) - files),
        }
        assert not any(lost.values()), f"the backup lacks {lost}"


class Workstation:
    """Books for the `nth` professional, through one node."""

    def __init__(self, node: Network, nth: int, ledger: Ledger) -> None:
        self.node, self.ledger, self.visits = node, ledger, 0
        anybody = directory.ListPractitionersRequest()
        doctor = node.call(Directory, "ListPractitioners", anybody).practitioners[nth]
        in_unit = directory.ListRoomsRequest(unit_id=doctor.unit_id)
        self.slot = agenda.Slot(
            unit_id=doctor.unit_id,
            practitioner_id=doctor.id,
            room_id=node.call(Directory, "ListRooms", in_unit).rooms[0].id,
            end_ms=(now_ms() // SLOT_MS + 1) * SLOT_MS,
        )

    def visit(self) -> bool:
        """Returns whether every call got an answer."""
        self.visits += 1
        try:
            patient = self.register()
            self.book(patient)
            self.write_note(patient)
            if self.visits % VISITS_PER_PHOTO == 1:
                self.photograph(patient)
            chart = self.node.call(
                Records, "OpenChart", records.OpenChartRequest(patient_id=patient)
            )
        except NoAnswer:
            return False
        assert len(chart.records) == 1, f"a chart with one note shows {len(chart.records)}"
        return True

    def write(self, service: Any, method: str, request: Any) -> None:
        request.header.CopyFrom(header())
        outcome = self.node.call(service, method, request).outcome
        if not outcome.HasField("confirmed"):
            assert now_ms() > request.header.not_after_ms, f"{method} was refused: {outcome}"
            raise NoAnswer

    def register(self) -> bytes:
        request = patients.RegisterPatientRequest(
            patient_id=new_id(),
            unit_id=self.slot.unit_id,
            demographics=patients.Demographics(name=new_name(), birth_date="1980-02-29"),
        )
        self.write(Patients, "RegisterPatient", request)
        self.ledger.names.add(request.demographics.name)
        return request.patient_id

    def book(self, patient: bytes) -> None:
        self.slot.start_ms = self.slot.end_ms
        self.slot.end_ms += SLOT_MS
        request = agenda.BookRequest(appointment_id=new_id(), patient_id=patient, slot=self.slot)
        self.write(Agenda, "Book", request)
        self.ledger.bookings[request.appointment_id] = (patient, self.slot.start_ms)

    def write_note(self, patient: bytes) -> None:
        request = records.AddRecordRequest(
            record_id=new_id(),
            patient_id=patient,
            unit_id=self.slot.unit_id,
            kind="note",
            authored_ms=now_ms(),
            document=os.urandom(500).hex().encode(),
        )
        self.write(Records, "AddRecord", request)
        self.ledger.notes[request.record_id] = (patient, digest(request.document))

    def photograph(self, patient: bytes) -> None:
        consent = consents.GrantConsentRequest(
            consent_id=new_id(),
            patient_id=patient,
            unit_id=self.slot.unit_id,
            purposes=[consents.PURPOSE_CLINICAL_IMAGES],
            valid_from_ms=now_ms() - SLOT_MS,
        )
        self.write(Consents, "GrantConsent", consent)
        photo, upload = (PICTURE.read_bytes() + os.urandom(1 << 20))[: 1 << 20], new_id()
        begin = images.BeginUploadRequest(
            header=header(),
            upload_id=upload,
            image_id=new_id(),
            patient_id=patient,
            unit_id=self.slot.unit_id,
            consent_id=consent.consent_id,
            kind="before",
            media_type=images.MEDIA_TYPE_PNG,
            bytes=len(photo),
            taken_ms=now_ms(),
        )
        finish = images.FinishUploadRequest(
            header=header(), upload_id=upload, sha256=digest(photo), bytes=len(photo)
        )
        parts = [
            images.PutImageRequest(begin=begin),
            images.PutImageRequest(chunk=images.UploadRequest(upload_id=upload, data=photo)),
            images.PutImageRequest(finish=finish),
        ]
        # The workstation abandons an upload that waits for a second site, and so has no answer.
        if self.node.call(Images, "PutImage", parts).finished.HasField("committed"):
            self.ledger.photos[begin.image_id] = digest(photo)
