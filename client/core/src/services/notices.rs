//! Calls about e-mail.

use super::timed;
use crate::{AdminNode, Cluster, Error};
use futures_util::future::BoxFuture;
use plantao_proto::admin::v1::{self, notice_service_client::NoticeServiceClient};
use std::time::Duration;

/// A proof of the copies, then a slow mail server.
const TEST_TIME_MAX: Duration = Duration::from_secs(45);

impl Cluster {
    /// Replaces the settings of e-mail on all nodes.
    pub fn set_mail(&self, mail: v1::Mail) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            let request = &v1::SetMailRequest { mail: Some(mail) };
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
    /// This node sends one message.
    pub fn send_test(&self, request: v1::SendTestRequest) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            self.once(TEST_TIME_MAX, NoticeServiceClient::new(self.channel()).send_test(timed(request, TEST_TIME_MAX)))
                .await
                .map(drop)
        })
    }
}
