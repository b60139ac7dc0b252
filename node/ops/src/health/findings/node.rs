//! Checks the node itself: its certificate, keys, address, images, outbox, log, archive and web apps. The functions are pure.

use super::facts::NodeFacts;
use super::server::DAY_SECONDS;
use crate::backup::archive::ArchiveState as Archive;
use crate::health::claims::causes::SEALED;
use crate::signals::finding::{Finding, kinds};
use crate::signals::web_apps::{PAGE_SILENT, PAGE_WOULD_NOT_START, PAGES_OK};
use plantao_node_clinic::outbox::MirrorState;
use plantao_node_clinic::pipeline::provisional::state::OutboxState;
use plantao_text::error_chain_text;
use std::net::IpAddr;
use std::time::Duration;

/// This number of read notes may wait in the journal without a finding.
const JOURNAL_WAITING_MAX: u64 = 1_000;

kinds! {
    CLOCK_BEHIND(minutes): Fault(Today) => {
        code: code::CLOCK_BEHIND, check: "D01 reset", mail: Sent, task: tasks::WRONG_CLOCK,
    };
    CERTIFICATE_OK(days): Passed => { check: "D07 ok" };
    CERTIFICATE_ENDS(days): Fault(Today) => {
        code: code::CERTIFICATE_ENDS, check: "D07 due", mail: Sent, task: tasks::RENEW_CERTIFICATES,
    };
    CERTIFICATE_ENDS_SOON(days): Fault(Today) => {
        code: code::CERTIFICATE_ENDS, check: "D07 ends", mail: Sent, task: tasks::RENEW_CERTIFICATES,
    };
    CERTIFICATE_EXPIRED(): Fault(Today) => {
        code: code::CERTIFICATE_ENDS, check: "D07 over", claim: Some(Saves), mail: Sent, task: tasks::RENEW_CERTIFICATES,
    };
    CERTIFICATE_REVOKED(): Fault(Today) => {
        code: code::CERTIFICATE_REVOKED, claim: Some(Saves), task: tasks::RENEW_CERTIFICATES,
    };
    REVOCATIONS_FAIL(why): Fault(Today) => { code: code::REVOCATIONS_FAIL, task: tasks::RENEW_CERTIFICATES };
    RELOAD_OK(): Passed => { check: "D09 ok" };
    CERTIFICATE_UNUSED(why): Fault(Today) => {
        code: code::CERTIFICATE_UNUSED, check: "D09 failed", task: tasks::RENEW_CERTIFICATES,
    };
    LISTEN_OK(listened, advertised): Passed => { check: "D10 ok" };
    LISTEN_LOOPBACK(listened, advertised): Task(Today) => { check: "D10 loopback", task: tasks::BAD_ADDRESSES };
    LISTEN_PORT(listened, advertised): Task(Risk) => { check: "D10 port", task: tasks::BAD_ADDRESSES };
    SEAL_OK(): Passed => { check: "D14 ok" };
    SEAL_KEYLESS(): Passed => { check: "D14 keyless" };
    MISSED_ROTATION(): Fault(Today) => {
        code: code::MISSED_ROTATION, check: "D14 missed-rotation", claim: Some(Saves), mail: Sent,
        can_work: can_work::WITH_KEY, task: tasks::CANNOT_DECRYPT,
    };
    MEDIA_OK(): Passed => { check: "D16 ok" };
    MEDIA_SHARED(name): Task(Risk) => { check: "D16 shared", task: tasks::SHARED_MEDIUM };
    MEDIA_SIMULATED(): Task(Risk) => { check: "D16 simulated", task: tasks::SHARED_MEDIUM };
    MEDIA_OTHER(configured, registered): Task(Risk) => { check: "D16 other", task: tasks::SHARED_MEDIUM };
    MEDIA_UNKNOWN(): Unknown => { check: "D16 unknown" };
    CHUNKS_OK(count): Passed => { check: "D17 ok" };
    NO_CHUNK_DIRECTORY(): Fault(Today) => {
        code: code::NO_CHUNK_DIRECTORY, check: "D17 none", claim: Some(Saves), mail: Sent, task: tasks::MISSING_IMAGES,
    };
    CHUNK_DIRECTORY_MISSING(path): Fault(Today) => {
        code: code::NO_CHUNK_DIRECTORY, check: "D17 none", claim: Some(Saves), mail: Sent, task: tasks::MISSING_IMAGES,
    };
    SCRUB_OK(days): Passed => { check: "D18 ok" };
    SCRUB_LATE(days, limit): Task(Soon) => { check: "D18 late" };
    BAD_CHUNKS(count): Fault(Today) => {
        code: code::BAD_CHUNKS, check: "D18 bad", mail: Sent, task: tasks::DAMAGED_IMAGES,
    };
    CHUNKS_WITHOUT_SOURCE(count): Fault(Today) => {
        code: code::CHUNKS_WITHOUT_SOURCE, check: "D18 no-source", mail: Sent, task: tasks::MISSING_IMAGES,
    };
    JOURNAL_OK(count): Passed => { check: "D19 ok" };
    JOURNAL_WAITS(count): Effect => { check: "D19 waits" };
    JOURNAL_BROKEN(): Fault(Today) => { check: "D19 broken", mail: Sent };
    SNAPSHOT_OK(since, kept): Passed => { check: "D20 ok" };
    SNAPSHOT_LATE(since, distance): Task(Soon) => { check: "D20 late" };
    SNAPSHOT_DAMAGED(): Fault(Today) => { code: code::SNAPSHOT_DAMAGED, claim: Some(Spare), mail: Sent };
    OUTBOX_OK(unit): Passed => { check: "D27 ok" };
    OUTBOX_NONE(): Passed => { check: "D27 none" };
    OUTBOX_NO_UNIT(units): Task(Risk) => { check: "D27 no-unit", task: tasks::OUTBOX_AT_RISK };
    OUTBOX_UNREAD(): Fault(Today) => {
        code: code::OUTBOX_UNREAD, check: "D27 unreadable", mail: Sent, task: tasks::OUTBOX_AT_RISK,
    };
    // Work stops only if the node has lost its majority too, which `cluster::check_work_stopped` judges.
    OUTBOX_CLOSED(): Fault(Today) => {
        code: code::OUTBOX_CLOSED, check: "D27 stopped", claim: Some(Saves), mail: NotSent, task: tasks::OUTBOX_CLOSED,
    };
    MIRROR_FAILS(): Fault(Soon) => { code: code::MIRROR_FAILS, check: "D27 mirror", mail: Sent, task: tasks::OUTBOX_AT_RISK };
    UNDELIVERED_WORK(changes, files): Fault(Today) => {
        code: code::UNDELIVERED_WORK, mail: Separately, topic: "node-{node}-outbox",
        notice: Some(|it| ProblemNotice::outbox_stalled(&it.subject)), task: tasks::ONE_UNIT_ONLY,
    };
    ARCHIVE_PAUSED(): Fault(Today) => { code: code::ARCHIVE_PAUSED, task: tasks::DISK_SPACE };
    ARCHIVE_FAILS(): Fault(Today) => { code: code::ARCHIVE_FAILS, mail: Sent, task: tasks::BACKUP_FAILED };
    ARCHIVE_LOST(): Fault(Soon) => { code: code::ARCHIVE_LOST, mail: Sent, task: tasks::BACKUP_FAILED };
    ARCHIVE_TOO_LARGE(): Fault(Risk) => { code: code::ARCHIVE_TOO_LARGE, mail: NotSent, task: tasks::DISK_SPACE };
    TASK_FAILED(task, count): Fault(Soon) => { code: code::TASK_FAILED };
    MONITOR_UNREACHED(address): Fault(Soon) => {
        code: code::MONITOR_UNREACHED, scope: Leader,
        checksum_of: "theoutsidemonitorat{address}doesnotaccepttheleader'scall", task: tasks::MONITOR_UNREACHED,
    };
}

pub(super) fn check_node(node: &NodeFacts, findings: &mut Vec<Finding>) {
    findings.extend(node.unserved.clone());
    findings.extend(node.clock_behind.map(|behind| CLOCK_BEHIND.with([&(behind.as_secs() / 60)])));
    findings.extend([
        check_certificate_expiry(node),
        check_peer_listen_address(node),
        check_audit_journal(node),
        check_snapshot_lag(node),
    ]);
    for check in [check_certificate_files, check_root_key, check_media, check_images, check_outbox, check_archive] {
        check(node, findings);
    }
    findings.extend(node.log.is_snapshot_damaged.then(|| SNAPSHOT_DAMAGED.finding()));
    findings.push(PAGES_OK.with([&node.web_apps]));
    findings.extend(node.silent_web_apps.iter().map(|address| PAGE_SILENT.with([address])));
    findings.extend(node.unstartable_web_apps.iter().map(|address| PAGE_WOULD_NOT_START.with([address])));
    findings.extend(node.failed_tasks.iter().map(|(task, count)| TASK_FAILED.with([task, count])));
    findings.extend(node.unreached_monitor.iter().map(|address| MONITOR_UNREACHED.with([address])));
}

/// The last third of a certificate's life is for renewing it. The limits are shares, because some certificates live only for days.
fn check_certificate_expiry(NodeFacts { certificate, now_seconds, .. }: &NodeFacts) -> Finding {
    let left = certificate.not_after.saturating_sub(*now_seconds);
    let days = left / DAY_SECONDS;
    let third = certificate.not_after.saturating_sub(certificate.renewal_due);
    match left {
        ..0 => CERTIFICATE_EXPIRED.finding(),
        _ if !certificate.is_renewal_due(*now_seconds) => CERTIFICATE_OK.with([&days]),
        _ if left < third / 2 => CERTIFICATE_ENDS_SOON.with([&days]),
        _ => CERTIFICATE_ENDS.with([&days]),
    }
}

fn check_certificate_files(NodeFacts { certificate, .. }: &NodeFacts, findings: &mut Vec<Finding>) {
    findings.push(certificate.failure.as_ref().map_or(RELOAD_OK.finding(), |why| CERTIFICATE_UNUSED.with([why])));
    findings.extend(certificate.revoked.then(|| CERTIFICATE_REVOKED.finding()));
    findings
        .extend(certificate.list_failure.iter().map(|why| REVOCATIONS_FAIL.with([&error_chain_text(why.as_ref())])));
}

fn check_peer_listen_address(NodeFacts { settings: setup, .. }: &NodeFacts) -> Finding {
    let (listened, advertised) = (&setup.peer_listen, &setup.peer_address);
    let (host, port) = advertised.rsplit_once(':').unwrap_or((advertised, ""));
    let host = host.trim_matches(['[', ']']);
    let is_remote = host != "localhost" && !host.parse::<IpAddr>().is_ok_and(|address| address.is_loopback());
    if is_remote && listened.ip().is_loopback() {
        LISTEN_LOOPBACK.with([listened, advertised])
    } else if is_remote && port != listened.port().to_string() {
        LISTEN_PORT.with([&listened.port(), &port])
    } else {
        LISTEN_OK.with([listened, advertised])
    }
}

fn check_root_key(node: &NodeFacts, findings: &mut Vec<Finding>) {
    match (node.is_unit, node.is_sealed) {
        _ if node.has_missed_rotation => findings.extend([MISSED_ROTATION.finding(), SEALED.finding().into_hidden()]),
        (true, true) => findings.push(SEALED.finding()),
        (true, false) => findings.push(SEAL_OK.finding()),
        (false, _) => findings.push(SEAL_KEYLESS.finding()),
    }
}

fn check_media(NodeFacts { settings: setup, images, .. }: &NodeFacts, findings: &mut Vec<Finding>) {
    // `plantao bench` asks for this result, and writes only where every node has it.
    if setup.simulated_media {
        findings.push(MEDIA_SIMULATED.finding());
    } else {
        findings.extend(images.shared_with.iter().map(|name| MEDIA_SHARED.with([name])));
    }
    findings.push(match &images.registered_medium {
        None => MEDIA_UNKNOWN.finding(),
        Some(registered) if *registered != setup.medium => MEDIA_OTHER.with([&setup.medium, registered]),
        Some(_) => MEDIA_OK.finding(),
    });
}

fn check_images(NodeFacts { settings: setup, images, .. }: &NodeFacts, findings: &mut Vec<Finding>) {
    findings.push(match (&images.missing, images.directory) {
        (Some(path), _) => CHUNK_DIRECTORY_MISSING.with([&path.display()]),
        (None, None) => NO_CHUNK_DIRECTORY.finding(),
        (None, Some(directory)) => CHUNKS_OK.with([&directory.chunks]),
    });
    let days = |time: Duration| time.as_secs() / DAY_SECONDS.unsigned_abs();
    let oldest = images.directory.filter(|it| it.chunks > 0).map(|it| it.oldest_check_age).unwrap_or_default();
    let limit = setup.scrub_interval.saturating_mul(3) / 2;
    findings.push(if oldest > limit {
        SCRUB_LATE.with([&days(oldest), &days(limit)])
    } else {
        SCRUB_OK.with([&days(oldest)])
    });
    findings.extend(images.found_bad_lately.then(|| BAD_CHUNKS.with([&images.directory.map_or(0, |it| it.bad)])));
    findings.extend((images.without_source > 0).then(|| CHUNKS_WITHOUT_SOURCE.with([&images.without_source])));
}

fn check_audit_journal(node: &NodeFacts) -> Finding {
    match node.journal_waiting {
        _ if node.is_journal_broken => JOURNAL_BROKEN.finding(),
        count @ ..=JOURNAL_WAITING_MAX => JOURNAL_OK.with([&count]),
        count => JOURNAL_WAITS.with([&count]),
    }
}

fn check_snapshot_lag(NodeFacts { log, .. }: &NodeFacts) -> Finding {
    if log.entries_since_snapshot > log.snapshot_distance.saturating_mul(2) {
        return SNAPSHOT_LATE.with([&log.entries_since_snapshot, &log.snapshot_distance]);
    }
    SNAPSHOT_OK.with([&log.entries_since_snapshot, &log.entries_kept])
}

fn check_outbox(node: &NodeFacts, findings: &mut Vec<Finding>) {
    let outbox = &node.outbox;
    // A node that is alone is never cut off, and a spare node is no fault while every unit has one.
    let is_needed = !node.is_alone && !outbox.units_without_node.is_empty();
    findings.push(match outbox.state {
        OutboxState::Ready | OutboxState::Accepting => OUTBOX_OK.with([&outbox.home_unit]),
        OutboxState::Full | OutboxState::CutOffTooLong => OUTBOX_CLOSED.finding(),
        OutboxState::Sealed if !node.is_sealed => OUTBOX_UNREAD.finding(),
        OutboxState::NoUnit if node.is_unit && is_needed => {
            OUTBOX_NO_UNIT.with([&outbox.units_without_node.join(", ")])
        }
        OutboxState::NoUnit | OutboxState::TurnedOff | OutboxState::Sealed | OutboxState::RolledBack => {
            OUTBOX_NONE.finding()
        }
    });
    findings.extend((outbox.mirror == MirrorState::Failing).then(|| MIRROR_FAILS.finding()));
    let has_work = outbox.requests + outbox.files > 0;
    findings.extend(has_work.then(|| UNDELIVERED_WORK.with([&outbox.requests, &outbox.files])));
}

fn check_archive(NodeFacts { archive, .. }: &NodeFacts, findings: &mut Vec<Finding>) {
    findings.extend((archive.state == Archive::Paused).then(|| ARCHIVE_PAUSED.finding()));
    findings.extend((archive.state == Archive::Failing).then(|| ARCHIVE_FAILS.finding()));
    findings.extend(archive.has_lost_files.then(|| ARCHIVE_LOST.finding()));
    findings.extend(archive.is_over_limit.then(|| ARCHIVE_TOO_LARGE.finding()));
}
