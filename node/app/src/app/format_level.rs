//! Refuses requests while the data is at a format level that this program can open, but does not serve.
//!
//! ```text
//! programs, also through another node ─► refused
//! operators ─► status, members, leadership, restarts, locks, quorum recovery and the upgrade; all else is refused
//! nodes, health checks, reflection ─► answered
//! ```
//! `upgrade` in the services raises the level, and `tasks` holds the clinic's background work back until then.

use super::listeners::{Handler, node_starting_refusal, refuse};
use plantao_node_ops::upgrade::level::unsupported_format_status;
use plantao_node_raft::consensus::Consensus;
use plantao_text::Phrase;
use std::sync::Arc;

/// The operators' services that work at every level.
const ALWAYS_SERVED: [&str; 7] = ["Cluster", "Health", "Lead", "Members", "Process", "Quorum", "Upgrade"];
/// The level rises only once every member answers, so a locked server must be able to return before.
const LOCK_SERVICE: &str = "/plantao.public.v1.LockService/";

fn needs_supported_format_level(path: &str) -> bool {
    match path.strip_prefix("/plantao.admin.v1.").and_then(|rest| rest.split_once("Service/")) {
        Some((service, _)) => !ALWAYS_SERVED.contains(&service),
        None => path.starts_with("/plantao.public.v1.") && !path.starts_with(LOCK_SERVICE),
    }
}

/// Wraps the handler of any port, so that it refuses requests that need a served format level until the data has one.
pub(super) fn refuse_until_level_supported(consensus: &Consensus, handler: Handler) -> Handler {
    let consensus = consensus.clone();
    Arc::new(move |request| {
        if consensus.levels().is_level_served() || !needs_supported_format_level(request.uri().path()) {
            return handler(request);
        }
        let no_data = || node_starting_refusal(Phrase("server-refusal-no-data"));
        refuse(unsupported_format_status(&consensus).unwrap_or_else(no_data))
    })
}
