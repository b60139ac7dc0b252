//! A directory *entry* is a unit, a professional or a room. This module has their common fields and the command that renames
//! them.

use super::rows::{self, PractitionerRow, RoomRow, UnitRow};
use crate::base::id::{PractitionerId, RoomId, UnitId};
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::check_content_sizes;
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::row::ViewResult;
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::model::values::Sealed;
use minicbor::{Decode, Encode};

/// A unit, a professional or a room.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub enum DirectoryEntryId {
    #[n(0)]
    Unit(#[n(0)] UnitId),
    #[n(1)]
    Practitioner(#[n(0)] PractitionerId),
    #[n(2)]
    Room(#[n(0)] RoomId),
}

/// The fields that units, professionals and rooms have in common.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DirectoryEntry {
    /// The unit whose key encrypts the content. For a unit, it is the unit itself.
    pub unit: UnitId,
    /// The name and other details.
    pub content: Sealed,
    /// The entry takes no bookings after this time.
    pub retired_at: Option<ClusterTime>,
}

impl DirectoryEntryId {
    /// Returns the id's bytes, to which the encrypted content is bound.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8; 16] {
        match self {
            Self::Unit(id) => id.as_bytes(),
            Self::Practitioner(id) => id.as_bytes(),
            Self::Room(id) => id.as_bytes(),
        }
    }

    /// Returns the entry's kind, for use in a rejection.
    #[must_use]
    pub const fn kind(self) -> ObjectKind {
        match self {
            Self::Unit(_) => ObjectKind::Unit,
            Self::Practitioner(_) => ObjectKind::Practitioner,
            Self::Room(_) => ObjectKind::Room,
        }
    }

    /// Loads the entry, if it is registered.
    pub fn load_entry(self, view: &dyn View) -> ViewResult<Option<DirectoryEntry>> {
        let entry = |unit, content, retired_at| DirectoryEntry { unit, content, retired_at };
        Ok(match self {
            Self::Unit(id) => rows::unit(view, id)?.map(|row| entry(id, row.content, row.retired_at)),
            Self::Practitioner(id) => {
                rows::practitioner(view, id)?.map(|row| entry(row.unit, row.content, row.retired_at))
            }
            Self::Room(id) => rows::room(view, id)?.map(|row| entry(row.unit, row.content, row.retired_at)),
        })
    }

    /// Replaces the content and the retirement time. An entry never changes its unit.
    pub(crate) fn update_entry(self, view: &dyn View, entry: DirectoryEntry) -> RuleResult {
        let DirectoryEntry { content, retired_at, .. } = entry;
        let unknown = Rejection::Unknown { what: self.kind() };
        Ok(match self {
            Self::Unit(id) => {
                let row = rows::unit(view, id)?.ok_or(unknown)?;
                Effects::row(1, rows::unit_row_key(id), &UnitRow { content, retired_at, ..row })
            }
            Self::Practitioner(id) => {
                let row = rows::practitioner(view, id)?.ok_or(unknown)?;
                Effects::row(1, rows::practitioner_row_key(id), &PractitionerRow { content, retired_at, ..row })
            }
            Self::Room(id) => {
                let row = rows::room(view, id)?.ok_or(unknown)?;
                Effects::row(1, rows::room_row_key(id), &RoomRow { content, retired_at, ..row })
            }
        })
    }

    pub(crate) fn right_on_entry(self, view: &dyn View, action: Action) -> ViewResult<Right> {
        let object = match self {
            Self::Unit(id) => Object::Unit(id),
            Self::Practitioner(id) => Object::Practitioner(id),
            Self::Room(id) => Object::Room(id),
        };
        let right = Right::new(Module::Directory, action, object);
        Ok(Right { unit: self.load_entry(view)?.map(|entry| entry.unit), ..right })
    }
}

/// Renames an entry. Its id and its slug stay.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Rename {
    #[n(0)]
    pub entry: DirectoryEntryId,
    /// The complete new content. The node has copied the former names and the sender's document into it.
    #[n(1)]
    pub content: Sealed,
}

impl Rule for Rename {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        self.entry.right_on_entry(view, Action::Amend)
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_content_sizes(&[&self.content])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let entry = self.entry.load_entry(context.view)?.ok_or(Rejection::Unknown { what: self.entry.kind() })?;
        // If the name is already the requested one, the node sends the stored ciphertext unchanged.
        if entry.content == self.content {
            return Ok(Effects::unchanged(1));
        }
        self.entry.update_entry(context.view, DirectoryEntry { content: self.content.clone(), ..entry })
    }
}
