//! The first entries of a restored cluster: each revocation made after the restored time, a membership of this node alone, and a
//! format level that it supports.
//!
//! They are applied before the node ever runs, so it knows no other member and contacts none. A trial restore on a spare server
//! therefore cannot disturb a cluster that still works.

use crate::archive::arguments::ProgressPrinter;
use crate::bootstrap::init::describe_first_node;
use anyhow::{Context, ensure};
use plantao_net::identity::Identity;
use plantao_node_app::app::Platform;
use plantao_node_app::config::Config;
use plantao_node_clinic::outbox::lost_work_commands;
use plantao_node_clinic::pipeline::{node_actor, node_envelope};
use plantao_node_clinic::scan::scan_rows;
use plantao_node_ops::backup::archive::{ArchiveSources, ReplayResult, create_scratch_store, replay, tag_of_restore};
use plantao_node_ops::upgrade::level::raise_command_for_restore;
use plantao_node_raft::consensus::offline;
use plantao_node_rules::base::digest;
use plantao_node_rules::clinic::audit::{Action, Object};
use plantao_node_rules::clinic::consents::RevokeConsent;
use plantao_node_rules::clinic::people;
use plantao_node_rules::layout::DesiredRole;
use plantao_node_rules::ops::backup::{
    FirstRestoredNode, carry_over_backup_rows, clear_awaiting_image_restore, disable_mail, mark_awaiting_image_restore,
    mark_chunks_lost, pause_mail_after_restore, prepare_restore,
};
use plantao_node_rules::ops::gateway::carry_over_gateway_rows;
use plantao_node_rules::ops::upgrade::level;
use plantao_node_rules::recovery::Recovery;
use plantao_node_rules::rows::{ConsentRow, prefix};
use plantao_node_rules::security::{computers, dpo, privacy};
use plantao_node_rules::{
    Actor, ActorId, Changes, ChunkId, ClusterTime, Command, ConsentId, Envelope, Interval, LogId, NodeId, Outcome,
    Overlay, PatientId, View, codec, layout, rows,
};
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::state::{EntryId, StateBatch, StateStore};
use plantao_text::{Phrase, text};
use std::path::Path;

/// What becomes of the restored mail settings.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RestoredMailPolicy {
    /// The settings are kept, but no e-mail is sent until the operator confirms that this is the real cluster.
    Hold,
    End,
}

/// When the images and the computers' backups are restored.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ImageRestoreTiming {
    Now,
    Later,
}

/// The operator's options for the restored cluster.
#[derive(Clone, Copy)]
pub(crate) struct RestoreChoices<'a> {
    /// The login of the only person who can sign in without a confirmation.
    pub(crate) manager: Option<&'a str>,
    pub(crate) mailing: RestoredMailPolicy,
    pub(crate) images: ImageRestoreTiming,
}

/// A consent that was revoked after the restored time.
struct LaterRevocation {
    at: ClusterTime,
    /// Unknown if an earlier restore has dropped the entry of the audit trail.
    author: Option<Actor>,
    command: Command,
    /// The rows that the revocation wrote originally.
    rows: Changes,
}

/// The changes made after the restored time that neither a restore nor an extract may undo.
///
/// A kind of row belongs here if its older state would claim a protection that has ended, reopen access, or drop a legal duty.
/// Withdrawals of notes and files do not belong here, because a restore must be able to undo an attacker's withdrawals.
#[derive(Default)]
pub(crate) struct ChangesKeptAcrossRestore {
    /// The oldest comes first.
    revocations: Vec<LaterRevocation>,
    /// The next unused node id. Certificates with lower ids may exist.
    next_node: u64,
    /// Rows that end access, describe the backups, hold a legal duty, or keep an erased patient from reappearing.
    ended: Changes,
}

impl ChangesKeptAcrossRestore {
    /// Compares `restored` with the newest rows of the archive. Entries alone would not do: some were refused, and a gap hides others.
    pub(crate) fn find(
        sources: &ArchiveSources,
        scratch: &Path,
        restored: &dyn View,
        progress: &ProgressPrinter,
    ) -> anyhow::Result<Self> {
        let newest = create_scratch_store(scratch, sources.cluster()).map_err(anyhow::Error::from_boxed)?;
        let on_file = |files: u64| progress.print_if_due(text!("server-later-revocations", files));
        let newest_at = replay(sources, None, &*newest, &on_file)?.time;
        let mut later =
            Self { next_node: rows::cluster(&newest)?.map_or(0, |row| row.next_node.get()), ..Self::default() };
        for found in scan_rows::<ConsentRow>(restored, prefix::CONSENT) {
            let (consent, row) = found.map(|(id, row)| (ConsentId::from_bytes(id), row))?;
            if let Some(step) = rows::consent_version(&newest, consent, row.version + 1)?.filter(|step| step.revokes) {
                let mut rows = Changes::new();
                for key in [rows::consent_row_key(consent), rows::consent_version_key(consent, row.version + 1)] {
                    rows.insert(key.clone(), newest.get(&key)?);
                }
                let author = consent_revoker(&newest, row.patient, consent)?;
                let command =
                    Command::RevokeConsent(RevokeConsent { consent, seen_version: row.version, reason: step.content });
                later.revocations.push(LaterRevocation { at: step.at, author, command, rows });
            }
        }
        later.revocations.sort_by_key(|revocation| revocation.at);
        for row in rows::certificates(&newest)?.iter().filter(|row| row.revoked_at.is_some()) {
            let key = rows::certificate_key(&row.certificate.serial);
            later.ended.insert(key.clone(), newest.get(&key)?);
        }
        for row in rows::people(&newest)? {
            if let Some(then) = rows::person(restored, row.id)? {
                later.ended.insert(rows::person_row_key(row.id), Some(codec::encode_row(&then.merge_for_restore(row))));
            }
        }
        later.ended.extend(privacy::carry_over_privacy_rows(restored, &newest, newest_at)?);
        later.ended.extend(computers::carry_over_accounts(restored, &newest)?);
        later.ended.extend(dpo::carry_over_privacy_cases(restored, &newest)?);
        later.ended.extend(carry_over_backup_rows(restored, &newest)?);
        later.ended.extend(carry_over_gateway_rows(restored, &newest)?);
        drop(newest);
        std::fs::remove_dir_all(scratch)?;
        Ok(later)
    }

    /// Returns the changes as rows, and the number of revoked consents. An extract starts no incarnation, so it takes the
    /// original rows of each revocation, and adds no entry to the audit trail.
    pub(crate) fn into_rows(mut self) -> (Changes, u64) {
        let count = self.revocations.len() as u64;
        self.ended.extend(self.revocations.into_iter().flat_map(|revocation| revocation.rows));
        (self.ended, count)
    }

    pub(super) fn give_up_chunks(&mut self, restored: &dyn View, lost: &[ChunkId]) -> anyhow::Result<()> {
        self.ended.extend(mark_chunks_lost(restored, lost)?);
        Ok(())
    }

    pub(super) fn require_readmission(&mut self, restored: &dyn View, manager: Option<ActorId>) -> anyhow::Result<()> {
        let mut rows = Overlay::new(restored);
        rows.write(std::mem::take(&mut self.ended));
        rows.write(people::require_readmission(&rows, manager)?);
        self.ended = rows.into_changes();
        Ok(())
    }

    /// Cancels waiting erasures, records the sources for the erasure reports, and hides the patients on erasure lists that cannot
    /// be verified. Returns the number of hidden patients.
    pub(super) fn preserve_erasures(
        &mut self,
        sources: &ArchiveSources,
        restored: &dyn View,
        at: ClusterTime,
    ) -> anyhow::Result<u64> {
        let mut rows = Overlay::new(restored);
        rows.write(std::mem::take(&mut self.ended));
        rows.write(privacy::cancel_undecided_erasures(&rows, at)?);
        let (changes, hidden) = privacy::hide_listed_patients(&rows, &sources.erasures().doubted, at)?;
        rows.write(changes);
        for (copy, place) in sources.backup_copies()? {
            rows.write(privacy::record_restore_source(&rows, copy, place, at)?);
        }
        for (copy, until, bytes) in sources.last_updates()? {
            rows.write(privacy::record_last_copy_update(&rows, copy, until, bytes)?);
        }
        for (copy, from_ms) in sources.oldest_key_file_times()? {
            rows.write(privacy::record_oldest_keys_time(&rows, copy, ClusterTime::saturating_from_millis(from_ms))?);
        }
        self.ended = rows.into_changes();
        Ok(hidden)
    }
}

fn consent_revoker(view: &dyn View, patient: PatientId, consent: ConsentId) -> anyhow::Result<Option<Actor>> {
    let wanted = (Action::Revoke, Object::Consent(consent), 0);
    let mut after = None;
    loop {
        let page = rows::audit_of_patient(view, patient, after, rows::PAGE_ROWS_MAX)?;
        if let Some((_, entry)) = page.iter().find(|(_, entry)| (entry.action, entry.object, entry.refusal) == wanted) {
            return Ok(Some(entry.actor));
        }
        let Some((last, _)) = page.last() else { return Ok(None) };
        after = Some(*last);
    }
}

/// Applies the new incarnation's first entries to `state`, and returns the number of revocations.
pub(super) fn begin_incarnation(
    config: &Config,
    identity: &NodeIdentity,
    state: &dyn StateStore,
    replayed: ReplayResult,
    later: ChangesKeptAcrossRestore,
    choices: RestoreChoices<'_>,
    platform: &Platform,
) -> anyhow::Result<u64> {
    let node = identity.node;
    let at = platform.clock.now().max(replayed.time);
    let roles = layout::effective_roles(&state)?.into_iter();
    let voters = roles.filter(|(id, standing)| *standing == DesiredRole::Voter && *id != node);
    let recovery = Recovery {
        incarnation: identity.incarnation,
        kept: vec![node],
        last_term: replayed.last.term,
        last_index: replayed.last.index,
        dropped_voters: voters.map(|(id, _)| id).collect(),
        reason: tag_of_restore(replayed.known_index, plantao_node_base::entropy::random(&*platform.entropy)),
    };
    let gap = Interval { start: replayed.time, end: at };
    let lost_outboxes = lost_work_commands(&state, node, gap)?;
    let us = node_actor(&Identity::Node { cluster: identity.cluster_name.parse()?, id: node.get() });
    let (member, description) = describe_first_node(config);
    let cluster = rows::cluster(&state)?.context(Phrase("server-archive-holds-no-cluster"))?;
    let mut rows = Overlay::new(state);
    rows.write(later.ended);
    rows.write(people::programs::clear_program_secrets(&rows)?);
    rows.write(privacy::record_replaced_server(&rows, node, at)?);
    let first_node = FirstRestoredNode { node, description, next_node: NodeId(later.next_node), at };
    rows.write(prepare_restore(&state, cluster, first_node)?);
    rows.write(match choices.images {
        ImageRestoreTiming::Later => mark_awaiting_image_restore(&rows)?,
        ImageRestoreTiming::Now => clear_awaiting_image_restore(),
    });
    rows.write(match choices.mailing {
        RestoredMailPolicy::End => disable_mail(&state)?,
        RestoredMailPolicy::Hold => pause_mail_after_restore(&state, at)?,
    });
    let revocations = later.revocations.len() as u64;
    let mut applied =
        EntryId { term: replayed.last.term + 1, node: node.get(), ..state.meta().applied.unwrap_or_default() };
    let raise = raise_command_for_restore(us, node, level(&rows)?);
    let first = [(us, Command::NoteRecovery(recovery))].into_iter().chain(raise);
    let lost_outboxes = lost_outboxes.into_iter().map(|command| (us, command));
    // A rejected command leaves no entry.
    let mut try_apply = |time: ClusterTime, actor: Actor, command: Command| -> anyhow::Result<Outcome> {
        let envelope = Envelope { proposed_at: time, ..node_envelope(node, actor, command, time, &*platform.entropy) };
        let done = plantao_node_rules::apply(&rows, LogId { term: applied.term, index: applied.index + 1 }, &envelope)?;
        if matches!(done.outcome, Outcome::Confirmed { .. }) {
            applied.index += 1;
            rows.write(done.changes);
        }
        Ok(done.outcome)
    };
    // Cluster time never goes back, so a revocation keeps its time only ahead of the entries that have the time of the restore.
    // Its author may have needed a right of a later format level. The consent then gets its rows without an entry in the trail.
    let mut unaudited = Changes::new();
    for revocation in later.revocations {
        let time = revocation.at.clamp(replayed.time, at);
        let outcome = revocation.author.map(|author| try_apply(time, author, revocation.command)).transpose()?;
        if !matches!(outcome, Some(Outcome::Confirmed { .. })) {
            unaudited.extend(revocation.rows);
        }
    }
    for (actor, command) in first.chain(lost_outboxes) {
        let outcome = try_apply(at, actor, command)?;
        let is_confirmed = matches!(outcome, Outcome::Confirmed { .. });
        ensure!(is_confirmed, text!("server-restored-database-rejected-step", outcome = format!("{outcome:?}")));
    }
    rows.write(unaudited);
    let changes = rows.into_changes();
    let membership = Some(offline::encode_sole_voter_membership(applied, &member)?);
    state.apply(StateBatch { changes, applied, membership, chain: digest::CHAIN_START, last_time: at.millis() })?;
    Ok(revocations)
}
