//! Reports to the node which browsers people use inside the clinic, and whether each has reached the gateway.
//!
//! A cookie identifies each *device*, so even a browser with no service worker is seen, as when it distrusts the certificate.

use super::local::reaches_the_door;
use super::{Browser, Door, browser, own_node};
use crate::App;
use crate::call::{Cookie, cookie_in, cookie_line};
use axum::http::{HeaderMap, HeaderValue};
use plantao_client::images::sha256_of;
use plantao_client::services::secret;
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
const NOTE_EVERY: Duration = Duration::from_secs(4 * 3_600);
const NOTE_TIME_MAX: Duration = Duration::from_secs(10);
const DEVICES_MAX: usize = 2_000;

/// Devices by the digest of their cookie.
pub(super) type Devices = HashMap<[u8; 32], Device>;

pub(super) struct Device {
    seen_at: Instant,
    /// The start and the length of the grace period in which the device has yet to show that it reaches the gateway.
    waiting: (Instant, Duration),
    /// The last report to the node, and when to repeat it.
    noted: Option<(NoteDeviceRequest, Instant)>,
    /// The device could not switch to the gateway, and no manager has excused it.
    is_unready: bool,
}

impl Door {
    pub(crate) fn is_unready(&self, cookie: &str) -> bool {
        self.is_open() == Some(true)
            && self.known().devices.get(&sha256_of(cookie.as_bytes())).is_some_and(|device| device.is_unready)
    }

    /// Drops a device's cached state, so that its next request is reported to the node again.
    pub(crate) fn forget_device(&self, id: &[u8]) {
        self.known().devices.retain(|known, _| known != id);
    }
}

/// Records the device behind a request from inside the clinic. A gateway that is enabled later must know all devices.
pub(super) fn watch(app: &Arc<App>, asked: &HeaderMap, answer: &mut HeaderMap) {
    let starts = |value: Option<&HeaderValue>, start: &str| {
        value.is_some_and(|value| value.as_bytes().starts_with(start.as_bytes()))
    };
    let [cookie, ticket] = [Cookie::Device, Cookie::Desk].map(|cookie| cookie_in(asked, &app.options, cookie));
    // A script that signs in is not a workstation, so only browsers are tracked.
    let Some(desk) = app.desks.get(ticket).filter(|_| starts(asked.get("user-agent"), "Mozilla/")) else { return };
    if cookie.is_empty() {
        // Assets set no device cookie: a page loads them in parallel, and each would set a different value.
        if (starts(answer.get("content-type"), "text/html") || asked.contains_key("plantao-background"))
            && let Ok(Ok(line)) = secret().map(|name| cookie_line(&app.options, Cookie::Device, &name, "").try_into())
        {
            answer.append("set-cookie", line);
        }
        return;
    }
    let (id, worker) = (sha256_of(cookie.as_bytes()), Browser::of(asked));
    let reached =
        worker.filter(|_| reaches_the_door(asked) && asked.get("plantao-reached-mark") == app.door.mark().as_ref());
    let note = NoteDeviceRequest {
        device: id.to_vec().into(),
        token: desk.token,
        kind: browser::kind(asked),
        browser: reached.map(Browser::id).unwrap_or_default(),
        door_mark: app.door.known().mark,
        page_mark: app.address.mark,
    };
    let patience = if worker.is_some() { REACHES_WITHIN } else { INSTALLS_WITHIN };
    if is_due(&mut app.door.known().devices, id, &note, patience) {
        tokio::spawn(send(Arc::clone(app), id, note));
    }
}

fn is_due(devices: &mut Devices, id: [u8; 32], note: &NoteDeviceRequest, patience: Duration) -> bool {
    let (now, is_ready) = (Instant::now(), !note.browser.is_empty());
    if !devices.contains_key(&id) {
        devices.retain(|_, device| now - device.seen_at < NOTE_EVERY);
        if devices.len() >= DEVICES_MAX {
            return false;
        }
    }
    let device =
        devices.entry(id).or_insert(Device { seen_at: now, waiting: (now, patience), noted: None, is_unready: false });
    if now - std::mem::replace(&mut device.seen_at, now) > PAUSE_MAX || is_ready {
        device.waiting.0 = now;
    }
    device.waiting.1 = device.waiting.1.max(patience);
    let is_news = device.noted.as_ref().is_none_or(|(noted, again_at)| noted != note || now >= *again_at);
    let is_due = is_news && (is_ready || now - device.waiting.0 >= device.waiting.1);
    if is_due {
        device.noted = Some((note.clone(), now + NOTE_TIME_MAX));
    }
    is_due
}

/// Reports the device to the node. After a failure, a later request of the device triggers the retry.
async fn send(app: Arc<App>, id: [u8; 32], note: NoteDeviceRequest) {
    let node = own_node(&app.sight.borrow(), NOTE_TIME_MAX);
    let Ok(answer) = node.note_device(note.clone()).await else { return };
    if let Some(device) = app.door.known().devices.get_mut(&id) {
        device.is_unready = note.browser.is_empty() && !answer.excused;
        device.noted = Some((note, Instant::now() + NOTE_EVERY));
    }
}
