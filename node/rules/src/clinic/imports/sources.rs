//! Named import sources, and when each source's next export is expected.

use super::rows::ImportRow;
use super::source_state::{SOURCES_MAX, rows_by_source, source_state_row_key};
use crate::base::time::ClusterTime;
use crate::base::view::{Changes, View};
use crate::model::limits::require;
use crate::model::outcome::Field;
use crate::model::row::{ViewResult, delete, prefix, put, read, row_keys};
use crate::model::rule::{RuleContext, RuleError};
use minicbor::{Decode, Encode};

const DAY_MS: i64 = 24 * 60 * 60 * 1_000;
/// Days are counted in Brasília time, because the rules have no time zone data.
const ZONE_OFFSET_MS: i64 = -3 * 60 * 60 * 1_000;
/// A source with updates on this many consecutive days is expected daily from then on.
const DAYS_TO_REGULAR: u32 = 3;

/// A source whose exports are expected regularly.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct RegularSource {
    /// The expected interval between exports.
    pub every_ms: i64,
    /// The time of the newest completely imported export, or else when the source was first seen.
    pub last_export_at: ClusterTime,
}

impl RegularSource {
    /// Allows half an interval of grace, because a nightly export does not end at the same minute each night.
    pub const fn is_late(&self, now: ClusterTime) -> bool {
        now.millis().saturating_sub(self.last_export_at.millis()) > self.every_ms.saturating_add(self.every_ms / 2)
    }
}

/// The stored row of any named source.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug, Encode, Decode)]
pub struct StoredSource {
    /// `None` until an interval is known. 0 means that somebody ended the expectation, so daily updates do not restart it.
    #[n(0)]
    every_ms: Option<i64>,
    #[n(1)]
    first_seen_at: ClusterTime,
    /// The time of the newest export that was imported completely.
    #[n(2)]
    exported_at: Option<ClusterTime>,
    /// The last day on which an update finished.
    #[n(3)]
    day: i64,
    #[n(4)]
    days_in_a_row: u32,
}

impl StoredSource {
    fn last_export_at(&self) -> ClusterTime {
        self.exported_at.unwrap_or(self.first_seen_at)
    }

    fn as_regular_source(&self) -> Option<RegularSource> {
        let every_ms = self.every_ms.filter(|every_ms| *every_ms > 0)?;
        Some(RegularSource { every_ms, last_export_at: self.last_export_at() })
    }

    fn count_daily_update(&mut self, at: ClusterTime) {
        let day = at.millis().saturating_add(ZONE_OFFSET_MS).div_euclid(DAY_MS);
        self.days_in_a_row = match day.saturating_sub(self.day) {
            0 => self.days_in_a_row.max(1),
            1 => self.days_in_a_row.saturating_add(1),
            _ => 1,
        };
        self.day = day;
        if self.days_in_a_row >= DAYS_TO_REGULAR {
            self.every_ms.get_or_insert(DAY_MS);
        }
    }
}

/// The sources that are expected again, by name.
pub fn regular_sources(view: &dyn View) -> ViewResult<Vec<(String, RegularSource)>> {
    let known = rows_by_source::<StoredSource>(view, prefix::IMPORT_SOURCE)?;
    Ok(known.into_iter().filter_map(|(name, source)| Some((name, source.as_regular_source()?))).collect())
}

/// Updates the row of an import's source. An `every_ms` of `None` leaves the expected interval unchanged.
pub(super) fn update_source(
    context: &RuleContext<'_>,
    import: &ImportRow,
    every_ms: Option<i64>,
    changes: &mut Changes,
) -> Result<(), RuleError> {
    if import.source.is_empty() {
        return Ok(());
    }
    let mut source = match read(context.view, &source_row_key(&import.source))? {
        Some(source) => source,
        None if make_room_for_source(context.view, changes)? => {
            StoredSource { first_seen_at: context.now, ..StoredSource::default() }
        }
        // The table of sources is full. The import may continue, but an interval is rejected, because nothing would watch the
        // source.
        None => return Ok(require(every_ms.unwrap_or(0) == 0, Field::Source)?),
    };
    source.every_ms = every_ms.or(source.every_ms);
    if import.is_finished {
        source.exported_at = source.exported_at.max(Some(import.exported_at.unwrap_or(context.now)));
        if import.is_update {
            source.count_daily_update(context.now);
        }
    }
    put(changes, source_row_key(&import.source), &source);
    Ok(())
}

/// Evicts the oldest irregular source if the table is full. Returns whether a new source fits.
fn make_room_for_source(view: &dyn View, changes: &mut Changes) -> ViewResult<bool> {
    let known = rows_by_source::<StoredSource>(view, prefix::IMPORT_SOURCE)?;
    if known.len() < SOURCES_MAX {
        return Ok(true);
    }
    let irregular = known.iter().filter(|(_, source)| source.as_regular_source().is_none());
    let oldest = irregular.min_by_key(|(_, source)| source.last_export_at());
    if let Some((name, _)) = oldest {
        delete(changes, source_row_key(name));
        if view.get(&source_state_row_key(name))?.is_some() {
            delete(changes, source_state_row_key(name));
        }
    }
    Ok(oldest.is_some())
}

row_keys! { fn source_row_key(name: &str) = IMPORT_SOURCE; }
