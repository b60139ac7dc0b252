//! Refusal codes, as `docs/reference/errors.md` lists them.

pub(crate) const EXPIRED: u32 = 1101;
pub(crate) const REQUEST_ID_REUSED: u32 = 1102;
pub(crate) const LIFETIME_TOO_LONG: u32 = 1103;
pub(crate) const UNKNOWN_OBJECT: u32 = 1201;
pub(crate) const EXISTS: u32 = 1202;
pub(crate) const STALE_VERSION: u32 = 1203;
pub(crate) const SLOT_TAKEN: u32 = 1204;
pub(crate) const INVALID_TRANSITION: u32 = 1209;
pub(crate) const INVALID: u32 = 1401;
pub(crate) const DELIVERED_ALREADY: u32 = 1821;
