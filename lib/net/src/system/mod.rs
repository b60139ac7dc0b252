//! Access to the operating system: files, disks, routes, blocking work, the key store and the process itself.

pub(crate) mod files;
pub mod key_store;
pub mod page_cache;
pub mod process;
pub mod routes;
pub mod shell;
pub mod volume;
pub mod work;
