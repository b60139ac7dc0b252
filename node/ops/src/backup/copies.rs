//! Judges the copies of the archive: which are offline, which can be restored, and which need attention. Every view asks this module.

use crate::signals::finding::{Finding, hide_all_but_first, kinds};
use plantao_net::archive::{DAY_MS, is_bucket_url};
use plantao_net::system::shell::shell_word;
use plantao_node_clinic::pipeline::Error;
use plantao_node_rules::ops::backup::{CopyKind, CopyRow, can_record_backup_checks, last_restored_at};
use plantao_node_rules::{ClusterTime, CopyId, NodeId, View, rows};

pub(crate) const HOUR_MS: i64 = DAY_MS / 24;
/// A disk that gets a backup once a month is never overdue.
const DISK_AGE_MS_MAX: i64 = 31 * DAY_MS;
/// A timer feeds a bucket daily. The e-mail about one that stopped arrives within two days.
const BUCKET_AGE_MS_MAX: i64 = 46 * HOUR_MS;
/// A disk may stay plugged in overnight, but no longer.
const PLUGGED_MS_MAX: i64 = 20 * HOUR_MS;
/// A trial restore is due with every fourth weekly backup, even if that backup comes a day early.
const TRIAL_EVERY_MS: i64 = 27 * DAY_MS;
/// The trial of a bucket needs the recovery key, which the clinic fetches once a year.
const BUCKET_TRIAL_AGE_MS_MAX: i64 = 366 * DAY_MS;

kinds! {
    NO_COPY(): Limit => {};
    COPY_FAILED(place, code): Fault(Today) => {
        code: code::COPY_FAILED, claim: Some(Restorable), scope: Leader,
        checksum_of: "thelastbackupto{place}failedwithPLT-{code}", mail: Sent, task: tasks::BACKUP_FAILED,
    };
    COPY_LATE(place, days): Fault(Soon) => {
        code: code::COPY_LATE, claim: Some(Restorable), scope: Leader,
        checksum_of: "thecopy{place}waslastattacheddaysago", mail: Sent, task: tasks::PLUG_IN_DISK,
    };
    COPY_LATE_SINCE_RESTORE(place, days): Fault(Soon) => {
        code: code::COPY_LATE, claim: Some(Restorable), scope: Leader,
        checksum_of: "therestorednetworkknowsofnoupdateofthecopy{place}indays", mail: Sent, task: tasks::PLUG_IN_DISK,
    };
    BUCKET_LATE(place, hours): Fault(Soon) => {
        code: code::BUCKET_LATE, claim: Some(Restorable), scope: Leader,
        checksum_of: "thebucket{place}waslastupdatedhoursago", mail: Sent, task: tasks::BUCKET_LATE,
    };
    COPY_LACKS(count, name, place, copy): Task(Soon) => { scope: Leader, id: "lacks-{copy}", task: tasks::COPY_LACKS };
    COPY_UNTRIED(): Unknown => {};
    DISK_UNTRIED(name, place, copy): Task(Soon) => { scope: Leader, id: "trial-{copy}", task: tasks::NO_TRIAL_RESTORE };
    BUCKET_UNTRIED(name, place, copy): Task(Soon) => { scope: Leader, id: "trial-{copy}", task: tasks::NO_TRIAL_RESTORE };
}

/// A copy of the archive, as of `now`.
pub(crate) struct BackupCopy {
    pub(crate) id: CopyId,
    pub(crate) row: CopyRow,
    now: ClusterTime,
    incarnation: u32,
    /// Whether the format level lets the row record trials and repairs.
    records_checks: bool,
    /// The row came from a backup, so the copy may have been updated later, possibly for another recovery key.
    pub(crate) predates_restore: bool,
}

impl BackupCopy {
    pub(crate) fn read_all(view: &dyn View, now: ClusterTime) -> Result<Vec<Self>, Error> {
        let incarnation = rows::cluster(view)?.map_or(0, |row| row.incarnation());
        let restored_at = last_restored_at(view)?;
        let records_checks = can_record_backup_checks(view)?;
        let copy = |(id, row): (CopyId, CopyRow)| {
            let predates_restore = Some(row.backed_up_at) < restored_at;
            Self { id, row, now, incarnation, records_checks, predates_restore }
        };
        Ok(rows::archive_copies(view)?.into_iter().map(copy).collect())
    }

    /// A row that was written below format level 5 has no kind. Its place ends with `/.` if it is a folder.
    pub(crate) fn kind(&self) -> Option<CopyKind> {
        match (&self.row.medium, &self.row.content.location) {
            (Some(medium), _) => Some(medium.kind),
            (None, place) if is_bucket_url(place) => Some(CopyKind::Bucket),
            (None, place) => place.ends_with("/.").then_some(CopyKind::Folder),
        }
    }

    pub(crate) fn location(&self) -> &str {
        self.row.content.location.strip_suffix("/.").unwrap_or(&self.row.content.location)
    }

    /// Returns the copy's name in warnings. Disks that alternate at one path are separate incidents, so the name tells them
    /// apart.
    pub(crate) fn display_name(&self, all_copies: &[Self]) -> String {
        let is_ambiguous = all_copies.iter().any(|other| other.id != self.id && other.location() == self.location());
        if is_ambiguous || self.row.name().is_some() { self.row.label(self.id) } else { self.location().to_owned() }
    }

    /// Returns the reasons why a restore from this copy could fail. The first finding explains the others.
    pub(crate) fn fault_findings(&self, name: &str) -> Vec<Finding> {
        let hours = self.age_ms() / HOUR_MS;
        let days = self.age_ms() / DAY_MS;
        let missing = self.row.content.missing_chunks;
        let late = self.is_overdue().then(|| match self.kind() {
            Some(CopyKind::Bucket) => BUCKET_LATE.with([&name, &hours]),
            _ if self.predates_restore => COPY_LATE_SINCE_RESTORE.with([&name, &days]),
            _ => COPY_LATE.with([&name, &days]),
        });
        let lacks =
            (missing > 0).then(|| COPY_LACKS.with([&missing, &name, &shell_word(self.location()), &self.short_id()]));
        let faults = hide_all_but_first([self.row.failure.map(|code| COPY_FAILED.with([&name, &code])), late, lacks]);
        faults.into_iter().map(|fault| fault.about(0, name)).collect()
    }

    /// Returns the finding that no recent trial has restored this copy. A trial is a task only where the cluster would record it.
    pub(crate) fn untested_restore_finding(&self, name: &str) -> Finding {
        let place = shell_word(self.location());
        let copy = self.short_id();
        match self.kind().filter(|_| self.records_checks) {
            Some(CopyKind::Disk) => DISK_UNTRIED.with([&name, &place, &copy]),
            Some(CopyKind::Bucket) => BUCKET_UNTRIED.with([&name, &place, &copy]),
            _ => COPY_UNTRIED.finding(),
        }
    }

    pub(crate) fn short_id(&self) -> String {
        format!("{:.8}", self.id.to_string())
    }

    pub(crate) fn age_ms(&self) -> i64 {
        self.now.millis() - self.row.backed_up_at.millis()
    }

    pub(crate) fn is_overdue(&self) -> bool {
        self.now.millis() > self.update_due_at_ms()
    }

    /// Returns the deadline of the copy's next update.
    pub(crate) fn update_due_at_ms(&self) -> i64 {
        self.row.backed_up_at.millis()
            + if self.kind() == Some(CopyKind::Bucket) { BUCKET_AGE_MS_MAX } else { DISK_AGE_MS_MAX }
    }

    pub(crate) fn is_automatic(&self) -> bool {
        self.row.auto_backup_volume(self.incarnation).is_some()
    }

    /// A backup is made while its disk is plugged in, so restored rows say nothing about where the disk is.
    pub(crate) fn plugged_into(&self) -> Option<NodeId> {
        self.row.plugged_into.filter(|_| self.is_automatic())
    }

    /// Returns how long the disk has been plugged into a unit's server, if that exceeds the limit.
    pub(crate) fn plugged_too_long_ms(&self) -> Option<i64> {
        let since = self.plugged_into().and(self.row.connected_since)?;
        Some(self.now.millis() - since.millis()).filter(|ms| *ms > PLUGGED_MS_MAX)
    }

    /// Whether the copy is a disk that was not unplugged since its last backup. RAM disks and internal disks never are.
    pub(crate) fn is_plugged_in(&self) -> bool {
        match self.kind() {
            Some(CopyKind::Disk) => self.row.connected_since.is_some(),
            kind => kind.is_none(),
        }
    }

    /// Whether there is evidence that the copy is out of the reach of ransomware. Every backup to a bucket checks its lock.
    pub(crate) fn is_offline(&self) -> bool {
        match self.kind() {
            Some(CopyKind::Folder | CopyKind::Share) => false,
            Some(CopyKind::Bucket) => self.row.failure.is_none() && !self.is_overdue(),
            Some(CopyKind::Disk) | None => !self.is_plugged_in(),
        }
    }

    fn trial_restore_age_ms(&self) -> Option<i64> {
        Some(self.now.millis() - self.row.checks?.trial_restore_at?.millis())
    }

    /// Returns the age of the last trial restore, unless that trial is too old to count.
    pub(crate) fn recent_trial_restore_age_ms(&self) -> Option<i64> {
        let is_bucket = self.kind() == Some(CopyKind::Bucket);
        let age_ms_max = if is_bucket { BUCKET_TRIAL_AGE_MS_MAX } else { TRIAL_EVERY_MS + DISK_AGE_MS_MAX };
        self.trial_restore_age_ms().filter(|age_ms| *age_ms <= age_ms_max)
    }

    pub(crate) fn oldest_read_age_ms(&self) -> Option<i64> {
        Some(self.now.millis() - self.row.checks?.read_since.millis())
    }

    pub(crate) fn is_trial_restore_due(&self) -> bool {
        self.row.failure.is_some()
            || self.row.confirmed_incarnation != Some(self.incarnation)
            || self.trial_restore_age_ms().is_none_or(|age_ms| age_ms >= TRIAL_EVERY_MS)
    }

    /// Whether the copy's last backup was complete, and a recent trial has restored from it.
    pub(crate) fn is_restorable(&self) -> bool {
        self.row.failure.is_none()
            && self.row.content.missing_chunks == 0
            && self.recent_trial_restore_age_ms().is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_node_rules::Interval;
    use plantao_node_rules::ops::backup::{CopyCheckSummary, CopyContent, CopyMedium};

    fn hour(hours: i64) -> ClusterTime {
        ClusterTime::saturating_from_millis(hours * HOUR_MS)
    }

    /// Builds a copy whose last backup ran at hour 100.
    fn backup(place: &str, now: i64, change: impl FnOnce(&mut CopyRow)) -> BackupCopy {
        let period = Interval { start: hour(0), end: hour(100) };
        let mut row =
            CopyRow::new(CopyContent { location: place.into(), period, bytes: 1, missing_chunks: 0 }, hour(100));
        change(&mut row);
        BackupCopy {
            id: CopyId::from_bytes([1; 16]),
            row,
            now: hour(now),
            incarnation: 1,
            records_checks: true,
            predates_restore: false,
        }
    }

    #[test]
    fn bucket_is_overdue_within_two_days_and_folder_is_never_offline() {
        let judge = |backup: BackupCopy| (backup.is_overdue(), backup.is_offline());
        assert_eq!(judge(backup("s3://b", 125, |_| {})), (false, true));
        assert_eq!(judge(backup("s3://b", 147, |_| {})), (true, false));
        assert_eq!(judge(backup("s3://b", 101, |row| row.failure = Some(9080))), (false, false));
        assert_eq!(judge(backup("/media/cofre", 147, |_| {})), (false, false));
        assert_eq!(judge(backup("/srv/pasta/.", 101, |_| {})), (false, false));
    }

    #[test]
    fn disk_is_offline_only_after_a_recorded_unplug() {
        let judge = |now, since: Option<i64>, plugged_into: Option<u64>, confirmed_in| {
            let disk = backup("/media/cofre", now, |row| {
                let (mount_point, volume, folder) = ("/media/cofre".into(), "1f".into(), "/".into());
                row.medium = Some(CopyMedium {
                    kind: CopyKind::Disk,
                    mount_point,
                    volume,
                    folder,
                    connection: 1,
                    oldest_keys_at: None,
                    name: None,
                    recovery_key_number: None,
                });
                (row.connected_since, row.plugged_into) = (since.map(hour), plugged_into.map(NodeId));
                row.confirmed_incarnation = Some(confirmed_in);
            });
            (disk.is_offline(), disk.plugged_too_long_ms().is_some())
        };
        assert_eq!(judge(200, Some(100), None, 1), (false, false), "an operator's computer has it");
        assert_eq!(judge(200, None, None, 1), (true, false));
        assert_eq!(judge(101, Some(100), Some(2), 1), (false, false));
        assert_eq!(judge(121, Some(100), Some(2), 1), (false, true));
        assert_eq!(judge(121, Some(100), Some(2), 0), (false, false), "the rows were restored from it");
    }

    #[test]
    fn trial_restore_is_due_after_four_weeks_and_expires_later() {
        let judge = |place, days: i64, failure| {
            let copy = backup(place, 100 + 24 * days, |row| {
                row.checks =
                    Some(CopyCheckSummary { trial_restore_at: Some(hour(100)), ..CopyCheckSummary::default() });
                (row.confirmed_incarnation, row.failure) = (Some(1), failure);
            });
            (copy.is_trial_restore_due(), copy.is_restorable())
        };
        assert_eq!(
            [21, 28, 59].map(|days| judge("/media/cofre", days, None)),
            [(false, true), (true, true), (true, false)]
        );
        assert_eq!(judge("/media/cofre", 1, Some(9081)), (true, false));
        assert_eq!([300, 400].map(|days| judge("s3://b", days, None).1), [true, false]);
        assert!(!backup("/media/cofre", 100, |_| {}).is_restorable());
    }
}
