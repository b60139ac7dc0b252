//! Calls about the outbox of one node.

use super::single_attempt::admin_calls;
use crate::Error;
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use std::time::Duration;

/// One part of a file has 1 MiB, and may cross a slow internet link.
const IMPORT_TIME_MAX: Duration = Duration::from_secs(28);

admin_calls! {
    /// Returns the content of this node's outbox, and the open pending items.
    outbox {GetOutboxRequest} -> GetOutboxResponse;
    /// Hands one request of another outbox to this node.
    import_outbox(ImportOutboxRequest) -> ImportOutboxResponse, IMPORT_TIME_MAX;
    /// Returns one encrypted file of this node's outbox.
    export_outbox(ExportOutboxRequest) -> ExportOutboxResponse, IMPORT_TIME_MAX;
    /// Returns those of the given outbox files whose requests the cluster has already decided.
    find_delivered(FindDeliveredRequest) -> FindDeliveredResponse, IMPORT_TIME_MAX;
}
