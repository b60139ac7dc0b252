//! The file of a security incident. Its entries are append-only, and its head row holds the state that results from them.
//!
//! A file can be closed without the declaration to the ANPD or a required note, so that scripts that close files keep working.
//! The declaration stays due, the report lists the missing notes, and a closed file accepts both. The texts are encrypted with
//! the key for people's names, so no erasure makes them unreadable.

use super::affected::AffectedScope;
use super::alerts::{self, AlertRow};
use super::cases::{Attribution, PrivacyCase, check_case_id, load_case, next_case_number, right_on_case, save_case};
use super::settings::{PrivacySettings, privacy_settings};
use crate::base::id::MatterId;
use crate::base::time::ClusterTime;
use crate::base::view::{Order, View};
use crate::model::audit_entry::{Action, Module, Object};
use crate::model::level::{LEVEL_5, LEVEL_6, level};
use crate::model::limits::{check_time_range, reject_if, require};
use crate::model::outcome::{Field, Rejection};
use crate::model::row::{KeyRange, ViewResult, key, prefix, put, read_range};
use crate::model::rule::{Effects, Right, Rule, RuleContext, RuleResult, requires_right};
use crate::model::values::Sealed;
use minicbor::{Decode, Encode};

/// The limit on one entry's text, chosen so that a whole file with its report and drafts fits into one response.
pub const TEXT_BYTES_MAX: usize = 6_000;
const SEALED_BYTES_MAX: usize = TEXT_BYTES_MAX + 256;
const ENTRIES_MAX: u32 = 200;
/// Only decisions may go beyond this many entries, so that a full file can still be closed.
const NOTES_MAX: u32 = 180;

/// The head row of an incident's file.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct IncidentRow {
    /// See [`PrivacyCase`].
    #[n(0)]
    pub number: u32,
    /// The command that opened the file.
    #[n(1)]
    pub opening: OpenIncident,
    #[n(2)]
    pub opened: Attribution,
    /// When the clinic learnt of the incident. The deadline counts from this time.
    #[n(3)]
    pub known_at: ClusterTime,
    /// The phase of the latest note.
    #[n(4)]
    pub phase: ResponsePhase,
    /// The latest scope, with its count of affected patients.
    #[n(5)]
    pub scope: Option<(AffectedScope, AffectedCounts)>,
    /// Holds each decision at most once.
    #[n(6)]
    pub decisions: Vec<(IncidentDutyStep, ClusterTime)>,
    /// The number of entries in the file.
    #[n(7)]
    pub incident_entries: u32,
    /// The settings at the time the file was closed, so that later settings do not move its deadline.
    #[n(8)]
    pub settings_at_close: Option<PrivacySettings>,
}

/// The phases of a response, in their usual order.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum ResponsePhase {
    #[n(0)]
    Identification,
    #[n(1)]
    Containment,
    #[n(2)]
    Eradication,
    #[n(3)]
    Recovery,
    #[n(4)]
    Communication,
    /// The assessment of the risk and the possible harm. Level 6.
    #[n(5)]
    Assessment,
}

/// A step that settles a legal duty of the incident response.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Encode, Decode)]
#[cbor(index_only)]
pub enum IncidentDutyStep {
    #[n(0)]
    RegulatorNotified,
    #[n(1)]
    RegulatorNotifiedInPart,
    #[n(2)]
    SupplementSent,
    /// The patients were notified. A new scope that may add patients withdraws this decision.
    #[n(3)]
    PatientsNotified,
    /// The officer finds no relevant risk. A later notice overrules this decision, and so does replacing the scope.
    #[n(4)]
    NoNotice,
    #[n(5)]
    Closed,
    /// The ANPD has received the declaration that the patients were notified. A closed file accepts this too. Level 6.
    #[n(6)]
    DeclarationSent,
}

/// The patients in a scope, as the node counted them when the officer set the scope.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AffectedCounts {
    #[n(0)]
    pub patients: u32,
    #[n(1)]
    pub minors: u32,
    #[n(2)]
    pub elderly: u32,
    #[n(3)]
    pub without_age: u32,
}

/// The effect of one entry on an incident's file.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub enum IncidentStep {
    /// Only adds the entry's text.
    #[n(0)]
    Note(#[n(0)] ResponsePhase),
    /// Replaces the scope.
    #[n(1)]
    Scope(#[n(0)] AffectedScope, #[n(1)] AffectedCounts),
    /// Settles a duty.
    #[n(2)]
    Decide(#[n(0)] IncidentDutyStep),
    /// Corrects the time at which the clinic learnt of the incident.
    #[n(3)]
    Known(#[n(0)] ClusterTime),
    /// Settles a duty that was met at this earlier time. Level 6.
    #[n(4)]
    Decided(#[n(0)] IncidentDutyStep, #[n(1)] ClusterTime),
}

/// One immutable entry of an incident's file.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct IncidentEntryRow {
    #[n(0)]
    pub entry: AddIncidentEntry,
    #[n(1)]
    pub signed: Attribution,
}

impl PrivacyCase for IncidentRow {
    const KIND: u8 = 2;

    fn number(&self) -> u32 {
        self.number
    }

    fn object(&self) -> Object {
        Object::Incident(self.opening.id)
    }
}

impl IncidentRow {
    /// Returns when the decision was carried out, or else when the officer recorded it.
    #[must_use]
    pub fn decided_at(&self, decision: IncidentDutyStep) -> Option<ClusterTime> {
        self.decisions.iter().find(|(one, _)| *one == decision).map(|(_, at)| *at)
    }

    /// Returns the time of the first notice to the ANPD, complete or partial.
    #[must_use]
    pub fn regulator_notified_at(&self) -> Option<ClusterTime> {
        self.decided_at(IncidentDutyStep::RegulatorNotified)
            .or(self.decided_at(IncidentDutyStep::RegulatorNotifiedInPart))
    }

    /// Whether the officer has decided against notices, and sent none since.
    #[must_use]
    pub fn has_decided_against_notices(&self) -> bool {
        let has_notified =
            self.regulator_notified_at().or(self.decided_at(IncidentDutyStep::PatientsNotified)).is_some();
        self.decided_at(IncidentDutyStep::NoNotice).is_some() && !has_notified
    }

    /// Whether the ANPD or the patients must still be notified.
    #[must_use]
    pub fn owes_notices(&self) -> bool {
        !self.has_decided_against_notices()
            && self.regulator_notified_at().and(self.decided_at(IncidentDutyStep::PatientsNotified)).is_none()
    }

    /// The time of a preliminary notice that still lacks its supplement.
    #[must_use]
    pub fn owes_supplement_since(&self) -> Option<ClusterTime> {
        self.decided_at(IncidentDutyStep::RegulatorNotifiedInPart)
            .filter(|_| self.decided_at(IncidentDutyStep::SupplementSent).is_none())
    }

    /// Whether the patients were notified, and the ANPD has not yet received the declaration of that.
    #[must_use]
    pub fn owes_anpd_declaration(&self) -> bool {
        self.decided_at(IncidentDutyStep::PatientsNotified).is_some()
            && self.decided_at(IncidentDutyStep::DeclarationSent).is_none()
    }

    /// Whether the file is open and nothing is missing in it.
    #[must_use]
    pub fn can_close(&self) -> bool {
        let is_settled = !self.owes_notices() && self.owes_supplement_since().is_none();
        is_settled && self.scope.is_some() && self.decided_at(IncidentDutyStep::Closed).is_none()
    }

    fn apply_step(&mut self, step: &IncidentStep, at: ClusterTime, level: u32) -> Result<(), Rejection> {
        let (step, at) = match *step {
            IncidentStep::Decided(decision, decided_at) => (&IncidentStep::Decide(decision), decided_at.min(at)),
            _ => (step, at),
        };
        let may_follow_closing =
            matches!(step, IncidentStep::Note(_) | IncidentStep::Decide(IncidentDutyStep::DeclarationSent));
        let entries_max = if matches!(step, IncidentStep::Decide(_)) { ENTRIES_MAX } else { NOTES_MAX };
        require(self.incident_entries < entries_max, Field::Content)?;
        let is_closed = self.decided_at(IncidentDutyStep::Closed).is_some();
        reject_if(is_closed && !may_follow_closing, Rejection::IncidentIncomplete)?;
        match step {
            IncidentStep::Note(phase) => self.phase = *phase,
            IncidentStep::Scope(scope, affected) => {
                if let Some((before, counted)) = self.scope.replace((scope.clone(), *affected)) {
                    self.decisions.retain(|(decision, _)| *decision != IncidentDutyStep::NoNotice);
                    // The same scope has more patients once a unit that was cut off has reported its reads.
                    if !before.covers(scope) || affected.patients > counted.patients {
                        self.reopen_notices();
                    }
                } else if level >= LEVEL_6 && affected.patients > 0 {
                    // Notices that were sent before the first scope was set did not cover these patients.
                    self.reopen_notices();
                }
            }
            IncidentStep::Known(known_at) => self.known_at = at.min(*known_at),
            IncidentStep::Decide(IncidentDutyStep::Closed) if !self.can_close() => {
                return Err(Rejection::IncidentIncomplete);
            }
            IncidentStep::Decide(decision) if !self.may_decide(*decision) => return Err(Rejection::WrongStage),
            IncidentStep::Decide(decision) | IncidentStep::Decided(decision, _) => self.decisions.push((*decision, at)),
        }
        self.incident_entries += 1;
        Ok(())
    }

    /// Reopens the duties because the notices sent so far miss patients. Those must be notified, and the ANPD needs a
    /// supplement.
    fn reopen_notices(&mut self) {
        use IncidentDutyStep::{DeclarationSent, PatientsNotified, RegulatorNotified, SupplementSent};
        self.decisions.retain(|(decision, _)| !matches!(decision, PatientsNotified | SupplementSent | DeclarationSent));
        for (decision, _) in self.decisions.iter_mut().filter(|(decision, _)| *decision == RegulatorNotified) {
            *decision = IncidentDutyStep::RegulatorNotifiedInPart;
        }
    }

    fn may_decide(&self, decision: IncidentDutyStep) -> bool {
        match decision {
            IncidentDutyStep::RegulatorNotified | IncidentDutyStep::RegulatorNotifiedInPart => {
                self.regulator_notified_at().is_none()
            }
            IncidentDutyStep::SupplementSent => self.owes_supplement_since().is_some(),
            IncidentDutyStep::DeclarationSent => self.owes_anpd_declaration(),
            IncidentDutyStep::NoNotice => self.decisions.is_empty(),
            IncidentDutyStep::PatientsNotified | IncidentDutyStep::Closed => self.decided_at(decision).is_none(),
        }
    }
}

/// All entries of one file, the oldest first.
pub fn incident_entries(view: &dyn View, number: u32) -> ViewResult<Vec<IncidentEntryRow>> {
    let range = KeyRange::with_prefix(key(prefix::INCIDENT_ENTRY, &[&number.to_be_bytes()]));
    read_range(view, range, Order::Ascending, ENTRIES_MAX as usize)
}

/// The data protection officer opens an incident's file.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct OpenIncident {
    /// Chosen at random.
    #[n(0)]
    pub id: MatterId,
    #[n(1)]
    pub title: Sealed,
    /// When the clinic learnt of the incident.
    #[n(2)]
    pub known_at: ClusterTime,
    /// The incident is an exercise: nothing has happened, and nobody is really notified.
    #[n(3)]
    pub is_practice: bool,
    /// The number of the alert from which the incident is opened.
    #[n(4)]
    pub alert: Option<u32>,
}

impl Rule for OpenIncident {
    requires_right!(Module::Privacy, Action::Create, Object::Incident(self.id));

    fn check_limits(&self) -> Result<(), Rejection> {
        check_case_id(self.id).and(check_time_range(&[self.known_at]))?;
        // An exercise must not make a real alert look settled.
        require(!(self.is_practice && self.alert.is_some()), Field::Kind)?;
        require((1..=SEALED_BYTES_MAX).contains(&self.title.as_bytes().len()), Field::Content)
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let number = match next_case_number::<IncidentRow>(context.view, Object::Incident(self.id))? {
            Ok(number) => number,
            Err(effects) => return Ok(effects),
        };
        let mut effects = save_case(&IncidentRow {
            number,
            opening: self.clone(),
            opened: Attribution::from_context(context),
            known_at: self.known_at.min(context.now),
            phase: ResponsePhase::Identification,
            scope: None,
            decisions: Vec::new(),
            incident_entries: 0,
            settings_at_close: None,
        });
        if let Some(alert) = self.alert {
            let row = load_case::<AlertRow>(context.view, alert)?;
            reject_if(row.incident.is_some(), Rejection::WrongStage)?;
            let row = AlertRow { incident: Some(number), ..row };
            // An officer may report an incident about her own login. The alert then still waits for somebody else.
            let is_waiting = row.reviewed.is_none() && row.usage.actor != Some(context.actor.id);
            let linked =
                if is_waiting { alerts::review_alert(context, row, Sealed::default())? } else { save_case(&row) };
            effects.changes.extend(linked.changes);
        }
        Ok(effects)
    }
}

/// The data protection officer adds an entry to an incident's file.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AddIncidentEntry {
    /// Chosen at random.
    #[n(0)]
    pub id: MatterId,
    /// The incident's number.
    #[n(1)]
    pub number: u32,
    #[n(2)]
    pub step: IncidentStep,
    /// Encrypted, or empty.
    #[n(3)]
    pub text: Sealed,
}

impl Rule for AddIncidentEntry {
    fn required_right(&self, view: &dyn View) -> ViewResult<Right> {
        right_on_case::<IncidentRow>(view, self.number, Action::Amend)
    }

    fn required_level(&self) -> u32 {
        match self.step {
            IncidentStep::Note(ResponsePhase::Assessment)
            | IncidentStep::Decide(IncidentDutyStep::DeclarationSent)
            | IncidentStep::Decided(..) => LEVEL_6,
            _ => LEVEL_5,
        }
    }

    fn check_limits(&self) -> Result<(), Rejection> {
        check_case_id(self.id).and(require(self.text.as_bytes().len() <= SEALED_BYTES_MAX, Field::Content))?;
        match &self.step {
            IncidentStep::Note(_)
            | IncidentStep::Known(_)
            | IncidentStep::Decide(IncidentDutyStep::NoNotice)
            | IncidentStep::Decided(IncidentDutyStep::NoNotice, _)
                if self.text.as_bytes().is_empty() =>
            {
                Err(Rejection::ReasonMissing)
            }
            IncidentStep::Decided(decision, at) => {
                require(*decision != IncidentDutyStep::Closed, Field::Kind).and(check_time_range(&[*at]))
            }
            IncidentStep::Scope(scope, _) => scope.check_limits(),
            _ => Ok(()),
        }
    }

    fn decide(&self, context: &RuleContext<'_>) -> RuleResult {
        let mut row = load_case::<IncidentRow>(context.view, self.number)?;
        if incident_entries(context.view, self.number)?.iter().any(|kept| kept.entry.id == self.id) {
            return Ok(Effects::unchanged(self.number));
        }
        row.apply_step(&self.step, context.now, level(context.view)?)?;
        if self.step == IncidentStep::Decide(IncidentDutyStep::Closed) {
            row.settings_at_close = Some(privacy_settings(context.view)?);
        }
        let mut effects = save_case(&row);
        let entry = IncidentEntryRow { entry: self.clone(), signed: Attribution::from_context(context) };
        let entry_key = key(prefix::INCIDENT_ENTRY, &[&self.number.to_be_bytes(), &row.incident_entries.to_be_bytes()]);
        put(&mut effects.changes, entry_key, &entry);
        Ok(effects)
    }
}
