//! Reports to the cluster that a backup disk was unplugged here, which makes it an offline copy, or that it is back.
//!
//! A file beside the contexts lists the disks that had a backup here. The commands that show whether a copy is offline look for
//! those devices first.
//!
//! An operator's computer remembers the device's size and UUID, so a restart is no departure. `backup detach` does not
//! wait for the departure, because the operator needs the terminal to unmount the disk.

use crate::session::{Session, context, ids};
use futures_util::future::select_ok;
use plantao_net::system::volume::{BlockDevice, Volume};
use plantao_proto::admin::v1::{ArchiveCopy, CopyEvent, GetArchiveRequest, NoteCopyEventRequest};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Timeout for finding a node that has a leader. The operator's command may be urgent, and the next command retries the report.
const SEARCH_TIME_MAX: Duration = Duration::from_secs(2);

#[derive(Serialize, Deserialize)]
struct LastSeenDiskState {
    fingerprint: String,
    /// The `connection` of the copy's record after its last backup on this computer.
    connection: u64,
    /// Whether this computer last reported the disk as plugged in.
    is_here: bool,
}

struct ObservedDisks {
    file: PathBuf,
    /// Keyed by the id of the disk's copy.
    seen: BTreeMap<String, LastSeenDiskState>,
}

impl ObservedDisks {
    fn load(session: &Session) -> Option<Self> {
        let file = context::contexts_path(&session.global).ok()?.with_file_name("backup-devices.json");
        let seen = fs::read(&file).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default();
        Some(Self { file, seen })
    }

    /// Ignores errors: without this file a disk does not count as offline, which is safe.
    fn save(&self) {
        let _ = self.file.parent().map(fs::create_dir_all);
        let _ = fs::write(&self.file, plantao_json::Object::new(&self.seen).to_string());
    }
}

/// Remembers the device of a disk whose backup has just been recorded.
pub(super) fn remember_disk(copy: &ArchiveCopy, session: &Session) {
    let Some(mut disks) = ObservedDisks::load(session) else { return };
    let Some(device) = Volume::containing(Path::new(&copy.place)).device else { return };
    let seen = LastSeenDiskState { fingerprint: device.fingerprint(), connection: copy.connection, is_here: true };
    disks.seen.insert(ids::hex(&copy.id), seen);
    disks.save();
}

/// Reports each remembered disk that was unplugged or has come back. `None` if nothing changed, or if the report failed.
pub(crate) async fn report_disk_changes(session: &Session) -> Option<()> {
    let mut disks = ObservedDisks::load(session)?;
    let moved = disks.seen.iter().filter(|(_, seen)| seen.is_here != BlockDevice::is_plugged_in(&seen.fingerprint));
    let moved = Some(Vec::from_iter(moved.map(|(id, _)| id.clone()))).filter(|moved| !moved.is_empty())?;
    let nodes = Some(session.admin_cluster().ok()?.admin_nodes().to_vec()).filter(|nodes| !nodes.is_empty())?;
    let requests = nodes.iter().map(|node| {
        Box::pin(async move {
            let archive = node.get_archive(GetArchiveRequest {}).await.ok();
            archive.filter(|archive| archive.has_leader).map(|archive| (node, archive.copies)).ok_or(())
        })
    });
    let ((node, copies), _) = tokio::time::timeout(SEARCH_TIME_MAX, select_ok(requests)).await.ok()?.ok()?;
    for copy in copies.into_iter().filter(|copy| moved.contains(&ids::hex(&copy.id))) {
        let seen = disks.seen.get_mut(&ids::hex(&copy.id))?;
        // If another computer has made a backup since the disk was last seen here, only that computer knows where the disk is.
        if !seen.is_here || seen.connection == copy.connection {
            let event = if seen.is_here { CopyEvent::Unplugged } else { CopyEvent::PluggedIn }.into();
            node.note_copy_event(NoteCopyEventRequest { copy_id: copy.id, event, ..Default::default() }).await.ok()?;
            seen.connection = copy.connection;
        }
        seen.is_here = !seen.is_here;
        disks.save();
    }
    Some(())
}
