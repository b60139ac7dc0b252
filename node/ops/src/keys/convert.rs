//! Converts the request for a key rotation.

use plantao_node_rules::security::rotation::RotationCause;
use plantao_proto::admin::v1;

pub(super) fn rotation_cause(request: &v1::ProposeRotationRequest) -> RotationCause {
    match (request.paper.is_empty(), request.stick_lost) {
        (true, _) => RotationCause::RecoveryKeyLost,
        (false, true) => RotationCause::CaDriveLost,
        (false, false) if request.not_exposed => RotationCause::NotExposed,
        (false, false) => RotationCause::Exposed,
    }
}
