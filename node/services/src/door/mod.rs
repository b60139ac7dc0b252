//! The gateway: the off-site node under a DNS name, through which browsers and programs reach a working unit
//! (`docs/decisions/replication.md`).
//!
//! ```text
//!            off-site node                        serving unit
//! browser ─► gate, port 443 ══ tunnel, unopened ═► `own_page` ─► its web app ─► `browsers` decides who comes in
//! program ─► gate, port 7404 ═════════════════════► its public port
//!            ▲ `offers`: each unit's link report says what it can do
//! ```
//! `opening` carries out an operator's request, with `acme` and `caa`. Afterwards `renewal` renews the certificate, `upkeep`
//! probes the gateway, and `readiness` reports whether each unit could fail over.

mod acme;
mod browsers;
mod caa;
mod challenge;
mod devices;
mod gate;
mod offers;
mod opening;
mod origin;
mod own_page;
pub(crate) mod readiness;
mod renewal;
mod upkeep;

pub(crate) use browsers::{Admission, Knock, USE_NOTED_EVERY};
pub(crate) use opening::{Obstacle, Source, Wish};
pub(crate) use own_page::PageReport;
pub(crate) use readiness::{Lack, Readiness};

use crate::monitoring::outages::Outages;
use crate::monitoring::pages::Pages;
use plantao_client_core::identity::Identity;
use plantao_client_core::transport::{DoorKey, Stream};
use plantao_domain::door::{self as rules, Door as Row};
use plantao_node_base::work::blocking;
use plantao_node_data::requests::people::door::DoorSecrets;
use plantao_node_data::requests::{Error, Requests};
use plantao_node_raft::transport::{Admissions, Tunnels};
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::sleep;

const READ_EVERY: Duration = Duration::from_millis(500);

/// The parts of the node that the gateway depends on.
pub struct Parts {
    pub requests: Requests,
    pub identity: Identity,
    pub outages: Outages,
    pub pages: Pages,
    pub tunnels: Tunnels,
    pub admissions: Admissions,
    /// Whether this node may hold the root key. The nodes that may not serve the gateway's ports.
    pub is_unit: bool,
    /// The address on which the gateway's ports listen.
    pub listen: IpAddr,
    /// Whether tunnels may reach this node's public port.
    pub takes_programs: bool,
    /// The visitors' connections that arrive through tunnels for this unit's web app.
    pub visitors: tokio::sync::Mutex<mpsc::Receiver<Stream>>,
}

/// This node's part in the gateway. Cheap to clone.
#[derive(Clone)]
pub struct Door(Arc<Inner>);

struct Inner {
    parts: Parts,
    /// `None` while the gateway is closed.
    open: watch::Sender<Option<Arc<Open>>>,
    memory: Mutex<Memory>,
    /// Serializes operators' requests to open or close the gateway.
    orders: tokio::sync::Mutex<()>,
    /// Serializes first admissions, so that ten browsers failing over together cause one e-mail.
    admitting: tokio::sync::Mutex<()>,
    /// Triggers a probe of the gateway ahead of schedule.
    revisit: tokio::sync::Notify,
}

/// The row of an open gateway, with its decrypted secrets.
pub(crate) struct Open {
    pub(crate) row: Row,
    /// `None` on a node without the root key, and until the first certificate has arrived.
    pub(crate) secrets: Option<(DoorSecrets, DoorKey)>,
}

/// This node's observations since it started. They are not stored.
#[derive(Default)]
struct Memory {
    page: Option<(PageReport, tokio::time::Instant)>,
    visit: upkeep::Findings,
    outages: browsers::Outages,
    /// Each visitor's origin, keyed by the local port from which this node connects to its web app.
    origins: std::collections::BTreeMap<u16, origin::Origin>,
    /// The gateway ports that cannot be bound, each with the operating system's error.
    unbound: std::collections::BTreeMap<u16, String>,
}

impl Door {
    pub fn new(parts: Parts) -> Self {
        let (open, memory) = (watch::Sender::new(None), Mutex::default());
        Self(Arc::new(Inner {
            parts,
            open,
            memory,
            orders: Default::default(),
            admitting: Default::default(),
            revisit: Default::default(),
        }))
    }

    /// Runs the gateway's background work. Never returns.
    pub async fn run(self) {
        if self.0.parts.is_unit {
            tokio::join!(self.follow_row(), self.follow_page_mark(), self.pass_visitors(), self.visit(), self.renew());
        } else {
            tokio::join!(self.follow_row(), self.keep_gate());
        }
    }

    pub(crate) fn requests(&self) -> &Requests {
        &self.0.parts.requests
    }

    /// Returns the gateway's cached state, which is up to half a second old, or `None` if the gateway is closed.
    pub(crate) fn open(&self) -> Option<Arc<Open>> {
        self.0.open.borrow().clone()
    }

    /// Reads the gateway's current row, whether the gateway is open or closed.
    pub(crate) fn row(&self) -> Result<Option<Row>, Error> {
        Ok(rules::rows::door(&**self.requests().state())?)
    }

    async fn follow_row(&self) {
        loop {
            // Read on another thread, because the gateway's ports must keep working while this node's disk hangs.
            let this = self.clone();
            let _ = blocking(move || this.read_row()).await;
            sleep(READ_EVERY).await;
        }
    }

    /// Refreshes the cached row. Ignores a read error, because unreadable rows stop the node.
    fn read_row(&self) {
        let Ok(row) = self.row() else { return };
        let (known, row) = (self.open(), row.filter(|row| row.is_open));
        let secrets = |row: &Row| {
            let secrets = self.requests().open_door(&row.secrets).ok()?;
            let key = DoorKey::from_pem(&row.name, &secrets.certificate_pem, &secrets.key_pem).ok()?;
            Some((secrets, key))
        };
        let is_same = known.as_ref().map(|known| &known.row) == row.as_ref();
        let lacks_secrets = self.0.parts.is_unit && known.is_some_and(|known| known.secrets.is_none());
        if is_same && !lacks_secrets {
            return;
        }
        let open = row.map(|row| Arc::new(Open { secrets: secrets(&row), row }));
        let for_programs = open.as_ref().filter(|open| open.row.ports.programs != 0);
        self.0.parts.admissions.set_door(for_programs.and_then(|open| Some(open.secrets.as_ref()?.1.clone())));
        self.0.open.send_replace(open);
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.0.memory.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
