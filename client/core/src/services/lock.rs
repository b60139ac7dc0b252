//! Calls about locked computers. Both ports serve them.

use super::once::admin_calls;
use super::public::reads;
use crate::connect::Cluster;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;
use std::time::Duration;

/// The node waits for silent keepers, and for a majority.
const TIME_MAX: Duration = Duration::from_secs(15);

reads! {
    /// Each unit's computer, with what its keepers say.
    list_locks(ListLocksRequest) -> v1::ListLocksResponse;
    /// Blocks a computer, or allows it to open. It is retried like a read, because a repetition is harmless.
    order_lock(OrderLockRequest) -> v1::OrderLockResponse;
}

admin_calls! {
    /// Each unit's computer, with what its keepers say.
    list_locks(ListLocksRequest) -> ListLocksResponse, TIME_MAX;
    /// Blocks a computer, or allows it to open.
    order_lock(OrderLockRequest) -> OrderLockResponse, TIME_MAX;
}
