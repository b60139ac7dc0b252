//! Converts the request for a key rotation.

use plantao_domain::NodeId;
use plantao_domain::rotation::Cause;
use plantao_proto::admin::v1;

pub(super) fn cause(request: &v1::ProposeRotationRequest) -> Cause {
    match (request.paper.is_empty(), request.stick_lost) {
        (true, _) => Cause::PaperLost,
        (false, true) => Cause::StickLost,
        (false, false) if request.not_exposed => Cause::NotExposed,
        (false, false) => Cause::Exposed,
    }
}

pub(super) fn units(request: &v1::ProposeRotationRequest) -> Vec<NodeId> {
    request.units.iter().copied().map(NodeId).collect()
}
