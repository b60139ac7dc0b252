//! The archive warnings in `status`. Each node warns about its own archive. Only the leader warns about copies and
//! drills.

use plantao_client_core::archive::DAY_MS;
use plantao_domain::archive::{CopyRow, Scenario};
use plantao_domain::{ClusterTime, rows};
use plantao_node_data::archive::{State, Status};
use plantao_node_data::drill::{DRILLS_READ_MAX, Record};
use plantao_node_data::requests::Requests;

/// A disk that is attached once a month is never overdue.
const UNSEEN_DAYS_MAX: i64 = 31;

/// For how many days a copy was not attached, if that is too long.
pub(super) fn overdue_days(copy: &CopyRow, now: ClusterTime) -> Option<i64> {
    let unseen_ms = now.millis() - copy.seen_at.millis();
    (unseen_ms > UNSEEN_DAYS_MAX * DAY_MS).then_some(unseen_ms / DAY_MS)
}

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
    for (_, copy) in rows::archive_copies(requests.state()).unwrap_or_default() {
        if let Some(days) = overdue_days(&copy, requests.consensus().time()) {
            let message = format!("the copy {} was last attached {days} days ago", copy.content.place);
            warn(2334, message, "plug it in and run plantao archive attach; plantao archive status lists all copies");
        }
    }
    let drills = rows::drills(requests.state(), DRILLS_READ_MAX).unwrap_or_default();
    for scenario in Scenario::ALL {
        if let Some(number) = Record::of(scenario, &drills).failed {
            let message = format!("drill {number} ({}) did not bring the data back", scenario.name());
            warn(2335, message, "plantao drill list shows why; remove the cause and run the drill again");
        }
    }
}
