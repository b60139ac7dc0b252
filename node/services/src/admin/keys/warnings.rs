//! The warnings in `status` about keys and erasures. Each node warns about its own purge, and the leader about the rest.

use crate::monitoring::warnings::Raised;
use crate::privacy::{exposed_people, is_list_unchecked};
use plantao_domain::{ViewFault, purge, rows};
use plantao_node_data::requests::Requests;
use plantao_text::warnings as table;

/// A purge takes minutes, and is promised within a day.
const PURGE_OVERDUE_MS: i64 = 6 * 3_600_000;

pub(in crate::admin) fn warnings(requests: &Requests, raised: &mut Raised) {
    // A read error can be ignored here, because unreadable rows stop the node.
    drop(try_warnings(requests, raised));
}

fn try_warnings(requests: &Requests, raised: &mut Raised) -> Result<(), ViewFault> {
    let (view, now) = (&**requests.state(), requests.consensus().time());
    let wanted = purge::wanted(view)?;
    // A node that joined after the keys changed counts its time to purge from when it joined.
    let joined_at = rows::node(view, requests.node())?.map_or(now, |row| row.joined_at);
    let is_overdue = now.millis().saturating_sub(wanted.keys_changed_at.max(joined_at).millis()) > PURGE_OVERDUE_MS;
    if is_overdue && purge::purged(view, requests.node())?.number < wanted.wanted {
        raised.add(table::PURGE_OVERDUE.with([]));
    }
    if !requests.consensus().leads() {
        return Ok(());
    }
    if rows::rotation(view)?.is_some_and(|row| row.is_under_way()) {
        raised.add(table::ROTATION_RUNS.with([]));
    }
    if rows::is_paper_check_due(view, now)? {
        raised.add(table::PAPER_UNCHECKED.with([]));
    }
    if is_list_unchecked(view)? {
        raised.add(table::ERASURES_UNCHECKED.with([]));
    }
    if !exposed_people(view)?.is_empty() {
        raised.add(table::OLD_AUTHENTICATORS.with([]));
    }
    Ok(())
}
