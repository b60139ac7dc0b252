//! Authorizes the callers of the operations services, and proposes an operator's request.

use plantao_node_clinic::calls::Calls;
use plantao_node_clinic::pipeline::{Caller, Error, Requests};
use plantao_node_raft::transport::peer_identity;
use plantao_node_rules::{Actor, Command, Outcome, Role};
use plantao_proto::refusal::refusal_status;
use plantao_proto::rpc::admin::Reply;
use tonic::{Code, Request};

/// Identifies the caller, and refuses one that is not an operator.
pub(crate) fn operator_of<T>(requests: &Requests, request: &Request<T>) -> Reply<Actor> {
    Ok(requests.authorize_operator(&peer_identity(request)?.identity)?)
}

/// Proposes an operator's request, and turns a rejection by the rules into a status with its error code.
pub(crate) async fn propose_for_operator<T>(
    requests: &Requests,
    request: &Request<T>,
    command: impl FnOnce(&T) -> Result<Command, Error>,
) -> Reply<()> {
    let actor = operator_of(requests, request)?;
    let command = command(request.get_ref())?;
    match requests.propose_once(actor, command).await?.outcome {
        Outcome::Rejected(no) => Err(refusal_status(Code::FailedPrecondition, &no, no.code()).into()),
        _ => Ok(()),
    }
}

/// Identifies the caller in one of its roles that `is_allowed` accepts, and refuses a caller without such a role.
pub(crate) async fn authorize_role(
    requests: &Requests,
    caller: &Caller,
    is_allowed: fn(Role) -> bool,
) -> Result<Actor, Error> {
    let actor = requests.actor_in_role(&Calls::new(requests).identify_caller(caller).await?, is_allowed)?;
    if is_allowed(actor.role) { Ok(actor) } else { Err(Error::Denied) }
}
