//! The gateway's additions to this unit's own HTTPS listener: the service worker's script, its gateway tokens, and its failback.

use super::{Browser, Open, Service, browser, devices, number_in, own_node};
use crate::call::{Answer, Call, Cookie, cookie_in};
use crate::guard::{self, is_outside};
use crate::networks::Peer;
use crate::problem::Problem;
use crate::{App, pages};
use axum::Router;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{AppendHeaders, IntoResponse as _, Response};
use axum::routing::{get, post};
use plantao_proto::public::v1::NoteBrowserRequest;
use std::sync::Arc;
use std::time::Duration;

pub(super) const PASS: &str = "plantao-pass";
const PEOPLE: &str = "plantao-people";
pub(super) const WAITING: &str = "plantao-waiting";
const SCRIPT: &str = concat!(include_str!("../../assets/needs.js"), include_str!("../../assets/door.js"));
const NOTE_TIME_MAX: Duration = Duration::from_secs(10);

/// Returns all routes of the HTTPS listener. `unlock_code_routes` are never served through the gateway.
pub(crate) fn routes(app: &Arc<App>, card: Router<Arc<App>>) -> Router {
    let own = pages::all().merge(card).route("/door.js", get(script)).route("/porta/volta", post(come_back));
    guard::secure(own, app).layer(from_fn_with_state(Arc::clone(app), inform_worker))
}

/// Serves the service worker's script. It embeds the gateway's address, so a new address makes browsers install a new worker. A
/// worker without an address removes itself. After an error, the browser keeps its current worker.
async fn script(call: Call) -> Answer {
    let door = match call.app.door.is_open() {
        Some(false) => String::new(),
        _ => call.app.door.origin().filter(|_| !call.is_outside()).ok_or_else(Problem::not_found)?,
    };
    let settings = serde_json::json!({ "door": door, "contact": call.sight.contact });
    let text = SCRIPT.replacen(r#"{ door: "", contact: "" }"#, &settings.to_string(), 1);
    let policy = format!("default-src 'none'; connect-src 'self' {door}");
    Ok(([("content-type", "text/javascript; charset=utf-8"), ("content-security-policy", &policy)], text)
        .into_response())
}

/// Handles the service worker's first request after it leaves the gateway. The cookie still names the session that was unlocked
/// when the server stopped, so the gateway token replaces that session. Without a gateway token, the browser is locked.
async fn come_back(call: Call) -> Response {
    let (app, headers) = (&call.app, &call.head.headers);
    let known = app.door.open().filter(|_| !call.is_outside()).zip(Browser::of(headers));
    let brought = (known.as_ref())
        .and_then(|(open, browser)| open.passes.open(*browser, headers.get(PASS)?.as_bytes(), app.door.now_ms()));
    let people = known.map(|(open, browser)| brought_people(app, &open, browser, headers)).unwrap_or_default();
    let tokens = brought.iter().map(|(_, desk)| desk.token.as_str()).chain(people.split_terminator('|'));
    let sessions = pages::remember_sessions(&call, tokens);
    let former = call.cookie(Cookie::Desk);
    if brought.as_ref().is_none_or(|(ticket, _)| ticket != former) {
        app.desks.close(former);
    }
    let Some((ticket, desk)) = brought else { return (StatusCode::NO_CONTENT, [sessions]).into_response() };
    let cookies = [call.set_cookie(Cookie::Desk, &ticket), sessions];
    // The person may have signed in at the other unit a moment ago.
    call.follow_writes(&desk.token).await;
    app.desks.adopt(&ticket, desk);
    (StatusCode::NO_CONTENT, AppendHeaders(cookies)).into_response()
}

/// Adds the web app's state and a fresh gateway token to each response for a service worker inside the clinic.
async fn inform_worker(State(app): State<Arc<App>>, request: Request, next: Next) -> Response {
    let is_inside = request.extensions().get::<Peer>().is_some_and(|peer| !is_outside(*peer, request.headers()));
    app.address.note_request(guard::authority(request.uri(), request.headers()));
    let asked = is_inside.then(|| request.headers().clone());
    if let Some(at_ms) = asked.as_ref().and_then(|asked| number_in(asked, "plantao-door-at")) {
        app.door.note_save_elsewhere(at_ms);
    }
    let mut response = next.run(request).await;
    let Some(asked) = asked else { return response };
    let (sight, headers) = (app.sight.borrow().clone(), response.headers_mut());
    let service = app.door.service(&sight);
    headers.insert("plantao-desk", HeaderValue::from_static(word(service)));
    // Only this unit's own node knows how many changes wait in its outbox.
    if service != Service::Down && sight.best == 0 {
        headers.insert(WAITING, sight.waiting().into());
    }
    if service == Service::Works {
        headers.extend(app.door.mark().map(|mark| (HeaderName::from_static("plantao-mark"), mark)));
        devices::watch(&app, &asked, headers);
    }
    if let Some((open, browser)) = app.door.open().zip(Browser::of(&asked)) {
        let ticket = cookie_in(&asked, &app.options, Cookie::Desk);
        add_people(&app, &open, browser, cookie_in(&asked, &app.options, Cookie::People), headers);
        if add_pass(&app, &open, browser, ticket, headers) && service == Service::Works && reaches_the_door(&asked) {
            make_known(&app, open.passes.mark(browser), browser, ticket, &asked);
            if let Some((name, line)) = guard::known_browser_cookie(&app.options) {
                headers.append(name, line);
            }
        }
    }
    response
}

/// Whether the browser's service worker reports that it has reached the gateway.
pub(crate) fn reaches_the_door(asked: &HeaderMap) -> bool {
    asked.get("plantao-reached").is_some_and(|word| word == "1")
}

const fn word(service: Service) -> &'static str {
    match service {
        Service::Works => "works",
        Service::Usable => "usable",
        Service::Rehearsal => "rehearsal",
        Service::Down => "down",
    }
}

/// Adds a gateway token to `headers` if the session is unlocked, and returns whether it did.
pub(super) fn add_pass(app: &App, open: &Open, browser: Browser, ticket: &str, headers: &mut HeaderMap) -> bool {
    let pass = app.desks.get(ticket).and_then(|desk| open.passes.seal(browser, ticket, &desk, app.door.now_ms()));
    let Some(pass) = pass.and_then(|pass| HeaderValue::try_from(pass).ok()) else { return false };
    headers.insert(PASS, pass);
    true
}

/// Gives the service worker the encrypted [`Cookie::People`], so that a locked page can be unlocked here or at the gateway.
pub(super) fn add_people(app: &App, open: &Open, browser: Browser, cookie: &str, headers: &mut HeaderMap) {
    let sealed = open.passes.seal_people(browser, cookie, app.door.now_ms());
    if let Some(sealed) = sealed.and_then(|sealed| HeaderValue::try_from(sealed).ok()) {
        headers.insert(PEOPLE, sealed);
    }
}

/// Returns the value of `Cookie::People` that the service worker sent back, or an empty string if it is missing or expired.
pub(super) fn brought_people(app: &App, open: &Open, browser: Browser, asked: &HeaderMap) -> String {
    let opened = |sealed: &HeaderValue| open.passes.open_people(browser, sealed.as_bytes(), app.door.now_ms());
    asked.get(PEOPLE).and_then(opened).unwrap_or_default()
}

/// Registers the browser with the node once per sign-in, so a browser that a manager removed stays unknown until the next.
fn make_known(app: &Arc<App>, mark: [u8; 32], browser: Browser, ticket: &str, asked: &HeaderMap) {
    let Some(desk) = app.desks.get(ticket).filter(|desk| desk.noted != Some(mark)) else { return };
    app.desks.set_noted(ticket, Some(mark));
    let request = NoteBrowserRequest { browser: browser.id(), token: desk.token, kind: browser::kind(asked) };
    let (app, ticket) = (Arc::clone(app), ticket.to_owned());
    tokio::spawn(async move {
        let node = own_node(&app.sight.borrow(), NOTE_TIME_MAX);
        if node.note_browser(request).await.is_err() {
            // The next heartbeat retries.
            app.desks.set_noted(&ticket, None);
        }
    });
}
