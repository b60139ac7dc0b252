//! Registering a unit, a professional and a room.

use super::rows::{self, PractitionerRow, RoomRow, UnitRow};
use crate::base::id::{PractitionerId, RoomId, UnitId};
use crate::base::view::{Changes, View};
use crate::clinic::effects::unchanged_or_exists;
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{check_content_sizes, check_not_nil, is_valid_name, reject_if, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{ViewResult, put, put_marker};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleError, RuleResult};
use crate::model::values::Sealed;
use crate::ops::keys;
use crate::ops::keys::rows::{KeyOwner, WrappedKey};
use minicbor::{Decode, Encode};

/// Registers a unit. A slug that another unit has is rejected with `Exists`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RegisterUnit {
    #[n(0)]
    pub unit: UnitId,
    /// A unique name of 1 to 32 lowercase letters, digits and hyphens. It appears in certificates, so it must hold no
    /// personal data.
    #[n(1)]
    pub slug: String,
    /// The unit's data key.
    #[n(2)]
    pub key: WrappedKey,
    /// The unit's name, address and other details.
    #[n(3)]
    pub content: Sealed,
}

impl Rule for RegisterUnit {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        Ok(create_right_in_unit(self.unit, Object::Unit(self.unit)))
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.unit.is_nil(), self.key.key_id.is_nil()])?;
        require(is_valid_name(&self.slug), Field::Slug)?;
        check_content_sizes(&[&self.key.frame, &self.content])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let id = self.unit;
        if let Some(row) = rows::unit(context.view, id)? {
            return unchanged_or_exists(row.slug == self.slug, 1, ObjectKind::Unit);
        }
        let slug_owner = rows::unit_by_slug(context.view, &self.slug)?;
        reject_if(slug_owner.is_some(), Rejection::Exists { what: ObjectKind::Unit })?;
        keys::check_key_epoch(context.view, &self.key)?;
        let row = UnitRow {
            slug: self.slug.clone(),
            registered_at: context.now,
            registered_by: context.actor.id,
            content: self.content.clone(),
            retired_at: None,
        };
        let mut changes = Changes::new();
        put(&mut changes, rows::unit_row_key(id), &row);
        put(&mut changes, rows::unit_slug_row_key(&self.slug), &id);
        keys::store_data_key(context.view, &mut changes, KeyOwner::Unit(id), &self.key)?;
        Ok(Effects::changed(1, changes))
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RegisterPractitioner {
    #[n(0)]
    pub practitioner: PractitionerId,
    /// The unit in which the professional mainly works.
    #[n(1)]
    pub unit: UnitId,
    /// The professional's name and council number.
    #[n(2)]
    pub content: Sealed,
}

impl Rule for RegisterPractitioner {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        Ok(create_right_in_unit(self.unit, Object::Practitioner(self.practitioner)))
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_not_nil(&[self.practitioner.is_nil()])?;
        check_content_sizes(&[&self.content])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let (id, unit) = (self.practitioner, self.unit);
        if let Some(row) = rows::practitioner(context.view, id)? {
            return unchanged_or_exists(row.unit == unit, 1, ObjectKind::Practitioner);
        }
        check_unit_exists(context.view, unit)?;
        let registered_by = context.actor.id;
        let content = self.content.clone();
        let row = PractitionerRow { unit, registered_at: context.now, registered_by, content, retired_at: None };
        let mut changes = Changes::new();
        put(&mut changes, rows::practitioner_row_key(id), &row);
        put_marker(&mut changes, rows::practitioner_by_unit_key(unit, id));
        Ok(Effects::changed(1, changes))
    }
}

#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct RegisterRoom {
    #[n(0)]
    pub room: RoomId,
    #[n(1)]
    pub unit: UnitId,
    /// The room's name.
    #[n(2)]
    pub content: Sealed,
}

impl RegisterRoom {
    /// Decides the directory's part of the command. The whole rule is in `agenda`, because a new room also gets blocks.
    pub(crate) fn decide_registration(&self, context: &RuleContext<'_>) -> RuleResult {
        let (id, unit) = (self.room, self.unit);
        if let Some(row) = rows::room(context.view, id)? {
            return unchanged_or_exists(row.unit == unit, 1, ObjectKind::Room);
        }
        check_unit_exists(context.view, unit)?;
        let registered_by = context.actor.id;
        let content = self.content.clone();
        let row = RoomRow { unit, registered_at: context.now, registered_by, content, retired_at: None };
        let mut changes = Changes::new();
        put(&mut changes, rows::room_row_key(id), &row);
        put_marker(&mut changes, rows::room_by_unit_key(unit, id));
        Ok(Effects::changed(1, changes))
    }
}

/// Sets the time zone in which people read a unit's agenda, such as `America/Manaus`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SetUnitZone(#[n(0)] pub UnitId, #[n(1)] pub String);

impl Rule for SetUnitZone {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        Ok(Right { action: Action::Amend, ..create_right_in_unit(self.0, Object::Unit(self.0)) })
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        crate::model::limits::check_reason(&self.1)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        check_unit_exists(context.view, self.0)?;
        Ok(Effects::row(1, rows::unit_zone_row_key(self.0), &self.1))
    }
}

pub(crate) fn create_right_in_unit(unit: UnitId, object: Object) -> Right {
    Right { unit: Some(unit), ..Right::new(Module::Directory, Action::Create, object) }
}

pub(crate) fn check_unit_exists(view: &dyn View, unit: UnitId) -> Result<(), RuleError> {
    Ok(reject_if(rows::unit(view, unit)?.is_none(), Rejection::Unknown { what: ObjectKind::Unit })?)
}
