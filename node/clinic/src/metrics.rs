//! Every metric, named once, with its help, and the functions that record events. Labels come from closed sets; the id of a
//! patient or a person is never a label. `telemetry::metrics` serves the metrics and refreshes the gauges.

use metrics::{Unit, counter, describe_counter, describe_gauge, describe_histogram, gauge, histogram};
use plantao_node_store::chunks::DirectoryStats;
use std::time::Duration;

macro_rules! names {
    ($($(#[$doc:meta])* $constant:ident = $name:literal, $kind:ident, $unit:ident, $help:literal;)*) => {
        $($(#[$doc])* #[doc = $help] pub const $constant: &str = $name;)*

        /// Name, kind and help of each metric, for the reference in `docs/reference/metrics.md`.
        pub const ALL: &[(&str, &str, &str)] = &[$(($name, stringify!($kind), $help),)*];

        /// Gives the recorder the help of each metric.
        pub fn describe() {
            $(names!(@$kind $name, $unit, $help);)*
        }
    };
    (@gauge $name:literal, $unit:ident, $help:literal) => { describe_gauge!($name, Unit::$unit, $help) };
    (@counter $name:literal, $unit:ident, $help:literal) => { describe_counter!($name, Unit::$unit, $help) };
    (@summary $name:literal, $unit:ident, $help:literal) => { describe_histogram!($name, Unit::$unit, $help) };
}

names! {
    RAFT_TERM = "plantao_raft_term", gauge, Count, "The current Raft term, which grows with each election.";
    RAFT_LEADER = "plantao_raft_leader", gauge, Count, "1 while this node leads.";
    RAFT_LEADER_KNOWN = "plantao_raft_leader_known", gauge, Count, "1 while this node knows a leader.";
    RAFT_APPLIED = "plantao_raft_applied_index", gauge, Count, "Index of the last write that this node has applied.";
    RAFT_COMMITTED = "plantao_raft_committed_index", gauge, Count,
        "Index of the last write that this node knows to be committed.";
    RAFT_LAST = "plantao_raft_last_index", gauge, Count, "Index of the last write on this node's disk.";
    RAFT_LEADER_CONTACT = "plantao_raft_leader_contact_seconds", gauge, Seconds,
        "Time since this node last heard from a leader, or since it started if it has heard from none.";
    STATE_ROWS = "plantao_state_rows", gauge, Count, "Number of rows in this node's database.";
    JOURNAL_BACKLOG = "plantao_journal_backlog_entries", gauge, Count,
        "Reads that this node has noted but not yet sent to the audit trail.";
    KEYRING_UNSEALED = "plantao_keyring_unsealed", gauge, Count,
        "1 if this node has the root key, which decrypts patient data; otherwise 0.";
    CLAIMS = "plantao_claims", gauge, Count,
        "Claims about the whole cluster, by `claim` and `state` (holds, fails, unknown, limit), as this node sees them.";
    CLAIM_EVIDENCE_AGE = "plantao_claim_evidence_age_seconds", gauge, Seconds,
        "The age of the oldest evidence among the claims of this `claim` that hold. NaN if none holds.";
    NODE_CLAIMS = "plantao_node_claims", gauge, Count,
        "1 for each `node` of the cluster and each `claim` about it, with its `state`. A silent node's claims are unknown.";
    FINDINGS = "plantao_findings", gauge, Count,
        "Open findings of the whole cluster, by `kind`, `class` (fault, task), `urgency` and `node`, which is empty for the cluster.";
    FINDINGS_AGE = "plantao_findings_age_seconds", gauge, Seconds, "Time since this node collected the findings.";
    WORK_STOPPED = "plantao_work_stopped", gauge, Count,
        "1 while a finding says that work has stopped or that nothing is confirmed, as this node sees it.";
    BACKUP_AGE = "plantao_backup_age_seconds", gauge, Seconds,
        "Time since the newest backup that can be restored. NaN if there is none.";
    PAGES_SILENT = "plantao_pages_silent", gauge, Count,
        "Web apps that used this node and have stopped connecting to it.";
    CERTIFICATE_LEFT = "plantao_certificate_left_seconds", gauge, Seconds,
        "Time until this node's certificate expires.";
    CERTIFICATE_RENEWAL = "plantao_certificate_renewal_seconds", gauge, Seconds,
        "Time until the certificate is due for renewal, which is when a third of its life is left. It is negative after that.";
    CERTIFICATE_LIFE_LEFT = "plantao_certificate_life_left_ratio", gauge, Count,
        "Remaining share of the certificate's life, from 1 (new) to 0 (expired).";
    CERTIFICATE_RELOAD_FAILED = "plantao_certificate_reload_failed", gauge, Count,
        "1 while this node cannot use its certificate files.";
    LINKS_CUT = "plantao_links_cut", gauge, Count,
        "Broken links between running nodes. A link that is broken in both directions counts twice.";
    TIME_AHEAD = "plantao_network_time_ahead_seconds", gauge, Seconds,
        "How far the cluster's time is ahead of the servers' clocks. It is 0 if the difference is under a minute.";
    DISK_FREE = "plantao_disk_free_bytes", gauge, Bytes,
        "Free space on the disk that holds the data (`disk=\"data\"`) or the images (`disk=\"chunks\"`).";
    DISK_SIZE = "plantao_disk_size_bytes", gauge, Bytes, "Size of the disk that holds the data or the images.";
    REQUESTS = "plantao_requests_total", counter, Count, "Requests, with the labels `plane` and `result`.";
    REQUEST_SECONDS = "plantao_request_seconds", summary, Seconds,
        "Time until the response begins, with the label `plane`. Uploads and other streamed requests are left out.";
    CHUNKS_HELD = "plantao_chunks_held", gauge, Count, "Chunks of images on this disk.";
    CHUNK_BYTES_HELD = "plantao_chunk_bytes_held", gauge, Bytes, "Size of the chunk files on this disk.";
    CHUNKS_BAD = "plantao_chunks_bad", gauge, Count,
        "Damaged chunks that this node has found on its disk since it started.";
    IMAGE_UPLOADS = "plantao_image_uploads", gauge, Count, "Uploads in progress on this node.";
    IMAGE_BYTES_IN = "plantao_image_received_bytes_total", counter, Bytes, "Bytes of images received from clients.";
    IMAGE_BYTES_OUT = "plantao_image_sent_bytes_total", counter, Bytes, "Bytes of images sent to clients.";
    IMAGES_COMMITTED = "plantao_images_committed_total", counter, Count,
        "Uploads that this node has completed and acknowledged.";
    CHUNKS_HEALED = "plantao_chunks_healed_total", counter, Count,
        "Damaged or missing chunks that this node replaced while it read an image.";
    CHUNKS_HEDGED = "plantao_chunks_hedged_total", counter, Count,
        "Reads of a chunk for which this node also asked a further node.";
    COPIES_EXPECTED_BYTES = "plantao_image_copies_expected_bytes", gauge, Bytes,
        "Size of all the chunks that this node should hold.";
    COPIES_BACKLOG = "plantao_image_copies_backlog_chunks", gauge, Count,
        "Chunks that this node should hold and lacks.";
    COPIES_BACKLOG_BYTES = "plantao_image_copies_backlog_bytes", gauge, Bytes,
        "Size of the chunks that this node lacks.";
    COPIES_BACKLOG_SECONDS = "plantao_image_copies_backlog_seconds", gauge, Seconds,
        "Estimated time to fetch the chunks that this node lacks; NaN if unknown.";
    COPIES_OLDEST_CHECK = "plantao_image_copies_oldest_check_seconds", gauge, Seconds,
        "Longest time that any chunk on this node has gone without a check for damage.";
    COPIES_FETCHED = "plantao_image_copies_fetched_total", counter, Count, "Chunks fetched from other nodes.";
    COPIES_FETCHED_BYTES = "plantao_image_copies_fetched_bytes_total", counter, Bytes,
        "Size of the chunks fetched from other nodes.";
    COPIES_WITHOUT_SOURCE = "plantao_image_copies_without_source_chunks", gauge, Count,
        "Chunks that this node lacks and that no other node could supply.";
    COPIES_UNLINKED = "plantao_image_copies_unlinked_total", counter, Count, "Unused chunks deleted from this disk.";
    TOMBSTONES = "plantao_image_tombstones", gauge, Count, "Unused chunks that some node must still delete.";
    ARCHIVE_STALLED = "plantao_archive_stalled", gauge, Count, "1 while the archive is paused or cannot be written.";
    ARCHIVE_BYTES = "plantao_archive_bytes", gauge, Bytes, "Bytes of this node's archive, without images.";
    OUTBOX_ACCEPTING = "plantao_outbox_accepting", gauge, Count,
        "1 while this node is cut off and takes provisional work.";
    OUTBOX_REQUESTS = "plantao_outbox_requests", gauge, Count,
        "Provisional changes that exist only on this node, without files and sign-ins.";
    OUTBOX_FILES = "plantao_outbox_files", gauge, Count, "Images and documents that wait in this node's outbox.";
    OUTBOX_FILE_BYTES = "plantao_outbox_file_bytes", gauge, Bytes, "Size of the files in the outbox.";
    OUTBOX_OLDEST = "plantao_outbox_oldest_seconds", gauge, Seconds,
        "Age of the oldest change or file that waits; 0 without any.";
    OUTBOX_MIRROR_FAILING = "plantao_outbox_mirror_failing", gauge, Count,
        "1 while this node cannot write the mirror of its outbox.";
    PENDING_ITEMS = "plantao_pending_items", gauge, Count,
        "Open pending items of all units, up to 1,000 for each unit.";
    SOURCES_LATE = "plantao_sources_late", gauge, Count, "Sources of regular imports whose next export is overdue.";
    TASK_FAILURES = "plantao_task_failures_total", counter, Count, "Failures of background tasks, by task.";
    UPTIME = "plantao_uptime_seconds", gauge, Seconds, "Time since this process started.";
}

/// Records a finished request.
pub fn record_request(plane: &'static str, result: &'static str, took: Option<Duration>) {
    counter!(REQUESTS, "plane" => plane, "result" => result).increment(1);
    if let Some(took) = took {
        histogram!(REQUEST_SECONDS, "plane" => plane).record(took.as_secs_f64());
    }
}

/// Counts a failure of a background task.
pub fn count_task_failure(task: &'static str) {
    counter!(TASK_FAILURES, "task" => task).increment(1);
}

/// Records the end of an archiver run.
pub fn record_archive_run(is_stalled: bool, bytes: u64) {
    gauge!(ARCHIVE_STALLED).set(u8::from(is_stalled));
    gauge!(ARCHIVE_BYTES).set(bytes as f64);
}

/// Counts image bytes received from clients.
pub fn count_image_bytes_in(bytes: usize) {
    counter!(IMAGE_BYTES_IN).increment(bytes as u64);
}

/// Counts image bytes sent to clients.
pub fn count_image_bytes_out(bytes: usize) {
    counter!(IMAGE_BYTES_OUT).increment(bytes as u64);
}

/// Counts a committed image.
pub fn count_committed_image() {
    counter!(IMAGES_COMMITTED).increment(1);
}

/// Counts a missing or bad local chunk that a read has replaced.
pub fn count_healed_chunk() {
    counter!(CHUNKS_HEALED).increment(1);
}

/// Counts a hedged read, which asked an additional node.
pub fn count_hedged_read() {
    counter!(CHUNKS_HEDGED).increment(1);
}

/// Updates the metrics for this node's uploads and chunk directory.
pub fn record_image_stats(uploads: usize, figures: Option<&DirectoryStats>) {
    // The counters are exported as zero before their first event, because an alert on a rate needs the starting value.
    for name in [IMAGE_BYTES_IN, IMAGE_BYTES_OUT, IMAGES_COMMITTED, CHUNKS_HEALED, CHUNKS_HEDGED] {
        counter!(name).increment(0);
    }
    gauge!(IMAGE_UPLOADS).set(as_gauge(uploads as u64));
    if let Some(figures) = figures {
        gauge!(CHUNKS_HELD).set(as_gauge(figures.stored.count));
        gauge!(CHUNK_BYTES_HELD).set(as_gauge(figures.stored.bytes));
        gauge!(CHUNKS_BAD).set(as_gauge(figures.bad.iter().sum()));
    }
}

/// Converts a count to a gauge value.
#[allow(clippy::cast_precision_loss)]
pub fn as_gauge(value: u64) -> f64 {
    // Indexes stay far below 2^53. Losing precision beyond that is better than a conversion that panics.
    value as f64
}
