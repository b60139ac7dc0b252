//! Groups series into timelines, and chooses the timeline for a restore. A backup run, `verify` and the
//! restore all use this module, so they agree. Nothing here needs a key.
//!
//! ```text
//! first ───────┐                           first ───────┬───────────► first
//!              └──────► restored                        └──────► restored
//! one branch: a restore gives `restored`   two branches: a person must choose
//! ```
//! Heads of early releases state only an incarnation. Their series form one timeline unless they contradict
//! each other (docs/decisions/storage.md).
//!
//! If that rule ever joins two timelines, the replay detects that the rows differ from the recorded totals, and stops.
//!
//! A quorum recovery does not record how many entries of its ancestor it could see. It continues an ancestor only if
//! that ancestor's entries end at the fork or before the recovery.
//!
//! A timeline that was set aside counts again once it writes a new head.

use super::catalog::{Catalog, RestorablePeriod, restorable_periods};
use super::lineage::{Fork, TimelineId};
use super::name::FileName;
use std::cmp::Reverse;

/// The series that hold the same entry at each log index, and so can fill each other's gaps.
#[derive(Clone, Debug)]
pub struct Timeline {
    /// The id by which an operator chooses this timeline.
    pub id: TimelineId,
    /// The catalogs of the timeline's series, most recent first. Never empty.
    pub catalogs: Vec<Catalog>,
    /// False if the heads state no timeline id, so that `id` was derived from a series.
    has_stated_id: bool,
}

impl Timeline {
    /// Returns the incarnation number that the timeline's heads state.
    pub fn incarnation(&self) -> u32 {
        self.catalogs[0].head.incarnation
    }

    /// Returns when a restore or a quorum recovery began this timeline; `None` for a cluster's first timeline.
    pub fn began_ms(&self) -> Option<i64> {
        let first_file_ms = || self.files().map(|file| file.time_ms).min();
        self.lineage().last().map(|fork| fork.at_ms).or_else(first_file_ms).filter(|_| self.incarnation() > 1)
    }

    /// Returns the time of the timeline's last log entry.
    pub fn last_change_ms(&self) -> i64 {
        self.files().map(|file| file.time_ms).max().unwrap_or_default()
    }

    /// Returns the periods that this timeline can restore without its ancestors, oldest first.
    pub fn periods(&self) -> Vec<RestorablePeriod> {
        restorable_periods(self.files(), self.until_ms())
    }

    /// Whether an operator has set this timeline aside on every disk or bucket that holds it.
    pub fn is_set_aside(&self) -> bool {
        self.catalogs.iter().all(|catalog| catalog.is_set_aside)
    }

    /// Whether `catalog` conflicts with this timeline: it has another key for a node number, or other times for the same entries.
    pub(crate) fn contradicts(&self, catalog: &Catalog) -> bool {
        let theirs = &catalog.head.grant;
        let mut grants = self.catalogs.iter().map(|ours| &ours.head.grant);
        let has_other_node = grants.any(|ours| ours.node == theirs.node && ours.node_key != theirs.node_key);
        !self.has_stated_id && has_other_node || !self.has_consistent_times(catalog)
    }

    /// Cluster time never goes back, so within one timeline a later entry never has an earlier time.
    fn has_consistent_times(&self, catalog: &Catalog) -> bool {
        let mut points: Vec<_> = self.files().chain(catalog.timeline_files()).collect();
        points.sort_unstable_by_key(|file| (file.last, Reverse(file.time_ms)));
        points.is_sorted_by_key(|file| file.time_ms)
    }

    fn files(&self) -> impl Iterator<Item = &FileName> {
        self.catalogs.iter().flat_map(Catalog::timeline_files)
    }

    fn until_ms(&self) -> i64 {
        self.catalogs[0].head.until_ms
    }

    fn last_index(&self) -> u64 {
        self.files().map(|file| file.last).max().unwrap_or_default()
    }

    fn lineage(&self) -> &[Fork] {
        self.catalogs.iter().map(|catalog| &catalog.head.lineage[..]).find(|all| !all.is_empty()).unwrap_or_default()
    }

    /// Returns the fork at which this timeline's lineage leaves `ancestor`; `None` if `ancestor` is not an ancestor.
    fn fork_point_from(&self, ancestor: &Self) -> Option<ForkPoint> {
        if ancestor.incarnation() >= self.incarnation() {
            return None;
        }
        if !self.has_stated_id {
            return Some(ForkPoint { index: None, parent_last_index: None, at_ms: self.began_ms()? });
        }
        let lineage = self.lineage();
        let next = lineage.iter().position(|fork| fork.incarnation > ancestor.incarnation())?;
        let is_ancestor = match lineage[..next].last() {
            None => ancestor.incarnation() == 1,
            Some(own) if ancestor.has_stated_id => own.timeline == ancestor.id,
            Some(own) => own.incarnation == ancestor.incarnation() && own.at_ms <= ancestor.until_ms(),
        };
        let Fork { index, parent_last_index, at_ms, .. } = lineage[next];
        is_ancestor.then_some(ForkPoint { index: Some(index), parent_last_index, at_ms })
    }

    /// Whether `other` is an ancestor that got no further entries after this timeline forked from it.
    fn continues(&self, other: &Self) -> bool {
        self.fork_point_from(other).is_some_and(|fork| match fork.parent_last_index {
            Some(parent_last_index) => other.last_index() <= parent_last_index,
            None => Some(other.last_index()) <= fork.index || other.until_ms() <= fork.at_ms,
        })
    }
}

#[derive(Clone, Copy)]
struct ForkPoint {
    /// The last shared entry, if the heads state it.
    index: Option<u64>,
    /// The ancestor's last entry that the restore knew of. See [`Fork::parent_last_index`].
    parent_last_index: Option<u64>,
    at_ms: i64,
}

/// A time range that a copy cannot restore, between two restorable periods.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RestoreGap {
    /// The end of the period before the gap.
    pub from_ms: i64,
    /// The start of the period after the gap.
    pub to_ms: i64,
}

/// Why no timeline was chosen.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum TimelineChoiceError {
    /// More than one branch got entries after a fork.
    Forked,
    /// The requested id prefix matches no timeline, or more than one.
    NoSuchId,
}

/// All timelines that were found on a set of disks and buckets.
#[derive(Clone, Debug)]
pub struct Timelines {
    all: Vec<Timeline>,
}

impl Timelines {
    /// Groups the catalogs of one cluster into timelines.
    pub fn from_catalogs(catalogs: impl IntoIterator<Item = Catalog>) -> Self {
        let mut catalogs: Vec<Catalog> = catalogs.into_iter().collect();
        // Catalogs with a timeline id come first, so that the others can join them. Otherwise the oldest series supplies the id.
        catalogs.sort_by_cached_key(|one| {
            let first_ms = one.timeline_files().map(|file| file.time_ms).min();
            (one.head.timeline().is_none(), first_ms, one.head.series_folder())
        });
        let mut all: Vec<Timeline> = Vec::new();
        for catalog in catalogs {
            let head = &catalog.head;
            let named = catalog.head.timeline();
            let belongs = |timeline: &&mut Timeline| match named {
                Some(id) => timeline.id == id,
                None => timeline.incarnation() == head.incarnation && !timeline.contradicts(&catalog),
            };
            if let Some(timeline) = all.iter_mut().find(belongs) {
                timeline.catalogs.push(catalog);
            } else {
                let label = format!("{} {}", head.series_folder(), head.incarnation);
                let id = named.unwrap_or_else(|| TimelineId::derive_from(label.as_bytes()));
                all.push(Timeline { id, has_stated_id: named.is_some(), catalogs: vec![catalog] });
            }
        }
        for timeline in &mut all {
            timeline.catalogs.sort_by_key(|one| Reverse((one.head.until_ms, one.lost_lists.is_empty())));
        }
        all.sort_by_key(|timeline| Reverse((timeline.incarnation(), timeline.until_ms())));
        Self { all }
    }

    /// Returns all timelines, highest incarnation first.
    pub fn all(&self) -> &[Timeline] {
        &self.all
    }

    /// Returns the timelines that a restore can choose from: those that are not set aside, and that no other timeline continues.
    pub fn restorable_branches(&self) -> Vec<&Timeline> {
        let is_all_aside = self.all.iter().all(Timeline::is_set_aside);
        let in_use = Vec::from_iter(self.all.iter().filter(|timeline| is_all_aside || !timeline.is_set_aside()));
        in_use.iter().copied().filter(|one| !in_use.iter().any(|other| other.continues(one))).collect()
    }

    /// The timeline whose id begins with `wanted`, or else the only branch.
    ///
    /// # Errors
    /// No timeline matches, or more than one does.
    pub fn choose(&self, wanted: Option<&str>) -> Result<&Timeline, TimelineChoiceError> {
        let (found, why) = match wanted.map(str::to_lowercase) {
            None => (self.restorable_branches(), TimelineChoiceError::Forked),
            Some(digits) => {
                let matches = |one: &&Timeline| !digits.is_empty() && one.id.to_string().starts_with(&digits);
                (self.all.iter().filter(matches).collect(), TimelineChoiceError::NoSuchId)
            }
        };
        if let [timeline] = found[..] { Ok(timeline) } else { Err(why) }
    }

    /// The timeline that holds a series.
    pub(crate) fn of_series(&self, series: &str) -> Option<&Timeline> {
        self.all.iter().find(|timeline| timeline.catalogs.iter().any(|catalog| catalog.head.series_folder() == series))
    }

    /// The timelines that `chosen` does not continue.
    pub fn not_continued_by(&self, chosen: &Timeline) -> Vec<&Timeline> {
        self.all.iter().filter(|one| one.id != chosen.id && !chosen.continues(one)).collect()
    }

    /// Returns the timelines with entries that `chosen` lacks. These include an ancestor that was restored to an earlier time.
    pub fn with_entries_outside(&self, chosen: &Timeline) -> Vec<&Timeline> {
        let has_more =
            |one: &Timeline| chosen.fork_point_from(one).is_none_or(|fork| Some(one.last_index()) > fork.index);
        self.all.iter().filter(|one| one.id != chosen.id && has_more(one)).collect()
    }

    /// Returns `chosen` and then its ancestors, each with its periods. An ancestor's periods end where its child began.
    pub fn ancestry<'a>(&'a self, chosen: &'a Timeline) -> Vec<(&'a Timeline, Vec<RestorablePeriod>)> {
        let mut ancestry = vec![(chosen, chosen.periods())];
        for ancestor in &self.all {
            let Some(ForkPoint { at_ms, .. }) = chosen.fork_point_from(ancestor) else { continue };
            let before = ancestor.periods().into_iter().filter(|period| period.from_ms <= at_ms);
            let periods = before.map(|period| RestorablePeriod { to_ms: period.to_ms.min(at_ms), ..period });
            ancestry.push((ancestor, periods.collect()));
        }
        ancestry
    }

    /// Returns the restorable periods of `chosen` and its ancestors, oldest first.
    pub fn periods(&self, chosen: &Timeline) -> Vec<RestorablePeriod> {
        let mut all = Vec::from_iter(self.ancestry(chosen).into_iter().flat_map(|(_, periods)| periods));
        all.sort_by_key(|period| period.from_ms);
        all
    }

    /// Returns the last restorable time of the ancestors of `chosen`. If `chosen` was a rehearsal, the clinic's work ends there.
    pub fn ancestors_end_ms(&self, chosen: &Timeline) -> Option<i64> {
        self.ancestry(chosen).iter().skip(1).filter_map(|(_, periods)| Some(periods.last()?.to_ms)).max()
    }

    /// Returns the gaps between the restorable periods. The downtime before a restore is no gap, because nothing changed then.
    pub fn gaps(&self, chosen: &Timeline) -> Vec<RestoreGap> {
        let mut gaps = Vec::new();
        for (timeline, periods) in self.ancestry(chosen) {
            gaps.extend(periods.windows(2).map(|pair| RestoreGap { from_ms: pair[0].to_ms, to_ms: pair[1].from_ms }));
            if let (Some(ForkPoint { index: Some(index), at_ms, .. }), Some(last)) =
                (chosen.fork_point_from(timeline), periods.last())
                && last.last < index
            {
                let next = self.periods(chosen).into_iter().find(|period| period.from_ms > last.to_ms);
                gaps.push(RestoreGap { from_ms: last.to_ms, to_ms: next.map_or(at_ms, |next| next.from_ms) });
            }
        }
        gaps.sort_by_key(|gap| gap.from_ms);
        gaps
    }

    /// Drops damaged files from the catalogs, so that the periods cover only restorable times.
    pub(crate) fn drop_damaged_files(&mut self, damaged: &[String]) {
        let catalogs = self.all.iter_mut().flat_map(|timeline| &mut timeline.catalogs);
        catalogs.for_each(|catalog| catalog.forget_files(damaged));
    }
}
