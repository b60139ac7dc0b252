//! Reaches the unlock servers through the admin ports: through one node first, and through all others if an unlock server is
//! silent.

use crate::cmd::status;
use crate::failure::Failure;
use crate::session::Session;
use futures_util::future::{BoxFuture, join_all};
use plantao_client::{AdminNode, Error};
use plantao_message::Phrase;
use plantao_proto::public::v1::{
    ComputerLock, ListLocksRequest, ListLocksResponse, LockVerdict, OrderLockRequest, OrderLockResponse,
};
use std::cmp::Reverse;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Order {
    Block,
    Allow,
}

/// The result of a block or an allowance.
pub(super) struct Ordered {
    pub(super) computer: ComputerLock,
    pub(super) is_logged: bool,
}

/// The nodes that answer the CLI, the most up-to-date first. There is at least one.
pub(super) struct Messengers(Vec<AdminNode>);

impl Messengers {
    pub(super) async fn find(session: &Session) -> Result<Self, Failure> {
        let (network, _) = session.admin()?;
        let asked = status::ask(&network).await;
        let why = asked.iter().find_map(|one| one.answer.as_ref().err()).cloned().unwrap_or_default();
        let nodes = network.admin_nodes().iter().zip(asked);
        let mut nodes: Vec<_> = nodes.filter_map(|(node, asked)| Some((node.clone(), asked.answer.ok()?))).collect();
        if nodes.is_empty() {
            return Err(Failure::Connect { why });
        }
        // On a tie the off-site node comes first: it is an unlock server itself, and it is not the stolen unit.
        nodes.sort_by_key(|(_, own)| (Reverse(own.applied_index), own.unsealed));
        Ok(Self(nodes.into_iter().map(|(node, _)| node).collect()))
    }

    /// Lists the servers as a single node knows them, which is enough to find a server by name.
    pub(super) async fn names(&self) -> Result<Vec<ComputerLock>, Failure> {
        Ok(self.ask(|node| node.list_locks(ListLocksRequest::default()), |_| true).await?.0.computers)
    }

    pub(super) async fn list(&self, since_ms: Option<i64>) -> Result<Vec<ComputerLock>, Failure> {
        let request = ListLocksRequest { since_ms: since_ms.unwrap_or(0) };
        let suffices = |list: &ListLocksResponse| list.computers.iter().all(is_complete);
        let (mut first, others) = self.ask(|node| node.list_locks(request), suffices).await?;
        for other in others.into_iter().flat_map(|list| list.computers) {
            if let Some(known) = first.computers.iter_mut().find(|known| known.node_id == other.node_id) {
                merge(known, other);
            }
        }
        Ok(first.computers)
    }

    pub(super) async fn order(&self, node_id: u64, order: Order) -> Result<Ordered, Failure> {
        let request = OrderLockRequest { node_id, block: order == Order::Block };
        let suffices = |answer: &OrderLockResponse| answer.computer.as_ref().is_some_and(is_complete);
        let (first, others) = self.ask(|node| node.order_lock(request), suffices).await?;
        let is_logged = first.is_logged || others.iter().any(|other| other.is_logged);
        let missing = || Failure::BadAnswer { why: Phrase("cli-object-missing-in-answer").to_string() };
        let mut computer = first.computer.ok_or_else(missing)?;
        others.into_iter().filter_map(|other| other.computer).for_each(|other| merge(&mut computer, other));
        Ok(Ordered { computer, is_logged })
    }

    /// Asks the first node and, unless its response suffices, all other nodes.
    async fn ask<'a, T>(
        &'a self,
        call: impl Fn(&'a AdminNode) -> BoxFuture<'a, Result<T, Error>>,
        suffices: impl Fn(&T) -> bool,
    ) -> Result<(T, Vec<T>), Failure> {
        let first = call(&self.0[0]).await;
        let others = if first.as_ref().is_ok_and(suffices) { &[] } else { &self.0[1..] };
        let mut others = join_all(others.iter().map(call)).await.into_iter().flatten();
        let first = first.or_else(|error| others.next().ok_or(error)).map_err(Failure::of_order)?;
        Ok((first, others.collect()))
    }
}

pub(super) fn silent_keepers(computer: &ComputerLock) -> Vec<&str> {
    computer.keepers.iter().filter(|keeper| !keeper.answers).map(|keeper| keeper.name.as_str()).collect()
}

fn is_complete(computer: &ComputerLock) -> bool {
    silent_keepers(computer).is_empty()
}

/// Merges what another node has heard from the unlock servers. An unlock counts if any unlock server knows of it.
pub(super) fn merge(known: &mut ComputerLock, other: ComputerLock) {
    if is_complete(known) {
        return;
    }
    let is_opened = [known.verdict(), other.verdict()].contains(&LockVerdict::Opened);
    for keeper in &mut known.keepers {
        keeper.answers |= other.keepers.iter().any(|same| same.node_id == keeper.node_id && same.answers);
    }
    known.is_running |= other.is_running;
    known.is_blocked |= other.is_blocked;
    known.has_moved |= other.has_moved;
    known.has_router |= other.has_router;
    known.last_open_ms = known.last_open_ms.max(other.last_open_ms);
    known.events.extend(other.events);
    known.events.sort_by_key(|event| Reverse((event.at_ms, event.kind)));
    known.events.dedup();
    if is_opened {
        known.set_verdict(LockVerdict::Opened);
    } else if is_complete(known) {
        known.set_verdict(LockVerdict::NotOpened);
    }
}
