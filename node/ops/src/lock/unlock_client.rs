//! The calls from a locked server to an unlock server. An unlocked unit tests its unlock servers with the same code, key and
//! address.

use super::UnlockServerSecret;
use plantao_messages::lock::LockReason;
use plantao_net::transport::{ChannelError, ChannelOptions, ClientTls, ConnectTarget, ExpectedServer, channel};
use plantao_node_raft::consensus::MemberStatus;
use plantao_proto::peer::v1::UnlockRequest;
use plantao_proto::rpc;
use std::time::Duration;
use tokio::time::timeout;
use tonic::transport::Channel;

/// This timeout is long, because the unlock server consults other nodes before it responds.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(12);

/// An unlock server's address. A locked server knows no relay, so it connects to this address directly.
#[derive(Clone, PartialEq, Eq, Debug, serde::Serialize, serde::Deserialize, minicbor::Encode, minicbor::Decode)]
pub struct UnlockServerAddress {
    #[n(0)]
    pub node: u64,
    #[n(1)]
    pub name: String,
    #[n(2)]
    pub address: String,
}

impl UnlockServerAddress {
    pub(super) fn of_member(one: MemberStatus) -> Self {
        Self { node: one.id, name: one.member.name, address: one.member.peer_address }
    }

    pub(super) fn channel(&self, tls: &ClientTls) -> Result<Channel, ChannelError> {
        let target = ConnectTarget { address: self.address.clone(), expected: ExpectedServer::Node(self.node) };
        channel(tls, &target, &ChannelOptions::default())
    }
}

/// A client for unlock servers. It holds the only key that a locked server can use.
pub struct UnlockClient {
    pub tls: ClientTls,
}

impl UnlockClient {
    /// Requests the secret from an unlock server. `attempt` must stay the same until the key store is unlocked.
    pub async fn request_secret(
        &self,
        server: &UnlockServerAddress,
        routers: Vec<String>,
        attempt: u64,
    ) -> Result<UnlockServerSecret, LockReason> {
        let secret = self.call(server, UnlockRequest { routers, attempt, is_probe: false }).await?;
        secret[..].try_into().map_err(|_| LockReason::NoAnswer)
    }

    /// Succeeds if the unlock server is reachable and holds a secret for this key store.
    pub async fn probe(&self, server: &UnlockServerAddress) -> Result<(), LockReason> {
        self.call(server, UnlockRequest { is_probe: true, ..UnlockRequest::default() }).await.map(drop)
    }

    async fn call(&self, server: &UnlockServerAddress, request: UnlockRequest) -> Result<bytes::Bytes, LockReason> {
        let channel = server.channel(&self.tls).map_err(|_| LockReason::NoAnswer)?;
        let Ok(Ok(answer)) = timeout(ANSWER_TIME_MAX, rpc::call(channel, tonic::Request::new(request))).await else {
            return Err(LockReason::NoAnswer);
        };
        if answer.refusal.is_empty() { Ok(answer.secret) } else { Err(LockReason::from_wire_name(&answer.refusal)) }
    }
}
