//! Takes a unit, a professional or a room out of use, or puts it back. This is an area of its own because the rule reads the
//! agenda, which itself depends on the directory.
//!
//! A retired entry keeps its history. Only bookings that end after the retirement are refused (`agenda::is_retired`).

use crate::base::id::AppointmentId;
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::View;
use crate::clinic::agenda::rows::{AgendaFilter, AgendaOwner};
use crate::clinic::agenda::{copy_unit_blocks, rows as agenda};
use crate::clinic::directory::{DirectoryEntry, DirectoryEntryId};
use crate::model::audit_entry::Action;
use crate::model::outcome::Rejection;
use crate::model::row::{PAGE_ROWS_MAX, ViewResult};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::model::values::AppointmentState;
use minicbor::{Decode, Encode};

/// Retires an entry of the directory. The entry must have no open bookings.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Retire {
    #[n(0)]
    pub entry: DirectoryEntryId,
    /// Puts the entry back into use.
    #[n(1)]
    pub undo: bool,
}

impl Rule for Retire {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        self.entry.right_on_entry(view, Action::ChangeState)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let entry = self.entry.load_entry(context.view)?.ok_or(Rejection::Unknown { what: self.entry.kind() })?;
        let retired_at = (!self.undo).then_some(context.now);
        if entry.retired_at.is_some() == retired_at.is_some() {
            return Ok(Effects::unchanged(1));
        }
        if !self.undo
            && let Some(first) = first_open_booking(context.view, self.entry, context.now)?
        {
            return Err(Rejection::StillBooked { first }.into());
        }
        let unit = entry.unit;
        let mut effects = self.entry.update_entry(context.view, DirectoryEntry { retired_at, ..entry })?;
        if self.undo
            && let DirectoryEntryId::Room(room) = self.entry
        {
            effects.changes.extend(copy_unit_blocks(context, unit, room)?);
        }
        Ok(effects)
    }
}

/// Returns the earliest booking that has neither ended nor been closed.
fn first_open_booking(view: &dyn View, entry: DirectoryEntryId, now: ClusterTime) -> ViewResult<Option<AppointmentId>> {
    let owner = match entry {
        DirectoryEntryId::Unit(id) => AgendaOwner::Unit(id),
        DirectoryEntryId::Practitioner(id) => AgendaOwner::Practitioner(id),
        DirectoryEntryId::Room(id) => AgendaOwner::Room(id),
    };
    let coming = Interval { start: now, end: ClusterTime::MAX };
    let bookings = agenda::agenda_bookings(view, owner, coming, AgendaFilter::Held, None, PAGE_ROWS_MAX)?;
    let open = bookings.iter().find(|(_, row)| row.state != AppointmentState::Closed);
    // A full page of closed bookings may hide an open one behind it.
    Ok(open.or(bookings.get(PAGE_ROWS_MAX - 1)).map(|(id, _)| *id))
}
