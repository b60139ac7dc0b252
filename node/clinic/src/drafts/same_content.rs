//! Checks whether the stored content equals the content of a request. Creating an object a second time under the same id changes
//! nothing, whatever its content is, because the rules see only ciphertext and cannot compare it. Only a node with keys can tell
//! a harmless repetition from a correction that was ignored.

use super::Drafts;
use crate::pipeline::{DirectoryContent, Draft, Error};
use plantao_node_rules::rows;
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

    pub(crate) fn matches_stored_content(&self, draft: &Draft) -> Result<Option<bool>, Error> {
        let view = self.view();
        Ok(match draft {
            Draft::Unit { id, content, .. } => match rows::unit(view, *id)? {
                Some(row) => {
                    Some(is_same_directory_entry(self.decrypt_directory(*id, id.as_bytes(), &row.content)?, content))
                }
                None => None,
            },
            Draft::Practitioner { id, content, .. } => match rows::practitioner(view, *id)? {
                Some(row) => Some(is_same_directory_entry(
                    self.decrypt_directory(row.unit, id.as_bytes(), &row.content)?,
                    content,
                )),
                None => None,
            },
            Draft::Room { id, content, .. } => match rows::room(view, *id)? {
                Some(row) => Some(is_same_directory_entry(
                    self.decrypt_directory(row.unit, id.as_bytes(), &row.content)?,
                    content,
                )),
                None => None,
            },
            Draft::Patient { id, content, .. } => {
                let current = rows::patient(view, *id)?.map_or(0, |row| row.version);
                self.matches_current_or_first(current, |version| {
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
                self.matches_current_or_first(row.version, |version| {
                    let Some(stored) = rows::record_version(view, *id, version)? else { return Ok(false) };
                    let stored = self.decrypt_for_patient(
                        row.patient,
                        id.as_bytes(),
                        version,
                        FrameKind::Record,
                        &stored.content,
                    )?;
                    Ok(stored == *document)
                })?
            }
            Draft::Consent { id, patient, document, .. } => match rows::consent_version(view, *id, 1)? {
                Some(row) => Some(
                    self.decrypt_for_patient(*patient, id.as_bytes(), 1, FrameKind::Consent, &row.content)?
                        == *document,
                ),
                None => None,
            },
            Draft::Book { id, patient, document, .. } => match rows::appointment(view, *id)? {
                Some(row) => Some(
                    self.decrypt_for_patient(*patient, id.as_bytes(), 1, FrameKind::Appointment, &row.content)?
                        == *document,
                ),
                None => None,
            },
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

    /// Compares the current version and then the first, because an item that was imported once and amended since is not new.
    fn matches_current_or_first(
        &self,
        current: u32,
        matches: impl Fn(u32) -> Result<bool, Error>,
    ) -> Result<Option<bool>, Error> {
        Ok(match current {
            0 => None,
            1 => Some(matches(1)?),
            current => Some(matches(current)? || matches(1)?),
        })
    }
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
