//! Calls about the outbox of one node.

use super::timed;
use crate::{AdminNode, Error};
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1::{self, outbox_service_client::OutboxServiceClient};
use std::time::Duration;

/// One part of a file has a mebibyte, and may cross a slow line.
const IMPORT_TIME_MAX: Duration = Duration::from_secs(28);

impl AdminNode {
    /// What waits in this node's outbox, and the open pending items.
    pub fn outbox(&self) -> BoxFuture<'_, Result<v1::GetOutboxResponse, Error>> {
        Box::pin(async move {
            let timeout = self.policy().attempt_timeout;
            let request = timed(v1::GetOutboxRequest {}, timeout);
            self.once(timeout, OutboxServiceClient::new(self.channel()).get_outbox(request)).await
        })
    }

    /// Hands one request of another outbox to this node.
    pub fn import_outbox(
        &self,
        request: v1::ImportOutboxRequest,
    ) -> BoxFuture<'_, Result<v1::ImportOutboxResponse, Error>> {
        Box::pin(async move {
            let request = timed(request, IMPORT_TIME_MAX);
            self.once(IMPORT_TIME_MAX, OutboxServiceClient::new(self.channel()).import_outbox(request)).await
        })
    }
}
