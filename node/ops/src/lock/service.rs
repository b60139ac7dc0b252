//! The public service that lists locked servers, and blocks or allows their automatic unlocking.

use crate::erasure::{exposure_ended_at, node_left_at};
use crate::lock::{LockSummary, ServerLocks, UnlockEventKind, UnlockedByThiefVerdict};
use crate::operator::authorize_role;
use plantao_node_clinic::grpc::caller_of;
use plantao_node_clinic::grpc::convert::ApiResult;
use plantao_node_clinic::people::convert::may_see_security_status;
use plantao_node_clinic::pipeline::Error;
use plantao_node_clinic::pipeline::board::ReplicatedFactTopic;
use plantao_node_clinic::state_machine::is_removed;
use plantao_node_rules::security::privacy::KeyHolder;
use plantao_node_rules::{NodeId, Role, rows};
use plantao_proto::public::v1;
use plantao_proto::refusal::localized_status;
use plantao_proto::rpc;
use plantao_proto::rpc::public::{Reply, call};
use plantao_text::Phrase;

impl rpc::public::LockService for ServerLocks {
    async fn list_locks(&self, request: call::ListLocks) -> Reply<v1::ListLocksResponse> {
        authorize_role(self.requests(), &caller_of(&request)?, may_see_security_status).await?;
        let stolen_ms = Some(request.get_ref().since_ms).filter(|since_ms| *since_ms > 0);
        Ok(v1::ListLocksResponse { computers: list_server_locks(self, stolen_ms).await? })
    }

    async fn order_lock(&self, request: call::OrderLock) -> Reply<v1::OrderLockResponse> {
        let may_order = |role| matches!(role, Role::Manager | Role::Operator);
        let actor = authorize_role(self.requests(), &caller_of(&request)?, may_order).await?;
        let unit = NodeId(request.get_ref().node_id);
        let blocks = request.get_ref().block;
        if lock_state(self, unit)? == v1::LockState::NotLocked {
            return Err(localized_status(tonic::Code::InvalidArgument, Phrase("service-server-not-locked")));
        }
        let was_blocked = self.unlock_orders_of(unit).is_ok_and(|orders| orders.order.blocks);
        let (summary, is_logged) = self.block_or_allow_unlock(actor, unit, blocks).await.map_err(Error::from)?;
        if !blocks && !was_blocked && summary.as_ref().is_some_and(|summary| summary.is_code_only) {
            return Err(localized_status(tonic::Code::InvalidArgument, Phrase("service-no-other-node-can-unlock")));
        }
        Ok(v1::OrderLockResponse { computer: Some(lock_to_wire(self, unit, summary)?), is_logged })
    }
}

async fn list_server_locks(locks: &ServerLocks, stolen_ms: Option<i64>) -> ApiResult<Vec<v1::ComputerLock>> {
    let nodes = locks.requests().all_nodes()?;
    let units = Vec::from_iter(nodes.into_iter().filter(|(_, row)| row.description.keyed).map(|(id, _)| id));
    let locked = units.iter().copied().filter(|unit| !matches!(lock_state(locks, *unit), Ok(v1::LockState::NotLocked)));
    let locked = Vec::from_iter(locked);
    let mut summaries = locks.summarize_locks(&locked, stolen_ms).await?;
    units.iter().map(|unit| lock_to_wire(locks, *unit, summaries.remove(unit))).collect()
}

fn lock_state(locks: &ServerLocks, unit: NodeId) -> ApiResult<v1::LockState> {
    Ok(match locks.may_hold_old_keys(unit.get())? {
        None => v1::LockState::NotLocked,
        Some(true) => v1::LockState::OldKeysMayRemain,
        Some(false) => v1::LockState::Locked,
    })
}

fn lock_to_wire(locks: &ServerLocks, unit: NodeId, summary: Option<LockSummary>) -> ApiResult<v1::ComputerLock> {
    let view = locks.requests().view();
    let left = node_left_at(view, unit)?;
    let rotated = exposure_ended_at(view)?;
    let plain = v1::ComputerLock {
        node_id: unit.get(),
        name: locks.name_of(unit),
        state: lock_state(locks, unit)?.into(),
        is_removed: is_removed(view, unit.get()),
        closed_ms: crate::lock::removed_node_locked_at(view, unit)?.map_or(0, |at| at.millis()),
        has_portable_router: ReplicatedFactTopic::PortableRouter(unit).read(view)?.is_some(),
        keys_replaced: left.is_some() && left <= rotated,
        is_destroyed: rows::declared_destroyed_at(view, KeyHolder::Node(unit))?.is_some()
            && rows::declared_stolen_at(view, KeyHolder::Node(unit))?.is_none(),
        ..v1::ComputerLock::default()
    };
    let Some(summary) = summary else { return Ok(plain) };
    let LockSummary { orders, is_running, has_router, unlock_servers, verdict, last_unlocked_ms, events, .. } = summary;
    let unlock_servers = unlock_servers.into_iter().map(|(node, answers)| v1::LockKeeper {
        node_id: node.get(),
        name: locks.name_of(node),
        answers,
    });
    let events = events.into_iter().map(|event| {
        let kind = match event.kind {
            UnlockEventKind::UnlockedByServer => v1::LockEventKind::OpenedByKeeper,
            UnlockEventKind::UnlockedByCode => v1::LockEventKind::OpenedByCard,
            UnlockEventKind::Refused => v1::LockEventKind::Refused,
        };
        v1::LockEvent { at_ms: event.at_ms, kind: kind.into(), address: event.address }
    });
    let verdict = match verdict {
        UnlockedByThiefVerdict::NotUnlocked => v1::LockVerdict::NotOpened,
        UnlockedByThiefVerdict::Unlocked => v1::LockVerdict::Opened,
        UnlockedByThiefVerdict::Unknown => v1::LockVerdict::Unknown,
    };
    Ok(v1::ComputerLock {
        is_running,
        is_blocked: orders.order.blocks,
        has_moved: orders.has_router_changed(),
        has_router,
        keepers: unlock_servers.collect(),
        verdict: verdict.into(),
        last_open_ms: last_unlocked_ms,
        events: events.collect(),
        ..plain
    })
}
