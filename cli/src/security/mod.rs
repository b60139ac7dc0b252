//! Commands for certificates, key rotation and locked servers.

pub(crate) mod keys;
pub(crate) mod lock;
pub(crate) mod pki;
