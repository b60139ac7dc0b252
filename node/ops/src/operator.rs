//! Proposes an operator's request on behalf of an admin service.

use plantao_node_clinic::grpc::convert::error_to_status;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_raft::transport::peer_identity;
use plantao_node_rules::{Command, Outcome};
use plantao_proto::refusal::refusal_status;
use tonic::{Code, Request, Status};

/// Proposes an operator's request, and turns a rejection by the rules into a status with its error code.
pub(crate) async fn propose_for_operator<T>(
    requests: &Requests,
    request: &Request<T>,
    command: impl FnOnce(&T) -> Result<Command, Error>,
) -> Result<(), Status> {
    let actor =
        requests.authorize_operator(&peer_identity(request)?.identity).map_err(|error| error_to_status(&error))?;
    let command = command(request.get_ref()).map_err(|error| error_to_status(&error))?;
    match requests.propose_once(actor, command).await.map_err(|error| error_to_status(&error))?.outcome {
        Outcome::Rejected(no) => Err(refusal_status(Code::FailedPrecondition, &no, no.code())),
        _ => Ok(()),
    }
}
