//! Checks whether the stored content equals the content of a request. Creating an object a second time under the same id changes
//! nothing, whatever its content is, because the rules see only ciphertext and cannot compare it. Only a node with keys can tell
//! a harmless repetition from a correction that was ignored.

use super::Drafts;
use crate::pipeline::{DirectoryContent, Draft, Result};
use plantao_node_rules::{Sealed, rows};
use plantao_node_store::crypto::FrameKind;

impl Drafts<'_> {
    /// Whether the first or the current version under the draft's id has the draft's content. Call it after the write of `draft`
    /// was confirmed at `index` without a change. Returns `None` if there is nothing to compare, or this node cannot decrypt it.
    /// The caller learns only whether the two are equal, so this is not an audited read.
    pub(crate) async fn has_same_content(&self, index: u64, draft: &Draft) -> Option<bool> {
        self.wait_applied(index).await.ok()?;
        self.matches_stored_content(draft).unwrap_or_else(|error| {
            tracing::warn!(%error, code = error.code(), "content that is there already could not be compared");
            None
        })
    }

    pub(crate) fn matches_stored_content(&self, draft: &Draft) -> Result<Option<bool>> {
        let view = self.view();
        let is_same_entry = |unit, id: &[u8; 16], frame: &Sealed, content: &DirectoryContent| {
            self.decrypt_directory(unit, id, frame).map(|stored| is_same_directory_entry(stored, content))
        };
        let is_same_document = |patient, id: &[u8; 16], version, kind, frame: &Sealed, document: &[u8]| {
            self.decrypt_for_patient(patient, id, version, kind, frame).map(|stored| stored == document)
        };
        Ok(match draft {
            Draft::Unit { id, content, .. } => rows::unit(view, *id)?
                .map(|row| is_same_entry(*id, id.as_bytes(), &row.content, content))
                .transpose()?,
            Draft::Practitioner { id, content, .. } => rows::practitioner(view, *id)?
                .map(|row| is_same_entry(row.unit, id.as_bytes(), &row.content, content))
                .transpose()?,
            Draft::Room { id, content, .. } => rows::room(view, *id)?
                .map(|row| is_same_entry(row.unit, id.as_bytes(), &row.content, content))
                .transpose()?,
            Draft::Patient { id, content, .. } => {
                let current = rows::patient(view, *id)?.map_or(0, |row| row.version);
                matches_current_or_first(current, |version| {
                    let Some(row) = rows::patient_version(view, *id, version)? else { return Ok(false) };
                    let mut stored = self.decrypt_demographics(*id, version, &row.content)?;
                    // A correction by hand has no document. That is ignored only if the draft has a CPF or a birth date, because
                    // two people may share a name.
                    let is_identified = !content.cpf.is_empty() || !content.birth_date.is_empty();
                    if stored.document.is_empty() && is_identified {
                        stored.document.clone_from(&content.document);
                    }
                    // Below format level 5, an import stored the social name only in the document.
                    if stored.social_name.is_none() && !stored.document.is_empty() {
                        stored.social_name.clone_from(&content.social_name);
                    }
                    Ok(stored == *content)
                })?
            }
            Draft::Record { id, document, .. } => {
                let Some(row) = rows::record(view, *id)? else { return Ok(None) };
                matches_current_or_first(row.version, |version| {
                    let Some(stored) = rows::record_version(view, *id, version)? else { return Ok(false) };
                    is_same_document(row.patient, id.as_bytes(), version, FrameKind::Record, &stored.content, document)
                })?
            }
            Draft::Consent { id, patient, document, .. } => rows::consent_version(view, *id, 1)?
                .map(|row| is_same_document(*patient, id.as_bytes(), 1, FrameKind::Consent, &row.content, document))
                .transpose()?,
            Draft::Book { id, patient, document, .. } => rows::appointment(view, *id)?
                .map(|row| is_same_document(*patient, id.as_bytes(), 1, FrameKind::Appointment, &row.content, document))
                .transpose()?,
            Draft::AmendPatient { .. }
            | Draft::Plain(_)
            | Draft::Invite(..)
            | Draft::AmendPerson(..)
            | Draft::Rename(..)
            | Draft::BreakGlass(..)
            | Draft::BookingDocument { .. }
            | Draft::Hold(..)
            | Draft::Block(..)
            | Draft::WithdrawFile(..)
            | Draft::Move { .. }
            | Draft::ChangeState { .. }
            | Draft::BookingText { .. }
            | Draft::AmendRecord { .. }
            | Draft::WithdrawRecord { .. }
            | Draft::RevokeConsent { .. } => None,
        })
    }
}

/// Compares the current version and then the first, because an item that was imported once and amended since is not
/// new.
fn matches_current_or_first(current: u32, matches: impl Fn(u32) -> Result<bool>) -> Result<Option<bool>> {
    Ok(if current == 0 { None } else { Some(matches(current)? || (current != 1 && matches(1)?)) })
}

/// Compares directory content leniently. A unit registered by hand has no document, and a source may still use a former name.
fn is_same_directory_entry(mut stored: DirectoryContent, requested: &DirectoryContent) -> bool {
    if stored.document.is_empty() {
        stored.document.clone_from(&requested.document);
    }
    if stored.former_names.take().into_iter().flatten().any(|former| former.name == requested.name) {
        stored.name.clone_from(&requested.name);
    }
    stored == *requested
}
