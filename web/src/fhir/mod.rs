//! FHIR R4 under `/fhir` (docs/decisions/security.md). This module only translates: each call carries the program's token, and the node
//! decides every right. It never accepts provisional work, because a stock client takes every 2xx for final.
//!
//! ```text
//! request ─► access: token, slot ─► body ─► route ─┬► search, directory, binary ─┐
//!                                     └► bundle ─► └► write ─────────────────────┴► Reply, or an Issue
//! ```
//!
//! The server departs from R4 twice. An update accepts `meta.versionId`, because stock clients send no `If-Match`.
//! `_history` lists the oldest change first, so that a client can stop after any page. It returns each object as it is
//! now, because earlier versions could show what was withdrawn since.

mod access;
mod binary;
mod bundle;
mod directory;
mod issue;
mod metadata;
mod program;
mod query;
mod reply;
mod route;
mod search;
mod search_page;
mod token;
mod write;

pub(crate) use access::AccessControl;

use crate::App;
use crate::cluster::service_state::ServiceState;
use crate::server::middleware;
use axum::Router;
use axum::body::BodyDataStream;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method};
use axum::response::{IntoResponse as _, Response};
use axum::routing::any;
use futures_util::StreamExt as _;
use issue::FhirError;
use plantao_client::Cluster;
use plantao_fhir::validation::ValidResource;
use reply::FhirReply;
use route::Interaction;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

const PATHS: [&str; 3] = ["/fhir", "/fhir/", "/fhir/{*path}"];
/// Larger request bodies must wait for a permit.
const SMALL_BODY_BYTES_MAX: usize = 256 << 10;
/// Most reports are below this size, so they never wait behind a large scan.
const MEDIUM_BODY_BYTES_MAX: usize = 2 << 20;
const FORM_BYTES_MAX: usize = 16 << 10;
/// The largest file in Base64, with line breaks.
const BODY_BYTES_MAX: usize = 23 << 20;
/// Enough for the largest body at 1 Mbit/s.
const BODY_TIME_MAX: Duration = Duration::from_secs(200);
const BODY_PAUSE_MAX: Duration = Duration::from_secs(15);
/// The unread body of a refused request is drained for this long: most clients send it all before they read the response.
const DRAIN_TIME_MAX: Duration = Duration::from_secs(2);
const HEADERS: [(&str, &str); 3] = [
    ("cache-control", "no-store"),
    ("x-content-type-options", "nosniff"),
    ("content-security-policy", "default-src 'none'; sandbox"),
];

/// These routes take no cookie, so they need no check of the origin.
pub(crate) fn routes(app: &Arc<App>) -> Router {
    PATHS.into_iter().fold(Router::new(), |router, path| router.route(path, any(serve))).with_state(Arc::clone(app))
}

pub(crate) fn routes_while_locked<S: Clone + Send + Sync + 'static>() -> Router<S> {
    PATHS.into_iter().fold(Router::new(), |router, path| router.route(path, any(async || FhirError::unavailable())))
}

async fn serve(State(app): State<Arc<App>>, request: Request) -> Response {
    let (head, body) = request.into_parts();
    let mut body = body.into_data_stream();
    let mut response = match Box::pin(handle_request(&app, &head, &mut body)).await {
        Ok(response) => response,
        Err(issue) => {
            let _ = timeout(DRAIN_TIME_MAX, async { while let Some(Ok(_)) = body.next().await {} }).await;
            issue.into_response()
        }
    };
    for (name, value) in HEADERS {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}

async fn handle_request(app: &App, head: &Parts, body: &mut BodyDataStream) -> Result<Response, FhirError> {
    let base = format!("https://{}/fhir", middleware::authority(&head.uri, &head.headers));
    let path = head.uri.path().strip_prefix("/fhir").unwrap_or_default().trim_matches('/');
    match (&head.method, path) {
        (&Method::GET, "metadata") => {
            return Ok(
                FhirReply::from_json(metadata::capability_statement(&base).to_string()).into_http_response(&base, ())
            );
        }
        (&Method::POST, "token") => {
            return token::issue_access_token(&app.fhir, &cluster_client(app)?, head, body).await;
        }
        _ => {}
    }
    let token = authorization_value(head, "bearer").ok_or_else(FhirError::no_token)?;
    let (program, permit) = app.fhir.admit_program(&cluster_client(app)?, token, base).await?;
    if let (&Method::GET, Some(id)) = (&head.method, path.strip_prefix("Binary/")) {
        return binary::download_binary(
            &program,
            id,
            head,
            (permit, app.fhir.downloads.acquire(&program.context.program_id).await?),
        )
        .await;
    }
    let is_form = head.method == Method::POST && path.ends_with("/_search");
    let mut query = head.uri.query().unwrap_or_default().as_bytes().to_vec();
    check_media_types(head, if is_form { "application/x-www-form-urlencoded" } else { "json" })?;
    query.push(b'&');
    if is_form && !read_up_to(body, &mut query, FORM_BYTES_MAX).await? {
        return Err(FhirError::new(413, "the search is larger than 16 KiB", "split it"));
    }
    let mut interaction = Interaction::new(head.method.as_str(), path, &String::from_utf8_lossy(&query))?;
    interaction.if_match = header(head, "if-match").to_owned();
    interaction.if_none_exist = header(head, "if-none-exist").to_owned();
    let mut large = None;
    if head.method != Method::GET && !is_form {
        let mut bytes = Vec::new();
        interaction.resource = Some(if read_up_to(body, &mut bytes, SMALL_BODY_BYTES_MAX).await? {
            ValidResource::new(&bytes)?
        } else {
            let is_medium =
                header(head, "content-length").parse().is_ok_and(|bytes: usize| bytes <= MEDIUM_BODY_BYTES_MAX);
            let queues = if is_medium { &app.fhir.medium_bodies } else { &app.fhir.large_bodies };
            large = Some(queues.acquire(&program.context.program_id).await?);
            read_large_resource(head, body, bytes).await?
        });
    }
    let reply = match interaction.resource.take_if(|_| path.is_empty()) {
        Some(bundle) => Box::pin(bundle::process_bundle(&program, bundle)).await?,
        None => interaction.execute(&program).await?,
    };
    drop(large);
    Ok(reply.into_http_response(&program.base, permit))
}

fn cluster_client(app: &App) -> Result<Cluster, FhirError> {
    let cluster_view = app.cluster_view.borrow();
    match cluster_view.service_state {
        ServiceState::Works | ServiceState::DisksFull => {
            Ok(cluster_view.nodes.for_nth_caller(cluster_view.serving_node))
        }
        ServiceState::Provisional | ServiceState::CutOff | ServiceState::Down => Err(FhirError::unavailable()),
    }
}

/// Returns a header, or "" if absent. Invalid UTF-8 becomes a value that matches nothing, so a precondition still fails.
fn header<'a>(head: &'a Parts, name: &str) -> &'a str {
    head.headers.get(name).map_or("", |value| str::from_utf8(value.as_bytes()).unwrap_or("unreadable"))
}

fn authorization_value<'a>(head: &'a Parts, scheme: &str) -> Option<&'a str> {
    let (named, credentials) = header(head, "authorization").split_once(' ')?;
    named.eq_ignore_ascii_case(scheme).then(|| credentials.trim())
}

fn check_media_types(head: &Parts, expected: &str) -> Result<(), FhirError> {
    let accepted = header(head, "accept");
    let sent = header(head, "content-type").to_ascii_lowercase();
    if accepted.contains("xml") && !accepted.contains("json") && !accepted.contains('*') {
        return Err(FhirError::new(406, "this server writes only JSON", "accept application/fhir+json"));
    }
    let is_readable = (sent.contains(expected) || header(head, "content-length") == "0")
        && matches!(header(head, "content-encoding"), "" | "identity");
    if [Method::POST, Method::PUT].contains(&head.method) && !is_readable {
        return Err(FhirError::new(
            415,
            "this server reads only uncompressed JSON, and a form at _search",
            "send Content-Type: application/fhir+json or application/x-www-form-urlencoded",
        ));
    }
    Ok(())
}

async fn read_large_resource(
    head: &Parts,
    body: &mut BodyDataStream,
    mut bytes: Vec<u8>,
) -> Result<ValidResource, FhirError> {
    let announced = header(head, "content-length").parse().unwrap_or(0);
    if announced > BODY_BYTES_MAX || !read_up_to(body, &mut bytes, BODY_BYTES_MAX).await? {
        return Err(FhirError::new(
            413,
            "the request is larger than 23 MiB",
            "send files of at most 16 MiB, one in each request",
        ));
    }
    Ok(tokio::task::block_in_place(|| ValidResource::new(&bytes))?)
}

/// Reads the body up to `limit`, and returns whether the body ended within the limit.
async fn read_up_to(body: &mut BodyDataStream, bytes: &mut Vec<u8>, limit: usize) -> Result<bool, FhirError> {
    let read = async {
        while bytes.len() <= limit {
            let Some(piece) = timeout(BODY_PAUSE_MAX, body.next()).await.ok()? else { return Some(true) };
            bytes.extend_from_slice(&piece.ok()?);
        }
        Some(false)
    };
    let incomplete = || FhirError::new(408, "the request did not arrive whole, and nothing was done", "send it again");
    timeout(BODY_TIME_MAX, read).await.ok().flatten().ok_or_else(incomplete)
}

pub(crate) const FHIR_JSON: &str = "application/fhir+json; charset=utf-8";
