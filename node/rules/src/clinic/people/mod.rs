//! People: who may sign in, with which roles, and who may open a chart.
//!
//! ```text
//! Invite ─► (Confirm, by a second person) ─► Enrol ─► SignIn ─► session ─► SignOut
//!                ▲                                       Keep, each quarter ─► End
//!                └── Reset: a new invitation, also after End
//!
//! Amend ─► (Settle, by a second person) ─► other roles or units
//! ```
//! A node checks passwords and codes, because their secrets are encrypted. The rules count failures and mark codes as used, so
//! all nodes agree on both.

mod amend;
mod approval;
mod chart;
mod duties;
pub mod manage;
pub mod programs;
mod rights;
pub(crate) mod rows;
pub mod sign_in;
mod takeover;

pub(crate) use amend::drop_duty_proposals_by;
pub(crate) use approval::{
    PartyBarredFromApproving, SUPERVISORS, check_different_person, check_different_reviewer, check_first_approver_role,
    check_signed_in_person, still_has_role,
};
pub(crate) use duties::includes_units;
pub(crate) use manage::{cancel_invitations_by, sign_out_all};
pub(crate) use rights::scope;
pub(crate) use takeover::{activate_due_invitations, mark_former_manager};

pub use amend::{AgendaColumn, AmendPerson, SettleDuties};
pub use chart::{BreakGlass, ReviewEmergency, has_emergency_access, may_open_chart};
pub use duties::{Duties, DutiesProposal};
pub use manage::{AccessChange, InvitePerson, ManagePerson, NoteName, oversees_units};
pub use rights::is_staff;
pub use sign_in::{AuthStep, Authenticate, LOCKOUT_MS, SecondFactor, router_counts_as_inside};
pub use takeover::{manager_invitation_waits, require_readmission};
