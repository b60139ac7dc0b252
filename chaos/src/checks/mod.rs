//! What must hold of every run, whatever the world and its faults. Each check works on what programs were told and on what the
//! network says at the end; none of them knows how a fault was made.

pub(crate) mod end;
mod histories;
pub(crate) mod images;
pub(crate) mod linear;
pub(crate) mod needles;
pub(crate) mod oracle;
pub(crate) mod outboxes;
pub(crate) mod provisional;
pub(crate) mod watch;

pub(crate) use histories::{check as histories, fresh};

use serde::Serialize;

/// Most violations that are told one by one: the first ones say what is wrong.
const TOLD_MAX: usize = 64;

/// A node's disk called writes durable, and then a power cut showed that they were not. What only this node had is lost, and that are
/// notes of reads on their way into the trail (docs/decisions/storage.md promises nothing for disks that lie).
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lie {
    /// The node's number.
    pub(crate) node: u64,
    pub(crate) from_ns: u64,
    pub(crate) to_ns: u64,
}

impl Lie {
    /// Whether a read may be lost that ended at `ns`, on `node` if that is known.
    fn covers(&self, node: Option<u64>, ns: u64) -> bool {
        node.is_none_or(|node| node == self.node) && (self.from_ns..=self.to_ns).contains(&ns)
    }
}

/// Something that must never happen.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
pub(crate) struct Violation {
    /// Which check found it.
    pub(crate) check: &'static str,
    /// What, with ids and numbers only.
    pub(crate) what: String,
}

/// What checks found and how much they looked at: a check that saw nothing has proved nothing.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Findings {
    /// The first ones, and the first of each check.
    pub(crate) violations: Vec<Violation>,
    /// All of them.
    pub(crate) count: u64,
    /// Objects of which nothing was shown within the bound of steps.
    pub(crate) undecided: Vec<String>,
    /// Objects whose calls have an order.
    pub(crate) linearizable: u64,
    /// Calls in them.
    pub(crate) ordered_calls: u64,
    /// Entries of the trail that were decided again by the rules.
    pub(crate) replayed: u64,
    /// Answers to reads that were found in the replay.
    pub(crate) reads_found: u64,
    /// Nodes whose rows at the end were compared with the replay.
    pub(crate) compared: u64,
    /// Changes that a screen was told.
    pub(crate) watched: u64,
    /// Images that programs were shown as they are.
    pub(crate) images_seen: u64,
    /// Images at the end, each whole on every node.
    pub(crate) images_kept: u64,
    /// Bytes of files that were searched for what must not be in them.
    pub(crate) searched_bytes: u64,
    /// How much provisional work there was.
    pub(crate) provisional: provisional::Tally,
}

impl Findings {
    /// Notes something that must never happen.
    pub(crate) fn add(&mut self, check: &'static str, what: impl Into<String>) {
        self.count += 1;
        if self.violations.len() < TOLD_MAX || !self.has(check) {
            self.violations.push(Violation { check, what: what.into() });
        }
    }

    /// Whether this check has found something.
    pub(crate) fn has(&self, check: &str) -> bool {
        self.violations.iter().any(|violation| violation.check == check)
    }

    /// Notes it where `holds` is false.
    pub(crate) fn require(&mut self, holds: bool, check: &'static str, what: impl FnOnce() -> String) {
        if !holds {
            self.add(check, what());
        }
    }
}
