//! Clusters of real `plantaod` processes on one machine, for the demo, the tests and `chaos`.
//!
//! This crate uses no other crate of the node. It knows a node as an operator does, by its command line and its ports.

pub mod local_cluster;

/// Finds `plantao-web` beside this program, with the same suffix.
pub fn web_app_program() -> Option<std::path::PathBuf> {
    let own = std::env::current_exe().ok()?;
    let suffix = own.file_name()?.to_str()?.strip_prefix("plantaod")?;
    Some(own.with_file_name(format!("plantao-web{suffix}"))).filter(|program| program.is_file())
}
