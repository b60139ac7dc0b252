//! The listener for browsers that come through the gateway. It has no pages. Besides `/fhir`, it answers one kind of request:
//!
//! ```text
//! POST /   plantao-request: GET /agenda?dia=…   plantao-browser: SECRET   plantao-pass: PASS   and the body, if there is one
//! ```
//! If the node admits the browser, the web app answers the request in the header as it would inside the clinic, except that a
//! sign-in from a foreign address may need a code. The gateway token replaces the cookie. A single URL for all requests costs the
//! browser only one CORS preflight. The origin needs no check, because there are no cookies here that another site could abuse.

use super::service_worker::{TOKEN_HEADER, add_gateway_token, add_sessions_header, sessions_from_worker};
use super::{Availability, BrowserId, LastServerReport, own_node, short_code};
use crate::common::problem::Problem;
use crate::server::listener::RemotePort;
use crate::server::middleware;
use crate::server::middleware::REDIRECT_AS_HEADER;
use crate::server::networks::{NetworkSide, Peer};
use crate::session::browser_request::{Cookie, cookie_prefix, read_cookie};
use crate::{App, fhir, lock, pages};
use axum::Router;
use axum::body::Bytes;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use axum::routing::any;
use plantao_proto::public::v1::{
    Admission, AdmitBrowserRequest, LocateVisitorRequest, LocateVisitorResponse as Location,
};
use std::net::Ipv6Addr;
use std::sync::Arc;
use std::time::Duration;
use tower::ServiceExt as _;

/// The response header that says `served`, or why not. Service workers outlive upgrades, so its values never change meaning.
const OUTCOME_HEADER: &str = "plantao-door";
/// The first admission of a browser waits for a write, and so perhaps for an election.
const ADMISSION_TIME_MAX: Duration = Duration::from_secs(5);
/// The only headers of the visitor that are copied into the unwrapped request.
const FORWARDED_HEADERS: [&str; 5] =
    ["content-type", "content-length", "range", "plantao-background", "plantao-upload"];
const CORS: [(&str, &str); 5] = [
    ("access-control-allow-origin", "*"),
    ("access-control-allow-headers", "*"),
    ("access-control-expose-headers", "*"),
    ("access-control-max-age", "7200"),
    ("cache-control", "no-store"),
];
/// Assets that a suspended browser may load. Blocking their own unit's server suspends a manager, who must still see the outcome.
const FRAME_ASSET_REQUESTS: [&str; 12] = [
    "GET /style.css",
    "GET /agenda.css",
    "GET /patient.css",
    "GET /support.js",
    "GET /live.js",
    "GET /banner.js",
    "GET /silence.js",
    "GET /drafts.js",
    "GET /tab.js",
    "GET /disk.js",
    "GET /unsaved.js",
    "GET /search.js",
];
/// The host of unwrapped requests. No link may use it.
const HOST: &str = "door.invalid";

/// Describes a browser that has come through the gateway, and its home unit.
#[derive(Clone, Default)]
pub(crate) struct GatewayClient {
    /// The short name of the browser's home unit.
    pub(crate) unit: String,
    /// The short code by which a manager tells this browser from others.
    pub(crate) code: String,
    /// The origin of the home unit's web app, as the browser claims it. It is used only in links shown to this browser.
    pub(crate) origin: String,
    pub(crate) last_heard: LastServerReport,
    pub(crate) home_server: HomeServerState,
    /// The browser counts as outside the clinic.
    pub(crate) needs_code: bool,
    /// The browser does not come from its unit's public address.
    pub(crate) is_away: bool,
    /// The id by which nodes know the browser.
    pub(crate) browser: Bytes,
}

impl GatewayClient {
    /// Returns a warning that offline work may be missing, if no browser saw the home unit's server stop.
    pub(crate) fn missing_work_warning(&self) -> Option<&'static str> {
        (!self.last_heard.saw_stop && matches!(self.home_server, HomeServerState::Stopped | HomeServerState::Locked))
            .then_some("Se alguém trabalhou sem internet nesta unidade, isso pode faltar aqui.")
    }
}

/// The state of the server in the visitor's home unit.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum HomeServerState {
    #[default]
    Stopped,
    Replaced,
    /// The server works, but the web app's address no longer leads to it.
    Moved,
    /// The server runs, and waits for its unlock code.
    Locked,
    Rehearsing,
    /// The server works again, and the service worker waits to see that it stays up.
    Back,
}

pub(super) fn routes(app: &Arc<App>) -> Router {
    let no_unlock_code = async || {
        Problem::new(
            StatusCode::FORBIDDEN,
            "O código de desbloqueio só vale no computador da própria unidade.",
            "Abra este endereço em uma janela anônima, dentro da clínica.",
        )
    };
    let (app, pages) = (
        Arc::clone(app),
        middleware::https_router(pages::all().route(lock::UNLOCK_CODE_PATH, any(no_unlock_code)), app),
    );
    fhir::routes(&app).fallback(async move |request: Request| {
        let mut response = match *request.method() {
            Method::OPTIONS => StatusCode::NO_CONTENT.into_response(),
            Method::POST => {
                let location = locate(&app, request.extensions().get().copied()).await;
                answer(&app, pages, request, &location).await.unwrap_or_else(refusal)
            }
            _ => (
                StatusCode::NOT_FOUND,
                "Este é o acesso de contingência do Plantão. Na clínica, use o endereço de sempre.\n",
            )
                .into_response(),
        };
        response
            .headers_mut()
            .extend(CORS.map(|(name, value)| (HeaderName::from_static(name), HeaderValue::from_static(value))));
        response
    })
}

/// Asks the node where the visitor connects from. Returns an empty location if the node does not answer.
async fn locate(app: &App, port: Option<RemotePort>) -> Location {
    let node = own_node(&app.cluster_view.borrow(), ADMISSION_TIME_MAX);
    node.locate_visitor(LocateVisitorRequest { port: port.map_or(0, |port| port.0.into()) }).await.unwrap_or_default()
}

/// Builds the response for a request that was not executed.
fn refusal(outcome: &'static str) -> Response {
    (
        if outcome == "wait" { StatusCode::SERVICE_UNAVAILABLE } else { StatusCode::FORBIDDEN },
        [(OUTCOME_HEADER, outcome)],
    )
        .into_response()
}

async fn answer(app: &App, pages: Router, request: Request, location: &Location) -> Result<Response, &'static str> {
    let (open, browser) = app.gateway.enabled().zip(BrowserId::of(request.headers())).ok_or("unknown")?;
    let brought = request.headers().get(TOKEN_HEADER).and_then(|gateway_token| {
        open.token_key.decrypt_token(browser, gateway_token.as_bytes(), app.gateway.now_ms())
    });
    let token = brought.as_ref().map(|(_, unlocked)| unlocked.token.clone()).unwrap_or_default();
    let is_of_frame = request
        .headers()
        .get("plantao-request")
        .is_some_and(|request_headers| FRAME_ASSET_REQUESTS.iter().any(|one| request_headers == one));
    let (gateway_client, brought) = match admit(app, browser, token, request.headers(), location).await {
        Err("suspended") if is_of_frame => (GatewayClient::default(), None),
        admitted => (admitted?, brought),
    };
    let ticket = brought.map_or_else(String::new, |(ticket, unlocked)| {
        app.unlocked_sessions.adopt(&ticket, unlocked);
        ticket
    });
    let people = sessions_from_worker(app, &open, browser, request.headers());
    let [ticket_prefix, people_prefix] =
        [Cookie::Ticket, Cookie::People].map(|cookie| cookie_prefix(&app.options, cookie));
    let cookies = format!("{ticket_prefix}{ticket}; {people_prefix}{people}");
    let cookies = HeaderValue::try_from(cookies).or(Err("unknown"))?;
    let away = gateway_client.is_away.then_some((HeaderName::from_static("plantao-away"), HeaderValue::from(1)));
    let Ok(mut response) =
        pages.oneshot(unwrap_request(request, browser, cookies.clone(), gateway_client).ok_or("unknown")?).await;
    let headers = response.headers_mut();
    // A sign-in sets new cookies. They are listed first, so that they override the old ones.
    let mut set = HeaderMap::new();
    headers.get_all("set-cookie").iter().for_each(|line| _ = set.append("cookie", line.clone()));
    set.append("cookie", cookies);
    headers.remove("set-cookie");
    add_gateway_token(app, &open, browser, read_cookie(&set, &app.options, Cookie::Ticket), headers);
    add_sessions_header(app, &open, browser, read_cookie(&set, &app.options, Cookie::People), headers);
    headers.extend(away);
    headers.insert(OUTCOME_HEADER, HeaderValue::from_static("served"));
    Ok(response)
}

async fn admit(
    app: &App,
    browser: BrowserId,
    token: String,
    headers: &HeaderMap,
    location: &Location,
) -> Result<GatewayClient, &'static str> {
    let cluster_view = app.cluster_view.borrow().clone();
    if app.gateway.service(&cluster_view) != Availability::Works {
        return Err("wait");
    }
    let server = headers.get("plantao-desk").map(HeaderValue::as_bytes);
    let early = server == Some(b"late");
    let beside_node_ids = if early { location.beside_node_ids.clone() } else { Vec::new() };
    let request = AdmitBrowserRequest { browser: browser.id(), token, early, beside_node_ids };
    let answer = own_node(&cluster_view, ADMISSION_TIME_MAX).admit_browser(request).await.or(Err("wait"))?;
    let is_away = !location.beside_node_ids.contains(&answer.node_id);
    let report = LastServerReport::of(headers);
    match answer.admission() {
        Admission::Unspecified => Err("unknown"),
        Admission::NotNeeded => Err("not-needed"),
        Admission::Suspended => Err("suspended"),
        admission @ (Admission::Granted | Admission::PageMoved) => Ok(GatewayClient {
            needs_code: admission == Admission::PageMoved && is_away,
            is_away,
            browser: browser.id(),
            last_heard: app.gateway.last_heard(answer.node_name, if is_away { report.without_stop() } else { report }),
            unit: answer.unit,
            code: short_code(&browser.id()),
            origin: headers.get("origin").and_then(|origin| origin.to_str().ok()).unwrap_or_default().to_owned(),
            home_server: match server {
                _ if admission == Admission::PageMoved => HomeServerState::Moved,
                _ if answer.node_removed => HomeServerState::Replaced,
                _ if headers.get(lock::LOCKED_HEADER).is_some_and(|word| word == "1") => HomeServerState::Locked,
                Some(b"rehearsal") => HomeServerState::Rehearsing,
                Some(b"works") => HomeServerState::Back,
                _ => HomeServerState::Stopped,
            },
        }),
    }
}

/// Builds the inner request from scratch, so that the visitor cannot forge an internal header.
fn unwrap_request(
    request: Request,
    browser: BrowserId,
    cookies: HeaderValue,
    gateway_client: GatewayClient,
) -> Option<Request> {
    let (head, body) = request.into_parts();
    let (method, path) = head
        .headers
        .get("plantao-request")?
        .to_str()
        .ok()?
        .split_once(' ')
        .filter(|(_, path)| path.starts_with('/'))?;
    // A synthetic address gives each browser its own limit of password attempts, even if browsers share an IP address.
    let address = Ipv6Addr::from(*browser.0.first_chunk::<16>()?).into();
    let mut inner = Request::builder()
        .method(method)
        .uri(path)
        .header("host", HOST)
        .header("origin", format!("https://{HOST}"))
        .header("cookie", cookies)
        .header(REDIRECT_AS_HEADER, "1")
        .extension(Peer {
            address,
            side: if gateway_client.needs_code { NetworkSide::Outside } else { NetworkSide::Inside },
        })
        .extension(gateway_client);
    for (name, value) in FORWARDED_HEADERS.iter().filter_map(|name| Some((*name, head.headers.get(*name)?))) {
        inner = inner.header(name, value);
    }
    inner.body(body).ok()
}
