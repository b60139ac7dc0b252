//! Where staff open the units' pages. Behind NAT or a VPN, that is not where this tool calls the nodes.

use futures_util::future::join_all;
use plantao_client::Cluster;
use plantao_client::config::Ports;
use plantao_proto::public::v1::GetConditionRequest;
use std::time::Duration;
use tokio::time::timeout;

/// A node that is down must not hold up a link.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(2);

/// The page beside one node.
pub(crate) struct PageAddress {
    /// The node's name, which is usually that of its unit. Empty if the address is a guess.
    pub(crate) node: String,
    /// `host:port`, for HTTPS.
    pub(crate) address: String,
}

/// The pages that the nodes of the context know. If they know none, the usual port of the first node stands in.
pub(crate) async fn ask(cluster: &Cluster) -> Vec<PageAddress> {
    let nodes = cluster.addresses();
    let ask_node = async |address: &str| {
        let node = cluster.only(address)?;
        let answer = timeout(ANSWER_TIME_MAX, node.get_condition(GetConditionRequest::default())).await.ok()?.ok()?;
        (!answer.page_address.is_empty())
            .then_some(PageAddress { node: answer.node_name, address: answer.page_address })
    };
    let mut pages: Vec<_> =
        join_all(nodes.iter().map(|address| ask_node(address))).await.into_iter().flatten().collect();
    if pages.is_empty() {
        let guess = nodes.first().and_then(|address| Ports::of_public(address));
        pages.extend(guess.map(|ports| PageAddress { node: String::new(), address: ports.https() }));
    }
    pages
}
