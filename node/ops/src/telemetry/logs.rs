//! Writes log lines to standard error: JSON for journald and collectors, or text for a person.
//!
//! Spans of libraries are off by default, because we do not control what their fields contain.

use super::LogFormat;
use crate::tasks::log_panics;
use plantao_net::system::process::recent_log;
use plantao_text::Phrase;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::fmt::writer::MakeWriterExt as _;

/// Quiets noisy libraries. The info lines of openraft and h2 matter only when debugging those crates. openraft warns of every
/// failed call to a peer, but `health::diagnosis::events` already reports silent peers. Its `management` module logs an error when a leader
/// loses office during a membership change, but the caller gets that error and retries.
const QUIET_LIBRARIES_FILTER: &str = "openraft=warn,openraft::core=error,openraft::replication=error,\
    openraft::engine::handler::replication_handler=error,openraft::raft::api::management=off,\
    h2=warn,hyper=warn,sled=warn,fjall=warn,lsm_tree=warn,raft_log=warn,chunked_wal=warn";

/// The reason why logging could not start.
#[derive(Debug, thiserror::Error)]
pub enum LogError {
    /// The filter does not parse.
    #[error("{}", Phrase("service-log-filter-invalid"))]
    Filter(#[source] tracing_subscriber::filter::ParseError),
    /// A global subscriber is already installed.
    #[error("logging was started twice")]
    Twice,
}

/// Starts logging for the whole process, including its panics.
///
/// # Errors
/// See [`LogError`].
pub fn start_logging(level: &str, format: LogFormat) -> Result<(), LogError> {
    let filter = EnvFilter::builder().parse(format!("{QUIET_LIBRARIES_FILTER},{level}")).map_err(LogError::Filter)?;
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
        recent_log::push_lines(&String::from_utf8_lossy(bytes));
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use tracing::{Level, enabled};

    fn with_filter<T>(filter: &str, ask: impl FnOnce() -> T) -> T {
        let filter = EnvFilter::builder().parse(filter).unwrap();
        tracing::subscriber::with_default(tracing_subscriber::fmt().with_env_filter(filter).finish(), ask)
    }

    #[test]
    fn log_filter_of_the_manual_selects_every_crate_of_the_node() {
        let ask = || {
            [
                enabled!(target: "plantao_node_raft::consensus::forward", Level::DEBUG),
                enabled!(target: "plantao_node_store::storage::wal", Level::DEBUG),
                enabled!(target: "plantao_net::transport", Level::DEBUG),
            ]
        };
        assert_eq!(with_filter("info,plantao_node_raft::consensus=debug", ask), [true, false, false]);
        assert_eq!(with_filter("plantao_node=debug", ask), [true, true, false]);
        assert_eq!(with_filter("debug,plantao_net::transport=warn", ask), [true, true, false]);
    }
}
