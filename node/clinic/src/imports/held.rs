//! Encrypts, lists and resolves the items that an import holds for review.
//!
//! No response reveals to an importer whether a chart already has an item, because a manager may import but may not read charts.

use super::{ActorPerRole, Imports};
use crate::pipeline::error::default_if_erased;
use crate::pipeline::frames::patient_binding;
use crate::pipeline::{Error, Result};
use crate::records::Records;
use crate::records::held::{DecryptedHeldItem, HeldItemDraft, PlaintextRecord};
use plantao_client::record_fingerprint::fingerprint;
use plantao_node_rules::base::view::Order;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::clinic::imports::{HeldVerdict, HoldItem, ImportSubject, SettleHeld, current_import_subject};
use plantao_node_rules::command::Tag;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::rows::{HeldItemCategory, HeldItemKey, HeldItemRow, HeldReason, HeldRecord, KeyOwner};
use plantao_node_rules::{
    Actor, ClusterTime, Command, ImportId, Interval, Outcome, PatientId, RecordId, Rejection, rows,
};
use plantao_node_store::crypto::FrameKind;
use sha2::{Digest, Sha256};

/// Limit on the records with the same patient and time that are compared.
const ALIKE_MAX: usize = 32;

impl Imports<'_> {
    /// # Errors
    /// The caller may not import, the import is not theirs, or a write has an unknown outcome.
    pub(crate) async fn hold_for_review(&self, actor: &Actor, import: ImportId, drafts: Vec<HeldItemDraft>) -> Result {
        let _permit = self.acquire_permit()?;
        self.authorize_import(actor).await?;
        let requests = self.without_forecast();
        let sealed = requests.blocking(move |requests| {
            let encrypt = |draft| default_if_erased(Imports::new(requests).encrypt_held(import, draft));
            drafts.into_iter().map(encrypt).collect::<Result<Vec<_>, _>>()
        });
        let holds = sealed.await.map_err(|_| Error::Damaged)??.into_iter().flatten();
        self.propose_held_commands(actor, holds.map(Command::HoldItem).collect()).await
    }

    /// Encrypts an item to hold. Returns `None` if the cluster already has the item, either held or in the chart.
    fn encrypt_held(&self, import: ImportId, draft: HeldItemDraft) -> Result<Option<HoldItem>> {
        let HeldItemDraft { mut key, unit, mut reason, record, is_nameless } = draft;
        let digest = |it: &PlaintextRecord| self.record_text_keyed_digest(key.patient, &Sha256::digest(&it.document));
        let text = record.as_ref().map(digest).transpose()?;
        if let Some((plain, text)) = record.as_ref().zip(text) {
            key.item = self.current_record_id(key.item)?;
            match rows::record(self.view(), key.item)? {
                Some(row)
                    if row.patient == key.patient
                        && self.any_version(key.item, &row, &|had| had == plain.document)? =>
                {
                    return Ok(None);
                }
                Some(row) => {
                    reason = if row.patient == key.patient { HeldReason::OtherVersion } else { reason };
                    key.item = self.current_record_id(derive_held_version_id(key.item, text))?;
                }
                None if is_nameless && self.has_equivalent_record(key.patient, plain)? => return Ok(None),
                None => {}
            }
        }
        let is_known = match rows::held_item(self.view(), key)? {
            Some(held) => held.text_digest == text,
            None => rows::record(self.view(), key.item)?.is_some(),
        };
        if is_known {
            return Ok(None);
        }
        let seal = |PlaintextRecord { kind, authored_at, document }| {
            let secret =
                self.data_key_of(KeyOwner::Patient(key.patient))?.ok_or(Error::NotFound(ObjectKind::Patient))?;
            let binding = patient_binding(key.patient, key.item.as_bytes(), 1, FrameKind::Record);
            let content = self.encrypt(&secret, binding, &document);
            Ok::<_, Error>(HeldRecord { kind, authored_at, content })
        };
        let record = record.map(seal).transpose()?;
        let row = HeldItemRow { import, unit, reason, record, is_dismissed: false, text_digest: text };
        Ok(Some(HoldItem { key, row }))
    }

    /// Returns the id under which an import writes this record. An undo retires an id.
    fn current_record_id(&self, id: RecordId) -> Result<RecordId> {
        Ok(RecordId::from_bytes(current_import_subject(self.view(), ImportSubject::Record(id))?.id()))
    }

    /// Whether any version of a record satisfies `is_wanted`.
    fn any_version(&self, id: RecordId, row: &rows::RecordRow, is_wanted: &dyn Fn(&[u8]) -> bool) -> Result<bool> {
        for version in 1..=row.version {
            if is_wanted(&self.decrypt_record(id, row.clone(), version)?.document) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    pub(super) fn has_fingerprint(&self, id: RecordId, row: &rows::RecordRow, wanted: &[u8]) -> Result<bool> {
        self.any_version(id, row, &|document| fingerprint(document) == wanted)
    }

    /// Returns the records of one registration with this kind and time, except those that an import has undone.
    pub(super) fn records_at_time(
        &self,
        patient: PatientId,
        kind: &str,
        at: ClusterTime,
    ) -> Result<Vec<(RecordId, rows::RecordRow)>> {
        let instant = Interval { start: at, end: ClusterTime::saturating_from_millis(at.millis().saturating_add(1)) };
        let mut records = Vec::new();
        let page = rows::records_of_patient(self.view(), patient, Some(instant), Order::Ascending, None, ALIKE_MAX)?;
        for (id, row) in page {
            let is_gone =
                rows::import_mark(self.view(), ImportSubject::Record(id))?.is_some_and(|mark| mark.is_superseded);
            records.extend((row.kind == kind && !is_gone).then_some((id, row)));
        }
        Ok(records)
    }

    fn has_equivalent_record(&self, patient: PatientId, plain: &PlaintextRecord) -> Result<bool> {
        for (id, row) in self.records_at_time(patient, &plain.kind, plain.authored_at)? {
            if self.has_fingerprint(id, &row, &fingerprint(&plain.document))? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns a tag for a record's text. The tag derives from a secret key, so it cannot confirm a guess at the content.
    fn record_text_keyed_digest(&self, patient: PatientId, sha256: &[u8]) -> Result<Tag> {
        let tagged_bytes = [&b"held text"[..], patient.as_bytes(), sha256].concat();
        self.with_keys(|| self.keyring().content_tag(&tagged_bytes))
    }

    /// Whether a clinician has dismissed this text, as a new record or as another version of a stored one.
    pub(super) fn is_dismissed(&self, key: HeldItemKey, sha256: &[u8]) -> Result<bool> {
        if rows::held_items_of_patient(self.view(), key.patient, None, 1)?.is_empty() {
            return Ok(false);
        }
        let text = self.record_text_keyed_digest(key.patient, sha256)?;
        let dismisses = |item| {
            let row = rows::held_item(self.view(), HeldItemKey { item, ..key })?;
            Ok::<_, Error>(row.is_some_and(|row| row.is_dismissed_for_text(Some(text))))
        };
        Ok(dismisses(key.item)? || dismisses(self.current_record_id(derive_held_version_id(key.item, text))?)?)
    }

    /// Applies a verdict to held items. Items that are no longer held are skipped.
    ///
    /// # Errors
    /// The caller may not decide one of the items, or a write has an unknown outcome. Earlier writes stay in effect.
    pub(crate) async fn resolve_held(&self, actor: &Actor, verdict: HeldVerdict, keys: Vec<HeldItemKey>) -> Result {
        let _permit = self.acquire_permit()?;
        let rights = self.authorize_import(actor).await?;
        let mut commands = Vec::new();
        for key in keys {
            let Some(row) = rows::held_item(self.view(), key)?.filter(|row| !row.is_dismissed) else { continue };
            if verdict != HeldVerdict::Cleared && !needs_no_chart_access(&rights, &row, verdict) {
                let reader = self.actor_permitted_to(actor, Module::Records, Action::Create)?;
                let object = Object::Record(key.item);
                self.authorize_read(&reader, Module::Records, Some(row.unit), object, Some(key.patient)).await?;
            }
            commands.push(Command::SettleHeld(SettleHeld { key, verdict }));
        }
        self.propose_held_commands(actor, commands).await
    }

    /// Proposes the commands, and returns once this node has applied them. A rejection because the patient was erased or
    /// withdrawn meanwhile is ignored.
    pub(super) async fn propose_held_commands(&self, actor: &Actor, commands: Vec<Command>) -> Result {
        let answers = self.without_forecast().propose_all_and_wait(*actor, commands).await?;
        answers.into_iter().try_for_each(|written| match written.outcome {
            Outcome::Rejected(Rejection::PatientErased | Rejection::PatientWithdrawn) => Ok(()),
            Outcome::Rejected(rejection) => Err(Error::Rejected(rejection, written.index)),
            _ => Ok(()),
        })
    }

    /// Returns one page of held items without content, and the next cursor. Records of units in which the caller may not write
    /// records are left out.
    ///
    /// # Errors
    /// The caller may not import.
    pub(crate) async fn list_held_items(
        &self,
        actor: &Actor,
        list: HeldItemCategory,
        source: Option<&str>,
        after: &[u8],
        limit: usize,
    ) -> Result<(Vec<DecryptedHeldItem>, Vec<u8>)> {
        let rights = self.authorize_import(actor).await?;
        let mut items = Vec::new();
        if list == HeldItemCategory::Records && !rights.has_permission(Module::Records, Action::Create, None) {
            return Ok(Default::default());
        }
        let page = rows::undecided_held_items(self.view(), list, source, after, limit)?;
        let next = page.last().filter(|_| page.len() == limit).map(|last| last.cursor.clone()).unwrap_or_default();
        for waiting in page {
            let Some(row) = rows::held_item(self.view(), waiting.key)? else { continue };
            let is_own = list == HeldItemCategory::Markers
                || rights.has_permission(Module::Records, Action::Create, Some(row.unit));
            let is_in_use = self.check_not_erased(waiting.key.patient).is_ok()
                && !rows::is_withdrawn(self.view(), waiting.key.patient)?;
            if is_own && is_in_use {
                items.push(Records::new(self).describe_held_item(waiting.key, &row, None)?);
            }
        }
        Ok((items, next))
    }
}

fn derive_held_version_id(record: RecordId, text: Tag) -> RecordId {
    let digest =
        blake3::derive_key("plantao 2026-12 held version", &[&record.as_bytes()[..], &text.to_bytes()].concat());
    RecordId::from_bytes(digest.first_chunk().copied().unwrap_or_default())
}

/// Whether the verdict does only what the caller's own import of the same file would do. Other verdicts require access to the
/// chart.
fn needs_no_chart_access(rights: &ActorPerRole, row: &HeldItemRow, verdict: HeldVerdict) -> bool {
    (verdict, row.reason) == (HeldVerdict::Approved, HeldReason::Clinician)
        && rights.has_permission(Module::Records, Action::Create, Some(row.unit))
}
