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

pub(crate) use amend::end_proposals_by;
pub(crate) use approval::{
    OtherParty, SUPERVISORS, check_another_person, check_another_reviewer, check_first_approver, check_own_session,
    is_entitled,
};
pub(crate) use duties::includes_units;
pub(crate) use manage::{end_invitations_by, sign_out_all};
pub(crate) use rights::scope;
pub(crate) use takeover::{finish_waits, remember_manager};

pub use amend::{AgendaColumn, AmendPerson, SettleDuties};
pub use chart::{BreakGlass, ReviewEmergency, has_emergency, may_open_chart};
pub use duties::{Duties, DutiesProposal};
pub use manage::{AccessChange, InvitePerson, ManagePerson, NoteName, oversees};
pub use rights::is_staff;
pub use sign_in::{AuthStep, Authenticate, LOCKOUT_MS, SecondFactor, trusts_router};
pub use takeover::{await_readmission, waiting_managers};
