//! The addresses at which staff open the units' web apps. Behind NAT or a VPN, they differ from the addresses that the CLI uses.

use futures_util::future::join_all;
use plantao_client::Cluster;
use plantao_net::config::NodePorts;
use plantao_proto::public::v1::GetConditionRequest;
use std::time::Duration;
use tokio::time::timeout;

/// A node that is down must not delay printing a link.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(2);

/// The web app beside one node.
pub(crate) struct WebAppAddress {
    /// The node's name, which is usually that of its unit. Empty if the address is a guess.
    pub(crate) node: String,
    /// `host:port`, for HTTPS.
    pub(crate) address: String,
}

/// Returns the web apps that the context's nodes know. If they know none, guesses the default port on the first node's host.
pub(crate) async fn fetch_web_app_addresses(cluster: &Cluster) -> Vec<WebAppAddress> {
    let nodes = cluster.addresses();
    let ask_node = async |address: &str| {
        let node = cluster.with_only_endpoint(address)?;
        let answer = timeout(ANSWER_TIME_MAX, node.get_condition(GetConditionRequest::default())).await.ok()?.ok()?;
        (!answer.page_address.is_empty())
            .then_some(WebAppAddress { node: answer.node_name, address: answer.page_address })
    };
    let mut web_apps: Vec<_> =
        join_all(nodes.iter().map(|address| ask_node(address))).await.into_iter().flatten().collect();
    if web_apps.is_empty() {
        let guess = nodes.first().and_then(|address| NodePorts::from_public_address(address));
        web_apps.extend(guess.map(|ports| WebAppAddress { node: String::new(), address: ports.https() }));
    }
    web_apps
}
