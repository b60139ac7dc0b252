//! The state of the copies of records and images on each server, disk and bucket.

use crate::common::time;
use crate::common::time::Zone;
use plantao_proto::public::v1::{self, protection_place::State};

/// A table cell's CSS class and text.
pub(super) type CopyCell = (&'static str, String);

pub(super) struct CopyRow<'a> {
    pub(super) name: &'a str,
    pub(super) kind: &'static str,
    /// The records, the images, and the last check.
    pub(super) cells: [CopyCell; 3],
}

pub(super) fn copy_rows<'a>(zone: &Zone, report: &'a v1::GetProtectionResponse) -> Vec<CopyRow<'a>> {
    report.backups.iter().map(|backup| backup_row(zone, backup, report.now_ms)).collect()
}

/// Whether the clinic lacks a backup disk. A bucket counts as a disk, and a folder does not.
pub(super) fn lacks_backup_disk(report: &v1::GetProtectionResponse) -> bool {
    report.backups.iter().all(|backup| backup.folder)
}

pub(super) fn node_copy_cells(zone: &Zone, place: &v1::ProtectionPlace) -> [CopyCell; 2] {
    let unknown = || ("mute", "não se sabe".to_owned());
    // Ignore a silent node's proof of its copy, because the proof may predate the silence.
    let copy = place.copy.filter(|_| !matches!(place.state(), State::Silent | State::Unspecified));
    let records = match copy {
        _ if place.since_ms != 0 && place.state() != State::Unspecified => {
            ("warn", format!("até {}", zone.format_short_datetime(place.since_ms)))
        }
        Some(copy) if copy.records_agree && place.state() == State::Works => ("good", "agora".to_owned()),
        Some(_) => ("warn", "não conferidos".to_owned()),
        None => unknown(),
    };
    let images = copy.map_or_else(unknown, |copy| match copy.missing_chunks {
        0 if copy.expected_chunks == 0 => ("good", "nenhuma".to_owned()),
        0 => ("good", format!("lidas {}", time::format_age(copy.checked_ms))),
        missing => {
            ("warn", format!("faltam {} %", missing.saturating_mul(100).div_ceil(copy.expected_chunks.max(missing))))
        }
    });
    [records, images]
}

fn backup_row<'a>(zone: &Zone, backup: &'a v1::ProtectionBackup, now_ms: i64) -> CopyRow<'a> {
    let is_late = now_ms > backup.due_ms;
    let until = format!("até {}", zone.format_short_day(backup.updated_ms));
    let records = (if is_late { "warn" } else { "good" }, until);
    let images = if backup.missing_chunks > 0 { ("warn", "incompletas".to_owned()) } else { records.clone() };
    let next = match backup {
        v1::ProtectionBackup { failed: true, .. } => ("bad", "o backup ou a conferência falhou".to_owned()),
        _ if is_late => ("warn", format!("atrasada desde {}", zone.format_short_day(backup.due_ms))),
        v1::ProtectionBackup { plugged_in: true, .. } => ("warn", "continua conectado".to_owned()),
        v1::ProtectionBackup { tried_ms: 0, folder: false, .. } => ("warn", "falta restaurar em teste".to_owned()),
        _ if backup.bucket || backup.folder => ("", time::format_age(backup.updated_ms)),
        _ => ("booked", format!("conecte até {}", zone.format_short_day(backup.due_ms))),
    };
    let kind = match (backup.bucket, backup.folder) {
        (true, _) => "nuvem",
        (_, true) => "pasta",
        _ => "disco",
    };
    let name = backup.name.split_once("://").map_or(backup.name.as_str(), |(_, name)| name);
    CopyRow { name, kind, cells: [records, images, next] }
}
