//! Counts the tasks that wait for the signed-in person, for the entries of the menu.

pub(crate) mod blocked_bookings;
pub(crate) mod cache;
pub(crate) mod copy_tasks;
pub(crate) mod handover_tasks;
pub(crate) mod import_tasks;
pub(crate) mod privacy_tasks;

use futures_util::future::BoxFuture;
use plantao_client::Error;
use std::time::Duration;

/// Timeout for a count of the menu, which is not worth a slow page.
const TIMEOUT: Duration = Duration::from_secs(1);

/// Returns `None` if the read fails or times out.
async fn within_timeout<T>(read: BoxFuture<'_, Result<T, Error>>) -> Option<T> {
    tokio::time::timeout(TIMEOUT, read).await.ok()?.ok()
}
