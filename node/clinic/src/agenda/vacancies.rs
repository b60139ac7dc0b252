//! Finds the free times that the booking rule would accept, and the bookings that overlap blocks. Both searches consider every
//! unit, but show only the caller's unit.

use super::Agenda;
use crate::pipeline::lists::{Booking, agenda_cursor, collect_pages};
use crate::pipeline::read::sees_agenda_texts;
use crate::pipeline::{Error, Result, add_ms};
use plantao_node_rules::clinic::agenda;
use plantao_node_rules::clinic::agenda::{LENGTH_MS_MAX, Overlap, Slot, SlotConflict};
use plantao_node_rules::clinic::audit::{Module, Object};
use plantao_node_rules::clinic::imports::is_erased_or_hidden;
use plantao_node_rules::command::AppointmentState::Closed;
use plantao_node_rules::model::outcome::Resource;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::{AgendaFilter, AgendaOwner, Occupancy, PAGE_ROWS_MAX};
use plantao_node_rules::{Actor, AppointmentId, ClusterTime, Interval, PatientId, RoomId, UnitId, View, rows};
use plantao_text::Phrase;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

/// Enough for half a year of lunch breaks in ten rooms.
const BLOCKS_MAX: usize = 2_000;
/// A room counts as a professional's usual room for this long after they have worked in it.
const USUAL_ROOM_MS: i64 = 12 * 3_600_000;

/// A booking that staff are planning, for which free times are wanted.
pub struct VacancyQuery {
    /// The wanted slot. Its room is ignored.
    pub slot: Slot,
    pub patient: Option<PatientId>,
    pub moved: Option<AppointmentId>,
    pub hours: Interval,
}

pub struct FreeRoom {
    pub room: RoomId,
    pub starts: Vec<ClusterTime>,
    /// The reason why the wanted time is not available in this room, if any.
    pub obstacle: Option<SlotConflict>,
}

impl Agenda<'_> {
    /// Returns the unit's rooms with their free times, best first, and the slot that the booking being moved holds in this unit.
    pub async fn find_free_times(&self, actor: &Actor, query: VacancyQuery) -> Result<(Vec<FreeRoom>, Option<Slot>)> {
        let view = self.view();
        let VacancyQuery { slot, patient, moved, hours } = query;
        if hours.length_ms() > 2 * LENGTH_MS_MAX || !(1..=LENGTH_MS_MAX).contains(&slot.interval.length_ms()) {
            return Err(Error::Invalid { field: "to_ms", why: Phrase("request-gives-more-than-two-days") });
        }
        self.authorize_list(actor, Module::Agenda, Some(slot.unit)).await?;
        if let Some(patient) = patient {
            if !sees_agenda_texts(actor, slot.unit) {
                return Err(Error::Denied);
            }
            self.audit_listing_by_program(actor, Object::Many, patient).await?;
        }
        let day = Interval { start: add_ms(hours.start, -USUAL_ROOM_MS), ..hours };
        let held = |owner| rows::agenda_index_entries(view, owner, Occupancy::Held, day, None, PAGE_ROWS_MAX);
        let worked =
            BTreeSet::from_iter(held(AgendaOwner::Practitioner(slot.practitioner))?.iter().map(|it| it.appointment));
        let mut ranked = Vec::new();
        let rooms = rows::rooms(view, Some(slot.unit), None, PAGE_ROWS_MAX)?;
        for (room, _) in rooms.into_iter().filter(|(_, row)| row.retired_at.is_none()) {
            let slot = Slot { room, ..slot };
            let uses = held(AgendaOwner::Room(room))?;
            let obstacle = agenda::first_conflict(view, &slot, patient, &Overlap::Refuse, moved)?;
            let is_usual = uses.iter().any(|entry| worked.contains(&entry.appointment));
            let used_ms: i64 = uses.iter().map(|entry| entry.end.millis() - entry.start.millis()).sum();
            let starts = agenda::free_start_times(view, &slot, hours, patient, moved)?;
            ranked.push(((obstacle.is_some(), !is_usual, used_ms), FreeRoom { room, starts, obstacle }));
            tokio::task::consume_budget().await;
        }
        ranked.sort_by_key(|(rank, _)| *rank);
        let own = moved.map(|id| rows::appointment(view, id)).transpose()?.flatten();
        let own = own.filter(|row| row.slot.unit == slot.unit && Occupancy::for_state(row.state) == Occupancy::Held);
        Ok((ranked.into_iter().map(|(_, room)| room).collect(), own.map(|row| row.slot)))
    }

    /// Returns the unit's bookings that overlap these blocks, and the number of such bookings in other units. If `blocks` is
    /// empty, the existing blocks are used.
    pub async fn list_blocked_bookings(
        &self,
        actor: &Actor,
        unit: UnitId,
        blocks: &[(Resource, Interval)],
    ) -> Result<(Vec<Booking>, usize)> {
        if blocks.len() > BLOCKS_MAX {
            return Err(Error::Invalid { field: "blocks", why: Phrase("request-more-than-2-000") });
        }
        self.authorize_list(actor, Module::Agenda, Some(unit)).await?;
        let view = self.view();
        let mut blocked = BTreeMap::new();
        for (resource, during) in blocks {
            blocked.extend(slot_holding_bookings(view, (*resource).into(), *during)?);
            tokio::task::consume_budget().await;
        }
        if blocks.is_empty() {
            blocked.extend(bookings_under_blocks(view, unit, self.time_of_day()?)?);
        }
        let (mut own, others): (Vec<_>, Vec<_>) = blocked.into_iter().partition(|(_, row)| row.slot.unit == unit);
        own.sort_by_key(|(_, row)| row.slot.interval.start);
        Ok((own, others.len()))
    }
}

/// Returns the unit's upcoming bookings that overlap any block. An encaixe is left out, because its overlap may be intended.
fn bookings_under_blocks(view: &dyn View, unit: UnitId, now: ClusterTime) -> ViewResult<Vec<Booking>> {
    let coming = Interval { start: now, end: ClusterTime::MAX };
    let mut blocks = BTreeMap::new();
    let mut blocked = Vec::new();
    for (id, row) in slot_holding_bookings(view, AgendaOwner::Unit(unit), coming)? {
        let (Interval { start, end }, mut is_blocked) = (row.slot.interval, false);
        for resource in [Resource::Practitioner(row.slot.practitioner), Resource::Room(row.slot.room)] {
            let own = match blocks.entry(resource) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(new) => new.insert(agenda::overlapping_blocks(view, resource, coming)?),
            };
            is_blocked |= own.iter().any(|block| block.during.start < end && start < block.during.end);
        }
        if is_blocked && row.encaixe.is_none() && row.state != Closed && !is_erased_or_hidden(view, row.patient)? {
            blocked.push((id, row));
        }
    }
    Ok(blocked)
}

fn slot_holding_bookings(view: &dyn View, owner: AgendaOwner, during: Interval) -> ViewResult<Vec<Booking>> {
    let page = |after| rows::agenda_bookings(view, owner, during, AgendaFilter::Held, after, PAGE_ROWS_MAX);
    collect_pages(page, agenda_cursor)
}
