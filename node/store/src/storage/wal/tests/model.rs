//! Compares the log with a list of entries after random sequences of calls, however the entries are grouped into records, and
//! also after a restart.

use super::*;
use proptest::prelude::*;

#[derive(Clone, Debug)]
enum Operation {
    /// Appends this many entries, in a new term if the flag is set.
    Append(u8, bool),
    /// Appends this many entries one by one without waiting, so that several calls share a record.
    Burst(u8),
    /// Truncates this many entries from the end.
    Truncate(u8),
    /// Purges all but this many entries. `PurgeBeyond` purges this far past the last entry.
    Purge(u8),
    PurgeBeyond(u8),
    Commit(u8),
    Vote,
    /// Reopens a copy of the files, as a crash would leave them.
    Crash,
    Close,
}

fn step() -> impl Strategy<Value = Operation> {
    prop_oneof![
        4 => (1_u8..40, any::<bool>()).prop_map(|(count, is_new)| Operation::Append(count, is_new)),
        2 => (2_u8..20).prop_map(Operation::Burst),
        3 => (0_u8..50).prop_map(Operation::Truncate),
        2 => (0_u8..60).prop_map(Operation::Purge),
        1 => (0_u8..9).prop_map(Operation::PurgeBeyond),
        1 => (0_u8..30).prop_map(Operation::Commit),
        1 => Just(Operation::Vote),
        2 => Just(Operation::Crash),
        1 => Just(Operation::Close),
    ]
}

/// The expected contents of the log.
struct Model {
    term: u64,
    purged: Option<EntryId>,
    entries: Vec<LogEntry>,
}

impl Model {
    fn last(&self) -> Option<EntryId> {
        self.entries.last().map(|entry| entry.id).or(self.purged)
    }

    fn add(&mut self, count: u8) -> Vec<LogEntry> {
        let next = self.last().map_or(0, |last| last.index + 1);
        let new: Vec<_> = (next..next + u64::from(count)).map(|index| entry(self.term, index)).collect();
        self.entries.extend(new.iter().cloned());
        new
    }
}

/// Compares the log with the model. After a restart some purged entries may reappear, because a purge frees only whole records.
async fn assert_matches_model(wal: &Wal, model: &Model, is_started: bool) {
    assert_eq!(wal.state().last, model.last());
    let read = wal.read(0..u64::MAX, None).await.unwrap();
    assert!(read.ends_with(&model.entries), "{read:?} for {:?}", model.entries);
    assert!(is_started || read.len() == model.entries.len());
    assert!(wal.state().purged <= model.purged);
    for window in read.windows(2) {
        assert_eq!(window[0].id.index + 1, window[1].id.index);
    }
    if let [first, .., last] = read.as_slice() {
        let middle = first.id.index.midpoint(last.id.index);
        let found = wal.read(middle..middle + 3, None).await.unwrap();
        assert!(!found.is_empty() && found.iter().all(|entry| read.contains(entry)) && found[0].id.index == middle);
    }
}

async fn run_operations(steps: &[Operation]) {
    let mut directory = fast_directory();
    let mut wal = Wal::create(&DataDir::new(directory.path()), identity(), cipher(), small_options()).unwrap();
    let mut model = Model { term: 1, purged: None, entries: Vec::new() };
    let mut is_started = false;
    for step in steps {
        match step {
            Operation::Append(count, is_new) => {
                model.term += u64::from(*is_new);
                append(&wal, model.add(*count)).await.unwrap();
            }
            Operation::Burst(count) => {
                for entry in model.add(*count) {
                    wal.append(vec![entry], |synced| synced.unwrap()).await.unwrap();
                }
                wal.save_vote(test_vote(model.term)).await.unwrap();
            }
            Operation::Truncate(count) => {
                model.entries.truncate(model.entries.len().saturating_sub((*count).into()));
                model.term += 1;
                wal.truncate_after(model.last()).await.unwrap();
                // The vote's sync covers the truncation.
                wal.save_vote(test_vote(model.term)).await.unwrap();
            }
            Operation::Purge(kept) => {
                let count = model.entries.len().saturating_sub((*kept).into());
                let Some(upto) = model.entries.drain(..count).next_back() else { continue };
                model.purged = Some(upto.id);
                wal.purge(upto.id).await.unwrap();
                wal.save_vote(test_vote(model.term)).await.unwrap();
            }
            Operation::PurgeBeyond(distance) => {
                model.term += 1;
                let index = model.last().map_or(0, |last| last.index + 1) + u64::from(*distance);
                let upto = EntryId { index, ..entry(model.term, 0).id };
                (model.purged, is_started) = (Some(upto), false);
                model.entries.clear();
                wal.purge(upto).await.unwrap();
                wal.save_vote(test_vote(model.term)).await.unwrap();
            }
            Operation::Commit(behind) => {
                let index = model.entries.len().saturating_sub(1 + usize::from(*behind));
                wal.save_committed(model.entries.get(index).map(|entry| entry.id));
            }
            Operation::Vote => wal.save_vote(test_vote(model.term)).await.unwrap(),
            Operation::Crash => {
                let crashed = fast_directory();
                copy_as_after_crash(directory.path(), crashed.path());
                drop(wal);
                wal = open_with(crashed.path(), small_options()).unwrap();
                (directory, is_started) = (crashed, true);
            }
            Operation::Close => {
                wal.close().await.unwrap();
                drop(wal);
                wal = open_with(directory.path(), small_options()).unwrap();
                is_started = true;
            }
        }
        assert_matches_model(&wal, &model, is_started).await;
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn the_log_matches_the_model_after_any_sequence_of_calls(steps in proptest::collection::vec(step(), 1..40)) {
        tokio::runtime::Builder::new_current_thread().build().unwrap().block_on(run_operations(&steps));
    }
}
