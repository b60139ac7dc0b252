//! Tracks whether the web app on this unit's server runs, and forwards the gateway's visitors to it.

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

/// The web app counts as stopped after this long without a report. It reports every second.
const SILENCE_MAX: Duration = Duration::from_millis(2_500);
/// The off-site node admits fewer visitors than this. The limit protects against tunnels from any other member.
const VISITORS_MAX: usize = 256;
const ORIGIN_TIME_MAX: Duration = Duration::from_secs(10);

#[derive(Clone, Copy, Default, Debug)]
pub(crate) struct PageReport {
    pub(crate) serves_staff: bool,
    /// The web app's loopback port for visitors. It is 0 while the web app cannot save work.
    pub(crate) visitor_port: u16,
}

impl Door {
    pub(crate) fn note_page(&self, report: PageReport) {
        self.memory().page = Some((report, Instant::now()));
    }

    pub(super) fn page(&self) -> Option<PageReport> {
        self.memory().page.filter(|(_, heard)| heard.elapsed() <= SILENCE_MAX).map(|(report, _)| report)
    }

    /// Forwards each visitor's bytes to the web app, which terminates TLS.
    pub(super) async fn pass_visitors(&self) {
        let (mut visitors, mut open) = (self.0.parts.visitors.lock().await, JoinSet::new());
        while let Some(visitor) = visitors.recv().await {
            while open.try_join_next().is_some() {}
            let port = self.page().map_or(0, |page| page.visitor_port);
            if port != 0 && open.len() < VISITORS_MAX && self.open().is_some() {
                open.spawn(self.clone().pass(visitor, port));
            }
        }
        // The channel of tunnels closes only when the node stops.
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

    /// Returns the origin of the visitor whose bytes reach the web app from the local `port`.
    pub(crate) fn origin(&self, port: u16) -> Origin {
        self.memory().origins.get(&port).cloned().unwrap_or_default()
    }
}
