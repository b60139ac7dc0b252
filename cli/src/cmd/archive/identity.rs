//! Matches a location to one of the cluster's backup copies. `cp -a` and `dd` clone the id, but each disk must be tracked
//! separately.

use super::target::holds;
use plantao_client::Id;
use plantao_client::archive::{Error, Head, Place};
use plantao_proto::admin::v1::{ArchiveCopy, CopyKind};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

/// The identity of a location before a backup writes to it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Identity {
    /// The location has no id yet.
    New,
    /// The location keeps its id, whether or not the cluster knows that id.
    Same(Id),
    /// The location is a clone: the cluster's record of its id describes another location.
    Duplicate,
}

/// `target` describes `place`.
pub(super) async fn recognise(place: &Place, target: &ArchiveCopy, known: &[ArchiveCopy]) -> Result<Identity, Error> {
    let Some(id) = place.copy_id().await? else { return Ok(Identity::New) };
    let Some(noted) = known.iter().find(|copy| copy.id == id.to_wire()) else { return Ok(Identity::Same(id)) };
    // Reads only the heads' file names, because a damaged head does not make this another disk.
    let files = place.list("archive").await?;
    let newest_ms =
        files.keys().filter(|path| path.contains("/heads/")).filter_map(|path| Head::until_ms_of(path)).max();
    let is_duplicate = is_another(noted, target, newest_ms) || is_also_elsewhere(noted, target);
    Ok(if is_duplicate { Identity::Duplicate } else { Identity::Same(id) })
}

/// Returns the cluster's records of the medium at `place`, even if it lost its id or files. Damage is reported on these records.
pub(super) async fn records_of<'a>(
    place: &Place,
    target: &ArchiveCopy,
    known: &'a [ArchiveCopy],
) -> Vec<&'a ArchiveCopy> {
    let id = place.copy_id().await.ok().flatten();
    let by_id = known.iter().find(|noted| id.is_some_and(|id| id.to_wire() == noted.id));
    let is_here = |noted: &&ArchiveCopy| {
        !noted.volume.is_empty() && (&noted.volume, &noted.folder) == (&target.volume, &target.folder)
    };
    match by_id {
        Some(noted) if is_other_medium(noted, target) || is_also_elsewhere(noted, target) => Vec::new(),
        Some(noted) => vec![noted],
        None => known.iter().filter(is_here).collect(),
    }
}

/// Whether the cluster knows no copy at `target`. An unreadable location counts as new.
pub(super) async fn is_new(target: &ArchiveCopy, known: &[ArchiveCopy]) -> bool {
    let Ok(place) = Place::open(&target.place) else { return true };
    match recognise(&place, target, known).await {
        Ok(Identity::Same(id)) => known.iter().all(|copy| copy.id != id.to_wire()),
        _ => true,
    }
}

/// A location that is behind the cluster's record is another copy. A location that is ahead only missed being recorded.
fn is_another(noted: &ArchiveCopy, target: &ArchiveCopy, newest_ms: Option<i64>) -> bool {
    newest_ms < noted.period.map(|period| period.to_ms) || is_other_medium(noted, target)
}

fn is_other_medium(noted: &ArchiveCopy, target: &ArchiveCopy) -> bool {
    let has_other_volume = !noted.volume.is_empty() && !target.volume.is_empty() && noted.volume != target.volume;
    let kinds = [noted.kind(), target.kind()];
    let has_other_kind = (kinds.contains(&CopyKind::Disk) && kinds.contains(&CopyKind::Folder))
        || (kinds.contains(&CopyKind::Bucket) && kinds[0] != kinds[1]);
    has_other_volume || has_other_kind
}

/// Whether the recorded location is another folder of this computer that still has the id.
fn is_also_elsewhere(noted: &ArchiveCopy, target: &ArchiveCopy) -> bool {
    let folder = |copy: &ArchiveCopy| Path::new(&copy.place).metadata().ok().map(|found| (found.dev(), found.ino()));
    holds(Path::new(&noted.place), noted) && folder(noted) != folder(target)
}

#[cfg(test)]
mod tests {
    use super::*;
    use plantao_proto::admin::v1::ArchivePeriod;

    #[test]
    fn disk_behind_its_record_is_another_copy_and_disk_ahead_is_the_same() {
        let disk = |volume: &str| ArchiveCopy {
            kind: CopyKind::Disk.into(),
            volume: volume.into(),
            period: Some(ArchivePeriod { from_ms: 0, to_ms: 10 }),
            ..ArchiveCopy::default()
        };
        let judged = [None, Some(9), Some(10), Some(11)].map(|newest_ms| is_another(&disk("a"), &disk("a"), newest_ms));
        assert_eq!(judged, [true, true, false, false]);
        assert!(is_another(&disk("a"), &disk("b"), Some(10)) && !is_another(&disk("a"), &disk(""), Some(10)));
        assert!(is_another(&disk("a"), &ArchiveCopy { kind: CopyKind::Folder.into(), ..disk("") }, Some(10)));
    }
}
