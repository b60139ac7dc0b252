//! The client and server sides of the calls between units and unlock servers.

use super::ServerLocks;
use super::UnlockServerAddress;
use super::ledger::{UnlockDeposit, UnlockOrders, UnlockSecretRequest};
use super::orders::Ledgers;
use anyhow::Context as _;
use plantao_messages::lock::LockReason;
use plantao_net::transport::ClientTls;
use plantao_node_raft::transport::{Lane, peer_identity};
use plantao_node_rules::NodeId;
use plantao_proto::peer::v1;
use plantao_proto::rpc;
use plantao_proto::rpc::peer::{Reply, call};
use std::collections::BTreeMap;
use tonic::transport::Channel;
use tonic::{Request, Status};

const FAREWELL_TIME_MAX: std::time::Duration = std::time::Duration::from_secs(4);

impl ServerLocks {
    /// The request size limit, which fits the orders about a thousand servers.
    pub const REQUEST_BYTES_MAX: usize = 64 << 10;

    pub(super) fn peer_channel(&self, node: NodeId) -> anyhow::Result<Channel> {
        let member = self.consensus().member(node.get()).context("that node is not a member")?;
        Ok(self.shared.parts.channels.channel(node.get(), &member.peer_address, Lane::Forward)?)
    }

    pub(super) async fn send_unlock_orders(
        &self,
        channel: Channel,
        to: NodeId,
        orders: &BTreeMap<NodeId, UnlockOrders>,
    ) -> anyhow::Result<Ledgers> {
        let request = v1::ShareLedgersRequest {
            header: Some(self.shared.parts.local_identity.header(to.get())),
            orders: minicbor::to_vec(orders)?.into(),
        };
        Ok(minicbor::decode(&rpc::call(channel, Request::new(request)).await?.ledgers)?)
    }

    /// Asks `member` whether this node was removed. Also returns the member's incarnation. Fails if it belongs to another
    /// cluster.
    pub(super) async fn ask_if_removed(
        &self,
        member: &UnlockServerAddress,
        tls: &ClientTls,
        has_locked: bool,
    ) -> anyhow::Result<(bool, u32)> {
        let calling = rpc::call(member.channel(tls)?, Request::new(v1::FarewellRequest { has_closed: has_locked }));
        let answer = tokio::time::timeout(FAREWELL_TIME_MAX, calling).await??;
        let local_identity = &self.shared.parts.local_identity;
        anyhow::ensure!(answer.cluster_id == local_identity.cluster.as_bytes()[..]);
        Ok((answer.removed_node_id == local_identity.node, answer.incarnation))
    }

    pub(super) async fn send_deposit(&self, to: NodeId, deposit: &UnlockDeposit) -> anyhow::Result<()> {
        let request = v1::DepositRequest {
            header: Some(self.shared.parts.local_identity.header(to.get())),
            report: minicbor::to_vec(deposit)?.into(),
        };
        rpc::call(self.peer_channel(to)?, Request::new(request)).await?;
        Ok(())
    }
}

fn internal_error(error: anyhow::Error) -> Status {
    Status::unavailable(error.to_string())
}

fn malformed_error<E>(_: E) -> Status {
    Status::invalid_argument("the message cannot be decoded")
}

impl rpc::peer::KeeperService for ServerLocks {
    async fn farewell(&self, request: call::Farewell) -> Reply<v1::FarewellResponse> {
        let key = peer_identity(&request)?.leaf.key.as_bytes();
        let local_identity = &self.shared.parts.local_identity;
        if !self.removal_confirmation_keys().unwrap_or_default().iter().any(|(_, posted)| posted == key) {
            return Err(Status::permission_denied("this node holds no unlock secret for that key"));
        }
        let removed = self.answer_removal_query(key, request.get_ref().has_closed).await;
        let removed = removed.map_err(|error| internal_error(error.into()))?;
        let removed_node_id = removed.map_or(0, |node| node.get());
        let cluster_id = local_identity.cluster.as_bytes().to_vec().into();
        Ok(v1::FarewellResponse { removed_node_id, cluster_id, incarnation: local_identity.incarnation })
    }

    async fn unlock(&self, request: call::Unlock) -> Reply<v1::UnlockResponse> {
        let peer = peer_identity(&request)?;
        let kept = self.deposit_of(peer.leaf.key.as_bytes());
        let address = peer.remote_addr.ip().to_canonical().to_string();
        let (unit, deposit) =
            kept.ok_or_else(|| Status::permission_denied("this node holds no unlock secret for that key"))?;
        let v1::UnlockRequest { routers, attempt, is_probe } = request.into_inner();
        let answer = if is_probe {
            deposit.secret.map(|_| Vec::new()).ok_or(LockReason::UnlockCodeOnly)
        } else {
            // Rate limit: a thief must not be able to make this node call its peers and sync its disk continuously.
            if !self.admit_within_rate_limit(unit) {
                return Err(Status::resource_exhausted("that server has just asked to be unlocked"));
            }
            let asked = UnlockSecretRequest { routers, attempt, address };
            self.answer_unlock_call(unit, &deposit, &asked).await.map_err(internal_error)?.map(Vec::from)
        };
        let refusal = answer.as_ref().err().map(|closure| closure.wire_name().to_owned()).unwrap_or_default();
        Ok(v1::UnlockResponse { secret: answer.unwrap_or_default().into(), refusal })
    }

    async fn deposit(&self, request: call::Deposit) -> Reply<v1::DepositResponse> {
        let unit = self.shared.parts.authorizer.authorize(&request)?;
        let address = peer_identity(&request)?.remote_addr.ip().to_canonical().to_string();
        let deposit = minicbor::decode(&request.get_ref().report).map_err(malformed_error)?;
        self.store_deposit(NodeId(unit), deposit, &address).await.map_err(internal_error)?;
        Ok(v1::DepositResponse {})
    }

    async fn share_ledgers(&self, request: call::ShareLedgers) -> Reply<v1::ShareLedgersResponse> {
        self.shared.parts.authorizer.authorize(&request)?;
        let orders = minicbor::decode(&request.get_ref().orders).map_err(malformed_error)?;
        let ledgers = self.store_received_orders(&orders).await.map_err(internal_error)?;
        Ok(v1::ShareLedgersResponse {
            ledgers: minicbor::to_vec(ledgers).map_err(|error| internal_error(error.into()))?.into(),
        })
    }
}
