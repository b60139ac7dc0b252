//! Checks that other servers can connect to a `host:port`. Configured addresses are often right for a browser or a listener but
//! wrong for a peer, so each refusal shows a correct form.

use plantao_text::{Phrase, text};
use std::fmt;
use std::net::{IpAddr, Ipv6Addr};

/// The DNS limits for a whole name and for one label.
const NAME_BYTES_MAX: usize = 253;
const LABEL_BYTES_MAX: usize = 63;
/// The port in a suggested address when the input has none.
const DEFAULT_PEER_PORT: u16 = 7402;

/// Why peers cannot connect to an address, with a suggested correction.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct AddressError {
    given: String,
    reason: Phrase,
    suggestion: String,
}

impl fmt::Display for AddressError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [given, suggestion] = [&self.given, &self.suggestion].map(|address| format!("{address:?}"));
        write!(f, "{}", text!("server-address-unusable", given, reason = self.reason, suggestion))
    }
}

impl std::error::Error for AddressError {}

/// Checks the syntax of an address that other nodes will connect to.
///
/// # Errors
/// The error has the reason and a valid address as a suggestion.
pub fn check_peer_address(text: &str) -> Result<(), AddressError> {
    check_address_with_suggestion(text).map_err(|(reason, hint)| {
        let suggestion = match hint {
            AddressSuggestion::Exactly(suggestion) => suggestion,
            AddressSuggestion::Like(text) => suggest_address(&text),
        };
        AddressError { given: text.to_owned(), reason, suggestion }
    })
}

/// The address to suggest instead of an invalid one.
enum AddressSuggestion {
    Exactly(String),
    /// Suggest this text, with a port added if it has none.
    Like(String),
}

fn check_address_with_suggestion(text: &str) -> Result<(), (Phrase, AddressSuggestion)> {
    let fault = |reason, suggestion| Err((reason, AddressSuggestion::Exactly(suggestion)));
    let similar = |reason, text: &str| Err((reason, AddressSuggestion::Like(text.to_owned())));
    if text.chars().any(|letter| letter.is_whitespace() || letter.is_control()) {
        let bare: String = text.chars().filter(|letter| !letter.is_whitespace() && !letter.is_control()).collect();
        return similar(Phrase("server-address-space"), &bare);
    }
    if text.contains('/') || text.contains('@') {
        return similar(Phrase("server-address-url"), host_of_url(text));
    }
    if text.parse::<Ipv6Addr>().is_ok() {
        // `::1:7402` is also a valid IPv6 address, but the operator almost certainly means a port.
        return fault(Phrase("server-address-needs-brackets"), bracket_ipv6(text));
    }
    let Some((host, port)) = text.rsplit_once(':') else {
        return similar(Phrase("server-address-no-port"), text);
    };
    let port = port.parse::<u16>().ok().filter(|port| *port > 0);
    let Some(port) = port else {
        return similar(Phrase("server-address-bad-port"), text);
    };
    let example_address = format!("centro.example:{port}");
    if let Some(inner) = host.strip_prefix('[').and_then(|host| host.strip_suffix(']')) {
        let Ok(address) = inner.parse::<Ipv6Addr>() else {
            return fault(Phrase("server-address-not-ipv6-in-brackets"), format!("[fd00::2]:{port}"));
        };
        return match unusable_reason(IpAddr::V6(address)) {
            Some(reason) => fault(reason, example_address),
            None => Ok(()),
        };
    }
    if host.contains(':') {
        return fault(Phrase("server-address-needs-brackets"), format!("[{host}]:{port}"));
    }
    if let Ok(address) = host.parse::<IpAddr>() {
        return match unusable_reason(address) {
            Some(reason) => fault(reason, example_address),
            None => Ok(()),
        };
    }
    if host
        .split('.')
        .next_back()
        .is_some_and(|last| !last.is_empty() && last.bytes().all(|byte| byte.is_ascii_digit()))
    {
        return fault(Phrase("server-address-not-ipv4"), format!("10.0.0.2:{port}"));
    }
    if !is_host_name(host) {
        return fault(Phrase("server-address-name-letters"), example_address);
    }
    Ok(())
}

/// Returns why `address` cannot identify one server to all its peers, or `None` if it can.
pub fn unusable_reason(address: IpAddr) -> Option<Phrase> {
    let is_broadcast = matches!(address, IpAddr::V4(address) if address.is_broadcast());
    let is_link_local = match address {
        IpAddr::V4(address) => address.is_link_local(),
        IpAddr::V6(address) => address.is_unicast_link_local(),
    };
    if address.is_unspecified() {
        Some(Phrase("server-address-every-interface"))
    } else if address.is_multicast() || is_broadcast {
        Some(Phrase("server-address-broadcast"))
    } else if is_link_local {
        Some(Phrase("server-address-link-local"))
    } else {
        None
    }
}

fn is_host_name(host: &str) -> bool {
    let host = host.strip_suffix('.').unwrap_or(host);
    let is_label = |label: &str| {
        (1..=LABEL_BYTES_MAX).contains(&label.len())
            && !label.starts_with('-')
            && !label.ends_with('-')
            && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_'))
    };
    host.len() <= NAME_BYTES_MAX && host.split('.').all(is_label)
}

/// Returns the host of a `host:port` text, without a trailing dot.
fn host(text: &str) -> &str {
    text.rsplit_once(':').map_or(text, |(host, _)| host).trim_end_matches('.')
}

/// Whether the host name has no dots, like a container's name. Such a name may resolve only while the container runs.
pub fn is_dotless_host(text: &str) -> bool {
    !host(text).contains(['.', ':'])
}

/// Whether the host name ends in `.example`, which RFC 2606 reserves for documentation such as the reference configuration.
pub fn is_example_host(text: &str) -> bool {
    host(text).rsplit('.').next() == Some("example")
}

/// Whether the host is `localhost` or a loopback address.
pub fn is_loopback(text: &str) -> bool {
    let host = host(text).trim_start_matches('[').trim_end_matches(']');
    host == "localhost" || host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
}

/// Strips the scheme, the user and the path from a URL.
fn host_of_url(text: &str) -> &str {
    let text = text.split_once("://").map_or(text, |(_, rest)| rest);
    let text = text.split('/').next().unwrap_or(text);
    text.rsplit('@').next().unwrap_or(text)
}

/// Returns a valid address to suggest: `text` itself, `text` with the default port, or a generic example.
fn suggest_address(text: &str) -> String {
    let with_port = format!("{}:{DEFAULT_PEER_PORT}", text.rsplit_once(':').map_or(text, |(host, _)| host));
    [text.to_owned(), with_port]
        .into_iter()
        .find(|text| check_address_with_suggestion(text).is_ok())
        .unwrap_or(format!("centro.example:{DEFAULT_PEER_PORT}"))
}

/// Adds brackets to an IPv6 address, and treats its last group as the port if it looks like one.
fn bracket_ipv6(text: &str) -> String {
    let split = text.rsplit_once(':').and_then(|(host, port)| {
        let host = if host.ends_with(':') && !host.ends_with("::") { host.trim_end_matches(':') } else { host };
        let port = port.parse::<u16>().ok().filter(|port| *port >= 1000)?;
        host.parse::<Ipv6Addr>().ok().filter(|host| !host.is_unspecified()).map(|host| format!("[{host}]:{port}"))
    });
    split.unwrap_or_else(|| format!("[{text}]:{DEFAULT_PEER_PORT}"))
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn valid_peer_addresses_are_accepted() {
        for text in [
            "centro.example:7402",
            "centro:1",
            "no_1.rede-interna.:65535",
            "10.0.0.2:7402",
            "127.0.0.1:7402",
            "[::1]:7402",
            "[fd00::2]:7402",
            "3com.example:7402",
        ] {
            assert_eq!(check_peer_address(text), Ok(()), "{text}");
        }
    }

    #[test]
    fn bare_example_and_loopback_hosts_are_recognised() {
        for (text, bare, suggest_address, loopback) in [
            ("jardins:7402", true, false, false),
            ("jardins.:7402", true, false, false),
            ("jardins.rede:7402", false, false, false),
            ("centro.example:7402", false, true, false),
            ("localhost:7402", true, false, true),
            ("127.1.2.3:7402", false, false, true),
            ("[::1]:7402", false, false, true),
            ("[fd00::2]:7402", false, false, false),
        ] {
            assert_eq!(
                (is_dotless_host(text), is_example_host(text), is_loopback(text)),
                (bare, suggest_address, loopback),
                "{text}"
            );
        }
    }

    #[test]
    fn invalid_address_error_suggests_a_valid_address() {
        for (text, reason, suggestion) in [
            ("::1:7402", "brackets", "[::1]:7402"),
            ("fd00::2", "brackets", "[fd00::2]:7402"),
            ("fd00:1:2:3:4:5:6:7:7402", "brackets", "[fd00:1:2:3:4:5:6:7]:7402"),
            ("http://centro.example:7402/", "url", "centro.example:7402"),
            ("https://centro.example", "url", "centro.example:7402"),
            (" 10.0.0.2:7402", "space", "10.0.0.2:7402"),
            ("10.0.0.2: 7402", "space", "10.0.0.2:7402"),
            ("centro.example", "no-port", "centro.example:7402"),
            ("centro.example:", "port", "centro.example:7402"),
            ("centro.example:0", "port", "centro.example:7402"),
            ("centro.example:70000", "port", "centro.example:7402"),
            ("0.0.0.0:7402", "every-interface", "centro.example:7402"),
            ("[::]:7402", "every-interface", "centro.example:7402"),
            ("255.255.255.255:7402", "broadcast", "centro.example:7402"),
            ("169.254.7.7:7402", "link-local", "centro.example:7402"),
            ("[fe80::7]:7402", "link-local", "centro.example:7402"),
            ("[centro]:7402", "brackets", "[fd00::2]:7402"),
            ("10.0.0.256:7402", "ipv4", "10.0.0.2:7402"),
            ("10.0.2:7402", "ipv4", "10.0.0.2:7402"),
            ("clínica.example:7402", "letters", "centro.example:7402"),
            (".example:7402", "letters", "centro.example:7402"),
            (":7402", "letters", "centro.example:7402"),
            ("", "no-port", "centro.example:7402"),
        ] {
            let fault = check_peer_address(text).expect_err(text);
            assert!(fault.reason.0.contains(reason), "{fault}");
            assert_eq!(fault.suggestion, suggestion, "{fault}");
            assert_eq!(check_peer_address(&fault.suggestion), Ok(()), "{fault}");
        }
    }
}
