//! The web app's state for the failover gateway (`docs/decisions/replication.md`). `door.js` is the browsers' service worker.
//!
//! ```text
//! own browser      ─► worker ─► `routes::service_worker`: registers the browser, and gives it a `token` with each heartbeat
//! another unit's   ─► worker ─► off-site node ─► own node ─► `routes::gateway_listener`: admits it, and unlocks its session
//! ```
//! This file reports the web app's state to the node, and keeps the gateway's secrets in memory.
//!
//! A rehearsal uses the mechanism of a real outage: the web app says that it is out of service, although it keeps
//! serving. The service worker returns to its own unit only between two saves.

pub(crate) mod browser;
pub(crate) mod client;
pub(crate) mod devices;
pub(crate) mod missing_work;
mod token;

pub(crate) use browser::{BrowserId, short_code};
pub(crate) use client::{GatewayClient, HomeServerState};
pub(crate) use missing_work::{LastServerReport, MissingWork};

use crate::App;
use crate::cluster::service_state::ServiceState;
use crate::cluster::view::{ClusterView, own_node};
use axum::http::{HeaderMap, HeaderValue};
use plantao_net::time::signed_millis;
use plantao_proto::public::v1::{OpenDoor, ReportPageRequest};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::sync::watch;
use tokio::time::timeout;

const REPORT_EVERY: Duration = Duration::from_secs(1);
/// A rehearsal lasts long enough to make one booking through the gateway.
const REHEARSAL_TIME: Duration = Duration::from_secs(120);

#[derive(Default)]
pub(crate) struct Gateway {
    state: Mutex<GatewayState>,
}

#[derive(Default)]
pub(crate) struct GatewayState {
    has_node_answered: bool,
    /// `None` while the gateway is disabled, and until the node has answered.
    enabled: Option<Arc<EnabledGateway>>,
    rehearsal_ends: Option<Instant>,
    /// The last cluster time that the node reported, and when the report arrived.
    time: Option<(i64, Instant)>,
    work: missing_work::MissingWorkTracker,
    devices: devices::Devices,
    /// This value changes with the gateway's name and with the set of off-site nodes.
    configuration_id: u64,
}

pub(crate) struct EnabledGateway {
    origin: String,
    pub(crate) token_key: token::GatewayTokenKey,
}

/// How well this web app can serve its own staff. The service worker reads the value from the header `plantao-desk`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum WebAppAvailability {
    Works,
    /// The unit works provisionally or read-only. Its browsers do not switch to the gateway.
    Usable,
    /// The web app works, but its browsers must behave as if it were down.
    Rehearsal,
    Down,
}

impl Gateway {
    /// Whether the gateway is enabled, so that browsers need a service worker. `None` until the node has answered.
    pub(crate) fn is_enabled(&self) -> Option<bool> {
        let state = self.lock_state();
        state.has_node_answered.then_some(state.enabled.is_some())
    }

    pub(crate) fn start_rehearsal(&self) {
        self.lock_state().rehearsal_ends = Some(Instant::now() + REHEARSAL_TIME);
    }

    pub(crate) fn is_rehearsing(&self) -> bool {
        self.lock_state().rehearsal_ends.is_some_and(|end| Instant::now() < end)
    }

    pub(crate) fn availability(&self, cluster_view: &ClusterView) -> WebAppAvailability {
        match cluster_view.service_state {
            ServiceState::Down => WebAppAvailability::Down,
            ServiceState::Works if self.is_rehearsing() => WebAppAvailability::Rehearsal,
            ServiceState::Works => WebAppAvailability::Works,
            ServiceState::Provisional | ServiceState::DisksFull | ServiceState::CutOff => WebAppAvailability::Usable,
        }
    }

    pub(crate) fn origin(&self) -> Option<String> {
        self.enabled().map(|enabled| enabled.origin.clone())
    }

    /// Identifies the gateway configuration that a service worker must have reached.
    pub(crate) fn configuration_id(&self) -> Option<HeaderValue> {
        let origin = self.origin()?;
        format!("{origin} {}", self.lock_state().configuration_id).try_into().ok()
    }

    pub(crate) fn enabled(&self) -> Option<Arc<EnabledGateway>> {
        self.lock_state().enabled.clone()
    }

    /// Returns the cluster time, because two servers' clocks may differ by more than the lifetime of a gateway token.
    pub(crate) fn now_ms(&self) -> i64 {
        let time = self.lock_state().time;
        time.map_or(0, |(ms, at)| ms.saturating_add(signed_millis(at.elapsed())))
    }

    fn lock_state(&self) -> MutexGuard<'_, GatewayState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(crate) fn parse_header<T: std::str::FromStr>(headers: &HeaderMap, name: &str) -> Option<T> {
    headers.get(name)?.to_str().ok()?.parse().ok()
}

/// Reports to the node every second, and publishes the settings of the gateway that the node returns. Never returns.
pub(crate) async fn report_to_node(app: &App, gateway: &watch::Sender<Option<OpenDoor>>, port: &watch::Sender<u16>) {
    let mut cluster_views = app.cluster_view.clone();
    let mut revision = 0;
    loop {
        let cluster_view = cluster_views.borrow().clone();
        let began = Instant::now();
        let service = app.gateway.availability(&cluster_view);
        app.gateway.lock_state().work.observe_state(cluster_view.service_state);
        let request = ReportPageRequest {
            serves_staff: matches!(service, WebAppAvailability::Works | WebAppAvailability::Usable),
            visitor_port: if service == WebAppAvailability::Works { (*port.borrow()).into() } else { 0 },
            revision,
        };
        // If the node is silent or runs on another server, the state stays unchanged. The monitor logs a silent node.
        if let Ok(answer) = own_node(&cluster_view, REPORT_EVERY).report_page(request).await {
            let mut state = app.gateway.lock_state();
            state.time = Some((answer.now_ms, Instant::now()));
            state.configuration_id = answer.door_mark;
            if answer.revision != revision || !state.has_node_answered {
                let enabled = |gateway: &OpenDoor| {
                    Some(EnabledGateway {
                        origin: gateway.origin.clone(),
                        token_key: token::GatewayTokenKey::new(&gateway.pass_key)?,
                    })
                };
                state.enabled = answer.door.as_ref().and_then(enabled).map(Arc::new);
                state.has_node_answered = true;
                revision = answer.revision;
                gateway.send_replace(answer.door);
            }
        }
        let change = cluster_views.wait_for(|next| next.service_state != cluster_view.service_state);
        drop(timeout(REPORT_EVERY.saturating_sub(began.elapsed()), change).await);
    }
}
