//! The page on this unit's computer: whether it runs, and the way to it for the door's visitors.

use super::Door;
use super::origin::Origin;
use plantao_client_core::transport::Stream;
use plantao_node_raft::transport::splice;
use std::io;
use std::net::Ipv4Addr;
use std::time::Duration;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};

/// A page reports every second.
const SILENCE_MAX: Duration = Duration::from_millis(2_500);
/// The gate has fewer seats. This limit is for a member that is no gate.
const VISITORS_MAX: usize = 256;
const ORIGIN_TIME_MAX: Duration = Duration::from_secs(10);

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
                open.spawn(self.clone().pass(visitor, port));
            }
        }
        // The tunnels end only with the node.
        std::future::pending().await
    }

    async fn pass(self, mut visitor: Stream, port: u16) -> io::Result<()> {
        let (origin, first) = timeout(ORIGIN_TIME_MAX, Origin::read(&mut visitor)).await??;
        let mut page = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
        page.set_nodelay(true)?;
        page.write_u8(first).await?;
        let own_port = page.local_addr()?.port();
        self.memory().origins.insert(own_port, origin);
        let ended = splice(visitor, Stream::Tcp(page), || {}).await;
        self.memory().origins.remove(&own_port);
        ended
    }

    /// Of the visitor whose bytes reach the page from this port.
    pub(crate) fn origin(&self, port: u16) -> Origin {
        self.memory().origins.get(&port).cloned().unwrap_or_default()
    }
}
