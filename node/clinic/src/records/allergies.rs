//! Decides whether a patient's denial of allergies is still valid, and whether the undo of an import has left the allergies in
//! doubt. Charts and patients' copies both use this module.
//!
//! The decisions need data that no reader gets: withdrawn records, import marks, and the charts of probable duplicates.
//!
//! Any allergy that is dated or changed later invalidates a denial, even a withdrawn one, because asking again costs
//! one click. Undoing a merge invalidates the denial too, because it may be the other person's.

use super::Records;
use crate::outbox::PendingItemChartGaps;
use crate::outbox::gaps::ResponseGap;
use crate::pipeline::lists::records_of;
use crate::pipeline::read::readable_registrations;
use crate::pipeline::{DecryptedRecord, Result};
use plantao_client::clinical::AllergyStatus;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::imports::ImportSubject;
use plantao_node_rules::clinic::wrong_merge::is_separated_since;
use plantao_node_rules::{Actor, ClusterTime, PatientId, RecordId, Role, rows};
use plantao_proto::fhir::ALLERGY;

/// The reason of each version that the undo of an import writes. It is in Portuguese because staff read it in the object's
/// history. It also identifies those versions, so it must not change.
pub(crate) const IMPORT_UNDO_REASON: &str = "importação desfeita";

const YEAR_MS: i64 = 365 * 86_400_000;
/// The web app stores a denial within this time of the user's click.
const LATE_MS: i64 = 2 * 3_600_000;
/// Limit on the duplicates whose allergies are read. Each adds an audit trail entry whenever the chart is opened.
const DUPLICATES_MAX: usize = 8;

/// `records.proto` explains the fields.
pub struct AllergyDenial {
    pub record: RecordId,
    pub author_name: String,
    pub authored_at: ClusterTime,
    pub is_imported: bool,
    pub is_old: bool,
    pub is_doubted: bool,
}

/// A registration that may be the same person, and whether it may have an allergy. `None` means that the reader may not know.
pub(crate) type DuplicateAllergy = (PatientId, Option<bool>);

impl Records<'_> {
    /// Returns the patient's valid denial of allergies, if any. The caller must check the permission and audit the read.
    pub(crate) fn allergy_denial(
        &self,
        patient: PatientId,
        duplicates: &[DuplicateAllergy],
    ) -> Result<Option<AllergyDenial>> {
        let allergies = self.allergy_records(patient)?;
        let now = self.time_of_day()?.millis();
        let mut standing = Vec::new();
        let is_doubted = duplicates.len() >= DUPLICATES_MAX
            || duplicates.iter().any(|(_, has_allergy)| *has_allergy != Some(false))
            || self.has_allergy(patient)?;
        for (open, _) in allergies.iter().filter(|(open, says)| *says == AllergyStatus::Denied && !open.is_withdrawn) {
            let first = self.decrypt_record(open.id, open.row.clone(), 1)?;
            let made_at = first.made_at.unwrap_or(first.written_at);
            // A date in the future must not keep a denial fresh.
            let authored_at = open.row.authored_at.min(made_at);
            let ends_it = |(other, says): &(DecryptedRecord, AllergyStatus)| match says {
                AllergyStatus::Present if !other.is_withdrawn => true,
                AllergyStatus::Present | AllergyStatus::Ended => {
                    let changed_at = other.made_at.unwrap_or(other.written_at);
                    changed_at >= made_at || other.row.authored_at.min(changed_at) >= authored_at
                }
                AllergyStatus::Denied | AllergyStatus::Remark => false,
            };
            // After a wrong merge, the denial may be the other person's, and so may an allergy.
            if !allergies.iter().any(ends_it) && !is_separated_since(self.view(), open.row.patient, made_at)? {
                // A held record that was approved below format level 8 has no import mark, but it keeps the date of its source.
                let is_approved = made_at.millis() - authored_at.millis() > LATE_MS
                    && rows::person(self.view(), first.author)?.is_some();
                standing.push(AllergyDenial {
                    record: open.id,
                    author_name: self.profiles().author_name(open.author)?,
                    authored_at,
                    is_imported: is_approved
                        || rows::import_mark(self.view(), ImportSubject::Record(open.id))?.is_some(),
                    is_old: now - authored_at.millis() > YEAR_MS,
                    is_doubted,
                });
            }
        }
        Ok(standing.into_iter().max_by_key(|one| (!one.is_imported && !one.is_old, one.authored_at)))
    }

    /// Checks whether probable duplicates have allergies. Without a `reader`, the results may serve only [`Self::allergy_denial`]. A
    /// person could otherwise register a namesake to learn about a stranger's health.
    pub(crate) async fn allergies_of_duplicates(
        &self,
        reader: Option<&Actor>,
        gaps: &[ResponseGap],
        undecided: &PendingItemChartGaps,
    ) -> Result<Vec<DuplicateAllergy>> {
        let alike = gaps.iter().flat_map(|gap| if let ResponseGap::Duplicates(ids) = gap { &ids[..] } else { &[] });
        let others = undecided.same_cpf.iter().chain(alike.filter(|id| !undecided.same_cpf.contains(id)));
        let mut allergies = Vec::new();
        for other in Vec::from_iter(others.copied().take(DUPLICATES_MAX)) {
            if let Some(reader) = reader {
                let is_person = reader.via_program.is_some() && reader.role == Role::Clinician;
                if !(if is_person { self.has_chart_access(reader, other)? } else { reader.unit.is_none() }) {
                    allergies.push((other, None));
                    continue;
                }
                self.audit_read(reader, Object::Many, Some(other), Some(0)).await?;
            }
            let records = self.allergy_records(other)?;
            let is_present = records.iter().any(|(open, says)| *says == AllergyStatus::Present && !open.is_withdrawn);
            allergies.push((other, Some(is_present || self.has_allergy(other)?)));
        }
        Ok(allergies)
    }

    /// Whether the undo of an import has withdrawn or reverted an allergy, and nobody has recorded an allergy or a denial since.
    /// An import of another source does not count, because it knows nothing of the lost allergy.
    pub(super) fn has_undone_allergy(&self, patient: PatientId) -> Result<bool> {
        let mut is_any_changed = false;
        for registration in readable_registrations(self.view(), patient)? {
            let records = records_of(self.view(), registration)?;
            is_any_changed |= records.iter().any(|(_, row)| row.kind == ALLERGY && row.version > 1);
        }
        // Most charts need no decryption.
        if !is_any_changed {
            return Ok(false);
        }
        let (undone, mut answers): (Vec<_>, Vec<_>) =
            self.allergy_records(patient)?.into_iter().partition(|(open, _)| open.reason == IMPORT_UNDO_REASON);
        answers.retain(|(open, says)| !open.is_withdrawn && *says != AllergyStatus::Remark);
        for (open, _) in undone {
            let before = self.decrypt_record(open.id, open.row.clone(), open.version.saturating_sub(1))?;
            if before.is_withdrawn || AllergyStatus::classify(&before.document) != AllergyStatus::Present {
                continue;
            }
            let source = self.import_source_of(&open)?;
            let mut is_answered = false;
            for (answer, _) in &answers {
                let other = self.import_source_of(answer)?;
                let is_later = answer.made_at.unwrap_or(answer.written_at) > open.written_at;
                is_answered |= is_later && (other.is_none() || other == source);
            }
            if !is_answered {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns the name of the source, if an import or its undo wrote this version of the record.
    fn import_source_of(&self, open: &DecryptedRecord) -> Result<Option<String>> {
        let mark = rows::import_mark(self.view(), ImportSubject::Record(open.id))?;
        let Some(import) = mark.filter(|mark| mark.version == open.version).and_then(|mark| mark.import) else {
            return Ok(None);
        };
        Ok(rows::import(self.view(), import)?.map(|row| row.source))
    }

    fn has_allergy(&self, patient: PatientId) -> Result<bool> {
        Ok(self.held_items_of(patient)?.iter().any(|(_, row)| row.record.as_ref().is_some_and(|it| it.kind == ALLERGY)))
    }

    /// Returns the patient's allergy records, including withdrawn ones, without their documents.
    fn allergy_records(&self, patient: PatientId) -> Result<Vec<(DecryptedRecord, AllergyStatus)>> {
        let view = self.view();
        let mut allergies = Vec::new();
        for registration in readable_registrations(view, patient)? {
            for (id, row) in records_of(view, registration)?.into_iter().filter(|(_, row)| row.kind == ALLERGY) {
                let mut open = self.decrypt_current(id, row)?;
                let mut says = AllergyStatus::classify(&std::mem::take(&mut open.document));
                // If a program has overwritten an allergy with a denial, the record counts as an ended allergy.
                if matches!(says, AllergyStatus::Denied | AllergyStatus::Remark)
                    && open.version > 1
                    && AllergyStatus::classify(&self.decrypt_record(id, open.row.clone(), 1)?.document)
                        == AllergyStatus::Present
                {
                    says = AllergyStatus::Ended;
                }
                allergies.push((open, says));
            }
        }
        Ok(allergies)
    }
}
