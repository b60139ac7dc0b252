//! Calls about locked servers. Both the public port and the admin port serve them.

use super::single_attempt::admin_calls;
use crate::connect::Cluster;
use crate::error::Error;
use crate::services::clinic::rpcs::reads;
use futures_util::future::BoxFuture;
use plantao_proto::public::v1;
use std::time::Duration;

/// The node may wait for unresponsive unlock servers, and for a majority.
const TIME_MAX: Duration = Duration::from_secs(15);

reads! {
    /// Lists each unit's server, with the state that its unlock servers report.
    list_locks(ListLocksRequest) -> v1::ListLocksResponse;
    /// Blocks or allows automatic unlocking of a server. The call is idempotent, so it is retried like a read.
    order_lock(OrderLockRequest) -> v1::OrderLockResponse;
}

admin_calls! {
    /// Lists each unit's server, with the state that its unlock servers report.
    list_locks(ListLocksRequest) -> ListLocksResponse, TIME_MAX;
    /// Blocks or allows automatic unlocking of a server.
    order_lock(OrderLockRequest) -> OrderLockResponse, TIME_MAX;
}
