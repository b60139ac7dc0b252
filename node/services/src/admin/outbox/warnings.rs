//! The warnings about provisional work in `status`. Each node warns about its own outbox. Only the leader warns about pending
//! items.

use crate::units;
use plantao_node_data::requests::Requests;
use plantao_node_data::requests::outbox::{Mirror, Report, State};

/// Calls `warn` with code, message and remedy. Rows that cannot be read give no warning, because they stop the node.
pub(in crate::admin) fn warnings(requests: &Requests, warn: &mut dyn FnMut(u32, String, &str)) {
    if let Ok(report) = requests.outbox_report() {
        warn_of_outbox(&report, warn);
        if report.state == State::Sealed && !requests.keyring().is_sealed() {
            warn(
                2124,
                "the outbox of this node is still loading, or cannot be read".to_owned(),
                "if this lasts, check the disk and the owner of the folder outbox in the data directory; do not delete it",
            );
        }
    }
    if !requests.consensus().leads() {
        return;
    }
    for (unit, count) in units::with_pending_items(&**requests.state()).unwrap_or_default() {
        warn(
            2121,
            format!("pending items of {unit} wait for a person: {count}"),
            "ask the unit to open the page Pendências; the list is in: plantao pending",
        );
    }
}

fn warn_of_outbox(report: &Report, warn: &mut dyn FnMut(u32, String, &str)) {
    let Report { requests, files, .. } = *report;
    if requests > 0 || files > 0 {
        warn(
            2120,
            format!("provisional work exists only on this node (changes: {requests}, files: {files})"),
            "restore its link if that is down, and keep its disk: plantao outbox",
        );
    }
    if report.mirror == Mirror::Failing {
        warn(
            2122,
            "the mirror of the outbox cannot be written".to_owned(),
            "check the disk and the permissions of outbox.mirror",
        );
    }
    if matches!(report.state, State::Full | State::CutOffTooLong) {
        warn(
            2123,
            "this node takes no more provisional work".to_owned(),
            "plantao outbox shows the reason: restore its link, or mend its disk",
        );
    }
}
