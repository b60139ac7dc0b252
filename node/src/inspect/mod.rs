//! Examines a stopped node or an archive without changing it: `plantaod inspect`, `verify` and `log-copies`.

mod archive;
pub mod directory;
pub mod log_copies;

use plantao_node_store::storage::wal::DamageReport;
use serde::{Deserialize, Serialize};

/// An inclusive range of log indices.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct IndexRange {
    from: u64,
    to: u64,
}

/// Entries that one leader wrote in one term.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct TermIndexRange {
    from: u64,
    to: u64,
    term: u64,
    leader: u64,
}

/// The intact and the lost entries of one node's log.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
struct LogInventory {
    /// The entries that the log certainly contained. Earlier entries were purged.
    known: Option<IndexRange>,
    whole: Vec<TermIndexRange>,
    lost: Vec<IndexRange>,
    unread_bytes: u64,
}

impl LogInventory {
    fn from_report(survey: &DamageReport) -> Self {
        let mut whole: Vec<TermIndexRange> = Vec::new();
        for (index, id) in survey.intact() {
            match whole.last_mut() {
                Some(run) if run.to.checked_add(1) == Some(*index) && (run.term, run.leader) == (id.term, id.node) => {
                    run.to = *index;
                }
                _ => whole.push(TermIndexRange { from: *index, to: *index, term: id.term, leader: id.node }),
            }
        }
        let range = |range: &std::ops::RangeInclusive<u64>| IndexRange { from: *range.start(), to: *range.end() };
        Self {
            known: survey.known_entry_range().as_ref().map(range),
            whole,
            lost: survey.lost_entries().ranges().iter().map(range).collect(),
            unread_bytes: survey.unread_bytes(),
        }
    }

    /// Returns the term and leader of the entry at `index`, if this node has it intact.
    fn term_and_leader_at(&self, index: u64) -> Option<(u64, u64)> {
        let after = self.whole.partition_point(|run| run.from <= index);
        let run = self.whole.get(after.checked_sub(1)?)?;
        (index <= run.to).then_some((run.term, run.leader))
    }
}

fn format_ranges(ranges: &[IndexRange]) -> String {
    let one = |range: &IndexRange| match range.to == range.from {
        true => range.from.to_string(),
        false => format!("{} to {}", range.from, range.to),
    };
    ranges.iter().map(one).collect::<Vec<_>>().join(", ")
}
