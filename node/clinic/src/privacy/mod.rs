//! Retention, legal holds and the erasure list: permissions, the reasons of holds, and signatures.
//!
//! The modules below serve the data protection officer, and the rotation of keys.

pub mod dpo;
pub mod dpo_data;
pub mod patient_copy;
pub(super) mod recovery_key;
pub mod service;

use crate::drafts::commands::HOLD_VERSION;
use crate::patients::PatientRegistry;
use crate::pipeline::error::default_if_erased;
use crate::pipeline::frames::patient_binding;
use crate::pipeline::{Error, Result, handle, is_allowed};
use plantao_client::Id;
use plantao_net::archive::{ErasedKey, ErasureList, PublicKey};
use plantao_node_base::work::blocking;
use plantao_node_rules::clinic::audit::{Action, Module, Object};
use plantao_node_rules::command::Tag;
use plantao_node_rules::model::outcome::ObjectKind;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::ListSignature;
use plantao_node_rules::security::privacy;
use plantao_node_rules::security::privacy::{
    ErasureListEntry, HoldRow, LIST_ENTRIES_MAX, LoadErasureList, RetentionPeriod,
};
use plantao_node_rules::{Actor, ClusterTime, Command, KeyId, PatientId, View, rows};
use plantao_node_store::crypto::FrameKind;
use plantao_node_store::crypto::archive_cipher::ArchiveKeys;
use std::collections::BTreeMap;

/// Limit on the patients that are scanned for one page of expired people. The scan takes a second or two.
const SCANNED_MAX: usize = 20_000;

/// A legal hold with its reason.
pub struct LegalHold {
    pub patient: PatientId,
    pub row: HoldRow,
    pub reason: String,
}

/// The result of loading an erasure list.
#[derive(Default)]
pub struct ErasureListLoadResult {
    pub is_verified: bool,
    pub until_ms: i64,
    /// The numbers of the erasures that the load has opened.
    pub erasures: Vec<u32>,
    pub patients: usize,
    /// The number of patients on a verified list who were only hidden, because their data changed after a restore.
    pub hidden: usize,
}

handle! {
    /// Serves the data protection officer: retention, erasure and a patient's copy.
    pub struct Privacy;
}

impl Privacy<'_> {
    /// Returns the actor in a role that may perform `action` in the privacy module. A refusal is audited.
    ///
    /// # Errors
    /// `Denied`.
    pub async fn authorize_privacy(&self, actor: &Actor, action: Action) -> Result<Actor> {
        let actor = self.actor_permitted_to(actor, Module::Privacy, action)?;
        if !is_allowed(&actor, Module::Privacy, action, None) {
            return self.deny(&actor, Object::Many, None).await;
        }
        Ok(actor)
    }

    /// Returns a person's retention period and legal holds, or the time of their erasure.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn read_retention(
        &self,
        actor: &Actor,
        patient: PatientId,
    ) -> Result<Result<(RetentionPeriod, Vec<LegalHold>), ClusterTime>> {
        let actor = self.authorize_privacy(actor, Action::Review).await?;
        let row = rows::patient(self.view(), patient)?.ok_or(Error::NotFound(ObjectKind::Patient))?;
        let Some(term) = privacy::retention_period(self.view(), patient)? else {
            return Ok(Err(row.erased_at.unwrap_or_default()));
        };
        let mut holds = Vec::new();
        for id in &term.registrations {
            if let Some(row) = rows::legal_hold(self.view(), *id)? {
                holds.push(self.decrypt_hold(&actor, *id, row).await?);
            }
        }
        Ok(Ok((term, holds)))
    }

    /// Returns a page of people whose retention period is over, and the patient after whom the next page starts.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn list_expired(
        &self,
        actor: &Actor,
        after: Option<PatientId>,
        limit: usize,
    ) -> Result<(Vec<RetentionPeriod>, Option<PatientId>)> {
        self.authorize_privacy(actor, Action::Review).await?;
        let state = self.state().clone();
        let now = self.consensus().cluster_time();
        Ok(blocking(move || list_expired(&*state, now, after, limit)).await.map_err(|_| Error::Busy)??)
    }

    /// Returns a page of legal holds. Decrypting each reason is an audited read.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn list_legal_holds(
        &self,
        actor: &Actor,
        after: Option<PatientId>,
        limit: usize,
    ) -> Result<Vec<LegalHold>> {
        let actor = self.authorize_privacy(actor, Action::Review).await?;
        let mut holds = Vec::new();
        for (patient, row) in rows::legal_holds(self.view(), after, limit)? {
            holds.push(self.decrypt_hold(&actor, patient, row).await?);
        }
        Ok(holds)
    }

    async fn decrypt_hold(&self, actor: &Actor, patient: PatientId, row: HoldRow) -> Result<LegalHold> {
        self.audit_read(actor, Object::Patient(patient), Some(patient), Some(0)).await?;
        let binding = patient_binding(patient, patient.as_bytes(), HOLD_VERSION, FrameKind::Reason);
        let key = self.key_even_if_hidden(patient).await;
        let reason = key.and_then(|key| Ok(self.decrypt(&key, binding, &row.reason)?.to_vec()));
        let row = HoldRow { lifted_by: privacy::first_lift_approver(self.view(), &row)?, ..row };
        Ok(LegalHold { patient, reason: String::from_utf8_lossy(&default_if_erased(reason)?).into_owned(), row })
    }

    /// Returns the cluster's current signing keys.
    ///
    /// # Errors
    /// This node has no root key.
    pub fn signing_keys(&self) -> Result<ArchiveKeys> {
        self.with_keys(|| self.keyring().archive_keys())
    }

    /// The erasure list as the rows have it, signed as complete up to `until`.
    ///
    /// # Errors
    /// This node has no root key.
    pub fn sign_erasure_list(&self, until: ClusterTime) -> Result<ErasureList> {
        let keys = self.signing_keys()?;
        let mut list = self.unsigned_erasure_list(keys.signer().public_key(), until)?;
        list.signature = keys.signer().sign(list.signed_text().as_bytes());
        Ok(list)
    }

    /// The list with the signature that a unit has put into the rows, if that still covers it. It needs no root key.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub fn signed_erasure_list(&self) -> Result<Option<ErasureList>> {
        let signed = rows::privacy_head(&**self.state())?.signature;
        let Some(ListSignature { until, cluster_key: Tag(key), signature, .. }) = signed else { return Ok(None) };
        let list = ErasureList { signature: signature.to_vec(), ..self.unsigned_erasure_list(PublicKey(key), until)? };
        Ok(list.is_signed_by(&list.cluster_key).then_some(list))
    }

    fn unsigned_erasure_list(&self, cluster_key: PublicKey, until: ClusterTime) -> Result<ErasureList> {
        Ok(ErasureList {
            cluster_id: Id::from_bytes(*self.keyring().cluster().as_bytes()),
            cluster_key,
            until_ms: until.millis(),
            keys: erased_keys(&**self.state())?,
            signature: Vec::new(),
        })
    }

    /// Loads an erasure list file in parts. Loading it again changes nothing. An empty file states that no newer list exists.
    ///
    /// # Errors
    /// The file is not an intact erasure list of this cluster; or as `Calls::write`.
    pub async fn load_erasure_list(&self, actor: &Actor, file: &[u8]) -> Result<ErasureListLoadResult> {
        let actor = self.authorize_privacy(actor, Action::Restore).await?;
        let mut loaded = ErasureListLoadResult::default();
        let mut lines = Vec::new();
        if !file.is_empty() {
            let list = ErasureList::read(file, self.keyring().cluster().as_bytes())
                .map_err(|why| Error::Invalid { field: "list", why })?;
            (loaded.is_verified, loaded.until_ms) =
                (list.is_signed_by(&self.signing_keys()?.signer().public_key()), list.until_ms);
            let state = self.state().clone();
            let keys = erasure_times_by_key(&list.keys);
            lines =
                blocking(move || privacy::resolve_list_entries(&*state, &keys)).await.map_err(|_| Error::Busy)??;
        }
        for patient in Vec::from_iter(lines.iter().filter_map(|line| line.patient)) {
            if let Some(note) = PatientRegistry::new(self).erasure_tokens_command(patient).await? {
                let note = Command::NoteErasureTokens(privacy::NoteErasureTokens { is_listed: true, ..note });
                self.propose_once(actor, note).await?.confirmed_version()?;
            }
        }
        if loaded.is_verified {
            lines = self.hide_if_changed_since_erasure(actor, lines, &mut loaded).await?;
        }
        // The last, empty part ends the warning.
        for part in lines.chunks(LIST_ENTRIES_MAX).chain([[].as_slice()]) {
            let load = LoadErasureList { entries: part.to_vec(), is_verified: loaded.is_verified };
            let number = self.propose_confirmed(actor, Command::LoadErasureList(load)).await?;
            if let Some(row) = rows::erasure(self.view(), number)? {
                loaded.erasures.push(number);
                loaded.patients += row.patients.len();
            }
        }
        Ok(loaded)
    }

    /// Hides the patients who may have changed since their listed erasure, and returns the other lines. Each hidden patient gets
    /// a separate doubted erasure, because each needs a separate decision.
    async fn hide_if_changed_since_erasure(
        &self,
        actor: Actor,
        lines: Vec<ErasureListEntry>,
        loaded: &mut ErasureListLoadResult,
    ) -> Result<Vec<ErasureListEntry>> {
        let state = self.state().clone();
        let judging = blocking(move || {
            let judge = |line| may_have_changed_since_erasure(&*state, &line).map(|is_changed| (line, is_changed));
            lines.into_iter().map(judge).collect::<Result<Vec<_>, _>>()
        });
        let mut others = Vec::new();
        for (line, is_changed) in judging.await.map_err(|_| Error::Busy)?? {
            if is_changed {
                let load = LoadErasureList { entries: vec![line], is_verified: false };
                self.propose_confirmed(actor, Command::LoadErasureList(load)).await?;
                loaded.hidden += 1;
            } else {
                others.push(line);
            }
        }
        Ok(others)
    }

    /// Wipes the keys of all patients, and the names of the erased ones, from this node's memory.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub async fn wipe_patients_from_memory(&self) -> ViewResult {
        PatientRegistry::new(self).drop_erased_names().await;
        self.keyring().clear_key_cache();
        self.install_keys()
    }
}

/// As [`privacy::is_changed_since_restore`], which assumes that an erasure is older than a restore. A newer erasure comes from a parallel
/// timeline, and the point where the timelines forked is unknown. The rule itself must not change, because existing logs hold
/// entries that it has accepted.
fn may_have_changed_since_erasure(view: &dyn View, line: &ErasureListEntry) -> ViewResult<bool> {
    match rows::cluster(view)?.and_then(|cluster| cluster.recoveries).unwrap_or_default().last() {
        Some(last) if last.at >= line.at => privacy::is_changed_since_restore(view, line),
        Some(_) => privacy::is_changed_since_restore(view, &ErasureListEntry { at: ClusterTime::MIN, ..*line }),
        None => line.patient.map_or(Ok(false), |patient| Ok(!rows::is_erased(view, patient)?)),
    }
}

/// The erasure list of these rows.
pub fn erased_keys(view: &dyn View) -> ViewResult<Vec<ErasedKey>> {
    let list = rows::erasure_list(view)?.into_iter();
    Ok(list.map(|(key, at)| ErasedKey { key: *key.as_bytes(), at_ms: at.millis() }).collect())
}

pub fn erasure_times_by_key(keys: &[ErasedKey]) -> BTreeMap<KeyId, ClusterTime> {
    keys.iter().map(|one| (KeyId::from_bytes(one.key), ClusterTime::saturating_from_millis(one.at_ms))).collect()
}

fn list_expired(
    view: &dyn View,
    now: ClusterTime,
    mut after: Option<PatientId>,
    limit: usize,
) -> ViewResult<(Vec<RetentionPeriod>, Option<PatientId>)> {
    let mut expired = Vec::new();
    for _ in 0..SCANNED_MAX / rows::PAGE_ROWS_MAX {
        let page = rows::all_patient_ids(view, after, rows::PAGE_ROWS_MAX)?;
        for term in privacy::expired_retentions(view, &page, now)? {
            let main = term.registrations.first().copied();
            expired.push(term);
            if expired.len() == limit {
                return Ok((expired, main));
            }
        }
        after = page.last().copied();
        if page.len() < rows::PAGE_ROWS_MAX {
            return Ok((expired, None));
        }
    }
    Ok((expired, after))
}
