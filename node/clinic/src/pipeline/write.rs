//! Proposes a write, and returns the outcome that all nodes agree on. `crate::calls` prepares a caller's write.

use crate::pipeline::{Error, REQUEST_TIME_MAX, Requests, Result, deadline};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use plantao_node_raft::consensus::ForwardError;
use plantao_node_rules::base::planted::{Bug, planted};
use plantao_node_rules::command::{Envelope, Tag};
use plantao_node_rules::ops::upgrade;
use plantao_node_rules::{Actor, ClusterTime, Command, NodeId, Outcome, Rejection, RequestId, Role, codec};
use plantao_text::Phrase;

/// The id and time limit that make a request safe to retry.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RequestHeader {
    /// The id that the client chose.
    pub request_id: RequestId,
    /// The last instant at which the request may be applied.
    pub not_after: ClusterTime,
}

/// The two times that explain a rejection for a time limit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct DeadlineAndNow {
    /// The request's limit.
    pub not_after: ClusterTime,
    /// The time according to the cluster's clocks.
    pub now: ClusterTime,
}

/// A decided request.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct WriteResult {
    pub outcome: Outcome,
    /// The log index at which the request was decided.
    pub index: u64,
    /// Set if the caller's wrong clock explains a rejection.
    pub wrong_clock: Option<DeadlineAndNow>,
    /// Whether the outcome comes only from this node's forecast.
    pub is_provisional: bool,
}

impl WriteResult {
    pub(crate) fn new(outcome: Outcome, index: u64) -> Self {
        Self { outcome, index, wrong_clock: None, is_provisional: false }
    }

    pub(crate) fn rejected(rejection: Rejection, index: u64) -> Self {
        Self::new(Outcome::Rejected(rejection), index)
    }

    pub(crate) fn provisional(outcome: Outcome) -> Self {
        Self { is_provisional: true, ..Self::new(outcome, 0) }
    }

    /// Returns the confirmed version, for callers that treat a rejection as an error.
    ///
    /// # Errors
    /// The rules refused.
    pub fn confirmed_version(self) -> Result<u32> {
        match self.outcome {
            Outcome::Confirmed { version, .. } => Ok(version),
            Outcome::ConfirmedWithConflict { .. } => Ok(1),
            Outcome::Batch(_) => Err(Error::Unknown),
            Outcome::Rejected(rejection) => Err(Error::Rejected(rejection, self.index)),
        }
    }
}

impl Requests {
    /// Proposes a finished envelope, here or at the leader.
    ///
    /// # Errors
    /// As `Calls::write`.
    pub fn propose(&self, mut envelope: Envelope) -> BoxFuture<'_, Result<WriteResult>> {
        Box::pin(async move {
            let (request, not_after) = (envelope.request_id, envelope.not_after);
            self.choose_role(&mut envelope)?;
            if let Some(written) = self.translate_to_cluster_time(&mut envelope).await? {
                return Ok(written);
            }
            self.check_format_level(&envelope.command)?;
            self.check_disk_space(envelope.actor.role)?;
            let bytes = encode_entry(&envelope)?;

            let deadline = deadline::deadline_within(REQUEST_TIME_MAX);
            let applied = self.shared.parts.forwarder.propose(bytes, deadline).await.map_err(forward_error)?;

            // Every node applied the same outcome. If this node cannot decode it, its version is too old to report what happened.
            let outcome = codec::decode_outcome(&applied.outcome).map_err(|_| Error::Unknown)?;
            let (outcome, index) = with_planted_bugs(outcome, applied.index);
            let wrong_clock = self.explain_expiry(request, not_after, &outcome, index).await;
            Ok(WriteResult { wrong_clock, ..WriteResult::new(outcome, index) })
        })
    }

    /// Returns the keyed digest by which the rules tell a retry from a different request with the same id.
    pub(crate) fn content_tag(&self, actor: &Actor, method: &str, request_bytes: &[u8]) -> Result<Tag> {
        let method_length = (method.len() as u64).to_be_bytes();
        let bytes = [actor.id.as_bytes().as_slice(), &method_length, method.as_bytes(), request_bytes].concat();
        self.with_keys(|| self.keyring().content_tag(&bytes))
    }

    /// Keeps a command above the cluster's format level out of the log, because a member that cannot read it would stop there.
    /// Every proposal of this node passes here. Lagging rows can only show a level that is too low.
    fn check_format_level(&self, command: &Command) -> Result {
        upgrade::check_level(&**self.state(), command)?.map_err(|rejection| self.rejected(rejection))
    }

    /// Full disks do not stop nodes and operators: nodes write little, and operators must be able to fix the problem.
    fn check_disk_space(&self, role: Role) -> Result {
        if !matches!(role, Role::Node | Role::Operator)
            && let Some(low) = self.consensus().low_disk_voters_if_blocking()
        {
            let voters = self.consensus().status().members.iter().filter(|member| member.voter).count();
            return Err(Error::DisksFull { low: low.len(), voters });
        }
        Ok(())
    }
}

fn encode_entry(envelope: &Envelope) -> Result<Bytes> {
    let bytes = codec::encode_envelope(envelope);
    if bytes.len() <= codec::ENTRY_BYTES_MAX {
        return Ok(Bytes::from(bytes));
    }
    Err(match envelope.command {
        Command::Batch(_) => Error::Invalid { field: "writes", why: Phrase("request-too-large-for-one-log-entry") },
        _ => Error::Invalid { field: "document", why: Phrase("request-too-large-for-one-log") },
    })
}

fn forward_error(error: ForwardError) -> Error {
    match error {
        ForwardError::NoLeader => Error::Unavailable { why: Phrase("request-no-leader-accepts-writes") },
        ForwardError::Busy => Error::Busy,
        ForwardError::Malformed(_) => Error::Invalid { field: "request", why: Phrase("request-too-large-for-one-log") },
        ForwardError::Unknown => Error::Unknown,
    }
}

/// Returns the outcome and its log index unchanged, unless a test has planted a bug.
fn with_planted_bugs(outcome: Outcome, index: u64) -> (Outcome, u64) {
    let outcome = match outcome {
        Outcome::Rejected(Rejection::SlotTaken { .. }) if planted(Bug::RefusalAsDone) => {
            Outcome::Confirmed { version: 1, changed: true, node: None }
        }
        outcome => outcome,
    };
    (outcome, index - u64::from(planted(Bug::EarlierIndexTold)))
}

/// Turns a rejection that this node has found in its own rows, without a log entry, into an ordinary outcome.
pub(crate) fn rejection_as_outcome(written: Result<WriteResult>) -> Result<WriteResult> {
    match written {
        Err(Error::Rejected(rejection, index)) => Ok(WriteResult::rejected(rejection, index)),
        other => other,
    }
}

pub(crate) fn new_envelope(via: NodeId, header: RequestHeader, tag: Tag, actor: Actor, command: Command) -> Envelope {
    let RequestHeader { request_id, not_after } = header;
    // The leader stamps the time; this keeps the field valid until then.
    let proposed_at = ClusterTime::default();
    Envelope { request_id, content_tag: tag, actor, via, not_after, proposed_at, command }
}
