//! Refreshes the gauges about this node. Their names are in `plantao_node_clinic::metrics`.

use crate::signals::{import_sources, links};
use crate::tasks::Task;
use metrics::{counter, gauge};
use plantao_node_clinic::directory::units;
use plantao_node_clinic::images::maintenance::{ChunkMaintenance, ImagesReport};
use plantao_node_clinic::metrics::*;
use plantao_node_clinic::outbox::{MirrorState, OutboxRequests};
use plantao_node_clinic::pipeline::Requests;
use plantao_node_clinic::pipeline::provisional::state::OutboxState;
use plantao_node_raft::consensus::{RaftRole, RaftStatus};
use plantao_node_raft::transport::ReloadStatus;
use std::path::PathBuf;
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// Refreshes the gauges about images and their copies, for as long as the node runs.
pub async fn run_image_copy_gauges(chunk_maintenance: ChunkMaintenance) {
    let mut tick = tokio::time::interval(Duration::from_secs(2));
    loop {
        tick.tick().await;
        let (chunks, bytes) = chunk_maintenance.counters().fetch_totals();
        counter!(COPIES_FETCHED).absolute(chunks);
        counter!(COPIES_FETCHED_BYTES).absolute(bytes);
        counter!(COPIES_UNLINKED).absolute(chunk_maintenance.counters().unlinked_count());
        gauge!(COPIES_WITHOUT_SOURCE).set(as_gauge(chunk_maintenance.counters().sourceless_chunk_count()));
        if let Some(directory) = chunk_maintenance.local_directory_state() {
            gauge!(COPIES_OLDEST_CHECK).set(directory.oldest_check_age.as_secs_f64());
        }
        // A read error can be ignored here, because an unreadable state stops the node.
        if let Ok(ImagesReport { head, nodes, .. }) = chunk_maintenance.local_report() {
            gauge!(TOMBSTONES).set(as_gauge(head.tombstones));
            if let Some(own) = nodes.first() {
                gauge!(COPIES_EXPECTED_BYTES).set(as_gauge(own.expected.bytes));
                gauge!(COPIES_BACKLOG).set(as_gauge(own.backlog.amount.chunks));
                gauge!(COPIES_BACKLOG_BYTES).set(as_gauge(own.backlog.amount.bytes));
                gauge!(COPIES_BACKLOG_SECONDS)
                    .set(own.backlog.estimated_time.map_or(f64::NAN, |time| time.as_secs_f64()));
            }
        }
    }
}

/// Refreshes the disk space gauges, for as long as the node runs. `places` pairs each metric label with its directory.
pub async fn run_disk_gauges(directories: [(&'static str, PathBuf); 2]) {
    let mut tick = tokio::time::interval(Duration::from_secs(10));
    loop {
        tick.tick().await;
        for (place, directory) in &directories {
            let directory = directory.clone();
            // `statvfs` can block on a network file system.
            let asked = plantao_node_base::work::blocking(move || rustix::fs::statvfs(&directory)).await;
            // The component that needs a missing directory reports it.
            let Ok(Ok(figures)) = asked else { continue };
            gauge!(DISK_FREE, "disk" => *place)
                .set(as_gauge(plantao_node_raft::disk_space_monitor::usable_bytes(&figures)));
            gauge!(DISK_SIZE, "disk" => *place).set(as_gauge(figures.f_blocks.saturating_mul(figures.f_frsize)));
        }
    }
}

/// Refreshes the gauges for as long as the node runs.
pub async fn run_node_gauges(requests: Requests, certificate: watch::Receiver<ReloadStatus>, started: Instant) {
    // Publish each counter as zero first, because an alert on an increase needs a starting value.
    for task in Task::ALL.iter().map(|task| task.name()).chain(["other"]) {
        counter!(TASK_FAILURES, "task" => task).increment(0);
    }
    let mut tick = tokio::time::interval(Duration::from_secs(1));
    loop {
        tick.tick().await;
        let status = requests.consensus().status();
        let links = links::known_links(requests.consensus(), &status);
        let RaftStatus { role, term, leader, last_index, committed_index, applied_index, .. } = status;
        gauge!(LINKS_CUT).set(as_gauge(links.iter().filter(|link| link.is_cut).count() as u64));
        gauge!(TIME_AHEAD)
            .set(requests.consensus().cluster_time_ahead().map_or(0.0, |ahead| ahead.amount.as_secs_f64()));
        gauge!(RAFT_TERM).set(as_gauge(term));
        gauge!(RAFT_LEADER).set(f64::from(u8::from(role == RaftRole::Leader)));
        gauge!(RAFT_LEADER_KNOWN).set(f64::from(u8::from(leader.is_some())));
        gauge!(RAFT_APPLIED).set(as_gauge(applied_index));
        gauge!(RAFT_COMMITTED).set(as_gauge(committed_index));
        gauge!(RAFT_LAST).set(as_gauge(last_index));
        // If the node has never heard from a leader, report its uptime as the silence.
        let contact = requests.consensus().time_since_leader_contact().unwrap_or_else(|| started.elapsed());
        gauge!(RAFT_LEADER_CONTACT).set(contact.as_secs_f64());
        gauge!(STATE_ROWS).set(as_gauge(requests.state().row_count()));
        gauge!(JOURNAL_BACKLOG).set(as_gauge(requests.journal().watch_progress().borrow().unsubmitted_count()));
        gauge!(KEYRING_UNSEALED).set(f64::from(u8::from(!requests.keyring().is_sealed())));
        let now = requests.clock().now().millis() / 1000;
        let left = certificate.borrow().not_after.saturating_sub(now);
        let renewal = certificate.borrow().renewal_due.saturating_sub(now);
        let sign = if renewal < 0 { -1.0 } else { 1.0 };
        gauge!(CERTIFICATE_RENEWAL).set(sign * as_gauge(renewal.unsigned_abs()));
        gauge!(CERTIFICATE_LEFT).set(as_gauge(u64::try_from(left).unwrap_or(0)));
        gauge!(CERTIFICATE_LIFE_LEFT).set(certificate.borrow().remaining_lifetime_share(now));
        gauge!(CERTIFICATE_RELOAD_FAILED).set(f64::from(u8::from(certificate.borrow().is_failing())));
        gauge!(UPTIME).set(started.elapsed().as_secs_f64());
        refresh_outbox_gauges(&requests);
        if let Ok(late) = import_sources::late_sources(&requests) {
            gauge!(SOURCES_LATE).set(as_gauge(late.len() as u64));
        }
    }
}

/// Refreshes the gauges about provisional work. Ignores a read error, because an unreadable state stops the node.
fn refresh_outbox_gauges(requests: &Requests) {
    if let Ok(outbox) = OutboxRequests::new(requests).outbox_report() {
        let age_ms = outbox.oldest.map_or(0, |oldest| requests.consensus().cluster_time().millis() - oldest.millis());
        gauge!(OUTBOX_ACCEPTING).set(u8::from(outbox.state == OutboxState::Accepting));
        gauge!(OUTBOX_REQUESTS).set(outbox.requests);
        gauge!(OUTBOX_FILES).set(outbox.files);
        gauge!(OUTBOX_FILE_BYTES).set(as_gauge(outbox.file_bytes));
        gauge!(OUTBOX_OLDEST).set(as_gauge(u64::try_from(age_ms / 1_000).unwrap_or(0)));
        gauge!(OUTBOX_MIRROR_FAILING).set(u8::from(outbox.mirror == MirrorState::Failing));
    }
    if let Ok(open) = units::pending_counts_by_unit(&**requests.state()) {
        gauge!(PENDING_ITEMS).set(as_gauge(open.iter().map(|(_, count)| *count as u64).sum()));
    }
}
