//! The names and attributes of the web app's cookies.

use crate::server::options::Options;
use axum::http::HeaderMap;

#[derive(Clone, Copy)]
pub(crate) enum Cookie {
    /// The ticket of the unlocked session. The cookie expires when the browser closes.
    Ticket,
    /// The session tokens of the people who share this browser.
    People,
    /// The authenticator key that an invitation has shown. The cookie is scoped to the invitation's path.
    InvitationKey,
    /// Identifies this browser in the list of browsers in use. The cookie grants no access.
    Device,
}

/// `page` is the path of the request.
pub(crate) fn set_cookie_header(options: &Options, cookie: Cookie, value: &str, page: &str) -> String {
    let (path, rest) = match cookie {
        Cookie::Ticket => ("/", "SameSite=Strict"),
        Cookie::People => ("/", "SameSite=Strict; Max-Age=86400"),
        // 400 days are the most that browsers allow.
        Cookie::Device => ("/", "SameSite=Lax; Max-Age=34560000"),
        Cookie::InvitationKey if value.is_empty() => (page, "SameSite=Lax; Max-Age=0"),
        // Invitations are opened from an e-mail or a messenger, and browsers withhold strict cookies on such a navigation.
        Cookie::InvitationKey => (page, "SameSite=Lax; Max-Age=86400"),
    };
    format!("{}{value}; Path={path}; Secure; HttpOnly; {rest}", cookie_prefix(options, cookie))
}

/// Returns the cookie's value, or an empty string if the request lacks the cookie.
pub(crate) fn read_cookie<'a>(headers: &'a HeaderMap, options: &Options, cookie: Cookie) -> &'a str {
    let start = cookie_prefix(options, cookie);
    let lines = headers.get_all("cookie").into_iter();
    lines
        .filter_map(|line| line.to_str().ok())
        .flat_map(|line| line.split("; "))
        .find_map(|pair| pair.strip_prefix(&start))
        .unwrap_or_default()
}

/// Returns `NAME-PORT=`. The name includes the port, because browsers share cookies between the ports of a host.
pub(crate) fn cookie_prefix(options: &Options, cookie: Cookie) -> String {
    let name = match cookie {
        Cookie::Ticket => "__Host-mesa",
        Cookie::People => "__Host-pessoas",
        Cookie::Device => "__Host-aparelho",
        // The prefix `__Host-` would forbid scoping the cookie to the invitation's path.
        Cookie::InvitationKey => "__Secure-convite",
    };
    format!("{name}-{}=", options.https.port())
}
