//! The web app's part of the failover gateway (`docs/decisions/replication.md`). `door.js` is the browsers' service worker.
//!
//! ```text
//! own browser      ─► worker ─► `service_worker`: registers the browser, and gives it a `token` with each heartbeat
//! another unit's   ─► worker ─► off-site node ─► own node ─► `listener`: admits it, and unlocks the session in its token
//! ```
//! This file reports the web app's state to the node, and keeps the gateway's secrets in memory.

mod browser;
mod devices;
pub(crate) mod local;
mod pass;
mod visitors;
mod whereabouts;

pub(crate) use browser::{Browser, short_code};
pub(crate) use pass::PASS_LIFE;
pub(crate) use visitors::{Computer, GatewayClient};
pub(crate) use whereabouts::{LastServerReport, MissingWork};

use crate::App;
use crate::sight::ClusterView;
use crate::standing::Standing;
use crate::transport::{self, Certificate};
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
pub(crate) struct Door(Mutex<Known>);

#[derive(Default)]
struct Known {
    /// `None` until the node has answered, and `Some(None)` while the gateway is disabled.
    open: Option<Option<Arc<Open>>>,
    rehearsal_ends: Option<Instant>,
    /// The last cluster time that the node reported, and when the report arrived.
    time: Option<(i64, Instant)>,
    work: whereabouts::Work,
    devices: devices::Devices,
    /// This value changes with the gateway's name and with the set of off-site nodes.
    mark: u64,
}

struct Open {
    origin: String,
    passes: pass::Key,
}

/// How well this web app can serve its own staff. The service worker reads the value from the header `plantao-desk`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Service {
    Works,
    /// The unit works provisionally or read-only. Its browsers do not switch to the gateway.
    Usable,
    /// The web app works, but its browsers must behave as if it were down.
    Rehearsal,
    Down,
}

impl Door {
    /// Whether the gateway is enabled, so that browsers need a service worker. `None` until the node has answered.
    pub(crate) fn is_open(&self) -> Option<bool> {
        self.known().open.as_ref().map(Option::is_some)
    }

    pub(crate) fn rehearse(&self) {
        self.known().rehearsal_ends = Some(Instant::now() + REHEARSAL);
    }

    pub(crate) fn is_rehearsing(&self) -> bool {
        self.known().rehearsal_ends.is_some_and(|end| Instant::now() < end)
    }

    fn service(&self, sight: &ClusterView) -> Service {
        match sight.standing {
            Standing::Down => Service::Down,
            Standing::Works if self.is_rehearsing() => Service::Rehearsal,
            Standing::Works => Service::Works,
            Standing::Provisional | Standing::DisksFull | Standing::CutOff => Service::Usable,
        }
    }

    pub(crate) fn origin(&self) -> Option<String> {
        self.open().map(|open| open.origin.clone())
    }

    /// Identifies the gateway configuration that a service worker must have reached.
    fn mark(&self) -> Option<HeaderValue> {
        let origin = self.origin()?;
        format!("{origin} {}", self.known().mark).try_into().ok()
    }

    fn open(&self) -> Option<Arc<Open>> {
        self.known().open.clone().flatten()
    }

    /// Returns the cluster time, because two servers' clocks may differ by more than the lifetime of a gateway token.
    fn now_ms(&self) -> i64 {
        let time = self.known().time;
        time.map_or(0, |(ms, at)| ms.saturating_add(i64::try_from(at.elapsed().as_millis()).unwrap_or(i64::MAX)))
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn number_in<T: std::str::FromStr>(headers: &HeaderMap, name: &str) -> Option<T> {
    headers.get(name)?.to_str().ok()?.parse().ok()
}

/// Returns a client that makes one attempt at this unit's node, and never fails over to another node.
pub(crate) fn own_node(sight: &ClusterView, time_max: Duration) -> Cluster {
    let once = RetryPolicy { read_deadline: Duration::ZERO, attempt_timeout: time_max, ..RetryPolicy::default() };
    let own = sight.nodes.addresses().first().and_then(|address| sight.nodes.only(address));
    own.unwrap_or_else(|| sight.own_node.clone()).with_policy(once)
}

/// Reports to the node, and serves the gateway's visitors while the gateway is enabled. Never returns.
pub(crate) async fn follow(app: &Arc<App>) {
    let (door, port) = (watch::Sender::new(None), watch::Sender::new(0));
    tokio::join!(report(app, &door, &port), serve(app, door.subscribe(), &port));
}

async fn report(app: &App, door: &watch::Sender<Option<OpenDoor>>, port: &watch::Sender<u16>) {
    let (mut sights, mut revision) = (app.sight.clone(), 0);
    loop {
        let (sight, began) = (sights.borrow().clone(), Instant::now());
        let service = app.door.service(&sight);
        app.door.known().work.follow(sight.standing);
        let request = ReportPageRequest {
            serves_staff: matches!(service, Service::Works | Service::Usable),
            visitor_port: if service == Service::Works { (*port.borrow()).into() } else { 0 },
            revision,
        };
        // If the node is silent or runs on another server, the state stays unchanged. The monitor logs a silent node.
        if let Ok(answer) = own_node(&sight, REPORT_EVERY).report_page(request).await {
            let mut known = app.door.known();
            known.time = Some((answer.now_ms, Instant::now()));
            known.mark = answer.door_mark;
            if answer.revision != revision || known.open.is_none() {
                let open = |door: &OpenDoor| {
                    Some(Open { origin: door.origin.clone(), passes: pass::Key::new(&door.pass_key)? })
                };
                known.open = Some(answer.door.as_ref().and_then(open).map(Arc::new));
                revision = answer.revision;
                door.send_replace(answer.door);
            }
        }
        let change = sights.wait_for(|next| next.standing != sight.standing);
        drop(timeout(REPORT_EVERY.saturating_sub(began.elapsed()), change).await);
    }
}

/// Runs the gateway's listener. Its port and open connections survive a change of certificate.
async fn serve(app: &Arc<App>, mut door: watch::Receiver<Option<OpenDoor>>, port: &watch::Sender<u16>) {
    let mut listener = None;
    loop {
        let open = door.borrow_and_update().clone();
        let serving: BoxFuture<'_, anyhow::Result<()>> = match open {
            Some(open) => listen(app, open, &mut listener, port).boxed(),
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
                let _ = door.changed().await;
            }
            _ = door.changed() => {}
        }
    }
}

async fn listen(
    app: &Arc<App>,
    open: OpenDoor,
    listener: &mut Option<TcpListener>,
    port: &watch::Sender<u16>,
) -> anyhow::Result<()> {
    let certificate = Certificate::of_door(open.certificate_pem, open.key_pem)?;
    let listener = match listener {
        Some(bound) => bound,
        None => listener.insert(TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?),
    };
    port.send_replace(listener.local_addr()?.port());
    transport::serve(listener, Some(certificate), &app.options.networks, visitors::routes(app)).await;
    Ok(())
}
