//! Proposals that a node makes by itself: audit entries for reads, and the steps of joining.

use super::write::{RequestHeader, WriteResult, new_envelope};
use crate::journal::{Journal, JournalError};
use crate::pipeline::{Error, Requests, Result};
use plantao_net::identity::Identity;
use plantao_node_base::entropy::{Entropy, random};
use plantao_node_rules::clinic::audit::NoteReads;
use plantao_node_rules::command::{Envelope, Tag};
use plantao_node_rules::{Actor, ActorId, ClusterTime, Command, NodeId, Outcome, RequestId, Role, rows};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::time::sleep;
use tracing::warn;

/// Limit on the audit entries in one `NoteReads`.
const BATCH_MAX: usize = 256;
/// How long recorded reads are collected into a batch.
const BATCH_DELAY: Duration = Duration::from_millis(100);
/// Pause after a failure.
const RETRY_DELAY: Duration = Duration::from_millis(500);

/// Builds an envelope for a command that a node proposes for itself or for an operator. Each call has a new request id that
/// nobody retries, so the command must be idempotent. `now` is the node's estimate of cluster time.
pub fn node_envelope(via: NodeId, actor: Actor, command: Command, now: ClusterTime, entropy: &dyn Entropy) -> Envelope {
    let request_id = RequestId::from_bytes(random(entropy));
    let not_after = ClusterTime::saturating_from_millis(now.millis().saturating_add(Envelope::LIFETIME_MS / 2));
    // A request id that nobody else can know needs no keyed tag, and a node without the tag key has none.
    let tag = Tag(blake3::derive_key("plantao 2026-11 request of a node", request_id.as_bytes()));
    new_envelope(via, RequestHeader { request_id, not_after }, tag, actor, command)
}

/// Returns the actor for a node that acts in its own name, from its certificate.
pub fn node_actor(identity: &Identity) -> Actor {
    Actor { id: ActorId::from_bytes(identity.actor_id()), role: Role::Node, unit: None, via_program: None }
}

/// Proposes a command as this node; see [`node_envelope`].
///
/// # Errors
/// As `Calls::write`.
pub async fn propose_as_node(requests: &Requests, identity: &Identity, command: Command) -> Result<WriteResult> {
    requests.propose_once(node_actor(identity), command).await
}

impl Requests {
    /// Proposes a command that no client sent, in the name of `actor`, whose permission was already checked; see
    /// [`node_envelope`].
    ///
    /// # Errors
    /// As `Calls::write`.
    pub async fn propose_once(&self, actor: Actor, command: Command) -> Result<WriteResult> {
        self.propose(self.one_time_envelope(actor, command)).await
    }

    /// As [`node_envelope`], through this node and at the current cluster time.
    pub(crate) fn one_time_envelope(&self, actor: Actor, command: Command) -> Envelope {
        node_envelope(self.node(), actor, command, self.consensus().cluster_time(), self.entropy())
    }

    /// As [`Self::propose_once`], and waits until this node has applied the command. A rejection is an error.
    pub(crate) async fn propose_confirmed(&self, actor: Actor, command: Command) -> Result<u32> {
        self.wait_until_applied(self.propose_once(actor, command).await?).await?.confirmed_version()
    }
}

/// Sends the journal's entries to the audit trail until the node stops. `is_resumed` is shared across restarts of this task, so
/// that the journal checks for lost entries only once, before anything is sent.
pub async fn submit_journal_entries(requests: Requests, identity: Identity, is_resumed: Arc<AtomicBool>) {
    while !is_resumed.load(Ordering::Relaxed) {
        match resume_journal_numbering(&requests).await {
            Ok(()) => is_resumed.store(true, Ordering::Relaxed),
            Err(_) => sleep(RETRY_DELAY).await,
        }
    }
    let journal = requests.journal().clone();
    let mut backlog = journal.watch_progress();
    loop {
        if backlog.borrow_and_update().unsubmitted_count() == 0 && backlog.changed().await.is_err() {
            return;
        }
        // Each batch is a log entry on every node, so a small batch waits for more reads.
        if backlog.borrow_and_update().unsubmitted_count() < BATCH_MAX as u64 {
            sleep(BATCH_DELAY).await;
        }
        if backlog.borrow_and_update().unsubmitted_count() == 0 {
            continue;
        }
        if let Err(error) = submit_journal_batch(&requests, &identity).await {
            if !error.is_transient() {
                warn!(%error, "notes of reads do not reach the trail");
            }
            sleep(RETRY_DELAY).await;
        }
    }
}

/// Continues the journal's numbering after the last number in the audit trail, which drops repeated numbers. The node catches up
/// first, because its own rows may lag after a start.
async fn resume_journal_numbering(requests: &Requests) -> Result {
    requests.catch_up().await?;
    let last_sequence = rows::last_journal_sequence(&**requests.state(), requests.node(), requests.journal().id())?;
    run_blocking(requests.journal(), move |journal| journal.reconcile_with_audit_trail(last_sequence)).await
}

async fn submit_journal_batch(requests: &Requests, identity: &Identity) -> Result {
    let journal = requests.journal();
    // Entries that this node's copy of the audit trail already has need not be sent.
    let last_sequence = rows::last_journal_sequence(&**requests.state(), requests.node(), journal.id())?;
    let from = last_sequence.max(journal.watch_progress().borrow().submitted);
    let reads = run_blocking(journal, move |journal| journal.entries_after(from, BATCH_MAX)).await?;
    let Some(last) = reads.last().map(|note| note.sequence) else {
        return run_blocking(journal, move |journal| journal.mark_submitted_through(from)).await;
    };
    let command = Command::NoteReads(NoteReads { node: requests.node(), journal: journal.id(), reads });
    let written = propose_as_node(requests, identity, command).await?;
    if matches!(written.outcome, Outcome::Rejected(_)) {
        return Err(Error::Denied);
    }
    run_blocking(journal, move |journal| journal.mark_submitted_through(last)).await
}

/// Runs a journal operation on a blocking thread, because the journal's lock is held during syncs.
async fn run_blocking<T: Send + 'static>(
    journal: &Journal,
    work: impl FnOnce(&Journal) -> Result<T, JournalError> + Send + 'static,
) -> Result<T> {
    let journal = journal.clone();
    let result = plantao_node_base::work::blocking(move || work(&journal)).await.map_err(|_| Error::Damaged)?;
    result.map_err(|error| {
        warn!(%error, "the journal of reads cannot be used");
        Error::Damaged
    })
}
