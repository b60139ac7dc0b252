//! Decides whether the outbox accepts work.

use super::time_limit::OutageTimeLimitState;
use crate::pipeline::{Requests, Result};
use crate::state_machine::is_removed;
use plantao_node_rules::{UnitId, rows};

/// Whether a node accepts provisional work.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OutboxState {
    /// The node has a majority, and would accept provisional work if it lost it.
    Ready,
    /// The node is cut off, and accepts provisional work.
    Accepting,
    TurnedOff,
    NoUnit,
    /// The node cannot decrypt or load its outbox.
    Sealed,
    /// The cluster has refused or removed this data directory, so its outbox could never be delivered.
    RolledBack,
    CutOffTooLong,
    Full,
}

impl OutboxState {
    /// Whether the node can accept provisional work. If not, a call that opts in gets the same responses as any other.
    pub const fn can_accept(self) -> bool {
        matches!(self, Self::Ready | Self::Accepting | Self::CutOffTooLong | Self::Full)
    }
}

impl Requests {
    /// Returns the outbox's state, and the node's home unit.
    pub(crate) fn outbox_state(&self) -> Result<(OutboxState, Option<UnitId>)> {
        let view = &**self.state();
        let settings = &self.outbox().settings;
        let named = settings.unit.as_deref().filter(|_| !self.keyring().is_sealed());
        let unit = match named {
            Some(slug) => rows::unit_by_slug(view, slug)?,
            None => rows::effective_served_unit(view, self.node())?,
        };
        let (is_loaded, is_full, has_requests) = {
            let queue = self.outbox().queue();
            (queue.is_loaded, queue.is_full(settings), !queue.requests.is_empty())
        };
        // A peer that notices a restart late suspends this node for a moment. New writes must not overtake queued ones.
        let rollback_detector = self.consensus().rollback_detector();
        let is_refused = rollback_detector.suspension().is_some()
            && !(has_requests && rollback_detector.is_only_suspected_as_clone());
        let state = if self.majority().accept_for_ms() == Some(0) {
            OutboxState::TurnedOff
        } else if unit.is_none() {
            OutboxState::NoUnit
        } else if self.keyring().is_sealed() || !is_loaded {
            OutboxState::Sealed
        } else if is_refused || is_removed(view, self.node().get()) {
            OutboxState::RolledBack
        } else if self.majority().outage_time_limit_state() == OutageTimeLimitState::Overdue {
            OutboxState::CutOffTooLong
        } else if is_full || (self.majority().is_cut_off() && self.has_bad_disk()) {
            OutboxState::Full
        } else if self.majority().is_cut_off() {
            OutboxState::Accepting
        } else {
            OutboxState::Ready
        };
        Ok((state, unit))
    }

    /// Returns the unit whose work this node accepts while it is cut off.
    pub(crate) fn home_unit(&self) -> Result<Option<UnitId>> {
        self.outbox_state().map(|(_, unit)| unit)
    }

    pub(crate) fn has_bad_disk(&self) -> bool {
        self.consensus().disk_fault(self.node().get()).is_some()
    }
}
