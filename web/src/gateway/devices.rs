//! Reports to the node which browsers people use inside the clinic, and whether each has reached the gateway.
//!
//! A cookie identifies each *device*, so even a browser with no service worker is seen, as when it distrusts the certificate.

use super::browser::reaches_gateway;
use super::{BrowserId, Gateway, browser};
use crate::App;
use crate::cluster::view::own_node;
use crate::server::cookies::{Cookie, read_cookie, set_cookie_header};
use axum::http::{HeaderMap, HeaderValue};
use plantao_client::images::sha256_of;
use plantao_client::services::new_secret;
use plantao_proto::public::v1::NoteDeviceRequest;
use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

/// A service worker installs itself within this time.
const INSTALLS_WITHIN: Duration = Duration::from_secs(10);
/// A service worker is given this long to reach the gateway, which it tries every 30 seconds.
const REACHES_WITHIN: Duration = Duration::from_secs(45);
/// A browser that sent no request for this long may have been closed, so its grace period starts again.
const PAUSE_MAX: Duration = Duration::from_secs(120);
/// An unchanged device is reported this rarely, because each report is an entry in the Raft log.
const REPORT_INTERVAL: Duration = Duration::from_secs(4 * 3_600);
const REPORT_TIMEOUT: Duration = Duration::from_secs(10);
const DEVICES_MAX: usize = 2_000;

/// Devices by the digest of their cookie.
pub(super) type Devices = HashMap<[u8; 32], TrackedBrowser>;

pub(super) struct TrackedBrowser {
    seen_at: Instant,
    /// The start of the grace period in which the device has yet to show that it reaches the gateway.
    grace_since: Instant,
    grace: Duration,
    /// The last report to the node, and when to repeat it.
    last_report: Option<(NoteDeviceRequest, Instant)>,
    /// The device could not switch to the gateway, and no manager has excused it.
    is_unready: bool,
}

impl Gateway {
    pub(crate) fn is_unready(&self, cookie: &str) -> bool {
        self.is_enabled() == Some(true)
            && self.lock_state().devices.get(&sha256_of(cookie.as_bytes())).is_some_and(|device| device.is_unready)
    }

    /// Drops a device's cached state, so that its next request is reported to the node again.
    pub(crate) fn forget_device(&self, id: &[u8]) {
        self.lock_state().devices.retain(|known, _| known != id);
    }
}

/// Records the device behind a request from inside the clinic. A gateway that is enabled later must know all devices.
pub(crate) fn track_device(app: &Arc<App>, request_headers: &HeaderMap, answer: &mut HeaderMap) {
    let starts = |value: Option<&HeaderValue>, start: &str| {
        value.is_some_and(|value| value.as_bytes().starts_with(start.as_bytes()))
    };
    let [cookie, ticket] =
        [Cookie::Device, Cookie::Ticket].map(|cookie| read_cookie(request_headers, &app.options, cookie));
    // A script that signs in is not a workstation, so only browsers are tracked.
    let Some(unlocked) =
        app.unlocked_sessions.get(ticket).filter(|_| starts(request_headers.get("user-agent"), "Mozilla/"))
    else {
        return;
    };
    if cookie.is_empty() {
        // Assets set no device cookie: a page loads them in parallel, and each would set a different value.
        if (starts(answer.get("content-type"), "text/html") || request_headers.contains_key("plantao-background"))
            && let Ok(Ok(line)) =
                new_secret().map(|name| set_cookie_header(&app.options, Cookie::Device, &name, "").try_into())
        {
            answer.append("set-cookie", line);
        }
        return;
    }
    let id = sha256_of(cookie.as_bytes());
    let worker = BrowserId::from_headers(request_headers);
    let reached = worker.filter(|_| {
        reaches_gateway(request_headers)
            && request_headers.get("plantao-reached-mark") == app.gateway.configuration_id().as_ref()
    });
    let note = NoteDeviceRequest {
        device: id.to_vec().into(),
        token: unlocked.token,
        kind: browser::describe_user_agent(request_headers),
        browser: reached.map(BrowserId::id).unwrap_or_default(),
        door_mark: app.gateway.lock_state().configuration_id,
        page_mark: app.address.mark,
    };
    let grace = if worker.is_some() { REACHES_WITHIN } else { INSTALLS_WITHIN };
    if should_report(&mut app.gateway.lock_state().devices, id, &note, grace) {
        tokio::spawn(report_device(Arc::clone(app), id, note));
    }
}

fn should_report(devices: &mut Devices, id: [u8; 32], note: &NoteDeviceRequest, grace: Duration) -> bool {
    let now = Instant::now();
    let is_ready = !note.browser.is_empty();
    if !devices.contains_key(&id) {
        devices.retain(|_, device| now - device.seen_at < REPORT_INTERVAL);
        if devices.len() >= DEVICES_MAX {
            return false;
        }
    }
    let device = devices.entry(id).or_insert(TrackedBrowser {
        seen_at: now,
        grace_since: now,
        grace,
        last_report: None,
        is_unready: false,
    });
    if now - std::mem::replace(&mut device.seen_at, now) > PAUSE_MAX || is_ready {
        device.grace_since = now;
    }
    device.grace = device.grace.max(grace);
    let is_news =
        device.last_report.as_ref().is_none_or(|(last_report, again_at)| last_report != note || now >= *again_at);
    let is_due = is_news && (is_ready || now - device.grace_since >= device.grace);
    if is_due {
        device.last_report = Some((note.clone(), now + REPORT_TIMEOUT));
    }
    is_due
}

/// Reports the device to the node. After a failure, a later request of the device triggers the retry.
async fn report_device(app: Arc<App>, id: [u8; 32], note: NoteDeviceRequest) {
    let node = own_node(&app.cluster_view.borrow(), REPORT_TIMEOUT);
    let Ok(answer) = node.note_device(note.clone()).await else { return };
    if let Some(device) = app.gateway.lock_state().devices.get_mut(&id) {
        device.is_unready = note.browser.is_empty() && !answer.excused;
        device.last_report = Some((note, Instant::now() + REPORT_INTERVAL));
    }
}
