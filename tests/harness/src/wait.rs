//! Waiting for a condition, never for a time.

use std::fmt::Debug;
use std::future::Future;
use std::time::{Duration, Instant};

/// The default timeout, long enough for a loaded machine.
pub const DEFAULT_TIMEOUT: Duration = Duration::from_secs(60);

/// Polls `condition` until it returns a value. After [`DEFAULT_TIMEOUT`], panics with its last error.
pub async fn until<T, E: Debug, F: Future<Output = Result<T, E>>>(what: &str, condition: impl FnMut() -> F) -> T {
    until_within(DEFAULT_TIMEOUT, what, condition).await
}

/// Like `until`, with a custom timeout, for operations that restart whenever the machine stalls.
pub async fn until_within<T, E: Debug, F: Future<Output = Result<T, E>>>(
    timeout: Duration,
    what: &str,
    mut condition: impl FnMut() -> F,
) -> T {
    let deadline = Instant::now() + timeout;
    loop {
        match condition().await {
            Ok(value) => return value,
            Err(why) if Instant::now() > deadline => panic!("waited for {what}: {why:?}"),
            Err(_) => tokio::time::sleep(Duration::from_millis(50)).await,
        }
    }
}

/// Like [`until`], for a test without a runtime.
#[track_caller]
pub fn eventually<T>(mut condition: impl FnMut() -> Result<T, String>) -> T {
    let until = Instant::now() + DEFAULT_TIMEOUT;
    loop {
        match condition() {
            Ok(value) => return value,
            Err(seen) => assert!(Instant::now() < until, "{seen}"),
        }
        std::thread::sleep(Duration::from_millis(50));
    }
}
