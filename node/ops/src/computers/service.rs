//! The public service for the computers that the cluster backs up: their accounts, and the handover of their passwords.

use super::convert as wire;
use crate::erasure::is_on_one_server;
use plantao_node_clinic::calls::Calls;
use plantao_node_clinic::grpc::{caller_of, convert, to_status};
use plantao_node_clinic::images::maintenance::ChunkMaintenance;
use plantao_node_clinic::pipeline::{Draft, Error, Requests, WriteResult};
use plantao_proto::public::v1;
use plantao_proto::rpc;
use tonic::{Request, Response, Status};

#[derive(Clone)]
pub struct ComputerServices {
    pub requests: Requests,
    pub chunk_maintenance: ChunkMaintenance,
    /// The setting `privacy.confirm_handovers`.
    pub confirms_handovers: bool,
}

impl ComputerServices {
    fn skips_handover_approval(&self) -> bool {
        !self.confirms_handovers && is_on_one_server(&self.requests)
    }

    async fn submit_draft<T: prost::Message>(
        &self,
        request: &Request<T>,
        method: &'static str,
        header: Option<&v1::RequestHeader>,
        draft: Result<Draft, Error>,
    ) -> Result<WriteResult, Status> {
        let request_caller = caller_of(request)?;
        let canonical = request.get_ref().encode_to_vec();
        let header = convert::parse_header(header, self.requests.clock().now()).map_err(to_status)?;
        let written = match draft {
            Ok(draft) => Calls::new(&self.requests).write(&request_caller, header, method, &canonical, draft).await,
            Err(error) => Err(error),
        };
        written.map_err(to_status)
    }
}

/// Implements the writes that respond with only an outcome. Each draft expression may use the two names in `|own, message|`.
macro_rules! service {
    (|$own:ident, $message:ident| $($method:ident: $request:ident -> $response:ident, $label:literal, $draft:expr;)*; $($rest:item)*) => {
        impl rpc::public::ComputerService for ComputerServices {
            $(async fn $method(&self, request: Request<v1::$request>) -> Result<Response<v1::$response>, Status> {
                let $own = self;
let $message = request.get_ref();
                let written = $own.submit_draft(&request, $label, $message.header.as_ref(), $draft).await?;
                Ok(Response::new(v1::$response { outcome: convert::outcome_to_wire(written) }))
            })*
            $($rest)*
        }
    };
}

service! {
    |own, message|
    add_computer: AddComputerRequest -> AddComputerResponse, "AddComputer", wire::add_computer_draft(&own.requests, message).await;
    change_computer: ChangeComputerRequest -> ChangeComputerResponse, "ChangeComputer", wire::change_computer_draft(message);
    remove_computer: RemoveComputerRequest -> RemoveComputerResponse, "RemoveComputer", wire::remove_computer_draft(message);
    renew_account: RenewAccountRequest -> RenewAccountResponse, "RenewAccount", wire::renew_account_draft(&own.requests, message).await;
    allow_pruning: AllowPruningRequest -> AllowPruningResponse, "AllowPruning", wire::allow_pruning_draft(message);
    restore_deleted: RestoreDeletedRequest -> RestoreDeletedResponse, "RestoreDeleted", wire::restore_deleted_draft(message);
    ask_handover: AskHandoverRequest -> AskHandoverResponse, "AskHandover", wire::ask_handover_draft(message);
    confirm_handover: ConfirmHandoverRequest -> ConfirmHandoverResponse, "ConfirmHandover", wire::confirm_handover_draft(message);
    decline_handover: DeclineHandoverRequest -> DeclineHandoverResponse, "DeclineHandover", wire::decline_handover_draft(message);
    ;
    async fn list_computers(
        &self,
        request: Request<v1::ListComputersRequest>,
    ) -> Result<Response<v1::ListComputersResponse>, Status> {
        let consistency = convert::parse_consistency(request.get_ref().read.as_ref()).map_err(to_status)?;
        let asked = Calls::new(&self.requests).begin_read(&caller_of(&request)?, consistency).await.map_err(to_status)?;
        let list = wire::list_computers(&self.requests, &self.chunk_maintenance, asked).await.map_err(to_status)?;
        Ok(Response::new(v1::ListComputersResponse { trial: self.skips_handover_approval(), ..list }))
    }

    async fn list_snapshots(
        &self,
        request: Request<v1::ListSnapshotsRequest>,
    ) -> Result<Response<v1::ListSnapshotsResponse>, Status> {
        let consistency = convert::parse_consistency(request.get_ref().read.as_ref()).map_err(to_status)?;
        let asked = Calls::new(&self.requests).begin_read(&caller_of(&request)?, consistency).await.map_err(to_status)?;
        Ok(Response::new(wire::last_snapshots(&self.requests, asked, request.get_ref()).await.map_err(to_status)?))
    }

    async fn collect_secrets(
        &self,
        request: Request<v1::CollectSecretsRequest>,
    ) -> Result<Response<v1::CollectSecretsResponse>, Status> {
        let message = request.get_ref();
        let draft = wire::collect_secrets_draft(message, self.skips_handover_approval());
        let written = self.submit_draft(&request, "CollectSecrets", message.header.as_ref(), draft).await?;
        let secrets = wire::released_secrets(&self.requests, &message.name, &written).await.map_err(to_status)?;
        Ok(Response::new(v1::CollectSecretsResponse { outcome: convert::outcome_to_wire(written), secrets }))
    }
}
