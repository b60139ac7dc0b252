//! Registering a unit, a professional and a room.

use super::rows::{self, PractitionerRow, RoomRow, UnitRow};
use crate::base::id::{PractitionerId, RoomId, UnitId};
use crate::base::view::{Changes, View, ViewFault};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::LEVEL_4;
use crate::model::limits::{check_contents, check_ids, is_name, require};
use crate::model::outcome::{Field, ObjectKind, Rejection};
use crate::model::row::{mark, put};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::model::values::Sealed;
use crate::ops::keys;
use crate::ops::keys::rows::{KeyOwner, WrappedKey};
use minicbor::{Decode, Encode};

/// Registers a unit. A slug that another unit has is rejected with `Exists`.
pub(crate) struct RegisterUnit<'a> {
    pub(crate) unit: &'a UnitId,
    pub(crate) slug: &'a str,
    pub(crate) key: &'a WrappedKey,
    pub(crate) content: &'a Sealed,
}

impl Rule for RegisterUnit<'_> {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(right_in(*self.unit, Object::Unit(*self.unit)))
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_ids(&[self.unit.is_nil(), self.key.key_id.is_nil()])?;
        require(is_name(self.slug), Field::Slug)?;
        check_contents(&[&self.key.frame, self.content])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let id = *self.unit;
        if let Some(row) = rows::unit(context.view, id)? {
            return unchanged_if(row.slug == self.slug, ObjectKind::Unit);
        }
        if rows::unit_by_slug(context.view, self.slug)?.is_some() {
            return Err(Rejection::Exists { what: ObjectKind::Unit }.into());
        }
        keys::check_wrapped(context.view, self.key)?;
        let row = UnitRow {
            slug: self.slug.to_owned(),
            registered_at: context.at,
            registered_by: context.actor.id,
            content: self.content.clone(),
            retired_at: None,
        };
        let mut changes = Changes::new();
        put(&mut changes, rows::unit_key(id), &row);
        put(&mut changes, rows::unit_slug_key(self.slug), &id);
        keys::store_data_key(context.view, &mut changes, KeyOwner::Unit(id), self.key)?;
        Ok(Effects::changed(1, changes))
    }
}

pub(crate) struct RegisterPractitioner<'a> {
    pub(crate) practitioner: &'a PractitionerId,
    pub(crate) unit: &'a UnitId,
    pub(crate) content: &'a Sealed,
}

impl Rule for RegisterPractitioner<'_> {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(right_in(*self.unit, Object::Practitioner(*self.practitioner)))
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_ids(&[self.practitioner.is_nil()])?;
        check_contents(&[self.content])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let (id, unit) = (*self.practitioner, *self.unit);
        if let Some(row) = rows::practitioner(context.view, id)? {
            return unchanged_if(row.unit == unit, ObjectKind::Practitioner);
        }
        if rows::unit(context.view, unit)?.is_none() {
            return Err(Rejection::Unknown { what: ObjectKind::Unit }.into());
        }
        let registered_at = context.at;
        let registered_by = context.actor.id;
        let row =
            PractitionerRow { unit, registered_at, registered_by, content: self.content.clone(), retired_at: None };
        let mut changes = Changes::new();
        put(&mut changes, rows::practitioner_key(id), &row);
        mark(&mut changes, rows::practitioner_by_unit_key(unit, id));
        Ok(Effects::changed(1, changes))
    }
}

pub(crate) struct RegisterRoom<'a> {
    pub(crate) room: &'a RoomId,
    pub(crate) unit: &'a UnitId,
    pub(crate) content: &'a Sealed,
}

impl Rule for RegisterRoom<'_> {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(right_in(*self.unit, Object::Room(*self.room)))
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_ids(&[self.room.is_nil()])?;
        check_contents(&[self.content])
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let (id, unit) = (*self.room, *self.unit);
        if let Some(row) = rows::room(context.view, id)? {
            return unchanged_if(row.unit == unit, ObjectKind::Room);
        }
        if rows::unit(context.view, unit)?.is_none() {
            return Err(Rejection::Unknown { what: ObjectKind::Unit }.into());
        }
        let registered_at = context.at;
        let registered_by = context.actor.id;
        let row = RoomRow { unit, registered_at, registered_by, content: self.content.clone(), retired_at: None };
        let mut changes = Changes::new();
        put(&mut changes, rows::room_key(id), &row);
        mark(&mut changes, rows::room_by_unit_key(unit, id));
        Ok(Effects::changed(1, changes))
    }
}

/// Sets the time zone in which people read a unit's agenda, such as `America/Manaus`.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SetUnitZone(#[n(0)] pub UnitId, #[n(1)] pub String);

impl Rule for SetUnitZone {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right { action: Action::Amend, ..right_in(self.0, Object::Unit(self.0)) })
    }

    fn level(&self) -> u32 {
        LEVEL_4
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        crate::model::limits::check_reason(&self.1)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        rows::unit(context.view, self.0)?.ok_or(Rejection::Unknown { what: ObjectKind::Unit })?;
        let mut changes = Changes::new();
        put(&mut changes, rows::unit_zone_key(self.0), &self.1);
        Ok(Effects::changed(1, changes))
    }
}

fn right_in(unit: UnitId, object: Object) -> Right {
    Right { unit: Some(unit), ..Right::new(Module::Directory, Action::Create, object) }
}

fn unchanged_if(same: bool, what: ObjectKind) -> RuleResult {
    if same { Ok(Effects::unchanged(1)) } else { Err(Rejection::Exists { what }.into()) }
}
