//! Identifies a browser by the digest of a random secret that only its service worker holds.

use axum::http::HeaderMap;
use plantao_client::images::sha256_of;

/// The length of the secret as hexadecimal text.
const SECRET_BYTES: usize = 64;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct BrowserId(pub(crate) [u8; 32]);

impl BrowserId {
    /// Returns `None` unless a service worker has sent the request.
    pub(crate) fn from_headers(headers: &HeaderMap) -> Option<Self> {
        let secret = headers.get("plantao-browser")?.as_bytes();
        (secret.len() == SECRET_BYTES).then(|| Self(sha256_of(secret)))
    }

    pub(crate) const fn to_bytes(self) -> [u8; 32] {
        self.0
    }

    pub(crate) fn id(self) -> axum::body::Bytes {
        self.0.to_vec().into()
    }
}

/// Returns the browser's short code, which a person reads on *Posso atender?* and finds again on *Proteção*.
pub(crate) fn short_code(id: &[u8]) -> String {
    data_encoding::HEXUPPER.encode(id.get(..3).unwrap_or(id))
}

/// Returns the browser family and operating system. The rest of `User-Agent` is untrusted text, and is not stored.
pub(crate) fn describe_user_agent(headers: &HeaderMap) -> String {
    const PROGRAMS: [(&str, &str); 4] =
        [("Firefox", "Firefox"), ("Edg", "Edge"), ("Chrome", "Chrome"), ("Safari", "Safari")];
    const SYSTEMS: [&str; 6] = ["Android", "iPhone", "iPad", "Windows", "Mac", "Linux"];
    let agent = headers.get("user-agent").and_then(|agent| agent.to_str().ok()).unwrap_or_default();
    let program = PROGRAMS.iter().find(|(mark, _)| agent.contains(mark)).map_or("Navegador", |(_, name)| name);
    SYSTEMS
        .iter()
        .find(|mark| agent.contains(**mark))
        .map_or(program.to_owned(), |system| format!("{program}, {system}"))
}

/// Whether the browser's service worker reports that it has reached the gateway.
pub(crate) fn reaches_gateway(request_headers: &HeaderMap) -> bool {
    request_headers.get("plantao-reached").is_some_and(|header_value| header_value == "1")
}
