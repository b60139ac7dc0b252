//! The warnings about provisional work in `status`. Each node warns about its own outbox. Only the leader warns about pending
//! items.

use crate::monitoring::units;
use crate::monitoring::warnings::Raised;
use plantao_node_data::requests::Requests;
use plantao_node_data::requests::outbox::{Mirror, Report, State};
use plantao_text::warnings as table;

/// Adds no warning on a read error, because unreadable rows stop the node.
pub(in crate::admin) fn warnings(requests: &Requests, raised: &mut Raised) {
    if let Ok(report) = requests.outbox_report() {
        warn_of_outbox(&report, raised);
        if report.state == State::Sealed && !requests.keyring().is_sealed() {
            raised.add(table::OUTBOX_UNREAD.with([]));
        }
    }
    if !requests.consensus().leads() {
        return;
    }
    for (unit, count) in units::with_pending_items(&**requests.state()).unwrap_or_default() {
        raised.add(table::PENDING_ITEMS.with([&unit, &count]));
    }
}

fn warn_of_outbox(report: &Report, raised: &mut Raised) {
    let Report { requests, files, .. } = *report;
    if requests > 0 || files > 0 {
        raised.add(table::UNDELIVERED_WORK.with([&requests, &files]));
    }
    if report.mirror == Mirror::Failing {
        raised.add(table::MIRROR_FAILS.with([]));
    }
    if matches!(report.state, State::Full | State::CutOffTooLong) {
        raised.add(table::OUTBOX_CLOSED.with([]));
    }
}
