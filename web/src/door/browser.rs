//! How a browser is known: by the digest of a random secret that only its worker has.

use axum::http::HeaderMap;
use plantao_client::images::sha256_of;

/// In hexadecimal.
const SECRET_BYTES: usize = 64;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Browser(pub(super) [u8; 32]);

impl Browser {
    /// `None` unless a worker has sent the request.
    pub(crate) fn of(headers: &HeaderMap) -> Option<Self> {
        let secret = headers.get("plantao-browser")?.as_bytes();
        (secret.len() == SECRET_BYTES).then(|| Self(sha256_of(secret)))
    }

    pub(crate) fn id(self) -> axum::body::Bytes {
        self.0.to_vec().into()
    }
}

/// What a person reads on *Posso atender?* and finds again on *Proteção*.
pub(crate) fn short_code(id: &[u8]) -> String {
    data_encoding::HEXUPPER.encode(id.get(..3).unwrap_or(id))
}

/// The families of the program and of its system. The rest of the header is a visitor's text, and is not kept.
pub(super) fn kind(headers: &HeaderMap) -> String {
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
