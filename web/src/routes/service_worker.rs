//! The gateway's additions to this unit's own HTTPS listener: the service worker's script, its gateway tokens, and its failback.
//!
//! While the gateway is off, `/door.js` serves a worker that removes itself, because a browser keeps its old worker
//! after an error status.

use crate::cluster::view::own_node;
use crate::common::problem::{PageResult, Problem};
use crate::gateway::browser::reaches_gateway;
use crate::gateway::missing_work::WAITING_HEADER;
use crate::gateway::{BrowserId, EnabledGateway, WebAppAvailability, browser, devices, parse_header};
use crate::server::cookies::{Cookie, read_cookie};
use crate::server::middleware;
use crate::server::middleware::is_outside;
use crate::server::networks::ConnectionPeer;
use crate::session::browser_request::BrowserRequest;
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

pub(super) const TOKEN_HEADER: &str = "plantao-pass";
const PEOPLE_HEADER: &str = "plantao-people";
const SCRIPT: &str = concat!(include_str!("../../assets/needs.js"), include_str!("../../assets/door.js"));
const NOTE_TIME_MAX: Duration = Duration::from_secs(10);

/// Returns the pages of the HTTPS listener. `unlock_code_routes` are never served through the gateway.
pub(super) fn routes(app: &Arc<App>, unlock_code_routes: Router<Arc<App>>) -> Router {
    let own = pages::all_routes()
        .merge(unlock_code_routes)
        .route("/door.js", get(serve_worker_script))
        .route("/porta/volta", post(fail_back));
    middleware::https_router(own, app).layer(from_fn_with_state(Arc::clone(app), add_worker_headers))
}

/// Serves the service worker's script. It embeds the gateway's address, so a new address makes browsers install a new worker. A
/// worker without an address removes itself. After an error, the browser keeps its current worker.
async fn serve_worker_script(http: BrowserRequest) -> PageResult {
    let gateway = match http.app.gateway.is_enabled() {
        Some(false) => String::new(),
        _ => http.app.gateway.origin().filter(|_| !http.is_outside()).ok_or_else(Problem::not_found)?,
    };
    let settings = serde_json::json!({ "door": gateway, "contact": http.cluster_view.contact });
    let text = SCRIPT.replacen(r#"{ door: "", contact: "" }"#, &settings.to_string(), 1);
    let policy = format!("default-src 'none'; connect-src 'self' {gateway}");
    Ok(([("content-type", "text/javascript; charset=utf-8"), ("content-security-policy", &policy)], text)
        .into_response())
}

/// Handles the service worker's first request after it leaves the gateway. The cookie still names the session that was unlocked
/// when the server stopped, so the gateway token replaces that session. Without a gateway token, the browser is locked.
async fn fail_back(http: BrowserRequest) -> Response {
    let (app, headers) = (&http.app, &http.head.headers);
    let known = app.gateway.enabled().filter(|_| !http.is_outside()).zip(BrowserId::from_headers(headers));
    let token_session = (known.as_ref()).and_then(|(open, browser)| {
        open.token_key.decrypt_token(*browser, headers.get(TOKEN_HEADER)?.as_bytes(), app.gateway.now_ms())
    });
    let people = known.map(|(open, browser)| sessions_from_worker(app, &open, browser, headers)).unwrap_or_default();
    let tokens = token_session.iter().map(|(_, unlocked)| unlocked.token.as_str()).chain(people.split_terminator('|'));
    let sessions = pages::session_list_cookie(&http, tokens);
    let former = http.cookie(Cookie::Ticket);
    if token_session.as_ref().is_none_or(|(ticket, _)| ticket != former) {
        app.unlocked_sessions.lock(former);
    }
    let Some((ticket, unlocked)) = token_session else { return (StatusCode::NO_CONTENT, [sessions]).into_response() };
    let cookies = [http.set_cookie(Cookie::Ticket, &ticket), sessions];
    // The person may have signed in at the other unit a moment ago.
    http.wait_for_own_writes(&unlocked.token).await;
    app.unlocked_sessions.adopt_from_gateway(&ticket, unlocked);
    (StatusCode::NO_CONTENT, AppendHeaders(cookies)).into_response()
}

/// Adds the web app's state and a fresh gateway token to each response for a service worker inside the clinic.
async fn add_worker_headers(State(app): State<Arc<App>>, request: Request, next: Next) -> Response {
    let is_inside =
        request.extensions().get::<ConnectionPeer>().is_some_and(|peer| !is_outside(*peer, request.headers()));
    app.address.record_request_host(middleware::authority(request.uri(), request.headers()));
    let request_headers = is_inside.then(|| request.headers().clone());
    if let Some(at_ms) =
        request_headers.as_ref().and_then(|request_headers| parse_header(request_headers, "plantao-door-at"))
    {
        app.gateway.record_gateway_save(at_ms);
    }
    let mut response = next.run(request).await;
    let Some(request_headers) = request_headers else { return response };
    let cluster_view = app.cluster_view.borrow().clone();
    let headers = response.headers_mut();
    let service = app.gateway.availability(&cluster_view);
    headers.insert("plantao-desk", HeaderValue::from_static(header_value(service)));
    // Only this unit's own node knows how many changes wait in its outbox.
    if service != WebAppAvailability::Down && cluster_view.serving_node == 0 {
        headers.insert(WAITING_HEADER, cluster_view.provisional_count().into());
    }
    if service == WebAppAvailability::Works {
        headers.extend(app.gateway.configuration_id().map(|mark| (HeaderName::from_static("plantao-mark"), mark)));
        devices::track_device(&app, &request_headers, headers);
    }
    if let Some((open, browser)) = app.gateway.enabled().zip(BrowserId::from_headers(&request_headers)) {
        let ticket = read_cookie(&request_headers, &app.options, Cookie::Ticket);
        add_sessions_header(&app, &open, browser, read_cookie(&request_headers, &app.options, Cookie::People), headers);
        if add_gateway_token(&app, &open, browser, ticket, headers)
            && service == WebAppAvailability::Works
            && reaches_gateway(&request_headers)
        {
            register_browser(&app, open.token_key.report_id(browser), browser, ticket, &request_headers);
            if let Some((name, line)) = middleware::known_browser_cookie(&app.options) {
                headers.append(name, line);
            }
        }
    }
    response
}

const fn header_value(service: WebAppAvailability) -> &'static str {
    match service {
        WebAppAvailability::Works => "works",
        WebAppAvailability::Usable => "usable",
        WebAppAvailability::Rehearsal => "rehearsal",
        WebAppAvailability::Down => "down",
    }
}

/// Adds a gateway token to `headers` if the session is unlocked, and returns whether it did.
pub(super) fn add_gateway_token(
    app: &App,
    open: &EnabledGateway,
    browser: BrowserId,
    ticket: &str,
    headers: &mut HeaderMap,
) -> bool {
    let gateway_token = app
        .unlocked_sessions
        .get(ticket)
        .and_then(|unlocked| open.token_key.encrypt_token(browser, ticket, &unlocked, app.gateway.now_ms()));
    let Some(gateway_token) = gateway_token.and_then(|gateway_token| HeaderValue::try_from(gateway_token).ok()) else {
        return false;
    };
    headers.insert(TOKEN_HEADER, gateway_token);
    true
}

/// Gives the service worker the encrypted [`Cookie::People`], so that a locked page can be unlocked here or at the gateway.
pub(super) fn add_sessions_header(
    app: &App,
    open: &EnabledGateway,
    browser: BrowserId,
    cookie: &str,
    headers: &mut HeaderMap,
) {
    let sealed = open.token_key.encrypt_sessions(browser, cookie, app.gateway.now_ms());
    if let Some(sealed) = sealed.and_then(|sealed| HeaderValue::try_from(sealed).ok()) {
        headers.insert(PEOPLE_HEADER, sealed);
    }
}

/// Returns the value of `Cookie::People` that the service worker sent back, or an empty string if it is missing or expired.
pub(super) fn sessions_from_worker(
    app: &App,
    open: &EnabledGateway,
    browser: BrowserId,
    request_headers: &HeaderMap,
) -> String {
    let opened =
        |sealed: &HeaderValue| open.token_key.decrypt_sessions(browser, sealed.as_bytes(), app.gateway.now_ms());
    request_headers.get(PEOPLE_HEADER).and_then(opened).unwrap_or_default()
}

/// Registers the browser with the node once per sign-in, so a browser that a manager removed stays unknown until the next.
fn register_browser(app: &Arc<App>, mark: [u8; 32], browser: BrowserId, ticket: &str, request_headers: &HeaderMap) {
    let Some(unlocked) = app.unlocked_sessions.get(ticket).filter(|unlocked| unlocked.reported_for != Some(mark))
    else {
        return;
    };
    app.unlocked_sessions.set_reported_for(ticket, Some(mark));
    let request = NoteBrowserRequest {
        browser: browser.id(),
        token: unlocked.token,
        kind: browser::describe_user_agent(request_headers),
    };
    let app = Arc::clone(app);
    let ticket = ticket.to_owned();
    tokio::spawn(async move {
        let node = own_node(&app.cluster_view.borrow(), NOTE_TIME_MAX);
        if node.note_browser(request).await.is_err() {
            // The next heartbeat retries.
            app.unlocked_sessions.set_reported_for(&ticket, None);
        }
    });
}
