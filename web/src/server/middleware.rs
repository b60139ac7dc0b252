//! Middleware for all pages: security headers, checks of the client's address and origin, and the limit on password attempts.

use crate::App;
use crate::common::problem::Problem;
use crate::server::networks::{ConnectionPeer, NetworkSide, rate_limit_prefix};
use crate::server::options::Options;
use axum::Router;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderName, HeaderValue, StatusCode, Uri};
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse as _, Response};
use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

const ATTEMPTS_PER_MINUTE: u32 = 30;
const PROXY_ATTEMPTS_PER_MINUTE: u32 = 10 * ATTEMPTS_PER_MINUTE;
const ADDRESSES_MAX: usize = 2_000;
/// The content security policy allows style attributes, because they position bookings on the grid.
const CONTENT_SECURITY_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; style-src-attr 'unsafe-inline'; \
    img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";
const HEADERS: [(&str, &str); 5] = [
    ("content-security-policy", CONTENT_SECURITY_POLICY),
    ("cache-control", "no-store"),
    ("x-content-type-options", "nosniff"),
    ("referrer-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
];

/// With this header in a request, a redirect comes as status 204 and the header `plantao-location`. A script cannot read a real one.
pub(crate) const REDIRECT_AS_HEADER: &str = "plantao-redirect";
/// The cookie and the cached redirect last as long as the gateway remembers a browser.
pub(crate) const KNOWN_BROWSER_SECONDS: u32 = 30 * 86_400;

/// Whether the request comes from outside the clinic. A header may reveal a proxy that the operator has not configured.
pub(crate) fn is_outside(peer: ConnectionPeer, headers: &HeaderMap) -> bool {
    !matches!(peer.side, NetworkSide::Inside | NetworkSide::Router)
        || ["forwarded", "x-forwarded-for", "x-real-ip", "via"].iter().any(|name| headers.contains_key(*name))
}

pub(crate) async fn refuse_outside_clients(request: Request, next: Next) -> Response {
    match request.extensions().get::<ConnectionPeer>().copied() {
        Some(peer) if !is_outside(peer, request.headers()) => next.run(request).await,
        Some(peer) => outside_clinic_problem(peer).into_response(),
        None => Problem::denied().into_response(),
    }
}

/// Returns the cookie that marks a browser as known to the gateway. It grants nothing, so it may travel without TLS.
pub(crate) fn known_browser_cookie(options: &Options) -> Option<(HeaderName, HeaderValue)> {
    let line = format!(
        "{}; Path=/; HttpOnly; SameSite=Lax; Max-Age={KNOWN_BROWSER_SECONDS}",
        known_browser_cookie_pair(options)
    );
    Some((axum::http::header::SET_COOKIE, line.try_into().ok()?))
}

pub(crate) fn known_browser_cookie_pair(options: &Options) -> String {
    format!("porta-{}=1", options.https.port())
}

pub(crate) fn https_router(pages: Router<Arc<App>>, app: &Arc<App>) -> Router {
    pages
        .fallback(async || Problem::not_found())
        .layer(from_fn(check_origin_and_add_headers))
        .with_state(Arc::clone(app))
}

/// Refuses a form that another site has submitted, and adds the security headers to every response.
pub(crate) async fn check_origin_and_add_headers(request: Request, next: Next) -> Response {
    let own_origin = format!("https://{}", authority(request.uri(), request.headers()));
    let is_scripted = request.headers().contains_key(REDIRECT_AS_HEADER);
    let is_same_origin = request.headers().get("origin").is_some_and(|origin| origin == &own_origin);
    let mut response = if request.method().is_safe() || is_same_origin {
        next.run(request).await
    } else {
        Problem::new(
            StatusCode::FORBIDDEN,
            "Este pedido veio de outro site.",
            "Nada foi alterado. Abra o Plantão e repita por lá.",
        )
        .into_response()
    };
    for (name, value) in HEADERS {
        // Keep headers that are already set: the service worker's script and the bookmark's redirect have their own values.
        response.headers_mut().entry(name).or_insert(HeaderValue::from_static(value));
    }
    if is_scripted && let Some(location) = response.headers_mut().remove("location") {
        response.headers_mut().insert("plantao-location", location);
        *response.status_mut() = StatusCode::NO_CONTENT;
    }
    response
}

pub(crate) fn authority<'a>(uri: &'a Uri, headers: &'a HeaderMap) -> &'a str {
    uri.authority()
        .map(|authority| authority.as_str())
        .or_else(|| headers.get("host")?.to_str().ok())
        .unwrap_or_default()
}

fn outside_clinic_problem(peer: ConnectionPeer) -> Problem {
    let fix = match peer.side {
        NetworkSide::Outside => format!(
            "O seu endereço, {}, conta como de fora. Se ele é da clínica ou da VPN, peça à TI para incluir essa rede em \
             PLANTAO_WEB_INSIDE, no arquivo /etc/plantao/web.env. De fora, use o endereço HTTPS.",
            peer.address
        ),
        NetworkSide::Inside | NetworkSide::Router | NetworkSide::Proxy => {
            "Quem passa por um proxy ou pelo roteador, ou usa o próprio servidor, conta como de fora. Use o endereço HTTPS."
                .to_owned()
        }
    };
    Problem::new(StatusCode::FORBIDDEN, "Esta página só abre dentro da clínica.", &fix)
}

/// Rate-limits password attempts by address, because each attempt costs the cluster a hash and a log entry.
#[derive(Default)]
pub(crate) struct PasswordAttempts {
    by_source: Mutex<HashMap<AttemptSource, (Instant, u32)>>,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum AttemptSource {
    Source(IpAddr),
    /// The address of a client behind a configured proxy, as the proxy reports it.
    ProxiedClient(IpAddr),
}

impl PasswordAttempts {
    pub(crate) fn count_attempt(&self, peer: ConnectionPeer, headers: &HeaderMap, now: Instant) -> Result<(), Problem> {
        if self.consume_attempts(1, peer, headers, now) {
            return Ok(());
        }
        Err(Problem::new(StatusCode::TOO_MANY_REQUESTS, "Tentativas demais neste computador.", "Espere um minuto."))
    }

    /// Checks the limit without counting an attempt, for callers that count only wrong passwords.
    pub(crate) fn has_attempt_left(&self, peer: ConnectionPeer, headers: &HeaderMap, now: Instant) -> bool {
        self.consume_attempts(0, peer, headers, now)
    }

    /// Counts `attempts`, and returns whether the client had an attempt left.
    fn consume_attempts(&self, attempts: u32, peer: ConnectionPeer, headers: &HeaderMap, now: Instant) -> bool {
        let mut all = self.by_source.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, (since, _)| now - *since < Duration::from_secs(60));
        let mut admits = |counted, most| {
            // A full table evicts its oldest entry. Refusing instead would let a client with many addresses lock everyone out.
            if all.len() >= ADDRESSES_MAX
                && !all.contains_key(&counted)
                && let Some(oldest) = all.iter().min_by_key(|(_, (since, _))| *since).map(|(oldest, _)| *oldest)
            {
                all.remove(&oldest);
            }
            let (_, count) = all.entry(counted).or_insert((now, 0));
            std::mem::replace(count, count.saturating_add(attempts)) < most
        };
        // Behind a mere port forwarder a visitor can forge the header, so the proxy has a limit as well.
        if peer.side == NetworkSide::Proxy {
            forwarded_client(headers).is_none_or(|forwarded_client| {
                admits(AttemptSource::ProxiedClient(forwarded_client), ATTEMPTS_PER_MINUTE)
            }) && admits(AttemptSource::Source(peer.rate_limit_key()), PROXY_ATTEMPTS_PER_MINUTE)
        } else {
            admits(AttemptSource::Source(peer.rate_limit_key()), ATTEMPTS_PER_MINUTE)
        }
    }
}

/// The last address of `X-Forwarded-For`. The proxy added it, and the visitor may have sent the earlier ones.
fn forwarded_client(headers: &HeaderMap) -> Option<IpAddr> {
    let line = headers.get_all("x-forwarded-for").iter().next_back()?.to_str().ok()?;
    line.rsplit(',').next()?.trim().parse().ok().map(rate_limit_prefix)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    fn try_attempt(
        attempts: &PasswordAttempts,
        side: NetworkSide,
        address: &str,
        forwarded: &str,
        now: Instant,
    ) -> bool {
        let mut headers = HeaderMap::new();
        headers.insert("x-forwarded-for", forwarded.parse().unwrap());
        attempts.count_attempt(ConnectionPeer { address: address.parse().unwrap(), side }, &headers, now).is_ok()
    }

    #[test]
    fn one_address_gets_thirty_password_attempts_per_minute() {
        let (attempts, now) = (PasswordAttempts::default(), Instant::now());
        let inside = |address, now| try_attempt(&attempts, NetworkSide::Inside, address, "", now);
        assert_eq!((0..50).filter(|_| inside("10.0.0.1", now)).count(), 30);
        assert!(inside("10.0.0.2", now) && inside("10.0.0.1", now + Duration::from_secs(60)));
        let outside = |n: &u32| {
            try_attempt(&attempts, NetworkSide::Outside, &format!("2001:db8::{n}"), &format!("10.1.0.{n}"), now)
        };
        assert_eq!((0..50).filter(outside).count(), 30);
    }

    #[test]
    fn client_behind_a_proxy_or_with_many_addresses_locks_nobody_else_out() {
        let (attempts, now) = (PasswordAttempts::default(), Instant::now());
        let gateway_client =
            |forwarded: String| try_attempt(&attempts, NetworkSide::Proxy, "10.0.0.5", &forwarded, now);
        assert_eq!((0..400).filter(|n| gateway_client(format!("2001:db8:{n}::1, 203.0.113.7"))).count(), 30);
        assert_eq!((0..400).filter(|n| gateway_client(format!("2001:db8:{n}::1"))).count(), 270);
        assert!((0..ADDRESSES_MAX + 10).all(|n| try_attempt(
            &attempts,
            NetworkSide::Inside,
            &format!("fd00::{n}"),
            "",
            now
        )));
        assert_eq!(attempts.by_source.lock().unwrap().len(), ADDRESSES_MAX);
    }
}
