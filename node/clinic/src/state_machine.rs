//! Connects the clinic's rules to Raft, which sees envelopes and outcomes only as bytes.

use plantao_node_raft::machine::{AppliedEntry, ApplyError, CommittedEntry, RequestDeadline, StateMachine};
use plantao_node_rules::codec::{self, DecodeError};
use plantao_node_rules::ops::members::CreateCluster;
use plantao_node_rules::ops::upgrade;
use plantao_node_rules::ops::upgrade::RaiseLevel;
use plantao_node_rules::{
    ClusterTime, Command, Envelope, NodeId, Outcome, RequestId, Role, View, chain_digest_at, layout,
};
use plantao_node_store::storage::metadata::level::FormatLevels;

/// The state machine that a clinic's cluster replicates.
pub struct ClinicRules;

impl StateMachine for ClinicRules {
    fn validate_proposal(&self, proposal: &[u8]) -> Result<RequestDeadline, DecodeError> {
        Ok(request_deadline(&codec::decode_envelope(proposal)?))
    }

    fn stamp_proposal(&self, proposal: &mut [u8], time: ClusterTime) -> Result<(), DecodeError> {
        codec::stamp_envelope(proposal, time)
    }

    fn apply(
        &self,
        rows: &dyn View,
        entry: CommittedEntry<'_>,
        levels: &FormatLevels,
    ) -> Result<AppliedEntry, ApplyError> {
        let index = entry.id.index;
        let mut envelope =
            codec::decode_envelope(entry.proposal).map_err(|source| ApplyError::Entry { index, source })?;
        levels
            .check_supported(upgrade::level_needed_to_read(&envelope.command))
            .map_err(|source| ApplyError::Level { index, source })?;
        envelope.proposed_at = envelope.proposed_at.max(entry.not_before);
        let applied = plantao_node_rules::apply(rows, entry.id, &envelope)
            .map_err(|source| ApplyError::View { index, source })?;
        let took_effect = matches!(applied.outcome, Outcome::Confirmed { changed: true, .. });
        Ok(AppliedEntry {
            outcome: codec::encode_outcome(&applied.outcome),
            changes: applied.changes,
            time: envelope.proposed_at,
            new_level: format_level_set_by(&envelope.command).filter(|_| took_effect),
        })
    }

    fn digest_at(&self, rows: &dyn View, index: u64) -> Option<[u8; 32]> {
        chain_digest_at(rows, index).ok()?
    }

    fn is_node_removed(&self, rows: &dyn View, node: u64) -> bool {
        is_removed(rows, node)
    }

    fn with_request_id(&self, proposal: &[u8], request_id: RequestId) -> Option<Vec<u8>> {
        let envelope = codec::decode_envelope(proposal).ok()?;
        Some(codec::encode_envelope(&Envelope { request_id, ..envelope }))
    }
}

/// Whether the rows record that `node` was removed. Unreadable rows give `false`, because the applier stops the node in that
/// case.
pub fn is_removed(rows: &dyn View, node: u64) -> bool {
    layout::is_removed(rows, NodeId(node)).unwrap_or(false)
}

pub(crate) fn request_deadline(envelope: &Envelope) -> RequestDeadline {
    RequestDeadline {
        not_after_ms: envelope.not_after.millis(),
        ahead_ms_max: Envelope::AHEAD_MS_MAX,
        is_set_by_client: !matches!(envelope.actor.role, Role::Node | Role::Operator),
    }
}

fn format_level_set_by(command: &Command) -> Option<u32> {
    match command {
        Command::RaiseLevel(RaiseLevel { to, .. }) => Some(*to),
        Command::CreateCluster(CreateCluster { level, .. }) => *level,
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_node_rules::clinic::images::ExpireIntents;
    use plantao_node_rules::command::Tag;
    use plantao_node_rules::{Actor, ActorId};

    #[test]
    fn only_clients_deadlines_count_as_evidence_of_the_time() {
        let role = |role| {
            let actor = Actor { id: ActorId::from_bytes([1; 16]), role, unit: None, via_program: None };
            let envelope = Envelope {
                request_id: RequestId::from_bytes([1; 16]),
                content_tag: Tag([0; 32]),
                actor,
                via: NodeId(1),
                not_after: ClusterTime::default(),
                proposed_at: ClusterTime::default(),
                command: Command::ExpireIntents(ExpireIntents),
            };
            request_deadline(&envelope).is_set_by_client
        };
        assert_eq!(
            [Role::Reception, Role::Integration, Role::Node, Role::Operator].map(role),
            [true, true, false, false]
        );
    }
}
