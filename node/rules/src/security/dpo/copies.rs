//! A patient asks for a copy of their data. The data protection officer cannot read charts, so the request names one clinician
//! who may.

use super::cases::{
    Attribution, PrivacyCase, check_case_id, load_case, next_case_number, privacy_case, right_on_case, save_case,
};
use crate::base::id::{ActorId, MatterId, PatientId};
use crate::base::time::ClusterTime;
use crate::base::view::View;
use crate::clinic::imports::is_erased_or_hidden;
use crate::clinic::patients::rows::patient;
use crate::clinic::people::rows::{PersonRow, person};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::limits::{check_time_range, reject_if};
use crate::model::outcome::{ObjectKind, Rejection};
use crate::model::row::ViewResult;
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult};
use crate::model::values::{Actor, Role};
use minicbor::{Decode, Encode};

/// The clinician's permission lasts twice the legal deadline. A forgotten request must not keep a chart open for years.
const EXPORT_PERMISSION_MS: i64 = 30 * 86_400_000;

/// A patient's request for a copy of their data.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct CopyRequestRow {
    /// See [`PrivacyCase`].
    #[n(0)]
    pub number: u32,
    #[n(1)]
    pub request: OpenCopy,
    #[n(2)]
    pub opened: Attribution,
    /// When the last complete export was made.
    #[n(3)]
    pub exported_at: Option<ClusterTime>,
    /// Who ended the request, and whether the patient received the copy.
    #[n(4)]
    pub ended: Option<(Attribution, bool)>,
}

impl PrivacyCase for CopyRequestRow {
    const KIND: u8 = 0;

    fn number(&self) -> u32 {
        self.number
    }

    fn object(&self) -> Object {
        Object::CopyRequest(self.request.id)
    }
}

impl CopyRequestRow {
    /// The end of the clinician's permission, unless the request ends earlier.
    #[must_use]
    pub fn permitted_until(&self) -> ClusterTime {
        ClusterTime::saturating_from_millis(self.opened.at.millis().saturating_add(EXPORT_PERMISSION_MS))
    }

    /// Whether this actor may read the whole copy now.
    #[must_use]
    pub fn permits_export(&self, actor: &Actor, now: ClusterTime) -> bool {
        let is_named = actor.id == self.request.clinician && actor.role == Role::Clinician;
        is_named && self.ended.is_none() && now < self.permitted_until()
    }
}

/// The data protection officer opens a patient's request for a copy of their data.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct OpenCopy {
    /// Chosen at random.
    #[n(0)]
    pub id: MatterId,
    /// Any registration of the person.
    #[n(1)]
    pub patient: PatientId,
    /// A person or a certificate. The node has checked the role of a certificate.
    #[n(2)]
    pub clinician: ActorId,
    /// When the patient asked. The stored time is capped at the time at which the request is opened.
    #[n(3)]
    pub received_at: ClusterTime,
}

impl Rule for OpenCopy {
    fn required_right(&self, _: &dyn View) -> ViewResult<Right> {
        let right = Right::new(Module::Privacy, Action::Create, Object::CopyRequest(self.id));
        Ok(Right { patient: Some(self.patient), ..right })
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_case_id(self.id).and(check_time_range(&[self.received_at]))
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let number = match next_case_number::<CopyRequestRow>(context.view, Object::CopyRequest(self.id))? {
            Ok(number) => number,
            Err(effects) => return Ok(effects),
        };
        patient(context.view, self.patient)?.ok_or(Rejection::Unknown { what: ObjectKind::Patient })?;
        reject_if(is_erased_or_hidden(context.view, self.patient)?, Rejection::PatientErased)?;
        let is_unfit = |row: PersonRow| row.ended_at.is_some() || !row.duties().roles().contains(&Role::Clinician);
        reject_if(person(context.view, self.clinician)?.is_some_and(is_unfit), Rejection::NoClinician)?;
        let request = Self { received_at: self.received_at.min(context.now), ..*self };
        let opened = Attribution::from_context(context);
        Ok(save_case(&CopyRequestRow { number, request, opened, exported_at: None, ended: None }))
    }
}

/// Records that the named clinician has exported the whole copy for the request with this number.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct NoteExported(#[n(0)] pub u32);

impl Rule for NoteExported {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_copy_request(view, self.0, Action::Commit)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = privacy_case::<CopyRequestRow>(context.view, self.0)?
            .filter(|row| row.permits_export(&context.actor, context.now));
        Ok(save_case(&CopyRequestRow { exported_at: Some(context.now), ..row.ok_or(Rejection::Denied)? }))
    }
}

/// The data protection officer ends a copy request.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
pub struct EndCopy {
    #[n(0)]
    pub number: u32,
    /// `false` cancels the request.
    #[n(1)]
    pub is_delivered: bool,
}

impl Rule for EndCopy {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_copy_request(view, self.number, Action::Amend)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let row = load_case::<CopyRequestRow>(context.view, self.number)?;
        match row.ended {
            Some((_, is_delivered)) if is_delivered == self.is_delivered => Ok(Effects::unchanged(self.number)),
            None if !self.is_delivered || row.exported_at.is_some() => Ok(save_case(&CopyRequestRow {
                ended: Some((Attribution::from_context(context), self.is_delivered)),
                ..row
            })),
            _ => Err(Rejection::WrongStage.into()),
        }
    }
}

/// The right names the patient, so that the patient's own audit trail shows each step.
fn right_on_copy_request(view: &dyn View, number: u32, action: Action) -> ViewResult<Right> {
    let patient = privacy_case::<CopyRequestRow>(view, number)?.map(|row| row.request.patient);
    Ok(Right { patient, ..right_on_case::<CopyRequestRow>(view, number, action)? })
}
