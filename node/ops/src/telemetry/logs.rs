//! Writes log lines to standard error: JSON for journald and collectors, or text for a person.
//!
//! Spans of libraries are off by default, because we do not control what their fields contain.

use super::LogFormat;
use crate::tasks::log_panics;
use plantao_net::system::process::recent_log;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::fmt::writer::MakeWriterExt as _;

/// Quiets noisy libraries. The info lines of openraft and h2 matter only when debugging those crates. openraft warns of every
/// failed call to a peer, but `health::events` already reports silent peers. Its `management` module logs an error when a leader
/// loses office during a membership change, but the caller gets that error and retries.
const QUIET: &str = "openraft=warn,openraft::core=error,openraft::replication=error,\
    openraft::engine::handler::replication_handler=error,openraft::raft::api::management=off,\
    h2=warn,hyper=warn,sled=warn,fjall=warn,lsm_tree=warn,raft_log=warn,chunked_wal=warn";

/// Prefixes that stand for several crates in a filter, and the endings of those crates' names.
const CRATE_GROUPS: [(&str, &[&str]); 2] =
    [("plantao_node", &["base", "store", "raft", "data", "services", "app", "local"]), ("plantao_client", &["core"])];

/// The reason why logging could not start.
#[derive(Debug, thiserror::Error)]
pub enum LogError {
    /// The filter does not parse.
    #[error("the log filter is not understood")]
    Filter(#[source] tracing_subscriber::filter::ParseError),
    /// A global subscriber is already installed.
    #[error("logging was started twice")]
    Twice,
}

/// Starts logging for the whole process, including its panics.
///
/// # Errors
/// See [`LogError`].
pub fn start(level: &str, format: LogFormat) -> Result<(), LogError> {
    let filter = EnvFilter::builder().parse(format!("{QUIET},{}", for_all_crates(level))).map_err(LogError::Filter)?;
    // Debug lines of libraries may contain anything, so they stay out of the recent log, which leaves this server.
    let recent = (|| RecentLog).with_max_level(tracing::Level::INFO);
    let lines = tracing_subscriber::fmt().with_env_filter(filter).with_writer(recent.and(std::io::stderr));
    match format {
        LogFormat::Json => lines.json().flatten_event(true).with_current_span(false).try_init(),
        LogFormat::Text => lines.with_ansi(false).try_init(),
    }
    .map_err(|_| LogError::Twice)?;
    log_panics();
    Ok(())
}

/// A writer into the buffer of recent log lines. It relies on the subscriber writing each event in one call.
struct RecentLog;

impl std::io::Write for RecentLog {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        recent_log::push(&String::from_utf8_lossy(bytes));
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// A log line names the crate that holds its module, as `plantao_node_raft::consensus`. Operators may leave the layer out,
/// `plantao_node::consensus=debug`, so each such directive is repeated for every crate that may hold the module. A bare
/// `plantao_node` needs nothing, because a filter matches by prefix.
fn for_all_crates(filter: &str) -> String {
    let mut directives = Vec::new();
    for directive in filter.split(',') {
        directives.push(directive.to_owned());
        let Some((name, rest)) = directive.split_once("::").filter(|_| !directive.contains('{')) else { continue };
        let endings = CRATE_GROUPS.iter().filter(|(prefix, _)| *prefix == name).flat_map(|(_, endings)| *endings);
        directives.extend(endings.map(|ending| format!("{name}_{ending}::{rest}")));
    }
    directives.join(",")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use tracing::{Level, enabled};

    fn with_filter<T>(filter: &str, ask: impl FnOnce() -> T) -> T {
        let filter = EnvFilter::builder().parse(for_all_crates(filter)).unwrap();
        tracing::subscriber::with_default(tracing_subscriber::fmt().with_env_filter(filter).finish(), ask)
    }

    #[test]
    fn log_filter_matches_a_module_without_its_crate_suffix() {
        let ask = || {
            [
                enabled!(target: "plantao_node_raft::consensus::forward", Level::DEBUG),
                enabled!(target: "plantao_node_store::storage::wal", Level::DEBUG),
                enabled!(target: "plantao_client::transport", Level::DEBUG),
            ]
        };
        assert_eq!(with_filter("info,plantao_node::consensus=debug", ask), [true, false, false]);
        assert_eq!(with_filter("plantao_node=debug", ask), [true, true, false]);
        assert_eq!(with_filter("debug,plantao_client::transport=warn", ask), [true, true, false]);
    }
}
