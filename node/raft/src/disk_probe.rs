//! Writes and syncs a small file for as long as the node runs, so that an idle node also notices a disk that hangs or refuses.

use crate::consensus::{Consensus, DiskFault, SLOW_PROBES_MIN};
use plantao_node_base::work::blocking;
use std::fs::File;
use std::io::{self, ErrorKind};
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use tokio::time::sleep;

/// Each probe writes one block, which makes 170 MB a day.
const PROBE_INTERVAL: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Probes the disk through `file`, and logs when it stops and starts working.
pub async fn probe_disk(file: PathBuf, consensus: Consensus) {
    let probing = async {
        let timer = consensus.disk_timer();
        for count in 1..=usize::MAX {
            let write = timer.begin_write();
            let file = file.clone();
            let result = blocking(move || time_synced_write(&file)).await;
            drop(write);
            timer.set_probe_failed(matches!(result, Ok(Err(_))));
            timer.record_probe_duration(result.ok().and_then(Result::ok).unwrap_or_default());
            // The first few probes run back to back, so that one slow sync at the start raises no alarm.
            if count >= SLOW_PROBES_MIN {
                sleep(PROBE_INTERVAL).await;
            }
        }
    };
    let logging = async {
        let mut logged = None;
        loop {
            sleep(POLL_INTERVAL).await;
            // `disk_space_monitor` logs a full disk.
            let fault = consensus.disk_fault(consensus.node()).filter(|fault| *fault != DiskFault::Full);
            match fault {
                _ if fault == logged => {}
                Some(fault) => tracing::error!(code = "PLT-2308", "the disk of this node's data {}", fault.describe()),
                None => tracing::info!("the disk of this node's data works again"),
            }
            logged = fault;
        }
    };
    tokio::join!(probing, logging);
}

fn time_synced_write(path: &Path) -> io::Result<Duration> {
    let started_at = Instant::now();
    match File::options().create(true).truncate(false).write(true).mode(0o600).open(path) {
        Ok(file) => file.write_all_at(&[0], 0).and_then(|()| file.sync_data()).map(|()| started_at.elapsed()),
        Err(error) if matches!(error.kind(), ErrorKind::ReadOnlyFilesystem | ErrorKind::StorageFull) => Err(error),
        // Other errors, such as running out of file descriptors, say nothing about the disk.
        Err(_) => Ok(Duration::ZERO),
    }
}
