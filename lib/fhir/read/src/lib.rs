//! FHIR R4 in any wrapping: NDJSON, single resources, arrays and Bundles. A resource's type decides what it becomes, whatever its
//! file is called.
//!
//! | FHIR | becomes |
//! |---|---|
//! | `Organization`, `Practitioner`, `Location`, `Patient` | a unit, a professional, a room, a patient ([`people`]) |
//! | `PractitionerRole` | the unit of its professional ([`index`]) |
//! | `Appointment` | a booking or a block ([`booking`]) |
//! | `Consent` | a consent, or the reason why it is none ([`consent`]) |
//! | any other resource about a patient | a record ([`record`]) |
//! | what is too large for a document | attachments ([`oversize`]) |
//!
//! The document of an NDJSON line is that line, byte for byte, without its line feed. Re-imports match on these bytes.

mod booking;
mod consent;
mod consent_wording;
mod index;
pub mod json;
mod names;
mod oversize;
mod people;
mod record;
mod reference;
pub mod resource;
pub mod split;
#[cfg(test)]
mod tests;

pub use booking::CONFIRMED_URL;
pub use consent::PURPOSE_SYSTEM;
pub use record::AUTHORSHIP_URL;
pub use reference::{is_cpf_system, is_fhir_id, referenced_id};

use bytes::Bytes;
use index::ReferenceIndex;
use plantao_import_items::fault::{Fault, SourceProblem};
use plantao_import_items::item::{ExportEntry, ExportPosition, Item, PatientRef, Phase};
use plantao_import_items::{APPOINTMENT_DOCUMENT_BYTES_MAX, DOCUMENT_BYTES_MAX, EntrySink};
use record::candidate_patients;
use resource::Resource;
use split::DamagedText;
use std::collections::HashMap;
use std::io::{self, BufRead};
use std::ops::ControlFlow;

/// Reads the FHIR files of one export. All of them are surveyed before one is read, because references cross files.
#[derive(Default)]
pub struct FhirReader {
    index: ReferenceIndex,
    /// Maps a part and the id in a patient's `fullUrl` to the patients' own differing ids. A damaged resource may use the URL.
    full_url_ids: HashMap<(u32, String), Vec<String>>,
}

/// Limits on `full_url_ids`: keys in all files, and patients per key. Some programs use the same `fullUrl` in every Bundle.
const FULL_URL_IDS_MAX: usize = 500_000;
const PATIENTS_PER_URL_MAX: usize = 32;

/// One FHIR file of an export.
#[derive(Clone, Copy)]
pub struct FhirFile {
    pub part: u32,
    /// Says which file of the standard layout this is.
    pub standard: Option<Phase>,
}

/// The result of the first pass over a file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct FhirSurvey {
    /// The number of resources, which is 0 if the file is not FHIR.
    pub resources: u32,
    /// The number of resources that are skipped because they concern no patient.
    pub skipped_resources: u32,
}

impl FhirReader {
    /// Reads a file for the first time. The entries are for counting:
    /// references to what comes later are not followed yet.
    pub fn survey(&mut self, file: FhirFile, text: &mut dyn BufRead, sink: EntrySink<'_>) -> io::Result<FhirSurvey> {
        let mut surveyed = FhirSurvey::default();
        for_each_resource(file, text, sink, &mut |resource, position, sink| {
            self.index.add_resource(resource);
            self.index_patient_full_url(file.part, resource);
            surveyed.resources = surveyed.resources.saturating_add(1);
            if is_skipped(resource) {
                surveyed.skipped_resources = surveyed.skipped_resources.saturating_add(1);
                return ControlFlow::Continue(());
            }
            self.emit_entries(resource, position, sink)
        })?;
        Ok(surveyed)
    }

    pub fn read(&self, file: FhirFile, text: &mut dyn BufRead, sink: EntrySink<'_>) -> io::Result<()> {
        let mut sink = |phase, mut entry: ExportEntry| {
            let ids_of = |who: &PatientRef| self.full_url_ids.get(&(file.part, who.id.clone()));
            let meant = entry.affected_patients.iter().filter_map(ids_of).flatten();
            let meant = Vec::from_iter(meant.map(|id| PatientRef { id: id.clone(), ..PatientRef::default() }));
            entry.affected_patients.extend(meant);
            sink(phase, entry)
        };
        for_each_resource(file, text, &mut sink, &mut |resource, position, sink| {
            if is_skipped(resource) { ControlFlow::Continue(()) } else { self.emit_entries(resource, position, sink) }
        })
    }

    fn index_patient_full_url(&mut self, part: u32, resource: &Resource<'_>) {
        if let ("Patient", Some(call)) = (resource.kind.as_ref(), referenced_id(resource.full_url, "Patient"))
            && let Some(id) = resource.id().ok().filter(|id| id != call && is_fhir_id(call))
            && self.full_url_ids.len() < FULL_URL_IDS_MAX
        {
            let ids = self.full_url_ids.entry((part, call.to_owned())).or_default();
            ids.extend((ids.len() < PATIENTS_PER_URL_MAX).then_some(id));
        }
    }

    fn emit_entries(&self, resource: &Resource<'_>, position: ExportPosition, sink: EntrySink<'_>) -> ControlFlow<()> {
        let phase = import_phase_of(&resource.kind);
        let bytes_max = if phase == Phase::Appointments { APPOINTMENT_DOCUMENT_BYTES_MAX } else { DOCUMENT_BYTES_MAX };
        let fitted = oversize::fit_to_limit(resource, bytes_max);
        let mut set_aside = Vec::new();
        let item = Conversion { resource, index: &self.index, document: fitted.document, set_aside: &mut set_aside }
            .into_item();
        let attachments = match &item {
            Ok(item) if !fitted.files.is_empty() => oversize::files_to_attachments(resource, item, fitted.files),
            _ => Vec::new(),
        };
        let too_large = || Fault::DocumentTooLarge { bytes: resource.document().len(), max: bytes_max };
        if fitted.is_abridged && attachments.is_empty() && item.is_ok() {
            set_aside.push(too_large().into());
        }
        // An abridged record could mislead, so the attachment with the whole resource replaces it.
        let is_replaced = fitted.is_abridged && !attachments.is_empty() && matches!(item, Ok(Item::Record(_)));
        // A chart does not list an allergy that is only an attachment, so this is an error, which makes the chart warn.
        if !is_replaced || resource.kind == "AllergyIntolerance" {
            let item = if is_replaced { Err(too_large()) } else { item };
            let is_missed = item.is_err() && phase == Phase::Records && resource.kind != "Consent";
            let affected_patients = if is_missed { candidate_patients(resource, &self.index) } else { Vec::new() };
            let entry = ExportEntry::new(position, item.map_err(SourceProblem::from));
            sink(phase, ExportEntry { set_aside, affected_patients, ..entry })?;
        }
        for attachment in attachments {
            sink(Phase::Images, ExportEntry::new(position, Ok(Item::Attachment(attachment))))?;
        }
        ControlFlow::Continue(())
    }
}

/// A resource that becomes an item.
struct Conversion<'a> {
    resource: &'a Resource<'a>,
    index: &'a ReferenceIndex,
    document: Bytes,
    /// Receives the values that the item lacks because they cannot be read.
    set_aside: &'a mut Vec<SourceProblem>,
}

impl Conversion<'_> {
    fn into_item(self) -> Result<Item, Fault> {
        let Self { resource, index, .. } = self;
        match resource.kind.as_ref() {
            "Organization" | "Practitioner" | "Location" => people::read_directory_entry(self),
            "Patient" => people::read_patient(self).map(Item::Patient),
            "Appointment" => booking::read_booking(self).map(Item::Booking),
            "Consent" => consent::read_consent(resource, index, self.document).map(Item::Consent),
            // These resources may contain clinical data, so they are reported instead of skipped.
            "Bundle" | "Parameters" => Err(Fault::NotARecord),
            "Binary" if record::patient_of(resource, index).is_err() => Err(Fault::NoOwner),
            _ => record::read_record(self).map(Item::Record),
        }
    }
}

type OnResource<'a> = &'a mut dyn FnMut(&Resource<'_>, ExportPosition, EntrySink<'_>) -> ControlFlow<()>;

/// Parses each resource of a file. Other text goes to the sink as a fault, in the phase of the previous resource.
fn for_each_resource(file: FhirFile, text: &mut dyn BufRead, sink: EntrySink, visit: OnResource) -> io::Result<()> {
    let FhirFile { part, standard } = file;
    let mut phase = Phase::Records;
    split::split_resources(text, &mut |line, piece| {
        let position = ExportPosition { part, line };
        let parsed = piece.and_then(|piece| {
            Resource::parse(&piece, part, standard).map_err(|fault| DamagedText { fault, remains: piece.bytes })
        });
        match parsed {
            Ok(resource) => {
                phase = import_phase_of(&resource.kind);
                visit(&resource, position, sink)
            }
            Err(DamagedText { fault, remains }) => {
                let is_clinical = standard.is_none_or(|phase| phase == Phase::Records);
                let affected_patients =
                    if is_clinical { reference::scan_patient_references(remains) } else { Vec::new() };
                let entry = ExportEntry::new(position, Err(fault.into()));
                sink(standard.unwrap_or(phase), ExportEntry { affected_patients, ..entry })
            }
        }
    })
}

fn import_phase_of(kind: &str) -> Phase {
    match kind {
        "Organization" => Phase::Organizations,
        "Practitioner" => Phase::Practitioners,
        "Location" => Phase::Locations,
        "Patient" => Phase::Patients,
        "Appointment" => Phase::Appointments,
        _ => Phase::Records,
    }
}

fn is_skipped(resource: &Resource<'_>) -> bool {
    match resource.kind.as_ref() {
        "Bundle" => !resource.fields.get("entry").is_present(),
        // A resource without a name cannot be one of the clinic's units or rooms, and skipping it loses no patient data.
        "Organization" | "Location" => resource.standard.is_none() && names::current_name(&resource.fields).is_none(),
        _ => record::is_impersonal(resource),
    }
}

/// Reads one resource without an index, and returns its item and the values that were set aside. The item has no document.
///
/// # Errors
/// The fault that keeps the resource from becoming an item.
pub fn read_resource(resource: &[u8]) -> Result<(Item, Vec<SourceProblem>), Fault> {
    let piece = split::RawResource { bytes: resource, full_url: "", bundle: 0, is_line: true };
    let mut set_aside = Vec::new();
    let resource = &Resource::parse(&piece, 0, None)?;
    let conversion =
        Conversion { resource, index: &Default::default(), document: Bytes::new(), set_aside: &mut set_aside };
    Ok((conversion.into_item()?, set_aside))
}
