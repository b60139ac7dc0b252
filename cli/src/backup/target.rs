//! Describes the location that a backup is about to write to, and checks that it may. Nothing here writes to that location.
//!
//! A mount point without its disk is an ordinary folder, so only a record of the disk can distinguish the two.
//! The cluster keeps that record. This computer keeps its own for the disks that the cluster could not record.

use crate::failure::{Failure, Result};
use crate::session::{Session, context, ids};
use plantao_client::Id;
use plantao_net::archive::{COPY_ID_FILE, Error, enclosing_copy_folder, is_bucket_url};
use plantao_net::system::volume::{BlockDevice, Volume, VolumeKind, configured_mount_points};
use plantao_proto::admin::v1::{ArchiveCopy, CopyKind};
use plantao_text::text;
use std::fs;
use std::path::{Path, PathBuf};

/// Equal to the number of copies that the cluster can record.
const REMEMBERED_MAX: usize = 100;

/// Describes the location `name` in the form that the cluster records, without id and content.
pub(super) fn unrecorded_copy_at(name: &str) -> ArchiveCopy {
    if is_bucket_url(name) {
        return ArchiveCopy { place: name.to_owned(), kind: CopyKind::Bucket.into(), ..ArchiveCopy::default() };
    }
    let volume = Volume::containing(Path::new(name));
    let text = |path: &Path| path.display().to_string();
    let mut copy = ArchiveCopy { place: text(&volume.path), ..ArchiveCopy::default() };
    copy.set_kind(match volume.kind {
        _ if volume.is_memory => CopyKind::Folder,
        VolumeKind::System => CopyKind::Folder,
        VolumeKind::Disk => CopyKind::Disk,
        VolumeKind::Share => CopyKind::Share,
    });
    if volume.kind != VolumeKind::System || volume.is_memory {
        copy.mount_point = text(&volume.mount_point);
    }
    if copy.kind() != CopyKind::Folder {
        copy.connection = volume.device.as_ref().map_or(0, BlockDevice::plug_in_session_id);
        let file_system = volume.device.as_ref().and_then(BlockDevice::file_system);
        if let Some((uuid, _)) = file_system.filter(|(_, kind)| super::mount::is_file_system_supported(kind)) {
            (copy.volume, copy.folder) = (uuid, text(&volume.folder));
        }
    }
    copy
}

/// Refuses to create a copy inside another copy. A nested copy that already exists can still be updated.
pub(super) fn check_copy_not_nested(target: &ArchiveCopy) -> Result<()> {
    let path = Path::new(&target.place);
    match enclosing_copy_folder(path) {
        Some(folder) if target.kind() != CopyKind::Bucket && read_copy_id(path).is_none() => {
            Err(Error::WrongFolder { location: target.place.clone(), folder: folder.display().to_string() }.into())
        }
        _ => Ok(()),
    }
}

/// Refuses a location where a disk is expected but not mounted.
pub(super) fn check_mounted(target: &ArchiveCopy, known: &[ArchiveCopy]) -> Result<()> {
    if target.kind() == CopyKind::Bucket {
        return Ok(());
    }
    let why = if known.iter().any(|copy| is_disk_missing(copy, target, known)) {
        text!("cli-held-backup-disk", place = target.place).to_string()
    } else if path_suggests_disk(target, known, &configured_mount_points()) {
        text!("cli-place-for-backup-disk", place = target.place).to_string()
    } else {
        return Ok(());
    };
    Err(Failure::DiskNotMounted { why })
}

/// Whether the disk of `copy` should be mounted at or above `target`, and is not.
fn is_disk_missing(copy: &ArchiveCopy, target: &ArchiveCopy, known: &[ArchiveCopy]) -> bool {
    let path = Path::new(&target.place);
    let is_folder = target.kind() == CopyKind::Folder;
    match copy.kind() {
        CopyKind::Disk | CopyKind::Share => {
            let point = Path::new(&copy.mount_point);
            // The same disk may have been mounted further up this time.
            let is_on_other_disk = || !Path::new(&target.mount_point).starts_with(point) && !holds_copy(path, copy);
            point.is_absolute() && path.starts_with(point) && (is_folder || is_on_other_disk())
        }
        // A copy without a kind may have been a disk or a folder. A folder would still hold its copy.
        CopyKind::Unspecified => {
            let place = Path::new(&copy.place);
            let is_gone = read_copy_id(place).is_none()
                || (!holds_copy(place, copy) && place.ancestors().any(is_media_mount_folder));
            let is_accepted = known.iter().any(|one| one.kind() == CopyKind::Folder && one.place == target.place);
            is_folder && path.starts_with(place) && is_gone && !is_accepted
        }
        // Only a folder in memory has a mount point. Without that mount, the backup would fill the computer's own disk.
        CopyKind::Folder => {
            let point = Path::new(&copy.mount_point);
            let is_unmounted = point.is_absolute() && !Path::new(&target.mount_point).starts_with(point);
            is_unmounted && path.starts_with(point) && read_copy_id(path).is_none()
        }
        CopyKind::Bucket => false,
    }
}

/// Guesses from the path that a disk is expected. This catches a first backup and a mistyped path, which have no record.
fn path_suggests_disk(target: &ArchiveCopy, known: &[ArchiveCopy], configured: &[PathBuf]) -> bool {
    let path = Path::new(&target.place);
    if target.kind() != CopyKind::Folder || read_copy_id(path).is_some() {
        return false;
    }
    let mounted_at = Volume::containing(path).mount_point;
    let is_configured = configured.iter().any(|point| path.starts_with(point) && !mounted_at.starts_with(point));
    let disks = known.iter().filter(|copy| matches!(copy.kind(), CopyKind::Disk | CopyKind::Unspecified));
    let mut neighbours = disks.filter_map(|copy| {
        let point = if copy.mount_point.is_empty() { &copy.place } else { &copy.mount_point };
        let is_plain_folder =
            copy.kind() == CopyKind::Unspecified && unrecorded_copy_at(point).kind() == CopyKind::Folder;
        Path::new(point).parent().filter(|_| !(is_plain_folder && holds_copy(Path::new(point), copy)))
    });
    let is_beside_a_disk =
        !path.exists() && neighbours.any(|above| is_media_mount_folder(above) && path.parent() == Some(above));
    is_configured || is_beside_a_disk || path.starts_with("/media") || path.starts_with("/run/media")
}

fn is_media_mount_folder(folder: &Path) -> bool {
    folder.ends_with("media") || folder.ends_with("mnt")
}

/// Whether the folder has the id of `copy`.
pub(super) fn holds_copy(folder: &Path, copy: &ArchiveCopy) -> bool {
    read_copy_id(folder).is_some_and(|id| id.to_wire() == copy.id)
}

fn read_copy_id(folder: &Path) -> Option<Id> {
    let file = folder.join(COPY_ID_FILE);
    // Opening a named pipe would block forever.
    file.metadata().ok().filter(|found| found.is_file() && found.len() < 100)?;
    fs::read_to_string(file).ok()?.trim().parse().ok()
}

/// A file beside the contexts, with one line `ID MOUNT_POINT` for each disk that the cluster did not record as a disk. If the
/// file cannot be written, this computer relies on the cluster's records alone.
pub(super) struct RememberedDisks {
    file: Option<PathBuf>,
    pub(super) disks: Vec<ArchiveCopy>,
}

impl RememberedDisks {
    pub(super) fn load(session: &Session) -> Self {
        let file = context::contexts_path(&session.global).ok().map(|contexts| contexts.with_file_name("backup-disks"));
        let text = file.as_ref().and_then(|file| fs::read_to_string(file).ok()).unwrap_or_default();
        let disk = |line: &str| {
            let (id, mount_point) = line.split_once(' ')?;
            let id = id.parse::<Id>().ok()?.to_wire();
            let mount_point = mount_point.to_owned();
            Some(ArchiveCopy { id, mount_point, kind: CopyKind::Disk.into(), ..ArchiveCopy::default() })
        };
        Self { file, disks: text.lines().filter_map(disk).take(REMEMBERED_MAX).collect() }
    }

    pub(super) fn remember(mut self, copy: &ArchiveCopy) {
        if !copy.mount_point.is_empty() {
            self.disks.retain(|disk| disk.id != copy.id);
            self.disks.insert(0, copy.clone());
            self.save();
        }
    }

    pub(super) fn forget_matching(mut self, is_match: impl Fn(&ArchiveCopy) -> bool) {
        if self.disks.iter().any(&is_match) {
            self.disks.retain(|disk| !is_match(disk));
            self.save();
        }
    }

    fn save(&self) {
        let Some(file) = &self.file else { return };
        let lines = self.disks.iter().map(|disk| format!("{} {}\n", ids::format_id(&disk.id), disk.mount_point));
        let _ = (file.parent().map(fs::create_dir_all), fs::write(file, lines.collect::<String>()));
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;

    #[test]
    fn location_is_refused_only_where_a_disk_is_missing() {
        let directory = tempfile::tempdir().unwrap();
        let at = |name: &str| directory.path().canonicalize().unwrap().join(name).display().to_string();
        let id = |n| Id::from_bytes([n; 16]);
        let copy = |n, kind: CopyKind, place: &str, point: &str| ArchiveCopy {
            id: id(n).to_wire(),
            kind: kind.into(),
            place: at(place),
            mount_point: if point.is_empty() { String::new() } else { at(point) },
            ..ArchiveCopy::default()
        };
        for (folder, n) in [("old-folder", 3), ("mnt/stray", 5)] {
            fs::create_dir_all(at(folder)).unwrap();
            fs::write(Path::new(&at(folder)).join(COPY_ID_FILE), id(n).to_string()).unwrap();
        }
        let copies = [
            copy(1, CopyKind::Disk, "media/cofre/plantao", "media/cofre"),
            copy(2, CopyKind::Unspecified, "old-disk", ""),
            copy(3, CopyKind::Unspecified, "old-folder", ""),
            // An older version wrote copy 5 to the mount point while disk 4 was away.
            copy(4, CopyKind::Unspecified, "mnt/stray", ""),
            copy(5, CopyKind::Unspecified, "mnt/stray", ""),
            copy(6, CopyKind::Folder, "emptied", ""),
            copy(8, CopyKind::Folder, "memory", "memory"),
        ];
        for place in
            ["media/cofre", "media/cofre/plantao", "media/cofre/a/b", "media/cofer", "old-disk", "mnt/stray", "memory"]
        {
            assert!(check_mounted(&unrecorded_copy_at(&at(place)), &copies).is_err(), "{place}");
        }
        for place in ["old-folder", "old-folder/below", "old-disk2", "emptied", "new"] {
            assert!(check_mounted(&unrecorded_copy_at(&at(place)), &copies).is_ok(), "{place}");
        }
        assert!(
            check_mounted(&copy(7, CopyKind::Disk, "media/cofre", "media/cofre"), &copies).is_ok(),
            "a second disk"
        );
        assert!(check_mounted(&copy(7, CopyKind::Disk, "media/cofre", "media"), &copies).is_err(), "the disk below");
        assert!(path_suggests_disk(&unrecorded_copy_at(&at("fstab/plantao")), &[], &[at("fstab").into()]));
    }
}
