//! Wrapped keys in the replicated state. No key is ever unwrapped here. `members` tracks which nodes have received the root key.

mod rights;
pub(crate) mod rows;
mod wrapped;

pub(crate) use rights::scope;
pub(crate) use wrapped::{check_key_epoch, store_data_key};
