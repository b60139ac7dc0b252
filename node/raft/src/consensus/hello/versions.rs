//! Asks the nodes which version they run and which format levels they read and write. Nothing is cached: a node may
//! have been downgraded since the last answer, and could not read a newer format.

use std::collections::BTreeMap;
use std::time::Duration;

use plantao_proto::peer::v1::HelloResponse;
use tokio::time::Instant;

use super::call::HelloSender;
use crate::consensus::convert::LocalIdentity;
use crate::transport::PeerChannels;

/// Timeout for one round of requests to all nodes.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);
/// A version string that a node reports is truncated to this many bytes.
const VERSION_BYTES_MAX: usize = 64;

/// The version and the format levels of one node's program.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct NodeVersion {
    /// The version that the node reports, truncated to 64 bytes.
    pub version: String,
    /// The oldest format level that the program reads.
    pub oldest_level: u32,
    /// The newest format level that the program reads and writes.
    pub newest_level: u32,
    pub applied_index: u64,
    /// The node takes no part in elections and commits.
    pub suspended: bool,
}

impl NodeVersion {
    fn from_hello(answer: HelloResponse) -> Self {
        let HelloResponse { mut version, format_min, format_max, applied_index, standing: report, .. } = answer;
        version.truncate(version.floor_char_boundary(VERSION_BYTES_MAX));
        let suspended = report.is_some_and(|report| report.suspended);
        Self { version, oldest_level: format_min, newest_level: format_max, applied_index, suspended }
    }
}

/// Asks each node for its version and format levels. The result omits nodes that do not respond under their own id within 3 s.
pub async fn fetch_versions(
    nodes: Vec<(u64, String)>,
    identity: LocalIdentity,
    newest_level: u32,
    channels: &PeerChannels,
) -> BTreeMap<u64, NodeVersion> {
    let deadline = Instant::now() + REQUEST_TIMEOUT;
    let sender = HelloSender { identity, newest_level, channels: channels.clone(), deadline };
    let answers = sender.send_to_all(nodes, &BTreeMap::new()).await;
    answers.into_iter().filter_map(|(id, answer)| Some((id, NodeVersion::from_hello(answer.ok()?)))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reported_version_is_truncated() {
        let version = "é".repeat(100);
        let program =
            NodeVersion::from_hello(HelloResponse { version, format_min: 1, format_max: 7, ..Default::default() });
        assert_eq!((program.version.len(), program.oldest_level, program.newest_level), (64, 1, 7));
    }
}
