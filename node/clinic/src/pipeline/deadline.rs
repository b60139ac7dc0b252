//! The deadline of the current request. Code that works for a request reads the deadline here, so that it can return
//! its own error, with code and remedy, before the caller times out.
//!
//! ```text
//! grpc-timeout, limit of the port ─► CallerTimeout ─► bounded(…) in the request layer ─► the handler's own answer
//!                                                 └─► the timeout expires             ─► DEADLINE_EXCEEDED
//! ```

use std::time::Duration;
use tokio::time::Instant;

/// The time reserved for the answer to reach the caller. A short timeout reserves a fifth of its length instead.
const RESPONSE_MARGIN: Duration = Duration::from_millis(200);

tokio::task_local! {
    /// The deadline for the response to the current request.
    static ANSWER_BY: Instant;
}

/// How long one caller waits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CallerTimeout(Duration);

impl CallerTimeout {
    /// The shorter of the `grpc-timeout` header and the port's `limit`. `None` if there is neither.
    pub fn from_headers(headers: &http::HeaderMap, limit: Option<Duration>) -> Option<Self> {
        let requested = headers.get("grpc-timeout").and_then(|value| parse_grpc_timeout(value.to_str().ok()?));
        requested.into_iter().chain(limit).min().map(Self)
    }

    /// Runs `request` with a deadline that [`deadline_within`] can read. Returns `None` if the request times out.
    pub async fn run<T>(self, request: impl Future<Output = T>) -> Option<T> {
        let now = Instant::now();
        let margin = RESPONSE_MARGIN.min(self.0 / 5);
        let deadline = now + (self.0 - margin);
        tokio::time::timeout_at(deadline + margin / 2, ANSWER_BY.scope(deadline, request)).await.ok()
    }
}

/// The instant `at_most` from now, or the deadline of the current request if that is earlier.
pub(crate) fn deadline_within(at_most: Duration) -> Instant {
    let latest = Instant::now() + at_most;
    ANSWER_BY.try_with(|deadline| latest.min(*deadline)).unwrap_or(latest)
}

/// Sets `grpc-timeout` to the time that remains, for a request that this node forwards to another node.
pub fn set_remaining_timeout(headers: &mut http::HeaderMap) {
    let Ok(deadline) = ANSWER_BY.try_with(|deadline| *deadline) else { return };
    let left = deadline.saturating_duration_since(Instant::now()).as_millis().clamp(1, 99_999_999);
    if let Ok(value) = http::HeaderValue::try_from(format!("{left}m")) {
        headers.insert("grpc-timeout", value);
    }
}

/// Parses a `grpc-timeout` value. The gRPC over HTTP/2 specification allows at most eight digits and a unit.
fn parse_grpc_timeout(text: &str) -> Option<Duration> {
    let (digits, unit) = text.split_at_checked(text.len().checked_sub(1)?)?;
    if digits.is_empty() || digits.len() > 8 || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let count: u64 = digits.parse().ok()?;
    Some(match unit {
        "H" => Duration::from_secs(count * 3_600),
        "M" => Duration::from_secs(count * 60),
        "S" => Duration::from_secs(count),
        "m" => Duration::from_millis(count),
        "u" => Duration::from_micros(count),
        "n" => Duration::from_nanos(count),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn grpc_timeout_header_is_parsed() {
        let good = [("5S", 5_000), ("4999m", 4_999), ("2M", 120_000), ("1H", 3_600_000), ("99999999u", 99_999)];
        for (text, millis) in good {
            assert_eq!(parse_grpc_timeout(text).map(|time| time.as_millis()), Some(millis), "{text}");
        }
        for bad in ["", "S", "5", "5s", "-5S", "+5S", "999999999m", "5 S", "é"] {
            assert_eq!(parse_grpc_timeout(bad), None, "{bad}");
        }
    }

    #[test]
    fn request_timeout_is_the_shorter_of_grpc_header_and_port_limit() {
        let second = Duration::from_secs(1);
        let mut headers = http::HeaderMap::new();
        assert_eq!(CallerTimeout::from_headers(&headers, None), None);
        assert_eq!(CallerTimeout::from_headers(&headers, Some(second * 30)), Some(CallerTimeout(second * 30)));
        headers.insert("grpc-timeout", http::HeaderValue::from_static("5S"));
        assert_eq!(CallerTimeout::from_headers(&headers, Some(second * 30)), Some(CallerTimeout(second * 5)));
        assert_eq!(CallerTimeout::from_headers(&headers, Some(second)), Some(CallerTimeout(second)));
    }

    #[tokio::test(start_paused = true)]
    async fn handler_deadline_is_earlier_than_the_callers_timeout() {
        let ten = Duration::from_secs(10);
        assert_eq!(deadline_within(ten), Instant::now() + ten, "nobody waits");
        for (patience, ready) in [(5_000, 4_800), (500, 400), (30_000, 10_000)] {
            let start = Instant::now();
            let work = async { tokio::time::sleep_until(deadline_within(ten)).await };
            assert_eq!(CallerTimeout(Duration::from_millis(patience)).run(work).await, Some(()));
            assert_eq!(start.elapsed().as_millis(), ready);
        }
        let mut headers = http::HeaderMap::new();
        set_remaining_timeout(&mut headers);
        assert!(headers.is_empty(), "nobody waits");
        assert_eq!(
            CallerTimeout(Duration::from_secs(5)).run(async { set_remaining_timeout(&mut headers) }).await,
            Some(())
        );
        assert_eq!(headers["grpc-timeout"], "4800m");
        let start = Instant::now();
        assert_eq!(CallerTimeout(Duration::from_secs(5)).run(std::future::pending::<()>()).await, None);
        assert_eq!(start.elapsed().as_millis(), 4_900);
    }
}
