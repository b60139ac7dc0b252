//! The calls from a locked server to an unlock server. An unlocked unit tests its unlock servers with the same code, key and
//! address.

use super::Secret;
use plantao_client_core::transport::{ChannelError, ChannelOptions, ClientTls, ExpectedServer, Target, channel};
use plantao_proto::peer::v1::UnlockRequest;
use plantao_proto::rpc;
use plantao_text::lock::Closure;
use std::time::Duration;
use tokio::time::timeout;
use tonic::transport::Channel;

/// This timeout is long, because the unlock server consults other nodes before it responds.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(12);

/// An unlock server's address. A locked server knows no relay, so it connects to this address directly.
#[derive(Clone, PartialEq, Eq, Debug, serde::Serialize, serde::Deserialize, minicbor::Encode, minicbor::Decode)]
pub struct KeeperAddress {
    #[n(0)]
    pub node: u64,
    #[n(1)]
    pub name: String,
    #[n(2)]
    pub address: String,
}

impl KeeperAddress {
    pub(super) fn channel(&self, tls: &ClientTls) -> Result<Channel, ChannelError> {
        let target = Target { address: self.address.clone(), expected: ExpectedServer::Node(self.node) };
        channel(tls, &target, &ChannelOptions::default())
    }
}

/// A client for unlock servers. It holds the only key that a locked server can use.
pub struct UnlockClient(pub ClientTls);

impl UnlockClient {
    /// Requests the secret from an unlock server. `attempt` must stay the same until the key store is unlocked.
    pub async fn ask(&self, keeper: &KeeperAddress, routers: Vec<String>, attempt: u64) -> Result<Secret, Closure> {
        let secret = self.call(keeper, UnlockRequest { routers, attempt, is_probe: false }).await?;
        secret[..].try_into().map_err(|_| Closure::NoAnswer)
    }

    /// Succeeds if the unlock server is reachable and holds a secret for this key store.
    pub async fn probe(&self, keeper: &KeeperAddress) -> Result<(), Closure> {
        self.call(keeper, UnlockRequest { is_probe: true, ..UnlockRequest::default() }).await.map(drop)
    }

    async fn call(&self, keeper: &KeeperAddress, request: UnlockRequest) -> Result<bytes::Bytes, Closure> {
        let channel = keeper.channel(&self.0).map_err(|_| Closure::NoAnswer)?;
        let Ok(Ok(answer)) = timeout(ANSWER_TIME_MAX, rpc::call(channel, tonic::Request::new(request))).await else {
            return Err(Closure::NoAnswer);
        };
        if answer.refusal.is_empty() { Ok(answer.secret) } else { Err(Closure::named(&answer.refusal)) }
    }
}
