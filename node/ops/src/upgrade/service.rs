//! The admin service that shows and raises the cluster's format level. `upgrade` and the rules decide when the level may
//! rise.

use super::convert;
use crate::operator::operator_of;
use crate::upgrade::level::Upgrades;
use plantao_node_base::work;
use plantao_node_clinic::pipeline::Requests;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_proto::admin::v1;
use plantao_proto::refusal::localized_status;
use plantao_proto::rpc;
use plantao_proto::rpc::admin::{Reply, call};
use plantao_text::Phrase;
use std::sync::Arc;
use tonic::Code;

#[derive(Clone)]
pub struct UpgradeServices {
    requests: Requests,
    upgrades: Upgrades,
    node: Arc<NodeIdentity>,
}

impl UpgradeServices {
    pub fn new(requests: Requests, upgrades: Upgrades, node: Arc<NodeIdentity>) -> Self {
        Self { requests, upgrades, node }
    }
}

impl rpc::admin::UpgradeService for UpgradeServices {
    async fn get_upgrade(&self, _: call::GetUpgrade) -> Reply<v1::GetUpgradeResponse> {
        let upgrade_status = self.upgrades.survey_node_programs().await?;
        let status = self.requests.consensus().status();
        Ok(v1::GetUpgradeResponse {
            cluster_name: self.node.cluster_name.clone(),
            node_id: status.node,
            leader_id: status.leader.unwrap_or(0),
            term: status.term,
            ..convert::upgrade_status_to_wire(upgrade_status)
        })
    }

    async fn finalize_upgrade(&self, request: call::FinalizeUpgrade) -> Reply<v1::FinalizeUpgradeResponse> {
        let actor = operator_of(&self.requests, &request)?;
        let v1::FinalizeUpgradeRequest { seen_level, to_level, reason, dry_run } = request.into_inner();
        // This runs in its own task, so that a disconnecting operator cannot leave it unclear whether the upgrade was proposed.
        let upgrades = self.upgrades.clone();
        let raising =
            work::spawn(async move { upgrades.raise_format_level(actor, seen_level, to_level, reason, dry_run).await });
        let raised =
            raising.await.map_err(|_| localized_status(Code::Internal, Phrase("service-upgrade-interrupted")))?;
        let (level, changed) = raised.map_err(|refusal| convert::to_status(&refusal))?;
        Ok(v1::FinalizeUpgradeResponse { level, changed })
    }
}
