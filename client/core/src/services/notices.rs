//! Calls about e-mail.

use super::timed;
use crate::{AdminNode, Cluster, Error};
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1::{self, notice_service_client::NoticeServiceClient};
use std::time::Duration;

/// A proof of the copies, then a slow mail server.
const TEST_TIME_MAX: Duration = Duration::from_secs(120);
/// The node first listens for pages that still run.
const RETIRE_TIME_MAX: Duration = Duration::from_secs(15);

impl Cluster {
    /// Replaces the settings of e-mail on all nodes.
    pub fn set_mail(&self, mail: v1::Mail) -> BoxFuture<'_, Result<(), Error>> {
        self.change_mail(v1::SetMailRequest { mail: Some(mail), ..Default::default() })
    }

    /// Replaces the settings of e-mail that `request` does not keep.
    pub fn change_mail(&self, request: v1::SetMailRequest) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            let request = &request;
            let call = |channel, _| async move { NoticeServiceClient::new(channel).set_mail(request.clone()).await };
            self.admin_plane()?.read(call).await.map(drop)
        })
    }

    /// The settings of e-mail, and what waits.
    pub fn mail(&self) -> BoxFuture<'_, Result<v1::GetMailResponse, Error>> {
        Box::pin(async move {
            let call =
                |channel, _| async move { NoticeServiceClient::new(channel).get_mail(v1::GetMailRequest {}).await };
            self.admin_plane()?.read(call).await
        })
    }
}

impl AdminNode {
    /// This node stops expecting the web pages that do not call it. Returns their addresses.
    pub fn retire_pages(&self) -> BoxFuture<'_, Result<Vec<String>, Error>> {
        Box::pin(async move {
            let request = timed(v1::RetirePagesRequest {}, RETIRE_TIME_MAX);
            let retired =
                self.once(RETIRE_TIME_MAX, NoticeServiceClient::new(self.channel()).retire_pages(request)).await;
            retired.map(|retired| retired.addresses)
        })
    }

    /// This node sends one message.
    pub fn send_test(&self, request: v1::SendTestRequest) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            self.once(TEST_TIME_MAX, NoticeServiceClient::new(self.channel()).send_test(timed(request, TEST_TIME_MAX)))
                .await
                .map(drop)
        })
    }
}
