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
use crate::server::unlocked::UnlockedSession;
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

const TOKEN_HEADER: &str = "plantao-pass";
const PEOPLE_HEADER: &str = "plantao-people";
const SCRIPT: &str = concat!(include_str!("../../assets/needs.js"), include_str!("../../assets/door.js"));
const NOTE_TIME_MAX: Duration = Duration::from_secs(10);

/// The service worker that sent a request while the gateway is enabled.
pub(super) struct Worker<'a> {
    app: &'a App,
    open: Arc<EnabledGateway>,
    pub(super) browser: BrowserId,
}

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
    let worker = Worker::from_headers(app, headers).filter(|_| !http.is_outside());
    let token_session = worker.as_ref().and_then(|worker| worker.token_session(headers));
    let people = worker.map(|worker| worker.sessions(headers)).unwrap_or_default();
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
    if let Some(at_ms) = request_headers.as_ref().and_then(|headers| parse_header(headers, "plantao-door-at")) {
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
    if let Some(worker) = Worker::from_headers(&app, &request_headers) {
        let ticket = read_cookie(&request_headers, &app.options, Cookie::Ticket);
        worker.add_sessions_header(read_cookie(&request_headers, &app.options, Cookie::People), headers);
        let has_token = worker.add_gateway_token(ticket, headers);
        if has_token && service == WebAppAvailability::Works && reaches_gateway(&request_headers) {
            let mark = worker.open.token_key.report_id(worker.browser);
            register_browser(&app, mark, worker.browser, ticket, &request_headers);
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

impl<'a> Worker<'a> {
    pub(super) fn from_headers(app: &'a App, request_headers: &HeaderMap) -> Option<Self> {
        Some(Self { app, open: app.gateway.enabled()?, browser: BrowserId::from_headers(request_headers)? })
    }

    /// Returns the ticket and the session in the request's gateway token.
    pub(super) fn token_session(&self, request_headers: &HeaderMap) -> Option<(String, UnlockedSession)> {
        let gateway_token = request_headers.get(TOKEN_HEADER)?.as_bytes();
        self.open.token_key.decrypt_token(self.browser, gateway_token, self.app.gateway.now_ms())
    }

    /// Adds a gateway token to `headers` if the session is unlocked, and returns whether it did.
    pub(super) fn add_gateway_token(&self, ticket: &str, headers: &mut HeaderMap) -> bool {
        let Some(unlocked) = self.app.unlocked_sessions.get(ticket) else { return false };
        let token = self.open.token_key.encrypt_token(self.browser, ticket, &unlocked, self.app.gateway.now_ms());
        let Some(token) = token.and_then(|token| HeaderValue::try_from(token).ok()) else { return false };
        headers.insert(TOKEN_HEADER, token);
        true
    }

    /// Gives the service worker the encrypted [`Cookie::People`], so that a locked page can be unlocked here or at the gateway.
    pub(super) fn add_sessions_header(&self, cookie: &str, headers: &mut HeaderMap) {
        let sealed = self.open.token_key.encrypt_sessions(self.browser, cookie, self.app.gateway.now_ms());
        if let Some(sealed) = sealed.and_then(|sealed| HeaderValue::try_from(sealed).ok()) {
            headers.insert(PEOPLE_HEADER, sealed);
        }
    }

    /// Returns the value of `Cookie::People` that the service worker sent back, or an empty string if it is missing or expired.
    pub(super) fn sessions(&self, request_headers: &HeaderMap) -> String {
        let Some(sealed) = request_headers.get(PEOPLE_HEADER) else { return String::new() };
        let now_ms = self.app.gateway.now_ms();
        self.open.token_key.decrypt_sessions(self.browser, sealed.as_bytes(), now_ms).unwrap_or_default()
    }
}

/// Registers the browser with the node once per sign-in, so a browser that a manager removed stays unknown until the next.
fn register_browser(app: &Arc<App>, mark: [u8; 32], browser: BrowserId, ticket: &str, request_headers: &HeaderMap) {
    let unreported = app.unlocked_sessions.get(ticket).filter(|unlocked| unlocked.reported_for != Some(mark));
    let Some(unlocked) = unreported else { return };
    app.unlocked_sessions.set_reported_for(ticket, Some(mark));
    let kind = browser::describe_user_agent(request_headers);
    let request = NoteBrowserRequest { browser: browser.id(), token: unlocked.token, kind };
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
