//! Applies a log of visits as a node does, without a cluster, and prints the number of entries and the digest of the rows.
//! `chaos cost` counts the instructions of [`apply_log`].
#![expect(clippy::print_stdout, reason = "the result of the program")]

mod visits;

use anyhow::ensure;
use plantao_node_base::entropy::SystemEntropy;
use plantao_node_rules::base::digest;
use plantao_node_rules::codec;
use plantao_node_rules::ops::upgrade::LEVEL_NEWEST;
use plantao_node_rules::{LogId, Outcome, Overlay, rows};
use plantao_node_store::crypto::{StorageCipher, StorageKey};
use plantao_node_store::storage::metadata::level::FormatLevels;
use plantao_node_store::storage::open_state;
use plantao_node_store::storage::snapshot::SnapshotStore;
use plantao_node_store::storage::state::checkpoint::StateOwner;
use plantao_node_store::storage::state::{EngineKind, EntryId, StateBatch, StateStore};
use std::path::Path;
use std::sync::Arc;
use visits::{CLUSTER, NODE};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// A busy node applies several committed entries as one batch.
const GROUP_ENTRIES: usize = 16;

fn main() -> anyhow::Result<()> {
    let directory = tempfile::tempdir()?;
    let log = visits::build_visit_log();
    let store = open_state_store(directory.path())?;
    apply_log(&*store, &log)?;
    println!("{} {}", log.len(), data_encoding::HEXLOWER.encode(&store.meta().content));
    Ok(())
}

fn open_state_store(directory: &Path) -> anyhow::Result<Arc<dyn StateStore>> {
    let levels = Arc::new(FormatLevels::without_directory(LEVEL_NEWEST));
    levels.mark_reached(LEVEL_NEWEST)?;
    let seal = StorageCipher::new(StorageKey::generate(&SystemEntropy), CLUSTER, NODE, &SystemEntropy);
    let seal = Arc::new(seal.with_format_levels(levels));
    let owner = StateOwner { cluster: CLUSTER, incarnation: 1, node: NODE };
    let snapshots = SnapshotStore::open(&directory.join("snapshots"), seal.clone())?;
    let options = open_state::StateOptions {
        dir: directory.join("state"),
        owner,
        engine: EngineKind::Fjall,
        cipher: seal,
        schema: rows::SCHEMA,
    };
    Ok(open_state::open(&options, &snapshots)?.store)
}

#[inline(never)]
fn apply_log(store: &dyn StateStore, log: &[Vec<u8>]) -> anyhow::Result<()> {
    let mut at = LogId { term: 1, index: 0 };
    let mut chain = digest::CHAIN_START;
    for group in log.chunks(GROUP_ENTRIES) {
        let mut rows = Overlay::new(store);
        for entry in group {
            at.index += 1;
            let done = plantao_node_rules::apply(&rows, at, &codec::decode_envelope(entry)?)?;
            ensure!(matches!(done.outcome, Outcome::Confirmed { changed: true, .. }), "{at:?}: {:?}", done.outcome);
            chain = digest::extend_chain_digest(&chain, at, entry, &codec::encode_outcome(&done.outcome));
            rows.write(done.changes);
        }
        let applied = EntryId { term: at.term, node: NODE.get(), index: at.index };
        store.apply(StateBatch { changes: rows.into_changes(), applied, chain, ..StateBatch::default() })?;
    }
    store.checkpoint()?;
    Ok(())
}
