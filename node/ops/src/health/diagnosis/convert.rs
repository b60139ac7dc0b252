//! Converts events to protobuf messages.

use super::events::StoredEvent;
use super::observation::EventKind;
use plantao_node_clinic::map_variants;
use plantao_proto::admin::v1;

pub(super) fn event_to_wire(stored: &StoredEvent) -> v1::Event {
    let event = &stored.event;
    let role = match (event.kind, event.voter) {
        (EventKind::MemberJoined | EventKind::MemberRole, true) => v1::NodeRole::Voter,
        (EventKind::MemberJoined | EventKind::MemberRole, false) => v1::NodeRole::Learner,
        _ => v1::NodeRole::Unspecified,
    };
    v1::Event {
        sequence: stored.sequence,
        at_ms: stored.at_ms,
        kind: event_kind_to_wire(event.kind).into(),
        node_id: event.node.id,
        node_name: event.node.name.clone(),
        other_node_id: event.other.id,
        other_node_name: event.other.name.clone(),
        term: event.term,
        role: role.into(),
        code: event.code,
        message: event.message.english(),
        text: Some((&event.message).into()),
        count: event.count,
    }
}

fn event_kind_to_wire(kind: EventKind) -> v1::EventKind {
    map_variants!(kind, EventKind => v1::EventKind {
        Started, LeaderChanged, LeaderLost, MemberJoined, MemberLeft, MemberRole, NodeSilent, NodeBack, LinkCut,
        LinkRestored as LinkMended, WarningRaised, WarningCleared, CertificateReloaded, Sealed, Unsealed, CopiesBad,
    })
}

/// Converts a member's role to its protobuf value.
pub(crate) fn node_role(leads: bool, voter: bool, knows_leader: bool) -> v1::NodeRole {
    match (leads, voter, knows_leader) {
        (true, ..) => v1::NodeRole::Leader,
        (false, false, _) => v1::NodeRole::Learner,
        (false, true, true) => v1::NodeRole::Voter,
        (false, true, false) => v1::NodeRole::Candidate,
    }
}
