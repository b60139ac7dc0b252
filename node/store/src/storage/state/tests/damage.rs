//! Flips a byte in, truncates or deletes every kind of file of a node's state, on both engines. The state that opens afterwards
//! is exact or rebuilt, and never silently lacks rows.

use super::*;
use crate::storage::state::backends::fjall_engine::FjallEngine;
use crate::storage::state::backends::layered_engine::LayeredEngine;
use crate::storage::state::engine::Engine;
use std::collections::BTreeMap;
use std::fs::OpenOptions;
use std::os::unix::fs::FileExt;
use std::os::unix::process::ExitStatusExt;
use std::process::{Command, Stdio};

const CHILD: &str = "PLANTAO_TEST_DAMAGED_CHILD";
const CHILD_ENGINE: &str = "PLANTAO_TEST_DAMAGED_ENGINE";

/// A child process that opens the state and may abort. Not a test by itself.
#[test]
fn child_process_that_opens_a_damaged_state() {
    let Some(root) = std::env::var_os(CHILD) else { return };
    let is_sled = std::env::var(CHILD_ENGINE).is_ok_and(|kind| kind == "Sled");
    let storage = TestStorage::new(Path::new(&root), if is_sled { EngineKind::Sled } else { EngineKind::Fjall });
    open_state::open_with_engines(&storage.options, &storage.snapshots(), small_engines()).unwrap();
}

/// Counts the starts that abort before one succeeds. fjall panics on some damage to a tree's version file, and again while it
/// unwinds, which aborts the process.
fn count_aborted_starts(root: &Path, kind: EngineKind) -> usize {
    let dies = |_: &usize| {
        let process = Command::new(std::env::current_exe().unwrap())
            .args(["--exact", "storage::state::tests::damage::child_process_that_opens_a_damaged_state"])
            .env(CHILD, root)
            .env(CHILD_ENGINE, format!("{kind:?}"))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .status()
            .unwrap();
        assert!(process.success() || process.signal().is_some(), "{process}");
        !process.success()
    };
    (0..10).take_while(dies).count()
}

/// The real engines, with memtables so small that a few rows produce table files.
fn small_engines() -> EngineOpener {
    Arc::new(|kind, dir| {
        Ok(match kind {
            EngineKind::Fjall => Box::new(FjallEngine::open_with_memtable_size(dir, 40_000)?) as Box<dyn Engine>,
            EngineKind::Sled => Box::new(LayeredEngine::open(dir)?),
        })
    })
}

/// Returns the kind of a file: its relative path without digits.
fn file_kind(root: &Path, file: &Path) -> String {
    let name = file.strip_prefix(root).unwrap().to_str().unwrap();
    let mut file_kind: String = name.chars().filter(|c| !c.is_ascii_hexdigit() || "bcdef".contains(*c)).collect();
    file_kind.truncate(60);
    file_kind
}

/// Builds a state whose copies the test damages: rows at index 60, and a snapshot at index 40.
fn state_with_snapshot(root: &Path, kind: EngineKind) -> (TestStorage, MemView, MemView) {
    let storage = TestStorage::new(root, kind);
    let (mut model, mut at_snapshot) = (MemView::default(), MemView::default());
    for third in 0..3_u64 {
        let store = storage.open_with(small_engines());
        for n in third * 20 + 1..=third * 20 + 20 {
            let changes = Random(n).changes(300, 30);
            model.write(&changes);
            store.apply(batch(n, changes)).unwrap();
        }
        store.checkpoint().unwrap();
        if third == 1 {
            storage.snapshots().build(&mut *store.freeze().unwrap()).unwrap();
            at_snapshot = model.clone();
            if kind == EngineKind::Sled {
                store.rewrite_to_new_directory(&|| true).unwrap();
            }
        }
    }
    (storage, model, at_snapshot)
}

#[test]
fn state_with_any_damaged_file_opens_with_exact_rows_or_is_rebuilt() {
    for kind in ENGINES {
        let original = tempfile::tempdir().unwrap();
        let (_, model, at_snapshot) = state_with_snapshot(original.path(), kind);
        let mut classes: BTreeMap<String, Vec<PathBuf>> = BTreeMap::new();
        for file in files_under(original.path()) {
            let file_kind = file_kind(original.path(), &file);
            classes.entry(file_kind).or_default().push(file.strip_prefix(original.path()).unwrap().to_owned());
        }
        let mut random = Random(11);
        let mut used = BTreeMap::new();
        let mut outcomes = BTreeMap::<String, [u32; 2]>::new();
        for (file_kind, files) in &classes {
            for round in 0..14 {
                let copy = tempfile::tempdir().unwrap();
                copy_tree(original.path(), copy.path());
                let file = copy.path().join(&files[random.next_below(files.len())]);
                let name = file.strip_prefix(copy.path()).unwrap();
                // Preallocated zeros at the end of a file hold no data, so only the written bytes are damaged.
                let used = *used.entry(name.to_owned()).or_insert_with(|| {
                    let bytes = std::fs::read(original.path().join(name)).unwrap();
                    bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1)
                });
                let damaged = OpenOptions::new().read(true).write(true).open(&file).unwrap();
                match round {
                    0 => std::fs::remove_file(&file).unwrap(),
                    _ if used == 0 => continue,
                    1..=3 => damaged.set_len(random.next_below(used) as u64).unwrap(),
                    _ => {
                        let (at, mut byte) = (random.next_below(used) as u64, [0]);
                        damaged.read_exact_at(&mut byte, at).unwrap();
                        damaged.write_all_at(&[byte[0] ^ (1 << random.next_below(8))], at).unwrap();
                    }
                }
                drop(damaged);
                let storage = TestStorage::new(copy.path(), kind);
                if kind == EngineKind::Fjall || name.iter().any(|part| part == "layer") {
                    let tried = tempfile::tempdir().unwrap();
                    copy_tree(copy.path(), tried.path());
                    let deaths = count_aborted_starts(tried.path(), kind);
                    if deaths > 0 {
                        assert_eq!(
                            deaths, 3,
                            "{file_kind} round {round}: the directory is given up at the fourth start"
                        );
                        let (store, start) = TestStorage::new(tried.path(), kind).open();
                        assert_eq!(start, StateOrigin::Verified);
                        assert!(
                            (applied_index(&store.meta()), all_rows(&*store)) == (40, model_rows(&at_snapshot)),
                            "{file_kind} round {round}"
                        );
                        outcomes.entry(file_kind.clone()).or_default()[1] += 1;
                        continue;
                    }
                }
                let opened =
                    open_state::open_with_engines(&storage.options, &storage.snapshots(), small_engines()).unwrap();
                let index_and_rows = (applied_index(&opened.store.meta()), all_rows(&*opened.store));
                let counts = outcomes.entry(file_kind.clone()).or_default();
                match opened.origin {
                    StateOrigin::Verified => {
                        counts[0] += 1;
                        assert!(
                            index_and_rows == (60, model_rows(&model)),
                            "{kind:?} {file_kind} round {round}: not exact"
                        );
                    }
                    StateOrigin::Rebuilt { from: Some(from), .. } => {
                        counts[1] += 1;
                        assert_eq!(from.index, 40);
                        assert!(
                            index_and_rows == (40, model_rows(&at_snapshot)),
                            "{kind:?} {file_kind} round {round}: rebuilt"
                        );
                    }
                    other => panic!("{kind:?} {file_kind} round {round}: {other:?}"),
                }
            }
        }
        println!("{kind:?}: file kind, [exact, rebuilt]: {outcomes:#?}");
        assert!(outcomes.values().any(|counts| counts[1] > 0), "no damage was noticed at all");
    }
}
