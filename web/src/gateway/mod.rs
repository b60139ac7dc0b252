//! The web app's part of the failover gateway (`docs/decisions/replication.md`). `door.js` is the browsers' service worker.
//!
//! ```text
//! own browser      ─► worker ─► `service_worker`: registers the browser, and gives it a `token` with each heartbeat
//! another unit's   ─► worker ─► off-site node ─► own node ─► `listener`: admits it, and unlocks the session in its token
//! ```
//! This file reports the web app's state to the node, and keeps the gateway's secrets in memory.

mod browser;
mod devices;
mod listener;
mod missing_work;
pub(crate) mod service_worker;
mod token;

pub(crate) use browser::{BrowserId, short_code};
pub(crate) use listener::{GatewayClient, HomeServerState};
pub(crate) use missing_work::{LastServerReport, MissingWork};
pub(crate) use token::TOKEN_LIFETIME;

use crate::App;
use crate::cluster::service_state::ServiceState;
use crate::cluster::view::ClusterView;
use crate::server::listener::Certificate;
use axum::http::{HeaderMap, HeaderValue};
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use plantao_client::Cluster;
use plantao_client::retry::RetryPolicy;
use plantao_proto::public::v1::{OpenDoor, ReportPageRequest};
use std::future::pending;
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::time::timeout;

const REPORT_EVERY: Duration = Duration::from_secs(1);
/// A rehearsal lasts long enough to make one booking through the gateway.
const REHEARSAL: Duration = Duration::from_secs(120);

#[derive(Default)]
pub(crate) struct Gateway(Mutex<GatewayState>);

#[derive(Default)]
pub(crate) struct GatewayState {
    /// `None` until the node has answered, and `Some(None)` while the gateway is disabled.
    enabled: Option<Option<Arc<EnabledGateway>>>,
    rehearsal_ends: Option<Instant>,
    /// The last cluster time that the node reported, and when the report arrived.
    time: Option<(i64, Instant)>,
    work: missing_work::WorkTracker,
    devices: devices::Devices,
    /// This value changes with the gateway's name and with the set of off-site nodes.
    configuration_id: u64,
}

struct EnabledGateway {
    origin: String,
    token_key: token::TokenKey,
}

/// How well this web app can serve its own staff. The service worker reads the value from the header `plantao-desk`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Availability {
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
        self.state().enabled.as_ref().map(Option::is_some)
    }

    pub(crate) fn rehearse(&self) {
        self.state().rehearsal_ends = Some(Instant::now() + REHEARSAL);
    }

    pub(crate) fn is_rehearsing(&self) -> bool {
        self.state().rehearsal_ends.is_some_and(|end| Instant::now() < end)
    }

    fn service(&self, cluster_view: &ClusterView) -> Availability {
        match cluster_view.service_state {
            ServiceState::Down => Availability::Down,
            ServiceState::Works if self.is_rehearsing() => Availability::Rehearsal,
            ServiceState::Works => Availability::Works,
            ServiceState::Provisional | ServiceState::DisksFull | ServiceState::CutOff => Availability::Usable,
        }
    }

    pub(crate) fn origin(&self) -> Option<String> {
        self.enabled().map(|enabled| enabled.origin.clone())
    }

    /// Identifies the gateway configuration that a service worker must have reached.
    fn configuration_id(&self) -> Option<HeaderValue> {
        let origin = self.origin()?;
        format!("{origin} {}", self.state().configuration_id).try_into().ok()
    }

    fn enabled(&self) -> Option<Arc<EnabledGateway>> {
        self.state().enabled.clone().flatten()
    }

    /// Returns the cluster time, because two servers' clocks may differ by more than the lifetime of a gateway token.
    fn now_ms(&self) -> i64 {
        let time = self.state().time;
        time.map_or(0, |(ms, at)| ms.saturating_add(i64::try_from(at.elapsed().as_millis()).unwrap_or(i64::MAX)))
    }

    fn state(&self) -> MutexGuard<'_, GatewayState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn parse_header<T: std::str::FromStr>(headers: &HeaderMap, name: &str) -> Option<T> {
    headers.get(name)?.to_str().ok()?.parse().ok()
}

/// Returns a client that makes one attempt at this unit's node, and never fails over to another node.
pub(crate) fn own_node(cluster_view: &ClusterView, time_max: Duration) -> Cluster {
    let once = RetryPolicy { read_deadline: Duration::ZERO, attempt_timeout: time_max, ..RetryPolicy::default() };
    let own = cluster_view.nodes.addresses().first().and_then(|address| cluster_view.nodes.only(address));
    own.unwrap_or_else(|| cluster_view.own_node.clone()).with_policy(once)
}

/// Reports to the node, and serves the gateway's visitors while the gateway is enabled. Never returns.
pub(crate) async fn run(app: &Arc<App>) {
    let (gateway, port) = (watch::Sender::new(None), watch::Sender::new(0));
    tokio::join!(report(app, &gateway, &port), serve(app, gateway.subscribe(), &port));
}

async fn report(app: &App, gateway: &watch::Sender<Option<OpenDoor>>, port: &watch::Sender<u16>) {
    let (mut cluster_views, mut revision) = (app.cluster_view.clone(), 0);
    loop {
        let (cluster_view, began) = (cluster_views.borrow().clone(), Instant::now());
        let service = app.gateway.service(&cluster_view);
        app.gateway.state().work.follow(cluster_view.service_state);
        let request = ReportPageRequest {
            serves_staff: matches!(service, Availability::Works | Availability::Usable),
            visitor_port: if service == Availability::Works { (*port.borrow()).into() } else { 0 },
            revision,
        };
        // If the node is silent or runs on another server, the state stays unchanged. The monitor logs a silent node.
        if let Ok(answer) = own_node(&cluster_view, REPORT_EVERY).report_page(request).await {
            let mut state = app.gateway.state();
            state.time = Some((answer.now_ms, Instant::now()));
            state.configuration_id = answer.door_mark;
            if answer.revision != revision || state.enabled.is_none() {
                let enabled = |gateway: &OpenDoor| {
                    Some(EnabledGateway {
                        origin: gateway.origin.clone(),
                        token_key: token::TokenKey::new(&gateway.pass_key)?,
                    })
                };
                state.enabled = Some(answer.door.as_ref().and_then(enabled).map(Arc::new));
                revision = answer.revision;
                gateway.send_replace(answer.door);
            }
        }
        let change = cluster_views.wait_for(|next| next.service_state != cluster_view.service_state);
        drop(timeout(REPORT_EVERY.saturating_sub(began.elapsed()), change).await);
    }
}

/// Runs the gateway's listener. Its port and open connections survive a change of certificate.
async fn serve(app: &Arc<App>, mut gateway: watch::Receiver<Option<OpenDoor>>, port: &watch::Sender<u16>) {
    let mut listener = None;
    loop {
        let enabled = gateway.borrow_and_update().clone();
        let serving: BoxFuture<'_, anyhow::Result<()>> = match enabled {
            Some(enabled) => listen(app, enabled, &mut listener, port).boxed(),
            None => {
                listener = None;
                port.send_replace(0);
                pending().boxed()
            }
        };
        tokio::select! {
            Err(error) = serving => {
                crate::log(format_args!("warning: this web app cannot serve the gateway's users: {error:#}"));
                port.send_replace(0);
                // The sender lives as long as this task.
                let _ = gateway.changed().await;
            }
            _ = gateway.changed() => {}
        }
    }
}

async fn listen(
    app: &Arc<App>,
    enabled: OpenDoor,
    listener: &mut Option<TcpListener>,
    port: &watch::Sender<u16>,
) -> anyhow::Result<()> {
    let certificate = Certificate::for_gateway(enabled.certificate_pem, enabled.key_pem)?;
    let listener = match listener {
        Some(bound) => bound,
        None => listener.insert(TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?),
    };
    port.send_replace(listener.local_addr()?.port());
    crate::server::listener::serve(listener, Some(certificate), &app.options.networks, listener::routes(app)).await;
    Ok(())
}
