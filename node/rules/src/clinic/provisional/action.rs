//! The kinds of work that a unit accepts while it is cut off.

use super::{LostAccessPolicy, PendingItemTopic};

/// The kind of a provisional request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OutboxAction {
    RegisterPatient,
    AmendPatient,
    Book,
    Move,
    ChangeState,
    AmendBooking,
    AddRecord,
    AmendRecord,
    WithdrawRecord,
    GrantConsent,
    RevokeConsent,
    AddFile,
    Emergency,
    EndAccess,
    /// Includes a failed sign-in, an unlock and a sign-out.
    SignIn,
    NoteName,
}

impl OutboxAction {
    /// Returns the name that operators and scripts see.
    pub const fn name(self) -> &'static str {
        match self {
            Self::RegisterPatient => "register_patient",
            Self::AmendPatient => "amend_patient",
            Self::Book => "book",
            Self::Move => "move",
            Self::ChangeState => "change_state",
            Self::AmendBooking => "amend_booking",
            Self::AddRecord => "add_record",
            Self::AmendRecord => "amend_record",
            Self::WithdrawRecord => "withdraw_record",
            Self::GrantConsent => "grant_consent",
            Self::RevokeConsent => "revoke_consent",
            Self::AddFile => "add_file",
            Self::Emergency => "emergency",
            Self::EndAccess => "end_access",
            Self::SignIn => "sign_in",
            Self::NoteName => "note_name",
        }
    }

    /// Returns how delivery treats such a request if its author has lost their access.
    pub(crate) const fn lost_access_policy(self) -> LostAccessPolicy {
        match self {
            Self::RegisterPatient | Self::Book | Self::AddRecord | Self::AddFile => LostAccessPolicy::Adds,
            Self::GrantConsent | Self::RevokeConsent | Self::Emergency => LostAccessPolicy::Adds,
            Self::AmendPatient | Self::Move | Self::ChangeState | Self::AmendBooking => LostAccessPolicy::Changes,
            Self::AmendRecord | Self::WithdrawRecord | Self::EndAccess => LostAccessPolicy::Changes,
            Self::SignIn | Self::NoteName => LostAccessPolicy::Records,
        }
    }

    /// Returns the topic of the pending item that such a request becomes if it is rejected; `None` if it never becomes one.
    pub const fn topic(self) -> Option<PendingItemTopic> {
        Some(match self {
            Self::RegisterPatient | Self::AmendPatient => PendingItemTopic::Patient,
            Self::Book | Self::Move | Self::ChangeState | Self::AmendBooking => PendingItemTopic::Booking,
            Self::AddRecord | Self::AmendRecord | Self::WithdrawRecord | Self::Emergency => PendingItemTopic::Chart,
            Self::GrantConsent | Self::RevokeConsent => PendingItemTopic::Chart,
            Self::AddFile => PendingItemTopic::File,
            Self::EndAccess => PendingItemTopic::Access,
            Self::SignIn | Self::NoteName => return None,
        })
    }
}
