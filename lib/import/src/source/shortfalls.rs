//! Tracks what the updates of a source have left out, for the warning in `status`.
//!
//! A source may be imported by several commands, such as one per table or unit. A complete update is evidence only for what it
//! has read, so it ends only the shortfalls within that scope.

use plantao_proto::public::v1;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Enough for one command per unit of the largest cluster.
const SHORTFALLS_MAX: usize = 50;

/// Short digests of the tables and units that an update has read.
pub(super) type UpdateScope = BTreeSet<u32>;

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Shortfall {
    /// A later update must read all of this to end the shortfall.
    pub(super) scope: UpdateScope,
    pub(crate) problems: u64,
    pub(super) stopped_tables: u32,
    /// If the command has not run again by this time, any update ends the shortfall: the table was renamed, or has stopped.
    pub(super) expires_ms: i64,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Shortfalls(Vec<Shortfall>);

impl Shortfalls {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The result of an update replaces the shortfalls within its scope.
    pub(crate) fn insert(&mut self, shortfall: Shortfall, now_ms: i64) {
        self.0.retain(|earlier| now_ms < earlier.expires_ms && !earlier.scope.is_subset(&shortfall.scope));
        if shortfall.problems > 0 || shortfall.stopped_tables > 0 {
            self.0.insert(0, shortfall);
            self.0.truncate(SHORTFALLS_MAX);
        }
    }

    pub(crate) fn total(&self) -> v1::Shortfall {
        v1::Shortfall {
            problems: self.0.iter().fold(0, |sum, it| sum.saturating_add(it.problems)),
            // Each command counts the stopped tables of the whole source.
            stopped_tables: self.0.iter().map(|it| it.stopped_tables).max().unwrap_or_default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shortfall_ends_when_its_scope_is_read_again_or_it_expires() {
        let mut all = Shortfalls::default();
        let mut update = |read: &[u32], problems, now_ms| {
            let scope = UpdateScope::from_iter(read.iter().copied());
            all.insert(Shortfall { scope, problems, stopped_tables: 0, expires_ms: now_ms + 36 }, now_ms);
            all.total().problems
        };
        assert_eq!([update(&[1, 2], 3, 0), update(&[1], 0, 1), update(&[3], 4, 2)], [3, 3, 7]);
        assert_eq!([update(&[1, 2], 1, 24), update(&[1, 2, 4], 0, 25)], [5, 4]);
        assert_eq!([update(&[1], 0, 37), update(&[1], 0, 38)], [4, 0]);
    }
}
