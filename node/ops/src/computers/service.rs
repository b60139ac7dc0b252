//! The public service for the computers that the cluster backs up: their accounts, and the handover of their passwords.

use super::convert as wire;
use crate::erasure::is_on_one_server;
use plantao_node_clinic::calls::Calls;
use plantao_node_clinic::grpc::convert::{ApiResult, Reading};
use plantao_node_clinic::grpc::{caller_of, convert, submit_draft};
use plantao_node_clinic::images::maintenance::ChunkMaintenance;
use plantao_node_clinic::pipeline::{Draft, Requests};
use plantao_node_clinic::writes;
use plantao_proto::public::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};
use plantao_proto::rpc::{ReadRequest, WriteRequest};
use tonic::Request;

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

    async fn write<T: WriteRequest>(
        &self,
        request: &Request<T>,
        parse: impl FnOnce(&T) -> ApiResult<Draft>,
    ) -> Reply<Option<v1::WriteOutcome>> {
        Ok(convert::outcome_to_wire(submit_draft(&self.requests, request, parse).await?))
    }

    async fn begin_read(&self, request: &Request<impl ReadRequest>) -> Reply<Reading> {
        let consistency = convert::parse_consistency(request.get_ref().read_options())?;
        let context = Calls::new(&self.requests).begin_read(&caller_of(request)?, consistency).await?;
        Ok(convert::reading(&self.requests, context))
    }
}

impl rpc::public::ComputerService for ComputerServices {
    writes! {
        change_computer: ChangeComputerRequest => wire::change_computer_draft;
        remove_computer: RemoveComputerRequest => wire::remove_computer_draft;
        allow_pruning: AllowPruningRequest => wire::allow_pruning_draft;
        restore_deleted: RestoreDeletedRequest => wire::restore_deleted_draft;
        ask_handover: AskHandoverRequest => wire::ask_handover_draft;
        confirm_handover: ConfirmHandoverRequest => wire::confirm_handover_draft;
        decline_handover: DeclineHandoverRequest => wire::decline_handover_draft;
    }

    async fn add_computer(&self, request: call::AddComputer) -> Reply<v1::AddComputerResponse> {
        let draft = wire::add_computer_draft(&self.requests, request.get_ref()).await;
        Ok(v1::AddComputerResponse { outcome: self.write(&request, |_| draft).await? })
    }

    async fn renew_account(&self, request: call::RenewAccount) -> Reply<v1::RenewAccountResponse> {
        let draft = wire::renew_account_draft(&self.requests, request.get_ref()).await;
        Ok(v1::RenewAccountResponse { outcome: self.write(&request, |_| draft).await? })
    }

    async fn list_computers(&self, request: call::ListComputers) -> Reply<v1::ListComputersResponse> {
        let asked = self.begin_read(&request).await?;
        let list = wire::list_computers(&self.requests, &self.chunk_maintenance, asked).await?;
        Ok(v1::ListComputersResponse { trial: self.skips_handover_approval(), ..list })
    }

    async fn list_snapshots(&self, request: call::ListSnapshots) -> Reply<v1::ListSnapshotsResponse> {
        let asked = self.begin_read(&request).await?;
        Ok(wire::last_snapshots(&self.requests, asked, request.get_ref()).await?)
    }

    async fn collect_secrets(&self, request: call::CollectSecrets) -> Reply<v1::CollectSecretsResponse> {
        let message = request.get_ref();
        let draft = wire::collect_secrets_draft(message, self.skips_handover_approval());
        let written = submit_draft(&self.requests, &request, |_| draft).await?;
        let secrets = wire::released_secrets(&self.requests, &message.name, &written).await?;
        Ok(v1::CollectSecretsResponse { outcome: convert::outcome_to_wire(written), secrets })
    }
}
