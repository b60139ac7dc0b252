//! The services for process logs and restarts: the operator's calls, and the reports that web apps send.

use crate::operator::operator_of;
use crate::processes::control::ProcessControl;
use plantao_net::identity::ClientRole;
use plantao_node_clinic::grpc::convert::error_to_status;
use plantao_node_clinic::pipeline::Error;
use plantao_node_raft::transport::peer_identity;
use plantao_proto::admin::v1;
use plantao_proto::public::v1::{ReportProcessRequest, ReportProcessResponse};
use plantao_proto::rpc;
use plantao_proto::rpc::admin::{Reply, call};
use plantao_proto::rpc::public;
use tonic::Request;
use tracing::info;

impl rpc::admin::ProcessService for ProcessControl {
    async fn list_processes(&self, request: call::ListProcesses) -> Reply<v1::ListProcessesResponse> {
        operator_of(&self.requests, &request)?;
        Ok(v1::ListProcessesResponse { processes: self.list_with_logs(request.get_ref().lines as usize).await })
    }

    async fn restart_process(&self, request: call::RestartProcess) -> Reply<v1::RestartProcessResponse> {
        let operator = operator_of(&self.requests, &request)?;
        info!(operator = %operator.id, "an operator asks for a restart");
        let obstacle = self.restart_by_run_id(request.get_ref().run).await.err().unwrap_or_default();
        Ok(v1::RestartProcessResponse { obstacle })
    }
}

impl public::PageProcessService for ProcessControl {
    async fn report_process(&self, request: Request<ReportProcessRequest>) -> public::Reply<ReportProcessResponse> {
        let caller = peer_identity(&request)?.identity.clone();
        if caller.role() != Some(ClientRole::Web) {
            return Err(error_to_status(&Error::Denied));
        }
        let mut answer = self.record_report(request.into_inner());
        if crate::signals::web_apps::is_web_app_of_node(&caller.to_string(), self.requests.node().get()) {
            answer.settings.extend(self.web_settings.borrow().clone());
        }
        Ok(answer)
    }
}
