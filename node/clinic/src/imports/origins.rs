//! Records from which sources another cluster had imported the items that move to this cluster (docs/decisions/application.md).

use super::Imports;
use super::write::ImportedBooking;
use crate::patients::PatientRegistry;
use crate::pipeline::Result;
use crate::pipeline::booking_details::BookingDetails;
use data_encoding::HEXLOWER;
use plantao_node_rules::clinic::agenda::TextKind;
use plantao_node_rules::clinic::imports::{ImportOrigin, ImportSubject, NoteErasedLabel, NoteOrigin, VersionAndMark};
use plantao_node_rules::command::Tag;
use plantao_node_rules::security::privacy::NoteForeignTokens;
use plantao_node_rules::{Actor, Command, ImportId, PatientId, RecordId, codec, rows};
use plantao_node_store::crypto::{KeyError, Keyring};
use sha2::{Digest as _, Sha256};

/// An origin as an importer sends it.
pub struct ImportOriginDraft {
    pub subject: ImportSubject,
    pub source: String,
    pub label: Option<String>,
    pub brought: Vec<[u8; 32]>,
    pub is_changed_by_staff: bool,
    pub is_withdrawn: bool,
    pub is_superseded: bool,
}

/// How to recognise erased patients of whom this cluster has no registration.
pub struct ForeignErasures<'a> {
    pub labels: &'a [String],
    pub keys: Vec<Tag>,
    pub tokens: Vec<Tag>,
}

impl ImportedBooking {
    /// Returns a digest of everything that a source says about the booking. It is the same in every cluster.
    pub fn digest(&self) -> [u8; 32] {
        let BookingDetails { texts, is_confirmed } = &self.details;
        let service = &texts[TextKind::Service];
        let mut digest = Sha256::new_with_prefix(codec::encode_row(&(self.slot, self.state, is_confirmed, service)));
        // The digests are stored, so an empty text of a later kind must leave them as they are.
        for kind in TextKind::ALL.into_iter().filter(|kind| *kind != TextKind::Service && !texts[*kind].is_empty()) {
            digest.update(codec::encode_row(&(kind, &texts[kind])));
        }
        digest.finalize().into()
    }
}

impl Imports<'_> {
    /// # Errors
    /// The caller may not import, the import is not theirs, or a write has an unknown outcome.
    pub(crate) async fn record_origins(
        &self,
        actor: &Actor,
        import: ImportId,
        drafts: Vec<ImportOriginDraft>,
        erased: ForeignErasures<'_>,
    ) -> Result {
        let _permit = self.acquire_permit()?;
        self.authorize_import(actor).await?;
        let mut commands = Vec::new();
        for draft in drafts {
            let ImportOriginDraft { subject, source, label, brought, is_withdrawn, .. } = draft;
            let ImportOriginDraft { is_changed_by_staff, is_superseded, .. } = draft;
            let label = label.map(|label| self.with_keys(|| self.keyring().derive_patient_id(&label))).transpose()?;
            let (subject, label) = match (subject, label) {
                (ImportSubject::Record(_), Some(id)) if is_withdrawn => {
                    (ImportSubject::Record(RecordId::from_bytes(id)), None)
                }
                other => other,
            };
            let label = label.filter(|label| *label != subject.id()).map(PatientId::from_bytes);
            let brought = self.with_keys(|| mask_digests(self.keyring(), subject, brought.iter().copied()))?;
            let brought = brought.into_iter().map(Tag).collect();
            let origin = ImportOrigin { source: Some(source), source_digests: brought, label, is_withdrawn };
            let note = NoteOrigin { import, subject, origin, is_changed_by_staff, is_superseded };
            commands.push(Command::NoteOrigin(note));
        }
        if !erased.keys.is_empty() || !erased.tokens.is_empty() {
            let keys = erased.keys.into_iter().map(|key| PatientRegistry::new(self).encrypt_erasure_key(key));
            let keys = keys.collect::<Result<_, _>>()?;
            commands.push(Command::NoteForeignTokens(NoteForeignTokens { import, keys, tokens: erased.tokens }));
        }
        for label in erased.labels {
            let label = PatientRegistry::new(self).patient_of_label(label)?;
            commands.push(Command::NoteErasedLabel(NoteErasedLabel { import, label }));
        }
        self.propose_held_commands(actor, commands).await
    }

    /// Returns the import marks of records with this essence digest that another cluster had withdrawn from this person's chart.
    pub(super) fn withdrawn_in_former_cluster(&self, patient: PatientId, essence: &[u8]) -> Result<Vec<RecordId>> {
        let mut records = Vec::new();
        for patient in rows::merged_registrations(self.view(), patient)? {
            let label = HEXLOWER.encode(&record_fingerprint_in_chart(patient, essence));
            let id = RecordId::from_bytes(self.with_keys(|| self.keyring().derive_patient_id(&label))?);
            records.extend(rows::import_mark(self.view(), ImportSubject::Record(id))?.map(|_| id));
        }
        Ok(records)
    }

    /// Whether the item's source had imported content with this digest into the cluster that had the item before.
    pub(super) fn was_in_former_cluster(
        &self,
        subject: ImportSubject,
        now: &VersionAndMark,
        digest: &[u8],
    ) -> Result<bool> {
        let Some(origin) = now.mark.origin.as_ref().filter(|origin| !origin.source_digests.is_empty()) else {
            return Ok(false);
        };
        let masked = origin.source_digests.iter().map(|tag| tag.to_bytes());
        let brought = self.with_keys(|| mask_digests(self.keyring(), subject, masked.clone()))?;
        Ok(brought.iter().any(|brought| brought == digest))
    }
}

/// Identifies a record that has no id, in the same way in every cluster. In hexadecimal, the result is the label of a withdrawn
/// record's import mark.
pub fn record_fingerprint_in_chart(patient: PatientId, essence: &[u8]) -> [u8; 32] {
    Sha256::digest([patient.as_bytes(), essence].concat()).into()
}

/// Masks the digests of one item with a secret key, so that its import mark cannot confirm a guess at the content. Masking them
/// again restores them, which a further extract needs.
pub(crate) fn mask_digests(
    keyring: &Keyring,
    subject: ImportSubject,
    digests: impl Iterator<Item = [u8; 32]>,
) -> Result<Vec<[u8; 32]>, KeyError> {
    let mask = |(digest, nth): ([u8; 32], u8)| {
        let pad = keyring.content_tag(&[&b"brought"[..], &subject.id(), &[nth]].concat())?;
        Ok(std::array::from_fn(|at| digest[at] ^ pad.to_bytes()[at]))
    };
    digests.zip(0..=u8::MAX).map(mask).collect()
}
