//! Tells the node which browsers people use inside the clinic, and whether each has reached the door.
//!
//! A cookie names each *device*, so the page also sees one that has no worker, such as a browser that distrusts its certificate.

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

/// A worker installs itself within this time.
const INSTALLS_WITHIN: Duration = Duration::from_secs(10);
/// A worker tries the door every 30 seconds.
const REACHES_WITHIN: Duration = Duration::from_secs(45);
/// After this pause, the browser may have been closed.
const PAUSE_MAX: Duration = Duration::from_secs(120);
/// Each note is an entry of the log.
const NOTE_EVERY: Duration = Duration::from_secs(4 * 3_600);
const NOTE_TIME_MAX: Duration = Duration::from_secs(10);
const DEVICES_MAX: usize = 2_000;

/// By the digest of the cookie.
pub(super) type Devices = HashMap<[u8; 32], Device>;

pub(super) struct Device {
    seen_at: Instant,
    /// Since when it has shown no evidence, and for how long it may.
    waiting: (Instant, Duration),
    /// The last note, and when to repeat it.
    noted: Option<(NoteDeviceRequest, Instant)>,
    /// The network counts it, and it could not go on.
    is_unready: bool,
}

impl Door {
    pub(crate) fn is_unready(&self, cookie: &str) -> bool {
        self.is_open() == Some(true)
            && self.known().devices.get(&sha256_of(cookie.as_bytes())).is_some_and(|device| device.is_unready)
    }

    /// The next request of this device asks the node again.
    pub(crate) fn forget_device(&self, id: &[u8]) {
        self.known().devices.retain(|known, _| known != id);
    }
}

/// Looks at one request from inside the clinic, while this page works. A door that opens later must know them all.
pub(super) fn watch(app: &Arc<App>, asked: &HeaderMap, answer: &mut HeaderMap) {
    let starts = |value: Option<&HeaderValue>, start: &str| {
        value.is_some_and(|value| value.as_bytes().starts_with(start.as_bytes()))
    };
    let [cookie, ticket] = [Cookie::Device, Cookie::Desk].map(|cookie| cookie_in(asked, &app.options, cookie));
    // A script that signs in is no place of work.
    let Some(desk) = app.desks.get(ticket).filter(|_| starts(asked.get("user-agent"), "Mozilla/")) else { return };
    if cookie.is_empty() {
        // A page loads its files side by side, and each would bring another name.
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

/// After a failure, a later request tries again.
async fn send(app: Arc<App>, id: [u8; 32], note: NoteDeviceRequest) {
    let node = own_node(&app.sight.borrow(), NOTE_TIME_MAX);
    let Ok(answer) = node.note_device(note.clone()).await else { return };
    if let Some(device) = app.door.known().devices.get_mut(&id) {
        device.is_unready = note.browser.is_empty() && !answer.excused;
        device.noted = Some((note, Instant::now() + NOTE_EVERY));
    }
}
