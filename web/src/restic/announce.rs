//! Publishes the web app's address and root certificate to the cluster. `plantao computer add` puts them into each backup script.

use crate::App;
use plantao_proto::public::v1::OfferRepositoriesRequest;
use std::time::Duration;
use tokio::time::sleep;

/// The offer is repeated, because the node may have been replaced or restored. The node writes only values that changed.
const REPEAT_EVERY: Duration = Duration::from_secs(15);
const RETRY_EVERY: Duration = Duration::from_secs(3);

/// Repeats the offer for as long as the web app runs.
pub(crate) async fn announce_address(app: &App) {
    let request = OfferRepositoriesRequest {
        address: app.options.origin("").trim_start_matches("https://").to_owned(),
        ca_pem: app.root_pem.clone().unwrap_or_default(),
    };
    loop {
        let node = app.cluster_view.borrow().own_node.clone();
        sleep(if node.offer_repositories(request.clone()).await.is_ok() { REPEAT_EVERY } else { RETRY_EVERY }).await;
    }
}
