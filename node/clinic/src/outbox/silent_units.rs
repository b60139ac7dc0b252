//! Finds the units that may be booking provisionally right now. Other units get a warning, never a refusal: a silent node may
//! just as well be dead, with its staff working through another node.

use super::OutboxRequests;
use crate::pipeline::lists::bookings_page;
use crate::pipeline::provisional::settings::PROVISIONAL_SPAN_MAX;
use crate::pipeline::{Result, add_ms};
use plantao_node_rules::clinic::agenda::Slot;
use plantao_node_rules::rows::AgendaOwner;
use plantao_node_rules::{Interval, NodeId, UnitId, rows};
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// Half of the time that a unit usually waits before it accepts provisional work, and longer than a restart.
const SILENCE_MIN: Duration = Duration::from_secs(5);
/// A professional counts as working in a unit if they have a booking there within this time of the slot.
const WORKS_WITHIN_MS: i64 = 30 * 86_400_000;

impl OutboxRequests<'_> {
    /// The silent units that may have given this slot away, each with the length of its silence.
    ///
    /// # Errors
    /// The state cannot be read.
    pub fn silent_units(&self, slot: &Slot) -> Result<BTreeMap<UnitId, Duration>> {
        let mut units = BTreeMap::new();
        for (unit, lasting) in self.all_silent_units()? {
            if lasting <= PROVISIONAL_SPAN_MAX && (unit == slot.unit || self.practitioner_works_in(slot, unit)?) {
                units.insert(unit, lasting);
            }
        }
        Ok(units)
    }

    /// Returns all silent units, each with the length of its silence. Their work may still be waiting, however long that is.
    pub(crate) fn all_silent_units(&self) -> Result<BTreeMap<UnitId, Duration>> {
        let view = &**self.state();
        let status = self.consensus().status();
        let mut units = BTreeMap::new();
        let voters: Vec<u64> = status.members.iter().filter(|member| member.voter).map(|member| member.id).collect();
        let links = self.consensus().reachability().links(&voters, Instant::now());
        for node in status.members.iter().map(|member| member.id).filter(|node| *node != status.node) {
            let to_it = || links.iter().filter(|link| link.to == node);
            let is_reached = to_it().any(|link| link.reachable);
            let lasting = match to_it().find(|link| link.from == status.node) {
                // On slow links, a silent node's last report can look fresh, so that only its link to this node seems to be cut.
                Some(own) => (!(own.reachable || (own.is_cut && is_reached))).then_some(own.state_age),
                // A learner does not call other learners, so it relies on the voters' reports about them.
                None => to_it().map(|link| link.state_age).max().filter(|_| !is_reached),
            };
            if let Some(lasting) = lasting.filter(|lasting| *lasting >= SILENCE_MIN.min(self.outbox().settings.after))
                && let Some(unit) = rows::effective_served_unit(view, NodeId(node))?
            {
                units.insert(unit, lasting);
            }
        }
        Ok(units)
    }

    /// Whether this node itself is the one that is cut off.
    pub(crate) fn is_isolated_from_peers(&self) -> bool {
        self.skips_leader() || (self.majority().is_cut_off() && !self.majority().has_majority())
    }

    fn practitioner_works_in(&self, slot: &Slot, unit: UnitId) -> Result<bool> {
        let view = &**self.state();
        let practitioner = slot.practitioner;
        if rows::practitioner(view, practitioner)?.is_some_and(|row| row.unit == unit) {
            return Ok(true);
        }
        let start = slot.interval.start;
        let after = Interval { start, end: add_ms(start, WORKS_WITHIN_MS) };
        for near in [after, Interval { start: add_ms(start, -WORKS_WITHIN_MS), end: start }] {
            let bookings = bookings_page(view, AgendaOwner::Practitioner(practitioner), near)?;
            if bookings.iter().any(|(_, row)| row.slot.unit == unit) {
                return Ok(true);
            }
        }
        let works_there = |row: &rows::PersonRow| row.practitioner == Some(practitioner) && row.units.contains(&unit);
        Ok(rows::people(view)?.iter().any(|row| row.ended_at.is_none() && works_there(row)))
    }
}
