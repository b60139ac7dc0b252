//! The page on this unit's computer: whether it runs, and the way to it for the door's visitors.

use super::Door;
use plantao_client_core::transport::Network;
use plantao_node_raft::transport::splice;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::Instant;

/// A page reports every second.
const SILENCE_MAX: Duration = Duration::from_millis(2_500);
/// The gate has fewer seats. This limit is for a member that is no gate.
const VISITORS_MAX: usize = 256;

#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct PageReport {
    pub(crate) serves_staff: bool,
    /// On the loopback address. 0 while the page cannot save work.
    pub(crate) visitor_port: u16,
}

impl Door {
    pub(crate) fn note_page(&self, report: PageReport) {
        self.memory().page = Some((report, Instant::now()));
    }

    pub(super) fn page(&self) -> Option<PageReport> {
        self.memory().page.filter(|(_, heard)| heard.elapsed() <= SILENCE_MAX).map(|(report, _)| report)
    }

    /// Copies each visitor's bytes to the page, which ends their TLS.
    pub(super) async fn pass_visitors(&self) {
        let (mut visitors, mut open) = (self.0.parts.visitors.lock().await, JoinSet::new());
        while let Some(visitor) = visitors.recv().await {
            while open.try_join_next().is_some() {}
            let port = self.page().map_or(0, |page| page.visitor_port);
            if port != 0 && open.len() < VISITORS_MAX && self.open().is_some() {
                open.spawn(async move {
                    splice(visitor, Network::System.connect(&format!("127.0.0.1:{port}"), None).await?, || {}).await
                });
            }
        }
        // The tunnels end only with the node.
        std::future::pending().await
    }
}
