//! Rules that protect the clinic's data, and so span `ops` and `clinic`: key rotation, erasure, the data protection officer's
//! work, backups of other computers, and expiries while cluster time is ahead.

pub mod clock_ahead;
pub mod computers;
pub mod dpo;
pub mod privacy;
pub mod rotation;
