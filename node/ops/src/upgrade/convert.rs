//! Converts format levels and program versions to protobuf messages.

use crate::upgrade::level::{NodeProgram, UpgradeRefusal, UpgradeStatus};
use plantao_node_clinic::grpc::convert::error_to_status;
use plantao_proto::admin::v1;
use plantao_proto::refusal::refusal_status;
use tonic::{Code, Status};

/// Converts a refusal to a status with its error code and remedy.
pub(super) fn to_status(refusal: &UpgradeRefusal) -> Status {
    match refusal {
        UpgradeRefusal::Request(error) => error_to_status(error),
        other => refusal_status(Code::FailedPrecondition, other, other.code()),
    }
}

/// Converts the format level and the nodes' program versions. The caller fills in which node is responding.
pub(super) fn upgrade_status_to_wire(status: UpgradeStatus) -> v1::GetUpgradeResponse {
    // An empty reason means that the cluster was created at this level and never upgraded.
    let raised = status.raised.filter(|row| !row.reason.is_empty());
    v1::GetUpgradeResponse {
        level: status.level,
        raised_ms: raised.as_ref().map_or(0, |row| row.raised_at.millis()),
        raised_by: raised.as_ref().map(|row| row.by.as_bytes().to_vec().into()).unwrap_or_default(),
        reason: raised.map(|row| row.reason).unwrap_or_default(),
        nodes: status.nodes.into_iter().map(node_program_to_wire).collect(),
        ..v1::GetUpgradeResponse::default()
    }
}

fn node_program_to_wire(node_program: NodeProgram) -> v1::NodeProgram {
    let answers = node_program.program.is_some();
    let program = node_program.program.as_ref();
    v1::NodeProgram {
        node_id: node_program.node.get(),
        name: node_program.name,
        voter: node_program.voter,
        answers,
        version: program.map(|program| program.version.clone()).unwrap_or_default(),
        level_min: program.map_or(0, |program| program.oldest_level),
        level_max: program.map_or(0, |program| program.newest_level),
    }
}
