//! The first entries of a restored cluster: a membership of this node alone, a format level that it supports, and each revocation
//! made after the restored time.
//!
//! They are applied before the node ever runs, so it knows no other member and contacts none. A trial restore on a spare server
//! therefore cannot disturb a cluster that still works.

use crate::cmd::archived::Progress;
use crate::cmd::init::first_node;
use anyhow::{Context, ensure};
use plantao_client::identity::Identity;
use plantao_domain::archive::{
    FirstNode, begin_image_wait, give_up, hold_mail, prepare_restore, without_image_wait, without_mail,
};
use plantao_domain::audit::{Action, Object};
use plantao_domain::layout::{self, DesiredRole};
use plantao_domain::recovery::Recovery;
use plantao_domain::rows::{self, ConsentRow, prefix};
use plantao_domain::upgrade::level;
use plantao_domain::{Actor, Command, ConsentId, Envelope, LogId, NodeId, Outcome, Overlay, PatientId, View, digest};
use plantao_domain::{ActorId, Changes, ChunkId, ClusterTime, Interval, computers, people, privacy};
use plantao_message::{Phrase, text};
use plantao_node_app::app::Platform;
use plantao_node_app::config::Config;
use plantao_node_data::archive::{Replayed, Sources, replay, scratch_state, tag_of_restore};
use plantao_node_data::requests::outbox::lost_before_restore;
use plantao_node_data::requests::{node_actor, node_envelope};
use plantao_node_raft::consensus::offline;
use plantao_node_services::upgrade::raise_alone;
use plantao_node_store::storage::identity::NodeIdentity;
use plantao_node_store::storage::scan::scan;
use plantao_node_store::storage::state::{Batch, EntryId, StateStore};
use std::path::Path;

/// What becomes of the restored mail settings.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::cmd) enum Mailing {
    /// The settings are kept, but no e-mail is sent until the operator confirms that this is the real cluster.
    Hold,
    End,
}

/// When the images and the computers' backups are restored.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::cmd) enum Images {
    Now,
    Later,
}

/// The operator's options for the restored cluster.
#[derive(Clone, Copy)]
pub(in crate::cmd) struct Choices<'a> {
    /// The login of the only person who can sign in without a confirmation.
    pub(in crate::cmd) manager: Option<&'a str>,
    pub(in crate::cmd) mailing: Mailing,
    pub(in crate::cmd) images: Images,
}

/// The changes made after the restored time that a restore must not undo.
#[derive(Default)]
pub(super) struct Later {
    revocations: Vec<(Actor, Command)>,
    /// The next unused node id. Certificates with lower ids may exist.
    next_node: u64,
    /// Rows that end access, protect a patient from erasure, or keep an erased patient from reappearing.
    ended: Changes,
}

impl Later {
    /// Compares `restored` with the newest rows of the archive. Entries alone would not do: some were refused, and a gap hides others.
    pub(super) fn find(
        sources: &Sources,
        scratch: &Path,
        restored: &dyn View,
        progress: &Progress,
    ) -> anyhow::Result<Self> {
        let newest = scratch_state(scratch, sources.cluster()).map_err(anyhow::Error::from_boxed)?;
        let on_file = |files: u64| progress.show(text!("server-later-revocations", files));
        let newest_at = replay(sources, None, &*newest, &on_file)?.time;
        let mut later = Self { next_node: rows::cluster(&newest)?.map_or(0, |row| row.next_node.0), ..Self::default() };
        for found in scan::<ConsentRow>(restored, prefix::CONSENT) {
            let (consent, row) = found.map(|(id, row)| (ConsentId::from_bytes(id), row))?;
            if let Some(step) = rows::consent_version(&newest, consent, row.version + 1)?.filter(|step| step.revokes) {
                let command = Command::RevokeConsent { consent, seen_version: row.version, reason: step.content };
                later.revocations.push((revoker(&newest, row.patient, consent)?, command));
            }
        }
        for row in rows::certificates(&newest)?.iter().filter(|row| row.revoked_at.is_some()) {
            let key = rows::certificate_key(&row.certificate.serial);
            later.ended.insert(key.clone(), newest.get(&key)?);
        }
        for row in rows::people(&newest)? {
            if let Some(then) = rows::person(restored, row.id)? {
                later
                    .ended
                    .insert(rows::person_key(row.id), Some(plantao_domain::codec::encode_row(&then.restored(row))));
            }
        }
        later.ended.extend(privacy::carry_over(restored, &newest, newest_at)?);
        later.ended.extend(computers::carry_over(restored, &newest)?);
        drop(newest);
        std::fs::remove_dir_all(scratch)?;
        Ok(later)
    }

    pub(super) fn give_up(&mut self, restored: &dyn View, lost: &[ChunkId]) -> anyhow::Result<()> {
        self.ended.extend(give_up(restored, lost)?);
        Ok(())
    }

    pub(super) fn await_readmission(&mut self, restored: &dyn View, manager: Option<ActorId>) -> anyhow::Result<()> {
        let mut rows = Overlay::new(restored);
        rows.write(std::mem::take(&mut self.ended));
        rows.write(people::await_readmission(&rows, manager)?);
        self.ended = rows.into_changes();
        Ok(())
    }

    /// Cancels waiting erasures, records the sources for the erasure reports, and hides the patients on erasure lists that cannot
    /// be verified. Returns the number of hidden patients.
    pub(super) fn keep_erasures(
        &mut self,
        sources: &Sources,
        restored: &dyn View,
        at: ClusterTime,
    ) -> anyhow::Result<u64> {
        let mut rows = Overlay::new(restored);
        rows.write(std::mem::take(&mut self.ended));
        rows.write(privacy::cancel_undecided_erasures(&rows, at)?);
        let (changes, hidden) = privacy::hide(&rows, &sources.erasures().doubted, at)?;
        rows.write(changes);
        for (copy, place) in sources.copies()? {
            rows.write(privacy::note_source(&rows, copy, place, at)?);
        }
        for (copy, until_ms) in sources.last_updates_ms()? {
            rows.write(privacy::note_last_update(&rows, copy, ClusterTime::saturating_from_millis(until_ms))?);
        }
        for (copy, from_ms) in sources.oldest_keys_ms()? {
            rows.write(privacy::note_oldest_keys(&rows, copy, ClusterTime::saturating_from_millis(from_ms))?);
        }
        self.ended = rows.into_changes();
        Ok(hidden)
    }
}

fn revoker(view: &dyn View, patient: PatientId, consent: ConsentId) -> anyhow::Result<Actor> {
    let (wanted, mut after) = ((Action::Revoke, Object::Consent(consent), 0), None);
    loop {
        let page = rows::audit_of_patient(view, patient, after, rows::PAGE_ROWS_MAX)?;
        if let Some((_, entry)) = page.iter().find(|(_, entry)| (entry.action, entry.object, entry.refusal) == wanted) {
            return Ok(entry.actor);
        }
        after = Some(page.last().context(Phrase("server-audit-trail-lacks-revocation"))?.0);
    }
}

/// Applies the new incarnation's first entries to `state`, and returns the number of revocations.
pub(super) fn begin(
    config: &Config,
    identity: &NodeIdentity,
    state: &dyn StateStore,
    replayed: Replayed,
    later: Later,
    choices: Choices<'_>,
    platform: &Platform,
) -> anyhow::Result<u64> {
    let (node, at) = (identity.node, platform.clock.now().max(replayed.time));
    let voters =
        layout::standings(&state)?.into_iter().filter(|(id, standing)| *standing == DesiredRole::Voter && *id != node);
    let recovery = Recovery {
        incarnation: identity.incarnation,
        kept: vec![node],
        last_term: replayed.last.term,
        last_index: replayed.last.index,
        dropped_voters: voters.map(|(id, _)| id).collect(),
        reason: tag_of_restore(replayed.known_index, plantao_node_base::entropy::random(&*platform.entropy)),
    };
    let gap = Interval { start: replayed.time, end: at };
    let lost_outboxes = lost_before_restore(&state, node, gap)?;
    let us = node_actor(&Identity::Node { cluster: identity.cluster_name.parse()?, id: node.0 });
    let (member, description) = first_node(config);
    let cluster = rows::cluster(&state)?.context(Phrase("server-archive-holds-no-cluster"))?;
    let mut rows = Overlay::new(state);
    rows.write(later.ended);
    rows.write(people::programs::without_secrets(&rows)?);
    rows.write(privacy::replace_computer(&rows, node, at)?);
    rows.write(prepare_restore(
        &state,
        cluster,
        FirstNode { node, description, next_node: NodeId(later.next_node), at },
    )?);

    rows.write(if choices.images == Images::Later { begin_image_wait(&rows)? } else { without_image_wait() });
    rows.write(if choices.mailing == Mailing::End { without_mail(&state)? } else { hold_mail(&state, at)? });
    let revocations = later.revocations.len() as u64;
    let mut applied =
        EntryId { term: replayed.last.term + 1, node: node.0, ..state.meta().applied.unwrap_or_default() };
    let raise = raise_alone(us, node, level(&rows)?);
    let first = [(us, Command::NoteRecovery { recovery })].into_iter().chain(raise);
    let lost_outboxes = lost_outboxes.into_iter().map(|command| (us, command));
    for (actor, command) in first.chain(lost_outboxes).chain(later.revocations) {
        applied.index += 1;
        let envelope = Envelope { proposed_at: at, ..node_envelope(node, actor, command, at, &*platform.entropy) };
        let done = plantao_domain::apply(&rows, LogId { term: applied.term, index: applied.index }, &envelope)?;
        ensure!(
            matches!(done.outcome, Outcome::Confirmed { .. }),
            text!("server-restored-database-rejected-step", outcome = format!("{:?}", done.outcome))
        );
        rows.write(done.changes);
    }
    let (changes, membership) = (rows.into_changes(), Some(offline::sole_voter_state(applied, &member)?));
    state.apply(Batch { changes, applied, membership, chain: digest::CHAIN_START, last_time: at.millis() })?;
    Ok(revocations)
}
