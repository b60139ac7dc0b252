//! Puts the pages, `/fhir` and restic's API on the three listeners: plain HTTP, HTTPS, and the gateway's.

pub(crate) mod gateway_listener;
mod service_worker;

use crate::lock::{Scheme, ServerLock};
use crate::server::middleware::{
    KNOWN_BROWSER_SECONDS, authority, check_origin_and_add_headers, known_browser_cookie_pair, refuse_outside_clients,
};
use crate::session::browser_request::BrowserRequest;
use crate::{App, fhir, pages, restic};
use axum::Router;
use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::{IntoResponse as _, Redirect, Response};
use std::sync::Arc;

/// Returns the routes of the HTTPS listener.
pub(crate) fn https_routes(app: &Arc<App>, lock: &Arc<ServerLock>) -> Router {
    service_worker::routes(app, lock.unlock_code_routes(Scheme::Https))
        .merge(restic::routes(app))
        .merge(fhir::routes(app))
}

/// Returns the routes of the plain HTTP listener. It redirects every page with personal data to HTTPS.
pub(crate) fn http_routes(app: &Arc<App>, lock: &Arc<ServerLock>) -> Router {
    let to_https = async |http: BrowserRequest| {
        // Keep the path of an agenda, because another unit's web app links to its own agenda here.
        let agenda = http.head.uri.path_and_query().filter(|asked| asked.path() == "/agenda");
        Redirect::to(&format!("{}{}", http.origin(), agenda.map_or("/entrar", |asked| asked.as_str())))
    };
    pages::public_routes()
        .merge(lock.unlock_code_routes(Scheme::Http))
        .fallback(to_https)
        .layer(from_fn_with_state(Arc::clone(app), redirect_bookmark_to_https))
        .layer(from_fn(refuse_outside_clients))
        .layer(from_fn(check_origin_and_add_headers))
        .with_state(Arc::clone(app))
}

/// Redirects a known browser's HTTP bookmark to HTTPS, cached for 30 days, because no service worker runs over plain HTTP.
async fn redirect_bookmark_to_https(State(app): State<Arc<App>>, request: Request, next: Next) -> Response {
    let headers = request.headers();
    let mark = known_browser_cookie_pair(&app.options);
    let is_known =
        headers.get_all("cookie").iter().filter_map(|line| line.to_str().ok()).any(|line| line.contains(&mark));
    if request.uri().path() != "/" || !is_known || app.gateway.is_enabled() != Some(true) {
        return next.run(request).await;
    }
    let origin = app.options.origin(authority(request.uri(), headers));
    let caching = [("cache-control", format!("private, max-age={KNOWN_BROWSER_SECONDS}"))];
    (caching, Redirect::permanent(&format!("{origin}/"))).into_response()
}
