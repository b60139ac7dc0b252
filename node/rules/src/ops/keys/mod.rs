//! Wrapped keys in the replicated state. No key is ever unwrapped here. `members` tracks which nodes have received the root key.

mod data_keys;
mod rights;
pub(crate) mod rows;

pub(crate) use data_keys::{check_key_epoch, store_data_key};
pub(crate) use rights::scope;
