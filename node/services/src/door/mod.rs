//! The door: the off-site node under a DNS name, through which browsers and programs reach a unit that works
//! (`docs/decisions/replication.md`).
//!
//! ```text
//!            off-site node                        stand-in: a unit that works
//! browser ─► gate, port 443 ══ tunnel, unopened ═► `own_page` ─► its page ─► `browsers` decides who comes in
//! program ─► gate, port 7404 ═════════════════════► its public port
//!            ▲ `offers`: each unit's link report says what it can do
//! ```
//! `opening` follows an operator's order, with `acme` and `caa`. Afterwards `renewal` renews the certificate, `upkeep` visits the door,
//! and `readiness` says what the clinic can count on.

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
mod readiness;
mod renewal;
mod upkeep;

pub(crate) use browsers::{Admission, USE_NOTED_EVERY};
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

/// What the door needs of the node.
pub struct Parts {
    pub requests: Requests,
    pub identity: Identity,
    pub outages: Outages,
    pub pages: Pages,
    pub tunnels: Tunnels,
    pub admissions: Admissions,
    /// Whether this node may hold the root key. The others serve the door's ports.
    pub is_unit: bool,
    /// Where the door's ports listen.
    pub listen: IpAddr,
    /// Whether tunnels may reach this node's public port.
    pub takes_programs: bool,
    /// The connections that tunnels bring for the page.
    pub visitors: tokio::sync::Mutex<mpsc::Receiver<Stream>>,
}

/// This node's part in the door. Cheap to clone.
#[derive(Clone)]
pub struct Door(Arc<Inner>);

struct Inner {
    parts: Parts,
    /// `None` while the door is closed.
    open: watch::Sender<Option<Arc<Open>>>,
    memory: Mutex<Memory>,
    /// One operator's order at a time.
    orders: tokio::sync::Mutex<()>,
    /// One first admission at a time, so that ten desks send one e-mail.
    admitting: tokio::sync::Mutex<()>,
    /// Asks for a visit of the door before its time.
    revisit: tokio::sync::Notify,
}

/// The row of an open door.
pub(crate) struct Open {
    pub(crate) row: Row,
    /// `None` on a node without the root key, and until the first certificate has arrived.
    pub(crate) secrets: Option<(DoorSecrets, DoorKey)>,
}

/// What this node has seen since it started.
#[derive(Default)]
struct Memory {
    page: Option<(PageReport, tokio::time::Instant)>,
    visit: upkeep::Findings,
    outages: browsers::Outages,
    /// Of each visitor, by the port from which this node calls its page.
    origins: std::collections::BTreeMap<u16, origin::Origin>,
    /// The ports that the gate cannot open, each with the system's reason.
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

    /// Never returns.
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

    /// The door as of half a second ago, if it is open.
    pub(crate) fn open(&self) -> Option<Arc<Open>> {
        self.0.open.borrow().clone()
    }

    /// The door as the rows have it now, open or closed.
    pub(crate) fn row(&self) -> Result<Option<Row>, Error> {
        Ok(rules::rows::door(&**self.requests().state())?)
    }

    async fn follow_row(&self) {
        loop {
            // On another thread: the gate must go on while this node's disk hangs.
            let this = self.clone();
            let _ = blocking(move || this.read_row()).await;
            sleep(READ_EVERY).await;
        }
    }

    /// Rows that cannot be read stop the node.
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
