//! A block of the whole unit, such as a holiday, is the same block in every room that is in use. A room that comes into use
//! gets those blocks too, because otherwise it would open the unit on that day.

use super::blocks::{BLOCKS_MAX, Block, overlapping_blocks, room_blocks_row_key};
use crate::base::id::{RoomId, UnitId};
use crate::base::time::{ClusterTime, Interval};
use crate::base::view::{Changes, View};
use crate::clinic::directory;
use crate::clinic::directory::rows::rooms;
use crate::model::audit_entry::Object;
use crate::model::level::{LEVEL_5, level};
use crate::model::limits::{check_content_sizes, check_not_nil};
use crate::model::outcome::{Rejection, Resource};
use crate::model::row::{PAGE_ROWS_MAX, ViewResult, put, read};
use crate::model::rule::{Right, Rule, RuleContext, RuleResult};

/// Registers a room with the directory's rule, and copies the unit-wide blocks to the new room.
impl Rule for directory::RegisterRoom {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        Ok(directory::create_right_in_unit(self.unit, Object::Room(self.room)))
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.room.is_nil()])?;
        check_content_sizes(&[&self.content])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut effects = self.decide_registration(context)?;
        if effects.changed && level(context.view)? >= LEVEL_5 {
            effects.changes.extend(copy_unit_blocks(context, self.unit, self.room)?);
        }
        Ok(effects)
    }
}

/// Copies to `room`, which is not in use yet, the current and future blocks that all other rooms share.
pub(crate) fn copy_unit_blocks(context: &RuleContext<'_>, unit: UnitId, room: RoomId) -> ViewResult<Changes> {
    let mut changes = Changes::new();
    let shared = unit_wide_blocks(context.view, unit, Interval { start: context.now, end: ClusterTime::MAX })?;
    if !shared.is_empty() {
        let mut room_blocks: Vec<Block> = read(context.view, &room_blocks_row_key(room))?.unwrap_or_default();
        room_blocks.retain(|block| shared.iter().all(|other| other.id != block.id));
        let all: Vec<Block> = shared.into_iter().chain(room_blocks).take(BLOCKS_MAX).collect();
        put(&mut changes, room_blocks_row_key(room), &all);
    }
    Ok(changes)
}

fn unit_wide_blocks(view: &dyn View, unit: UnitId, during: Interval) -> ViewResult<Vec<Block>> {
    let mut in_use =
        rooms(view, Some(unit), None, PAGE_ROWS_MAX)?.into_iter().filter(|(_, row)| row.retired_at.is_none());
    let Some((first, _)) = in_use.next() else { return Ok(Vec::new()) };
    let mut shared = overlapping_blocks(view, Resource::Room(first), during)?;
    for (room, _) in in_use {
        if shared.is_empty() {
            break;
        }
        let room_blocks = overlapping_blocks(view, Resource::Room(room), during)?;
        shared.retain(|block| room_blocks.iter().any(|other| other.id == block.id));
    }
    Ok(shared)
}
