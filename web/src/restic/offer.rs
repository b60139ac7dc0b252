//! Tells the network this page's address and root certificate, which `plantao computer add` puts into each script.

use crate::App;
use plantao_proto::public::v1::OfferRepositoriesRequest;
use std::time::Duration;
use tokio::time::sleep;

/// The node may have been replaced or restored meanwhile. It writes only what has changed.
const REPEAT_EVERY: Duration = Duration::from_secs(15);
/// The pause after an offer that failed.
const RETRY_EVERY: Duration = Duration::from_secs(3);

/// For as long as the page runs.
pub(crate) async fn offer(app: &App) {
    let request = OfferRepositoriesRequest {
        address: app.options.origin("").trim_start_matches("https://").to_owned(),
        ca_pem: app.root_pem.clone().unwrap_or_default(),
    };
    loop {
        let node = app.sight.borrow().own_node.clone();
        sleep(if node.offer_repositories(request.clone()).await.is_ok() { REPEAT_EVERY } else { RETRY_EVERY }).await;
    }
}
