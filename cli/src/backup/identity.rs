//! Matches a location to one of the cluster's backup copies. `cp -a` and `dd` clone the id, but each disk must be tracked
//! separately.
//!
//! A location gets a new id if it lacks the newest recorded head, has another UUID, or the original is still in place.
//! A location that is ahead of the record keeps its id, because then only a report was lost.

use super::target::holds_copy;
use plantao_client::Id;
use plantao_net::archive::{ArchiveHead, ArchiveLocation, Error};
use plantao_proto::admin::v1::{ArchiveCopy, CopyKind};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

/// The identity of a location before a backup writes to it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum LocationIdentity {
    /// The location has no id yet.
    New,
    /// The location keeps its id, whether or not the cluster knows that id.
    Same(Id),
    /// The location is a clone: the cluster's record of its id describes another location.
    Duplicate,
}

/// Decides whether a location is a new copy, a known copy or a clone. `target` is the description of `place`.
pub(super) async fn identify_location(
    place: &ArchiveLocation,
    target: &ArchiveCopy,
    known: &[ArchiveCopy],
) -> Result<LocationIdentity, Error> {
    let Some(id) = place.copy_id().await? else { return Ok(LocationIdentity::New) };
    let Some(recorded) = known.iter().find(|copy| copy.id == id.to_wire()) else {
        return Ok(LocationIdentity::Same(id));
    };
    // Reads only the heads' file names, because a damaged head does not make this another disk.
    let files = place.list("archive").await?;
    let newest_ms =
        files.keys().filter(|path| path.contains("/heads/")).filter_map(|path| ArchiveHead::time_in_path(path)).max();
    let is_duplicate = is_another_copy(recorded, target, newest_ms) || is_id_in_another_folder(recorded, target);
    Ok(if is_duplicate { LocationIdentity::Duplicate } else { LocationIdentity::Same(id) })
}

/// Returns the cluster's records of the medium at `place`, even if it lost its id or files. Damage is reported on these records.
pub(super) async fn recorded_copies_of_medium<'a>(
    place: &ArchiveLocation,
    target: &ArchiveCopy,
    known: &'a [ArchiveCopy],
) -> Vec<&'a ArchiveCopy> {
    let id = place.copy_id().await.ok().flatten();
    let by_id = known.iter().find(|recorded| id.is_some_and(|id| id.to_wire() == recorded.id));
    let is_here = |recorded: &&ArchiveCopy| {
        !recorded.volume.is_empty() && (&recorded.volume, &recorded.folder) == (&target.volume, &target.folder)
    };
    match by_id {
        Some(recorded) if is_other_medium(recorded, target) || is_id_in_another_folder(recorded, target) => Vec::new(),
        Some(recorded) => vec![recorded],
        None => known.iter().filter(is_here).collect(),
    }
}

/// Returns the cluster's records whose last backup went to this destination, and is no longer there. A clone with the same UUID
/// or, lacking a UUID, at the same path looks alike. `identity` is the result of [`identify_location`].
pub(super) async fn copies_with_lost_backup<'a>(
    place: &ArchiveLocation,
    target: &ArchiveCopy,
    known: &'a [ArchiveCopy],
    identity: LocationIdentity,
) -> Vec<&'a ArchiveCopy> {
    if matches!(identity, LocationIdentity::Same(_)) {
        return Vec::new();
    }
    let mut copies = recorded_copies_of_medium(place, target, known).await;
    copies.retain(|copy| !copy.volume.is_empty() || Path::new(&copy.place) == Path::new(&target.place));
    copies
}

/// Whether the cluster knows no copy at `target`. An unreadable location counts as new.
pub(super) async fn is_new_location(target: &ArchiveCopy, known: &[ArchiveCopy]) -> bool {
    let Ok(place) = ArchiveLocation::open(&target.place) else { return true };
    match identify_location(&place, target, known).await {
        Ok(LocationIdentity::Same(id)) => known.iter().all(|copy| copy.id != id.to_wire()),
        _ => true,
    }
}

/// A location that is behind the cluster's record is another copy. A location that is ahead only missed being recorded.
fn is_another_copy(recorded: &ArchiveCopy, target: &ArchiveCopy, newest_ms: Option<i64>) -> bool {
    newest_ms < recorded.period.map(|period| period.to_ms) || is_other_medium(recorded, target)
}

fn is_other_medium(recorded: &ArchiveCopy, target: &ArchiveCopy) -> bool {
    let has_other_volume = !recorded.volume.is_empty() && !target.volume.is_empty() && recorded.volume != target.volume;
    let kinds = [recorded.kind(), target.kind()];
    let has_other_kind = (kinds.contains(&CopyKind::Disk) && kinds.contains(&CopyKind::Folder))
        || (kinds.contains(&CopyKind::Bucket) && kinds[0] != kinds[1]);
    has_other_volume || has_other_kind
}

/// Whether the recorded location is another folder of this computer that still has the id.
fn is_id_in_another_folder(recorded: &ArchiveCopy, target: &ArchiveCopy) -> bool {
    let folder = |copy: &ArchiveCopy| Path::new(&copy.place).metadata().ok().map(|found| (found.dev(), found.ino()));
    holds_copy(Path::new(&recorded.place), recorded) && folder(recorded) != folder(target)
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_proto::admin::v1::ArchivePeriod;

    #[test]
    fn disk_older_than_its_last_recorded_backup_is_another_copy_but_newer_is_not() {
        let disk = |volume: &str| ArchiveCopy {
            kind: CopyKind::Disk.into(),
            volume: volume.into(),
            period: Some(ArchivePeriod { from_ms: 0, to_ms: 10 }),
            ..ArchiveCopy::default()
        };
        let judged =
            [None, Some(9), Some(10), Some(11)].map(|newest_ms| is_another_copy(&disk("a"), &disk("a"), newest_ms));
        assert_eq!(judged, [true, true, false, false]);
        assert!(is_another_copy(&disk("a"), &disk("b"), Some(10)) && !is_another_copy(&disk("a"), &disk(""), Some(10)));
        assert!(is_another_copy(&disk("a"), &ArchiveCopy { kind: CopyKind::Folder.into(), ..disk("") }, Some(10)));
    }
}
