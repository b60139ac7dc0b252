//! Decrypts and writes out every item of a state. Units, professionals and rooms come first, because other items refer to them.

mod files;
mod held;
mod import_state;
mod pending;
mod staff;
mod withdrawn;

use super::convert;
use super::output::{AGENDA_TABLE, OutputFiles, PATIENTS_TABLE, local_time};
use crate::archive::arguments::ProgressPrinter;
use anyhow::{Context as _, Result};
use minicbor::Decode;
use plantao_client::record_fingerprint::fingerprint;
use plantao_fhir::with_retirement;
use plantao_fhir_read::is_fhir_id;
use plantao_import::{CLUSTER_LABEL, ExtractedStateLine};
use plantao_json::{Object, object};
use plantao_net::id::{LabelKind, id_for_label};
use plantao_net::time::TIME_MS_MIN;
use plantao_node_clinic::imports::ImportedBooking;
use plantao_node_clinic::pipeline::booking_details::BookingDetails;
use plantao_node_clinic::pipeline::{DemographicsContent, Error};
use plantao_node_clinic::plaintext::RowDecryptor;
use plantao_node_clinic::scan::{ItemCounts, scan_rows};
use plantao_node_rules::clinic::agenda::TextKind;
use plantao_node_rules::clinic::imports::ImportSubject;
use plantao_node_rules::command::{AppointmentState, Sealed};
use plantao_node_rules::model::outcome::Resource;
use plantao_node_rules::rows::{
    AppointmentRow, ConsentRow, PatientRow, PatientVersionRow, PractitionerRow, RecordRow, RoomRow, UnitRow, prefix,
};
use plantao_node_rules::{rows, *};
use plantao_node_store::crypto::FrameKind;
use plantao_text::{Phrase, text};
use sha2::{Digest as _, Sha256};
use std::collections::BTreeMap;

/// Gives a verified chunk, if the source has it.
pub(super) type ChunkFetcher<'a> = &'a dyn Fn(ChunkId) -> Result<Option<Vec<u8>>>;

/// A method that writes out one row, given its id.
type RowWriter<E, T> = fn(&mut E, [u8; 16], &T) -> Result<()>;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum VersionSelection {
    Current,
    All,
}

#[derive(Default)]
pub(super) struct ExtractTotals {
    pub(super) counts: ItemCounts,
    pub(super) erased_patients: u64,
    pub(super) pending_items: u64,
    pub(super) held_items: u64,
    pub(super) audit_trail_entries: u64,
    /// Patients of imports, present or erased, whom the next import of their source cannot find by their label.
    pub(super) without_label: u64,
    /// The images that lack a chunk, each with whether an operator has accepted the loss.
    pub(super) incomplete_images: Vec<(ImageId, bool)>,
}

/// A unit, a professional or a room.
#[derive(Clone)]
struct DirectoryEntry {
    fhir_id: String,
    name: String,
}

pub(super) struct Extractor<'a> {
    plain: RowDecryptor<'a>,
    out: OutputFiles,
    chunks: ChunkFetcher<'a>,
    versions: VersionSelection,
    /// Units, professionals and rooms, keyed by row prefix and id.
    directory: BTreeMap<(u8, [u8; 16]), DirectoryEntry>,
    authors: BTreeMap<ActorId, String>,
    numbering: import_state::PatientNumberPatterns,
    /// Notes about labels are held back, because they must be written after the origins of all patients.
    notes: Vec<ExtractedStateLine>,
    totals: ExtractTotals,
}

/// One version of a document, as `index.ndjson` and `versions.ndjson` list it.
struct DocumentVersion<'a> {
    folder: &'a str,
    id: [u8; 16],
    patient: PatientId,
    kind: &'a str,
    version: u32,
}

/// Who made a version, when and why.
struct VersionAuthorship<'a> {
    at: ClusterTime,
    by: ActorId,
    /// The encrypted reason, and the version that its encryption is bound to.
    reason: Option<(u32, &'a Sealed)>,
}

/// A row that is left out of the extract if the undo of an import has withdrawn its patient.
trait PatientOwnedRow: for<'b> Decode<'b, ()> {
    fn patient(&self, _id: [u8; 16]) -> Option<PatientId> {
        None
    }
}

impl PatientOwnedRow for UnitRow {}
impl PatientOwnedRow for PractitionerRow {}
impl PatientOwnedRow for RoomRow {}
/// A pending item stays in the extract even then, because a person still has to resolve it.
impl PatientOwnedRow for rows::PendingRow {}

impl PatientOwnedRow for PatientRow {
    fn patient(&self, id: [u8; 16]) -> Option<PatientId> {
        Some(PatientId::from_bytes(id))
    }
}

macro_rules! of_patient {
    ($($row:ty),*) => {$(
        impl PatientOwnedRow for $row {
            fn patient(&self, _: [u8; 16]) -> Option<PatientId> {
                self.patient.into()
            }
        }
    )*};
}
of_patient!(AppointmentRow, rows::ConsentRow, rows::RecordRow, rows::ImageRow);

impl<'a> Extractor<'a> {
    pub(super) fn new(
        plain: RowDecryptor<'a>,
        out: OutputFiles,
        chunks: ChunkFetcher<'a>,
        versions: VersionSelection,
    ) -> Self {
        let (directory, authors, numbering, notes, totals) = Default::default();
        Self { plain, out, chunks, versions, directory, authors, numbering, notes, totals }
    }

    pub(super) fn run(mut self) -> Result<ExtractTotals> {
        self.write_import_state(&ExtractedStateLine::Cluster { id: uuid(self.plain.id_from_label(CLUSTER_LABEL)?) })?;
        self.write_each(prefix::UNIT, Self::write_unit)?;
        self.write_each(prefix::PRACTITIONER, Self::write_practitioner)?;
        self.write_each(prefix::ROOM, Self::write_room)?;
        self.write_people()?;
        self.write_import_sources()?;
        self.totals.counts.patients = self.write_each(prefix::PATIENT, Self::patient)?;
        self.totals.without_label += self.find_and_write_unstored_labels()?;
        self.write_erasure_tokens()?;
        // Overbookings (encaixes) are written last, because an import makes the later of two overlapping bookings the encaixe.
        for is_encaixe in [false, true] {
            let is_due = |row: &AppointmentRow| row.encaixe.is_some() == is_encaixe;
            self.totals.counts.bookings +=
                self.write_each_matching(prefix::APPOINTMENT, is_due, Self::write_booking)?;
        }
        self.totals.counts.consents = self.write_each(prefix::CONSENT, Self::write_consent)?;
        self.totals.counts.records = self.write_each(prefix::RECORD, Self::write_record)?;
        self.totals.counts.images =
            self.write_each(prefix::IMAGE, Self::write_image_or_document)? - self.totals.incomplete_images.len() as u64;
        self.write_marks_without_items()?;
        self.write_undone_imports()?;
        self.totals.pending_items = self.write_each(prefix::PENDING, Self::write_pending_item)?;
        self.totals.audit_trail_entries = self.write_audit_trail()?;
        self.out.finish()?;
        Ok(self.totals)
    }

    /// Writes the items of one kind, apart from those of erased, hidden or withdrawn patients, and counts them.
    fn write_each<T: PatientOwnedRow>(&mut self, kind: u8, write: RowWriter<Self, T>) -> Result<u64> {
        self.write_each_matching(kind, |_| true, write)
    }

    fn write_each_matching<T: PatientOwnedRow>(
        &mut self,
        kind: u8,
        is_due: impl Fn(&T) -> bool,
        write: RowWriter<Self, T>,
    ) -> Result<u64> {
        let mut count = 0;
        let progress = ProgressPrinter::new();
        for item in scan_rows(self.plain.view(), kind) {
            let (id, row): (_, T) = item?;
            let written = match row.patient(id) {
                _ if !is_due(&row) => continue,
                Some(patient) if clinic::imports::is_erased_or_hidden(self.plain.view(), patient)? => {
                    Err(Error::Erased.into())
                }
                Some(patient) if rows::is_withdrawn(self.plain.view(), patient)? => continue,
                _ => write(self, id, &row),
            };
            match written {
                Ok(()) => count += 1,
                Err(error) if matches!(error.downcast_ref(), Some(Error::Erased)) => {
                    self.totals.erased_patients += u64::from(kind == prefix::PATIENT)
                }
                Err(error) => return Err(error.context(text!("server-cannot-written-out", id = uuid(id)))),
            }
            progress.print_if_due(text!("server-counts-and-more", counts = self.totals.counts, count));
        }
        Ok(count)
    }

    fn directory_entry(&self, kind: u8, id: &[u8; 16]) -> Result<DirectoryEntry> {
        self.directory.get(&(kind, *id)).cloned().context(Phrase("server-refers-to-unit"))
    }

    fn write_unit(&mut self, id: [u8; 16], row: &UnitRow) -> Result<()> {
        let content = self.plain.decrypt_directory(UnitId::from_bytes(id), &id, &row.content)?;
        let organization = plantao_fhir::organization_resource(&row.slug, &content.name, &content.document);
        let organization = with_retirement(organization, row.retired_at.map(ClusterTime::millis));
        self.out.append_line("organizations.ndjson", organization)?;
        self.directory.insert((prefix::UNIT, id), DirectoryEntry { fhir_id: row.slug.clone(), name: content.name });
        let zone = rows::unit_zone(self.plain.view(), UnitId::from_bytes(id))?;
        zone.map_or(Ok(()), |zone| self.write_import_state(&ExtractedStateLine::Zone { unit: row.slug.clone(), zone }))
    }

    fn write_practitioner(&mut self, id: [u8; 16], row: &PractitionerRow) -> Result<()> {
        let content = self.plain.decrypt_directory(row.unit, &id, &row.content)?;
        // The ids of bookings may derive from this id, so it must stay the same in the cluster that imports the extract.
        let fhir_id = fhir_label_of(LabelKind::Practitioner, id, &content.label).unwrap_or_else(|| uuid(id));
        let unit = self.directory_entry(prefix::UNIT, row.unit.as_bytes())?.fhir_id;
        self.out.append_line("roles.ndjson", plantao_fhir::practitioner_role(&fhir_id, &unit))?;
        let practitioner = plantao_fhir::practitioner_resource(&fhir_id, &content.name, &content.document);
        let practitioner = with_retirement(practitioner, row.retired_at.map(ClusterTime::millis));
        self.out.append_line("practitioners.ndjson", practitioner)?;
        self.directory.insert((prefix::PRACTITIONER, id), DirectoryEntry { fhir_id, name: content.name });
        self.write_agenda_blocks(Resource::Practitioner(PractitionerId::from_bytes(id)), id, row.unit)
    }

    fn write_room(&mut self, id: [u8; 16], row: &RoomRow) -> Result<()> {
        let content = self.plain.decrypt_directory(row.unit, &id, &row.content)?;
        let unit = self.directory_entry(prefix::UNIT, row.unit.as_bytes())?;
        let fhir_id = fhir_label_of(LabelKind::Room, id, &content.label).unwrap_or_else(|| uuid(id));
        let location = plantao_fhir::location_resource(&fhir_id, &unit.fhir_id, &content.name, &content.document);
        self.out.append_line("locations.ndjson", with_retirement(location, row.retired_at.map(ClusterTime::millis)))?;
        self.directory.insert((prefix::ROOM, id), DirectoryEntry { fhir_id, name: content.name });
        self.write_agenda_blocks(Resource::Room(RoomId::from_bytes(id)), id, row.unit)
    }

    fn decrypt_patient(&self, patient: PatientId, version: u32) -> Result<(DemographicsContent, PatientVersionRow)> {
        let stored =
            rows::patient_version(self.plain.view(), patient, version)?.context(Phrase("server-version-missing"))?;
        Ok((self.plain.decrypt_demographics(patient, version, &stored.content)?, stored))
    }

    fn patient(&mut self, id: [u8; 16], row: &PatientRow) -> Result<()> {
        let patient = PatientId::from_bytes(id);
        let unit = self.directory_entry(prefix::UNIT, row.unit.as_bytes())?;
        let document = DocumentVersion { folder: "patients", id, patient, kind: "Patient", version: row.version };
        let (person, _) = self.decrypt_patient(patient, row.version)?;
        let group = rows::merged_registrations(self.plain.view(), patient)?;
        let resource = convert::patient_to_fhir(patient, &unit.fhir_id, &person, &group).to_string();
        let bytes = if person.document.is_empty() { resource.as_bytes() } else { &person.document };
        self.write_current_version(&document, bytes)?;
        self.out.append_line("patients.ndjson", resource)?;
        if rows::has_objection(self.plain.view(), patient)? {
            let objection = plantao_fhir::objection_resource(convert::patient_id_to_wire(patient));
            self.out.append_line("records.ndjson", objection)?;
        }
        let DemographicsContent { name, cpf, birth_date, phones, email, .. } = &person;
        let main = group.first().filter(|main| **main != patient).map(ToString::to_string).unwrap_or_default();
        let social_name = person.social_name.clone().unwrap_or_default();
        let cells: [&str; 9] =
            [name, cpf, birth_date, &phones.join(" "), email, &unit.name, &uuid(id), &main, &social_name];
        self.out.append_row(PATIENTS_TABLE, &cells)?;
        self.write_held_items(patient)?;
        if let Some(imported) = self.import_status(ImportSubject::Patient(patient))? {
            let (first, _) = self.decrypt_patient(patient, 1)?;
            let (last, _) = self.decrypt_patient(patient, imported.now.imported_version())?;
            let label = self.find_source_label(patient, row.unit, &imported.source, [&first, &last])?;
            let has_own_uuid = String::from_utf8_lossy(&last.document).contains(&uuid(id));
            self.totals.without_label += u64::from(label.is_none() && !has_own_uuid);
            self.write_origin(imported, label, &[Sha256::digest(&last.document).into()])?;
        }
        for version in self.history_versions_to_write(row.version) {
            let (person, stored) = self.decrypt_patient(patient, version)?;
            let change =
                VersionAuthorship { at: stored.at, by: stored.by, reason: Some(version).zip(stored.reason.as_ref()) };
            let resource = convert::patient_to_fhir(patient, &unit.fhir_id, &person, &[]).to_string();
            self.write_history_version(&DocumentVersion { version, ..document }, &change, resource.as_bytes())?;
        }
        Ok(())
    }

    fn write_booking(&mut self, id: [u8; 16], row: &AppointmentRow) -> Result<()> {
        let view = self.plain.view();
        let &AppointmentRow { patient, slot, .. } = row;
        let appointment = AppointmentId::from_bytes(id);
        let newest = rows::patient(view, patient)?.context(Phrase("server-patient-missing"))?.version;
        let (person, _) = self.decrypt_patient(patient, newest)?;
        let open = |walk: &Self, (version, frame): (u32, &Sealed)| {
            walk.plain.decrypt_for_patient(patient, &id, version, FrameKind::Appointment, frame)
        };
        let stored = open(self, row.document_ciphertext(row.document.as_ref()))?;
        let resource = |walk: &Self, then: &rows::AppointmentVersionRow| {
            let slot = then.slot;
            let service = then.corrections[TextKind::Service].as_ref();
            let service = service.map(|it| open(walk, (it.version, &it.text))).transpose()?;
            let practitioner = &walk.directory_entry(prefix::PRACTITIONER, slot.practitioner.as_bytes())?.fhir_id;
            let room = &walk.directory_entry(prefix::ROOM, slot.room.as_bytes())?.fhir_id;
            let booking = plantao_fhir::BookingRow {
                patient: convert::patient_id_to_wire(patient),
                practitioner,
                room,
                start_ms: slot.interval.start.millis(),
                end_ms: slot.interval.end.millis(),
                state: convert::appointment_state_to_wire(then.state),
                document: &open(walk, row.document_ciphertext(then.document.as_ref()))?,
                service: service.as_deref().map(Vec::as_slice),
            };
            anyhow::Ok(plantao_fhir::appointment_resource(&uuid(id), &booking))
        };
        let document =
            DocumentVersion { folder: "appointments", id, patient, kind: "Appointment", version: row.version };
        let now = resource(self, &rows::AppointmentVersionRow::from_booking(row))?;
        let now = plantao_fhir::with_confirmation(now, row.confirmed_at.is_some()).to_string();
        self.write_current_version(&document, if stored.is_empty() { now.as_bytes() } else { &stored })?;
        // A superseded booking is left out: it has another id in its source, and the importing cluster must find that one.
        let mark = rows::import_mark(view, ImportSubject::Booking(appointment))?;
        if !mark.is_some_and(|mark| mark.is_superseded && mark.version == row.version) {
            self.out.append_line("appointments.ndjson", now)?;
        }
        let encaixe =
            row.encaixe.as_ref().map(|frame| self.plain.encaixe_reason(slot.unit, appointment, frame)).transpose()?;
        let zone = self.out.zone(rows::unit_zone(view, slot.unit)?.as_deref());
        let cells: [&str; 11] = [
            &local_time(slot.interval.start, &zone),
            &local_time(slot.interval.end, &zone),
            &self.directory_entry(prefix::UNIT, slot.unit.as_bytes())?.name,
            &self.directory_entry(prefix::PRACTITIONER, slot.practitioner.as_bytes())?.name,
            &self.directory_entry(prefix::ROOM, slot.room.as_bytes())?.name,
            &person.name,
            &person.phones.join(" "),
            state_in_portuguese(row.state),
            &String::from_utf8_lossy(encaixe.as_deref().map_or(&[], Vec::as_slice)),
            &uuid(id),
            zone.iana_name().unwrap_or_default(),
        ];
        let texts = self.plain.decrypt_texts(appointment, row, &row.corrections)?;
        self.out
            .append_row(AGENDA_TABLE, &Vec::from_iter(cells.into_iter().chain(texts.0.iter().map(String::as_str))))?;
        if let Some(imported) = self.import_status(ImportSubject::Booking(appointment))?
            && let Some(then) = rows::appointment_version(view, appointment, imported.now.imported_version())?
        {
            let texts = self.plain.decrypt_texts(appointment, row, &then.corrections)?;
            let details = BookingDetails { texts, is_confirmed: then.confirmed_at.is_some() };
            let imported_digests = ImportedBooking { patient, slot: then.slot, state: then.state, details }.digest();
            self.write_origin(imported, None, &[imported_digests])?;
        }
        for version in self.history_versions_to_write(row.version) {
            // Clusters below format level 3 kept no earlier versions of a booking.
            let Some(then) = rows::appointment_version(view, appointment, version)? else { continue };
            let reason = Some(then.reason_version).zip(then.reason.as_ref());
            let change = VersionAuthorship { at: then.at, by: then.by, reason };
            let resource = resource(self, &then)?.to_string();
            self.write_history_version(&DocumentVersion { version, ..document }, &change, resource.as_bytes())?;
        }
        Ok(())
    }

    fn write_consent(&mut self, id: [u8; 16], row: &ConsentRow) -> Result<()> {
        let stored = rows::consent_version(self.plain.view(), ConsentId::from_bytes(id), 1)?
            .context(Phrase("server-document-missing"))?;
        let bytes = self.plain.decrypt_for_patient(row.patient, &id, 1, FrameKind::Consent, &stored.content)?;
        let document =
            DocumentVersion { folder: "consents", id, patient: row.patient, kind: "Consent", version: row.version };
        self.write_current_version(&document, &bytes)?;
        if let Some(imported) = self.import_status(ImportSubject::Consent(ConsentId::from_bytes(id)))? {
            self.write_origin(imported, None, &[Sha256::digest(&bytes).into()])?;
        }
        Ok(self.out.append_line("records.ndjson", convert::consent_to_fhir(&uuid(id), row, &bytes))?)
    }

    fn write_record(&mut self, id: [u8; 16], row: &RecordRow) -> Result<()> {
        let open = |plain: &RowDecryptor<'_>, version| {
            let stored = rows::record_version(plain.view(), RecordId::from_bytes(id), version)?
                .context(Phrase("server-version-missing"))?;
            let bytes = plain.decrypt_for_patient(row.patient, &id, version, FrameKind::Record, &stored.content)?;
            anyhow::Ok((bytes, stored))
        };
        let document =
            DocumentVersion { folder: "records", id, patient: row.patient, kind: &row.kind, version: row.version };
        let (bytes, _) = open(&self.plain, row.version)?;
        let by = open(&self.plain, 1).map(|(_, first)| first.by)?;
        let unit = self.directory_entry(prefix::UNIT, row.unit.as_bytes())?.fhir_id;
        let ending = if row.withdrawn_in.is_some() { ".withdrawn" } else { "" };
        let file = self.write_document_file(&document, format!("records/{}{ending}", uuid(id)), &bytes)?;
        let mut line = object! {
            authored_at: Option<String> = (row.authored_at.millis() > TIME_MS_MIN)
                .then(|| convert::format_time(row.authored_at)),
            unit: &str = &unit,
            by: String = by.to_string(),
            author: Option<&String> = self.authors.get(&by),
            ..file,
        };
        let subject = ImportSubject::Record(RecordId::from_bytes(id));
        let imported = self.import_status(subject)?;
        let imported_digests =
            imported.as_ref().map(|status| open(&self.plain, status.now.imported_version())).transpose()?;
        let imported_digests =
            imported_digests.map(|(bytes, _)| [Sha256::digest(&bytes).into(), fingerprint(&bytes)]).unwrap_or_default();
        if let Some(version) = row.withdrawn_in {
            self.write_withdrawn_record(subject, row.patient, &imported_digests)?;
            // A withdrawn record stays in the extract, but an import must not put it back into the chart.
            let frame = open(&self.plain, version).map(|(_, stored)| stored.reason.unwrap_or_default())?;
            let reason = self.plain.decrypt_for_patient(row.patient, &id, version, FrameKind::Reason, &frame)?;
            line.extend(object! { withdrawn: &str = &String::from_utf8_lossy(&reason) });
        } else {
            let mut resource = convert::record_to_fhir(&uuid(id), row, &bytes);
            // An imported record keeps the authorship that its source gave it. The person who imported it is not its author.
            let author = self.authors.get(&by).filter(|_| imported.is_none()).map(String::as_str);
            if imported.as_ref().is_none_or(|status| status.now.is_changed_by_staff())
                || rows::patient(self.plain.view(), row.patient)?.is_none_or(|patient| patient.unit != row.unit)
            {
                resource = plantao_fhir::with_authorship(resource, row.authored_at.millis(), &unit, author);
            }
            self.out.append_line("records.ndjson", resource)?;
            if let Some(imported) = imported {
                self.write_origin(imported, None, &imported_digests)?;
            }
        }
        self.out.append_line("index.ndjson", line)?;
        for version in self.history_versions_to_write(row.version) {
            let (bytes, stored) = open(&self.plain, version)?;
            let change =
                VersionAuthorship { at: stored.at, by: stored.by, reason: Some(version).zip(stored.reason.as_ref()) };
            self.write_history_version(&DocumentVersion { version, ..document }, &change, &bytes)?;
        }
        Ok(())
    }

    /// Returns the range of versions to write: all versions of a changed item if they were requested, and otherwise none.
    fn history_versions_to_write(&self, current: u32) -> std::ops::RangeInclusive<u32> {
        1..=if self.versions == VersionSelection::All && current > 1 { current } else { 0 }
    }

    fn write_current_version(&mut self, document: &DocumentVersion<'_>, bytes: &[u8]) -> Result<()> {
        let line = self.write_document_file(document, format!("{}/{}", document.folder, uuid(document.id)), bytes)?;
        Ok(self.out.append_line("index.ndjson", line)?)
    }

    fn write_history_version(
        &mut self,
        document: &DocumentVersion<'_>,
        change: &VersionAuthorship<'_>,
        bytes: &[u8],
    ) -> Result<()> {
        let path = format!("{}/{}.v{}", document.folder, uuid(document.id), document.version);
        let mut line = self.write_document_file(document, path, bytes)?;
        line.extend(object! {
            at: String = convert::format_time(change.at),
            by: String = change.by.to_string(),
            author: Option<&String> = self.authors.get(&change.by),
        });
        if let Some((version, frame)) = change.reason {
            let reason =
                self.plain.decrypt_for_patient(document.patient, &document.id, version, FrameKind::Reason, frame)?;
            line.extend(object! { reason: &str = &String::from_utf8_lossy(&reason) });
        }
        Ok(self.out.append_line("versions.ndjson", line)?)
    }

    fn write_document_file(&self, document: &DocumentVersion<'_>, path: String, bytes: &[u8]) -> Result<Object> {
        std::fs::write(self.out.path(&path), bytes)?;
        let DocumentVersion { patient, kind, version, .. } = document;
        Ok(object! {
            path: &str = &path,
            patient: String = patient.to_string(),
            kind: &str = kind,
            version: u32 = *version,
            bytes: usize = bytes.len(),
        })
    }
}

fn uuid(id: [u8; 16]) -> String {
    plantao_client::Id::from_bytes(id).to_string()
}

/// Returns the label if it is a valid FHIR id and an import derives `id` from it.
fn fhir_label_of(kind: LabelKind, id: [u8; 16], label: &str) -> Option<String> {
    (is_fhir_id(label) && *id_for_label(kind, label).as_bytes() == id).then(|| label.to_owned())
}

const fn state_in_portuguese(state: AppointmentState) -> &'static str {
    match state {
        AppointmentState::Booked => "agendado",
        AppointmentState::Arrived => "chegou",
        AppointmentState::Closed => "atendido",
        AppointmentState::Cancelled => "cancelado",
        AppointmentState::NoShow => "faltou",
    }
}
