//! The public service for the computers that the cluster backs up: their accounts, and the handover of their passwords.

use super::convert as wire;
use crate::erasure::is_on_one_server;
use plantao_node_clinic::calls::Calls;
use plantao_node_clinic::grpc::{caller, convert, to_status};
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
    fn is_trial(&self) -> bool {
        !self.confirms_handovers && is_on_one_server(&self.requests)
    }

    async fn write<T: prost::Message>(
        &self,
        request: &Request<T>,
        (method, header): (&'static str, &Option<v1::RequestHeader>),
        draft: Result<Draft, Error>,
    ) -> Result<WriteResult, Status> {
        let who = caller(request)?;
        let canonical = request.get_ref().encode_to_vec();
        let header = convert::header(header.as_ref(), self.requests.clock().now()).map_err(to_status)?;
        let written = match draft {
            Ok(draft) => Calls::new(&self.requests).write(&who, header, method, &canonical, draft).await,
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
                let written = $own.write(&request, ($label, &$message.header), $draft).await?;
                Ok(Response::new(v1::$response { outcome: convert::outcome(written) }))
            })*
            $($rest)*
        }
    };
}

service! {
    |own, message|
    add_computer: AddComputerRequest -> AddComputerResponse, "AddComputer", wire::add_draft(&own.requests, message).await;
    change_computer: ChangeComputerRequest -> ChangeComputerResponse, "ChangeComputer", wire::change(message);
    remove_computer: RemoveComputerRequest -> RemoveComputerResponse, "RemoveComputer", wire::remove_draft(message);
    renew_account: RenewAccountRequest -> RenewAccountResponse, "RenewAccount", wire::renew_draft(&own.requests, message).await;
    allow_pruning: AllowPruningRequest -> AllowPruningResponse, "AllowPruning", wire::prune_draft(message);
    restore_deleted: RestoreDeletedRequest -> RestoreDeletedResponse, "RestoreDeleted", wire::restore_draft(message);
    ask_handover: AskHandoverRequest -> AskHandoverResponse, "AskHandover", wire::ask_handover_draft(message);
    confirm_handover: ConfirmHandoverRequest -> ConfirmHandoverResponse, "ConfirmHandover", wire::confirm_handover_draft(message);
    decline_handover: DeclineHandoverRequest -> DeclineHandoverResponse, "DeclineHandover", wire::decline_handover_draft(message);
    ;
    async fn list_computers(
        &self,
        request: Request<v1::ListComputersRequest>,
    ) -> Result<Response<v1::ListComputersResponse>, Status> {
        let consistency = convert::consistency(request.get_ref().read.as_ref()).map_err(to_status)?;
        let asked = Calls::new(&self.requests).begin_read(&caller(&request)?, consistency).await.map_err(to_status)?;
        let list = wire::list(&self.requests, &self.chunk_maintenance, asked).await.map_err(to_status)?;
        Ok(Response::new(v1::ListComputersResponse { trial: self.is_trial(), ..list }))
    }

    async fn list_snapshots(
        &self,
        request: Request<v1::ListSnapshotsRequest>,
    ) -> Result<Response<v1::ListSnapshotsResponse>, Status> {
        let consistency = convert::consistency(request.get_ref().read.as_ref()).map_err(to_status)?;
        let asked = Calls::new(&self.requests).begin_read(&caller(&request)?, consistency).await.map_err(to_status)?;
        Ok(Response::new(wire::last_snapshots(&self.requests, asked, request.get_ref()).await.map_err(to_status)?))
    }

    async fn collect_secrets(
        &self,
        request: Request<v1::CollectSecretsRequest>,
    ) -> Result<Response<v1::CollectSecretsResponse>, Status> {
        let message = request.get_ref();
        let draft = wire::collect_secrets_draft(message, self.is_trial());
        let written = self.write(&request, ("CollectSecrets", &message.header), draft).await?;
        let secrets = wire::secrets(&self.requests, &message.name, &written).await.map_err(to_status)?;
        Ok(Response::new(v1::CollectSecretsResponse { outcome: convert::outcome(written), secrets }))
    }
}
