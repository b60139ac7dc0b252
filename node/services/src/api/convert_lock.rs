//! The public service that lists locked servers, and blocks or allows their automatic unlocking.

use super::people::convert::may_see_protection;
use super::{caller, to_status};
use crate::lock::{EventKind, Locks, Survey, Verdict};
use crate::monitoring::board::Fact;
use crate::privacy::{exposure_ended_at, left_at};
use plantao_domain::privacy::KeyHolder;
use plantao_domain::{Actor, NodeId, Role, rows};
use plantao_message::Phrase;
use plantao_node_data::requests::{Caller, Error};
use plantao_node_raft::consensus::is_removed;
use plantao_proto::public::v1;
use plantao_proto::refusal::worded_status;
use plantao_proto::rpc;
use tonic::{Request, Response, Status};

impl rpc::public::LockService for Locks {
    async fn list_locks(
        &self,
        request: Request<v1::ListLocksRequest>,
    ) -> Result<Response<v1::ListLocksResponse>, Status> {
        actor_in(self, &caller(&request)?, may_see_protection).await.map_err(to_status)?;
        let stolen_ms = Some(request.get_ref().since_ms).filter(|since_ms| *since_ms > 0);
        Ok(Response::new(v1::ListLocksResponse { computers: list(self, stolen_ms).await.map_err(to_status)? }))
    }

    async fn order_lock(
        &self,
        request: Request<v1::OrderLockRequest>,
    ) -> Result<Response<v1::OrderLockResponse>, Status> {
        let may_order = |role| matches!(role, Role::Manager | Role::Operator);
        let actor = actor_in(self, &caller(&request)?, may_order).await.map_err(to_status)?;
        let (unit, blocks) = (NodeId(request.get_ref().node_id), request.get_ref().block);
        if state(self, unit).map_err(to_status)? == v1::LockState::NotLocked {
            return Err(worded_status(tonic::Code::InvalidArgument, Phrase("service-server-not-locked")));
        }
        let was_blocked = self.orders_of(unit).is_ok_and(|orders| orders.order.blocks);
        let (survey, is_logged) = self.order(actor, unit, blocks).await.map_err(|fault| to_status(fault.into()))?;
        if !blocks && !was_blocked && survey.as_ref().is_some_and(|survey| survey.is_card_only) {
            return Err(worded_status(tonic::Code::InvalidArgument, Phrase("service-no-other-node-can-unlock")));
        }
        Ok(Response::new(v1::OrderLockResponse {
            computer: Some(computer(self, unit, survey).map_err(to_status)?),
            is_logged,
        }))
    }
}

async fn actor_in(locks: &Locks, caller: &Caller, fits: fn(Role) -> bool) -> Result<Actor, Error> {
    let actor = locks.requests().in_role(&locks.requests().caller(caller).await?, fits)?;
    if fits(actor.role) { Ok(actor) } else { Err(Error::Denied) }
}

async fn list(locks: &Locks, stolen_ms: Option<i64>) -> Result<Vec<v1::ComputerLock>, Error> {
    let units = Vec::from_iter(
        locks.requests().nodes()?.into_iter().filter(|(_, row)| row.description.keyed).map(|(id, _)| id),
    );
    let locked = units.iter().copied().filter(|unit| !matches!(state(locks, *unit), Ok(v1::LockState::NotLocked)));
    let locked = Vec::from_iter(locked);
    let mut surveys = locks.survey(&locked, stolen_ms).await?;
    units.iter().map(|unit| computer(locks, *unit, surveys.remove(unit))).collect()
}

fn state(locks: &Locks, unit: NodeId) -> Result<v1::LockState, Error> {
    Ok(match locks.may_hold_old_keys(unit.0)? {
        None => v1::LockState::NotLocked,
        Some(true) => v1::LockState::OldKeysMayRemain,
        Some(false) => v1::LockState::Locked,
    })
}

fn computer(locks: &Locks, unit: NodeId, survey: Option<Survey>) -> Result<v1::ComputerLock, Error> {
    let view = locks.requests().view();
    let (left, rotated) = (left_at(view, unit)?, exposure_ended_at(view)?);
    let plain = v1::ComputerLock {
        node_id: unit.0,
        name: locks.name_of(unit),
        state: state(locks, unit)?.into(),
        is_removed: is_removed(view, unit.0),
        closed_ms: crate::lock::closed_at(view, unit)?.map_or(0, |at| at.millis()),
        has_portable_router: Fact::PortableRouter(unit).read(view)?.is_some(),
        keys_replaced: left.is_some() && left <= rotated,
        is_destroyed: rows::destroyed_at(view, KeyHolder::Node(unit))?.is_some()
            && rows::stolen_at(view, KeyHolder::Node(unit))?.is_none(),
        ..v1::ComputerLock::default()
    };
    let Some(Survey { orders, is_running, has_router, keepers, verdict, last_open_ms, events, .. }) = survey else {
        return Ok(plain);
    };
    let keepers = keepers.into_iter().map(|(node, answers)| v1::LockKeeper {
        node_id: node.0,
        name: locks.name_of(node),
        answers,
    });
    let events = events.into_iter().map(|event| {
        let kind = match event.kind {
            EventKind::OpenedByKeeper => v1::LockEventKind::OpenedByKeeper,
            EventKind::OpenedByCard => v1::LockEventKind::OpenedByCard,
            EventKind::Refused => v1::LockEventKind::Refused,
        };
        v1::LockEvent { at_ms: event.at_ms, kind: kind.into(), address: event.address }
    });
    let verdict = match verdict {
        Verdict::NotOpened => v1::LockVerdict::NotOpened,
        Verdict::Opened => v1::LockVerdict::Opened,
        Verdict::Unknown => v1::LockVerdict::Unknown,
    };
    Ok(v1::ComputerLock {
        is_running,
        is_blocked: orders.order.blocks,
        has_moved: orders.has_moved(),
        has_router,
        keepers: keepers.collect(),
        verdict: verdict.into(),
        last_open_ms,
        events: events.collect(),
        ..plain
    })
}
