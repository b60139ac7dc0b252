//! Converts between the admin API's protobuf messages and the rules' types.

use crate::health::diagnosis::node_role;
use plantao_net::time::millis;
use plantao_node_clinic::grpc::convert::rejection_text;
use plantao_node_clinic::images::maintenance::ImagesReport;
use plantao_node_clinic::pipeline::WriteResult;
use plantao_node_raft::consensus::MemberStatus;
use plantao_node_rules::Outcome;
use plantao_node_rules::cluster::NodeDescription;
use plantao_proto::admin::v1 as admin;
use plantao_proto::refusal::localized_status;
use std::time::Duration;
use tonic::{Code, Status};

/// Returns an error status if the rules rejected an operator's request.
pub(crate) fn ensure_accepted(written: &WriteResult) -> Result<(), Status> {
    match &written.outcome {
        Outcome::Rejected(rejection) => Err(localized_status(Code::FailedPrecondition, rejection_text(rejection))),
        _ => Ok(()),
    }
}

/// Combines a member's Raft status with its row in the replicated state, which is written a moment later. `behind` is
/// how long the member has lacked an entry, as the leader sees it.
pub(crate) fn member_to_wire(
    member: &MemberStatus,
    description: Option<&NodeDescription>,
    leader: Option<u64>,
    behind: Option<Duration>,
) -> admin::Member {
    let text = |of: fn(&NodeDescription) -> &String| description.map(of).cloned().unwrap_or_default();
    admin::Member {
        node_id: member.id,
        name: member.member.name.clone(),
        site: text(|node| &node.site),
        country: text(|node| &node.country),
        peer_address: member.member.peer_address.clone(),
        role: node_role(leader == Some(member.id), member.voter, leader.is_some()).into(),
        keyed: member.member.keyed,
        matched_index: member.matched.unwrap_or(0),
        last_contact_ms: member.silent_for.map(millis),
        behind_ms: behind.map(millis),
        clock_offset_ms: member.clock.map(|clock| clock.offset_ms),
        clock_uncertainty_ms: member.clock.map(|clock| millis(clock.uncertainty)),
        ..admin::Member::default()
    }
}

pub(crate) fn image_copies_to_wire(report: &ImagesReport) -> admin::ImageCopies {
    let nodes = report.nodes.iter().map(|copies| admin::NodeCopies {
        node_id: copies.node.get(),
        medium: copies.medium.clone(),
        expected_chunks: copies.expected.chunks,
        expected_bytes: copies.expected.bytes,
        received_chunks: copies.received.chunks,
        received_bytes: copies.received.bytes,
        backlog_parts: copies.backlog.amount.parts,
        backlog_chunks: copies.backlog.amount.chunks,
        backlog_bytes: copies.backlog.amount.bytes,
        backlog_ms: copies.backlog.estimated_time.map(millis),
        held: copies.directory.map(|held| admin::CopiesHeld {
            chunks: held.chunks,
            bytes: held.bytes,
            oldest_check_age_ms: millis(held.oldest_check_age),
            bad_total: held.bad,
        }),
    });
    admin::ImageCopies {
        images: report.head.images,
        image_bytes: report.head.image_bytes,
        open_uploads: report.head.open_uploads.into(),
        tombstones: report.head.tombstones,
        nodes: nodes.collect(),
    }
}
