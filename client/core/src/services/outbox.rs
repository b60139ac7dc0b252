//! Calls about the outbox of one node.

use super::once::admin_calls;
use crate::Error;
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use std::time::Duration;

/// One part of a file has a mebibyte, and may cross a slow line.
const IMPORT_TIME_MAX: Duration = Duration::from_secs(28);

admin_calls! {
    /// What waits in this node's outbox, and the open pending items.
    outbox {GetOutboxRequest} -> GetOutboxResponse;
    /// Hands one request of another outbox to this node.
    import_outbox(ImportOutboxRequest) -> ImportOutboxResponse, IMPORT_TIME_MAX;
    /// One sealed file of this node's outbox.
    export_outbox(ExportOutboxRequest) -> ExportOutboxResponse, IMPORT_TIME_MAX;
    /// Those of these files that the network has decided.
    find_delivered(FindDeliveredRequest) -> FindDeliveredResponse, IMPORT_TIME_MAX;
}
