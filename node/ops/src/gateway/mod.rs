//! The gateway: the off-site node under a DNS name, through which browsers and programs reach a working unit
//! (`docs/decisions/replication.md`).
//!
//! ```text
//!            off-site node                        serving unit
//! browser ─► port 443 ═══ tunnel, still encrypted ═► `own_web_app` ─► its web app ─► `browsers` decides who comes in
//! program ─► port 7404 ═════════════════════════════► its public port
//!            ▲ `offers`: each unit's link report says what it can do
//! ```
//! `opening` carries out an operator's request, with `acme` and `caa`. Afterwards `renewal` renews the certificate, `probes`
//! tests the gateway, and `readiness` reports whether each unit could fail over.

mod acme;
pub(crate) mod admin_service;
pub mod browsers;
mod caa;
mod challenge;
mod devices;
mod offers;
mod opening;
mod origin;
mod own_web_app;
mod ports;
mod probes;
mod public_service;
pub(crate) mod readiness;
mod renewal;

pub(crate) use browsers::{Admission, AdmissionReason};
pub(crate) use opening::{CertificateSource, OpenError, OpenRequest};
pub(crate) use own_web_app::WebAppReport;
pub(crate) use readiness::{FailoverProblem, FailoverReadiness};

use crate::signals::outages::OutageTracker;
use crate::signals::web_apps::WebAppMonitor;
use plantao_net::identity::Identity;
use plantao_net::transport::{GatewayCertificate, Stream};
use plantao_node_base::work::blocking;
use plantao_node_clinic::people::People;
use plantao_node_clinic::people::gateway_secrets::GatewaySecrets;
use plantao_node_clinic::pipeline::{Error, Requests};
use plantao_node_raft::consensus::Consensus;
use plantao_node_raft::transport::{AdmissionLists, Tunnels};
use plantao_node_rules::ops::gateway as rules;
use plantao_node_rules::ops::gateway::GatewayConfig;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::sleep;

const ROW_POLL_INTERVAL: Duration = Duration::from_millis(500);

/// The parts of the node that the gateway depends on.
pub struct GatewayParts {
    pub requests: Requests,
    pub identity: Identity,
    pub outages: OutageTracker,
    pub web_apps: WebAppMonitor,
    pub tunnels: Tunnels,
    pub admissions: AdmissionLists,
    /// Whether this node may hold the root key. The nodes that may not serve the gateway's ports.
    pub is_unit: bool,
    /// The address on which the gateway's ports listen.
    pub listen: IpAddr,
    /// Whether tunnels may reach this node's public port.
    pub accepts_api_tunnels: bool,
    /// The visitors' connections that arrive through tunnels for this unit's web app.
    pub visitors: tokio::sync::Mutex<mpsc::Receiver<Stream>>,
}

/// This node's part in the gateway. Cheap to clone.
#[derive(Clone)]
pub struct Gateway {
    shared: Arc<GatewayShared>,
}

pub struct GatewayShared {
    parts: GatewayParts,
    /// `None` while the gateway is closed.
    open_state: watch::Sender<Option<Arc<OpenGateway>>>,
    observations: Mutex<Observations>,
    /// Serializes operators' requests to open or close the gateway.
    operator_lock: tokio::sync::Mutex<()>,
    /// Serializes first admissions, so that ten browsers failing over together cause one e-mail.
    admission_lock: tokio::sync::Mutex<()>,
    /// Triggers a probe of the gateway ahead of schedule.
    probe_now: tokio::sync::Notify,
}

/// The row of an open gateway, with its decrypted secrets.
pub(crate) struct OpenGateway {
    pub(crate) row: GatewayConfig,
    /// `None` on a node without the root key, and until the first certificate has arrived.
    pub(crate) secrets: Option<(GatewaySecrets, GatewayCertificate)>,
}

/// This node's observations since it started. They are not stored.
#[derive(Default)]
struct Observations {
    web_app: Option<(WebAppReport, tokio::time::Instant)>,
    probe: probes::ProbeResult,
    outages: browsers::UnitOutages,
    /// Each visitor's origin, keyed by the local port from which this node connects to its web app.
    origins: std::collections::BTreeMap<u16, origin::VisitorOrigin>,
    /// The gateway ports that cannot be bound, each with the operating system's error.
    bind_errors: std::collections::BTreeMap<u16, String>,
}

impl Gateway {
    pub fn new(parts: GatewayParts) -> Self {
        let shared = GatewayShared {
            parts,
            open_state: watch::Sender::new(None),
            observations: Mutex::default(),
            operator_lock: Default::default(),
            admission_lock: Default::default(),
            probe_now: Default::default(),
        };
        Self { shared: Arc::new(shared) }
    }

    /// Runs the gateway's background work. Never returns.
    pub async fn run(self) {
        if self.shared.parts.is_unit {
            tokio::join!(
                self.poll_config_row(),
                self.watch_web_app_fingerprint(),
                self.forward_visitors(),
                self.run_probes(),
                self.run_certificate_renewal()
            );
        } else {
            tokio::join!(self.poll_config_row(), self.listen_on_ports());
        }
    }

    pub(crate) fn requests(&self) -> &Requests {
        &self.shared.parts.requests
    }

    fn consensus(&self) -> &Consensus {
        self.requests().consensus()
    }

    /// Returns the gateway's cached state, which is up to half a second old, or `None` if the gateway is closed.
    pub(crate) fn open_state(&self) -> Option<Arc<OpenGateway>> {
        self.shared.open_state.borrow().clone()
    }

    /// Reads the gateway's current row, whether the gateway is open or closed.
    pub(crate) fn config_row(&self) -> Result<Option<GatewayConfig>, Error> {
        Ok(rules::rows::gateway_config(&**self.requests().state())?)
    }

    async fn poll_config_row(&self) {
        loop {
            // Read on another thread, because the gateway's ports must keep working while this node's disk hangs.
            let this = self.clone();
            let _ = blocking(move || this.refresh_cached_row()).await;
            sleep(ROW_POLL_INTERVAL).await;
        }
    }

    /// Refreshes the cached row. Ignores a read error, because unreadable rows stop the node.
    fn refresh_cached_row(&self) {
        let Ok(row) = self.config_row() else { return };
        let cached = self.open_state();
        let row = row.filter(|row| row.is_open);
        let secrets = |row: &GatewayConfig| {
            let secrets = People::new(self.requests()).decrypt_gateway_secrets(&row.secrets).ok()?;
            let key = GatewayCertificate::from_pem(&row.name, &secrets.certificate_pem, &secrets.key_pem).ok()?;
            Some((secrets, key))
        };
        let is_same = cached.as_ref().map(|cached| &cached.row) == row.as_ref();
        let lacks_secrets = self.shared.parts.is_unit && cached.is_some_and(|cached| cached.secrets.is_none());
        if is_same && !lacks_secrets {
            return;
        }
        let open_state = row.map(|row| Arc::new(OpenGateway { secrets: secrets(&row), row }));
        let for_programs = open_state.as_ref().filter(|open_state| open_state.row.ports.programs != 0);
        let certificate = for_programs.and_then(|open| open.secrets.as_ref()).map(|(_, key)| key.clone());
        self.shared.parts.admissions.set_gateway_key(certificate);
        self.shared.open_state.send_replace(open_state);
    }

    fn observations(&self) -> MutexGuard<'_, Observations> {
        self.shared.observations.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
