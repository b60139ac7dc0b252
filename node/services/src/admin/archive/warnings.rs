//! The archive warnings in `status`. Each node warns about its own archive. Only the leader warns about copies and
//! drills.

use crate::monitoring::backups::{Backup, HOUR_MS};
use crate::monitoring::warnings::Raised;
use plantao_client_core::archive::DAY_MS;
use plantao_domain::archive::{CopyKind, Scenario};
use plantao_domain::rows;
use plantao_node_data::archive::{State, Status};
use plantao_node_data::drill::{DRILLS_READ_MAX, Record};
use plantao_node_data::requests::Requests;
use plantao_text::warnings as table;

pub(in crate::admin) fn warnings(requests: &Requests, archive: &Status, raised: &mut Raised) {
    match archive.state {
        State::Paused => raised.add(table::ARCHIVE_PAUSED.with([])),
        State::Failing => raised.add(table::ARCHIVE_FAILS.with([])),
        State::Starting | State::Running | State::Disabled => {}
    }
    if archive.has_lost_files(requests.clock().now().millis()) {
        raised.add(table::ARCHIVE_LOST.with([]));
    }
    if archive.is_over_limit {
        raised.add(table::ARCHIVE_TOO_LARGE.with([]));
    }
    if !requests.consensus().leads() {
        return;
    }
    // A read error can be ignored here, because unreadable rows stop the node.
    if rows::awaits_images(&**requests.state()).unwrap_or_default() {
        raised.add(table::IMAGES_AWAITED.with([]));
    }
    let copies = Backup::all(&**requests.state(), requests.consensus().time()).unwrap_or_default();
    for copy in &copies {
        warn_of_copy(copy, &copy.called(&copies), raised);
    }
    let drills = rows::drills(requests.state(), DRILLS_READ_MAX).unwrap_or_default();
    for scenario in Scenario::ALL {
        if let Some(number) = Record::of(scenario, &drills).failed {
            raised.add(table::DRILL_FAILED.with([&number, &scenario.name()]));
        }
    }
}

fn warn_of_copy(copy: &Backup, place: &str, raised: &mut Raised) {
    let (hours, days) = (copy.age_ms() / HOUR_MS, copy.age_ms() / DAY_MS);
    let late = copy.is_overdue().then(|| match copy.kind() {
        Some(CopyKind::Bucket) => table::BUCKET_LATE.with([&place, &hours]),
        _ if copy.predates_restore => table::COPY_LATE_SINCE_RESTORE.with([&place, &days]),
        _ => table::COPY_LATE.with([&place, &days]),
    });
    raised.add_chain([copy.row.failure.map(|code| table::COPY_FAILED.with([&place, &code])), late]);
    if let Some(ms) = copy.plugged_too_long_ms() {
        raised.add(table::DISK_STAYS_PLUGGED.with([&place, &(ms / HOUR_MS)]));
    }
}
