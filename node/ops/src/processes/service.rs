//! The services for process logs and restarts: the operator's calls, and the reports that web apps send.

use crate::processes::control::ProcessControl;
use plantao_net::identity::ClientRole;
use plantao_node_clinic::grpc::convert::error_to_status;
use plantao_node_clinic::pipeline::Error;
use plantao_node_raft::transport::peer_identity;
use plantao_proto::admin::v1;
use plantao_proto::public::v1::{ReportProcessRequest, ReportProcessResponse};
use plantao_proto::rpc;
use tonic::{Request, Response, Status};
use tracing::info;

impl rpc::admin::ProcessService for ProcessControl {
    async fn list_processes(
        &self,
        request: Request<v1::ListProcessesRequest>,
    ) -> Result<Response<v1::ListProcessesResponse>, Status> {
        self.requests
            .authorize_operator(&peer_identity(&request)?.identity)
            .map_err(|error| error_to_status(&error))?;
        Ok(Response::new(v1::ListProcessesResponse {
            processes: self.list_with_logs(request.get_ref().lines as usize).await,
        }))
    }

    async fn restart_process(
        &self,
        request: Request<v1::RestartProcessRequest>,
    ) -> Result<Response<v1::RestartProcessResponse>, Status> {
        let operator = self
            .requests
            .authorize_operator(&peer_identity(&request)?.identity)
            .map_err(|error| error_to_status(&error))?;
        info!(operator = %operator.id, "an operator asks for a restart");
        let obstacle = self.restart_by_run_id(request.get_ref().run).await.err().unwrap_or_default();
        Ok(Response::new(v1::RestartProcessResponse { obstacle }))
    }
}

impl rpc::public::PageProcessService for ProcessControl {
    async fn report_process(
        &self,
        request: Request<ReportProcessRequest>,
    ) -> Result<Response<ReportProcessResponse>, Status> {
        let caller = peer_identity(&request)?.identity.clone();
        if caller.role() != Some(ClientRole::Web) {
            return Err(error_to_status(&Error::Denied));
        }
        let mut answer = self.record_report(request.into_inner());
        if crate::signals::web_apps::is_web_app_of_node(&caller.to_string(), self.requests.node().get()) {
            answer.settings.extend(self.web_settings.borrow().clone());
        }
        Ok(Response::new(answer))
    }
}
