//! Repeatedly kills a child process while it applies, checkpoints, and builds and installs snapshots. The state must then be a
//! prefix of the applied batches, and include every batch that the child reported as durable.

use super::*;
use std::io::{BufRead, BufReader, Write};
use std::process::{Command, Stdio};

const CHILD: &str = "PLANTAO_TEST_STATE_CHILD";

fn nth_batch_changes(n: u64) -> Changes {
    Random(n).changes(60, 12)
}

/// The child process that the next test kills. Not a test by itself.
#[test]
fn child_process_that_applies_until_killed() {
    let Some(root) = std::env::var_os(CHILD) else { return };
    let root = PathBuf::from(root);
    let kind = if root.ends_with("sled") { EngineKind::Sled } else { EngineKind::Fjall };
    let storage = TestStorage::new(&root, kind);
    let snapshots = storage.snapshots();
    let opened = open_state::open(&storage.options, &snapshots).unwrap();
    let mut say = std::io::stdout();
    writeln!(say, "\nstart {:?}", opened.origin).unwrap();
    let store = opened.store;
    loop {
        let n = applied_index(&store.meta()) + 1;
        store.apply(batch(n, nth_batch_changes(n))).unwrap();
        if n.is_multiple_of(3) {
            store.checkpoint().unwrap();
            writeln!(say, "durable {n}").unwrap();
        }
        if n.is_multiple_of(8) {
            let built = snapshots.build(&mut *store.freeze().unwrap()).unwrap();
            store.install_snapshot(built.meta(), &mut built.row_source().unwrap()).unwrap();
            writeln!(say, "durable {n}").unwrap();
        }
    }
}

#[test]
fn killed_process_leaves_a_prefix_of_batches_including_the_checkpoint() {
    for kind in ENGINES {
        let dir = tempfile::tempdir().unwrap();
        let root = dir.path().join(if kind == EngineKind::Sled { "sled" } else { "fjall" });
        std::fs::create_dir(&root).unwrap();
        let mut random = Random(21);
        let mut durable = 0;
        for round in 0..12 {
            let mut process = Command::new(std::env::current_exe().unwrap())
                .args([
                    "--exact",
                    "storage::state::tests::crash::child_process_that_applies_until_killed",
                    "--nocapture",
                ])
                .env(CHILD, &root)
                .stdout(Stdio::piped())
                .spawn()
                .unwrap();
            let lines = BufReader::new(process.stdout.take().unwrap()).lines();
            let until = 2 + random.next_below(12);
            let mut durable_reports = 0;
            let mut started = false;
            for line in lines {
                let line = line.unwrap();
                started |= line == "start Created" || line == "start Verified";
                if let Some(n) = line.strip_prefix("durable ") {
                    durable = durable.max(n.parse().unwrap());
                    durable_reports += 1;
                }
                if durable_reports == until {
                    // The child has already run past this line, and the pipe may hold more of its output.
                    let _ = process.kill();
                }
            }
            process.kill().ok();
            process.wait().unwrap();
            assert!(started && durable_reports >= until, "{kind:?} round {round}: the child ended by itself");

            let storage = TestStorage::new(&root, kind);
            let (store, start) = storage.open();
            assert_eq!(start, StateOrigin::Verified, "{kind:?} round {round}");
            let at = applied_index(&store.meta());
            assert!(at >= durable, "{kind:?} round {round}: at {at}, durable {durable}");
            let mut model = MemView::default();
            (1..=at).for_each(|n| model.write(&nth_batch_changes(n)));
            assert_eq!(all_rows(&*store), model_rows(&model), "{kind:?} round {round}");
            assert_eq!((store.meta().rows, store.meta().content), count_and_digest(&model));
        }
        println!("{kind:?}: 12 kills, durable {durable}");
    }
}
