//! The addresses of the other members, in a file that needs no key. Normally a member calls a new node at the address that it
//! gave. If that address has changed by its first start, the node has to call the members, and it knows only these.
//! A node that cannot start calls them too, to say why.

use plantao_node_base::work::blocking;
use plantao_node_raft::consensus::{Consensus, MemberStatus};
use plantao_node_store::storage::fs::{DataDir, FsError, read_bounded, write_durably};
use plantao_proto::peer::v1::join_response::Seed;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;
use tokio::time::sleep;

const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// This limit is far above any cluster's needs; it fits fifty nodes with long names.
const FILE_BYTES_MAX: u64 = 64 << 10;

fn seeds_path(data: &DataDir) -> PathBuf {
    data.root().join("seeds")
}

/// Writes the seeds to their file, one node id and address per line.
pub fn write_seeds(data: &DataDir, seeds: &[Seed]) -> Result<(), FsError> {
    let mut text = String::new();
    for Seed { node_id, peer_address } in seeds {
        let line = format!("{node_id} {peer_address}\n");
        if (text.len() + line.len()) as u64 <= FILE_BYTES_MAX {
            text += &line;
        }
    }
    write_durably(&seeds_path(data), text.as_bytes())
}

/// Keeps the file current. Never returns.
pub async fn save_continuously(data: DataDir, consensus: Consensus) {
    let mut saved = Vec::new();
    loop {
        let (own, others): (Vec<_>, Vec<_>) =
            consensus.status().members.into_iter().partition(|one| one.id == consensus.node());
        let seed = |one: MemberStatus| Seed { node_id: one.id, peer_address: one.member.peer_address };
        let seeds = Vec::from_iter(others.into_iter().map(seed));
        // A new node first replays memberships that lack it, and perhaps also its relay.
        if !own.is_empty() && seeds != saved {
            let (data, new) = (data.clone(), seeds.clone());
            // Other tasks report a failing disk.
            if let Ok(Ok(())) = blocking(move || write_seeds(&data, &new)).await {
                saved = seeds;
            }
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// Reads the addresses by node id. Without the file there are none, and this node waits for a member to call it.
pub fn read_seeds(data: &DataDir) -> BTreeMap<u64, String> {
    let text = read_bounded(&seeds_path(data), FILE_BYTES_MAX).unwrap_or_default();
    let text = String::from_utf8_lossy(&text);
    let seed = |line: &str| line.split_once(' ').and_then(|(node, at)| Some((node.parse().ok()?, at.to_owned())));
    text.lines().filter_map(seed).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn seed_addresses_are_read_back() {
        let directory = tempfile::tempdir().unwrap();
        let data_dir = DataDir::new(directory.path());
        assert!(read_seeds(&data_dir).is_empty());
        let seed = |node_id, at: &str| Seed { node_id, peer_address: at.to_owned() };
        write_seeds(&data_dir, &[seed(1, "centro:7402"), seed(3, "[fd00::3]:7402")]).unwrap();
        assert_eq!(
            read_seeds(&data_dir),
            BTreeMap::from([(1, "centro:7402".to_owned()), (3, "[fd00::3]:7402".to_owned())])
        );
        write_seeds(&data_dir, &vec![seed(9, &"x".repeat(300)); 1000]).unwrap();
        assert_eq!(read_seeds(&data_dir).len(), 1);
    }
}
