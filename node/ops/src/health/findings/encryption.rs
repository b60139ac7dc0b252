//! Whether a directory lies on an encrypted volume, as far as this server can tell.
//!
//! ```text
//! directory ─► encrypted by its file system (fscrypt)?
//!           ─► mount ─► block device ─► CRYPT-… ? ─► else the devices below it (LVM, RAID, partitions), all of them
//! ```
//! A disk that encrypts by itself, or the disk of a virtual machine's host, looks like any other from here.

use plantao_net::system::volume::Mount;
use rustix::fs::{AtFlags, CWD, StatxAttributes, StatxFlags, major, minor, statx};
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// The limit on stacked devices. LUKS below LVM below RAID has a depth of three.
const DEPTH_MAX: usize = 16;

/// Whether a directory's volume is encrypted.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Encryption {
    /// The name of the encrypting layer.
    Encrypted(&'static str),
    /// The name of the unencrypted device.
    Plain(String),
    /// The file system or device whose lower layers are hidden, or the reason why the inspection failed.
    Unknown(String),
}

/// Inspects the volumes of both directories. Equal results are listed once.
pub(super) fn encryption_of_directories(data: &Path, chunks: &Path) -> Vec<(String, Encryption)> {
    let mut volumes = Vec::from([data, chunks].map(|path| (path.display().to_string(), directory_encryption(path))));
    volumes.dedup_by(|(_, of_chunks), (_, of_data)| of_chunks == of_data);
    volumes
}

/// The swap files and partitions that are not known to be encrypted. Keys in memory could end up on them.
pub fn unencrypted_swap() -> Vec<String> {
    super::host::persistent_swap_devices().into_iter().flatten().filter(|name| is_unencrypted_swap(name)).collect()
}

/// Like [`unencrypted_swap`], for the swap that `/etc/fstab` turns on at boot.
pub fn unencrypted_swap_at_boot() -> Vec<String> {
    let path = |line: &str| {
        let [source, _, "swap", options, ..] = line.split_whitespace().collect::<Vec<_>>()[..] else { return None };
        let by_tag = source
            .split_once('=')
            .map(|(tag, value)| format!("/dev/disk/by-{}/{}", tag.to_lowercase(), value.trim_matches('"')));
        let is_used = !source.starts_with('#') && !source.starts_with("/dev/zram") && !options.contains("noauto");
        is_used.then(|| by_tag.unwrap_or_else(|| source.to_owned()))
    };
    let table = fs::read_to_string("/etc/fstab").unwrap_or_default();
    // systemd turns on the swap partitions of a GPT disk unless that file has a line for swap.
    let is_automatic =
        !table.lines().any(|line| !line.starts_with('#') && line.split_whitespace().nth(2) == Some("swap"));
    let found = fs::read_dir("/sys/class/block").into_iter().flatten().flatten().filter_map(|device| {
        let number = fs::read_to_string(device.path().join("dev")).ok()?;
        let facts = fs::read_to_string(format!("/run/udev/data/b{}", number.trim())).ok()?;
        let is_swap = facts.contains("ID_PART_ENTRY_TYPE=0657fd6d-") && facts.contains("ID_FS_TYPE=swap");
        (is_automatic && is_swap).then(|| format!("/dev/{}", device.file_name().display()))
    });
    table.lines().filter_map(path).chain(found).filter(|name| is_unencrypted_swap(name)).collect()
}

fn is_unencrypted_swap(name: &str) -> bool {
    match fs::metadata(name).map(|found| found.rdev()) {
        Ok(device @ 1..) => !fs::canonicalize(format!("/sys/dev/block/{}:{}", major(device), minor(device)))
            .is_ok_and(|device| is_encrypted(&device, 0) == Some(true)),
        _ => !matches!(directory_encryption(Path::new(name)), Encryption::Encrypted(_)),
    }
}

fn directory_encryption(directory: &Path) -> Encryption {
    let flags = statx(CWD, directory, AtFlags::empty(), StatxFlags::BASIC_STATS);
    if flags.is_ok_and(|found| found.stx_attributes.contains(StatxAttributes::ENCRYPTED)) {
        return Encryption::Encrypted("fscrypt");
    }
    if let Err(error) = fs::metadata(directory) {
        return Encryption::Unknown(error.to_string());
    }
    let Some(mount) = Mount::containing(directory) else {
        return Encryption::Unknown("/proc/self/mountinfo".to_owned());
    };
    mount_encryption(&mount, Path::new("/sys"), |source| {
        let device = fs::metadata(source).ok()?.rdev();
        Some(format!("{}:{}", major(device), minor(device)))
    })
}

/// `sys` is where the system describes its devices; `device_of` gives the number of one that a mount names.
fn mount_encryption(mount: &Mount, sys: &Path, device_of: impl Fn(&str) -> Option<String>) -> Encryption {
    if mount.kind == "ecryptfs" {
        return Encryption::Encrypted("eCryptfs");
    }
    // btrfs has a number of its own; its source names one of its devices. Others without a device (layers of a container,
    // ZFS, memory, another computer's disk) show nothing of what lies below.
    let number = match mount.number.starts_with("0:") {
        false => Some(mount.number.clone()),
        true if mount.kind == "btrfs" => device_of(&mount.source),
        true => None,
    };
    let Some(number) = number else { return Encryption::Unknown(mount.kind.clone()) };
    let Ok(device) = fs::canonicalize(sys.join("dev/block").join(number)) else {
        return Encryption::Unknown(mount.source.clone());
    };
    match all_encrypted(&devices_of_file_system(device, sys), 0) {
        Some(true) => Encryption::Encrypted("dm-crypt"),
        Some(false) => Encryption::Plain(mount.source.clone()),
        None => Encryption::Unknown(mount.source.clone()),
    }
}

/// All devices of the btrfs that `device` belongs to; itself for other file systems.
fn devices_of_file_system(device: PathBuf, sys: &Path) -> Vec<PathBuf> {
    let each = fs::read_dir(sys.join("fs/btrfs")).into_iter().flatten().flatten();
    let mut members = each.map(|one| link_targets(&one.path().join("devices")));
    members.find(|members| members.contains(&device)).unwrap_or_else(|| vec![device])
}

/// Returns the targets of the symlinks in a directory.
fn link_targets(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    entries.filter_map(|entry| fs::canonicalize(entry.path()).ok()).collect()
}

fn all_encrypted(devices: &[PathBuf], depth: usize) -> Option<bool> {
    let each: Option<Vec<bool>> = devices.iter().map(|device| is_encrypted(device, depth)).collect();
    each.map(|each| each.into_iter().all(|encrypted| encrypted))
}

/// Whether all data on a device passes through an encrypting device. Returns `None` if that cannot be determined.
fn is_encrypted(device: &Path, depth: usize) -> Option<bool> {
    let name = device.file_name()?.to_string_lossy();
    // A file of another file system, or another computer's disk.
    let is_elsewhere = ["loop", "nbd", "rbd", "drbd"].iter().any(|kind| name.starts_with(kind));
    if depth >= DEPTH_MAX || is_elsewhere {
        return None;
    }
    // dm-verity and dm-integrity call themselves `CRYPT-` too, and encrypt nothing.
    let uuid = fs::read_to_string(device.join("dm/uuid")).unwrap_or_default();
    let kind = uuid.strip_prefix("CRYPT-");
    if kind.is_some_and(|kind| !kind.starts_with("VERITY") && !kind.starts_with("INTEGRITY")) {
        return Some(true);
    }
    // A partition has nothing below it but its disk, which may be a RAID.
    if device.join("partition").is_file() {
        return is_encrypted(device.parent()?, depth + 1);
    }
    let below = link_targets(&device.join("slaves"));
    if below.is_empty() { Some(false) } else { all_encrypted(&below, depth + 1) }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, reason = "tests")]
mod tests {
    use super::*;
    use std::os::unix::fs::symlink;

    fn mount(number: &str, kind: &str) -> Mount {
        Mount { number: number.to_owned(), kind: kind.to_owned(), source: "/dev/sda2".to_owned(), ..Mount::default() }
    }

    /// `/sys` with a disk, a partition on it, LUKS on that, LVM on LUKS, and a RAID of LUKS and a second disk.
    fn fake_sysfs() -> tempfile::TempDir {
        let home = tempfile::tempdir().unwrap();
        let at = |path: &str| home.path().join(path);
        let directories =
            ["sda/sda2", "sdb/slaves", "dm-0/dm", "dm-0/slaves", "dm-1/dm", "dm-1/slaves", "dm-2/dm", "md0/slaves"];
        for directory in directories.iter().chain(&["loop0", "dev/block", "fs/btrfs/0123/devices"]) {
            fs::create_dir_all(at(directory)).unwrap();
        }
        fs::write(at("sda/sda2/partition"), "2").unwrap();
        fs::write(at("dm-0/dm/uuid"), "CRYPT-LUKS2-0123-secret").unwrap();
        fs::write(at("dm-1/dm/uuid"), "LVM-abc").unwrap();
        fs::write(at("dm-2/dm/uuid"), "CRYPT-VERITY-0123-root").unwrap();
        for (link, device) in [
            ("dm-0/slaves/sda2", "sda/sda2"),
            ("dm-1/slaves/dm-0", "dm-0"),
            ("md0/slaves/dm-0", "dm-0"),
            ("md0/slaves/sdb", "sdb"),
            ("dev/block/8:2", "sda/sda2"),
            ("dev/block/253:0", "dm-0"),
            ("dev/block/253:1", "dm-1"),
            ("dev/block/253:2", "dm-2"),
            ("dev/block/9:0", "md0"),
            ("dev/block/7:0", "loop0"),
            ("fs/btrfs/0123/devices/dm-0", "dm-0"),
        ] {
            symlink(at(device), at(link)).unwrap();
        }
        home
    }

    #[test]
    fn volume_is_encrypted_only_if_every_device_below_it_is() {
        let system = fake_sysfs();
        let look = |mount: &Mount| mount_encryption(mount, system.path(), |_| Some("253:0".to_owned()));
        assert_eq!(look(&mount("8:2", "ext4")), Encryption::Plain("/dev/sda2".to_owned()));
        assert_eq!(look(&mount("253:1", "xfs")), Encryption::Encrypted("dm-crypt"));
        assert_eq!(look(&mount("0:41", "btrfs")), Encryption::Encrypted("dm-crypt"));
        for plain in ["9:0", "253:2"] {
            assert!(matches!(look(&mount(plain, "ext4")), Encryption::Plain(_)), "{plain}");
        }
        // A second, plain device of the same btrfs.
        symlink(system.path().join("sdb"), system.path().join("fs/btrfs/0123/devices/sdb")).unwrap();
        assert!(matches!(look(&mount("0:41", "btrfs")), Encryption::Plain(_)));
    }

    #[test]
    fn undetectable_encryption_is_reported_as_unknown() {
        let system = fake_sysfs();
        let look = |mount: &Mount| mount_encryption(mount, system.path(), |_| None);
        for mount in [mount("0:50", "overlay"), mount("0:41", "btrfs"), mount("7:0", "ext4"), mount("99:0", "ext4")] {
            assert!(matches!(look(&mount), Encryption::Unknown(_)), "{mount:?}");
        }
        let none = Path::new("/none/such");
        let found = encryption_of_directories(none, none);
        assert!(matches!(found.as_slice(), [(_, Encryption::Unknown(_))]), "{found:?}");
    }
}
