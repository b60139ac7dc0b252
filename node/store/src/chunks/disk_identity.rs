//! Detects which disk a directory lies on. Two copies on one disk count as one, whatever the configuration says.
//!
//! ```text
//! directory ─► device number ─► block devices below it, down to whole disks ─► each one's name or serial number
//!                            └► no disk has a serial number: machine id and file system
//! identity = BLAKE3("plantao disk 1" | each part: length u16 BE, bytes), parts sorted
//! ```
//! Two partitions or logical volumes of one disk are the same disk. Where the system hides its disks (a container, a
//! network file system), the server's machine id and the file system identify the disk.

use plantao_node_types::DiskId;
use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// Limits the walk through stacked block devices. Giving up can only make fewer disks look equal.
const DEVICES_MAX: usize = 64;

/// The identity of the disk, or disks, that `path` lies on.
///
/// # Errors
/// Fails if the path's metadata cannot be read.
pub fn disk_id_of(path: &Path) -> io::Result<DiskId> {
    disk_id_from_system_paths(path, Path::new("/sys"), Path::new("/etc/machine-id"))
}

fn disk_id_from_system_paths(path: &Path, sys: &Path, machine_id: &Path) -> io::Result<DiskId> {
    let device = fs::metadata(path)?.dev();
    let mut names = BTreeSet::new();
    let block = sys.join(format!("dev/block/{}:{}", rustix::fs::major(device), rustix::fs::minor(device)));
    let has_serials = fs::canonicalize(&block).is_ok_and(|device| collect_serials(&device, &mut names, &mut 0));
    if !has_serials || names.is_empty() {
        let stats = rustix::fs::statvfs(path)?;
        let machine = fs::read(machine_id).unwrap_or_default();
        names = BTreeSet::from([b"machine ".to_vec(), machine, stats.f_fsid.to_be_bytes().to_vec()]);
        names.insert(device.to_be_bytes().to_vec());
    }
    let mut hasher = blake3::Hasher::new();
    hasher.update(b"plantao disk 1");
    for name in &names {
        hasher.update(&u16::try_from(name.len()).unwrap_or(u16::MAX).to_be_bytes());
        hasher.update(name);
    }
    Ok(DiskId::from_bytes(*hasher.finalize().as_bytes()))
}

/// Adds the WWIDs or serial numbers of the disks below a block device to `names`. Returns `false` if a disk has neither.
fn collect_serials(device: &Path, names: &mut BTreeSet<Vec<u8>>, visited: &mut usize) -> bool {
    *visited += 1;
    if *visited > DEVICES_MAX {
        return false;
    }
    // Mapped and mirrored devices list their underlying devices in `slaves`.
    let underlying: Vec<PathBuf> = fs::read_dir(device.join("slaves"))
        .map(|entries| entries.filter_map(|entry| fs::canonicalize(entry.ok()?.path()).ok()).collect())
        .unwrap_or_default();
    if !underlying.is_empty() {
        return underlying.iter().all(|device| collect_serials(device, names, visited));
    }
    if device.join("partition").exists() {
        return device.parent().is_some_and(|disk| collect_serials(disk, names, visited));
    }
    let name = ["wwid", "device/wwid", "device/serial", "serial"].iter().find_map(|file| {
        let name = fs::read(device.join(file)).ok()?.trim_ascii().to_vec();
        (!name.is_empty() && name.len() <= 4_096).then_some(name)
    });
    name.is_some_and(|name| {
        names.insert(name);
        true
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

    /// A fake `/sys` in which the device of `home` is a partition of one disk, or a volume over two disks.
    struct FakeSysfs {
        home: tempfile::TempDir,
        block: PathBuf,
    }

    impl FakeSysfs {
        fn new() -> Self {
            let home = tempfile::tempdir().unwrap();
            let device = fs::metadata(home.path()).unwrap().dev();
            let block =
                home.path().join(format!("sys/dev/block/{}:{}", rustix::fs::major(device), rustix::fs::minor(device)));
            fs::create_dir_all(block.parent().unwrap()).unwrap();
            Self { home, block }
        }

        fn disk(&self, name: &str, serial: &str) -> PathBuf {
            let disk = self.home.path().join("sys/devices").join(name);
            fs::create_dir_all(disk.join("device")).unwrap();
            fs::write(disk.join("device/serial"), serial).unwrap();
            disk
        }

        fn point_to(&self, device: &Path) {
            let _ = fs::remove_file(&self.block);
            symlink(device, &self.block).unwrap();
        }

        fn identity(&self) -> DiskId {
            let machine = self.home.path().join("machine-id");
            disk_id_from_system_paths(self.home.path(), &self.home.path().join("sys"), &machine).unwrap()
        }
    }

    #[test]
    fn partitions_of_one_disk_are_one_disk_and_two_disks_are_two() {
        let sys = FakeSysfs::new();
        let (first, second) = (sys.disk("sda", "SERIAL-1\n"), sys.disk("sdb", "SERIAL-2\n"));
        let mut identities = Vec::new();
        for partition in [first.join("sda1"), first.join("sda2"), second.join("sdb1")] {
            fs::create_dir_all(&partition).unwrap();
            fs::write(partition.join("partition"), "1").unwrap();
            sys.point_to(&partition);
            identities.push(sys.identity());
        }
        assert!(identities[0] == identities[1] && identities[0] != identities[2]);

        // A volume over a partition of the first disk is on the first disk; one over both is on both.
        let volume = sys.home.path().join("sys/devices/dm-0");
        fs::create_dir_all(volume.join("slaves")).unwrap();
        symlink(first.join("sda1"), volume.join("slaves/sda1")).unwrap();
        sys.point_to(&volume);
        assert!(sys.identity() == identities[0]);
        symlink(&second, volume.join("slaves/sdb")).unwrap();
        assert!(sys.identity() != identities[0] && sys.identity() != identities[2]);
    }

    #[test]
    fn a_disk_without_a_serial_number_falls_back_to_the_machine_id() {
        let sys = FakeSysfs::new();
        let hidden = sys.identity();
        sys.point_to(&sys.disk("vda", " \n"));
        assert!(sys.identity() == hidden, "an empty serial number is none");
        fs::write(sys.home.path().join("machine-id"), "another machine").unwrap();
        assert!(sys.identity() != hidden);
        assert!(disk_id_of(sys.home.path()).unwrap() == disk_id_of(&sys.home.path().join("sys")).unwrap());
        assert!(disk_id_of(&sys.home.path().join("none")).is_err());
    }
}
