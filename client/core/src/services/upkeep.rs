//! The list of what is left to do, and the logs and restarts of a node's processes. Each call asks one node, once.

use super::once::admin_calls;
use crate::error::Error;
use crate::process::program::REHEARSAL_TIME_MAX;
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use std::time::Duration;

/// The node asks all others, and proves the copies.
const LIST_TIMEOUT: Duration = Duration::from_secs(45);
const CALL_TIMEOUT: Duration = Duration::from_secs(25);
const RESTART_TIMEOUT: Duration = REHEARSAL_TIME_MAX.saturating_add(Duration::from_secs(10));

admin_calls! {
    /// What is left to do in the whole network.
    list_todo(ListTodoRequest) -> ListTodoResponse, LIST_TIMEOUT;
    /// Accepts a risk, ticks off a step, or takes either back.
    settle_todo(SettleTodoRequest) -> SettleTodoResponse, CALL_TIMEOUT;
}

admin_calls! {
    /// This node's process and those of its pages.
    list_processes(ListProcessesRequest) -> ListProcessesResponse, CALL_TIMEOUT;
    /// Restarts one of them.
    restart_process(RestartProcessRequest) -> RestartProcessResponse, RESTART_TIMEOUT;
}
