//! The listener for browsers that come through the gateway. It has no pages. Besides `/fhir`, it answers one kind of request:
//!
//! ```text
//! POST /   plantao-request: GET /agenda?dia=…   plantao-browser: SECRET   plantao-pass: PASS   and the body, if there is one
//! ```
//! If the node admits the browser, the web app answers the request in the header as it would inside the clinic, except that a
//! sign-in from a foreign address may need a code. The gateway token replaces the cookie. A single URL for all requests costs the
//! browser only one CORS preflight. The origin needs no check, because there are no cookies here that another site could abuse.

use crate::cluster::view::own_node;
use crate::common::problem::Problem;
use crate::gateway::client::{GatewayClient, HomeServerState};
use crate::gateway::{BrowserId, LastServerReport, WebAppAvailability, report_to_node, short_code};
use crate::routes::service_worker::Worker;
use crate::server::cookies::{Cookie, cookie_prefix, read_cookie};
use crate::server::listener::{ListenerCertificate, RemotePort};
use crate::server::middleware;
use crate::server::middleware::REDIRECT_AS_HEADER;
use crate::server::networks::{ConnectionPeer, NetworkSide};
use crate::{App, fhir, lock, pages, server};
use axum::Router;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use axum::routing::any;
use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1::{
    Admission, AdmitBrowserRequest, LocateVisitorRequest, LocateVisitorResponse as Location, OpenDoor,
};
use std::future::pending;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::watch;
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
/// The answer to a person who opens the gateway's address directly.
const WRONG_ADDRESS: &str = "Este é o acesso de contingência do Plantão. Na clínica, use o endereço de sempre.\n";

/// The host of unwrapped requests. No link may use it.
const HOST: &str = "door.invalid";

/// The value of [`OUTCOME_HEADER`] for a request that was not executed.
type Refusal = &'static str;

fn routes(app: &Arc<App>) -> Router {
    let no_unlock_code = async || {
        let fix = "Abra este endereço em uma janela anônima, dentro da clínica.";
        Problem::new(StatusCode::FORBIDDEN, "O código de desbloqueio só vale no computador da própria unidade.", fix)
    };
    let pages = middleware::https_router(pages::all_routes().route(server::UNLOCK_CODE_PATH, any(no_unlock_code)), app);
    let app = Arc::clone(app);
    fhir::routes(&app).fallback(async move |request: Request| {
        let mut response = match *request.method() {
            Method::OPTIONS => StatusCode::NO_CONTENT.into_response(),
            Method::POST => {
                let location = locate_client(&app, request.extensions().get().copied()).await;
                handle_wrapped(&app, pages, request, &location).await.unwrap_or_else(refusal_response)
            }
            _ => (StatusCode::NOT_FOUND, WRONG_ADDRESS).into_response(),
        };
        let cors = CORS.map(|(name, value)| (HeaderName::from_static(name), HeaderValue::from_static(value)));
        response.headers_mut().extend(cors);
        response
    })
}

/// Asks the node where the visitor connects from. Returns an empty location if the node does not answer.
async fn locate_client(app: &App, port: Option<RemotePort>) -> Location {
    let node = own_node(&app.cluster_view.borrow(), ADMISSION_TIME_MAX);
    let request = LocateVisitorRequest { port: port.map_or(0, |RemotePort(port)| port.into()) };
    node.locate_visitor(request).await.unwrap_or_default()
}

/// Builds the response for a request that was not executed.
fn refusal_response(outcome: Refusal) -> Response {
    let status = if outcome == "wait" { StatusCode::SERVICE_UNAVAILABLE } else { StatusCode::FORBIDDEN };
    (status, [(OUTCOME_HEADER, outcome)]).into_response()
}

async fn handle_wrapped(app: &App, pages: Router, request: Request, from: &Location) -> Result<Response, Refusal> {
    let worker = Worker::from_headers(app, request.headers()).ok_or("unknown")?;
    let browser = worker.browser;
    let token_session = worker.token_session(request.headers());
    let token = token_session.as_ref().map(|(_, unlocked)| unlocked.token.clone()).unwrap_or_default();
    let wrapped = request.headers().get("plantao-request");
    let is_of_frame = wrapped.is_some_and(|line| FRAME_ASSET_REQUESTS.iter().any(|one| line == one));
    let (gateway_client, token_session) = match admit_browser(app, browser, token, request.headers(), from).await {
        Err("suspended") if is_of_frame => (GatewayClient::default(), None),
        admitted => (admitted?, token_session),
    };
    let ticket = token_session.map_or_else(String::new, |(ticket, unlocked)| {
        app.unlocked_sessions.adopt_from_gateway(&ticket, unlocked);
        ticket
    });
    let people = worker.sessions(request.headers());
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
    worker.add_gateway_token(read_cookie(&set, &app.options, Cookie::Ticket), headers);
    worker.add_sessions_header(read_cookie(&set, &app.options, Cookie::People), headers);
    headers.extend(away);
    headers.insert(OUTCOME_HEADER, HeaderValue::from_static("served"));
    Ok(response)
}

async fn admit_browser(
    app: &App,
    browser: BrowserId,
    token: String,
    headers: &HeaderMap,
    location: &Location,
) -> Result<GatewayClient, Refusal> {
    let cluster_view = app.cluster_view.borrow().clone();
    if app.gateway.availability(&cluster_view) != WebAppAvailability::Works {
        return Err("wait");
    }
    let server = headers.get("plantao-desk").map(HeaderValue::as_bytes);
    let early = server == Some(b"late");
    let beside_node_ids = if early { location.beside_node_ids.clone() } else { Vec::new() };
    let request = AdmitBrowserRequest { browser: browser.id(), token, early, beside_node_ids };
    let answer = own_node(&cluster_view, ADMISSION_TIME_MAX).admit_browser(request).await.or(Err("wait"))?;
    let is_away = !location.beside_node_ids.contains(&answer.node_id);
    let report = LastServerReport::from_headers(headers);
    let report = if is_away { report.without_saw_stop() } else { report };
    match answer.admission() {
        Admission::Unspecified => Err("unknown"),
        Admission::NotNeeded => Err("not-needed"),
        Admission::Suspended => Err("suspended"),
        admission @ (Admission::Granted | Admission::PageMoved) => Ok(GatewayClient {
            needs_code: admission == Admission::PageMoved && is_away,
            is_away,
            browser: browser.id(),
            last_heard: app.gateway.last_heard(answer.node_name, report),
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
fn unwrap_request(outer: Request, browser: BrowserId, cookies: HeaderValue, client: GatewayClient) -> Option<Request> {
    let (head, body) = outer.into_parts();
    let line = head.headers.get("plantao-request")?.to_str().ok()?;
    let (method, path) = line.split_once(' ').filter(|(_, path)| path.starts_with('/'))?;
    // A synthetic address gives each browser its own limit of password attempts, even if browsers share an IP address.
    let address = Ipv6Addr::from(*browser.to_bytes().first_chunk::<16>()?).into();
    let side = if client.needs_code { NetworkSide::Outside } else { NetworkSide::Inside };
    let mut inner = Request::builder()
        .method(method)
        .uri(path)
        .header("host", HOST)
        .header("origin", format!("https://{HOST}"))
        .header("cookie", cookies)
        .header(REDIRECT_AS_HEADER, "1")
        .extension(ConnectionPeer { address, side })
        .extension(client);
    for (name, value) in FORWARDED_HEADERS.iter().filter_map(|name| Some((*name, head.headers.get(*name)?))) {
        inner = inner.header(name, value);
    }
    inner.body(body).ok()
}

/// Reports to the node, and serves the gateway's visitors while the gateway is enabled. Never returns.
pub(crate) async fn run(app: &Arc<App>) {
    let (gateway, port) = (watch::Sender::new(None), watch::Sender::new(0));
    tokio::join!(report_to_node(app, &gateway, &port), serve(app, gateway.subscribe(), &port));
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
    let certificate = ListenerCertificate::for_gateway(enabled.certificate_pem, enabled.key_pem)?;
    let listener = match listener {
        Some(bound) => bound,
        None => listener.insert(TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?),
    };
    port.send_replace(listener.local_addr()?.port());
    crate::server::listener::serve(listener, Some(certificate), &app.options.networks, routes(app)).await;
    Ok(())
}
