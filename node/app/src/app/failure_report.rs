//! Tells the other nodes why this one cannot run, so that `status` and the e-mail name the cause and not the link.

use super::node_core::{load_certificates, local_identity_of};
use super::platform::Platform;
use crate::config::Config;
use futures_util::future::join_all;
use plantao_node_ops::members::join::seeds;
use plantao_node_raft::transport::{Lane, PeerChannels};
use plantao_node_store::storage::fs::DataDir;
use plantao_node_store::storage::metadata::identity::NodeIdentity;
use plantao_proto::peer::v1::ReportFailureRequest;
use plantao_proto::rpc;
use plantao_text::Text;
use std::time::Duration;
use tonic::Request;

/// The process exits after this time, and reports again when its next start fails.
const REPORT_TIMEOUT: Duration = Duration::from_secs(3);

/// Does nothing if the node lacks its identity, its certificate or a link. Its own log has the cause in any case.
pub async fn report_start_failure(config: &Config, cause: &Text) {
    let data_dir = DataDir::new(&config.node.data_dir);
    let identity = NodeIdentity::load(&data_dir.identity_file());
    let (Ok(identity), Ok(tls)) = (identity, load_certificates(config, &Platform::default().clock)) else { return };
    let local_identity = local_identity_of(&identity);
    let channels = PeerChannels::new(tls.client());
    let send_report = async |(node, address): (u64, String)| {
        let header = Some(local_identity.header(node));
        let text = Some(cause.into());
        let request = ReportFailureRequest { header, node_id: 0, message: cause.english(), text };
        rpc::call(channels.channel(node, &address, Lane::Forward).ok()?, Request::new(request)).await.ok()
    };
    let _ =
        tokio::time::timeout(REPORT_TIMEOUT, join_all(seeds::read_seeds(&data_dir).into_iter().map(send_report))).await;
}
