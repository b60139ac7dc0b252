//! The properties of a draft that the outbox needs: its action, its object, and the version that it saw.

use crate::pipeline::Draft;
use plantao_node_rules::clinic::agenda::Slot;
use plantao_node_rules::clinic::audit::Object;
use plantao_node_rules::clinic::provisional::OutboxAction;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::{Command, PatientId, View, rows};

impl Draft {
    /// Returns the draft's action, and the object that the audit trail names. It is `None` if the draft needs a majority.
    pub(crate) fn action_and_object(&self) -> Option<(OutboxAction, Object)> {
        let description = self.description();
        let action =
            description.outbox.filter(|action| !matches!(self, Self::Plain(_)) || needs_no_encryption(*action));
        action.zip(description.object)
    }

    /// Whether the draft creates version 1 of its object.
    pub(crate) fn is_creation(&self) -> bool {
        self.description().is_creation
    }

    /// Returns the slot that the draft asks for.
    pub fn slot(&self) -> Option<Slot> {
        match self {
            Self::Book { slot, .. } | Self::Move { slot, .. } => Some(*slot),
            Self::Unit { .. }
            | Self::Practitioner { .. }
            | Self::Room { .. }
            | Self::Patient { .. }
            | Self::AmendPatient { .. }
            | Self::ChangeState { .. }
            | Self::BookingText { .. }
            | Self::Record { .. }
            | Self::AmendRecord { .. }
            | Self::WithdrawRecord { .. }
            | Self::Consent { .. }
            | Self::RevokeConsent { .. }
            | Self::WithdrawFile(..)
            | Self::Plain(..)
            | Self::Invite(..)
            | Self::AmendPerson(..)
            | Self::Rename(..)
            | Self::BreakGlass(..)
            | Self::BookingDocument { .. }
            | Self::Hold(..)
            | Self::Block(..) => None,
        }
    }

    pub(crate) fn seen_version(&self) -> Option<u32> {
        self.description().seen_version
    }

    pub(crate) fn set_seen_version(&mut self, version: u32) {
        match self {
            Self::AmendPatient { seen_version, .. }
            | Self::Move { seen_version, .. }
            | Self::ChangeState { seen_version, .. }
            | Self::BookingText { seen_version, .. }
            | Self::AmendRecord { seen_version, .. }
            | Self::RevokeConsent { seen_version, .. } => *seen_version = version,
            Self::WithdrawRecord { seen_version, document_of, .. } => {
                (*seen_version, *document_of) = (version, version)
            }
            Self::Plain(Command::AmendAppointment(amend)) => amend.seen_version = version,
            Self::Unit { .. }
            | Self::Practitioner { .. }
            | Self::Room { .. }
            | Self::Patient { .. }
            | Self::Book { .. }
            | Self::Record { .. }
            | Self::Consent { .. }
            | Self::WithdrawFile(..)
            | Self::Plain(..)
            | Self::Invite(..)
            | Self::AmendPerson(..)
            | Self::Rename(..)
            | Self::BreakGlass(..)
            | Self::BookingDocument { .. }
            | Self::Hold(..)
            | Self::Block(..) => {}
        }
    }
}

/// Whether an outbox accepts the action as a finished command. Other actions are encrypted at delivery, for the version that
/// their object has then.
const fn needs_no_encryption(action: OutboxAction) -> bool {
    match action {
        OutboxAction::AmendBooking | OutboxAction::EndAccess | OutboxAction::SignIn | OutboxAction::NoteName => true,
        OutboxAction::RegisterPatient
        | OutboxAction::AmendPatient
        | OutboxAction::Book
        | OutboxAction::Move
        | OutboxAction::ChangeState
        | OutboxAction::AddRecord
        | OutboxAction::AmendRecord
        | OutboxAction::WithdrawRecord
        | OutboxAction::GrantConsent
        | OutboxAction::RevokeConsent
        | OutboxAction::AddFile
        | OutboxAction::Emergency => false,
    }
}

/// Returns an object's current version in `view`, and its patient.
pub(crate) fn version_and_patient(view: &dyn View, object: Object) -> ViewResult<Option<(u32, PatientId)>> {
    Ok(match object {
        Object::Patient(id) => rows::patient(view, id)?.map(|row| (row.version, id)),
        Object::Appointment(id) => rows::appointment(view, id)?.map(|row| (row.version, row.patient)),
        Object::Record(id) => rows::record(view, id)?.map(|row| (row.version, row.patient)),
        Object::Consent(id) => rows::consent(view, id)?.map(|row| (row.version, row.patient)),
        _ => None,
    })
}

/// Returns the patient whose data a draft concerns.
pub(crate) fn patient_of(view: &dyn View, draft: &Draft, object: Object) -> ViewResult<Option<PatientId>> {
    Ok(match draft.description().patient {
        None => version_and_patient(view, object)?.map(|(_, patient)| patient),
        named => named,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::samples::sample_commands;
    use plantao_node_rules::clinic::agenda::BookingAmendment;
    use plantao_node_rules::clinic::agenda::{Book, ChangeAppointmentState, MoveAppointment};
    use plantao_node_rules::clinic::consents::{GrantConsent, RevokeConsent};
    use plantao_node_rules::clinic::directory::{RegisterPractitioner, RegisterRoom, RegisterUnit};
    use plantao_node_rules::clinic::patients::{AmendPatient, RegisterPatient};
    use plantao_node_rules::clinic::people::BreakGlass;
    use plantao_node_rules::clinic::records::WithdrawRecord;
    use plantao_node_rules::clinic::records::{AddRecord, AmendRecord};
    use plantao_node_rules::security::privacy::SetHold;
    use std::collections::BTreeSet;

    /// Returns the draft that would produce this command, with empty content.
    fn draft_for_command(command: Command) -> Draft {
        let (reason, document, encaixe_reason) = (String::new(), Vec::new(), None);
        match command {
            Command::RegisterUnit(RegisterUnit { unit: id, slug, .. }) => {
                Draft::Unit { id, slug, content: Default::default() }
            }
            Command::RegisterPractitioner(RegisterPractitioner { practitioner: id, unit, .. }) => {
                Draft::Practitioner { id, unit, content: Default::default() }
            }
            Command::RegisterRoom(RegisterRoom { room: id, unit, .. }) => {
                Draft::Room { id, unit, content: Default::default() }
            }
            Command::RegisterPatient(RegisterPatient { patient: id, unit, .. }) => {
                Draft::Patient { id, unit, content: Default::default() }
            }
            Command::AmendPatient(AmendPatient { patient: id, seen_version, .. }) => {
                Draft::AmendPatient { id, seen_version, content: Default::default(), reason }
            }
            Command::Book(Book { appointment: id, patient, slot, .. }) => {
                Draft::Book { id, patient, slot, encaixe_reason, document }
            }
            Command::MoveAppointment(MoveAppointment { appointment: id, seen_version, slot, .. }) => {
                Draft::Move { id, seen_version, slot, encaixe_reason }
            }
            Command::ChangeAppointmentState(ChangeAppointmentState {
                appointment: id, seen_version, state, ..
            }) => Draft::ChangeState { id, seen_version, state, reason },
            Command::AmendAppointment(amend) if let BookingAmendment::Text(_, kind) = amend.amendment => {
                Draft::BookingText {
                    id: amend.appointment,
                    seen_version: amend.seen_version,
                    text: String::new(),
                    kind,
                }
            }
            Command::AmendAppointment(amend) if matches!(amend.amendment, BookingAmendment::Document(..)) => {
                Draft::BookingDocument { id: amend.appointment, seen_version: amend.seen_version, document }
            }
            Command::AddRecord(AddRecord { record: id, patient, unit, kind, authored_at, .. }) => {
                Draft::Record { id, patient, unit, kind, authored_at, document }
            }
            Command::AmendRecord(AmendRecord { record: id, seen_version, .. }) => {
                Draft::AmendRecord { id, seen_version, reason, document, authored_at: None }
            }
            Command::WithdrawRecord(WithdrawRecord { record: id, seen_version, undo, .. }) => {
                Draft::WithdrawRecord { id, seen_version, reason, undo, document_of: seen_version }
            }
            Command::GrantConsent(GrantConsent {
                consent: id,
                patient,
                unit,
                purposes,
                valid_from,
                valid_until,
                ..
            }) => Draft::Consent { id, patient, unit, purposes, valid_from, valid_until, document },
            Command::RevokeConsent(RevokeConsent { consent: id, seen_version, .. }) => {
                Draft::RevokeConsent { id, seen_version, reason }
            }
            Command::WithdrawFile(withdraw) => Draft::WithdrawFile(withdraw.image, reason),
            Command::InvitePerson(invite) => Draft::Invite(invite, Default::default()),
            Command::AmendPerson(amend) => Draft::AmendPerson(amend, None),
            Command::Rename(rename) => Draft::Rename(rename.entry, String::new()),
            Command::BreakGlass(BreakGlass(patient, _)) => Draft::BreakGlass(patient, reason),
            Command::SetHold(SetHold(patient, _)) => Draft::Hold(patient, reason),
            Command::BlockTime(blocking) => Draft::Block(blocking, reason),
            other => Draft::Plain(other),
        }
    }

    #[test]
    fn draft_and_command_agree_on_action_object_and_version() {
        let mut sampled = BTreeSet::new();
        for command in sample_commands() {
            let stored = minicbor::to_vec(draft_for_command(command.clone())).unwrap();
            // A draft is stored as `[number, [fields…]]`.
            sampled.insert(minicbor::decode::<u8>(&stored[1..]).unwrap());
            let (mut draft, described) = (minicbor::decode::<Draft>(&stored).unwrap(), command.description());
            assert_eq!(draft.description(), described, "{command:?}");
            assert_eq!(draft.action_and_object().map(|(action, _)| action), described.outbox, "{command:?}");
            if described.outbox.is_some() {
                draft.set_seen_version(77);
                assert_eq!(draft.seen_version(), described.seen_version.and(Some(77)), "{command:?}");
            }
        }
        let is_variant = |number: &u8| {
            let without_fields = minicbor::to_vec((number, [0_u8; 0])).unwrap();
            !minicbor::decode::<Draft>(&without_fields).is_err_and(|fault| fault.is_unknown_variant())
        };
        assert_eq!(sampled, (0..=u8::MAX).filter(is_variant).collect(), "each draft needs an arm in `draft_of`");
    }
}
