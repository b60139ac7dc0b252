//! What holds for every request and answer, before any page sees it.

use crate::App;
use crate::call::Call;
use crate::problem::Problem;
use axum::Router;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, StatusCode, Uri};
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse as _, Redirect, Response};
use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

const ATTEMPTS_PER_MINUTE: u32 = 30;
const ADDRESSES_MAX: usize = 1_000;
/// Style attributes place bookings on the grid.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; style-src-attr 'unsafe-inline'; \
    img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";
const HEADERS: [(&str, &str); 5] = [
    ("content-security-policy", POLICY),
    ("cache-control", "no-store"),
    ("x-content-type-options", "nosniff"),
    ("referrer-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
];

/// The other end of a connection.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Peer(pub(crate) IpAddr);

impl Peer {
    pub(crate) const fn is_private(self) -> bool {
        match self.0 {
            IpAddr::V4(ip) => ip.is_private() || ip.is_loopback() || ip.is_link_local(),
            IpAddr::V6(ip) => ip.is_unique_local() || ip.is_loopback() || ip.is_unicast_link_local(),
        }
    }

    /// A proxy has a private address, and its clients may be anywhere.
    pub(crate) fn is_outside(self, headers: &HeaderMap) -> bool {
        !self.is_private()
            || ["forwarded", "x-forwarded-for", "x-real-ip", "via"].iter().any(|name| headers.contains_key(*name))
    }
}

pub(crate) fn plain(pages: Router<Arc<App>>, app: &Arc<App>) -> Router {
    let only_inside = async |request: Request, next: Next| {
        let is_outside = request.extensions().get::<Peer>().is_none_or(|peer| peer.is_outside(request.headers()));
        if is_outside { StatusCode::FORBIDDEN.into_response() } else { next.run(request).await }
    };
    let to_https = async |call: Call| Redirect::to(&format!("{}/entrar", call.origin()));
    pages.fallback(to_https).layer(from_fn(only_inside)).layer(from_fn(protect)).with_state(Arc::clone(app))
}

pub(crate) fn secure(pages: Router<Arc<App>>, app: &Arc<App>) -> Router {
    pages.fallback(async || Problem::not_found()).layer(from_fn(protect)).with_state(Arc::clone(app))
}

async fn protect(request: Request, next: Next) -> Response {
    let own = format!("https://{}", authority(request.uri(), request.headers()));
    let mut response =
        if request.method().is_safe() || request.headers().get("origin").is_some_and(|origin| origin == &own) {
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
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}

pub(crate) fn authority<'a>(uri: &'a Uri, headers: &'a HeaderMap) -> &'a str {
    uri.authority()
        .map(|authority| authority.as_str())
        .or_else(|| headers.get("host")?.to_str().ok())
        .unwrap_or_default()
}

/// Passwords tried from each address: each costs the network a hash and a log entry.
#[derive(Default)]
pub(crate) struct Attempts(Mutex<HashMap<Peer, (Instant, u32)>>);

impl Attempts {
    pub(crate) fn count(&self, peer: Peer, now: Instant) -> Result<(), Problem> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|_, (since, _)| now - *since < Duration::from_secs(60));
        let has_room = all.len() < if peer.is_private() { 2 * ADDRESSES_MAX } else { ADDRESSES_MAX };
        if has_room && let (_, count @ ..ATTEMPTS_PER_MINUTE) = all.entry(peer).or_insert((now, 0)) {
            *count += 1;
            return Ok(());
        }
        Err(Problem::new(StatusCode::TOO_MANY_REQUESTS, "Tentativas demais neste computador.", "Espere um minuto."))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_private_addresses_are_inside() {
        let is_private = |text: &str| text.parse().is_ok_and(|ip| Peer(ip).is_private());
        assert!(["10.0.0.7", "192.168.1.2", "fd00::1", "::1"].into_iter().all(is_private));
        assert!(!["203.0.113.7", "100.64.0.1", "172.32.0.1", "2001:db8::1"].into_iter().any(is_private));
    }

    #[test]
    fn one_address_has_thirty_attempts_each_minute() {
        let (attempts, now, [one, other]) =
            (Attempts::default(), Instant::now(), [1, 2].map(|last| Peer([10, 0, 0, last].into())));
        assert_eq!((0..50).filter(|_| attempts.count(one, now).is_ok()).count(), 30);
        assert!(attempts.count(other, now).is_ok() && attempts.count(one, now + Duration::from_secs(60)).is_ok());
    }
}
