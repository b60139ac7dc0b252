//! Many writes in one log entry: a program's batch, and the writes of an undo.
//!
//! A write may need the key or the content that an earlier write of its batch creates. The node then predicts the result of that
//! earlier write, and encrypts against it. The part names its base, and the rules reject it if the base turns out differently. If
//! the node predicts that the earlier write is rejected, it rejects the later one itself.
//!
//! If the node did not reject such a write, a correction could name the right version by chance. A write that the node
//! rejects keeps its place in the batch, so a retry gets the same outcomes.

use crate::pipeline::write::rejection_as_outcome;
use crate::pipeline::{Error, Requests, Result, WriteResult};
use futures_util::future::try_join_all;
use plantao_node_rules::command::{Batch, BatchGrouping, BatchPart};
use plantao_node_rules::{Actor, Command, Envelope, Outcome, codec};

/// Tracks how much of one log entry a batch has filled.
#[derive(Default)]
pub(crate) struct EntryBudget {
    parts: usize,
    bytes: usize,
}

impl EntryBudget {
    /// More than the envelope of a batch needs for itself.
    const HEAD_BYTES: usize = 512;

    /// Adds the envelope's size, and returns whether everything so far fits. A part is never longer than its envelope.
    pub(crate) fn try_add(&mut self, envelope: &Envelope) -> bool {
        (self.parts, self.bytes) = (self.parts + 1, self.bytes + codec::encode_envelope(envelope).len());
        self.parts <= Batch::PARTS_MAX && self.bytes + Self::HEAD_BYTES <= codec::ENTRY_BYTES_MAX
    }
}

impl Requests {
    /// Proposes the batch with the header and the actor of `outer`, and returns one outcome for each part.
    pub(crate) async fn propose_batch(&self, outer: &Envelope, batch: Batch) -> Result<Vec<WriteResult>> {
        let count = batch.parts.len();
        let written = self.propose_for_outcome(Envelope { command: Command::Batch(batch), ..*outer }).await?;
        match written.outcome {
            Outcome::Batch(parts) if parts.len() == count => {
                Ok(parts.into_iter().map(|part| WriteResult::new(part.into(), written.index)).collect())
            }
            Outcome::Rejected(_) => Ok(vec![written; count]),
            _ => Err(Error::Unknown),
        }
    }

    /// Proposes idempotent commands in as few entries as possible, and returns one outcome for each. The commands must not depend
    /// on each other's order.
    pub(crate) async fn propose_all(&self, actor: Actor, commands: Vec<Command>) -> Result<Vec<WriteResult>> {
        let mut groups = Vec::<Vec<Envelope>>::new();
        let mut budget = EntryBudget::default();
        for command in commands {
            let mut single = self.one_time_envelope(actor, command);
            self.choose_role(&mut single)?;
            match (budget.try_add(&single), groups.last_mut()) {
                (true, Some(group)) => group.push(single),
                _ => {
                    budget = EntryBudget::default();
                    budget.try_add(&single);
                    groups.push(vec![single]);
                }
            }
        }
        let answers = try_join_all(groups.into_iter().map(|group| self.propose_group(group))).await?;
        Ok(answers.into_iter().flatten().collect())
    }

    /// As [`Self::propose_all`], and returns once this node has applied the commands.
    pub(crate) async fn propose_all_and_wait(&self, actor: Actor, commands: Vec<Command>) -> Result<Vec<WriteResult>> {
        let answers = self.propose_all(actor, commands).await?;
        self.wait_applied(answers.iter().map(|written| written.index).max().unwrap_or(0)).await?;
        Ok(answers)
    }

    async fn propose_group(&self, group: Vec<Envelope>) -> Result<Vec<WriteResult>> {
        let first = group[0].clone();
        if group.len() == 1 {
            return Ok(vec![self.propose_for_outcome(first).await?]);
        }
        let parts = group.into_iter().map(|single| BatchPart::write_from(single, None)).collect();
        self.propose_batch(&first, Batch { grouping: BatchGrouping::Each, parts }).await
    }

    /// Proposes an envelope. A rejection that this node finds before proposing is returned as an outcome too.
    async fn propose_for_outcome(&self, envelope: Envelope) -> Result<WriteResult> {
        rejection_as_outcome(self.propose(envelope).await)
    }
}
