//! Tests of the rules that protect the clinic's data.

pub(crate) mod approvals;
pub(crate) mod clock_ahead;
pub(crate) mod computers;
pub(crate) mod dpo;
pub(crate) mod erasure;
pub(crate) mod rotation;
