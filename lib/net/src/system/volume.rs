//! Finds the disk that holds a path on Linux. Backups and the CA drive both need a disk other than the system disk.
//!
//! ```text
//! path ─► mount (/proc/self/mountinfo) ─► block device ─► physical disks (/sys: partitions, LVM, RAID, encryption)
//! ```
//! So a second partition, a subvolume or a bind mount of the system's disk counts as that disk. Every call blocks.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::{FileTypeExt as _, MetadataExt as _, OpenOptionsExt as _};
use std::path::{Component, Path, PathBuf};
use std::process::Command;

/// A disk that holds one of these paths is a system disk.
const SYSTEM_PATHS: [&str; 9] =
    ["/", "/home", "/usr", "/var", "/var/lib/plantao", "/tmp", "/var/tmp", "/run", "/dev/shm"];
/// Types of file systems that lie on another computer, besides those of FUSE without a block device.
const NETWORK_FILE_SYSTEMS: [&str; 9] = ["nfs", "nfs4", "cifs", "smb3", "9p", "virtiofs", "vboxsf", "ceph", "afs"];

/// The kind of storage behind a file system.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum VolumeKind {
    /// The file system is on a system disk.
    System,
    /// The file system is on a disk other than the system's.
    Disk,
    /// The file system is on a file server.
    Share,
}

/// The file system that holds a path, or would hold it.
#[derive(Clone, Debug)]
pub struct Volume {
    /// The kind of storage behind the file system.
    pub kind: VolumeKind,
    /// The path, absolute and without links.
    pub path: PathBuf,
    /// Where the file system is mounted.
    pub mount_point: PathBuf,
    /// The path from the top of the file system.
    pub folder: PathBuf,
    /// The block device; `None` for in-memory file systems and network shares.
    pub device: Option<BlockDevice>,
    /// True for an in-memory file system, whose files are lost when it is unmounted.
    pub is_memory: bool,
    disks: BTreeSet<String>,
}

impl Volume {
    /// Finds the volume that holds `path`. The path need not exist, and is not created.
    pub fn containing(path: &Path) -> Self {
        // An automounter mounts a folder only when somebody opens it.
        let _ = fs::read_dir(path);
        let mounts = Mount::all();
        let mut volume = Self::find_in_mounts(&mounts, path);
        if SYSTEM_PATHS.iter().any(|own| Self::find_in_mounts(&mounts, Path::new(own)).shares_a_disk_with(&volume)) {
            volume.kind = VolumeKind::System;
        }
        volume
    }

    /// Whether the two volumes have a physical disk in common.
    pub fn shares_a_disk_with(&self, other: &Self) -> bool {
        !self.disks.is_disjoint(&other.disks)
    }

    /// Whether the volume is on an internal disk, as opposed to a removable disk, a share or memory.
    pub fn is_internal_disk(&self) -> bool {
        !self.is_memory
            && (self.kind == VolumeKind::System || self.disks.iter().any(|disk| is_internal_disk(disk.as_ref())))
    }

    fn find_in_mounts(mounts: &[Mount], path: &Path) -> Self {
        let path = resolve_links(path);
        let number = device_number_at(&path);
        let mount =
            Mount::find_in_mounts(mounts, &path).unwrap_or_else(|| Mount { point: "/".into(), ..Mount::default() });
        let device = BlockDevice::from_device_number(&mount.number)
            .or_else(|| BlockDevice::from_device_file(Path::new(&mount.source)));
        let pool = mount.source.split('/').next().filter(|_| mount.kind == "zfs").map(|pool| format!("zfs {pool}"));
        let mut disks: BTreeSet<String> = number.into_iter().chain(pool).collect();
        disks.extend(device.iter().flat_map(|device| physical_disks(&device.sysfs_path)));
        let is_memory = matches!(mount.kind.as_str(), "tmpfs" | "ramfs" | "devtmpfs");
        let kind = match mount.kind.as_str() {
            // The automounter found nothing to mount.
            "autofs" => VolumeKind::System,
            _ if is_memory && is_system_folder(&mount.point) => VolumeKind::System,
            kind if NETWORK_FILE_SYSTEMS.contains(&kind) || (kind.starts_with("fuse") && device.is_none()) => {
                VolumeKind::Share
            }
            _ => VolumeKind::Disk,
        };
        let folder = mount.root.join(path.strip_prefix(&mount.point).unwrap_or(&path)).components().collect();
        Self { kind, path, mount_point: mount.point, folder, device, is_memory, disks }
    }
}

/// Whether systems mount a `tmpfs` here by themselves, as at `/media`, `/mnt` and `/run/user/0`. A `tmpfs` at a disk's own mount
/// point was put there on purpose, as in a trial.
fn is_system_folder(point: &Path) -> bool {
    point.parent() == Some(Path::new("/")) || ["/run", "/dev", "/mnt/wsl"].iter().any(|above| point.starts_with(above))
}

/// The folders at which `/etc/fstab` mounts something.
pub fn configured_mount_points() -> Vec<PathBuf> {
    let table = fs::read_to_string("/etc/fstab").unwrap_or_default();
    let lines = table.lines().filter(|line| !line.trim_start().starts_with('#'));
    let points = lines.filter_map(|line| line.split_whitespace().nth(1)).filter(|point| point.starts_with('/'));
    points.map(|point| unescape(point).into()).collect()
}

/// A disk or a partition, by its folder in `/sys`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct BlockDevice {
    sysfs_path: PathBuf,
}

impl BlockDevice {
    /// Lists all block devices that contain a medium.
    pub fn all() -> Vec<Self> {
        let devices = link_targets(Path::new("/sys/class/block")).into_iter().map(|sysfs_path| Self { sysfs_path });
        devices.filter(|device| device.attribute("size").is_some_and(|sectors| sectors != "0")).collect()
    }

    fn from_device_number(number: &str) -> Option<Self> {
        let sysfs_path = Path::new("/sys/dev/block").join(number).canonicalize().ok()?;
        (!number.is_empty()).then_some(Self { sysfs_path })
    }

    fn from_device_file(node: &Path) -> Option<Self> {
        let found = Some(node).filter(|node| node.starts_with("/dev"))?.metadata().ok()?;
        found.file_type().is_block_device().then(|| Self::from_device_number(&device_number(found.rdev())))?
    }

    /// Returns the device's file in `/dev`.
    pub fn dev_path(&self) -> PathBuf {
        Path::new("/dev").join(self.sysfs_path.file_name().unwrap_or_default())
    }

    /// Returns an id that stays until the disk is unplugged or the computer restarts; 0 if Linux is older than 5.15.
    pub fn plug_in_session_id(&self) -> u64 {
        let sequence = self.attribute("diskseq").or_else(|| self.attribute("../diskseq"));
        let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").ok();
        let Some((sequence, boot)) = sequence.zip(boot) else { return 0 };
        let digest = blake3::hash(format!("{boot} {sequence}").as_bytes());
        digest.as_bytes().first_chunk().map_or(0, |bytes| u64::from_le_bytes(*bytes))
    }

    /// Returns the device's size and content UUID, by which [`Self::is_plugged_in`] recognises it even after a restart. An
    /// encrypted volume uses the values of its underlying partition.
    pub fn fingerprint(&self) -> String {
        if let Some(part) = underlying_devices(&self.sysfs_path).pop() {
            return Self { sysfs_path: part }.fingerprint();
        }
        format!("{}/{}", self.attribute("size").unwrap_or_default(), self.uuid().unwrap_or_default())
    }

    /// Whether this computer has a device with this fingerprint. An unreadable UUID counts as a match.
    pub fn is_plugged_in(fingerprint: &str) -> bool {
        let (size, uuid) = fingerprint.split_once('/').unwrap_or_default();
        let mut alike = Self::all().into_iter().filter(|device| device.attribute("size").as_deref() == Some(size));
        alike.any(|device| uuid.is_empty() || device.uuid().is_none_or(|found| found == uuid))
    }

    fn uuid(&self) -> Option<String> {
        probed_value(&self.probe()?, "ID_FS_UUID=").map(str::to_owned)
    }

    /// Whether the device is mounted, even in another mount namespace. The result is reliable only for root.
    pub fn is_in_use(&self) -> bool {
        let opened = fs::File::options().read(true).custom_flags(libc::O_EXCL).open(self.dev_path());
        opened.is_err_and(|error| error.kind() == std::io::ErrorKind::ResourceBusy)
    }

    /// Returns the file system's UUID and type; `None` also for an encrypted or logical volume, which needs opening first.
    pub fn file_system(&self) -> Option<(String, String)> {
        if !underlying_devices(&self.sysfs_path).is_empty() {
            return None;
        }
        let text = self.probe()?;
        Some((probed_value(&text, "ID_FS_UUID=")?.to_owned(), probed_value(&text, "ID_FS_TYPE=")?.to_owned()))
    }

    /// Returns the label of the device's file system, as a file manager shows it.
    pub fn label(&self) -> Option<String> {
        // udev replaces a space with an underscore in the plain label, and keeps the space in the encoded label.
        let text = self.probe()?;
        let spaced = probed_value(&text, "ID_FS_LABEL_ENC=").map(|label| label.replace("\\x20", " "));
        spaced.filter(|label| !label.contains('\\')).or_else(|| probed_value(&text, "ID_FS_LABEL=").map(str::to_owned))
    }

    fn probe(&self) -> Option<String> {
        // Only root can probe the disk. Other users get the values that udev has stored.
        let output =
            Command::new("/sbin/blkid").args(["--probe", "--output", "udev"]).arg(self.dev_path()).output().ok();
        match output.filter(|output| output.status.success()) {
            Some(output) => String::from_utf8(output.stdout).ok(),
            None => fs::read_to_string(format!("/run/udev/data/b{}", self.attribute("dev")?)).ok(),
        }
    }

    fn attribute(&self, name: &str) -> Option<String> {
        fs::read_to_string(self.sysfs_path.join(name)).ok().map(|text| text.trim().to_owned())
    }
}

fn probed_value<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    text.lines().find_map(|line| line.trim_start_matches("E:").strip_prefix(name))
}

/// Returns the devices that underlie a logical device.
fn underlying_devices(device: &Path) -> Vec<PathBuf> {
    link_targets(&device.join("slaves"))
}

fn link_targets(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.path().canonicalize().ok()).collect()
}

fn physical_disks(device: &Path) -> Vec<String> {
    let whole = device.parent().filter(|_| device.join("partition").exists()).unwrap_or(device);
    let parts = underlying_devices(whole);
    if parts.is_empty() {
        vec![whole.display().to_string()]
    } else {
        parts.iter().flat_map(|part| physical_disks(part)).collect()
    }
}

/// Many USB disks do not call themselves removable, so the bus counts too. A loop device has no hardware.
fn is_internal_disk(disk: &Path) -> bool {
    let is_pluggable =
        disk.iter().filter_map(|bus| bus.to_str()).any(|bus| bus.starts_with("usb") || bus == "mmc_host");
    let is_fixed = BlockDevice { sysfs_path: disk.to_owned() }.attribute("removable").as_deref() == Some("0");
    is_fixed && disk.join("device").exists() && !is_pluggable
}

/// One line of `/proc/self/mountinfo`.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Mount {
    /// `major:minor`. The major number is 0 where there is no device, or more than one.
    pub number: String,
    /// The folder of the file system that appears at `point`.
    pub root: PathBuf,
    /// The mount point.
    pub point: PathBuf,
    /// The type of the file system, such as `ext4`.
    pub kind: String,
    /// Usually the device's file.
    pub source: String,
}

impl Mount {
    /// The mount that holds `path`, or would hold it. `None` without `/proc`.
    pub fn containing(path: &Path) -> Option<Self> {
        Self::find_in_mounts(&Self::all(), &resolve_links(path))
    }

    /// Lists the mounts that this process sees.
    pub fn all() -> Vec<Self> {
        mounts(&fs::read("/proc/self/mountinfo").unwrap_or_default())
    }

    fn find_in_mounts(mounts: &[Self], path: &Path) -> Option<Self> {
        let number = device_number_at(path);
        // Among several mounts on one folder, the last is visible. On Btrfs, files have another device number than their mount.
        let above = mounts.iter().filter(|mount| path.starts_with(&mount.point));
        above.max_by_key(|mount| (Some(&mount.number) == number.as_ref(), mount.point.components().count())).cloned()
    }
}

/// The device number of `path`, or of the nearest folder above it that exists.
fn device_number_at(path: &Path) -> Option<String> {
    path.ancestors().find_map(|path| path.metadata().ok()).map(|found| device_number(found.dev()))
}

fn mounts(table: &[u8]) -> Vec<Mount> {
    let parse = |line: &str| {
        let (mount, file_system) = line.split_once(" - ")?;
        let mut mount = mount.split(' ').skip(2);
        let mut file_system = file_system.split(' ');
        Some(Mount {
            number: mount.next()?.to_owned(),
            root: unescape(mount.next()?).into(),
            point: unescape(mount.next()?).into(),
            kind: file_system.next()?.to_owned(),
            source: unescape(file_system.next()?),
        })
    };
    String::from_utf8_lossy(table).lines().filter_map(parse).collect()
}

fn unescape(field: &str) -> String {
    field.replace("\\040", " ").replace("\\011", "\t").replace("\\012", "\n").replace("\\134", "\\")
}

/// Formats a device number as `major:minor`.
fn device_number(device: u64) -> String {
    format!("{}:{}", rustix::fs::major(device), rustix::fs::minor(device))
}

/// Follows the links in the part of `path` that exists.
fn resolve_links(path: &Path) -> PathBuf {
    let mut resolved = PathBuf::new();
    for part in std::path::absolute(path).unwrap_or_else(|_| path.to_owned()).components() {
        if part == Component::ParentDir {
            resolved.pop();
        } else {
            resolved.push(part);
            resolved = resolved.canonicalize().unwrap_or(resolved);
        }
    }
    resolved
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

    #[test]
    fn a_path_belongs_to_the_deepest_mount_above_it() {
        let table = "1 0 0:901 / / rw - ext4 none rw\n\
                     2 1 0:902 /sub /nowhere/HD\\040externo rw shared:7 - exfat none rw\n\
                     3 1 0:903 / /nowhere/nas rw - cifs //nas/backup rw\n\
                     4 1 0:904 / /nowhere/auto rw - autofs systemd-1 rw\n";
        let of = |path: &str| Volume::find_in_mounts(&mounts(table.as_bytes()), Path::new(path));
        let disk = of("/nowhere/nas/../HD externo/plantao/");
        assert_eq!((disk.mount_point, disk.folder), ("/nowhere/HD externo".into(), "/sub/plantao".into()));
        assert_eq!(of("/nowhere/HD externo2").mount_point, Path::new("/"));
        assert_eq!([of("/nowhere/nas/x").kind, of("/nowhere/auto").kind], [VolumeKind::Share, VolumeKind::System]);
        assert_eq!(Volume::containing(&std::env::temp_dir().join("not/there")).kind, VolumeKind::System);
    }

    #[test]
    fn folder_on_a_system_tmpfs_is_not_an_external_disk() {
        let table = "1 0 0:901 / /media rw - tmpfs none rw\n\
                     2 1 0:902 / /media/plugged rw - exfat none rw\n\
                     3 0 0:903 / /run/user/7 rw - ramfs none rw\n";
        let kinds = ["/media/unplugged/plantao", "/run/user/7/plantao", "/media/plugged/plantao"]
            .map(|path| Volume::find_in_mounts(&mounts(table.as_bytes()), Path::new(path)).kind);
        assert_eq!(kinds, [VolumeKind::System, VolumeKind::System, VolumeKind::Disk]);
    }

    #[test]
    fn second_fixed_disk_counts_as_internal_and_a_usb_disk_does_not() {
        let sys = tempfile::tempdir().unwrap();
        let disks =
            [("ata2/sdb", "device", "0"), ("usb1/sdc", "device", "0"), ("ata3/sdd", "device", "1"), ("loop0", "", "0")];
        let found = disks.map(|(disk, hardware, removable)| {
            let disk = sys.path().join(disk);
            fs::create_dir_all(disk.join(hardware)).unwrap();
            fs::write(disk.join("removable"), removable).unwrap();
            is_internal_disk(&disk)
        });
        assert_eq!(found, [true, false, false, false]);
    }

    #[test]
    fn partition_and_encrypted_volume_resolve_to_their_physical_disk() {
        let directory = tempfile::tempdir().unwrap();
        let sys = directory.path().canonicalize().unwrap();
        for folder in ["sda/sda1", "sda/sda2", "dm-0/slaves"] {
            fs::create_dir_all(sys.join(folder)).unwrap();
        }
        for partition in ["sda/sda1", "sda/sda2"] {
            fs::write(sys.join(partition).join("partition"), "1").unwrap();
        }
        symlink(sys.join("sda/sda2"), sys.join("dm-0/slaves/sda2")).unwrap();
        for device in ["sda", "sda/sda1", "dm-0"] {
            assert_eq!(physical_disks(&sys.join(device)), [sys.join("sda").display().to_string()], "{device}");
        }
    }
}
