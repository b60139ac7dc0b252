//! `plantao backup auto`: plugging in a known disk starts its backup. The service `plantao-backup` runs it beside a node.
//!
//! ```text
//! new device ─► UUID known and confirmed? ─► mount read-only ─► our id and key? ─► mount ─► back up ─► unmount ─► web app
//! ```
//! Each disk gets one attempt each time it is plugged in. An unknown disk is never mounted.
//! The service reaches the cluster only through the node's socket, which serves only the RPCs that a backup needs.

use super::job::BackupJob;
use super::mount::MountMode;
use super::{job, mount, record};
use crate::exit::Exit;
use crate::failure::{Failure, Result};
use crate::session::Session;
use clap::Args;
use plantao_client::AdminNode;
use plantao_messages::say;
use plantao_net::archive::{ArchiveLocation, Error, OtherTimelinePolicy, RecheckDepth, SeriesListing};
use plantao_net::system::process::program;
use plantao_net::system::volume::BlockDevice;
use plantao_proto::admin::v1::{self, ArchiveCopy, CopyEvent, DiskState, GetArchiveResponse};
use plantao_proto::public::v1::BackupProgress;
use plantao_text::text;
use std::path::{Component, Path, PathBuf};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

const DEVICE_SCAN_INTERVAL: Duration = Duration::from_secs(1);
/// The polling interval. The node is also asked whenever a device appears or disappears.
const NODE_POLL_INTERVAL: Duration = Duration::from_secs(60);
/// A disk may not respond in its first seconds, so it is probed up to this many times.
const PROBES_MAX: u8 = 5;

/// The node's socket, and the mount point for backup disks.
#[derive(Debug, Args)]
pub(crate) struct AutoBackupArgs {
    #[arg(long, value_name = "FILE", default_value = "/run/plantao/archive.sock", help = "help-archive-auto-socket")]
    socket: PathBuf,
    #[arg(long, value_name = "DIR", default_value = "/run/plantao-backup", help = "help-archive-auto-mount-point")]
    mount_point: PathBuf,
    #[arg(long, value_name = "FILE", help = "help-archive-auto-device")]
    device: Vec<PathBuf>,
}

/// The service's state for one plugged-in block device.
struct PluggedDisk {
    device: BlockDevice,
    connection: u64,
    /// The file system's UUID and type.
    file_system: Option<(String, String)>,
    probes: u8,
    /// `None` until the node has been asked about this disk.
    outcome: Option<DiskState>,
    is_known: bool,
    /// The copy that was found on the disk. The UUID alone does not identify it, because a clone has the same UUID.
    copy: Option<ArchiveCopy>,
}

impl PluggedDisk {
    fn may_hold_copy(&self, copy: &ArchiveCopy) -> bool {
        self.file_system.as_ref().is_some_and(|(uuid, _)| !uuid.is_empty() && *uuid == copy.volume)
            && self.copy.as_ref().is_none_or(|found| found.id == copy.id)
    }

    fn state(&self) -> DiskState {
        if self.is_known && self.device.is_in_use() { DiskState::InUse } else { self.outcome.unwrap_or_default() }
    }
}

struct BackupService<'a> {
    args: &'a AutoBackupArgs,
    session: &'a Session,
    node: AdminNode,
    disk_state: watch::Sender<DiskState>,
    progress: watch::Sender<BackupProgress>,
}

pub(super) async fn run(mut args: AutoBackupArgs, session: &Session) -> Result<Exit> {
    args.mount_point = std::fs::create_dir_all(&args.mount_point)
        .and_then(|()| args.mount_point.canonicalize())
        .map_err(|source| Failure::Other { why: format!("{}: {source}", args.mount_point.display()) })?;
    let node = AdminNode::at_socket(&args.socket);
    let (disk_state, state) = watch::channel(DiskState::Unspecified);
    let progress = watch::Sender::default();
    // A separate task, because probing a slow disk blocks.
    tokio::spawn(publish_disk_state(node.clone(), state, progress.subscribe()));
    session.note(text!("backup-waiting"));
    BackupService { args: &args, session, node, disk_state, progress }.watch_devices().await
}

async fn publish_disk_state(
    node: AdminNode,
    mut state: watch::Receiver<DiskState>,
    progress: watch::Receiver<BackupProgress>,
) {
    loop {
        let request =
            v1::ShowDiskRequest { state: (*state.borrow_and_update()).into(), progress: Some(*progress.borrow()) };
        // A node that is down gets the state with a later request.
        let _ = node.show_disk(request).await;
        if matches!(timeout(DEVICE_SCAN_INTERVAL, state.changed()).await, Ok(Err(_))) {
            return;
        }
    }
}

impl BackupService<'_> {
    async fn watch_devices(&self) -> Result<Exit> {
        let (mut disks, mut polled_at): (Vec<PluggedDisk>, Option<Instant>) = (Vec::new(), None);
        loop {
            if self.scan_devices(&mut disks) {
                polled_at = None;
            }
            // No operator can restart this service remotely, and it must understand the formats of an upgraded node.
            if disks.iter().all(|disk| disk.state() == DiskState::default()) && program::is_binary_replaced() {
                return Err(Failure::Other { why: program::exec_installed_program().to_string() });
            }
            self.publish_state(disks.iter().map(PluggedDisk::state).max().unwrap_or_default());
            if polled_at.is_none_or(|at| at.elapsed() > NODE_POLL_INTERVAL)
                && self.back_up_new_disks(&mut disks).await.is_ok()
            {
                polled_at = Some(Instant::now());
            } else {
                sleep(DEVICE_SCAN_INTERVAL).await;
            }
        }
    }

    fn publish_state(&self, state: DiskState) {
        self.disk_state.send_if_modified(|disk_state| std::mem::replace(disk_state, state) != state);
    }

    /// Scans the devices, and returns whether a file system appeared or disappeared.
    fn scan_devices(&self, disks: &mut Vec<PluggedDisk>) -> bool {
        let wanted: Vec<PathBuf> = self.args.device.iter().filter_map(|path| path.canonicalize().ok()).collect();
        let mut present = BlockDevice::all();
        present.retain(|device| self.args.device.is_empty() || wanted.contains(&device.dev_path()));
        let count_before = disks.len();
        disks.retain(|disk| present.contains(&disk.device) && disk.device.plug_in_session_id() == disk.connection);
        let mut has_changed = disks.len() != count_before;
        present.retain(|device| disks.iter().all(|disk| disk.device != *device));
        disks.extend(present.into_iter().map(|device| PluggedDisk {
            connection: device.plug_in_session_id(),
            device,
            file_system: None,
            probes: 0,
            outcome: None,
            is_known: false,
            copy: None,
        }));
        for disk in disks.iter_mut().filter(|disk| disk.file_system.is_none() && disk.probes < PROBES_MAX) {
            disk.probes += 1;
            disk.file_system = disk.device.file_system().filter(|(_, kind)| mount::is_file_system_supported(kind));
            has_changed |= disk.file_system.is_some();
        }
        has_changed
    }

    /// Backs up to each new disk, and reports to the cluster which disks are plugged in.
    async fn back_up_new_disks(&self, disks: &mut [PluggedDisk]) -> Result<()> {
        for disk in disks.iter_mut().filter(|disk| disk.file_system.is_some() && disk.outcome.is_none()) {
            let archive = self.node.get_archive(v1::GetArchiveRequest {}).await?;
            // A node that has just started cannot say yet which archive is its own.
            if archive.state() == v1::ArchiveState::Starting && archive.network_key.is_empty() {
                return Err(Failure::NoArchive);
            }
            disk.outcome = Some(self.back_up_if_known(disk, &archive).await);
        }
        self.publish_state(disks.iter().map(PluggedDisk::state).max().unwrap_or_default());
        let archive = self.node.get_archive(v1::GetArchiveRequest {}).await?;
        for copy in archive.copies.iter().filter(|copy| copy.automatic) {
            let is_plugged_in = disks.iter().any(|disk| disk.may_hold_copy(copy));
            if is_plugged_in == (copy.plugged_node_id == archive.node_id) {
                continue;
            }
            // Fails at once: during a wait for a leader, the web app would keep showing a disk that was unplugged.
            if !archive.has_leader {
                return Err(Failure::NoLeader);
            }
            let event = if is_plugged_in { CopyEvent::PluggedIn } else { CopyEvent::Unplugged };
            let request =
                v1::NoteCopyEventRequest { copy_id: copy.id.clone(), event: event.into(), ..Default::default() };
            self.node.note_copy_event(request).await?;
        }
        Ok(())
    }

    async fn back_up_if_known(&self, disk: &mut PluggedDisk, archive: &GetArchiveResponse) -> DiskState {
        let out = &self.session.out;
        let device = disk.device.dev_path().display().to_string();
        let known_copies: Vec<&ArchiveCopy> = archive.copies.iter().filter(|copy| disk.may_hold_copy(copy)).collect();
        disk.is_known = !known_copies.is_empty();
        let (state, line) = if known_copies.is_empty() {
            return DiskState::Unspecified;
        } else if disk.device.is_in_use() {
            // An operator is using the disk, and will unplug it right after unmounting it.
            (DiskState::Unspecified, say!(out.lang, "backup-mounted-already", device))
        } else if !known_copies.iter().any(|copy| copy.automatic) {
            (DiskState::Unconfirmed, say!(out.lang, "backup-unconfirmed", device))
        } else {
            self.publish_state(DiskState::Copying);
            out.print_translated_note(&say!(out.lang, "backup-copying", device));
            match self.mount_and_back_up(disk, archive).await.inspect_err(|failure| out.print_failure(failure)) {
                Ok(DiskState::Done) => (DiskState::Done, say!(out.lang, "backup-done", device)),
                Ok(DiskState::Unconfirmed) => (DiskState::Unconfirmed, say!(out.lang, "backup-unconfirmed", device)),
                Ok(_) | Err(_) => (DiskState::Failed, say!(out.lang, "backup-failed", device)),
            }
        };
        out.print_translated_note(&line);
        state
    }

    async fn mount_and_back_up(&self, disk: &mut PluggedDisk, archive: &GetArchiveResponse) -> Result<DiskState> {
        let device = disk.device.dev_path();
        let at = &self.args.mount_point;
        let (_, kind) = disk.file_system.clone().unwrap_or_default();
        let inspection = async {
            mount::mount(&device, &kind, at, MountMode::Read).await?;
            let identification = self.identify_copy(disk, archive).await;
            mount::unmount(at).await.and(identification)
        };
        let identification = inspection.await;
        let nodes = [self.node.clone()];
        // A known disk that does not mount, or that lost its copy, is a failed backup too.
        if let Err(failure) = &identification
            && let Some(copy) = archive.copies.iter().find(|copy| copy.automatic && disk.may_hold_copy(copy))
        {
            record::record_failure(&nodes, copy, failure, self.session).await;
        }
        let (copy, folder) = identification?;
        disk.copy = Some(copy.clone());
        if !copy.automatic {
            return Ok(DiskState::Unconfirmed);
        }
        if let Err(failure) = mount::mount(&device, &kind, at, MountMode::Write).await {
            record::record_failure(&nodes, &copy, &failure, self.session).await;
            return Err(failure);
        }
        let written = self.write_backup(disk, &copy, &folder, archive).await;
        let unmount_result = mount::unmount(at).await;
        written.and_then(|state| unmount_result.map(|()| state))
    }

    /// Finds the copy on the mounted disk, and its folder. A UUID can be forged, so the id and the signatures must match too.
    async fn identify_copy(&self, disk: &PluggedDisk, archive: &GetArchiveResponse) -> Result<(ArchiveCopy, PathBuf)> {
        for copy in archive.copies.iter().filter(|copy| disk.may_hold_copy(copy)) {
            let below = Path::new(&copy.folder).components().filter(|part| matches!(part, Component::Normal(_)));
            let folder = self.args.mount_point.join(below.collect::<PathBuf>());
            let Ok(place) = ArchiveLocation::open(&folder.display().to_string()) else { continue };
            // Opening resolves symlinks, and a symlink on the disk could point to a folder of this computer.
            let is_same_folder = Path::new(&place.to_string()) == folder;
            if !is_same_folder || place.copy_id().await?.is_none_or(|id| id.to_wire() != copy.id) {
                continue;
            }
            let catalogs = SeriesListing::read_from(&place).await?.catalogs;
            // A rotation changes the cluster's key, so the first key identifies the cluster.
            let ours = &archive.first_network_key;
            if !catalogs.is_empty()
                && catalogs.iter().all(|catalog| catalog.head.original_cluster_key().to_string() == *ours)
            {
                return Ok((copy.clone(), folder));
            }
        }
        Err(Error::Empty { location: disk.device.dev_path().display().to_string() }.into())
    }

    async fn write_backup(
        &self,
        disk: &mut PluggedDisk,
        copy: &ArchiveCopy,
        folder: &Path,
        archive: &GetArchiveResponse,
    ) -> Result<DiskState> {
        let place = folder.display().to_string();
        let owner = mount::folder_owner(folder);
        // The cluster's record keeps the path that the operator uses, not this service's mount point.
        let (connection, plugged_node_id) = (disk.connection, archive.node_id);
        let target = ArchiveCopy { connection, plugged_node_id, failure_code: 0, overdue: false, ..copy.clone() };
        let job = BackupJob {
            place: &place,
            target,
            name: None,
            recheck: RecheckDepth::Names,
            other_timelines: OtherTimelinePolicy::Refuse,
            web_app_progress: Some(&self.progress),
            cluster_archive: archive,
        };
        let updated = job::run_backup(job, vec![(self.node.clone(), archive.clone())], self.session).await;
        let chown_result = match owner {
            Some(owner) => mount::chown_to_owner(folder, &owner).await,
            None => Ok(()),
        };
        let updated = updated?;
        disk.copy = Some(updated.copy_record.clone());
        chown_result?;
        // A node that is cut off cannot record the backup, so its web app reports success from the copy alone.
        let is_done = updated.exit == Exit::Done && (updated.is_recorded || !archive.has_leader);
        Ok(if is_done { DiskState::Done } else { DiskState::Failed })
    }
}
