#!/usr/bin/env python3
"""A clinic's own software, in small: calls the methods for the directory, patients, bookings,
records, consents, images and the audit trail, and says what held.

    client.py --config DIR [--cert FILE …]
        with the config.toml of `plantao` (or the file itself)
    client.py --endpoint HOST:PORT … --ca FILE --cert FILE …
        each key lies beside its certificate, as `pki issue` leaves them

It needs certificates for the whole network (`--unit rede`) of the roles `integration`, `clinician`
(for the encaixe) and `auditor`, and finds them by what stands in them. One line a step: ok, FAILED,
or skipped where no certificate has the role. Exit code 1 if anything failed. `--fault COMMAND`,
such as `kill -9 PID` of the leader, runs while appointments are booked.
"""

# The generated modules exist only after protoc has run.
# ruff: noqa: E402

import argparse
import contextlib
import hashlib
import pathlib
import random
import re
import ssl
import struct
import subprocess
import sys
import tempfile
import time
import tomllib
import zlib

import grpc
import grpc_tools.protoc
from grpc_health.v1 import health_pb2, health_pb2_grpc

SET = pathlib.Path(__file__).resolve().parent.parent
sys.path.insert(0, str(SET))
import broken

PROTO = SET / "proto"
generated = tempfile.TemporaryDirectory()
grpc_tools.protoc.main(
    [
        "protoc",
        f"-I{PROTO}",
        f"--python_out={generated.name}",
        f"--grpc_python_out={generated.name}",
        *map(str, PROTO.glob("plantao/public/v1/*.proto")),
    ]
)
sys.path.insert(0, generated.name)
from plantao.public.v1 import agenda_pb2 as agenda
from plantao.public.v1 import (
    agenda_pb2_grpc,
    audit_pb2_grpc,
    consents_pb2_grpc,
    directory_pb2_grpc,
    images_pb2_grpc,
    patients_pb2_grpc,
    records_pb2_grpc,
)
from plantao.public.v1 import audit_pb2 as audit
from plantao.public.v1 import common_pb2 as common
from plantao.public.v1 import consents_pb2 as consents
from plantao.public.v1 import directory_pb2 as directory
from plantao.public.v1 import images_pb2 as images
from plantao.public.v1 import patients_pb2 as patients
from plantao.public.v1 import records_pb2 as records

MINUTE, HOUR, DAY = 60_000, 3_600_000, 86_400_000
MIB = 1 << 20


def now():
    return int(time.time() * 1000)


def new_id():
    """A UUID of version 7: rows that come together lie together."""
    value = (now() << 80) | random.getrandbits(80)
    return ((value & ~(0xF << 76) & ~(0x3 << 62)) | (0x7 << 76) | (0x2 << 62)).to_bytes(16, "big")


def header():
    return common.RequestHeader(request_id=new_id(), not_after_ms=now() + 5 * MINUTE)


def number(error):
    """The digits of PLT-nnnn: 1… was decided by the network, 2… is of one node, none came from no
    node.
    """
    return dict(error.trailing_metadata() or ()).get("plantao-code", "")


class Service:
    """A service of the network: asks one node after the other, with the same request, until one
    answers.
    """

    def __init__(self, stub, channels, patience=60):
        self.nodes = [stub(channel) for channel in channels]
        self.patience = patience

    def __getattr__(self, method):
        def call(request, timeout=10, enough=lambda message: False):
            last = time.monotonic() + self.patience
            while True:
                try:
                    answer = getattr(self.nodes[0], method)(
                        iter(request) if isinstance(request, list) else request, timeout=timeout
                    )
                    return (
                        self.messages(answer, enough) if isinstance(answer, grpc.Call) else answer
                    )
                except grpc.RpcError as error:
                    if number(error).startswith("1") or time.monotonic() > last:
                        raise  # the network decided, or nobody answers
                    self.nodes.append(self.nodes.pop(0))
                    time.sleep(0.1)

        return call

    @staticmethod
    def messages(stream, enough):
        taken = []
        for message in stream:
            taken.append(message)
            if enough(message):
                stream.cancel()
                break
        return taken


class Steps:
    """Says how each step ended, and goes on after one that failed."""

    def __init__(self):
        self.ended = {"ok": 0, "FAILED": 0, "skipped": 0}

    def say(self, how, name, why=""):
        if how == "FAILED" and not broken.unexcused([f"FAILED {name}: {why}"]):
            how, why = "skipped", "removed on purpose"
        self.ended[how] += 1
        print(f"{how:8}{name}{': ' if why else ''}{why}", flush=True)

    @contextlib.contextmanager
    def __call__(self, name):
        began = time.monotonic()
        try:
            yield
        except grpc.RpcError as error:
            self.say("FAILED", name, f"{error.code().name} PLT-{number(error)} {error.details()}")
        except Exception as error:  # whatever it is, the other steps still tell something
            self.say("FAILED", name, f"{type(error).__name__} {error}".replace("\n", " "))
        else:
            self.say("ok", name, f"{(time.monotonic() - began) * 1000:.0f} ms")


def same(seen, wanted):
    if seen != wanted:
        raise ValueError(f"{seen!r} instead of {wanted!r}"[:300])


def done(answer):
    """The log index of a write that was done."""
    same(
        (answer.outcome.WhichOneof("outcome"), answer.outcome.rejection.message), ("confirmed", "")
    )
    return answer.outcome.index


def confirmed(answer, version=1):
    """The same, of an object that has this version now."""
    index = done(answer)
    same(answer.outcome.confirmed.version, version)
    return index


def refused(answer, code):
    same((answer.outcome.WhichOneof("outcome"), answer.outcome.rejection.code), ("rejection", code))
    return answer.outcome.rejection


def cpf():
    """Eleven digits whose check digits fit."""
    digits = [random.randrange(10) for _ in range(9)]
    for _ in range(2):
        digits.append(
            sum(
                digit * weight
                for digit, weight in zip(digits, range(len(digits) + 1, 1, -1), strict=False)
            )
            * 10
            % 11
            % 10
        )
    return "".join(map(str, digits))


def photograph(side=800):
    """A PNG of noise, so that it takes two chunks."""

    def part(kind, data):
        return (
            struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))
        )

    rows = b"".join(b"\0" + random.randbytes(3 * side) for _ in range(side))
    return (
        b"\x89PNG\r\n\x1a\n"
        + part(b"IHDR", struct.pack(">IIBBBBB", side, side, 8, 2, 0, 0, 0))
        + part(b"IDAT", zlib.compress(rows, 0))
        + part(b"IEND", b"")
    )


def chunks(upload, content):
    return [
        images.UploadRequest(upload_id=upload, sequence=sequence, data=content[start : start + MIB])
        for sequence, start in enumerate(range(0, len(content), MIB))
    ]


def committed(finish):
    """Asks again while the image waits for its second site, then says what is known of it."""
    last = time.monotonic() + 300
    answer = finish()
    while answer.WhichOneof("result") == "waiting" and time.monotonic() < last:
        time.sleep(answer.waiting.retry_after_ms / 1000)
        answer = finish()
    same(
        (answer.WhichOneof("result"), answer.rejection.message or answer.waiting.message),
        ("committed", ""),
    )
    return answer.committed.image


def identities(options):
    """Channels to every node, by the role that stands in the certificate."""
    files = []
    if options.config:
        path = pathlib.Path(options.config)
        contexts = tomllib.loads((path / "config.toml" if path.is_dir() else path).read_text())[
            "contexts"
        ]
        files = [
            (context["endpoints"], context["ca"], context["cert"], context["key"])
            for context in contexts.values()
        ]
    endpoints, ca = files[0][:2] if files else (options.endpoint, options.ca)
    files += [
        (endpoints, ca, cert, pathlib.Path(cert).with_suffix(".key")) for cert in options.cert
    ]
    found = {}
    for endpoints, *pem in files:
        ca, cert, key = (pathlib.Path(file).read_bytes() for file in pem)
        role = re.search(
            rb"spiffe://[^/]+/unit/rede/([a-z]+)/", ssl.PEM_cert_to_DER_cert(cert.decode())
        )
        if role:
            credentials = grpc.ssl_channel_credentials(ca, key, cert)
            found.setdefault(
                role[1].decode(),
                [grpc.secure_channel(endpoint, credentials) for endpoint in endpoints],
            )
    return found


def run(step, roles, fault):
    system = roles["integration"]
    unit, practitioner, room, patient, consent, record, first, second = (new_id() for _ in range(8))
    tomorrow = now() // DAY * DAY + DAY

    with step("health and reflection"):
        same(
            Service(health_pb2_grpc.HealthStub, system)
            .Check(health_pb2.HealthCheckRequest())
            .status,
            health_pb2.HealthCheckResponse.SERVING,
        )
        names = [service.name for service in reflection(system[0]).list_services_response.service]
        same(
            [
                name
                for name in ("plantao.public.v1.AgendaService", "plantao.public.v1.ImageService")
                if name not in names
            ],
            [],
        )

    clinic = Service(directory_pb2_grpc.DirectoryServiceStub, system)
    with step("register a unit, a professional and a room"):
        slug = f"teste-{unit.hex()[-12:]}"
        confirmed(
            clinic.RegisterUnit(
                directory.RegisterUnitRequest(
                    header=header(), unit=directory.Unit(id=unit, slug=slug, name="Teste")
                )
            )
        )
        confirmed(
            clinic.RegisterPractitioner(
                directory.RegisterPractitionerRequest(
                    header=header(),
                    practitioner=directory.Practitioner(
                        id=practitioner, unit_id=unit, name="Profissional"
                    ),
                )
            )
        )
        confirmed(
            clinic.RegisterRoom(
                directory.RegisterRoomRequest(
                    header=header(), room=directory.Room(id=room, unit_id=unit, name="Sala")
                )
            )
        )
    with step("list units, professionals and rooms"):
        page = common.Page(size=500)
        same(
            [
                known.slug
                for known in clinic.ListUnits(directory.ListUnitsRequest(page=page)).units
                if known.id == unit
            ],
            [slug],
        )
        same(
            [
                known.id
                for known in clinic.ListPractitioners(
                    directory.ListPractitionersRequest(unit_id=unit)
                ).practitioners
            ],
            [practitioner],
        )
        same(
            [
                known.id
                for known in clinic.ListRooms(directory.ListRoomsRequest(unit_id=unit)).rooms
            ],
            [room],
        )

    people = Service(patients_pb2_grpc.PatientServiceStub, system)
    with step("register a patient, twice with one request"):
        digits = cpf()
        person = patients.Demographics(
            name="Ana Teste",
            cpf=digits,
            birth_date="1980-02-29",
            document=b'{"resourceType":"Patient"}',
        )
        request = patients.RegisterPatientRequest(
            header=header(), patient_id=patient, unit_id=unit, demographics=person
        )
        begin = confirmed(people.RegisterPatient(request))
        confirmed(people.RegisterPatient(request))
    with step("refuse a second patient with the same CPF"):
        answer = people.RegisterPatient(
            patients.RegisterPatientRequest(
                header=header(), patient_id=new_id(), unit_id=unit, demographics=person
            )
        )
        same(refused(answer, 1211).existing_patient_id, patient)
    with step("amend, find, read and list patients"):
        person.phones.append("11 95555-0100")
        confirmed(
            people.AmendPatient(
                patients.AmendPatientRequest(
                    header=header(), patient_id=patient, seen_version=1, demographics=person
                )
            ),
            2,
        )
        same(
            [
                found.id
                for found in people.FindPatients(patients.FindPatientsRequest(cpf=digits)).patients
            ],
            [patient],
        )
        seen = people.GetPatient(patients.GetPatientRequest(patient_id=patient)).patient
        same(
            (seen.version, seen.demographics.name, seen.demographics.document),
            (2, person.name, person.document),
        )
        same(
            len(
                people.ListPatients(patients.ListPatientsRequest(page=common.Page(size=1))).patients
            ),
            1,
        )

    diary = Service(agenda_pb2_grpc.AgendaServiceStub, system)

    def slot(hour):
        return agenda.Slot(
            unit_id=unit,
            practitioner_id=practitioner,
            room_id=room,
            start_ms=tomorrow + hour * HOUR,
            end_ms=tomorrow + (hour + 1) * HOUR,
        )

    def booking(hour, who=patient, appointment=None, reason=""):
        return agenda.BookRequest(
            header=header(),
            appointment_id=appointment or new_id(),
            patient_id=who,
            slot=slot(hour),
            encaixe_reason=reason,
        )

    booked = [new_id() for _ in range(20)]
    with step("book 20 appointments, and go on when a node is lost"):
        interruption = None
        for hour, appointment in enumerate(booked):
            if hour == 5 and fault:
                interruption = subprocess.Popen(fault, shell=True)
            confirmed(diary.Book(booking(hour, appointment=appointment)))
        if interruption:
            same(interruption.wait(), 0)
        listed = diary.ListAppointments(
            agenda.ListAppointmentsRequest(
                patient_id=patient, from_ms=tomorrow, to_ms=tomorrow + 2 * DAY
            )
        )
        same([held.id for held in listed.appointments], booked)
    with step("refuse a booking of a slot that is taken"):
        same(refused(diary.Book(booking(0)), 1204).holder_appointment_id, booked[0])
    with step("move an appointment, and say that the patient has arrived"):
        confirmed(
            diary.MoveAppointment(
                agenda.MoveAppointmentRequest(
                    header=header(), appointment_id=booked[0], seen_version=1, slot=slot(30)
                )
            ),
            2,
        )
        confirmed(
            diary.ChangeAppointmentState(
                agenda.ChangeAppointmentStateRequest(
                    header=header(),
                    appointment_id=booked[0],
                    seen_version=2,
                    state=agenda.APPOINTMENT_STATE_ARRIVED,
                )
            ),
            3,
        )
        seen = diary.GetAppointment(
            agenda.GetAppointmentRequest(appointment_id=booked[0])
        ).appointment
        same(
            (seen.slot.start_ms, seen.state),
            (tomorrow + 30 * HOUR, agenda.APPOINTMENT_STATE_ARRIVED),
        )
    if "clinician" in roles:
        with step("book an encaixe"):
            other = new_id()
            confirmed(
                people.RegisterPatient(
                    patients.RegisterPatientRequest(
                        header=header(),
                        patient_id=other,
                        unit_id=unit,
                        demographics=patients.Demographics(name="Bia Teste"),
                    )
                )
            )
            confirmed(
                Service(agenda_pb2_grpc.AgendaServiceStub, roles["clinician"]).Book(
                    booking(1, who=other, reason="dor aguda")
                )
            )
    else:
        step.say("skipped", "book an encaixe", "no certificate of the role clinician")

    chart = Service(records_pb2_grpc.RecordServiceStub, system)
    with step("write, correct, read and list a record"):
        text = '{"resourceType":"Observation","valueString":"pressão 12 por 8"}'.encode()
        confirmed(
            chart.AddRecord(
                records.AddRecordRequest(
                    header=header(),
                    record_id=record,
                    patient_id=patient,
                    unit_id=unit,
                    kind="Observation",
                    authored_ms=now(),
                    document=text,
                )
            )
        )
        confirmed(
            chart.AmendRecord(
                records.AmendRecordRequest(
                    header=header(),
                    record_id=record,
                    seen_version=1,
                    reason="lado",
                    document=text + b"\n",
                )
            ),
            2,
        )
        same(chart.GetRecord(records.GetRecordRequest(record_id=record, version=1)).document, text)
        same(
            [
                head.version
                for head in chart.ListRecords(
                    records.ListRecordsRequest(patient_id=patient)
                ).records
            ],
            [2],
        )
        same(
            [
                read.document
                for read in chart.ReadRecords(records.ReadRecordsRequest(patient_id=patient))
            ],
            [text + b"\n"],
        )

    terms = Service(consents_pb2_grpc.ConsentServiceStub, system)
    with step("grant, revoke, read and list consents"):
        for granted in (consent, new_id()):
            confirmed(
                terms.GrantConsent(
                    consents.GrantConsentRequest(
                        header=header(),
                        consent_id=granted,
                        patient_id=patient,
                        unit_id=unit,
                        valid_from_ms=now() - HOUR,
                        document=b"termo",
                        purposes=[consents.PURPOSE_TREATMENT, consents.PURPOSE_CLINICAL_IMAGES],
                    )
                )
            )
        confirmed(
            terms.RevokeConsent(
                consents.RevokeConsentRequest(
                    header=header(), consent_id=granted, seen_version=1, reason="a pedido"
                )
            ),
            2,
        )
        same(
            terms.GetConsent(consents.GetConsentRequest(consent_id=consent)).consent.document,
            b"termo",
        )
        listed = terms.ListConsents(consents.ListConsentsRequest(patient_id=patient)).consents
        same({known.id: known.revoked for known in listed}, {consent: False, granted: True})

    gallery = Service(images_pb2_grpc.ImageServiceStub, system)
    content = photograph()
    digest = hashlib.sha256(content).digest()

    def beginning(upload, image):
        return images.BeginUploadRequest(
            header=header(),
            upload_id=upload,
            image_id=image,
            patient_id=patient,
            unit_id=unit,
            consent_id=consent,
            kind="before",
            media_type=images.MEDIA_TYPE_PNG,
            bytes=len(content),
            taken_ms=now(),
        )

    def end(upload):
        return images.FinishUploadRequest(
            header=header(), upload_id=upload, sha256=digest, bytes=len(content)
        )

    with step("send an image chunk by chunk"):
        upload = new_id()
        state = gallery.BeginUpload(beginning(upload, first)).upload
        while state.next_sequence < state.chunk_count:
            state = gallery.Upload(
                chunks(upload, content)[state.next_sequence :], timeout=60
            ).upload
        same(
            gallery.UploadStatus(images.UploadStatusRequest(upload_id=upload)).upload.next_sequence,
            state.chunk_count,
        )
        request = end(upload)
        same(committed(lambda: gallery.FinishUpload(request, timeout=60)).id, first)
    with step("send an image in one call"):
        upload = new_id()
        parts = [
            images.PutImageRequest(begin=beginning(upload, second)),
            *(images.PutImageRequest(chunk=chunk) for chunk in chunks(upload, content)),
            images.PutImageRequest(finish=end(upload)),
        ]
        same(committed(lambda: gallery.PutImage(parts, timeout=60).finished).id, second)
    with step("give an upload up"):
        upload = new_id()
        done(gallery.BeginUpload(beginning(upload, new_id())))
        done(gallery.AbandonUpload(images.AbandonUploadRequest(header=header(), upload_id=upload)))
    with step("read, verify and list images"):
        head, *data = gallery.ReadImage(images.ReadImageRequest(image_id=first), timeout=60)
        same(
            (head.header.bytes, hashlib.sha256(b"".join(part.data for part in data)).digest()),
            (len(content), digest),
        )
        same(gallery.GetImage(images.GetImageRequest(image_id=first)).image.sha256, digest)
        same(
            gallery.VerifyImage(images.VerifyImageRequest(image_id=second), timeout=60).whole, True
        )
        same(
            {
                known.id
                for known in gallery.ListImages(images.ListImagesRequest(patient_id=patient)).images
            },
            {first, second},
        )

    with step("follow every change once, across two watches"):
        changes = Service(audit_pb2_grpc.ChangeServiceStub, system)
        last = confirmed(diary.Book(booking(40)))
        half = []
        for start in (begin, None):
            start = start or half[-1].change.index + 1
            stop = begin + (last - begin) // 2 if start == begin else last
            half += changes.Watch(
                audit.WatchRequest(from_index=start, unit_id=unit),
                timeout=60,
                enough=lambda message, stop=stop: (
                    message.WhichOneof("event") == "change" and message.change.index >= stop
                ),
            )
        told = [
            (message.change.index, message.change.object_id, message.change.version)
            for message in half
            if message.WhichOneof("event") == "change"
        ]
        same(told, sorted(told))
        same(
            [object_id for _, object_id, version in told if object_id in booked and version == 1],
            booked,
        )
    if "auditor" in roles:
        with step("find both writes and both reads of the record in the trail, and verify it"):
            trail = Service(audit_pb2_grpc.AuditServiceStub, roles["auditor"])
            noted = []
            for _ in range(30):  # reads are noted at once and listed a little later
                entries = trail.ListEntries(
                    audit.ListEntriesRequest(
                        patient_id=patient, module=audit.MODULE_RECORDS, page_size=500
                    )
                ).entries
                noted = [
                    (entry.role, entry.version) for entry in entries if entry.object_id == record
                ]
                if len(noted) == 4:
                    break
                time.sleep(1)
            same(sorted(noted), [("integration", 1)] * 2 + [("integration", 2)] * 2)
            same(trail.VerifyTrail(audit.VerifyTrailRequest(), timeout=60).whole, True)
    else:
        step.say("skipped", "find the record in the trail", "no certificate of the role auditor")


def reflection(channel):
    """PyPI's package calls the older v1alpha; the messages of v1 are the same."""
    from grpc_reflection.v1alpha import reflection_pb2

    call = channel.stream_stream(
        "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
        reflection_pb2.ServerReflectionRequest.SerializeToString,
        reflection_pb2.ServerReflectionResponse.FromString,
    )
    return next(
        iter(call(iter([reflection_pb2.ServerReflectionRequest(list_services="")]), timeout=10))
    )


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--config", metavar="DIR")
    parser.add_argument("--endpoint", action="append", default=[], metavar="HOST:PORT")
    parser.add_argument("--ca", metavar="FILE")
    parser.add_argument("--cert", action="append", default=[], metavar="FILE")
    parser.add_argument("--fault", metavar="COMMAND")
    options = parser.parse_args()
    roles = identities(options)
    if "integration" not in roles:
        sys.exit("no certificate of the role integration for the whole network")
    step = Steps()
    run(step, roles, options.fault)
    print(", ".join(f"{count} {how}" for how, count in step.ended.items()))
    sys.exit(step.ended["FAILED"] > 0)


if __name__ == "__main__":
    main()
