//! Wrapped keys in the replicated state. No key material is ever opened here. To which nodes the root key was handed is a
//! matter of `members`.

mod rights;
pub(crate) mod rows;
mod wrapped;

pub(crate) use rights::scope;
pub(crate) use wrapped::{add, check_wrapped};
