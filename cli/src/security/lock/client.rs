//! Reaches the unlock servers through the admin ports: through one node first, and through all others if an unlock server is
//! silent.

use crate::failure::{Failure, Result};
use crate::monitoring::status::{self, ClusterStatus};
use crate::session::Session;
use futures_util::future::{BoxFuture, join_all};
use plantao_client::{AdminNode, Error};
use plantao_proto::public::v1::{
    ComputerLock, ListLocksRequest, ListLocksResponse, LockVerdict, OrderLockRequest, OrderLockResponse,
};
use plantao_text::{Phrase, Text, code};
use std::cmp::Reverse;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LockAction {
    Block,
    Allow,
}

/// The result of a block or an allowance.
pub(super) struct LockActionResult {
    pub(super) server: ComputerLock,
    pub(super) is_logged: bool,
}

/// The nodes that answer the CLI, the most up-to-date first. There is at least one.
pub(super) struct LockClient {
    nodes: Vec<AdminNode>,
    /// The lines of `status` about faulty locks, each with the id of its node.
    pub(super) faults: Vec<(u64, Text)>,
}

impl LockClient {
    pub(super) async fn connect(session: &Session) -> Result<Self> {
        let cluster = session.admin_cluster()?;
        let probes = status::poll_status(&cluster).await;
        let mut nodes = Vec::from_iter(status::answering_nodes(&cluster, &probes));
        if nodes.is_empty() {
            return Err(status::connect_failure(&probes));
        }
        // On a tie the off-site node comes first: it is an unlock server itself, and it is not the stolen unit.
        nodes.sort_by_key(|(_, own)| (Reverse(own.applied_index), own.unsealed));
        let mut faults = Vec::new();
        if let Some(merged) = ClusterStatus::merge(&probes) {
            let of_locks = merged.faults.iter().filter(|fault| fault.code == code::LOCK_FAULT);
            faults.extend(of_locks.map(|fault| (fault.node_id, merged.fault_line(fault))));
        }
        Ok(Self { nodes: nodes.into_iter().map(|(node, _)| node.clone()).collect(), faults })
    }

    /// Lists the servers as a single node knows them, which is enough to find a server by name.
    pub(super) async fn list_servers(&self) -> Result<Vec<ComputerLock>> {
        let (list, _) =
            self.ask_first_then_others(|node| node.list_locks(ListLocksRequest::default()), |_| true).await?;
        Ok(list.computers)
    }

    pub(super) async fn list_lock_states(&self, since_ms: Option<i64>) -> Result<Vec<ComputerLock>> {
        let request = ListLocksRequest { since_ms: since_ms.unwrap_or(0) };
        let suffices = |list: &ListLocksResponse| list.computers.iter().all(all_unlock_servers_answered);
        let (mut first, others) = self.ask_first_then_others(|node| node.list_locks(request), suffices).await?;
        for other in others.into_iter().flat_map(|list| list.computers) {
            if let Some(known) = first.computers.iter_mut().find(|known| known.node_id == other.node_id) {
                merge_lock_state(known, other);
            }
        }
        Ok(first.computers)
    }

    pub(super) async fn send_action(&self, node_id: u64, action: LockAction) -> Result<LockActionResult> {
        let request = OrderLockRequest { node_id, block: action == LockAction::Block };
        let suffices = |answer: &OrderLockResponse| answer.computer.as_ref().is_some_and(all_unlock_servers_answered);
        let (first, others) = self.ask_first_then_others(|node| node.order_lock(request), suffices).await?;
        let is_logged = first.is_logged || others.iter().any(|other| other.is_logged);
        let missing = || Failure::bad_response(Phrase("cli-object-missing-in-answer"));
        let mut server = first.computer.ok_or_else(missing)?;
        others.into_iter().filter_map(|other| other.computer).for_each(|other| merge_lock_state(&mut server, other));
        Ok(LockActionResult { server, is_logged })
    }

    /// Asks the first node and, unless its response suffices, all other nodes.
    async fn ask_first_then_others<'a, T>(
        &'a self,
        call: impl Fn(&'a AdminNode) -> BoxFuture<'a, Result<T, Error>>,
        suffices: impl Fn(&T) -> bool,
    ) -> Result<(T, Vec<T>)> {
        let first = call(&self.nodes[0]).await;
        let others = if first.as_ref().is_ok_and(suffices) { &[] } else { &self.nodes[1..] };
        let mut others = join_all(others.iter().map(call)).await.into_iter().flatten();
        let first = first.or_else(|error| others.next().ok_or(error)).map_err(Failure::from_admin_error)?;
        Ok((first, others.collect()))
    }
}

pub(super) fn silent_unlock_servers(server: &ComputerLock) -> Vec<&str> {
    server.keepers.iter().filter(|one| !one.answers).map(|one| one.name.as_str()).collect()
}

fn all_unlock_servers_answered(server: &ComputerLock) -> bool {
    silent_unlock_servers(server).is_empty()
}

/// Merges what another node has heard from the unlock servers. An unlock counts if any unlock server knows of it.
pub(super) fn merge_lock_state(known: &mut ComputerLock, other: ComputerLock) {
    if all_unlock_servers_answered(known) {
        return;
    }
    let is_unlocked = [known.verdict(), other.verdict()].contains(&LockVerdict::Opened);
    for unlock_server in &mut known.keepers {
        unlock_server.answers |= other.keepers.iter().any(|same| same.node_id == unlock_server.node_id && same.answers);
    }
    known.is_running |= other.is_running;
    known.is_blocked |= other.is_blocked;
    known.has_moved |= other.has_moved;
    known.has_router |= other.has_router;
    known.last_open_ms = known.last_open_ms.max(other.last_open_ms);
    known.events.extend(other.events);
    known.events.sort_by_key(|event| Reverse((event.at_ms, event.kind)));
    known.events.dedup();
    if is_unlocked {
        known.set_verdict(LockVerdict::Opened);
    } else if all_unlock_servers_answered(known) {
        known.set_verdict(LockVerdict::NotOpened);
    }
}
