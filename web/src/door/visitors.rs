//! The listener for the door's visitors. It has no page and no form. Besides `/fhir`, it answers one kind of request:
//!
//! ```text
//! POST /   plantao-request: GET /agenda?dia=…   plantao-browser: SECRET   plantao-pass: PASS   and the body, if there is one
//! ```
//! If the node admits the browser, the page answers the request in the header as it would inside the clinic. The pass stands in
//! for the cookie. One address for all requests costs the browser one preflight, and its origin needs no check: there are no
//! cookies here that another site could ride on.

use super::local::{PASS, WAITING, add_pass};
use super::{Browser, Service, own_node, short_code};
use crate::call::{Cookie, cookie_in, cookie_start};
use crate::guard::{self, REDIRECT_AS_HEADER};
use crate::networks::{Peer, Side};
use crate::problem::Problem;
use crate::{App, fhir, lock, pages};
use axum::Router;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use axum::routing::any;
use plantao_proto::public::v1::{Admission, AdmitBrowserRequest};
use std::net::Ipv6Addr;
use std::sync::Arc;
use std::time::Duration;
use tower::ServiceExt as _;

/// Says what became of a request: `served`, or why not. A worker outlives upgrades, so these headers keep their meaning for ever.
const OUTCOME: &str = "plantao-door";
/// The first admission waits for a write, and so perhaps for an election.
const ADMISSION_TIME_MAX: Duration = Duration::from_secs(5);
/// What a page may need of the visitor's headers.
const PASSED_ON: [&str; 5] = ["content-type", "content-length", "range", "plantao-background", "plantao-upload"];
const CORS: [(&str, &str); 5] = [
    ("access-control-allow-origin", "*"),
    ("access-control-allow-headers", "*"),
    ("access-control-expose-headers", "*"),
    ("access-control-max-age", "7200"),
    ("cache-control", "no-store"),
];
/// A manager who blocks their own unit's computer suspends their own browser, which needs these files to show the outcome.
const OF_FRAME: [&str; 9] = [
    "GET /style.css",
    "GET /agenda.css",
    "GET /patient.css",
    "GET /live.js",
    "GET /silence.js",
    "GET /drafts.js",
    "GET /tab.js",
    "GET /unsaved.js",
    "GET /search.js",
];
/// The host of unwrapped requests. No link may use it.
const HOST: &str = "door.invalid";

/// The unit of a browser that has come through the door.
#[derive(Clone, Default)]
pub(crate) struct Through {
    /// Its short name.
    pub(crate) unit: String,
    /// By which a manager tells this browser from others.
    pub(crate) code: String,
    /// The address of its page, as the browser names it. It serves only for links that this browser is shown.
    pub(crate) origin: String,
    /// How many changes its computer held alone, when the browser last heard from it.
    pub(crate) stranded: u32,
    pub(crate) is_replaced: bool,
    pub(crate) is_rehearsal: bool,
    /// Its computer runs, and waits for the card.
    pub(crate) is_locked: bool,
}

impl Through {
    /// Empty unless work is stranded.
    pub(crate) fn warning(&self) -> String {
        let missing = match self.stranded {
            0 => return String::new(),
            1 => "Falta 1 alteração que ficou".to_owned(),
            count => format!("Faltam {count} alterações que ficaram"),
        };
        format!(
            "{missing} só naquele computador. Agenda e prontuários podem estar incompletos, inclusive nas alergias."
        )
    }
}

pub(super) fn routes(app: &Arc<App>) -> Router {
    let no_card = async || {
        Problem::new(
            StatusCode::FORBIDDEN,
            "O cartão só vale no computador da própria unidade.",
            "Abra este endereço em uma janela anônima, dentro da clínica.",
        )
    };
    let (app, pages) = (Arc::clone(app), guard::secure(pages::all().route(lock::CARD_PATH, any(no_card)), app));
    fhir::routes(&app).fallback(async move |request: Request| {
        let mut response = match *request.method() {
            Method::OPTIONS => StatusCode::NO_CONTENT.into_response(),
            Method::POST => answer(&app, pages, request).await.unwrap_or_else(refusal),
            _ => (StatusCode::NOT_FOUND, "Esta é a porta do Plantão. Na clínica, use o endereço de sempre.\n")
                .into_response(),
        };
        response.headers_mut().extend(
            CORS.map(|(name, value)| (axum::http::HeaderName::from_static(name), HeaderValue::from_static(value))),
        );
        response
    })
}

/// Nothing was done.
fn refusal(outcome: &'static str) -> Response {
    (if outcome == "wait" { StatusCode::SERVICE_UNAVAILABLE } else { StatusCode::FORBIDDEN }, [(OUTCOME, outcome)])
        .into_response()
}

async fn answer(app: &App, pages: Router, request: Request) -> Result<Response, &'static str> {
    let (open, browser) = app.door.open().zip(Browser::of(request.headers())).ok_or("unknown")?;
    let brought =
        request.headers().get(PASS).and_then(|pass| open.passes.open(browser, pass.as_bytes(), app.door.now_ms()));
    let token = brought.as_ref().map(|(_, desk)| desk.token.clone()).unwrap_or_default();
    let is_of_frame =
        request.headers().get("plantao-request").is_some_and(|asked| OF_FRAME.iter().any(|one| asked == one));
    let (through, brought) = match admit(app, browser, token, request.headers()).await {
        Err("suspended") if is_of_frame => (Through::default(), None),
        admitted => (admitted?, brought),
    };
    let ticket = brought.map_or_else(String::new, |(ticket, desk)| {
        app.desks.adopt(&ticket, desk);
        ticket
    });
    let Ok(mut response) = pages.oneshot(unwrap(app, request, browser, &ticket, through).ok_or("unknown")?).await;
    let headers = response.headers_mut();
    // A sign-in opens another desk.
    let mut set = HeaderMap::new();
    headers.get_all("set-cookie").iter().for_each(|line| _ = set.append("cookie", line.clone()));
    let opened = Some(cookie_in(&set, &app.options, Cookie::Desk)).filter(|opened| !opened.is_empty());
    headers.remove("set-cookie");
    add_pass(app, &open, browser, opened.unwrap_or(&ticket), headers);
    headers.insert(OUTCOME, HeaderValue::from_static("served"));
    Ok(response)
}

async fn admit(app: &App, browser: Browser, token: String, headers: &HeaderMap) -> Result<Through, &'static str> {
    let sight = app.sight.borrow().clone();
    if app.door.service(&sight) != Service::Works {
        return Err("wait");
    }
    let request = AdmitBrowserRequest { browser: browser.id(), token };
    let answer = own_node(&sight, ADMISSION_TIME_MAX).admit_browser(request).await.or(Err("wait"))?;
    match answer.admission() {
        Admission::Unspecified => Err("unknown"),
        Admission::NotNeeded => Err("not-needed"),
        Admission::Suspended => Err("suspended"),
        Admission::Granted => Ok(Through {
            unit: answer.unit,
            code: short_code(&browser.id()),
            origin: headers.get("origin").and_then(|origin| origin.to_str().ok()).unwrap_or_default().to_owned(),
            stranded: headers.get(WAITING).and_then(|count| count.to_str().ok()?.parse().ok()).unwrap_or(0),
            is_replaced: answer.node_removed,
            is_rehearsal: headers.get("plantao-desk").is_some_and(|word| word == "rehearsal"),
            is_locked: headers.get(lock::LOCKED).is_some_and(|word| word == "1"),
        }),
    }
}

/// Builds the request anew, so that no header of the visitor's can pose as one of ours.
fn unwrap(app: &App, request: Request, browser: Browser, ticket: &str, through: Through) -> Option<Request> {
    let (head, body) = request.into_parts();
    let (method, path) = head
        .headers
        .get("plantao-request")?
        .to_str()
        .ok()?
        .split_once(' ')
        .filter(|(_, path)| path.starts_with('/'))?;
    // Each browser has its own attempts at a password, whatever address it shares.
    let address = Ipv6Addr::from(*browser.0.first_chunk::<16>()?).into();
    let mut inner = Request::builder()
        .method(method)
        .uri(path)
        .header("host", HOST)
        .header("origin", format!("https://{HOST}"))
        .header("cookie", format!("{}{ticket}", cookie_start(&app.options, Cookie::Desk)))
        .header(REDIRECT_AS_HEADER, "1")
        .extension(Peer { address, side: Side::Inside })
        .extension(through);
    for (name, value) in PASSED_ON.iter().filter_map(|name| Some((*name, head.headers.get(*name)?))) {
        inner = inner.header(name, value);
    }
    inner.body(body).ok()
}
