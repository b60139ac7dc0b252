//! Registers and corrects patients, and merges duplicate registrations.

pub(super) mod death;
pub(super) mod duplicates;
pub(super) mod merge;
pub(super) mod registration;
