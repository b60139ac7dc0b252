//! Blocked time, such as a break, a holiday or a repair. All blocks of one professional or room share a row, so checking a
//! booking costs two extra reads and no scan. An *encaixe* (deliberate overbooking) ignores blocks.

use super::overlap::first_overlapping_booking;
use crate::base::id::{AppointmentId, RoomId, UnitId};
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::View;
use crate::clinic::directory;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_4, LEVEL_5};
use crate::model::limits::{reject_if, require};
use crate::model::outcome::{Field, Rejection, Resource};
use crate::model::row::{ViewResult, key, prefix, read};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::model::time_of_day::time_of_day;
use crate::model::values::Sealed;
use minicbor::{Decode, Encode};

pub(super) const BLOCKS_MAX: usize = 400;
const REASON_BYTES_MAX: usize = 1_024;
const ENDED_BLOCK_RETENTION_MS: i64 = 31 * 86_400_000;

/// An interval in which a professional or a room cannot be booked.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Block {
    /// A slot conflict reports this id as the holder, in place of a booking's id.
    #[n(0)]
    pub id: AppointmentId,
    #[n(1)]
    pub during: Interval,
    /// Encrypted under the unit's key.
    #[n(2)]
    pub reason: Sealed,
}

impl Block {
    /// Whether the block ended at least 31 days ago. The next change to its row drops such a block.
    pub(crate) const fn is_outdated(&self, now: ClusterTime) -> bool {
        self.during.end.millis() <= now.millis() - ENDED_BLOCK_RETENTION_MS
    }
}

/// Blocks or unblocks time in the agenda of a professional or room.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct BlockTime {
    /// A professional or a room.
    #[n(0)]
    pub resource: Resource,
    /// A removal finds the block by its id alone.
    #[n(1)]
    pub block: Block,
    /// Removes the block instead of adding it.
    #[n(2)]
    pub remove: bool,
    /// With `Some(true)`, the block is accepted even if bookings overlap it. Those bookings stay until somebody moves them: a
    /// professional who falls ill must get no new patients while reception calls the booked ones.
    #[n(3)]
    pub keep_bookings: Option<bool>,
}

fn blocks_key(resource: Resource) -> Option<Vec<u8>> {
    match resource {
        Resource::Practitioner(id) => Some(key(prefix::BLOCKS, &[&[0], id.as_bytes()])),
        Resource::Room(id) => Some(room_blocks_row_key(id)),
        Resource::Patient(_) => None,
    }
}

pub(super) fn room_blocks_row_key(id: RoomId) -> Vec<u8> {
    key(prefix::BLOCKS, &[&[1], id.as_bytes()])
}

/// Returns the blocked times of a professional or room that overlap `during`.
pub fn overlapping_blocks(view: &dyn View, resource: Resource, during: Interval) -> ViewResult<Vec<Block>> {
    let all = resource_blocks(view, resource)?;
    Ok(all.into_iter().filter(|block| block.during.start < during.end && during.start < block.during.end).collect())
}

pub(crate) fn block(view: &dyn View, resource: Resource, id: AppointmentId) -> ViewResult<Option<Block>> {
    Ok(resource_blocks(view, resource)?.into_iter().find(|block| block.id == id))
}

fn resource_blocks(view: &dyn View, resource: Resource) -> ViewResult<Vec<Block>> {
    Ok(blocks_key(resource).map_or(Ok(None), |key| read(view, &key))?.unwrap_or_default())
}

impl BlockTime {
    /// Returns the unit whose key encrypts the block's reason.
    pub fn unit(&self, view: &dyn View) -> ViewResult<Option<UnitId>> {
        Ok(match self.resource {
            Resource::Practitioner(id) => directory::rows::practitioner(view, id)?.map(|row| row.unit),
            Resource::Room(id) => directory::rows::room(view, id)?.map(|row| row.unit),
            Resource::Patient(_) => None,
        })
    }
}

impl Rule for BlockTime {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        let object = match self.resource {
            Resource::Practitioner(id) => Object::Practitioner(id),
            Resource::Room(id) => Object::Room(id),
            Resource::Patient(id) => Object::Patient(id),
        };
        Ok(Right { unit: self.unit(view)?, ..Right::new(Module::Agenda, Action::Block, object) })
    }

    fn required_level(&self) -> u32 {
        if self.keep_bookings.is_some() { LEVEL_5 } else { LEVEL_4 }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        require(self.block.reason.as_bytes().len() <= REASON_BYTES_MAX, Field::Reason)?;
        crate::model::limits::check_time_range(&[self.block.during.start, self.block.during.end])?;
        reject_if(!self.remove && self.block.during.end <= self.block.during.start, Rejection::EmptyInterval)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let key = self.unit(context.view)?.and(blocks_key(self.resource));
        let key = key.ok_or(Rejection::Invalid { field: Field::Id })?;
        let mut all: Vec<Block> = read(context.view, &key)?.unwrap_or_default();
        let today = time_of_day(context.view, context.now)?;
        all.retain(|block| block.id != self.block.id && !block.is_outdated(today));
        if !self.remove {
            if self.keep_bookings != Some(true)
                && let Some(booking) = first_overlapping_booking(context.view, self.resource, self.block.during, None)?
            {
                return Err(Rejection::SlotTaken { resource: self.resource, holder: booking.appointment }.into());
            }
            require(all.len() < BLOCKS_MAX, Field::Content)?;
            all.push(self.block.clone());
        }
        Ok(Effects::row(1, key, &all))
    }
}
