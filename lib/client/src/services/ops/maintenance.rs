//! Calls about the operator's to-do list, and the logs and restarts of a node's processes. None is retried.

use super::single_attempt::admin_calls;
use crate::error::Error;
use futures_util::future::BoxFuture;
use plantao_net::system::process::program::REHEARSAL_TIME_MAX;
use plantao_proto::admin::v1;
use std::time::Duration;

/// For the to-do list, the node polls all other nodes and proves the backup copies.
const LIST_TIMEOUT: Duration = Duration::from_secs(45);
const CALL_TIMEOUT: Duration = Duration::from_secs(25);
const RESTART_TIMEOUT: Duration = REHEARSAL_TIME_MAX.saturating_add(Duration::from_secs(10));

admin_calls! {
    /// Returns the to-do list of the whole cluster.
    list_todo(ListTodoRequest) -> ListTodoResponse, LIST_TIMEOUT;
    /// Accepts a risk or marks a step as done, or withdraws that decision.
    settle_todo(SettleTodoRequest) -> SettleTodoResponse, CALL_TIMEOUT;
}

admin_calls! {
    /// Lists this node's process and the processes of its web apps.
    list_processes(ListProcessesRequest) -> ListProcessesResponse, CALL_TIMEOUT;
    /// Restarts the node or one of its web apps.
    restart_process(RestartProcessRequest) -> RestartProcessResponse, RESTART_TIMEOUT;
}
