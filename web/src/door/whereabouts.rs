//! Where a unit's work is, as far as its browsers know. Only they see both sides of an outage.
//!
//! ```text
//! provisional work, then the computer stops       the stand-in lacks it     `LastHeard`
//! work at the door, then a return without line    the computer lacks it     `Elsewhere`
//! ```
//! What one browser reports holds for all of its unit. Workers repeat it, so a page that restarts learns it again.

use super::local::WAITING;
use super::{Door, number_in};
use crate::sight::Sight;
use crate::standing::Standing;
use crate::when;
use axum::http::HeaderMap;
use std::collections::BTreeMap;

/// A browser hears from its computer every two seconds, and the other nodes need a few more to miss it.
const SAME_MOMENT_MS: i64 = 10_000;

#[derive(Default)]
pub(super) struct Work {
    /// By the name of the node. Only admitted browsers add one.
    last_heard: BTreeMap<String, LastHeard>,
    /// When a browser of this unit last saved a form through the door.
    saved_elsewhere_ms: i64,
    /// This page has served its staff ever since its data was last current, so they had no reason to use the door.
    has_served_throughout: bool,
}

/// What the computer of a visitor's unit last said of itself.
#[derive(Clone, Copy, Default)]
pub(crate) struct LastHeard {
    at_ms: i64,
    /// How many changes it held alone.
    pub(crate) waiting: u32,
    /// It had contact with the network, and the browser found it out of service right afterwards.
    pub(super) saw_stop: bool,
}

/// Whether this unit's staff have saved work through the door that this computer lacks.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Elsewhere {
    Certainly,
    /// The page was out of service, and the browser that saved may be closed.
    Possibly,
}

impl Work {
    pub(super) fn follow(&mut self, standing: Standing) {
        match standing {
            Standing::Works => (self.has_served_throughout, self.saved_elsewhere_ms) = (true, 0),
            Standing::Down => self.has_served_throughout = false,
            Standing::Provisional | Standing::DisksFull | Standing::CutOff => {}
        }
    }
}

impl LastHeard {
    pub(super) fn of(asked: &HeaderMap) -> Self {
        let (waiting, now_ms) = (number_in(asked, WAITING).unwrap_or(0), when::now_ms());
        let at_ms = number_in(asked, "plantao-heard-ago").map_or(0, |ms| now_ms.saturating_sub_unsigned(ms));
        Self { at_ms, waiting, saw_stop: number_in(asked, "plantao-saw-stop") == Some(1) }
    }

    /// A phone that has moved to mobile data also finds its computer silent. Only over the unit's own line does that mean a stop.
    pub(super) fn without_stop(self) -> Self {
        Self { saw_stop: false, ..self }
    }

    /// Whether a browser saw it hold nothing at the moment at which the network lost it.
    pub(crate) fn stopped_empty(self, lost_ms: i64) -> bool {
        self.waiting == 0 && self.saw_stop && self.at_ms >= lost_ms.saturating_sub(SAME_MOMENT_MS)
    }

    pub(crate) fn warning(self) -> Option<String> {
        match self.waiting {
            0 => None,
            1 => Some("Pode faltar 1 alteração que ficou só no computador desta unidade.".to_owned()),
            count => Some(format!("Podem faltar {count} alterações que ficaram só no computador desta unidade.")),
        }
    }
}

impl Door {
    /// The newest of all reports about this node.
    pub(super) fn last_heard(&self, node: String, report: LastHeard) -> LastHeard {
        let mut known = self.known();
        let newest = known.work.last_heard.entry(node).or_insert(report);
        // The way through the door blurs the times. At the same moment, a count says most, and a browser that slept least.
        let weight = |heard: &LastHeard| match heard {
            LastHeard { waiting: 1.., .. } => heard.at_ms + SAME_MOMENT_MS,
            LastHeard { saw_stop: true, .. } => heard.at_ms + SAME_MOMENT_MS / 2,
            _ => heard.at_ms,
        };
        *newest = std::cmp::max_by_key(*newest, report, weight);
        *newest
    }

    pub(super) fn note_save_elsewhere(&self, at_ms: i64) {
        let work = &mut self.known().work;
        work.saved_elsewhere_ms = work.saved_elsewhere_ms.max(at_ms);
    }

    pub(crate) fn work_elsewhere(&self, sight: &Sight) -> Option<Elsewhere> {
        let (is_open, known) = (self.is_open() != Some(false), self.known());
        match sight.standing {
            Standing::Works | Standing::DisksFull | Standing::Down => None,
            _ if known.work.saved_elsewhere_ms > sight.data_ms => Some(Elsewhere::Certainly),
            _ => (is_open && !known.work.has_served_throughout).then_some(Elsewhere::Possibly),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOST_MS: i64 = 1_000_000;
    const WITNESS: LastHeard = LastHeard { at_ms: LOST_MS - 3_000, waiting: 0, saw_stop: true };
    const ASLEEP: LastHeard = LastHeard { at_ms: LOST_MS - 60_000, ..WITNESS };

    #[test]
    fn only_a_browser_that_saw_the_computer_stop_vouches_that_nothing_waits() {
        let others = [ASLEEP, WITNESS.without_stop(), LastHeard { waiting: 1, ..WITNESS }];
        assert!(WITNESS.stopped_empty(LOST_MS) && !others.iter().any(|heard| heard.stopped_empty(LOST_MS)));
        assert!(!LastHeard::of(&HeaderMap::new()).stopped_empty(LOST_MS));
    }

    #[test]
    fn the_newest_report_holds_for_all_browsers_of_that_computer() {
        let door = Door::default();
        let report = |node: &str, heard| door.last_heard(node.to_owned(), heard);
        report("centro", WITNESS);
        assert!(report("centro", ASLEEP).stopped_empty(LOST_MS) && !report("sul", ASLEEP).stopped_empty(LOST_MS));
        report("centro", LastHeard { at_ms: WITNESS.at_ms - 500, waiting: 2, saw_stop: false });
        assert_eq!(report("centro", WITNESS).waiting, 2);
    }
}
