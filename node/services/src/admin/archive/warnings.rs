//! The archive warnings in `status`. Each node warns about its own archive. Only the leader warns about copies and
//! drills.

use crate::backups::{Backup, HOUR_MS};
use crate::warnings::EXPLAINED;
use plantao_client_core::archive::DAY_MS;
use plantao_domain::archive::{CopyKind, Scenario};
use plantao_domain::rows;
use plantao_node_data::archive::{State, Status};
use plantao_node_data::drill::{DRILLS_READ_MAX, Record};
use plantao_node_data::requests::Requests;

/// Calls `warn` with code, message and remedy.
pub(in crate::admin) fn warnings(requests: &Requests, archive: &Status, warn: &mut dyn FnMut(u32, String, &str)) {
    match archive.state {
        State::Paused => warn(
            2331,
            "the archive of this node is paused: its disk is nearly full".to_owned(),
            "free space on this node; its archive continues by itself, perhaps with a gap",
        ),
        State::Failing => warn(
            2332,
            "the archive of this node cannot be written".to_owned(),
            "look for \"the archive stands still\" in this node's log, and check its disk",
        ),
        State::Starting | State::Running | State::Disabled => {}
    }
    if archive.is_over_limit {
        warn(
            2333,
            "30 days of this node's archive need more than archive.size_max".to_owned(),
            "check the free space of this node, then raise archive.size_max",
        );
    }
    if !requests.consensus().leads() {
        return;
    }
    // Rows that cannot be read stop the node.
    if rows::awaits_images(&**requests.state()).unwrap_or_default() {
        warn(
            2339,
            "the restore has left the images and the computers' backups on the backup copy".to_owned(),
            "keep that copy, and run plantao backup restore-images with it",
        );
    }
    let copies = Backup::all(&**requests.state(), requests.consensus().time()).unwrap_or_default();
    for copy in &copies {
        warn_of_copy(copy, &copy.called(&copies), warn);
    }
    let drills = rows::drills(requests.state(), DRILLS_READ_MAX).unwrap_or_default();
    for scenario in Scenario::ALL {
        if let Some(number) = Record::of(scenario, &drills).failed {
            let message = format!("drill {number} ({}) did not bring the data back", scenario.name());
            warn(2335, message, "plantao drill list shows why; remove the cause and run the drill again");
        }
    }
}

fn warn_of_copy(copy: &Backup, place: &str, warn: &mut dyn FnMut(u32, String, &str)) {
    if let Some(code) = copy.row.failure {
        let message = format!("the last backup to {place} failed with PLT-{code}");
        warn(2336, message, "run plantao backup attach for this copy to see why, and remove the cause");
    }
    let remedy = |own| if copy.row.failure.is_some() { EXPLAINED } else { own };
    if copy.is_overdue() && copy.kind() == Some(CopyKind::Bucket) {
        let message = format!("the bucket {place} was last updated {} hours ago", copy.age_ms() / HOUR_MS);
        warn(2337, message, remedy("check the timer that runs plantao backup attach for it each day"));
    } else if copy.is_overdue() && copy.predates_restore {
        let days = copy.age_ms() / DAY_MS;
        let message = format!("the restored network knows of no update of the copy {place} in {days} days");
        let help =
            "it may hold newer data: check it with plantao backup verify DIR, then run plantao backup attach DIR";
        warn(2334, message, remedy(help));
    } else if copy.is_overdue() {
        let message = format!("the copy {place} was last attached {} days ago", copy.age_ms() / DAY_MS);
        warn(
            2334,
            message,
            remedy("plug it in and run plantao backup attach DIR; plantao backup status lists all copies"),
        );
    }
    if let Some(ms) = copy.plugged_too_long_ms() {
        let message = format!("the backup disk {place} has stayed plugged in for {} hours", ms / HOUR_MS);
        warn(2338, message, "unplug it after each backup, because ransomware reaches a disk that is plugged in");
    }
}
