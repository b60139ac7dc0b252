//! Gives a node its first identity and keys: `plantaod init` and `unseal`.

pub(crate) mod date_check;
pub mod init;
pub mod unseal;
