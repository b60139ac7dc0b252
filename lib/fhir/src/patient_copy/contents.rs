//! Turns the items of `ReadCopy` into the entries of the ZIP. No entry is named after a person or after a user's text.
//!
//! ```text
//! index.html  cadastro.html  agendamentos.html  prontuario.html  consentimentos.html  arquivos.html  acessos.html
//! fhir/*.ndjson          as `plantaod extract` names them, and files.ndjson
//! anexos/ID-vN-N.pdf     what a record or a consent holds that is no text
//! imagens/ID.jpg         documentos/ID.pdf
//! ```

use super::html::{Html, Section};
use super::pages::{self, RecordVersion, SlotNames, Unit};
use super::zip_writer::ZipStream;
use super::{CopySummary, ExportError};
use crate::readable::{self, AllergyAnswer, Medicine, RecordSummary, access};
use crate::{BookingRow, ConsentRow, RecordRow};
use bytes::Bytes;
use jiff::tz::TimeZone;
use plantao_client::clinical::AllergyStatus;
use plantao_client::images::{document_extension, extension};
use plantao_client::{Error, Id, patients};
use plantao_import_items::values::may_name_allergy;
use plantao_messages::Lang;
use plantao_net::time::{ZONE_DEFAULT, find_zone};
use plantao_proto::public::v1::{self, copy_item::Item};
use plantao_text::Phrase;
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::io;

/// A longer list of resources continues in another file.
const LIST_BYTES_MAX: usize = 2 << 20;
fn out_of_order_error() -> Error {
    Error::Protocol(Phrase("client-items-of-copy-out").local())
}

/// An image or a document whose bytes are still to be copied.
pub(super) struct PendingFile {
    pub(super) id: Id,
    pub(super) path: String,
    pub(super) sha256: Vec<u8>,
}

pub(super) struct CopyContents<'a> {
    pub(super) archive: &'a mut ZipStream,
    number: u32,
    created_ms: i64,
    /// The line below the title of each page.
    subtitle: String,
    /// All registrations, the main one first. An item of any other patient stops the export.
    group: Vec<Id>,
    directory: NameDirectory,
    lists: NdjsonFiles,
    registrations: Section,
    bookings: Section,
    chart: Section,
    consents: Section,
    files: Section,
    accesses: Section,
    /// The versions of the record that is being read, and the last version's document.
    versions: Vec<RecordVersion>,
    document: Bytes,
    originals: Vec<PendingFile>,
    summary: CopySummary,
    /// The gaps that the cluster reported for any page of the response.
    gaps: Vec<v1::Gap>,
    pub(super) denial: Option<v1::AllergyDenial>,
    /// The titles of the allergies that apply, by record id.
    allergies: BTreeMap<Bytes, String>,
    /// The current version of each record that names a medicine.
    medicines: BTreeMap<Bytes, (v1::RecordHead, RecordSummary)>,
    has_possible_allergy: bool,
}

impl<'a> CopyContents<'a> {
    pub(super) fn add_gaps(&mut self, gaps: Vec<v1::Gap>) {
        let identity = |gap: &v1::Gap| (gap.kind, gap.unit_id.clone(), gap.until_ms);
        for gap in gaps {
            if !self.gaps.iter().any(|known| identity(known) == identity(&gap)) {
                self.gaps.push(gap);
            }
        }
    }

    pub(super) fn new(number: u32, created_ms: i64, archive: &'a mut ZipStream) -> Self {
        Self {
            archive,
            number,
            created_ms,
            subtitle: String::new(),
            group: Vec::new(),
            directory: NameDirectory { names: BTreeMap::new(), used: BTreeMap::new(), home_zone: zone_by_name("") },
            lists: NdjsonFiles::default(),
            registrations: Section::new(&pages::REGISTRATIONS),
            bookings: Section::new(&pages::BOOKINGS),
            chart: Section::new(&pages::CHART),
            consents: Section::new(&pages::CONSENTS),
            files: Section::new(&pages::FILES),
            accesses: Section::new(&pages::ACCESSES),
            versions: Vec::new(),
            document: Bytes::new(),
            originals: Vec::new(),
            summary: CopySummary::default(),
            gaps: Vec::new(),
            denial: None,
            allergies: BTreeMap::new(),
            medicines: BTreeMap::new(),
            has_possible_allergy: false,
        }
    }

    /// Adds one page of the node's response.
    pub(super) fn add(&mut self, names: Vec<v1::NamedEntry>, items: Vec<v1::CopyItem>) -> Result<(), ExportError> {
        names.into_iter().for_each(|entry| self.directory.add_entry(entry));
        for item in items {
            // A newer node may know a kind that this program would leave out of the copy.
            match item.item.ok_or(Error::Protocol(Phrase("client-copy-item-needs-newer-program").local()))? {
                Item::Patient(patient) => self.add_registration(&patient, &item.earlier)?,
                Item::Access(access) => self.add_access(&access)?,
                Item::Appointment(booking) => self.add_booking(&booking, &item.earlier)?,
                Item::Consent(consent) => self.add_consent(&consent)?,
                Item::Record(record) => self.add_version(record)?,
                Item::Image(file) | Item::Document(file) => self.add_file(&file)?,
            }
        }
        // The first page gives the patient's time zone, and comes before any access.
        let format_time = |ms| readable::format_time(ms, &self.directory.home_zone);
        let dropped = self.gaps.iter().filter(|gap| gap.kind() == v1::GapKind::DroppedTrail);
        self.accesses.omissions =
            dropped.map(|gap| readable::dropped_trail_sentence(Lang::PtBr, gap, &format_time)).collect();
        Ok(())
    }

    /// Writes everything but the originals.
    pub(super) fn finish(mut self) -> Result<(CopySummary, Vec<PendingFile>), ExportError> {
        if self.group.is_empty() {
            return Err(out_of_order_error().into());
        }
        self.end_record()?;
        let medicines = self.medicine_summary();
        let allergies = self.allergy_summary();
        let archive = self.archive;
        let mut sections = [self.registrations, self.bookings, self.chart, self.consents, self.files, self.accesses];
        sections.iter_mut().try_for_each(|section| section.write_page(&self.subtitle, archive))?;
        self.summary.gaps = self.gaps.len() as u64;
        self.gaps.retain(|gap| gap.kind() != v1::GapKind::DroppedTrail);
        let gaps =
            readable::gap_sentences(Lang::PtBr, &self.gaps, &|ms| readable::format_time(ms, &self.directory.home_zone));
        let may_be_mixed = self.gaps.iter().any(|gap| gap.kind() == v1::GapKind::Separated);
        let alerts = [vec![allergies], medicines].concat();
        let index =
            pages::render_index(&self.subtitle, &self.summary, &gaps, &alerts, may_be_mixed, sections.each_ref());
        archive.add_compressed("index.html", [index.as_bytes()])?;
        for (list, resource) in self.directory.fhir_resources() {
            self.lists.add(list, resource, archive)?;
        }
        self.lists.finish(archive)?;
        Ok((self.summary, self.originals))
    }

    fn allergy_summary(&self) -> String {
        let answer = match self.has_possible_allergy {
            _ if !self.allergies.is_empty() => {
                return format!("Alergias: {}", Vec::from_iter(self.allergies.values().cloned()).join("; "));
            }
            true => AllergyAnswer::in_doubt(),
            false => AllergyAnswer::from_denial(self.denial.as_ref(), &self.directory.home_zone),
        };
        format!("{} · {}", answer.title, answer.detail)
    }

    fn medicine_summary(&self) -> Vec<String> {
        let all = Medicine::group_records(self.medicines.values().collect(), |(head, summary)| (head, summary));
        let line = |medicine: Medicine<&(_, RecordSummary)>| {
            let Medicine { newest: (_, summary), state_label: word, remark, .. } = medicine;
            let facts = summary.facts.iter().map(|fact| fact.label_prefix() + &fact.value);
            let parts = [format!("{word}: {}", summary.title)].into_iter().chain(facts).chain([remark]);
            Vec::from_iter(parts.filter(|part| !part.is_empty())).join(" · ")
        };
        all.into_iter().map(line).collect()
    }

    fn check_patient_in_group(&self, patient: &[u8]) -> Result<Id, Error> {
        let patient = parse_id(patient)?;
        let in_group = self.group.contains(&patient).then_some(patient);
        in_group.ok_or(Error::Protocol(Phrase("client-copy-item-of-another-patient").local()))
    }

    fn add_registration(&mut self, patient: &v1::Patient, earlier: &[v1::EarlierVersion]) -> Result<(), ExportError> {
        let own = parse_id(&patient.id)?;
        let unit = self.directory.use_unit(&patient.unit_id)?;
        if self.group.is_empty() {
            let registrations = std::iter::once(&patient.id).chain(&patient.duplicate_ids);
            self.group = registrations.map(|it| parse_id(it)).collect::<Result<_, _>>()?;
            self.directory.home_zone = self.directory.unit(unit).zone.clone();
            let who = patients::displayed_demographics(patient);
            let made = readable::format_time(self.created_ms, &self.directory.home_zone);
            self.subtitle =
                format!("{} · cópia feita em {made} · pedido {}", patients::display_name(&who), self.number);
        } else if !self.group.contains(&own) {
            self.check_patient_in_group(&patient.merged_into_id)?;
            self.group.push(own);
        }
        let who = patient.demographics.clone().unwrap_or_default();
        self.has_possible_allergy |=
            readable::extra_facts(&who.document).iter().any(|it| may_name_allergy(&it.label, &it.value));
        self.lists.add("patients", crate::patient_resource(own, &unit.to_string(), &who, &self.group), self.archive)?;
        self.summary.registrations += 1;
        let html = pages::render_registration(patient, earlier, &self.directory.unit(unit));
        Ok(self.registrations.add(0, html, &self.subtitle, self.archive)?)
    }

    fn add_access(&mut self, access: &v1::Access) -> io::Result<()> {
        let html = Html::table_row(&access::access_cells(access, &self.directory.home_zone));
        self.summary.accesses += 1;
        self.accesses.add(access.entry.as_ref().map_or(0, access::action_time_ms), html, &self.subtitle, self.archive)
    }

    fn add_booking(&mut self, booking: &v1::Appointment, earlier: &[v1::EarlierVersion]) -> Result<(), ExportError> {
        let slot = booking.slot.clone().unwrap_or_default();
        let unit = self.directory.use_unit(&slot.unit_id)?;
        let practitioner = parse_id(&slot.practitioner_id)?;
        let room = parse_id(&slot.room_id)?;
        self.directory.used.extend([(practitioner, EntryKind::Practitioner), (room, EntryKind::Room { unit })]);
        let version = BookingRow {
            patient: self.check_patient_in_group(&booking.patient_id)?,
            practitioner: &practitioner.to_string(),
            room: &room.to_string(),
            start_ms: slot.start_ms,
            end_ms: slot.end_ms,
            state: booking.state(),
            document: &booking.document,
            service: corrected_service(booking),
        };
        let resource = crate::appointment_resource(&parse_id(&booking.id)?.to_string(), &version);
        self.lists.add("appointments", resource, self.archive)?;
        let mut html = pages::render_booking(booking, &self.directory.slot_names(&slot)?);
        for version in earlier {
            let names = self.directory.slot_names(&version.slot.clone().unwrap_or_default())?;
            html.append(&pages::render_earlier_booking(version, &names));
        }
        self.summary.bookings += 1;
        Ok(self.bookings.add(slot.start_ms, html, &self.subtitle, self.archive)?)
    }

    fn add_consent(&mut self, consent: &v1::Consent) -> Result<(), ExportError> {
        let own = parse_id(&consent.id)?;
        let unit = self.directory.use_unit(&consent.unit_id)?;
        let row = ConsentRow {
            patient: self.check_patient_in_group(&consent.patient_id)?,
            purposes: &Vec::from_iter(consent.purposes()),
            from_ms: consent.valid_from_ms,
            end_ms: Some(consent.valid_until_ms).filter(|ms| *ms != 0),
            is_revoked: consent.revoked,
            document: &consent.document,
        };
        self.lists.add("records", crate::consent_resource(&own.to_string(), &row), self.archive)?;
        let place = self.directory.unit(unit);
        let mut summary = RecordSummary::from_document("Consent", &consent.document, consent.valid_from_ms, place.zone);
        // The document dates from the grant, so its state does not reflect a revocation.
        summary.states.clear();
        let body = write_document_files(&summary, &format!("{own}-consentimento"), self.archive)?;
        let html = pages::render_consent(consent, &place, &body);
        self.summary.consents += 1;
        Ok(self.consents.add(consent.valid_from_ms, html, &self.subtitle, self.archive)?)
    }

    fn add_version(&mut self, record: v1::ChartRecord) -> Result<(), ExportError> {
        let v1::ChartRecord { head, document, reason, author_name, .. } = record;
        let head = head.unwrap_or_default();
        self.check_patient_in_group(&head.patient_id)?;
        if self.versions.last().is_some_and(|last| last.head.id != head.id) {
            self.end_record()?;
        }
        // A gap would drop a version, or show an old one as the current one.
        if head.version as usize != self.versions.len() + 1 {
            return Err(out_of_order_error().into());
        }
        let unit = self.directory.use_unit(&head.unit_id)?;
        let summary =
            RecordSummary::from_document(&head.kind, &document, head.authored_ms, self.directory.unit(unit).zone);
        let body = write_document_files(&summary, &format!("{}-v{}", parse_id(&head.id)?, head.version), self.archive)?;
        self.medicines.remove(&head.id);
        if !head.withdrawn && readable::MEDICINE_KINDS.iter().any(|(kind, _)| *kind == head.kind) {
            let (title, facts) = (summary.title.clone(), summary.facts.clone());
            let brief = RecordSummary { title, facts, has_ended: summary.has_ended, ..Default::default() };
            self.medicines.insert(head.id.clone(), (head.clone(), brief));
        }
        self.allergies.remove(&head.id);
        if summary.allergy == Some(AllergyStatus::Present) && !head.withdrawn {
            let title = Some(summary.title).filter(|title| !title.is_empty());
            self.allergies.insert(head.id.clone(), title.unwrap_or_else(|| "veja o prontuário".to_owned()));
        }
        self.versions.push(RecordVersion { head, kind: summary.kind, author_name, reason, body });
        self.document = document;
        Ok(())
    }

    fn end_record(&mut self) -> Result<(), ExportError> {
        let versions = std::mem::take(&mut self.versions);
        let Some((current, earlier)) = versions.split_last() else { return Ok(()) };
        let head = &current.head;
        let row = RecordRow { patient: parse_id(&head.patient_id)?, kind: &head.kind, authored_ms: head.authored_ms };
        let line = crate::record_json_line(&parse_id(&head.id)?.to_string(), &row, &self.document);
        self.lists.add("records", line, self.archive)?;
        let html = pages::render_record(current, earlier, &self.directory.unit(parse_id(&head.unit_id)?));
        self.summary.records += 1;
        Ok(self.chart.add(head.authored_ms, html, &self.subtitle, self.archive)?)
    }

    fn add_file(&mut self, file: &v1::Image) -> Result<(), ExportError> {
        let own = parse_id(&file.id)?;
        let patient = self.check_patient_in_group(&file.patient_id)?;
        let unit = self.directory.use_unit(&file.unit_id)?;
        let (path, count) = match file.media_type() {
            v1::MediaType::Document => {
                (format!("documentos/{own}.{}", document_extension(&file.name)), &mut self.summary.documents)
            }
            image => (format!("imagens/{own}.{}", extension(image)), &mut self.summary.images),
        };
        *count += 1;
        let resource = crate::file_resource(&own.to_string(), patient, file, &format!("../{path}"));
        self.lists.add("files", resource, self.archive)?;
        let html = pages::render_file(file, &path, &self.directory.unit(unit));
        self.files.add(file.taken_ms, html, &self.subtitle, self.archive)?;
        self.originals.push(PendingFile { id: own, path, sha256: file.sha256.to_vec() });
        Ok(())
    }
}

fn parse_id(wire: &[u8]) -> Result<Id, Error> {
    Id::from_wire(wire).map_err(|_| Error::Protocol(Phrase("client-id-malformed").local()))
}

/// Writes a document's files under names that begin with `name`, and returns its text with links to them.
fn write_document_files(summary: &RecordSummary, name: &str, archive: &mut ZipStream) -> io::Result<Html> {
    let mut paths = Vec::new();
    for (file, number) in summary.files.iter().zip(1..) {
        let (_, extension) = file.media_type_and_extension();
        let path = format!("anexos/{name}-{number}.{extension}");
        archive.add_compressed(&path, [&file.bytes[..]])?;
        paths.push(path);
    }
    Ok(pages::render_document(summary, &paths))
}

/// Returns the service if it differs from the document's. A correction removes the document's codes for the service.
fn corrected_service(booking: &v1::Appointment) -> Option<&[u8]> {
    let document: Value = serde_json::from_slice(&booking.document).unwrap_or_default();
    let service = &document["serviceType"][0];
    let named = [&service["text"], &service["coding"][0]["display"], &document["description"]];
    (named.into_iter().find_map(Value::as_str).unwrap_or_default() != booking.service)
        .then_some(booking.service.as_bytes())
}

/// The units, professionals and rooms that the items name.
struct NameDirectory {
    names: BTreeMap<Id, (String, TimeZone)>,
    used: BTreeMap<Id, EntryKind>,
    /// The time zone of the main registration's unit.
    home_zone: TimeZone,
}

#[derive(Clone, Copy)]
enum EntryKind {
    Unit,
    Practitioner,
    Room { unit: Id },
}

impl NameDirectory {
    fn add_entry(&mut self, entry: v1::NamedEntry) {
        if let Ok(id) = parse_id(&entry.id) {
            self.names.entry(id).or_insert_with(|| (entry.name, zone_by_name(&entry.time_zone)));
        }
    }

    fn use_unit(&mut self, wire: &[u8]) -> Result<Id, Error> {
        let unit = parse_id(wire)?;
        self.used.insert(unit, EntryKind::Unit);
        Ok(unit)
    }

    fn name(&self, id: Id) -> &str {
        self.names.get(&id).map_or("sem nome", |(name, _)| name)
    }

    fn unit(&self, unit: Id) -> Unit<'_> {
        Unit { name: self.name(unit), zone: self.names.get(&unit).map_or(&self.home_zone, |(_, zone)| zone) }
    }

    fn slot_names(&self, slot: &v1::Slot) -> Result<SlotNames<'_>, Error> {
        let (practitioner, room) = (self.name(parse_id(&slot.practitioner_id)?), self.name(parse_id(&slot.room_id)?));
        Ok(SlotNames { unit: self.unit(parse_id(&slot.unit_id)?), practitioner, room })
    }

    /// Returns the FHIR resources of the used entries, each with the name of its list.
    fn fhir_resources(&self) -> impl Iterator<Item = (&'static str, Value)> {
        self.used.iter().map(|(id, used)| {
            let name = self.name(*id);
            let id = id.to_string();
            match used {
                EntryKind::Unit => ("organizations", crate::organization_resource(&id, name, &[])),
                EntryKind::Practitioner => ("practitioners", crate::practitioner_resource(&id, name, &[])),
                EntryKind::Room { unit } => ("locations", crate::location_resource(&id, &unit.to_string(), name, &[])),
            }
        })
    }
}

fn zone_by_name(name: &str) -> TimeZone {
    find_zone(name).or_else(|_| find_zone(ZONE_DEFAULT)).unwrap_or(TimeZone::UTC)
}

/// The files of the folder `fhir`. Maps each name to its buffered lines and the number of parts written.
#[derive(Default)]
struct NdjsonFiles {
    by_name: BTreeMap<&'static str, (String, u32)>,
}

impl NdjsonFiles {
    fn add(&mut self, name: &'static str, resource: impl Display, archive: &mut ZipStream) -> io::Result<()> {
        let (lines, parts) = self.by_name.entry(name).or_default();
        if lines.len() >= LIST_BYTES_MAX {
            *parts += 1;
            Self::write_part(name, *parts, &std::mem::take(lines), archive)?;
        }
        *lines += &format!("{resource}\n");
        Ok(())
    }

    fn finish(self, archive: &mut ZipStream) -> io::Result<()> {
        let mut files = self.by_name.into_iter();
        files.try_for_each(|(name, (lines, parts))| Self::write_part(name, parts + 1, &lines, archive))
    }

    fn write_part(name: &str, part: u32, lines: &str, archive: &mut ZipStream) -> io::Result<()> {
        let path = if part == 1 { format!("fhir/{name}.ndjson") } else { format!("fhir/{name}-{part}.ndjson") };
        archive.add_compressed(&path, [lines.as_bytes()])
    }
}
