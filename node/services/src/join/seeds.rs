//! The addresses of the members that a new node learned when it joined. Normally a member calls the new node at the
//! address that it gave. If that address has changed by its first start, the node has to call the members, and it knows
//! only these.

use plantao_node_store::storage::fs::{DataDir, FsError, read_bounded, write_durably};
use plantao_proto::peer::v1::join_response::Seed;
use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::PathBuf;

/// This limit is far above any cluster's needs; it fits fifty nodes with long names.
const FILE_BYTES_MAX: u64 = 64 << 10;

fn path(data: &DataDir) -> PathBuf {
    data.root().join("seeds")
}

/// Writes the seeds to their file, one node id and address per line.
pub fn write(data: &DataDir, seeds: &[Seed]) -> Result<(), FsError> {
    let mut text = String::new();
    for Seed { node_id, peer_address } in seeds {
        let line = format!("{node_id} {peer_address}\n");
        if (text.len() + line.len()) as u64 <= FILE_BYTES_MAX {
            let _ = text.write_str(&line);
        }
    }
    write_durably(&path(data), text.as_bytes())
}

/// Reads the addresses by node id. Without the file there are none, and this node waits for a member to call it.
pub fn read(data: &DataDir) -> BTreeMap<u64, String> {
    let text = read_bounded(&path(data), FILE_BYTES_MAX).unwrap_or_default();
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
        let data = DataDir::new(directory.path());
        assert!(read(&data).is_empty());
        let seed = |node_id, at: &str| Seed { node_id, peer_address: at.to_owned() };
        write(&data, &[seed(1, "centro:7402"), seed(3, "[fd00::3]:7402")]).unwrap();
        assert_eq!(read(&data), BTreeMap::from([(1, "centro:7402".to_owned()), (3, "[fd00::3]:7402".to_owned())]));
        write(&data, &vec![seed(9, &"x".repeat(300)); 1000]).unwrap();
        assert_eq!(read(&data).len(), 1);
    }
}
