//! Judges the copies of the archive: which are offline, and which need attention. `status`, e-mail and the page share this.

use plantao_client_core::archive::{DAY_MS, names_a_bucket};
use plantao_domain::archive::{CopyKind, CopyRow, restored_at};
use plantao_domain::{ClusterTime, CopyId, NodeId, View, rows};
use plantao_node_data::requests::Error;

pub(crate) const HOUR_MS: i64 = DAY_MS / 24;
/// A disk that is attached once a month is never overdue.
const DISK_AGE_MS_MAX: i64 = 31 * DAY_MS;
/// A timer feeds a bucket daily. The e-mail about one that stopped arrives within two days.
const BUCKET_AGE_MS_MAX: i64 = 46 * HOUR_MS;
/// Longer than a night at the clinic, and shorter than the time between two runs of a nightly timer.
const PLUGGED_MS_MAX: i64 = 20 * HOUR_MS;

/// A copy at one moment.
pub(crate) struct Backup {
    pub(crate) id: CopyId,
    pub(crate) row: CopyRow,
    now: ClusterTime,
    incarnation: u32,
    /// The row came from a backup, so the copy may have been updated later, also for another paper.
    pub(crate) predates_restore: bool,
}

impl Backup {
    pub(crate) fn all(view: &dyn View, now: ClusterTime) -> Result<Vec<Self>, Error> {
        let incarnation = rows::cluster(view)?.map_or(0, |row| row.incarnation());
        let restored_at = restored_at(view)?;
        let copy = |(id, row): (CopyId, CopyRow)| {
            let predates_restore = Some(row.seen_at) < restored_at;
            Self { id, row, now, incarnation, predates_restore }
        };
        Ok(rows::archive_copies(view)?.into_iter().map(copy).collect())
    }

    /// A row that was written below format level 5 has no kind. Its place ends with `/.` if it is a folder.
    pub(crate) fn kind(&self) -> Option<CopyKind> {
        match (&self.row.medium, &self.row.content.place) {
            (Some(medium), _) => Some(medium.kind),
            (None, place) if names_a_bucket(place) => Some(CopyKind::Bucket),
            (None, place) => place.ends_with("/.").then_some(CopyKind::Folder),
        }
    }

    pub(crate) fn place(&self) -> &str {
        self.row.content.place.strip_suffix("/.").unwrap_or(&self.row.content.place)
    }

    /// What a warning calls it. Disks that take turns at one path are separate incidents, and the operator must know which one is meant.
    pub(crate) fn called(&self, all: &[Self]) -> String {
        let is_ambiguous = all.iter().any(|other| other.id != self.id && other.place() == self.place());
        if is_ambiguous || self.row.name().is_some() { self.row.label(self.id) } else { self.place().to_owned() }
    }

    pub(crate) fn age_ms(&self) -> i64 {
        self.now.millis() - self.row.seen_at.millis()
    }

    pub(crate) fn is_overdue(&self) -> bool {
        self.now.millis() > self.due_ms()
    }

    /// When its next update is due at the latest.
    pub(crate) fn due_ms(&self) -> i64 {
        self.row.seen_at.millis()
            + if self.kind() == Some(CopyKind::Bucket) { BUCKET_AGE_MS_MAX } else { DISK_AGE_MS_MAX }
    }

    pub(crate) fn is_automatic(&self) -> bool {
        self.row.automatic_volume(self.incarnation).is_some()
    }

    /// A backup is made while its disk is plugged in, so restored rows say nothing about where the disk is.
    pub(crate) fn plugged_into(&self) -> Option<NodeId> {
        self.row.plugged_into.filter(|_| self.is_automatic())
    }

    /// For how long its disk has stayed connected, if that is too long.
    pub(crate) fn plugged_too_long_ms(&self) -> Option<i64> {
        let until = if self.plugged_into().is_some() { self.now } else { self.row.seen_at };
        Some(until.millis() - self.row.connected_since?.millis()).filter(|ms| *ms > PLUGGED_MS_MAX)
    }

    pub(crate) fn is_plugged_in(&self) -> bool {
        self.plugged_into().is_some() || self.plugged_too_long_ms().is_some()
    }

    /// Whether it is out of the reach of ransomware. A copy of unknown kind counts until it is attached again.
    pub(crate) fn is_offline(&self) -> bool {
        match self.kind() {
            Some(CopyKind::Folder | CopyKind::Share) => false,
            Some(CopyKind::Bucket) => self.row.failure.is_none() && !self.is_overdue(),
            Some(CopyKind::Disk) | None => !self.is_plugged_in(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_domain::Interval;
    use plantao_domain::archive::{CopyContent, CopyMedium};

    fn hour(hours: i64) -> ClusterTime {
        ClusterTime::saturating_from_millis(hours * HOUR_MS)
    }

    /// Attached at hour 100.
    fn backup(place: &str, now: i64, change: impl FnOnce(&mut CopyRow)) -> Backup {
        let period = Interval { start: hour(0), end: hour(100) };
        let mut row = CopyRow::new(CopyContent { place: place.into(), period, bytes: 1, missing_chunks: 0 }, hour(100));
        change(&mut row);
        Backup { id: CopyId::from_bytes([1; 16]), row, now: hour(now), incarnation: 1, predates_restore: false }
    }

    #[test]
    fn a_bucket_is_missed_within_two_days_and_a_folder_is_never_offline() {
        let judge = |backup: Backup| (backup.is_overdue(), backup.is_offline());
        assert_eq!(judge(backup("s3://b", 125, |_| {})), (false, true));
        assert_eq!(judge(backup("s3://b", 147, |_| {})), (true, false));
        assert_eq!(judge(backup("s3://b", 101, |row| row.failure = Some(9080))), (false, false));
        assert_eq!(judge(backup("/media/cofre", 147, |_| {})), (false, true));
        assert_eq!(judge(backup("/srv/pasta/.", 101, |_| {})), (false, false));
    }

    #[test]
    fn a_disk_that_stays_plugged_in_is_not_offline() {
        let judge = |now, since, plugged_into: Option<u64>, confirmed_in| {
            let disk = backup("/media/cofre", now, |row| {
                let (mount_point, volume, folder) = ("/media/cofre".into(), "1f".into(), "/".into());
                row.medium = Some(CopyMedium {
                    kind: CopyKind::Disk,
                    mount_point,
                    volume,
                    folder,
                    connection: 1,
                    keys_from: None,
                    name: None,
                    paper: None,
                });
                (row.connected_since, row.plugged_into) = (Some(hour(since)), plugged_into.map(NodeId));
                row.confirmed_in = Some(confirmed_in);
            });
            (disk.is_offline(), disk.plugged_too_long_ms().is_some())
        };
        assert_eq!(judge(200, 100, None, 1), (true, false), "attached once, by hand");
        assert_eq!(judge(101, 76, None, 1), (false, true), "a nightly timer found it still connected");
        assert_eq!(judge(101, 100, Some(2), 1), (false, false));
        assert_eq!(judge(121, 100, Some(2), 1), (false, true));
        assert_eq!(judge(121, 100, Some(2), 0), (true, false), "the rows were restored from it");
    }
}
