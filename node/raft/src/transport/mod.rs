//! The network edge of a node: TLS with compulsory client certificates, the identity of each caller, the three planes,
//! limits, hot reload, and channels to peers. In this crate only this folder names rustls.
//!
//! ```text
//! files ─► TlsReloader ─┬► ServerTls ─► Acceptor ─► TlsConnection ─► tonic server(plane) ─► PlaneLayer ─► services
//!                       └► ClientTls ─► PeerChannels: one connection per (node, lane) ─► Tunnels: the route
//! ```
//! Every listener uses TLS. A caller's identity comes only from its certificate, is parsed once per connection, and
//! travels with each request as [`PeerIdentity`]. The rules decide what the caller may do inside its plane.

mod acceptor;
mod admissions;
mod budget;
mod identity;
mod install;
mod limits;
mod peer_channels;
mod pending_files;
mod plane;
mod quota;
mod reload;
mod round_trips;
mod settings;
mod tls;
mod tunnels;

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;

pub use acceptor::{
    Acceptor, AcceptorCounts, AcceptorMeter, AcceptorOptions, BindError, ConnectionSender, IncomingConnections,
    TlsConnection, TunnelConnection,
};
pub use admissions::AdmissionLists;
pub use budget::{BudgetLimits, RequestMemoryBudget};
pub use identity::PeerIdentity;
pub use install::{InstallError, replace_credentials};
pub use limits::{ServerLimits, server_builder};
pub use peer_channels::{Lane, PeerChannels};
pub use plane::{Plane, PlaneLayer, PlaneService, peer_identity};
pub use quota::{QuotaPermit, Quotas};
pub use reload::{REVOKED_FILE, ReloadError, ReloadOutcome, ReloadStatus, TlsReloader};
pub use round_trips::{ROUND_TRIP_MAX, RoundTrips};
pub use settings::TlsSettings;
pub use tls::{ServerTls, ServerTlsError};
pub use tunnels::{Port as TunnelPort, RouteKind, TunnelMap, TunnelTargets, Tunnels, splice};

use plantao_node_types::ClusterTime;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// Converts cluster time to `SystemTime`, which the certificate code uses.
pub fn system_time(at: ClusterTime) -> SystemTime {
    let millis = at.millis();
    let distance = Duration::from_millis(millis.unsigned_abs());
    let time = if millis < 0 { UNIX_EPOCH.checked_sub(distance) } else { UNIX_EPOCH.checked_add(distance) };
    time.unwrap_or(UNIX_EPOCH)
}
