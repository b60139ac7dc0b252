//! Calls about e-mail.

use crate::services::typed_response;
use crate::{AdminNode, Cluster, Error};
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1;
use plantao_proto::rpc::Call;
use std::time::Duration;

/// A test message may wait for a proof of the backup copies, and then for a slow mail server.
const TEST_TIME_MAX: Duration = Duration::from_secs(120);
/// Before it retires web apps, the node waits to see which are still running.
const RETIRE_TIME_MAX: Duration = Duration::from_secs(15);

impl Cluster {
    /// Changes the e-mail settings, except those that `request` marks to keep.
    pub fn change_mail(&self, request: v1::SetMailRequest) -> BoxFuture<'_, Result<v1::SetMailResponse, Error>> {
        typed_response::<v1::SetMailRequest>(self.call_any_admin_node(Call::new(request)))
    }

    /// Returns the e-mail settings and the unsent messages.
    pub fn mail_settings(&self) -> BoxFuture<'_, Result<v1::GetMailResponse, Error>> {
        typed_response::<v1::GetMailRequest>(self.call_any_admin_node(Call::new(v1::GetMailRequest {})))
    }
}

impl AdminNode {
    /// Makes this node stop expecting the web apps that no longer call it. Returns their addresses.
    pub fn retire_pages(&self) -> BoxFuture<'_, Result<Vec<String>, Error>> {
        Box::pin(async move { Ok(self.call_once(v1::RetirePagesRequest {}, RETIRE_TIME_MAX).await?.addresses) })
    }

    /// Makes this node send a test e-mail.
    pub fn send_test(&self, request: v1::SendTestRequest) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move { self.call_once(request, TEST_TIME_MAX).await.map(drop) })
    }
}
