//! Collects facts about the server for the checks: file systems, sync latency, key files, memory and limits. The
//! functions block. They judge nothing and read no key.

use plantao_net::system::key_store::KeyFolder;
use plantao_node_base::procfs::read_proc;
use plantao_node_store::crypto::SlotSource;
use plantao_text::{Phrase, Text, error_text};
use rustix::fs::StatVfsMountFlags;
use rustix::process::{DumpableBehavior, Resource, dumpable_behavior, getrlimit};
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The number of synced writes that are timed. The median counts.
const SYNCS: usize = 5;
/// One disk page, which is what the log writes for a small entry.
const SYNC_BYTES: usize = 4_096;
/// The size limit of the file of root certificates, far above any cluster's needs.
const ROOTS_BYTES_MAX: u64 = 1 << 20;

/// The file system that holds a directory.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Volume {
    pub(super) available_bytes: u64,
    pub(super) total_bytes: u64,
    pub(super) read_only: bool,
    pub(super) kind: VolumeKind,
}

/// The kind of a file system, which decides how durable its data is.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum VolumeKind {
    /// A file system in RAM, which a power cut empties.
    Memory(&'static str),
    /// A network file system.
    Network(&'static str),
    /// Any other file system is assumed to be on a disk.
    Disk,
}

/// Where a key comes from.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct KeySource {
    /// `storage` or `root`.
    pub(super) slot: &'static str,
    /// `None` if the file does not exist.
    pub(super) file: Option<KeyFile>,
    /// The file is a symlink into the unlocked key store, which is in memory.
    pub(super) is_in_key_store: bool,
}

/// The metadata of a key file. The key itself is never read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct KeyFile {
    /// Permission bits.
    pub(super) mode: u32,
    /// Whether the file is on the file system of the data.
    pub(super) is_on_data_volume: bool,
}

/// A summary of the trusted root certificates.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct RootCertificates {
    pub(super) count: usize,
    /// The latest expiry among the roots, in Unix seconds.
    pub(super) last_not_after: i64,
}

/// The file system below `path`.
pub(super) fn inspect_volume(path: &Path) -> Result<Volume, String> {
    let statfs = |error: rustix::io::Errno| io::Error::from(error).to_string();
    let figures = rustix::fs::statvfs(path).map_err(statfs)?;
    // The number is signed on some architectures and not on others; its lower half is what `volume_kind_of` lists.
    let kind = rustix::fs::statfs(path).map_err(statfs)?.f_type as u64 & 0xffff_ffff;
    Ok(Volume {
        available_bytes: plantao_node_raft::disk_space_monitor::usable_bytes(&figures),
        total_bytes: figures.f_blocks.saturating_mul(figures.f_frsize),
        read_only: figures.f_flag.contains(StatVfsMountFlags::RDONLY),
        kind: volume_kind_of(kind),
    })
}

/// A disk with less free space counts as full, because the Raft log alone grows in larger steps.
const FULL_BYTES_MAX: u64 = 4 << 20;

/// Why a node cannot write to a disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum DiskFault {
    /// The disk has no free space.
    #[error("{}", Phrase("server-disk-full"))]
    Full,
    /// The disk was mounted read-only, or the system remounted it so after errors.
    #[error("{}", Phrase("server-disk-read-only"))]
    ReadOnly,
}

impl DiskFault {
    /// The advice that a stopping node writes to its log.
    pub const fn remedy(self) -> &'static str {
        match self {
            Self::Full => {
                "make room on that disk (df, du) or move the directory to a larger one, and start the node: it catches \
                 up, and the other nodes have all acknowledged writes"
            }
            Self::ReadOnly => {
                "look for errors of the disk (dmesg), mount it for writing again or replace it, and start the node; with \
                 a new disk, the node must join as a new member: plantao member replace"
            }
        }
    }
}

/// Returns the fault that keeps a node from writing to `directory`, if the system reports one.
pub fn disk_fault(directory: &Path) -> Option<DiskFault> {
    let volume = inspect_volume(directory).ok()?;
    if volume.read_only {
        return Some(DiskFault::ReadOnly);
    }
    (volume.available_bytes < FULL_BYTES_MAX).then_some(DiskFault::Full)
}

/// File systems by the numbers of `statfs(2)`.
fn volume_kind_of(number: u64) -> VolumeKind {
    match number {
        0x0102_1994 => VolumeKind::Memory("tmpfs"),
        0x8584_58f6 => VolumeKind::Memory("ramfs"),
        0x6969 => VolumeKind::Network("nfs"),
        0xff53_4d42 => VolumeKind::Network("cifs"),
        0xfe53_4d42 => VolumeKind::Network("smb"),
        0x0102_1997 => VolumeKind::Network("9p"),
        0x6573_5546 => VolumeKind::Network("fuse"),
        0x00c3_6400 => VolumeKind::Network("ceph"),
        0x0bd0_0bd0 => VolumeKind::Network("lustre"),
        _ => VolumeKind::Disk,
    }
}

/// How long a synced write takes in `directory`: the median of a few, to a file that is gone afterwards.
pub(super) fn measure_sync_latency(directory: &Path) -> Result<Duration, String> {
    let path = directory.join(format!(".sync-{}", std::process::id()));
    let measured = timed_syncs(&path);
    let removed = fs::remove_file(&path);
    let mut times = measured.map_err(|error| error.to_string())?;
    removed.map_err(|error| error.to_string())?;
    times.sort_unstable();
    Ok(times.get(times.len() / 2).copied().unwrap_or_default())
}

fn timed_syncs(path: &Path) -> io::Result<Vec<Duration>> {
    let mut file = OpenOptions::new().create(true).truncate(true).write(true).mode(0o600).open(path)?;
    let mut times = Vec::with_capacity(SYNCS);
    for _ in 0..SYNCS {
        let started_at = Instant::now();
        file.write_all(&[0; SYNC_BYTES])?;
        file.sync_data()?;
        times.push(started_at.elapsed());
    }
    Ok(times)
}

/// Inspects the key source of each slot.
pub(super) fn inspect_key_sources(slots: &[(&'static str, SlotSource)], data_dir: &Path) -> Vec<KeySource> {
    let device = fs::metadata(data_dir).map(|found| found.dev()).ok();
    let credentials = std::env::var_os("CREDENTIALS_DIRECTORY").map(PathBuf::from);
    let look = |source: &SlotSource| {
        // systemd hands credentials over in its own memory, and sets their permissions.
        let path = match source {
            SlotSource::PassphraseFile(path) | SlotSource::KeyFile(path) => path.clone(),
            SlotSource::Process => return None,
            SlotSource::Credential(name) => {
                let found = credentials.as_ref().is_some_and(|directory| directory.join(name).is_file());
                return found.then_some(KeyFile { mode: 0o400, is_on_data_volume: false });
            }
        };
        let found = fs::metadata(path).ok()?;
        Some(KeyFile { mode: found.mode() & 0o7777, is_on_data_volume: Some(found.dev()) == device })
    };
    let is_in_key_store = |source: &SlotSource| match source {
        SlotSource::PassphraseFile(path) | SlotSource::KeyFile(path) => KeyFolder::of_key_file(path).is_some(),
        SlotSource::Process | SlotSource::Credential(_) => false,
    };
    let inspect = |slot, source| KeySource { slot, file: look(source), is_in_key_store: is_in_key_store(source) };
    slots.iter().map(|(slot, source)| inspect(*slot, source)).collect()
}

/// The roots of trust in a PEM file.
pub(super) fn read_root_certificates(path: &Path) -> Result<RootCertificates, Text> {
    let size = fs::metadata(path).map_err(|error| error_text(&error))?.len();
    if size > ROOTS_BYTES_MAX {
        return Err(Phrase("service-roots-too-large").into());
    }
    let text = fs::read(path).map_err(|error| error_text(&error))?;
    let mut roots = RootCertificates { count: 0, last_not_after: i64::MIN };
    for pem in x509_parser::pem::Pem::iter_from_buffer(&text) {
        let pem = pem.map_err(|_| Phrase("service-roots-not-pem"))?;
        let certificate = pem.parse_x509().map_err(|_| Phrase("service-roots-not-certificate"))?;
        roots.count += 1;
        roots.last_not_after = roots.last_not_after.max(certificate.validity().not_after.timestamp());
    }
    if roots.count == 0 { Err(Phrase("service-roots-empty").into()) } else { Ok(roots) }
}

/// Lists the swap that survives a power cut, which excludes zram. Returns `None` if unknown, as when systemd hides `/proc`.
pub(super) fn persistent_swap_devices() -> Option<Vec<String>> {
    read_proc("/proc/swaps").map(|text| parse_swaps(&text))
}

fn parse_swaps(text: &str) -> Vec<String> {
    let names = text.lines().skip(1).filter_map(|line| line.split_whitespace().next());
    names.filter(|name| !name.starts_with("/dev/zram")).map(str::to_owned).collect()
}

/// Returns this process's limit on open files, or `None` if there is no limit.
pub(super) fn open_files_limit() -> Option<u64> {
    getrlimit(Resource::Nofile).current
}

/// Whether a crash could leave keys in a file.
pub(super) fn are_core_dumps_possible() -> bool {
    // A crash handler behind a pipe ignores the size limit, but honours the dumpable flag.
    !matches!(dumpable_behavior(), Ok(DumpableBehavior::NotDumpable))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn directory_reports_its_volume_and_sync_latency() {
        let home = tempfile::tempdir().unwrap();
        let found = inspect_volume(home.path()).unwrap();
        assert!(found.total_bytes > 0 && found.available_bytes <= found.total_bytes && !found.read_only);
        assert!(measure_sync_latency(home.path()).unwrap() > Duration::ZERO);
        assert_eq!(fs::read_dir(home.path()).unwrap().count(), 0, "nothing is left behind");
        assert!(
            inspect_volume(&home.path().join("none")).is_err()
                && measure_sync_latency(&home.path().join("none")).is_err()
        );
    }

    #[test]
    fn volume_kind_is_derived_from_the_statfs_magic_number() {
        assert_eq!(volume_kind_of(0x0102_1994), VolumeKind::Memory("tmpfs"));
        assert_eq!(volume_kind_of(0x6969), VolumeKind::Network("nfs"));
        assert_eq!(volume_kind_of(0xef53), VolumeKind::Disk);
        if Path::new("/dev/shm").is_dir() && fs::read_to_string("/proc/mounts").unwrap().contains(" /dev/shm tmpfs ") {
            assert_eq!(inspect_volume(Path::new("/dev/shm")).unwrap().kind, VolumeKind::Memory("tmpfs"));
        }
    }

    #[test]
    fn key_files_are_inspected_without_reading_them() {
        let home = tempfile::tempdir().unwrap();
        let path = home.path().join("storage.key");
        fs::write(&path, "not a key").unwrap();
        fs::set_permissions(&path, std::os::unix::fs::PermissionsExt::from_mode(0o640)).unwrap();
        let slots =
            [("storage", SlotSource::KeyFile(path)), ("root", SlotSource::PassphraseFile(home.path().join("none")))];
        let found = inspect_key_sources(&slots, home.path());
        assert_eq!(found[0].file, Some(KeyFile { mode: 0o640, is_on_data_volume: true }));
        assert_eq!(found[1].file, None);
    }

    #[test]
    fn swap_list_is_parsed_and_malformed_text_is_ignored() {
        let swaps = "Filename\tType\tSize\n/dev/sda2 partition 1 0 -2\n/dev/zram0 partition 1 0 100\n";
        assert_eq!(parse_swaps(swaps), ["/dev/sda2"]);
        assert_eq!(parse_swaps(""), Vec::<String>::new());
        let home = tempfile::tempdir().unwrap();
        let path = home.path().join("ca.crt");
        fs::write(&path, "no PEM").unwrap();
        assert!(read_root_certificates(&path).is_err() && read_root_certificates(&home.path().join("none")).is_err());
    }
}
