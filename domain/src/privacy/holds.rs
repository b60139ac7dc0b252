//! Legal holds. One officer sets a hold, and two people lift it.

use super::rows::{self, HoldRow};
use crate::bounds::contents;
use crate::id::PatientId;
use crate::level::LEVEL_HISTORIES;
use crate::outcome::{Rejection, What};
use crate::patients::rows::patient;
use crate::people;
use crate::rule::{Case, Done, Right, Rule, Ruling};
use crate::terms::Sealed;
use crate::trail::{Action, Module, Object};
use crate::view::{Changes, View, ViewFault};
use minicbor::{Decode, Encode};

/// Sets a hold with its sealed reason. Setting it again replaces the reason, and forgets a first person who would lift it.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SetHold(#[n(0)] pub PatientId, #[n(1)] pub Sealed);

impl Rule for SetHold {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right { patient: Some(self.0), ..Right::new(Module::Privacy, Action::Block, Object::Patient(self.0)) })
    }

    fn level(&self) -> u32 {
        LEVEL_HISTORIES
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        if self.1.0.is_empty() { Err(Rejection::ReasonMissing) } else { contents(&[&self.1]) }
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        if patient(case.view, self.0)?.ok_or(Rejection::Unknown { what: What::Patient })?.erased_at.is_some() {
            return Err(Rejection::PatientErased.into());
        }
        let row = HoldRow { at: case.at, by: case.actor, reason: self.1.clone(), lifted_by: None };
        Ok(Done::row(rows::hold_key(self.0), &row))
    }
}

/// One person's agreement to lift a hold. The version of the outcome is 1 while it needs a second person, and then 2.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct LiftHold(#[n(0)] pub PatientId);

impl Rule for LiftHold {
    fn right(&self, _: &dyn View) -> Result<Right, ViewFault> {
        Ok(Right { patient: Some(self.0), ..Right::new(Module::Privacy, Action::Revoke, Object::Patient(self.0)) })
    }

    fn level(&self) -> u32 {
        LEVEL_HISTORIES
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        Ok(())
    }

    fn decide(&self, case: &Case<'_>) -> Ruling {
        people::check_own_session(case.view, &case.actor)?;
        let row = rows::hold(case.view, self.0)?.ok_or(Rejection::NotThisStep)?;
        match row.lifted_by {
            None => Ok(Done::row(rows::hold_key(self.0), &HoldRow { lifted_by: Some(case.actor), ..row })),
            Some(first) if first.id == case.actor.id => Err(Rejection::NeedsSecondPerson.into()),
            Some(_) => Ok(Done::changed(2, Changes::from([(rows::hold_key(self.0), None)]))),
        }
    }
}
