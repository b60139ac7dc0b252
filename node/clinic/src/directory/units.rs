//! Reads the facts about units and their provisional work for status, metrics and e-mail. They contain no personal data.

use plantao_node_raft::consensus::RaftStatus;
use plantao_node_rules::model::row::ViewResult;
use plantao_node_rules::rows::PAGE_ROWS_MAX;
use plantao_node_rules::{NodeId, UnitId, View, rows};
use std::collections::BTreeSet;

/// A unit's short name; empty if the rows do not know the unit.
pub fn unit_slug(view: &dyn View, unit: UnitId) -> ViewResult<String> {
    Ok(rows::unit(view, unit)?.map(|row| row.slug).unwrap_or_default())
}

/// The short name of each unit with open pending items, and their number, which stops at [`PAGE_ROWS_MAX`].
pub fn pending_counts_by_unit(view: &dyn View) -> ViewResult<Vec<(String, usize)>> {
    let mut counts = Vec::new();
    // This function runs every second, and nearly always no item is pending.
    if rows::pending_items(view, None, None, 1)?.is_empty() {
        return Ok(counts);
    }
    for (unit, row) in rows::units(view, None, PAGE_ROWS_MAX)? {
        let count = rows::pending_items(view, Some(unit), None, PAGE_ROWS_MAX)?.len();
        counts.extend((count > 0).then_some((row.slug, count)));
    }
    Ok(counts)
}

/// The short names of the units in use whose work no other member would take.
pub fn units_no_other_node_serves(view: &dyn View, status: &RaftStatus) -> ViewResult<Vec<String>> {
    let mut served = BTreeSet::new();
    for member in status.members.iter().filter(|member| member.id != status.node) {
        served.extend(rows::effective_served_unit(view, NodeId(member.id))?);
    }
    let mut units = rows::units(view, None, PAGE_ROWS_MAX)?;
    units.retain(|(unit, row)| row.retired_at.is_none() && !served.contains(unit));
    Ok(units.into_iter().map(|(_, row)| row.slug).collect())
}
