//! What all requests share: the rows or their forecast, keys and encryption, rights, the audited read, and the proposal.
//! The modules here import no feature.

pub(super) mod batch;
pub mod board;
pub(crate) mod booked_service;
pub mod booking_details;
pub mod caller;
pub(super) mod client_clock;
pub(super) mod clock_ahead;
pub(super) mod content;
pub mod deadline;
pub(super) mod draft;
pub(super) mod error;
pub(crate) mod frames;
pub mod handle;
pub(crate) mod index;
pub mod keys;
pub(super) mod node_proposals;
pub mod profiles;
pub mod provisional;
pub(super) mod read;
pub(super) mod roles;
pub(super) mod write;
