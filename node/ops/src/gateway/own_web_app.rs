//! Tracks whether the web app on this unit's server runs, and forwards the gateway's visitors to it.

use super::Gateway;
use super::origin::VisitorOrigin;
use plantao_net::transport::Stream;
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
pub(crate) struct WebAppReport {
    pub(crate) serves_staff: bool,
    /// The web app's loopback port for visitors. It is 0 while the web app cannot save work.
    pub(crate) visitor_port: u16,
}

impl Gateway {
    pub(crate) fn record_web_app_report(&self, report: WebAppReport) {
        self.observations().web_app = Some((report, Instant::now()));
    }

    pub(super) fn web_app(&self) -> Option<WebAppReport> {
        self.observations().web_app.filter(|(_, heard)| heard.elapsed() <= SILENCE_MAX).map(|(report, _)| report)
    }

    /// Forwards each visitor's bytes to the web app, which terminates TLS.
    pub(super) async fn forward_visitors(&self) {
        let mut visitors = self.shared.parts.visitors.lock().await;
        let mut open = JoinSet::new();
        while let Some(visitor) = visitors.recv().await {
            while open.try_join_next().is_some() {}
            let port = self.web_app().map_or(0, |web_app| web_app.visitor_port);
            if port != 0 && open.len() < VISITORS_MAX && self.open_state().is_some() {
                open.spawn(self.clone().forward_visitor(visitor, port));
            }
        }
        // The channel of tunnels closes only when the node stops.
        std::future::pending().await
    }

    async fn forward_visitor(self, mut visitor: Stream, port: u16) -> io::Result<()> {
        let (origin, first) = timeout(ORIGIN_TIME_MAX, VisitorOrigin::read(&mut visitor)).await??;
        let mut web_app = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
        web_app.set_nodelay(true)?;
        web_app.write_u8(first).await?;
        let own_port = web_app.local_addr()?.port();
        self.observations().origins.insert(own_port, origin);
        let ended = splice(visitor, Stream::Tcp(web_app), || {}).await;
        self.observations().origins.remove(&own_port);
        ended
    }

    /// Returns the origin of the visitor whose bytes reach the web app from the local `port`.
    pub(crate) fn visitor_origin(&self, port: u16) -> VisitorOrigin {
        self.observations().origins.get(&port).cloned().unwrap_or_default()
    }
}
