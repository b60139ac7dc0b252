//! Records: append only. A correction is a new version with author and reason; the old one stays. Nothing is deleted.

mod commands;
mod rights;
pub(crate) mod rows;

pub(crate) use commands::check_new_record;
pub(crate) use rights::scope;

pub use commands::{AddRecord, AmendRecord, WithdrawRecord};
