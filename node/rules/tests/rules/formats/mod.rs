//! Tests that the stored bytes of commands, outcomes and rows never change.

pub(crate) mod encoding;
pub(crate) mod released;
pub(crate) mod row_kinds;
