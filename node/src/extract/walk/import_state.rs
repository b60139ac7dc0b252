//! Writes out the state that a cluster which imports the extract needs to continue this one (docs/decisions/application.md).

use super::{Extractor, uuid};
use crate::extract::convert::demographics_to_wire;
use anyhow::Result;
use data_encoding::HEXLOWER;
use plantao_client::Id;
use plantao_import::{ExtractedStateLine, possible_patient_labels};
use plantao_import_read::CARRIED_FILE;
use plantao_net::id::{LabelKind, id_for_label};
use plantao_node_clinic::pipeline::DemographicsContent;
use plantao_node_clinic::scan::scan_rows;
use plantao_node_rules::clinic::agenda;
use plantao_node_rules::clinic::imports::{
    ImportSubject, VersionAndMark, all_label_links, current_import_subject, is_erased_or_hidden, label_registrations,
    patient_of_label, version_and_mark,
};
use plantao_node_rules::model::outcome::Resource;
use plantao_node_rules::rows::{ImportMark, PatientRow, prefix};
use plantao_node_rules::{ClusterTime, Interval, PatientId, UnitId, rows};
use std::collections::{BTreeMap, BTreeSet};

/// The search for labels tries this many numbers beyond a source's highest one, and at most `NUMBERS_MAX` in total.
const NUMBERS_BEYOND: u64 = 100_000;
const NUMBERS_MAX: u64 = 5_000_000;

/// The patterns of the patient numbers that sources use, each with the highest number seen. A pattern is the prefix before the
/// digits, and the minimum number of digits.
#[derive(Default)]
pub(super) struct PatientNumberPatterns {
    highest: BTreeMap<(String, usize), u64>,
}

impl PatientNumberPatterns {
    fn add_label(&mut self, label: &str) {
        let (start, digits) = label.split_at(label.trim_end_matches(|c: char| c.is_ascii_digit()).len());
        if let Some(number) = digits.parse::<u64>().ok().filter(|number| *number < NUMBERS_MAX && !start.contains('#'))
        {
            let width = if digits.starts_with('0') { digits.len() } else { 1 };
            let highest = self.highest.entry((start.to_owned(), width)).or_default();
            *highest = number.max(*highest);
        }
    }

    fn candidate_labels(&self) -> impl Iterator<Item = String> {
        let labels = self.highest.iter().flat_map(|((start, width), highest)| {
            (0..=highest + NUMBERS_BEYOND).map(move |number| format!("{start}{number:0width$}"))
        });
        labels.take(NUMBERS_MAX as usize)
    }
}

/// Returns the subject's kind, spelled as in `ItemKind`, and its id.
pub(super) fn kind_and_id(subject: ImportSubject) -> (String, String) {
    let kind = match subject {
        ImportSubject::Patient(_) | ImportSubject::Merge(_) => "patient",
        ImportSubject::Booking(_) => "appointment",
        ImportSubject::Consent(_) => "consent",
        ImportSubject::Record(_) => "record",
        ImportSubject::File(_) => "document",
        ImportSubject::Block(_) => "block",
    };
    (kind.to_owned(), uuid(subject.id()))
}

pub(super) fn hexadecimal(digests: &[[u8; 32]]) -> Vec<String> {
    digests.iter().map(|digest| HEXLOWER.encode(digest)).collect()
}

fn label_with_source(source: &str, label: &str) -> String {
    if source.is_empty() { label.to_owned() } else { format!("{source}:{label}") }
}

/// An item that an import wrote.
pub(super) struct ImportStatus {
    subject: ImportSubject,
    pub(super) now: VersionAndMark,
    pub(super) source: String,
}

impl Extractor<'_> {
    pub(super) fn write_import_state(&mut self, line: &ExtractedStateLine) -> Result<()> {
        Ok(self.out.append_line(CARRIED_FILE, serde_json::to_string(line)?)?)
    }

    /// Returns the item's import status and the name of its source, or `None` if no import wrote the item.
    pub(super) fn import_status(&self, subject: ImportSubject) -> Result<Option<ImportStatus>> {
        let now = version_and_mark(self.plain.view(), subject)?;
        Ok(now.mark.source(self.plain.view())?.map(|source| ImportStatus { subject, now, source }))
    }

    /// Writes an item's origin. `own` has the digests of what this cluster stored from the source; digests recorded by an
    /// earlier cluster take precedence.
    pub(super) fn write_origin(&mut self, status: ImportStatus, label: Option<String>, own: &[[u8; 32]]) -> Result<()> {
        let ImportStatus { subject, now, source } = status;
        let brought = hexadecimal(&self.imported_digests(subject, &now.mark, own)?);
        let (kind, id) = kind_and_id(subject);
        let changed_by_staff = now.is_changed_by_staff();
        self.write_import_state(&ExtractedStateLine::Origin { kind, id, source, label, brought, changed_by_staff })
    }

    pub(super) fn imported_digests(
        &self,
        subject: ImportSubject,
        mark: &ImportMark,
        own: &[[u8; 32]],
    ) -> Result<Vec<[u8; 32]>> {
        let earlier = mark.origin.as_ref().filter(|origin| !origin.source_digests.is_empty());
        Ok(earlier.map_or_else(|| Ok(own.to_vec()), |origin| self.plain.imported_digests(subject, origin))?)
    }

    /// Returns the patient ids that a label can map to in this cluster.
    fn patient_ids_of_label(&self, label: &str) -> Result<[PatientId; 2]> {
        let public = *id_for_label(LabelKind::Patient, label).as_bytes();
        Ok([self.plain.id_from_label(label)?, public].map(PatientId::from_bytes))
    }

    /// Returns the source's label for this patient, if the patient's first or last imported version contains it.
    pub(super) fn find_source_label(
        &mut self,
        patient: PatientId,
        unit: UnitId,
        source: &str,
        versions: [&DemographicsContent; 2],
    ) -> Result<Option<String>> {
        let view = self.plain.view();
        for who in versions.map(demographics_to_wire) {
            for label in possible_patient_labels(&who, Id::from_bytes(*unit.as_bytes())) {
                let label = label_with_source(source, &label);
                for id in self.patient_ids_of_label(&label)? {
                    let labelled = ImportSubject::Patient(patient_of_label(view, id)?);
                    if current_import_subject(view, labelled)? == ImportSubject::Patient(patient) {
                        self.numbering.add_label(&label);
                        self.queue_label_registrations(&label, patient)?;
                        return Ok(Some(label));
                    }
                }
            }
        }
        Ok(None)
    }

    fn queue_label_registrations(&mut self, label: &str, id: PatientId) -> Result<()> {
        for other in label_registrations(self.plain.view(), id)?.others {
            if !is_erased_or_hidden(self.plain.view(), other)? {
                self.notes.push(ExtractedStateLine::Noted { label: label.to_owned(), patient: other.to_string() });
            }
        }
        Ok(())
    }

    /// Writes the labels that map to an erased patient or to another registration. No row contains them, so candidate numbers are
    /// tried. Returns how many erased, imported patients have no label that was found.
    pub(super) fn find_and_write_unstored_labels(&mut self) -> Result<u64> {
        let view = self.plain.view();
        let mut wanted: BTreeSet<PatientId> = all_label_links(view)?.into_keys().collect();
        let (mut erased, mut unfound) = (Vec::new(), BTreeSet::new());
        for row in scan_rows::<PatientRow>(view, prefix::PATIENT) {
            let id = row.map(|(id, _)| PatientId::from_bytes(id))?;
            if !label_registrations(view, id)?.is_erased {
                wanted.remove(&id);
                continue;
            }
            let imported = self.import_status(ImportSubject::Patient(id))?;
            if imported.as_ref().is_none_or(|status| !status.now.mark.is_superseded) {
                imported.iter().for_each(|status| self.numbering.add_label(&label_with_source(&status.source, "1")));
                unfound.extend(imported.map(|_| id));
                wanted.insert(id);
                erased.push(id.to_string());
            }
        }
        for label in std::mem::take(&mut self.numbering).candidate_labels().take_while(|_| !wanted.is_empty()) {
            for id in self.patient_ids_of_label(&label)?.into_iter().filter(|id| wanted.contains(id)) {
                let found = label_registrations(view, id)?;
                if found.is_erased {
                    unfound.retain(|patient| *patient != id && !found.others.contains(patient));
                    erased.push(label.clone());
                } else if patient_of_label(view, id)? == id {
                    self.queue_label_registrations(&label, id)?;
                }
            }
        }
        let erased = erased.into_iter().map(|label| ExtractedStateLine::Erased { label });
        erased.chain(std::mem::take(&mut self.notes)).try_for_each(|line| self.write_import_state(&line))?;
        Ok(unfound.len() as u64)
    }

    pub(super) fn write_erasure_tokens(&mut self) -> Result<()> {
        let tokens = plantao_node_rules::security::privacy::tokens_of_erased_patients(self.plain.view())?;
        let keys = if tokens.is_empty() { Vec::new() } else { self.plain.erasure_keys()? };
        let keys = keys.iter().map(|key| ExtractedStateLine::ErasureKey { key: HEXLOWER.encode(&key.to_bytes()) });
        let tokens =
            tokens.iter().map(|it| ExtractedStateLine::ErasureToken { token: HEXLOWER.encode(&it.to_bytes()) });
        keys.chain(tokens).try_for_each(|line| self.write_import_state(&line))
    }

    pub(super) fn write_import_sources(&mut self) -> Result<()> {
        for (name, memory) in rows::source_states(self.plain.view())? {
            let notes =
                memory.notes.map(|notes| self.plain.source_notes(&name, &notes)).transpose()?.unwrap_or_default();
            let notes = String::from_utf8_lossy(&notes).into_owned();
            let open_titles = memory.non_clinical_titles;
            if !(notes.is_empty() && open_titles.is_empty()) {
                self.write_import_state(&ExtractedStateLine::Source { name, notes, open_titles })?;
            }
        }
        Ok(())
    }

    /// Writes the agenda blocks of `resource` that had not ended at the time of the cluster's last change.
    pub(super) fn write_agenda_blocks(&mut self, resource: Resource, id: [u8; 16], unit: UnitId) -> Result<()> {
        let view = self.plain.view();
        let is_room = matches!(resource, Resource::Room(_));
        let ahead = Interval { start: rows::audit_head(view)?.last_time.unwrap_or_default(), end: ClusterTime::MAX };
        for block in agenda::overlapping_blocks(view, resource, ahead)? {
            let reason = self.plain.decrypt_directory(unit, block.id.as_bytes(), &block.reason)?.name;
            let (start_ms, end_ms) = (block.during.start.millis(), block.during.end.millis());
            let unit = self.directory_entry(prefix::UNIT, unit.as_bytes())?.fhir_id;
            let resource = uuid(id);
            let id = block.id.to_string();
            let line = ExtractedStateLine::Block { id, unit, resource, is_room, start_ms, end_ms, reason };
            self.write_import_state(&line)?;
        }
        Ok(())
    }
}
