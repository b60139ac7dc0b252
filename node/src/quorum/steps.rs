//! Writes a quorum recovery so that a crash at any point leaves either the old cluster or an unfinished recovery that can be
//! repeated.
//!
//! ```text
//! 1 recovery   what will be written, to the byte        before it: the old cluster; from it on the node does not run
//! 2 identity   the new incarnation                      from it on old members and this node refuse each other
//! 3 log        the vote of a higher term                synced with its watermark
//! 4 log        membership of one voter, NoteRecovery    synced; then `committed` up to them, synced by the close
//! 5 log        opened anew, as a start does, and compared
//! 6 recovery   removed                                  the node runs
//! ```
//! The identity must be written before the log. Otherwise a node of the old incarnation would believe that it is the only voter,
//! and lead beside the old majority. State, CHECKPOINT and snapshots are prefixes of this log, so they stay valid. The next start
//! applies the entries and writes the incarnation into CHECKPOINT.

use super::error::RecoverError;
use anyhow::{Context, bail, ensure};
use plantao_node_app::app::log_identity;
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_node_store::storage::metadata::recovery_markers;
use plantao_node_store::storage::metadata::recovery_markers::PendingRecovery;
use plantao_node_store::storage::wal::payload_cipher::PayloadCipher;
use plantao_node_store::storage::wal::{EntryId, LogEntry, StoredVote, Wal, WalOptions};
use plantao_text::Phrase;
use std::sync::Arc;
use tokio::sync::oneshot;

/// The last step of a quorum recovery that is durable.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum RecoveryStep {
    /// The plan is written.
    PlanWritten,
    /// The identity file has the new incarnation.
    Identity,
    /// The log has the vote of a higher term.
    Vote,
    /// The log has the recovery's entries.
    Entries,
    /// The log marks those entries as committed.
    Committed,
}

/// A test hook that runs after each step. An error aborts the recovery there, as a crash would.
pub(super) type StepHook<'a> = &'a mut dyn FnMut(RecoveryStep) -> anyhow::Result<()>;

/// Performs the steps of the plan that are still missing. The caller holds the directory's lock, and may retry until this
/// succeeds.
pub(super) async fn execute_recovery(
    data: &DataDir,
    plan: &PendingRecovery,
    seal: Arc<dyn PayloadCipher>,
    after_step: StepHook<'_>,
) -> anyhow::Result<NodeIdentity> {
    if recovery_markers::read_pending_recovery(data)?.is_none() {
        recovery_markers::write_recovery_marker(data, plan)?;
    }
    after_step(RecoveryStep::PlanWritten)?;
    let mut identity = NodeIdentity::load(&data.identity_file()).context(Phrase("server-identity-cannot-read"))?;
    let is_own_plan = identity.cluster.to_string() == plan.cluster && identity.node.get() == plan.node;
    ensure!(is_own_plan, Phrase("server-recovery-begun-here-another-node"));
    if identity.incarnation < plan.incarnation {
        identity = identity
            .begin_incarnation(&data.identity_file(), plan.incarnation)
            .context(Phrase("server-new-incarnation-cannot-written"))?;
    }
    after_step(RecoveryStep::Identity)?;
    let open_log = || Wal::open(data, log_identity(&identity), Arc::clone(&seal), WalOptions::default());
    let wal = open_log().context(Phrase("server-log-cannot-trusted-any-more"))?;
    write_recovery_entries(wal, plan, after_step).await?;
    verify_log_matches_plan(open_log().context(Phrase("server-log-written-not-open"))?, plan).await?;
    recovery_markers::remove_recovery_marker(data)?;
    Ok(identity)
}

/// The entries of a plan, in order.
fn planned_entries(plan: &PendingRecovery) -> Vec<LogEntry> {
    let first = plan.base.map_or(0, |base| base.index + 1);
    let ids = (first..).map(|index| EntryId { term: plan.term, node: plan.node, index });
    ids.zip(&plan.payloads).map(|(id, payload)| LogEntry { id, payload: payload.clone().into() }).collect()
}

async fn write_recovery_entries(wal: Wal, plan: &PendingRecovery, after_step: StepHook<'_>) -> anyhow::Result<()> {
    let vote = StoredVote { term: plan.term, node: plan.node, committed: true };
    wal.save_vote(vote).await.context(Phrase("server-vote-cannot-written"))?;
    after_step(RecoveryStep::Vote)?;
    let base = plan.base.map(EntryId::from);
    if let Some(base) = base.filter(|base| wal.state().last < Some(*base)) {
        // A snapshot is ahead of the log, so the state already has the entries in between. openraft's own start would conclude
        // the same.
        wal.purge(base).await.context(Phrase("server-log-cannot-aligned-with-snapshot"))?;
    }
    let planned = planned_entries(plan);
    let written = count_written_entries(&wal, base, &planned).await?;
    let missing = planned.get(written..).unwrap_or_default().to_vec();
    if !missing.is_empty() {
        let (tell, receiver) = oneshot::channel();
        let on_sync = move |synced| drop(tell.send(synced));
        wal.append(missing, on_sync).await.context(Phrase("server-entries-cannot-written"))?;
        receiver.await.context(Phrase("server-log-stopped"))?.context(Phrase("server-entries-cannot-synced"))?;
    }
    after_step(RecoveryStep::Entries)?;
    wal.save_committed(planned.last().map(|entry| entry.id));
    wal.close().await.context(Phrase("server-log-cannot-closed-cleanly"))?;
    after_step(RecoveryStep::Committed)
}

/// Returns how many of the planned entries already follow `base` in the log. Fails if any other entry follows it.
async fn count_written_entries(wal: &Wal, base: Option<EntryId>, planned: &[LogEntry]) -> anyhow::Result<usize> {
    let first = base.map_or(0, |base| base.index + 1);
    let found = wal.read(first..u64::MAX, None).await.context(Phrase("server-log-cannot-read"))?;
    if found.len() > planned.len() || planned.get(..found.len()) != Some(&found) {
        let why = Phrase("server-log-grown-since-recovery-began").to_string();
        bail!(super::error::format_for_terminal(&RecoverError::Untrusted { why }));
    }
    Ok(found.len())
}

/// Checks that the log, opened anew as the next start will open it, matches the plan.
async fn verify_log_matches_plan(wal: Wal, plan: &PendingRecovery) -> anyhow::Result<()> {
    let planned = planned_entries(plan);
    let last = planned.last().map(|entry| entry.id);
    let state = wal.state();
    let whole = count_written_entries(&wal, plan.base.map(EntryId::from), &planned).await? == planned.len();
    ensure!(whole && state.last == last && state.committed == last, Phrase("server-log-not-hold-what-written"));
    wal.close().await.context(Phrase("server-log-cannot-closed-cleanly"))
}
